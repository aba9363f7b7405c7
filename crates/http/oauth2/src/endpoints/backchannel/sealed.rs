//! Values that the log keeps, encrypted, for as long as their backchannel request lives.

use super::stored::BackchannelRequest;
use quorate_app::{
    app::{AppState, Payer, Purpose},
    state::consensus::Unavailable,
};
use quorate_crypto::{
    keys::aead,
    secrets::{self, HandleKind},
};
use quorate_raft::{Command, Outcome, Rejection, TokenHash, journeys::Suspend};
use quorate_tokens::error::Result;
use serde::{Serialize, de::DeserializeOwned};

/// Label of the key that encrypts the values.
const LABEL: &str = "backchannel journeys";

/// Name of a value.
#[derive(Clone, Copy)]
pub enum Slot {
    /// State of the journey when it began its `n`th wait.
    Checkpoint(usize),
    /// Proofs of the session in which the user has answered the push nodes.
    Approval,
}

fn key(request: &BackchannelRequest, slot: Slot) -> TokenHash {
    let name = match slot {
        Slot::Checkpoint(n) => format!("checkpoint {n} {}", request.name()),
        Slot::Approval => format!("approval {}", request.name()),
    };
    secrets::hash(HandleKind::Backchannel, &name)
}

/// Returns a stored value.
pub fn load<T: DeserializeOwned>(app: &AppState, request: &BackchannelRequest, slot: Slot) -> Option<T> {
    let stored = app.views().suspended_journey(&key(request, slot))?;
    let plain = aead::decrypt(&app.ring().ok()?, LABEL, std::str::from_utf8(&stored.state).ok()?)?;
    serde_json::from_slice(&plain).ok()
}

/// Stores a value, unless its slot has one. Returns the reason if the log or the client's quota has rejected it.
///
/// # Errors
/// Without a decision.
pub async fn store(
    app: &AppState,
    request: &BackchannelRequest,
    slot: Slot,
    value: &impl Serialize,
) -> Result<Option<Rejection>> {
    let state = aead::encrypt(&app.ring()?, LABEL, &serde_json::to_vec(value).unwrap_or_default())?;
    let life = request.record.request.ttl;
    let suspend = Suspend { hash: key(request, slot), state: state.into_bytes().into(), life };

    // A client can cause any number of checkpoints, but no approval.
    let payer = match slot {
        Slot::Checkpoint(_) => Payer::client(request.realm(), request.client_id()),
        Slot::Approval => Payer::Server,
    };
    match app.propose(Command::Suspend(suspend), &payer, Purpose::Upkeep).await {
        Ok(Outcome::Rejected(rejection)) => Ok(Some(rejection)),
        Ok(Outcome::Done | Outcome::Issued { .. } | Outcome::Written(_)) => Ok(None),
        Err(Unavailable::Memory(_)) => Ok(Some(Rejection::Full)),
        Err(unavailable) => Err(unavailable.into()),
    }
}
