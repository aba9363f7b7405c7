//! Device authorization grant, at the token endpoint (RFC 8628 §3.4).
//!
//! | source    | requirement                                                | implemented in             |
//! |-----------|------------------------------------------------------------|----------------------------|
//! | 8628 §3.4 | `device_code` REQUIRED, issued to this client              | [`grant`]                  |
//! | 8628 §3.5 | `authorization_pending`, `slow_down`, `expired_token`      | [`grant`], `Device` (raft) |
//! | AM        | `authorization_declined`, also for codes that do not exist | [`grant`]                  |
//! | 7636 §4.6 | the verifier, if a challenge was sent                      | [`grant`]                  |
//! | 8628 §3.5 | the code works once                                        | `StartGrant` (raft)        |

use crate::{
    authorization::pkce,
    tokens::{
        admission::TokenRequest,
        issue::TokenResponse,
        user_tokens::{self, UserTokens},
    },
};
use quorate_app::app::{Payer, Purpose};
use quorate_crypto::secrets::{HandleKind, Presented};
use quorate_raft::{
    Command, DurationMs, Outcome, Rejection,
    grant_sets::devices::{Decision, Device, DeviceStep},
    limits::MAX_CODE_SECS,
};
use quorate_tokens::{
    details::ParsedAuthorization,
    error::{Code, Error, Result, unexpected},
};

/// Answers a device that asks whether the person has decided.
///
/// # Errors
/// See RFC 8628 §3.5.
pub async fn grant(asked: &TokenRequest<'_>) -> Result<TokenResponse> {
    let TokenRequest { http: request, client, .. } = asked;
    let (app, params) = (request.app, request.params);
    let code = params.get("device_code").or_else(|| params.get("code"));
    let code = code.ok_or(Error::new(Code::BadRequest, "device_code is a required parameter"))?;
    let declined = || Error::of(Code::AuthorizationDeclined);
    let Presented { hash, hint } = Presented::parse(HandleKind::Device, code).ok_or_else(declined)?;
    let find = || {
        let stored = app.views().devices.get(&hash);
        let own = stored.filter(|it| it.request.client == client.id && it.request.realm == request.realm);
        own.ok_or_else(declined)
    };
    let mut stored = find()?;
    if !matches!(stored.decision, Decision::Allowed(..)) {
        // The log knows the last poll, whichever node it reached.
        match app
            .propose(
                Command::Device(Device { hint, hash, step: DeviceStep::Poll }),
                &Payer::client(&request.realm, client.id.as_str()),
                Purpose::Upkeep,
            )
            .await?
        {
            Outcome::Done => stored = find()?,
            Outcome::Rejected(Rejection::Paused) => return Err(Error::of(Code::SlowDown)),
            Outcome::Rejected(Rejection::Expired) => return Err(Error::of(Code::ExpiredToken)),
            Outcome::Rejected(Rejection::UnknownCode) => return Err(declined()),
            Outcome::Rejected(rejection) => return Err(rejection.into()),
            Outcome::Issued { .. } | Outcome::Written(_) => return Err(unexpected()),
        }
    }
    let authorization = match &stored.decision {
        Decision::Pending => return Err(Error::of(Code::AuthorizationPending)),
        Decision::Denied(_) => return Err(declined()),
        Decision::Allowed(..) if stored.expires <= app.views().now() => return Err(Error::of(Code::ExpiredToken)),
        Decision::Allowed(_, authorization) => authorization.clone(),
    };
    let verifier = params.get("code_verifier").map(pkce::verifier);
    if authorization.challenge != verifier {
        return Err(Error::of(Code::InvalidGrant));
    }
    let authorization = ParsedAuthorization::parse(authorization).map_err(|_| declined())?;
    let user = user_tokens::owner(asked, &authorization).await.map_err(|_| declined())?;
    let scope = authorization.scope.clone();
    let tokens = UserTokens::prepare(asked, &authorization, user, scope).await?;
    tokens.start(hash, DurationMs::from_secs(MAX_CODE_SECS)).await
}
