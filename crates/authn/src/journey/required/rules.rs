//! Decides what the realm still requires of a journey.

use super::step::RequiredStep;
use crate::journey::{context::JourneyContext, state::Journey};
use quorate_app::{
    identity::{caller::Caller, mfa, sessions::properties::AUTH_TYPE},
    state::credentials,
};
use quorate_raft::Kind;

/// Cause of the failure if [`may_be_administrator`] does not hold.
pub const NOT_ADMINISTRATOR: &str = "a journey for amAdmin must verify amAdmin's password, second factor or Amster key";

/// Returns the session that the journey upgrades, if it belongs to the journey's user.
fn own_session(context: &JourneyContext<'_>, journey: &Journey) -> Option<Caller> {
    let user = journey.identity(context.app.views(), context.realm)?;
    context
        .app
        .lookup_incomplete_session(journey.upgrades.as_ref()?)
        .filter(|caller| caller.session.data.subject == user)
}

fn has_verified_factor(journey: &Journey) -> bool {
    journey.properties.get(AUTH_TYPE).is_some_and(|passed| mfa::includes_second_factor(passed))
}

/// Whether the caller has verified a second factor in this journey, or recently in the session that it upgrades.
fn has_recent_factor(context: &JourneyContext<'_>, journey: &Journey) -> bool {
    has_verified_factor(journey)
        || own_session(context, journey).is_some_and(|it| mfa::has_recent_factor(context.app.views(), &it.session))
}

/// Whether the login has a second factor. That of the upgraded session counts unless the login is to be a new one.
fn has_second_factor(context: &JourneyContext<'_>, journey: &Journey) -> bool {
    match (journey.is_forced, journey.enrolment) {
        (true, _) => has_verified_factor(journey),
        (false, Some(_)) => has_recent_factor(context, journey),
        (false, None) => {
            has_verified_factor(journey)
                || own_session(context, journey).is_some_and(|caller| mfa::has_second_factor(&caller.session.data))
        }
    }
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
    let is_enrolled = || views.entry(&user).is_some_and(|entry| credentials::is_enrolled(entry.json()));
    (mfa::guards_changes(views, &user) || (journey.attribution.has_only_recovery_factors() && is_enrolled()))
        && !has_recent_factor(context, journey)
}

/// Returns the next step of a journey whose service has succeeded; `None` if it is complete.
pub fn after_success(context: &JourneyContext<'_>, journey: &Journey) -> Option<RequiredStep> {
    let views = context.app.views();
    let key = journey.identity(views, context.realm)?;
    let entry = views.entry(&key)?;
    let is_wanted = journey.enrolment.is_some() || (journey.wants_second_factor && key.kind == Kind::User);
    let lacks_factor = (is_wanted || mfa::is_required(views, &key)) && !has_second_factor(context, journey);
    let used_password = journey.account.as_ref().is_some_and(|account| account.has_password);
    if lacks_factor && credentials::is_enrolled(entry.json()) {
        Some(RequiredStep::ChooseFactor)
    } else if used_password && credentials::has_temporary_password(entry.json()) {
        Some(RequiredStep::ChangePassword)
    } else {
        journey.enrolment.map(RequiredStep::Enrol).or(lacks_factor.then_some(RequiredStep::ChooseEnrolment))
    }
}
