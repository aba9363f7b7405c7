//! Deletion of a realm. One entry deletes the realm's own document, which ends all that was issued in it. From format level
//! 5 on, that entry removes only a bounded part of the contents, and further entries remove the rest (G8).

use super::{DocumentChange, DocumentKey, Documents, Kind, Precondition};
use crate::{
    events::Report,
    formats::FormatLevel,
    ids::{LogPosition, RealmPath},
    limits::MAX_STEP_RECORDS,
    outcome::{Outcome, Rejection},
};

impl Documents {
    /// Whether a realm exists. A deleted one may still have documents.
    pub fn has_realm(&self, realm: &RealmPath) -> bool {
        self.require_realm(realm).is_ok()
    }

    /// Deletes a realm. Rejected while the realm has sub-realms: they must be deleted first, one by one, so that a
    /// mistake cannot delete a whole tree.
    pub(super) fn delete_realm(
        &mut self,
        log_position: LogPosition,
        realm: &RealmPath,
        when: Precondition,
        changed: &mut Vec<DocumentChange>,
    ) -> Result<Outcome, Rejection> {
        let key = DocumentKey::new(&RealmPath::root(), Kind::Realm, realm.as_str());
        self.require(Precondition::Present, &key)?;
        self.require(when, &key)?;
        let below = format!("{realm}/");
        if let Some((by, _)) =
            self.stored.range(&key.realm, Kind::Realm, &below).next().filter(|(child, _)| child.id.starts_with(&below))
        {
            return Err(Rejection::Referenced { key, by });
        }
        self.reports.push(Report::Deleted(key.clone()));
        changed.push((key.clone(), None));
        self.set(key, None);
        // Earlier releases remove everything at once, and all replicas must agree.
        let most = if self.level() >= FormatLevel::L5 { MAX_STEP_RECORDS } else { usize::MAX };
        self.remove_contents(realm, most, changed);
        Ok(Outcome::Written(vec![log_position]))
    }

    /// Removes further documents of a deleted realm. Does nothing to a realm that exists.
    pub(super) fn purge_realm(&mut self, realm: &RealmPath, changed: &mut Vec<DocumentChange>) -> Outcome {
        if !self.has_realm(realm) {
            self.remove_contents(realm, MAX_STEP_RECORDS, changed);
        }
        Outcome::Done
    }

    /// Removes a realm's first documents, until they and their references amount to `most`.
    fn remove_contents(&mut self, realm: &RealmPath, most: usize, changed: &mut Vec<DocumentChange>) {
        let mut removed = 0_usize;
        for (key, document) in self.stored.remaining(realm) {
            removed += 1 + document.references.len();
            changed.push((key.clone(), None));
            self.set(key.clone(), None);
            self.stored.note_purged(key);
            if removed >= most {
                return;
            }
        }
    }
}
