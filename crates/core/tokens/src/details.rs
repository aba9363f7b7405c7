//! Data about an authorization that later ID tokens need. It is stored as JSON with the code and with refresh tokens,
//! so that each node can issue the tokens, and without the session.

use crate::{
    basis::Basis,
    claims::Requested,
    error::{Code, Error, Result},
    exchanged::Exchanged,
    origin,
    session_reference::SessionReference,
    settings::{client::Client, provider::Provider},
    stored_json,
};
use quorate_app::{
    app::AppState,
    identity::{caller::Caller, methods::Methods, mfa, proof::Proofs, sessions::properties::AUTH_TYPE},
    state::authentication::MfaPolicy,
};
use quorate_crypto::thumbprint::Thumbprint;
use quorate_raft::{RealmPath, grant_sets::Authorization};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{ops::Deref, sync::Arc};

/// Largest size, bytes.
const MAX_BYTES: usize = 8 << 10;

/// Details of an authorization. All members are optional: authorizations of other releases may lack them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Details {
    /// The owner's session.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub session: Option<SessionReference>,
    /// Session whose end ends the tokens, if the realm or the token profile says so.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ends_with: Option<SessionReference>,
    /// Authentication methods: the claim `amr`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub amr: Vec<Box<str>>,
    /// Hash of the parameter `state`: the claim `s_hash`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub s_hash: Option<String>,
    /// Properties that the tokens have from those that were exchanged for them, and further audiences.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exchanged: Option<Box<Exchanged>>,
    /// Exact actions that the client may take (RFC 9396).
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub authorized: Vec<Value>,
    /// Key that the client has to prove to get tokens for the code (RFC 9449 §10).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dpop_jkt: Option<Thumbprint>,
    /// User claims requested for ID tokens.
    #[serde(skip_serializing_if = "Requested::is_empty")]
    pub id_token: Requested,
    /// User claims requested for userinfo responses.
    #[serde(skip_serializing_if = "Requested::is_empty")]
    pub userinfo: Requested,
    /// Basis on which the scope was granted.
    #[serde(skip_serializing_if = "Basis::is_default")]
    pub basis: Basis,
}

impl Details {
    /// Creates the details of an authorization for `scope` by `owner`, who is signed in.
    pub fn by(app: &AppState, provider: &Provider, client: &Client, owner: &Caller, scope: &[Arc<str>]) -> Self {
        let has = |name: &str| scope.iter().any(|scope| **scope == *name);
        let session = Some(SessionReference::of(owner));
        let property = |name: &str| owner.session.data.properties.get(name).map_or("", |value| &**value);
        let used = property(AUTH_TYPE).split('|').chain([journey(owner)]).filter(|name| !name.is_empty());
        let methods = Proofs::of_session(&owner.session).methods();
        let amr = reported_methods(app, owner.realm(), provider, methods, &used.collect::<Vec<_>>());
        let ends_with_session = provider.tokens_end_with_session || client.keycloak.is_some();

        Self {
            session: session.filter(|_| has("openid")),
            ends_with: session.filter(|_| ends_with_session && !has("offline_access")),
            amr: if has("openid") { amr } else { Vec::new() },
            ..Self::default()
        }
    }

    /// Whether something has ended that the tokens of this authorization depend on: a session, or a token that was
    /// exchanged.
    pub fn has_ended(&self, app: &AppState, realm: &RealmPath) -> bool {
        let origins = self.exchanged.as_ref().map_or(&[][..], |exchanged| &exchanged.origins);
        self.ends_with.is_some_and(|session| !session.is_live(app)) || !origin::are_live(origins, app, realm)
    }

    /// Returns the text to store; `None` if there are no details.
    ///
    /// # Errors
    /// `invalid_request` if the request asks for more than is stored, or for what could not be read back.
    pub fn to_text(&self) -> Result<Option<Arc<str>>> {
        if *self == Self::default() {
            return Ok(None);
        }
        let text = stored_json::write(self).filter(|text| text.len() <= MAX_BYTES);
        let text = text.ok_or_else(|| Error::invalid_request("Invalid parameter: claims"))?;
        Ok(Some(text.into()))
    }
}

/// An authorization with its details, which are parsed once for a request.
#[derive(Clone)]
pub struct ParsedAuthorization {
    stored: Arc<Authorization>,
    details: Arc<Details>,
}

impl ParsedAuthorization {
    /// Gives an authorization its details.
    ///
    /// # Errors
    /// As [`Details::to_text`].
    pub fn new(authorization: Authorization, details: Details) -> Result<Self> {
        let stored = Arc::new(Authorization { details: details.to_text()?, ..authorization });
        Ok(Self { stored, details: Arc::new(details) })
    }

    /// Reads the details of a stored authorization.
    ///
    /// # Errors
    /// `invalid_grant` if they cannot be read. The restrictions of the grant are then unknown.
    pub fn parse(stored: Arc<Authorization>) -> Result<Self> {
        let details = stored.details.as_deref().map_or_else(|| Ok(Details::default()), serde_json::from_str);
        let details = details.map_err(|_| {
            Error::new(Code::InvalidGrant, "The stored grant cannot be read. Request a new authorization.")
        })?;
        Ok(Self { stored, details: Arc::new(details) })
    }

    /// Returns the form that the log stores.
    pub const fn stored(&self) -> &Arc<Authorization> {
        &self.stored
    }

    /// Returns the details.
    pub fn details(&self) -> &Details {
        &self.details
    }
}

impl Deref for ParsedAuthorization {
    type Target = Authorization;

    fn deref(&self) -> &Authorization {
        &self.stored
    }
}

/// Returns the claim `amr` of an ID token: the login's `methods`, or what the provider's `amrMappings` give for the
/// journey, nodes and modules in `used`.
pub fn reported_methods(
    app: &AppState,
    realm: &RealmPath,
    provider: &Provider,
    methods: Methods,
    used: &[&str],
) -> Vec<Box<str>> {
    let has_mfa = methods.contains(Methods::MFA) || mfa::policy(app.views(), realm) != MfaPolicy::Off;
    match provider.openid.methods.is_empty() && has_mfa {
        true => methods.names().map(Into::into).collect(),
        false => provider.openid.methods_of(used),
    }
}

/// Returns the name of the journey with which a session was started.
pub fn journey(owner: &Caller) -> &str {
    owner.session.data.properties.get("Service").map_or("", |journey| &**journey)
}
