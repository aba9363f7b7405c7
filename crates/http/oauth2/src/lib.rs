//! The OAuth 2.0 and OpenID Connect provider, and the protocols that are built on its tokens.
//!
//! To follow a request, start at [`routes`]. It parses the parameters, passes the read barrier, finds the realm, and
//! calls `handle` in one of the [`endpoints`]. `optimistic` has the requests that need no read barrier (ADR 8).
//!
//! # The provider
//!
//! | module            | purpose                                                                           |
//! |-------------------|-----------------------------------------------------------------------------------|
//! | [`routes`]        | mounts `{context}/oauth2` and dispatches each request                             |
//! | [`endpoints`]     | one handler per endpoint, with the RFC requirements that it implements            |
//! | [`grants`]        | one file per `grant_type` of the token endpoint                                   |
//! | [`authorization`] | authorization requests: validation, redirects, PKCE, login, consent, responses    |
//! | [`client_auth`]   | client authentication with secrets, assertions and certificates                   |
//! | [`tokens`]        | access and refresh tokens: admission, issuance, revocation                        |
//! | [`oidc`]          | ID tokens, user claims, logout tokens, signed responses                           |
//! | [`exchange`]      | token exchange (RFC 8693): who may act for whom, and what a new token inherits    |
//! | [`scope`]         | turns the requested scope into the granted scope, by client settings and policies |
//! | [`apis`]          | requests for tokens of declared APIs                                              |
//! | [`scripts`]       | input and results of the provider's scripts                                       |
//!
//! All of them share [`request`] and [`params`], and [`external_jwt`] checks assertions of other issuers. Settings, errors,
//! and the formats and validation of tokens are in [`quorate_tokens`].
//!
//! A type that several handlers need has a file of its own, outside the handlers.
//!
//! # Other protocols
//!
//! These have routes or middleware of their own.
//!
//! | module            | protocol                                                  |
//! |-------------------|-----------------------------------------------------------|
//! | [`uma`]           | User-Managed Access 2.0                                   |
//! | [`cors`]          | cross-origin resource sharing, for all APIs of the server |
//!
//! # What this crate does not know
//!
//! - REST resources. Dynamic client registration writes clients through one, so it is in the crate `quorate-rest`, and
//!   the server passes its handlers to [`routes::configure`].
//! - Endpoints for gateways and other enforcement points. They are in the crates `quorate-gateway` and
//!   `quorate-enforcement`.
//! - The login and account pages. It redirects to them, and runs journeys only through [`quorate_authn`].
//! - Listeners, the command line and the configuration file.
//! - Replication and storage. It reads views and proposes commands through [`quorate_app::app::AppState`].

pub mod administration;
pub mod apis;
pub mod authorization;
pub mod client_auth;
pub mod cors;
pub mod endpoints;
pub mod exchange;
pub mod external_jwt;
pub mod grants;
pub mod keycloak;
pub mod oidc;
mod optimistic;
pub mod params;
pub mod request;
pub mod routes;
pub mod scope;
pub mod scripts;
pub mod tokens;
pub mod uma;
