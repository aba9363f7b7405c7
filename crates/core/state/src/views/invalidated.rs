//! Queue of the users whose generation has changed, so that their stored sessions and grants can be ended.

use quorate_raft::{DocumentKey, Kind};
use std::sync::{Mutex, PoisonError};

/// Longest queue. Beyond it, all are checked.
const MAX_USERS: usize = 10_000;

/// The queue; `None` stands for all users, and is the state at startup.
#[derive(Default)]
pub struct InvalidatedSubjects(Mutex<Option<Vec<DocumentKey>>>);

impl InvalidatedSubjects {
    /// Notes that a document was deleted or has a new generation.
    pub fn note(&self, key: &DocumentKey) {
        let mut queue = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        match (key.kind, &mut *queue) {
            (Kind::User, Some(users)) if users.len() < MAX_USERS => users.push(key.clone()),
            (Kind::User | Kind::Realm, _) => *queue = None,
            _ => {}
        }
    }

    /// Notes that any user may have changed.
    pub(crate) fn note_all(&self) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = None;
    }

    /// Empties the queue, and returns its users; `None` for all.
    pub fn take(&self) -> Option<Vec<DocumentKey>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).replace(Vec::new())
    }
}
