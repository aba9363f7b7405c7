//! What teams are allowed.

use super::naming;
use quorate_app::{
    app::{AppState, site::Finding},
    identity::workloads::missing_tenant,
    state::{allowed_workloads, holds, owners},
};
use quorate_policy::api::{Api, Owner, RuleSubject, WorkloadSelector};
use quorate_raft::{FormatLevel, Kind, RealmPath};
use std::collections::HashSet;

/// Returns one finding for all teams with `allowedWorkloads` that cannot match.
pub(super) fn of_workloads(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    let views = app.views();
    let is_void = |allowed: &WorkloadSelector| {
        app.document(realm, Kind::WorkloadIssuer, &allowed.issuer).is_none()
            || missing_tenant(views, realm, allowed).is_some()
    };

    let teams = app.rows(realm, Kind::Team);
    let affected =
        teams.iter().filter(|row| !allowed_workloads::matching(views, realm, &row.entry, is_void).is_empty());
    let text =
        "An entry of these teams has no effect, because it names an unknown issuer, or no customer of a shared one";

    Some(Finding {
        setting: "allowedWorkloads",
        realm: Some(realm.to_string()),
        risk: naming(text, affected.map(|row| &row.id))?,
        fix: "Correct the issuer's name, or add a claim that names your repository, project or organization.",
    })
}

/// Returns the teams without `allowedGroups` that grant scopes to groups in an API that `is_relevant`.
pub(super) fn without_allowed_groups(app: &AppState, realm: &RealmPath, is_relevant: fn(&Api) -> bool) -> Vec<String> {
    let apis = app.views().apis.in_realm(realm);
    let names_group = |api: &&Api| api.access.iter().any(|rule| matches!(rule.subject, RuleSubject::Group(_)));
    let with_groups = apis.iter().map(|declared| &*declared.api).filter(names_group).filter(|api| is_relevant(api));
    let their_owners: HashSet<&Owner> = with_groups.flat_map(|api| api.owners.iter().flatten()).collect();

    let mut teams = owners::teams(app.views(), realm);
    teams.retain(|team| team.allowed_groups.is_none() && their_owners.contains(&Owner::Team(team.name.clone())));

    teams.iter().map(|team| team.name.to_string()).collect()
}

/// Returns one finding for all teams that grant scopes to groups without having `allowedGroups`.
pub(super) fn of_groups(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    let teams = without_allowed_groups(app, realm, |_| true);
    let text = "These teams can grant scopes to any group, and their tests of new rules for groups are skipped";

    Some(Finding {
        setting: "allowedGroups",
        realm: Some(realm.to_string()),
        risk: naming(text, teams.iter())?,
        fix: "List the groups whose members each team may know in its `allowedGroups`.",
    })
}

/// Returns each API that has strict settings whose author is not recorded, with their names.
pub(super) fn unrecorded_settings(app: &AppState, realm: &RealmPath) -> Vec<String> {
    let apis = app.rows(realm, Kind::Api);
    let affected = apis.iter().filter(|row| row.entry.glance(holds::predates_record)).filter_map(|row| {
        let settings = row.entry.glance(|api| holds::stricter_settings(holds::OF_APIS, api));

        (!settings.is_empty()).then(|| format!("{} ({})", row.id, settings.join(", ")))
    });

    affected.collect()
}

/// Returns one finding for all [`unrecorded_settings`], except at format level 6, which holds them.
pub(super) fn of_settings_without_holds(app: &AppState, realm: &RealmPath) -> Option<Finding> {
    if app.format_level() == FormatLevel::L6 {
        return None;
    }

    let affected = unrecorded_settings(app, realm).into_iter();

    Some(Finding {
        setting: "holds",
        realm: Some(realm.to_string()),
        risk: naming("Owners can loosen these settings of APIs, even if an administrator has chosen them", affected)?,
        fix: "After the upgrade is finalized, run `quorate holds add SETTING --api NAME` for those that must stay.",
    })
}
