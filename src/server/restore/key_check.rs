//! The test of the master key that a restore and the drill run before they restore anything.

use quorate_app::{
    maintenance::{key_record, stored_secrets::Undecryptable},
    state::{
        master_key::StoredRotation,
        records::cluster::{LAST_ROTATION, MASTER_KEY},
    },
};
use quorate_cluster::backup::{BackupError, SourceDocuments};
use quorate_crypto::keys::{
    KeyRing, RING,
    master::{KeyRecord, Rotation},
};
use quorate_raft::{Document, DocumentKey, Kind, RealmPath, Write};
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::sync::Arc;

/// Secrets that are lost with the key, but that the test does not count.
const UNTESTED_SECRETS: &str = "authorization headers of event streams and unsent mails, if there are any";

const SWAPPED_KEYS: &str = "the backup's key is in next_master_key, so the restore loses no secret. The cluster will \
                            rotate to that key: keep both settings until `quorate doctor` says that it is rotated";

/// Result of the test.
pub struct KeyCheck {
    /// Whether the source has signing keys. It has none if its cluster was never set up.
    pub has_signing_keys: bool,
    /// Writes that record the node's key in the restored cluster.
    pub writes: Vec<Write>,
    mismatch: Option<Mismatch>,
    undecryptable: Undecryptable,
    loses_authenticator_apps: bool,
}

/// Way in which the node's keys differ from those that the source needs.
#[derive(Clone, Copy)]
enum Mismatch {
    /// The source's key is configured, but as the next one. The cluster would rotate back to it.
    Swapped,
    /// The source is in the middle of a rotation to a key that the node lacks.
    UnfinishedRotation,
    /// The source has another key.
    OtherKey,
}

impl Mismatch {
    const fn remedy(self) -> &'static str {
        match self {
            Self::Swapped => {
                "Its key is the one in next_master_key: set that as master_key, and the key to rotate to as \
                 next_master_key."
            }
            Self::UnfinishedRotation => {
                "It was taken during a rotation: set the new key of that rotation as master_key."
            }
            Self::OtherKey => {
                "Set master_key to the key that the cluster had at that time. If you have rotated the key since, also set \
                 today's key as next_master_key."
            }
        }
    }
}

impl KeyCheck {
    /// Tests `keys` on the source. Afterwards they follow its last rotation.
    ///
    /// # Errors
    /// If the source cannot be read.
    pub fn run(source: SourceDocuments<'_>, keys: &KeyRing) -> Result<Self, BackupError> {
        let evidence = Evidence::read(source)?;
        if let Some(rotation) = evidence.rotation() {
            keys.master().follow(rotation);
        }

        let mut undecryptable = Undecryptable::default();
        let mut of_users = Undecryptable::default();
        source.for_each(|key, document| {
            // A restore drops the signing keys anyway.
            if key.kind != Kind::Keys {
                undecryptable.test(keys, key, document);
            }

            // One example is enough, and users are tested twice only if something is lost.
            if key.kind == Kind::User && of_users.is_empty() && !undecryptable.is_empty() {
                of_users.test(keys, key, document);
            }
        })?;

        let record = KeyRecord { is_provisional: true, ..keys.master().record() };
        Ok(Self {
            has_signing_keys: evidence.signing_keys.is_some(),
            writes: key_record::writes(&record, evidence.last_rotation.as_ref()),
            mismatch: evidence.compare(keys, &undecryptable),
            undecryptable,
            loses_authenticator_apps: !of_users.is_empty(),
        })
    }

    /// Whether the source needs a key that the node has in neither of its settings.
    pub const fn lacks_key(&self) -> bool {
        matches!(self.mismatch, Some(Mismatch::UnfinishedRotation | Mismatch::OtherKey))
    }

    /// Says why the keys are wrong, what to do, and what would be lost; `None` if they are right.
    pub fn problem(&self) -> Option<String> {
        let remedy = self.mismatch?.remedy();
        let problem = format!("this node's master key does not open the backup. {remedy}");
        if !self.lacks_key() {
            return Some(problem);
        }

        Some(format!("{problem}\nSecrets that would be lost: {}", self.losses()))
    }

