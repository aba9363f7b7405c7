//! Variables and secrets that administrators set for scripts; AM calls them environment secrets and variables (ESVs).
//!
//! | rule                                                             | implemented in   |
//! |------------------------------------------------------------------|------------------|
//! | a name is either a variable or a secret: one document holds both | [`Stored`]       |
//! | names, values and their number are limited                       | [`is_name`]      |
//! | the value of a variable fits its type                            | [`Variable`]     |
//! | the values of a secret are encrypted; the newest one is used     | [`secret`]       |
//! | how scripts see them; a realm's value comes before the cluster's | [`mod@property`] |
//! | types that scripts ask for                                       | [`conversion`]   |
//!
//! The values of the top-level realm are those of the whole cluster.

pub mod conversion;
pub mod property;
pub mod secret;
#[cfg(test)]
mod tests;

pub use conversion::{ExpressionType, PropertyError};
pub use property::{Property, property};
pub use secret::Secret;

use quorate_app::{
    app::{AppState, put},
    state::views::Entry,
};
use quorate_raft::{DocumentKey, Kind, LogPosition, Precondition, RealmPath, Write};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Beginning of all names.
pub const PREFIX: &str = "esv-";

/// Maximum length of a name, in bytes.
const MAX_NAME_BYTES: usize = 128;

/// Maximum length of a value, in bytes.
pub const MAX_VALUE_BYTES: usize = 65_535;

/// Maximum length of a description, in bytes.
const MAX_DESCRIPTION_BYTES: usize = 4096;

/// Maximum number of variables and secrets in a realm.
const MOST: usize = 1000;

/// Beginning of the ids of their documents.
const FOLDER: &str = "environment/";

/// Reason why a variable or secret cannot be stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Invalid {
    /// The name has another form.
    #[error(
        "A name is esv- followed by lower-case letters, digits and hyphens, and has at most {MAX_NAME_BYTES} bytes"
    )]
    Name,
    /// The value is too long.
    #[error("A value has at most {MAX_VALUE_BYTES} bytes")]
    LongValue,
    /// The description is too long.
    #[error("A description has at most {MAX_DESCRIPTION_BYTES} bytes")]
    LongDescription,
    /// The value does not fit its type.
    #[error("The value is not of the type {}", .0.name())]
    Type(ExpressionType),
    /// The value does not fit its encoding.
    #[error("The value does not have the encoding {}", .0.name())]
    Encoding(secret::Encoding),
    /// There are too many of them.
    #[error("A realm has at most {MOST} variables and secrets")]
    TooMany,
    /// The newest version of a secret stays enabled.
    #[error("Cannot disable latest secret version")]
    DisabledLatest,
    /// The newest version of a secret keeps its value.
    #[error("Cannot destroy latest secret version")]
    DestroyedLatest,
    /// The value of this version was deleted.
    #[error("The secret version is destroyed")]
    Destroyed,
}

/// Last change, and what the administrator says about the purpose.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct VariableInfo {
    /// Purpose, for people.
    pub description: String,
    /// Name of the administrator who made the last change.
    pub changed_by: String,
    /// Time of the last change, in milliseconds since 1970.
    pub changed: u64,
}

impl VariableInfo {
    /// Checks the length of the description.
    ///
    /// # Errors
    /// [`Invalid::LongDescription`].
    pub fn checked(self) -> Result<Self, Invalid> {
        if self.description.len() > MAX_DESCRIPTION_BYTES { Err(Invalid::LongDescription) } else { Ok(self) }
    }
}

/// Variable: administrators can read its value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Variable {
    /// Value as text.
    pub value: String,
    /// Type of the value.
    pub expression: ExpressionType,
    /// Purpose and last change.
    pub about: VariableInfo,
}

impl Variable {
    /// Creates a variable.
    ///
    /// # Errors
    /// [`Invalid`] if a limit is exceeded, or if the value does not fit its type.
    pub fn new(value: String, expression: ExpressionType, about: VariableInfo) -> Result<Self, Invalid> {
        match value.len() {
            length if length > MAX_VALUE_BYTES => Err(Invalid::LongValue),
            _ if !expression.fits(&value) => Err(Invalid::Type(expression)),
            _ => Ok(Self { value, expression, about: about.checked()? }),
        }
    }
}

/// Content of a document.
#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "lowercase")]
pub enum Stored {
    /// Variable.
    Variable(Variable),
    /// Secret.
    Secret(Secret),
}

impl Stored {
    /// Returns purpose and last change.
    pub fn about_mut(&mut self) -> &mut VariableInfo {
        match self {
            Self::Variable(variable) => &mut variable.about,
            Self::Secret(secret) => &mut secret.about,
        }
    }
}

/// Whether `name` is a valid name.
pub fn is_name(name: &str) -> bool {
    let is_fine = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    name.len() <= MAX_NAME_BYTES
        && name.strip_prefix(PREFIX).is_some_and(|own| !own.is_empty() && own.bytes().all(is_fine))
}

/// Returns the key of the document for `name`.
pub fn key(realm: &RealmPath, name: &str) -> DocumentKey {
    DocumentKey::new(realm, Kind::Settings, &format!("{FOLDER}{name}"))
}

/// Returns the parsed content of a document; `None` if a newer release wrote it in another form.
fn parsed(entry: &Entry) -> Option<Arc<Stored>> {
    let parsed = entry.typed(|json| Stored::deserialize(json).ok().map(Arc::new));
    Option::clone(&parsed)
}

/// Returns the variable or secret `name` of a realm, with its revision.
pub fn find(app: &AppState, realm: &RealmPath, name: &str) -> Option<(LogPosition, Arc<Stored>)> {
    let entry = app.views().entry(&key(realm, name))?;
    Some((entry.document.revision, parsed(&entry)?))
}

/// Returns the variables and secrets of a realm, sorted by name.
pub fn all(app: &AppState, realm: &RealmPath) -> Vec<(String, LogPosition, Arc<Stored>)> {
    let rows = app.rows(realm, Kind::Settings);
    let own = rows.since(FOLDER).map_while(|row| Some((row.id.strip_prefix(FOLDER)?, &row.entry)));
    own.filter_map(|(name, entry)| Some((name.to_owned(), entry.document.revision, parsed(entry)?))).collect()
}

/// Checks that a realm may get another variable or secret with this name.
///
/// # Errors
/// [`Invalid::Name`] or [`Invalid::TooMany`].
pub fn check_new(app: &AppState, realm: &RealmPath, name: &str) -> Result<(), Invalid> {
    match is_name(name) {
        false => Err(Invalid::Name),
        true if all(app, realm).len() >= MOST => Err(Invalid::TooMany),
        true => Ok(()),
    }
}

/// Returns the write that stores a variable or secret.
pub fn write(realm: &RealmPath, name: &str, when: Precondition, stored: &Stored) -> Write {
    // This cannot fail: all members have names, and none of them is a number that JSON does not have.
    let body = serde_json::to_value(stored).unwrap_or_default();
    put(key(realm, name), when, &body, Vec::new(), false)
}
