//! Who pays for a proposal, and what it is for. Every proposal states both (G8, ADR 64).
//!
//! They decide only which [limits](super::memory) apply. Neither is a proof of who acts, and neither gives a right.

use crate::state::{principal::user_id, privileges, views::Views};
use quorate_base::text::network::owner_of;
use quorate_raft::{DocumentKey, Kind, RealmPath, grant_sets::Authorization};
use std::net::IpAddr;

/// The party whose quota a proposal uses. The quota of its realm applies too.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Payer {
    /// The server itself, which has no quota. For its own work, and for records that have a fixed limit of their own.
    Server,
    /// An administrator of the top-level realm with a session. It has no quota, so that it can repair any state.
    Operator(DocumentKey),
    /// Any other administrator, or a SCIM client. Only the quota of the realm applies to what it writes.
    Administrator(DocumentKey),
    /// A user.
    User(DocumentKey),
    /// A client or another agent that acts for itself.
    Client(DocumentKey),
    /// A client that acts for a user. Both pay, and the client has only a share of the user's quota.
    ClientOfUser {
        /// The client.
        client: DocumentKey,
        /// The user.
        user: DocumentKey,
    },
    /// A caller that is not authenticated, by its network.
    Anonymous(Option<IpAddr>),
}

/// What a proposal is for. It decides whether a write of documents may exceed a quota, by using the reserve.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// It creates something. It never exceeds a quota.
    Add,
    /// It edits something that exists, and may restrict access by that.
    Change,
    /// A login needs it: a session, a used code, a count of failures, or what a provider says about the user.
    SignIn,
    /// It ends access.
    EndAccess,
    /// It keeps the state in order. It never exceeds a quota.
    Upkeep,
}

impl Purpose {
    /// Returns the purpose of an edit, of which the handler knows whether it ends access.
    pub const fn of_edit(ends_access: bool) -> Self {
        if ends_access { Self::EndAccess } else { Self::Change }
    }
}

impl Payer {
    /// Returns the user or agent with this document, whatever its privileges.
    pub fn subject(key: &DocumentKey) -> Self {
        if key.kind == Kind::User { Self::User(key.clone()) } else { Self::Client(key.clone()) }
    }

    /// Returns the payer of a subject's sessions.
    pub fn of_sessions(views: &Views, subject: &DocumentKey) -> Self {
        if !privileges::may_use_reserve(views, subject) {
            Self::subject(subject)
        } else if subject.realm == RealmPath::root() {
            Self::Operator(subject.clone())
        } else {
            Self::Administrator(subject.clone())
        }
    }

    /// Returns an OAuth 2.0 client that acts for itself.
    pub fn client(realm: &RealmPath, id: &str) -> Self {
        Self::of_token(realm, id, None)
    }

    /// Returns the payer of a client's token. `user` is the name of its owner, if that is a user.
    pub fn of_token(realm: &RealmPath, client: &str, user: Option<&str>) -> Self {
        let client = DocumentKey::new(realm, Kind::OAuth2Client, client);
        match user {
            Some(name) => Self::ClientOfUser { client, user: DocumentKey::new(realm, Kind::User, &user_id(name)) },
            None => Self::Client(client),
        }
    }

    /// Returns the payer of a grant's code and tokens.
    pub fn of_grant(grant: &Authorization) -> Self {
        Self::of_token(&grant.realm, grant.client.as_str(), Some(grant.owner.as_str()))
    }

    /// Returns an unauthenticated caller. All addresses of an IPv6 /64 are one payer.
    pub fn anonymous(address: Option<IpAddr>) -> Self {
        Self::Anonymous(address.map(owner_of))
    }

    /// Returns the user whose quota applies.
    pub const fn charged_user(&self) -> Option<&DocumentKey> {
        match self {
            Self::User(user) | Self::ClientOfUser { user, .. } => Some(user),
            Self::Server | Self::Operator(_) | Self::Administrator(_) | Self::Client(_) | Self::Anonymous(_) => None,
        }
    }

    /// Returns the client whose quota applies.
    pub const fn charged_client(&self) -> Option<&DocumentKey> {
        match self {
            Self::Client(client) | Self::ClientOfUser { client, .. } => Some(client),
            Self::Server | Self::Operator(_) | Self::Administrator(_) | Self::User(_) | Self::Anonymous(_) => None,
        }
    }

    /// Returns the document of the party that acts.
    pub(super) const fn party(&self) -> Option<&DocumentKey> {
        match self {
            Self::Operator(key) | Self::Administrator(key) | Self::User(key) | Self::Client(key) => Some(key),
            Self::ClientOfUser { client, .. } => Some(client),
            Self::Server | Self::Anonymous(_) => None,
        }
    }
}
