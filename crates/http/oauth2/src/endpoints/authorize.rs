//! The authorization endpoint. The order of the checks decides which error a request with several errors gets.
//!
//! | source                  | requirement                                          | implemented in                  |
//! |-------------------------|------------------------------------------------------|---------------------------------|
//! | RFC 6749 §3.1           | GET and POST; a parameter appears once               | `routes::serve_path`            |
//! | RFC 6749 §4.1.1         | `response_type`, `client_id` REQUIRED                | [`handle`]                      |
//! | RFC 6749 §4.1.2.1       | no redirect before client and URI are validated      | [`handle`], [`Target`]          |
//! | Multiple Response Types | `response_type`, `response_mode`                     | [`ResponseTypes`]               |
//! | RFC 7636 §4.3           | the challenge                                        | [`pkce::challenge`]             |
//! | RFC 6749 §3.3           | scope                                                | [`scope::resolve`]              |
//! | OIDC Core §3.1.2.1      | `prompt`, `max_age`, `nonce`                         | `requirements`                  |
//! | OIDC Core §3.1.2.1      | `id_token_hint` must name the user who is logged in  | `is_expected`                   |
//! | OIDC Core §5.5          | `claims`                                             | [`ClaimsRequest`]               |
//! | OIDC Core §5.5.1.1      | `acr_values` choose the journey                      | `requirements`                  |
//! | RFC 9126 §4             | a request that was pushed before                     | [`request_uri::resolve`]        |
//! | RFC 9126 §5, §6         | or has to be                                         | [`handle`]                      |
//! | RFC 9101, OIDC Core §6  | a request that the client has signed                 | [`request_object`]              |
//! | OIDC Core §3.1.2.3      | a session of this realm, or a login                  | `session`                       |
//! | AM                      | policies grant or deny scope, or leave it to consent | [`scope_policy::decide_scope`]  |
//! | RFC 6749 §10.2          | consent, asked now or saved before                   | `proceed`                       |
//! | AM                      | or asked by a remote service                         | [`remote_consent`]              |
//! | RFC 6749 §10.12         | CSRF                                                 | [`consent::is_authentic`]       |
//! | RFC 6749 §4.1.2, §4.2.2 | the response                                         | [`artifacts`]                   |
//! | AM                      | parameters that a script adds to it                  | [`response`]                    |
//! | RFC 9396 §3             | exactly what the client wants to do                  | [`authorization_details`]       |
//! | RFC 8707 §2.1           | services that the client wants tokens for            | [`resources::named`]            |
//! | JARM                    | signed responses                                     | [`jarm::sign`]                  |
//! | Form Post Response Mode | a page that posts the response                       | `form_post`                     |
//! | RFC 9700 §4.12          | no form of a browser goes on to the client           | [`consent::redirect_to_client`] |
//!
//! [`ClaimsRequest`]: quorate_tokens::claims::ClaimsRequest
//! [`ResponseTypes`]: crate::authorization::response_type::ResponseTypes
//! [`Target`]: crate::authorization::redirect::Target
//! [`authorization_details`]: crate::authorization::authorization_details
//! [`jarm::sign`]: crate::authorization::jarm::sign
//! [`pkce::challenge`]: crate::authorization::pkce::challenge
//! [`resources::named`]: crate::authorization::resources::named
//! [`scope::resolve`]: crate::scope::resolve

use crate::{
    administration::user_grants,
    apis::{self, issuance::AccessRequest},
    authorization::{
        artifacts::{self, Granted},
        authorize_request::AuthorizeRequest,
        consent::{self, Origin},
        failure::Failure,
        login::{self, Marker},
        own_parameters,
        reference::Reference,
        remote_consent::{self, ConsentResponse},
        request_object, request_uri,
        requirements::{Requirements, is_login_after},
        saved_consent,
        validation::check,
    },
    oidc::id_token::Hint,
    request::{Endpoint, Request},
    scope::scope_policy,
    scripts::response,
};
use actix_web::HttpResponse;
use quorate_app::identity::{
    caller::{Accept, Caller},
    login::Login,
    origin,
    sessions::browser_state,
};
use quorate_raft::Kind;
use quorate_tokens::{
    error::{Code, Error, Result},
    token_subject::TokenSubject,
};
use std::sync::Arc;

/// The owner's decision on consent.
struct Decision {
    allows: bool,
    /// Whether the owner wants it saved.
    saves: bool,
    /// Whether it answers a question of this server, on its own page or at a remote service.
    was_asked: bool,
    /// Response of the remote service, which may grant only a part.
    remote: Option<ConsentResponse>,
}

