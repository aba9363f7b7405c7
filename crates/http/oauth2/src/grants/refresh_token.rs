//! Refreshing an access token (RFC 6749 §6).
//!
//! | source           | requirement                                                   | implemented in              |
//! |------------------|---------------------------------------------------------------|-----------------------------|
//! | 6749 §6          | `refresh_token` REQUIRED                                      | [`grant`]                   |
//! | 6749 §6          | issued to this client                                         | [`grant`], `Refresh` (raft) |
//! | 6749 §6          | scope: at most the one that the user authorized               | [`narrowing::of_refresh`]   |
//! | RFC 6749 §3.3    | and nothing that would be rejected today                      | [`UserTokens::prepare`]     |
//! | AM               | a script may validate the scope                               | `scope_of`                  |
//! | RFC 9700 §4.14.2 | each use replaces the token; use of an old one ends the grant | `Refresh` (raft)            |
//! | AM               | the new refresh token has the whole scope again               | [`grant`]                   |
//! | G3               | the owner is still active                                     | [`user_tokens::owner`]      |
//! | RFC 8705 §4      | the key of a public client                                    | [`Binding::refreshed`]      |

use crate::{
    apis::target::apis_in,
    client_auth,
    grants::redeem,
    request::Request,
    scope::{self, narrowing},
    scripts::scope::Purpose,
    tokens::{
        admission::TokenRequest,
        binding::Binding,
        issue::TokenResponse,
        refresh,
        user_tokens::{self, UserTokens},
    },
};
use quorate_app::audit::authentication::FailureReason;
use quorate_raft::{
    DurationMs, Outcome, Rejection,
    grant_sets::{redemption::Redemption, refresh::Refresh},
};
use quorate_tokens::{
    basis::Basis,
    details::ParsedAuthorization,
    error::{Code, Error, Result, unexpected},
    macaroon::{self, Unwrapped},
    proof_of_possession,
};
use std::sync::Arc;

