//! The documents by which a cluster knows that it was restored.
//!
//! They are written at the format level of the source. The first node raises that level before it becomes ready.

use quorate_app::state::records::cluster::{Closure, RESTORES, Restores};
use quorate_base::host;
use quorate_cluster::backup::{BackupError, SourceDocuments};
use quorate_raft::{DocumentKey, Precondition, Write};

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
        }
        writes
    }
}