    /// Says which secrets a restored cluster cannot decrypt, and whether the keys are swapped; `None` if all is well.
    pub fn warning(&self) -> Option<String> {
        if self.lacks_key() {
            let mut warning = format!("the master key is not the backup's. Lost secrets: {}", self.losses());
            warning.push_str("\nset these secrets again, and destroy the old versions of secrets for scripts");
            if self.loses_authenticator_apps {
                warning.push_str("\nreset the users' authenticator apps");
            }
            return Some(warning);
        }

        let mut lines = Vec::new();
        if self.mismatch.is_some() {
            lines.push(SWAPPED_KEYS.to_owned());
        }
        if !self.undecryptable.is_empty() {
            lines.push(format!("the old cluster could not decrypt these secrets either: {}", self.undecryptable));
        }
        (!lines.is_empty()).then(|| lines.join("\n"))
    }

    fn losses(&self) -> String {
        if self.undecryptable.is_empty() {
            return format!("only {UNTESTED_SECRETS}");
        }

        format!("{}; also {UNTESTED_SECRETS}", self.undecryptable)
    }
}

/// The documents that show which master key the source has.
struct Evidence {
    signing_keys: Option<Value>,
    last_rotation: Option<StoredRotation>,
    /// The record, if it is binding.
    record: Option<KeyRecord>,
}

impl Evidence {
    fn read(source: SourceDocuments<'_>) -> Result<Self, BackupError> {
        let ring_key = DocumentKey::new(&RealmPath::root(), Kind::Keys, RING);
        let mut ring = None;
        let mut rotation = None;
        let mut record = None;
        source.for_each(|key, document| {
            if *key == ring_key {
                ring = Some(document.clone());
            } else if *key == **LAST_ROTATION {
                rotation = Some(document.clone());
            } else if *key == **MASTER_KEY {
                record = Some(document.clone());
            }
        })?;

        let signing_keys: Option<Value> = parse(ring.as_ref())?;
        let last_rotation: Option<Rotation> = parse(rotation.as_ref())?;
        let record: Option<KeyRecord> = parse(record.as_ref())?;
        Ok(Self {
            record: record.filter(|record| record.is_binding(|| signing_keys.is_some())),
            last_rotation: rotation.map(|document| document.revision).zip(last_rotation.map(Arc::new)),
            signing_keys,
        })
    }

    fn rotation(&self) -> Option<&Rotation> {
        self.last_rotation.as_ref().map(|(_, rotation)| &**rotation)
    }

    fn compare(&self, keys: &KeyRing, undecryptable: &Undecryptable) -> Option<Mismatch> {
        let master = keys.master();

        // The former key may still decrypt the signing keys, but not what was encrypted since.
        if self.rotation().is_some_and(|rotation| !rotation.is_complete && rotation.key_id != master.current_id()) {
            return Some(Mismatch::UnfinishedRotation);
        }

        if let Some(record) = self.record.as_ref().filter(|record| !master.matches(record, self.rotation())) {
            let is_next = master.next_id() == Some(record.key_id.as_str());
            return Some(if is_next { Mismatch::Swapped } else { Mismatch::OtherKey });
        }

        match &self.signing_keys {
            Some(ring) if keys.owns(ring) => None,
            Some(ring) if keys.load_watched(ring).is_ok() => Some(Mismatch::Swapped),
            Some(_) => Some(Mismatch::OtherKey),
            // A directory that an earlier release has restored has neither keys nor a record until its first start.
            None => (self.record.is_none() && !undecryptable.is_empty()).then_some(Mismatch::OtherKey),
        }
    }
}

fn parse<T: DeserializeOwned>(document: Option<&Document>) -> Result<Option<T>, BackupError> {
    document.map(|document| serde_json::from_slice(&document.body)).transpose().map_err(|_| {
        BackupError::Rejected("this release cannot read the keys in the backup: use the release that wrote it".into())
    })
}
