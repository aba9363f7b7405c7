//! Tests with up to five real nodes, in normal operation and during faults.

mod auto_membership;
mod backup;
mod digests;
mod failover;
mod forwarding;
mod harness;
mod images;
mod levels;
mod normal_operation;
mod security;
mod simulation;
mod volumes;
