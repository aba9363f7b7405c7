//! Representation of a resource: id, revision and content. `_fields` selects parts of it, `_mimeType` a single field in
//! its raw form.

use crate::{
    error::Error,
    params::Params,
    pointer::{Names, Pointer},
    version::Protocol,
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::state::views::Object;
use quorate_raft::LogPosition;
use serde::{Serialize, Serializer, ser::SerializeMap};
use serde_json::Value;

/// Representation of a resource. It must not contain secrets.
#[derive(Clone, Debug, PartialEq)]
pub struct Item {
    /// `_id`
    pub id: String,
    /// `_rev`; absent if the resource has no revision.
    pub revision: Option<String>,
    /// All other members.
    pub content: Object,
}

impl Item {
    /// Creates an item with the revision of its document.
    pub fn new(id: impl Into<String>, revision: Option<LogPosition>, content: Object) -> Self {
        Self { id: id.into(), revision: revision.map(|log_position| log_position.0.to_string()), content }
    }

    /// Returns the content with `_id` and `_rev`, for filters and sort keys.
    pub fn whole(&self) -> Value {
        let mut whole = self.content.clone();
        whole.insert("_id".into(), self.id.clone().into());
        if let Some(revision) = &self.revision {
            whole.insert("_rev".into(), revision.clone().into());
        }
        Value::Object(whole)
    }
}

/// Parameter `_fields`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fields {
    /// All fields.
    All,
    /// Only these fields. The result is flat: each value has the name of the last element of its pointer.
    Some(Vec<Pointer>),
}

impl Fields {
    /// Parses the parameter. If it is absent, empty, `/` or `*`, all fields are selected.
    ///
    /// # Errors
    /// 400 for an invalid pointer.
    pub fn parse(params: &Params) -> Result<Self, Error> {
        let mut pointers = Vec::new();
        let mut all = false;
        for value in params.all("_fields") {
            for field in value.split(',') {
                let pointer = Pointer::parse(field).ok_or_else(|| {
                    Error::bad_request(format!(
                        "The value '{value}' for parameter '_fields' could not be parsed as a comma separated list of \
                         JSON pointers"
                    ))
                })?;
                all |= field == "*" || pointer.leaf().is_none();
                pointers.push(pointer);
            }
        }
        Ok(if all || pointers.is_empty() { Self::All } else { Self::Some(pointers) })
    }

    /// Returns the number of selected fields; 0 for all.
    pub fn named(&self) -> usize {
        match self {
            Self::All => 0,
            Self::Some(pointers) => pointers.len(),
        }
    }

    /// Returns `item` with the selected fields only.
    pub fn apply(&self, item: Item) -> Item {
        let Self::Some(pointers) = self else {
            return item;
        };
        let whole = item.whole();
        let mut content = Object::new();
        for pointer in pointers {
            if let (Some(leaf), Some(value)) = (pointer.leaf(), pointer.resolve(&whole, Names::Exact)) {
                content.insert(leaf.to_owned(), value.clone());
            }
        }
        Item { content, ..item }
    }
}

/// Parameter `_mimeType`: media type for a single field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MediaType(String);

impl MediaType {
    /// Parses the parameter; `None` if it is absent.
    ///
    /// # Errors
    /// 400 unless exactly one field is selected, or if the value is not a media type (RFC 9110 §8.3.1).
    pub fn parse(params: &Params, fields: &Fields) -> Result<Option<Self>, Error> {
        let Some(name) = params.get("_mimeType") else {
            return Ok(None);
        };
        if fields.named() != 1 {
            return Err(Error::bad_request("The mime type parameter requires only 1 field to be specified"));
        }
        let token = |text: &str| {
            !text.is_empty() && text.bytes().all(|b| b.is_ascii_alphanumeric() || b"!#$&^_.+-".contains(&b))
        };
        let is_type = name.len() <= 127 && name.split_once('/').is_some_and(|(kind, sub)| token(kind) && token(sub));
        if is_type {
            return Ok(Some(Self(name.to_owned())));
        }
        Err(Error::bad_request(format!(
            "The value '{name}' for parameter '_mimeType' could not be parsed as a media type"
        )))
    }

    /// Returns the value for `Content-Type`.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the selected field as bytes. `text/plain` returns text as it is; other types decode base64url.
    ///
    /// # Errors
    /// 404 if the field does not exist, 400 if its value cannot be converted.
    pub fn bytes(&self, item: &Item) -> Result<Vec<u8>, Error> {
        let value = item.content.values().next().ok_or_else(Error::not_found)?;
        let wrong = || Error::bad_request(format!("The field cannot be shown as {}", self.0));
        match value {
            Value::String(text) if self.0.eq_ignore_ascii_case("text/plain") => Ok(text.clone().into_bytes()),
            Value::Bool(_) | Value::Number(_) if self.0.eq_ignore_ascii_case("text/plain") => {
                Ok(value.to_string().into_bytes())
            }
            Value::String(text) => URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).map_err(|_| wrong()),
            _ => Err(wrong()),
        }
    }
}

/// Item in the format of a protocol version.
pub(super) struct Shown<'i> {
    pub item: &'i Item,
    pub protocol: Protocol,
    /// Whether protocol 1.0 includes the id.
    pub id_in_v1: bool,
}