impl Decision {
    /// Returns the decision in a request with the session `token`, if there is one.
    async fn of(asked: &AuthorizeRequest<'_>, token: Option<&str>) -> Result<Option<Self>> {
        let sent = |name| asked.request.params.get(name);
        if !asked.is_post()
            || ["decision", "csrf", own_parameters::CONSENT_RESPONSE].into_iter().find_map(sent).is_none()
        {
            return Ok(None);
        }
        if asked.settings.consent_service.is_some() {
            let remote = ConsentResponse::read(asked, token).await?;
            return Ok(Some(Self {
                allows: remote.allows,
                saves: remote.saves,
                was_asked: true,
                remote: Some(remote),
            }));
        }
        let was_asked = consent::is_authentic(asked.request, token).ok_or(Error::of(Code::BadRequest))? == Origin::Page;
        let is = |name, value| sent(name).is_some_and(|sent| sent.eq_ignore_ascii_case(value));
        Ok(Some(Self { allows: is("decision", "allow"), saves: is("save_consent", "on"), was_asked, remote: None }))
    }
}

/// How a session relates to the redirects of this request to the login page.
#[derive(Clone, Copy, Default)]
struct LoginAttempt {
    /// Whether its login is later than the redirect, or has passed the checks before the consent page.
    is_fresh: bool,
    /// Whether the user has returned with it. The login at a provider can still be an old one.
    has_returned: bool,
    /// Whether the user will not be sent to the login page again.
    is_last: bool,
}

impl LoginAttempt {
    fn of(owner: &Caller, marker: Option<&Marker<'_>>, decision: Option<&Decision>) -> Self {
        // Consent is asked in a session only after the checks of its login, and the decision proves that.
        let was_checked = decision.is_some_and(|decision| decision.was_asked);
        let is_fresh = was_checked || marker.is_some_and(|marker| is_login_after(owner, marker.after()));

        Self {
            is_fresh,
            has_returned: is_fresh || marker.is_some_and(|marker| marker.precedes(owner)),
            is_last: marker.is_some_and(|marker| marker.is_exhausted(owner)),
        }
    }

    /// Returns the requirements that remain after this attempt, or the error with which the request ends.
    fn conclude(
        self,
        asked: &AuthorizeRequest<'_>,
        owner: &Caller,
        mut requirements: Requirements,
    ) -> Result<Requirements> {
        if self.has_returned {
            requirements = requirements.after_login(owner)?;
        }
        if self.is_last {
            requirements.check_last_attempt(asked.request.app, owner, self.is_fresh)?;
        }
        Ok(requirements)
    }
}

/// Handles an authorization request (RFC 6749 §3.1).
///
/// # Errors
/// Errors to show on a page. All other errors are sent to the client.
pub async fn handle(request: &Request<'_>) -> Result<HttpResponse> {
    if let Some(page) =
        remote_consent::fetch_cookies(request).or_else(|| consent::repeat_with_cookie(request, Endpoint::Authorize))
    {
        return Ok(page);
    }
    if let Some((params, reference)) = request_uri::resolve(request)? {
        return handle_resolved(&request.with(&params, &reference)).await;
    }
    match request_object::resolve(request).await {
        Ok(None) => handle_resolved(request).await,
        Ok(Some((params, id))) => {
            handle_resolved(&request.with(&params, &Reference::signed(request.app).of_object(id))).await
        }
        Err(error) => match AuthorizeRequest::of(request).await {
            Ok(asked) if !error.is_unavailable() => asked.reject(&error),
            _ => Err(error),
        },
    }
}

async fn handle_resolved(request: &Request<'_>) -> Result<HttpResponse> {
    let asked = AuthorizeRequest::of(request).await?;
    let is_pushed = request.reference.is_some_and(Reference::is_pushed);
    if !is_pushed && (asked.client.must_push || asked.provider.pushed.is_required) {
        return Err(Error::invalid_request("Authorization requests have to be pushed: send them to the endpoint par"));
    }
    match proceed(&asked).await {
        Ok(response) => Ok(response),
        Err(Failure::Page(error)) => Err(error),
        Err(Failure::Client(error)) => {
            asked.consume().await?;
            asked.reject(&error)
        }
    }
}

/// Checks everything about a request that does not depend on the user.
///
/// # Errors
/// As [`handle`], and those that it sends to the client.
pub async fn validate(request: &Request<'_>) -> Result<()> {
    let asked = AuthorizeRequest::of(request).await?;
    check(&asked).await.map_err(Failure::into_error)?;
    hint(&asked).map(drop)
}

