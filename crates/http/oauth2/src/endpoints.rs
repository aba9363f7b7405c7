//! Handlers of the endpoints below `{context}/oauth2`, one file each. [`routes`](crate::routes) calls them.
//!
//! | endpoint                                 | RFC                         | file                    |
//! |------------------------------------------|-----------------------------|-------------------------|
//! | `access_token`                           | 6749 §3.2, 7636             | [`token`]               |
//! | `authorize`                              | 6749 §3.1, OIDC Core §3.1.2 | [`authorize`]           |
//! | `par`                                    | 9126                        | [`par`]                 |
//! | `device/code`                            | 8628                        | [`device`]              |
//! | `device/user`                            | 8628 §3.3                   | [`device_verification`] |
//! | `bc-authorize`                           | OIDC CIBA Core §7           | [`backchannel`]         |
//! | `introspect`                             | 7662                        | [`introspect`]          |
//! | `token/revoke`                           | 7009                        | [`revoke`]              |
//! | `tokeninfo`                              | (AM)                        | [`tokeninfo`]           |
//! | `userinfo`                               | OIDC Core §5.3, 6750        | [`userinfo`]            |
//! | `idtokeninfo`                            | (AM)                        | [`idtokeninfo`]         |
//! | `connect/endSession`                     | OIDC RP-Initiated Logout §2 | [`end_session`]         |
//! | `connect/checkSession`                   | OIDC Session Management §3  | [`check_session`]       |
//! | `register`                               | 7591, 7592                  | crate `quorate-rest`    |
//! | `connect/jwk_uri`                        | 7517                        | [`discovery`]           |
//! | `consent_agents/jwk_uri`                 | (AM)                        | [`discovery`]           |
//! | `.well-known/openid-configuration`       | OIDC Discovery §4           | [`discovery`]           |
//! | `.well-known/oauth-authorization-server` | 8414                        | [`discovery`]           |
//! | `/.well-known/webfinger`                 | OIDC Discovery §2           | [`webfinger`]           |

pub mod authorize;
pub mod backchannel;
pub mod check_session;
pub mod device;
pub mod device_verification;
pub mod discovery;
pub mod end_session;
pub mod idtokeninfo;
pub mod introspect;
pub mod par;
pub mod revoke;
pub mod token;
pub mod tokeninfo;
pub mod userinfo;
pub mod webfinger;
