//! Token revocation (RFC 7009).
//!
//! | source    | requirement                                            | implemented in                           |
//! |-----------|--------------------------------------------------------|------------------------------------------|
//! | 7009 §2.1 | `token` REQUIRED                                       | [`handle`]                               |
//! | 7009 §2.1 | the client authenticates; a public client sends its id | [`handle`]                               |
//! | 7009 §2.1 | only the client to which the token was issued          | `revoke_access` (raft), [`client_based`] |
//! | 7009 §2.2 | unknown or expired: 200                                | `opaque`, `jws`                          |
//! | AM        | bodies and texts; codes and ID tokens are rejected     | `opaque`, `jws`                          |
//! | 7009 §2.1 | a refresh token takes the access tokens with it        | `grant`                                  |
//! | AM        | a JWT is on the blacklist until it has expired         | `jws`                                    |
//! | AM        | the JWT of a user takes its refresh token with it      | `jws`                                    |
//! | G8        | above the client's quota, a user's JWT is ended too    | `withdraw`                               |
//! | G3        | the response follows the decision of the cluster       | `AppState::propose`                      |

use crate::{
    client_auth::{authenticate, authenticated::AuthenticatedClient},
    params::Params,
    request::Request,
    tokens::{
        refresh::{self, REFRESH_TOKEN},
        revocation::{decide, grant, withdraw},
    },
};
use actix_web::{HttpResponse, http::StatusCode};
use quorate_app::app::{
    AppState, Payer, Purpose,
    settling::permit_reuse::{self, Realms},
};
use quorate_crypto::{
    refresh::RefreshToken,
    secrets::{HandleKind, Presented, grant_set_hint},
};
use quorate_raft::{
    ClientId, Command, DurationMs, Outcome, OwnerId, Rejection,
    blacklist::BlacklistJti,
    events::{Fact, Revocation, TokenName},
    grant_sets::RevokeAccess,
};
use quorate_tokens::{
    client_based::{self, Read},
    error::{Code, Error, Result, unexpected},
    macaroon, response,
};
use serde::Serialize;

/// Time that a revoked JWT stays on the blacklist after its expiry: AM's `blacklistPurgeDelay`, one minute.
const PURGE_DELAY: DurationMs = DurationMs::from_secs(60);

#[derive(Serialize)]
struct Empty {}

/// Handles a revocation request (RFC 7009 §2).
///
/// # Errors
/// `invalid_client`, a missing `token`, a token of another client, another kind of token, or 503.
pub async fn handle(request: &Request<'_>) -> Result<HttpResponse> {
    let client = authenticate(request.app, &request.realm, request.http, request.params, request.reads).await?;
    let token = request.params.get("token").ok_or_else(|| Error::invalid_request("Missing parameter: token"))?;
    let token = &*macaroon::to_revoke(request.app, token)?;
    if let Some(token) = RefreshToken::parse(token) {
        refresh_token(request, &client, &token).await?;
    } else if client_based::looks_like_jwt(token) {
        jws(request, &client, token).await?;
    } else {
        let may_be_own = may_be_own_token(request, &client, token);
        opaque(request, &client, token).await?;
        if may_be_own {
            wait_for_reused_permits(request);
        }
    }
    Ok(response::json(StatusCode::OK, &Empty {}))
}

/// Whether a request names an opaque access token that this node knows. Only such requests may come without the barrier.
pub fn is_for_stored_token(app: &AppState, params: &Params<'_>) -> bool {
    let presented = params.get("token").and_then(|token| Presented::parse(HandleKind::Access, token));
    presented.is_some_and(|presented| app.views().access(&presented.hash).is_some())
}

/// Whether an opaque token may be one with which the client acts for itself. After its revocation, only the hint tells.
fn may_be_own_token(request: &Request<'_>, client: &AuthenticatedClient, token: &str) -> bool {
    let Some(Presented { hash, hint }) = Presented::parse(HandleKind::Access, token) else { return false };

    match request.app.views().access(&hash) {
        Some(stored) => stored.template.owner_generation.is_none(),
        None => hint == grant_set_hint(&request.realm, &client.id, &OwnerId::from(client.id.as_str())),
    }
}

/// Delays the response until no gateway reuses a permit for the revoked token (G18).
fn wait_for_reused_permits(request: &Request<'_>) {
    permit_reuse::note_revocation(request.app.views(), Realms::Only(request.realm.clone()));
}

fn of_another_client() -> Error {
    Error::new(Code::InvalidGrant, "The provided token belongs to different access grant.")
}

