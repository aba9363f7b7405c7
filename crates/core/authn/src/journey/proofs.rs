//! The proofs that count for a journey's user: those that its nodes have recorded, and those of the session on which it
//! builds (ADR 63).

use super::{
    context::JourneyContext,
    state::{AccountLogin, Journey},
};
use quorate_app::{
    identity::{
        caller::Caller,
        earlier_release,
        proof::{Factor, Proof, Proofs},
        sessions::properties::AUTH_TYPE,
    },
    state::{
        links,
        managers::logins,
        principal::{user_id, user_named},
        user_profile,
    },
};
use quorate_raft::DocumentKey;
use serde_json::Value;

/// Returns what this journey has verified of its user.
pub fn verified(context: &JourneyContext<'_>, journey: &Journey) -> Proofs {
    let Some(user) = journey.identity(context.app.views(), context.realm) else { return Proofs::default() };
    let mut all = [journey.proofs.clone(), at_linked_accounts(context, journey, &user)].concat();

    let entry = context.app.views().entry(&user);
    if entry.is_some_and(|entry| lacks_upstream_login(context, journey, &user, entry.json())) {
        all = all.iter().filter_map(Proof::as_second_factor).collect();
    }
    let proofs = Proofs::of(&user, &all);

    // If nothing was verified of the user, the login is still no newer than the one at the provider.
    match journey.elsewhere.logins.last() {
        Some(last) if proofs.time().is_none() && journey.subject.is_some() && journey.upgrades.is_none() => {
            Proofs::of(&user, [&Proof::reported(user.clone(), Factor::Unattributed, last.login.time, context.now)])
        }
        _ => proofs,
    }
}

/// Whether an account signs in upstream, and has not done so in this journey. All its proofs are then only second factors.
fn lacks_upstream_login(context: &JourneyContext<'_>, journey: &Journey, key: &DocumentKey, user: &Value) -> bool {
    let views = context.app.views();

    // The account has no password here, so that was a directory's.
    let is_upstream =
        |proof: &Proof| proof.user() == key && matches!(proof.factor(), Factor::Password | Factor::MachineKey);
    let is_at_provider =
        |login: &AccountLogin| logins::is_account_of_manager(views, context.realm, user, &login.account);

    !journey.proofs.iter().any(is_upstream)
        && !journey.elsewhere.logins.iter().any(is_at_provider)
        && logins::signs_in_upstream(views, context.realm, user)
}

/// Whether a login has what the manager of its account requires (ADR 84). A session stands for its upstream login, but
/// upgrades cannot prolong that beyond the lifetime of one session.
pub fn satisfy_manager(context: &JourneyContext<'_>, journey: &Journey, key: &DocumentKey, user: &Value) -> bool {
    let is_from_upstream = |caller: Caller| {
        let proofs = Proofs::of_session(&caller.session);
        proofs.has_first_factor()
            && proofs.received_time().is_some_and(|at| context.now < at + caller.session.data.max_life)
    };
    let continues_session = !journey.is_forced || journey.transaction.is_some();

    !lacks_upstream_login(context, journey, key, user)
        || without_session(context, journey).has_first_factor()
        || (continues_session && own_session(context, journey).is_some_and(is_from_upstream))
}

/// Returns the proofs of the journey's logins at providers, for the accounts that are linked to `user`.
fn at_linked_accounts(context: &JourneyContext<'_>, journey: &Journey, user: &DocumentKey) -> Vec<Proof> {
    let is_linked = |account: &str| {
        let entry = context.app.views().entry(user);
        entry.is_some_and(|entry| links::is_linked(context.app.views(), context.realm, entry.json(), account))
    };

    let linked = journey.elsewhere.logins.iter().filter(|it| is_linked(&it.account));
    linked.map(|it| it.login.proof(user.clone())).collect()
}

/// Returns the proofs of a journey that starts no session: its own, and those of the session that has approved its
/// backchannel request.
pub fn without_session(context: &JourneyContext<'_>, journey: &Journey) -> Proofs {
    let own = verified(context, journey);
    match context.request.unattended.as_ref().and_then(|run| run.approval.as_ref()) {
        Some(approval) => own.with(approval),
        None => own,
    }
}

/// Returns the proofs of the whole login, with those of the session that the journey upgrades.
pub fn of_login(context: &JourneyContext<'_>, journey: &Journey) -> Proofs {
    let own = without_session(context, journey);
    match own_session(context, journey) {
        Some(caller) => own.with(&Proofs::of_session(&caller.session)),
        None => own,
    }
}

