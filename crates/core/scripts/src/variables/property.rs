//! Values that scripts read with `systemEnv.getProperty(name)`.
//!
//! | name in the script       | variable or secret    | environment of the process |
//! |--------------------------|-----------------------|----------------------------|
//! | `esv.tenant.env.fqdn`    | `esv-tenant-env-fqdn` | `ESV_TENANT_ENV_FQDN`      |
//! | `script.tenant.env.fqdn` | the same              | the same                   |
//! | with any other prefix    | none                  | none                       |
//!
//! The realm's value comes first, then the cluster's, then the environment. The prefix `script` is AM's default; each
//! script context can have another one (`propertyNamePrefix`).

use super::{
    PREFIX, Stored,
    conversion::{ExpressionType, PropertyError, ReturnType},
    find, is_name,
};
use quorate_app::{app::AppState, state::records::Unreadable};
use quorate_crypto::keys::KeyError;
use quorate_raft::RealmPath;
use serde_json::{Value, json};
use std::{env, fmt};
use zeroize::Zeroizing;

/// Prefix of names that works in all contexts.
const COMMON: &str = "esv";

/// Default of `propertyNamePrefix`.
pub const DEFAULT_PREFIX: &str = "script";

/// Reason why a property that is set has no value.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum LookupError {
    /// Its record cannot be read.
    #[error(transparent)]
    Unreadable(#[from] Unreadable),
    /// It cannot be decrypted.
    #[error(transparent)]
    Undecryptable(#[from] KeyError),
}

/// Value for a script.
#[derive(Clone, PartialEq, Eq)]
pub struct Property {
    text: Zeroizing<String>,
    expression: ExpressionType,
    is_secret: bool,
}

impl Property {
    /// Returns the value as text.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns the type that the administrator gave the value.
    pub const fn expression(&self) -> ExpressionType {
        self.expression
    }

    /// Whether the value must not appear in log lines.
    pub const fn is_secret(&self) -> bool {
        self.is_secret
    }

    /// Converts the value to the type that a script names.
    ///
    /// # Errors
    /// [`PropertyError`], whose messages are AM's.
    pub fn converted(&self, type_name: &str) -> Result<Value, PropertyError> {
        ReturnType::named(type_name)?.of(&self.text, self.expression)
    }
}

impl fmt::Debug for Property {
    /// Omits the value.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { text: _, expression, is_secret } = self;
        f.debug_struct("Property").field("expression", expression).field("is_secret", is_secret).finish_non_exhaustive()
    }
}

/// Returns the property `name` for scripts of `realm`; `None` if there is none that can be read.
pub fn property(app: &AppState, realm: &RealmPath, name: &str) -> Option<Property> {
    property_in(app, realm, DEFAULT_PREFIX, name).ok()?
}

/// As [`property`], for a script context with another `propertyNamePrefix`.
///
/// # Errors
/// If it cannot be read or decrypted. A script must not take that for a secret that is not set.
pub fn property_in(
    app: &AppState,
    realm: &RealmPath,
    prefix: &str,
    name: &str,
) -> Result<Option<Property>, LookupError> {
    let Some(name) = variable_name(prefix, name) else { return Ok(None) };
    let top = RealmPath::root();

    for place in [realm, &top] {
        let Some((_, stored)) = find(app, place, &name)? else { continue };

        if place != realm && matches!(&*stored, Stored::Secret(secret) if !secret.is_shared) {
            return Ok(None);
        }
        return Ok(value_of(app, place, &name, &stored)?);
    }

    Ok(of_process(&name, |variable| env::var(variable).ok()))
}

/// Answers a script that asks for a property: `{"value": …}`, `null` if there is none, or `{"error": …}`. Adds the texts
/// of secrets to `secrets`, as log lines may contain them.
pub fn answer(found: Option<Property>, type_name: &str, secrets: &mut Vec<String>) -> Value {
    match found.as_ref().map(|found| found.converted(type_name)).transpose() {
        Ok(value) => {
            if let Some(value) = value.as_ref().filter(|_| found.is_some_and(|found| found.is_secret)) {
                texts(value, secrets);
                // The longest come first, because one secret may be part of another.
                secrets.sort_by(|one, other| other.len().cmp(&one.len()).then_with(|| one.cmp(other)));
                secrets.dedup();
            }
            json!({"value": value})
        }
        Err(error) => json!({"error": error.to_string()}),
    }
}

/// Collects the texts in a value. A log line spells line breaks out, so each line of a text counts for itself.
fn texts(value: &Value, found: &mut Vec<String>) {
    match value {
        Value::String(text) => {
            let lines = text.split(char::is_control).filter(|line| !line.is_empty());
            found.extend(lines.map(str::to_owned));
        }
        Value::Array(items) => items.iter().for_each(|item| texts(item, found)),
        Value::Object(members) => members.values().for_each(|member| texts(member, found)),
        Value::Number(number) => found.push(number.to_string()),
        Value::Null | Value::Bool(_) => {}
    }
}

/// Returns the name of the variable or secret for a property.
fn variable_name(prefix: &str, property: &str) -> Option<String> {
    let own = |prefix: &str| property.strip_prefix(prefix)?.strip_prefix('.');
    let own = own(COMMON).or_else(|| own(prefix))?;
    Some([PREFIX, &own.replace('.', "-")].concat()).filter(|name| is_name(name))
}

/// Returns the value of a variable or secret; `None` if a secret has none.
fn value_of(app: &AppState, realm: &RealmPath, name: &str, stored: &Stored) -> Result<Option<Property>, KeyError> {
    match stored {
        Stored::Variable(variable) => Ok(Some(Property {
            text: Zeroizing::new(variable.value.clone()),
            expression: variable.expression,
            is_secret: false,
        })),
        Stored::Secret(secret) => {
            let value = secret.value(app.keys(), &Stored::key(realm, name))?;
            Ok(value.map(|text| Property { text, expression: ExpressionType::String, is_secret: true }))
        }
    }
}

/// Returns the property from the environment of the process, which is read with `get`. Whether such a value is a secret
/// is not known, so it counts as one.
pub(super) fn of_process(name: &str, get: impl Fn(&str) -> Option<String>) -> Option<Property> {
    let text = get(&name.to_ascii_uppercase().replace('-', "_"))?;
    Some(Property { text: Zeroizing::new(text), expression: ExpressionType::String, is_secret: true })
}
