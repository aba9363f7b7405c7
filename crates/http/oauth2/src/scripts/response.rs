//! Parameters that a script adds to authorization responses.

use super::{input, run, script_error};
use crate::request::Request;
use quorate_app::state::attributes::text;
use quorate_tokens::{
    error::{Code, Error, Result},
    settings::client::Client,
};
use serde_json::Value;

/// Contexts of scripts for this purpose.
pub const CONTEXTS: [&str; 2] =
    ["OAUTH2_AUTHORIZE_ENDPOINT_DATA_PROVIDER", "OAUTH2_AUTHORIZE_ENDPOINT_DATA_PROVIDER_NEXT_GEN"];

/// Largest size of all names and values, bytes. They are sent in a header.
const MAX_BYTES: usize = 2 << 10;

/// Parameters of responses that the server may send itself, besides those that [`Artifacts`] has.
///
/// [`Artifacts`]: crate::authorization::artifacts::Artifacts
const RESERVED: [&str; 4] = ["error", "error_description", "error_uri", "response"];

/// Runs the script `id` for the authorization by `owner`, and returns the parameters that it adds.
///
/// # Errors
/// `server_error` if the script fails, or adds too much.
pub async fn parameters(
    request: &Request<'_>,
    client: (&str, &Client),
    owner: &str,
    id: &str,
) -> Result<Vec<(String, String)>> {
    let failed = || Error::new(Code::ServerError, "Error running authorize endpoint data provider plugin");
    let input = input(request, client.0, Some(owner));
    let result = run(request, client, &CONTEXTS, id, input).await.map_err(|error| script_error(&error, failed()))?;
    let members = match result {
        Value::Object(members) => members,
        Value::Null => return Ok(Vec::new()),
        _ => return Err(failed()),
    };
    let texts = members.into_iter().filter_map(|(name, value)| Some((name, text(&value)?)));
    let parameters: Vec<_> = texts.filter(|(name, _)| !name.is_empty() && !RESERVED.contains(&name.as_str())).collect();
    if parameters.iter().map(|(name, value)| name.len() + value.len()).sum::<usize>() > MAX_BYTES {
        tracing::warn!(target: "scripts", script = id, realm = %request.realm, "a script adds too much to a response");
        return Err(failed());
    }
    Ok(parameters)
}
