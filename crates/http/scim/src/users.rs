//! Users. The document keeps the attributes as the client has sent them, and the [`profile`] gets those that it has a
//! place for.
//!
//! A user's id in SCIM is formed from its identity, so it outlasts a rename and is never that of a later user.

mod change;
mod deactivation;
mod ownership;
mod profile;
mod rejection;
mod update;
mod write;

pub use write::{create, delete, modify, replace};

use crate::{
    context::{Directory, id_of},
    error::{Error, Result},
    filter::Filter,
    query::Page,
    schema::USER,
};
use quorate_app::{
    identity::adoption,
    state::{
        groups::SCIM,
        principal::{PRESENT_NAME, user_key, user_name},
        provisioned,
        sources::blocks,
        user_profile::{self, STATUS, Status},
        views::{Entry, Row},
    },
};
use quorate_crest::Object;
use quorate_raft::{DocumentKey, Kind};
use serde_json::{Value, json};
use std::{collections::BTreeSet, sync::Arc};

const ACTIVE: &str = "active";
const EXTERNAL_ID: &str = "externalId";
const PASSWORD: &str = "password";
const USER_NAME: &str = "userName";

/// Whether a user has a block that the client can lift. Other blocks are not shown: a client that sends back what it has
/// read would make them its own.
fn is_deactivated(directory: &Directory, user: &Value) -> bool {
    if STATUS.get(user) == Status::Active {
        return false;
    }

    let mut copy = user.as_object().cloned().unwrap_or_default();
    blocks::lift(&directory.views, &directory.realm, &mut copy, &directory.source())
}

/// Returns the attributes of a user that a client can write.
fn writable(directory: &Directory, user: &Value) -> Object {
    let mut attributes = user[SCIM].as_object().cloned().unwrap_or_else(|| profile::to_attributes(user));
    attributes.insert(USER_NAME.into(), user_name(user).into());

    // It is null once the client has removed it.
    if attributes.remove(ACTIVE).is_none() {
        attributes.insert(ACTIVE.into(), (!is_deactivated(directory, user)).into());
    }
    attributes
}

/// Converts `20240108232723Z` to the form of RFC 3339.
fn time(stamp: &str) -> Option<String> {
    let part = |at: usize| stamp.get(at..at + 2);
    Some(format!("{}-{}-{}T{}:{}:{}Z", stamp.get(..4)?, part(4)?, part(6)?, part(8)?, part(10)?, part(12)?))
}

fn resource(directory: &Directory, id: &str, entry: &Entry, has_groups: bool) -> Object {
    let Directory { views, realm, .. } = directory;
    let (user, key) = (entry.json(), DocumentKey::new(realm, Kind::User, id));
    let (mut shown, mut meta) = (writable(directory, user), directory.meta(&key, entry.document.revision));
    for (name, stamp) in
        [("created", user_profile::CREATED.first(user)), ("lastModified", user_profile::MODIFIED.first(user))]
    {
        if let Some(time) = stamp.and_then(time) {
            meta[name] = time.into();
        }
    }
    shown.extend([("id".to_owned(), id_of(Kind::User, id).into()), ("meta".to_owned(), meta)]);
    if has_groups {
        let (direct, all) = (views.direct_groups_of(realm, id), views.groups_of(realm, id));
        let describe = |group: &Arc<str>| {
            let mut element = directory.reference(Kind::Group, group);
            element["type"] = if direct.contains(group) { "direct" } else { "indirect" }.into();
            element["display"] = json!(views.group(realm, group)?.name);
            Some(element)
        };
        shown.extend((!all.is_empty()).then(|| ("groups".to_owned(), all.iter().filter_map(describe).collect())));
    }
    shown
}

pub fn read(directory: &Directory, id: &str) -> Result<Object> {
    let key = directory.key_of(Kind::User, id)?;
    let entry = directory.views.entry(&key).ok_or_else(Error::not_found)?;
    Ok(resource(directory, &key.id, &entry, true))
}

/// Returns the ids of the users who may have this `userName`.
fn named(directory: &Directory, name: &str) -> BTreeSet<Arc<str>> {
    let rows = directory.views.stored_rows(&directory.realm, Kind::User);
    rows.ids_with(PRESENT_NAME, name).chain([user_key(&directory.views, &directory.realm, name).id]).collect()
}

/// Whether a user matches a filter. A client takes the result for the person it is looking for, so nothing counts that
/// the user has chosen: neither an unverified address nor a self-registered account, except by its id.
fn is_match(directory: &Directory, filter: &Filter, row: &Row) -> bool {
    let user = row.entry.json();
    let mut shown = resource(directory, &row.id, &row.entry, filter.mentions("groups"));
    profile::remove_unverified(user, &mut shown);
    if !filter.matches(&shown) {
        return false;
    }

    let key = DocumentKey::new(&directory.realm, Kind::User, &row.id);
    !adoption::has_chosen_name(&directory.views, &key, user) || filter.equalities().iter().any(|(path, _)| path == "id")
}

pub fn search(directory: &Directory, filter: Option<&Filter>, page: &mut Page<'_>) {
    let rows = directory.views.stored_rows(&directory.realm, Kind::User);
    let Some(filter) = filter else {
        return rows
            .ids()
            .for_each(|id| page.add(&USER, || Some(resource(directory, &id, &rows.get(&id)?.entry, true))));
    };
    let indexed = filter.equalities().into_iter().find_map(|(path, value)| {
        let value = value.as_str()?;
        Some(match path.as_str() {
            "id" => directory.key(value).map(|key| key.id).into_iter().collect(),
            USER_NAME => named(directory, value),
            EXTERNAL_ID => rows.ids_with(provisioned::EXTERNAL_ID, value).collect(),
            "emails.value" => rows.ids_with(user_profile::MAIL.name, value).collect(),
            _ => return None,
        })
    });
    let candidates: Box<dyn Iterator<Item = _>> = match indexed {
        Some(ids) => Box::new(ids.into_iter().filter_map(|id| rows.get(&id))),
        None => Box::new(rows.since("")),
    };
    for row in candidates.filter(|row| is_match(directory, filter, row)) {
        page.add(&USER, || Some(resource(directory, &row.id, &row.entry, true)));
    }
}
