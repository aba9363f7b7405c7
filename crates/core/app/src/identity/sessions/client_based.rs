//! Client-based sessions: the token contains the session itself, signed and then encrypted (AM's defaults `HS256` and
//! `DIRECT`).
//!
//! | source         | requirement                                             | here                                          |
//! |----------------|---------------------------------------------------------|-----------------------------------------------|
//! | AM             | `<id>.*<extension>.*<JWT>`, extension type `JWT`        | [`seal`], [`looks_like`]                      |
//! | RFC 7516 §7.1  | compact serialization, `dir` and `A256GCM`              | [`encrypted_jwt`]                             |
//! | RFC 7519 §11.2 | signed, then encrypted                                  | [`seal`], [`open`]                            |
//! | RFC 8725 §3.12 | no other token is accepted as a session                 | `typ` in the claims; separate key             |
//! | AM             | amAdmin always has a server-side session                | [`super::start`], [`crate::identity::caller`] |
//! | G3             | logout and the generation of the subject end it at once | [`SessionLife`], [`crate::identity::caller`]  |
//! | AM             | ending all sessions of a subject includes it            | [`ending_all`]                                |
//!
//! The signature uses the cluster's `HS256` key. The encryption key is derived from it, so both rotate together. A
//! session that does not fit into a cookie is stored in the cluster instead.

use super::{commit, set_mark};
use crate::{
    app::{AppState, Payer, Purpose},
    identity::caller::Caller,
    state::consensus::Unavailable,
};
use base64::{
    Engine,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};
use quorate_base::host;
use quorate_crypto::{
    keys::{self, Algorithm, KeyError, encrypted_jwt},
    secrets::{self, HandleKind},
};
use quorate_raft::{
    Command, DocumentKey, DurationMs, Session, SessionData, Timestamp, TokenHash, blacklist::BlacklistJti,
    sessions::CreateSession,
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::sync::Arc;

/// Maximum length of an issued token, in bytes. Browsers accept cookies of 4096 bytes, including name and attributes.
pub const MAX_BYTES: usize = 3800;

/// Maximum lifetime of a client-based session. Longer sessions are stored in the cluster. This limits how long the end
/// of all sessions of a user must be remembered.
const MAX_LIFE: DurationMs = DurationMs::from_secs(400 * 24 * 60 * 60);

/// Time that the end of a session is remembered beyond its expiry. Allows for clock differences.
const PURGE_DELAY: DurationMs = DurationMs::from_secs(300);

/// Property that marks the stored copy of a session: see [`store_copy`].
pub(super) const COPY: &str = "am.protected.clientBasedUntil";

/// `typ` of the claims.
const TYP: &str = "session";
/// Label for deriving the encryption key.
const LABEL: &str = "client-based sessions";

/// Claims of the token.
#[derive(Serialize, Deserialize)]
struct Claims {
    typ: String,
    /// Id under which the session is revoked.
    jti: String,
    /// Start of the session in log time, in milliseconds since the epoch.
    created: u64,
    data: SessionData,
}

/// Whether a token in its normal form is a client-based session, not a handle.
pub fn looks_like(token: &str) -> bool {
    token.len() > secrets::HANDLE_CHARS && token.contains(".*")
}

/// Creates a token for a session that started at `created` (log time). Returns `None` if it does not fit into a cookie
/// or its lifetime is too long.
///
/// # Errors
/// [`KeyError`] if this node has no usable keys.
pub fn seal(app: &AppState, data: &SessionData, created: Timestamp) -> Result<Option<String>, KeyError> {
    let ring = app.ring()?;
    let key = keys::signing_key(&ring, Algorithm::HS256)?;
    let jti = URL_SAFE_NO_PAD.encode(host::random::<20>());
    let jws = key.sign(&Claims { typ: TYP.to_owned(), jti, created: created.0, data: data.clone() })?;
    let token = format!("{}{}", prefix(), encrypted_jwt::encrypt(key, LABEL, &jws)?);
    Ok((token.len() <= MAX_BYTES && data.max_life <= MAX_LIFE).then_some(token))
}

/// Returns the session in a token, and the key under which it is revoked. Does not check whether the session is valid;
/// [`crate::identity::caller`] does.
pub fn open(app: &AppState, token: &str) -> Option<(TokenHash, Arc<Session>)> {
    let (_, jwe) = token.rsplit_once('*')?;
    let ring = app.ring().ok()?;
    let jws = encrypted_jwt::decrypt(&ring, LABEL, jwe)?;
    let claims = Claims::deserialize(keys::verify(&ring, &jws)?).ok()?;
    let created = Timestamp(claims.created);
    let session = Session { data: Arc::new(claims.data), created, used: created };
    (claims.typ == TYP).then(|| (secrets::hash(HandleKind::Session, &claims.jti), Arc::new(session)))
}

/// Facts about a client-based session that tell whether it has ended, without its token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SessionLife {
    /// Start, in log time.
    pub created: Timestamp,
    /// End of its lifetime.
    pub expires: Timestamp,
    /// Blacklist key for ending all sessions of its subject.
    pub subject: TokenHash,
}

impl SessionLife {
    /// Returns the facts about a session.
    pub fn of(session: &Session) -> Self {
        Self::new(&session.data.subject, session.created, session.created + session.data.max_life)
    }

    /// Returns the facts about a session of `subject` with these times.
    pub fn new(subject: &DocumentKey, created: Timestamp, expires: Timestamp) -> Self {
        Self { created, expires, subject: all_of(subject) }
    }

