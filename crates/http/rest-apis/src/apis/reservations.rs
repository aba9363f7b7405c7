//! Each resource indicator of an API is reserved by a document, so the log decides which of two concurrent writers gets
//! it (ADR 10). Reservations are written only together with their API, under the precondition of its document.

use super::validation::invalid;
use quorate_app::app::{delete, put};
use quorate_crest::{Call, Error};
use quorate_policy::api::{Api, audience_key};
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath, Write};
use serde_json::json;

/// Returns the keys of an API's reservations, in the order of its `resources`.
fn keys(realm: &RealmPath, api: Option<&Api>) -> Vec<DocumentKey> {
    let key =
        |resource: &str| DocumentKey::new(realm, Kind::Settings, &format!("api-resource/{}", audience_key(resource)));
    api.iter().flat_map(|api| &api.resources).map(|resource| key(resource)).collect()
}

/// Returns the writes that release the resource indicators which `former` has and `next` does not.
pub(super) fn release(realm: &RealmPath, former: Option<&Api>, next: Option<&Api>) -> Vec<Write> {
    let kept = keys(realm, next);
    keys(realm, former)
        .into_iter()
        .filter(|key| !kept.contains(key))
        .map(|key| delete(key, Precondition::Any))
        .collect()
}

/// Returns the writes that reserve the resource indicators which `next` has and `former` does not.
///
/// # Errors
/// 400 if another API has one of them.
pub(super) fn reserve(call: &Call<'_>, former: Option<&Api>, next: &Api) -> Result<Vec<Write>, Error> {
    let held = keys(call.realm, former);
    let reserve = |(index, key): (usize, DocumentKey)| {
        let reservation = call.app.views().entry(&key);
        // A reservation of this API comes from a concurrent write of it, which the log detects.
        match reservation.as_ref().and_then(|entry| entry.json()["api"].as_str()) {
            Some(owner) if *owner != *next.name => {
                let problem = format!("already identifies the API `{owner}`; remove it there first");
                Err(invalid(format!("resources[{index}]"), problem))
            }
            _ => Ok(put(key, Precondition::Absent, &json!({"api": &*next.name}), Vec::new(), false)),
        }
    };
    keys(call.realm, Some(next)).into_iter().enumerate().filter(|(_, key)| !held.contains(key)).map(reserve).collect()
}
