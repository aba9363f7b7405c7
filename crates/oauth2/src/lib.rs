//! The OAuth 2.0 / OpenID Connect provider: every endpoint below `{context}/oauth2`.
//!
//! Start with [`routes`], which handles every request, then read one file per endpoint. The grants are in [`grants`].
//!
//! | endpoint                                 | RFC                         | file              |
//! |------------------------------------------|-----------------------------|-------------------|
//! | `access_token`                           | 6749 §3.2, 7636             | [`token`]         |
//! | `authorize`                              | 6749 §3.1, OIDC Core §3.1.2 | [`authorize`]     |
//! | `par`                                    | 9126                        | [`par`]           |
//! | `device/code`                            | 8628                        | [`device`]        |
//! | `device/user`                            | 8628 §3.3                   | [`device_verification`]  |
//! | `bc-authorize`                           | OIDC CIBA Core §7           | [`backchannel`]   |
//! | `introspect`                             | 7662                        | [`introspect`]    |
//! | `token/revoke`                           | 7009                        | [`revoke`]        |
//! | `tokeninfo`                              | (AM)                        | [`tokeninfo`]     |
//! | `userinfo`                               | OIDC Core §5.3, 6750        | [`userinfo`]      |
//! | `idtokeninfo`                            | (AM)                        | [`idtokeninfo`]   |
//! | `connect/endSession`                     | OIDC RP-Initiated Logout §2 | [`end_session`]   |
//! | `connect/checkSession`                   | OIDC Session Management §3  | [`check_session`] |
//! | `register`                               | 7591, 7592                  | crate `rest`      |
//! | `connect/jwk_uri`                        | 7517                        | [`discovery`]     |
//! | `consent_agents/jwk_uri`                 | (AM)                        | [`discovery`]     |
//! | `.well-known/openid-configuration`       | OIDC Discovery §4           | [`discovery`]     |
//! | `.well-known/oauth-authorization-server` | 8414                        | [`discovery`]     |

pub mod authorization;
pub mod authzen;
pub mod bearer;
pub mod client_auth;
pub mod cors;
pub mod endpoints;
pub mod error;
pub mod exchange;
pub mod external_jwt;
pub mod grants;
pub mod microservices;
pub mod oidc;
mod optimistic;
pub mod params;
pub mod request;
pub mod response;
pub mod routes;
pub mod scope;
pub mod scripts;
pub mod settings;
pub mod signals;
pub mod single_use;
pub mod tokens;
pub mod uma;
