//! Persistent cookies: their owners need not authenticate again for some time.
//!
//! | rule                                                                  | implemented in                     |
//! |-----------------------------------------------------------------------|------------------------------------|
//! | a signed and encrypted JWT in the cookie                              | `mint`, [`open`]                   |
//! | `hmacSigningKey`                                                      | `Keys::of`                         |
//! | `idleTimeout`, `maxLife`                                              | `PendingCookie::until`, [`Opened`] |
//! | the cookie is valid only for its realm, name and signing key          | `Keys::of`                         |
//! | it is set for the authenticated user, after the journey has succeeded | [`cookies`]                        |
//!
//! The cookie is not a session and stays valid when sessions end. It contains the generation of its user. So
//! deactivating the account or changing the password invalidates it on all nodes at once (G3). A new signing key
//! invalidates it as well. Administrators of the cluster never get one, and neither does an account that signs in upstream.
//!
//! Keys are derived from the cluster's key ring, the realm, the cookie's name and `hmacSigningKey`. Administrators
//! enter the latter; knowing it is not enough to forge a cookie.

use super::{
    context::JourneyContext,
    proofs,
    state::{CustomCookie, Journey, PendingCookie},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD as BASE64};
use quorate_app::{
    app::AppState,
    identity::{caller::account_state, proof::UNKNOWN_TIME},
    state::{inheritance::AccountState, managers::logins, principal::is_administrator, views::Entry},
};
use quorate_crypto::{
    jose::{jwe::direct, jws},
    keys::{self, KeyError},
    secrets::sha256,
};
use quorate_raft::{DocumentKey, Kind, LogPosition, RealmPath, Timestamp};
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use zeroize::Zeroizing;

/// Value of `typ` in the claims. No other token of this server is accepted as a cookie (RFC 8725 §3.12).
const TYP: &str = "persistent";

/// Longest accepted cookie, bytes.
const MAX_BYTES: usize = 4096;

#[derive(Serialize, Deserialize)]
struct Claims {
    typ: String,
    sub: String,
    realm: String,
    #[serde(rename = "fence")]
    generation: u64,
    ip: Option<IpAddr>,
    exp: u64,
    end: u64,
    /// Absent in cookies of releases up to 0.4.
    #[serde(default)]
    login: Option<CookieLogin>,
}

/// The login that a cookie stands for.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct CookieLogin {
    /// Its time. Using the cookie does not change it.
    pub at: Timestamp,
    /// Whether it had a first factor.
    pub has_first_factor: bool,
}

/// Data of a valid cookie whose user is still active.
pub struct Opened {
    /// Id of the user's document.
    pub user: String,
    /// Client address for which the cookie was issued.
    pub from: Option<IpAddr>,
    /// End of validity, even if the cookie is used regularly; seconds since the epoch.
    pub end: u64,
    /// Login that has set the cookie.
    pub login: CookieLogin,
}

struct Keys {
    sign: Zeroizing<[u8; 32]>,
    encrypt: Zeroizing<[u8; 32]>,
}

impl Keys {
    fn of(app: &AppState, realm: &RealmPath, name: &str, signing_key: Option<&str>) -> Result<Self, KeyError> {
        let secret = BASE64.encode(sha256(signing_key.unwrap_or_default().as_bytes()));
        let ring = app.ring()?;
        // Names of cookies and digests contain no spaces, so labels are unique.
        let derive = |what: &str| keys::derive(&ring, &format!("persistent cookie 1 {what} {secret} {name} {realm}"));
        Ok(Self { sign: derive("sign")?, encrypt: derive("encrypt")? })
    }
}

/// Returns the signing key in the configuration of a node (type and id), if there is one.
///
/// # Errors
/// If this node cannot decrypt it.
pub fn signing_key(app: &AppState, realm: &RealmPath, node: &str) -> Result<Option<String>, KeyError> {
    let key = DocumentKey::new(realm, Kind::Node, node);
    let entry = app.views().entry(&key);
    let stored = entry.as_ref().and_then(|entry| entry.json().as_object());
    let revealed = stored.map(|stored| {
        quorate_crypto::encrypted_attribute::decrypt_attribute(app.keys(), &key, stored, "hmacSigningKey")
    });
    Ok(revealed.transpose()?.flatten().map(|secret| secret.to_string()))
}

