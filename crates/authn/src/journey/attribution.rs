//! Attributes the results of a journey to one user, so that none of them counts for a user who is named later.
//!
//! Any node or script can change the [identity](Journey::identity) of a journey, so it is compared around every visit
//! of a node ([`before_visit`], [`after_visit`]). If it has changed:
//!
//! | result for the previous user                                   | consequence                                     |
//! |----------------------------------------------------------------|-------------------------------------------------|
//! | one-time code, its email address, device data                  | removed                                         |
//! | authentication level, session properties, persistent cookies   | as they were before the first user was named    |
//! | collected attributes                                           | removed before an existing account gets them    |
//! | position in the tree, if a verified factor has led there       | the journey fails                               |
//!
//! An email address can also change while the user stays the same: see `addresses`.
//!
//! A position cannot be removed: the nodes behind a password check run because the password was correct. So the journey
//! records the positions that it reaches without any factor. Returning to one of them starts over, with any user.

mod addresses;
mod factors;

use self::factors::{Factor, Verifier};
use super::{
    nodes::{Fault, NodeConfig, Step, Visit, binding, mail, oath, one_time, push, recovery, things, webauthn},
    objects::{COLLECTED, ManagedUser, USER_NAME, collected},
    persistent::PendingCookie,
    state::{Frame, Journey},
};
use quorate_app::{
    identity::caller::BOUND_TO,
    state::{
        principal::{resolve_user, user_id},
        user_profile,
    },
};
use quorate_crypto::secrets::sha256;
use quorate_raft::Kind;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};

/// Largest number of recorded positions. Further ones count as depending on a factor.
const MAX_OPEN_POSITIONS: usize = 64;

/// Keys of the state whose values belong to one user.
const USER_KEYS: [&str; 16] = [
    mail::ADDRESS,
    one_time::PASSWORD,
    one_time::TIMESTAMP,
    oath::POSTPONED,
    push::UNTIL,
    recovery::NEW_CODES,
    "recoveryCodeDeviceName",
    binding::storage::POSTPONED,
    binding::verification::JWS,
    things::CLAIMS,
    webauthn::storage::POSTPONED,
    "webauthnAssertionInfo",
    "webauthnDeviceName",
    "webauthnDeviceUuid",
    "_id",
    "universalId",
];

/// The user to whom the results of a journey belong, and what depends on that user.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Attribution {
    /// Kind and id of the identity that the journey was about last.
    user: Option<(Kind, String)>,
    /// Authentication level before the first user was named.
    initial_level: i32,
    /// Session properties before the first user was named.
    initial_properties: BTreeMap<String, String>,
    /// Factors of the user on which the current position depends.
    factors: BTreeSet<Factor>,
    /// Digests of the positions that can be reached without a factor.
    open: BTreeSet<u32>,
    /// Names of the attributes that were collected for a previous user.
    inherited: BTreeSet<String>,
    /// Names of the attributes with an email address that may not be the user's.
    doubtful_addresses: BTreeSet<String>,
    /// Whether the current position depends on a factor of a previous user. The journey ends in this request.
    #[serde(skip)]
    is_mixed: bool,
}

impl Attribution {
    /// Checks that the journey may continue.
    ///
    /// # Errors
    /// If it has reached its position with the factor of one user, and is about another one now.
    pub fn check(&self) -> Result<(), Fault> {
        match self.is_mixed {
            true => Err(Fault::of(
                "the journey changed its user after it had verified a factor of the previous one; to let users start \
                 over, connect the outcome to a node before the first factor",
            )),
            false => Ok(()),
        }
    }

    /// Records that the journey has moved to the position `at`.
    pub fn arrive(&mut self, at: &[Frame]) {
        let position = digest(at, None);
        if self.factors.is_empty() || self.open.contains(&position) {
            self.factors.clear();
            self.add_open(position);
        }
    }

    /// Records that the journey leaves the node at `at`. If that node verifies a factor and needs none to be reached,
    /// every caller can also reach the nodes that follow a failure.
    pub fn leave(&mut self, at: &[Frame], node_type: &str, connections: &BTreeMap<String, String>) {
        let Some(verifier) = Verifier::of(node_type).filter(|_| self.open.contains(&digest(at, None))) else { return };
        for (_, next) in connections.iter().filter(|(outcome, _)| !verifier.is_result(outcome)) {
            self.add_open(digest(at, Some(next)));
        }
    }

