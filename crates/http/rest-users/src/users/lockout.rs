//! `users/{user}?_action=lockout` and `unlock`: what keeps an active user out after failed logins. AM has no such API.

use super::{Stored, change, find, not_found, outranked};
use quorate_app::{
    audit::topic::timestamp,
    identity::sessions,
    state::{
        credentials::{self, WRONG_CODES},
        managers::logins,
        privileges::{Endpoint, Right},
        provisioned,
    },
};
use quorate_authn::{
    attempts::Attempt,
    lockout::locked_until,
    profile::{INVALID_ATTEMPTS, RETRIES, WRONG_ANSWERS},
};
use quorate_crest::{Call, Error, Object};
use quorate_raft::{DocumentKey, Timestamp};
use serde::Deserialize;
use serde_json::{Value, json};
use std::net::IpAddr;

/// Largest number of addresses in a question.
const MAX_ADDRESSES: usize = 50;

/// Tells the end of the realm's lockout, and that of the pause for logins from `addresses`. Counters of addresses are
/// stored under hashes, so they cannot be listed. It also tells whether the caller may change the account, and which
/// SCIM client manages it.
pub(super) async fn read(call: &Call<'_>, id: &str, content: &Object) -> Result<Value, Error> {
    let addresses = content.get("addresses").map_or(Ok(Vec::new()), Vec::<IpAddr>::deserialize);
    let addresses = addresses.map_err(|_| Error::invalid_value("addresses"))?;
    Error::at_most("addresses", addresses.len(), MAX_ADDRESSES, "addresses")?;
    let Stored { key, body, .. } = find(call, id).await.ok_or_else(not_found)?;
    let places = addresses.into_iter().map(Some).chain([None]);
    let attempts = places.flat_map(|from| [Attempt::new(key.clone(), from), Attempt::second_factor(&key, from)]);
    let pause = attempts.filter_map(|attempt| attempt.pause(call.app)).max();
    let told = |until: Option<Timestamp>| Some(timestamp(until?.unix_millis().try_into().ok()?));
    let mut state = json!({
        "lockedUntil": told(locked_until(body.get(INVALID_ATTEMPTS), sessions::now(call.app))),
        "pausedUntil": told(pause.map(|pause| call.app.views().log_time() + pause)),
    });
    if credentials::is_any_code_blocked(&body) {
        state["codesBlocked"] = true.into();
    }
    if outranked(call, &key).is_err() || is_own_without_privilege(call, &key)? {
        state["isProtected"] = true.into();
        if may_lock(call, &key) {
            state["canLock"] = true.into();
        }
    }
    if logins::signs_in_upstream(call.app.views(), call.realm, &body) {
        state["signsInUpstream"] = true.into();
    }
    if let Some(client) = provisioned::client_of(&body.into()) {
        state["scimClient"] = json!(client);
    }
    Ok(state)
}

/// Whether the caller may lock another user, as an administrator or as the help desk.
pub(super) fn may_lock(call: &Call<'_>, user: &DocumentKey) -> bool {
    call.may(Endpoint::Users, Right::Support)
        && call
            .caller
            .is_some_and(|caller| *user != caller.session.data.subject && caller.may_lock(call.app.views(), user))
}

/// Whether a user is the caller, and does not administer the realm.
fn is_own_without_privilege(call: &Call<'_>, user: &DocumentKey) -> Result<bool, Error> {
    let caller = call.signed_in()?;
    Ok(!caller.administers(call.realm) && *user == caller.session.data.subject)
}

/// Ends the realm's lockout, and forgets the failures that journeys have counted. Pauses end only with their time.
pub(super) async fn unlock(call: &Call<'_>, id: &str) -> Result<Value, Error> {
    // Otherwise the password of a help desk user would be enough to guess that user's codes without limit.
    if let Some(user) = find(call, id).await
        && is_own_without_privilege(call, &user.key)?
    {
        return Err(Error::new(
            403,
            "The help desk cannot unlock its own accounts. Ask an administrator of the realm.",
        ));
    }

    change(call, id, |stored| {
        stored.body.retain(|name, _| ![INVALID_ATTEMPTS, RETRIES, WRONG_ANSWERS, WRONG_CODES].contains(&name.as_str()));
        Ok(())
    })
    .await?;
    Ok(json!({}))
}
