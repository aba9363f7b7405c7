//! View of the refresh tokens, whether or not they have expired.

use arc_swap::ArcSwap;
use quorate_raft::{grant_sets::RefreshTokens, limits::SHARDS};
use std::sync::Arc;

/// The latest clone of each shard's tokens.
#[derive(Default)]
pub struct RefreshView([ArcSwap<RefreshTokens>; SHARDS as usize]);

impl RefreshView {
    pub fn publish(&self, shard: usize, tokens: &RefreshTokens) {
        if !self.0[shard].load().table().is_same(tokens.table()) {
            self.0[shard].store(Arc::new(tokens.clone()));
        }
    }

    /// Returns the tokens of the shard with this routing hint.
    pub fn shard(&self, hint: u8) -> Arc<RefreshTokens> {
        self.0[usize::from(hint % SHARDS)].load_full()
    }

    /// Returns the tokens of all shards. Reading them blocks on the disk.
    pub fn shards(&self) -> impl Iterator<Item = Arc<RefreshTokens>> {
        self.0.iter().map(ArcSwap::load_full)
    }

    /// Returns the number of tokens.
    pub fn count(&self) -> usize {
        self.shards().map(|shard| shard.len()).sum()
    }
}
