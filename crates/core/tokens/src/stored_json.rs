//! JSON in which the restrictions of tokens and grants are stored. Only what can be read back is written (G7).

use serde::{Serialize, de::DeserializeOwned};

/// Serializes a value; `None` if the text would not parse to an equal value. That happens if the value is nested deeper
/// than the parser allows, or if a custom field has the name of a typed one.
pub fn write<T: Serialize + DeserializeOwned + PartialEq>(value: &T) -> Option<String> {
    let text = serde_json::to_string(value).ok()?;
    (serde_json::from_str::<T>(&text).ok()? == *value).then_some(text)
}
