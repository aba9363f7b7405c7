//! Endpoints for policy enforcement points: APIs, gateways and other services that act on this server's decisions.
//!
//! Each module has routes of its own.
//!
//! | module            | protocol                                      |
//! |-------------------|-----------------------------------------------|
//! | [`gateway`]       | checks by nginx, Traefik, Caddy and Envoy     |
//! | [`signals`]       | Shared Signals and CAEP: revocation events    |
//! | [`authzen`]       | OpenID AuthZEN: policy decisions              |
//! | [`microservices`] | the API of ForgeRock's identity microservices |
//!
//! # What this crate does not know
//!
//! - Token formats and grants. It validates and issues tokens through [`quorate_oauth2`].
//! - REST resources, listeners, the command line and the configuration file.

pub mod authzen;
pub mod gateway;
pub mod microservices;
pub mod signals;
