//! State of a journey between two steps.
//!
//! The client stores shared and secure state for the server, encrypted ([`super::auth_id`]). Transient state exists
//! during one request only. When the journey pauses, transient values that later nodes need become secure state.

use super::{
    account_binding::AccountBinding,
    attribution::state::Attribution,
    callback::SentCallback,
    required::step::{Enrolment, RequiredStep},
};
use crate::lockout::{Counted, Counter};
use crate::providers::{Request, claims::Incomplete, last_login::ReceivedValues};
use quorate_app::{
    identity::{
        proof::Proof,
        sessions::properties::{AUTH_TYPE, joined_auth_types},
    },
    state::{
        login_names,
        principal::{name_of, user_id, user_named},
        views::Views,
    },
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// Values by key, in the three kinds of state that AM has.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct NodeState {
    shared: Map<String, Value>,
    secure: Map<String, Value>,
    #[serde(skip)]
    transient: Map<String, Value>,
}

/// Transient values that later nodes may need.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Inputs {
    /// All values.
    All,
    /// No values.
    #[default]
    None,
    /// Values with these keys.
    Keys(BTreeSet<String>),
}

impl Inputs {
    /// Creates the inputs of one node.
    pub fn keys<'k>(keys: impl IntoIterator<Item = &'k str>) -> Self {
        Self::Keys(keys.into_iter().map(str::to_owned).collect())
    }

    /// Returns the union of both.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        match (self, other) {
            (Self::All, _) | (_, Self::All) => Self::All,
            (Self::None, one) | (one, Self::None) => one,
            (Self::Keys(mut one), Self::Keys(other)) => {
                one.extend(other);
                Self::Keys(one)
            }
        }
    }

    fn has(&self, key: &str) -> bool {
        match self {
            Self::All => true,
            Self::None => false,
            Self::Keys(keys) => keys.contains(key),
        }
    }
}

impl NodeState {
    /// Returns the value for `key`. Transient state has precedence over secure state, and secure over shared state.
    pub fn get(&self, key: &str) -> Option<&Value> {
        [&self.transient, &self.secure, &self.shared].into_iter().find_map(|values| values.get(key))
    }

    /// Returns the string for `key`.
    pub fn text(&self, key: &str) -> Option<&str> {
        self.get(key).and_then(Value::as_str)
    }

    /// Returns the value for `key` in shared state.
    pub fn shared(&self, key: &str) -> Option<&Value> {
        self.shared.get(key)
    }

    /// Sets a value in shared state, which the client stores.
    pub fn put_shared(&mut self, key: &str, value: impl Into<Value>) {
        self.shared.insert(key.to_owned(), value.into());
    }

    /// Sets a value for this request, and for later nodes that need it.
    pub fn put_transient(&mut self, key: &str, value: impl Into<Value>) {
        self.transient.insert(key.to_owned(), value.into());
    }

    /// Removes a value from all kinds of state.
    pub fn remove(&mut self, key: &str) {
        for values in [&mut self.transient, &mut self.secure, &mut self.shared] {
            values.remove(key);
        }
    }

    /// Returns the members of the objects at `key` in all kinds of state, with the precedence of [`get`](Self::get).
    pub fn members(&self, key: &str) -> Map<String, Value> {
        let mut merged = Map::new();
        for values in [&self.shared, &self.secure, &self.transient] {
            merged.extend(values.get(key).and_then(Value::as_object).cloned().unwrap_or_default());
        }
        merged
    }

    /// Sets a member of the object at `key`, in shared or transient state.
    pub fn put_member(&mut self, transient: bool, key: &str, member: &str, value: impl Into<Value>) {
        // Otherwise a provider's attribute, which is transient, would hide what the user enters later.
        if !transient {
            self.remove_member(key, member);
        }
        let values = if transient { &mut self.transient } else { &mut self.shared };
        // Transient state replaces secure state at the next pause, so it goes on from there.
        let secure = if transient { self.secure.get(key) } else { None };
        let object = values
            .entry(key.to_owned())
            .or_insert_with(|| secure.cloned().unwrap_or_else(|| Value::Object(Map::new())));
        if let Value::Object(object) = object {
            object.insert(member.to_owned(), value.into());
        }
    }

    /// Removes a member of the object at `key` from all kinds of state.
    pub fn remove_member(&mut self, key: &str, member: &str) {
        for values in [&mut self.transient, &mut self.secure, &mut self.shared] {
            if let Some(Value::Object(object)) = values.get_mut(key) {
                object.remove(member);
            }
        }
    }

