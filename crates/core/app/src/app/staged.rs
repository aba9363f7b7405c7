//! Writes that are too large for one log entry, and still happen all or none (ADR 36).
//!
//! They are stored in parts, as documents that mean nothing to anybody. One last entry unpacks all parts.

use super::{AppState, Payer, Purpose, WriteError, reference_purge};
use crate::state::{
    consensus::Unavailable,
    records::{Key, cluster::StagedPart},
};
use quorate_base::host;
use quorate_raft::{
    Command, FormatLevel, Outcome, Precondition, RealmPath, Write, codec,
    documents::{Change, WriteDocuments},
};

/// Size to which a part is filled, in bytes. Heartbeats wait while a node stores a large entry.
const PART_BYTES: usize = 128 << 10;

/// Maximum size of all parts, in bytes. Every node unpacks them within one log entry.
pub const MAX_STAGED_BYTES: usize = 64 << 20;

/// Age at which parts are taken as left behind by a node that died, in seconds.
const ABANDONED_SECS: u64 = 600;

/// Divides writes into parts, keeping their order.
fn parts(writes: &[Write]) -> Result<Vec<&[Write]>, Unavailable> {
    let (mut parts, mut start, mut filled, mut total) = (Vec::new(), 0, 0, 0);
    for (n, write) in writes.iter().enumerate() {
        let bytes = codec::encode(write).map_err(|_| Unavailable::TooLarge)?.len();
        if filled > 0 && filled + bytes > PART_BYTES {
            parts.extend(writes.get(start..n));
            (start, filled) = (n, 0);
        }
        filled += bytes;
        total += bytes;
    }
    parts.extend(writes.get(start..));
    if total > MAX_STAGED_BYTES { Err(Unavailable::TooLarge) } else { Ok(parts) }
}

impl AppState {
    /// Writes all documents or none, up to [`MAX_STAGED_BYTES`]. The writes must have passed all guards.
    ///
    /// # Errors
    /// As [`write`](Self::write). Below format level 2, the writes must fit one log entry.
    pub(crate) async fn write_large(
        &self,
        writes: Vec<Write>,
        payer: &Payer,
        purpose: Purpose,
    ) -> Result<(), WriteError> {
        self.remove_abandoned().await;
        let parts = parts(&writes)?;
        if parts.len() == 1 || self.format_level() < FormatLevel::L2 {
            return self.write_unguarded(writes, payer, purpose).await.map(drop);
        }
        let deleted = reference_purge::before_write(self, &writes).await?;
        let admitted = self.apply_limits_to_writes(&writes, payer, purpose)?;
        let name = format!("{}/{:032x}", self.views().now().unix_secs(), host::random_id());
        let keys: Vec<_> = (0..parts.len()).map(|number| StagedPart::key(&name, number)).collect();
        let written = async {
            for (key, part) in keys.iter().zip(&parts) {
                let write = StagedPart::write(key, part).ok_or(Unavailable::TooLarge)?;
                self.unrecorded(vec![write]).await?;
            }
            let meant = Command::WriteDocuments(WriteDocuments(writes.clone()));
            self.note_proposal(&meant);
            let pending = self.audit().observe(self.views(), &meant).map_err(|_| Unavailable::Overloaded)?;
            let unpack = |key: &Key<StagedPart>| Write { change: Change::Unpack, ..key.require(Precondition::Any) };
            let outcome = self.unrecorded(keys.iter().map(unpack).collect()).await?;
            if let Some(pending) = pending {
                pending.record(&outcome);
            }
            reference_purge::after_write(self, &deleted).await;
            Ok::<(), WriteError>(self.settled_after_proposal().await?)
        };
        let written = written.await;
        if written.as_ref().is_err_and(|error| *error != WriteError::Unavailable(Unavailable::Unknown)) {
            self.refund(admitted);
        }
        if written.is_err() {
            // Safe even if the last entry is still on its way: it is refused once a part is missing.
            self.remove_parts(|id| id.starts_with(&name)).await;
        }
        written
    }

    /// Writes documents without an audit event.
    async fn unrecorded(&self, writes: Vec<Write>) -> Result<Outcome, WriteError> {
        match self.0.consensus.propose(Command::WriteDocuments(WriteDocuments(writes))).await? {
            Outcome::Rejected(rejection) => Err(WriteError::Rejected(rejection)),
            outcome => Ok(outcome),
        }
    }

    async fn remove_abandoned(&self) {
        let now = self.views().now().unix_secs();
        let since = |id: &str| id.split('/').next()?.parse::<u64>().ok();
        self.remove_parts(|id| since(id).is_some_and(|since| since + ABANDONED_SECS < now)).await;
    }

    /// Deletes the parts with such names. Those that cannot be deleted now are removed by a later write.
    async fn remove_parts(&self, is_meant: impl Fn(&str) -> bool) {
        let parts = self.views().list::<StagedPart>(&RealmPath::root());
        let meant = parts.iter().filter(|(key, _)| is_meant(key.name()));
        let writes: Vec<Write> = meant.map(|(key, _)| key.delete(Precondition::Any)).collect();
        if !writes.is_empty() {
            drop(self.unrecorded(writes).await);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{app::put, testing};
    use quorate_raft::{DocumentKey, Kind, Rejection};
    use serde_json::json;

    fn key(id: &str) -> DocumentKey {
        DocumentKey::new(&RealmPath::root(), Kind::Settings, id)
    }

    #[actix_web::test]
    async fn large_writes_happen_all_or_none_and_leave_no_parts() {
        let (app, _) = testing::app().await;
        let large = |id: &str, when| put(key(id), when, &json!("x".repeat(PART_BYTES * 2 / 3)), Vec::new(), false);
        let found = || {
            let rows = app.rows(&RealmPath::root(), Kind::Settings);
            let own = rows.iter().filter(|row| row.id.len() == 1 || row.id.starts_with("staged/"));
            own.map(|row| (row.id.to_string(), row.entry.document.revision)).collect::<Vec<_>>()
        };
        testing::write(&app, vec![large("staged/1/of-a-dead-node/0", Precondition::Absent)]).await.expect("written");

        let writes = |last| vec![large("a", Precondition::Absent), large("b", Precondition::Absent), large("c", last)];
        let refused = app.write_large(writes(Precondition::Present), &Payer::Server, Purpose::Upkeep).await;
        assert_eq!(refused, Err(WriteError::Rejected(Rejection::Missing(key("c")))));
        assert_eq!(found(), []);

        app.write_large(writes(Precondition::Absent), &Payer::Server, Purpose::Upkeep).await.expect("written");
        let revision = found()[0].1;
        assert_eq!(found(), ["a", "b", "c"].map(|id| (id.to_owned(), revision)), "one entry wrote them");
    }
}
