//! The `allowedWorkloads` of stored teams. They end with their workload issuer, and do not pass to a new one of its name.
//!
//! A team cannot reference the issuer, because an import must create the team first: the issuer may reference the team's
//! clients. So the deletions of each issuer are counted, and a team stores the counts that it was written with.

use super::{
    owners,
    views::{Entry, Views},
};
use crate::records::{Unreadable, apis::IssuerDeletions};
use quorate_policy::api::{Team, WorkloadSelector};
use quorate_raft::{Kind, RealmPath, Write};
use serde_json::Value;

/// Member of a stored team with the counts that are not 0, by issuer.
const ISSUER_DELETIONS: &str = "_issuerDeletions";

fn deletions(views: &Views, realm: &RealmPath, issuer: &str) -> Result<u64, Unreadable> {
    Ok(views.cached(&IssuerDeletions::key(realm, issuer))?.map_or(0, |deletions| deletions.count))
}

/// Returns the write that goes with the deletion of an issuer, if a team names it.
pub fn end(views: &Views, realm: &RealmPath, issuer: &str) -> Option<Write> {
    let teams = owners::teams(views, realm);
    teams.iter().flat_map(|team| &team.allowed_workloads).find(|allowed| *allowed.issuer == *issuer)?;

    // While the count is unreadable, no entry for this issuer is in force.
    let key = IssuerDeletions::key(realm, issuer);
    let (former, when) = views.get_for_update(&key).ok()?;
    let count = former.map_or(0, |former| former.count).saturating_add(1);

    Some(key.put(when, &IssuerDeletions { count }))
}

/// Adds the present counts to the `body` that stores a team.
pub fn record(views: &Views, realm: &RealmPath, team: &Team, body: &mut Value) -> Result<(), Unreadable> {
    for allowed in &team.allowed_workloads {
        let count = deletions(views, realm, &allowed.issuer)?;
        if count > 0 {
            body[ISSUER_DELETIONS][&*allowed.issuer] = count.into();
        }
    }
    Ok(())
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
        Ok(stored.json()[ISSUER_DELETIONS][issuer].as_u64().unwrap_or_default()) == deletions(views, realm, issuer)
    };

    team.allowed_workloads.iter().filter(|allowed| filter(allowed) && is_in_force(&allowed.issuer)).cloned().collect()
}

/// Returns the entries that are in force for the team with this name.
pub fn of_team(views: &Views, realm: &RealmPath, name: &str) -> Vec<WorkloadSelector> {
    let stored = views.document(realm, Kind::Team, name);

    stored.map(|stored| matching(views, realm, &stored, |_| true)).unwrap_or_default()
}
