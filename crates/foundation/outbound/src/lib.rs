//! Connections to other systems. This crate knows nothing of the replicated state: callers pass it their settings.
//!
//! | module         | connects to                                                 |
//! |----------------|-------------------------------------------------------------|
//! | [`web_client`] | HTTP servers, directly or through a forward proxy (ADR 38)  |
//! | [`mail`]       | SMTP servers                                                |
//! | [`ldap`]       | LDAP directories                                            |
//! | [`tls`]        | none; it reads certificates, keys and the trusted CAs       |

pub mod gate;
pub mod ldap;
pub mod mail;
pub mod testing;
pub mod tls;
pub mod web_client;
