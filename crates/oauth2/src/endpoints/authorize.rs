//! The authorization endpoint. The order of the checks decides which error a request with several faults gets.
//!
//! | source                  | requirement                                          | implemented in            |
//! |-------------------------|------------------------------------------------------|---------------------------|
//! | RFC 6749 §3.1           | GET and POST; a parameter appears once               | `oauth2::serve_path`      |
//! | RFC 6749 §4.1.1         | `response_type`, `client_id` REQUIRED                | [`answer`]                |
//! | RFC 6749 §4.1.2.1       | no redirect before client and URI are validated      | [`answer`], [`Target`]    |
//! | Multiple Response Types | `response_type`, `response_mode`                     | [`ResponseTypes`]         |
//! | RFC 7636 §4.3           | the challenge                                        | [`pkce::challenge`]       |
//! | RFC 6749 §3.3           | scope                                                | [`scope::resolve`]        |
//! | OIDC Core §3.1.2.1      | `prompt`, `max_age`, `nonce`                         | [`Prompt`], `freshness`   |
//! | OIDC Core §3.1.2.1      | `id_token_hint` must name the user who is logged in  | `is_expected`             |
//! | OIDC Core §5.5          | `claims`                                             | [`ClaimsRequest`]         |
//! | OIDC Core §5.5.1.1      | `acr_values` choose the journey                      | [`acr`]                   |
//! | RFC 9126 §4             | a request that was pushed before                     | [`request_uri::resolve`]  |
//! | RFC 9126 §5, §6         | or has to be                                         | [`answer`]                |
//! | RFC 9101, OIDC Core §6  | a request that the client has signed                 | [`request_object`]        |
//! | OIDC Core §3.1.2.3      | a session of this realm, or a login                  | `session`                 |
//! | AM                      | policies grant or deny scope, or leave it to consent | [`scope_policy::put`]     |
//! | RFC 6749 §10.2          | consent, asked now or saved before                   | `proceed`                 |
//! | AM                      | or asked by a remote service                         | [`remote_consent`]        |
//! | RFC 6749 §10.12         | CSRF                                                 | [`consent::is_authentic`] |
//! | RFC 6749 §4.1.2, §4.2.2 | the response                                         | [`artifacts`]             |
//! | AM                      | parameters that a script adds to it                  | [`response`]              |
//! | RFC 9396 §3             | exactly what the client wants to do                  | [`authorization_details`] |
//! | RFC 8707 §2.1           | services that the client wants tokens for            | [`resources::named`]      |
//! | JARM                    | signed responses                                     | [`jarm::sign`]            |
//! | Form Post Response Mode | a page that posts the response                       | [`form_post`]             |
//! | RFC 9700 §4.12          | no form of a browser goes on to the client           | [`consent::leave`]        |

use crate::{
    authorization::{
        artifacts::{self, Granted},
        authorization_details,
        consent::{self, Origin},
        fapi,
        jarm::{self, Mode},
        login::{self, Freshness, Marker},
        pkce,
        prompt::Prompt,
        redirect::{self, ResponseMode, Target},
        remote_consent::{self, ConsentResponse},
        request_object,
        request_uri::{self, Reference},
        resources::{self, Parameter},
        response_type::{self, ResponseTypes},
        saved_consent,
    },
    client_auth,
    error::{Code, Error, Result},
    oidc::{
        acr::{self, RequestedClasses},
        claims::ClaimsRequest,
        id_token::Hint,
        signer::Signer,
    },
    request::Request,
    scope::{self, scope_policy},
    scripts::{response, scope::Purpose},
    settings::{
        algorithms::JwtKind,
        client::Client,
        provider::{Provider, TokenSettings},
        security_profile::Profile,
    },
    tokens::issue::now,
};
use actix_web::{HttpResponse, http::Method};
use quorate_app::{
    identity::{
        caller::{Accept, Caller},
        origin,
        sessions::browser_state,
    },
    state::consensus::Unavailable,
};
use quorate_pages::form_post::form_post;
use quorate_raft::{Challenge, Kind, Refusal, Seq, Stamp};
use serde_json::Value;
use std::sync::Arc;

