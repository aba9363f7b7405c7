//! Resource owner password credentials grant (RFC 6749 §4.3). RFC 9700 §2.4 forbids it, so provider and client have to
//! list it.
//!
//! | source      | requirement                                              | implemented in       |
//! |-------------|----------------------------------------------------------|----------------------|
//! | 6749 §4.3.2 | `username` and `password` REQUIRED, `scope` OPTIONAL     | [`grant`]            |
//! | 6749 §4.3.2 | protected against brute force                            | the journey          |
//! | AM          | `passwordGrantAuthService`, else the realm's default     | [`direct::identify`] |
//! | AM          | another `auth_chain` needs `compat.auth_chain_any`       | `service`            |
//! | AM          | a journey that asks for more than a password is an error | [`grant`]            |

use crate::{
    authorization::resources,
    scope::{self, scope_policy},
    scripts::scope::Purpose,
    tokens::{
        admission::TokenRequest, issue::TokenResponse, new_authorization::without_redirect, user_tokens::UserTokens,
    },
};
use quorate_app::identity::{caller, login::Login, sessions::client_based::SessionLife};
use quorate_authn::{
    journey::{direct, failure::Failure, finish::Identified},
    settings::AuthenticationSettings,
};
use quorate_crypto::secrets::{HandleKind, Minted, grant_set_hint};
use quorate_raft::{DurationMs, FormatLevel, OwnerId, limits::PROPOSAL_WINDOW_MS};
use quorate_tokens::{
    basis::{Approval, Basis},
    details::{Details, ParsedAuthorization},
    error::{Code, Error, Result},
    exchanged::Exchanged,
    session_reference::SessionReference,
};

/// Issues tokens for a user's name and password.
///
/// # Errors
/// See RFC 6749 §5.2.
pub async fn grant(asked: &TokenRequest<'_>) -> Result<TokenResponse> {
    let TokenRequest { http: request, client, provider, settings, .. } = asked;
    let (app, realm, params) = (request.app, &request.realm, request.params);
    let required =
        |name: &str| params.get(name).ok_or_else(|| Error::invalid_request(format!("Missing parameter, '{name}'")));
    let credentials = (required("username")?, required("password")?);
    let service = service(asked)?;
    if app.format_level() < FormatLevel::L2 {
        return Err(Error::upgrading());
    }
    let profile = (client.id.as_str(), &*client.client);
    let scope = scope::requested(request, profile, settings, Purpose::AccessToken).await?;
    let identified = direct::identify(app, realm, request.http, service, credentials).await;
    let Identified { key, entry, level, proofs } = identified
        .map_err(|failure| failed(&failure, provider.password_messages))?
        .ok_or_else(|| Error::new(Code::ServerError, "The journey asks for more than a user name and a password"))?;
    let name = entry.spelled_id(&key.id);
    let login = Login::proved(&proofs, level, app.views().now());
    let asker = scope_policy::PolicySubject::User(name, login);
    let scope = scope_policy::without_consent(app, request.http, realm, profile, settings, scope, asker).await?;

    let basis = Basis::new(app, realm, (&client.client, settings), Approval::Direct, login, &scope);
    let exchanged = Exchanged::addressed(resources::of_apis(request)).map(Box::new);
    let owner = OwnerId::from(name);
    let hint = grant_set_hint(realm, &client.id, &owner);
    let authorization = without_redirect(
        app,
        realm,
        request.issuer().into(),
        (client.id.clone(), client.generation),
        (owner, caller::account_state(app.views(), &key, &entry).generation),
        scope.clone(),
        (level, login.time()),
    );

    // Keycloak starts a session for this grant, which ends with the user's other sessions.
    let has_session = client.client.keycloak.is_some() && !scope.iter().any(|scope| &**scope == "offline_access");
    let ends_with = has_session.then(|| SessionReference::detached(SessionLife::longest(&key, app.views().now())));

    let details = Details { ends_with, basis, exchanged, ..Details::default() };
    let authorization = ParsedAuthorization::new(authorization, details)?;
    let tokens = UserTokens::prepare(asked, &authorization, entry, scope).await?;
    tokens.start(Minted::new(HandleKind::Code, hint).hash(), DurationMs(PROPOSAL_WINDOW_MS)).await
}

/// Returns the tree or chain that authenticates; `None` for the realm's default. Clients do not choose another one,
/// because they could choose the weakest.
fn service<'r>(asked: &'r TokenRequest<'_>) -> Result<Option<&'r str>> {
    let (app, configured) = (asked.http.app, asked.provider.password_service.as_deref());
    let Some(named) = asked.http.params.get("auth_chain") else { return Ok(configured) };
    let is_usual = match configured {
        Some(configured) => named == configured,
        None => *named == *AuthenticationSettings::of(app, &asked.http.realm).core.org_config,
    };
    if is_usual || app.site().compat.auth_chain_any {
        return Ok(Some(named));
    }
    Err(Error::invalid_request(
        "auth_chain must be the one that the realm is configured with, unless the server has the setting compat.auth_chain_any",
    ))
}

/// Returns the error for a failed journey: one text for all reasons, unless the provider reveals the journey's message.
fn failed(failure: &Failure, reveals: bool) -> Error {
    match &failure.instead {
        Some(error) => Error::undecided(error.code(), error.retry_after()),
        None if reveals => Error::new(Code::InvalidGrant, failure.message.clone()),
        None => Error::of(Code::InvalidGrant),
    }
}
