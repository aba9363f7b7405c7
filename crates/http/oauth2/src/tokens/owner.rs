//! The resource owner of a token.

use quorate_raft::{LogPosition, OwnerId};

/// Resource owner of a token.
#[derive(Clone, Debug)]
pub enum Owner {
    /// The client itself.
    Client,
    /// Another client, whose token was exchanged.
    OtherClient(OwnerId),
    /// A user: canonical name and generation of the user's document.
    User(OwnerId, LogPosition),
}

impl Owner {
    /// Returns the name of the user; `None` for a client.
    pub fn user(&self) -> Option<&str> {
        match self {
            Self::User(name, _) => Some(name.as_str()),
            Self::Client | Self::OtherClient(_) => None,
        }
    }
}