/// Longest `nonce`, bytes. It is stored with the code.
const MAX_NONCE_BYTES: usize = 2048;
/// Longest `state`, bytes. It is sent in a header, percent-encoded.
const MAX_STATE_BYTES: usize = 4096;

/// Authorization request whose client and redirection URI are valid.
pub struct AuthorizeRequest<'r> {
    /// The HTTP request.
    pub request: &'r Request<'r>,
    /// Id of the client.
    pub client_id: &'r str,
    /// The client, which is not authenticated.
    pub client: Arc<Client>,
    /// Fence of the client.
    pub client_fence: Seq,
    /// The realm's provider.
    pub provider: Arc<Provider>,
    /// Settings that apply to the client.
    pub settings: TokenSettings,
    /// Redirection URI that gets the response.
    pub target: Target,
    /// Way in which it gets the response.
    mode: ResponseMode,
    /// Requested way; `None` if it is unknown.
    requested: Option<Mode>,
    /// Key that signs the response, if the client wants it signed.
    response_signer: Option<Signer>,
    response_type: &'r str,
    /// Issuer of the realm.
    pub issuer: String,
}

/// Parameters of a request after all checks that need no user.
pub struct Checked<'r> {
    /// Content of the response.
    pub types: ResponseTypes,
    /// Requested scope, as far as the client may have it.
    pub scope: Vec<Arc<str>>,
    /// Requested claims.
    pub claims: ClaimsRequest,
    /// PKCE challenge.
    pub challenge: Option<Challenge>,
    /// Requested authorization details (RFC 9396).
    pub details: Vec<Value>,
    /// Addressees of access tokens, beside the client (RFC 8707).
    pub audience: Vec<Arc<str>>,
    /// The nonce.
    pub nonce: Option<&'r str>,
    /// Key for ID tokens, if the client gets any.
    pub signer: Option<Signer>,
    prompt: Prompt,
}

impl Checked<'_> {
    /// Drops the claims and the ID token that depend on `declined` scopes.
    fn without(&mut self, declined: &[Arc<str>]) -> Result<()> {
        let is_declined = |name: &str| declined.iter().any(|scope| **scope == *name);
        if is_declined("openid") && self.types.id_token {
            return Err(Error::of(Code::AccessDenied));
        }
        self.signer.take_if(|_| is_declined("openid"));
        self.claims.limit(|name| !is_declined(name));
        Ok(())
    }
}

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
        if !asked.is_post() || ["decision", "csrf", remote_consent::RESPONSE].into_iter().find_map(sent).is_none() {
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

/// Error in a request whose client and redirection URI are valid.
pub enum Failure {
    /// Shown on the server's own page: the client must not get it, or need not.
    Page(Error),
    /// Sent to the client's redirection URI.
    Client(Error),
}

impl From<Error> for Failure {
    /// RFC 6749 §4.1.2.1: errors go to the client, except when no decision was made (G7: 503).
    fn from(error: Error) -> Self {
        if error.code() == Code::TemporarilyUnavailable { Self::Page(error) } else { Self::Client(error) }
    }
}

impl From<Unavailable> for Failure {
    fn from(unavailable: Unavailable) -> Self {
        Self::Page(unavailable.into())
    }
}

impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Self {
        Error::from(refusal).into()
    }
}

