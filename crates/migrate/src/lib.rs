//! Commands that move configuration between files and a server: `import`, `export`, `plan`, `apply`, `drift`, `api` and `esv`.
//!
//! They are clients of the REST API, and call no handler.

pub mod admin;
pub mod api;
pub mod esv;
pub mod export;
pub mod import;
pub mod plan;
pub mod transfer;
pub mod users;
