//! Quorate, an authorization server that is its own cluster.
//!
//! This crate is the process: it reads the configuration, starts the node, and mounts the handlers of the other crates.
//! `ARCHITECTURE.md` describes all of them.

pub mod server;
