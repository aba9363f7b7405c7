//! Session actions of versions 2 to 5, in the order of AM's documentation.

use super::{
    Target, by_handle, change, changes, current, info, life_end, may_set, owner_or, reset_idle, shown_properties,
};
use futures_util::future::try_join_all;
use quorate_app::{
    app::AppState,
    identity::{
        caller::Caller,
        sessions::{self, cookies, properties, settings::SessionSettings},
    },
    state::privileges::{Endpoint, Right},
};
use quorate_crest::{Call, Error, Object};
use quorate_raft::DocumentKey;
use serde_json::{Value, json};

/// Maximum number of handles in one request.
const MAX_HANDLES: usize = 1000;

/// Runs an action.
pub(super) async fn act(call: &Call<'_>, name: &str, content: &Object) -> Result<Value, Error> {
    match name {
        "validate" => validate(call, &Target::read(call, content).await?),
        "getSessionInfo" => get_info(call, content, false).await,
        "getSessionInfoAndResetIdleTime" if call.version.0 >= 3 => get_info(call, content, true).await,
        "refresh" => refresh(call, content).await,
        "logout" => logout(call, &Target::read(call, content).await?).await,
        "logoutByHandle" => logout_by_handle(call, content).await,
        "logoutByUser" if call.version.0 >= 5 => logout_by_user(call, content).await,
        "getSessionProperties" => {
            let owner = whose_properties(call, content).await?;
            Ok(shown_properties(&SessionSettings::of(call.app, owner.realm()), &owner.session))
        }
        "updateSessionProperties" => update_properties(call, content).await,
        _ => Err(Error::no_action(name)),
    }
}

/// Tells whether a token is valid. Unauthenticated callers may ask, and learn nothing else.
pub(super) fn validate(call: &Call<'_>, target: &Target) -> Result<Value, Error> {
    let Some(owner) = &target.owner else {
        return Ok(json!({ "valid": false }));
    };
    if call.params.get("refresh") != Some("false") {
        owner.record_use(call.app);
    }
    let data = sessions::shown(call.app.views(), &owner.session).data;
    Ok(match call.version.0 {
        ..=2 => json!({ "valid": true, "uid": data.name, "realm": data.realm.as_str() }),
        _ => json!({
            "valid": true,
            "sessionUid": properties::get(&owner.session, "AMCtxId").unwrap_or_default(),
            "uid": data.name,
            "realm": data.realm.as_str(),
        }),
    })
}

/// Returns information about a session. If it has ended, authenticated callers and version 2 get `valid: false`, others
/// 401.
async fn get_info(call: &Call<'_>, content: &Object, reset: bool) -> Result<Value, Error> {
    let dead = || match call.version.0 {
        2 => Ok(json!({ "valid": false })),
        _ if call.caller.is_some() => Ok(json!({ "valid": false })),
        _ => Err(Error::unauthenticated()),
    };
    let target = Target::read(call, content).await?;
    let Some(owner) = (if reset { target.owner } else { target.incomplete }) else {
        return dead();
    };
    if reset && !reset_idle(call, &owner).await? {
        return dead();
    }
    match current(call, &owner) {
        Some(session) => Ok(info(call, &owner, &session)),
        None => dead(),
    }
}

async fn refresh(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    let target = Target::read(call, content).await?;
    let Some(owner) = target.owner else {
        return if target.named { Ok(json!({ "valid": false })) } else { Err(Error::unauthenticated()) };
    };
    owner_or(call, &owner, Endpoint::Configuration)?;
    if !reset_idle(call, &owner).await? {
        return Ok(json!({ "valid": false }));
    }
    let data = sessions::shown(call.app.views(), &owner.session).data;
    Ok(json!({
        "uid": data.name,
        "realm": data.realm.as_str(),
        "idletime": 0,
        "maxidletime": data.max_idle.0 / 60_000,
        "maxsessiontime": data.max_life.0 / 60_000,
        "maxtime": seconds_left(call.app, &owner),
    }))
}

