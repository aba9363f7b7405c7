//! Scripts: checks of what clients send, and members that the server sets.
//!
//! | behaviour                                                           | code                |
//! |---------------------------------------------------------------------|---------------------|
//! | name, script, language, context are required, checked in this order | `SentScript::of`    |
//! | the source is standard base64 of UTF-8                              | [`source`]          |
//! | the server sets dates and authors; `default` is ignored             | [`updated`]         |
//! | the evaluator version depends on the context and is kept            | `version`           |
//! | Groovy is refused                                                   | [`language`]        |

use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_crest::{Error, Object};
use quorate_scripts::{
    contexts::{self, JAVASCRIPT},
    model::{Author, MAX_SOURCE_BYTES, Script},
};
use serde_json::Value;

/// Maximum length of a name, in bytes.
const MAX_NAME_BYTES: usize = 1024;

/// Maximum length of a description, in bytes.
const MAX_DESCRIPTION_BYTES: usize = 16 << 10;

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

/// Creates a new script.
///
/// # Errors
/// 400 with AM's error text.
pub fn created(content: &Object, by: Author) -> Result<Script, Error> {
    let given = SentScript::of(content)?;
    known(content)?;
    Ok(Script {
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
pub fn updated(script: &Script, content: &Object, by: Author) -> Result<Script, Error> {
    let given = SentScript::of(content)?;
    known(content)?;
    Ok(Script {
        evaluator_version: given.version(Some(&script.evaluator_version)),
        name: given.name,
        description: given.description,
        source: given.source,
        default: script.default,
        context: given.context.id.to_owned(),
        created: script.created.clone(),
        modified: by,
    })
}
