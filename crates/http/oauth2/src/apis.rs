//! Tokens for declared APIs (ADR 42).
//!
//! | step                                                          | file           | called by                    |
//! |---------------------------------------------------------------|----------------|------------------------------|
//! | `scope`, `audience` and `resource` become `api://name/scope`  | [`target`]     | `scope::requested`, refresh  |
//! | self-registered clients always need the user's consent        | [`consent`]    | pages, `AccessTokenDraft`    |
//! | scope, audience and lifetime of a token                       | [`issuance`]   | `AccessTokenDraft::modify`   |
//! | denials are recorded for access reviews                       | [`usage`]      | `issuance`, `target`         |
//!
//! The decision itself, which each use of a token repeats (G11), is in [`quorate_tokens::apis`].
//!
//! Codes, device requests and refresh tokens hold the qualified form of a scope, `api://stock/read`. It grants nothing by
//! itself: each access token is decided anew, and holds the short form, `read`.

pub mod consent;
pub mod issuance;
pub mod target;
pub mod usage;
