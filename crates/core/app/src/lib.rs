//! The application's state, and the services that request handlers share. This crate knows no endpoint.
//!
//! Each module imports only those below it in this file. The test in `order.rs` names the line that does not.

#[cfg(test)]
mod order;

// A cluster of one node in memory, for the tests of this crate and those above it.
pub mod testing;

// The first documents of a cluster.
pub mod bootstrap;

// Background work on stored documents.
pub mod maintenance;

// Who may make which change of a document.
pub mod guards;

// Who calls, in which realm, and from where.
pub mod identity;

// State that request handlers share.
pub mod app;

// Audit events.
pub mod audit;

// Headers and methods of requests.
pub mod request;

// The cluster's state on this node.
pub use quorate_state::{self as state, clock, settings_enum, settings_group};
