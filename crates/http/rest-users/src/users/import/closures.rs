//! Accounts that an import has closed. A later import opens only those whose status nobody has changed since.
//!
//! Each deactivation starts a new generation of the user's document, whichever path it takes. So an import records the
//! generation in which it closed an account. That is known only after the write, and needs a second one. A user
//! without a matching record stays inactive. Deactivating a user who is already inactive removes the record.

use super::super::find;
use quorate_app::{
    app::{WriteError, put},
    state::{
        principal::user_name,
        user_profile::{CLOSED_BY_IMPORT, STATUS, Status},
    },
};
use quorate_crest::{Call, Error, Object};
use quorate_raft::{DocumentKey, LogPosition, Precondition};
use quorate_rest::bundles::store_all;
use serde_json::Value;
use std::cell::RefCell;

/// Returns the generation of a user, unless the user has changed since `revision`.
fn generation(call: &Call<'_>, key: &DocumentKey, revision: LogPosition) -> Option<u64> {
    let entry = call.app.views().entry(key)?;
    (entry.document.revision == revision).then_some(entry.document.generation.0)
}

/// Whether an inactive user is known to have the status that an import gave it.
pub(super) fn is_closed_by_import(call: &Call<'_>, key: &DocumentKey, revision: LogPosition, user: &Object) -> bool {
    let recorded = user.get(CLOSED_BY_IMPORT).and_then(Value::as_u64);
    recorded.is_some() && recorded == generation(call, key, revision)
}

/// Names of the users that a request closes.
#[derive(Default)]
pub(super) struct Closures(RefCell<Vec<String>>);

impl Closures {
    /// Notes a user whose status comes from the import, and who is about to be written in a new generation.
    pub fn note(&self, user: &mut Object) {
        user.remove(CLOSED_BY_IMPORT);
        if STATUS.get(user) == Status::Inactive {
            // The second write needs this mark, which a deactivation between the two removes.
            user.insert(CLOSED_BY_IMPORT.into(), Value::Null);
            self.0.borrow_mut().push(user_name(user).to_owned());
        }
    }

    /// Records the generations, after the users were written.
    pub async fn record(self, call: &Call<'_>) -> Result<(), Error> {
        let mut bundles = Vec::new();
        for name in self.0.into_inner() {
            let Some(mut user) = find(call, &name).await else { continue };
            let Some(generation) = generation(call, &user.key, user.revision) else { continue };
            if STATUS.get(&user.body) == Status::Active || user.body.get(CLOSED_BY_IMPORT) != Some(&Value::Null) {
                continue;
            }

            user.body.insert(CLOSED_BY_IMPORT.into(), generation.into());
            let when = Precondition::Revision(user.revision);
            bundles.push(vec![put(user.key, when, &user.body.into(), Vec::new(), false)]);
        }

        match store_all(call, bundles).await {
            // Another request has changed a user, who then has no record.
            Ok(()) | Err(WriteError::Rejected(_)) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }
}
