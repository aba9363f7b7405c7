//! View of the declared APIs, each with its compiled policy set.

use crate::state::usage::recorder::UsageRecorder;
use metrics::Counter;
use papaya::{HashMap, Operation};
use quorate_policy::{
    PolicySetIndex,
    api::{Api, MAX_BASE_SEGMENTS, Matcher, RuleClient, audience_key},
};
use quorate_raft::{LogPosition, RealmPath};
use std::{
    iter,
    sync::{Arc, OnceLock},
};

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
    /// The metric of its allowed gateway checks, once there was one. Looking it up is slower than a check.
    pub allowed_checks: OnceLock<Counter>,
    own_scopes: HashMap<Box<str>, OwnScopes>,
    matcher: OnceLock<Matcher>,
}

impl DeclaredApi {
    pub(crate) fn new(
        api: Arc<Api>,
        set: Arc<PolicySetIndex>,
        generation: LogPosition,
        usage: Arc<UsageRecorder>,
    ) -> Self {
        Self {
            api,
            set,
            generation,
            usage,
            allowed_checks: OnceLock::new(),
            own_scopes: HashMap::new(),
            matcher: OnceLock::new(),
        }
    }

    /// Returns the compiled routes. The first check compiles them, so that applying a log entry does not.
    pub fn matcher(&self) -> &Matcher {
        self.matcher.get_or_init(|| Matcher::new(&self.api.routes))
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
    /// By each host, and then by base path.
    by_host: HashMap<Key, imbl::HashMap<Box<str>, Arc<DeclaredApi>>>,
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

    /// Returns the API that serves a raw path at a [host](quorate_policy::api::host_key). Base paths do not overlap.
    pub fn serving(&self, realm: &RealmPath, host: &str, path: &str) -> Option<Arc<DeclaredApi>> {
        let by_host = self.by_host.pin();
        let by_base = by_host.get(&(realm.clone(), Arc::from(host)))?;
        let ends = path.match_indices('/').map(|(at, _)| at).chain(iter::once(path.len()));
        ends.take(MAX_BASE_SEGMENTS + 1).find_map(|end| by_base.get(path.get(..end)?)).cloned()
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

    /// Calls `change` with the APIs at each host of `api`, and with its base path. Only the actor writes the view.
    fn change_hosts(
        &self,
        realm: &RealmPath,
        api: &DeclaredApi,
        change: impl Fn(&mut imbl::HashMap<Box<str>, Arc<DeclaredApi>>, &str),
    ) {
        let (by_host, gateway) = (self.by_host.pin(), &api.api.gateway);
        for key in gateway.hosts.iter().map(|host| (realm.clone(), host.clone())) {
            let mut by_base = by_host.get(&key).cloned().unwrap_or_default();
            change(&mut by_base, &gateway.base_path);
            if by_base.is_empty() {
                by_host.remove(&key);
            } else {
                by_host.insert(key, by_base);
            }
        }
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
                self.change_hosts(realm, &current, |by_base, base| drop(by_base.insert(base.into(), current.clone())));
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
        self.change_hosts(realm, former, |by_base, base| {
            if by_base.get(base).is_some_and(|found| Arc::ptr_eq(found, former)) {
                by_base.remove(base);
            }
        });
        for client in former.clients() {
            rules.compute(key(client.clone()), |entry| match entry {
                Some((_, count)) if *count > 1 => Operation::Insert(count - 1),
                Some(_) => Operation::Remove,
                None => Operation::Abort(()),
            });
        }
    }
}
