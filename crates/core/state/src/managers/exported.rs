//! What other systems have said about a user, in the form of an export. An import restores it in a new user, and never
//! writes it to an existing one.

use super::{
    imported::Decisions,
    manager::{Manager, managed_attributes},
};
use crate::{
    credentials, links,
    members::{ADDRESS_SOURCES, Declaration, MANAGED_ATTRIBUTES, OF_USERS},
    sources::{Source, blocks},
    views::{Object, Views},
};
use quorate_raft::RealmPath;
use serde_json::{Value, json};

/// Parameter with which users and groups are read and written in this form.
pub const AS_EXPORT: &str = "asExport";

/// Member of a user in this form.
pub const SOURCES: &str = "sources";

/// Read-only member of an inactive user with the sources of its blocks. A new user gets them together with [`SOURCES`].
pub const BLOCKED_BY: &str = "blockedBy";

/// Member of [`SOURCES`] if the user has a second factor here. No export contains that.
const HAS_SECOND_FACTOR: &str = "hasSecondFactor";

/// Member of [`SOURCES`] with the user's SCIM client, if a provider had named it earlier. No export has that history.
const FORMER_CLIENT: &str = "formerScimClient";

/// Members of [`SOURCES`] for a user whom an import has created.
const IMPORTED: &str = "imported";
const IMPORT_DECISIONS: &str = "importDecisions";

/// Maximum size of [`SOURCES`], in bytes.
const MAX_BYTES: usize = 256 << 10;

/// The value of [`SOURCES`] is not that of an export.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("Invalid sources: use the value that `quorate export --users` has written.")]
pub struct InvalidSources;

/// Returns the value of [`SOURCES`] for a stored user.
pub fn sources_of(views: &Views, realm: &RealmPath, user: &Object) -> Object {
    let member = |declared: &Declaration| {
        let (name, _) = declared.exported.filter(|(_, level)| *level <= views.format_level())?;
        Some((name.to_owned(), user.get(declared.name)?.clone()))
    };
    let mut sources: Object = OF_USERS.iter().filter_map(member).filter(|(_, value)| !value.is_null()).collect();

    // A new user has a stored manager, which must not count as an administrator's decision.
    if sources.contains_key(IMPORTED) {
        sources.insert(IMPORT_DECISIONS.to_owned(), json!(Decisions::of(user)));
    }
    if credentials::has_device(user) {
        sources.insert(HAS_SECOND_FACTOR.to_owned(), true.into());
    }
    if let Manager::Scim(client) = Manager::of(user)
        && links::is_former_scim_client(views, realm, &client)
    {
        sources.insert(FORMER_CLIENT.to_owned(), client.to_string().into());
    }
    sources
}

/// Returns the members of the stored document for a value of [`SOURCES`].
fn stored_members(sources: &Value) -> Result<Object, InvalidSources> {
    let sent = sources.as_object().filter(|_| sources.to_string().len() <= MAX_BYTES).ok_or(InvalidSources)?;
    let member = |(name, value): (&String, &Value)| {
        let declared = OF_USERS.iter().find(|declared| declared.exported.is_some_and(|(known, _)| known == name))?;
        declared.accepts(value).then(|| (declared.name.to_owned(), value.clone()))
    };

    sent.iter().filter(|(name, _)| *name != HAS_SECOND_FACTOR).map(member).collect::<Option<_>>().ok_or(InvalidSources)
}

/// Writes a value of [`SOURCES`] to a new user. One who loses a second factor is blocked, because a mailed link would
/// otherwise be enough to sign in.
///
/// # Errors
/// See [`InvalidSources`].
pub fn restore(user: &mut Object, sources: &Value) -> Result<(), InvalidSources> {
    user.remove(ADDRESS_SOURCES.name);
    user.extend(stored_members(sources)?);

    if has_second_factor(sources) {
        blocks::add(user, &Source::Import);
    }
    Ok(())
}

/// Whether the user with this value of [`SOURCES`] had a second factor.
pub fn has_second_factor(sources: &Value) -> bool {
    sources[HAS_SECOND_FACTOR] == true
}

/// Whether the user with this value of [`SOURCES`] can have links that no administrator has made: its own, or imported ones.
pub fn has_foreign_links(sources: &Value) -> bool {
    sources.get(IMPORTED).is_some()
        || stored_members(sources).is_ok_and(|stored| !credentials::self_linked(&stored).is_empty())
}

/// Returns the attributes that the manager has written, according to a value of [`SOURCES`]; `None` if that is unknown.
pub fn attributes_of_manager(sources: &Value) -> Option<Vec<String>> {
    let stored = stored_members(sources).ok().filter(|stored| stored.contains_key(MANAGED_ATTRIBUTES.name))?;

    Some(managed_attributes(&stored).iter().flat_map(|(_, names)| names).cloned().collect())
}
