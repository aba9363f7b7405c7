//! Writes the record of the master key.

use crate::state::{
    master_key::StoredRotation,
    records::cluster::{LAST_ROTATION, MASTER_KEY},
};
use quorate_crypto::keys::master::KeyRecord;
use quorate_raft::{Precondition, Write};

/// Returns the writes that store `record`. They delete the `last` rotation if it is to another key, which happens after a
/// restore without that key: it would override the record.
pub fn writes(record: &KeyRecord, last: Option<&StoredRotation>) -> Vec<Write> {
    let mut writes = vec![MASTER_KEY.put(Precondition::Any, record)];

    if let Some((revision, rotation)) = last
        && rotation.key_id != record.key_id
    {
        writes.push(LAST_ROTATION.delete(Precondition::Revision(*revision)));
    }
    writes
}
