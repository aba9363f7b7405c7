//! The documents by which a cluster knows that it was restored.
//!
//! An open cluster keeps the format level of the source, which its first node raises before it becomes ready.

use quorate_app::{
    app::put,
    state::records::cluster::{Closure, RESTORES, Restores},
};
use quorate_base::host;
use quorate_cluster::backup::{BackupError, SourceDocuments};
use quorate_raft::{DocumentKey, FormatLevel, Precondition, Write, formats};
use serde_json::json;

pub(super) struct Records {
    restores: Restores,
    pub is_closed: bool,
}

impl Records {
    /// Returns those of the new cluster. If the source was closed, its repair is not complete, so it stays closed.
    pub fn after_restore(source: SourceDocuments<'_>, closes: bool) -> Result<Self, BackupError> {
        let closure = DocumentKey::of_closure();
        let mut is_closed = closes;
        let mut former = Ok(Restores::default());

        source.for_each(|key, document| {
            is_closed |= *key == closure;
            if *key == **RESTORES {
                former = RESTORES.parse(document);
            }
        })?;

        let unreadable = "nothing was restored: the record of earlier restores cannot be read. Use another backup";
        let mut restores = former.map_err(|_| BackupError::Rejected(unreadable.to_owned()))?;
        restores.add(u64::from_le_bytes(host::random()));

        Ok(Self { restores, is_closed })
    }

    pub fn writes(&self) -> Vec<Write> {
        let mut writes = vec![RESTORES.put(Precondition::Any, &self.restores)];

        if self.is_closed {
            writes.push(Closure::key().put(Precondition::Any, &Closure {}));

            // Earlier releases would serve everybody. They cannot read a snapshot of this level.
            let level = json!({"level": FormatLevel::LATEST});
            writes.push(put(formats::key().clone(), Precondition::Any, &level, Vec::new(), false));
        }
        writes
    }
}
