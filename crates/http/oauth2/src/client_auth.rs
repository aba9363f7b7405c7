//! Client authentication.
//!
//! | RFC             | requirement                                                      | implemented in             |
//! |-----------------|------------------------------------------------------------------|----------------------------|
//! | 6749 §2.3       | no more than one method in a request                             | [`presented`]              |
//! | 7523 §3         | assertions that the client has signed                            | [`assertion`]              |
//! | 7523 §2.2       | tokens that a platform has issued to a workload                  | `workload`                 |
//! | 8705 §2         | TLS certificates of the client                                   | [`certificate`]            |
//! | 6749 §3.2.1     | a public client only sends its id                                | [`authenticate`]           |
//! | 6749 §5.2       | the same error for every reason                                  | [`Error::unauthenticated`] |
//! | 7591 §2         | the client must use its registered method                        | `is_registered`            |
//! | 6819 §5.1.4.2.3 | wrong secrets are counted; too many block the client temporarily | [`attempts::guarded`]      |
//! | AM              | an unknown client takes as long as a wrong secret                | [`authenticate`]           |

pub mod assertion;
pub mod authenticated;
pub mod certificate;
pub mod presented;
mod rejection;
mod workload;

use crate::{
    authorization::unstored_client,
    params::Params,
    request::{Reads, Request},
};
use actix_web::HttpRequest;
use authenticated::{AuthenticatedClient, ClientData};
use presented::{Presented, Proof};
use quorate_app::{
    app::{AppState, Payer},
    audit::{
        authentication::{Authentication, EventKind, FailureReason, Progress},
        context, redact,
    },
    identity::{origin, workloads::WorkloadRejection},
};
use quorate_authn::attempts::{self, Attempt, AttemptError};
use quorate_base::telemetry::log::LogLimiter;
use quorate_raft::{ClientId, DocumentKey, Kind, LogPosition, RealmPath, blacklist::Spend};
use quorate_tokens::{
    error::{Code, Error, Result},
    settings::{
        client::{AuthMethod, Client},
        client_secret::Secrets,
    },
    single_use,
};
use rejection::RejectionReason;
use std::sync::LazyLock;