/// Returns the seconds until the session reaches its maximum lifetime.
pub(super) fn seconds_left(app: &AppState, owner: &Caller) -> u64 {
    life_end(&owner.session).0.saturating_sub(sessions::now(app).0) / 1000
}

/// Ends a session. This is final once answered (G3). If it is the caller's own session, the response also removes its
/// cookie.
pub(super) async fn logout(call: &Call<'_>, target: &Target) -> Result<Value, Error> {
    let expired = || Ok(json!({ "result": "Token has expired" }));
    let Some(owner) = &target.incomplete else {
        return if target.named { expired() } else { Err(Error::unauthenticated()) };
    };
    if call.caller.is_none_or(|asking| asking.hash == owner.hash) {
        cookies::withdraw_with_answer(call.app, call.request, owner.realm());
    }
    match sessions::end(call.app, owner).await? {
        true => Ok(json!({ "result": "Successfully logged out" })),
        false => expired(),
    }
}

/// Whether `asking` may end the sessions of `subject`, as an administrator or as the help desk.
fn may_end(call: &Call<'_>, asking: &Caller, subject: &DocumentKey) -> bool {
    asking.may(Endpoint::Users, Right::Support, &subject.realm) && asking.may_lock(call.app.views(), subject)
}

async fn logout_by_handle(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    let asking = call.signed_in()?;
    let missing = || Error::bad_request("sessionHandles must be an array of session handles");
    let named = content.get("sessionHandles").and_then(Value::as_array).ok_or_else(missing)?;
    let handles: Vec<&str> = named.iter().map(Value::as_str).collect::<Option<_>>().ok_or_else(missing)?;
    if handles.len() > MAX_HANDLES {
        return Err(Error::bad_request(format!("At most {MAX_HANDLES} sessionHandles at once")));
    }
    // Callers without administrative privileges learn nothing about existing sessions.
    if !call.may(Endpoint::Users, Right::Support) {
        return Err(Error::insufficient_privileges());
    }
    let ending = handles.into_iter().map(|handle| async move {
        let place = by_handle(handle).filter(|hash| {
            let session = call.app.views().session(hash);
            session.is_some_and(|session| may_end(call, asking, &session.data.subject))
        });
        let ended = match place {
            Some(hash) => sessions::end_by_key(call.app, hash).await?,
            None => false,
        };
        Ok::<_, Error>((handle.to_owned(), Value::Bool(ended)))
    });
    let ended = try_join_all(ending).await?;
    Ok(json!({ "result": ended.into_iter().collect::<Object>() }))
}

/// Ends all sessions of a user in the addressed realm, including client-based ones, regardless of
/// `statelessLogoutByUser` (G3).
async fn logout_by_user(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    let asking = call.signed_in()?;
    let named = content.get("username").and_then(Value::as_str).filter(|name| !name.is_empty());
    let name = named.ok_or_else(|| Error::bad_request("username must be a string"))?;
    let subject = call.addressed_user(name);
    let oneself = asking.session.data.subject == subject;
    if !oneself && !may_end(call, asking, &subject) {
        return Err(Error::insufficient_privileges());
    }

    // A logout is stored, so the help desk could otherwise fill the memory with invented names.
    if !asking.administers(call.realm) && call.app.views().entry(&subject).is_none() {
        return Err(Error::not_found());
    }

    sessions::end_all(call.app, &subject).await?;
    Ok(json!({ "result": true }))
}

/// Returns the session whose properties are read or changed, if the caller may do so.
pub(super) async fn whose_properties(call: &Call<'_>, content: &Object) -> Result<Caller, Error> {
    let owner = Target::read(call, content).await?.owner.ok_or_else(Error::unauthenticated)?;
    owner_or(call, &owner, Endpoint::SessionProperties)?;
    Ok(owner)
}

async fn update_properties(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    let owner = whose_properties(call, content).await?;
    let changes = changes(content)?;
    if changes.is_empty() {
        return Err(Error::bad_request("No session properties in the request"));
    }
    let settings = SessionSettings::of(call.app, owner.realm());
    may_set(&settings, changes.keys().map(|name| &**name))?;
    let session = change(call, &owner, changes).await?;
    Ok(shown_properties(&settings, &session))
}
