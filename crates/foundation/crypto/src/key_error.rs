//! The error of operations with the keys of the cluster.

/// Reason why keys cannot be used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    /// The keys were encrypted with another master key.
    #[error("the signing keys cannot be decrypted with this node's master key")]
    WrongMasterKey,
    /// The cluster has recorded the id of another master key.
    #[error("this node's master key is not the cluster's")]
    ForeignMasterKey,
    /// A secret was encrypted with another master key, or is damaged.
    #[error("a stored secret cannot be decrypted with this node's master key")]
    Undecryptable,
    /// The key ring is missing or invalid.
    #[error("the cluster has no usable signing keys")]
    Missing,
    /// Error of the cryptographic library.
    #[error("cannot make or use a signing key")]
    Crypto,
}

impl KeyError {
    /// Returns the reason why the node is not ready.
    pub const fn reason(self) -> &'static str {
        match self {
            Self::WrongMasterKey => "this node's master key does not open the cluster's signing keys",
            Self::ForeignMasterKey | Self::Undecryptable => {
                "this node's master key does not open the cluster's secrets"
            }
            Self::Missing => "the cluster has no usable signing keys",
            Self::Crypto => "the cluster's signing keys cannot be read",
        }
    }

    /// Returns the advice for operators, for the log.
    pub(crate) const fn remedy(self) -> &'static str {
        match self {
            Self::WrongMasterKey | Self::ForeignMasterKey | Self::Undecryptable => {
                "this node is not ready: it has another master key than the node that made the keys; \
                 start it with the master key of the other nodes (master_key, QUORATE_MASTER_KEY_FILE)"
            }
            Self::Missing | Self::Crypto => {
                "this node is not ready: the stored signing keys are damaged or of a newer release; \
                 start it with the release of the other nodes, or restore a backup"
            }
        }
    }
}

impl From<aws_lc_rs::error::Unspecified> for KeyError {
    fn from(_: aws_lc_rs::error::Unspecified) -> Self {
        Self::Crypto
    }
}
