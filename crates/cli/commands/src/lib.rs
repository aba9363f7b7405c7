//! Commands for single tasks on a running server: logins, access requests, holds, clients, users, mappings and variables.
//!
//! They are clients of the REST API, and connect as the commands of `quorate_migrate` do.

pub mod access_request;
pub mod client_command;
pub mod esv;
pub mod holds;
pub mod login;
pub mod mapping;
pub mod user_command;
