//! Grant of backchannel authentication, at the token endpoint.
//!
//! | CIBA Core | requirement                                               | implemented in      |
//! |-----------|-----------------------------------------------------------|---------------------|
//! | §10.1     | `auth_req_id` REQUIRED, issued to this client             | [`grant`]           |
//! | §11       | `slow_down`; clients in push mode do not poll             | [`grant`]           |
//! | §11       | `authorization_pending`, `access_denied`, `expired_token` | [`redeem`]          |
//! | §10.1.1   | it works once                                             | `StartGrant` (raft) |

use crate::{
    endpoints::backchannel::stored::BackchannelRequest,
    tokens::{
        admission::TokenRequest,
        issue::TokenResponse,
        user_tokens::{self, UserTokens},
    },
};
use quorate_app::app::{Payer, Purpose};
use quorate_authn::lockout;
use quorate_crypto::secrets::{HandleKind, Presented};
use quorate_raft::{
    Command, DurationMs, Outcome, Rejection,
    grant_sets::devices::{Decision, Device, DeviceStep},
    limits::{MAX_CODE_SECS, PROPOSAL_WINDOW_MS},
};
use quorate_tokens::{
    details::ParsedAuthorization,
    error::{Code, Error, Result, unexpected},
    settings::backchannel::DeliveryMode,
};

/// Time for which a used `auth_req_id` is remembered: longer than its request is stored.
const MEMORY: DurationMs = DurationMs(MAX_CODE_SECS * 1000 + PROPOSAL_WINDOW_MS);

/// Answers a client that asks whether the user has decided.
///
/// # Errors
/// See CIBA Core §11.
pub async fn grant(asked: &TokenRequest<'_>) -> Result<TokenResponse> {
    let TokenRequest { http: request, client, .. } = asked;
    let app = request.app;
    let id = request.params.get("auth_req_id");
    let id = id.ok_or_else(|| Error::invalid_request("Missing parameter, 'auth_req_id'"))?;
    let Presented { hash, hint } =
        Presented::parse(HandleKind::Backchannel, id).ok_or(Error::of(Code::InvalidGrant))?;
    let stored = BackchannelRequest::find(app, hash)
        .filter(|it| *it.realm() == request.realm && it.client_id() == client.id.as_str() && it.client(app).is_some())
        .ok_or(Error::of(Code::InvalidGrant))?;
    if stored.contents.mode == DeliveryMode::Push {
        return Err(Error::new(Code::UnauthorizedClient, "The client gets its tokens at its notification endpoint"));
    }
    if stored.is_pending(app) {
        // The log knows the last poll, whichever node it reached.
        match app
            .propose(
                Command::Device(Device { hint, hash, step: DeviceStep::Poll }),
                &Payer::client(&request.realm, client.id.as_str()),
                Purpose::Upkeep,
            )
            .await?
        {
            Outcome::Done | Outcome::Rejected(Rejection::Expired) => {}
            Outcome::Rejected(Rejection::Paused) => {
                return Err(Error::new(Code::SlowDown, "The polling interval has not elapsed since the last request"));
            }
            Outcome::Rejected(rejection) => return Err(rejection.into()),
            Outcome::Issued { .. } | Outcome::Written(_) => return Err(unexpected()),
        }
    }
    redeem(asked, &stored).await
}

/// Issues the tokens of a request that the user has allowed by now.
///
/// # Errors
/// See CIBA Core §11.
pub async fn redeem(asked: &TokenRequest<'_>, stored: &BackchannelRequest) -> Result<TokenResponse> {
    let app = asked.http.app;
    let record = app.views().devices.get(&stored.hash).filter(|record| app.views().now() < record.expires);
    let denied = || Error::new(Code::AccessDenied, "Login failure");
    let authorization = match &record.ok_or(Error::of(Code::ExpiredToken))?.decision {
        Decision::Pending => {
            return Err(Error::new(Code::AuthorizationPending, "End user has not yet been authenticated"));
        }
        Decision::Denied(_) => return Err(denied()),
        Decision::Allowed(_, authorization) => authorization.clone(),
    };
    let authorization = ParsedAuthorization::parse(authorization).map_err(|_| denied())?;
    let user = user_tokens::owner(asked, &authorization)
        .await
        .ok()
        .filter(|user| !lockout::is_locked(user, app.views().now()));
    let (user, scope) = (user.ok_or_else(denied)?, authorization.scope.clone());
    let tokens = UserTokens::prepare(asked, &authorization, user, scope).await?;
    let pushed = stored.contents.auth_req_id.as_deref().filter(|_| stored.contents.mode == DeliveryMode::Push);
    tokens.pushed_for(pushed).start(stored.hash, MEMORY).await
}
