//! Compares the groups that an API is told. The entry of a removal is the id of a group, or `true` for all groups.

use quorate_app::state::{principal::is_deleted, references};
use quorate_crest::Call;
use quorate_policy::api::{Api, ForwardedGroups};
use quorate_raft::{DocumentKey, Kind};
use serde_json::Value;
use std::sync::Arc;

pub(super) const FIELD: &str = "forwardGroups";

fn group(call: &Call<'_>, stored: &str) -> DocumentKey {
    references::target(call.app.views(), call.realm, Kind::Group, stored)
}

fn listed(api: &Api) -> &[Arc<str>] {
    match &api.gateway.groups {
        ForwardedGroups::Listed(groups) => groups,
        ForwardedGroups::None | ForwardedGroups::All => &[],
    }
}

fn forwards_all(api: &Api) -> bool {
    api.gateway.groups == ForwardedGroups::All
}

/// Returns the entries of `one` that `other` does not include.
pub(super) fn difference(call: &Call<'_>, one: &Api, other: &Api) -> Vec<Value> {
    if forwards_all(other) {
        return Vec::new();
    }
    if forwards_all(one) {
        return vec![Value::Bool(true)];
    }

    let known: Vec<DocumentKey> = listed(other).iter().map(|stored| group(call, stored)).collect();
    let others = listed(one).iter().map(|stored| group(call, stored)).filter(|group| !known.contains(group));

    others.map(|group| Value::from(&*group.id)).collect()
}

/// Whether an API is told all groups of a removal.
pub(super) fn is_forwarded(call: &Call<'_>, api: &Api, removed: &Value) -> bool {
    let is_listed = |id: &str| listed(api).iter().any(|stored| group(call, stored) == group(call, id));

    forwards_all(api) || removed.as_str().is_some_and(is_listed)
}

/// Whether `next` gains a group of a removal.
pub(super) fn restores(call: &Call<'_>, former: &Api, next: &Api, removed: &Value) -> bool {
    let overlaps = |gained: &Value| match gained.as_str().zip(removed.as_str()) {
        Some((gained, removed)) => group(call, gained) == group(call, removed),
        None => true,
    };

    difference(call, next, former).iter().any(overlaps)
}

/// Whether the group of a removal has been deleted.
pub(super) fn is_obsolete(call: &Call<'_>, removed: &Value) -> bool {
    removed.as_str().is_some_and(|id| is_deleted(call.app.views(), &group(call, id)))
}
