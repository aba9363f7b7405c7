//! Reasons for failed authentication, and the errors that the caller gets.

use super::node_message::NodeMessage;
use crate::attempts::AttemptError;
use quorate_app::{identity::sessions::NotStarted, state::consensus::Unavailable};
use quorate_crest as crest;
use serde_json::{Map, Value};

/// AM's error codes that this server uses, each with text and status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Code {
    /// The user has no profile.
    ProfileRequired,
    /// The account is inactive.
    NotActive,
    /// The service does not exist.
    NoConfiguration,
    /// A chain has failed.
    Failed,
    /// The realm is inactive.
    OrgInactive,
    /// The journey has expired, or the step was submitted before.
    TimedOut,
    /// The account is locked.
    Locked,
    /// Too many sessions.
    SessionLimit,
    /// The session cannot be created.
    NoSession,
    /// `authIndexType=level` without a number.
    InvalidLevel,
    /// The realm does not allow requests for single modules.
    ModulesNotAllowed,
    /// The session to upgrade belongs to another user.
    OtherUser,
    /// The module does not exist.
    NoModule,
    /// The transaction does not exist, belongs to another session, or is in the wrong state.
    Transaction,
}

impl Code {
    /// Returns number, default text and status.
    pub const fn told(self) -> (&'static str, &'static str, u16) {
        match self {
            Self::ProfileRequired => ("100", "User Requires Profile to Login", 401),
            Self::NotActive => ("104", "User not Active", 401),
            Self::NoConfiguration => ("105", "No Configuration found", 400),
            Self::Failed => ("107", "Authentication Failed", 401),
            Self::OrgInactive => ("109", "Org is inactive", 400),
            Self::TimedOut => ("110", "Session has timed out", 408),
            Self::Locked => ("112", "Your account has been locked.", 401),
            Self::SessionLimit => ("115", "You have reached your session limit.", 401),
            Self::NoSession => ("118", "Can not create new session.", 500),
            Self::InvalidLevel => ("119", "Invalid Auth Level.", 400),
            Self::ModulesNotAllowed => ("120", "Module Based Authentication is not allowed.", 401),
            Self::OtherUser => {
                ("124", "Session Upgrade fails since user is different than original authenticated user", 400)
            }
            Self::NoModule => ("126", "Authentication Module Not Found.", 404),
            Self::Transaction => ("128", "Unable to read transaction.", 401),
        }
    }
}

/// Cause of a failure, as far as the caller may know it. Pages and the audit trail read this, and never the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// A wrong answer, or a cause that must look like one.
    WrongAnswer,
    /// A wrong answer. The account is not locked yet.
    LockoutWarning {
        /// Number of further failures that lock it.
        left: u32,
    },
    /// One of AM's errors, whether or not the response has its number.
    Code(Code),
    /// A built-in node has left this message.
    Node(NodeMessage),
    /// Only status and message describe it. An administrator may have written the message.
    Other,
}

/// Failed authentication, as reported to the caller.
#[derive(Clone, Debug, PartialEq)]
pub struct Failure {
    /// HTTP status.
    pub status: u16,
    /// Cause.
    pub cause: Cause,
    /// Message text.
    pub message: String,
    /// Additional members: `failureUrl`, `errorCode`, and those that nodes add.
    pub detail: Map<String, Value>,
    /// No decision was made. This error is sent instead, whatever the API version (G7).
    pub instead: Option<Box<crest::Error>>,
}

impl Failure {
    /// Creates a failure with a status and a text.
    pub fn new(status: u16, message: impl Into<String>) -> Self {
        Self { status, cause: Cause::Other, message: message.into(), detail: Map::new(), instead: None }
    }

    /// Creates a failure with status 400 and a text.
    pub fn bad_request(message: impl Into<String>) -> Self {
        Self::new(400, message)
    }

    /// Creates the standard failure of trees, which reveals neither user nor reason.
    pub fn login() -> Self {
        Self { cause: Cause::WrongAnswer, ..Self::new(401, "Login failure") }
    }

    /// Creates a failure with text and status of a code, but without the code, as AM does in some cases.
    pub fn plain(code: Code) -> Self {
        let (_, message, status) = code.told();
        Self { cause: Cause::Code(code), ..Self::new(status, message) }
    }

