//! Reads the claims that a provider's settings name.

use serde_json::{Map, Value};

/// Reason why a provider's response does not tell a user's groups.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error, serde::Serialize, serde::Deserialize)]
pub enum Incomplete {
    /// The claim may be in the profile, which was not received.
    #[error("the request for the user's profile failed, and the ID token lacks the claim")]
    NoUserInfo,
    /// Entra ID sends a marker in place of the groups.
    #[error("the user has too many groups for the token; let the provider send only the assigned ones")]
    Overage,
    /// The claim is no text, list of texts or object.
    #[error("the claim has an unexpected type; set groupsClaim to a list of texts, or an object with them as keys")]
    UnexpectedType,
}

/// Returns the claim with this name or path. Any key of the path can itself contain dots.
///
/// # Errors
/// If the path leads through a value that is not an object.
fn find<'c>(claims: &'c Map<String, Value>, path: &str) -> Result<Option<&'c Value>, Incomplete> {
    if let Some(claim) = claims.get(path) {
        return Ok(Some(claim));
    }

    let mut result = Ok(None);
    for (dot, _) in path.rmatch_indices('.') {
        let found = match claims.get(&path[..dot]) {
            None | Some(Value::Null) => Ok(None),
            Some(Value::Object(inner)) => find(inner, &path[dot + 1..]),
            // PHP encodes an empty map as a list.
            Some(Value::Array(values)) if values.is_empty() => Ok(None),
            Some(_) => Err(Incomplete::UnexpectedType),
        };
        match found {
            Ok(None) => {}
            Ok(Some(_)) => return found,
            Err(_) => result = found,
        }
    }
    result
}

/// Returns a text, or the digits of an integer. Other numbers are rounded, so they identify nothing.
fn as_text(value: &Value) -> Option<String> {
    value.as_str().map(str::to_owned).or_else(|| value.as_u64().map(|number| number.to_string()))
}

/// Returns the single value of a claim; `None` if it is missing or empty.
pub fn text(claims: &Map<String, Value>, path: &str) -> Option<String> {
    as_text(find(claims, path).ok()??).filter(|text| !text.is_empty())
}

/// Whether the claims say that the groups are elsewhere (OpenID Connect Core §5.6.2, and Entra ID's `hasgroups`).
fn has_overage(claims: &Map<String, Value>, path: &str) -> bool {
    let is_distributed = claims.get("_claim_names").is_some_and(|names| names.get(path).is_some());
    let has_groups = claims.get("hasgroups").is_some_and(|marker| *marker == true || *marker == "true");

    is_distributed || (has_groups && path == "groups")
}

/// Returns the values of the claim with a user's groups. Providers leave it out for a user without groups.
///
/// # Errors
/// See [`Incomplete`].
pub fn groups(claims: &Map<String, Value>, path: &str, lacks_user_info: bool) -> Result<Vec<String>, Incomplete> {
    let values = match find(claims, path)? {
        None if lacks_user_info => return Err(Incomplete::NoUserInfo),
        None | Some(Value::Null) => Some(Vec::new()),
        Some(Value::Array(values)) => values.iter().map(as_text).collect(),
        Some(Value::Object(roles)) => keys(roles),
        Some(single) => as_text(single).map(|text| vec![text]),
    };
    let values = values.ok_or(Incomplete::UnexpectedType)?;

    if values.is_empty() && has_overage(claims, path) { Err(Incomplete::Overage) } else { Ok(values) }
}

/// Returns the roles of an object that has them as keys. A key with a text, number or list is no role: such an object
/// is an error message, or contains the claim that was meant.
fn keys(roles: &Map<String, Value>) -> Option<Vec<String>> {
    let has_only_roles = roles.values().all(|value| value.is_object() || value.is_boolean() || value.is_null());
    let granted = roles.iter().filter(|(_, value)| value.is_object() || **value == true);

    has_only_roles.then(|| granted.map(|(role, _)| role.clone()).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn read(claims: &Value, path: &str) -> Result<String, Incomplete> {
        groups(claims.as_object().expect("an object"), path, false).map(|values| values.join(" "))
    }

    #[test]
    fn groups_are_read_in_the_forms_that_providers_send() {
        let claims = json!({
            "list": ["a", 7], "single": "a", "none": null, "https://example.com/roles": ["a"],
            "urn:zitadel:iam:org:project:roles": {"a": {"1": "example.com"}, "b": false},
            "resource_access": {"app": {"roles": ["b"]}, "app.example.com": {"roles": ["a"]}},
        });

        for path in ["single", "https://example.com/roles", "urn:zitadel:iam:org:project:roles"] {
            assert_eq!(read(&claims, path).as_deref(), Ok("a"), "{path}");
        }
        assert_eq!(read(&claims, "resource_access.app.example.com.roles").as_deref(), Ok("a"));
        assert_eq!(read(&claims, "list").as_deref(), Ok("a 7"));
        for path in ["none", "missing", "resource_access.other.roles"] {
            assert_eq!(read(&claims, path).as_deref(), Ok(""), "{path}");
        }
    }

    #[test]
    fn an_incomplete_claim_is_not_an_empty_one() {
        for claims in [json!({"_claim_names": {"groups": "src1"}}), json!({"hasgroups": true, "groups": []})] {
            assert_eq!(read(&claims, "groups"), Err(Incomplete::Overage), "{claims}");
        }
        for value in [json!(true), json!([{"id": "a"}]), json!(["a", null]), json!({"error": "busy"})] {
            assert_eq!(read(&json!({"groups": value}), "groups"), Err(Incomplete::UnexpectedType), "{value}");
        }
        assert_eq!(read(&json!({"access": "denied"}), "access.roles"), Err(Incomplete::UnexpectedType));
        assert_eq!(groups(&Map::new(), "groups", true), Err(Incomplete::NoUserInfo));
    }
}
