//! View of the declared APIs, each with its compiled policy set.

use super::{Views, forkable::ForkableMap, lookup::LookupMap, own_grants::OwnGrants};
use crate::{
    clock, realm_creation,
    usage::{continuity::Continuity, recorder::UsageRecorder, unmatched::UnmatchedRecorder},
};
use papaya::HashMap;
use quorate_policy::{
    PolicySetIndex,
    api::{Alternative, Api, ApiHost, MAX_BASE_SEGMENTS, Matcher, RuleClient, audience_key, layout::Claim},
};
use quorate_raft::{Kind, LogPosition, RealmPath};
use std::{
    collections::BTreeSet,
    iter,
    sync::{Arc, OnceLock},
};

/// Maximum number of clients per API whose scopes are cached (G8).
const MAX_CACHED_CLIENTS: usize = 2048;

/// Number of routes that a worker compiles itself, because a switch of threads would save little.
const FEW_ROUTES: usize = 100;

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
    /// Whether an access rule has `expires`.
    pub has_expiring_rules: bool,
    pub(super) ignores_restrictions: bool,
    compared_attributes: OnceLock<BTreeSet<String>>,
    own_grants: LookupMap<Box<str>, Option<Arc<OwnGrants>>>,
    matcher: OnceLock<Matcher>,
    /// Lets concurrent checks wait for one compilation.
    compilation: tokio::sync::OnceCell<()>,
    /// The wildcards that could stand for its exact hosts.
    wildcards: Vec<Arc<str>>,
}

impl DeclaredApi {
    pub fn new(api: Arc<Api>, set: Arc<PolicySetIndex>, generation: LogPosition, usage: Arc<UsageRecorder>) -> Self {
        let wildcards = api.gateway.hosts.iter().filter_map(|host| ApiHost::wildcard_for(&host.name));
        let wildcards = wildcards.map(Arc::from).collect();
        let has_expiring_rules = api.access.iter().any(|rule| rule.expires.is_some());

        Self {
            api,
            set,
            generation,
            usage,
            has_expiring_rules,
            ignores_restrictions: false,
            compared_attributes: OnceLock::new(),
            own_grants: LookupMap::default(),
            matcher: OnceLock::new(),
            compilation: tokio::sync::OnceCell::new(),
            wildcards,
        }
    }

    /// Returns a copy for which decisions ignore restrictions, to test the declaration itself.
    #[must_use]
    pub fn without_restrictions(&self) -> Self {
        let copy = Self::new(self.api.clone(), self.set.clone(), self.generation, self.usage.clone());

        Self { ignores_restrictions: true, ..copy }
    }

    /// Returns the compiled routes. The first check compiles them, so that applying a log entry does not.
    pub fn matcher(&self) -> &Matcher {
        self.matcher.get_or_init(|| Matcher::new(&self.api.routes))
    }

    /// Whether a condition of a route compares this attribute of users. Letter case is ignored.
    pub fn compares(&self, attribute: &str) -> bool {
        let compared = self.compared_attributes.get_or_init(|| {
            let alternatives = self.api.routes.iter().flat_map(|route| route.alternatives());
            alternatives.flat_map(Alternative::attributes).map(ToString::to_string).collect()
        });

        compared.iter().any(|name| name.eq_ignore_ascii_case(attribute))
    }

    /// Prepares the [`matcher`](Self::matcher) of a large API on another thread, so that checks of other APIs continue.
    pub async fn compile(self: &Arc<Self>) {
        if self.api.routes.len() <= FEW_ROUTES || self.matcher.get().is_some() {
            return;
        }

        let declared = self.clone();
        let compile = async || drop(tokio::task::spawn_blocking(move || _ = declared.matcher()).await);
        Box::pin(self.compilation.get_or_init(compile)).await;
    }

    /// Returns the cached result of `decide`, which must depend only on the client's subject and the policy set.
    pub fn own_grants(&self, client: &str, decide: impl FnOnce() -> Option<OwnGrants>) -> Option<Arc<OwnGrants>> {
        let cache = self.own_grants.pin();
        match cache.get(client) {
            Some(grants) => grants.clone(),
            None if cache.len() < MAX_CACHED_CLIENTS => {
                cache.get_or_insert(client.into(), decide().map(Arc::new)).clone()
            }
            None => None,
        }
    }

    fn clients(&self) -> impl Iterator<Item = &Arc<str>> {
        self.api.access.iter().filter_map(|rule| match &rule.client {
            RuleClient::Named(id) => Some(id),
            RuleClient::SelfRegistered => None,
        })
    }
}

type Key = (RealmPath, Arc<str>);

type ByBasePath = imbl::HashMap<Box<str>, Arc<DeclaredApi>>;

