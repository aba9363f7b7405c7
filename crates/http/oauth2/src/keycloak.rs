//! What keeps applications of Keycloak working: its paths for a realm, and its token profile for a client (ADR 81). Both
//! are off by default, and neither needs the other. [`quorate_tokens::keycloak`] lists the rules of the profile.

pub(crate) mod access_token;
pub(crate) mod account;
pub(crate) mod cookie_probe;
pub(crate) mod logout;
pub(crate) mod realm_info;
pub mod scope;
