//! The reference behind a `request_uri` of this server.
//!
//! It contains the authorization request, encrypted with a key that only this cluster has. So every node can read it,
//! and none has to store it.
//!
//! | source        | requirement                                              | implemented in         |
//! |---------------|----------------------------------------------------------|------------------------|
//! | RFC 9126 §2.2 | the reference expires, and cannot be guessed             | [`Reference::seal`]    |
//! | RFC 9126 §2.2 | it is valid for the client that pushed the request       | [`open`]               |
//! | RFC 9126 §4   | it gets one response, whichever nodes it is sent to (G4) | [`Reference::consume`] |

use crate::params::Params;
use actix_web::HttpRequest;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::app::{AppState, Payer};
use quorate_base::host;
use quorate_crypto::{
    keys::aead,
    secrets::{self, HandleKind},
};
use quorate_raft::{DurationMs, RealmPath, Timestamp};
use quorate_tokens::{
    error::{Code, Error, Result},
    single_use,
};
use serde::{Deserialize, Serialize};
use std::borrow::Cow;

/// Start of every `request_uri` of this server (RFC 9126 §2.2).
pub(crate) const PREFIX: &str = "urn:ietf:params:oauth:request_uri:";

/// Label of the key that encrypts requests.
const LABEL: &str = "authorization requests";

/// Time for login and consent, from the end of the lifetime that the client was told.
const PATIENCE: DurationMs = DurationMs::from_secs(1200);

/// Longest `request_uri`, bytes. Proxies usually accept request lines of 8 KiB.
const MAX_BYTES: usize = 7 << 10;

/// Parameters, as they are encrypted.
pub(crate) type Pairs<'s> = Vec<(Cow<'s, str>, Cow<'s, str>)>;

/// Properties of a request that stay the same while the user logs in and consents.
#[derive(Debug)]
pub struct Reference {
    /// Id under which the log records the response; `None` if there may be several.
    once: Option<String>,
    /// Time after which the request can no longer be answered.
    pub(super) end: Timestamp,
    is_signed: bool,
    object: Option<ObjectId>,
}

/// Digest of a request object's `jti`, and the time until which it could be presented.
pub type ObjectId = (String, Timestamp);

impl Reference {
    /// Creates the reference to a pushed request, which the client may have signed. It gets one response.
    pub fn pushed(app: &AppState, lifetime: DurationMs, is_signed: bool) -> Self {
        let once = URL_SAFE_NO_PAD.encode(host::random::<16>());
        Self { once: Some(once), end: app.views().now() + lifetime + PATIENCE, is_signed, object: None }
    }

    /// Creates the reference to a request that came with the browser, signed by the client. It may get several
    /// responses, as the signed request itself.
    pub fn signed(app: &AppState) -> Self {
        Self { once: None, end: app.views().now() + PATIENCE, is_signed: true, object: None }
    }

    /// Adds the id of the request object, if it has one.
    #[must_use]
    pub fn of_object(self, object: Option<ObjectId>) -> Self {
        Self { object, ..self }
    }

    /// Records that the request is granted. Returns false if its request object has a `jti` that was granted before.
    ///
    /// # Errors
    /// Without a decision.
    pub async fn consume_object(&self, app: &AppState, http: &HttpRequest) -> Result<bool> {
        let Some((id, until)) = &self.object else { return Ok(true) };
        let hash = secrets::hash(HandleKind::PushedRequest, id);
        Ok(single_use::consume(app, http, hash, (*until).max(self.end) + PATIENCE, &browser(app, http)).await?)
    }

    /// Whether the client has signed the request.
    pub fn is_signed(&self) -> bool {
        self.is_signed
    }

    /// Whether the client has pushed the request.
    pub fn is_pushed(&self) -> bool {
        self.once.is_some()
    }

    /// Returns the `request_uri` for `params`, which the client's browser may present until `until`.
    ///
    /// # Errors
    /// 413 if the request is too long; `server_error` if this node has no usable keys.
    pub fn seal<'p>(
        &self,
        app: &AppState,
        realm: &RealmPath,
        client: &str,
        until: Timestamp,
        params: impl Iterator<Item = (&'p str, &'p str)>,
    ) -> Result<String> {
        let sealed = EncryptedRequest {
            realm: realm.as_str().into(),
            client: client.into(),
            once: self.once.as_deref().map(Cow::Borrowed),
            signed: self.is_signed,
            object: self.object.clone(),
            until,
            end: self.end,
            params: params.map(|(name, value)| (name.into(), value.into())).collect(),
        };
        let content = serde_json::to_vec(&sealed).unwrap_or_default();
        let uri = format!("{PREFIX}{}", aead::encrypt(&app.ring()?, LABEL, &content)?);
        if uri.len() > MAX_BYTES { Err(Error::too_large()) } else { Ok(uri) }
    }

    /// Records in the log that the request gets its response.
    ///
    /// # Errors
    /// `invalid_request_uri` if it has got one before, on whatever node; 503 without a decision.
    pub async fn consume(&self, app: &AppState, http: &HttpRequest) -> Result<()> {
        let Some(once) = self.once.as_deref() else { return Ok(()) };
        let hash = secrets::hash(HandleKind::PushedRequest, once);
        match single_use::consume(app, http, hash, self.end, &browser(app, http)).await? {
            true => Ok(()),
            false => Err(Error::new(Code::InvalidRequestUri, "The request_uri was used before, or has expired.")),
        }
    }
}

/// Returns who pays for the record of a response. A browser also gets one, an error, without signing in.
fn browser(app: &AppState, http: &HttpRequest) -> Payer {
    Payer::anonymous(quorate_app::identity::origin::address(app, http))
}

/// Content of a `request_uri`.
#[derive(Serialize, Deserialize)]
struct EncryptedRequest<'s> {
    realm: Cow<'s, str>,
    client: Cow<'s, str>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    once: Option<Cow<'s, str>>,
    /// Whether the client has signed the request.
    #[serde(default)]
    signed: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    object: Option<ObjectId>,
    /// Time until which the browser may present it.
    until: Timestamp,
    end: Timestamp,
    params: Pairs<'s>,
}

impl EncryptedRequest<'_> {
    /// Decrypts a reference; `None` unless it is valid now, for this client of this realm.
    fn open(app: &AppState, realm: &RealmPath, client: &str, uri: &str) -> Option<Self> {
        let content = aead::decrypt(&app.ring().ok()?, LABEL, uri.strip_prefix(PREFIX)?)?;
        let sealed: Self = serde_json::from_slice(&content).ok()?;
        (sealed.realm == realm.as_str() && sealed.client == client && app.views().now() < sealed.until)
            .then_some(sealed)
    }
}

/// Returns the parameters behind a `request_uri` of this server, and its reference. `None` if it is another address, or
/// if it is not valid for this client of this realm.
pub fn open(
    app: &AppState,
    realm: &RealmPath,
    client: &str,
    request_uri: &str,
) -> Option<(Params<'static>, Reference)> {
    let EncryptedRequest { once, end, signed: is_signed, params, object, .. } =
        EncryptedRequest::open(app, realm, client, request_uri)?;
    let reference = Reference { once: once.map(Cow::into_owned), end, is_signed, object };
    Some((Params::of(params), reference))
}
