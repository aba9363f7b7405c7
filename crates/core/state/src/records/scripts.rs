//! Records for scripts: their names, and the variables and secrets that they read.

pub mod conversion;
pub mod secret;

use crate::records::key::Key;
use conversion::ExpressionType;
use quorate_raft::RealmPath;
use secret::Secret;
use serde::{Deserialize, Serialize};

/// Maximum length of a name, in bytes.
pub const MAX_NAME_BYTES: usize = 128;

/// Maximum length of a value, in bytes.
pub const MAX_VALUE_BYTES: usize = 65_535;

/// Maximum length of a description, in bytes.
const MAX_DESCRIPTION_BYTES: usize = 4096;

/// Maximum number of variables and secrets in a realm.
pub const MOST: usize = 1000;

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

/// A variable or a secret. They share their names.
#[derive(Clone, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "lowercase")]
pub enum Stored {
    /// Variable.
    Variable(Variable),
    /// Secret.
    Secret(Secret),
}

impl Stored {
    /// Returns its key.
    pub fn key(realm: &RealmPath, name: &str) -> Key<Self> {
        Key::new(realm, name)
    }

    /// Returns purpose and last change.
    pub fn about_mut(&mut self) -> &mut VariableInfo {
        match self {
            Self::Variable(variable) => &mut variable.about,
            Self::Secret(secret) => &mut secret.about,
        }
    }
}

/// Reserves a script's name, in any letter case, so that only one of two concurrent writers gets it. It references the
/// script, and is created and deleted with it. Shipped scripts that a realm never changed have none.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ScriptName {
    /// Id of the script.
    pub id: String,
}

impl ScriptName {
    /// Returns its key.
    pub fn key(realm: &RealmPath, name: &str) -> Key<Self> {
        Key::new(realm, &name.to_lowercase())
    }
}
