//! Access and refresh tokens.
//!
//! | topic                            | files                                                        |
//! |----------------------------------|--------------------------------------------------------------|
//! | checks before issuance           | [`admission`]                                                |
//! | whom a token is about            | [`owner`], [`token_subject`]                                 |
//! | content                          | [`draft`], [`modification`], [`audience_claim`], [`details`] |
//! | issuance                         | [`issue`], [`user_tokens`], [`refresh`]                      |
//! | formats other than opaque tokens | [`client_based`], [`macaroon`], [`caveats`]                  |
//! | sender-constrained tokens        | [`proof_of_possession`], [`confirmation`], [`dpop`]          |
//! | validation                       | [`active`], [`active_token`], [`principals`]                 |
//! | revocation                       | [`revocation`]                                               |

pub mod active;
pub mod active_token;
pub mod admission;
pub mod audience_claim;
pub mod caveats;
pub mod client_based;
pub mod confirmation;
pub mod details;
pub mod dpop;
pub mod draft;
pub mod issue;
pub mod login_claim;
pub mod macaroon;
pub mod modification;
pub(crate) mod new_authorization;
pub mod owner;
pub mod principals;
pub mod proof_of_possession;
pub mod refresh;
pub mod revocation;
pub(crate) mod stored_json;
pub mod sweep;
pub mod token_subject;
pub mod user_tokens;
mod verified_cache;
