//! A quota has a size, and also a share of the memory that all others leave (ADR 58). So no number of payers fills the
//! budget before each of them is rejected, while one that holds little is served as long as anything is free.

/// Quota of each payer of one kind.
#[derive(Clone, Copy)]
pub(super) struct Quota {
    /// Its size.
    pub bytes: u64,
    /// The most that the payer may hold while no other holds anything. It shrinks with the free memory.
    alone: u64,
    /// Budget of the whole state.
    budget: u64,
}

impl Quota {
    /// Creates a quota with a share of the budget, in sixteenths. That share is also its size, unless `bytes` is set.
    pub fn new(budget: u64, share: u64, bytes: Option<u64>) -> Self {
        let default = budget / 16 * share;
        Self { bytes: bytes.unwrap_or(default), alone: bytes.unwrap_or(0).max(default), budget }
    }

    /// Returns a quota that is larger by one in so many bytes.
    pub const fn with_headroom(self, one_in: u64) -> Self {
        Self {
            bytes: self.bytes.saturating_add(self.bytes / one_in),
            alone: self.alone.saturating_add(self.alone / one_in),
            budget: self.budget,
        }
    }

    /// Returns the most that a payer may hold, if it has `own` bytes of a state of `total` bytes.
    pub fn allowance(self, own: u64, total: u64) -> u64 {
        let left_by_others = self.budget.saturating_sub(total.saturating_sub(own));
        let share = u128::from(self.alone) * u128::from(left_by_others) / u128::from(self.budget.max(1));
        self.bytes.min(u64::try_from(share).unwrap_or(u64::MAX))
    }
}

/// One in so many bytes of a common quota are kept for parties that hold little.
const KEPT_PART: u64 = 6;

/// A party may always fill one in so many bytes of what the others leave.
const LEAST_SHARE: u64 = 32;

/// Returns how much one party may hold of a common `allowance`, of which all other parties hold `of_others`: nine tenths
/// of what they leave outside the kept part.
///
/// No party gets all that is left. So the size at which parties are rejected falls steadily as the quota fills, and a
/// party that grows is rejected before any that holds less.
pub(super) fn party_share(allowance: u64, of_others: u64) -> u64 {
    let left = allowance.saturating_sub(of_others);
    let outside_kept_part = left.saturating_sub(allowance / KEPT_PART);
    (outside_kept_part / 10 * 9).max(left / LEAST_SHARE)
}

/// Returns how much some parties hold for a user, above their shares of `allowance`. They have stored it while the
/// allowance was larger, so it must not count against the user's other clients.
pub(super) fn above_shares(allowance: u64, mut of_clients: Vec<u64>) -> u64 {
    of_clients.sort_unstable();

    let mut left = allowance;
    let mut above = 0;
    for held in of_clients.into_iter().rev() {
        let within = held.min(left / 2);
        left -= within;
        above += held - within;
    }
    above
}

/// Returns how much of a user's `allowance` one client may hold: half of what the user's other records leave. A client
/// can hold more if the allowance has shrunk since: see [`above_shares`]. `of_user` includes `of_client`.
pub(super) const fn client_share(allowance: u64, of_user: u64, of_client: u64) -> u64 {
    allowance.saturating_sub(of_user.saturating_sub(of_client)) / 2
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALLOWANCE: u64 = 1 << 20;

    #[test]
    fn a_party_that_fills_its_share_stops_no_smaller_party() {
        let sizes = || (0..100).map(|percent| ALLOWANCE / 100 * percent);

        for of_rest in sizes() {
            for modest in sizes() {
                let greedy = party_share(ALLOWANCE, of_rest + modest);
                let is_smaller = modest + ALLOWANCE / 1000 < greedy;
                let is_served = modest < party_share(ALLOWANCE, of_rest + greedy);
                assert!(is_served || !is_smaller, "{modest} beside {greedy} and {of_rest}");
            }
        }
    }

    #[test]
    fn ten_parties_leave_an_eighth() {
        assert!(party_share(ALLOWANCE, 0).abs_diff(ALLOWANCE / 4 * 3) < 10);

        let held = (0..10).fold(0, |held, _| held + party_share(ALLOWANCE, held));
        assert!(ALLOWANCE - held > ALLOWANCE / 8, "{held}");
        assert_eq!(party_share(ALLOWANCE, 2 * ALLOWANCE), 0);
    }

    #[test]
    fn full_shares_leave_a_share_of_a_smaller_allowance() {
        let of_clients = vec![ALLOWANCE / 8, ALLOWANCE / 2, ALLOWANCE / 4];
        let of_user: u64 = of_clients.iter().sum();
        assert_eq!(above_shares(ALLOWANCE, of_clients.clone()), 0);

        let smaller = ALLOWANCE / 8;
        let counted = of_user - above_shares(smaller, of_clients);
        assert_eq!(client_share(smaller, counted, 0), smaller / 16);
    }
}
