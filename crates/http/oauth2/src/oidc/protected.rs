//! Responses that a client gets as JWTs: userinfo, introspection.
//!
//! | source           | requirement                                    | implemented in              |
//! |------------------|------------------------------------------------|-----------------------------|
//! | OIDC Core §5.3.2 | userinfo signed, encrypted, or both            | `Protection::userinfo`      |
//! | RFC 9701 §5      | introspection likewise, with a type of its own | `Protection::introspection` |

use super::signer::{self, Signer};
use quorate_app::app::AppState;
use quorate_raft::RealmPath;
use quorate_tokens::{
    error::{Code, Error, Result},
    settings::{algorithms::JwtKind, client::Client, protection::Protection, provider::Provider},
};
use serde::Serialize;

/// Returns `claims` as a JWT of this form and type.
///
/// # Errors
/// `server_error` if the form is not served, or there is no key for it; `invalid_client` if the provider forbids it.
pub async fn encode(
    form: Protection,
    app: &AppState,
    realm: &RealmPath,
    provider: &Provider,
    client: &Client,
    (kind, r#type): (JwtKind, &str),
    claims: &impl Serialize,
) -> Result<String> {
    match form {
        Protection::Signed(algorithm) => provider.algorithms.check(kind, Some(algorithm), None)?,
        Protection::Encrypted(how) => provider.algorithms.check(kind, None, Some(how))?,
        Protection::Both(algorithm, how) => provider.algorithms.check(kind, Some(algorithm), Some(how))?,
        Protection::Unknown => {}
    }
    match form {
        Protection::Signed(algorithm) => {
            Signer::new(app, realm, provider, client, Some(algorithm))?.sign_as(r#type, claims)
        }
        Protection::Both(algorithm, how) => {
            let signer = Signer::new(app, realm, provider, client, Some(algorithm))?;
            signer.encrypting(app, client, Some(how)).await?.sign_as(r#type, claims)
        }
        Protection::Encrypted(how) => {
            let text = serde_json::to_string(claims).unwrap_or_default();
            Ok(signer::recipient(app, client, how).await?.encrypt(&text, None)?)
        }
        Protection::Unknown => Err(Error::of(Code::ServerError)),
    }
}
