//! Converts what clients send to one form: names as the schema spells them, and no empty, read-only or unknown
//! attributes.

use crate::{
    error::{Error, Result},
    schema::{Attribute, Mutability, Type},
};
use quorate_crest::Object;
use serde_json::Value;

/// Returns a member of a message, whose name may have any letter case.
pub fn member<'o>(message: &'o Object, name: &str) -> Option<&'o Value> {
    message.iter().find(|(own, _)| own.eq_ignore_ascii_case(name)).map(|(_, value)| value)
}

/// Reads a boolean. Entra ID sends `"True"` and `"False"`.
pub fn boolean(value: &Value) -> Option<bool> {
    value.as_bool().or_else(|| value.as_str()?.to_ascii_lowercase().parse().ok())
}

/// Returns the elements of a list, or the only value.
pub fn elements(value: &Value) -> &[Value] {
    match value {
        Value::Array(elements) => elements,
        Value::Null => &[],
        single => std::slice::from_ref(single),
    }
}

/// Whether a value counts as unassigned (RFC 7643 §2.5).
pub fn is_empty(value: &Value) -> bool {
    value.is_null()
        || value == ""
        || value.as_array().is_some_and(Vec::is_empty)
        || value.as_object().is_some_and(Object::is_empty)
}

/// Returns the error for a name that the schema does not have.
pub fn unknown(kind: &'static str, name: &str) -> Error {
    Error::invalid(kind, format!("There is no attribute {name}. Remove it from the mapping."))
}

/// Converts the members of a resource, or of a complex value.
pub fn object(schema: &Attribute, sent: &Object) -> Result<Object> {
    let mut converted = Object::new();
    for (name, value) in sent.iter().filter(|(name, value)| !name.eq_ignore_ascii_case("schemas") && !is_empty(value)) {
        if let Some(attribute) = schema.direct_member(name)
            && attribute.mutability != Mutability::ReadOnly
            && let Some(value) = Some(convert(attribute, value)?).filter(|value| !is_empty(value))
            && converted.insert(attribute.name.to_owned(), value).is_some()
        {
            return Err(Error::invalid("invalidSyntax", format!("{name} is there twice.")));
        }
    }
    Ok(converted)
}

/// Converts the whole value of an attribute. The result may be [empty](is_empty).
pub fn convert(attribute: &Attribute, sent: &Value) -> Result<Value> {
    match elements(sent) {
        all if attribute.is_list => {
            let converted = all.iter().map(|one| single(attribute, one));
            converted.filter(|one| !one.as_ref().is_ok_and(is_empty)).collect()
        }
        [] => Ok(Value::Null),
        [one] => single(attribute, one),
        _ => Err(Error::new(400, format!("{} has only one value.", attribute.name))),
    }
}

/// Converts a value, or one element of a list.
pub fn single(attribute: &Attribute, sent: &Value) -> Result<Value> {
    let invalid = |expected: &str| Error::new(400, format!("{} must be {expected}.", attribute.name));
    match (attribute.value, sent) {
        _ if is_empty(sent) => Ok(Value::Null),
        (Type::Boolean, _) => boolean(sent).map(Value::from).ok_or_else(|| invalid("true or false")),
        (Type::Complex(_), Value::Object(members)) => object(attribute, members).map(Value::from),
        // Entra ID sends only the id of a manager.
        (Type::Complex(_), Value::String(_)) if attribute.member("value").is_some() => {
            object(attribute, &Object::from_iter([("value".to_owned(), sent.clone())])).map(Value::from)
        }
        (Type::Complex(_), _) => Err(invalid("an object")),
        (_, Value::String(text)) if !text.contains('\0') => Ok(sent.clone()),
        (_, Value::Number(number)) => Ok(number.to_string().into()),
        _ => Err(invalid("a string")),
    }
}
