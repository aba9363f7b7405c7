//! Writes the record of the master key.

use crate::{
    app::{delete, put},
    state::master_key::{RECORD, ROTATION, StoredRotation},
};
use quorate_crypto::keys::master::KeyRecord;
use quorate_raft::{Precondition, Write};
use serde_json::json;

/// Returns the writes that store `record`. They delete the `last` rotation if it is to another key, which happens after a
/// restore without that key: it would override the record.
pub fn writes(record: &KeyRecord, last: Option<&StoredRotation>) -> Vec<Write> {
    let mut writes = vec![put(RECORD.clone(), Precondition::Any, &json!(record), Vec::new(), false)];

    if let Some((revision, rotation)) = last
        && rotation.key_id != record.key_id
    {
        writes.push(delete(ROTATION.clone(), Precondition::Revision(*revision)));
    }
    writes
}
