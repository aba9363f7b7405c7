//! Recognizes the requests that may repeat a write which has ended reusable permits (G18).
//!
//! Such a request proposes nothing: it finds no difference, or gets 404, 409 or 412. Its caller still concludes that the write
//! has taken effect, so the response waits like the first one.

use crate::{Call, request::Verb};
use quorate_app::{
    app::settling::permit_reuse::{self, INTENT_HEADER, INTENT_TO_WRITE, Realms},
    state::privileges::Right,
};
use quorate_raft::RealmPath;

/// Records a request to the endpoint at `path`.
pub(crate) fn note(call: &Call<'_>, path: &str, verb: &Verb) {
    let is_write = matches!(call.required_right(verb), Some(Right::Modify) | None)
        || call.request.headers().get(INTENT_HEADER).is_some_and(|intent| intent == INTENT_TO_WRITE);

    if is_write
        && call.caller.is_some()
        && let Some(realms) = dependents(call.realm, path)
    {
        permit_reuse::note_change(call.app.views(), realms);
    }
}

/// Returns the realms whose reusable permits may depend on what an endpoint writes.
fn dependents(realm: &RealmPath, path: &str) -> Option<Realms> {
    let path = path.to_ascii_lowercase();
    let mut elements = path.split('/');

    match (elements.next()?, elements.next()) {
        (
            "access-requests" | "apis" | "applications" | "clients" | "policies" | "resourcetypes" | "restrictions",
            _,
        )
        | ("realm-config", Some("agents")) => Some(Realms::Only(realm.clone())),
        ("realm-config" | "realms", _) => Some(Realms::Within(realm.clone())),
        ("global-config", Some("realms" | "secrets" | "servers" | "services")) => Some(Realms::all()),
        _ => None,
    }
}
