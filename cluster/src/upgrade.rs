//! Format levels between nodes: which level each member supports, and raising the cluster's, which finalizes an upgrade
//! and ends the possibility of a rollback (ADR 35).

use crate::{
    connection::{CallError, Connection},
    propose::ProposeError,
    shared::{Node, Shared},
    wire::{
        Hello, PeerResponse, Purpose, Request,
        admin::AdminError,
        status::{Levels, older_build},
    },
};
use futures_util::future::join_all;
use quorate_raft::{Command, FormatLevel, Outcome};
use std::time::Duration;

/// Timeout for a node to report its level.
const TIMEOUT: Duration = Duration::from_secs(3);

impl Shared {
    /// Asks every member for the highest level that it supports.
    pub async fn levels(&self) -> Levels {
        let members = self.members();
        let asked =
            members.iter().map(async |member| (member.id, self.supported_by(member.id, &member.peer.addr).await));
        let members = join_all(asked).await.into_iter().collect();
        Levels { cluster: self.actors.level().into(), members }
    }

    /// Returns the highest level that a node supports, or `None` if it does not respond.
    ///
    /// Releases before 0.3 cannot report it, and close the connection on a request that they do not know. So they are
    /// recognized by the newest request that they respond to. A node that stops meanwhile is never overrated.
    async fn supported_by(&self, id: u64, addr: &str) -> Option<u16> {
        if id == self.settings.node_id {
            return Some(FormatLevel::LATEST.into());
        }
        let caller = &self.peers.caller;
        // Not `Purpose::Control`: when such a connection ends, the peer checks whether this node has failed.
        let hello = Hello { cluster: caller.cluster(), from: Some(caller.id), to: Some(id), purpose: Purpose::Append };
        for request in [Request::SupportedLevel, Request::Clock] {
            let (connection, _) = Connection::open(&caller.transport, addr, hello.clone()).await.ok()?;
            match connection.call(&request, TIMEOUT).await {
                Ok(PeerResponse::SupportedLevel(level)) => return Some(level),
                Ok(PeerResponse::Clock(_)) => return Some(FormatLevel::L2.into()),
                Err(CallError::Lost) => {}
                Ok(_) | Err(CallError::NotSent(_) | CallError::Late) => return None,
            }
        }
        Some(FormatLevel::L1.into())
    }

    /// Rejects a new member whose build cannot read this cluster's log. A node that has not started yet is accepted: if its
    /// build turns out to be too old, it never catches up, and so cannot be promoted.
    pub async fn require_support(&self, id: u64, addr: &str) -> Result<(), AdminError> {
        let level = self.actors.level();
        match self.supported_by(id, addr).await {
            Some(supported) if supported < level.into() => Err(AdminError::Rejected(older_build(id, supported, level))),
            Some(_) | None => Ok(()),
        }
    }

    /// Raises the cluster to this build's level if every member supports it. Idempotent.
    pub async fn raise_level(&self) -> Result<(), AdminError> {
        // A node that lags may not know all members.
        self.read_barrier().await.map_err(|_| AdminError::NotLeader(None))?;
        if self.actors.level() == FormatLevel::LATEST {
            return Ok(());
        }
        if let Some(obstacle) = self.levels().await.blocker_for(FormatLevel::LATEST) {
            return Err(AdminError::Rejected(obstacle));
        }
        match self.propose_at_any_level(Command::RaiseLevel(FormatLevel::LATEST)).await {
            Ok(Outcome::Done) => Ok(()),
            Err(ProposeError::NoQuorum) => Err(AdminError::NotLeader(None)),
            Ok(_) | Err(_) => Err(AdminError::Unknown),
        }
    }
}

impl Node {
    /// Returns the level of the cluster, and asks every member for the highest one that it supports.
    pub async fn levels(&self) -> Levels {
        self.0.levels().await
    }
}
