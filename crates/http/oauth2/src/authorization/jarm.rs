//! Signed authorization responses (JWT Secured Authorization Response Mode for OAuth 2.0, JARM): the browser cannot
//! change what it carries to the client, and the client sees who it is from and for whom.
//!
//! | JARM | requirement                                                             | implemented in         |
//! |------|-------------------------------------------------------------------------|------------------------|
//! | §2.1 | one parameter `response`: a JWT with `iss`, `aud`, `exp` and the others | [`sign`]               |
//! | §2.3 | `query.jwt`, `fragment.jwt`, `form_post.jwt`; `jwt` takes the usual one | [`Mode::parse`]        |
//! | §3   | signed, and encrypted if the client has registered that                 | `AuthorizeRequest::of` |

use super::redirect::ResponseMode;
use crate::oidc::signer::Signer;
use quorate_raft::Timestamp;
use quorate_tokens::error::Result;
use serde_json::{Map, Value};

/// Lifetime of a signed response, seconds.
const LIFETIME: u64 = 600;

/// Requested response mode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mode {
    /// Way in which the response reaches the client.
    pub carrier: ResponseMode,
    /// Whether it is signed.
    pub is_signed: bool,
}

impl Mode {
    /// Parses the parameter `response_mode`. `usual` is the way in which responses to the request travel by default.
    pub fn parse(name: &str, usual: ResponseMode) -> Option<Self> {
        let (carrier, is_signed) = match name.strip_suffix(".jwt") {
            _ if name == "jwt" => (Some(usual), true),
            Some(carrier) => (ResponseMode::parse(carrier), true),
            None => (ResponseMode::parse(name), false),
        };
        Some(Self { carrier: carrier?, is_signed })
    }

    /// Returns the names of all modes, for metadata.
    pub fn names() -> Vec<String> {
        let plain = ResponseMode::ALL.map(|mode| mode.name().to_owned());
        let signed = ResponseMode::ALL.map(|mode| format!("{}.jwt", mode.name()));
        plain.into_iter().chain(signed).chain(["jwt".to_owned()]).collect()
    }
}

/// Returns the JWT with the parameters of a response.
///
/// # Errors
/// `server_error` if signing fails.
pub fn sign(
    signer: &Signer,
    issuer: &str,
    client_id: &str,
    now: Timestamp,
    parameters: &[(&str, Option<&str>)],
) -> Result<String> {
    let named = parameters.iter().filter_map(|(name, value)| Some(((*name).to_owned(), Value::from((*value)?))));
    let mut claims: Map<String, Value> = named.collect();
    claims.insert("iss".to_owned(), issuer.into());
    claims.insert("aud".to_owned(), client_id.into());
    claims.insert("exp".to_owned(), now.unix_secs().saturating_add(LIFETIME).into());
    signer.sign(&claims)
}
