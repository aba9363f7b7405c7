//! Results of commands.

use crate::{documents::DocumentKey, ids::LogPosition, time::Timestamp};
use serde::{Deserialize, Serialize};

/// Outcome of a proposal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The command was applied, now or earlier. There is no further result.
    Done,
    /// A token, code or session was issued.
    Issued {
        /// Time of issue, in log time.
        issued: Timestamp,
        /// Expiration time, in log time.
        expires: Timestamp,
    },
    /// Documents were written. Holds one revision per write, in order.
    Written(Vec<LogPosition>),
    /// The command was rejected. Nothing was changed, unless the rejection says so.
    Rejected(Rejection),
}

impl Outcome {
    /// Returns a name for log fields and metric labels.
    pub const fn label(&self) -> &'static str {
        match self {
            Self::Done => "done",
            Self::Issued { .. } => "issued",
            Self::Written(_) => "written",
            Self::Rejected(rejection) => rejection.label(),
        }
    }
}

/// Reason why the cluster rejected a proposal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Rejection {
    /// The code is unknown, or was deleted.
    UnknownCode,
    /// The code or token was issued to another client. Nothing was changed.
    OtherClient,
    /// The code has expired.
    Expired,
    /// The code was used before, and the token issued for it is now revoked; or the grant of the code or token is
    /// revoked.
    Replayed,
    /// `redirect_uri` differs from the authorization request. The code is now invalid.
    OtherRedirect,
    /// `code_verifier` is missing although a challenge was sent.
    MissingVerifier,
    /// `code_verifier` does not match. The code is now invalid.
    WrongVerifier,
    /// The token is unknown or no longer valid; or the transaction is unknown, in another state, or for something else;
    /// or the stream is unknown.
    UnknownToken,
    /// The session is unknown, or has ended.
    UnknownSession,
    /// The state has reached its size limit. Nothing is evicted.
    Full,
    /// The document exists, but must not.
    Exists(DocumentKey),
    /// The document does not exist, but must.
    Missing(DocumentKey),
    /// The document has another revision than expected.
    Stale {
        /// Key of the document.
        key: DocumentKey,
        /// Current revision.
        found: LogPosition,
    },
    /// The document is still referenced.
    Referenced {
        /// Key of the document.
        key: DocumentKey,
        /// Key of a document that references it.
        by: DocumentKey,
    },
    /// A document that the write references does not exist.
    Dangling(DocumentKey),
    /// Log time has reached the proposal's deadline, or the deadline is further away than allowed. This copy had no
    /// effect. Other copies may have had one.
    Untimely,
    /// The document cannot be deleted alone: a realm is deleted with its contents ([`DeleteRealm`](crate::Command::DeleteRealm)).
    Protected(DocumentKey),
    /// The subject has reached its limit of sessions, or of streams.
    Quota,
    /// Too many failed attempts, or verifications of a stream: further ones are blocked until the pause ends.
    Paused,
    /// The client holds as many tokens and codes as its quota allows.
    TokenQuota,
    /// The client's tokens and codes are as large as its quota allows.
    ByteQuota,
}

impl Rejection {
    /// Returns a name for log fields and metric labels.
    pub const fn label(&self) -> &'static str {
        match self {
            Self::UnknownCode => "unknown_code",
            Self::OtherClient => "other_client",
            Self::Expired => "expired",
            Self::Replayed => "replayed",
            Self::OtherRedirect => "other_redirect",
            Self::MissingVerifier => "missing_verifier",
            Self::WrongVerifier => "wrong_verifier",
            Self::UnknownToken => "unknown_token",
            Self::UnknownSession => "unknown_session",
            Self::Full => "full",
            Self::Exists(_) => "exists",
            Self::Missing(_) => "missing",
            Self::Stale { .. } => "stale",
            Self::Referenced { .. } => "referenced",
            Self::Dangling(_) => "dangling",
            Self::Untimely => "untimely",
            Self::Protected(_) => "protected",
            Self::Quota => "quota",
            Self::Paused => "paused",
            Self::TokenQuota => "token_quota",
            Self::ByteQuota => "byte_quota",
        }
    }
}
