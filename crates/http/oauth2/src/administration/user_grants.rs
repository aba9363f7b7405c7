//! Grants with which a client uses the REST API as a user (ADR 72). The rules hold for every client.
//!
//! | rule                                                                  | implemented in    |
//! |-----------------------------------------------------------------------|-------------------|
//! | the user signs in again                                               | `require_login`   |
//! | the user is always asked, in words that the client cannot choose      | `description`     |
//! | only the authorization code and device grants start one               | `check`           |
//! | it ends eight hours after the login, however often it is refreshed    | `end`, `check`    |
//! | it ends when all sessions of the user are ended                       | `details`         |
//! | `quorate-cli` uses PKCE, and the built-in one gets no other scope     | `check_request`   |

use crate::authorization::{authorize_request::AuthorizeRequest, requirements::Requirements};
use quorate_app::{
    app::AppState,
    identity::{caller::Caller, login::Login, sessions::client_based::SessionLife},
    state::{cli_client, principal::user_key},
};
use quorate_base::text::locales::Locales;
use quorate_pages::i18n::{Text, Translator};
use quorate_policy::api::{READ_SCOPE, WRITE_SCOPE};
use quorate_raft::{DurationMs, RealmPath, Timestamp};
use quorate_tokens::{
    details::{Details, ParsedAuthorization},
    error::{Code, Error, Result},
    session_reference::SessionReference,
    settings::{client::Client, grant_type::GrantType, provider::Provider},
};
use std::sync::Arc;

/// Longest lifetime of a grant, from the login.
const MAX_HOURS: u64 = 8;

/// Maximum age of the login of a program that decides with the session token, seconds. It cannot follow a redirect to the
/// login page, and nobody can lure it into a decision with a link.
const MAX_HEADLESS_AGE: u64 = 300;

/// Whether a scope is one of the REST API.
pub(crate) fn is_scope(scope: &str) -> bool {
    [READ_SCOPE, WRITE_SCOPE].contains(&scope)
}

/// Whether the rules of this module apply to a grant of `scope`.
pub(crate) fn apply_to(scope: &[Arc<str>]) -> bool {
    scope.iter().any(|scope| is_scope(scope))
}

/// Checks an authorization request of `quorate-cli`. Any program on the user's machine can claim to be that client.
///
/// # Errors
/// `invalid_request` without PKCE; `invalid_scope`.
pub(crate) fn check_request(asked: &AuthorizeRequest<'_>, scope: &[Arc<str>], has_challenge: bool) -> Result<()> {
    if asked.client_id != cli_client::ID || !asked.client.public {
        return Ok(());
    }
    if !has_challenge {
        return Err(Error::invalid_request("Missing parameter, 'code_challenge'"));
    }

    // Policies and scripts can give a client scopes that its settings lack.
    let is_for_rest_api = apply_to(scope) && scope.iter().all(|scope| is_scope(scope));
    if !is_for_rest_api && cli_client::is_built_in(asked.request.app.views(), &asked.request.realm, asked.client_id) {
        return Err(Error::new(Code::InvalidScope, "This client can request only quorate:read and quorate:write."));
    }
    Ok(())
}

/// Requires a login after the request. `is_headless` tells whether the request proves that it has the session token.
pub(crate) fn require_login(requirements: &mut Requirements, scope: &[Arc<str>], is_headless: bool) {
    if apply_to(scope) {
        let max_age = if is_headless { MAX_HEADLESS_AGE } else { 0 };
        requirements.max_age = Some(requirements.max_age.map_or(max_age, |own| own.min(max_age)));
    }
}

/// Returns the text that users see for a scope of the REST API.
pub(crate) fn description(app: &AppState, realm: &RealmPath, locales: &Locales, scope: &str) -> Option<String> {
    let text = match scope {
        READ_SCOPE => Text::ConsentRead,
        WRITE_SCOPE => Text::ConsentAdminister,
        _ => return None,
    };
    let values = [("realm", realm.as_str().into()), ("hours", MAX_HOURS.into())];

    Some(Translator::choose(app, realm, locales.clone()).tell(text, &values))
}

/// Returns when this server verified a login.
fn start(app: &AppState, login: Login<'_>) -> Timestamp {
    Timestamp::from_unix_secs(login.received().unwrap_or(login.time()), app.views().now().era())
}

/// Returns the end of a grant from this login.
pub(super) fn end(app: &AppState, realm: &RealmPath, login: Login<'_>) -> Timestamp {
    let of_provider = Provider::of(app, realm).max_grant_age.unwrap_or(u64::MAX);

    start(app, login) + DurationMs::from_secs(of_provider.min(MAX_HOURS * 3600))
}

/// Returns the time until [`end`].
pub(super) fn time_left(app: &AppState, realm: &RealmPath, login: Login<'_>) -> DurationMs {
    DurationMs(end(app, realm, login).0.saturating_sub(app.views().now().0))
}

/// Like [`Details::by`]. A grant for the REST API outlasts the browser's session, but not the end of all sessions.
pub(crate) fn details(
    app: &AppState,
    provider: &Provider,
    client: &Client,
    owner: &Caller,
    scope: &[Arc<str>],
) -> Details {
    let mut details = Details::by(app, provider, client, owner, scope);

    if apply_to(scope) && details.ends_with.is_none() {
        let expires = end(app, owner.realm(), Login::of(owner, None));
        let life = SessionLife { expires, ..SessionLife::of(&owner.session) };
        details.ends_with = Some(SessionReference::detached(life));
    }
    details
}

/// Checks an authorization before it yields tokens. Returns the time that it has left, if it is for the REST API.
///
/// # Errors
/// `invalid_scope` for a grant type that does not apply these rules; `invalid_grant` after the end.
pub(crate) fn check(
    app: &AppState,
    authorization: &ParsedAuthorization,
    grant_type: GrantType,
) -> Result<Option<DurationMs>> {
    if !apply_to(&authorization.scope) {
        return Ok(None);
    }

    // Even if the first access token is for another audience, a refresh could ask for these scopes.
    super::check_grant_type(grant_type)?;

    if has_ended(app, authorization) {
        return Err(Error::new(Code::InvalidGrant, "The login for the administrative API has ended. Log in again."));
    }

    let login = authorization.details().basis.login(authorization);
    Ok(Some(time_left(app, &authorization.realm, login)))
}

/// Whether a grant is for the REST API, and has ended in a way that its [`details`] do not show.
pub(crate) fn has_ended(app: &AppState, authorization: &ParsedAuthorization) -> bool {
    if !apply_to(&authorization.scope) {
        return false;
    }

    let login = authorization.details().basis.login(authorization);
    let expires = end(app, &authorization.realm, login);
    if authorization.details().ends_with.is_some() {
        return expires <= app.views().now();
    }

    // A grant of release 0.4 has only the time of its login.
    let user = user_key(app.views(), &authorization.realm, authorization.owner.as_str());
    let life = SessionLife::new(&user, start(app, login), expires);
    !SessionReference::detached(life).is_live(app)
}