/// Handles an authorization request (RFC 6749 §3.1).
///
/// # Errors
/// Errors to show on a page. All other errors are sent to the client.
pub async fn answer(request: &Request<'_>) -> Result<HttpResponse> {
    if let Some(page) = remote_consent::fetch_cookies(request) {
        return Ok(page);
    }
    if let Some((params, reference)) = request_uri::resolve(request)? {
        return answer_resolved(&request.with(&params, &reference)).await;
    }
    match request_object::resolve(request).await {
        Ok(None) => answer_resolved(request).await,
        Ok(Some(params)) => answer_resolved(&request.with(&params, &Reference::signed(request.app))).await,
        Err(error) => match AuthorizeRequest::of(request).await {
            Ok(asked) if !error.is_unavailable() => asked.refuse(&error),
            _ => Err(error),
        },
    }
}

async fn answer_resolved(request: &Request<'_>) -> Result<HttpResponse> {
    let asked = AuthorizeRequest::of(request).await?;
    let is_pushed = request.reference.is_some_and(Reference::is_pushed);
    if !is_pushed && (asked.client.must_push || asked.provider.pushed.is_required) {
        return Err(Error::invalid_request("Authorization requests have to be pushed: send them to the endpoint par"));
    }
    match proceed(&asked).await {
        Ok(response) => Ok(response),
        Err(Failure::Page(error)) => Err(error),
        Err(Failure::Client(error)) => {
            asked.use_up().await?;
            asked.refuse(&error)
        }
    }
}

/// Checks everything about a request that does not depend on the user.
///
/// # Errors
/// As [`answer`], and those that it sends to the client.
pub async fn examine(request: &Request<'_>) -> Result<()> {
    let asked = AuthorizeRequest::of(request).await?;
    let checked = check(&asked).await.map_err(Failure::into_error)?;
    freshness(&asked, checked.prompt)?;
    hint(&asked).map(drop)
}

impl Failure {
    fn into_error(self) -> Error {
        match self {
            Self::Page(error) | Self::Client(error) => error,
        }
    }
}

impl<'r> AuthorizeRequest<'r> {
    /// Reads a request up to the point from which errors can be sent to the client.
    async fn of(request: &'r Request<'r>) -> Result<Self> {
        let params = request.params;
        let missing = |name: &str| Error::invalid_request(format!("Missing parameter, {name}"));
        let client_id = params.get("client_id").ok_or_else(|| missing("client_id"))?;
        let response_type = params.get("response_type").ok_or_else(|| missing("response_type"))?;
        if params.get("state").is_some_and(|state| state.len() > MAX_STATE_BYTES) {
            return Err(Error::invalid_request("Invalid parameter: state"));
        }
        let (client, client_fence) = client_auth::find(request.app, &request.realm, client_id)
            .ok_or_else(|| Error::unauthenticated(&request.realm, false))?;
        let compat = request.app.front().compat;
        let target = redirect::choose(&client, params.get("redirect_uri"), compat)?;
        let provider = Provider::of(request.app, &request.realm);
        let usual = response_type::usual_mode(response_type);
        let requested = params.get("response_mode").map(|name| Mode::parse(name, usual));
        let requested = requested.unwrap_or(Some(Mode { carrier: usual, is_signed: false }));
        let response_signer = match requested {
            Some(Mode { is_signed: true, .. }) => {
                provider.algorithms.check(
                    JwtKind::Authorization,
                    client.response_algorithm,
                    client.response_encryption,
                )?;
                let signer = Signer::new(request.app, &request.realm, &provider, &client, client.response_algorithm)?;
                Some(signer.encrypting(request.app, &client, client.response_encryption).await?)
            }
            _ => None,
        };
        Ok(Self {
            request,
            client_id,
            client_fence,
            settings: provider.settings(&client),
            provider,
            client,
            target,
            // Errors follow the rule for tokens, so that no mode has to be refused for them.
            mode: requested.map(|mode| mode.carrier).filter(|mode| *mode != ResponseMode::Query).unwrap_or(usual),
            requested,
            response_signer,
            response_type,
            issuer: request.issuer(),
        })
    }

    /// Records that the request gets its response, if it may get only one.
    async fn use_up(&self) -> Result<()> {
        match self.request.reference {
            Some(reference) => reference.use_up(self.request).await,
            None => Ok(()),
        }
    }

