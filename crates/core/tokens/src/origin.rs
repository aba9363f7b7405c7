//! Tokens that others came from. What was exchanged for a token ends when that token ends (G3), in the moment in which
//! its end is true: this is looked up whenever the later token is used, so nothing has to be found and revoked.

use crate::{apis::claim::ApiAccess, principals, session_reference::SessionReference};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::app::AppState;
use quorate_crypto::{
    keys::{KeyError, Ring, aead},
    secrets::{grant_text, parse_grant},
};
use quorate_raft::{ClientId, GrantId, LogPosition, OwnerId, RealmPath, TokenHash};
use serde::{Deserialize, Serialize};

/// Label of the key that hides origins in tokens.
const LABEL: &str = "origins of tokens";

/// A token that was exchanged, and whose it was.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Origin {
    /// Id under which it is revoked.
    pub token: Revocable,
    /// Client to which it was issued, with the client's generation; `None` for a session.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client: Option<(ClientId, LogPosition)>,
    /// The user it is about, with the user's generation; `None` for a client's own token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<(OwnerId, LogPosition)>,
    /// Session whose end ends it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub session: Option<SessionReference>,
    /// Whether it only proved who acts.
    #[serde(default)]
    pub is_of_actor: bool,
    /// Access that a declared API has granted with it. Its withdrawal reaches the later tokens (G11).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub api: Option<Box<ApiAccess>>,
}

/// Id under which a token is revoked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub enum Revocable {
    /// An opaque access token, by the hash of its handle.
    Opaque(TokenHash),
    /// A client-based access token, by its `jti` and grant.
    ClientBased(TokenHash, GrantId),
    /// An ID token, by its grant.
    Id(GrantId),
    /// A session, which is named in [`Origin::session`].
    Session,
}

impl Origin {
    /// Whether the token is not revoked, and client and owner are still the ones of that time. Whoever came from it does
    /// not live longer, so its expiry needs no check.
    pub fn is_live(&self, app: &AppState, realm: &RealmPath) -> bool {
        let owner = self.owner.as_ref().map(|(name, generation)| (name.as_str(), *generation));
        let grant = match self.token {
            Revocable::Opaque(hash) => app.views().access(&hash).map(|token| token.id.grant),
            Revocable::ClientBased(_, grant) | Revocable::Id(grant) => Some(grant),
            Revocable::Session => None,
        };
        let stand = match &self.client {
            Some((id, generation)) => grant
                .is_some_and(|grant| principals::are_current(app, realm, (id.as_str(), *generation), owner, &grant)),
            None => owner.is_some_and(|owner| principals::current_user(app, realm, owner).is_some()),
        };
        stand && !self.is_revoked(app)
    }

    /// Whether the token or its session has ended, whatever the documents of client and owner say.
    pub fn is_revoked(&self, app: &AppState) -> bool {
        let views = app.views();
        let stands = match &self.token {
            Revocable::Opaque(hash) => views.access(hash).is_some(),
            Revocable::ClientBased(jti, grant) => !views.is_revoked(jti, grant),
            Revocable::Id(grant) => !views.revoked.pin().contains_key(grant),
            Revocable::Session => true,
        };
        !stands || self.session.is_some_and(|session| !session.is_live(app))
    }
}

/// Whether none of the tokens behind another one has ended.
pub fn are_live(origins: &[Origin], app: &AppState, realm: &RealmPath) -> bool {
    origins.iter().all(|origin| origin.is_live(app, realm))
}

/// Returns text for a client-based token that only this cluster can read; `None` if there are no origins.
///
/// # Errors
/// [`KeyError`] if the key ring has no symmetric key.
pub fn seal(ring: &Ring, origins: &[Origin]) -> Result<Option<String>, KeyError> {
    if origins.is_empty() {
        return Ok(None);
    }
    aead::encrypt(ring, LABEL, &serde_json::to_vec(origins).unwrap_or_default()).map(Some)
}

/// Reads the output of [`seal`].
pub fn open(ring: &Ring, text: &str) -> Option<Vec<Origin>> {
    serde_json::from_slice(&aead::decrypt(ring, LABEL, text)?).ok()
}

impl From<Revocable> for String {
    fn from(revocable: Revocable) -> Self {
        let hash = |hash: TokenHash| URL_SAFE_NO_PAD.encode(hash.0);
        match revocable {
            Revocable::Opaque(token) => format!("opaque {}", hash(token)),
            Revocable::ClientBased(jti, grant) => format!("jwt {} {}", hash(jti), grant_text(&grant)),
            Revocable::Id(grant) => format!("id {}", grant_text(&grant)),
            Revocable::Session => "session".to_owned(),
        }
    }
}

impl TryFrom<String> for Revocable {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let hash = |text: &str| {
            let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
            bytes.try_into().ok().map(TokenHash)
        };
        let words: Vec<&str> = text.split(' ').collect();
        let read = match *words.as_slice() {
            ["opaque", token] => hash(token).map(Self::Opaque),
            ["jwt", jti, grant] => hash(jti).zip(parse_grant(grant)).map(|(jti, grant)| Self::ClientBased(jti, grant)),
            ["id", grant] => parse_grant(grant).map(Self::Id),
            ["session"] => Some(Self::Session),
            _ => None,
        };
        read.ok_or("not a token that can be revoked")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_can_be_revoked_is_written_and_read() {
        let (hash, grant) = (TokenHash([7; 32]), GrantId([9; 20]));
        for revocable in
            [Revocable::Opaque(hash), Revocable::ClientBased(hash, grant), Revocable::Id(grant), Revocable::Session]
        {
            assert_eq!(Revocable::try_from(String::from(revocable)), Ok(revocable));
        }
        assert!(Revocable::try_from("opaque x".to_owned()).is_err());
    }
}
