//! Questions of the application to the other nodes about data that is not replicated, such as their audit files.
//! Questions and responses are opaque here.

use crate::{
    connection::Connection,
    disk_space::Space,
    shared::{Node, Shared},
    wire::{Blob, Hello, PeerResponse, Purpose, Request, health::Member},
};
use futures_util::future::join_all;
use std::{
    collections::HashMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

/// Time to wait for a response.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Function that responds to a question, given the node's disk space. It may block.
pub(crate) type Responder = Arc<dyn Fn(&[u8], Space) -> Option<Vec<u8>> + Send + Sync>;

/// For each member, a connection that has no question in progress. A series of questions then needs one handshake.
#[derive(Default)]
pub(crate) struct IdleConnections(Mutex<HashMap<u64, Connection>>);

impl IdleConnections {
    fn lock(&self) -> MutexGuard<'_, HashMap<u64, Connection>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Node {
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
                let question = question.clone();
                calls.push(async move { (member.id, self.0.inquire_of(&member, question, TIMEOUT).await) });
            }
        }
        join_all(calls).await
    }

    /// Asks one member, once. Returns `None` if there is no such member, or no response within `time_limit`.
    pub async fn inquire_one(&self, id: u64, question: Vec<u8>, time_limit: Duration) -> Option<Vec<u8>> {
        let member = self.members().into_iter().find(|member| member.id == id)?;
        self.0.inquire_of(&member, question, time_limit).await
    }
}

impl Shared {
    /// Asks one member, on a connection that nothing else uses: older builds close it, and long responses must not
    /// delay heartbeats.
    async fn inquire_of(&self, member: &Member, question: Vec<u8>, time_limit: Duration) -> Option<Vec<u8>> {
        let idle = self.inquiry_connections.lock().remove(&member.id).filter(Connection::is_usable);
        let connection = match idle {
            Some(connection) => connection,
            None => {
                let (caller, from) = (&self.peers.caller, Some(self.settings.node_id));
                let hello = Hello { cluster: caller.cluster(), from, to: Some(member.id), purpose: Purpose::Operator };
                Connection::open(&caller.transport, &member.peer.addr, hello).await.ok()?.0
            }
        };
        let response = connection.call(&Request::Inquiry(Blob(question)), time_limit).await;
        let Ok(PeerResponse::Inquiry(Blob(response))) = response else { return None };
        self.inquiry_connections.lock().insert(member.id, connection);
        Some(response)
    }

    /// Responds to another node.
    pub async fn respond(&self, question: Blob) -> Option<Blob> {
        let (responder, space) = (self.responder.get()?.clone(), self.disk_space.space());
        tokio::task::spawn_blocking(move || responder(&question.0, space)).await.ok()?.map(Blob)
    }
}
