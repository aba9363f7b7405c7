//! [Reused names](ReusedName) among the members and subgroups in a file, and the ids that stand for them.
//!
//! The functions here block on the disk.

use super::{MEMBERS, SUBGROUPS};
use crate::{
    principal::{exists, name_of, named_user, referenced, unpinned},
    reused_names::ReusedName,
    views::{Object, Views},
};
use quorate_raft::{Kind, RealmPath};
use serde_json::Value;

fn entries(group: &mut Object) -> Vec<(Kind, &mut String)> {
    let mut found = Vec::new();

    for (field, value) in group {
        let (kind, list) = match field.as_str() {
            "members" => (Kind::User, value.as_object_mut().and_then(|members| members.values_mut().next())),
            SUBGROUPS => (Kind::Group, Some(value)),
            other if other.eq_ignore_ascii_case(MEMBERS) => (Kind::User, Some(value)),
            _ => continue,
        };
        for entry in list.and_then(Value::as_array_mut).into_iter().flatten() {
            if let Value::String(text) = entry {
                found.push((kind, text));
            }
        }
    }
    found
}

/// Replaces the reused names in a response by their ids.
pub fn pin(views: &Views, realm: &RealmPath, group: &mut Object) {
    for (kind, text) in entries(group) {
        if let Some(reused) = ReusedName::find(views, realm, kind, text) {
            *text = reused.pinned();
        }
    }
}

/// Replaces the ids in a request by the present names. Returns the reused names that were written without an id.
pub fn unpin(views: &Views, realm: &RealmPath, group: &mut Object) -> Vec<ReusedName> {
    let mut reused = Vec::new();

    for (kind, text) in entries(group) {
        let in_directory_name = named_user(realm, text).filter(|_| text.starts_with("uid="));
        reused.extend(ReusedName::find(views, realm, kind, in_directory_name.as_deref().unwrap_or(text)));

        let identity = unpinned(text).map(|_| referenced(views, realm, kind, text));
        if let Some(identity) = identity.filter(|identity| exists(views, identity)) {
            *text = name_of(views, &identity);
        }
    }
    reused
}
