//! Applies the protocol mappers of a client to a user, or to the client's own service account.

use super::{
    KeycloakProfile,
    mapper::{CLIENT, Mapper, Source},
    roles::{Group, Role},
};
use crate::standard_claims::attribute_values;
use quorate_app::{
    identity::names,
    state::{
        email,
        principal::{user_key, user_name},
        user_profile::{GIVEN_NAME, MAIL, SURNAME},
        views::{Entry, Views},
    },
};
use quorate_raft::RealmPath;
use serde_json::{Map, Value};
use std::{collections::BTreeSet, sync::Arc};

/// The subject of a token, as the mappers of one client see it.
pub struct Subject<'s> {
    client: &'s str,
    /// `None` for the service account.
    user: Option<User>,
    /// Its roles that the client's tokens may have.
    roles: BTreeSet<Role>,
}

struct User {
    entry: Arc<Entry>,
    subject: String,
    /// Names of all groups of the user.
    groups: Vec<String>,
    /// Names of those that have the user as a direct member.
    direct_groups: Vec<String>,
}

impl User {
    fn direct_groups(&self) -> impl Iterator<Item = Group<'_>> {
        self.direct_groups.iter().filter_map(|name| Group::of(name, &self.groups))
    }

    /// Returns the address for the claim `email`, beside which `email_verified` tells whether it is verified.
    fn address(&self) -> Option<&str> {
        let profile = self.entry.json();
        attribute_values(profile, MAIL.name).first().copied().or(MAIL.first(profile))
    }

    fn full_name(&self) -> Option<String> {
        let parts = [GIVEN_NAME, SURNAME].into_iter().filter_map(|name| name.first(self.entry.json()));
        Some(Vec::from_iter(parts).join(" ")).filter(|name| !name.is_empty())
    }
}

impl<'s> Subject<'s> {
    /// Returns a user of the client with this id and profile; `None` if there is no such user.
    pub fn user(views: &Views, realm: &RealmPath, name: &str, client: (&'s str, &KeycloakProfile)) -> Option<Self> {
        let (client, profile) = client;
        let key = user_key(views, realm, name);
        let names_of = |ids: &[Arc<str>]| {
            let groups = ids.iter().filter_map(|id| views.group(realm, id));
            let mut names = Vec::from_iter(groups.map(|group| group.name.to_string()));
            names.sort_unstable();
            names
        };

        let user = User {
            entry: views.entry(&key)?,
            subject: names::subject(views, realm, name).into_owned(),
            groups: names_of(&views.groups_of(realm, &key.id)),
            direct_groups: names_of(&views.direct_groups_of(realm, &key.id)),
        };

        let own_roles = user.groups.iter().filter_map(|group| Role::of_group(group));
        let visible_roles = own_roles.filter(|role| profile.role_scope.includes(role));
        let roles = visible_roles.chain(profile.fixed_roles.iter().cloned()).collect();
        Some(Self { client, user: Some(user), roles })
    }

    /// Returns the service account of the client with this id and profile.
    pub fn service_account(client: &'s str, profile: &KeycloakProfile) -> Self {
        Self { client, user: None, roles: profile.service_roles.iter().cloned().collect() }
    }

    /// Returns the claims that these mappers give. Lists with the same name are joined, and an empty one is left out.
    pub fn claims<'m>(&self, mappers: impl Iterator<Item = &'m Mapper>) -> Map<String, Value> {
        let mut claims = Map::new();

        for mapper in mappers.filter(|mapper| self.meets_conditions(mapper)) {
            if matches!(mapper.source, Source::RealmRoles | Source::ClientRoles(_)) {
                self.add_roles(&mut claims, mapper);
            } else {
                insert(&mut claims, &mapper.path, mapper.is_list, self.values(mapper));
            }
        }
        claims
    }

    /// Whether a mapper is for this subject. Its `roles` need not be in the client's role scope.
    fn meets_conditions(&self, mapper: &Mapper) -> bool {
        let has_role = |role: &Role| {
            self.roles.contains(role) || self.user.as_ref().is_some_and(|user| user.groups.contains(&role.group_name()))
        };

        (self.user.is_none() || !mapper.is_for_service_account)
            && (mapper.roles.is_empty() || mapper.roles.iter().any(has_role))
    }

    fn add_roles(&self, claims: &mut Map<String, Value>, mapper: &Mapper) {
        for role in &self.roles {
            let is_selected = match (&mapper.source, &role.client) {
                (Source::RealmRoles, None) => true,
                (Source::ClientRoles(selected), Some(client)) => selected.as_ref().is_none_or(|id| id == client),
                _ => false,
            };
            if !is_selected {
                continue;
            }

            let client = role.client.as_deref().unwrap_or_default();
            let path = Vec::from_iter(mapper.path.iter().map(|name| name.replace(CLIENT, client)));
            let prefix = mapper.prefix.replace("${client_id}", client);
            insert(claims, &path, mapper.is_list, vec![format!("{prefix}{}", role.name).into()]);
        }
    }

    fn values(&self, mapper: &Mapper) -> Vec<Value> {
        match (&mapper.source, &self.user) {
            (Source::Text(text), _) => vec![text.as_str().into()],
            (Source::Json(value), _) => vec![value.clone()],
            (Source::RoleClients, _) => {
                let clients = self.roles.iter().filter_map(|role| role.client.as_deref());
                clients.filter(|client| *client != self.client).map(Value::from).collect()
            }
            (Source::Username, None) => vec![format!("service-account-{}", self.client.to_lowercase()).into()],
            (Source::ServiceClient, None) => vec![self.client.into()],
            (Source::EmailVerified, None) => vec![false.into()],
            (_, None) => Vec::new(),
            (_, Some(user)) => values_of(user, mapper),
        }
    }
}

fn values_of(user: &User, mapper: &Mapper) -> Vec<Value> {
    let profile = user.entry.json();

    match &mapper.source {
        Source::Attribute(name) if name == MAIL.name && mapper.path == ["email"] => {
            Vec::from_iter(user.address().map(Value::from))
        }
        Source::Attribute(name) => attribute_values(profile, name).into_iter().map(Value::from).collect(),
        Source::JsonAttribute(name) => {
            attribute_values(profile, name).into_iter().filter_map(|text| serde_json::from_str(text).ok()).collect()
        }
        Source::Username => vec![user_name(profile).into()],
        Source::Subject => vec![user.subject.as_str().into()],
        Source::FullName => Vec::from_iter(user.full_name().map(Value::from)),
        Source::EmailVerified => {
            vec![user.address().is_some_and(|address| !email::is_unverified(profile, address)).into()]
        }
        Source::Groups => user.direct_groups().map(|group| group.name.into()).collect(),
        Source::GroupPaths => user.direct_groups().map(|group| format!("/{}", group.path).into()).collect(),
        _ => Vec::new(),
    }
}

/// Puts values at a path. Where two mappers disagree about the type of a claim, the first one wins.
fn insert(claims: &mut Map<String, Value>, path: &[String], is_list: bool, values: Vec<Value>) {
    let (Some((name, below)), Some(first)) = (path.split_first(), values.first()) else { return };

    if !below.is_empty() {
        if let Value::Object(members) = claims.entry(name).or_insert_with(|| Map::new().into()) {
            insert(members, below, is_list, values);
        }
    } else if !is_list {
        claims.entry(name).or_insert_with(|| first.clone());
    } else if let Value::Array(list) = claims.entry(name).or_insert_with(|| Value::Array(Vec::new())) {
        for value in values {
            if !list.contains(&value) {
                list.push(value);
            }
        }
    }
}
