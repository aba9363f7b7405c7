//! Issues and revokes access and refresh tokens. Their formats and their validation are in [`quorate_tokens`].
//!
//! | topic                        | files                                  |
//! |------------------------------|----------------------------------------|
//! | checks before issuance       | [`admission`]                          |
//! | whom a token is about        | [`owner`]                              |
//! | content                      | [`draft`], `authorized_content`        |
//! | issuance                     | [`issue`], [`user_tokens`], [`refresh`] |
//! | sender-constrained tokens    | [`binding`]                            |
//! | use at this server           | [`protected_resource`]                 |
//! | what a refresh would give    | [`refreshable`]                        |
//! | revocation                   | [`revocation`], [`sweep`]              |

pub mod admission;
pub(crate) mod authorized_content;
pub mod binding;
pub mod draft;
pub mod issue;
pub(crate) mod new_authorization;
pub mod owner;
pub mod protected_resource;
pub mod refresh;
pub mod refreshable;
pub mod revocation;
pub mod sweep;
pub mod user_tokens;