    /// Returns the values that scripts get to see, by kind of state.
    pub fn visible(&self, is_visible: impl Fn(&str) -> bool) -> Value {
        let chosen = |values: &Map<String, Value>| -> Map<String, Value> {
            let visible = values.iter().filter(|(key, _)| is_visible(key));
            visible.map(|(key, value)| (key.clone(), value.clone())).collect()
        };
        json!({"shared": chosen(&self.shared), "secure": chosen(&self.secure), "transient": chosen(&self.transient)})
    }

    /// Returns the texts in secure and transient state.
    pub fn secrets(&self) -> Vec<&str> {
        let mut texts = Vec::new();
        let mut left: Vec<&Value> = self.secure.values().chain(self.transient.values()).collect();
        while let Some(value) = left.pop() {
            match value {
                Value::String(text) => texts.push(text.as_str()),
                Value::Array(items) => left.extend(items),
                Value::Object(members) => left.extend(members.values()),
                Value::Null | Value::Bool(_) | Value::Number(_) => {}
            }
        }
        texts
    }

    /// Removes a value from shared state, or from secure and transient state.
    pub fn forget(&mut self, transient: bool, key: &str) {
        if transient {
            self.transient.remove(key);
            self.secure.remove(key);
        } else {
            self.shared.remove(key);
        }
    }

    /// Returns all keys.
    pub fn keys(&self) -> BTreeSet<&str> {
        let all = [&self.transient, &self.secure, &self.shared];
        all.into_iter().flat_map(|values| values.keys().map(String::as_str)).collect()
    }

    /// Prepares the state for a pause: transient values that `ahead` contains become secure state, the others are
    /// dropped.
    pub fn pause(&mut self, ahead: &Inputs) {
        for (key, value) in std::mem::take(&mut self.transient) {
            if ahead.has(&key) {
                self.secure.insert(key, value);
            }
        }
    }
}

/// Service that authenticates the caller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Service {
    /// Authentication tree.
    Tree(String),
    /// Authentication chain.
    Chain(String),
    /// Single module.
    Module(String),
}

impl Service {
    /// Returns the name of the service.
    pub fn name(&self) -> &str {
        match self {
            Self::Tree(name) | Self::Chain(name) | Self::Module(name) => name,
        }
    }

    /// Whether failures are reported in the format of chains.
    pub const fn is_chain(&self) -> bool {
        !matches!(self, Self::Tree(_))
    }

    /// Returns the session property `IndexType`.
    pub const fn index_type(&self) -> &'static str {
        if matches!(self, Self::Module(_)) { "module_instance" } else { "service" }
    }
}

/// Position in one tree. The last frame is the current position; earlier frames wait for inner trees to finish.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Frame {
    /// The tree.
    pub tree: String,
    /// The node.
    pub node: String,
}

/// Progress of a chain.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Links {
    /// Index of the next module.
    pub next: usize,
    /// Whether a required module has failed.
    pub failed: bool,
    /// Whether a module has succeeded.
    pub succeeded: bool,
    /// Whether a module that need not succeed could not decide, because its directory did not answer.
    #[serde(default)]
    pub undecided: bool,
}

/// Results of the nodes on a page.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Page {
    /// Number of callbacks that each node sent.
    pub asked: Vec<usize>,
    /// Outcomes of the nodes that sent no callbacks.
    pub outcomes: Vec<Option<String>>,
}

/// Cookie to set when the journey succeeds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CustomCookie {
    /// Its name.
    pub name: String,
    /// Its value.
    pub value: String,
    /// Lifetime, seconds.
    pub max_age: Option<i64>,
    /// Its domain.
    pub domain: Option<String>,
    /// Its path.
    pub path: Option<String>,
    /// Attribute `Secure`.
    pub secure: bool,
    /// Attribute `HttpOnly`.
    pub http_only: bool,
    /// Attribute `SameSite`: `STRICT`, `LAX`, `NONE`.
    pub same_site: String,
}

/// A login to an account at a provider. The user to whom it belongs may be known only later.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccountLogin {
    /// Name of the provider.
    pub provider: String,
    /// The account: see [`accounts`](crate::providers::accounts).
    pub account: String,
    /// What the provider has reported.
    pub login: crate::providers::login::ReportedLogin,
}

