//! Authorization behind an ID token. An ID token tells a client who signed in; when it comes back to be exchanged, the
//! server must also know what was authorized, and whether that has ended. A claim that only this cluster can read says
//! so.

use quorate_app::app::AppState;
use quorate_crypto::{
    keys::{KeyError, Ring, aead},
    secrets::{grant_generation, grant_text, parse_grant},
};
use quorate_raft::{
    ClientId, DurationMs, GrantId, LogPosition, OwnerId, RealmPath, Timestamp, grant_sets::Authorization,
};
use quorate_tokens::{
    details::Details,
    login_claim::LoginClaim,
    origin::{Origin, Revocable},
    session_reference::SessionReference,
    settings::{client::Client, provider::Provider},
};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Name of the claim.
pub const CLAIM: &str = "authGrant";

/// Label of the key that hides it.
const LABEL: &str = "authorizations behind ID tokens";

/// Time for which the end of a grant is remembered whatever the settings are, seconds.
const MIN_MEMORY: u64 = 3600;

/// Authorization behind an ID token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct IdTokenGrant {
    grant: String,
    /// The user.
    pub owner: OwnerId,
    /// Generation of the user's document.
    #[serde(rename = "owner_fence")]
    pub owner_generation: LogPosition,
    /// Authorized scope.
    pub scope: Vec<Arc<str>>,
    /// Authentication level of the user's session.
    pub auth_level: i32,
    /// Session whose end ends what was authorized.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub session: Option<SessionReference>,
    /// Tokens that it came from.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub origins: Vec<Origin>,
    /// Record of the user's login.
    #[serde(default)]
    pub login: LoginClaim,
}

impl IdTokenGrant {
    /// Returns the authorization's grant.
    pub fn grant(&self) -> Option<GrantId> {
        parse_grant(&self.grant)
    }

    /// Returns the tokens that an ID token of `client` came from, and that token itself.
    pub fn chain(&self, client: ClientId) -> Option<Vec<Origin>> {
        let grant = self.grant()?;
        let own = Origin {
            token: Revocable::Id(grant),
            client: Some((client, grant_generation(&grant))),
            owner: Some((self.owner.clone(), self.owner_generation)),
            session: self.session,
            is_of_actor: false,
            api: None,
        };
        Some(self.origins.iter().cloned().chain([own]).collect())
    }

    /// Reads the output of [`seal`].
    pub fn open(ring: &Ring, text: &str) -> Option<Self> {
        serde_json::from_slice(&aead::decrypt(ring, LABEL, text)?).ok()
    }
}

/// Returns for how many seconds the end of a client's grant is remembered.
fn memory(app: &AppState, realm: &RealmPath, client: &str) -> u64 {
    let profile = Client::find(app, realm, client);
    let lifetime = profile.map(|(client, _)| Provider::of(app, realm).settings(&client).id_token_secs);
    lifetime.unwrap_or_default().max(MIN_MEMORY)
}

/// Returns for how long a client's grant must stay revoked: as long as one of its ID tokens could be exchanged.
pub fn retention(app: &AppState, realm: &RealmPath, client: &str) -> DurationMs {
    DurationMs::from_secs(memory(app, realm, client))
}

/// Returns until when the end of a client's grant is remembered, which is at least `until`: as long as an ID token of it
/// could be exchanged.
pub fn retained_until(app: &AppState, realm: &RealmPath, client: &str, until: Timestamp) -> Timestamp {
    until.max(app.views().now() + retention(app, realm, client))
}

/// Returns until when an ID token that a client presents now counts, and with it all that comes of it. The end of its
/// grant would be remembered that long, also after the lifetime of ID tokens was lowered (G3). All times are seconds
/// since the epoch.
pub fn valid_until(app: &AppState, realm: &RealmPath, client: &str, (iat, exp): (u64, u64)) -> u64 {
    exp.min(iat.saturating_add(memory(app, realm, client))).min(app.views().now().unix_secs() + MIN_MEMORY)
}

/// Returns the value of the claim.
///
/// # Errors
/// [`KeyError`] if the key ring has no symmetric key.
pub fn seal(ring: &Ring, authorization: &Authorization, details: &Details) -> Result<String, KeyError> {
    let behind = IdTokenGrant {
        grant: grant_text(&authorization.grant),
        owner: authorization.owner.clone(),
        owner_generation: authorization.owner_generation,
        scope: authorization.scope.clone(),
        auth_level: authorization.auth_level,
        session: details.ends_with,
        origins: details.exchanged.as_ref().map(|exchanged| exchanged.origins.clone()).unwrap_or_default(),
        login: LoginClaim::of(details.basis.login(authorization)),
    };
    aead::encrypt(ring, LABEL, &serde_json::to_vec(&behind).unwrap_or_default())
}
