//! Parameter `claims`, which requests single claims (OpenID Connect Core §5.5).
//!
//! | source             | requirement                                         | implemented in             |
//! |--------------------|-----------------------------------------------------|----------------------------|
//! | OIDC Core §5.5     | claims for the ID token and for userinfo            | [`ClaimsRequest::parse`]   |
//! | OIDC Core §5.5     | unknown claims are ignored                          | [`ClaimsRequest::parse`]   |
//! | AM                 | scripts get them, and learn which are essential     | [`Requested::claims`]      |
//! | OIDC Core §5.5.1   | `value` and `values` restrict what is returned      | [`Requested::accepts`]     |
//! | OIDC Core §5.5.1   | `sub` with a value: only this user may answer       | [`ClaimsRequest::subject`] |
//! | OIDC Core §5.5.1.1 | `acr`, voluntary or essential                       | [`ClaimsRequest::classes`] |
//! | RFC 6749 §3.3      | no claims of scopes that the client's profile lacks | [`ClaimsRequest::limit`]   |

use crate::{
    error::{Error, Result},
    standard_claims,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Largest number of accepted values of one claim.
const MAX_VALUES: usize = 50;

/// Entry of [`Requested`] that lists the essential claims. No claim has this name, so other releases ignore it.
const ESSENTIAL: &str = "";

/// User claims that are requested by name, with the values that the client accepts. No values: it accepts all.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Requested(BTreeMap<Box<str>, Vec<Value>>);

impl Requested {
    /// Whether no claim is requested.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether the claim `name` is requested.
    pub fn contains(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    /// Returns name and accepted values of each claim, and whether it is essential to the client.
    pub fn claims(&self) -> impl Iterator<Item = (&str, &[Value], bool)> {
        let is_essential = |name: &str| self.0.get(ESSENTIAL).is_some_and(|names| names.iter().any(|it| it == name));
        let claims = self.0.iter().filter(|(name, _)| ***name != *ESSENTIAL);
        claims.map(move |(name, values)| (&**name, &**values, is_essential(name)))
    }

    fn insert(&mut self, name: &str, accepted: Vec<Value>, essential: bool) {
        self.0.insert(name.into(), accepted);
        if essential {
            self.0.entry(ESSENTIAL.into()).or_default().push(name.into());
        }
    }

    /// Keeps only the claims that `is_permitted` accepts.
    fn retain(&mut self, is_permitted: impl Fn(&str) -> bool) {
        self.0.retain(|name, _| **name == *ESSENTIAL || is_permitted(name));
        if let Some(mut names) = self.0.remove(ESSENTIAL) {
            names.retain(|name| name.as_str().is_some_and(|name| self.contains(name)));
            if !names.is_empty() {
                self.0.insert(ESSENTIAL.into(), names);
            }
        }
    }

    /// Whether the client accepts a claim with this value, or with one of these values.
    pub fn accepts(&self, name: &str, value: &Value) -> bool {
        let Some(accepted) = self.0.get(name).filter(|accepted| !accepted.is_empty()) else { return true };
        let several = value.as_array().map(Vec::as_slice).unwrap_or_default();
        std::iter::once(value).chain(several).any(|value| accepted.contains(value))
    }
}

/// Authentication context classes that a request asks for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Classes {
    /// The classes, best first.
    pub values: Vec<String>,
    /// Whether the request must fail if none of them is reached.
    pub essential: bool,
}

/// Content of the parameter.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClaimsRequest {
    /// User claims for the ID token.
    pub id_token: Requested,
    /// User claims for userinfo responses.
    pub userinfo: Requested,
    /// Requested classes for the claim `acr`.
    pub classes: Option<Classes>,
    /// Subject that must authorize the request.
    pub subject: Option<String>,
}

/// Request for one claim.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Entry {
    essential: bool,
    value: Option<Value>,
    values: Vec<Value>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Parameter {
    id_token: Option<BTreeMap<String, Option<Entry>>>,
    userinfo: Option<BTreeMap<String, Option<Entry>>>,
}

impl Entry {
    fn accepted(self) -> Vec<Value> {
        self.value.into_iter().chain(self.values).collect()
    }
}

impl ClaimsRequest {
    /// Parses the parameter. Claims that the server does not know are left out.
    ///
    /// # Errors
    /// `invalid_request` if it is not JSON of the required form.
    pub fn parse(sent: &str) -> Result<Self> {
        let mut request = Self::parse_all(sent)?;
        for place in [&mut request.id_token, &mut request.userinfo] {
            place.retain(|name| standard_claims::scope_of(name).is_some());
        }
        Ok(request)
    }