/// State of a journey's logins at other providers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ProviderState {
    /// Request that was not answered yet, and the id of the node that has sent it.
    pub asked: Option<(String, Request)>,
    /// Accounts at providers in which the caller has signed in: see [`accounts`](crate::providers::accounts).
    pub accounts: Vec<String>,
    /// The logins to these accounts.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub logins: Vec<AccountLogin>,
    /// Whether a required step has sent the user to a provider for a second factor. It does that only once.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_asked_for_factor: bool,
    /// Mail address that a provider has verified, if the realm accepts that as a proof.
    pub mail: Option<String>,
    /// Mail address that a provider has reported. It may become the name of a new user.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reported_mail: Option<String>,
    /// Normalized names and addresses in the claims of the last account without a link.
    #[serde(default, skip_serializing_if = "std::collections::BTreeSet::is_empty")]
    pub reported_names: std::collections::BTreeSet<String>,
    /// For each account whose provider decides groups: the provider's name, and the ids of the groups here.
    #[serde(skip_serializing_if = "std::collections::BTreeMap::is_empty")]
    pub groups: std::collections::BTreeMap<String, (String, crate::upstream_groups::GroupIds)>,
    /// For each account whose provider manages its users: the attributes that it has mapped.
    #[serde(skip_serializing_if = "std::collections::BTreeMap::is_empty")]
    pub attributes: std::collections::BTreeMap<String, crate::providers::managed::MappedAttributes>,
    /// What providers have said about the groups of accounts that have no user yet. It is too large for an `authId`, so it
    /// lasts only for one request.
    #[serde(skip)]
    pub unrecorded: std::collections::BTreeMap<String, Result<ReceivedValues, Incomplete>>,
    /// The same with only the values that have a mapping, for a journey that asks the user before it creates one.
    #[serde(skip_serializing_if = "std::collections::BTreeMap::is_empty")]
    pub mapped_values: std::collections::BTreeMap<String, Result<ReceivedValues, Incomplete>>,
}

impl ProviderState {
    fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// Complete state of a journey. Any node of the cluster can continue with it.
///
/// Empty fields are left out where earlier releases accept that, because the state of an enrolment must fit into a cookie.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Journey {
    /// Service that runs.
    pub service: Service,
    /// Services to choose from, if several are suitable. None of them has started then.
    pub offered: Vec<Service>,
    /// `authIndexType` and its value in the first request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub index: Option<(String, String)>,
    /// Position in a tree and its inner trees.
    pub at: Vec<Frame>,
    /// Position in a chain.
    pub links: Links,
    /// Callbacks that were sent.
    pub asked: Vec<SentCallback>,
    /// Results of the current page.
    pub page: Page,
    /// Values that nodes have stored.
    pub state: NodeState,
    /// Authenticated identity, once a node has verified it: kind and id of its document.
    pub subject: Option<(Kind, String)>,
    /// Id of the user that a node has found by what the caller typed. Nothing is proved by that.
    #[serde(default)]
    pub identified: Option<String>,
    /// Value that the caller typed instead of a user name, and the name that it stands for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub login_name: Option<(String, String)>,
    /// Id of the user whose device, mailbox or answers the caller has shown to have, without a password.
    #[serde(default)]
    pub confirmed: Option<String>,
    /// Email addresses at which the caller has received a link or a code.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub confirmed_addresses: Vec<String>,
    /// State of the user's account on which the results so far depend.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub account: Option<AccountBinding>,
    /// Step of the realm that interrupts or follows the service.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub required_step: Option<RequiredStep>,
    /// Second factor that the user wants to add after the login.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enrolment: Option<Enrolment>,
    /// Key of the authenticator app that is being enrolled, as `otpauth` URI. Pages show it until a code confirms it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub enrolment_uri: Option<String>,
    /// Whether the caller has asked for a second factor, whatever the realm's policy.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub wants_second_factor: bool,
    /// Whether the caller has asked to authenticate again. A factor of the upgraded session does not count then.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_forced: bool,
    /// Maximum age of the login that the caller has asked for, seconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_age: Option<u64>,
    /// Credentials that were verified. Read them through [`proofs`](super::proofs).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) proofs: Vec<Proof>,
    /// False if a node of release 0.4 has written this state: it records no proofs, and drops those that it finds.
    #[serde(default)]
    pub(super) records_proofs: bool,
    /// Factor that was wrong last. If the journey fails, that counts for this factor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failed_factor: Option<Counter>,
    /// Result of counting this request's wrong code towards the account lockout.
    #[serde(skip)]
    pub counted_failure: Option<Counted>,
    /// User to whom the results so far belong.
    #[serde(default)]
    pub attribution: Attribution,
    /// Accounts at other providers.
    #[serde(default, skip_serializing_if = "ProviderState::is_empty")]
    pub elsewhere: ProviderState,
    /// Id of the node whose script has suspended the journey, until it has run again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub suspended_by: Option<String>,
    /// Authentication level reached so far.
    pub level: i32,
    /// Properties for the session.
    pub properties: BTreeMap<String, String>,
    /// Cookies for the browser.
    pub cookies: Vec<CustomCookie>,
    /// Persistent cookies to set, which authenticate the user again later.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub persistent: Vec<PendingCookie>,
    /// Additional members of the response for success.
    pub success_details: Map<String, Value>,
    /// Additional members of the response for failure.
    pub failure_details: Map<String, Value>,
    /// Logins to be counted if the journey succeeds.
    #[serde(default)]
    pub logins: u64,
    /// Nodes that counted retries; a success resets their counts.
    pub counted: BTreeSet<String>,
    /// Validated URL for a redirect after success.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub goto: Option<String>,
    /// Validated URL for a redirect after failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub goto_on_fail: Option<String>,
    /// Whether no session will be created.
    pub no_session: bool,
    /// Token of the session to upgrade. The owner of that session holds this state, so the token is not disclosed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub upgrades: Option<String>,
    /// Id of the transaction to confirm; the session stays unchanged then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub transaction: Option<String>,
    /// Maximum session time, minutes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_session: Option<u64>,
    /// Maximum idle time of the session, minutes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_idle: Option<u64>,
    /// Start time, seconds.
    pub started: u64,
    /// Time at which the journey expires, seconds.
    pub expires: u64,
}

