//! Types of values: those that variables have, and those that scripts ask for.
//!
//! | type for scripts                         | value                                                             |
//! |------------------------------------------|-------------------------------------------------------------------|
//! | `string`                                 | the text                                                          |
//! | `number`, `double`; `integer`, `int`     | a number                                                          |
//! | `boolean`, `bool`                        | `true` or `false`, in any letter case                             |
//! | `array`, `list`                          | JSON if the variable is an `array`, else the parts between commas |
//! | `object`, `map`, `keyvaluelist`          | a JSON object                                                     |
//! | Java's classes, such as `java.util.List` | as their name without the package                                 |

use serde::{Deserialize, Serialize};
use serde_json::{Number, Value};

/// Type of a variable (`expressionType`).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ExpressionType {
    /// JSON array.
    Array,
    /// Text in base64.
    Base64EncodedInlined,
    /// `true` or `false`.
    Bool,
    /// Integer.
    Int,
    /// Names and values.
    KeyValueList,
    /// Texts, separated by commas.
    List,
    /// Number.
    Number,
    /// JSON object.
    Object,
    /// Text.
    #[default]
    String,
}

impl ExpressionType {
    /// All types.
    pub const ALL: [Self; 9] = [
        Self::Array,
        Self::Base64EncodedInlined,
        Self::Bool,
        Self::Int,
        Self::KeyValueList,
        Self::List,
        Self::Number,
        Self::Object,
        Self::String,
    ];

    /// Returns the name in requests.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Array => "array",
            Self::Base64EncodedInlined => "base64encodedinlined",
            Self::Bool => "bool",
            Self::Int => "int",
            Self::KeyValueList => "keyvaluelist",
            Self::List => "list",
            Self::Number => "number",
            Self::Object => "object",
            Self::String => "string",
        }
    }

    /// Returns the type with this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|known| known.name() == name)
    }

    /// Whether a text is a value of this type.
    pub fn fits(self, text: &str) -> bool {
        let returned = match self {
            Self::Array => ReturnType::List,
            Self::Bool => ReturnType::Boolean,
            Self::Int => ReturnType::Integer,
            Self::Number => ReturnType::Number,
            Self::Object => ReturnType::Map,
            Self::Base64EncodedInlined | Self::KeyValueList | Self::List | Self::String => ReturnType::Text,
        };
        returned.of(text, self).is_ok()
    }
}

/// Error that a script gets, with AM's message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PropertyError {
    /// The value does not have the type that the script asks for.
    #[error("Property resolution failed")]
    Value,
    /// There is no such type.
    #[error("Unsupported return type")]
    Type,
}

/// Type that a script asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReturnType {
    /// Text as it is.
    Text,
    /// Any number.
    Number,
    /// Integer.
    Integer,
    /// Boolean.
    Boolean,
    /// List.
    List,
    /// Names and values.
    Map,
}

impl ReturnType {
    /// Returns the type with this name, in any letter case, or of this Java class.
    ///
    /// # Errors
    /// [`PropertyError::Type`] for any other name.
    pub fn named(name: &str) -> Result<Self, PropertyError> {
        let class = name.strip_prefix("java.lang.").or_else(|| name.strip_prefix("java.util."));
        Ok(match class.unwrap_or(name).to_ascii_lowercase().as_str() {
            "string" => Self::Text,
            "number" | "double" => Self::Number,
            "integer" | "int" => Self::Integer,
            "boolean" | "bool" => Self::Boolean,
            "array" | "list" => Self::List,
            "object" | "map" | "keyvaluelist" => Self::Map,
            _ => return Err(PropertyError::Type),
        })
    }

    /// Converts a text that is a value of the type `expression`.
    ///
    /// # Errors
    /// [`PropertyError::Value`] if it is no such value.
    pub fn of(self, text: &str, expression: ExpressionType) -> Result<Value, PropertyError> {
        let converted = match self {
            Self::Text => Some(text.into()),
            Self::Integer => text.parse::<i64>().ok().map(Value::from),
            Self::Number => match text.parse::<i64>() {
                Ok(whole) => Some(whole.into()),
                Err(_) => text.parse().ok().and_then(Number::from_f64).map(Value::Number),
            },
            Self::Boolean => {
                ["true", "false"].iter().position(|word| word.eq_ignore_ascii_case(text)).map(|at| (at == 0).into())
            }
            Self::List if expression == ExpressionType::Array => json(text).filter(Value::is_array),
            Self::List if text.is_empty() => Some(Value::Array(Vec::new())),
            Self::List => Some(text.split(',').collect()),
            Self::Map => json(text).filter(Value::is_object),
        };
        converted.ok_or(PropertyError::Value)
    }
}

fn json(text: &str) -> Option<Value> {
    serde_json::from_str(text).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn values_have_the_type_that_a_script_asks_for() {
        use ExpressionType::{Array, String};
        for (name, expression, text, expected) in [
            ("String", String, "465", Ok(json!("465"))),
            ("integer", String, "465", Ok(json!(465))),
            ("java.lang.Integer", String, "465", Ok(json!(465))),
            ("int", String, "4.5", Err(PropertyError::Value)),
            ("number", String, "4.5", Ok(json!(4.5))),
            ("number", String, "NaN", Err(PropertyError::Value)),
            ("boolean", String, "TRUE", Ok(json!(true))),
            ("bool", String, "false", Ok(json!(false))),
            ("bool", String, "yes", Err(PropertyError::Value)),
            ("list", String, "a, b", Ok(json!(["a", " b"]))),
            ("java.util.List", String, "", Ok(json!([]))),
            ("array", Array, "[\"a,b\", 2]", Ok(json!(["a,b", 2]))),
            ("map", String, "{\"a\": 1}", Ok(json!({"a": 1}))),
            ("keyvaluelist", String, "[1]", Err(PropertyError::Value)),
            ("java.lang.Runtime", String, "", Err(PropertyError::Type)),
        ] {
            assert_eq!(ReturnType::named(name).and_then(|of| of.of(text, expression)), expected, "{name} {text}");
        }
    }
}
