//! Proofs that a form comes from a page which this server showed to the same browser (RFC 6749 §10.12).
//!
//! | form             | proof                                                               | type         |
//! |------------------|---------------------------------------------------------------------|--------------|
//! | before a session | MAC of a random cookie, which changes when a session begins or ends | [`Browser`]  |
//! | in a session     | JWT with the session and the decision, valid for ten minutes        | [`Decision`] |
//!
//! The browser must also say that the form comes from this origin. All keys come from
//! the cluster's key ring, so any node can check the page of another.

use actix_web::{
    HttpRequest,
    cookie::{Cookie, SameSite},
    http::{Method, header},
};
use aws_lc_rs::hmac;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::AppState,
    identity::{base_url::BaseUrl, caller, origin::outside, request_filter::FORM_COOKIE, sessions::cookies},
};
use quorate_base::host;
use quorate_crypto::{
    keys::{self, Algorithm, KeyError},
    secrets,
};
use quorate_raft::TokenHash;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;

/// Lifetime of a page that asks for a decision, seconds.
pub const PATIENCE: u64 = 600;

#[derive(Debug, Serialize, Deserialize)]
struct Proof<'p> {
    /// Kind of the form.
    #[serde(rename = "tokenName")]
    form: Cow<'p, str>,
    session: Cow<'p, str>,
    request: Cow<'p, str>,
    /// Digest of what the page showed, if that can change while the request stays the same.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    shown: Option<String>,
    exp: u64,
}

/// A decision that a page asks for: the form, the session of whoever decides, and what is decided.
#[derive(Clone, Copy)]
pub struct Decision<'d> {
    /// Kind of the form, a constant of its endpoint.
    pub form: &'static str,
    /// Session, as in [`CallerData::hash`](quorate_app::identity::caller::CallerData::hash).
    pub session: &'d TokenHash,
    /// Everything that the decision depends on: a change makes the proof worthless.
    pub about: &'d str,
}

impl Decision<'_> {
    /// Returns the proof for the hidden field `csrf`. It is valid for ten minutes.
    ///
    /// # Errors
    /// [`KeyError`] if this node cannot sign.
    pub fn sign(&self, app: &AppState) -> Result<String, KeyError> {
        self.sign_with(app, None)
    }

    /// Like [`sign`](Self::sign), for a page whose content `shown` depends on the realm's state.
    ///
    /// # Errors
    /// As [`sign`](Self::sign).
    pub fn sign_showing(&self, app: &AppState, shown: &str) -> Result<String, KeyError> {
        self.sign_with(app, Some(digest(shown)))
    }

    /// Whether `sent` comes from a page that showed something else than `shown`. The user then gets a fresh one.
    pub fn showed_other(&self, app: &AppState, sent: &str, shown: &str) -> bool {
        self.read(app, sent).and_then(|proof| proof.shown).is_some_and(|signed| signed != digest(shown))
    }

    fn sign_with(&self, app: &AppState, shown: Option<String>) -> Result<String, KeyError> {
        let exp = app.views().now().secs().saturating_add(PATIENCE);
        let (session, request) = (self.session_name().into(), digest(self.about).into());
        let proof = Proof { form: self.form.into(), session, request, shown, exp };
        keys::signing_key(&app.ring()?, Algorithm::HS256)?.sign(&proof)
    }

    /// Whether `sent` proves that the decision was made on a page of this server.
    pub fn is_proved(&self, app: &AppState, request: &HttpRequest, sent: &str) -> bool {
        is_same_origin(app, request) && self.is_proved_from_anywhere(app, sent)
    }

    /// Like [`is_proved`](Self::is_proved), for a proof that another site was given to return.
    pub fn is_proved_from_anywhere(&self, app: &AppState, sent: &str) -> bool {
        self.read(app, sent).is_some_and(|proof| {
            proof.exp > app.views().now().secs()
                && secrets::equal(proof.session.as_bytes(), self.session_name().as_bytes())
        })
    }

    /// Whether this server has shown this form, at whatever time and in whatever session. If it is not proved, it has
    /// expired, and the user gets a fresh one.
    pub fn was_shown(&self, app: &AppState, request: &HttpRequest, sent: &str) -> bool {
        is_same_origin(app, request) && self.read(app, sent).is_some()
    }

    fn read(&self, app: &AppState, sent: &str) -> Option<Proof<'static>> {
        let proof = Proof::deserialize(keys::verify(&app.ring().ok()?, sent)?).ok()?;
        (proof.form == self.form && secrets::equal(proof.request.as_bytes(), digest(self.about).as_bytes()))
            .then_some(proof)
    }

    fn session_name(&self) -> String {
        // Hashed twice: the first hash is the session's key in replicated state and must not appear on a page.
        URL_SAFE_NO_PAD.encode(secrets::sha256(&self.session.0))
    }
}