    /// Whether the client gets the response as a JWT.
    pub fn has_signed_response(&self) -> bool {
        self.response_signer.is_some()
    }

    /// Whether the client may get its responses in this way.
    fn may_use(&self, mode: Mode) -> bool {
        let usual = response_type::usual_mode(self.response_type);
        let is_same = |name: &str| Mode::parse(name, usual) == Some(mode);
        self.client.response_modes.as_ref().is_none_or(|modes| modes.iter().any(|name| is_same(name)))
    }

    /// Returns the parameter `state`.
    pub fn state(&self) -> Option<&str> {
        self.request.params.get("state")
    }

    fn is_post(&self) -> bool {
        self.request.http.method() == Method::POST
    }

    /// Sends an error to the client (RFC 6749 §4.1.2.1).
    fn refuse(&self, error: &Error) -> Result<HttpResponse> {
        let parameters = [
            ("error_description", Some(error.says()).filter(|says| !says.is_empty())),
            ("iss", Some(&*self.issuer)),
            ("state", self.state()),
            ("error", Some(error.code().name())),
            ("client_id", Some(self.client_id)),
        ];
        self.respond(&parameters)
    }

    /// Sends the response to the client, in the requested mode.
    fn respond(&self, parameters: &[(&str, Option<&str>)]) -> Result<HttpResponse> {
        let signer = self.response_signer.as_ref();
        let signed = signer.map(|signer| jarm::sign(signer, self, parameters)).transpose()?;
        let whole = [("response", signed.as_deref())];
        let parameters = if signed.is_some() { &whole } else { parameters };
        if self.mode == ResponseMode::FormPost {
            let fields: Vec<_> = parameters.iter().filter_map(|(name, value)| Some((*name, (*value)?))).collect();
            return Ok(form_post(&consent::frame(self.request), &self.target.uri, &fields));
        }
        Ok(consent::leave(self.request, &self.target.location(self.mode, parameters)))
    }
}

/// Checks everything that does not depend on the user.
async fn check<'r>(asked: &AuthorizeRequest<'r>) -> std::result::Result<Checked<'r>, Failure> {
    let params = asked.request.params;
    let mode = asked.requested.filter(|mode| asked.may_use(*mode));
    let mode = mode.ok_or_else(|| Error::invalid_request("Invalid parameter: response_mode"))?;
    let types = ResponseTypes::parse(asked.response_type, &asked.provider, &asked.client)?;
    types.mode(mode.carrier)?;
    if let Some(profile) = Profile::of(&asked.provider, &asked.client) {
        profile.check_client(&asked.client)?;
        fapi::check_request(profile, asked)?;
    }
    if asked.client.must_sign_requests && !asked.request.reference.is_some_and(Reference::is_signed) {
        let says = "Request must have a 'request' parameter the value of which must be a signed jwt";
        return Err(Error::invalid_request(says).into());
    }
    let prompt = Prompt::parse(params.get("prompt")).map_err(Failure::Page)?;
    let nonce = params.get("nonce").filter(|nonce| nonce.len() <= MAX_NONCE_BYTES);
    if nonce != params.get("nonce") {
        return Err(Error::invalid_request("Invalid parameter: nonce").into());
    }
    let challenge = match types.code {
        true => pkce::challenge(params, asked.provider.pkce, &asked.client, asked.request.app.front().compat)?,
        false => None,
    };
    let profile = (asked.client_id, &*asked.client);
    let scope = scope::requested(asked.request, profile, &asked.settings, Purpose::Authorization).await?;
    let openid = scope.iter().any(|scope| **scope == *"openid");
    types.check(&asked.client, openid, nonce)?;
    let mut claims = match params.get("claims").filter(|_| openid && asked.provider.openid.claims_parameter) {
        // A script may know claims that the server does not.
        Some(sent) if asked.settings.claims.script(asked.request).is_some() => ClaimsRequest::parse_all(sent)?,
        Some(sent) => ClaimsRequest::parse(sent)?,
        None => ClaimsRequest::default(),
    };
    claims.limit(|scope| asked.client.scope(scope).is_some());
    let details = authorization_details::requested(params, &asked.provider, &asked.client)?;
    let audience = resources::named(params, &asked.client, &asked.settings, &[Parameter::Resource])?;
    let signer = match openid && (types.code || types.id_token) {
        true => {
            Some(Signer::of_id_tokens(asked.request.app, &asked.request.realm, &asked.provider, &asked.client).await?)
        }
        false => None,
    };
    if signer.is_some() {
        // A subject that cannot be issued must not fail later, after a code exists.
        asked.client.subject(&asked.provider, "")?;
    }
    Ok(Checked { types, scope, claims, challenge, details, audience, nonce, signer, prompt })
}

