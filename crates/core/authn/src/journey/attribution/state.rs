//! The part of a journey's state that records to which user its results belong.

use super::{
    factors::{Factor, Verifier},
    input::CallerInput,
};
use crate::journey::{node_error::NodeError, state::Frame};
use quorate_crypto::secrets::sha256;
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Largest number of recorded positions. Further ones count as depending on a factor.
const MAX_OPEN_POSITIONS: usize = 64;

/// The user to whom the results of a journey belong, and what depends on that user.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Attribution {
    /// Kind and id of the identity that the journey was about last.
    pub(super) user: Option<(Kind, String)>,
    /// Authentication level before the first user was named.
    pub(super) initial_level: i32,
    /// Session properties before the first user was named.
    pub(super) initial_properties: BTreeMap<String, String>,
    /// Factors of the user on which the current position depends.
    pub(super) factors: BTreeSet<Factor>,
    /// Digests of the positions that can be reached without a factor.
    open: BTreeSet<u32>,
    /// Names of the attributes that were collected for a previous user.
    pub(super) inherited: BTreeSet<String>,
    /// Names of the attributes with an email address that may not be the user's.
    pub(super) doubtful_addresses: BTreeSet<String>,
    /// What the caller has typed that could name a user.
    pub(crate) input: CallerInput,
    /// Whether the current position depends on a factor of a previous user. The journey ends in this request.
    #[serde(skip)]
    pub(super) is_mixed: bool,
}

impl Attribution {
    /// Checks that the journey may continue.
    ///
    /// # Errors
    /// If it has reached its position with the factor of one user, and is about another one now.
    pub fn check(&self) -> Result<(), NodeError> {
        match self.is_mixed {
            true => Err(NodeError::of(
                "the journey changed its user after it had verified a factor of the previous one; to let users start \
                 over, connect the outcome to a node before the first factor",
            )),
            false => Ok(()),
        }
    }

    /// Records that the journey has moved to the position `at`.
    pub fn arrive(&mut self, at: &[Frame]) {
        let position = digest(at, None);
        if self.factors.is_empty() || self.open.contains(&position) {
            self.factors.clear();
            self.add_open(position);
        }
    }

    /// Records that the journey leaves the node at `at`. If that node verifies a factor and needs none to be reached,
    /// every caller can also reach the nodes that follow a failure.
    pub fn leave(&mut self, at: &[Frame], node_type: &str, connections: &BTreeMap<String, String>) {
        let Some(verifier) = Verifier::of(node_type).filter(|_| self.open.contains(&digest(at, None))) else { return };
        for (_, next) in connections.iter().filter(|(outcome, _)| !verifier.is_result(outcome)) {
            self.add_open(digest(at, Some(next)));
        }
    }

    /// Whether the journey has verified nothing but the means of a password reset.
    pub fn has_only_recovery_factors(&self) -> bool {
        let is_recovery = |factor: &Factor| matches!(factor, Factor::Mailbox | Factor::Questions);
        self.factors.iter().any(is_recovery) && !self.factors.contains(&Factor::Password)
    }

    /// Whether the current position depends on a factor of another user than the one with this id.
    pub fn depends_on_other_user(&self, id: &str) -> bool {
        !self.factors.is_empty() && self.user_id() != Some(id)
    }

    /// Returns the id of the user to whom the results belong.
    pub fn user_id(&self) -> Option<&str> {
        self.user.as_ref().map(|(_, id)| id.as_str())
    }

    /// Returns the key of the user to whom the results belong.
    pub fn user_key(&self, realm: &RealmPath) -> Option<DocumentKey> {
        self.user.as_ref().map(|(kind, id)| DocumentKey::new(realm, *kind, id))
    }

    fn add_open(&mut self, position: u32) {
        if self.open.len() < MAX_OPEN_POSITIONS {
            self.open.insert(position);
        }
    }
}

/// Returns a short digest of a position, or of the node `sibling` in the same tree. The client stores it.
fn digest(at: &[Frame], sibling: Option<&str>) -> u32 {
    let mut path: Vec<&str> = at.iter().flat_map(|frame| [frame.tree.as_str(), frame.node.as_str()]).collect();
    if let (Some(last), Some(sibling)) = (path.last_mut(), sibling) {
        *last = sibling;
    }
    let [a, b, c, d, ..] = sha256(path.join("\0").as_bytes());
    u32::from_be_bytes([a, b, c, d])
}
