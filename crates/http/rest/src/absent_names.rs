//! Applies the [rule for absent names](quorate_files::absent) to the writes from files of version 2.

use quorate_crest::{Call, files};
use quorate_files::{
    ObjectKind,
    absent::{Naming, Omissions},
};
use serde_json::Value;

/// Removes the entries that a file leaves out from an object whose users and groups are ids already.
pub fn omit(call: &Call<'_>, kind: ObjectKind, object: &mut Value) -> Omissions {
    if !files::is_complete(call) {
        return Omissions::default();
    }

    Omissions::take(call.app.views(), call.realm, quorate_files::section(kind), object, Naming::Ids)
}
