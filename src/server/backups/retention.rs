//! Chooses the backups that are removed. It counts backups and reads no clock, so neither a wrong clock nor a long
//! outage removes more.

use super::place::Found;
use crate::server::config::backups::{Retention, Schedule};
use quorate_app::state::records::backups::name::Name;
use std::collections::BTreeSet;

/// Returns the backups of a place that are not needed, now that the cluster has `latest`. `found` is sorted, oldest first.
pub fn needless(found: &[Found], latest: Name, schedule: Schedule, retention: Retention) -> Vec<Name> {
    if retention.newest == 0 || !found.iter().any(|found| found.name == latest && found.is_checked) {
        return Vec::new();
    }
    let day = |name: Name| name.taken / 86_400;
    let (mut kept, mut days, mut needless) = (1, BTreeSet::from([day(latest)]), Vec::new());
    for &Found { name, is_checked, .. } in found.iter().rev() {
        let (period, current) = (schedule.period(name.taken), schedule.period(latest.taken));
        if name.series != latest.series || name == latest || period > current {
            continue;
        }
        let is_last_of_day = days.len() < retention.days && !days.contains(&day(name));
        // Another one of the current period is that of a node that lost the race.
        if is_checked && period < current && (kept < retention.newest || is_last_of_day) {
            kept += 1;
            days.insert(day(name));
        } else {
            needless.push(name);
        }
    }
    needless
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the backups that stay, by their hours. `?` marks one that was not checked, `!` one of another cluster.
    fn left(found: &str, latest: u64, newest: usize, days: usize) -> String {
        let one = |word: &str| {
            let hour: u64 = word.trim_end_matches(['?', '!']).parse().expect("an hour");
            let name = Name { taken: hour * 3600, series: u64::from(word.ends_with('!')), node: 1 };
            Found { name, bytes: 1, is_checked: !word.ends_with('?') }
        };
        let all: Vec<_> = found.split(' ').map(one).collect();
        let schedule = Schedule { every: 2 * 3600, at: 0 };
        let gone = needless(&all, one(&latest.to_string()).name, schedule, Retention { newest, days });
        found.split(' ').filter(|word| !gone.contains(&one(word).name)).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn the_newest_stay_and_the_last_of_each_day() {
        assert_eq!(left("2 4 6 8", 8, 2, 0), "6 8");
        assert_eq!(left("2 4 6 8", 8, 1, 0), "8");
        assert_eq!(left("2 4 6 8", 8, 0, 0), "2 4 6 8");
        assert_eq!(left("2 22 26 46 50 52 54", 54, 2, 2), "46 52 54");
        assert_eq!(left("2 22 26 46 9000", 9000, 1, 3), "22 46 9000", "days without a backup do not count");
    }

    #[test]
    fn a_backup_that_was_not_checked_displaces_none() {
        assert_eq!(left("2 4? 6? 8", 8, 2, 0), "2 8");
        assert_eq!(left("2 4 8?", 8, 1, 0), "2 4 8?");
        assert_eq!(left("2 4", 8, 1, 0), "2 4", "the last one lies in another node's folder");
    }

    #[test]
    fn other_clusters_and_later_periods_are_left_alone() {
        assert_eq!(left("2! 4 6! 8 10? 12", 8, 1, 0), "2! 6! 8 10? 12");
        assert_eq!(left("6 8 9", 8, 5, 0), "6 8", "two leaders were at work");
    }
}
