//! `sessions`: validate, read, refresh and end sessions.
//!
//! | version       | action                                            | allowed for                        | resets idle time               |
//! |---------------|---------------------------------------------------|------------------------------------|--------------------------------|
//! | all           | `validate`                                        | anyone                             | yes, unless `refresh=false`    |
//! | all           | `logout`                                          | bearer of the token                |                                |
//! | 2.1 and later | `getSessionInfo`                                  | bearer of the token                | no                             |
//! | 3.1 and later | `getSessionInfoAndResetIdleTime`                  | bearer of the token                | yes                            |
//! | 2.1 and later | `refresh`                                         | owner, administrator               | yes                            |
//! | 2.1 and later | `getSessionProperties`, `updateSessionProperties` | owner, administrator, by privilege | no                             |
//! | 2.1 and later | `logoutByHandle`                                  | administrator, help desk           |                                |
//! | 5.1           | `logoutByUser`                                    | administrator, help desk, the user |                                |
//! | 1.2           | `isActive`, `getIdle`, … (see `legacy`)           | bearer of the token                | `isActive` with `refresh=true` |
//! | 2.1 and later | query (see `query`)                               | administrator of the realm         | no                             |
//!
//! A caller who sends a token only in the body counts as its owner, because the same token could have been sent as the
//! cookie.

mod actions;
mod legacy;
mod query;

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::{Payer, Purpose},
    identity::{
        caller::{Caller, SessionStorage},
        sessions::{
            self,
            properties::{self, MAX_NAME_BYTES, is_protected},
            settings::{SessionSettings, touch_after},
        },
    },
    state::privileges::{Endpoint, Right},
};
use quorate_crest::{
    Action, Call, Description, Error, Item, Listing, Match, Object, Operation, Query, Resource, Returned, Shape, Verb,
    Version,
};
use quorate_raft::{
    Command, DocumentKey, Outcome, Rejection, Session, Timestamp, TokenHash,
    sessions::{TouchSession, UpdateSession},
};
use serde_json::{Value, json};
use std::{collections::BTreeMap, sync::Arc};

/// The resource `sessions`.
pub struct Sessions;

/// Maximum length of a property's value, in bytes.
const MAX_VALUE_BYTES: usize = 4096;

/// Prefix of every handle. The hash of the session's token follows: it identifies the session but cannot be used as a
/// token.
const HANDLE: &str = "shandle:";

/// Returns the handle of a session.
fn handle(TokenHash(hash): &TokenHash) -> String {
    format!("{HANDLE}{}", URL_SAFE_NO_PAD.encode(hash))
}

/// Returns the hash of the session's token from a handle.
fn by_handle(handle: &str) -> Option<TokenHash> {
    let bytes = URL_SAFE_NO_PAD.decode(handle.strip_prefix(HANDLE)?).ok()?;
    bytes.try_into().ok().map(TokenHash)
}

/// Session that an action refers to.
struct Target {
    /// The live session, if there is one.
    owner: Option<Caller>,
    /// The session, even if it lacks the second factor that the realm requires. It can only be described and ended.
    incomplete: Option<Caller>,
    /// Whether the request named a token at all.
    named: bool,
}

impl Target {
    /// Looks up the session of a token.
    async fn of(call: &Call<'_>, token: Option<&str>) -> Self {
        if let Some((state, token)) = call.consistent.zip(token) {
            state.load_session(token).await;
        }
        let owner = token.and_then(|token| call.consistent?.lookup_session(token));
        let incomplete = owner.clone().or_else(|| call.consistent?.lookup_incomplete_session(token?));
        Self { owner, incomplete, named: token.is_some() }
    }

    /// Uses `tokenId` in the body, else the token that the request carries.
    async fn read(call: &Call<'_>, content: &Object) -> Result<Self, Error> {
        match content.get("tokenId") {
            None | Some(Value::Null) => {
                Ok(Self::of(call, call.state()?.presented_token(call.request).as_deref()).await)
            }
            Some(Value::String(token)) => Ok(Self::of(call, Some(token)).await),
            Some(_) => Err(Error::bad_request("tokenId must be a string")),
        }
    }
}

/// Whether `asking` may act on sessions of `subject` by a privilege in its realm. Subjects with more privileges than
/// `asking` are excluded.
fn may_act(call: &Call<'_>, asking: &Caller, endpoint: Endpoint, subject: &DocumentKey) -> bool {
    asking.may(endpoint, Right::Modify, &subject.realm) && asking.outranks(call.app.views(), subject)
}

