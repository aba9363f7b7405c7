//! Protocols: OAuth 2.0 and OpenID Connect, UMA, Shared Signals, the identity microservices, AM's REST API, OpenID AuthZEN,
//! the addresses for people, and what browsers of other origins may do.

pub mod authzen;
pub mod browser;
pub mod cors;
pub mod microservices;
pub mod oauth2;
pub mod rest;
pub mod signals;
pub mod uma;
