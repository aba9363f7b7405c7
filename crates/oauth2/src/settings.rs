//! Settings of the provider and of clients, compiled once per revision of their documents.
//!
//! Nothing here imports endpoints, grants, tokens or client authentication: they depend on this module.

pub mod algorithms;
pub mod backchannel;
pub mod certificate;
pub mod checks;
pub mod claim_mappings;
pub mod claims;
pub mod client;
pub mod client_secret;
pub mod config;
pub mod device;
pub mod exchange;
pub mod grant_type;
pub mod macaroon;
pub mod may_act;
pub mod openid;
pub mod overrides;
pub mod par;
pub mod persistent_claims;
pub mod plugins;
pub mod privileged;
pub mod protection;
pub mod provider;
pub mod refresh;
pub mod registration;
pub mod remote_consent;
pub mod request_object;
pub mod security_profile;
pub mod texts;
