//! Quorate, an authorization server that is its own cluster.
//!
//! The parts stand in order below: each imports only what stands under it. The test in `order.rs` names the line that does not.
//! The crate `quorate_raft` holds the replicated state, `quorate_cluster` the communication between nodes.

#[cfg(test)]
mod order;

pub mod testing;

// The process: command line, configuration, HTTP port.
pub mod server;

// Protocols: OAuth 2.0, OpenID Connect, AM's REST API, AuthZEN.
pub mod api;

// Pages for people: login, consent, errors, their account.
pub mod pages;

// How users and agents log in.
pub mod authn;

// Questions to the policy engine.
pub mod decisions;

// Server-side scripts: where they are, and what they may use.
pub mod scripts;

// Common REST: queries, patches, versions, errors.
pub mod crest;

// Who calls, in which realm, and from where.
pub mod identity;

// State that request handlers share.
pub mod app;

// Records of what happened.
pub mod audit;

// Keys, passwords, secrets.
pub mod crypto;

// The cluster's state on this node.
pub mod state;

// The policy engine: a pure library.
pub mod policy;

// The engine for scripts. It knows nothing of the rest.
pub mod javascript;

// Log lines and metrics.
pub mod telemetry;

// Text as people, files and the web write it.
pub mod text;

// Clock and random numbers.
pub mod host;