fn no_access_token(name: &str) -> Error {
    Error::invalid_request(format!("Invalid token name: {name}"))
}

async fn opaque(request: &Request<'_>, client: &AuthenticatedClient, token: &str) -> Result<()> {
    let views = request.app.views();
    let Some(Presented { hash, hint }) = Presented::parse(HandleKind::Access, token) else {
        return Ok(());
    };
    if request.reads.are_confirmed() && views.access(&hash).is_none() {
        let code = Presented::parse(HandleKind::Code, token).and_then(|code| views.code(&code.hash));
        let own = code
            .is_some_and(|code| code.authorization.client == client.id && code.authorization.realm == request.realm);
        return if own { Err(no_access_token("access_code")) } else { Ok(()) };
    }
    let payer = Payer::client(&request.realm, client.id.as_str());
    let revoke = RevokeAccess { hint, hash, client: client.id.clone(), realm: request.realm.clone() };
    match request.app.propose(Command::RevokeAccess(revoke), &payer, Purpose::EndAccess).await? {
        Outcome::Done | Outcome::Rejected(Rejection::UnknownToken) => Ok(()),
        Outcome::Rejected(Rejection::OtherClient) => Err(of_another_client()),
        Outcome::Rejected(rejection) => Err(rejection.into()),
        Outcome::Issued { .. } | Outcome::Written(_) => Err(unexpected()),
    }
}

/// Revokes a refresh token, and with it all tokens of its grant. Any token of the grant will do, also one that was
/// replaced.
pub(crate) async fn refresh_token(
    request: &Request<'_>,
    client: &AuthenticatedClient,
    token: &RefreshToken,
) -> Result<()> {
    let handle = token.handle();
    let Some(stored) = request.app.views().refresh(handle).await else { return Ok(()) };
    let authorization = &stored.authorization;
    if authorization.client != client.id || authorization.realm != request.realm {
        return Err(of_another_client());
    }
    grant(request, (&client.id, &authorization.owner), (handle.hint, authorization.grant), stored.access_until).await
}

async fn jws(request: &Request<'_>, client: &AuthenticatedClient, token: &str) -> Result<()> {
    let claims = match client_based::read_with_any_issuer(request.app, token)? {
        Some(Read::Access(claims)) => claims,
        Some(Read::Other(name)) if name == REFRESH_TOKEN => {
            return match refresh::parse(request.app, token)? {
                Some(token) => refresh_token(request, client, &token).await,
                None => Ok(()),
            };
        }
        Some(Read::Other(name)) => return Err(no_access_token(&name)),
        None => {
            // Its key may have just been removed.
            permit_reuse::note_change(request.app.views(), Realms::Only(request.realm.clone()));
            return Ok(());
        }
    };
    // RFC 7009 §2.1 means the client to which the token was issued; AM uses the audience. Either may revoke the token.
    let id = client.id.as_str();
    if claims.realm != request.realm.as_str() || (!claims.aud.has(id) && claims.client_id != id) {
        return Err(of_another_client());
    }
    // Without a grant, it was never active.
    let Some(id) = claims.grant().filter(|_| claims.expires() > request.app.views().now()) else { return Ok(()) };
    let until = claims.expires() + PURGE_DELAY;
    let payer = Payer::of_token(&request.realm, &claims.client_id, claims.owner_generation().map(|_| claims.owner()));
    if !request.app.views().is_revoked(&claims.jti_hash(), &id)
        && let Err(over_quota) = request.app.check_revocation_by_client(&payer)
    {
        // An audience must not end the grants that the client has for other audiences.
        let owner_generation = claims.owner_generation().filter(|_| claims.client_id == client.id.as_str());
        let has_ended = match owner_generation {
            Some(generation) => withdraw(request, client, (claims.owner(), generation), &id).await?,
            None => false,
        };
        return if has_ended { Ok(()) } else { Err(over_quota.into()) };
    }

    let client = ClientId::from(&*claims.client_id);
    if claims.owner_generation().is_some() {
        let owner = OwnerId::from(claims.owner());
        let hint = grant_set_hint(&request.realm, &client, &owner);
        return grant(request, (&client, &owner), (hint, id), until).await;
    }
    let token = Some(TokenName::Jwt { issuer: (&*claims.iss).into(), id: (&*claims.jti).into() });
    let fact = Fact::TokenRevoked { client, user: None, grant: id, token };
    decide(request, Revocation::Jti(BlacklistJti { jti: claims.jti_hash(), until }), fact, &payer).await?;

    wait_for_reused_permits(request);
    Ok(())
}
