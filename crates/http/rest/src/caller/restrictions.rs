//! The restrictions in force that concern the caller, with the access rules that they stop.

use quorate_app::state::{
    restrictions::{PublishedRestriction, RestrictionSummary},
    views::Views,
};
use quorate_policy::api::AccessRule;
use quorate_raft::RealmPath;
use schemars::JsonSchema;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// The APIs and clients that a caller may read.
pub(super) enum Readable<'a> {
    All,
    Owned { apis: &'a [String], clients: &'a [String] },
}

impl Readable<'_> {
    fn has_api(&self, name: &str) -> bool {
        match self {
            Self::All => true,
            Self::Owned { apis, .. } => apis.iter().any(|own| own == name),
        }
    }

    fn has_client(&self, id: &str) -> bool {
        match self {
            Self::All => true,
            Self::Owned { clients, .. } => clients.iter().any(|own| own == id),
        }
    }
}

/// A restriction in force.
#[derive(Serialize, JsonSchema)]
pub(super) struct RestrictionInForce {
    #[serde(flatten)]
    summary: RestrictionSummary,
    /// The APIs to which it applies, each with the clients whose rules it stops.
    apis: BTreeMap<String, BTreeSet<String>>,
}

/// Restrictions by their names.
#[derive(Default)]
struct Found(BTreeMap<String, RestrictionInForce>);

impl Found {
    /// Adds a restriction if it is new, and returns its APIs.
    fn add(&mut self, restriction: &PublishedRestriction) -> &mut BTreeMap<String, BTreeSet<String>> {
        let without_apis = || RestrictionInForce { summary: restriction.summary(), apis: BTreeMap::new() };

        &mut self.0.entry(restriction.name().to_string()).or_insert_with(without_apis).apis
    }
}

/// Returns the restrictions in force that apply to the `readable` objects, sorted by name.
pub(super) fn in_force(views: &Views, realm: &RealmPath, readable: &Readable<'_>) -> Vec<RestrictionInForce> {
    let restrictions = views.restrictions(realm);
    let now = views.now();
    if !restrictions.all().any(|restriction| restriction.is_in_force(now)) {
        return Vec::new();
    }

    let mut found = Found::default();
    for restriction in restrictions.all().filter(|restriction| restriction.is_in_force(now)) {
        let clients = &restriction.stored.restriction.clients;
        if matches!(readable, Readable::All) || clients.iter().any(|id| readable.has_client(id)) {
            found.add(restriction);
        }
    }

    let index = restrictions.index();
    for declared in views.apis.in_realm(realm) {
        let api: &str = &declared.api.name;
        let is_readable = readable.has_api(api);

        for restriction in index.naming(api, now).filter(|_| is_readable) {
            found.add(restriction).entry(api.to_owned()).or_default();
        }

        let clients = declared.api.access.iter().filter_map(AccessRule::named_client);
        for client in clients.filter(|client| is_readable || readable.has_client(client)) {
            for restriction in index.of_client(api, client, now) {
                found.add(restriction).entry(api.to_owned()).or_default().insert(client.to_owned());
            }
        }
    }

    found.0.into_values().collect()
}