impl Journey {
    /// Sets the time at which the journey expires, in seconds since the epoch, within [`MAX_JOURNEY_MINUTES`].
    pub fn set_expiry(&mut self, expires: u64) {
        self.expires = expires.clamp(self.started, self.started.saturating_add(MAX_JOURNEY_MINUTES * 60));
    }

    /// Returns the key of the document of the identity that the journey is about: the authenticated one, else the user
    /// that a node has found, else the user with the name that was typed. All nodes and the end of the journey use
    /// this; [`attribution`](super::attribution) handles its changes.
    pub fn identity(&self, views: &Views, realm: &RealmPath) -> Option<DocumentKey> {
        match (&self.subject, &self.identified) {
            (Some((kind, id)), _) => Some(DocumentKey::new(realm, *kind, id)),
            (None, Some(id)) => Some(DocumentKey::new(realm, Kind::User, id)),
            (None, None) => Some(user_named(views, realm, self.username()?)),
        }
    }

    /// Loads the [identity](Self::identity), so that nodes read it without blocking on the disk.
    pub async fn load_identity(&self, views: &Views, realm: &RealmPath) {
        if let Some(key) = self.identity(views, realm) {
            views.stored.load(&key).await;
        }
    }

    /// Binds the journey to the account of its identity, unless it is bound to that one already. Returns the binding and
    /// the account's current state.
    pub fn bind(&mut self, views: &Views, realm: &RealmPath) -> Option<(&mut AccountBinding, AccountBinding)> {
        let now = AccountBinding::current(views, &self.identity(views, realm)?);
        self.account.take_if(|bound| !bound.is_same_user(&now));
        Some((self.account.get_or_insert_with(|| now.clone()), now))
    }

    /// Whether the account existed and has changed since the journey named it.
    pub fn is_outdated(&mut self, views: &Views, realm: &RealmPath) -> bool {
        self.bind(views, realm).is_some_and(|(bound, now)| bound.exists() && !bound.matches(&now))
    }

    /// Whether the journey has verified a credential that only `amAdmin` could have set for `amAdmin`.
    pub fn has_own_credential(&self) -> bool {
        self.account.as_ref().is_some_and(|account| account.has_password || account.has_key)
    }

    /// Returns the name that a page may show: what the caller typed, or that of a user whom the caller has proved to be.
    pub fn visible_username(&self) -> Option<&str> {
        let is_only_found = self.subject.is_none() && self.identified.is_some() && self.identified != self.confirmed;
        self.typed_username().filter(|_| !is_only_found)
    }

    /// Whether the caller has signed in at another provider, and that says nothing about the user whom this journey has
    /// found: a provider's mail address or name is no proof.
    pub fn relies_on_unverified_claim(&self) -> bool {
        let is_confirmed = self.identified.is_some() && self.identified == self.confirmed;
        !self.elsewhere.accounts.is_empty() && self.subject.is_none() && !is_confirmed
    }

    /// Records a proof, in the place of an earlier one of the same factor.
    pub(crate) fn record(&mut self, proof: Proof) {
        self.proofs.retain(|known| known.user() != proof.user() || known.factor() != proof.factor());
        self.proofs.push(proof);
    }