/// Writes an audit record about the failed authentication of `client`, and a log message. Repeated log messages are
/// suppressed.
pub fn report(
    app: &AppState,
    realm: &RealmPath,
    http: &HttpRequest,
    client: &str,
    (reason, cause): (FailureReason, &'static str),
) {
    static TOLD: LazyLock<LogLimiter> = LazyLock::new(LogLimiter::default);
    let address = origin::address(app, http);
    if let Some(more) = TOLD.is_due((realm.as_str(), client, address, cause)) {
        let (client, address) = (redact::bounded(client), address.map(tracing::field::display));
        let more = (more > 0).then_some(more);
        tracing::warn!(%realm, client, address, more, "OAuth 2.0 client authentication failed: {cause}");
    }
    app.audit().authentication(Authentication {
        happened: EventKind::LoginCompleted,
        progress: Progress::Failed(reason),
        realm: realm.as_str().into(),
        principal: Some(client.to_owned()),
        user_id: None,
        tracking_id: None,
        address,
        info: vec![("authIndex", "OAuth2Client".to_owned()), ("cause", cause.to_owned())],
    });
}

/// Authenticates the client of this request. A failure is counted and reported only if `reads` are confirmed.
///
/// # Errors
/// `invalid_client` with the same text for an unknown or inactive client and a wrong or missing secret;
/// `invalid_request` for two methods at once; 429 while the client is blocked after too many failures; 503 if too many
/// secrets wait to be checked.
pub async fn authenticate(
    app: &AppState,
    realm: &RealmPath,
    http: &HttpRequest,
    params: &Params<'_>,
    reads: Reads<'_>,
) -> Result<AuthenticatedClient> {
    let (client, assertion) = check(app, realm, http, params, reads).await?;
    if let Some(Spend { hash, until }) = assertion
        && !single_use::consume(app, http, hash, until, &Payer::client(realm, client.id.as_str())).await?
    {
        return Err(rejected(app, realm, http, (client.id.as_str(), false), RejectionReason::Used, reads));
    }
    context::client(realm, &client.id.0);
    Ok(client)
}

/// Like [`authenticate`] before the barrier, but the client's assertion is not consumed yet. The caller must give the
/// client nothing until the log has accepted the command that is returned, and can propose it together with the token.
///
/// # Errors
/// As [`authenticate`].
pub async fn authenticate_for_token(request: &Request<'_>) -> Result<(AuthenticatedClient, Option<Spend>)> {
    let checked = check(request.app, &request.realm, request.http, request.params, request.reads).await?;
    context::client(&request.realm, &checked.0.id.0);
    Ok(checked)
}

/// The secrets of a client that does not exist.
static NO_SECRETS: Secrets = Secrets { current: None, former: None };

/// `Retry-After` while the keys of a workload issuer cannot be fetched: the default time between two attempts.
const KEYS_RETRY_SECS: u32 = 10;

/// Returns the error for a client that has not proved itself, and reports it.
fn rejected(
    app: &AppState,
    realm: &RealmPath,
    http: &HttpRequest,
    (client, is_in_header): (&str, bool),
    doubt: RejectionReason,
    reads: Reads<'_>,
) -> Error {
    // The data may have been stale. In that case the request is handled again, and only that result is reported.
    if reads.are_confirmed() {
        report(app, realm, http, client, (doubt.reason(), doubt.text()));
    }
    match doubt {
        RejectionReason::OtherMethod => Error::other_method(realm, is_in_header),
        RejectionReason::Workload(WorkloadRejection::Unreachable) => Error::undecided(503, Some(KEYS_RETRY_SECS)),
        RejectionReason::Workload(reason) if reason.is_verified() => Error::new(Code::InvalidClient, reason.text()),
        _ => Error::unauthenticated(realm, is_in_header),
    }
}

/// Checks the proof of a client. Returns the client, and the command that consumes its assertion.
async fn check(
    app: &AppState,
    realm: &RealmPath,
    http: &HttpRequest,
    params: &Params<'_>,
    reads: Reads<'_>,
) -> Result<(AuthenticatedClient, Option<Spend>)> {
    let presented = Presented::of(realm, http, params)?;
    let doubted = |doubt| rejected(app, realm, http, (&presented.id, presented.proof.is_in_header()), doubt, reads);
    let assertion = match &presented.proof {
        Proof::Assertion(assertion) => {
            let accepted = assertion.check(app, realm).map_err(|description| {
                if reads.are_confirmed() {
                    report(app, realm, http, &presented.id, (FailureReason::LoginFailed, description));
                }
                Error::new(Code::InvalidClient, description)
            })?;
            Some((assertion, accepted))
        }
        // A signature cannot be guessed, so failures are not counted and wrong secrets do not block a workload.
        Proof::Workload(token) => {
            let client = workload::verify(app, realm, http, token, params.get("client_id")).await;
            return Ok((AuthenticatedClient::verified(client.map_err(doubted)?), None));
        }
        _ => None,
    };
    let key = DocumentKey::new(realm, Kind::OAuth2Client, &presented.id);
    let entry = app.views().client_at(&key);
    let client = entry.as_deref().map(|entry| Client::of(app.views(), realm, &presented.id, entry));
    let client = client.or_else(|| unstored_client::find(http, &presented.id));
    let is_secret_ignored = assertion.is_none() && client.as_ref().is_some_and(|(client, _)| ignores_secrets(client));
    if presented.proof.can_be_guessed() && !is_secret_ignored {
        // No assertion can be correct then, so this is no failed attempt of the client.
        if assertion.is_some() && client.as_ref().is_some_and(|(client, _)| client.secrets.are_undecryptable(app)) {
            return Err(doubted(RejectionReason::UndecryptableSecret));
        }
        let revision = entry.as_ref().map_or(LogPosition(0), |entry| entry.document.revision);
        let attempt = Attempt::new(key.clone(), origin::address(app, http));
        // The correct secret of an inactive client must not count as success: it would reset the failure counter.
        let active = client.as_ref().is_some_and(|(client, _)| client.active);
        let verify = async {
            let known = client.as_ref().map(|(client, _)| client);
            let fits = match (&assertion, presented.proof.secret()) {
                (Some((assertion, _)), _) => match known {
                    Some(client) => assertion.verify(app, realm, client).await.is_ok(),
                    None => false,
                },
                // Checking takes as long if there is no such client.
                (None, secret) => {
                    let secrets = known.map_or(&NO_SECRETS, |client| &client.secrets);
                    let secret = secret.unwrap_or_default();

                    match presented.proof.undecoded_secret() {
                        Some(other) => Box::pin(secrets.matches_either(app, &key, revision, [secret, other])).await?,
                        None => secrets.matches(app, &key, revision, secret).await?,
                    }
                }
            };
            Ok(fits && active)
        };
        let proved = match reads {
            Reads::Confirmed(state) => match attempts::guarded(state, &attempt, verify).await {
                Ok(is_valid) => is_valid,
                Err(AttemptError::Paused(pause)) => return Err(Error::paused(pause)),
                Err(AttemptError::Unavailable(unavailable)) => return Err(unavailable.into()),
            },
            // If this fails, the request is handled again after the barrier, and the failure is counted then. The same
            // happens if the client gets blocked before the success is recorded.
            Reads::Unconfirmed => {
                attempts::blocked(app, &attempt).is_none()
                    && verify.await?
                    && attempts::succeeded(app, &attempt).await.is_ok()
            }
        };
        if !proved {
            return Err(doubted(match &client {
                None => RejectionReason::Unknown,
                Some((client, _)) if !client.active => RejectionReason::Inactive,
                Some(_) => RejectionReason::WrongSecret,
            }));
        }
    }
    let Some((client, generation)) = client else {
        return Err(doubted(RejectionReason::Unknown));
    };
    if !client.active {
        return Err(doubted(RejectionReason::Inactive));
    }
    if let Some((assertion, _)) = &assertion {
        assertion.verify(app, realm, &client).await.map_err(doubted)?;
    } else if is_certified(&client, &presented.proof) {
        certificate::verify(app, realm, http, (&key.id, &client)).await.map_err(doubted)?;
    } else if !client.public && presented.proof.secret().is_none() {
        return Err(doubted(RejectionReason::NoSecret));
    }
    if !is_registered(&client, &presented.proof) {
        return Err(doubted(RejectionReason::OtherMethod));
    }
    let spend = assertion.map(|(assertion, accepted)| assertion.spend(&accepted, realm));
    Ok((AuthenticatedClient::verified(ClientData { id: ClientId(key.id), client, generation }), spend))
}

/// Whether a secret counts as none. Keycloak ignores that of a public client, so some of its applications send one.
fn ignores_secrets(client: &Client) -> bool {
    client.public && client.keycloak.is_some() && client.secrets.current.is_none()
}

/// Whether the certificate of a request has to prove that it comes from the client.
fn is_certified(client: &Client, proof: &Proof<'_>) -> bool {
    !client.public && certificate::is_method(client.auth_method) && matches!(proof, Proof::Nothing)
}

/// Whether the client used the method it is registered with. The method of a public client does not matter.
///
/// A secret proves the same in the header and in the body. Some libraries always use the body, and others try it after
/// any error, and then report only the second error.
fn is_registered(client: &Client, proof: &Proof<'_>) -> bool {
    let used = match proof {
        _ if client.public || is_certified(client, proof) => return true,
        Proof::Workload(_) => return true,
        Proof::InHeader { .. } => AuthMethod::Basic,
        Proof::InBody(_) | Proof::Nothing => AuthMethod::Post,
        Proof::Assertion(assertion) if assertion.is_by_secret() => AuthMethod::SecretJwt,
        Proof::Assertion(_) => AuthMethod::PrivateKey,
    };
    let are_secrets = [used, client.auth_method].iter().all(|it| matches!(it, AuthMethod::Basic | AuthMethod::Post));
    client.auth_method == used || are_secrets
}
