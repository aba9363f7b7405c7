//! Events: what others have to learn at once (ADR 34). Actors report them while they apply a command, and
//! [`signals`](crate::signals) keeps them. An event names tokens and sessions by hash or id only (G5).
//!
//! The types here are part of the formats of log and snapshots.

use crate::{
    blacklist::BlacklistJti,
    documents::{DocumentKey, Kind},
    grant_sets::RevokeGrant,
    ids::{ClientId, GrantId, LogPosition, OwnerId, RealmPath},
    token::TokenHash,
};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Something that has happened in a realm.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    /// Realm whose streams get the event.
    pub realm: RealmPath,
    /// Content of the event.
    pub fact: Fact,
}

/// Content of an event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fact {
    /// One token was revoked, or all tokens of a grant.
    TokenRevoked {
        /// Client to which it was issued.
        client: ClientId,
        /// User for whom it acts; `None` for a client's own token.
        user: Option<OwnerId>,
        /// Grant of the token.
        grant: GrantId,
        /// The token; `None` for the whole grant.
        token: Option<TokenName>,
    },
    /// All tokens that were issued so far are invalid.
    TokensRevoked(Whose),
    /// A session has ended.
    SessionEnded {
        /// Owner of the session, as far as it is known.
        whose: Whose,
        /// Key of the session.
        session: TokenHash,
        /// Reason for the end.
        cause: Ending,
    },
    /// All sessions that were started so far have ended.
    SessionsEnded {
        /// Owner of the sessions.
        whose: Whose,
        /// Key of a session that goes on.
        except: Option<TokenHash>,
    },
    /// A user's password was set, replaced or removed.
    PasswordChanged(OwnerId),
    /// A policy set, a policy in it, or a group that the rules of its API name was written or deleted; or that API was
    /// written.
    PolicyChanged {
        /// Id of the policy set.
        set: Arc<str>,
        /// Id of the policy; `None` for the set itself.
        policy: Option<Arc<str>>,
        /// Log position of the change.
        revision: LogPosition,
    },
    /// A receiver has asked whether its stream works.
    Verification {
        /// Id of the stream.
        stream: StreamId,
        /// Text that the receiver gets back.
        state: Option<Arc<str>>,
    },
    /// An API was deleted.
    ApiDeleted {
        /// Id of its policy set.
        set: Arc<str>,
        /// Its own client and its introspectors, which no document names any more.
        clients: Vec<ClientId>,
        /// Log position of the deletion.
        revision: LogPosition,
    },
}

/// Id of a stream of events. Random, 128 bits, and no secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct StreamId(pub u128);

impl std::fmt::Display for StreamId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

impl StreamId {
    /// Reads an id as it is displayed.
    pub fn parse(text: &str) -> Option<Self> {
        u128::from_str_radix(text, 16).ok().map(Self).filter(|id| id.to_string() == text)
    }
}

/// Name by which somebody who has seen an access token recognizes it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TokenName {
    /// Hash of an opaque token.
    Opaque(TokenHash),
    /// Claims of a client-based token.
    Jwt {
        /// `iss`
        issuer: Arc<str>,
        /// `jti`
        id: Arc<str>,
    },
}

/// Owner of tokens or sessions.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Whose {
    /// A user, by name.
    User(OwnerId),
    /// A client or an agent, by id.
    Application(ClientId),
    /// Anybody in the realm.
    Realm,
}

impl Whose {
    /// Returns the user or agent that has this document, and whose name is spelled in this way.
    pub fn of(subject: &DocumentKey, name: Arc<str>) -> Self {
        if subject.kind == Kind::User { Self::User(OwnerId(name)) } else { Self::Application(ClientId(name)) }
    }
}

/// Reason for the end of a session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Ending {
    /// Its owner, an administrator or a quota has ended it.
    Destroyed,
    /// Its lifetime or idle time is over.
    TimedOut,
    /// Its owner has signed in again, and has another session instead.
    Replaced,
}

/// Command to revoke something of which the state knows too little to report it, and to tell the event.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Announce {
    /// Revocation to apply.
    pub revocation: Revocation,
    /// Event to tell, unless the revocation is rejected.
    pub event: Event,
}

/// Revocation that names neither realm nor owner.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Revocation {
    /// See [`RevokeGrant`].
    Grant(RevokeGrant),
    /// See [`BlacklistJti`].
    Jti(BlacklistJti),
}

/// Report of an actor to [`signals`](crate::signals).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Report {
    /// An event to keep.
    Event(Event),
    /// A client, an agent or a realm was deleted. Its streams end with it.
    Deleted(DocumentKey),
}

impl Report {
    /// Returns the report of an event.
    pub(crate) fn of(realm: &RealmPath, fact: Fact) -> Self {
        Self::Event(Event { realm: realm.clone(), fact })
    }
}