async fn proceed(asked: &AuthorizeRequest<'_>) -> std::result::Result<HttpResponse, Failure> {
    let mut checked = check(asked).await?;
    let (app, realm, params) = (asked.request.app, &asked.request.realm, asked.request.params);
    let prompt = checked.prompt;

    // A POST without a consent decision is treated like a GET (OpenID Connect Core §3.1.2.1).
    let token = asked.request.reads.consistent().and_then(|state| state.presented_token(asked.request.http));
    let decision = Decision::of(asked, token.as_deref()).await.map_err(Failure::Page)?;
    // Consent is asked in a session only after the checks of its login, and the decision proves that.
    let was_checked = decision.as_ref().is_some_and(|decision| decision.was_asked);

    // The login page sends the browser back without `prompt=login`. If the parameter is present, the user has yet to
    // log in.
    let returned_after = if prompt.login { None } else { Marker::read(asked.request) };
    let freshness = if was_checked { Freshness::Any } else { freshness(asked, prompt)? };
    let hint = hint(asked)?;
    let owner = session(asked, freshness, returned_after);
    let classes = checked.claims.classes.take();
    let wanted = RequestedClasses::of(classes, params.get("acr_values"), &asked.client, &asked.provider);
    let login = owner.as_ref().map(|owner| acr::Login {
        journey: journey(owner),
        is_fresh: was_checked || returned_after.is_some_and(|after| owner.session.created > after),
    });
    let (acr, journey) = match wanted.map(|wanted| wanted.judge(&asked.provider, login)) {
        None => (None, None),
        Some(acr::Verdict::Reached(class)) => (Some(class), None),
        Some(acr::Verdict::LogIn(journey)) => (None, Some(journey)),
        Some(acr::Verdict::Impossible) => return Err(Error::of(Code::UnmetAuthenticationRequirements).into()),
    };
    let Some(owner) = owner.filter(|_| journey.is_none()) else {
        if prompt.none {
            return Err(Error::of(Code::LoginRequired).into());
        }
        let login = login::Demand { freshness, journey: journey.as_deref() };
        return login::redirect(asked.request, &asked.provider, login).map_err(Failure::Page);
    };
    if !is_expected(asked, hint.as_ref(), checked.claims.subject.as_deref(), &owner) {
        return Err(Error::of(Code::LoginRequired).into());
    }

    let address = origin::address(app, asked.request.http);
    let client = (asked.client_id, &*asked.client);
    let who = scope_policy::PolicySubject::Owner(&owner, address);
    // Claims that are requested by name need the same decisions as their scope.
    let mut requested = std::mem::take(&mut checked.scope);
    let has = |scopes: &[Arc<str>], name: &str| scopes.iter().any(|scope| **scope == *name);
    let by_name = checked.claims.scopes().into_iter().filter(|name| !has(&requested, name)).map(Arc::from);
    let by_name: Vec<Arc<str>> = by_name.collect();
    requested.extend(by_name.iter().cloned());
    let verdict = scope_policy::put(app, asked.request.http, realm, client, &asked.settings, requested, who).await?;
    let details = std::mem::take(&mut checked.details);
    let mut details =
        scope_policy::put_details(app, asked.request.http, realm, asked.client_id, &asked.settings, details, who)
            .await?;
    let mut to_ask = verdict.to_ask();
    let mut scope = verdict.with_owner();
    checked.claims.limit(|name| has(&scope, name));
    scope.retain(|scope| !by_name.contains(scope));
    // Scope granted by policy needs no consent. Without a policy set, even an empty scope needs it.
    let is_decided = asked.settings.scope_policy_set.is_some() && to_ask.is_empty() && details.to_ask.is_empty();
    let asks_consent = asked.settings.asks_consent && !is_decided;
    let saved_in = saved_consent::place(asked.provider.openid.consent_attribute.as_deref(), asked.client_id);
    let is_saved = || {
        let profile = app.views().entry(&owner.session.data.subject);
        let covers =
            |attribute| profile.is_some_and(|it| saved_consent::covers(it.json(), attribute, asked.client_id, &to_ask));
        // Consent to one payment is none to the next.
        details.to_ask.is_empty() && saved_in.is_some_and(covers)
    };
    let shown = if to_ask.is_empty() { &scope } else { &to_ask };
    match decision {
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
        None if !prompt.consent && (!asks_consent || is_saved()) => {}
        None if prompt.none => return Err(Error::of(Code::ConsentRequired).into()),
        None => {
            let shown = (&**shown, &*details.to_ask);
            if asked.settings.consent_service.is_some() {
                return remote_consent::ask(asked, &owner, shown, saved_in.is_some()).await.map_err(Failure::Page);
            }
            return consent::page(asked.request, &owner, client, &asked.provider, &asked.target, shown)
                .map_err(Failure::Page);
        }
    }
    let granted = Granted { owner: &owner, scope, details: details.allowed, acr };
    let added = match asked.settings.response_data.script(asked.request) {
        Some(script) => response::parameters(asked.request, client, owner.name(), script).await?,
        None => Vec::new(),
    };
    asked.use_up().await.map_err(Failure::Page)?;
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
        |expected: &str| asked.client.subject(&asked.provider, owner.name()).is_ok_and(|subject| *subject == *expected);
    hint.is_none_or(|hint| hint.is_about(app, realm, &asked.provider, owner.name())) && subject.is_none_or(is_subject)
}

