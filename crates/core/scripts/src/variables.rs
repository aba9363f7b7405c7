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

pub mod property;
#[cfg(test)]
mod tests;

pub use property::{Property, property};
pub use quorate_app::state::records::scripts::{
    Invalid, MAX_VALUE_BYTES, Stored, Variable, VariableInfo,
    conversion::{self, ExpressionType, PropertyError},
    secret::{self, Secret},
};

use quorate_app::{
    app::AppState,
    state::records::{
        Unreadable,
        scripts::{MAX_NAME_BYTES, MOST},
    },
};
use quorate_raft::{LogPosition, Precondition, RealmPath, Write};
use std::sync::Arc;

/// Beginning of all names.
pub const PREFIX: &str = "esv-";

/// Whether `name` is a valid name.
pub fn is_name(name: &str) -> bool {
    let is_fine = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    name.len() <= MAX_NAME_BYTES
        && name.strip_prefix(PREFIX).is_some_and(|own| !own.is_empty() && own.bytes().all(is_fine))
}

/// Returns the variable or secret `name` of a realm, with its revision.
pub fn find(app: &AppState, realm: &RealmPath, name: &str) -> Result<Option<(LogPosition, Arc<Stored>)>, Unreadable> {
    app.views().cached_with_revision(&Stored::key(realm, name))
}

/// Returns the variables and secrets of a realm, sorted by name.
pub fn all(app: &AppState, realm: &RealmPath) -> Result<Vec<(String, LogPosition, Arc<Stored>)>, Unreadable> {
    let mut all = Vec::new();

    for (key, row) in app.views().list::<Stored>(realm) {
        all.push((key.name().to_owned(), row.entry.document.revision, row.entry.record(&key)?));
    }
    Ok(all)
}

/// Checks that a realm may get another variable or secret with this name.
///
/// # Errors
/// [`Invalid::Name`] or [`Invalid::TooMany`].
pub fn check_new(app: &AppState, realm: &RealmPath, name: &str) -> Result<(), Invalid> {
    match is_name(name) {
        false => Err(Invalid::Name),
        true if app.views().list::<Stored>(realm).len() >= MOST => Err(Invalid::TooMany),
        true => Ok(()),
    }
}

/// Returns the write that stores a variable or secret.
pub fn write(realm: &RealmPath, name: &str, when: Precondition, stored: &Stored) -> Write {
    Stored::key(realm, name).put(when, stored)
}
