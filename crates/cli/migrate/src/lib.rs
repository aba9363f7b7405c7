//! Commands that work on a running server: `import`, `export`, `plan`, `apply`, `drift` and `api`. `quorate_commands` has the
//! others.
//!
//! They are clients of the REST API, and call no handler.

pub mod admin;
pub mod api;
pub mod export;
pub mod import;
pub mod in_realm;
pub mod output;
pub mod plan;
pub mod transfer;
pub mod users;
