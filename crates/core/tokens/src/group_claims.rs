//! The claims `roles` and `groups`, and those of protocol mappers for roles and groups. They follow the user's current
//! groups wherever this server reports them.
//!
//! Scripts, mappings and exchange policies can set claims with the same names. So a token records in [`RECORD`] which of
//! its claims came from groups, and by which client's settings.

use crate::{
    keycloak::{
        KeycloakProfile,
        claims::Subject,
        mapper::{AUDIENCE, Mapper},
    },
    settings::{claim_mappings::Place, client::Client},
    standard_claims::GROUPS,
};
use quorate_app::app::AppState;
use quorate_raft::RealmPath;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::{collections::BTreeSet, sync::Arc};

/// Claim with the record.
pub const RECORD: &str = "quorate_groups";

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum GroupClaim {
    Roles,
    Groups,
}

impl GroupClaim {
    const ALL: [Self; 2] = [Self::Roles, Self::Groups];

    const fn name(self) -> &'static str {
        match self {
            Self::Roles => "roles",
            Self::Groups => GROUPS,
        }
    }
}

#[derive(Default, Serialize, Deserialize)]
struct Record {
    /// Client whose settings give the values. The microservices copy claims into the token of another client.
    client: String,
    claims: Vec<GroupClaim>,
    /// Claims that protocol mappers fill from groups, also if they had no value.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    mapped: BTreeSet<String>,
    /// Scopes of the token on which these mappers depend.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    scope: Vec<String>,
}

impl Record {
    /// Returns the record among `claims`. One that cannot be read covers all claims, and names no client.
    fn of(claims: &Map<String, Value>) -> Option<Self> {
        let unreadable = || Self { claims: GroupClaim::ALL.to_vec(), ..Self::default() };
        claims.get(RECORD).map(|record| Self::deserialize(record).unwrap_or_else(|_| unreadable()))
    }

    /// Records which claims of these mappers follow the groups. The audiences of a token never change.
    fn note_mappers(&mut self, mappers: &[&Mapper]) {
        let from_groups = mappers.iter().filter(|mapper| mapper.follows_groups() && mapper.claim() != AUDIENCE);
        self.mapped = from_groups.map(|mapper| mapper.claim().to_owned()).collect();

        let contributing = mappers.iter().filter(|mapper| self.mapped.contains(mapper.claim()));
        self.scope = Vec::from_iter(BTreeSet::from_iter(contributing.filter_map(|mapper| mapper.scope.clone())));
    }
}

/// The claims about one user's groups, in one place.
#[derive(Clone, Copy)]
pub struct GroupClaims<'c> {
    /// Application state.
    pub app: &'c AppState,
    /// Realm of the user.
    pub realm: &'c RealmPath,
    /// Name of the user.
    pub user: &'c str,
    /// Token or response that has the claims.
    pub place: Place,
}

impl GroupClaims<'_> {
    /// Adds the claims that a client gets: `roles` if it has `roleGroups`, and `groups` if it `wants_groups`. A claim
    /// `groups` that is already there comes from a script, and stays as it is. With the token profile `keycloak`, it also
    /// gets the claims of its mappers for `scope`.
    pub fn add(
        self,
        claims: &mut Map<String, Value>,
        (id, client): (&str, &Client),
        wants_groups: bool,
        scope: &[Arc<str>],
    ) {
        let mut record = Record { client: id.to_owned(), ..Record::default() };
        // With the profile, the scope `groups` gives only what a setting puts there.
        let wants_groups = wants_groups && (client.keycloak.is_none() || client.openid.groups.selects_groups());

        if let Some(roles) = self.value(client, GroupClaim::Roles) {
            claims.insert(GroupClaim::Roles.name().to_owned(), roles);
            record.claims.push(GroupClaim::Roles);
        }

        if wants_groups
            && !claims.contains_key(GROUPS)
            && let Some(groups) = self.value(client, GroupClaim::Groups)
        {
            claims.insert(GROUPS.to_owned(), groups);
            record.claims.push(GroupClaim::Groups);
        }

        if let Some(profile) = &client.keycloak {
            let mappers = Vec::from_iter(profile.mappers.iter().filter(|mapper| mapper.applies(self.place, scope)));
            record.note_mappers(&mappers);
            claims.extend(self.mapped((id, profile), mappers.into_iter()));
        }

        if (!record.claims.is_empty() || !record.mapped.is_empty()) && self.place != Place::UserInfo {
            claims.insert(RECORD.to_owned(), json!(record));
        }
    }

    fn mapped<'m>(
        self,
        client: (&str, &KeycloakProfile),
        mappers: impl Iterator<Item = &'m Mapper>,
    ) -> Map<String, Value> {
        let subject = Subject::user(self.app.views(), self.realm, self.user, client);
        subject.map(|subject| subject.claims(mappers)).unwrap_or_default()
    }

    /// Replaces the claims that came from groups by their current values, or removes them if they have none.
    pub fn update(self, claims: &mut Map<String, Value>) {
        let Some(record) = Record::of(claims) else { return };
        let client = Client::find(self.app, self.realm, &record.client);

        claims.retain(|name, _| !record.mapped.contains(name));

        for claim in record.claims {
            match client.as_ref().and_then(|(client, _)| self.value(client, claim)) {
                Some(value) => claims.insert(claim.name().to_owned(), value),
                None => claims.remove(claim.name()),
            };
        }

        if let Some(profile) = client.as_ref().and_then(|(client, _)| client.keycloak.as_ref()) {
            let is_recorded =
                |mapper: &&Mapper| record.mapped.contains(mapper.claim()) && mapper.applies(self.place, &record.scope);
            claims.extend(self.mapped((&record.client, profile), profile.mappers.iter().filter(is_recorded)));
        }
    }

    fn value(self, client: &Client, claim: GroupClaim) -> Option<Value> {
        let Self { app, realm, user, place } = self;
        let settings = &client.openid.groups;

        match claim {
            GroupClaim::Roles => settings.roles(app.views(), realm, user, place).map(|roles| json!(roles)),
            GroupClaim::Groups if settings.selects_groups() => {
                settings.selected_groups(app.views(), realm, user, place).map(|names| json!(names))
            }
            GroupClaim::Groups => Some(json!(app.views().group_names(realm, user))),
        }
    }
}

/// Whether `scope` asks for the claim `groups`.
pub fn is_in_scope(scope: &[Arc<str>]) -> bool {
    scope.iter().any(|scope| **scope == *GROUPS)
}

/// Whether the claim `name` among `claims` came from groups, or is the record of that.
pub fn is_from_groups(claims: &Map<String, Value>, name: &str) -> bool {
    let has = |record: Record| record.mapped.contains(name) || record.claims.iter().any(|claim| claim.name() == name);
    name == RECORD || Record::of(claims).is_some_and(has)
}
