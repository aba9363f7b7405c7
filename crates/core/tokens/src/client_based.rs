//! Client-based access tokens: signed JWTs, compressed or encrypted if the realm is configured so.
//!
//! | source         | requirement                                            | implemented in                                  |
//! |----------------|--------------------------------------------------------|-------------------------------------------------|
//! | AM             | the claims                                             | [`AccessClaims`]                                |
//! | AM             | algorithm by key; `cts`, `tokenName`, `iss`, `realm`   | [`read`]                                        |
//! | RFC 9068       | the standard form, for realms and clients that want it | [`AccessClaims::standard`]                      |
//! | RFC 8725 §3.12 | no other JWT of this server is an access token         | [`Read`]                                        |
//! | G3             | tokens contain generations of client and owner         | [`AccessClaims::sub_generation`], `authGrantId` |
//!
//! `aud` names the audience, and a policy may set it to the name of an API. So a separate claim, which newer AM
//! releases also have, holds the client to which the token was issued. The token becomes invalid when that client is
//! disabled.

mod payload;

use crate::{
    apis::claim::ApiClaim,
    audience_claim::Audience,
    claims::Requested,
    confirmation::Confirmation,
    group_claims,
    login_claim::LoginClaim,
    origin::{self, Origin},
    session_reference::SessionReference,
    settings::provider::TokenSettings,
    verified_cache::CacheKey,
};
use quorate_app::{
    app::AppState,
    identity::{
        base_url::BaseUrl,
        issuers::{RealmIssuers, has_custom_issuer},
    },
};
use quorate_crypto::{
    keys::{self, Algorithm, KeyError, Purpose, Ring, SignError, SigningKey, encrypted_jwt},
    secrets::{self, HandleKind},
};
use quorate_policy::protected_claims::is_protected_from_scripts;
use quorate_raft::{GrantId, LogPosition, RealmPath, Timestamp, TokenHash};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::{borrow::Cow, sync::Arc};
use uuid::Uuid;

/// Value of `cts` in every such token.
pub const CTS: &str = "OAUTH2_STATELESS_GRANT";
/// Value of `tokenName` in access tokens.
pub const ACCESS_TOKEN: &str = "access_token";

/// Claims of a client-based access token, without those that are the same in every token. It is serialized in AM's form.
#[derive(Clone, Debug, Deserialize)]
pub struct AccessClaims<'a> {
    /// Resource owner, or the client itself.
    pub sub: Cow<'a, str>,
    /// Authentication level of the owner's session, if there was one.
    pub auth_level: Option<i32>,
    /// Id that correlates audit records.
    #[serde(rename = "auditTrackingId")]
    pub audit_tracking_id: String,
    /// Name of the owner. Always present if `sub` is not the name.
    pub subname: Option<Cow<'a, str>>,
    /// Issuer of the realm.
    pub iss: Cow<'a, str>,
    /// Id of the grant that the token belongs to.
    #[serde(rename = "authGrantId")]
    pub auth_grant_id: String,
    /// Audiences: the client, unless a policy has set another one, or the client has asked for more.
    pub aud: Audience,
    /// Audiences at the time of issue, if caveats have narrowed them.
    #[serde(skip)]
    pub issued_aud: Option<Box<Audience>>,
    /// Whether the JWT has no claim `aud`. For this server, its audience is then the client.
    #[serde(skip)]
    pub omits_aud: bool,
    /// Whether the token was issued in the form of RFC 9068.
    #[serde(skip)]
    pub is_standard: bool,
    /// Start of validity, seconds since the epoch.
    pub nbf: u64,
    /// Grant type, as in requests.
    pub grant_type: Cow<'a, str>,
    /// Granted scope; an array here, unlike everywhere else.
    pub scope: Cow<'a, [Arc<str>]>,
    /// Time of the owner's login, seconds since the epoch.
    pub auth_time: u64,
    /// The realm.
    pub realm: Cow<'a, str>,
    /// End of validity, seconds since the epoch.
    pub exp: u64,
    /// Era of log time in which the token was issued. Tokens of earlier eras are invalid.
    #[serde(default)]
    pub era: u64,
    /// Time of issue, seconds since the epoch.
    pub iat: u64,
    /// Lifetime at the time of issue, seconds; it does not change.
    pub expires_in: u64,
    /// Token id, by which the blacklist finds the token.
    pub jti: Cow<'a, str>,
    /// Client to which the token was issued.
    pub client_id: Cow<'a, str>,
    /// Generation of the owner's document; absent if the owner is the client.
    #[serde(rename = "sub_fence")]
    pub sub_generation: Option<u64>,
    /// Decision of the policy on audience scopes.
    #[serde(rename = "policyResult")]
    pub policy_result: Option<bool>,
    /// Reference to the session whose end ends the token. Only this cluster can read it.
    pub session: Option<String>,
    /// User claims that the client requested for userinfo responses.
    #[serde(default)]
    pub userinfo: Requested,
    /// Who acts for the subject (RFC 8693 §4.1).
    pub act: Option<Value>,
    /// Key to which the token is bound (RFC 7800 §3.1).
    pub cnf: Option<Confirmation>,
    /// Tokens that were exchanged for this one. Only this cluster can read them.
    pub origins: Option<String>,
    /// Decision of the declared API that the token is for.
    #[serde(rename = "quorate_api")]
    pub api: Option<ApiClaim>,
    /// Record of the user's login.
    #[serde(rename = "quorate_login")]
    pub login: Option<Box<LoginClaim>>,
    /// Fields that a script has added. [`read`] collects them.
    #[serde(skip)]
    pub fields: Map<String, Value>,
}

