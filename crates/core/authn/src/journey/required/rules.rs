//! Decides what the realm still requires of a journey.

use super::step::RequiredStep;
use crate::journey::{
    context::JourneyContext,
    nodes::providers::second_factor,
    proofs::{self, own_session},
    state::Journey,
};
use quorate_app::{identity::mfa, state::credentials};
use quorate_raft::Kind;

/// Cause of the failure if [`may_be_administrator`] does not hold.
pub const NOT_ADMINISTRATOR: &str = "a journey for amAdmin must verify amAdmin's password, second factor or Amster key";

/// Whether this journey has verified a second factor. A provider may report one from long before the journey.
fn has_verified_factor(context: &JourneyContext<'_>, journey: &Journey) -> bool {
    proofs::verified(context, journey).possession_time().is_some_and(|time| context.now < time + mfa::RECENT)
}

/// Whether the caller has verified a second factor in this journey, or recently in the session that it upgrades.
pub fn has_recent_factor(context: &JourneyContext<'_>, journey: &Journey) -> bool {
    has_verified_factor(context, journey)
        || own_session(context, journey).is_some_and(|it| mfa::has_recent_factor(context.app.views(), &it.session))
}

/// Whether the user wants to add a second factor, and has yet to verify an existing one for that.
fn must_verify_before_enrolment(context: &JourneyContext<'_>, journey: &Journey) -> bool {
    let is_verified = if journey.is_forced { has_verified_factor } else { has_recent_factor };
    journey.enrolment.is_some() && !is_verified(context, journey)
}

/// Whether a journey that names `amAdmin` has proof of that. Lesser administrators can write journeys that name anybody.
pub fn may_be_administrator(context: &JourneyContext<'_>, journey: &Journey) -> bool {
    journey.has_own_credential() || own_session(context, journey).is_some()
}

/// Whether the user's second factor has to be verified before a node changes the user's credentials. Otherwise a
/// password would be enough to replace the factor. A password reset needs the factor whatever the policy.
pub fn must_verify_before_change(context: &JourneyContext<'_>, journey: &Journey) -> bool {
    let views = context.app.views();
    let Some(user) = journey.identity(views, context.realm) else { return false };
    let is_enrolled = || views.entry(&user).is_some_and(|entry| mfa::is_enrolled(views, context.realm, entry.json()));
    (mfa::guards_changes(views, &user) || (journey.attribution.has_only_recovery_factors() && is_enrolled()))
        && !has_recent_factor(context, journey)
}

/// Returns the next step of a journey whose service has succeeded; `None` if it is complete.
pub fn after_success(context: &JourneyContext<'_>, journey: &Journey) -> Option<RequiredStep> {
    let views = context.app.views();
    let key = journey.identity(views, context.realm)?;
    let entry = views.entry(&key)?;

    // The proofs of the upgraded session count unless the login is to be a new one.
    let proofs =
        if journey.is_forced { proofs::verified(context, journey) } else { proofs::of_login(context, journey) };
    let is_too_weak = (journey.wants_second_factor && key.kind == Kind::User && !proofs.is_multi_factor())
        || (mfa::is_required(views, &key) && !proofs.methods().meet_mfa_policy());
    if is_too_weak && proofs.has_device_factor() {
        return Some(RequiredStep::VerifyPassword);
    }

    let lacks_factor = is_too_weak || must_verify_before_enrolment(context, journey);
    let used_password = journey.account.as_ref().is_some_and(|account| account.has_password);
    // A user without a factor need not enrol one here if a trusted provider can verify one.
    let can_verify_factor = || {
        mfa::is_enrolled(views, context.realm, entry.json())
            || (journey.enrolment.is_none() && !second_factor::provider_names(context, entry.json()).is_empty())
    };
    if lacks_factor && can_verify_factor() {
        Some(RequiredStep::ChooseFactor)
    } else if used_password && credentials::has_temporary_password(entry.json()) {
        Some(RequiredStep::ChangePassword)
    } else {
        journey.enrolment.map(RequiredStep::Enrol).or(lacks_factor.then_some(RequiredStep::ChooseEnrolment))
    }
}