/// Returns the session that the journey upgrades, if it belongs to the journey's user.
pub fn own_session(context: &JourneyContext<'_>, journey: &Journey) -> Option<Caller> {
    let user = journey.identity(context.app.views(), context.realm)?;
    let caller = context.app.lookup_incomplete_session(journey.upgrades.as_ref()?)?;
    (caller.session.data.subject == user).then_some(caller)
}

/// Records `factor` if a code or link of this journey has arrived at an address of its user. An address that the caller
/// has only typed proves nothing about the user.
pub(super) fn record_mailbox(context: &JourneyContext<'_>, journey: &mut Journey, factor: Factor) {
    let views = context.app.views();
    let Some(user) = journey.identity(views, context.realm) else { return };
    let Some(entry) = views.entry(&user) else { return };

    let is_confirmed = |own: &str| journey.confirmed_addresses.iter().any(|address| address.eq_ignore_ascii_case(own));
    if user_profile::MAIL.all(entry.json()).any(is_confirmed) {
        journey.record(Proof::verified(user, factor, Some(views.now())));
    }
}

/// How a journey has found its user.
#[derive(Clone, Copy)]
pub(super) enum FoundBy {
    /// A script has identified the user.
    Script,
    /// A node has looked up an attribute.
    Lookup,
}

/// Records the journey's last login at a provider for the user who was just found, if the caller cannot have chosen that
/// user. The account has no link, so its MFA does not count.
pub(super) fn record_unlinked_login(context: &JourneyContext<'_>, journey: &mut Journey, found_by: FoundBy) {
    let views = context.app.views();
    let Some(user) = journey.identity(views, context.realm) else { return };
    let Some(last) = journey.elsewhere.logins.last() else { return };

    let entry = views.entry(&user);
    let addresses = || entry.iter().flat_map(|entry| user_profile::MAIL.all(entry.json()));
    let has_verified_address =
        journey.elsewhere.mail.as_deref().is_some_and(|mail| addresses().any(|own| own.eq_ignore_ascii_case(mail)));

    // Journeys ask for an address first, to select the provider.
    let names = entry.iter().map(|entry| entry.user_name(&user.id)).chain(addresses());
    let is_in_claims = names.map(user_id).any(|name| journey.elsewhere.reported_names.contains(&name));
    let is_from_claims = is_in_claims || journey.attribution.input.is_empty();

    // In an upgrade, the script may only have named the user of the session.
    let is_derived = matches!(found_by, FoundBy::Script) && is_from_claims && journey.upgrades.is_none();

    if has_verified_address || is_derived {
        let proof = last.login.without_mfa().proof(user);
        journey.record(proof);
    }
}

/// Lets what a script has verified for a name that is no user count for the identity to which the journey has just mapped
/// that name, if the caller cannot have chosen that identity. `looked_up` is the value by which a node has found it.
pub(super) fn follow_mapped_name(context: &JourneyContext<'_>, journey: &mut Journey, looked_up: Option<&str>) {
    let views = context.app.views();
    let Some(previous) = journey.attribution.user_key(context.realm) else { return };
    let of_scripts = journey.proofs.iter().filter(|proof| proof.factor() == Factor::Script);
    let Some(at) = Proofs::of(&previous, of_scripts).time() else { return };

    let Some(user) = journey.identity(views, context.realm) else { return };
    if user == previous || views.entry(&previous).is_some() {
        return;
    }

    let input = &journey.attribution.input;
    let is_verified_value = looked_up
        .is_some_and(|value| input.is_from_script(value) || user_named(views, context.realm, value) == previous);
    // The profile of an account at a provider is input of the caller, too.
    let is_derived = input.is_only_verified_name() && journey.elsewhere.accounts.is_empty();

    if is_verified_value || is_derived {
        journey.record(Proof::verified(user, Factor::Script, Some(at)));
    }
}

/// Gives a journey the proof for the steps that a node of an earlier release has handled.
pub(super) fn adopt_from_earlier_release(context: &JourneyContext<'_>, journey: &mut Journey) {
    if std::mem::replace(&mut journey.records_proofs, true) {
        return;
    }

    let auth_type = journey.properties.get(AUTH_TYPE).map_or("", String::as_str);
    let Some(user) = journey.identity(context.app.views(), context.realm) else { return };
    journey.attribution.input.note_unknown();
    let proof = earlier_release::proof(user, auth_type, Some(context.now));

    let has_method = Proofs::of(proof.user(), [&proof]).methods().names().next().is_some();
    if has_method || journey.subject.is_some() || journey.confirmed.is_some() {
        journey.record(proof);
    }
}
