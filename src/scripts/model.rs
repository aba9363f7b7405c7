//! Scripts: checks of what clients send, and members that the server sets.
//!
//! | behaviour                                                           | code                |
//! |---------------------------------------------------------------------|---------------------|
//! | name, script, language, context are required, checked in this order | `SentScript::of`         |
//! | the source is standard base64 of UTF-8                              | [`source`]          |
//! | the server sets dates and authors; `default` is ignored             | [`Script::updated`] |
//! | the evaluator version depends on the context and is kept            | `version`           |
//! | Groovy is refused                                                   | [`language`]        |

use super::contexts::{self, JAVASCRIPT};
use crate::crest::{Error, Object};
use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::{Value, json};

/// Maximum size of a source, in bytes.
pub const MAX_SOURCE_BYTES: usize = 512 << 10;

/// Maximum length of a name, in bytes.
const MAX_NAME_BYTES: usize = 1024;

/// Maximum length of a description, in bytes.
const MAX_DESCRIPTION_BYTES: usize = 16 << 10;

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
    /// Id of its context, one of [`contexts::CONTEXTS`].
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

/// Checked members that a client sent.
struct SentScript {
    name: String,
    description: Option<String>,
    source: String,
    context: &'static contexts::Context,
    version: Option<String>,
}

/// Returns the text of a required member that must not be empty.
fn required<'c>(content: &'c Object, name: &str, missing: &str) -> Result<&'c str, Error> {
    let text = content.get(name).and_then(Value::as_str).filter(|text| !text.trim().is_empty());
    text.ok_or_else(|| Error::bad_request(missing))
}

/// Decodes the source that a client sent.
///
/// # Errors
/// 400 if it is missing, or not base64 of UTF-8.
pub fn source(content: &Object) -> Result<String, Error> {
    let undecodable = || Error::bad_request("Failed to decode UTF-8 encoded script");
    let encoded = match content.get("script") {
        None | Some(Value::Null) => return Err(Error::bad_request("A script must be specified")),
        Some(Value::String(encoded)) if encoded.is_empty() => {
            return Err(Error::bad_request("A script must be specified"));
        }
        Some(Value::String(encoded)) => encoded,
        Some(_) => return Err(undecodable()),
    };
    let bytes = STANDARD.decode(encoded).map_err(|_| undecodable())?;
    if bytes.len() > MAX_SOURCE_BYTES {
        return Err(Error::bad_request(format!("A script has at most {MAX_SOURCE_BYTES} bytes")));
    }
    String::from_utf8(bytes).map_err(|_| undecodable())
}

/// Checks the language that a client sent: only JavaScript is supported.
///
/// # Errors
/// 400 for any other language.
pub fn language(content: &Object) -> Result<(), Error> {
    match required(content, "language", "Scripting language must be specified")? {
        JAVASCRIPT => Ok(()),
        other => Err(Error::bad_request(format!("Scripting language not supported: {}", shortened(other)))),
    }
}

/// Shortens client input for an error message.
fn shortened(text: &str) -> String {
    text.chars().take(100).collect()
}

impl SentScript {
    fn of(content: &Object) -> Result<Self, Error> {
        let name = required(content, "name", "Script name must be specified")?;
        Error::at_most("name", name.len(), MAX_NAME_BYTES, "bytes")?;
        if name.chars().any(char::is_control) {
            return Err(Error::bad_request("Script name must be specified"));
        }
        let source = source(content)?;
        language(content)?;
        let context = required(content, "context", "Script type must be specified")?;
        let unknown = || Error::bad_request(format!("Script type not recognised: {}", shortened(context)));
        let context = contexts::find(context).ok_or_else(unknown)?;
        let description = match content.get("description") {
            None | Some(Value::Null) => None,
            Some(Value::String(text)) => {
                Error::at_most("description", text.len(), MAX_DESCRIPTION_BYTES, "bytes")?;
                Some(text.clone())
            }
            Some(_) => return Err(Error::invalid_value("description")),
        };
        let version = content.get("evaluatorVersion").and_then(Value::as_str).map(str::to_owned);
        Ok(Self { name: name.to_owned(), description, source, context, version })
    }

    /// Returns the version `asked` if the context has it, else the first version of the context.
    fn version(&self, asked: Option<&str>) -> String {
        let versions = self.context.versions;
        let version = versions.iter().find(|version| Some(**version) == asked).or(versions.first());
        version.copied().unwrap_or("1.0").to_owned()
    }
}

/// Members of a script. Clients may send back those that the server sets.
const MEMBERS: [&str; 11] = [
    "context",
    "createdBy",
    "creationDate",
    "default",
    "description",
    "evaluatorVersion",
    "language",
    "lastModifiedBy",
    "lastModifiedDate",
    "name",
    "script",
];

fn known(content: &Object) -> Result<(), Error> {
    let owned = |name: &str| name.starts_with('_') || name == "exports" || name == "global";
    match content.keys().any(|name| !owned(name) && !MEMBERS.contains(&name.as_str())) {
        true => Err(Error::invalid_attribute(MEMBERS)),
        false => Ok(()),
    }
}

impl Script {
    /// Creates a new script.
    ///
    /// # Errors
    /// 400 with AM's error text.
    pub fn created(content: &Object, by: Author) -> Result<Self, Error> {
        let given = SentScript::of(content)?;
        known(content)?;
        Ok(Self {
            evaluator_version: given.version(given.version.as_deref()),
            name: given.name,
            description: given.description,
            source: given.source,
            default: false,
            context: given.context.id.to_owned(),
            created: by.clone(),
            modified: by,
        })
    }

    /// Returns the script with replaced content. The evaluator version only changes if the new context does not have
    /// it.
    ///
    /// # Errors
    /// 400 with AM's error text.
    pub fn updated(&self, content: &Object, by: Author) -> Result<Self, Error> {
        let given = SentScript::of(content)?;
        known(content)?;
        Ok(Self {
            evaluator_version: given.version(Some(&self.evaluator_version)),
            name: given.name,
            description: given.description,
            source: given.source,
            default: self.default,
            context: given.context.id.to_owned(),
            created: self.created.clone(),
            modified: by,
        })
    }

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