/// Allows the owner of a session, and callers who may act on it by a privilege for `endpoint`.
fn owner_or(call: &Call<'_>, owner: &Caller, endpoint: Endpoint) -> Result<(), Error> {
    match call.caller {
        None => Ok(()), // a caller with only this token counts as its owner
        Some(asking) if asking.hash == owner.hash => Ok(()),
        Some(asking) if may_act(call, asking, endpoint, &owner.session.data.subject) => Ok(()),
        Some(_) => Err(Error::insufficient_privileges()),
    }
}

/// Formats a time with milliseconds, for listings.
fn instant_with_milliseconds(stamp: Timestamp) -> String {
    let seconds = sessions::instant(stamp);
    format!("{}.{:03}Z", seconds.trim_end_matches('Z'), stamp.unix_millis() % 1000)
}

/// Returns when the session expires if it is not used. Client-based sessions have no idle timeout.
fn idle_end(session: &Session, kept: SessionStorage) -> Timestamp {
    let end = session.created + session.data.max_life;
    match kept {
        SessionStorage::ByCluster => end.min(session.used + session.data.max_idle),
        SessionStorage::ByClient => end,
    }
}

fn life_end(session: &Session) -> Timestamp {
    session.created + session.data.max_life
}

/// Returns the session in AM's format.
fn info(call: &Call<'_>, owner: &Caller, session: &Session) -> Value {
    let settings = SessionSettings::of(call.app, owner.realm());
    let shown: BTreeMap<&str, String> = settings
        .shown
        .iter()
        .filter_map(|name| Some((name.as_str(), properties::get(session, name)?.into_owned())))
        .collect();
    json!({
        "username": owner.present_name(call.app.views()),
        "universalId": session.data.universal_id,
        "realm": session.data.realm.as_str(),
        "latestAccessTime": sessions::instant(session.used),
        "maxIdleExpirationTime": sessions::instant(idle_end(session, owner.kept)),
        "maxSessionExpirationTime": sessions::instant(life_end(session)),
        "properties": shown,
    })
}

/// Returns the current state of the session, which the action may have changed; `None` if it has ended.
fn current(call: &Call<'_>, owner: &Caller) -> Option<Arc<Session>> {
    match owner.kept {
        SessionStorage::ByCluster => call.app.views().session(&owner.hash),
        SessionStorage::ByClient => Some(owner.session.clone()),
    }
}

/// Records the use of a session in the log, unless that was done recently. Returns whether the session is live.
async fn reset_idle(call: &Call<'_>, owner: &Caller) -> Result<bool, Error> {
    let noted = owner.session.used + touch_after(call.app, owner.realm());
    if owner.kept == SessionStorage::ByClient || sessions::now(call.app) < noted {
        return Ok(true);
    }
    match call.app.propose(Command::TouchSession(TouchSession(owner.hash)), &Payer::Server, Purpose::Upkeep).await? {
        Outcome::Rejected(Rejection::UnknownSession) => Ok(false),
        Outcome::Rejected(_) => Err(Error::plain(500)),
        Outcome::Done | Outcome::Issued { .. } | Outcome::Written(_) => Ok(true),
    }
}

/// Returns the properties that the realm shows; unset ones are empty strings.
fn shown_properties(settings: &SessionSettings, session: &Session) -> Value {
    let value = |name: &String| properties::get(session, name).map_or_else(String::new, |value| value.into_owned());
    Value::Object(settings.shown.iter().map(|name| (name.clone(), value(name).into())).collect())
}

/// Fails with 403 for properties that clients cannot set in this realm, and for those that only the server sets.
fn may_set<'n>(settings: &SessionSettings, names: impl IntoIterator<Item = &'n str>) -> Result<(), Error> {
    let mut names = names.into_iter();
    let settable = |name: &str| settings.shown.contains(name) && !is_protected(name) && name.len() <= MAX_NAME_BYTES;
    if names.all(settable) { Ok(()) } else { Err(Error::plain(403)) }
}

