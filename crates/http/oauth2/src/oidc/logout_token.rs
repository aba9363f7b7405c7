//! Telling clients that a session has ended (OpenID Connect Back-Channel Logout 1.0).
//!
//! | source                   | requirement                                            | implemented in         |
//! |--------------------------|--------------------------------------------------------|------------------------|
//! | Back-Channel Logout §2.2 | a client registers an address; `sid` where it wants it | [`remember`]           |
//! | Back-Channel Logout §2.4 | the claims of a logout token; never a `nonce`          | `Claims`               |
//! | Back-Channel Logout §2.6 | the same token has the same `jti`, however often sent  | [`LogoutNotification`] |
//!
//! A session keeps the clients that got an ID token in it, as properties. So whichever node sees the session end knows
//! whom to tell, however long ago that was. A client-based session gets a stored copy for this.

use super::signer::Signer;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::{AppState, Payer, Purpose},
    identity::{
        caller::{Caller, SessionStorage},
        sessions::{client_based::store_copy, properties},
    },
    state::{actors::sessions::SessionSelection, consensus::Unavailable, views::EndedSession},
};
use quorate_crypto::secrets;
use quorate_raft::{Command, Outcome, RealmPath, Rejection, Session, sessions::UpdateSession};
use quorate_tokens::{
    client_based,
    error::{Result, unexpected},
    session_reference::SessionReference,
    settings::{client::Client, openid::LogoutEndpoint, provider::Provider},
};
use serde::Serialize;
use serde_json::{Value, json};
use std::{collections::BTreeMap, ops::Bound, sync::Arc};

/// Prefix of the properties that name clients. The value consists of `sid` and issuer of the last ID token.
const PROPERTY: &str = properties::LOGOUT_CLIENT;

/// Largest number of a user's sessions that are looked at.
const MAX_SESSIONS: usize = 1000;

/// Lifetime of a logout token, seconds.
const LIFETIME: u64 = 120;

/// Remembers that a client got an ID token in the session of `owner`, if the client wants to learn of its end.
///
/// # Errors
/// Without a decision.
pub async fn remember(
    app: &AppState,
    owner: &Caller,
    client: &str,
    address: Option<&LogoutEndpoint>,
    issuer: &str,
) -> Result<()> {
    if address.is_none() {
        return Ok(());
    }
    if owner.kept == SessionStorage::ByClient {
        store_copy(app, owner).await?;
    }
    let name = format!("{PROPERTY}{client}");
    let known = format!("{} {issuer}", SessionReference::of(owner).sid(client));
    let stored = app.views().session(&owner.hash);
    if stored.as_ref().and_then(|session| session.data.properties.get(&*name)).is_some_and(|value| **value == *known) {
        return Ok(());
    }
    let changes = BTreeMap::from([(Arc::from(name), Some(Arc::from(known)))]);
    let payer = Payer::of_sessions(app.views(), &owner.session.data.subject);
    match app
        .propose(Command::UpdateSession(UpdateSession { hash: owner.hash, changes }), &payer, Purpose::SignIn)
        .await?
    {
        Outcome::Issued { .. } | Outcome::Done | Outcome::Rejected(Rejection::UnknownSession) => Ok(()),
        Outcome::Rejected(Rejection::Full) => {
            tracing::warn!(client, "a session has too many clients: this one will not receive a logout token");
            Ok(())
        }
        Outcome::Rejected(rejection) => Err(rejection.into()),
        Outcome::Written(_) => Err(unexpected()),
    }
}

/// Client that has to learn that a session has ended.
pub struct LogoutNotification {
    ended: EndedSession,
    client: String,
    /// `sid` and issuer, as in the property.
    known: Arc<str>,
}

#[derive(Serialize)]
struct Claims<'c> {
    iss: &'c str,
    aud: &'c str,
    sub: &'c str,
    iat: u64,
    exp: u64,
    jti: String,
    events: Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    sid: Option<&'c str>,
    #[serde(rename = "auditTrackingId")]
    audit_tracking_id: String,
    cause: &'static str,
}

impl LogoutNotification {
    /// Returns the notices for a session that has ended.
    pub fn of(ended: &EndedSession) -> impl Iterator<Item = Self> + '_ {
        let properties = &ended.session.data.properties;
        let clients = properties
            .range::<str, _>((Bound::Included(PROPERTY), Bound::Unbounded))
            .map_while(|(name, known)| Some((name.strip_prefix(PROPERTY)?.to_owned(), known.clone())));
        clients.map(|(client, known)| Self { ended: ended.clone(), client, known })
    }

    /// Whether another session took the place of the ended one, for example after a further login. The client learns of
    /// the end of that one.
    ///
    /// # Errors
    /// If the sessions of the user cannot be listed.
    pub async fn is_replaced(&self, app: &AppState) -> std::result::Result<bool, Unavailable> {
        let first = self.ended.session.data.first_session().unwrap_or(self.ended.hash);
        if app.views().successor(&first).is_some() {
            return Ok(true);
        }
        // Below format level 4, a successor does not name the session that it replaces.
        let name = format!("{PROPERTY}{}", self.client);
        let others =
            app.sessions_of(SessionSelection::Subject(self.ended.session.data.subject.clone()), MAX_SESSIONS).await?;
        let replaces =
            |session: &Session| session.created == self.ended.at && session.data.properties.contains_key(&*name);
        Ok(others.iter().any(|(_, session)| replaces(session)))
    }

    /// Returns text that identifies the notice on all nodes.
    pub fn id(&self) -> String {
        let session = secrets::sha256(&self.ended.hash.0);
        URL_SAFE_NO_PAD.encode(secrets::sha256(&[&session, self.client.as_bytes()].concat()))
    }

    /// Returns the client's id.
    pub fn client(&self) -> &str {
        &self.client
    }

    /// Returns the address and the logout token; `None` if the client does not want it any more.
    ///
    /// # Errors
    /// `server_error` if the token cannot be signed.
    pub fn token(&self, app: &AppState) -> Result<Option<(Box<str>, String)>> {
        let data = &self.ended.session.data;
        let realm: &RealmPath = &data.realm;
        let Some((client, _)) = Client::find(app, realm, &self.client) else { return Ok(None) };
        let Some(address) = &client.openid.backchannel else { return Ok(None) };
        let provider = Provider::of(app, realm);
        let (sid, issuer) = self.known.split_once(' ').unwrap_or_default();
        let iat = app.views().now().unix_secs();
        let timed_out = self.ended.timed_out();
        let is_idle = data.max_idle < data.max_life && self.ended.session.used + data.max_idle <= self.ended.at;
        let claims = Claims {
            iss: issuer,
            aud: &self.client,
            sub: &client.subject(app, realm, &data.name)?,
            iat,
            exp: iat.saturating_add(LIFETIME),
            jti: self.id(),
            events: json!({ "http://schemas.openid.net/event/backchannel-logout": {} }),
            sid: address.wants_session.then_some(sid),
            audit_tracking_id: client_based::audit_tracking_id(app.next_audit()),
            cause: match (timed_out, is_idle) {
                (false, _) => "SESSION_TERMINATION",
                (true, true) => "SESSION_IDLE_TIMEOUT",
                (true, false) => "SESSION_MAX_TIMEOUT",
            },
        };
        let signer = Signer::new(app, realm, &provider, &client, client.id_token_algorithm)?;
        Ok(Some((address.url.clone(), signer.sign(&claims)?)))
    }
}
