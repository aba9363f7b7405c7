//! Session settings of a realm, looked up as in [`crate::state::layers`], with AM's defaults. Each document is parsed
//! once per revision.
//!
//! | setting                                                      | document                               |
//! |--------------------------------------------------------------|----------------------------------------|
//! | `dynamic.*`, `quotas.*`, `general.latestAccess…`, `search.*` | service `session`                      |
//! | `dynamic.*` of one user, with precedence                     | the user's document ([`OwnLimits`])    |
//! | `sessionPropertyWhitelist`, `whitelistedQueryProperties`     | service `amSessionPropertyWhitelist`   |
//! | `general.statelessSessionsEnabled`                           | settings `authentication` of the realm |
//! | `cookieDomains`, `locale`                                    | global service `platform`              |
//!
//! AM's settings for its own implementation (caching times, list timeouts, poll intervals, notification of agents,
//! whether a client-based session can be revoked) have no effect: reads are linearizable, the cost of listings depends
//! only on their results, and every revocation takes effect on all nodes at once (G2, G3).

use crate::{
    app::AppState,
    state::{
        authentication::{General, Security},
        layers::{AUTHENTICATION, Layers, SESSION, lookup},
        views::{Entry, Remembered},
    },
};
use quorate_raft::{
    DurationMs, RealmPath,
    sessions::{Exceeded, Quota},
};
use serde_json::Value;
use std::{
    cell::RefCell,
    collections::{BTreeSet, HashMap},
    rc::Rc,
};

/// Service document with the session properties that may be read and set.
pub const WHITELIST: &str = "amSessionPropertyWhitelist";
const PLATFORM: &str = "platform";

/// Member of a user's document with settings for that user alone, by service.
pub const OF_USER: &str = "_services";

/// Maximum duration of a setting, in minutes: a thousand years, which cannot overflow.
const MOST_MINUTES: u64 = 1000 * 365 * 24 * 60;
/// Maximum number of sessions in one listing, whatever the setting.
const MOST_LISTED: u64 = 10_000;

/// Session settings of a realm.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SessionSettings {
    /// Maximum lifetime of a session.
    pub max_life: DurationMs,
    /// Idle timeout.
    pub max_idle: DurationMs,
    /// Maximum number of sessions per user; `None`: no limit.
    pub quota: Option<Quota>,
    /// Maximum number of sessions in the response to a query.
    pub listed: usize,
    /// Whether new sessions of users are client-based.
    pub client_based: bool,
    /// Properties that may be read and set.
    pub shown: BTreeSet<String>,
    /// Properties that queries may filter by.
    pub queried: BTreeSet<String>,
}

/// Settings of the service `session` for a single user. They have precedence over nodes, trees, realm and cluster.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OwnLimits {
    /// Maximum lifetime of a session.
    pub max_life: Option<DurationMs>,
    /// Idle timeout.
    pub max_idle: Option<DurationMs>,
    /// Maximum number of sessions, if quotas are enabled.
    pub quota: Option<u32>,
}

impl OwnLimits {
    /// Returns the limits in a user's document.
    pub fn of(entry: &Entry) -> Self {
        let own = entry.json().get(OF_USER).and_then(|services| services.get(SESSION));
        let said = own.map(PartialSettings::read).unwrap_or_default();
        Self { max_life: said.max_life, max_idle: said.max_idle, quota: said.quota_limit }
    }
}

/// Settings in one document; `None` if a setting is missing.
#[derive(Debug, Default)]
struct PartialSettings {
    max_life: Option<DurationMs>,
    max_idle: Option<DurationMs>,
    quota_on: Option<bool>,
    quota_limit: Option<u32>,
    exceeded: Option<Exceeded>,
    touch_after: Option<DurationMs>,
    listed: Option<u64>,
    shown: Option<BTreeSet<String>>,
    queried: Option<BTreeSet<String>>,
}

/// Returns a setting from the first document that has it. Each document is parsed once per revision.
fn first<T>(layers: &Layers, what: impl Fn(&PartialSettings) -> Option<T>) -> Option<T> {
    layers.first(|entry| what(&entry.typed(PartialSettings::read)))
}

/// Returns the minimum time between two recorded uses of a session. Separate from [`SessionSettings`] and cached,
/// because every request needs it.
pub fn touch_after(app: &AppState, realm: &RealmPath) -> DurationMs {
    thread_local! {
        static KNOWN: Remembered<Rc<RefCell<HashMap<RealmPath, DurationMs>>>> = const { Remembered::new() };
    }
    let known = KNOWN.with(|known| known.get(app.views(), Rc::default));
    if let Some(&span) = known.borrow().get(realm) {
        return span;
    }
    let said = first(&Layers::of(app.views(), realm, SESSION), |said| said.touch_after);
    let span = said.unwrap_or(DurationMs::from_secs(60));
    known.borrow_mut().insert(realm.clone(), span);
    span
}

