//! Stored device authorization requests (RFC 8628): their parameters and the decision of the user. Backchannel requests
//! are stored in the same way.

use super::requirements::Requirements;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::app::{AppState, Payer, Purpose};
use quorate_raft::{
    Challenge, Command, Outcome, Rejection, TokenHash,
    grant_sets::{
        Authorization,
        devices::{Device, DeviceRequest, DeviceStep, StoredDevice},
    },
};
use quorate_tokens::error::{Result, unexpected};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Parameters of a device's request that matter when a person allows it. Stored as JSON.
#[derive(Debug, Serialize, Deserialize)]
pub struct DeviceParameters {
    /// Requested scope.
    pub scope: Vec<Arc<str>>,
    /// Requirements for the login.
    #[serde(default)]
    pub requirements: Requirements,
    /// Resource indicators.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub resources: Vec<Arc<str>>,
    /// OpenID Connect `nonce`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nonce: Option<String>,
    /// PKCE challenge in its stored form.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) challenge: Option<String>,
    /// Issuer, in the form in which the device names the realm.
    pub issuer: Arc<str>,
}

impl DeviceParameters {
    /// Reads the stored form. `None` means that the request's requirements are unknown, so it cannot be allowed.
    pub fn of(request: &DeviceRequest) -> Option<Self> {
        let parameters: Self = serde_json::from_str(&request.details).ok()?;
        (parameters.challenge.is_some() == parameters.challenge().is_some()).then_some(parameters)
    }

    /// Returns the PKCE challenge.
    pub fn challenge(&self) -> Option<Challenge> {
        let bytes = URL_SAFE_NO_PAD.decode(self.challenge.as_ref()?).ok()?;
        Some(Challenge(bytes.try_into().ok()?))
    }
}

/// Allows a request, or denies it (`None`). Returns false if it was decided before, or has expired.
///
/// # Errors
/// Without a decision.
pub async fn decide(
    app: &AppState,
    hash: TokenHash,
    stored: &StoredDevice,
    authorization: Option<Authorization>,
) -> Result<bool> {
    let payer = Payer::client(&stored.request.realm, stored.request.client.as_str());
    let step = DeviceStep::Decide(authorization.map(Arc::new));
    match app
        .propose(Command::Device(Device { hint: hint(&stored.user_code), hash, step }), &payer, Purpose::Change)
        .await?
    {
        Outcome::Done => Ok(true),
        Outcome::Rejected(Rejection::Replayed | Rejection::Expired | Rejection::UnknownCode) => Ok(false),
        Outcome::Rejected(rejection) => Err(rejection.into()),
        Outcome::Issued { .. } | Outcome::Written(_) => Err(unexpected()),
    }
}

/// Returns the shard of a request: it follows from the user code, so that no two shards have the same one.
pub fn hint(user_code: &TokenHash) -> u8 {
    user_code.0.first().copied().unwrap_or_default()
}