fn digest(text: &str) -> String {
    URL_SAFE_NO_PAD.encode(secrets::sha256(text.as_bytes()))
}

/// Whether nothing in a request says that it comes from a page of another origin.
fn is_same_origin(app: &AppState, request: &HttpRequest) -> bool {
    let text = |name: &str| request.headers().get(name).map(|value| value.to_str().unwrap_or_default());
    match (text("Sec-Fetch-Site"), text("Origin")) {
        (Some(site), _) => site == "same-origin",
        // Browsers send only `Origin` without TLS. Reverse proxies often drop the port from the host.
        (None, Some(origin)) => {
            origin == BaseUrl::of(app).origin()
                || url::Url::parse(origin).is_ok_and(|url| {
                    let port = text("Host").and_then(|host| host.rsplit_once(':')?.1.parse::<u16>().ok());
                    url.host_str().map(|host| host.trim_matches(['[', ']'])) == Some(&outside::host(app, request))
                        && port.is_none_or(|port| url.port().is_none_or(|own| own == port))
                })
        }
        (None, None) => true,
    }
}

/// Whether a browser has posted another site's form without the session cookie. That does not prove that it has no
/// session: it sends cookies with `SameSite=Lax` to other sites only with GET.
pub fn may_have_withheld_cookie(app: &AppState, request: &HttpRequest) -> bool {
    let headers = request.headers();
    let wants_page = || headers.get(header::ACCEPT).is_some_and(|accept| accept.as_bytes().starts_with(b"text/html"));
    request.method() == Method::POST
        && headers.get("Sec-Fetch-Mode").map_or_else(wants_page, |mode| mode == "navigate")
        && !is_same_origin(app, request)
        && !caller::has_token(app, request)
}

/// Returns a value of [`FORM_COOKIE`]. Its checksum tells it from other applications' cookies of that name.
fn cookie_value(random: &[u8; 12]) -> String {
    URL_SAFE_NO_PAD.encode([random, &secrets::sha256(random)[..4]].concat())
}

fn is_own_cookie(value: &str) -> bool {
    URL_SAFE_NO_PAD
        .decode(value)
        .is_ok_and(|bytes| bytes.first_chunk().is_some_and(|random| cookie_value(random) == value))
}

/// A browser without a session. An old form is worth nothing after somebody has signed in or out, because the browser has
/// another cookie by then: nobody can send the password of whoever used it before.
pub struct Browser {
    cookie: String,
    /// Whether the browser has yet to get the cookie.
    is_new: bool,
}

impl Browser {
    /// Recognizes the browser by its cookie, or gives it a new one.
    pub fn of(request: &HttpRequest) -> Self {
        let known = cookies::values(request, FORM_COOKIE).find(|value| is_own_cookie(value));
        known.map_or_else(Self::renewed, |cookie| Self { cookie, is_new: false })
    }

    /// Gives the browser a new cookie, because a session begins or ends.
    pub fn renewed() -> Self {
        Self { cookie: cookie_value(&host::random()), is_new: true }
    }

    /// Whether the browser has sent the cookie.
    pub const fn is_known(&self) -> bool {
        !self.is_new
    }

    /// Returns the cookie to set, if it is new.
    pub fn cookie(&self, app: &AppState, request: &HttpRequest) -> Option<Cookie<'static>> {
        let cookie =
            || Cookie::build(FORM_COOKIE, self.cookie.clone()).path("/").http_only(true).same_site(SameSite::Lax);
        self.is_new.then(|| cookie().secure(cookies::is_secure(app, request)).finish())
    }

    /// Returns the proof for forms about `what`.
    ///
    /// # Errors
    /// [`KeyError`] if this node has no usable keys.
    pub fn sign(&self, app: &AppState, what: &str) -> Result<String, KeyError> {
        Ok(URL_SAFE_NO_PAD.encode(hmac::sign(&key(app)?, Self::about(&self.cookie, what).as_bytes())))
    }

    /// Whether `sent` proves that this browser got the form from this server.
    pub fn is_proved(app: &AppState, request: &HttpRequest, what: &str, sent: &str) -> bool {
        let (Ok(key), Ok(sent)) = (key(app), URL_SAFE_NO_PAD.decode(sent)) else { return false };
        let verifies = |cookie: String| hmac::verify(&key, Self::about(&cookie, what).as_bytes(), &sent).is_ok();
        is_same_origin(app, request) && cookies::values(request, FORM_COOKIE).any(verifies)
    }

    fn about(cookie: &str, what: &str) -> String {
        format!("{cookie} {what}")
    }
}

fn key(app: &AppState) -> Result<hmac::Key, KeyError> {
    let key = keys::derive(&app.ring()?, "forms 1")?;
    Ok(hmac::Key::new(hmac::HMAC_SHA256, &*key))
}