    fn add_open(&mut self, position: u32) {
        if self.open.len() < MAX_OPEN_POSITIONS {
            self.open.insert(position);
        }
    }
}

/// Returns a short digest of a position, or of the node `sibling` in the same tree. The client stores it.
fn digest(at: &[Frame], sibling: Option<&str>) -> u32 {
    let mut path: Vec<&str> = at.iter().flat_map(|frame| [frame.tree.as_str(), frame.node.as_str()]).collect();
    if let (Some(last), Some(sibling)) = (path.last_mut(), sibling) {
        *last = sibling;
    }
    let [a, b, c, d, ..] = sha256(path.join("\0").as_bytes());
    u32::from_be_bytes([a, b, c, d])
}

/// Results before a node runs. What the node itself changes belongs to the user whom it names.
pub struct Snapshot {
    values: [Option<Value>; USER_KEYS.len()],
    collected: Map<String, Value>,
    properties: BTreeMap<String, String>,
    persistent: Vec<PendingCookie>,
}

impl Snapshot {
    fn of(journey: &Journey) -> Self {
        Self {
            values: USER_KEYS.map(|key| journey.state.get(key).cloned()),
            collected: journey.state.members(COLLECTED),
            properties: journey.properties.clone(),
            persistent: journey.persistent.clone(),
        }
    }

    /// Returns the value that one of the [`USER_KEYS`] had.
    fn value(&self, key: &str) -> Option<&Value> {
        self.values.get(USER_KEYS.iter().position(|known| *known == key)?)?.as_ref()
    }
}

/// Prepares the journey for a visit of `node`.
///
/// # Errors
/// As [`Attribution::check`].
pub fn before_visit(visit: &mut Visit<'_, '_>, node: &NodeConfig) -> Result<Snapshot, Fault> {
    // The script that configures a node may have changed the user.
    follow_user(visit, &Snapshot::of(visit.journey), None, false);
    if matches!(
        node,
        NodeConfig::OneTimePasswordSmtpSender(_) | NodeConfig::EmailSuspend(_) | NodeConfig::PatchObject(_)
    ) {
        remove_inherited(visit);
        addresses::remove_doubtful(visit);
    }
    if matches!(node, NodeConfig::ScriptedDecision(_) | NodeConfig::Configured(_) | NodeConfig::Designed(_)) {
        restore_username(visit);
    }
    visit.journey.attribution.check()?;
    Ok(Snapshot::of(visit.journey))
}

/// Resets `username` to the verified user if it names another one. A name that is typed after a user was found does not
/// change the journey's user, but scripts take `username` for that user.
fn restore_username(visit: &mut Visit<'_, '_>) {
    let (views, realm) = (visit.scene.app.views(), visit.scene.realm);
    if !visit.journey.attribution.factors.is_empty()
        && let Some(named) = visit.journey.username().and_then(|name| resolve_user(views, realm, name))
        && let Some(user) = visit.user().filter(|user| user.key != named && views.entry(&named).is_some())
        && let Some(name) = user.text(USER_NAME)
    {
        visit.journey.state.remove("username");
        visit.journey.state.put_shared("username", name);
    }
}

/// Attributes the result of a visit of `node`; `step` is `None` if the node has failed.
///
/// # Errors
/// As [`Attribution::check`].
pub fn after_visit(
    visit: &mut Visit<'_, '_>,
    node: &NodeConfig,
    before: &Snapshot,
    step: Option<&Step>,
) -> Result<(), Fault> {
    let verifier = node.node_type().and_then(Verifier::of);
    let factor = match step {
        Some(Step::Outcome(outcome)) => verifier.filter(|it| it.is_result(outcome)).map(|it| it.factor),
        Some(Step::Suspend(_)) => Some(Factor::Mailbox),
        Some(Step::Ask(_) | Step::Enter(_)) | None => None,
    };
    let factor = factor.filter(|factor| *factor != Factor::Mailbox || !confirms_new_address(visit));
    let looks_up = matches!(node, NodeConfig::IdentifyExistingUser(_)) || factor == Some(Factor::Password);
    follow_user(visit, before, factor, looks_up);

    let collected = visit.journey.state.members(COLLECTED);
    addresses::follow_changes(visit.journey, before, &collected);
    let attribution = &mut visit.journey.attribution;
    attribution.inherited.retain(|name| collected.get(name) == before.collected.get(name));
    if attribution.user.is_some() {
        attribution.factors.extend(factor);
    }
    if is_identified(visit.journey) {
        remove_inherited(visit);
    }
    visit.journey.attribution.check()
}

