//! JSON that is too large to hold in memory.

use serde::de::{self, DeserializeSeed, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::Value;
use std::{fmt, io};

/// Passes the elements of an array to a function, one at a time.
pub(super) struct Elements<F>(pub F);

impl<'de, F: FnMut(Value) -> io::Result<()>> DeserializeSeed<'de> for Elements<F> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_seq(self)
    }
}

impl<'de, F: FnMut(Value) -> io::Result<()>> Visitor<'de> for Elements<F> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an array")
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut elements: A) -> Result<(), A::Error> {
        while let Some(element) = elements.next_element()? {
            (self.0)(element).map_err(de::Error::custom)?;
        }
        Ok(())
    }
}

struct Names<'n>(&'n mut Vec<String>);

impl<'de> Visitor<'de> for Names<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<(), A::Error> {
        const MAX_NAMES: usize = 256;
        while self.0.len() < MAX_NAMES
            && let Some(name) = members.next_key::<String>()?
        {
            let is_groups = name == "groups";
            self.0.push(name);

            if !is_groups {
                members.next_value::<IgnoredAny>()?;
            } else if members.next_value::<Value>()?.is_object() {
                self.0.pop();
            }
        }
        Ok(())
    }
}

/// Returns the names in the object at the start of a text, as far as it can be read. It leaves out the `groups` of an API
/// file, which unlike those of Keycloak are no list.
pub(super) fn member_names(text: impl io::Read) -> Vec<String> {
    let mut names = Vec::new();
    drop(serde_json::Deserializer::from_reader(text).deserialize_map(Names(&mut names)));
    names
}

/// Whether nothing is lost without this value.
pub(super) fn is_blank(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Bool(flag) => !flag,
        Value::Number(number) => number.as_u64() == Some(0),
        Value::String(text) => text.is_empty(),
        Value::Array(elements) => elements.is_empty(),
        Value::Object(members) => members.is_empty(),
    }
}

/// Returns the elements of an array; none for another value.
pub(super) fn list(value: &Value) -> &[Value] {
    value.as_array().map(Vec::as_slice).unwrap_or_default()
}

/// Returns a string; an empty one for another value.
pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
