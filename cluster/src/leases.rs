//! Read leases: a member permits from its own memory, and a revocation is still immediate (G16, ADR 62).
//!
//! A *permit* lets a token pass. A [*removal*](quorate_raft::removal) is an entry that may turn a permit into anything
//! else. It is *settled* when no node can permit from a state before it. Nobody grants a lease: it is a recent read
//! barrier. A barrier that begins after a commit includes that entry, so one duration after a commit, every lease has
//! ended or includes it, whoever was the leader.
//!
//! | rule                                                                                         | module      |
//! |----------------------------------------------------------------------------------------------|-------------|
//! | 1. Only members in the [roster](quorate_raft::roster) use leases.                            | `holder`, `leader` |
//! | 2. A lease lasts four fifths of its duration from the *beginning* of a barrier that passed.  | `state`     |
//! | 3. A local read takes the lease, then the node's row, then the views, in this order.         | `holder`    |
//! | 4. A removal is settled when each holder has applied it, or its duration has passed since.   | `evidence`, `settling` |
//! | 5. Whatever may report a removal first waits until it is settled.                            | `settling`, and the callers of [`Node::settled`](crate::Node::settled) |

pub(crate) mod evidence;
pub(crate) mod holder;
pub(crate) mod leader;
pub(crate) mod settling;
pub(crate) mod state;
