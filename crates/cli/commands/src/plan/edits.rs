//! What an apply leaves of the edits of a realm. An edit counts until an apply sets its field, or prunes or forgets its object.

use crate::{
    import::{
        edited_fields::{EditedFields, document, field_of, without_number},
        work,
    },
    transfer::{Item, declarations::Version},
};
use quorate_app::{
    identity::workloads::config::BEARER_TOKEN,
    state::{
        applied::ALL_FIELDS,
        records::changes::{Edit, EditedDocument, Operation},
    },
};
use quorate_files::ObjectKind;
use std::collections::{BTreeSet, HashMap, HashSet};

/// The objects of an apply, by their [`document`].
pub(super) struct Reconciliation<'f> {
    in_files: HashMap<String, &'f Item>,
    tracked: HashSet<String>,
}

impl<'f> Reconciliation<'f> {
    /// `tracked` has the applied objects that are neither pruned nor forgotten.
    pub fn new(items: &'f [Item], tracked: HashSet<String>) -> Self {
        let in_files = items.iter().filter_map(|item| Some((without_number(&document(item)?), item))).collect();

        Self { in_files, tracked }
    }

    /// Returns the fields that still count as edited after the apply.
    pub fn remaining(&self, edited: &EditedDocument) -> BTreeSet<String> {
        let name = edited.document.to_lowercase();
        let Some(fields) = EditedFields::in_records(&[edited]) else { return BTreeSet::new() };

        if let Some(item) = self.in_files.get(&without_number(&name)) {
            return unset_fields(item).into_iter().filter(|field| fields.contains(field)).map(str::to_owned).collect();
        }
        if !self.tracked.contains(&name) {
            return BTreeSet::new();
        }
        match fields {
            EditedFields::All | EditedFields::Unknown => BTreeSet::from([ALL_FIELDS.to_owned()]),
            EditedFields::Listed(fields, _) => fields,
        }
    }

    /// Whether the apply sets a field that an earlier one has left.
    pub fn sets_earlier_field(&self, edited: &EditedDocument) -> bool {
        !edited.unreconciled.is_subset(&self.remaining(edited))
    }

    /// Whether anything but `{keep: true}` fields was edited since the last apply.
    pub fn is_drift(&self, edited: &EditedDocument) -> bool {
        let origin = self.in_files.get(&without_number(&edited.document)).and_then(|item| item.origin.as_ref());
        let is_kept = |member: &String| origin.is_some_and(|origin| origin.kept.contains(&field_of(member)));
        let is_expected = |edit: &Edit| edit.operation == Operation::Changed && edit.members.iter().all(is_kept);

        !edited.edits.iter().all(is_expected)
    }
}

/// Returns the fields that a file leaves as the server has them.
fn unset_fields(item: &Item) -> Vec<&'static str> {
    match (item.kind.declared_as, &item.origin) {
        (Some(ObjectKind::WorkloadIssuer), _) if !item.body.contains_key(BEARER_TOKEN) => vec![BEARER_TOKEN],
        (Some(ObjectKind::Client), None) if !work::has_secret(item) => vec!["secret"],
        (_, Some(origin)) if origin.version == Version::Two => origin.kept.clone(),
        (_, Some(origin)) => origin.omitted.clone(),
        (_, None) => Vec::new(),
    }
}
