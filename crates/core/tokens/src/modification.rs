//! The content of an access token, and its fields that differ from the usual ones.

use crate::{
    apis::claim::ApiClaim, audience_claim::Audience, claims::Requested, confirmation::Confirmation,
    login_claim::LoginClaim, origin::Origin, session_reference::SessionReference, stored_json,
};
use quorate_app::state::views::DeclaredApi;
use quorate_raft::DurationMs;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::sync::Arc;

/// Fields that are added to a token, or replace the usual values (`AccessToken::setField` in AM's scripts).
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Modification {
    /// APIs for which the token is issued.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub aud: Option<Audience>,
    /// Whether the policies granted anything.
    #[serde(rename = "policyResult", skip_serializing_if = "Option::is_none")]
    pub policy_result: Option<bool>,
    /// Authentication level of the owner's session, unless it is 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub auth_level: Option<i32>,
    /// Session whose end ends the token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub session: Option<SessionReference>,
    /// User claims that the client requested for userinfo responses.
    #[serde(default, skip_serializing_if = "Requested::is_empty")]
    pub userinfo: Requested,
    /// Who acts for the owner (RFC 8693 §4.1).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub act: Option<Value>,
    /// Tokens that were exchanged for this one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub origins: Vec<Origin>,
    /// Key to which the token is bound.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cnf: Option<Confirmation>,
    /// Decision of the declared API that the token is for.
    #[serde(rename = "quorate_api", default, skip_serializing_if = "Option::is_none")]
    pub api: Option<ApiClaim>,
    /// Record of the user's login.
    #[serde(rename = "quorate_login", default, skip_serializing_if = "Option::is_none")]
    pub login: Option<LoginClaim>,
    /// Fields that a script has added.
    #[serde(flatten)]
    pub fields: Map<String, Value>,
}

impl Modification {
    /// Serializes for storage with an opaque token: a JSON object, or an empty string for no modification.
    ///
    /// # Errors
    /// If [`parse`](Self::parse) would not return an equal value.
    pub fn to_text(&self) -> Result<String, UnreadableField> {
        if *self == Self::default() {
            return Ok(String::new());
        }

        let text = serde_json::to_string(self).ok().filter(|_| self.is_readable());
        text.ok_or_else(|| UnreadableField(self.unreadable_field().to_owned()))
    }

    /// Whether the fields with arbitrary JSON can be read back. The types of the others ensure that.
    fn is_readable(&self) -> bool {
        let arbitrary = Self {
            userinfo: self.userinfo.clone(),
            act: self.act.clone(),
            cnf: self.cnf.clone(),
            fields: self.fields.clone(),
            ..Self::default()
        };

        arbitrary == Self::default() || stored_json::write(&arbitrary).is_some()
    }

    /// Parses the result of [`to_text`](Self::to_text). `None` means that the token's restrictions are unknown, so
    /// the token is not active.
    pub fn parse(text: &str) -> Option<Self> {
        if text.is_empty() { Some(Self::default()) } else { serde_json::from_str(text).ok() }
    }

    /// Returns the name of a field that cannot be read back.
    fn unreadable_field(&self) -> &str {
        let is_unreadable = |(name, value): &(&String, &Value)| {
            let fields = Map::from_iter([((*name).clone(), (*value).clone())]);
            stored_json::write(&Self { fields, ..Self::default() }).is_none()
        };
        // These are the only typed fields with arbitrary JSON.
        let typed = if self.act.is_some() { "act" } else { "userinfo" };
        self.fields.iter().find(is_unreadable).map_or(typed, |(name, _)| name)
    }
}

/// A field with which a token cannot be issued.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("The access token's field {0} has the wrong type, a reserved name or too many levels of nesting")]
pub struct UnreadableField(String);

/// Content of an access token, after everything that may change it.
#[derive(Clone, Debug, Default)]
pub struct Content {
    /// Granted scope.
    pub scope: Vec<Arc<str>>,
    /// Fields that differ from the usual ones.
    pub modification: Modification,
    /// Lifetime.
    pub ttl: DurationMs,
    /// Latest `exp` of a JWT, in seconds since the epoch. The lifetime cannot express it, because the log decides when
    /// that begins.
    pub latest_expiry: Option<u64>,
    /// Further members of the token response.
    pub response: Map<String, Value>,
    /// Declared API that the token is for, and that chooses its format.
    pub api: Option<Arc<DeclaredApi>>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use serde_json::json;

    fn with_field(name: &str, value: Value) -> Modification {
        Modification { fields: Map::from_iter([(name.to_owned(), value)]), ..Modification::default() }
    }

    fn nested(value: Value, depth: usize) -> Value {
        (0..depth).fold(value, |inner, _| json!([inner]))
    }

    #[test]
    fn a_token_without_modification_stores_nothing() {
        assert_eq!(Modification::default().to_text().unwrap(), "");
        assert_eq!(Modification::parse(""), Some(Modification::default()));
        let modification = Modification { policy_result: Some(true), ..with_field("tier", json!("gold")) };
        let text = modification.to_text().unwrap();
        assert_eq!(text, r#"{"policyResult":true,"tier":"gold"}"#);
        assert_eq!(Modification::parse(&text), Some(modification));
    }

    #[test]
    fn a_field_that_cannot_be_read_back_is_named() {
        for (name, value) in [("policyResult", json!("true")), ("aud", json!("stock")), ("x", nested(json!(1), 127))] {
            assert_eq!(with_field(name, value).to_text(), Err(UnreadableField(name.to_owned())));
        }
    }

    #[test]
    fn unreadable_text_is_not_an_empty_modification() {
        for text in [r#"{"policyResult":"true"}"#, r#"{"session":1}"#, r#"{"origins":[1]}"#, r#"{"aud":[]}"#, "{", "[]"]
        {
            assert_eq!(Modification::parse(text), None, "{text}");
        }
    }

    fn scalar() -> impl Strategy<Value = Value> {
        prop_oneof![
            Just(Value::Null),
            any::<bool>().prop_map(Value::from),
            any::<i64>().prop_map(Value::from),
            any::<f64>().prop_map(Value::from),
            ".{0,8}".prop_map(Value::from),
        ]
    }

    proptest! {
        #[test]
        fn whatever_is_issued_reads_back_equal(
            name in "aud|policyResult|auth_level|session|userinfo|act|origins|cnf|quorate_api|[a-z]{1,4}",
            value in scalar(),
            depth in prop_oneof![0..3usize, 120..135usize],
            has_audience: bool,
        ) {
            let aud = has_audience.then(|| Audience::one("stock"));
            let modification = Modification { aud, ..with_field(&name, nested(value, depth)) };
            if let Ok(text) = modification.to_text() {
                prop_assert_eq!(Modification::parse(&text), Some(modification));
            }
        }

        #[test]
        fn ordinary_fields_are_accepted(value in scalar(), depth in 0..100usize) {
            prop_assert!(with_field("custom", nested(value, depth)).to_text().is_ok());
        }
    }
}
