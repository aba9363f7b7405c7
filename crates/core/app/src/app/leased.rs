//! Permits from this node's memory, without the read barrier (G16, ADR 62).
//!
//! A local attempt has no side effects, and only a permit is its final result. Anything else may rest on old state, so
//! the request is then handled again behind the barrier. That is why new tokens and grants work at once.

use super::{AppState, settling};
use actix_web::{
    HttpResponse,
    http::header::{HeaderName, HeaderValue},
};
use metrics::{Counter, counter};
use quorate_base::telemetry::{READS, label};
pub use quorate_raft::local_read::STALE_AFTER;
use quorate_raft::{DurationMs, Timestamp, local_read::LocalRead};
use std::time::Duration;

/// Header of a permit that names its [`Basis`].
pub static READ_HEADER: HeaderName = HeaderName::from_static("x-quorate-read");

/// How a node knows that the state behind a permit is recent enough.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Basis {
    /// It has a read lease.
    Lease,
    /// The request has passed the read barrier.
    Barrier,
    /// It does not know, and the API has accepted that by `maxStaleSeconds`.
    Stale,
}

impl Basis {
    const fn label(self) -> &'static str {
        match self {
            Self::Lease => "lease",
            Self::Barrier => "barrier",
            Self::Stale => "stale",
        }
    }

    /// Marks a response as a permit, and counts it.
    pub fn mark_permit(self, response: &mut HttpResponse) {
        thread_local! {
            static COUNTERS: [Counter; 3] =
                [Basis::Lease, Basis::Barrier, Basis::Stale].map(|basis| counter!(READS, label::BY => basis.label()));
        }
        COUNTERS.with(|counters| counters.get(self as usize).into_iter().for_each(|counter| counter.increment(1)));
        response.headers_mut().insert(READ_HEADER.clone(), HeaderValue::from_static(self.label()));
        settling::exempt(response);
    }
}

/// Application state from which a permit may be given without the read barrier. Take it before reading the views.
///
/// It is not a [`Consistent`](super::consistent::Consistent), so it authenticates no session or administrator.
#[derive(Clone, Copy)]
pub struct Leased<'a> {
    app: &'a AppState,
    read: LocalRead,
}

impl AppState {
    /// Returns the state if this node has a read lease. If not, the node tries to get one.
    pub fn lease(&self) -> Option<Leased<'_>> {
        self.0.consensus.lease().map(|read| Leased { app: self, read })
    }

    /// Whether this node has a read lease.
    pub fn has_lease(&self) -> bool {
        self.0.consensus.has_lease()
    }

    /// Returns how much longer this node takes failing barriers for an election. Zero means that it has no quorum.
    pub fn election_grace(&self) -> Option<Duration> {
        self.0.consensus.election_grace()
    }

    /// Returns the state if this node has reached no quorum for [`STALE_AFTER`], and last did within `max_age`. This
    /// suspends G3, G11 and G16.
    pub fn stale(&self, max_age: Duration) -> Option<Leased<'_>> {
        self.0.consensus.stale_read(max_age).map(|read| Leased { app: self, read })
    }
}

impl<'a> Leased<'a> {
    /// Returns the application state.
    pub const fn app(self) -> &'a AppState {
        self.app
    }

    /// Returns the time until which tokens and sessions must be valid. Log time may have reached it on other nodes.
    pub fn horizon(self) -> Timestamp {
        self.app.views().now() + DurationMs(self.read.margin.as_millis() as u64)
    }

    /// Ends the reading of the views. Returns `None` if their content must not be used.
    pub fn confirm(self) -> Option<Basis> {
        let basis = if self.read.is_stale { Basis::Stale } else { Basis::Lease };
        self.app.0.consensus.confirm(self.read).then_some(basis)
    }

    /// Whether the state may lack removals that were reported.
    pub const fn is_stale(self) -> bool {
        self.read.is_stale
    }
}
