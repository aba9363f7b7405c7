//! Which changes of documents are [removals](crate::removal).

use super::{Change, Document, DocumentKey, Documents, Kind, Precondition, Write};
use crate::removal::{LOGIN_RECORDS, Removal};
use serde_json::{Map, Value};

impl Documents {
    /// Records the change of one document for [`take_removal`](crate::ActorState::take_removal).
    pub(super) fn note_removal(&mut self, key: &DocumentKey, former: Option<&Document>, next: Option<&Document>) {
        self.removal = self.removal.max(classify(key, former, next));
    }
}

impl Write {
    /// Whether this write may be a removal. `stored` is the document as the proposer knows it.
    pub fn may_remove(&self, stored: Option<&Document>) -> bool {
        let stored = stored.filter(|stored| self.when == Precondition::Revision(stored.revision));

        match (&self.change, stored) {
            (Change::Keep, _) => false,
            (Change::Unpack, _) => true,
            (Change::Put { body, references, new_generation: false }, Some(stored)) => {
                let next = Document { body: body.clone(), references: references.clone(), ..*stored };
                classify(&self.key, Some(stored), Some(&next)).is_some()
            }
            (Change::Put { .. } | Change::Delete, _) => classify(&self.key, None, None).is_some(),
        }
    }
}

fn classify(key: &DocumentKey, former: Option<&Document>, next: Option<&Document>) -> Option<Removal> {
    if key.kind.is_bookkeeping() || *key == DocumentKey::of_roster() {
        return None;
    }
    if key.kind == Kind::User && former.zip(next).is_some_and(|(former, next)| only_records_a_login(former, next)) {
        return None;
    }

    // The documents on disk are users, groups, their former names, and histories.
    let is_of_tokens = key.kind == Kind::OAuth2Client || !key.is_resident();
    Some(if is_of_tokens { Removal::OfTokens } else { Removal::OfConfiguration })
}

/// Whether two versions of a user differ in nothing but [`LOGIN_RECORDS`].
fn only_records_a_login(former: &Document, next: &Document) -> bool {
    let other_members = |document: &Document| {
        let mut members: Map<String, Value> = serde_json::from_slice(&document.body).ok()?;
        members.retain(|name, _| !LOGIN_RECORDS.contains(&name.as_str()));
        Some(members)
    };

    former.generation == next.generation
        && former.references == next.references
        && other_members(former).is_some_and(|former| Some(former) == other_members(next))
}
