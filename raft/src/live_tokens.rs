//! Live access tokens of a shard. Each is stored once, and can be found by hash, by expiration time and by grant.
//!
//! Each of the three indexes is a sorted set of references to the same tokens, each with eight bytes of its sort key. With
//! the whole keys, a million tokens would take much more memory. Without any, a search would read thirty tokens from all
//! over the memory.

use crate::{
    buckets::{Buckets, Key},
    grant_sets::AccessToken,
    ids::GrantId,
    time::Timestamp,
    token::TokenHash,
};
use std::{cmp::Ordering, collections::BTreeSet, sync::Arc};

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
struct ByHash(Arc<AccessToken>);

/// Item of an index: a number by which tokens are sorted first, and the token. `None` comes before all tokens with that
/// number, and is only searched for.
type Item = (u64, Option<ByHash>);

fn item(number: fn(&AccessToken) -> u64, token: &Arc<AccessToken>) -> Item {
    (number(token), Some(ByHash(token.clone())))
}

fn token_of((_, token): &Item) -> Option<&Arc<AccessToken>> {
    token.as_ref().map(|ByHash(token)| token)
}

fn first_bytes(bytes: &[u8]) -> u64 {
    bytes.first_chunk().copied().map_or(0, u64::from_be_bytes)
}

fn by_hash(token: &AccessToken) -> u64 {
    first_bytes(&token.id.hash.0)
}

fn by_expiration(token: &AccessToken) -> u64 {
    token.expires.0
}

/// Bits of [`by_grant`] that are taken from the time of issue.
const WHEN: u64 = u32::MAX as u64;

/// The first bytes of the grant, and then the time: so a grant's next token comes after its last, however many it has (G8).
fn by_grant(token: &AccessToken) -> u64 {
    first_bytes(&token.id.grant.0) & !WHEN | token.issued.0 & WHEN
}

impl Ord for ByHash {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.id.hash.cmp(&other.0.id.hash)
    }
}

impl PartialOrd for ByHash {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for ByHash {
    fn eq(&self, other: &Self) -> bool {
        self.0.id.hash == other.0.id.hash
    }
}

impl Eq for ByHash {}

impl Key for Item {
    fn head(&self) -> u16 {
        (self.0 >> 48) as u16
    }
}

/// Live access tokens. See the module documentation. Iterates in the order of the hashes (G9).
#[derive(Clone, Debug, Default)]
pub struct LiveTokens {
    by_hash: Buckets<(), Item>,
    // INVARIANT: both hold the same tokens as `by_hash`, except in a frozen copy, where they are empty.
    by_expiration: BTreeSet<Item>,
    by_grant: BTreeSet<Item>,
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
        let first = (first_bytes(&hash.0), None);
        let alike = self.by_hash.bucket_from(&first).take_while(|(number, _)| *number == first.0);
        alike.filter_map(token_of).find(|token| token.id.hash == *hash)
    }

    /// Returns all tokens, sorted by hash.
    pub fn iter(&self) -> impl Iterator<Item = (&TokenHash, &Arc<AccessToken>)> {
        self.by_hash.iter().filter_map(|(item, ())| token_of(item)).map(|token| (&token.id.hash, token))
    }

    /// Returns the token that expires first.
    pub fn first_to_expire(&self) -> Option<&Arc<AccessToken>> {
        self.by_expiration.first().and_then(token_of)
    }

    /// Returns the time of the next expiration.
    pub fn next_expiration(&self) -> Option<Timestamp> {
        self.first_to_expire().map(|token| token.expires)
    }

    /// Returns the hashes of the tokens of one grant.
    pub fn of_grant(&self, grant: GrantId) -> Vec<TokenHash> {
        let first = (first_bytes(&grant.0) & !WHEN, None);
        let alike = self.by_grant.range(&first..).take_while(|(number, _)| number & !WHEN == first.0);
        alike.filter_map(token_of).filter(|token| token.id.grant == grant).map(|token| token.id.hash).collect()
    }

