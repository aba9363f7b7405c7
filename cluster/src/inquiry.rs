//! Questions of the application to the other nodes about data that is not replicated, such as their audit files.
//! Questions and responses are opaque here.

use crate::{
    connection::Connection,
    disk_space::Space,
    shared::{Node, Shared},
    wire::{Blob, Hello, PeerResponse, Purpose, Request, health::Member},
};
use futures_util::future::join_all;
use quorate_raft::ActorSet;
use std::{sync::Arc, time::Duration};

/// Time to wait for a response.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Function that responds to a question, given the node's disk space. It may block.
pub(crate) type Responder = Arc<dyn Fn(&[u8], Space) -> Option<Vec<u8>> + Send + Sync>;

impl<A: ActorSet> Node<A> {
    /// Sets the function that responds to other nodes. It may block. Only the first call has an effect.
    pub fn respond_with(&self, responder: impl Fn(&[u8], Space) -> Option<Vec<u8>> + Send + Sync + 'static) {
        let responder: Responder = Arc::new(responder);
        drop(self.0.responder.set(responder));
    }

    /// Asks all other members at once. Returns their ids and responses; `None` for a member that gave none.
    pub async fn inquire(&self, question: Vec<u8>) -> Vec<(u64, Option<Vec<u8>>)> {
        let mut calls = Vec::new();
        for member in self.members() {
            if member.id != self.id() {
                calls.push(self.0.inquire_of(member, question.clone()));
            }
        }
        join_all(calls).await
    }
}

impl<A: ActorSet> Shared<A> {
    /// Asks one member, on a new connection: older builds close it, and long responses must not delay heartbeats.
    async fn inquire_of(&self, member: Member, question: Vec<u8>) -> (u64, Option<Vec<u8>>) {
        let (caller, id) = (&self.peers.caller, member.id);
        let from = Some(self.settings.node_id);
        let hello = Hello { cluster: caller.cluster(), from, to: Some(id), purpose: Purpose::Operator };
        let Ok((connection, _)) = Connection::open(&caller.transport, &member.peer.addr, hello).await else {
            return (id, None);
        };
        match connection.call(&Request::Inquiry(Blob(question)), TIMEOUT).await {
            Ok(PeerResponse::Inquiry(Blob(response))) => (id, Some(response)),
            _ => (id, None),
        }
    }

    /// Responds to another node.
    pub async fn respond(&self, question: Blob) -> Option<Blob> {
        let (responder, space) = (self.responder.get()?.clone(), self.disk_space.space());
        tokio::task::spawn_blocking(move || responder(&question.0, space)).await.ok()?.map(Blob)
    }
}
