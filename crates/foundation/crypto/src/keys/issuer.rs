//! The check of the claim `iss` that precedes every signature. Where realms share their keys, this claim is all
//! that tells a verifier which realm has issued a token.

use crate::key_error::KeyError;
use serde::{
    Deserialize, Deserializer,
    de::{IgnoredAny, MapAccess, Visitor},
};
use std::{borrow::Cow, fmt};

/// Decides which issuers the caller of a signing function may name.
pub trait IssuerPolicy {
    /// Whether a JWT may be signed with this value of `iss`.
    fn allows(&self, issuer: &str) -> bool;
}

/// Policy for data that only this cluster reads, which has no issuer.
pub(super) struct NoIssuer;

impl IssuerPolicy for NoIssuer {
    fn allows(&self, _: &str) -> bool {
        false
    }
}

/// Policy for tests that sign in the name of other parties.
pub struct AnyIssuer;

impl IssuerPolicy for AnyIssuer {
    fn allows(&self, _: &str) -> bool {
        true
    }
}

/// Reason why a JWT was not signed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SignError {
    /// The claim `iss` is not allowed.
    #[error("the claim iss is the issuer of another realm, or is not a string; configure an issuer of this realm")]
    Issuer,
    /// The key cannot be used.
    #[error(transparent)]
    Key(#[from] KeyError),
}

/// Serializes `claims` as the payload of a JWT. The check reads the serialized form, as verifiers will, so it does not
/// depend on how the claims were put together.
///
/// # Errors
/// [`SignError::Issuer`] unless every `iss` is a string that `policy` allows.
pub fn payload(policy: &impl IssuerPolicy, claims: &(impl serde::Serialize + ?Sized)) -> Result<Vec<u8>, SignError> {
    // Large enough for most tokens, which avoids reallocation.
    let mut payload = Vec::with_capacity(1024);
    serde_json::to_writer(&mut payload, claims).map_err(|_| KeyError::Crypto)?;

    match serde_json::Deserializer::from_slice(&payload).deserialize_map(Check(policy)) {
        Ok(true) => Ok(payload),
        Ok(false) | Err(_) => Err(SignError::Issuer),
    }
}

/// String that is copied only if it contains escapes.
#[derive(Deserialize)]
struct Text<'t>(#[serde(borrow)] Cow<'t, str>);

/// Visits the claims, and returns whether all issuers are allowed. A field may be repeated, and some JSON parsers
/// ignore the letter case of names, so there can be several.
struct Check<'p, P>(&'p P);

impl<'de, P: IssuerPolicy> Visitor<'de> for Check<'_, P> {
    type Value = bool;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("the claims of a JWT")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut claims: A) -> Result<bool, A::Error> {
        let mut allowed = true;
        while let Some(Text(name)) = claims.next_key()? {
            if name.chars().flat_map(char::to_uppercase).eq("ISS".chars()) {
                allowed &= self.0.allows(&claims.next_value::<Text<'_>>()?.0);
            } else {
                claims.next_value::<IgnoredAny>()?;
            }
        }
        Ok(allowed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    struct OnlyOwn;

    impl IssuerPolicy for OnlyOwn {
        fn allows(&self, issuer: &str) -> bool {
            issuer == "own"
        }
    }

    /// Claims of the server, followed by those of a script.
    #[derive(serde::Serialize)]
    struct Claims {
        iss: &'static str,
        #[serde(flatten)]
        more: Value,
    }

    #[test]
    fn every_field_that_a_verifier_may_take_for_the_issuer_is_checked() {
        for (more, is_allowed) in [
            (json!({}), true),
            (json!({"act": {"iss": "other"}, "issuer": "other", "a\"b": 1}), true),
            (json!({"iss": "other"}), false),
            (json!({"ISS": "other"}), false),
            (json!({"i\u{17f}s": "other"}), false),
            (json!({"iss": ["own"]}), false),
            (json!({"iss": null}), false),
        ] {
            assert_eq!(payload(&OnlyOwn, &Claims { iss: "own", more: more.clone() }).is_ok(), is_allowed, "{more}");
        }
        assert_eq!(payload(&NoIssuer, &json!({"iss": "own"})), Err(SignError::Issuer));
    }
}
