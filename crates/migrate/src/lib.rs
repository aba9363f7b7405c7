//! Commands that work on a running server: `import`, `export`, `plan`, `apply`, `drift`, `api`, `esv`, `user`, `mapping`, and
//! those for logins.
//!
//! They are clients of the REST API, and call no handler.

pub mod access_request;
pub mod admin;
pub mod api;
pub mod client_command;
pub mod esv;
pub mod export;
pub mod holds;
pub mod import;
pub mod in_realm;
pub mod login;
pub mod mapping;
pub mod output;
pub mod plan;
pub mod transfer;
pub mod user_command;
pub mod users;
