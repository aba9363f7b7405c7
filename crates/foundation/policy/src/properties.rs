//! Arbitrary JSON as input of policies, which compare texts by name. Every value is passed on, or the input is rejected.
//!
//! | JSON                          | name → values                                          |
//! |-------------------------------|--------------------------------------------------------|
//! | `"holds": [7, "x", [true]]`   | `holds` → `7`, `x`, `true`                             |
//! | `"size": 7.0`                 | `size` → `7`                                           |
//! | `"lock": {"by": "legal"}`     | `lock.by` → `legal`; `lock` → the object               |
//! | `"tags": [{"a": 1}, {"a": 2}]`| `tags.a` → `1`, `2`; `tags` → both objects             |
//! | `"owner": null`               | absent; inside a list, `null` is the text `null`       |

use crate::{circumstances::Environment, error::excerpt, subject::Claims};
use serde_json::{Map, Number, Value};
use std::collections::BTreeMap;

/// Maximum size of the names and values of one object, in bytes. Names repeat those of their parents and objects repeat
/// their members, so a small input can be large here.
const MAX_BYTES: usize = 2 << 20;

/// Bytes counted for each value in addition to its name and text.
const OVERHEAD: usize = 16;

/// 2^53: from here on, a floating-point number stands for several integers.
const INEXACT: f64 = 9_007_199_254_740_992.0;

/// Reason why properties cannot be passed on to policies.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Unusable {
    #[error("'{0}' is the name of two different members: rename the one that has a dot in its name")]
    Ambiguous(String),
    #[error("'{0}' is a number that cannot be compared exactly: send it as a string")]
    Inexact(String),
    #[error("names and values have more than {MAX_BYTES} bytes: send only what policies need")]
    TooLarge,
}

/// Members of a JSON object at all depths, by their dotted names.
#[derive(Debug, Default)]
pub struct Properties {
    by_name: BTreeMap<String, Property>,
    bytes: usize,
}

#[derive(Debug)]
struct Property {
    /// Positions of the dots in the name that separate levels. Tells `{"a.b": 1}` from `{"a": {"b": 1}}`.
    levels: Vec<usize>,
    /// Strings, numbers and booleans as text.
    scalars: Vec<String>,
    /// Objects as JSON.
    objects: Vec<String>,
}

impl Properties {
    /// Reads the members of `object`. Their names begin with `prefix`, such as `resource.`.
    ///
    /// # Errors
    /// See [`Unusable`].
    pub fn of(prefix: &str, object: &Map<String, Value>) -> Result<Self, Unusable> {
        let mut properties = Self::default();
        properties.add_members(prefix, &[], object)?;
        Ok(properties)
    }

    fn add_members(&mut self, prefix: &str, levels: &[usize], object: &Map<String, Value>) -> Result<(), Unusable> {
        let mut members = object.iter().filter(|(_, value)| !value.is_null());
        members.try_for_each(|(name, value)| self.add(&format!("{prefix}{name}"), levels, value))
    }

    fn add(&mut self, name: &str, levels: &[usize], value: &Value) -> Result<(), Unusable> {
        let text = match value {
            Value::Array(_) => String::new(),
            Value::String(text) => text.clone(),
            Value::Number(number) => decimal(number).ok_or_else(|| Unusable::Inexact(excerpt(name)))?,
            Value::Null | Value::Bool(_) | Value::Object(_) => value.to_string(),
        };
        self.bytes += name.len() + text.len() + OVERHEAD;
        if self.bytes > MAX_BYTES {
            return Err(Unusable::TooLarge);
        }
        let new = || Property { levels: levels.to_vec(), scalars: Vec::new(), objects: Vec::new() };
        let property = self.by_name.entry(name.to_owned()).or_insert_with(new);
        if property.levels != levels {
            return Err(Unusable::Ambiguous(excerpt(name)));
        }
        match value {
            Value::Array(elements) => elements.iter().try_for_each(|element| self.add(name, levels, element)),
            Value::Object(members) => {
                property.objects.push(text);
                self.add_members(&format!("{name}."), &[levels, &[name.len()][..]].concat(), members)
            }
            _ => {
                property.scalars.push(text);
                Ok(())
            }
        }
    }

    /// Returns the names that have values other than objects, with these values.
    pub fn scalars(&self) -> impl Iterator<Item = (&str, &[String])> {
        let all = self.by_name.iter().map(|(name, property)| (name.as_str(), property.scalars.as_slice()));
        all.filter(|(_, scalars)| !scalars.is_empty())
    }

    /// Converts to the input of conditions. An object is its JSON text.
    pub fn into_environment(self) -> Environment {
        let entry = |(name, mut property): (String, Property)| {
            property.scalars.append(&mut property.objects);
            (name, property.scalars)
        };
        self.by_name.into_iter().map(entry).collect()
    }

    /// Converts to claims. A claim that has objects remains an object, so comparing it with a text is a fault.
    pub fn into_claims(self) -> Claims {
        let claim = |(name, property): (String, Property)| match property.objects.is_empty() {
            true => (name, Value::from(property.scalars)),
            false => (name, Value::Object(Map::new())),
        };
        self.by_name.into_iter().map(claim).collect()
    }
}

/// Returns the one text for all spellings of a number: `7`, `7.0` and `0.7e1` are `7`. `None` if parsing may have lost
/// digits before the decimal point.
fn decimal(number: &Number) -> Option<String> {
    match number.as_f64().filter(|_| number.is_f64()) {
        None => Some(number.to_string()),
        // Adding zero turns -0 into 0.
        Some(float) => (float.abs() < INEXACT).then(|| (float + 0.0).to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn read(object: Value) -> Result<Properties, Unusable> {
        Properties::of("r.", object.as_object().unwrap())
    }

    #[test]
    fn every_value_is_passed_on() {
        let object = json!({"holds": [7, "x", [true], null], "size": 7.0, "zero": -0.0, "rate": 0.5, "max": u64::MAX,
            "none": [], "owner": null, "lock": {"by": "legal"}, "tags": [{"a": 1}, "b", {"a": 2}]});
        let environment = json!({"r.holds": ["7", "x", "true", "null"], "r.size": ["7"], "r.zero": ["0"],
            "r.rate": ["0.5"], "r.max": ["18446744073709551615"], "r.none": [], "r.lock": [r#"{"by":"legal"}"#],
            "r.lock.by": ["legal"], "r.tags": ["b", r#"{"a":1}"#, r#"{"a":2}"#], "r.tags.a": ["1", "2"]});
        assert_eq!(json!(read(object.clone()).unwrap().into_environment()), environment);
        let claims = read(object).unwrap().into_claims();
        assert_eq!((&claims["r.size"], &claims["r.lock.by"]), (&json!(["7"]), &json!(["legal"])));
        assert!(claims["r.lock"].is_object() && claims["r.tags"].is_object());
    }

    #[test]
    fn input_that_cannot_be_passed_on_is_rejected() {
        let long = "n".repeat(10_000);
        for (object, expected) in [
            (json!({"a.b": 1, "a": {"b": 2}}), Unusable::Ambiguous("r.a.b".into())),
            (json!({"a.b": {"c": 1}, "a": {"b.c": 2}}), Unusable::Ambiguous("r.a.b.c".into())),
            (json!({"id": [1e30]}), Unusable::Inexact("r.id".into())),
            (json!({long: vec![0; 1000]}), Unusable::TooLarge),
        ] {
            assert_eq!(read(object).unwrap_err(), expected);
        }
    }
}
