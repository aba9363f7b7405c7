//! Digests of the replicated state, by which replicas check that they agree (G9).
//!
//! After an entry with [`Command::ComputeDigest`](crate::Command::ComputeDigest), the state machine freezes the state.
//! The digest is the CRC-32 and the size of the snapshot that this state would give. It detects accidents, not attacks.

use super::disk::{in_background, lock};
use crate::{actor_set::Clock, formats::FormatLevel, state::Frozen};
use serde::{Deserialize, Serialize};
use std::{
    io,
    sync::{Arc, Mutex},
};
use tokio::sync::oneshot;

/// Digest of the state after one log entry. The fields are part of the format of peer messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Digest {
    /// Index of the entry.
    pub index: u64,
    /// Highest format level of the build that computed it. Later builds may encode the same state differently, so only
    /// digests with the same value can be compared.
    pub encoding: u16,
    /// Size of the encoded state.
    pub bytes: u64,
    /// CRC-32 of the encoded state.
    pub crc: u32,
}

/// The state after one log entry.
pub(super) struct Checkpoint {
    pub index: u64,
    pub clock: Clock,
    pub state: Frozen,
}

impl Checkpoint {
    fn digest(self) -> io::Result<Digest> {
        let (mut crc, mut bytes) = (crc32fast::Hasher::new(), 0);
        self.state.write(self.clock, &mut |part| {
            crc.update(&part.0);
            bytes += part.0.len() as u64;
            Ok(())
        })?;
        Ok(Digest { index: self.index, encoding: FormatLevel::LATEST.into(), bytes, crc: crc.finalize() })
    }
}

/// Source of this node's digests. The state is frozen only while a caller waits in [`next`](Self::next), so replaying a
/// long log costs nothing, and at most one digest is computed at a time.
#[derive(Clone, Default)]
pub struct Digests(Arc<Mutex<Option<oneshot::Sender<Checkpoint>>>>);

impl Digests {
    /// Waits for the next entry that asks for a digest, and computes it on a thread with low priority.
    ///
    /// # Errors
    /// Fails if the thread cannot be started, or if another caller has begun to wait.
    pub async fn next(&self) -> io::Result<Digest> {
        let (sender, checkpoint) = oneshot::channel();
        *lock(&self.0) = Some(sender);
        let checkpoint = checkpoint.await.map_err(io::Error::other)?;
        in_background("raft-digest", move || checkpoint.digest()).await
    }

    /// Takes the caller that waits for a checkpoint, if there is one.
    pub(super) fn waiting(&self) -> Option<oneshot::Sender<Checkpoint>> {
        lock(&self.0).take()
    }
}
