//! Endpoints for policy enforcement points: APIs and other services that act on this server's decisions.
//!
//! Each module has routes of its own.
//!
//! | module            | protocol                                      |
//! |-------------------|-----------------------------------------------|
//! | [`signals`]       | Shared Signals and CAEP: revocation events    |
//! | [`authzen`]       | OpenID AuthZEN: policy decisions              |
//! | [`microservices`] | the API of ForgeRock's identity microservices |
//!
//! # What this crate does not know
//!
//! - Checks by gateways. They are in the crate `quorate-gateway`.
//! - Token formats and grants. It validates tokens through [`quorate_tokens`], and issues them through
//!   [`quorate_oauth2`].
//! - REST resources, listeners, the command line and the configuration file.

pub mod authzen;
pub mod microservices;
pub mod signals;
