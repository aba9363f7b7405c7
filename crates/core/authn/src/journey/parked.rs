//! Journeys whose browser is somewhere else for a while, for instance at another provider. The browser keeps the journey in
//! a cookie until it is back: `authId` would be too long for one.
//!
//! The step stays the same one, so it counts once, however often the cookie is sent.

use super::{
    auth_id::{self, MAX_STATE_BYTES, Opened},
    state::Journey,
};
use miniz_oxide::{deflate::compress_to_vec, inflate::decompress_to_vec_with_limit};
use quorate_app::app::AppState;
use quorate_crypto::keys::aead;
use quorate_raft::RealmPath;
use serde::{Deserialize, Serialize};

/// Longest cookie value, bytes. Browsers keep 4096 bytes of a cookie (RFC 6265 §6.1).
pub const MAX_BYTES: usize = 3800;

/// Compression level: the usual compromise.
const LEVEL: u8 = 6;

const LABEL: &str = "parked journey 1";

/// A journey, and where it goes on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parked {
    /// Address of its login page.
    pub address: String,
    /// Its step.
    pub auth_id: String,
}

#[derive(Serialize, Deserialize)]
struct Contents<J> {
    otk: String,
    realm: RealmPath,
    address: String,
    journey: J,
}

/// Returns the step of `auth_id` for a cookie; `None` if it is over, or too large.
pub fn park(app: &AppState, realm: &RealmPath, auth_id: &str, address: &str) -> Option<String> {
    let opened = auth_id::open(app, realm, auth_id, app.views().now()).ok()?;
    let Opened { journey, otk, .. } = opened;
    let contents = Contents { otk, realm: realm.clone(), address: address.to_owned(), journey };
    let packed = compress_to_vec(&serde_json::to_vec(&contents).ok()?, LEVEL);
    aead::encrypt(&app.ring().ok()?, LABEL, &packed).ok().filter(|sealed| sealed.len() <= MAX_BYTES)
}

/// Returns the journey in a cookie; `None` if it is over, or the cookie is not ours.
pub fn fetch(app: &AppState, cookie: &str) -> Option<Parked> {
    let packed = aead::decrypt(&app.ring().ok()?, LABEL, cookie)?;
    let text = decompress_to_vec_with_limit(&packed, 2 * MAX_STATE_BYTES).ok()?;
    let Contents::<Journey> { otk, realm, address, journey } = serde_json::from_slice(&text).ok()?;
    let auth_id = auth_id::seal_as(app, &realm, &journey, otk).ok()?;
    auth_id::open(app, &realm, &auth_id, app.views().now()).ok()?;
    Some(Parked { address, auth_id })
}
