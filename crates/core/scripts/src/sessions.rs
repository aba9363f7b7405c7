//! Sessions as scripts see them: AM's `SSOToken`.

use quorate_app::{
    identity::{
        caller::Caller,
        sessions::{self, properties},
    },
    state::views::Views,
};
use quorate_raft::Timestamp;
use serde_json::{Value, json};

/// Milliseconds in a minute.
const MINUTE: u64 = 60_000;

/// Returns what a script gets as `session`. Its id is the one in audit events, which opens nothing.
pub fn session(views: &Views, caller: &Caller, now: Timestamp) -> Value {
    let session = &sessions::shown(views, &caller.session);
    let data = &session.data;

    json!({
        "id": properties::get(session, "AMCtxId"),
        "universalId": data.universal_id,
        "properties": properties::all(session),
        "secondsLeft": session.expires().0.saturating_sub(now.0) / 1000,
        "maxIdleMinutes": data.max_idle.0 / MINUTE,
        "maxMinutes": data.max_life.0 / MINUTE,
        "authLevel": data.auth_level,
    })
}
