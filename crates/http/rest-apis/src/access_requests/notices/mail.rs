//! The mails of a notice. They go to the active users who are owners now, each at their first verified address.

use super::{due::Due, on_other_thread};
use crate::access_requests::author::Author;
use quorate_app::{
    app::AppState,
    identity::caller::is_active,
    state::{
        consensus::Unavailable,
        email, groups, owners,
        user_profile::{PREFERRED_LANGUAGE, PREFERRED_LOCALE},
        views::Views,
    },
};
use quorate_authn::mail::{limits, outbox, settings::MailSettings, templates::Template};
use quorate_base::text::locales::Locales;
use quorate_policy::api::Owner;
use quorate_raft::{DocumentKey, Kind, RealmPath};
use quorate_rest::authorization::object;
use serde_json::json;
use std::collections::BTreeMap;

/// Maximum number of the owners of one API or client who get a mail, and of the users who are read to find them.
const MAX_RECIPIENTS: usize = 50;
const MAX_CANDIDATES: usize = 500;

/// Puts the mails of a notice into the outbox, unless the realm has no mail server or has disabled the template.
pub(super) async fn send(app: &AppState, realm: &RealmPath, due: Due) -> Result<(), Unavailable> {
    let name = due.notice.kind.name();
    let Some(template) = Template::find(app, realm, name).filter(|_| MailSettings::of(app, realm).is_ok()) else {
        return Ok(());
    };

    let mut values = object(json!(due.notice));
    values.insert("realm".to_owned(), realm.as_str().into());

    let origin = due.origin.clone();
    let recipients = on_other_thread(app, realm, move |views, realm| recipients(views, realm, &due)).await?;

    let mut dropped = 0_usize;
    for (address, locales) in recipients {
        if limits::admit(app, realm, limits::Kind::Access, &format!("{name} {origin} {address}"), None).await? {
            outbox::enqueue(app, realm, address, template.fill_in(&locales, &values)).await?;
        } else {
            dropped += 1;
        }
    }

    if dropped > 0 {
        tracing::warn!(%realm, notice = name, dropped, "mails were not sent: their recipients got too many in this hour");
    }
    Ok(())
}

/// Returns the addresses for a notice, each with the languages of its user.
fn recipients(views: &Views, realm: &RealmPath, due: &Due) -> BTreeMap<String, Locales> {
    let author = due.to_author.as_deref().and_then(|id| Author::find(views, realm, id));
    let author =
        author.filter(|author| author.0.kind == Kind::User && author.manages(views, realm, &due.notice.client));
    let mut recipients = BTreeMap::from_iter(author.and_then(|Author(user)| mailbox(views, &user)));

    for owned in &due.to_owners_of {
        let users = owning_users(views, owned);
        recipients.extend(users.iter().filter_map(|user| mailbox(views, user)).take(MAX_RECIPIENTS));
    }
    recipients
}

/// Returns the direct members of the groups that own an API or a client, themselves or in a team.
fn owning_users(views: &Views, owned: &DocumentKey) -> Vec<DocumentKey> {
    let realm = &owned.realm;
    let members = |owner: Owner| {
        if !owner.is_team() {
            return vec![owner];
        }
        let team = views.entry(&owners::key(realm, &owner)).and_then(|entry| owners::team(&entry));
        team.map(|team| team.members.clone()).unwrap_or_default()
    };

    let listed = views.entry(owned).map(|entry| owners::of(&entry)).unwrap_or_default();
    let keys = listed.into_iter().flat_map(members).map(|member| owners::key(realm, &member));
    let owning_groups: Vec<DocumentKey> = keys.filter(|key| key.kind == Kind::Group).collect();

    let rows = views.stored_rows(realm, Kind::Group);
    let documents = owning_groups.iter().flat_map(|group| groups::documents(&rows, &group.id));
    let ids = documents.flat_map(|row| groups::members(&row.entry.document)).take(MAX_CANDIDATES);

    let mut users: Vec<DocumentKey> = ids.map(|id| DocumentKey::new(realm, Kind::User, &id)).collect();
    users.sort();
    users.dedup();
    users
}

fn mailbox(views: &Views, user: &DocumentKey) -> Option<(String, Locales)> {
    let entry = views.entry(user).filter(|entry| is_active(Kind::User, entry))?;
    let profile = entry.json();

    let address = email::verified(profile).next()?;
    let language = PREFERRED_LANGUAGE.first(profile).unwrap_or_default();
    Some((address.to_owned(), Locales::parse(language, PREFERRED_LOCALE.first(profile))))
}
