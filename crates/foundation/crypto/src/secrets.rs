//! Bearer secrets: created, hashed, and revealed once (G5).
//!
//! A handle has 21 bytes, written as 28 characters of base64url: 160 random bits and one byte that identifies the
//! shard. The last byte is an untrusted hint; with a wrong one, nothing is found. Lookups use the SHA-256 of kind and
//! handle, so a handle of one kind is never found as another.

use aws_lc_rs::digest::{Context, SHA256, digest};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_base::host;
use quorate_raft::{Challenge, ClientId, GrantId, LogPosition, OwnerId, RealmPath, TokenHash};

/// Purpose of a handle. The byte is part of the hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum HandleKind {
    /// Opaque access token.
    Access = 1,
    /// Authorization code.
    Code = 2,
    /// SSO token.
    Session = 3,
    /// `jti` of a client-based token.
    Jti = 4,
    /// Part of a refresh token that stays.
    Refresh = 5,
    /// Whole refresh token.
    RefreshSecret = 6,
    /// Device code.
    Device = 7,
    /// Code that a person types for a device.
    UserCode = 8,
    /// `otk` of a step in a journey.
    Step = 16,
    /// Id of a transaction.
    Transaction = 17,
    /// Notice to a client that a session has ended.
    Notice = 18,
    /// JWT of another party that may be used once.
    ForeignJwt = 19,
    /// Pushed authorization request.
    PushedRequest = 20,
    /// Link of a suspended journey.
    Journey = 21,
    /// Account at another provider that is being linked with a user.
    Account = 22,
    /// Token with which a client manages its registration.
    Registration = 32,
    /// `auth_req_id` of a backchannel request, and the keys of what is stored with it.
    Backchannel = 40,
    /// Request to a remote consent service.
    Consent = 41,
    /// Id of a UMA permission ticket.
    Ticket = 56,
}

/// Length of a handle, in characters.
pub const HANDLE_CHARS: usize = 28;
const HANDLE_BYTES: usize = 21;

/// Secret in plain text, which exists only until the response is written. Deliberately without `Clone`, `Debug` and
/// `Serialize`.
pub struct Minted {
    text: String,
    hash: TokenHash,
    hint: u8,
}

impl Minted {
    /// Creates a random handle of `kind` with a shard `hint`.
    pub fn new(kind: HandleKind, hint: u8) -> Self {
        let mut bytes = host::random::<HANDLE_BYTES>();
        bytes[HANDLE_BYTES - 1] = hint;
        let text = URL_SAFE_NO_PAD.encode(bytes);
        let hash = hash(kind, &text);
        Self { text, hash, hint }
    }

    /// Returns the hash, the only form that is written to the log.
    pub fn hash(&self) -> TokenHash {
        self.hash
    }

    /// Returns the shard hint.
    pub fn hint(&self) -> u8 {
        self.hint
    }

    /// Returns the secret. Consumes `self`, because a secret is shown only once.
    pub fn reveal(self) -> String {
        self.text
    }
}

/// Handle presented by a client, in the form needed for lookups.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Presented {
    /// Hash under which it would be stored.
    pub hash: TokenHash,
    /// Shard hint.
    pub hint: u8,
}

impl Presented {
    /// Parses a handle; `None` if the text cannot be one.
    pub fn parse(kind: HandleKind, text: &str) -> Option<Self> {
        if text.len() != HANDLE_CHARS {
            return None;
        }
        let mut bytes = [0; HANDLE_BYTES];
        let read = URL_SAFE_NO_PAD.decode_slice(text, &mut bytes).ok()?;
        (read == HANDLE_BYTES).then(|| Self { hash: hash(kind, text), hint: bytes[HANDLE_BYTES - 1] })
    }
}

/// Returns the SHA-256 of kind and text.
pub fn hash(kind: HandleKind, text: &str) -> TokenHash {
    let mut context = Context::new(&SHA256);
    context.update(&[kind as u8]);
    context.update(text.as_bytes());
    TokenHash(sha256_bytes(context.finish().as_ref()))
}