impl SessionSettings {
    /// Returns the settings of `realm`, according to the local views.
    pub fn of(app: &AppState, realm: &RealmPath) -> Self {
        let said = |id: &str| Layers::of(app.views(), realm, id);
        let (session, whitelist, authentication) = (said(SESSION), said(WHITELIST), said(AUTHENTICATION));
        let names = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect();
        let on = first(&session, |said| said.quota_on).unwrap_or(false);
        let quota = Quota {
            limit: first(&session, |said| said.quota_limit).unwrap_or(5),
            exceeded: first(&session, |said| said.exceeded).unwrap_or(Exceeded::DestroyNextExpiring),
        };
        let listed = first(&session, |said| said.listed).unwrap_or(120).min(MOST_LISTED);
        Self {
            max_life: first(&session, |said| said.max_life).unwrap_or(minutes(120)),
            max_idle: first(&session, |said| said.max_idle).unwrap_or(minutes(30)),
            quota: on.then_some(quota),
            listed: usize::try_from(listed).unwrap_or(usize::MAX),
            client_based: authentication.get(&General::stateless_sessions_enabled()),
            shown: first(&whitelist, |said| said.shown.clone()).unwrap_or_else(|| names(&["AMCtxId"])),
            queried: first(&whitelist, |said| said.queried.clone()).unwrap_or_default(),
        }
    }
}

/// Returns the domains for session cookies from the global service `platform`.
pub fn cookie_domains(app: &AppState) -> Vec<String> {
    texts(Layers::of_cluster(app.views(), PLATFORM).value("", "cookieDomains")).unwrap_or_default()
}

/// Returns the platform's locale in Java's format; `en_US` by default.
pub fn locale(app: &AppState) -> String {
    let said = Layers::of_cluster(app.views(), PLATFORM);
    let said = said.value("", "locale").and_then(Value::as_str);
    said.filter(|locale| !locale.is_empty()).unwrap_or("en_US").to_owned()
}

/// Whether a logout clears browser data.
pub fn clears_site_data(app: &AppState, realm: &RealmPath) -> bool {
    Layers::of(app.views(), realm, AUTHENTICATION).get(&Security::add_clear_site_data_header())
}

const fn minutes(minutes: u64) -> DurationMs {
    DurationMs::from_secs(minutes * 60)
}

impl PartialSettings {
    fn read(body: &Value) -> Self {
        let number = |group, name| lookup(body, group, name).and_then(whole);
        let lasting = |name| {
            let said = number("dynamic", name)?;
            Some(minutes(said.clamp(1, MOST_MINUTES)))
        };
        let quotas = |name| lookup(body, "quotas", name).and_then(Value::as_str);
        Self {
            max_life: lasting("maxSessionTime"),
            max_idle: lasting("maxIdleTime"),
            quota_on: quotas("iplanet-am-session-enable-session-constraint").map(|on| on.eq_ignore_ascii_case("ON")),
            quota_limit: number("dynamic", "quotaLimit").map(|limit| u32::try_from(limit.max(1)).unwrap_or(u32::MAX)),
            exceeded: quotas("behaviourWhenQuotaExhausted").and_then(exceeded),
            touch_after: number("general", "latestAccessTimeUpdateFrequency").map(DurationMs::from_secs),
            listed: number("search", "maxSessionListSize"),
            shown: texts(lookup(body, "", "sessionPropertyWhitelist")),
            queried: texts(lookup(body, "", "whitelistedQueryProperties")),
        }
    }
}

/// Parses AM's class name, by its last part.
fn exceeded(action: &str) -> Option<Exceeded> {
    match action.rsplit('.').next()? {
        "DestroyNextExpiringAction" => Some(Exceeded::DestroyNextExpiring),
        "DestroyOldestAction" => Some(Exceeded::DestroyOldest),
        "DestroyAllAction" => Some(Exceeded::DestroyAll),
        "DenyAccessAction" => Some(Exceeded::DenyAccess),
        _ => None,
    }
}

/// Parses a number, or a string that contains one.
fn whole(value: &Value) -> Option<u64> {
    value.as_u64().or_else(|| value.as_str()?.parse().ok())
}

