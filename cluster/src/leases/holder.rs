//! A member's own lease: its row in the roster, the renewal, and local reads.

use crate::{
    propose::ProposeError,
    read::ReadError,
    shared::{Node, Shared},
    wire::{
        admin::AdminError,
        status::{LeaseState, LeaseStatus},
    },
};
use quorate_base::telemetry;
use quorate_raft::{
    Command, DurationMs, FormatLevel, Outcome, Timestamp,
    local_read::{LocalRead, STALE_AFTER},
    roster::{ReleaseCause, RosterCommand},
};
use std::{
    sync::{Arc, atomic::Ordering},
    time::Duration,
};
use tokio::time::{Instant, MissedTickBehavior, interval, sleep, timeout};

/// Time without a check after which a member releases its row, so that its failure delays nobody.
const IDLE: Duration = Duration::from_secs(600);

/// Pause after a change of the roster has failed.
const PAUSE: Duration = Duration::from_secs(1);

/// Time for which a shutdown or the removal of a member waits for its release, besides the allowance for latency.
const RELEASE: Duration = Duration::from_secs(1);

/// Returns how long a lease lasts for its holder. The margin covers a clock that is 8.3 % slow while that of a waiting
/// node is 8.3 % fast, the limit of chrony's default slewing.
fn validity(duration: Duration) -> Duration {
    duration * 4 / 5
}

impl Shared {
    /// Returns the lease, if this node has one.
    fn read_lease(&self) -> Option<LocalRead> {
        // In this order: the barrier may have applied a release.
        let (age, generation) = self.leases.last_barrier(&self.settings)?;
        let duration = Duration::from_millis(self.applied.borrow().roster.listed(self.settings.node_id)?.0);
        (age < validity(duration)).then_some(LocalRead { margin: duration, is_stale: false, generation })
    }

    /// Whether a lack of quorum is the only reason for which barriers can fail here.
    fn is_serving_member(&self) -> bool {
        self.failed.borrow().is_none() && !self.is_removed() && self.excluded().is_none()
    }

    fn estimated_log_time(&self) -> Timestamp {
        self.clock_estimate.now(self.reading(), self.applied.borrow().at)
    }

    /// Proposes a change of the roster. Returns whether it was made.
    pub async fn change_roster(&self, command: RosterCommand) -> bool {
        matches!(self.propose(Command::Roster(command)).await, Ok(Outcome::Done))
    }

    /// Releases a listed member. Returns whether this call did.
    pub async fn release(&self, node: u64, cause: ReleaseCause) -> bool {
        let is_released = self.change_roster(RosterCommand::Release { node, cause }).await;
        telemetry::count_lease_releases(cause.label(), is_released.into());
        is_released
    }

    /// Releases a member that is about to leave, and waits until its row is deleted. If that fails, removals wait for the
    /// member as if it had crashed.
    pub async fn release_before_leaving(&self, node: u64, cause: ReleaseCause) {
        let mut applied = self.applied.clone();
        let is_listed = applied.borrow().roster.listed(node).is_some();
        let released = async {
            if is_listed {
                self.release(node, cause).await;
            }
            let _ = applied.wait_for(|applied| !applied.roster.holders.contains_key(&node)).await;
        };
        let _ = timeout(RELEASE + self.allowance() * 2, released).await;
    }

    /// Enables or disables leases for the whole cluster.
    pub async fn switch_leases(&self, command: RosterCommand) -> Result<(), AdminError> {
        match self.propose(Command::Roster(command)).await {
            Ok(Outcome::Done) => self.roster_settled().await.map_err(|_| AdminError::Unknown),
            Err(ProposeError::NeedsLevel(_)) => Err(AdminError::rejected(
                "no node holds a lease before `quorate cluster upgrade`. To keep it so afterwards, set \
                 `leases.enabled = false` on all nodes",
            )),
            Err(ProposeError::NoQuorum) => Err(AdminError::NotLeader(None)),
            Ok(_) | Err(_) => Err(AdminError::Unknown),
        }
    }

    /// Returns the lease of each member, as far as this node has applied the log.
    pub fn lease_status(&self) -> LeaseStatus {
        let (roster, now) = (self.applied.borrow().roster.clone(), self.estimated_log_time());
        let state = |id| match roster.listed(id) {
            Some(_) => LeaseState::Held,
            None if roster.holders.contains_key(&id) || roster.is_backing_off(id, now) => LeaseState::Released,
            None => LeaseState::None,
        };
        let members = self.members().into_iter().map(|member| (member.id, state(member.id))).collect();
        LeaseStatus { is_disabled: roster.disabled, members }
    }

