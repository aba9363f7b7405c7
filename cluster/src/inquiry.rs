//! Questions of the application to the other nodes about data that is not replicated, such as their audit files.
//! Questions and answers are opaque here.

use crate::{
    Member, Node, Shared, Space,
    peers::Connection,
    wire::{Answer, Blob, Hello, Purpose, Request},
};
use futures_util::future::join_all;
use quorate_raft::Owners;
use std::{sync::Arc, time::Duration};

/// Time to wait for an answer.
const PATIENCE: Duration = Duration::from_secs(5);

/// Function that answers a question, given the node's disk space. It may block.
pub(crate) type Responder = Arc<dyn Fn(&[u8], Space) -> Option<Vec<u8>> + Send + Sync>;

impl<O: Owners> Node<O> {
    /// Sets the function that answers other nodes. It may block. Only the first call has an effect.
    pub fn respond_with(&self, responder: impl Fn(&[u8], Space) -> Option<Vec<u8>> + Send + Sync + 'static) {
        let responder: Responder = Arc::new(responder);
        drop(self.0.responder.set(responder));
    }

    /// Asks all other members at once. Returns their ids and answers; `None` for a member that gave none.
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

impl<O: Owners> Shared<O> {
    /// Asks one member, on a new connection: older builds close it, and long answers must not delay heartbeats.
    async fn inquire_of(&self, member: Member, question: Vec<u8>) -> (u64, Option<Vec<u8>>) {
        let (caller, id) = (&self.peers.caller, member.id);
        let from = Some(self.settings.node_id);
        let hello = Hello { cluster: caller.cluster(), from, to: Some(id), purpose: Purpose::Operator };
        let Ok((connection, _)) = Connection::open(&caller.transport, &member.peer.addr, hello).await else {
            return (id, None);
        };
        match connection.call(&Request::Inquiry(Blob(question)), PATIENCE).await {
            Ok(Answer::Inquiry(Blob(answer))) => (id, Some(answer)),
            _ => (id, None),
        }
    }

    /// Answers another node.
    pub async fn respond(&self, question: Blob) -> Option<Blob> {
        let (responder, space) = (self.responder.get()?.clone(), self.room.space());
        tokio::task::spawn_blocking(move || responder(&question.0, space)).await.ok()?.map(Blob)
    }
}
