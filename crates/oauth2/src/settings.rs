//! Settings of the provider and of clients, compiled once per revision of their documents.

pub mod algorithms;
pub mod checks;
pub mod client;
pub mod grant_type;
pub mod openid;
pub mod plugins;
pub mod provider;
pub mod provider_schema;
pub mod registration;
pub mod security_profile;
