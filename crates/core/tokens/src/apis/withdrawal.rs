//! Withdrawal of access from existing tokens (G11).
//!
//! A write that removes access does not look for tokens. Instead, each use of a token repeats its decision with the
//! current client, API, policies and groups. So the cost of the write does not depend on the number of tokens, and JWTs,
//! which are not stored, are covered too.
//!
//! | rule of issuance                              | if it no longer holds         | implemented in  |
//! |-----------------------------------------------|-------------------------------|-----------------|
//! | the user is in the client's `allowedGroups`   | the token is inactive         | `admits`        |
//! | the login has one of its `acceptedAcrValues`  | the token is inactive         | `admits`        |
//! | the API grants the scope                      | the token loses the scope     | `still_allowed` |
//! | no restriction denies the API to the client   | the token is inactive         | `still_allowed` |
//! | all of these, for the tokens it came from     | the token is inactive         | [`is_any_withdrawn`] |

use super::{claim::ApiClaim, decision::ApiQuestion};
use crate::{
    active_token::ActiveToken,
    origin::Origin,
    settings::{client::Client, provider::Provider},
    token_subject::TokenSubject,
};
use quorate_app::{
    app::AppState,
    identity::login::{Login, LoginRecord},
    state::views::DeclaredApi,
};
use quorate_policy::api::IDENTITY_SCOPES;
use quorate_raft::RealmPath;
use std::{sync::Arc, time::Duration};

/// Returns a token with the scopes that its API still grants. The scope of other tokens is unchanged.
///
/// # Errors
/// The token as it was issued, if its client no longer admits its user, if its API grants none of its scopes, or if a
/// token that it came from is withdrawn.
pub fn apply(app: &AppState, token: ActiveToken) -> Result<ActiveToken, ActiveToken> {
    if has_withdrawn_origin(app, &token) {
        return Err(token);
    }

    let metadata = token.metadata();
    let record = token.api_record();
    if record.is_none() && !metadata.is_user {
        return Ok(token);
    }

    let realm = RealmPath::from(metadata.realm);
    let Some((client, _)) = Client::find(app, &realm, metadata.client) else { return Err(token) };
    let subject = token.subject();
    if subject.user().is_some_and(|user| !admits(app, &realm, &client, user, recorded_login(&token, subject))) {
        return Err(token);
    }

    let Some(record) = record else { return Ok(token) };
    let audience = record.aud.map_or("", |aud| aud.first());
    let scope = metadata.scope;
    let allowed = still_allowed(app, &realm, (record.claim, audience), (metadata.client, &client), subject, scope);

    let stays = |scope: &&Arc<str>| allowed.contains(scope) || IDENTITY_SCOPES.contains(&&***scope);
    if allowed.is_empty() {
        Err(token)
    } else if scope.iter().all(|scope| stays(&scope)) {
        Ok(token)
    } else {
        let rest = scope.iter().filter(stays).cloned().collect();
        Ok(token.with_scope(rest))
    }
}

/// Returns for how long a client's own token keeps its scopes at `api`, unless something is written. `None` if that is
/// unknown.
pub fn time_without_change(
    app: &AppState,
    realm: &RealmPath,
    api: &DeclaredApi,
    token: &ActiveToken,
) -> Option<Duration> {
    let metadata = token.metadata();
    let lifetime = metadata.expires.0.checked_sub(app.views().now().0)?;

    let question = ApiQuestion {
        app,
        realm,
        api,
        client: metadata.client,
        is_self_registered: Client::find(app, realm, metadata.client)?.0.is_self_registered,
        subject: token.subject(),
        address: token.api_record()?.claim.ip,
    };
    Some(question.time_without_change(metadata.scope)?.min(Duration::from_millis(lifetime)))
}

/// Returns the login of a token's subject. The tokens of the UMA grant do not record one.
fn recorded_login<'t>(token: &ActiveToken, subject: TokenSubject<'t>) -> Option<Login<'t>> {
    subject.login().filter(|_| !token.is_of_uma())
}

/// Whether a token is withdrawn that this one came from.
pub fn has_withdrawn_origin(app: &AppState, token: &ActiveToken) -> bool {
    let is_withdrawn = |origins: &[Origin]| {
        let realm = || RealmPath::from(token.metadata().realm);
        !origins.is_empty() && is_any_withdrawn(app, &realm(), origins, recorded_login(token, token.subject()))
    };
    match token {
        ActiveToken::Opaque(_, fields) => is_withdrawn(&fields.origins),
        ActiveToken::ClientBased(claims) if claims.origins.is_none() => false,
        ActiveToken::ClientBased(claims) => {
            app.ring().ok().and_then(|ring| claims.hidden(&ring)).is_none_or(|(_, origins)| is_withdrawn(&origins))
        }
    }
}

/// Whether one of these tokens is withdrawn. `login` is that of their subject, which every exchange passes on.
pub fn is_any_withdrawn(app: &AppState, realm: &RealmPath, origins: &[Origin], login: Option<Login<'_>>) -> bool {
    origins.iter().any(|origin| is_withdrawn(app, realm, origin, login.filter(|_| !origin.is_of_actor)))
}

fn is_withdrawn(app: &AppState, realm: &RealmPath, origin: &Origin, login: Option<Login<'_>>) -> bool {
    // A session has no client.
    let Some((id, _)) = &origin.client else { return false };
    let Some((client, _)) = Client::find(app, realm, id.as_str()) else { return true };
    if origin.owner.as_ref().is_some_and(|(user, _)| !admits(app, realm, &client, user.as_str(), login)) {
        return true;
    }

    let Some(access) = origin.api.as_deref() else { return false };
    let (address, journey) = (access.claim.ip, access.claim.journey.as_deref());
    let subject = access.login.map_or(TokenSubject::Client(&access.subject), |(level, time, methods)| {
        let login = Login::recorded(LoginRecord { level, time, methods, received: None });
        TokenSubject::User(&access.subject, login.with_address(address).with_journey(journey))
    });
    let decision = (&access.claim, &*access.audience);
    still_allowed(app, realm, decision, (id.as_str(), &client), subject, &access.scope).is_empty()
}

/// Whether a client still admits a user, and the user's login if that is recorded. For a client that restricts
/// neither, nothing is looked up.
fn admits(app: &AppState, realm: &RealmPath, client: &Client, user: &str, login: Option<Login<'_>>) -> bool {
    let settings = &client.openid;
    let is_accepted = |login| settings.accepts_login_of_token(&Provider::of(app, realm).openid, login);

    settings.groups.admits(app.views(), realm, user)
        && (settings.accepted_classes.is_empty() || login.is_none_or(is_accepted))
}

/// Repeats the decision of a token. Nothing is allowed if its API or audience is gone.
fn still_allowed(
    app: &AppState,
    realm: &RealmPath,
    (claim, audience): (&ApiClaim, &str),
    (client, profile): (&str, &Client),
    subject: TokenSubject<'_>,
    scope: &[Arc<str>],
) -> Vec<Arc<str>> {
    let api = app.views().apis.named(realm, &claim.name).filter(|api| api.api.is_identified_by(audience));
    let Some(api) = api else { return Vec::new() };

    let is_self_registered = profile.is_self_registered;
    let question = ApiQuestion { app, realm, api: &api, client, is_self_registered, subject, address: claim.ip };
    let scopes: Vec<&str> = scope.iter().map(|scope| &**scope).collect();
    question.repeat(&scopes, &claim.scripts)
}
