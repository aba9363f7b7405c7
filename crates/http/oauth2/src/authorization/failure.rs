//! Errors of an authorization request, by recipient: the user or the client (RFC 6749 §4.1.2.1).

use quorate_app::state::consensus::Unavailable;
use quorate_raft::Rejection;
use quorate_tokens::error::{Code, Error};

/// Error in a request whose client and redirection URI are valid.
pub enum Failure {
    /// Shown on the server's own page: the client must not get it, or need not.
    Page(Error),
    /// Sent to the client's redirection URI.
    Client(Error),
}

impl From<Error> for Failure {
    /// RFC 6749 §4.1.2.1: errors go to the client, except when no decision was made (G7: 503).
    fn from(error: Error) -> Self {
        if error.code() == Code::TemporarilyUnavailable { Self::Page(error) } else { Self::Client(error) }
    }
}

impl From<Unavailable> for Failure {
    fn from(unavailable: Unavailable) -> Self {
        Self::Page(unavailable.into())
    }
}

impl From<Rejection> for Failure {
    fn from(rejection: Rejection) -> Self {
        Error::from(rejection).into()
    }
}

impl Failure {
    /// Returns the error, whatever its recipient.
    pub(crate) fn into_error(self) -> Error {
        match self {
            Self::Page(error) | Self::Client(error) => error,
        }
    }
}
