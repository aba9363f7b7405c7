//! What raising the format level would change for the objects of this cluster.
//!
//! Nodes do not finalize an upgrade by themselves while this list has entries. If a new level changes the meaning of stored
//! data, add its findings to [`changes`].

use super::{MAX_NAMES, managers, naming, teams};
use quorate_app::{
    app::{AppState, site::Finding},
    maintenance::renamed_users,
    state::{attributes::unrecorded, holds, inheritance, views::Entry},
};
use quorate_authn::upstream_groups::sweep;
use quorate_raft::{FormatLevel, Kind, RealmPath};

/// Returns a finding for each kind of change in each realm. It can read all users.
pub async fn changes(app: &AppState) -> Vec<Finding> {
    let mut findings = Vec::new();

    if app.format_level() < FormatLevel::L6 {
        for realm in app.views().realms() {
            findings.extend(of_clients(app, &realm));
            findings.extend(of_tests(app, &realm));
            findings.extend(of_attributes(app, &realm));
            findings.extend(of_renamed_users(app, &realm).await);
            findings.extend(of_memberships(app, &realm).await);
        }
    }

    if app.format_level() == FormatLevel::L6 {
        for realm in app.views().realms() {
            findings.extend(of_apis(app, &realm));
            findings.extend(of_unknown_memberships(app, &realm).await);
            findings.extend(managers::changes(app, &realm).await);
        }
    }
    findings
}

pub(super) fn finding(realm: &RealmPath, change: &str, names: &[String], fix: &'static str) -> Option<Finding> {
    let risk = naming(&format!("Finalizing the upgrade {change}"), names.iter())?;

    Some(Finding { setting: "finalization", realm: Some(realm.to_string()), risk, fix })
}

fn of_clients(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    let mut affected = Vec::new();

    for row in app.rows(realm, Kind::OAuth2Client).iter().filter(|row| row.entry.glance(holds::predates_record)) {
        let group = inheritance::group(app.views(), &row.entry);
        let client = inheritance::merged(row.entry.json(), group.as_deref().map(Entry::json));
        let held = Vec::from_iter(holds::listed(holds::OF_CLIENTS, &client, FormatLevel::LATEST).into_keys());

        if !held.is_empty() {
            affected.push(format!("{} ({})", row.id, held.join(", ")));
        }
    }

    finding(
        realm,
        "holds these settings of clients, so that their owners can neither loosen them nor delete the client",
        &affected,
        "Run `quorate cluster upgrade`, and then `quorate holds release SETTING --client NAME` for those that owners decide.",
    )
}

fn of_apis(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    finding(
        realm,
        "releases the holds of these settings of APIs, because their author is not recorded",
        &teams::unrecorded_settings(app, realm),
        "To keep the holds of an API, run `quorate holds add SETTING --api NAME`. Then run `quorate cluster upgrade`.",
    )
}

fn of_tests(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    let affected = teams::without_allowed_groups(app, realm, |api| api.tests.iter().any(|test| test.user.is_some()));

    finding(
        realm,
        "skips the tests of rules for groups in new or recreated APIs of these teams",
        &affected,
        "Run `quorate cluster upgrade`, and then list the groups that each team may test in its `allowedGroups`.",
    )
}

fn of_attributes(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    finding(
        realm,
        "marks all values of these attributes as unverified, because users may have chosen them",
        &unrecorded::pending(app.views(), realm).unwrap_or_else(|error| vec![format!("unknown ({error})")]),
        "Run `quorate cluster upgrade`, and confirm the values before a route compares them.",
    )
}

async fn of_renamed_users(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    finding(
        realm,
        "ends logins and REST requests with the original names of these renamed users",
        &renamed_users::find(app, realm, MAX_NAMES + 1).await,
        "Make sure that people and scripts use the present names. Then run `quorate cluster upgrade`.",
    )
}

async fn of_memberships(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    finding(
        realm,
        "ends the memberships of these users that no provider or directory gives any longer",
        &sweep::affected_users(app, realm, MAX_NAMES + 1).await,
        "Restore the mappings that should still apply. Then run `quorate cluster upgrade`.",
    )
}

async fn of_unknown_memberships(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    finding(
        realm,
        "applies the restrictions of a provider's groups to these users, whose groups have expired or were never readable",
        &sweep::unconfirmed_users(app, realm, MAX_NAMES + 1).await,
        "Run `quorate cluster upgrade`. A user's next login at the provider ends that state, if it has readable groups.",
    )
}
