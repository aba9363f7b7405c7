//! The generation of a user's consent to a client (G14). Withdrawing an application stores a new random tag with the user,
//! and a grant is valid only while its id starts with the current tag. So a withdrawal also ends what no list can find,
//! such as JWTs and approved device codes.

use crate::{
    principal::user_key,
    views::{Entry, Views},
};
use quorate_base::{host, text::hex};
use quorate_crypto::secrets;
use quorate_raft::{Document, GrantId, LogPosition, RealmPath, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// Field of a user's document with the tags, by a digest of the client's id.
const WITHDRAWN: &str = crate::members::WITHDRAWN_CONSENTS.name;
/// Most tags of one user.
const MAX_CLIENTS: usize = 500;

/// Field of a user's document with what recent withdrawals have [`Released`], by a digest of the client's id.
const RELEASED: &str = "_releasedTokens";

/// Tokens and codes that a withdrawal has ended. They are still stored, but no longer count for the user (ADR 64).
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Released {
    /// Their size.
    pub bytes: u64,
    /// Time by which all of them are gone.
    pub until: Timestamp,
}

fn name(client: &str) -> String {
    hex::encode(&secrets::sha256(client.as_bytes())[..12])
}

/// Returns the current tag of a user's consent to a client; `None` if it was never withdrawn.
pub fn tag(user: &Entry, client: &str) -> Option<[u8; 4]> {
    let stored = user.json().get(WITHDRAWN)?.get(name(client))?.as_u64()?;
    u32::try_from(stored).ok().map(u32::to_be_bytes)
}

/// Creates the id of a grant to a client, which comes with its generation. `user` is the resource owner, if it is one.
pub fn new_grant(
    views: &Views,
    realm: &RealmPath,
    (client, generation): (&str, LogPosition),
    user: Option<&str>,
) -> GrantId {
    let mut grant = secrets::new_grant_id(generation);
    if let Some(tag) = user.and_then(|name| tag(&*views.entry(&user_key(views, realm, name))?, client)) {
        grant.0[..tag.len()].copy_from_slice(&tag);
    }
    grant
}

/// Whether the user has withdrawn the client since this grant.
pub fn is_withdrawn(user: &Entry, client: &str, grant: &GrantId) -> bool {
    tag(user, client).is_some_and(|tag| !grant.0.starts_with(&tag))
}

/// Whether a user may have withdrawn any client. The document is not parsed.
pub fn has_withdrawn_any(user: &Document) -> bool {
    str::from_utf8(&user.body).is_ok_and(|body| body.contains(WITHDRAWN))
}

/// Ends all grants of a user to a client. Returns whether the write must start a new generation of the user, which
/// happens instead once there are too many tags.
#[must_use]
pub fn withdraw(user: &mut Map<String, Value>, client: &str) -> bool {
    match user.entry(WITHDRAWN).or_insert_with(|| json!({})) {
        Value::Object(tags) if tags.len() < MAX_CLIENTS => {
            tags.insert(name(client), u32::from_be_bytes(host::random()).into());
            false
        }
        _ => user.remove(WITHDRAWN).is_some(),
    }
}

/// Records what the withdrawal of a client has released, and forgets what has expired.
pub fn release(user: &mut Map<String, Value>, client: &str, mut released: Released, now: Timestamp) {
    let stored = user.remove(RELEASED).and_then(|stored| serde_json::from_value(stored).ok());
    let mut all: BTreeMap<String, Released> = stored.unwrap_or_default();
    all.retain(|_, it| it.until > now);

    if let Some(former) = all.remove(&name(client)) {
        released.until = released.until.max(former.until);
    }
    if released.bytes > 0 && all.len() < MAX_CLIENTS {
        all.insert(name(client), released);
    }

    if !all.is_empty() {
        user.insert(RELEASED.to_owned(), json!(all));
    }
}

/// Returns the size of the stored tokens and codes that the user has ended by withdrawing a client.
pub fn released_bytes(user: &Entry, client: &str, now: Timestamp) -> u64 {
    let released = Released::deserialize(&user.json()[RELEASED][name(client)]).ok();
    released.filter(|it| it.until > now).map_or(0, |it| it.bytes)
}
