//! The proof that a client has authenticated.

use crate::{authorization::redirect::Target, endpoints::backchannel::stored::BackchannelRequest, request::Request};
use quorate_app::{
    app::{AppState, Payer},
    identity::{caller::Caller, origin},
};
use quorate_raft::{ClientId, LogPosition, RealmPath};
use quorate_tokens::{active_token::ActiveToken, settings::client::Client};
use std::{ops::Deref, sync::Arc};

/// Client that has authenticated in this request, or a public client that has sent its id. Only
/// [`authenticate`](super::authenticate) and the functions below create values of this type, so holding one is the
/// proof.
#[derive(Clone, Debug)]
pub struct AuthenticatedClient(ClientData);

impl Deref for AuthenticatedClient {
    type Target = ClientData;

    fn deref(&self) -> &ClientData {
        &self.0
    }
}

impl AuthenticatedClient {
    /// Returns the client whose credentials were verified.
    pub(super) const fn verified(data: ClientData) -> Self {
        Self(data)
    }

    /// Returns who pays for what the request stores before its user is known. Any caller can name a public client, so the
    /// caller's address pays in its place.
    pub fn payer(&self, request: &Request<'_>) -> Payer {
        if self.client.public {
            Payer::anonymous(origin::address(request.app, request.http))
        } else {
            Payer::client(&request.realm, self.id.as_str())
        }
    }

    /// Returns the client that gets an authorization response. What is sent to its registered redirection URI reaches no
    /// other client; this takes the place of a secret (RFC 6749 §4.2).
    pub fn at_redirection(id: &str, client: Arc<Client>, generation: LogPosition, _registered: &Target) -> Self {
        Self(ClientData { id: id.into(), client, generation })
    }

    /// Returns the client that gets the result of a backchannel request. It has authenticated to make the request.
    pub fn of_backchannel(app: &AppState, request: &BackchannelRequest) -> Option<Self> {
        let (client, generation) = (request.client(app)?, request.record.request.client_generation);
        Some(Self(ClientData { id: request.client_id().into(), client, generation }))
    }

    /// Returns the client that gets the tokens of things. The thing has signed in, and its realm has chosen the client.
    pub fn of_things(app: &AppState, realm: &RealmPath, id: &str, _thing: &Caller) -> Option<Self> {
        let (client, generation) = Client::find(app, realm, id)?;
        Some(Self(ClientData { id: id.into(), client, generation }))
    }

    /// Returns the client that calls with a valid token of its own: only the client has got to see it. `None` for the
    /// token of a user.
    pub fn by_token(app: &AppState, token: &ActiveToken) -> Option<Self> {
        let facts = token.metadata();
        let (client, generation) = Client::find(app, &facts.realm.into(), facts.client)?;
        (!facts.is_user && facts.owner == facts.client)
            .then(|| Self(ClientData { id: facts.client.into(), client, generation }))
    }
}

/// Id and configuration of an [`AuthenticatedClient`].
#[derive(Clone, Debug)]
pub struct ClientData {
    /// Client id.
    pub id: ClientId,
    /// Client configuration.
    pub client: Arc<Client>,
    /// Generation that is stored in everything issued to the client.
    pub generation: LogPosition,
}