/// The APIs of all realms.
#[derive(Default)]
pub struct Apis {
    /// By document id.
    by_id: ForkableMap<Key, Arc<DeclaredApi>>,
    /// By name, and by each resource indicator. Only the latter have a colon.
    by_audience: ForkableMap<Key, Arc<DeclaredApi>>,
    /// By each host or wildcard, and then by base path.
    by_host: ForkableMap<Key, ByBasePath>,
    /// Number of access rules that name each client.
    rules_by_client: ForkableMap<Key, usize>,
    /// In a fork: the APIs as its readers get them, by name.
    private: Option<HashMap<Key, Arc<DeclaredApi>>>,
    /// Requests of no API at this node, by realm and the time of its creation.
    unmatched: HashMap<(RealmPath, Option<u64>), Arc<UnmatchedRecorder>>,
    /// What this node knows about lost usage.
    pub continuity: Continuity,
    /// Held while this node stores usage. Meanwhile, a record can be both in memory and in the log.
    pub saving: tokio::sync::Mutex<()>,
}

impl Apis {
    pub(super) fn fork(&self) -> Self {
        Self {
            by_id: self.by_id.fork(),
            by_audience: self.by_audience.fork(),
            by_host: self.by_host.fork(),
            rules_by_client: self.rules_by_client.fork(),
            private: Some(HashMap::new()),
            ..Self::default()
        }
    }

    /// Returns an API for a reader. In a fork, it has its own usage and caches, so that a trial changes none of the node's.
    fn for_reader(&self, realm: &RealmPath, found: Arc<DeclaredApi>) -> Arc<DeclaredApi> {
        let Some(private) = &self.private else { return found };
        let copy = || {
            let usage = Arc::new(UsageRecorder::new(clock::now().unix_millis()));
            Arc::new(DeclaredApi::new(found.api.clone(), found.set.clone(), found.generation, usage))
        };

        private.pin().get_or_insert_with((realm.clone(), found.api.name.clone()), copy).clone()
    }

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

    /// Returns the API that serves a raw path at a [host](quorate_policy::api::host_key): the one whose claim has the highest
    /// [rank](Claim::rank).
    pub fn serving(&self, realm: &RealmPath, host: &str, path: &str) -> Option<Arc<DeclaredApi>> {
        let longest_in = |name: &str, by_base: &ByBasePath| {
            let ends = path.match_indices('/').map(|(at, _)| at).chain(iter::once(path.len()));
            let found = ends.take(MAX_BASE_SEGMENTS + 1).filter_map(|end| by_base.get(path.get(..end)?));

            // An API that lists the host is not also served there by its wildcard.
            found.filter(|it| it.api.gateway.host(host).is_some_and(|own| *own.name == *name)).last().cloned()
        };
        let longest = |name: &str| self.by_host.with_name(realm, name, |by_base| longest_in(name, by_base)).flatten();

        let of_wildcard = ApiHost::wildcard_for(host).and_then(|wildcard| longest(&wildcard));
        let candidates = longest(host).into_iter().chain(of_wildcard);
        let found = candidates.max_by_key(|it| Claim::at(&it.api, host).map(Claim::rank))?;

        Some(self.for_reader(realm, found))
    }

    /// Whether another API may be served at a host of `api`. This allocates nothing.
    pub fn may_share_host(&self, realm: &RealmPath, api: &DeclaredApi) -> bool {
        let count_at = |name: &Arc<str>| self.by_host.with_name(realm, name, |it| it.len()).unwrap_or(0);

        api.api.gateway.hosts.iter().any(|host| host.is_wildcard() || count_at(&host.name) > 1)
            || api.wildcards.iter().any(|wildcard| count_at(wildcard) > 0)
    }

    /// Whether `test` holds for another API and the path, after the base path, that it [takes](Self::serving) from `api`.
    /// If `host` is not one of the API's, all of them count.
    pub fn is_preceded(
        &self,
        realm: &RealmPath,
        api: &Api,
        host: Option<&str>,
        test: impl Fn(&Api, &str) -> bool,
    ) -> bool {
        let is_preceded_at = |host: &str| {
            let Some(own) = Claim::at(api, host) else { return false };

            let has_preceding = |by_base: &ByBasePath| {
                by_base
                    .values()
                    .filter(|other| other.api.name != api.name)
                    .filter_map(|other| Claim::at(&other.api, host))
                    .any(|other| other.is_within(own) && test(other.api, own.rest_of(other.base_path)))
            };

            let mut names = iter::once(Arc::<str>::from(host)).chain(ApiHost::wildcard_for(host).map(Arc::from));
            names.any(|name| self.by_host.with(&(realm.clone(), name), has_preceding) == Some(true))
        };

        match host.filter(|host| api.gateway.host(host).is_some()) {
            Some(host) => is_preceded_at(host),
            None => api.gateway.hosts.iter().any(|own| is_preceded_at(&own.name)),
        }
    }

    /// Whether an access rule of any API names the client.
    pub fn has_rule_for(&self, realm: &RealmPath, client: &str) -> bool {
        self.rules_by_client.get(&(realm.clone(), Arc::from(client))).is_some()
    }

    /// Returns the APIs of a realm, in no particular order.
    pub fn in_realm(&self, realm: &RealmPath) -> Vec<Arc<DeclaredApi>> {
        self.matching(realm, |_| true)
    }

