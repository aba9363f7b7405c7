//! Commands that work on a running server, such as `login`, `plan`, `apply`, `export` and `api`.
//!
//! They are clients of the REST API ([`admin`]), and call no handler. [`transfer`] reads and writes their files.

pub mod access_request;
pub mod admin;
pub mod api;
pub mod client_command;
pub mod esv;
pub mod export;
pub mod holds;
pub mod import;
pub mod in_realm;
pub mod keys;
pub mod login;
pub mod mapping;
pub mod output;
pub mod plan;
pub mod transfer;
pub mod user_command;
pub mod validate;
pub mod verbs;
