//! Reasons for which requests are refused, as metrics name them.

/// Reason for which a request was refused. A protocol with a word of its own puts it into the extensions of its
/// response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cause(pub &'static str);

impl Cause {
    /// Returns the word for an HTTP status, for responses that say no more.
    pub const fn of(status: u16) -> Self {
        Self(match status {
            400 => "bad_request",
            401 => "unauthenticated",
            403 => "forbidden",
            404 => "not_found",
            405 => "method_not_allowed",
            409 | 412 => "conflict",
            413 => "too_large",
            429 => "too_many_requests",
            503 => "temporarily_unavailable",
            500..600 => "server_error",
            _ => "other",
        })
    }
}
