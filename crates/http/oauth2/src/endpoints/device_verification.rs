//! The page at which a person connects a device (RFC 8628 §3.3): sign in, enter the code, see who asks for what, decide.
//!
//! | source      | requirement                                                   | implemented in |
//! |-------------|---------------------------------------------------------------|----------------|
//! | 8628 §3.3   | the person signs in, and sees client and code before deciding | [`handle`]     |
//! | 8628 §5.1   | wrong codes are counted, too many block further ones          | `find`         |
//! | 8628 §5.4   | a link with the code never connects a device by itself        | [`handle`]     |
//! | 6749 §10.12 | the decision comes from a page of this server                 | `is_authentic` |
//! | AM          | callers that hold the SSO token may decide without a page     | `is_authentic` |

use crate::{
    administration::user_grants,
    apis::issuance::{AccessRequest, Narrowed},
    authorization::{
        consent,
        device_request::{self, DeviceParameters},
        login::Marker,
        own_parameters::MARKER,
        requirements::{Requirements, is_login_after},
    },
    oidc::logout_token,
    request::{Endpoint, Request},
    scope::scope_policy,
    tokens::new_authorization::without_redirect,
};
use actix_web::{
    HttpResponse,
    http::{Method, StatusCode},
};
use quorate_app::{
    app::{AppState, consistent::Consistent, settling},
    identity::{
        caller::{Accept, Caller},
        login::Login,
        mfa, origin,
    },
    request::accepted_locales,
    state::layers::{Layers, PROVIDER},
};
use quorate_authn::attempts::{self, Attempt, AttemptError};
use quorate_crypto::secrets::{self, HandleKind};
use quorate_pages::{
    Frame, csrf,
    device::{self as page, Problem, Waiting},
    redirect_page::onward,
};
use quorate_policy::api::LoginRequirement;
use quorate_raft::{
    DocumentKey, Kind, OwnerId, TokenHash,
    grant_sets::{
        Authorization,
        devices::{Decision, StoredDevice},
    },
};
use quorate_tokens::{
    basis::{Approval, Basis},
    details::Details,
    error::{Code, Error, Result},
    exchanged::Exchanged,
    response,
    settings::{
        client::Client,
        config::{global::GlobalConfig, provider::DeviceConfig},
        provider::Provider,
    },
    token_subject::TokenSubject,
};
use std::sync::Arc;

