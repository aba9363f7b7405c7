//! Stored teams contain their declaration, and members that only the server writes.

use serde_json::Value;

/// Returns the declaration in the body of a stored team.
pub fn declaration(document: &Value) -> Value {
    let members = document.as_object().into_iter().flatten();
    let declared = members.filter(|(name, _)| !name.starts_with('_'));

    Value::Object(declared.map(|(name, value)| (name.clone(), value.clone())).collect())
}