    /// Adds a token. It must not be in the set yet.
    pub(crate) fn insert(&mut self, token: &Arc<AccessToken>) {
        self.by_hash.insert(item(by_hash, token), ());
        self.by_expiration.insert(item(by_expiration, token));
        self.by_grant.insert(item(by_grant, token));
    }

    /// Removes and returns a token.
    pub(crate) fn remove(&mut self, hash: &TokenHash) -> Option<Arc<AccessToken>> {
        let token = self.get(hash)?.clone();
        self.by_hash.remove(&item(by_hash, &token));
        self.by_expiration.remove(&item(by_expiration, &token));
        self.by_grant.remove(&item(by_grant, &token));
        Some(token)
    }

    /// Returns a copy for a snapshot. This is fast.
    pub(crate) fn frozen(&self) -> Self {
        Self { by_hash: self.by_hash.clone(), ..Self::default() }
    }
}

/// Builds each index in one step, which is faster than adding single tokens, and leaves no unused space.
impl FromIterator<Arc<AccessToken>> for LiveTokens {
    fn from_iter<I: IntoIterator<Item = Arc<AccessToken>>>(tokens: I) -> Self {
        let tokens: Vec<_> = tokens.into_iter().collect();
        let index = |number| {
            let mut items: Vec<Item> = tokens.iter().map(|token| item(number, token)).collect();
            // This reads no token. If they came sorted by hash, as in a snapshot, nothing is left to sort afterwards.
            items.sort_by_key(|(number, _)| *number);
            items.into_iter()
        };
        Self {
            by_hash: index(by_hash).map(|item| (item, ())).collect(),
            by_expiration: index(by_expiration).collect(),
            by_grant: index(by_grant).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{grant_sets::Template, ids::LogPosition};

    /// Hashes and grants differ in their last byte only, and so do not differ in the numbers of the indexes.
    fn token(hash: u8, grant: u8, issued: u64) -> Arc<AccessToken> {
        let mut id = TokenId { grant: GrantId([7; 20]), hash: TokenHash([7; 32]) };
        (id.hash.0[31], id.grant.0[19]) = (hash, grant);
        let template = Arc::new(Template {
            realm: "/".into(),
            client: "app".into(),
            client_generation: LogPosition(1),
            owner: "app".into(),
            owner_generation: None,
            scope: Vec::new(),
            grant_type: "client_credentials".into(),
            issuer: "https://a.example".into(),
            audit_process: 0,
            extra: "".into(),
        });
        let (issued, expires) = (Timestamp(issued), Timestamp(issued + 10));
        Arc::new(AccessToken { id, template, issued, expires, auth_time: 0, audit_counter: 0 })
    }

    #[test]
    fn tokens_that_begin_alike_are_told_apart() {
        let tokens = [token(3, 1, WHEN), token(2, 2, WHEN), token(1, 1, WHEN + 1)];
        let mut one_by_one = LiveTokens::default();
        tokens.iter().for_each(|token| one_by_one.insert(token));
        for mut live in [one_by_one, tokens.iter().cloned().collect()] {
            let [third, second, first] = tokens.each_ref().map(|token| token.id.hash);
            assert!(live.iter().map(|(hash, _)| *hash).eq([first, second, third]));
            assert_eq!((live.get(&second), live.get(&token(4, 1, 0).id.hash)), (Some(&tokens[1]), None));
            assert_eq!(live.of_grant(tokens[0].id.grant), [first, third], "also where the time begins anew");
            assert_eq!(live.first_to_expire(), Some(&tokens[1]));
            assert_eq!(live.remove(&second), Some(tokens[1].clone()));
            assert_eq!((live.len(), live.remove(&second), live.first_to_expire()), (2, None, Some(&tokens[0])));
            assert_eq!(live.of_grant(tokens[1].id.grant), []);
        }
    }
}