fn texts<C: FromIterator<String>>(value: Option<&Value>) -> Option<C> {
    let values = value?.as_array()?;
    Some(values.iter().filter_map(Value::as_str).map(str::to_owned).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::app;
    use crate::testing;
    use quorate_raft::{ActorSet, DocumentKey, Kind, Precondition, State};
    use serde_json::json;

    async fn store(app: &AppState, key: DocumentKey, body: Value) {
        testing::write(app, vec![app::put(key, Precondition::Any, &body, vec![], false)]).await.expect("stored");
    }

    /// G2 on a node that installs a snapshot: values that its threads cached from older documents are dropped.
    #[actix_web::test]
    async fn what_is_remembered_does_not_outlive_a_snapshot() {
        let (app, consensus) = testing::app().await;
        let root = RealmPath::root();
        let body = json!({"general": {"latestAccessTimeUpdateFrequency": 7}});
        store(&app, DocumentKey::new(&root, Kind::GlobalService, SESSION), body).await;
        assert_eq!(touch_after(&app, &root), DurationMs::from_secs(7));
        consensus.actors.install(State::default()).await;
        assert_eq!(touch_after(&app, &root), DurationMs::from_secs(60));
    }

    /// All defaults, then each layer over the one below.
    #[actix_web::test]
    async fn a_realm_has_its_own_settings_over_the_global_ones_over_the_defaults() {
        let (app, _consensus) = testing::app().await;
        let (root, alpha) = (RealmPath::root(), RealmPath::from("/alpha"));
        let realm = DocumentKey::new(&root, Kind::Realm, "/alpha");
        store(&app, realm, json!({"name": "alpha", "parentPath": "/", "active": true, "aliases": []})).await;
        let defaults = SessionSettings {
            max_life: minutes(120),
            max_idle: minutes(30),
            quota: None,
            listed: 120,
            client_based: false,
            shown: ["AMCtxId".to_owned()].into(),
            queried: BTreeSet::new(),
        };
        assert_eq!(SessionSettings::of(&app, &root), defaults);
        assert_eq!(SessionSettings::of(&app, &alpha), defaults);
        assert_eq!(touch_after(&app, &alpha), DurationMs::from_secs(60));

        let global = |id: &str| DocumentKey::new(&root, Kind::GlobalService, id);
        let action = "org.forgerock.openam.session.service.DenyAccessAction";
        store(
            &app,
            global(SESSION),
            json!({
                "dynamic": {"maxSessionTime": 10, "maxIdleTime": "5", "quotaLimit": 0},
                "quotas": {
                    "iplanet-am-session-enable-session-constraint": "ON",
                    "behaviourWhenQuotaExhausted": action,
                },
                "general": {"latestAccessTimeUpdateFrequency": 7},
                "search": {"maxSessionListSize": 3},
            }),
        )
        .await;
        store(&app, global(WHITELIST), json!({"defaults": {"sessionPropertyWhitelist": ["a", "b"]}})).await;
        store(&app, global("platform"), json!({"cookieDomains": ["example.com"]})).await;
        let said = SessionSettings::of(&app, &alpha);
        assert_eq!((said.max_life, said.max_idle), (minutes(10), minutes(5)));
        assert_eq!(said.quota, Some(Quota { limit: 1, exceeded: Exceeded::DenyAccess }));
        assert_eq!((touch_after(&app, &alpha), said.listed), (DurationMs::from_secs(7), 3));
        assert_eq!(said.shown, ["a".to_owned(), "b".to_owned()].into());
        assert_eq!(cookie_domains(&app), ["example.com"]);

        let own = |id: &str| DocumentKey::new(&alpha, Kind::Service, id);
        store(&app, own(SESSION), json!({"dynamic": {"maxIdleTime": 2}})).await;
        store(&app, own(WHITELIST), json!({"sessionPropertyWhitelist": [], "whitelistedQueryProperties": ["c"]})).await;
        store(&app, own("authentication"), json!({"general": {"statelessSessionsEnabled": true}})).await;
        let said = SessionSettings::of(&app, &alpha);
        assert_eq!((said.max_life, said.max_idle), (minutes(10), minutes(2)));
        assert_eq!((said.shown.len(), said.client_based), (0, true));
        assert_eq!(said.queried, ["c".to_owned()].into());
        let other = SessionSettings::of(&app, &root);
        assert_eq!((other.max_idle, other.client_based), (minutes(5), false));
    }

    #[test]
    fn what_cannot_be_meant_is_bounded_or_left_out() {
        let said = PartialSettings::read(&json!({
            "dynamic": {"maxSessionTime": 18_446_744_073_709_551_615_u64, "maxIdleTime": 0, "quotaLimit": "many"},
            "quotas": {"behaviourWhenQuotaExhausted": "Surprise"},
            "sessionPropertyWhitelist": "AMCtxId",
        }));
        assert_eq!((said.max_life, said.max_idle), (Some(minutes(MOST_MINUTES)), Some(minutes(1))));
        assert!(said.quota_limit.is_none() && said.exceeded.is_none() && said.shown.is_none());
    }
}
