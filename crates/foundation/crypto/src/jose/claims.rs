//! The registered claims of a JWT (RFC 7519 §4.1).
//!
//! Reading them never fails: each protocol decides which claims it requires, and which error it returns for one of the
//! wrong type. So a [`Claim`] distinguishes a missing value from an invalid one.

use super::validity::Validity;
use serde_json::{Map, Number, Value};

/// The registered claims, borrowed from all claims of a JWT.
#[derive(Clone, Copy, Debug)]
pub struct RegisteredClaims<'c> {
    /// Issuer.
    pub iss: Claim<&'c str>,
    /// Subject.
    pub sub: Claim<&'c str>,
    /// Audience.
    pub aud: Claim<Audience<'c>>,
    /// Expiration time.
    pub exp: Claim<NumericDate<'c>>,
    /// Time before which the JWT is not valid.
    pub nbf: Claim<NumericDate<'c>>,
    /// Time of issue.
    pub iat: Claim<NumericDate<'c>>,
    /// JWT id.
    pub jti: Claim<&'c str>,
}

impl<'c> RegisteredClaims<'c> {
    /// Names of the claims.
    pub const NAMES: [&'static str; 7] = ["iss", "sub", "aud", "exp", "nbf", "iat", "jti"];

    /// Reads the registered claims among `claims`.
    pub fn of(claims: &'c Map<String, Value>) -> Self {
        let [iss, sub, aud, exp, nbf, iat, jti] = Self::NAMES.map(|name| claims.get(name));
        let [iss, sub, jti] = [iss, sub, jti].map(|value| Claim::read(value, Value::as_str));
        let [exp, nbf, iat] = [exp, nbf, iat].map(|value| Claim::read(value, |it| it.as_number().map(NumericDate)));
        Self { iss, sub, aud: Claim::read(aud, Audience::read), exp, nbf, iat, jti }
    }

    /// Returns `nbf` and `exp`; `None` if one of them is invalid.
    pub fn validity(&self) -> Option<Validity> {
        Some(Validity { begin: self.nbf.seconds().optional().ok()?, end: self.exp.seconds().optional().ok()? })
    }
}

/// Value of a registered claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Claim<T> {
    /// The JWT does not have the claim.
    Absent,
    /// The value is `null`, of the wrong type, or out of range.
    Invalid,
    /// The value has the right type.
    Present(T),
}

/// Error for a claim that is [`Claim::Invalid`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a registered claim has the wrong type or is out of range")]
pub struct InvalidClaim;

impl<T> Claim<T> {
    fn read<'c>(value: Option<&'c Value>, parse: impl FnOnce(&'c Value) -> Option<T>) -> Self {
        value.map_or(Self::Absent, |value| parse(value).map_or(Self::Invalid, Self::Present))
    }

    /// Returns the value of a required claim; `None` if it is absent or invalid.
    pub fn value(self) -> Option<T> {
        self.optional().ok().flatten()
    }

    /// Returns the value of an optional claim; `None` if it is absent.
    ///
    /// # Errors
    /// If it is invalid.
    pub fn optional(self) -> Result<Option<T>, InvalidClaim> {
        match self {
            Self::Absent => Ok(None),
            Self::Invalid => Err(InvalidClaim),
            Self::Present(value) => Ok(Some(value)),
        }
    }

    /// Whether the JWT does not have the claim.
    pub const fn is_absent(&self) -> bool {
        matches!(self, Self::Absent)
    }
}

/// Seconds since the epoch, which may have a fraction (RFC 7519 §2).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NumericDate<'c>(&'c Number);

impl Claim<NumericDate<'_>> {
    /// Returns the time in whole seconds. It is invalid if it is negative or thousands of years ahead, so callers can
    /// add durations without overflow.
    pub fn seconds(self) -> Claim<u64> {
        match self.fractional_seconds() {
            #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the range is checked")]
            Some(seconds) if (0.0..1e11).contains(&seconds) => Claim::Present(seconds as u64),
            None if self.is_absent() => Claim::Absent,
            _ => Claim::Invalid,
        }
    }

    /// Returns the time with its fraction.
    pub fn fractional_seconds(self) -> Option<f64> {
        self.value()?.0.as_f64()
    }

    /// Returns the time if it is written as an integer, of any size.
    pub fn integer(self) -> Option<u64> {
        self.value()?.0.as_u64()
    }
}