    /// Runs a barrier. Its rounds renew the lease; a single node has none.
    pub async fn renewing_barrier(&self) -> Result<(), ReadError> {
        let began = self.leases.begin_barrier(&self.settings);
        self.read_barrier().await?;
        self.leases.pass_barrier(began);
        Ok(())
    }

    /// Whether a process with this id may still permit by a lease. Until then, no other process may get the id: it would
    /// confirm removals that the former one has not applied.
    pub fn may_hold_lease(&self, id: u64) -> bool {
        self.applied.borrow().roster.holders.contains_key(&id)
    }
}

impl Node {
    /// Returns the permission for a local read, if this node has a lease. If not, the node tries to get one.
    pub fn lease(&self) -> Option<LocalRead> {
        self.0.settings.lease_duration?;
        // Reading first keeps the cache line shared between the threads.
        if !self.0.leases.is_wanted.load(Ordering::Relaxed) {
            self.0.leases.is_wanted.store(true, Ordering::Relaxed);
        }
        self.0.read_lease()
    }

    /// Whether this node has a lease.
    pub fn has_lease(&self) -> bool {
        self.0.settings.lease_duration.is_some() && self.0.read_lease().is_some()
    }

    /// Returns the permission for a read of state that is up to `max_age` old, if barriers have been failing. Such a read
    /// has none of the guarantees of a lease.
    pub fn stale_read(&self, max_age: Duration) -> Option<LocalRead> {
        let (leases, settings) = (&self.0.leases, &self.0.settings);
        let (age, generation) = leases.last_barrier(settings)?;
        let is_allowed = age < max_age && leases.failing_for(settings) >= STALE_AFTER && self.0.is_serving_member();
        is_allowed.then_some(LocalRead { margin: Duration::ZERO, is_stale: true, generation })
    }

    /// Returns how much longer this node takes failing barriers for an election. Zero means that it has no quorum.
    pub fn election_grace(&self) -> Duration {
        if !self.0.health_state.has_served() || !self.0.is_serving_member() {
            return Duration::ZERO;
        }

        let timing = self.0.settings.timing;
        let longest_election = timing.quorum_timeout() + self.0.allowance();
        timing.read.max(longest_election).saturating_sub(self.0.leases.failing_for(&self.0.settings))
    }

    /// Whether the result of a local read may be used: no snapshot has replaced the views meanwhile.
    pub fn confirm(&self, read: LocalRead) -> bool {
        let is_intact = self.0.leases.applying.generation() == Some(read.generation);
        if is_intact && read.is_stale && !self.0.leases.is_serving_stale.swap(true, Ordering::Relaxed) {
            tracing::warn!(
                "serving stale permits for APIs with maxStaleSeconds, so revoked tokens may pass: this node reaches no \
                 quorum. Run `quorate cluster status`"
            );
        }
        is_intact
    }
}

/// Keeps this node listed while it serves checks, and renews its lease.
pub(crate) async fn run(shared: Arc<Shared>) {
    ReleaseCause::ALL.into_iter().for_each(|cause| telemetry::count_lease_releases(cause.label(), 0));
    let (me, heartbeat) = (shared.settings.node_id, shared.settings.timing.heartbeat);
    let own_duration = shared.settings.lease_duration.map(|it| DurationMs(it.as_millis() as u64));
    let mut ticker = interval(shared.settings.lease_duration.map_or(PAUSE, |it| heartbeat.min(it / 8)));
    ticker.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let (started, mut last_check) = (Instant::now(), None);
    loop {
        ticker.tick().await;
        if shared.leases.is_wanted.swap(false, Ordering::Relaxed) {
            last_check = Some(Instant::now());
        }
        let is_idle = last_check.unwrap_or(started).elapsed() >= IDLE;
        let (roster, is_ready) = (shared.applied.borrow().roster.clone(), shared.health.borrow().ready);
        let may_hold = || {
            let is_needed = last_check.is_some() && !is_idle && shared.actors.level() >= FormatLevel::L5;
            is_needed && shared.health().ready && roster.admits(me, shared.estimated_log_time())
        };
        let has_succeeded = match (roster.listed(me), own_duration) {
            (Some(listed), own) if is_ready && own != Some(listed) => shared.release(me, ReleaseCause::Settings).await,
            (Some(_), _) if is_ready && is_idle => shared.release(me, ReleaseCause::Idle).await,
            (Some(_), Some(_)) => {
                let _ = shared.renewing_barrier().await; // without it, the lease ends
                true
            }
            (None, Some(duration)) if may_hold() => {
                shared.change_roster(RosterCommand::Hold { node: me, duration }).await
            }
            (None, _) | (_, None) => true,
        };
        if !has_succeeded {
            sleep(PAUSE).await;
        }
    }
}