    /// Notes the type of a node, or the name of a module, if its outcome means success. `amrMappings` refer to these.
    pub fn note_outcome(&mut self, name: &str, outcome: &str) {
        if matches!(outcome, "true" | "TRUE" | "success" | "successOutcome") {
            let passed = self.properties.entry(AUTH_TYPE.to_owned()).or_default();
            *passed = joined_auth_types(passed, name);
        }
    }

    /// Records the name that the caller typed. A mail address or another login name is replaced by its user's name,
    /// once: all later nodes, scripts and counts of failures see the same user, whatever happens to the address.
    pub async fn collect_username(&mut self, views: &Arc<Views>, realm: &RealmPath, typed: &str) {
        views.load_named(realm, typed).await;
        let owner = login_names::owner(views, realm, typed)
            .await
            .filter(|_| views.entry(&user_named(views, realm, typed)).is_none())
            .map(|id| user_id(&name_of(views, &DocumentKey::new(realm, Kind::User, &id))));

        let is_repeated = self.typed_username() == Some(typed);
        self.attribution.input.note_name(is_repeated);

        self.state.put_shared("username", owner.as_deref().unwrap_or(typed));
        self.login_name = owner.map(|owner| (typed.to_owned(), owner));
    }

    /// Returns the user name as the caller typed it. Unlike [`username`](Self::username), it reveals nothing.
    pub fn typed_username(&self) -> Option<&str> {
        let name = self.username()?;
        Some(self.login_name.as_ref().filter(|(_, owner)| owner == name).map_or(name, |(typed, _)| typed))
    }

    /// Returns the user name, if known. It may not be verified yet.
    pub fn username(&self) -> Option<&str> {
        self.state.text("username").filter(|name| !name.is_empty())
    }
}

/// Maximum duration of a journey, minutes.
pub const MAX_JOURNEY_MINUTES: u64 = 24 * 60;

/// Cookie to be set if the journey succeeds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingCookie {
    /// Node that requested the cookie, as type and id. Its configuration has the signing key.
    pub node: String,
    /// Name of the cookie.
    pub name: String,
    /// Idle timeout, seconds.
    pub idle: u64,
    /// End of validity, even if the cookie is used regularly; seconds since the epoch.
    pub end: u64,
    /// Attribute `Secure`.
    pub secure: bool,
    /// Attribute `HttpOnly`.
    pub http_only: bool,
}

impl PendingCookie {
    /// Returns the time at which a cookie set at `now` expires if it is not used.
    pub(super) fn until(&self, now: u64) -> u64 {
        now.saturating_add(self.idle).min(self.end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_found_transient_then_secure_then_shared() {
        let mut state = NodeState::default();
        state.put_shared("key", "shared");
        assert_eq!(state.text("key"), Some("shared"));
        state.put_transient("key", "was transient");
        state.pause(&Inputs::keys(["key"]));
        assert_eq!(state.text("key"), Some("was transient"));
        state.put_transient("key", "transient");
        assert_eq!(state.text("key"), Some("transient"));
        assert_eq!(state.keys().into_iter().collect::<Vec<_>>(), ["key"]);
        state.remove("key");
        assert_eq!(state.get("key"), None);
    }

    #[test]
    fn what_nobody_ahead_asks_for_does_not_leave_the_request() {
        let mut state = NodeState::default();
        state.put_transient("password", "secret");
        state.put_transient("oneTimePassword", "12345678");
        let kept = |state: &NodeState, ahead: Inputs| {
            let mut paused = state.clone();
            paused.pause(&ahead);
            let text = serde_json::to_string(&paused).expect("JSON");
            let back: NodeState = serde_json::from_str(&text).expect("the same");
            back.keys().into_iter().map(str::to_owned).collect::<Vec<_>>()
        };
        assert_eq!(kept(&state, Inputs::None), Vec::<String>::new());
        assert_eq!(kept(&state, Inputs::keys(["username", "password"])), ["password"]);
        assert_eq!(kept(&state, Inputs::All), ["oneTimePassword", "password"]);
        let both = Inputs::keys(["password"]).and(Inputs::None).and(Inputs::keys(["oneTimePassword"]));
        assert_eq!(kept(&state, both), ["oneTimePassword", "password"]);
        assert_eq!(Inputs::keys(["a"]).and(Inputs::All), Inputs::All);
        assert!(!serde_json::to_string(&state).expect("JSON").contains("secret"), "transient state is never written");
    }
}
