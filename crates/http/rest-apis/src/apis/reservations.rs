//! Each resource indicator of an API is reserved by a document, so the log decides which of two concurrent writers gets
//! it (ADR 10). Reservations are written only together with their API, under the precondition of its document.

use super::validation::invalid;
use quorate_app::state::records::{Key, apis::ResourceReservation};
use quorate_crest::{Call, Error};
use quorate_policy::api::Api;
use quorate_raft::{Precondition, RealmPath, Write};

/// Returns the keys of an API's reservations, in the order of its `resources`.
fn keys(realm: &RealmPath, api: Option<&Api>) -> Vec<Key<ResourceReservation>> {
    api.iter().flat_map(|api| &api.resources).map(|resource| ResourceReservation::key(realm, resource)).collect()
}

/// Returns the writes that release the resource indicators which `former` has and `next` does not.
pub(super) fn release(realm: &RealmPath, former: Option<&Api>, next: Option<&Api>) -> Vec<Write> {
    let kept = keys(realm, next);
    keys(realm, former).into_iter().filter(|key| !kept.contains(key)).map(|key| key.delete(Precondition::Any)).collect()
}

/// Returns the writes that reserve the resource indicators which `next` has and `former` does not.
///
/// # Errors
/// 400 if another API has one of them.
pub(super) fn reserve(call: &Call<'_>, former: Option<&Api>, next: &Api) -> Result<Vec<Write>, Error> {
    let held = keys(call.realm, former);
    let reserve = |(index, key): (usize, Key<ResourceReservation>)| -> Result<Write, Error> {
        let reservation = call.app.views().get(&key)?;
        // A reservation of this API comes from a concurrent write of it, which the log detects.
        match reservation.map(|reservation| reservation.api) {
            Some(owner) if *owner != *next.name => {
                let problem = format!("already identifies the API `{owner}`; remove it there first");
                Err(invalid(format!("resources[{index}]"), problem))
            }
            _ => Ok(key.put(Precondition::Absent, &ResourceReservation { api: next.name.to_string() })),
        }
    };
    keys(call.realm, Some(next)).into_iter().enumerate().filter(|(_, key)| !held.contains(key)).map(reserve).collect()
}
