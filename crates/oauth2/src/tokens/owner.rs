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
