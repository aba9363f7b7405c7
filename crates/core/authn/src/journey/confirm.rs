//! Journeys that confirm a transaction instead of starting a session.
//!
//! | phase | requirement                                                                      | implemented in       |
//! |-------|----------------------------------------------------------------------------------|----------------------|
//! | start | the owner of the session authenticates with the service that the policy requires | [`required_service`] |
//! | start | the transaction is in progress; unknown or in the wrong state: 401, code 128     | [`begin`]            |
//! | end   | the transaction is completed; the session is returned unchanged                  | [`succeed`]          |
//! | end   | a failed journey returns 200 and completes nothing                               | [`failed`]           |

use super::{
    advice::RequestedService,
    context::JourneyContext,
    failure::{Code, Failure},
    finish,
    reply::{Reply, UnchangedSession},
    state::Journey,
};
use crate::events::{AuthenticationEvent, record};
use quorate_app::{
    identity::{caller::Caller, sessions::NotStarted, transactions},
    state::principal::universal_id,
};

fn unreadable() -> Failure {
    Failure::coded(Code::Transaction)
}

/// Returns the service that confirms the transaction `id`. Callers who do not own it cannot tell whether it exists.
///
/// # Errors
/// 401 with code 128 if the caller cannot confirm it now; 400 if the required service does not exist.
pub fn required_service(
    context: &JourneyContext<'_>,
    id: &str,
    existing: Option<&(Caller, String)>,
) -> Result<RequestedService, Failure> {
    let pending = existing.and_then(|(caller, _)| transactions::pending(context.app, context.realm, id, caller));
    let pending = pending.ok_or_else(unreadable)?;
    let wanted = RequestedService::confirming(context, &pending.strategy, &pending.specifier);
    wanted.ok_or_else(|| Failure::plain(Code::NoConfiguration))
}

/// Marks the transaction as in progress. Only one of several concurrent callers succeeds.
///
/// # Errors
/// 401 with code 128 for the others; 503 if no decision was made.
pub async fn begin(context: &JourneyContext<'_>, id: &str, caller: &Caller) -> Result<(), Failure> {
    transactions::begin(context.app, id, caller).await?.then_some(()).ok_or_else(unreadable)
}

/// Returns the session that started the journey, if it is still valid, and its token.
fn owner(context: &JourneyContext<'_>, journey: &Journey) -> Option<(Caller, String)> {
    let token = journey.upgrades.clone()?;
    Some((context.app.lookup_session(&token)?, token))
}

/// Completes a successful journey: confirms the transaction if its owner has authenticated.
///
/// # Errors
/// If the identity is missing or inactive, is another user, or the transaction can no longer be completed.
pub async fn succeed(context: &JourneyContext<'_>, journey: Journey) -> Result<UnchangedSession, Failure> {
    let (key, entry) = finish::identified(context, &journey)?;
    let refused = |failure: Failure| finish::reject(context, &journey, failure);
    let (caller, token) = owner(context, &journey).ok_or_else(|| refused(NotStarted::Ended.into()))?;
    if caller.session.data.subject != key {
        return Err(refused(NotStarted::OtherSubject.into()));
    }
    let id = journey.transaction.as_deref().unwrap_or_default();
    if !transactions::complete(context.app, id, &caller).await? {
        return Err(refused(unreadable()));
    }
    finish::reset_failure_counts(context, &journey, &key, &entry).await;
    let principal = universal_id(context.realm, &key);
    let service = journey.service.name();
    record(
        context.app,
        context.realm,
        AuthenticationEvent::Succeeded { service, principal: &principal, session: false },
    );
    Ok(UnchangedSession::of(context, &journey, &caller, token))
}

/// Handles a failed journey. If it was to confirm a transaction, the response contains the unchanged session and no
/// reason.
///
/// # Errors
/// `failure`, for all other journeys. Also if the session has ended, or no decision was made.
pub fn failed(context: &JourneyContext<'_>, journey: &Journey, failure: Failure) -> Result<Reply, Failure> {
    let confirming = journey.transaction.is_some() && failure.instead.is_none();
    match confirming.then(|| owner(context, journey)).flatten() {
        Some((caller, token)) => Ok(Reply::Unconfirmed(UnchangedSession::of(context, journey, &caller, token))),
        None => Err(failure),
    }
}