impl AccessClaims<'_> {
    /// Returns the name of the resource owner, or the id of the client itself.
    pub fn owner(&self) -> &str {
        self.subname.as_deref().unwrap_or(&self.sub)
    }

    /// Returns the grant id, which contains the client's generation.
    pub fn grant(&self) -> Option<GrantId> {
        secrets::parse_grant(&self.auth_grant_id)
    }

    /// Returns the hash by which the blacklist finds the token.
    pub fn jti_hash(&self) -> TokenHash {
        secrets::hash(HandleKind::Jti, &self.jti)
    }

    /// Returns the generation of the owner's document.
    pub fn owner_generation(&self) -> Option<LogPosition> {
        self.sub_generation.map(LogPosition)
    }

    /// Returns the time at which the token expires.
    pub fn expires(&self) -> Timestamp {
        Timestamp::from_unix_secs(self.exp, self.era)
    }

    /// Returns what only this cluster can read: the session and the tokens whose end ends this one. `None` if it cannot
    /// be read.
    pub fn hidden(&self, ring: &Ring) -> Option<(Option<SessionReference>, Vec<Origin>)> {
        let session = match &self.session {
            Some(session) => Some(SessionReference::open(ring, session)?),
            None => None,
        };
        let origins = match &self.origins {
            Some(origins) => origin::open(ring, origins)?,
            None => Vec::new(),
        };
        Some((session, origins))
    }
}

