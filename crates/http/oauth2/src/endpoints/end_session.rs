//! The logout that a client starts (OpenID Connect RP-Initiated Logout 1.0).
//!
//! | source                 | requirement                                                      | implemented in |
//! |------------------------|------------------------------------------------------------------|----------------|
//! | RP-Initiated Logout §2 | the hint is verified; it may have expired                        | [`Hint`]       |
//! | RP-Initiated Logout §2 | `client_id` must fit the hint                                    | `client_of`    |
//! | RP-Initiated Logout §3 | only registered URIs; checked before anything ends               | `destination`  |
//! | RP-Initiated Logout §2 | the user confirms, unless the hint is from the browser's session | [`handle`]     |
//! | RP-Initiated Logout §4 | an invalid hint leads to no redirect                             | [`handle`]     |
//! | AM                     | a hint without a browser ends its session                        | [`handle`]     |
//! | AM                     | 204 without a redirect; browsers get a page                      | [`handle`]     |

use crate::{
    authorization::{
        allowed_redirects::AllowedRedirects,
        consent,
        redirect::{ResponseMode, Target},
    },
    keycloak,
    oidc::id_token::Hint,
    request::{Endpoint, Request},
};
use actix_web::{
    HttpRequest, HttpResponse,
    http::{StatusCode, header},
};
use quorate_app::identity::{
    base_url::RealmForm,
    caller::Accept,
    sessions::{self, cookies},
};
use quorate_pages::{Frame, csrf::Decision, logout, redirect_page::onward};
use quorate_raft::events::Whose;
use quorate_tokens::{
    error::{Code, Error, Result},
    response,
    settings::{client::Client, provider::Provider},
};

/// Handles a logout request.
///
/// # Errors
/// `bad_request` for an invalid hint without a browser, `redirect_uri_mismatch` for an unregistered URI. Nothing has
/// ended then.
pub async fn handle(request: &Request<'_>) -> Result<HttpResponse> {
    let Request { app, http, realm, params, .. } = request;
    if let Some(token) = params.get("refresh_token").filter(|_| request.form == RealmForm::Keycloak) {
        return Box::pin(keycloak::logout::handle(request, token)).await;
    }

    let (hint, destination) = match params.get("id_token_hint").map(|sent| Hint::read(app, realm, sent)) {
        // After a migration or a replacement of the keys, applications still have such ID tokens.
        Some(None) if wants_page(http) => (None, None),
        Some(None) => return Err(Error::new(Code::BadRequest, "invalid id_token_hint")),
        hint => {
            let hint = hint.flatten();
            let destination = destination(request, client_of(request, hint.as_ref())?)?;
            (hint, destination)
        }
    };

    if let Some(response) = consent::repeat_with_cookie(request, Endpoint::EndSession) {
        return Ok(response);
    }
    let browser = request.reads.consistent().and_then(|state| state.authenticate(http, Accept::PassiveSession));
    let browser = browser.filter(|caller| caller.realm() == realm);
    let hinted = hint.as_ref().and_then(|hint| hint.session);
    let mut is_confirmed = false;
    if let Some(caller) = &browser {
        let about = destination.as_deref().unwrap_or_default();
        let decision = Decision { form: "end_session_csrf", session: &caller.hash, about };
        is_confirmed = params.get("csrf").is_some_and(|proof| decision.is_proved(app, http, proof));
        if !is_confirmed && !hinted.is_some_and(|session| session.is_of(caller)) {
            let proof = decision.sign(app)?;
            let sent = params.iter().filter(|(name, value)| *name != "csrf" && !value.is_empty());
            let fields: Vec<_> = sent.chain([("csrf", proof.as_str())]).collect();
            let action = request.path(Endpoint::EndSession);
            return Ok(logout::confirm(&frame(request), &action, &fields, &caller.present_name(app.views())));
        }
        sessions::end(app, caller).await?;
    }
    if let Some(session) = hinted.filter(|session| !browser.as_ref().is_some_and(|caller| session.is_of(caller))) {
        session.end(app, (realm, hint.map_or(Whose::Realm, |hint| hint.user(app, realm)))).await?;
    }

    let mut response = match &destination {
        // A redirect after a form is held against the policy of its page.
        Some(location) if is_confirmed => onward(&frame(request), location),
        Some(location) => response::redirect(StatusCode::FOUND, location),
        None if wants_page(http) => logout::done(&frame(request), &login(request)),
        None => response::builder(StatusCode::NO_CONTENT).finish(),
    };
    if browser.is_some() {
        for cookie in cookies::withdraw(app, http) {
            // Invalid cookie names are rejected when the configuration is read.
            let _ = response.add_cookie(&cookie);
        }
    }
    Ok(response)
}

/// Whether the caller is a browser that shows pages.
pub fn wants_page(http: &HttpRequest) -> bool {
    let accepted = http.headers().get(header::ACCEPT).and_then(|accept| accept.to_str().ok());
    accepted.is_some_and(|accept| accept.contains("text/html"))
}

fn frame(request: &Request<'_>) -> Frame {
    Frame::of(request.app, &request.realm, request.http, request.params.get("ui_locales"))
}

fn login(request: &Request<'_>) -> String {
    let address = format!("{}/UI/Login", request.app.site().context_path);
    response::with_query(address, [("realm", request.realm.as_str())])
}

/// Returns the client that asks for the logout, if the request names it.
fn client_of<'r>(request: &'r Request<'_>, hint: Option<&'r Hint>) -> Result<Option<&'r str>> {
    match (hint.map(|hint| hint.client.as_str()), request.params.get("client_id")) {
        (Some(hinted), Some(named)) if hinted != named => Err(Error::invalid_request("Invalid parameter: client_id")),
        (hinted, named) => Ok(hinted.or(named)),
    }
}

/// Returns the URL to go to after the logout, if the request names one.
fn destination(request: &Request<'_>, client: Option<&str>) -> Result<Option<String>> {
    let Some(uri) = request.params.get("post_logout_redirect_uri") else { return Ok(None) };
    if !uri.contains(':') {
        return Err(Error::of(Code::RelativeRedirectUri));
    }
    let client = client.and_then(|id| Client::find(request.app, &request.realm, id));
    let provider = &Provider::of(request.app, &request.realm);
    let allowed = client.as_ref().map(|(client, _)| AllowedRedirects { app: request.app, provider, client });
    if !allowed.is_some_and(|allowed| allowed.allows_after_logout(uri)) {
        return Err(Error::of(Code::RedirectUriMismatch));
    }
    let target = Target { uri: uri.to_owned(), sent: true, is_page: true };
    Ok(Some(target.location(ResponseMode::Query, &[("state", request.params.get("state"))])))
}
