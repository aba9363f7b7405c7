//! Redirects users to the login page, and recognizes their return.
//!
//! | rule                                                              | implemented in     |
//! |-------------------------------------------------------------------|--------------------|
//! | `{deployment}/UI/Login` with `realm`, `locale`, `service`, `goto` | [`redirect`]       |
//! | another login page, if the provider names one                     | [`login_template`] |
//! | `goto` lacks `prompt=login`, to avoid a redirect loop             | [`redirect`]       |
//! | on return, the session must be newer than the request             | [`Marker`]         |
//! | a login that stays too old is tried twice, and no more            | [`Marker`]         |
//! | `login_hint` reaches the login page in a cookie                   | `remember_hint`    |
//!
//! The marker is a signed JWT, so no node has to remember the request. It contains the log time of the login request. A
//! session counts if it was created after that in log time, which does not depend on any node's clock (G6).

use super::{
    login_template,
    own_parameters::{self, MARKER},
    request_uri,
    requirements::Requirements,
};
use crate::request::{Endpoint, Request};
use actix_web::{HttpResponse, cookie::Cookie, http::StatusCode};
use quorate_app::{
    app::AppState,
    identity::{caller::Caller, mfa, sessions::cookies},
};
use quorate_base::text::percent;
use quorate_crypto::keys::{self, Algorithm};
use quorate_raft::Timestamp;
use quorate_tokens::{
    error::{Code, Error, Result},
    response,
    settings::provider::Provider,
};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;

const TOKEN_NAME: &str = "authorize_login";
/// Longest time that a login may take, seconds.
const PATIENCE: u64 = 600;

/// Requires a session that was created after `after`.
#[derive(Debug, Serialize, Deserialize)]
pub struct Marker<'m> {
    #[serde(rename = "tokenName")]
    token_name: Cow<'m, str>,
    /// Log time, milliseconds since the epoch.
    after: u64,
    exp: u64,
    /// Whether a login from before `after` can be enough, such as one at a provider within `max_age`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    allows_earlier_login: bool,
    /// Whether the user has been at the login page for this request before.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_repeated: bool,
}

impl Marker<'_> {
    /// Returns the marker for a login with these requirements.
    ///
    /// # Errors
    /// `server_error` if it cannot be signed.
    pub fn sign(request: &Request<'_>, requirements: &Requirements) -> Result<String> {
        let views = request.app.views();
        let marker = Marker {
            token_name: TOKEN_NAME.into(),
            after: views.log_time().0,
            exp: views.now().secs().saturating_add(PATIENCE),
            allows_earlier_login: requirements.max_age != Some(0),
            is_repeated: Self::read(request).is_some(),
        };

        let ring = request.app.ring()?;
        Ok(keys::signing_key(&ring, Algorithm::HS256)?.sign(&marker)?)
    }

    /// Returns the marker, if this request is the return from the login page.
    pub fn read(request: &Request<'_>) -> Option<Self> {
        Self::open(request.app, request.params.get(MARKER)?)
    }

    /// Verifies a marker.
    pub fn open(app: &AppState, jws: &str) -> Option<Self> {
        let claims = keys::verify(&app.ring().ok()?, jws)?;
        let marker = Self::deserialize(&claims).ok()?;
        (marker.token_name == TOKEN_NAME && marker.exp > app.views().now().secs()).then_some(marker)
    }

    /// Returns the log time of the redirect to the login page.
    pub const fn after(&self) -> Timestamp {
        Timestamp(self.after)
    }

    /// Whether the login itself, and not only its session, must be later than the redirect.
    pub const fn needs_new_login(&self) -> bool {
        !self.allows_earlier_login
    }

    /// Whether the session was created after the redirect.
    pub fn precedes(&self, caller: &Caller) -> bool {
        caller.session.created > self.after()
    }

    /// Whether the user has signed in a second time. If that was not enough either, a further redirect could loop: a
    /// provider may answer from its own session without showing a page.
    pub fn is_exhausted(&self, caller: &Caller) -> bool {
        self.is_repeated && self.precedes(caller)
    }
}