async fn proceed(asked: &AuthorizeRequest<'_>) -> std::result::Result<HttpResponse, Failure> {
    let mut checked = check(asked).await?;
    let (app, realm) = (asked.request.app, &asked.request.realm);
    let prompt = checked.prompt;

    // A POST without a consent decision is treated like a GET (OpenID Connect Core §3.1.2.1).
    let token = asked.request.reads.consistent().and_then(|state| state.presented_token(asked.request.http));
    let has_expired = consent::has_expired(asked.request, token.as_deref());
    let decision =
        if has_expired { None } else { Decision::of(asked, token.as_deref()).await.map_err(Failure::Page)? };
    // The consent page names the account, and offers another one.
    let must_ask = prompt.consent || prompt.select_account || has_expired;

    // The login page sends the browser back without `prompt=login`. If the parameter is present, the user has yet to
    // log in.
    let marker = if prompt.login { None } else { Marker::read(asked.request) };
    let marker = marker.as_ref();
    let hint = hint(asked)?;
    let owner = session(asked);
    let attempt = owner.as_ref().map(|owner| LoginAttempt::of(owner, marker, decision.as_ref())).unwrap_or_default();

    let mut requirements = checked.requirements.clone();
    let is_headless = decision.as_ref().is_some_and(|decision| !decision.was_asked);
    user_grants::require_login(&mut requirements, &checked.scope, is_headless);

    // On return from the login page, `prompt=login` is gone, but the marker remains.
    if marker.is_some_and(Marker::needs_new_login) {
        requirements.max_age = Some(0);
    }
    if let Some(owner) = &owner {
        requirements = attempt.conclude(asked, owner, requirements)?;
    }
    let Some(owner) = owner.filter(|owner| requirements.are_met(app, owner, attempt.is_fresh)) else {
        if prompt.none {
            return Err(Error::of(Code::LoginRequired).into());
        }
        return login::redirect(asked.request, &asked.provider, &requirements).map_err(Failure::Page);
    };
    if !is_expected(asked, hint.as_ref(), checked.claims.subject.as_deref(), &owner) {
        return Err(Error::of(Code::LoginRequired).into());
    }
    if !asked.client.openid.groups.admits(app.views(), realm, owner.name()) {
        return Err(Error::new(Code::AccessDenied, crate::grants::login_policy::NOT_IN_GROUP).into());
    }

    let address = origin::address(app, asked.request.http);
    let client = (asked.client_id, &*asked.client);
    let who = scope_policy::PolicySubject::Owner(&owner, address);
    let subject = TokenSubject::User(owner.name(), Login::of(&owner, address));
    let access = AccessRequest { request: asked.request, client, subject };
    // Only if it can help, and not for a decision: scopes that are still denied are left out.
    let lacks_factor = !Login::of(&owner, address).has_second_factor();
    if let Some(wanted) = access.needed_login(&checked.scope)
        && (!attempt.is_fresh || (wanted.mfa && lacks_factor))
        && !(prompt.none || attempt.is_last || decision.is_some())
    {
        return login::redirect(asked.request, &asked.provider, &requirements.with_step_up(wanted))
            .map_err(Failure::Page);
    }
    let mut requested = access.allowed(std::mem::take(&mut checked.scope)).await?;
    // Claims that are requested by name need the same decisions as their scope.
    let has = |scopes: &[Arc<str>], name: &str| scopes.iter().any(|scope| **scope == *name);
    let by_name = checked.claims.scopes().into_iter().filter(|name| !has(&requested, name)).map(Arc::from);
    let by_name: Vec<Arc<str>> = by_name.collect();
    requested.extend(by_name.iter().cloned());
    let verdict =
        scope_policy::decide_scope(app, asked.request.http, realm, client, &asked.settings, requested, who).await?;
    let details = std::mem::take(&mut checked.details);
    let mut details =
        scope_policy::decide_details(app, asked.request.http, realm, asked.client_id, &asked.settings, details, who)
            .await?;
    let mut to_ask = verdict.to_ask();
    let mut scope = verdict.with_owner();
    checked.claims.limit(|name| has(&scope, name));
    scope.retain(|scope| !by_name.contains(scope));
    // Scope granted by policy needs no consent. Without a policy set, even an empty scope needs it.
    let is_decided = asked.settings.scope_policy_set.is_some() && to_ask.is_empty() && details.to_ask.is_empty();
    let is_required = apis::consent::is_required(app, realm, &asked.client, &scope) || user_grants::apply_to(&scope);
    let asks_consent = is_required || (asked.settings.asks_consent && !is_decided);
    let saved_in = saved_consent::usable_attribute(asked.provider.openid.consent_attribute.as_deref(), asked.client_id);
    let saved_in = saved_in.filter(|_| !is_required);
    let is_saved = || {
        let profile = app.views().entry(&owner.session.data.subject);
        let covers =
            |attribute| profile.is_some_and(|it| saved_consent::covers(it.json(), attribute, asked.client_id, &to_ask));
        // Consent to one payment is none to the next.
        details.to_ask.is_empty() && saved_in.is_some_and(covers)
    };
    let shown = if to_ask.is_empty() { &scope } else { &to_ask };
    let has_changed = consent::has_changed(asked.request, &owner.hash, shown);
    match decision.filter(|decision| !(decision.allows && has_changed)) {
        Some(Decision { allows: true, saves, remote, .. }) => {
            if let Some(remote) = remote {
                let declined = remote.limit(shown, &mut details).map_err(|error| match error.code() {
                    Code::AccessDenied => Failure::Client(error),
                    _ => Failure::Page(error),
                })?;
                checked.without(&declined)?;
                scope.retain(|scope| !declined.contains(scope));
                to_ask.retain(|scope| !declined.contains(scope));
            }
            if let Some(attribute) = saved_in.filter(|_| saves) {
                saved_consent::save(app, &owner.session.data.subject, attribute, asked.client_id, &to_ask).await?;
            }
        }
        Some(_) => return Err(Error::of(Code::AccessDenied).into()),
        None if !must_ask && (!asks_consent || is_saved()) => {}
        None if prompt.none => return Err(Error::of(Code::ConsentRequired).into()),
        None => {
            let shown = (&**shown, &*details.to_ask);
            if asked.settings.consent_service.is_some() {
                return remote_consent::ask(asked, &owner, shown, saved_in.is_some()).await.map_err(Failure::Page);
            }
            return consent::page(
                asked.request,
                &owner,
                client,
                &asked.provider,
                &asked.target,
                shown,
                saved_in.is_some(),
            )
            .map_err(Failure::Page);
        }
    }
    let granted = Granted { owner: &owner, scope, details: details.allowed, acr: requirements.acr };
    let added = match asked.request.script_of(&asked.settings.response_data) {
        Some(script) => response::parameters(asked.request, client, owner.name(), script).await?,
        None => Vec::new(),
    };
    asked.consume().await.map_err(Failure::Page)?;
    if let Some(reference) = asked.request.reference
        && !reference.consume_object(app, asked.request.http).await?
    {
        return asked
            .reject(&Error::new(Code::InvalidRequestObject, "The request object was used before."))
            .map_err(Failure::Page);
    }
    let artifacts = artifacts::issue(asked, &checked, granted).await?;
    let mut parameters = artifacts.parameters(asked);
    let own = parameters.len();
    for (name, value) in &added {
        if !parameters.iter().take(own).any(|(known, _)| known == name) {
            parameters.push((name, Some(value)));
        }
    }
    let mut response = asked.respond(&parameters).map_err(Failure::Page)?;
    if artifacts.observes_session() {
        let state = browser_state::cookie(app, asked.request.http, browser_state::value(&owner.hash));
        // The value consists of characters that are legal in a cookie.
        let _ = response.add_cookie(&state);
    }
    login::forget_hint(asked.request, &mut response);
    Ok(response)
}

