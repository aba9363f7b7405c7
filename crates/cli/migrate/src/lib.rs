//! `quorate import`, and its readers for LDIF, CSV, and exports of Keycloak and Auth0.
//!
//! Quorate exports in AM's format, so the readers of that format are in [`quorate_commands::transfer`].

pub mod import;
mod user_files;
pub mod users;