/// Issues an access token for a refresh token.
///
/// # Errors
/// See RFC 6749 §5.2.
pub async fn grant(asked: &mut TokenRequest<'_>) -> Result<TokenResponse> {
    let (request, client) = (asked.http, asked.client.clone());
    let app = request.app;
    let text = request.params.get("refresh_token");
    let text = text.ok_or_else(|| Error::invalid_request("Missing parameter, 'refresh_token'"))?;
    let unwrapped = macaroon::unwrap(app, request.http, text)?;
    let Unwrapped { token, caveats, heirs } = unwrapped.ok_or_else(|| refused(asked, UNKNOWN))?;
    if caveats.cnf.as_ref().is_some_and(|key| !proof_of_possession::proves(app, &request.realm, request.http, key)) {
        return Err(refused(asked, UNPROVED));
    }
    let is_restricted = heirs.is_some();
    asked.settings.macaroons = heirs.or(asked.settings.macaroons.take());
    let token = refresh::parse(app, &token)?.ok_or_else(|| refused(asked, UNKNOWN))?;
    let binding = Binding::refreshed(request, &client.client, asked.binding.take(), token.note());
    asked.binding = binding.ok_or_else(|| refused(asked, UNPROVED))?;
    let asked = &*asked;
    let settings = &asked.settings;
    let handle = token.handle();
    let stored = app.refresh_token(handle).await.ok_or_else(|| refused(asked, UNKNOWN))?;
    let authorization = &stored.authorization;
    if authorization.realm != request.realm {
        return Err(refused(asked, UNKNOWN));
    }
    if authorization.client != client.id {
        refused(asked, OF_OTHERS);
        return Err(of_another_client());
    }
    let prepared = async {
        let parsed = ParsedAuthorization::parse(authorization.clone()).map_err(|_| refused(asked, UNREADABLE))?;
        let user = user_tokens::owner(asked, &parsed).await.map_err(|cause| refused(asked, cause))?;
        let scope = scope_of(asked, &parsed.details().basis, &caveats.scope(&parsed.scope)).await?;
        let mut tokens = UserTokens::prepare(asked, &parsed, user, scope).await?;
        tokens.add_claims_of(&token)?;
        Ok::<_, Error>((parsed, tokens))
    };
    let presented = token.hash();
    let in_grace = |(former, at)| former == presented && app.views().now() < at + settings.refresh.grace;
    let is_replay = request.reads.are_confirmed() && stored.token != presented && !stored.former.is_some_and(in_grace);
    let (authorization, tokens) = match prepared.await {
        Err(_) if is_replay => {
            redeem::revoke_replayed(request, authorization, stored.access_until).await?;
            return Err(refused(asked, REUSED));
        }
        prepared => prepared?,
    };

    let next = match settings.refresh.replaced {
        // The token is its own successor, so only its lifetime starts again.
        true if client.client.reuses_refresh_tokens => Some(token),
        true => Some(token.next(app.ring()?.as_ref())?),
        false => None,
    };
    // The log would take a reused token for a replaced one, after the client has stopped reusing them.
    let was_reused = stored.former.is_some_and(|(former, _)| former == stored.token);
    let command = Refresh {
        hint: handle.hint,
        handle: handle.hash,
        token: presented,
        realm: request.realm.clone(),
        client: client.id.clone(),
        next: next.as_ref().map(|next| (next.hash(), tokens.refresh_ttl())),
        grace: if was_reused { DurationMs(0) } else { settings.refresh.grace },
        new_token: tokens.new_token(),
    };
    let outcome = match redeem::propose(request, &authorization, Redemption::Refresh(command)).await {
        // A quota may have kept the replay from the log.
        Err(_) if is_replay => {
            redeem::revoke_replayed(request, &stored.authorization, stored.access_until).await?;
            return Err(refused(asked, REUSED));
        }
        outcome => outcome?,
    };
    let issued = match outcome {
        Outcome::Issued { issued, expires } => (issued, expires),
        Outcome::Rejected(Rejection::Replayed) => return Err(refused(asked, REUSED)),
        Outcome::Rejected(Rejection::UnknownToken | Rejection::Expired) => return Err(refused(asked, UNKNOWN)),
        Outcome::Rejected(Rejection::OtherClient) => return Err(of_another_client()),
        Outcome::Rejected(rejection) => return Err(rejection.into()),
        Outcome::Done | Outcome::Written(_) => return Err(unexpected()),
    };
    if let Some(session) = authorization.details().ends_with.filter(|_| client.client.keycloak.is_some()) {
        session.record_use(app, &request.realm);
    }

    let refresh_token = next.map(|next| refresh::text(app, settings, next)).transpose()?;
    let mut response = tokens.finish(issued, None, refresh_token)?;
    let allowed_by_caveats = caveats.expires(issued.1).secs().saturating_sub(issued.0.secs());
    response.expires_in = response.expires_in.min(allowed_by_caveats);
    // An ID token has no caveats, and could be exchanged for the whole scope.
    response.id_token.take_if(|_| is_restricted);
    Ok(response)
}

/// Returns the scope of the new access token. A script that validates scope sees what would be granted without it.
async fn scope_of(asked: &TokenRequest<'_>, basis: &Basis, authorized: &[Arc<str>]) -> Result<Vec<Arc<str>>> {
    let TokenRequest { http: request, client, settings, .. } = asked;
    let mut scope = narrowing::of_refresh(request, &client.client, authorized)?;

    // The script has never seen the scopes of a deleted API, and might reject the whole request for them.
    if !apis_in(request.app, &request.realm, &scope).is_empty() {
        scope.retain(|scope| !basis.is_of_deleted_api(request.app, &request.realm, scope));
    }

    let profile = (client.id.as_str(), &*client.client);
    scope::validated(request, profile, settings, Purpose::RefreshToken, scope, authorized).await
}

const UNKNOWN: &str = "it sent a refresh token that does not exist, has expired or is revoked";
const OF_OTHERS: &str = "it sent a refresh token that was issued to another client";
const UNPROVED: &str = "it sent a refresh token without proof of the key to which the token is bound";
const UNREADABLE: &str = "the stored grant cannot be read";
const REUSED: &str = "it sent a refresh token that was replaced before: all tokens of the grant are revoked";

fn of_another_client() -> Error {
    Error::new(Code::InvalidGrant, "Token was issued to a different client")
}

/// Reports why a token was refused. The client gets the same error for every reason.
fn refused(asked: &TokenRequest<'_>, cause: &'static str) -> Error {
    let Request { app, http, realm, .. } = asked.http;
    client_auth::report(app, realm, http, asked.client.id.as_str(), (FailureReason::LoginFailed, cause));
    Error::new(Code::InvalidGrant, "grant is invalid")
}
