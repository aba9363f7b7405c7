//! OpenID Connect: ID tokens, claims, logout tokens and signed responses.

pub mod id_token;
pub mod logout_token;
pub mod protected;
pub mod session_state;
pub mod signer;
pub mod user_claims;
