//! Proofs that a form comes from a page which this server showed to the same browser (RFC 6749 §10.12).
//!
//! | form             | proof                                                               | type         |
//! |------------------|---------------------------------------------------------------------|--------------|
//! | before a session | MAC of a random cookie, which changes when a session begins or ends | [`Browser`]  |
//! | in a session     | JWT with the session and the decision, valid for ten minutes        | [`Decision`] |
//!
//! All keys come from the cluster's key ring, so any node can check the page of another.

use actix_web::{
    HttpRequest,
    cookie::{Cookie, SameSite},
};
use aws_lc_rs::hmac;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::AppState,
    identity::{request_filter::FORM_COOKIE, sessions::cookies},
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
        let exp = app.views().now().secs().saturating_add(PATIENCE);
        let (session, request) = (self.session_name().into(), self.digest().into());
        let proof = Proof { form: self.form.into(), session, request, exp };
        keys::signing_key(&app.ring()?, Algorithm::HS256)?.sign(&proof)
    }

    /// Whether `sent` proves that the decision was made on a page of this server.
    pub fn is_proved(&self, app: &AppState, sent: &str) -> bool {
        let Some(claims) = app.ring().ok().and_then(|ring| keys::verify(&ring, sent)) else { return false };
        let Ok(proof) = Proof::deserialize(&claims) else { return false };
        proof.form == self.form
            && proof.exp > app.views().now().secs()
            && secrets::equal(proof.session.as_bytes(), self.session_name().as_bytes())
            && secrets::equal(proof.request.as_bytes(), self.digest().as_bytes())
    }

    fn session_name(&self) -> String {
        // Hashed twice: the first hash is the session's key in replicated state and must not appear on a page.
        URL_SAFE_NO_PAD.encode(secrets::sha256(&self.session.0))
    }

    fn digest(&self) -> String {
        URL_SAFE_NO_PAD.encode(secrets::sha256(self.about.as_bytes()))
    }
}

/// Length of the value of [`FORM_COOKIE`]: 16 bytes in base64.
const COOKIE_LENGTH: usize = 22;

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
        let known = request.cookie(FORM_COOKIE).filter(|cookie| cookie.value().len() == COOKIE_LENGTH);
        known.map_or_else(Self::renewed, |cookie| Self { cookie: cookie.value().to_owned(), is_new: false })
    }

    /// Gives the browser a new cookie, because a session begins or ends.
    pub fn renewed() -> Self {
        Self { cookie: URL_SAFE_NO_PAD.encode(host::random::<16>()), is_new: true }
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
        Ok(URL_SAFE_NO_PAD.encode(hmac::sign(&key(app)?, self.about(what).as_bytes())))
    }

    /// Whether `sent` proves that this browser got the form from this server.
    pub fn is_proved(&self, app: &AppState, request: &HttpRequest, what: &str, sent: &str) -> bool {
        let site = request.headers().get("Sec-Fetch-Site");
        let verifies = || {
            let (key, sent) = (key(app).ok()?, URL_SAFE_NO_PAD.decode(sent).ok()?);
            hmac::verify(&key, self.about(what).as_bytes(), &sent).ok()
        };
        self.is_known() && site.is_none_or(|site| site == "same-origin") && verifies().is_some()
    }

    fn about(&self, what: &str) -> String {
        format!("{} {what}", self.cookie)
    }
}

fn key(app: &AppState) -> Result<hmac::Key, KeyError> {
    let key = keys::derive(&app.ring()?, "forms 1")?;
    Ok(hmac::Key::new(hmac::HMAC_SHA256, &*key))
}
