//! A document as readers get it.

use crate::{
    principal::syntax,
    records::{Key, Record, Unreadable},
    user_profile,
};
use quorate_raft::Document;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::{
    any::Any,
    sync::{Arc, OnceLock},
};

/// Document for readers: its JSON and its compiled form are created once and shared.
#[derive(Debug)]
pub struct Entry {
    /// Document as stored.
    pub document: Arc<Document>,
    json: OnceLock<Value>,
    typed: OnceLock<Arc<dyn Any + Send + Sync>>,
    is_active_user: OnceLock<bool>,
    /// Whether a client or agent is active, without its group.
    pub(crate) is_active_agent: OnceLock<bool>,
    pub(crate) subjects: OnceLock<Box<Subjects>>,
}

/// The subjects that a client has in place of its id.
#[derive(Debug)]
pub(crate) struct Subjects {
    pub of_successor: Option<String>,
    pub stated: Option<String>,
}

impl Entry {
    /// Creates the entry of a document that was just written.
    pub fn new(document: Arc<Document>) -> Self {
        Self {
            document,
            json: OnceLock::new(),
            typed: OnceLock::new(),
            is_active_user: OnceLock::new(),
            is_active_agent: OnceLock::new(),
            subjects: OnceLock::new(),
        }
    }

    /// Returns the document's JSON, or `null` if the stored bytes are not JSON (never written).
    pub fn json(&self) -> &Value {
        self.json.get_or_init(|| self.parsed())
    }

    /// Whether the status of a user is active. It is read once per revision.
    pub fn is_active_user(&self) -> bool {
        *self.is_active_user.get_or_init(|| user_profile::STATUS.get(self.json()) == user_profile::Status::Active)
    }

    /// Returns the present name of a user, or the document's `id` if it has none.
    pub fn user_name<'e>(&'e self, id: &'e str) -> &'e str {
        Some(syntax::user_name(self.json())).filter(|name| !name.is_empty()).unwrap_or(id)
    }

    /// Returns the document's `id` in the letter case in which sessions and tokens name the user. It never changes.
    pub fn spelled_id<'e>(&'e self, id: &'e str) -> &'e str {
        user_profile::USERNAME.get(self.json()).unwrap_or(id)
    }

    /// Returns the same document, with a JSON cache of its own unless the shared one is already filled.
    pub(super) fn unread(self: &Arc<Self>) -> Arc<Self> {
        if self.json.get().is_some() { self.clone() } else { Arc::new(Self::new(self.document.clone())) }
    }

    fn parsed(&self) -> Value {
        serde_json::from_slice(&self.document.body).unwrap_or(Value::Null)
    }

    /// Runs `look` on the document's JSON without caching it.
    pub fn glance<T>(&self, look: impl FnOnce(&Value) -> T) -> T {
        match self.json.get() {
            Some(json) => look(json),
            None => look(&self.parsed()),
        }
    }

    /// Returns the record in this document, which is stored under `key`. It is parsed once per revision.
    pub fn record<R: Record + DeserializeOwned>(&self, key: &Key<R>) -> Result<Arc<R>, Unreadable> {
        let parse = || -> Arc<dyn Any + Send + Sync> {
            match key.parse(&self.document) {
                Ok(record) => Arc::new(record),
                Err(unreadable) => Arc::new(unreadable),
            }
        };

        self.typed.get_or_init(parse).clone().downcast().map_err(|_| Unreadable)
    }

    /// Returns the compiled form; `compile` runs once per revision. All readers of a document kind must use the same
    /// type. Trials share entries with their node, so the result must not depend on other documents.
    pub fn typed<T: Any + Send + Sync>(&self, compile: impl FnOnce(&Value) -> T) -> Arc<T> {
        let shared = self.typed.get_or_init(|| Arc::new(compile(self.json()))).clone();
        match shared.downcast() {
            Ok(typed) => typed,
            Err(_) => unreachable!("one compiled type per document kind"),
        }
    }
}
