//! `authId`: the state of a journey between two steps, which the client stores (ADR 14).
//!
//! | rule                                                          | implemented in      |
//! |---------------------------------------------------------------|---------------------|
//! | a JWS, header exactly `{"typ":"JWT","alg":"HS256"}`           | [`jws::sign_hs256`] |
//! | `otk`: 130 random bits in base32, new for every step          | `one_time_key`      |
//! | `realm`, `authIndexType`, `authIndexValue`, `exp`, `iat`      | `Claims`            |
//! | `sessionId`: `*…*` and a nested, encrypted JWT with the state | [`direct`]          |
//! | `Failed to parse JWT, …`, `AuthId JWT Signature not valid`    | [`open`]            |
//! | each step can be submitted once                               | [`Opened::spend`]   |
//!
//! All keys are derived from the cluster's key ring, so any node can continue a journey. The signing key depends on the
//! realm, so a step of one realm is not valid in another. The state is encrypted with a separate key that is derived
//! from the `otk`. So each step has its own key, and the state of one step cannot be used in another.

use super::{failure::Failure, state::Journey};
use quorate_app::{
    app::{AppState, Payer, memory::anonymous::Pending},
    state::login_names,
};
use quorate_base::host;
use quorate_crypto::{
    jose::{jwe::direct, jws},
    keys::{self, KeyError},
    secrets::{HandleKind, hash},
};
use quorate_raft::{DurationMs, RealmPath, Timestamp, limits::SMALL_RECORD_BYTES};
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use zeroize::Zeroizing;

/// Prefix of AM's session references: site `01`, type `JWT_AUTH`, no server.
const REFERENCE: &str = "*AAJTSQACMDEABHR5cGUACEpXVF9BVVRIAAJTMQAA*";

/// Largest state of a journey, bytes. Nodes that exceed it fail.
pub const MAX_STATE_BYTES: usize = 24 << 10;

/// Longest accepted `authId`, bytes: the largest state, encoded twice in base64, plus the claims.
pub const MAX_AUTH_ID_BYTES: usize = 48 << 10;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Claims {
    otk: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    auth_index_type: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    auth_index_value: Option<String>,
    realm: String,
    session_id: String,
    exp: u64,
    iat: u64,
}

