//! Settings for timeouts and limits.

use super::reader::Reader;
use quorate_app::app::{
    login_limits::AttemptLimits,
    memory::{MemoryLimits, QuotaSettings},
};
use quorate_cluster::settings::{MAX_LEASE_DURATION, MIN_LEASE_DURATION};
use quorate_raft::DurationMs;
use std::{
    num::{NonZeroU64, NonZeroUsize},
    time::Duration,
};

/// Timing of Raft. Validated: `election_min` is at least three times `heartbeat`, and `election_max` is greater than
/// `election_min`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RaftTiming {
    /// Interval between heartbeats.
    pub heartbeat: Duration,
    /// Minimum election timeout. It starts after the leader lease, which lasts for `election_max`.
    pub election_min: Duration,
    /// Maximum election timeout, and duration of the leader lease.
    pub election_max: Duration,
}

impl RaftTiming {
    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let heartbeat = reader.number("raft.heartbeat_ms", 1..=60_000);
        let min = reader.number("raft.election_timeout_min_ms", 1..=600_000);
        let max = reader.number("raft.election_timeout_max_ms", 1..=600_000);
        let mut fine = true;
        if let (Some(heartbeat), Some(min)) = (heartbeat, min)
            && min < heartbeat * 3
        {
            reader.reject("raft.heartbeat_ms", "must be at most a third of `raft.election_timeout_min_ms`");
            fine = false;
        }
        if let (Some(min), Some(max)) = (min, max)
            && max <= min
        {
            reader.reject("raft.election_timeout_max_ms", "must be over `raft.election_timeout_min_ms`");
            fine = false;
        }
        let (heartbeat, min, max) = (heartbeat?, min?, max?);
        fine.then_some(Self {
            heartbeat: Duration::from_millis(heartbeat),
            election_min: Duration::from_millis(min),
            election_max: Duration::from_millis(max),
        })
    }
}

/// Limits for single requests and for all of them together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Maximum number of proposals in flight; further ones are answered with 503.
    pub max_inflight_proposals: usize,
    /// Maximum size of a form body, in bytes.
    pub form_bytes: usize,
    /// Maximum size of a JSON body, in bytes.
    pub json_bytes: usize,
    /// Timeout for a request head and for a TLS handshake.
    pub request_head: Duration,
    /// Time for which a client may stall while it sends a body or reads a response.
    pub stall: Duration,
    /// Maximum number of HTTP connections; `None` for the default, limited by the number of open files.
    pub connections: Option<NonZeroUsize>,
}

impl Limits {
    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let proposals = reader.number("limits.max_inflight_proposals", 1..=1_000_000);
        let form = reader.number("limits.form_bytes", 1024..=16 << 20);
        let json = reader.number("limits.json_bytes", 1024..=64 << 20);
        let head = reader.number("limits.request_head_ms", 100..=600_000);
        let stall = reader.number("limits.stall_ms", 100..=600_000);
        let connections = reader.number("limits.connections", 0..=1_000_000);
        Some(Self {
            max_inflight_proposals: usize::try_from(proposals?).ok()?,
            form_bytes: usize::try_from(form?).ok()?,
            json_bytes: usize::try_from(json?).ok()?,
            request_head: Duration::from_millis(head?),
            stall: Duration::from_millis(stall?),
            connections: NonZeroUsize::new(usize::try_from(connections?).ok()?),
        })
    }
}

/// Limits on the memory of the replicated state. `None` stands for a value that is derived from the available memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MemorySettings {
    state_bytes: Option<NonZeroU64>,
    quotas: QuotaSettings,
}

impl MemorySettings {
    /// Memory that a node needs without any state: for the program, connections, hashes and the end of the log.
    const OVERHEAD: u64 = 128 << 20;

    /// Smallest budget that is derived.
    const LEAST: u64 = 16 << 20;

    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let state_bytes = reader.number("limits.state_bytes", 0..=1 << 50).map(NonZeroU64::new);
        let mut bytes = |key| reader.number(key, 0..=1 << 50).map(|bytes| NonZeroU64::new(bytes).map(u64::from));
        let (realm, user, client) =
            (bytes("limits.realm_bytes"), bytes("limits.user_bytes"), bytes("limits.client_bytes"));
        let client_tokens = Some(reader.number("limits.client_tokens", 1..=1 << 40)?);
        let quotas = QuotaSettings { realm_bytes: realm?, user_bytes: user?, client_bytes: client?, client_tokens };
        Some(Self { state_bytes: state_bytes?, quotas })
    }

    /// Returns the limits for a process that may use `available` bytes. The state gets half, because a node that
    /// receives a snapshot holds the old and the new state at once.
    pub fn limits(self, available: Option<u64>) -> MemoryLimits {
        let derived = (available.unwrap_or(u64::MAX).saturating_sub(Self::OVERHEAD) / 2).max(Self::LEAST);
        MemoryLimits::new(self.state_bytes.map_or(derived, u64::from), self.quotas)
    }
}

/// Reads the ids of the nodes that should lead.
pub(super) fn preferred_leaders(reader: &mut Reader<'_>) -> Option<Vec<u64>> {
    reader.list("raft.preferred_leaders", |id| {
        id.parse::<NonZeroU64>().map(u64::from).map_err(|_| "must list node ids, which start at 1")
    })
}

/// Reads the duration of this node's read leases, which is `None` if they are disabled.
pub(super) fn lease_duration(reader: &mut Reader<'_>) -> Option<Option<Duration>> {
    let is_enabled = reader.switch("leases.enabled");
    let [least, most] = [MIN_LEASE_DURATION, MAX_LEASE_DURATION].map(|limit| limit.as_millis() as u64);
    let millis = reader.number("leases.duration_ms", least..=most)?;
    Some(is_enabled?.then(|| Duration::from_millis(millis)))
}

/// Reads the limits on failed attempts.
pub(super) fn attempt_limits(reader: &mut Reader<'_>) -> Option<AttemptLimits> {
    let mut count = |key| Some(u32::try_from(reader.number(key, 0..=1_000_000)?).unwrap_or(u32::MAX));
    let pair = count("attempts.per_account_and_address");
    let address = count("attempts.per_address");
    let account = count("attempts.per_account");
    let mut seconds = |key| reader.number(key, 1..=86_400).map(DurationMs::from_secs);
    let window = seconds("attempts.window_seconds");
    let account_window = seconds("attempts.account_window_seconds");
    let pause = seconds("attempts.pause_seconds");
    Some(AttemptLimits {
        per_account_and_address: pair?,
        per_address: address?,
        per_account: account?,
        window: window?,
        account_window: account_window?,
        pause: pause?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::server::config::settings::find;

    #[test]
    fn what_the_settings_say_is_what_holds_without_them() {
        let said = |key: &str| find(key).and_then(|setting| setting.default?.parse::<u64>().ok()).expect(key);
        let AttemptLimits { per_account_and_address, per_address, per_account, window, account_window, pause } =
            AttemptLimits::default();
        assert_eq!(u64::from(per_account_and_address), said("attempts.per_account_and_address"));
        assert_eq!(u64::from(per_address), said("attempts.per_address"));
        assert_eq!(u64::from(per_account), said("attempts.per_account"));
        assert_eq!(window, DurationMs::from_secs(said("attempts.window_seconds")));
        assert_eq!(account_window, DurationMs::from_secs(said("attempts.account_window_seconds")));
        assert_eq!(pause, DurationMs::from_secs(said("attempts.pause_seconds")));
    }
}
