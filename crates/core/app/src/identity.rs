//! Identity of callers and requests: sessions, realms, base URLs, client addresses, and transactions that users
//! confirm.

pub mod access_token;
pub mod adoption;
pub mod agent_secret;
pub mod agents;
pub mod base_url;
pub mod bearer;
pub mod caller;
pub mod earlier_release;
pub mod issuers;
pub mod keycloak_issuer;
pub mod login;
pub mod look_alikes;
pub mod managed_attributes;
pub mod methods;
pub mod mfa;
pub mod names;
pub mod origin;
pub mod party_keys;
pub mod proof;
pub mod provider_mfa;
pub mod realms;
pub mod reliance;
pub mod request_filter;
pub mod secret_digests;
pub mod sessions;
pub mod software_statement;
pub mod transactions;
pub mod workloads;
