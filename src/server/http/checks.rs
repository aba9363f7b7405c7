//! Tracks the clients that regularly check readiness, such as load balancers. They must see that this node is not ready
//! before it stops.
//!
//! Without such checks, a node stops at once. It also does so if the checks are too rare to notice in time.

use std::{
    collections::HashMap,
    net::IpAddr,
    sync::{Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};
use tokio::{
    sync::Notify,
    time::{sleep, timeout},
};

/// Number of failed checks after which load balancers usually remove a node.
const FAILURES: u32 = 3;

/// Time for a load balancer to react to its last check.
const MARGIN: Duration = Duration::from_millis(50);

/// Tolerated delay of a check. After that, its sender counts as gone.
const DELAY: Duration = Duration::from_millis(500);

/// Maximum number of tracked clients. There are few load balancers.
const MOST: usize = 64;

/// Clients that check readiness.
#[derive(Debug, Default)]
pub struct Checks {
    state: Mutex<State>,
    heard: Notify,
}

#[derive(Debug, Default)]
struct State {
    checkers: HashMap<IpAddr, Checker>,
    stopping: bool,
}

#[derive(Debug)]
struct Checker {
    last: Instant,
    /// Time between the last two checks.
    interval: Option<Duration>,
    /// Number of checks that were told that this node is stopping.
    told: u32,
}

impl Checker {
    /// Whether the client still sends checks, and often enough to notice within `within`.
    fn could_notice(&self, now: Instant, within: Duration) -> bool {
        let still = |interval| now.saturating_duration_since(self.last) <= interval * 2 + DELAY;
        self.interval.is_some_and(|interval| interval * FAILURES <= within && still(interval))
    }
}

impl Checks {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records a check. The caller responds to it afterwards.
    pub fn asked(&self, who: IpAddr) {
        self.asked_at(who, Instant::now());
    }

    fn asked_at(&self, who: IpAddr, now: Instant) {
        let mut state = self.state();
        let stopping = state.stopping;
        if state.checkers.len() >= MOST && !state.checkers.contains_key(&who) {
            let oldest = state.checkers.iter().min_by_key(|(_, checker)| checker.last).map(|(who, _)| *who);
            oldest.map(|who| state.checkers.remove(&who));
        }
        let checker = state.checkers.entry(who).or_insert(Checker { last: now, interval: None, told: 0 });
        if checker.last != now {
            checker.interval = Some(now - checker.last);
        }
        checker.last = now;
        checker.told += u32::from(stopping);
        self.heard.notify_one();
    }

    /// Marks the node as stopping: later checks are told so.
    pub fn stop(&self) {
        self.state().stopping = true;
    }

    /// Waits until all clients that can notice in time have done so.
    pub async fn noticed(&self, within: Duration) {
        let unaware = || {
            let now = Instant::now();
            self.state().checkers.values().any(|one| one.told < FAILURES && one.could_notice(now, within))
        };
        if !unaware() {
            return;
        }
        tracing::info!("not ready; serving until load balancer health checks have noticed");
        let all = async {
            while unaware() {
                drop(timeout(DELAY, self.heard.notified()).await);
            }
            sleep(MARGIN).await;
        };
        drop(timeout(within, all).await);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BALANCER: IpAddr = IpAddr::V4(std::net::Ipv4Addr::LOCALHOST);
    const WITHIN: Duration = Duration::from_secs(3600);

    fn checked(ago: &[u64]) -> Checks {
        let (checks, now) = (Checks::default(), Instant::now());
        for seconds in ago {
            checks.asked_at(
                BALANCER,
                now.checked_sub(Duration::from_secs(*seconds)).expect("the machine is up that long"),
            );
        }
        checks
    }

    fn waits(checks: &Checks) -> bool {
        use futures_util::FutureExt;
        checks.stop();
        checks.noticed(WITHIN).now_or_never().is_none()
    }

    #[actix_web::test]
    async fn only_who_still_checks_and_can_notice_is_waited_for() {
        assert!(!waits(&checked(&[])), "nobody checks");
        assert!(!waits(&checked(&[1])), "somebody looked once");
        assert!(waits(&checked(&[20, 10])), "a balancer");
        assert!(!waits(&checked(&[60, 50])), "it checked every 10 s, and is gone");
        let rare = checked(&[20, 10]);
        rare.stop();
        tokio::time::timeout(WITHIN, rare.noticed(Duration::from_secs(20))).await.expect("three checks take longer");
    }

    #[actix_web::test]
    async fn a_balancer_has_noticed_after_three_checks() {
        let checks = std::sync::Arc::new(checked(&[20, 10]));
        checks.asked(BALANCER);
        checks.stop();
        let noticed = actix_web::rt::spawn({
            let checks = checks.clone();
            async move { checks.noticed(WITHIN).await }
        });
        for _ in 0..FAILURES {
            tokio::task::yield_now().await;
            assert!(!noticed.is_finished());
            checks.asked(BALANCER);
        }
        noticed.await.expect("ends");
    }
}
