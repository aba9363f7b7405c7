//! Memory beyond the quotas, for writes that a login or an end of access needs (ADR 64).
//!
//! A handler cannot prove its purpose: one request may deactivate a client and lengthen its description. So the reserve
//! has a fixed size, and a payer gets only a part of what the others leave. Each node counts what it has admitted.

use crate::{
    app::{Payer, Purpose},
    state::holders::Holder,
};
use std::{
    collections::HashMap,
    sync::{Mutex, MutexGuard, PoisonError},
};

/// Size of the reserve: a share of the budget, and at least enough for some edits of each kind of payer.
const SHARE_OF_BUDGET: u64 = 8;
const MIN_BYTES: u64 = 256 << 10;

/// A payer may hold one in so many bytes of what the others leave.
const SHARE_OF_PAYER: u64 = 4;

/// Bytes that a payer has taken from the reserve, because a holder's quota was reached.
pub(super) struct Draw {
    holder: Holder,
    payer: Payer,
    bytes: u64,
}

/// All draws. No entry is zero or empty.
#[derive(Default)]
struct Draws {
    total: u64,
    by_payer: HashMap<Payer, u64>,
    by_holder: HashMap<Holder, HashMap<Payer, u64>>,
}

impl Draws {
    fn subtract(&mut self, payer: &Payer, bytes: u64) {
        self.total -= take(&mut self.by_payer, payer, bytes);
    }
}

/// Subtracts up to `bytes` from a payer's entry, and returns how many it had.
fn take(drawn: &mut HashMap<Payer, u64>, payer: &Payer, bytes: u64) -> u64 {
    let Some(own) = drawn.get_mut(payer) else { return 0 };
    let taken = bytes.min(*own);
    *own -= taken;
    if *own == 0 {
        drawn.remove(payer);
    }
    taken
}

/// The reserve of this node.
pub(super) struct Reserve {
    bytes: u64,
    draws: Mutex<Draws>,
}

impl Reserve {
    /// Derives the reserve from the budget of the whole state.
    pub fn new(state_bytes: u64) -> Self {
        Self { bytes: (state_bytes / SHARE_OF_BUDGET).max(MIN_BYTES), draws: Mutex::default() }
    }

    fn draws(&self) -> MutexGuard<'_, Draws> {
        self.draws.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns how much of the reserve is open to a payer. Users cannot take what administrators need, and edits cannot
    /// take what an end of access needs.
    const fn open_to(&self, payer: &Payer, purpose: Purpose) -> u64 {
        let quarters = match (purpose, payer) {
            (Purpose::Add | Purpose::Upkeep, _) => 0,
            (Purpose::EndAccess, Payer::Administrator(_)) => 4,
            (Purpose::Change | Purpose::SignIn, Payer::Administrator(_)) => 3,
            (Purpose::EndAccess | Purpose::SignIn, _) => 2,
            (Purpose::Change, _) => 1,
        };
        self.bytes / 4 * quarters
    }

    /// Takes `bytes` by which a payer exceeds the quota of `holder`. Returns `None` if the payer may not have them.
    pub fn draw(&self, holder: &Holder, payer: &Payer, purpose: Purpose, bytes: u64) -> Option<Draw> {
        let mut draws = self.draws();
        let own = draws.by_payer.get(payer).copied().unwrap_or(0);
        let left_by_others = self.open_to(payer, purpose).saturating_sub(draws.total - own);
        if own + bytes > left_by_others / SHARE_OF_PAYER {
            return None;
        }

        draws.total += bytes;
        *draws.by_payer.entry(payer.clone()).or_default() += bytes;
        *draws.by_holder.entry(holder.clone()).or_default().entry(payer.clone()).or_default() += bytes;
        Some(Draw { holder: holder.clone(), payer: payer.clone(), bytes })
    }

    /// Returns a draw whose write did not happen.
    pub fn refund(&self, draw: Draw) {
        let mut draws = self.draws();
        let Some(of_holder) = draws.by_holder.get_mut(&draw.holder) else { return };

        let bytes = take(of_holder, &draw.payer, draw.bytes);
        if of_holder.is_empty() {
            draws.by_holder.remove(&draw.holder);
        }
        draws.subtract(&draw.payer, bytes);
    }

    /// Forgets the draws for a holder that is within its quota again.
    pub fn release(&self, holder: &Holder) {
        let mut draws = self.draws();
        for (payer, bytes) in draws.by_holder.remove(holder).unwrap_or_default() {
            draws.subtract(&payer, bytes);
        }
    }

    /// Returns the part that is in use, from 0 to 1.
    #[expect(clippy::cast_precision_loss, reason = "the result is for a metric")]
    pub fn in_use(&self) -> f64 {
        self.draws().total as f64 / self.bytes as f64
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_raft::{DocumentKey, Kind, RealmPath};

    fn key(id: &str) -> DocumentKey {
        DocumentKey::new(&RealmPath::root(), Kind::User, id)
    }

    /// Draws until not even one byte is left for the payer, and returns how many it got.
    fn exhaust(reserve: &Reserve, payer: &Payer, purpose: Purpose) -> u64 {
        let realm = Holder::Realm(RealmPath::root());
        let sizes = (0..32).rev().map(|power| 1 << power);
        sizes.filter(|bytes| reserve.draw(&realm, payer, purpose, *bytes).is_some()).sum()
    }

    #[test]
    fn no_purpose_exceeds_the_reserve_and_lesser_ones_leave_room() {
        let reserve = Reserve::new(0);
        let users = || (0..200).map(|n| Payer::User(key(&format!("user{n}"))));
        let administrator = Payer::Administrator(key("admin"));
        assert_eq!(exhaust(&reserve, &administrator, Purpose::Add), 0);

        let by_changes: u64 = users().map(|user| exhaust(&reserve, &user, Purpose::Change)).sum();
        assert!(by_changes <= MIN_BYTES / 4);
        assert!(exhaust(&reserve, &Payer::User(key("late")), Purpose::SignIn) >= MIN_BYTES / 16);

        let by_removals: u64 = users().map(|user| exhaust(&reserve, &user, Purpose::EndAccess)).sum();
        assert!(by_changes + by_removals <= MIN_BYTES / 2);
        assert!(exhaust(&reserve, &administrator, Purpose::Change) >= MIN_BYTES / 16);
        assert!(exhaust(&reserve, &administrator, Purpose::EndAccess) >= MIN_BYTES / 16);
    }

    #[test]
    fn only_a_refund_or_the_holder_of_the_draw_frees_it() {
        let reserve = Reserve::new(0);
        let payer = Payer::User(key("ada"));
        let realm = Holder::Realm(RealmPath::root());

        let draw = reserve.draw(&realm, &payer, Purpose::Change, 100).expect("there is room");
        reserve.refund(draw);
        let all = exhaust(&reserve, &payer, Purpose::Change);
        assert_eq!(all, MIN_BYTES / 16);

        reserve.release(&Holder::subject(&key("ada")));
        assert_eq!(exhaust(&reserve, &payer, Purpose::Change), 0);

        reserve.release(&realm);
        assert_eq!(exhaust(&reserve, &payer, Purpose::Change), all);
    }
}
