//! Refresh tokens in plain text: a handle, which stays as long as the grant, and a secret, which each use replaces. A note
//! and claims may follow, which stay as well. The log knows the hash of the whole, so nobody can change or remove them.
//!
//! The next token follows from the current one and a key of the cluster. So all nodes that get the same token at the same
//! time make the same next one, and nobody can make it without that key, however many old tokens he has.

use crate::{
    keys::{KeyError, Ring},
    secrets::{self, HANDLE_CHARS, HandleKind, Minted, Presented},
};
use aws_lc_rs::hmac;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_base::host;
use quorate_raft::TokenHash;

/// Length of the secret, in bytes and in characters of base64url.
const SECRET_BYTES: usize = 20;
const SECRET_CHARS: usize = 27;

/// Character before the note. It does not occur in base64url.
const SEPARATOR: char = '.';

/// Character before the claims.
const CLAIMS: char = '~';

/// Refresh token in plain text. Deliberately without `Clone`, `Debug` and `Serialize`.
pub struct RefreshToken {
    text: String,
    handle: Presented,
}

impl RefreshToken {
    /// Creates the first refresh token of a grant in the shard `hint`. The `note` is text in base64url.
    pub fn new(hint: u8, note: Option<&str>) -> Self {
        let minted = Minted::new(HandleKind::Refresh, hint);
        let handle = Presented { hash: minted.hash(), hint };
        let mut text = minted.reveal();
        URL_SAFE_NO_PAD.encode_string(host::random::<SECRET_BYTES>(), &mut text);
        if let Some(note) = note {
            text.push(SEPARATOR);
            text.push_str(note);
        }
        Self { text, handle }
    }

    /// Parses a token that a client presents; `None` if the text cannot be one.
    pub fn parse(text: &str) -> Option<Self> {
        let (handle, rest) = text.split_at_checked(HANDLE_CHARS)?;
        let (rest, claims) = rest.split_once(CLAIMS).map_or((rest, None), |(rest, claims)| (rest, Some(claims)));
        let (secret, note) = rest.split_once(SEPARATOR).map_or((rest, None), |(secret, note)| (secret, Some(note)));
        let is_text = |text| URL_SAFE_NO_PAD.decode(text).is_ok_and(|bytes| !bytes.is_empty());
        let is_secret =
            secret.len() == SECRET_CHARS && is_text(secret) && note.is_none_or(is_text) && claims.is_none_or(is_text);
        let handle = Presented::parse(HandleKind::Refresh, handle).filter(|_| is_secret)?;
        Some(Self { text: text.to_owned(), handle })
    }

    /// Returns the note. Whether it is the one that was issued, only the log can tell.
    pub fn note(&self) -> Option<&str> {
        self.text.split(CLAIMS).next()?.split_once(SEPARATOR).map(|(_, note)| note)
    }

    /// Adds claims to a new token.
    #[must_use]
    pub fn with_claims(mut self, claims: &[u8]) -> Self {
        self.text.push(CLAIMS);
        URL_SAFE_NO_PAD.encode_string(claims, &mut self.text);
        self
    }

    /// Returns the claims. As with the note, only the log can tell whether they were issued.
    pub fn claims(&self) -> Option<Vec<u8>> {
        URL_SAFE_NO_PAD.decode(self.text.split_once(CLAIMS)?.1).ok()
    }

    /// Returns hash and shard of the handle.
    pub fn handle(&self) -> Presented {
        self.handle
    }

    /// Returns the hash of the whole token.
    pub fn hash(&self) -> TokenHash {
        secrets::hash(HandleKind::RefreshSecret, &self.text)
    }

    /// Returns the token that replaces this one.
    ///
    /// # Errors
    /// [`KeyError`] if the key ring has no symmetric key.
    pub fn next(&self, ring: &Ring) -> Result<Self, KeyError> {
        let tag = hmac::sign(ring.refresh_key()?, self.text.as_bytes());
        let mut text = String::with_capacity(self.text.len());
        text.push_str(self.text.get(..HANDLE_CHARS).unwrap_or_default());
        URL_SAFE_NO_PAD.encode_string(tag.as_ref().get(..SECRET_BYTES).unwrap_or_default(), &mut text);
        text.push_str(self.text.get(HANDLE_CHARS + SECRET_CHARS..).unwrap_or_default());
        Ok(Self { text, handle: self.handle })
    }

    /// Returns the text.
    pub fn reveal(self) -> String {
        self.text
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::keys::KeyRing;

    #[test]
    fn every_node_makes_the_same_next_token() {
        let master = KeyRing::new(&[7; 32]).expect("a key");
        let ring = master.load_watched(&master.generate().expect("keys")).expect("a ring");
        let first = RefreshToken::new(7, None);
        let second = first.next(&ring).expect("a key");
        assert_eq!(first.next(&ring).expect("a key").hash(), second.hash());
        assert_eq!((first.handle(), first.handle().hint), (second.handle(), 7));
        assert_ne!(first.hash(), second.hash());
        assert_ne!(second.next(&ring).expect("a key").hash(), second.hash());

        let (hash, text) = (second.hash(), second.reveal());
        let parsed = RefreshToken::parse(&text).expect("a token");
        assert_eq!((parsed.hash(), parsed.handle()), (hash, first.handle()));
        for wrong in ["", &text[1..], &text[..28], &format!("{text}A"), &text.replace(&text[30..31], "!")] {
            assert!(RefreshToken::parse(wrong).is_none(), "{wrong}");
        }

        let noted = RefreshToken::new(7, Some("bm90ZQ")).next(&ring).expect("a key");
        let (hash, text) = (noted.hash(), noted.reveal());
        let parsed = RefreshToken::parse(&text).expect("a token");
        assert_eq!((parsed.note(), parsed.hash()), (Some("bm90ZQ"), hash));
        let (bare, _) = text.split_once('.').expect("a note");
        assert_ne!(RefreshToken::parse(bare).expect("a token").hash(), hash, "another token");
        assert!(
            RefreshToken::parse(&format!("{bare}.")).is_none() && RefreshToken::parse(&format!("{text}.AA")).is_none()
        );
    }
}
