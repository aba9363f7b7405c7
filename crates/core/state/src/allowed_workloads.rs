//! The `allowedWorkloads` of stored teams. They end with their workload issuer, and do not pass to a new one of its name.
//!
//! A team cannot reference the issuer, because an import must create the team first: the issuer may reference the team's
//! clients. So the deletions of each issuer are counted, and a team stores the counts that it was written with.

use super::{
    owners,
    views::{Entry, Views},
};
use quorate_policy::api::{Team, WorkloadSelector};
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath, Write, documents::Change};
use serde_json::{Value, json};

/// Member of a stored team with the counts that are not 0, by issuer.
const ISSUER_DELETIONS: &str = "_issuerDeletions";

fn counter_key(realm: &RealmPath, issuer: &str) -> DocumentKey {
    DocumentKey::new(realm, Kind::Settings, &format!("deleted-workload-issuer/{issuer}"))
}

fn deletions(views: &Views, realm: &RealmPath, issuer: &str) -> u64 {
    views.entry(&counter_key(realm, issuer)).map_or(0, |counter| counter.json()["count"].as_u64().unwrap_or(u64::MAX))
}

/// Returns the write that goes with the deletion of an issuer, if a team names it.
pub fn end(views: &Views, realm: &RealmPath, issuer: &str) -> Option<Write> {
    let teams = owners::teams(views, realm);
    teams.iter().flat_map(|team| &team.allowed_workloads).find(|allowed| *allowed.issuer == *issuer)?;

    let key = counter_key(realm, issuer);
    let when = views.entry(&key).map_or(Precondition::Absent, |it| Precondition::Revision(it.document.revision));
    let body = json!({"count": deletions(views, realm, issuer).saturating_add(1)}).to_string().into_bytes().into();

    Some(Write { key, when, change: Change::Put { body, references: Vec::new(), new_generation: false } })
}

/// Adds the present counts to the `body` that stores a team.
pub fn record(views: &Views, realm: &RealmPath, team: &Team, body: &mut Value) {
    for allowed in &team.allowed_workloads {
        let count = deletions(views, realm, &allowed.issuer);
        if count > 0 {
            body[ISSUER_DELETIONS][&*allowed.issuer] = count.into();
        }
    }
}

/// Returns the entries of a team's list that pass `filter`, and whose issuer was not deleted since the team was written.
pub fn matching(
    views: &Views,
    realm: &RealmPath,
    stored: &Entry,
    filter: impl Fn(&WorkloadSelector) -> bool,
) -> Vec<WorkloadSelector> {
    let Some(team) = owners::team(stored) else { return Vec::new() };
    let is_in_force = |issuer: &str| {
        stored.json()[ISSUER_DELETIONS][issuer].as_u64().unwrap_or_default() == deletions(views, realm, issuer)
    };

    team.allowed_workloads.iter().filter(|allowed| filter(allowed) && is_in_force(&allowed.issuer)).cloned().collect()
}

/// Returns the entries that are in force for the team with this name.
pub fn of_team(views: &Views, realm: &RealmPath, name: &str) -> Vec<WorkloadSelector> {
    let stored = views.document(realm, Kind::Team, name);

    stored.map(|stored| matching(views, realm, &stored, |_| true)).unwrap_or_default()
}
