//! Proofs that a caller holds a key (DPoP, RFC 9449). What they are good for is decided elsewhere.
//!
//! | RFC 9449 | requirement                                                      | implemented in     |
//! |----------|------------------------------------------------------------------|--------------------|
//! | §4.2     | the key is in the header, and is public                          | [`Proof::present`] |
//! | §4.3     | one proof; type, algorithm, method, address, time, token         | `check`            |
//! | §8, §9   | a nonce says that the proof is new; each node knows those of all | `Nonces`           |
//! | §11.1    | a proof is used once in the whole cluster: the log decides (G4)  | [`Proof::present`] |

use crate::{
    error::{Code, Error, Result},
    single_use,
};
use actix_web::{HttpMessage, HttpRequest};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::{AppState, Payer},
    identity::base_url::BaseUrl,
};
use quorate_crypto::{
    jose::{PublicKey, UnverifiedJwt, validity::SKEW},
    keys::{self, KeyError, Ring},
    secrets::{self, HandleKind, hash},
    thumbprint::Thumbprint,
};
use quorate_raft::{DurationMs, RealmPath};
use url::Url;

/// Header with the proof.
const HEADER: &str = "DPoP";

/// Time for which a proof can be used, seconds.
const LIFETIME: u64 = 120;

/// Time after which there is a new nonce, seconds. The one before it still counts.
const NONCE: u64 = 300;

/// The request for which a proof must have been made.
pub trait ProofTarget {
    /// Returns the value that `htm` must have; `None` if it is unknown, so that no proof is valid.
    fn method(&self) -> Option<&str>;

    /// Whether `htu`, which has no query and fragment, is the URL of the request.
    fn has_url(&self, htu: &Url) -> bool;
}

/// A request to an endpoint of this server.
pub(crate) struct OwnRequest<'r> {
    pub app: &'r AppState,
    pub realm: &'r RealmPath,
    pub http: &'r HttpRequest,
}

impl ProofTarget for OwnRequest<'_> {
    fn method(&self) -> Option<&str> {
        Some(self.http.method().as_str())
    }

    fn has_url(&self, htu: &Url) -> bool {
        BaseUrl::leads_to(self.app, self.realm, htu, self.http.uri().path())
    }
}

/// Key that the caller holds. Only a proof makes this value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Proof(Thumbprint);

impl Proof {
    /// Returns the key that was proved earlier in this request.
    pub fn of(http: &HttpRequest) -> Option<Self> {
        http.extensions().get().copied()
    }

    /// Returns the thumbprint of the key.
    pub const fn key(self) -> Thumbprint {
        self.0
    }

    /// Checks the proof of a request; `None` if it has none. `token` is the access token that came with it.
    ///
    /// # Errors
    /// `invalid_dpop_proof`; `use_dpop_nonce` if the proof has an old nonce, or none although `needs_nonce`.
    pub async fn present(
        app: &AppState,
        realm: &RealmPath,
        http: &HttpRequest,
        token: Option<&str>,
        needs_nonce: bool,
        payer: &Payer,
    ) -> Result<Option<Self>> {
        Self::present_for(app, http, &OwnRequest { app, realm, http }, token, needs_nonce, payer).await
    }

    /// Like [`Proof::present`], for a proof in `http` that was made for `target`.
    pub(crate) async fn present_for(
        app: &AppState,
        http: &HttpRequest,
        target: &impl ProofTarget,
        token: Option<&str>,
        needs_nonce: bool,
        payer: &Payer,
    ) -> Result<Option<Self>> {
        let mut headers = http.headers().get_all(HEADER);
        let Some(first) = headers.next() else { return Ok(None) };
        let invalid = |description: &'static str| Error::new(Code::InvalidDpopProof, description);
        if headers.next().is_some() {
            return Err(invalid("There are several proofs."));
        }
        let signed = first.to_str().ok().and_then(UnverifiedJwt::parse);
        let signed = signed.ok_or_else(|| invalid("The proof is no signed JWT."))?;
        let key = check(app, target, token, &signed).map_err(invalid)?;
        let nonce = signed.unverified_claim("nonce");
        if nonce.is_some() || needs_nonce {
            let nonces = Nonces::of(&*app.ring()?, app.views().now().unix_secs())?;
            if !nonce.is_some_and(|nonce| nonces.accept(nonce)) {
                return Err(Error::wants_nonce(nonces.current));
            }
        }
        let id = signed.registered_claims().jti.value().unwrap_or_default();
        let hash = hash(HandleKind::ForeignJwt, &format!("dpop {} {id}", String::from(key.thumbprint)));
        let until = app.views().now() + DurationMs::from_secs(LIFETIME + 2 * SKEW);
        if !single_use::consume(app, http, hash, until, payer).await? {
            return Err(invalid("The proof was used before."));
        }
        http.extensions_mut().insert(Self(key.thumbprint));
        Ok(Some(Self(key.thumbprint)))
    }
}

/// Checks everything but nonce and use. Returns the key, or what is wrong.
fn check(
    app: &AppState,
    target: &impl ProofTarget,
    token: Option<&str>,
    signed: &UnverifiedJwt<'_>,
) -> std::result::Result<PublicKey, &'static str> {
    if signed.header.get("typ").is_none_or(|kind| kind != "dpop+jwt") {
        return Err("The type of the proof must be dpop+jwt.");
    }
    let key = signed.header.get("jwk").and_then(PublicKey::parse);
    let key = key.ok_or("The header of the proof must contain a public key (`jwk`).")?;
    if !signed.is_signed_by(&key) {
        return Err("The signature of the proof is wrong.");
    }
    if target.method().is_none_or(|method| signed.unverified_claim("htm") != Some(method)) {
        return Err("The proof is for another method (`htm`).");
    }
    let htu = signed.unverified_claim("htu").and_then(|url| url.split(['?', '#']).next()?.parse().ok());
    if !htu.is_some_and(|url: Url| target.has_url(&url)) {
        return Err("The proof is for another address (`htu`).");
    }
    let now = app.views().now().unix_secs();
    let claims = signed.registered_claims();
    let is_new = |issued: u64| issued <= now + SKEW && now <= issued + LIFETIME;
    if !claims.iat.seconds().value().is_some_and(is_new) {
        return Err("The proof is too old, or from the future (`iat`).");
    }
    if !claims.jti.value().is_some_and(|id| (1..=256).contains(&id.len())) {
        return Err("The proof must have an id (`jti`).");
    }
    let expected = token.map(|token| URL_SAFE_NO_PAD.encode(secrets::sha256(token.as_bytes())));
    if expected.is_some() && signed.unverified_claim("ath") != expected.as_deref() {
        return Err("The proof is for another access token (`ath`).");
    }
    Ok(key)
}

/// Nonces that count now. All nodes derive the same ones from the cluster's keys and log time.
struct Nonces {
    /// Nonce for new proofs.
    current: String,
    former: String,
}

impl Nonces {
    /// Returns the nonces at a time, in seconds since the epoch.
    fn of(ring: &Ring, now: u64) -> std::result::Result<Self, KeyError> {
        let nonce = |number: u64| -> std::result::Result<String, KeyError> {
            let derived = keys::derive(ring, &format!("dpop nonce {number}"))?;
            Ok(URL_SAFE_NO_PAD.encode(derived.get(..18).unwrap_or_default()))
        };
        let number = now / NONCE;
        Ok(Self { current: nonce(number)?, former: nonce(number.saturating_sub(1))? })
    }

    fn accept(&self, nonce: &str) -> bool {
        [&self.current, &self.former].iter().any(|known| secrets::equal(known.as_bytes(), nonce.as_bytes()))
    }
}