/// Determines how recent the session has to be.
fn freshness(asked: &AuthorizeRequest<'_>, prompt: Prompt) -> Result<Freshness> {
    let max_age = match asked.request.params.get("max_age") {
        Some(sent) => Some(sent.parse::<u64>().map_err(|_| Error::invalid_request("Invalid parameter: max_age"))?),
        None => asked.client.default_max_age,
    };
    Ok(match max_age {
        _ if prompt.login => Freshness::New,
        Some(0) => Freshness::New,
        Some(seconds) => Freshness::Within(seconds.max(asked.provider.min_max_age)),
        // On return from the login page, `prompt=login` is gone, but the marker remains.
        None if Marker::read(asked.request).is_some() => Freshness::New,
        None => Freshness::Any,
    })
}

/// Returns the name of the journey with which a session was started.
pub fn journey(owner: &Caller) -> &str {
    owner.session.data.properties.get("Service").map_or("", |journey| &**journey)
}

/// Returns the resource owner: a user of this realm whose session is valid and recent enough.
fn session(asked: &AuthorizeRequest<'_>, freshness: Freshness, returned_after: Option<Stamp>) -> Option<Caller> {
    let Request { app, http, realm, reads, .. } = asked.request;
    let is_owner = |caller: &Caller| {
        let subject = &caller.session.data.subject;
        subject.kind == Kind::User
            && subject.realm == *realm
            && freshness.accepts(&caller.session, returned_after, now(app))
    };
    reads.consistent()?.authenticate(http, Accept::SessionIf(&is_owner))
}
