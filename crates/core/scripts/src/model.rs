//! A script of a realm, and its stored form.

use super::contexts::JAVASCRIPT;
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_app::state::views::Object;
use serde_json::json;

/// Maximum size of a source, in bytes.
pub const MAX_SOURCE_BYTES: usize = 512 << 10;

/// Author that AM stores for shipped scripts.
pub const NOBODY: &str = "null";

/// Script of a realm.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Script {
    /// Name, unique in the realm.
    pub name: String,
    /// Description for people.
    pub description: Option<String>,
    /// Source code.
    pub source: String,
    /// Whether the script is shipped with the server.
    pub default: bool,
    /// Id of its context, one of [`CONTEXTS`](super::contexts::CONTEXTS).
    pub context: String,
    /// Version of its bindings: `1.0` or `2.0`.
    pub evaluator_version: String,
    /// Author and time of creation.
    pub created: Author,
    /// Author and time of the last change.
    pub modified: Author,
}

/// Author and time of a change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Author {
    /// Universal id of the author.
    pub id: String,
    /// Milliseconds since 1970.
    pub at: i64,
}

impl Script {
    /// Returns the stored form, which is also shown.
    pub fn to_json(&self) -> Object {
        let json = json!({
            "name": self.name,
            "description": self.description,
            "script": STANDARD.encode(&self.source),
            "default": self.default,
            "language": JAVASCRIPT,
            "context": self.context,
            "createdBy": self.created.id,
            "creationDate": self.created.at,
            "lastModifiedBy": self.modified.id,
            "lastModifiedDate": self.modified.at,
            "evaluatorVersion": self.evaluator_version,
        });
        json.as_object().cloned().unwrap_or_default()
    }

    /// Reads a stored script; `None` if the body is not a script.
    pub fn of_stored(body: &Object) -> Option<Self> {
        let text = |name: &str| body.get(name)?.as_str().map(str::to_owned);
        let author = |by: &str, at: &str| Some(Author { id: text(by)?, at: body.get(at)?.as_i64()? });
        Some(Self {
            name: text("name")?,
            description: text("description"),
            source: String::from_utf8(STANDARD.decode(text("script")?).ok()?).ok()?,
            default: body.get("default")?.as_bool()?,
            context: text("context")?,
            evaluator_version: text("evaluatorVersion")?,
            created: author("createdBy", "creationDate")?,
            modified: author("lastModifiedBy", "lastModifiedDate")?,
        })
    }
}
