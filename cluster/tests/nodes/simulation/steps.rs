//! Steps of fixed scenarios. Each one runs the simulation until it is complete.

use super::world::World;
use crate::harness::{TIMEOUT, active, must_issue};
use quorate_cluster::{AdminError, Health, Node, Operation, ProposeError, ReadError};
use quorate_raft::{Command, Outcome};

impl World {
    /// Like [`call`](Self::call), for work that is not recorded in the history.
    #[track_caller]
    pub fn on<F>(&mut self, id: u64, work: impl FnOnce(Node) -> F) -> F::Output
    where
        F: Future<Output: Send + 'static> + Send + 'static,
    {
        self.call(id, |client| work(client.node))
    }

    pub fn propose(&mut self, id: u64, command: Command) -> Result<Outcome, ProposeError> {
        self.on(id, |node| async move { node.propose(command).await })
    }

    #[track_caller]
    pub fn must_issue(&mut self, id: u64, token: u64) {
        self.on(id, |node| async move { must_issue(&node, token).await });
    }

    pub fn read_barrier(&mut self, id: u64) -> Result<(), ReadError> {
        self.on(id, |node| async move { node.read_barrier().await })
    }

    /// Like [`admin`](Self::admin), but returns the error.
    pub fn try_admin(&mut self, id: u64, operation: Operation) -> Result<(), AdminError> {
        self.on(id, |node| async move { node.admin(operation).await.map(drop) })
    }

    /// Stops a node like `SIGTERM`.
    pub fn stop(&mut self, id: u64) {
        self.on(id, |node| async move { node.shutdown().await });
        self.kill(id);
    }

    pub fn is_active(&self, id: u64, token: u64) -> bool {
        self.inspect(id, |node| active(node, token))
    }

    /// Waits until the health of a node meets `condition`, and returns it.
    #[track_caller]
    pub fn until(&mut self, id: u64, what: &str, condition: impl Fn(&Health) -> bool) -> Health {
        self.expect(&format!("node {id} is {what}"), TIMEOUT, |world| condition(&world.health(id)));
        self.health(id)
    }

    /// Repeats `attempt`, which must advance the simulation, until it returns true.
    #[track_caller]
    pub fn repeat_until(&mut self, what: &str, mut attempt: impl FnMut(&mut Self) -> bool) {
        let deadline = self.now + TIMEOUT;

        loop {
            let is_done = attempt(self);
            assert!(self.now < deadline, "not within {TIMEOUT:?}: {what}");

            if is_done {
                return;
            }
        }
    }

    /// Waits until all running nodes know the same running leader, and returns it.
    #[track_caller]
    pub fn leader(&mut self) -> u64 {
        let ids = self.ids();
        let agreed = |world: &Self| {
            let leader = world.inspect(ids[0], Node::leader).filter(|id| ids.contains(id))?;
            ids.iter().all(|id| world.inspect(*id, Node::leader) == Some(leader)).then_some(leader)
        };

        self.expect("one leader", TIMEOUT, |world| agreed(world).is_some());
        agreed(self).unwrap()
    }

    /// Checks on every running node, after a read barrier, whether `token` is active as `expected`.
    #[track_caller]
    pub fn assert_everywhere(&mut self, token: u64, expected: bool) {
        for id in self.ids() {
            let read = self.on(id, |node| async move { node.read_barrier().await.map(|()| active(&node, token)) });
            assert_eq!(read, Ok(expected), "token {token} on node {id}");
        }
    }
}
