//! Basics that all server crates share: text, clock and random numbers, secrets, PEM files, logs and metrics.
//!
//! This crate knows nothing of tokens or realms.

pub mod exit;
pub mod host;
pub mod paced_file;
pub mod pem;
pub mod secret;
pub mod telemetry;
pub mod text;
