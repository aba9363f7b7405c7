//! Settings for refresh tokens.

use quorate_raft::Span;

/// Settings for refresh tokens that result from provider and client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RefreshSettings {
    /// Whether a grant gets a refresh token.
    pub issued: bool,
    /// Whether each use replaces the token.
    pub replaced: bool,
    /// Lifetime. `None`: the token does not expire.
    pub ttl: Option<Span>,
    /// Time for which the former token still works after it was replaced.
    pub grace: Span,
}
