//! What raising the format level would change for the objects of this cluster.
//!
//! Nodes do not finalize an upgrade by themselves while this list has entries. If a new level changes the meaning of stored
//! data, add its findings to [`changes`].

use super::{MAX_LISTED, listing, managers, scripts, shortened, teams, universal_ids};
use quorate_app::{
    app::{AppState, site::Finding},
    maintenance::renamed_users,
    state::{
        attributes::unrecorded,
        holds, inheritance,
        views::{Entry, offload_administrative},
    },
};
use quorate_authn::{providers, upstream_groups::sweep};
use quorate_crest::filter::Filter;
use quorate_oauth2::administration::idm;
use quorate_policy::api::comparison::readings;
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

    // Only this level infers the holds of APIs.
    if app.format_level() == FormatLevel::L6 {
        findings.extend(app.views().realms().iter().filter_map(|realm| of_apis(app, realm)));
    }

    if app.format_level() < FormatLevel::L7 {
        for realm in app.views().realms() {
            findings.extend(scripts::changes(app, &realm));
            findings.extend(of_routes(app, &realm).await);
            findings.extend(of_unknown_memberships(app, &realm).await);
            findings.extend(managers::changes(app, &realm).await);
        }
    }

    if app.format_level() < FormatLevel::L8 {
        for realm in app.views().realms() {
            findings.extend(of_idm_clients(app, &realm));
            findings.extend(universal_ids::changes(app, &realm));
            findings.extend(of_query_filters(app, &realm));
            findings.extend(of_provider_scopes(app, &realm));
        }
    }
    findings
}

pub(super) fn finding(realm: &RealmPath, change: &str, names: &[String], fix: &'static str) -> Option<Finding> {
    let risk = listing(&format!("Finalizing the upgrade {change}"), names)?;

    Some(Finding { setting: "finalization", realm: Some(realm.to_string()), risk, fix })
}

/// Like [`finding`], for the result of a search that stops after [`MAX_LISTED`] users and one more.
pub(super) fn of_users(realm: &RealmPath, change: &str, names: &[String], fix: &'static str) -> Option<Finding> {
    let risk = shortened(&format!("Finalizing the upgrade {change}"), names, MAX_LISTED, "and others")?;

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

fn of_idm_clients(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    let rows = app.rows(realm, Kind::OAuth2Client);
    let eligible = rows.iter().filter(|row| idm::is_eligible(app, realm, &row.id));

    finding(
        realm,
        "lets these clients use /openidm with the privileges of each user for whom they have a token from the password grant",
        &Vec::from_iter(eligible.map(|row| row.id.to_string())),
        "Remove the scope fr:idm:* or the password grant from those that must not. Then run `quorate cluster upgrade`.",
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

async fn of_routes(app: &AppState, realm: &RealmPath) -> Vec<Finding> {
    let mut findings = Vec::new();

    for declared in app.views().apis.in_realm(realm) {
        let api = declared.api.clone();
        let names = move || Vec::from_iter(readings::stricter_routes(&api).iter().map(|route| route.name.to_string()));
        let change = format!(
            "also reads paths as chi, Fastify and Spring do, which can deny requests to these routes of the API {}",
            declared.api.name
        );

        findings.extend(finding(
            realm,
            &change,
            &offload_administrative(names).await,
            "With those servers, a request can reach a stricter handler until you run `quorate cluster upgrade`. With \
             another one, set the API's `server` right afterwards.",
        ));
    }
    findings
}

fn of_query_filters(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    let nodes = app.rows(realm, Kind::Node);
    let affected = nodes.iter().filter(|row| row.id.starts_with("QueryFilterDecisionNode/")).filter_map(|row| {
        let operator = row.entry.glance(|node| Filter::unknown_operator(node["queryFilter"].as_str()?))?;
        Some(format!("{} ({operator})", row.id))
    });

    finding(
        realm,
        "fails the journeys at these nodes, whose filter has an unknown operator",
        &Vec::from_iter(affected),
        "Write each filter with eq, co, sw, lt, le, gt, ge and pr. Then run `quorate cluster upgrade`.",
    )
}

fn of_provider_scopes(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    let affected = providers::all(app, realm).into_iter().filter(|it| it.provider.lacks_groups_scope());

    finding(
        realm,
        "requests the scope `groups` from these providers if their metadata offers it, which can stop their logins",
        &Vec::from_iter(affected.map(|it| it.name)),
        "If a provider offers that scope, allow it there for this client. Then run `quorate cluster upgrade`.",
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
    of_users(
        realm,
        "ends logins and REST requests with the original names of these renamed users",
        &renamed_users::find(app, realm, MAX_LISTED + 1).await,
        "Make sure that people and scripts use the present names. Then run `quorate cluster upgrade`.",
    )
}

async fn of_memberships(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    of_users(
        realm,
        "ends the memberships of these users that no provider or directory gives any longer",
        &sweep::affected_users(app, realm, MAX_LISTED + 1).await,
        "Restore the mappings that should still apply. Then run `quorate cluster upgrade`.",
    )
}

async fn of_unknown_memberships(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    of_users(
        realm,
        "applies the restrictions of a provider's groups to these users, whose groups have expired or were never readable",
        &sweep::unconfirmed_users(app, realm, MAX_LISTED + 1).await,
        "Run `quorate cluster upgrade`. A user's next login at the provider ends that state, if it has readable groups.",
    )
}
