//! Rich authorization requests (RFC 9396): a client names exactly what it wants to do, such as one payment.
//!
//! | source      | requirement                                                                   | implemented in    |
//! |-------------|-------------------------------------------------------------------------------|-------------------|
//! | RFC 9396 §2 | a list of objects, each with a `type`                                         | [`requested`]     |
//! | RFC 9396 §5 | a type that the realm does not serve, or the client may not use, is refused   | [`requested`]     |
//! | RFC 9396 §6 | a token request names a part of what was authorized                           | [`narrow`]        |
//! | RFC 9396 §7 | the token response contains them                                              | [`add`]           |
//! | RFC 9396 §9 | so do the access token and its introspection                                  | [`add`]           |
//! |             | the policies for scopes decide on them, and the user on what those leave open | [`circumstances`] |

use crate::params::Params;
use quorate_policy::{circumstances::Environment, properties::Properties};
use quorate_tokens::{
    error::{Code, Error, Result},
    modification::Content,
    settings::{claims::AUTHORIZATION_DETAILS, client::Client, provider::Provider},
    stored_json,
};
use serde_json::{Map, Value, json};

/// Name of the parameter, of the member of token responses, and of the claim.
pub const NAME: &str = AUTHORIZATION_DETAILS;

/// Longest parameter, bytes. It is stored with the grant.
const MAX_BYTES: usize = 4 << 10;

/// Largest number of objects.
const MAX_DETAILS: usize = 16;

fn invalid(description: &'static str) -> Error {
    Error::new(Code::InvalidAuthorizationDetails, description)
}

/// Reads the parameter. In a realm that serves no types, it has no meaning, as in all servers without this extension.
///
/// # Errors
/// `invalid_authorization_details`.
pub fn requested(params: &Params<'_>, provider: &Provider, client: &Client) -> Result<Vec<Value>> {
    let sent = params.get(NAME).filter(|_| !provider.authorization_details_types.is_empty());
    let Some(sent) = sent else { return Ok(Vec::new()) };
    if sent.len() > MAX_BYTES {
        return Err(invalid("The authorization details are too long."));
    }
    let details: Vec<Map<String, Value>> =
        serde_json::from_str(sent).map_err(|_| invalid("authorization_details must be a list of objects."))?;
    if details.len() > MAX_DETAILS {
        return Err(invalid("There are too many authorization details."));
    }
    let details: Vec<Value> = details.into_iter().map(Value::Object).collect();
    // Grants and tokens have them one level deeper than the parameter.
    if stored_json::write(&json!({NAME: details})).is_none() {
        return Err(invalid("The authorization details have too many levels of nesting."));
    }
    match details.iter().all(|detail| is_allowed(provider, client, detail)) {
        true => Ok(details),
        false => Err(invalid("The client may not use this type of authorization details.")),
    }
}

/// Whether both provider and client list the type of an object.
pub fn is_allowed(provider: &Provider, client: &Client, detail: &Value) -> bool {
    [&provider.authorization_details_types, &client.authorization_details_types]
        .iter()
        .all(|types| types.iter().any(|known| detail["type"] == **known))
}

/// Returns the type of an object.
pub fn kind(detail: &Value) -> &str {
    detail["type"].as_str().unwrap_or_default()
}

/// Reads the members of an object at all depths. Their names begin with `prefix`.
fn properties(prefix: &str, detail: &Value) -> Result<Properties> {
    let properties = detail.as_object().and_then(|members| Properties::of(prefix, members).ok());
    properties.ok_or_else(|| invalid("The authorization details have ambiguous names or numbers that are too large."))
}

/// Returns what an object says, by path. Policies find it in their environment, under names that nothing else has.
///
/// # Errors
/// `invalid_authorization_details` if policies could misread it.
pub fn circumstances(detail: &Value) -> Result<Environment> {
    properties(&format!("{NAME}."), detail).map(Properties::into_environment)
}

/// Returns an object as people read it.
pub fn described(detail: &Value) -> String {
    let Ok(properties) = properties("", detail) else { return detail.to_string() };
    let members = properties.scalars().filter(|(name, _)| *name != "type");
    let lines: Vec<String> = members.map(|(name, values)| format!("{name}: {}", values.join(", "))).collect();
    if lines.is_empty() { kind(detail).to_owned() } else { format!("{} ({})", kind(detail), lines.join("; ")) }
}

/// Adds the granted objects to an access token, and to the response that contains it.
pub fn add(content: &mut Content, granted: Vec<Value>) {
    if granted.is_empty() {
        return;
    }
    let granted = Value::from(granted);
    content.response.insert(NAME.to_owned(), granted.clone());
    content.modification.fields.insert(NAME.to_owned(), granted);
}

/// Returns the objects for an access token of a grant: the requested part of the `authorized` ones, or all.
///
/// # Errors
/// `invalid_authorization_details` if the request names others.
pub fn narrow(params: &Params<'_>, provider: &Provider, client: &Client, authorized: &[Value]) -> Result<Vec<Value>> {
    let named = requested(params, provider, client)?;
    match () {
        () if named.is_empty() => Ok(authorized.to_vec()),
        () if named.iter().all(|detail| authorized.contains(detail)) => Ok(named),
        () => Err(invalid("The grant is not for these authorization details.")),
    }
}
