//! Live access tokens of a shard. Each is stored once, and can be found by hash, by expiration time and by grant.
//!
//! Each of the three indexes is a sorted set of references to the same tokens, compared by the relevant fields. So an
//! index costs little more than eight or sixteen bytes per token, instead of another copy of hash, time and grant. With a million
//! tokens, this saves most of the memory.

use crate::{
    buckets::{Buckets, Key},
    grant_sets::AccessToken,
    ids::GrantId,
    time::Stamp,
    token::TokenHash,
};
use std::{
    borrow::Borrow,
    cmp::Ordering,
    collections::BTreeSet,
    hash::{Hash, Hasher},
    sync::Arc,
};

/// Id of a token: its grant, and the hash of its handle.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TokenId {
    /// Grant of the token.
    pub grant: GrantId,
    /// SHA-256 of the handle.
    pub hash: TokenHash,
}

/// Token, compared by its hash. Equal means the same handle.
#[derive(Clone, Debug)]
pub struct ByHash(pub Arc<AccessToken>);

/// Token, sorted by expiration time.
#[derive(Clone, Debug)]
struct ByExpiration(Arc<AccessToken>);

/// Token, sorted by the first bytes of its grant. They are copied, because grants are random: a search would read thirty
/// tokens from all over the memory. `None` comes before all tokens, and is only searched for.
type ByGrant = (u64, Option<ByHash>);

fn by_grant(grant: GrantId, token: Option<Arc<AccessToken>>) -> ByGrant {
    (grant.0.first_chunk().copied().map_or(0, u64::from_be_bytes), token.map(ByHash))
}

impl Borrow<TokenHash> for ByHash {
    fn borrow(&self) -> &TokenHash {
        &self.0.id.hash
    }
}

impl Hash for ByHash {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.id.hash.hash(state);
    }
}

impl Key for ByHash {
    fn head(&self) -> u16 {
        self.0.id.hash.head()
    }
}

/// Implements comparison for `$of` by the key that `$key` returns for its token.
macro_rules! sorted_by {
    ($of:ident, $key:expr) => {
        impl Ord for $of {
            fn cmp(&self, other: &Self) -> Ordering {
                let key = $key;
                key(&self.0).cmp(&key(&other.0))
            }
        }

        impl PartialOrd for $of {
            fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
                Some(self.cmp(other))
            }
        }

        impl PartialEq for $of {
            fn eq(&self, other: &Self) -> bool {
                self.cmp(other).is_eq()
            }
        }

        impl Eq for $of {}
    };
}

sorted_by!(ByHash, |token: &AccessToken| token.id.hash);
sorted_by!(ByExpiration, |token: &AccessToken| (token.expires, token.id.hash));

/// Live access tokens. See the module documentation. Iterates in the order of the hashes (G9).
#[derive(Clone, Debug, Default)]
pub struct LiveTokens {
    by_hash: Buckets<(), ByHash>,
    // INVARIANT: both hold the same tokens as `by_hash`, except in a frozen copy, where they are empty.
    by_death: BTreeSet<ByExpiration>,
    by_grant: BTreeSet<ByGrant>,
}

/// Compares all fields of every token, not only the sort keys.
impl PartialEq for LiveTokens {
    fn eq(&self, other: &Self) -> bool {
        self.iter().map(|(_, token)| token).eq(other.iter().map(|(_, token)| token))
    }
}

impl LiveTokens {
    /// Returns the number of tokens.
    pub fn len(&self) -> usize {
        self.by_hash.len()
    }

    /// Whether there are no tokens.
    pub fn is_empty(&self) -> bool {
        self.by_hash.is_empty()
    }

    /// Returns the token whose handle has this hash.
    pub fn get(&self, hash: &TokenHash) -> Option<&Arc<AccessToken>> {
        self.by_hash.get_key(hash).map(|ByHash(token)| token)
    }

    /// Returns all tokens, sorted by hash.
    pub fn iter(&self) -> impl Iterator<Item = (&TokenHash, &Arc<AccessToken>)> {
        self.by_hash.iter().map(|(ByHash(token), ())| (&token.id.hash, token))
    }

    /// Returns the token that expires first.
    pub fn first_to_die(&self) -> Option<&Arc<AccessToken>> {
        self.by_death.first().map(|ByExpiration(token)| token)
    }

    /// Returns the time of the next expiration.
    pub fn next_expiration(&self) -> Option<Stamp> {
        self.first_to_die().map(|token| token.expires)
    }

    /// Returns the hashes of the tokens of one grant.
    pub fn of_grant(&self, grant: GrantId) -> Vec<TokenHash> {
        let first = by_grant(grant, None);
        let alike = self.by_grant.range(&first..).take_while(|(head, _)| *head == first.0);
        let ids = alike.filter_map(|(_, token)| token.as_ref().map(|ByHash(token)| token.id));
        ids.filter(|id| id.grant == grant).map(|id| id.hash).collect()
    }

    /// Adds a token. It must not be in the set yet.
    pub(crate) fn insert(&mut self, token: Arc<AccessToken>) {
        self.by_death.insert(ByExpiration(token.clone()));
        self.by_grant.insert(by_grant(token.id.grant, Some(token.clone())));
        self.by_hash.insert(ByHash(token), ());
    }

    /// Removes and returns a token.
    pub(crate) fn remove(&mut self, hash: &TokenHash) -> Option<Arc<AccessToken>> {
        let (ByHash(token), ()) = self.by_hash.remove_entry(hash)?;
        let dying = ByExpiration(token);
        self.by_death.remove(&dying);
        let ByExpiration(token) = dying;
        self.by_grant.remove(&by_grant(token.id.grant, Some(token.clone())));
        Some(token)
    }

    /// Returns a copy for a snapshot. This is fast.
    pub(crate) fn frozen(&self) -> Self {
        Self { by_hash: self.by_hash.clone(), ..Self::default() }
    }
}

/// Builds each index in one step, which is faster than adding single tokens, and leaves no unused space. Copies of the
/// keys are sorted, because reading each token for every comparison would access memory all over the place.
impl FromIterator<Arc<AccessToken>> for LiveTokens {
    fn from_iter<I: IntoIterator<Item = Arc<AccessToken>>>(tokens: I) -> Self {
        let tokens: Vec<_> = tokens.into_iter().collect();
        Self {
            by_death: in_order(&tokens, |token| (token.expires, token.id.hash)).map(ByExpiration).collect(),
            by_grant: tokens.iter().map(|token| by_grant(token.id.grant, Some(token.clone()))).collect(),
            by_hash: in_order(&tokens, |token| token.id.hash).map(|token| (ByHash(token), ())).collect(),
        }
    }
}

fn in_order<K: Ord>(
    tokens: &[Arc<AccessToken>],
    key: impl Fn(&AccessToken) -> K,
) -> impl Iterator<Item = Arc<AccessToken>> {
    let mut keyed: Vec<_> = tokens.iter().map(|token| (key(token), token.clone())).collect();
    keyed.sort_unstable_by(|(a, _), (b, _)| a.cmp(b));
    keyed.into_iter().map(|(_, token)| token)
}
