//! The error of a node, or of the engine that runs it.

use crate::attempts::AttemptError;
use quorate_app::{app::WriteError, state::consensus::Unavailable};
use quorate_crypto::keys::KeyError;
use std::borrow::Cow;

/// Reason why a node has failed.
#[derive(Debug, thiserror::Error)]
pub enum NodeError {
    /// The node cannot complete. The text is for operators; the caller gets the standard login failure.
    #[error("{0}")]
    Node(Cow<'static, str>),
    /// Too many attempts have failed, or no decision was possible.
    #[error(transparent)]
    Stopped(#[from] AttemptError),
}

impl From<Unavailable> for NodeError {
    fn from(unavailable: Unavailable) -> Self {
        Self::Stopped(unavailable.into())
    }
}

impl NodeError {
    /// Creates an error with a cause for operators.
    pub fn of(cause: impl Into<Cow<'static, str>>) -> Self {
        Self::Node(cause.into())
    }
}

impl From<WriteError> for NodeError {
    fn from(error: WriteError) -> Self {
        match error {
            WriteError::Unavailable(unavailable) => unavailable.into(),
            WriteError::Denied(denial) => Self::of(denial.to_string()),
            WriteError::Rejected(refusal) => Self::of(format!("a document was not written: {}", refusal.label())),
        }
    }
}

impl From<KeyError> for NodeError {
    fn from(error: KeyError) -> Self {
        Self::of(error.to_string())
    }
}