impl Serialize for Shown<'_> {
    /// With protocol 2, `_id` and `_rev` come first. With 1.0, the id comes last and there is no revision.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        let item = self.item;
        if self.protocol > Protocol::V1_0 {
            map.serialize_entry("_id", &item.id)?;
            if let Some(revision) = &item.revision {
                map.serialize_entry("_rev", revision)?;
            }
        }
        for (name, value) in &item.content {
            if name != "_id" && name != "_rev" {
                map.serialize_entry(name, value)?;
            }
        }
        if self.protocol == Protocol::V1_0 && self.id_in_v1 {
            map.serialize_entry("_id", &item.id)?;
        }
        map.end()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn shown(query: &str, protocol: Protocol) -> String {
        let content =
            json!({"userName": "alice", "name": {"given": "Al", "family": "X"}, "tags": ["a", "b"], "nick": null});
        let item = Item::new("u1", Some(LogPosition(3)), content.as_object().cloned().unwrap_or_default());
        let fields = Params::parse(query).and_then(|params| Fields::parse(&params)).expect(query);
        let item = fields.apply(item);
        serde_json::to_string(&Shown { item: &item, protocol, id_in_v1: true }).expect("serializes")
    }

    /// Tests `_fields`.
    #[test]
    fn fields_are_flat_and_keep_id_and_revision() {
        let v2 = Protocol::V2_1;
        assert_eq!(shown("_fields=userName", v2), r#"{"_id":"u1","_rev":"3","userName":"alice"}"#);
        assert_eq!(
            shown("_fields=/name/given,userName", v2),
            r#"{"_id":"u1","_rev":"3","given":"Al","userName":"alice"}"#
        );
        assert_eq!(shown("_fields=name", v2), r#"{"_id":"u1","_rev":"3","name":{"family":"X","given":"Al"}}"#);
        assert_eq!(shown("_fields=nothing", v2), r#"{"_id":"u1","_rev":"3"}"#);
        assert_eq!(shown("_fields=nick", v2), r#"{"_id":"u1","_rev":"3","nick":null}"#);
        assert_eq!(shown("_fields=tags/0", v2), r#"{"_id":"u1","_rev":"3","0":"a"}"#);
        for all in ["", "_fields=", "_fields=/", "_fields=*", "_fields=a,/"] {
            assert_eq!(shown(all, v2), shown("_prettyPrint=x", v2), "{all}");
            assert!(shown(all, v2).contains("family"), "{all}");
        }
    }

    /// If two pointers have the same last element, the last one wins. `~` is not an escape character.
    #[test]
    fn the_last_of_equal_leaves_wins() {
        let v2 = Protocol::V2_1;
        assert_eq!(
            shown("_fields=userName,name/family,tags/1", v2),
            r#"{"_id":"u1","_rev":"3","1":"b","family":"X","userName":"alice"}"#
        );
        assert_eq!(shown("_fields=tags/0&_fields=name/0", v2), r#"{"_id":"u1","_rev":"3","0":"a"}"#);
        let content = json!({"a": {"x": 1}, "b": {"x": 2}, "c~1d": 3});
        let item = Item::new("u1", None, content.as_object().cloned().unwrap_or_default());
        for (query, expected) in [
            ("_fields=a/x,b/x", json!({"x": 2})),
            ("_fields=b/x,a/x", json!({"x": 1})),
            ("_fields=c~1d", json!({"c~1d": 3})),
        ] {
            let fields = Params::parse(query).and_then(|params| Fields::parse(&params)).expect(query);
            assert_eq!(Value::Object(fields.apply(item.clone()).content), expected, "{query}");
        }
    }

    #[test]
    fn a_field_alone_is_text_or_bytes() {
        let item = |value: Value| Item::new("u1", None, [("f".to_owned(), value)].into_iter().collect());
        let as_type = |name: &str, value: Value| MediaType(name.into()).bytes(&item(value)).map_err(|e| e.code());
        assert_eq!(as_type("text/plain", json!("a\n")), Ok(b"a\n".to_vec()));
        assert_eq!(as_type("text/plain", json!(7)), Ok(b"7".to_vec()));
        assert_eq!(as_type("image/png", json!("AQI_-w")), Ok(vec![1, 2, 63, 251]));
        assert_eq!(as_type("image/png", json!("not base64")), Err(400));
        assert_eq!(as_type("text/plain", json!({})), Err(400));
        let nothing = Item::new("u1", None, Object::new());
        assert_eq!(MediaType("text/plain".into()).bytes(&nothing).map_err(|e| e.code()), Err(404));
    }

    #[test]
    fn protocol_1_shows_the_id_last_and_no_revision() {
        assert_eq!(shown("_fields=userName", Protocol::V1_0), r#"{"userName":"alice","_id":"u1"}"#);
    }

    #[test]
    fn an_illegal_pointer_is_refused() {
        let fields = |query: &str| Params::parse(query).and_then(|params| Fields::parse(&params));
        let text =
            "The value 'a, b' for parameter '_fields' could not be parsed as a comma separated list of JSON pointers";
        assert_eq!(fields("_fields=a,+b"), Err(Error::bad_request(text)));
        assert!(fields("_fields=a//b").is_err());
        assert!(fields("_fields=a%2500%25").is_err());
    }
}