/// Returns the ID token that names the expected user (`id_token_hint`).
fn hint(asked: &AuthorizeRequest<'_>) -> Result<Option<Hint>> {
    let Some(sent) = asked.request.params.get("id_token_hint") else { return Ok(None) };
    let hint = Hint::read(asked.request.app, &asked.request.realm, sent);
    hint.map(Some).ok_or_else(|| Error::invalid_request("Invalid parameter: id_token_hint"))
}

/// Whether this is the user whom the client expects, by `id_token_hint` or by a requested value of the claim `sub`.
fn is_expected(asked: &AuthorizeRequest<'_>, hint: Option<&Hint>, subject: Option<&str>, owner: &Caller) -> bool {
    let Request { app, realm, .. } = asked.request;
    let is_subject =
        |expected: &str| asked.client.subject(app, realm, owner.name()).is_ok_and(|subject| *subject == *expected);
    hint.is_none_or(|hint| hint.is_about(app, realm, owner.name())) && subject.is_none_or(is_subject)
}

/// Returns the resource owner: a user of this realm with a valid session.
fn session(asked: &AuthorizeRequest<'_>) -> Option<Caller> {
    let Request { http, realm, reads, .. } = asked.request;
    let is_owner = |caller: &Caller| caller.session.data.subject.kind == Kind::User && caller.realm() == realm;
    reads.consistent()?.authenticate(http, Accept::SessionIf(&is_owner))
}