/// Returns the SHA-256 of `bytes`.
pub fn sha256(bytes: &[u8]) -> [u8; 32] {
    sha256_bytes(digest(&SHA256, bytes).as_ref())
}

fn sha256_bytes(digest: &[u8]) -> [u8; 32] {
    let mut out = [0; 32];
    out.copy_from_slice(digest);
    out
}

/// Returns the stored form of a `code_verifier` (RFC 7636 §4.6).
pub fn s256(verifier: &str) -> Challenge {
    Challenge(sha256(verifier.as_bytes()))
}

/// Returns the shard hint of a grant set. All codes and tokens of a realm, client and owner are in one shard.
pub fn grant_set_hint(realm: &RealmPath, client: &ClientId, owner: &OwnerId) -> u8 {
    let mut context = Context::new(&SHA256);
    for part in [realm.as_str(), client.as_str(), owner.as_str()] {
        context.update(&(part.len() as u64).to_be_bytes());
        context.update(part.as_bytes());
    }
    context.finish().as_ref()[0]
}

/// Creates an `authGrantId`: 96 random bits, then the client's generation. A client-based token thus contains the
/// generation at which it was issued, without an additional claim.
pub fn new_grant_id(generation: LogPosition) -> GrantId {
    let mut bytes = [0; 20];
    let (random, tail) = bytes.split_at_mut(12);
    host::fill_random(random);
    tail.copy_from_slice(&generation.0.to_be_bytes());
    GrantId(bytes)
}

/// Returns the generation in a grant id.
pub fn grant_generation(grant: &GrantId) -> LogPosition {
    let mut tail = [0; 8];
    tail.copy_from_slice(&grant.0[12..]);
    LogPosition(u64::from_be_bytes(tail))
}

/// Formats a grant id as text with 27 characters.
pub fn grant_text(grant: &GrantId) -> String {
    URL_SAFE_NO_PAD.encode(grant.0)
}

/// Parses a grant id.
pub fn parse_grant(text: &str) -> Option<GrantId> {
    let mut bytes = [0; 20];
    let read = (text.len() == 27).then(|| URL_SAFE_NO_PAD.decode_slice(text, &mut bytes).ok())??;
    (read == 20).then_some(GrantId(bytes))
}

/// Compares in constant time.
pub fn equal(a: &[u8], b: &[u8]) -> bool {
    subtle::ConstantTimeEq::ct_eq(a, b).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_handle_comes_back_as_what_was_minted_and_as_nothing_else() {
        let minted = Minted::new(HandleKind::Access, 7);
        let (hash, text) = (minted.hash(), minted.reveal());
        assert_eq!(text.len(), HANDLE_CHARS);
        assert_eq!(Presented::parse(HandleKind::Access, &text), Some(Presented { hash, hint: 7 }));
        assert_ne!(Presented::parse(HandleKind::Code, &text).map(|p| p.hash), Some(hash));
        for wrong in ["", "short", &text[1..], &format!("{text}A"), &text.replace(&text[..1], "!")] {
            assert_eq!(Presented::parse(HandleKind::Access, wrong), None);
        }
    }

    #[test]
    fn a_grant_id_contains_its_generation() {
        let grant = new_grant_id(LogPosition(0x1234_5678));
        assert_eq!(grant_generation(&grant), LogPosition(0x1234_5678));
        assert_eq!(parse_grant(&grant_text(&grant)), Some(grant));
        assert_eq!(parse_grant("x"), None);
    }

    #[test]
    fn the_hint_of_a_grant_set_separates_its_parts() {
        let hint = |c: &str, o: &str| {
            (0..32).map(|n| grant_set_hint(&format!("/{n}").into(), &c.into(), &o.into())).collect::<Vec<_>>()
        };
        assert_ne!(hint("ab", "c"), hint("a", "bc"));
    }
}
