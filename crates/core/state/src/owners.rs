//! Stored owners and teams, and what they let a caller manage (ADR 57).
//!
//! An API, a client or a team references each owner or member that it names. The log removes that reference when its target
//! is deleted, and an owner counts only while it has one. So a group that is created again under the same name owns nothing.

use super::{
    administrative_clients::{has_platform_scope, is_pipeline},
    declarations::declaration,
    principal::syntax::user_id,
    views::{Entry, Views},
};
use quorate_policy::api::{Owner, Team};
use quorate_raft::{Document, DocumentKey, FormatLevel, Kind, RealmPath};
use serde_json::Value;
use std::sync::Arc;

/// Member of an API or a client that lists its owners.
pub const OWNERS: &str = "owners";

/// Returns the key of the document of a stored owner.
pub fn key(realm: &RealmPath, owner: &Owner) -> DocumentKey {
    match owner {
        Owner::Team(name) => DocumentKey::new(realm, Kind::Team, name),
        Owner::Group(name) => DocumentKey::new(realm, Kind::Group, &user_id(name)),
        Owner::Client(id) => DocumentKey::new(realm, Kind::OAuth2Client, id),
    }
}

/// Removes the owners to which `document` has no reference.
pub(super) fn retain_existing(owners: &mut Vec<Owner>, document: &Document) {
    owners.retain(|owner| document.references.iter().any(|reference| *reference == key(&reference.realm, owner)));
}

/// Returns the owners of a stored API or client. Owners that cannot be read own nothing.
pub fn of(entry: &Entry) -> Vec<Owner> {
    let mut owners = entry.glance(|json| Owner::list_in(json).ok().flatten()).unwrap_or_default();
    retain_existing(&mut owners, &entry.document);
    owners
}

/// Returns a stored team, without its deleted members.
pub fn team(entry: &Entry) -> Option<Arc<Team>> {
    let read = |json: &Value| {
        let mut team = Team::parse(json["name"].as_str()?, &declaration(json)).ok()?;
        retain_existing(&mut team.members, &entry.document);
        Some(Arc::new(team))
    };
    Option::clone(&entry.typed(read))
}

/// Returns the teams of a realm, by name.
pub fn teams(views: &Views, realm: &RealmPath) -> Vec<Arc<Team>> {
    views.rows(realm, Kind::Team).iter().filter_map(|row| team(&row.entry)).collect()
}

/// Whether a subject is a client that manages the teams, groups, workload issuers and pipelines of its realm.
pub fn is_platform(views: &Views, subject: &DocumentKey) -> bool {
    subject.kind == Kind::OAuth2Client
        && views.format_level() >= FormatLevel::L7
        && views.entry(subject).is_some_and(|client| client.glance(has_platform_scope))
}

/// Returns the team with whose prefix a name begins.
pub fn team_of_prefix(views: &Views, realm: &RealmPath, name: &str) -> Option<Owner> {
    teams(views, realm).iter().find(|team| team.has_name(name)).map(|team| Owner::Team(team.name.clone()))
}

/// The groups, client and teams as which a user or client can be an owner.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Memberships {
    keys: Vec<DocumentKey>,
    /// Its teams.
    pub teams: Vec<Arc<Team>>,
    /// Whether it is a [platform client](is_platform), which owns the clients of all pipelines.
    pub is_platform: bool,
}

impl Memberships {
    /// Looks them up for a user or a client, in its own realm.
    pub fn of(views: &Views, subject: &DocumentKey) -> Self {
        Self::with_groups(views, subject, || views.direct_groups_of(&subject.realm, &subject.id).to_vec())
    }

    /// Like [`of`](Self::of), with a user's unknown memberships. These decide who can change the user, and give no right.
    pub fn possible(views: &Views, subject: &DocumentKey) -> Self {
        Self::with_groups(views, subject, || views.possible_direct_groups_of(&subject.realm, &subject.id))
    }

    /// Returns those of a subject that would be in every team of a realm.
    pub fn of_all_teams(views: &Views, realm: &RealmPath) -> Self {
        let teams = teams(views, realm);
        let keys = teams.iter().map(|team| DocumentKey::new(realm, Kind::Team, &team.name)).collect();

        Self { keys, teams, is_platform: false }
    }

    fn with_groups(views: &Views, subject: &DocumentKey, groups: impl FnOnce() -> Vec<Arc<str>>) -> Self {
        let realm = &subject.realm;
        let mut keys: Vec<DocumentKey> = match subject.kind {
            Kind::User => groups().iter().map(|id| DocumentKey::new(realm, Kind::Group, id)).collect(),
            Kind::OAuth2Client => vec![subject.clone()],
            _ => Vec::new(),
        };
        let rows = views.rows(realm, Kind::Team);
        let own = rows.iter().filter(|row| row.entry.document.references.iter().any(|member| keys.contains(member)));
        let teams: Vec<Arc<Team>> = own.filter_map(|row| team(&row.entry)).collect();
        keys.extend(teams.iter().map(|team| DocumentKey::new(realm, Kind::Team, &team.name)));
        Self { keys, teams, is_platform: is_platform(views, subject) }
    }

    /// Whether the subject is `owner`, or a member of it.
    pub fn include(&self, realm: &RealmPath, owner: &Owner) -> bool {
        self.keys.contains(&key(realm, owner))
    }

    /// Whether the subject owns a stored API or client of its realm.
    pub fn own(&self, entry: &Entry) -> bool {
        // Most documents are ruled out without being parsed.
        let own = entry.document.references.iter().find(|reference| self.keys.contains(reference));
        own.is_some_and(|own| of(entry).iter().any(|owner| self.include(&own.realm, owner)))
            || (self.is_platform && entry.glance(is_pipeline))
    }

    /// Whether the subject is a platform client, is in a team, or owns an API or a client.
    pub fn manage_anything(&self, views: &Views) -> bool {
        let owns = |realm, kind| views.rows(realm, kind).iter().any(|row| self.own(&row.entry));
        let realm = self.keys.first().map(|key| &key.realm);
        self.is_platform
            || !self.teams.is_empty()
            || realm.is_some_and(|realm| owns(realm, Kind::Api) || owns(realm, Kind::OAuth2Client))
    }
}
