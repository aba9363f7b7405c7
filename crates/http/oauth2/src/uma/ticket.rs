//! Permission tickets (Grant §5.5). A ticket carries its content, encrypted for the cluster; only its use is written to
//! the log, which lets it count once (G4).

use super::party::RequestingParty;
use crate::request::Request;
use quorate_app::{app::Payer, state::records::uma::resource::Scopes};
use quorate_crypto::{
    keys::aead,
    secrets::{self, HandleKind},
};
use quorate_raft::{Challenge, DurationMs, LogPosition, Timestamp};
use quorate_tokens::{
    error::{Code, Error, Result},
    settings::uma::UmaSettings,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use uuid::Uuid;

/// Label of the key that encrypts tickets.
const LABEL: &str = "UMA tickets";

/// Additional time for a person to sign in and decide.
const PATIENCE: DurationMs = DurationMs::from_secs(600);

/// Scopes by the id of their resource.
pub type Permissions = BTreeMap<String, Scopes>;

/// Result of interactive claims gathering.
#[derive(Clone, Serialize, Deserialize)]
pub struct GatheredClaims {
    /// User who has signed in and agreed.
    pub party: RequestingParty,
    /// PKCE challenge of the client.
    pub challenge: Option<Challenge>,
    /// Whether the user has agreed to a persisted claims token.
    pub persists: bool,
    /// End of validity.
    pub until: Timestamp,
}

/// Content of a ticket.
#[derive(Clone, Serialize, Deserialize)]
pub struct Ticket {
    /// Random id.
    pub id: Uuid,
    /// Log position at which the issuing realm's service was created. No other realm has the same.
    service: LogPosition,
    expires: Timestamp,
    /// End of the longest-lived copy.
    last_use: Timestamp,
    /// Client that has used a predecessor.
    client: Option<String>,
    /// Permissions that the resource server has asked for.
    pub permissions: Permissions,
    /// Claims that were gathered for a predecessor.
    pub gathered: Option<GatheredClaims>,
}

impl Ticket {
    fn new(request: &Request<'_>, settings: &UmaSettings, permissions: Permissions) -> Self {
        let expires = request.app.views().now() + settings.ticket_ttl;
        let last_use = if settings.gathers_claims { expires + PATIENCE } else { expires };
        Self {
            id: Uuid::new_v4(),
            service: settings.created,
            expires,
            last_use,
            client: None,
            permissions,
            gathered: None,
        }
    }

    fn seal(&self, request: &Request<'_>) -> Result<String> {
        Ok(aead::encrypt(&request.app.ring()?, LABEL, &serde_json::to_vec(self).unwrap_or_default())?)
    }

    /// Returns a ticket for a resource server.
    pub(super) fn first(request: &Request<'_>, settings: &UmaSettings, permissions: Permissions) -> Result<String> {
        Self::new(request, settings, permissions).seal(request)
    }

    /// Returns a new ticket with which the same client goes on.
    pub(super) fn successor(self, request: &Request<'_>, settings: &UmaSettings) -> Result<String> {
        Self { client: self.client, gathered: self.gathered, ..Self::new(request, settings, self.permissions) }
            .seal(request)
    }

    /// Returns a copy that outlasts a login. It is consumed together with the original.
    pub(super) fn for_browser(&self, request: &Request<'_>) -> Result<String> {
        Self { expires: self.last_use, ..self.clone() }.seal(request)
    }

    /// Reads the ticket that `client` presents. Only the log knows whether it was used.
    pub(super) fn presented(request: &Request<'_>, settings: &UmaSettings, client: &str) -> Result<Self> {
        let text = request.params.get("ticket").ok_or_else(|| Error::invalid_request("Missing parameter, 'ticket'"))?;
        let ticket =
            aead::decrypt(&request.app.ring()?, LABEL, text).and_then(|json| serde_json::from_slice(&json).ok());
        let ticket = ticket.filter(|ticket: &Self| {
            ticket.service == settings.created
                && ticket.expires > request.app.views().now()
                && ticket.client.as_deref().is_none_or(|first| first == client)
        });
        Ok(Self { client: Some(client.to_owned()), ..ticket.ok_or(Error::of(Code::InvalidGrant))? })
    }

    /// Consumes the ticket. Returns false if it was used before, on whatever node.
    pub(super) async fn consume(&self, request: &Request<'_>, payer: &Payer) -> Result<bool> {
        Ok(request.app.consume(secrets::hash(HandleKind::Ticket, &self.id.to_string()), self.last_use, payer).await?)
    }
}