/// Reads the new property values; all must be strings.
fn changes(content: &Object) -> Result<BTreeMap<Arc<str>, Option<Arc<str>>>, Error> {
    let named = content.iter().filter(|(name, _)| *name != "tokenId");
    let text = |(name, value): (&String, &Value)| match value {
        Value::String(text) if text.len() <= MAX_VALUE_BYTES => {
            Ok((Arc::from(name.as_str()), Some(Arc::from(text.as_str()))))
        }
        _ => Err(Error::bad_request(format!(
            "The value of '{name}' must be a string of at most {MAX_VALUE_BYTES} bytes"
        ))),
    };
    named.map(text).collect()
}

/// Changes properties through the log. Concurrent changes of different properties all succeed.
async fn change(
    call: &Call<'_>,
    owner: &Caller,
    changes: BTreeMap<Arc<str>, Option<Arc<str>>>,
) -> Result<Arc<Session>, Error> {
    if owner.kept == SessionStorage::ByClient {
        return Err(Error::new(501, "Properties of client-based sessions cannot be changed"));
    }
    let payer = Payer::of_sessions(call.app.views(), &owner.session.data.subject);
    match call
        .app
        .propose(Command::UpdateSession(UpdateSession { hash: owner.hash, changes }), &payer, Purpose::Change)
        .await?
    {
        Outcome::Rejected(Rejection::UnknownSession) => Err(Error::unauthenticated()),
        Outcome::Rejected(Rejection::Full) => Err(Error::bad_request("The session has too many properties")),
        Outcome::Rejected(_) => Err(Error::plain(500)),
        Outcome::Done | Outcome::Issued { .. } | Outcome::Written(_) => {
            current(call, owner).ok_or_else(Error::unauthenticated)
        }
    }
}

impl Resource for Sessions {
    fn accepts_access_tokens(&self) -> bool {
        false
    }

    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn versions(&self) -> &[Version] {
        &[Version(1, 2), Version(2, 1), Version(3, 1), Version(4, 0), Version(5, 1)]
    }

    fn actions(&self) -> &'static [Action] {
        const {
            &[
                Action::new("validate", Right::Read, "Whether a session lives"),
                Action::without_right("getSessionInfo", "What a session is"),
                Action::without_right("getSessionInfoAndResetIdleTime", "What a session is, which begins to idle anew"),
                Action::without_right("refresh", "Lets a session begin to idle anew"),
                Action::without_right("logout", "Ends a session"),
                Action::without_right("logoutByHandle", "Ends the sessions with `sessionHandles`"),
                Action::without_right("logoutByUser", "Ends all sessions of `username`"),
                Action::without_right("getSessionProperties", "The properties of a session"),
                Action::without_right("updateSessionProperties", "Changes properties of a session"),
                Action::without_right("isActive", "Version 1: whether a session lives"),
                Action::without_right("getIdle", "Version 1: its idle time"),
                Action::without_right("getMaxIdle", "Version 1: its maximum idle time"),
                Action::without_right("getMaxSessionTime", "Version 1: its maximum lifetime"),
                Action::without_right("getMaxTime", "Version 1: its remaining time"),
                Action::without_right("getTimeLeft", "Version 1: its remaining time"),
                Action::without_right("getPropertyNames", "Version 1: the names of its properties"),
                Action::without_right("getProperty", "Version 1: reads properties"),
                Action::without_right("setProperty", "Version 1: sets properties"),
                Action::without_right("deleteProperty", "Version 1: removes properties"),
            ]
        }
    }

    fn describe(&self) -> Description {
        Description::of(self.shape())
            .titled("Sessions", "Whoever holds a token may use it")
            .can([Operation::Query])
            .queryable(["username", "realm"])
    }

    /// The token itself grants the right to use it. Each action and the query check further rights.
    fn permit(&self, call: &Call<'_>, _: Option<&str>, verb: &Verb) -> Result<(), Error> {
        match verb {
            Verb::Action(..) => Ok(()),
            Verb::Query(_) => call.signed_in().map(drop),
            _ => Err(Error::unsupported()),
        }
    }

    async fn read(&self, _: &Call<'_>, _: &str) -> Result<Item, Error> {
        Err(Error::unsupported())
    }

    async fn update(&self, _: &Call<'_>, _: &str, _: &Object, _: &Match) -> Result<Item, Error> {
        Err(Error::unsupported())
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        match call.version.0 {
            1 => legacy::list(call, query).await,
            _ => query::list(call, query).await,
        }
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        match call.version.0 {
            1 => legacy::act(call, id, name, content).await,
            _ if id.is_some() => Err(Error::no_action(name)),
            _ => actions::act(call, name, content).await,
        }
        .map(Returned::from)
    }
}
