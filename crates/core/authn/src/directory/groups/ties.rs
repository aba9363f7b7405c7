//! The stored ties of mappings, and their form in an export. An import stores them in the node or module itself,
//! so that no search comes first.

use crate::{
    directory::tie::EntryId,
    upstream_groups::{Mappings, SETTING},
};
use quorate_app::{
    app::AppState,
    state::{
        directories::GROUP_TIES,
        dn::Dn,
        records::{
            Unreadable,
            authentication::{DirectoryGroup, DirectoryGroups},
        },
        views::Object,
    },
};
use quorate_raft::DocumentKey;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum size of the ties of one node or module, in bytes of JSON.
const MAX_BYTES: usize = 384 << 10;

/// Groups by the normalized DNs in their mappings.
pub type Ties = BTreeMap<String, DirectoryGroup>;

/// The value of [`GROUP_TIES`] is not that of an export.
#[derive(Clone, Copy, Debug, thiserror::Error)]
#[error("Invalid _groupTies: use the value that `quorate export --users` has written, or remove it.")]
pub struct InvalidTies;

pub(super) fn id_of(group: &DirectoryGroup) -> Option<EntryId> {
    let (attribute, value) = group.id.as_ref()?.split_once('=')?;

    EntryId::parse(attribute, value)
}

/// Reads a value of [`GROUP_TIES`].
fn parse(value: Option<&Value>) -> Result<Ties, InvalidTies> {
    let ties = value.map_or_else(|| Ok(Ties::new()), Ties::deserialize).map_err(|_| InvalidTies)?;
    let is_valid = |group: &DirectoryGroup| id_of(group).is_some() && Dn::parse(&group.dn).is_some();

    if ties.values().all(is_valid) { Ok(ties) } else { Err(InvalidTies) }
}

/// Returns the ties that [`restore`] has checked and added to stored settings.
fn stored_in(settings: Option<&Object>) -> Ties {
    parse(settings.and_then(|settings| settings.get(GROUP_TIES))).unwrap_or_default()
}

/// Returns the ties of a node or module: those in its `record`, and else those that it was imported with.
pub(super) fn known_ties(app: &AppState, key: &DocumentKey, record: Option<&DirectoryGroups>) -> DirectoryGroups {
    let entry = app.views().entry(key);
    let generation = entry.as_ref().map_or(0, |entry| entry.document.generation.0);

    let mut groups = stored_in(entry.as_ref().and_then(|entry| entry.json().as_object()));
    if let Some(record) = record.filter(|record| record.generation == generation) {
        groups.extend(record.groups.clone());
    }
    DirectoryGroups { generation, groups }
}

/// Returns the present ties of a node or module. One that describes no directory has none.
///
/// # Errors
/// If they are unreadable.
pub fn of(app: &AppState, key: &DocumentKey) -> Result<Ties, Unreadable> {
    let record = app.views().get(&DirectoryGroups::key(key))?;

    let mut ties = known_ties(app, key, record.as_ref()).groups;
    ties.retain(|_, group| group.id.is_some());
    Ok(ties)
}

fn mapped_dns(settings: &Object) -> BTreeSet<String> {
    Mappings::read(settings.get(SETTING)).upstream().filter_map(Dn::parse).map(|dn| dn.to_string()).collect()
}

/// Adds imported ties to the settings that will be stored: the `sent` ones for new mappings, and the `former` ones for the others.
///
/// # Errors
/// See [`InvalidTies`].
pub fn restore(settings: &mut Object, sent: Option<&Value>, former: Option<&Object>) -> Result<(), InvalidTies> {
    let mut ties = parse(sent)?;
    let existing = former.map(mapped_dns).unwrap_or_default();
    ties.retain(|dn, _| !existing.contains(dn));
    ties.extend(stored_in(former));

    let mapped = mapped_dns(settings);
    ties.retain(|dn, _| mapped.contains(dn));
    if ties.is_empty() {
        return Ok(());
    }

    let ties = json!(ties);
    if ties.to_string().len() > MAX_BYTES {
        return Err(InvalidTies);
    }

    settings.insert(GROUP_TIES.to_owned(), ties);
    Ok(())
}