/// Value of `aud`: a string or an array (RFC 7519 §4.1.3). An element that is not a string matches nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Audience<'c>(&'c Value);

impl<'c> Audience<'c> {
    fn read(value: &'c Value) -> Option<Self> {
        (value.is_string() || value.is_array()).then_some(Self(value))
    }

    fn elements(self) -> &'c [Value] {
        self.0.as_array().map_or(std::slice::from_ref(self.0), Vec::as_slice)
    }
}

impl<'c> Claim<Audience<'c>> {
    fn elements(self) -> &'c [Value] {
        self.value().map(Audience::elements).unwrap_or_default()
    }

    /// Returns the audience if it is a string, not an array.
    pub fn as_str(self) -> Option<&'c str> {
        self.value()?.0.as_str()
    }

    /// Returns the only audience: a string, or an array of one string.
    pub fn single(self) -> Option<&'c str> {
        if let [only] = self.elements() { only.as_str() } else { None }
    }

    /// Whether one of the audiences matches.
    pub fn any(self, matches: impl Fn(&str) -> bool) -> bool {
        self.elements().iter().any(|element| element.as_str().is_some_and(&matches))
    }

    /// Whether there is an audience, and all match.
    pub fn all(self, matches: impl Fn(&str) -> bool) -> bool {
        let elements = self.elements();
        !elements.is_empty() && elements.iter().all(|element| element.as_str().is_some_and(&matches))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn with(name: &str, value: &Value) -> Map<String, Value> {
        Map::from_iter([(name.to_owned(), value.clone())])
    }

    #[test]
    fn a_claim_of_the_wrong_type_is_not_absent() {
        assert_eq!(RegisteredClaims::of(&Map::new()).jti.optional(), Ok(None));
        assert_eq!(RegisteredClaims::of(&with("jti", &json!("a"))).jti.optional(), Ok(Some("a")));
        for value in [json!(null), json!(1), json!(["a"])] {
            assert_eq!(RegisteredClaims::of(&with("jti", &value)).jti.optional(), Err(InvalidClaim), "{value}");
        }
    }

    #[test]
    fn times_may_have_a_fraction_and_are_bounded() {
        assert_eq!(RegisteredClaims::of(&Map::new()).validity(), Some(Validity::default()));
        for (value, seconds, integer) in [
            (json!(10), Some(10), Some(10)),
            (json!(10.9), Some(10), None),
            (json!(-1), None, None),
            (json!(u64::MAX), None, Some(u64::MAX)),
            (json!("10"), None, None),
            (json!(null), None, None),
        ] {
            let claims = with("exp", &value);
            let claims = RegisteredClaims::of(&claims);
            assert_eq!(claims.validity(), seconds.map(|end| Validity { begin: None, end: Some(end) }), "{value}");
            assert_eq!(claims.exp.integer(), integer, "{value}");
        }
    }

    #[test]
    fn an_audience_is_a_string_or_an_array() {
        // Columns: any, all, single, as_str.
        for (value, expected) in [
            (json!("a"), [true, true, true, true]),
            (json!(["a"]), [true, true, true, false]),
            (json!(["a", "a"]), [true, true, false, false]),
            (json!(["a", "b"]), [true, false, false, false]),
            (json!(["a", 1]), [true, false, false, false]),
            (json!("b"), [false; 4]),
            (json!([]), [false; 4]),
            (json!(null), [false; 4]),
            (json!({ "a": "a" }), [false; 4]),
        ] {
            let claims = with("aud", &value);
            let (aud, is_a) = (RegisteredClaims::of(&claims).aud, |name: &str| name == "a");
            let found = [aud.any(is_a), aud.all(is_a), aud.single() == Some("a"), aud.as_str() == Some("a")];
            assert_eq!(found, expected, "{value}");
        }
    }
}
