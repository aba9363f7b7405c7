//! View of the live access tokens, of which there may be millions that come and go all the time.
//!
//! The maps of the other views leave a mark for each removed entry, and are copied whole when the marks have filled them.
//! With a million tokens, that would take a third of the actors' time. This view is many small tables, each with its
//! own lock.

use hashbrown::hash_table::{HashTable, OccupiedEntry};
use quorate_raft::{AccessToken, TokenHash};
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

/// Number of tables: so many that a reader hardly ever meets an owner, and that a table grows in a fraction of a millisecond.
const TABLES: usize = 1024;

/// A token with its [`tail`], so that a table grows without reading tokens from all over the memory.
type Item = (u64, Arc<AccessToken>);
type Table = HashTable<Item>;

/// Returns the last bytes of a hash, which tell the place in a table.
fn tail(hash: &TokenHash) -> u64 {
    hash.0.last_chunk().copied().map_or(0, u64::from_be_bytes)
}

fn has(hash: &TokenHash) -> impl Fn(&Item) -> bool {
    move |(known, token)| *known == tail(hash) && token.id.hash == *hash
}

/// Access tokens by the hash of their handle, whether or not they have expired.
pub struct AccessTokens(Vec<RwLock<Table>>);

impl Default for AccessTokens {
    fn default() -> Self {
        Self((0..TABLES).map(|_| RwLock::default()).collect())
    }
}

/// Ignores poisoning, as [`write()`] does: an owner that panics ends the process.
fn read(table: &RwLock<Table>) -> RwLockReadGuard<'_, Table> {
    table.read().unwrap_or_else(PoisonError::into_inner)
}

fn write(table: &RwLock<Table>) -> RwLockWriteGuard<'_, Table> {
    table.write().unwrap_or_else(PoisonError::into_inner)
}

impl AccessTokens {
    /// Chooses the table by the beginning of the hash, so that the sorted tokens of a snapshot fill one table after the other.
    fn table(&self, hash: &TokenHash) -> &RwLock<Table> {
        let [high, low, ..] = hash.0;
        &self.0[(usize::from(u16::from_be_bytes([high, low])) * TABLES) >> u16::BITS]
    }

    pub(super) fn get(&self, hash: &TokenHash) -> Option<Arc<AccessToken>> {
        read(self.table(hash)).find(tail(hash), has(hash)).map(|(_, token)| token.clone())
    }

    /// Stores a token, or removes and returns it.
    pub fn set(&self, hash: TokenHash, token: Option<Arc<AccessToken>>) -> Option<Arc<AccessToken>> {
        let mut table = write(self.table(&hash));
        let removed = match token {
            Some(token) => {
                table.entry(tail(&hash), has(&hash), |(tail, _)| *tail).insert((tail(&hash), token));
                None
            }
            None => {
                table.find_entry(tail(&hash), has(&hash)).ok().map(OccupiedEntry::remove).map(|((_, token), _)| token)
            }
        };
        // Memory follows the number of live tokens (G8).
        let needed = table.len().max(4);
        if table.capacity() > 8 * needed {
            table.shrink_to(2 * needed, |(tail, _)| *tail);
        }
        removed
    }

    /// Returns the number of tokens.
    pub fn len(&self) -> usize {
        self.0.iter().map(|table| read(table).len()).sum()
    }

    /// Whether there are no tokens.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns every token that is there all the while, once, in no order. No table is locked while the caller works.
    pub fn iter(&self) -> impl Iterator<Item = Arc<AccessToken>> {
        self.0.iter().flat_map(|table| read(table).iter().map(|(_, token)| token.clone()).collect::<Vec<_>>())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_crypto::secrets::sha256;
    use quorate_raft::{GrantId, LogPosition, Timestamp, TokenId, grant_sets::Template};

    fn tokens(count: u64) -> Vec<Arc<AccessToken>> {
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
        let token = |n: u64| {
            let id = TokenId { grant: GrantId([7; 20]), hash: TokenHash(sha256(&n.to_be_bytes())) };
            let (template, issued, expires) = (template.clone(), Timestamp(1), Timestamp(2));
            Arc::new(AccessToken { id, template, issued, expires, auth_time: 0, audit_counter: n })
        };
        (0..count).map(token).collect()
    }

    #[test]
    fn tokens_are_found_until_they_are_removed_and_leave_no_room_behind() {
        let (view, tokens) = (AccessTokens::default(), tokens(100_000));
        let room = || view.0.iter().map(|table| read(table).capacity()).sum::<usize>();
        tokens.iter().for_each(|token| drop(view.set(token.id.hash, Some(token.clone()))));
        let (full, (kept, gone)) = (room(), tokens.split_at(1000));
        gone.iter().for_each(|token| drop(view.set(token.id.hash, None)));
        assert!(kept.iter().all(|token| view.get(&token.id.hash).as_ref() == Some(token)));
        assert!(gone.iter().all(|token| view.get(&token.id.hash).is_none()));
        assert!(view.len() == kept.len() && room() < full / 3, "{} of {full}", room());
    }

    #[test]
    fn a_token_is_found_only_by_its_whole_hash() {
        let (view, token) = (AccessTokens::default(), tokens(1).remove(0));
        let mut alike = token.id.hash;
        alike.0[16] ^= 1;
        view.set(token.id.hash, Some(token.clone()));
        assert_eq!(view.get(&alike), None);
        view.set(alike, None);
        assert_eq!(view.get(&token.id.hash), Some(token));
    }

    #[test]
    fn a_scan_lets_the_owner_go_on_and_misses_nothing_that_stays() {
        let (view, tokens) = (AccessTokens::default(), tokens(20_000));
        let (staying, coming) = tokens.split_at(2000);
        staying.iter().for_each(|token| drop(view.set(token.id.hash, Some(token.clone()))));
        let (mut seen, mut coming) = (Vec::new(), coming.chunks(10));
        for token in view.iter() {
            view.set(token.id.hash, Some(token.clone()));
            coming.next().into_iter().flatten().for_each(|token| drop(view.set(token.id.hash, Some(token.clone()))));
            seen.extend(Some(token.audit_counter).filter(|n| *n < 2000));
        }
        seen.sort_unstable();
        assert!(seen.into_iter().eq(0..2000));
    }
}