/// Redirects the browser to the login page, which then sends it back to this request.
///
/// # Errors
/// `server_error` if the marker cannot be signed, or if the provider's template for the URL is wrong.
pub fn redirect(request: &Request<'_>, provider: &Provider, requirements: &Requirements) -> Result<HttpResponse> {
    let without_login = |prompt: &str| {
        prompt
            .split(' ')
            .filter(|word| !["login", "select_account"].iter().any(|done| word.eq_ignore_ascii_case(done)))
            .collect::<Vec<_>>()
            .join(" ")
    };
    // Consent decisions and markers are valid for one round trip only. The realm is in the path.
    let asked = request.params.iter().filter(|(name, _)| own_parameters::is_from_client(name));
    let asked = asked.map(|(name, value)| match name {
        "prompt" => (Cow::Borrowed(name), Cow::Owned(without_login(value))),
        _ => (name.into(), value.into()),
    });
    let mut repeated: Vec<_> = asked.filter(|(_, value)| !value.is_empty()).collect();
    // An existing session is not enough: either it is too old, or it was started by another journey. The login page sees
    // the marker, too, and then ignores that session.
    if requirements.need_new_session() {
        repeated.push((MARKER.into(), Marker::sign(request, requirements)?.into()));
    }
    let repeated = request_uri::repeated(request, repeated)?;
    let repeated = repeated.iter().map(|(name, value)| (&**name, &**value));
    let goto = response::with_query(request.url(Endpoint::Authorize), repeated);
    let sent = |name: &str| request.params.get(name);
    let locale = sent("ui_locales").or_else(|| sent("locale"));
    let journey = match requirements.journey.as_deref() {
        Some(journey) => Some(("service", journey)),
        None => ["module", "service"].into_iter().find_map(|name| Some((name, sent(name)?))),
    };
    let location = match &provider.openid.login_url {
        None => {
            let proofs: Vec<_> = requirements.proof_parameters().collect();
            let proofs = proofs.iter().map(|(name, value)| (*name, &**value));
            let chosen = locale.map(|locale| ("locale", locale)).into_iter().chain(journey).chain(proofs);
            let all = [("realm", request.realm.as_str())].into_iter().chain(chosen).chain([("goto", &*goto)]);
            response::with_query(format!("{}/UI/Login", request.base_url().deployment()), all)
        }
        Some(template) => {
            let chosen = |kind: &str| journey.filter(|(name, _)| *name == kind).map(|(_, value)| value);
            let max_age = requirements.max_age.map(|seconds| seconds.to_string());
            let variables = [
                ("goto", Some(&*goto)),
                ("gotoUrl", Some(&*goto)),
                ("acrValues", requirements.need_second_factor().then_some(mfa::CLASS).or_else(|| sent("acr_values"))),
                ("realm", Some(request.realm.as_str())),
                ("module", chosen("module")),
                ("service", chosen("service")),
                ("locale", locale),
                ("maxAge", max_age.as_deref()),
            ];
            let failed = || Error::new(Code::ServerError, "Failed to template custom login url");
            login_template::render(template, &variables).ok_or_else(failed)?
        }
    };
    if location.len() > MAX_LOCATION_BYTES {
        return Err(Error::of(Code::InvalidRequest));
    }
    let mut response = response::redirect(StatusCode::FOUND, &location);
    remember_hint(request, &mut response);
    Ok(response)
}

/// Cookie with the name that the user will probably log in with.
const HINT: &str = "oidcLoginHint";
/// Longest `login_hint`, bytes.
const MAX_HINT_BYTES: usize = 255;

/// Hands `login_hint` to the login page.
fn remember_hint(request: &Request<'_>, response: &mut HttpResponse) {
    let Some(hint) = request.params.get("login_hint").filter(|hint| hint.len() <= MAX_HINT_BYTES) else { return };
    let mut value = String::new();
    percent::encode_into(&mut value, hint);
    // The value consists of characters that are legal in a cookie.
    let _ = response.add_cookie(&cookie(request, value));
}

/// Deletes the cookie with the hint after the login.
pub fn forget_hint(request: &Request<'_>, response: &mut HttpResponse) {
    if cookies::values(request.http, HINT).next().is_some() {
        let mut gone = cookie(request, String::new());
        gone.make_removal();
        let _ = response.add_cookie(&gone);
    }
}

fn cookie(request: &Request<'_>, value: String) -> Cookie<'static> {
    let secure = cookies::is_secure(request.app, request.http);
    Cookie::build(HINT, value).path("/").http_only(true).secure(secure).finish()
}

/// Longest `Location` header, bytes: a size that browsers and proxies accept.
const MAX_LOCATION_BYTES: usize = 16 << 10;