/// Shows the next page, or records the decision.
///
/// # Errors
/// Errors to show on a page.
pub async fn handle(request: &Request<'_>) -> Result<HttpResponse> {
    let (app, params) = (request.app, request.params);
    let accept = Accept::SessionIf(&|caller| is_owner(request, caller));
    let authenticated = |state| Some((state, Consistent::authenticate(state, request.http, accept)?));
    let Some((state, caller)) = request.reads.consistent().and_then(authenticated) else {
        if params.get("user_code").is_none() && asks_for_code_first(request) {
            return Ok(page::enter(&consent::frame(request), &request.path(Endpoint::DeviceUser), "", None));
        }
        return login(request, &Requirements::default());
    };
    let token = state.presented_token(request.http);
    let provider = Provider::of(app, &request.realm);
    let locale = params.get("ui_locales").or_else(|| params.get("locale"));
    let frame = Frame::of(app, &request.realm, request.http, locale);
    let action = request.path(Endpoint::DeviceUser);
    let Some(typed) = params.get("user_code") else {
        return Ok(page::enter(&frame, &action, "", None));
    };
    let code = provider.device.normalize(typed);
    let (hash, device) = match find(state, request, &caller, &code).await {
        Ok(Some(found)) => found,
        Ok(None) => return Ok(page::enter(&frame, &action, typed, Some(Problem::Unknown))),
        Err(AttemptError::Paused(pause)) => {
            let minutes = pause.0.div_ceil(60_000).max(1);
            return Ok(page::enter(&frame, &action, "", Some(Problem::Paused(minutes))));
        }
        Err(AttemptError::Unavailable(unavailable)) => return Err(unavailable.into()),
    };
    let client_id = device.request.client.as_str();
    let client = Client::find(app, &request.realm, client_id);
    let Some((client, _)) = client.filter(|(_, generation)| *generation == device.request.client_generation) else {
        settling::login::note_rejection();
        return Ok(page::enter(&frame, &action, typed, Some(Problem::Unknown)));
    };
    let Some(mut wishes) = DeviceParameters::of(&device.request) else {
        return Ok(page::enter(&frame, &action, typed, Some(Problem::Unknown)));
    };
    user_grants::require_login(&mut wishes.requirements, &wishes.scope, is_headless(request, token.as_deref()));

    let is_fresh = is_login_after(&caller, device.opened);
    let is_exhausted = Marker::read(request).is_some_and(|marker| marker.is_exhausted(&caller));
    if is_exhausted {
        wishes.requirements.check_last_attempt(app, &caller, is_fresh)?;
    }
    if !wishes.requirements.are_met(app, &caller, is_fresh) {
        return login(request, &wishes.requirements);
    }
    let address = origin::address(app, request.http);
    let asker = scope_policy::PolicySubject::Owner(&caller, address);
    let settings = provider.settings(&client);
    let (named, subject) = ((client_id, &*client), TokenSubject::User(caller.name(), Login::of(&caller, address)));
    let access = AccessRequest { request, client: named, subject };
    // A session from after the request may lack the factor only because the login page did not know the device yet.
    let is_due = |wanted: &LoginRequirement| {
        !(is_fresh || is_exhausted) || (wanted.mfa && !mfa::is_multi_factor(&caller.session.data))
    };
    if let Some(wanted) = access.needed_login(&wishes.scope).filter(is_due) {
        return login(request, &wishes.requirements.with_step_up(wanted));
    }
    let Narrowed { scope, denial } = access.approved(wishes.scope.clone()).await?;
    let verdict = scope_policy::decide_scope(app, request.http, &request.realm, named, &settings, scope, asker).await?;

    let proof = csrf::Decision { form: "device", session: &caller.hash, about: &code };
    // A GET changes nothing, whatever it contains.
    let decision = params.get("decision").filter(|_| request.http.method() == Method::POST);
    let is_authentic = is_authentic(request, token.as_deref(), &proof);
    let has_expired = !is_authentic && params.get("csrf").is_some_and(|sent| proof.was_shown(app, request.http, sent));
    let shown = consent::api_scopes(&verdict.to_ask());
    let has_changed = params.get("csrf").is_some_and(|sent| proof.showed_other(app, sent, &shown));
    let decision = decision.map(|decision| decision.eq_ignore_ascii_case("allow"));
    let Some(allows) = decision.filter(|allows| !(has_expired || (*allows && has_changed))) else {
        let csrf = proof.sign_showing(app, &shown)?;
        let locales = accepted_locales(request.http.headers(), locale);
        let scopes = consent::descriptions(app, &request.realm, &client, &provider, &locales, &verdict.to_ask());
        let marker = params.get(MARKER).map(|marker| (MARKER, marker));
        let ask = Waiting {
            action: &action,
            fields: [("user_code", &*code), ("csrf", &*csrf)].into_iter().chain(marker).collect(),
            client: client.name(&locales, client_id),
            is_unknown: consent::is_unverified(app, &request.realm, &client, &verdict.to_ask()),
            code: &code,
            owner: &consent::owner_name(app, &provider, &caller),
            scopes: &scopes,
        };
        return Ok(page::confirm(&frame, &ask));
    };
    if !is_authentic {
        return Err(Error::of(Code::BadRequest));
    }
    let scope = verdict.with_owner();
    let basis =
        Basis::new(app, &request.realm, (&client, &settings), Approval::Consent, Login::of(&caller, address), &scope)
            .with_denial(denial.as_ref());
    let exchanged = Exchanged::addressed(wishes.resources.clone()).map(Box::new);
    let details =
        Details { basis, exchanged, ..user_grants::details(app, &provider, &client, &caller, &scope) }.to_text()?;
    if allows && scope.iter().any(|scope| **scope == *"openid") {
        logout_token::remember(app, &caller, client_id, client.openid.backchannel.as_ref(), &wishes.issuer).await?;
    }
    let authorization = allows.then(|| authorize(app, &caller, &device, wishes, scope, details));
    if !device_request::decide(app, hash, &device, authorization).await? {
        return Ok(page::enter(&frame, &action, typed, Some(Problem::Unknown)));
    }
    match &provider.device.completion_url {
        Some(url) if allows => Ok(onward(&frame, url)),
        _ => Ok(page::done(&frame, allows)),
    }
}

