//! `users/{user}?_action=lockout` and `unlock`: what keeps an active user out after failed logins. AM has no such API.

use super::{Stored, change, find, not_found};
use crate::{
    audit::topic::timestamp,
    authn::{
        attempts::Attempt,
        lockout::locked_until,
        profile::{INVALID_ATTEMPTS, RETRIES, WRONG_ANSWERS},
    },
    crest::{Call, Error, Object},
    identity::sessions,
};
use quorate_raft::Stamp;
use serde::Deserialize;
use serde_json::{Value, json};
use std::net::IpAddr;

/// Largest number of addresses in a question.
const MAX_ADDRESSES: usize = 50;

/// Tells the end of the realm's lockout, and that of the pause for logins from `addresses`. Counters of addresses are
/// stored under hashes, so they cannot be listed.
pub(super) fn read(call: &Call<'_>, id: &str, content: &Object) -> Result<Value, Error> {
    let addresses = content.get("addresses").map_or(Ok(Vec::new()), Vec::<IpAddr>::deserialize);
    let addresses = addresses.map_err(|_| Error::invalid_value("addresses"))?;
    Error::at_most("addresses", addresses.len(), MAX_ADDRESSES, "addresses")?;
    let Stored { key, body, .. } = find(call, id).ok_or_else(not_found)?;
    let places = addresses.into_iter().map(Some).chain([None]);
    let attempts = places.flat_map(|from| [Attempt::new(key.clone(), from), Attempt::second_factor(&key, from)]);
    let pause = attempts.filter_map(|attempt| attempt.pause(call.app)).max();
    let told = |until: Option<Stamp>| Some(timestamp(until?.unix_millis().try_into().ok()?));
    Ok(json!({
        "lockedUntil": told(locked_until(body.get(INVALID_ATTEMPTS), sessions::now(call.app))),
        "pausedUntil": told(pause.map(|pause| call.app.views().log_time() + pause)),
    }))
}

/// Ends the realm's lockout, and forgets the failures that journeys have counted. Pauses end only with their time.
pub(super) async fn unlock(call: &Call<'_>, id: &str) -> Result<Value, Error> {
    change(call, id, |stored| {
        stored.body.retain(|name, _| ![INVALID_ATTEMPTS, RETRIES, WRONG_ANSWERS].contains(&name.as_str()));
        Ok(())
    })
    .await?;
    Ok(json!({}))
}

#[cfg(test)]
mod tests {
    use crate::{
        api::rest::testing::Rig,
        authn::{
            attempts::{self, Attempt},
            lockout,
            settings::Lockout,
        },
        identity::sessions,
    };
    use quorate_raft::{DocumentKey, Kind, RealmPath};
    use serde_json::json;

    const READ: &str = "/users/ann?_action=lockout";
    const UNLOCK: &str = "/users/ann?_action=unlock";

    #[actix_web::test]
    async fn administrators_see_what_keeps_somebody_out_and_end_a_lockout() {
        let rig = Rig::new().await;
        rig.user("", "ann").await;
        let key = DocumentKey::new(&RealmPath::root(), Kind::User, "ann");
        let held = async |address: &str| {
            let reply = rig.send("POST", READ, json!({"addresses": [address]})).await;
            assert_eq!(reply.status, 200, "{}", reply.text);
            (reply.json["lockedUntil"].is_string(), reply.json["pausedUntil"].is_string())
        };
        assert_eq!(held("192.0.2.1").await, (false, false));
        let rules = Lockout {
            login_failure_lockout_mode: true,
            login_failure_count: 1,
            lockout_duration: 9,
            ..Lockout::default()
        };
        lockout::failed(&rig.app, &rules, &key, sessions::now(&rig.app)).await.expect("counted");
        let password = Attempt::new(key.clone(), "192.0.2.1".parse().ok());
        for attempt in [password, Attempt::second_factor(&key, "192.0.2.2".parse().ok())] {
            for _ in 0..5 {
                attempts::failed(&rig.app, &attempt).await.expect("counted");
            }
        }
        assert_eq!([held("192.0.2.1").await, held("192.0.2.2").await], [(true, true); 2]);
        assert_eq!(held("192.0.2.3").await, (true, false));

        let ann = rig.session(&RealmPath::root(), Kind::User, "ann").await;
        for path in [READ, UNLOCK] {
            assert_eq!(rig.ask("POST", path).session(&ann).json(&json!({})).await.status, 403, "{path}");
        }
        for wrong in [json!(["here"]), json!(vec!["192.0.2.1"; 51])] {
            assert_eq!(rig.send("POST", READ, json!({"addresses": wrong})).await.status, 400);
        }
        assert_eq!(rig.send("POST", UNLOCK, json!({})).await.status, 200);
        assert_eq!(held("192.0.2.1").await, (false, true));
    }
}