/// Whether a node has found or authenticated the user, so that it is more than a typed name.
const fn is_identified(journey: &Journey) -> bool {
    journey.subject.is_some() || journey.identified.is_some()
}

/// Whether codes and links go to an address that was typed, as in a registration. They verify no user then.
fn confirms_new_address(visit: &Visit<'_, '_>) -> bool {
    let typed = collected(&visit.journey.state, user_profile::MAIL.name).filter(|_| !is_identified(visit.journey));
    typed.is_some_and(|address| !visit.user().is_some_and(|user| has_value(&user, user_profile::MAIL.name, &address)))
}

/// Handles a change of the user. `factor` is what the node has verified for the new one. `looks_up` tells whether the
/// node may have resolved a typed login name, which is no user itself, to its account.
fn follow_user(visit: &mut Visit<'_, '_>, before: &Snapshot, factor: Option<Factor>, looks_up: bool) {
    let Ok(key) = visit.subject() else { return };
    let (user, journey) = ((key.kind, key.id.to_string()), &mut *visit.journey);
    let Some(previous) = journey.attribution.user.replace(user.clone()) else {
        journey.attribution.initial_level = journey.level;
        journey.attribution.initial_properties = before.properties.clone();
        return addresses::first_user_named(visit, before);
    };
    if previous == user {
        return;
    }
    let attribution = &mut journey.attribution;
    attribution.is_mixed |= attribution.factors.iter().any(|needed| Some(*needed) != factor);
    for (key, value) in USER_KEYS.into_iter().zip(&before.values) {
        if journey.state.get(key) == value.as_ref() {
            journey.state.remove(key);
        }
    }
    let is_login_name = looks_up && visit.scene.app.document(visit.scene.realm, previous.0, &previous.1).is_none();
    if !is_login_name {
        reset_results(journey, before, &previous.1);
    }
}

/// Resets what the journey has gathered for the user `previous`.
fn reset_results(journey: &mut Journey, before: &Snapshot, previous: &str) {
    if journey.level > journey.attribution.initial_level {
        journey.level = journey.attribution.initial_level;
        journey.state.put_shared("authLevel", journey.level);
    }
    // The binding to a key only restricts a session.
    journey.properties.retain(|name, value| name == BOUND_TO || before.properties.get(name) != Some(&*value));
    for (name, value) in &journey.attribution.initial_properties {
        journey.properties.entry(name.clone()).or_insert_with(|| value.clone());
    }
    journey.persistent.retain(|cookie| !before.persistent.contains(cookie));
    journey.logins = 0;
    // A registration that tries another name still needs its attributes, so they are only marked here.
    journey.attribution.inherited = before.collected.keys().cloned().collect();
    if collected(&journey.state, USER_NAME)
        .is_some_and(|name| name.as_str().is_some_and(|name| user_id(name) == previous))
    {
        journey.state.remove_member(COLLECTED, USER_NAME);
    }
}

/// Removes the attributes that were collected for a previous user, if the current one exists and does not have them.
fn remove_inherited(visit: &mut Visit<'_, '_>) {
    if visit.journey.attribution.inherited.is_empty() {
        return;
    }
    let Some(user) = visit.user() else { return };
    let names = std::mem::take(&mut visit.journey.attribution.inherited);
    keep_only_values_of(&user, names, visit.journey);
}

/// Removes the collected attributes `names`, except those whose value `user` has.
fn keep_only_values_of(user: &ManagedUser, names: BTreeSet<String>, journey: &mut Journey) {
    for name in names {
        if !collected(&journey.state, &name).is_some_and(|value| has_value(user, &name, &value)) {
            journey.state.remove_member(COLLECTED, &name);
        }
    }
}

/// Whether `value` is a string among the user's values of an attribute, ignoring the case of ASCII letters.
fn has_value(user: &ManagedUser, attribute: &str, value: &Value) -> bool {
    let is_same = |own: &Value| own.as_str().zip(value.as_str()).is_some_and(|(own, it)| own.eq_ignore_ascii_case(it));
    match user.value(attribute) {
        Some(Value::Array(values)) => values.iter().any(is_same),
        own => own.as_ref().is_some_and(is_same),
    }
}
