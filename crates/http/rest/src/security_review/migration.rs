//! The finding about a migration that is not finished.

use super::{MAX_NAMES, naming};
use quorate_app::{
    app::{AppState, site::Finding},
    maintenance::users::Search,
    state::{
        credentials::IMPORTED, groups::import_record::imported_groups, managers::imported::ImportedFacts,
        views::offload_administrative,
    },
};
use quorate_raft::{Document, RealmPath};
use serde_json::Value;

async fn open_groups(app: &AppState, realm: &RealmPath) -> Vec<String> {
    let views = app.views().clone();
    let realm = realm.clone();

    let search = offload_administrative(move || match imported_groups(&views, &realm) {
        Ok(all) => all.into_iter().filter(|group| group.is_open).map(|group| group.name).collect(),
        Err(error) => vec![format!("unknown ({error})")],
    });
    search.await
}

async fn open_users(app: &AppState, realm: &RealmPath) -> Vec<String> {
    let apis = app.views().apis.in_realm(realm);
    let may_match = |user: &Document| str::from_utf8(&user.body).is_ok_and(|body| body.contains(IMPORTED));
    let is_open = |user: &Value| {
        user.as_object().is_some_and(|user| !ImportedFacts::of(app.views(), realm, user, &apis).is_empty())
    };

    Search::in_realm(realm, may_match).first(app, MAX_NAMES + 1, |_, user| is_open(user)).await
}

/// Returns the finding of a realm that has facts for which only an import vouches. It can read all users.
pub(super) async fn finding(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    let users = naming("Accounts, passwords, links or attributes", open_users(app, realm).await.iter());
    let groups = naming("Members of groups", open_groups(app, realm).await.iter());
    let parts = Some(Vec::from_iter(users.into_iter().chain(groups))).filter(|parts| !parts.is_empty())?;

    Some(Finding {
        setting: "unfinishedMigration",
        realm: Some(realm.to_string()),
        risk: format!("Only an import vouches for some access, so no other system ends it. {}", parts.join(" ")),
        fix: "List all of it with `quorate user finish-migration`, and keep or end it.",
    })
}