/// Error when the state of a journey cannot be sent to the client.
#[derive(Debug, thiserror::Error)]
pub enum AuthIdError {
    /// Nodes have stored more data than allowed.
    #[error("the state of the journey is larger than {MAX_STATE_BYTES} bytes")]
    TooLarge,
    /// No usable key.
    #[error(transparent)]
    Keys(#[from] KeyError),
}

/// Step that the client has returned. Its signature, realm and expiry are valid. [`spend`](Self::spend) checks whether
/// it was submitted before.
pub struct Opened {
    /// State of the journey.
    pub journey: Journey,
    pub(super) otk: String,
    expires: u64,
}

/// Returns 130 random bits as 26 characters.
fn one_time_key() -> String {
    const DIGITS: &[u8; 32] = b"0123456789abcdefghijklmnopqrstuv";
    host::random::<26>().iter().map(|byte| char::from(DIGITS[usize::from(byte & 31)])).collect()
}

fn mac_key(app: &AppState, realm: &RealmPath) -> Result<Zeroizing<[u8; 32]>, KeyError> {
    keys::derive(&app.ring()?, &format!("authId 1 {realm}"))
}

fn state_key(app: &AppState, realm: &RealmPath, otk: &str) -> Result<Zeroizing<[u8; 32]>, KeyError> {
    // A one-time key contains no spaces or slashes, so labels are unique.
    keys::derive(&app.ring()?, &format!("journey 1 {otk} {realm}"))
}

/// Creates the `authId` for the next step.
///
/// # Errors
/// [`AuthIdError`] if the state is too large or there is no key.
pub fn seal(app: &AppState, realm: &RealmPath, journey: &Journey) -> Result<String, AuthIdError> {
    seal_as(app, realm, journey, one_time_key())
}

/// As [`seal`], for a step that had this `otk` before. It still counts once.
pub(super) fn seal_as(
    app: &AppState,
    realm: &RealmPath,
    journey: &Journey,
    otk: String,
) -> Result<String, AuthIdError> {
    let mut state = serde_json::to_vec(journey).map_err(|_| KeyError::Crypto)?;
    if state.len() > MAX_STATE_BYTES {
        return Err(AuthIdError::TooLarge);
    }
    if journey.subject.is_none() && !login_names::attributes(app.views(), realm).is_empty() {
        state.resize(state.len() + padding(journey), b' ');
    }
    let encrypted = direct::encrypt(&*state_key(app, realm, &otk)?, &state)?;
    let (auth_index_type, auth_index_value) = journey.index.clone().unzip();
    let claims = Claims {
        otk,
        auth_index_type,
        auth_index_value,
        realm: realm.to_string(),
        session_id: format!("{REFERENCE}{encrypted}"),
        exp: journey.expires,
        iat: journey.started,
    };
    Ok(jws::sign_hs256(&*mac_key(app, realm)?, &claims)?)
}

/// Returns the number of spaces that give the state the same length whether or not a typed login name has an account.
fn padding(journey: &Journey) -> usize {
    /// Longest user name that is hidden completely, bytes.
    const NAME_BYTES: usize = 100;
    let Some(typed) = journey.typed_username() else { return 0 };
    let field = r#""login_name":["",""],"#.len();
    let login_name = journey.login_name.as_ref().map_or(0, |(typed, owner)| field + typed.len() + owner.len());
    let names: usize = [journey.username(), journey.attribution.user_id()].into_iter().flatten().map(str::len).sum();
    (field + 3 * NAME_BYTES + typed.len().min(2 * NAME_BYTES)).saturating_sub(login_name + names)
}

/// Verifies and decrypts `auth_id` at time `now`.
///
/// # Errors
/// 400 if the `authId` is invalid; the timeout error if it has expired.
pub fn open(app: &AppState, realm: &RealmPath, auth_id: &str, now: Timestamp) -> Result<Opened, Failure> {
    let unreadable = |what: &str| Failure::bad_request(format!("Failed to parse JWT, {what}"));
    let invalid = || Failure::bad_request("AuthId JWT Signature not valid");
    if auth_id.len() > MAX_AUTH_ID_BYTES {
        return Err(unreadable("it is too long"));
    }
    jws::check_syntax(auth_id).map_err(|error| unreadable(&error.to_string()))?;
    let key = mac_key(app, realm).map_err(unusable)?;
    let claims: Claims = jws::verify_hs256(&key, auth_id).ok_or_else(invalid)?;
    let state = claims.session_id.strip_prefix(REFERENCE).and_then(|encrypted| {
        let key = state_key(app, realm, &claims.otk).ok()?;
        serde_json::from_slice::<Journey>(&direct::decrypt(&key, encrypted)?).ok()
    });
    let journey = state.filter(|_| claims.realm == realm.as_str()).ok_or_else(invalid)?;
    let expires = claims.exp.min(journey.expires);
    if now.secs() >= expires {
        return Err(Failure::timed_out(journey.service.is_chain()));
    }
    Ok(Opened { journey, otk: claims.otk, expires })
}

fn unusable(error: KeyError) -> Failure {
    tracing::error!(%error, "journeys cannot be signed");
    Failure::new(500, quorate_crest::error::reason(500))
}

impl Opened {
    /// Marks the step as submitted. If several nodes receive it, only one of them continues the journey.
    ///
    /// # Errors
    /// The timeout error if the step was submitted before, or has expired in log time; 503 if no decision was made.
    pub async fn spend(self, app: &AppState, from: Option<IpAddr>) -> Result<Journey, Failure> {
        let until = Timestamp(self.expires.saturating_mul(1000));
        let life = DurationMs(until.0.saturating_sub(app.views().now().0));
        app.reserve_anonymous(Pending::JourneyStep, from, SMALL_RECORD_BYTES, life)?;
        // Steps have that budget alone, so the proofs and tickets of other callers at this address stop no login.
        match app.consume(hash(HandleKind::Step, &self.otk), until, &Payer::Server).await? {
            true => Ok(self.journey),
            false => Err(Failure::timed_out(self.journey.service.is_chain())),
        }
    }
}
