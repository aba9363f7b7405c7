//! Tokens for declared APIs (ADR 42).
//!
//! | step                                                          | file           | called by                    |
//! |---------------------------------------------------------------|----------------|------------------------------|
//! | `scope`, `audience` and `resource` become `api://name/scope`  | [`target`]     | `scope::requested`, refresh  |
//! | the API's policy set decides                                  | [`decision`]   | all below                    |
//! | self-registered clients always need the user's consent        | [`consent`]    | pages, `AccessTokenDraft`    |
//! | scope, audience and lifetime of a token                       | [`issuance`]   | `AccessTokenDraft::modify`   |
//! | what a token records of its decision                          | [`claim`]      |                              |
//! | denials are recorded for access reviews                       | [`usage`]      | `issuance`, `target`         |
//! | each use of a token repeats the decision (G11)                | [`withdrawal`] | `tokens::active`             |
//!
//! Codes, device requests and refresh tokens hold the qualified form of a scope, `api://stock/read`. It grants nothing by
//! itself: each access token is decided anew, and holds the short form, `read`.

pub mod claim;
pub mod consent;
pub mod decision;
pub mod issuance;
pub mod step_up;
pub mod target;
pub mod usage;
pub mod withdrawal;
