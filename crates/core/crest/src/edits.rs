//! Authors of changes in realms that are described in files ([`quorate_app::state::applied`]).

use crate::Call;
use quorate_app::{
    app::difference::DocumentDifference,
    state::{
        applied,
        groups::group_id,
        records::{
            Key,
            changes::{Edit, EditedDocument, Operation, RemovedEntry},
        },
    },
};
use quorate_raft::{DocumentKey, Kind, Write, documents::Change};
use serde_json::Value;
use std::collections::{BTreeMap, HashSet};

/// Maximum size of what an edit records of its removals, in bytes of JSON. Without the record, any gain may undo them.
const MAX_REMOVED_BYTES: usize = 2048;

/// Returns the operation of a write and the members that it changes; `None` if it changes nothing.
fn effect(call: &Call<'_>, write: &Write) -> Option<(Operation, Vec<String>)> {
    let before = call.app.views().entry(&write.key);
    let is_segment = write.key.kind == Kind::Group && group_id(&write.key.id) != &*write.key.id;
    match (&write.change, before) {
        (Change::Keep | Change::Unpack, _) => None,
        _ if is_segment => Some((Operation::Changed, vec!["members".to_owned()])),
        (Change::Delete, _) => Some((Operation::Deleted, Vec::new())),
        (Change::Put { .. }, None) => Some((Operation::Created, Vec::new())),
        (Change::Put { body, .. }, Some(before)) => {
            let (former, current) = (Some(&*before.document.body), Some(&**body));
            let found = DocumentDifference::between(call.app, &write.key, former, current);
            let members: Vec<String> =
                found.secrets.into_iter().chain(found.members).take(applied::MAX_EDITED_MEMBERS).collect();
            (!members.is_empty()).then_some((Operation::Changed, members))
        }
    }
}

/// Returns the access rules or members that a write removes from an existing API or group.
fn removals(call: &Call<'_>, write: &Write) -> Vec<RemovedEntry> {
    let Some(before) = call.app.views().entry(&write.key) else { return Vec::new() };
    let (body, references) = match &write.change {
        Change::Put { body, references, .. } => (&**body, &references[..]),
        Change::Delete | Change::Keep | Change::Unpack => (&[][..], &[][..]),
    };

    if write.key.kind == Kind::Group {
        let remaining: HashSet<&DocumentKey> = references.iter().collect();
        let members = before.document.references.iter().filter(|key| key.kind == Kind::User);

        return members
            .filter(|key| !remaining.contains(key))
            .map(|key| RemovedEntry::Member(key.id.to_string()))
            .collect();
    }

    let rules = |api: &Value| api["access"].as_array().cloned().unwrap_or_default();
    let remaining: HashSet<Value> = rules(&serde_json::from_slice(body).unwrap_or_default()).into_iter().collect();
    let entry = |rule: Value| RemovedEntry::Rule {
        client: rule["client"].as_str().map(str::to_owned),
        is_for_users: rule["user"].is_string() || rule["group"].is_string(),
        scopes: serde_json::from_value(rule["scopes"].clone()).unwrap_or_default(),
    };

    before.glance(rules).into_iter().filter(|rule| !remaining.contains(rule)).map(entry).collect()
}

/// Adds the writes that name the caller as the author of `writes`.
pub(super) fn amend(call: &Call<'_>, writes: &mut Vec<Write>) {
    let (views, Some(caller)) = (call.app.views(), call.caller) else { return };
    let mut edits: BTreeMap<DocumentKey, (Key<EditedDocument>, Edit)> = BTreeMap::new();
    for write in writes.iter() {
        let Some(key) = applied::edits_key(views, &write.key) else { continue };
        let Some((operation, members)) = effect(call, write) else { continue };
        let has_lists = operation == Operation::Changed && matches!(write.key.kind, Kind::Api | Kind::Group);
        let removed = has_lists.then(|| removals(call, write));

        // A group has several documents: its creation or deletion counts more than the change of a segment.
        match edits.get_mut(&*key) {
            Some((_, edit)) if operation == Operation::Changed => {
                edit.removed.iter_mut().zip(removed).for_each(|(all, more)| all.extend(more));
            }
            _ => {
                let at = views.now().unix_secs();
                let by = caller.session.data.universal_id.to_string();
                edits.insert(DocumentKey::clone(&key), (key, Edit { at, by, operation, members, removed }));
            }
        }
    }

    for (_, edit) in edits.values_mut() {
        edit.removed.take_if(|removed| serde_json::to_vec(removed).map_or(true, |json| json.len() > MAX_REMOVED_BYTES));
    }

    // Unreadable edits stay as they are, and fail the next plan. They must not block a write that ends access.
    writes.extend(edits.into_values().filter_map(|(key, edit)| applied::extended(views, &key, edit).ok()));
}