    /// Returns the facts about the longest possible session of `subject` that starts at `created`.
    pub fn longest(subject: &DocumentKey, created: Timestamp) -> Self {
        Self::new(subject, created, created + MAX_LIFE)
    }

    /// Returns the time until which an early end of the session must be remembered.
    pub fn remembered_until(self) -> Timestamp {
        self.expires + PURGE_DELAY
    }

    /// Whether the session with this key has expired or was ended: alone, with all of its subject, or by another one.
    pub fn has_ended(self, app: &AppState, hash: &TokenHash) -> bool {
        let view = app.views().blacklist.pin();
        let by_then = |until: &Timestamp| self.created + MAX_LIFE <= *until;
        let by_another = |until: &Timestamp| by_then(until) && !view.contains_key(&derived("spared", hash, *until));
        self.expires <= app.views().now()
            || view.contains_key(hash)
            || view.get(&self.subject).is_some_and(by_then)
            || view.get(&others_of(&self.subject)).is_some_and(by_another)
    }
}

/// Returns the blacklist entry that ends all sessions of a subject that started at or before `mark`.
pub fn ending_all(subject: &DocumentKey, mark: Timestamp) -> BlacklistJti {
    BlacklistJti { jti: all_of(subject), until: mark + MAX_LIFE }
}

/// Returns the blacklist key for ending all sessions of a subject. The hashed text begins with a space, which no `jti`
/// does.
fn all_of(DocumentKey { realm, kind, id }: &DocumentKey) -> TokenHash {
    secrets::hash(HandleKind::Session, &format!(" all of {}", json!([realm.as_str(), format!("{kind:?}"), &**id])))
}

/// Returns the blacklist key for ending all sessions of a subject but one.
fn others_of(subject: &TokenHash) -> TokenHash {
    derived("others of", subject, Timestamp(0))
}

fn derived(purpose: &str, key: &TokenHash, at: Timestamp) -> TokenHash {
    secrets::hash(HandleKind::Session, &format!(" {purpose} {} {}", URL_SAFE_NO_PAD.encode(key.0), at.0))
}

/// Ends all client-based sessions of a subject but that of `owner`, which is one of them. A mark ends all that started
/// before it, and spares one. Each mark is replaced once, by a session that it has not ended, so none comes back (G3).
pub(super) async fn end_others(app: &AppState, owner: &Caller) -> Result<(), Unavailable> {
    let life = SessionLife::of(&owner.session);
    let payer = Payer::subject(&owner.session.data.subject);
    let jti = others_of(&life.subject);
    let former = app.views().blacklist.pin().get(&jti).copied().unwrap_or_default();
    if life.has_ended(app, &owner.hash)
        || !app.consume(derived("after", &jti, former), app.views().now() + PURGE_DELAY, &payer).await?
    {
        return Err(Unavailable::Unknown);
    }
    let until = (app.views().log_time() + MAX_LIFE).max(former + DurationMs(1));
    let spared = BlacklistJti { jti: derived("spared", &owner.hash, until), until: life.remembered_until() };
    commit(app, Command::BlacklistJti(spared), &payer, Purpose::EndAccess).await?;
    set_mark(app, BlacklistJti { jti, until }, &owner.session.data.subject, Some(owner.hash)).await
}

/// Stores a copy of a client-based session, unless there is one, so that all nodes notice its end. No token opens it.
///
/// # Errors
/// Without a decision.
pub async fn store_copy(app: &AppState, owner: &Caller) -> Result<(), Unavailable> {
    if app.views().session(&owner.hash).is_some() {
        return Ok(());
    }
    let life = SessionLife::of(&owner.session);
    let left = DurationMs(life.expires.0.saturating_sub(app.views().now().0));
    let mut data = SessionData { max_life: left, max_idle: left, ..SessionData::clone(&owner.session.data) };
    data.properties.insert(COPY.into(), life.remembered_until().0.to_string().into());
    let payer = Payer::of_sessions(app.views(), &data.subject);
    commit(
        app,
        Command::CreateSession(CreateSession { hash: owner.hash, data: Arc::new(data) }),
        &payer,
        Purpose::SignIn,
    )
    .await?;
    if life.has_ended(app, &owner.hash) {
        super::end_by_key(app, owner.hash).await?;
    }
    Ok(())
}

/// Returns [`SessionLife::remembered_until`] if the stored session with this key is a copy.
pub(super) fn original_until(app: &AppState, hash: &TokenHash) -> Option<Timestamp> {
    app.views().session(hash)?.data.properties.get(COPY)?.parse().ok().map(Timestamp)
}

/// Returns `<id>.*<extension>.*`. It is not used for lookups; it tells clients the type of the token.
fn prefix() -> String {
    let mut extension = Vec::new();
    for (key, value) in [("SI", "01"), ("SK", ""), ("type", "JWT"), ("S1", "")] {
        for text in [key, value] {
            extension.extend(u16::try_from(text.len()).unwrap_or_default().to_be_bytes());
            extension.extend(text.as_bytes());
        }
    }
    let c66 = |bytes: &[u8]| {
        let plain = STANDARD.encode(bytes);
        plain.replace('+', "-").replace('/', "_").replace('=', ".")
    };
    // AM's ids have 20 bytes and end in padding, which becomes the dot before the star.
    format!("{}*{}.*", c66(&host::random::<20>()), c66(&extension).trim_end_matches('.'))
}
