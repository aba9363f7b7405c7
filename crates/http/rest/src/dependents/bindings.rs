//! The `workloads` of a client count only while a team that owns it has them in its `allowedWorkloads`.

use quorate_app::state::{
    allowed_workloads,
    views::{Entry, Views},
};
use quorate_policy::api::{WORKLOADS, WorkloadSelector};
use quorate_raft::{DocumentKey, Kind};

/// What enabled the bindings of one client before a write.
pub(super) struct Bindings {
    pub client: DocumentKey,
    /// The teams whose entries may end for the client, each with these entries.
    allowances: Vec<(DocumentKey, Vec<WorkloadSelector>)>,
    /// Whether the client is written. Its write is the cause only where it removes a team from the owners.
    is_handover: bool,
}

impl Bindings {
    pub fn before_handover(views: &Views, client: &DocumentKey) -> Option<Self> {
        let entry = views.entry(client)?;
        let allowances = teams(&entry).map(|team| (team.clone(), allowed(views, team))).collect();

        Some(Self { client: client.clone(), allowances, is_handover: true })
    }

    /// Returns those of each client of a team.
    pub fn of_team(views: &Views, team: &DocumentKey) -> Vec<Self> {
        let entries = allowed(views, team);
        if entries.is_empty() {
            return Vec::new();
        }

        let of_client = |id: &str| Self {
            client: DocumentKey::new(&team.realm, Kind::OAuth2Client, id),
            allowances: vec![(team.clone(), entries.clone())],
            is_handover: false,
        };
        let rows = views.rows(&team.realm, Kind::OAuth2Client);
        rows.iter().filter(|row| row.entry.document.references.contains(team)).map(|row| of_client(&row.id)).collect()
    }

    /// Whether the client still has a binding for workloads that are no longer allowed.
    pub fn are_disabled_in(&self, views: &Views) -> bool {
        let Some(client) = views.entry(&self.client) else { return false };
        let bindings = client.glance(|json| WorkloadSelector::list_in(json, WORKLOADS)).unwrap_or_default();

        let present: Vec<WorkloadSelector> = teams(&client).flat_map(|team| allowed(views, team)).collect();
        let is_owner = |team: &DocumentKey| client.document.references.contains(team);

        let disables = |team: &DocumentKey, entry: &WorkloadSelector| {
            // An exact entry that a former owner keeps wins over the wildcard of a present one.
            let is_kept = || !is_owner(team) && allowed(views, team).contains(entry);
            let counts = |own: &WorkloadSelector| !(entry.wins_over(own) && is_kept());
            let is_allowed = |it: &WorkloadSelector| present.iter().any(|own| it.is_within(own) && counts(own));

            !is_allowed(entry) && bindings.iter().any(|binding| binding.overlaps(entry) && !is_allowed(binding))
        };

        let mut causes = self.allowances.iter().filter(|(team, _)| !self.is_handover || !is_owner(team));
        causes.any(|(team, entries)| entries.iter().any(|entry| disables(team, entry)))
    }
}

/// The entries of a team before its write. A new exact one takes workloads from another team's wildcard.
pub(super) struct FormerEntries {
    team: DocumentKey,
    entries: Vec<WorkloadSelector>,
}

impl FormerEntries {
    pub fn of(views: &Views, team: &DocumentKey) -> Self {
        Self { team: team.clone(), entries: allowed(views, team) }
    }

    /// Returns the clients of other teams whose workloads the write has given to this team.
    pub fn clients_stopped_in(&self, views: &Views) -> Vec<DocumentKey> {
        let realm = &self.team.realm;
        let mut added = allowed(views, &self.team);
        added.retain(|entry| !self.entries.contains(entry));
        if added.is_empty() {
            return Vec::new();
        }

        let is_stopped = |client: &Entry| {
            let wildcards: Vec<WorkloadSelector> = teams(client).flat_map(|team| allowed(views, team)).collect();
            let taken: Vec<_> = added.iter().filter(|entry| wildcards.iter().any(|own| entry.wins_over(own))).collect();
            let bindings = || client.glance(|json| WorkloadSelector::list_in(json, WORKLOADS)).unwrap_or_default();

            !taken.is_empty() && bindings().iter().any(|binding| taken.iter().any(|entry| binding.overlaps(entry)))
        };

        let rows = views.rows(realm, Kind::OAuth2Client);
        let of_others = rows.iter().filter(|row| !row.entry.document.references.contains(&self.team));
        of_others
            .filter(|row| is_stopped(&row.entry))
            .map(|row| DocumentKey::new(realm, Kind::OAuth2Client, &row.id))
            .collect()
    }
}

/// A client references only those teams that own it.
fn teams(client: &Entry) -> impl Iterator<Item = &DocumentKey> {
    client.document.references.iter().filter(|reference| reference.kind == Kind::Team)
}

fn allowed(views: &Views, team: &DocumentKey) -> Vec<WorkloadSelector> {
    allowed_workloads::of_team(views, &team.realm, &team.id)
}
