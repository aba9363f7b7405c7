//! Whether the source has rules for logins that can close an account. An import with only users cannot apply them.

use quorate_app::state::records::{Unreadable, imports::ImportedLoginRules};
use quorate_crest::{Call, Error, Object};
use quorate_rest::{batch, bundles::store_all};
use serde_json::Value;

/// Member of a request.
const MEMBER: &str = "restrictsLogins";

/// Whether the last import that knew the rules has found any.
pub(super) fn exist(call: &Call<'_>) -> Result<bool, Unreadable> {
    Ok(call.app.views().get(&ImportedLoginRules::key(call.realm))?.is_some_and(|rules| rules.restricts_logins))
}

/// Records what a request says about the rules, if it knows them.
pub(super) async fn record(call: &Call<'_>, content: &Object) -> Result<(), Error> {
    if content.get(MEMBER).is_none_or(Value::is_null) {
        return Ok(());
    }
    let restricts = batch::flag(content, MEMBER)?;
    if restricts == exist(call)? || batch::flag(content, "dryRun")? {
        return Ok(());
    }

    let key = ImportedLoginRules::key(call.realm);
    let (_, when) = call.app.views().get_for_update(&key)?;
    let write = key.put(when, &ImportedLoginRules { restricts_logins: restricts });
    store_all(call, vec![vec![write]]).await.map_err(batch::not_stored)
}
