//! The clients of each [`Creator`]. The tokens of a deleted client stay in memory until they expire, so it counts for its
//! creators until then, or until the node restarts.

use crate::holders::Creator;
use quorate_raft::DocumentKey;
use std::{
    collections::{HashMap, HashSet},
    time::{Duration, Instant},
};

/// Number of clients above which the sum of their tokens is reused, and for how long.
const MANY_CLIENTS: usize = 256;
const SUM_LIFE: Duration = Duration::from_secs(1);

#[derive(Default)]
struct Clients {
    keys: HashSet<DocumentKey>,
    /// The last sum of their tokens, in bytes.
    sum: u64,
    summed: Option<Instant>,
}

/// How to get the size of the tokens of a creator's clients.
pub(super) enum Sum {
    /// It is known.
    Known(u64),
    /// These clients have to be added up.
    Due(Vec<DocumentKey>),
}

/// The index. No entry is empty.
#[derive(Default)]
pub(super) struct Creators {
    by_client: HashMap<DocumentKey, Vec<Creator>>,
    by_creator: HashMap<Creator, Clients>,
    deleted: HashSet<DocumentKey>,
    /// Number of deleted clients that still had tokens at the last check.
    retained: usize,
}

impl Creators {
    pub fn of(&self, client: &DocumentKey) -> Vec<Creator> {
        self.by_client.get(client).cloned().unwrap_or_default()
    }

    /// Replaces the creators of a client.
    pub fn set(&mut self, client: &DocumentKey, creators: Vec<Creator>) {
        self.deleted.remove(client);
        for former in self.by_client.remove(client).unwrap_or_default() {
            let Some(clients) = self.by_creator.get_mut(&former) else { continue };
            clients.keys.remove(client);
            if clients.keys.is_empty() {
                self.by_creator.remove(&former);
            }
        }

        for creator in &creators {
            self.by_creator.entry(creator.clone()).or_default().keys.insert(client.clone());
        }
        if !creators.is_empty() {
            self.by_client.insert(client.clone(), creators);
        }
    }

    /// Notes that a client is deleted. Each time the deleted ones have doubled, those without tokens are forgotten.
    pub fn delete(&mut self, client: &DocumentKey, has_tokens: impl Fn(&DocumentKey) -> bool) {
        if self.deleted.len() > 2 * self.retained {
            let empty: Vec<DocumentKey> = self.deleted.iter().filter(|it| !has_tokens(it)).cloned().collect();
            for client in &empty {
                self.set(client, Vec::new());
            }
            self.retained = self.deleted.len();
        }

        if self.by_client.contains_key(client) {
            self.deleted.insert(client.clone());
        }
    }

    /// Begins to add up the tokens of a creator's clients. The result goes to [`Self::finish_sum`].
    pub fn begin_sum(&mut self, creator: &Creator) -> Sum {
        let Some(clients) = self.by_creator.get_mut(creator) else { return Sum::Known(0) };
        if clients.keys.len() > MANY_CLIENTS && clients.summed.is_some_and(|at| at.elapsed() < SUM_LIFE) {
            return Sum::Known(clients.sum);
        }

        clients.summed = Some(Instant::now());
        Sum::Due(clients.keys.iter().cloned().collect())
    }

    pub fn finish_sum(&mut self, creator: &Creator, sum: u64) {
        if let Some(clients) = self.by_creator.get_mut(creator) {
            clients.sum = sum;
        }
    }
}
