//! References from ID tokens to the owner's session. They identify a session, but nobody can use them as one.
//!
//! | source                   | requirement                                                 | implemented in             |
//! |--------------------------|-------------------------------------------------------------|----------------------------|
//! | Back-Channel Logout §2.1 | `sid` is unique, and differs between clients                | [`SessionReference::sid`]  |
//! | AM                       | `org.forgerock.openidconnect.ops` leads back to the session | [`SessionReference::seal`] |
//! | G5                       | only this cluster can read it                               | [`SessionReference::open`] |

use base64::{
    Engine,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};
use quorate_app::{
    app::AppState,
    identity::{
        caller::{self, Caller, SessionStorage},
        sessions::{self, client_based::SessionLife},
    },
    state::consensus::Unavailable,
};
use quorate_crypto::{
    keys::{KeyError, Ring, aead},
    secrets,
};
use quorate_raft::{RealmPath, Timestamp, TokenHash, events::Whose};
use serde::{Deserialize, Serialize};

/// Label of the key that seals references.
const LABEL: &str = "session references";

/// Returns the name of the session with this key for a client or an agent.
pub fn sid(session: &TokenHash, client: &str) -> String {
    STANDARD.encode(secrets::sha256(&[b"sid".as_slice(), &session.0, client.as_bytes()].concat()))
}

/// Reference to a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct SessionReference {
    /// Key of the session in replicated state.
    hash: TokenHash,
    /// Facts about a client-based session.
    life: Option<SessionLife>,
}

impl SessionReference {
    /// Returns the reference to the caller's session.
    pub fn of(caller: &Caller) -> Self {
        Self {
            hash: caller.login_key(),
            life: (caller.kept == SessionStorage::ByClient).then(|| SessionLife::of(&caller.session)),
        }
    }

    /// Returns a reference that belongs to no single session. It is live until it expires, or until all sessions of its
    /// subject are ended.
    pub fn detached(life: SessionLife) -> Self {
        Self { hash: TokenHash(quorate_base::host::random()), life: Some(life) }
    }

    fn to_bytes(self) -> Vec<u8> {
        let mut bytes = self.hash.0.to_vec();
        if let Some(SessionLife { created, expires, subject }) = self.life {
            bytes.extend([expires.0.to_be_bytes(), created.0.to_be_bytes()].concat());
            bytes.extend(subject.0);
        }
        bytes
    }

    fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (hash, rest) = bytes.split_first_chunk::<32>()?;
        let stamp = |at: usize| rest.get(at..)?.first_chunk::<8>().map(|bytes| Timestamp(u64::from_be_bytes(*bytes)));
        let life = match rest.len() {
            0 => None,
            // References of earlier builds have only the end.
            8 | 48 => Some(SessionLife {
                expires: stamp(0)?,
                created: stamp(8).unwrap_or_default(),
                subject: TokenHash(rest.last_chunk::<32>().copied().unwrap_or_default()),
            }),
            _ => return None,
        };
        Some(Self { hash: TokenHash(*hash), life })
    }

    /// Returns the claim `sid` for a client. Different clients get different values.
    pub fn sid(&self, client: &str) -> String {
        sid(&self.hash, client)
    }

    /// Returns text for an ID token that only this cluster can read.
    ///
    /// # Errors
    /// [`KeyError`] if the key ring has no symmetric key.
    pub fn seal(&self, ring: &Ring) -> Result<String, KeyError> {
        aead::encrypt(ring, LABEL, &self.to_bytes())
    }

    /// Reads the output of [`seal`](Self::seal).
    pub fn open(ring: &Ring, text: &str) -> Option<Self> {
        Self::from_bytes(&aead::decrypt(ring, LABEL, text)?)
    }

    /// Whether this is the caller's session.
    pub fn is_of(&self, caller: &Caller) -> bool {
        self.hash == caller.login_key()
    }

    /// Whether the session has not ended, according to the local views.
    pub fn is_live(&self, app: &AppState) -> bool {
        let is_live = match self.life {
            None => app.views().session(&self.hash).is_some(),
            Some(life) => !life.has_ended(app, &self.hash),
        };
        is_live || app.views().successor(&self.hash).is_some()
    }

    /// Whether a live session will not have expired by `time`.
    pub fn outlasts(&self, app: &AppState, time: Timestamp) -> bool {
        let views = app.views();
        match (views.successor(&self.hash), self.life) {
            (None, Some(life)) => life.expires > time,
            (successor, _) => views.session(&successor.unwrap_or(self.hash)).is_some_and(|it| it.expires() > time),
        }
    }

    /// Records a use of a stored session of `realm`, which delays its idle timeout.
    pub fn record_use(&self, app: &AppState, realm: &RealmPath) {
        let key = app.views().successor(&self.hash).unwrap_or(self.hash);

        if let Some(session) = app.views().session(&key) {
            caller::record_use(app, realm, key, session.used);
        }
    }

    /// Ends the session. Returns whether this call ended it. `owner` is needed for the event of a client-based session.
    ///
    /// # Errors
    /// Without a decision, the session may still be valid.
    pub async fn end(&self, app: &AppState, owner: (&RealmPath, Whose)) -> Result<bool, Unavailable> {
        if let Some(successor) = app.views().successor(&self.hash) {
            return sessions::end_by_key(app, successor).await;
        }
        match self.life {
            None => sessions::end_by_key(app, self.hash).await,
            Some(life) => sessions::end_kept_by_client(app, self.hash, life.remembered_until(), owner).await,
        }
    }
}

impl From<SessionReference> for String {
    fn from(reference: SessionReference) -> Self {
        URL_SAFE_NO_PAD.encode(reference.to_bytes())
    }
}

impl TryFrom<String> for SessionReference {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let bytes = URL_SAFE_NO_PAD.decode(text).ok();
        bytes.and_then(|bytes| Self::from_bytes(&bytes)).ok_or("not a session reference")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_app::testing;

    #[actix_web::test]
    async fn a_reference_is_readable_for_the_cluster_alone() {
        let (app, _) = testing::app().await;
        let ring = app.ring().expect("keys");
        for life in
            [None, Some(SessionLife { created: Timestamp(3), expires: Timestamp(7), subject: TokenHash([9; 32]) })]
        {
            let reference = SessionReference { hash: TokenHash([5; 32]), life };
            let text = reference.seal(&ring).expect("seals");
            assert_eq!(SessionReference::open(&ring, &text), Some(reference));
            assert_eq!(SessionReference::open(&ring, &text[..text.len() - 2]), None);
            assert_eq!(SessionReference::open(&ring, &String::from(reference)), None, "not sealed");
            assert_eq!(SessionReference::try_from(String::from(reference)), Ok(reference));
            assert_ne!(reference.sid("a"), reference.sid("b"));
        }
    }
}
