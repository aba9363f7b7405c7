//! Attributes the results of a journey to one user, so that none of them counts for a user who is named later.
//!
//! Any node or script can change the [identity](Journey::identity) of a journey, so it is compared around every visit
//! of a node ([`before_visit`], [`after_visit`]). If it has changed:
//!
//! | result for the previous user                                 | consequence                                  |
//! |--------------------------------------------------------------|----------------------------------------------|
//! | proofs, one-time code, its email address, device data        | removed                                      |
//! | authentication level, session properties, persistent cookies | as they were before the first user was named |
//! | collected attributes                                         | removed before an existing account gets them |
//! | position in the tree, if a verified factor has led there     | the journey fails                            |
//!
//! The exception is a name that is no user: see `proofs::follow_mapped_name`.
//!
//! An email address can also change while the user stays the same: see `addresses`.
//!
//! A position cannot be removed: the nodes behind a password check run because the password was correct. So the journey
//! records the positions that it reaches without any factor. Returning to one of them starts over, with any user.

mod addresses;
mod answers;
mod attributes;
mod factors;
pub mod given;
pub mod input;
pub mod snapshot;
pub mod state;

use self::{
    attributes::{has_value, keep_only_values_of},
    factors::{Factor, Verifier},
    snapshot::{Snapshot, USER_KEYS},
};
use super::{
    node::{NodeContext, Step},
    node_error::NodeError,
    nodes::NodeConfig,
    objects::{COLLECTED, PASSWORD, USER_NAME, collected},
    proofs,
    state::Journey,
};
use quorate_app::{
    identity::caller::BOUND_TO,
    state::{
        principal::{name_of, user_id},
        user_profile,
    },
};
use quorate_raft::DocumentKey;
use quorate_scripts::identities;

/// Prepares the journey for a visit of `node`.
///
/// # Errors
/// As [`Attribution::check`](state::Attribution::check).
pub fn before_visit(visit: &mut NodeContext<'_, '_>, node: &NodeConfig) -> Result<Snapshot, NodeError> {
    // The script that configures a node may have changed the user.
    proofs::follow_mapped_name(visit.context, visit.journey, None);
    follow_user(visit, &Snapshot::of(visit.journey), None, false);
    answers::note(&mut visit.journey.attribution.input, node, visit.answers);

    if matches!(
        node,
        NodeConfig::OneTimePasswordSmtpSender(_) | NodeConfig::EmailSuspend(_) | NodeConfig::PatchObject(_)
    ) {
        remove_inherited(visit);
        addresses::remove_doubtful(visit);
    }
    if matches!(node, NodeConfig::ScriptedDecision(_) | NodeConfig::Configured(_) | NodeConfig::Designed(_)) {
        restore_username(visit);
        refresh_id(visit);
    }
    visit.journey.attribution.check()?;
    Ok(Snapshot::of(visit.journey))
}

/// Resets `username` to the verified user if it names another one. A name that is typed after a user was found does not
/// change the journey's user, but scripts take `username` for that user.
fn restore_username(visit: &mut NodeContext<'_, '_>) {
    let (views, realm) = (visit.context.app.views(), visit.context.realm);
    if !visit.journey.attribution.factors.is_empty()
        && let Some(named) = visit.journey.username().and_then(|name| identities::resolve(views, realm, name))
        && let Some(user) = visit.user().filter(|user| user.key != named && views.entry(&named).is_some())
        && let Some(name) = user.text(USER_NAME)
    {
        visit.journey.state.remove("username");
        visit.journey.state.put_shared("username", name);
    }
}

/// Updates `_id` if its user was renamed between two steps of the journey.
fn refresh_id(visit: &mut NodeContext<'_, '_>) {
    if let Some(id) = visit.journey.state.shared("_id")
        && let Some(user) = visit.user().filter(|user| *id == *user.key.id)
    {
        visit.journey.state.put_shared("_id", user.id());
    }
}

/// Attributes the result of a visit of `node`; `step` is `None` if the node has failed.
///
/// # Errors
/// As [`Attribution::check`](state::Attribution::check).
pub fn after_visit(
    visit: &mut NodeContext<'_, '_>,
    node: &NodeConfig,
    before: &Snapshot,
    step: Option<&Step>,
) -> Result<(), NodeError> {
    let verifier = node.node_type().and_then(Verifier::of);
    let factor = match step {
        Some(Step::Outcome(outcome)) => verifier.filter(|it| it.is_result(outcome)).map(|it| it.factor),
        Some(Step::Suspend(_)) => Some(Factor::Mailbox),
        Some(Step::Ask(_) | Step::Enter(_)) | None => None,
    };
    let factor = factor.filter(|factor| *factor != Factor::Mailbox || !confirms_new_address(visit));
    let looks_up = matches!(node, NodeConfig::IdentifyExistingUser(_)) || factor == Some(Factor::Password);
    if matches!(node, NodeConfig::ScriptedDecision(_) | NodeConfig::Designed(_) | NodeConfig::SetState(_)) {
        proofs::follow_mapped_name(visit.context, visit.journey, None);
    }
    follow_user(visit, before, factor, looks_up);

    let collected = visit.journey.state.members(COLLECTED);
    let is_new = |name: &String| before.collected.get(name) != collected.get(name);
    if collected.keys().any(|name| name != USER_NAME && name != PASSWORD && is_new(name)) {
        visit.journey.attribution.input.note_copy();
    }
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
fn confirms_new_address(visit: &NodeContext<'_, '_>) -> bool {
    let typed = collected(&visit.journey.state, user_profile::MAIL.name).filter(|_| !is_identified(visit.journey));
    typed.is_some_and(|address| !visit.user().is_some_and(|user| has_value(&user, user_profile::MAIL.name, &address)))
}

/// Handles a change of the user. `factor` is what the node has verified for the new one. `looks_up` tells whether the
/// node may have resolved a typed login name, which is no user itself, to its account.
fn follow_user(visit: &mut NodeContext<'_, '_>, before: &Snapshot, factor: Option<Factor>, looks_up: bool) {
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
    journey.proofs.retain(|proof| *proof.user() == key);
    let attribution = &mut journey.attribution;
    attribution.is_mixed |= attribution.factors.iter().any(|needed| Some(*needed) != factor);
    for (key, value) in USER_KEYS.into_iter().zip(&before.values) {
        if journey.state.get(key) == value.as_ref() {
            journey.state.remove(key);
        }
    }
    let is_login_name = looks_up && visit.context.app.document(visit.context.realm, previous.0, &previous.1).is_none();
    if !is_login_name {
        let name = name_of(visit.context.app.views(), &DocumentKey::new(visit.context.realm, previous.0, &previous.1));
        reset_results(journey, before, &user_id(&name));
    }
}

/// Resets what the journey has gathered for the user with the normalized name `previous`.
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
    journey.enrolment_uri = None;
    // A registration that tries another name still needs its attributes, so they are only marked here.
    journey.attribution.inherited = before.collected.keys().cloned().collect();
    if collected(&journey.state, USER_NAME)
        .is_some_and(|name| name.as_str().is_some_and(|name| user_id(name) == previous))
    {
        journey.state.remove_member(COLLECTED, USER_NAME);
    }
}

/// Removes the attributes that were collected for a previous user, if the current one exists and does not have them.
fn remove_inherited(visit: &mut NodeContext<'_, '_>) {
    if visit.journey.attribution.inherited.is_empty() {
        return;
    }
    let Some(user) = visit.user() else { return };
    let names = std::mem::take(&mut visit.journey.attribution.inherited);
    keep_only_values_of(&user, names, visit.journey);
}