    /// Creates a failure with text, status and number of a code.
    pub fn coded(code: Code) -> Self {
        let mut failure = Self::plain(code);
        failure.detail.insert("errorCode".into(), code.told().0.into());
        failure
    }

    /// Creates a failure with the message that a node has left in the shared state.
    pub fn of_node(message: &str) -> Self {
        let cause = NodeMessage::with_text(message).map_or(Cause::Other, Cause::Node);

        Self { cause, ..Self::new(401, message) }
    }

    /// Creates the failure for an expired journey: 401 for trees, 408 for chains.
    pub fn timed_out(chain: bool) -> Self {
        let failure = Self::coded(Code::TimedOut);
        if chain { failure } else { Self { status: 401, ..failure } }
    }

    /// Adds the URL for a redirect.
    #[must_use]
    pub fn with_redirect(mut self, url: Option<String>) -> Self {
        self.detail.extend(url.map(|url| ("failureUrl".to_owned(), Value::from(url))));
        self
    }
}

impl From<Unavailable> for Failure {
    /// G7: without a decision, the response is 503.
    fn from(unavailable: Unavailable) -> Self {
        let error = crest::Error::from(unavailable);
        Self { instead: Some(Box::new(error.clone())), ..Self::new(error.code(), error.message()) }
    }
}

impl From<AttemptError> for Failure {
    /// Attempts are blocked temporarily, whether or not the password is correct. The response says when to retry.
    fn from(stopped: AttemptError) -> Self {
        let error = crest::Error::from(stopped);
        Self { instead: Some(Box::new(error.clone())), ..Self::new(error.code(), error.message()) }
    }
}

impl From<NotStarted> for Failure {
    fn from(refused: NotStarted) -> Self {
        match refused {
            NotStarted::Quota => Self::coded(Code::SessionLimit),
            // AM's table has 400 for this code, but that applies to chains; here the upgrade is denied with 401.
            NotStarted::OtherSubject => Self { status: 401, ..Self::coded(Code::OtherUser) },
            NotStarted::Ended => Self::timed_out(false),
            NotStarted::SecondFactor => Self::login(),
            NotStarted::TooLarge => Self::coded(Code::NoSession),
            NotStarted::Unavailable(unavailable) => unavailable.into(),
        }
    }
}

impl From<crest::Error> for Failure {
    fn from(error: crest::Error) -> Self {
        Self::new(error.code(), error.message())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Rows of AM's table that this server uses, in the same order.
    #[test]
    fn codes_have_their_texts_and_statuses() {
        let rows = [
            (Code::ProfileRequired, "100", "User Requires Profile to Login", 401),
            (Code::NotActive, "104", "User not Active", 401),
            (Code::NoConfiguration, "105", "No Configuration found", 400),
            (Code::Failed, "107", "Authentication Failed", 401),
            (Code::OrgInactive, "109", "Org is inactive", 400),
            (Code::TimedOut, "110", "Session has timed out", 408),
            (Code::Locked, "112", "Your account has been locked.", 401),
            (Code::SessionLimit, "115", "You have reached your session limit.", 401),
            (Code::NoSession, "118", "Can not create new session.", 500),
            (Code::InvalidLevel, "119", "Invalid Auth Level.", 400),
            (Code::ModulesNotAllowed, "120", "Module Based Authentication is not allowed.", 401),
            (
                Code::OtherUser,
                "124",
                "Session Upgrade fails since user is different than original authenticated user",
                400,
            ),
            (Code::NoModule, "126", "Authentication Module Not Found.", 404),
            (Code::Transaction, "128", "Unable to read transaction.", 401),
        ];
        for (code, number, text, status) in rows {
            let failure = Failure::coded(code);
            assert_eq!((failure.status, failure.message.as_str()), (status, text));
            assert_eq!(failure.detail["errorCode"], number);
            assert!(Failure::plain(code).detail.is_empty());
            assert_eq!((failure.cause, Failure::plain(code).cause), (Cause::Code(code), Cause::Code(code)));
        }
        assert_eq!((Failure::timed_out(true).status, Failure::timed_out(false).status), (408, 401));
        assert_eq!(Failure::from(NotStarted::OtherSubject).status, 401);
        let nowhere = Failure::login().with_redirect(None);
        assert!(nowhere.detail.is_empty());
    }
}
