//! Journeys that confirm a transaction instead of starting a session.
//!
//! | phase | requirement                                                                      | implemented in |
//! |-------|----------------------------------------------------------------------------------|----------------|
//! | start | the owner of the session authenticates with the service that the policy requires | [`wanted`]     |
//! | start | the transaction is in progress; unknown or in the wrong state: 401, code 128     | [`begin`]      |
//! | end   | the transaction is completed; the session is returned unchanged                  | [`succeed`]    |
//! | end   | a failed journey returns 200 and completes nothing                               | [`failed`]     |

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
pub fn wanted(
    scene: &JourneyContext<'_>,
    id: &str,
    existing: Option<&(Caller, String)>,
) -> Result<RequestedService, Failure> {
    let pending = existing.and_then(|(caller, _)| transactions::pending(scene.app, scene.realm, id, caller));
    let pending = pending.ok_or_else(unreadable)?;
    let wanted = RequestedService::confirming(scene, &pending.strategy, &pending.specifier);
    wanted.ok_or_else(|| Failure::plain(Code::NoConfiguration))
}

/// Marks the transaction as in progress. Only one of several concurrent callers succeeds.
///
/// # Errors
/// 401 with code 128 for the others; 503 if no decision was made.
pub async fn begin(scene: &JourneyContext<'_>, id: &str, caller: &Caller) -> Result<(), Failure> {
    transactions::begin(scene.app, id, caller).await?.then_some(()).ok_or_else(unreadable)
}

/// Returns the session that started the journey, if it is still valid, and its token.
fn owner(scene: &JourneyContext<'_>, journey: &Journey) -> Option<(Caller, String)> {
    let token = journey.upgrades.clone()?;
    Some((scene.app.lookup_session(&token)?, token))
}

/// Completes a successful journey: confirms the transaction if its owner has authenticated.
///
/// # Errors
/// If the identity is missing or inactive, is another user, or the transaction can no longer be completed.
pub async fn succeed(scene: &JourneyContext<'_>, journey: Journey) -> Result<UnchangedSession, Failure> {
    let (key, entry) = finish::identified(scene, &journey)?;
    let refused = |failure: Failure| finish::refuse(scene, &journey, failure);
    let (caller, token) = owner(scene, &journey).ok_or_else(|| refused(NotStarted::Ended.into()))?;
    if caller.session.data.subject != key {
        return Err(refused(NotStarted::OtherSubject.into()));
    }
    let id = journey.transaction.as_deref().unwrap_or_default();
    if !transactions::complete(scene.app, id, &caller).await? {
        return Err(refused(unreadable()));
    }
    finish::forget(scene, &journey, &key, &entry).await;
    let principal = universal_id(scene.realm, &key);
    let service = journey.service.name();
    record(scene.app, scene.realm, AuthenticationEvent::Succeeded { service, principal: &principal, session: false });
    Ok(UnchangedSession::of(scene, &journey, &caller, token))
}

/// Handles a failed journey. If it was to confirm a transaction, the response contains the unchanged session and no
/// reason.
///
/// # Errors
/// `failure`, for all other journeys. Also if the session has ended, or no decision was made.
pub fn failed(scene: &JourneyContext<'_>, journey: &Journey, failure: Failure) -> Result<Reply, Failure> {
    let confirming = journey.transaction.is_some() && failure.instead.is_none();
    match confirming.then(|| owner(scene, journey)).flatten() {
        Some((caller, token)) => Ok(Reply::Unconfirmed(UnchangedSession::of(scene, journey, &caller, token))),
        None => Err(failure),
    }
}