/// JWT signed by one of this server's keys.
pub enum Read {
    /// Access token; it may still be expired or revoked.
    Access(Arc<AccessClaims<'static>>),
    /// Another kind of token, by its `tokenName`.
    Other(String),
}

/// Label from which the keys of encrypted tokens are derived.
const LABEL: &str = "client-based tokens";

/// Number of dots in a compact JWS (RFC 7515 §7.1) and in a compact JWE (RFC 7516 §7.1).
const DOTS: [usize; 2] = [2, 4];

fn dots(token: &str) -> usize {
    memchr::memchr_iter(b'.', token.as_bytes()).count()
}

/// Whether `token` looks like a JWT, signed or encrypted, rather than an opaque handle.
pub fn looks_like_jwt(token: &str) -> bool {
    token.len() > secrets::HANDLE_CHARS && DOTS.contains(&dots(token))
}

/// Signs a token in AM's form. One that will be encrypted is never compressed, because its length would tell of its
/// content (RFC 8725 §3.6).
///
/// # Errors
/// As [`SigningKey::sign_with`].
pub fn sign(
    issuers: &RealmIssuers<'_>,
    key: &SigningKey,
    algorithm: Algorithm,
    settings: &TokenSettings,
    claims: &impl Serialize,
) -> Result<String, SignError> {
    match settings.compressed && !settings.encrypted {
        true => key.sign_compressed(issuers, algorithm, claims),
        false => key.sign_with(issuers, algorithm, claims),
    }
}

/// Encrypts a signed token so that only this cluster can read it.
///
/// # Errors
/// [`KeyError`] if the key ring has no symmetric key.
pub fn encrypt(ring: &Ring, jws: &str) -> Result<String, KeyError> {
    encrypted_jwt::encrypt(keys::signing_key(ring, Algorithm::HS256)?, LABEL, jws)
}

/// Returns the claims of a client-based token of any kind, or `None` if this server did not sign it.
///
/// # Errors
/// [`KeyError`] if this node has no usable keys and cannot verify the token.
pub fn verified(app: &AppState, jwt: &str) -> Result<Option<Value>, KeyError> {
    let ring = app.ring()?;
    let signed = match dots(jwt) {
        4 => encrypted_jwt::decrypt(&ring, LABEL, jwt).map(Cow::Owned),
        _ => Some(Cow::Borrowed(jwt)),
    };
    signed.map_or(Ok(None), |jws| app.verify_token(Purpose::ClientBasedTokens, &jws))
}

/// Reads and verifies a JWT. Returns `None` if this server did not sign it, or if its realm has another issuer now.
/// Expiry, revocation and realm are checked in [`active`](crate::active).
///
/// # Errors
/// [`KeyError`] if this node has no usable keys and cannot verify the token.
pub fn read(app: &AppState, jwt: &str) -> Result<Option<Read>, KeyError> {
    Ok(read_with_any_issuer(app, jwt)?.filter(|read| {
        let Read::Access(claims) = read else { return true };
        let realm = RealmPath::from(&*claims.realm);
        BaseUrl::has_issued(app, &realm, &claims.iss) || has_custom_issuer(app, &realm, &claims.iss)
    }))
}

/// Like [`read`], for a revocation. An issuer can be restored, and a revoked token must not become active then (G3).
///
/// # Errors
/// As [`read`].
pub fn read_with_any_issuer(app: &AppState, jwt: &str) -> Result<Option<Read>, KeyError> {
    let key = CacheKey::new(app, jwt);
    if let Some(claims) = key.get() {
        return Ok(Some(Read::Access(claims)));
    }

    let read = parse(app, jwt)?;
    if let Some(Read::Access(claims)) = &read {
        // The transition to a realm's own keys ends with time, which the cache would not notice.
        let realm = RealmPath::from(&*claims.realm);
        if !app.has_own_keys(&realm) || keys::key_id::realm_of_jws(jwt).is_some() {
            key.insert(claims.clone());
        }
    }
    Ok(read)
}

/// Verifies the signature and parses the claims.
fn parse(app: &AppState, jwt: &str) -> Result<Option<Read>, KeyError> {
    let Some(mut json) = verified(app, jwt)? else {
        return Ok(None);
    };
    let name = json["tokenName"].as_str().unwrap_or_default();
    if name != ACCESS_TOKEN || json["cts"] != CTS {
        return Ok(Some(Read::Other(name.to_owned())));
    }
    // Only the form of RFC 9068 has the scope as one string.
    let is_standard = json["scope"].is_string();
    if let Value::String(words) = &json["scope"] {
        json["scope"] = words.split_ascii_whitespace().collect();
    }
    let omits_aud = is_standard && json["aud"].is_null();
    if omits_aud {
        json["aud"] = json["client_id"].clone();
    }
    let Ok(mut claims) = AccessClaims::deserialize(&json) else {
        return Ok(None);
    };
    claims.omits_aud = omits_aud;
    (claims.fields, claims.is_standard) = (added_fields(json), is_standard);
    Ok(Some(Read::Access(Arc::new(claims))))
}

/// Returns the claims that are not the server's own, with the record of those that came from groups.
fn added_fields(claims: Value) -> Map<String, Value> {
    let Value::Object(claims) = claims else { return Map::new() };
    let is_own = |name: &str| is_protected_from_scripts(name) || name == "aud" || name == "policyResult";

    // A new map, because an emptied one would keep memory while the token is cached.
    claims.into_iter().filter(|(name, _)| name == group_claims::RECORD || !is_own(name)).collect()
}

/// Formats `auditTrackingId` from its two parts.
pub fn audit_tracking_id((process, counter): (u128, u64)) -> String {
    format!("{}-{counter}", Uuid::from_u128(process))
}