fn mint(
    context: &JourneyContext<'_>,
    wish: &PendingCookie,
    login: CookieLogin,
    user: &DocumentKey,
    entry: &Entry,
) -> Result<String, KeyError> {
    let secret = signing_key(context.app, context.realm, &wish.node)?;
    let keys = Keys::of(context.app, context.realm, &wish.name, secret.as_deref())?;
    let claims = Claims {
        typ: TYP.to_owned(),
        sub: user.id.to_string(),
        realm: context.realm.to_string(),
        generation: account_state(context.app.views(), user, entry).generation.0,
        ip: context.request.from,
        exp: wish.until(context.now.secs()),
        end: wish.end,
        login: Some(login),
    };
    direct::encrypt(&keys.encrypt, jws::sign_hs256(&keys.sign, &claims)?.as_bytes())
}

/// Decrypts and verifies a cookie; `None` if it is not valid.
///
/// # Errors
/// If there are no usable keys.
pub fn open(context: &JourneyContext<'_>, node: &str, name: &str, cookie: &str) -> Result<Option<Opened>, KeyError> {
    if cookie.len() > MAX_BYTES {
        return Ok(None);
    }
    let secret = signing_key(context.app, context.realm, node)?;
    let keys = Keys::of(context.app, context.realm, name, secret.as_deref())?;
    Ok(read(context, &keys, cookie))
}

fn may_have_cookie(context: &JourneyContext<'_>, user: &DocumentKey, entry: &Entry) -> bool {
    user.kind == Kind::User
        && !is_administrator(user)
        && !logins::signs_in_upstream(context.app.views(), context.realm, entry.json())
}

fn read(context: &JourneyContext<'_>, keys: &Keys, cookie: &str) -> Option<Opened> {
    let signed = String::from_utf8(direct::decrypt(&keys.encrypt, cookie)?).ok()?;
    let claims: Claims = jws::verify_hs256(&keys.sign, &signed)?;
    let key = DocumentKey::new(context.realm, Kind::User, &claims.sub);
    let entry = context.app.views().entry(&key)?;
    let counts = claims.typ == TYP
        && claims.realm == context.realm.as_str()
        && context.now.secs() < claims.exp.min(claims.end)
        && account_state(context.app.views(), &key, &entry)
            == AccountState { active: true, generation: LogPosition(claims.generation) }
        && may_have_cookie(context, &key, &entry);
    let login = claims.login.unwrap_or(CookieLogin { at: UNKNOWN_TIME, has_first_factor: true });
    counts.then_some(Opened { user: claims.sub, from: claims.ip, end: claims.end, login })
}

/// Creates the persistent cookies for `user`, after the journey has succeeded.
pub fn cookies(
    context: &JourneyContext<'_>,
    journey: &Journey,
    user: &DocumentKey,
    entry: &Entry,
) -> Vec<CustomCookie> {
    if journey.persistent.is_empty() || !may_have_cookie(context, user, entry) {
        return Vec::new();
    }

    let proofs = proofs::of_login(context, journey);
    let login = CookieLogin { at: proofs.time().unwrap_or(context.now), has_first_factor: proofs.has_first_factor() };

    let now = context.now.secs();
    let live = journey.persistent.iter().filter(|wish| wish.until(now) > now);
    let minted = live.filter_map(|wish| match mint(context, wish, login, user, entry) {
        Ok(value) => Some(CustomCookie {
            name: wish.name.clone(),
            value,
            max_age: i64::try_from(wish.until(now) - now).ok(),
            domain: None,
            path: None,
            secure: wish.secure || context.has_secure_cookies(),
            http_only: wish.http_only,
            same_site: "LAX".to_owned(),
        }),
        Err(error) => {
            tracing::error!(%error, realm = %context.realm, "a persistent cookie was not set");
            None
        }
    });
    minted.collect()
}
