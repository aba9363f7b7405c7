//! First outcomes of refreshes, kept until no copy of their proposals can have an effect (ADR 9).
//!
//! Every refresh that issues a JWT leaves one for two minutes, so they are stored in a compact form.

use crate::{buckets::Buckets, ids::ProposalId, outcome::Outcome, time::Timestamp};
use std::collections::BTreeSet;

/// An [`Outcome`] is as large as its largest rejection.
#[derive(Clone, Debug, PartialEq)]
enum CompactOutcome {
    Issued { issued: Timestamp, expires: Timestamp },
    Other(Box<Outcome>),
}

impl CompactOutcome {
    fn of(outcome: Outcome) -> Self {
        match outcome {
            Outcome::Issued { issued, expires } => Self::Issued { issued, expires },
            other => Self::Other(Box::new(other)),
        }
    }

    fn expand(&self) -> Outcome {
        match self {
            &Self::Issued { issued, expires } => Outcome::Issued { issued, expires },
            Self::Other(other) => Outcome::clone(other),
        }
    }
}

/// The outcomes of one shard.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct RefreshOutcomes {
    by_proposal: Buckets<(CompactOutcome, Timestamp), ProposalId>,
    // INVARIANT: one entry for each outcome, except in a `frozen` copy.
    deletions: BTreeSet<(Timestamp, ProposalId)>,
}

impl RefreshOutcomes {
    pub fn len(&self) -> usize {
        self.by_proposal.len()
    }

    pub fn get(&self, id: ProposalId) -> Option<Outcome> {
        self.by_proposal.get(&id).map(|(outcome, _)| outcome.expand())
    }

    /// Returns all outcomes in the order of their ids, each with the time of its deletion.
    pub fn iter(&self) -> impl Iterator<Item = (ProposalId, Outcome, Timestamp)> {
        self.by_proposal.iter().map(|(id, (outcome, until))| (*id, outcome.expand(), *until))
    }

    /// Stores the outcome of a proposal that has none yet.
    pub fn insert(&mut self, id: ProposalId, outcome: Outcome, until: Timestamp) {
        self.by_proposal.insert(id, (CompactOutcome::of(outcome), until));
        self.deletions.insert((until, id));
    }

    pub fn next_deletion(&self) -> Option<Timestamp> {
        self.deletions.first().map(|&(when, _)| when)
    }

    /// Removes the outcome of the [`next_deletion`](Self::next_deletion).
    pub fn remove_first(&mut self) {
        if let Some((_, id)) = self.deletions.pop_first() {
            self.by_proposal.remove(&id);
        }
    }

    /// Returns a cheap copy without the index, for a snapshot.
    pub fn frozen(&self) -> Self {
        Self { by_proposal: self.by_proposal.clone(), deletions: BTreeSet::new() }
    }
}