    /// Returns the APIs of a realm whose declarations are wanted.
    pub fn matching(&self, realm: &RealmPath, is_wanted: impl Fn(&Api) -> bool) -> Vec<Arc<DeclaredApi>> {
        let by_id = self.by_id.snapshot();
        let first: Key = (realm.clone(), Arc::from(""));
        let in_realm = by_id.range(first..).take_while(|((of, _), _)| of == realm);

        in_realm.filter(|(_, it)| is_wanted(&it.api)).map(|(_, it)| self.for_reader(realm, it.clone())).collect()
    }

    /// Returns all APIs with their realms, in no particular order.
    pub fn all(&self) -> Vec<(RealmPath, Arc<DeclaredApi>)> {
        let by_id = self.by_id.snapshot();

        by_id.iter().map(|((realm, _), api)| (realm.clone(), self.for_reader(realm, api.clone()))).collect()
    }

    /// Returns the API whose document and policy set have this id.
    pub fn with_id(&self, realm: &RealmPath, id: &Arc<str>) -> Option<Arc<DeclaredApi>> {
        self.by_id.get(&(realm.clone(), id.clone())).map(|found| self.for_reader(realm, found))
    }

    /// Drops the usage of a deleted client. A fork has none.
    pub(crate) fn forget_client(&self, realm: &RealmPath, client: &str) {
        if self.private.is_none() {
            self.in_realm(realm).iter().for_each(|api| api.usage.forget(client));
        }
    }

    fn get(&self, realm: &RealmPath, key: &str) -> Option<Arc<DeclaredApi>> {
        self.by_audience.with_name(realm, key, Arc::clone).map(|found| self.for_reader(realm, found))
    }

    /// Calls `change` with the APIs at each host of `api`, and with its base path. Only the actor writes the view.
    fn change_hosts(&self, realm: &RealmPath, api: &DeclaredApi, change: impl Fn(&mut ByBasePath, &str)) {
        for (host, base_path) in api.api.gateway.addresses() {
            let key = (realm.clone(), host.clone());
            let mut by_base = self.by_host.get(&key).unwrap_or_default();
            change(&mut by_base, base_path);
            self.by_host.set(key, Some(by_base).filter(|by_base| !by_base.is_empty()));
        }
    }

    /// Changes the number of rules of each client that `api` names.
    fn count_rules(&self, realm: &RealmPath, api: &DeclaredApi, change: isize) {
        for client in api.clients() {
            let key = (realm.clone(), client.clone());
            let count = self.rules_by_client.get(&key).unwrap_or(0).saturating_add_signed(change);
            self.rules_by_client.set(key, Some(count).filter(|count| *count > 0));
        }
    }

    /// Replaces or removes the API with the document id `id`. Readers find what both versions have at all times.
    pub fn publish(&self, realm: &RealmPath, id: &Arc<str>, current: Option<Arc<DeclaredApi>>) {
        let key = |name: Arc<str>| (realm.clone(), name);

        if let Some(current) = &current {
            for audience in current.api.audiences() {
                self.by_audience.set(key(audience), Some(current.clone()));
            }
            self.change_hosts(realm, current, |by_base, base| drop(by_base.insert(base.into(), current.clone())));
            self.count_rules(realm, current, 1);
        }

        let Some(former) = self.by_id.set(key(id.clone()), current) else { return };
        for audience in former.api.audiences().map(key) {
            // The new version, or another API, may have the audience now.
            if self.by_audience.get(&audience).is_some_and(|found| Arc::ptr_eq(&found, &former)) {
                self.by_audience.set(audience, None);
            }
        }
        self.change_hosts(realm, &former, |by_base, base| {
            if by_base.get(base).is_some_and(|found| Arc::ptr_eq(found, &former)) {
                by_base.remove(base);
            }
        });
        self.count_rules(realm, &former, -1);

        if let Some(private) = &self.private {
            private.pin().remove(&key(former.api.name.clone()));
        }
    }
}

impl Views {
    /// Returns the recorder of a realm's requests that belong to no API. A realm that is created again has a new one.
    pub fn unmatched(&self, realm: &RealmPath) -> Arc<UnmatchedRecorder> {
        let key = (realm.clone(), realm_creation::time(self, realm).ok().flatten());

        self.apis.unmatched.pin().get_or_insert_with(key, Arc::default).clone()
    }

    /// Returns those recorders, and drops the ones of deleted realms.
    pub fn all_unmatched(&self) -> Vec<(RealmPath, Arc<UnmatchedRecorder>)> {
        let root = RealmPath::root();
        let exists = |realm: &RealmPath| *realm == root || self.document(&root, Kind::Realm, realm.as_str()).is_some();

        let all = self.apis.unmatched.pin();
        all.retain(|(realm, created), _| exists(realm) && *created == realm_creation::time(self, realm).ok().flatten());

        all.iter().map(|((realm, _), recorder)| (realm.clone(), recorder.clone())).collect()
    }
}
