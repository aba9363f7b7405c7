//! What a node reports about its data directory.

use super::health::Reason;
use crate::types::{LogId, Vote};
use openraft::storage::{RaftLogReader as _, RaftLogStorage as _};
use quorate_raft::store::LogStore;
use serde::{Deserialize, Serialize};
use std::{fmt, io};

/// State of a data directory. The order of the variants is part of the format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Volume {
    /// The directory belongs to no cluster.
    Blank,
    /// The directory belongs to a cluster, but has no log yet.
    Founding,
    /// The directory has a log or a vote.
    Member,
    /// The directory lacks votes or entries that this node has confirmed, or its log has diverged from the leader's.
    Behind,
}

/// The newest vote and log entry that a node has confirmed. The fields are part of the format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    /// Newest vote.
    pub vote: Vote,
    /// Last log entry, if any.
    pub last: Option<LogId>,
}

impl Mark {
    /// Reads the mark from the log in a data directory.
    pub(crate) async fn of(log: &mut LogStore) -> io::Result<Self> {
        let vote = log.get_log_reader().await.read_vote().await?;
        Ok(Self { vote: vote.unwrap_or(Self::nothing().vote), last: log.get_log_state().await?.last_log_id })
    }

    /// Returns the mark of a new directory.
    pub(crate) fn nothing() -> Self {
        Self { vote: Vote::new(0, 0), last: None }
    }

    /// Whether a directory that holds `other` lacks something of this mark. Votes only grow, and so does the log under
    /// one vote.
    pub(crate) fn is_after(&self, other: &Self) -> bool {
        (self.vote.leader_id, self.last) > (other.vote.leader_id, other.last)
    }
}

impl fmt::Display for Mark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "term {}", self.vote.leader_id.term)?;
        self.last.map_or(Ok(()), |last| write!(f, " and entry {}", last.index))
    }
}

/// State that a node reports to another node. The fields are part of the format.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// State of the data directory.
    pub volume: Volume,
    /// Random number that identifies this run of the process.
    pub run: u128,
    /// Newest vote and entry that the asking node has confirmed to this one.
    pub mark: Option<Mark>,
    /// Reason why the node is not ready.
    pub reason: Option<Reason>,
    /// Leader, if the node knows it.
    pub leader: Option<u64>,
    /// Index of the last entry in the log.
    pub last_log: u64,
    /// Index of the last applied entry.
    pub applied: u64,
}

/// Step of a replacement that was completed. The order of the variants is part of the format.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Step {
    /// The node has its data and votes: there is nothing to do.
    Complete,
    /// The node was removed from the cluster.
    Removed,
    /// The node was added without a vote.
    Added,
    /// The node receives the data.
    CatchingUp {
        /// Number of entries that it lacks.
        lacks: u64,
    },
    /// The node votes again.
    Promoted,
}
