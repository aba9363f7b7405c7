//! Decides which trials of a node run. The parties that wait take turns (ADR 71).

use super::Purpose;
use quorate_raft::{DocumentKey, RealmPath};
use std::{
    mem::discriminant,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};
use tokio::sync::watch;

/// Maximum number of running trials of one party for one purpose.
pub(super) const MAX_RUNNING_OF_PARTY: usize = 2;

/// Maximum number of running and waiting trials of one party for one purpose.
const MAX_QUEUED_OF_PARTY: usize = 16;

/// Maximum number of running and waiting trials in a pool.
const MAX_QUEUED: usize = 1024;

/// Those who share a turn.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Party {
    /// The administrators of the top-level realm.
    Operators,
    /// The administrators of another realm.
    Administrators(RealmPath),
    /// A team, or another caller who is in none.
    Delegate(DocumentKey),
}

/// What a trial waits for. Each purpose has its own pool for each kind of party, so no plan delays an apply, and no team
/// an administrator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claim {
    /// Whose trial it is.
    pub party: Party,
    /// Its use.
    pub purpose: Purpose,
}

impl Claim {
    pub(super) fn shares_pool(&self, other: &Self) -> bool {
        self.purpose == other.purpose && discriminant(&self.party) == discriminant(&other.party)
    }

    const fn pool_size(&self) -> usize {
        match self.party {
            Party::Operators => MAX_RUNNING_OF_PARTY,
            Party::Administrators(_) => 4,
            Party::Delegate(_) => 8,
        }
    }
}

struct Place {
    claim: Claim,
    has_turn: watch::Sender<bool>,
}

#[derive(Default)]
struct Places {
    running: Vec<Arc<Place>>,
    waiting: Vec<Arc<Place>>,
}

impl Places {
    fn has_room(&self, claim: &Claim) -> bool {
        let in_pool = self.running.iter().filter(|place| place.claim.shares_pool(claim));

        in_pool.clone().count() < claim.pool_size()
            && in_pool.filter(|place| place.claim == *claim).count() < MAX_RUNNING_OF_PARTY
    }

    /// Starts the first trials that have room. The other trials of their parties go to the end.
    fn advance(&mut self) {
        while let Some(next) = self.waiting.iter().position(|place| self.has_room(&place.claim)) {
            let place = self.waiting.remove(next);
            self.waiting.sort_by_key(|other| other.claim == place.claim);

            place.has_turn.send_replace(true);
            self.running.push(place);
        }
    }
}

/// Running and waiting trials.
#[derive(Clone, Default)]
pub struct Queue(Arc<Mutex<Places>>);

impl Queue {
    fn places(&self) -> MutexGuard<'_, Places> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Adds a trial, unless too many are waiting.
    pub fn enter(&self, claim: Claim) -> Option<Ticket> {
        let mut places = self.places();

        let in_pool = places.running.iter().chain(&places.waiting).filter(|place| place.claim.shares_pool(&claim));
        let of_party = in_pool.clone().filter(|place| place.claim == claim);
        if in_pool.count() >= MAX_QUEUED || of_party.count() >= MAX_QUEUED_OF_PARTY {
            return None;
        }

        let place = Arc::new(Place { claim, has_turn: watch::Sender::new(false) });
        places.waiting.push(place.clone());
        places.advance();

        Some(Ticket { queue: self.clone(), place })
    }
}

/// A trial's place in the queue, until it is dropped.
pub struct Ticket {
    queue: Queue,
    place: Arc<Place>,
}

impl Ticket {
    pub(super) fn claim(&self) -> &Claim {
        &self.place.claim
    }

    /// Whether the trial may run.
    pub fn has_turn(&self) -> bool {
        *self.place.has_turn.borrow()
    }

    /// Waits until the trial may run.
    pub(super) async fn turn(&self) {
        let mut has_turn = self.place.has_turn.subscribe();
        drop(has_turn.wait_for(|has_turn| *has_turn).await);
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        let mut places = self.queue.places();

        places.running.retain(|place| !Arc::ptr_eq(place, &self.place));
        places.waiting.retain(|place| !Arc::ptr_eq(place, &self.place));
        places.advance();
    }
}