    /// Parses the parameter.
    ///
    /// # Errors
    /// As [`parse`](Self::parse).
    pub fn parse_all(sent: &str) -> Result<Self> {
        let invalid = || Error::invalid_request("Invalid parameter: claims");
        // An array would be read as the members in their order.
        let sent = Some(sent).filter(|sent| sent.trim_start().starts_with('{')).ok_or_else(invalid)?;
        let Parameter { id_token, userinfo } = serde_json::from_str(sent).map_err(|_| invalid())?;
        let mut request = Self::default();
        let places = [(id_token, true), (userinfo, false)];
        for (name, entry, in_id_token) in
            places.into_iter().flat_map(|(claims, at)| claims.into_iter().flatten().map(move |(n, e)| (n, e, at)))
        {
            let entry = entry.unwrap_or_default();
            let essential = entry.essential;
            let accepted = entry.accepted();
            if accepted.len() > MAX_VALUES {
                return Err(invalid());
            }
            let mut texts = accepted.iter().filter_map(|value| value.as_str().map(str::to_owned));
            match name.as_str() {
                "acr" if in_id_token => request.classes = Some(Classes { values: texts.collect(), essential }),
                "sub" => request.subject = texts.next().or(request.subject),
                ESSENTIAL => {}
                name => {
                    let place = if in_id_token { &mut request.id_token } else { &mut request.userinfo };
                    place.insert(name, accepted, essential);
                }
            }
        }
        Ok(request)
    }

    /// Keeps only the claims of permitted scopes, and those that belong to none.
    pub fn limit(&mut self, is_permitted: impl Fn(&str) -> bool) {
        for place in [&mut self.id_token, &mut self.userinfo] {
            place.retain(|name| standard_claims::scope_of(name).is_none_or(&is_permitted));
        }
    }

    /// Returns the scopes that the requested claims belong to. The resource owner consents to them as if they were
    /// requested.
    pub fn scopes(&self) -> BTreeSet<&'static str> {
        let names = self.id_token.0.keys().chain(self.userinfo.0.keys());
        names.filter_map(|name| standard_claims::scope_of(name)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn known_claims_are_kept_and_others_ignored() {
        let sent = json!({
            "userinfo": { "given_name": { "essential": true }, "nickname": null, "email": null,
                "http://example.info/claims/groups": null, "name": { "values": ["A", "B"] } },
            "id_token": { "auth_time": { "essential": true }, "acr": { "values": ["gold", "silver"] },
                "sub": { "value": "demo" } },
            "more": 1,
        });
        let request = ClaimsRequest::parse(&sent.to_string()).expect("parses");
        assert_eq!(request.subject.as_deref(), Some("demo"));
        let classes = request.classes.clone().expect("some");
        assert_eq!((classes.values.join(" "), classes.essential), ("gold silver".to_owned(), false));
        assert!(request.id_token.is_empty());
        let wanted = &request.userinfo;
        assert!(wanted.contains("given_name") && wanted.contains("email") && !wanted.contains("nickname"));
        assert!(wanted.accepts("name", &json!("B")) && wanted.accepts("name", &json!(["x", "A"])));
        assert!(!wanted.accepts("name", &json!("C")) && wanted.accepts("email", &json!("any")));
        assert_eq!(request.scopes().into_iter().collect::<Vec<_>>(), ["email", "profile"]);
        let mut limited = request;
        limited.limit(|scope| ["openid", "email"].contains(&scope));
        assert_eq!(limited.scopes().into_iter().collect::<Vec<_>>(), ["email"]);
    }

    #[test]
    fn what_is_no_claims_request_is_refused() {
        let deep = format!("{{\"id_token\":{{\"acr\":{{\"value\":{}1{}}}}}}}", "[".repeat(9999), "]".repeat(9999));
        let many = json!({ "id_token": { "acr": { "values": vec!["x"; MAX_VALUES + 1] } } }).to_string();
        for broken in ["", "x", "[]", "{\"id_token\":7}", "{\"userinfo\":{\"name\":\"x\"}}", &deep, &many] {
            assert!(ClaimsRequest::parse(broken).is_err(), "{broken:.40}");
        }
        assert_eq!(ClaimsRequest::parse("{\"id_token\":null}"), Ok(ClaimsRequest::default()));
    }
}
