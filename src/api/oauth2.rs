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
//! | `device/user`                            | 8628 §3.3                   | [`verification`]  |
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

pub mod acr;
pub mod active;
pub mod addressees;
pub mod algorithms;
pub mod answer;
pub mod artifacts;
pub mod audience;
pub mod authenticate;
pub mod authorization_details;
pub mod authorize;
pub mod backchannel;
pub mod basis;
pub mod bearer;
pub mod caveats;
pub mod check_session;
pub mod claims;
pub mod client;
pub mod client_based;
pub mod client_secret;
pub mod confirmation;
pub mod consent;
pub mod details;
pub mod device;
pub mod discovery;
pub mod dpop;
pub mod end_session;
pub mod error;
pub mod exchange;
pub mod foreign_jwt;
pub mod grant_type;
pub mod grants;
pub mod holder;
pub mod id_token;
pub mod idtokeninfo;
pub mod introspect;
pub mod issue;
pub mod jarm;
pub mod login;
pub mod login_template;
pub mod logout_token;
pub mod macaroon;
pub mod modification;
pub mod openid;
pub mod par;
pub mod params;
pub mod persistent_claims;
pub mod pkce;
pub mod plugins;
pub mod prompt;
pub mod protected;
pub mod provider;
mod reassessment;
mod redeem;
pub mod redirect;
pub mod refresh;
pub mod register;
pub mod registration;
pub mod remote_consent;
pub mod request;
pub mod request_object;
pub mod request_uri;
pub mod resources;
pub mod response_type;
pub mod revoke;
pub mod routes;
pub mod saved_consent;
pub mod scope;
pub mod scope_policy;
pub mod scripts;
pub mod security_profile;
pub mod session_reference;
pub mod signer;
pub mod single_use;
pub mod texts;
pub mod token;
pub mod token_subject;
pub mod tokeninfo;
mod trusted_issuer;
pub mod user_tokens;
pub mod userinfo;
pub mod verification;
pub mod webfinger;

#[cfg(test)]
mod tests;

pub use crate::{identity::party_keys as client_keys, state::settings as attributes};

pub use request::{Endpoint, Reads, Request, addressed, is_form, realm_in_issuer, receive_body};
pub use routes::{configure, configure_root, configure_webfinger};
