//! View of the declared APIs, each with its compiled policy set.

use crate::state::usage::recorder::UsageRecorder;
use papaya::{HashMap, Operation};
use quorate_policy::{
    PolicySetIndex,
    api::{Api, RuleClient, audience_key},
};
use quorate_raft::{LogPosition, RealmPath};
use std::sync::Arc;

/// Maximum number of clients per API whose scopes are cached (G8).
const MAX_CACHED_CLIENTS: usize = 2048;

/// Scopes that a client has for itself, sorted; `None` if they depend on conditions.
pub type OwnScopes = Option<Arc<[Arc<str>]>>;

/// An API with its policies. Any change of either replaces the whole value, and with it the cache.
#[derive(Debug)]
pub struct DeclaredApi {
    /// The declaration.
    pub api: Arc<Api>,
    /// Access rules and hand-written policies.
    pub set: Arc<PolicySetIndex>,
    /// Log position of the API's creation.
    pub generation: LogPosition,
    /// Usage on this node, shared by all versions of the API.
    pub usage: Arc<UsageRecorder>,
    own_scopes: HashMap<Box<str>, OwnScopes>,
}

impl DeclaredApi {
    pub(crate) fn new(
        api: Arc<Api>,
        set: Arc<PolicySetIndex>,
        generation: LogPosition,
        usage: Arc<UsageRecorder>,
    ) -> Self {
        Self { api, set, generation, usage, own_scopes: HashMap::new() }
    }

    /// Returns the cached result of `decide`, which must depend only on the client's id and the policy set.
    pub fn own_scopes(&self, client: &str, decide: impl FnOnce() -> OwnScopes) -> OwnScopes {
        let cache = self.own_scopes.pin();
        match cache.get(client) {
            Some(scopes) => scopes.clone(),
            None if cache.len() < MAX_CACHED_CLIENTS => cache.get_or_insert(client.into(), decide()).clone(),
            None => None,
        }
    }

    fn audiences(&self) -> impl Iterator<Item = Arc<str>> {
        let resources = self.api.resources.iter().map(|resource| Arc::from(audience_key(resource)));
        resources.chain([self.api.name.clone()])
    }

    fn clients(&self) -> impl Iterator<Item = &Arc<str>> {
        self.api.access.iter().filter_map(|rule| match &rule.client {
            RuleClient::Named(id) => Some(id),
            RuleClient::SelfRegistered => None,
        })
    }
}

type Key = (RealmPath, Arc<str>);

/// The APIs of all realms.
#[derive(Default)]
pub struct Apis {
    /// By document id.
    by_id: HashMap<Key, Arc<DeclaredApi>>,
    /// By name, and by each resource indicator. Only the latter have a colon.
    by_audience: HashMap<Key, Arc<DeclaredApi>>,
    /// Number of access rules that name each client.
    rules_by_client: HashMap<Key, usize>,
}

impl Apis {
    /// Whether no realm has an API.
    pub fn is_empty(&self) -> bool {
        self.by_id.is_empty()
    }

    /// Returns the API with exactly this name.
    pub fn named(&self, realm: &RealmPath, name: &str) -> Option<Arc<DeclaredApi>> {
        self.get(realm, name).filter(|found| *found.api.name == *name)
    }

    /// Returns the API with this name or resource indicator.
    pub fn for_audience(&self, realm: &RealmPath, audience: &str) -> Option<Arc<DeclaredApi>> {
        self.get(realm, &audience_key(audience))
    }

    /// Whether an access rule of any API names the client.
    pub fn has_rule_for(&self, realm: &RealmPath, client: &str) -> bool {
        self.rules_by_client.pin().contains_key(&(realm.clone(), Arc::from(client)))
    }

    /// Returns the APIs of a realm, in no particular order.
    pub fn in_realm(&self, realm: &RealmPath) -> Vec<Arc<DeclaredApi>> {
        self.by_id.pin().iter().filter(|((of, _), _)| of == realm).map(|(_, api)| api.clone()).collect()
    }

    /// Returns all APIs with their realms, in no particular order.
    pub fn all(&self) -> Vec<(RealmPath, Arc<DeclaredApi>)> {
        self.by_id.pin().iter().map(|((realm, _), api)| (realm.clone(), api.clone())).collect()
    }

    /// Returns the API whose document and policy set have this id.
    pub fn with_id(&self, realm: &RealmPath, id: &Arc<str>) -> Option<Arc<DeclaredApi>> {
        self.by_id.pin().get(&(realm.clone(), id.clone())).cloned()
    }

    /// Drops the usage of a deleted client.
    pub(crate) fn forget_client(&self, realm: &RealmPath, client: &str) {
        self.in_realm(realm).iter().for_each(|api| api.usage.forget(client));
    }

    fn get(&self, realm: &RealmPath, key: &str) -> Option<Arc<DeclaredApi>> {
        self.by_audience.pin().get(&(realm.clone(), Arc::from(key))).cloned()
    }

    /// Replaces or removes the API with the document id `id`. Readers find what both versions have at all times.
    pub(crate) fn publish(&self, realm: &RealmPath, id: &Arc<str>, current: Option<Arc<DeclaredApi>>) {
        let key = |name: Arc<str>| (realm.clone(), name);
        let (by_id, by_audience, rules) = (self.by_id.pin(), self.by_audience.pin(), self.rules_by_client.pin());
        let former = match current {
            Some(current) => {
                for audience in current.audiences() {
                    by_audience.insert(key(audience), current.clone());
                }
                for client in current.clients() {
                    rules.update_or_insert(key(client.clone()), |count| count + 1, 1);
                }
                by_id.insert(key(id.clone()), current)
            }
            None => by_id.remove(&key(id.clone())),
        };
        let Some(former) = former else { return };
        for audience in former.audiences().map(key) {
            // The new version, or another API, may have the audience now.
            if by_audience.get(&audience).is_some_and(|found| Arc::ptr_eq(found, former)) {
                by_audience.remove(&audience);
            }
        }
        for client in former.clients() {
            rules.compute(key(client.clone()), |entry| match entry {
                Some((_, count)) if *count > 1 => Operation::Insert(count - 1),
                Some(_) => Operation::Remove,
                None => Operation::Abort(()),
            });
        }
    }
}