/// Whether people enter the code before they sign in. It is looked up only afterwards, so strangers cannot try codes.
fn asks_for_code_first(request: &Request<'_>) -> bool {
    let settings = Layers::of(request.app.views(), &request.realm, PROVIDER);
    let own = settings.get(&DeviceConfig::realm_allow_unauthorised_access_to_user_code_form());
    own.unwrap_or_else(|| settings.get(&GlobalConfig::allow_unauthorised_access_to_user_code_form()))
}

fn is_owner(request: &Request<'_>, caller: &Caller) -> bool {
    let subject = &caller.session.data.subject;
    subject.kind == Kind::User && subject.realm == request.realm
}

/// Returns the device that waits with this code. Wrong codes are counted for the user and the address.
async fn find(
    state: Consistent<'_>,
    request: &Request<'_>,
    caller: &Caller,
    code: &str,
) -> std::result::Result<Option<(TokenHash, Arc<StoredDevice>)>, AttemptError> {
    let app = request.app;
    let found = app.views().devices.of_user_code(&secrets::hash(HandleKind::UserCode, code));
    let found = found.filter(|(_, device)| {
        let is_pending = device.decision == Decision::Pending && device.expires > app.views().now();
        is_pending && device.request.realm == request.realm
    });
    let subject = &caller.session.data.subject;
    let account = DocumentKey::new(&subject.realm, subject.kind, &format!("{}\ndevice code", subject.id));
    let attempt = Attempt::new(account, origin::address(app, request.http));
    if let Some(pause) = attempts::blocked(&state, &attempt) {
        return Err(AttemptError::Paused(pause));
    }
    // Anybody can get a right code, so only time lowers the count.
    if found.is_none() {
        attempts::failed(app, &attempt).await?;
    }
    Ok(found)
}

/// Whether the decision comes from the page that this server showed in this session for this code, or from a caller that
/// holds the SSO token.
fn is_authentic(request: &Request<'_>, token: Option<&str>, proof: &csrf::Decision<'_>) -> bool {
    let Some(sent) = request.params.get("csrf").filter(|_| token.is_some()) else { return false };
    is_headless(request, token) || proof.is_proved(request.app, request.http, sent)
}

/// Whether the request comes from a caller that holds the SSO token.
fn is_headless(request: &Request<'_>, token: Option<&str>) -> bool {
    request.params.get("csrf").zip(token).is_some_and(|(sent, token)| secrets::equal(sent.as_bytes(), token.as_bytes()))
}

fn authorize(
    app: &AppState,
    caller: &Caller,
    device: &StoredDevice,
    wishes: DeviceParameters,
    scope: Vec<Arc<str>>,
    details: Option<Arc<str>>,
) -> Authorization {
    let challenge = wishes.challenge();
    let request = &device.request;
    Authorization {
        challenge,
        nonce: wishes.nonce.map(Into::into),
        acr: wishes.requirements.acr.map(Into::into),
        details,
        ..without_redirect(
            app,
            &request.realm,
            wishes.issuer,
            (request.client.clone(), request.client_generation),
            (OwnerId::from(caller.name()), caller.session.data.generation),
            scope,
            (caller.session.data.auth_level, mfa::auth_time(&caller.session).unix_secs()),
        )
    }
}

/// Redirects to the login page, which leads back here with the same code.
fn login(request: &Request<'_>, requirements: &Requirements) -> Result<HttpResponse> {
    let code = request.params.get("user_code").map(|code| ("user_code", code));
    let marker = requirements.limit_age().then(|| Marker::sign(request, requirements)).transpose()?;
    let repeated = code.into_iter().chain(marker.as_deref().map(|marker| (MARKER, marker)));
    let goto = response::with_query(request.url(Endpoint::DeviceUser), repeated);

    let required = requirements.login_parameters();
    let required = required.iter().map(|(name, value)| (*name, &**value));
    let parameters = [("realm", request.realm.as_str()), ("goto", &goto)].into_iter().chain(required);
    let location = response::with_query(format!("{}/UI/Login", request.base_url().deployment()), parameters);
    Ok(response::redirect(StatusCode::FOUND, &location))
}
