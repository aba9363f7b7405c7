//! Whether the source has rules for logins that can close an account. An import with only users cannot apply them.

use quorate_app::app::put;
use quorate_crest::{Call, Error, Object};
use quorate_raft::{DocumentKey, Kind, Precondition};
use quorate_rest::{batch, bundles::store_all};
use serde_json::{Value, json};

/// Member of a request, and of the record.
const MEMBER: &str = "restrictsLogins";

fn key(call: &Call<'_>) -> DocumentKey {
    DocumentKey::new(call.realm, Kind::Settings, "imported-login-rules")
}

/// Whether the last import that knew the rules has found any.
pub(super) fn exist(call: &Call<'_>) -> bool {
    call.app.views().entry(&key(call)).is_some_and(|record| record.json()[MEMBER] == true)
}

/// Records what a request says about the rules, if it knows them.
pub(super) async fn record(call: &Call<'_>, content: &Object) -> Result<(), Error> {
    if content.get(MEMBER).is_none_or(Value::is_null) {
        return Ok(());
    }
    let restricts = batch::flag(content, MEMBER)?;
    if restricts == exist(call) || batch::flag(content, "dryRun")? {
        return Ok(());
    }

    let stored = call.app.views().entry(&key(call));
    let when = stored.map_or(Precondition::Absent, |record| Precondition::Revision(record.document.revision));
    let write = put(key(call), when, &json!({ MEMBER: restricts }), Vec::new(), false);
    store_all(call, vec![vec![write]]).await.map_err(batch::not_stored)
}
