//! Backchannel requests in replicated state. They are stored like the requests of devices (ADR 32).
//!
//! | rule                                                              | implemented in                 |
//! |-------------------------------------------------------------------|--------------------------------|
//! | G5: the log has the hash of `auth_req_id`, and encrypted contents | [`BackchannelRequest::open`]   |
//! | G8: a user has numbered slots, in the place of user codes         | `slots`                        |
//! | no client floods a user, or takes all slots                       | `free_slot`                    |
//! | G4: the first decision counts                                     | [`BackchannelRequest::decide`] |

use crate::{authorization::device_request, client_auth::authenticated::AuthenticatedClient};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::{AppState, Payer, Purpose},
    state::views::Devices,
};
use quorate_authn::journey::unattended::UserChannel;
use quorate_crypto::{
    keys::aead,
    secrets::{self, HandleKind, Minted},
};
use quorate_raft::{
    Command, DocumentKey, DurationMs, LogPosition, Outcome, RealmPath, Rejection, TokenHash,
    blacklist::BlacklistJti,
    grant_sets::{
        Authorization,
        devices::{Decision, Device, DeviceRequest, DeviceStep, StoredDevice},
    },
    limits::PROPOSAL_WINDOW_MS,
};
use quorate_tokens::{
    error::{Error, Result, unexpected},
    settings::{backchannel::DeliveryMode, client::Client},
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{net::IpAddr, sync::Arc};

/// Number of a user's slots. A request keeps its slot until shortly after it has expired.
const SLOTS: usize = 256;
/// Most slots of a user that one client holds.
const MAX_HELD: usize = 64;
/// Most requests of one client that wait for one user.
const MAX_WAITING: usize = 3;
/// Attempts to get a slot that no other request takes at the same time.
const TRIES: usize = 10;
/// Time that a client with too many requests is told to wait, seconds.
const PAUSE: u32 = 30;
/// Label of the key that encrypts the contents.
const LABEL: &str = "backchannel requests";

/// Checked parameters of a request.
#[derive(Serialize, Deserialize)]
pub struct Contents {
    /// Id of the user.
    pub user: String,
    /// Generation of the user's document; `None` if there is no such active user.
    #[serde(rename = "user_fence")]
    pub user_generation: Option<LogPosition>,
    /// Requested scope.
    pub scope: Vec<Arc<str>>,
    /// Requested authorization details (RFC 9396).
    pub details: Vec<Value>,
    /// Audiences of access tokens, beside the client (RFC 8707).
    pub audience: Vec<Arc<str>>,
    /// Text that both devices show.
    pub message: Option<String>,
    /// Maximum age of a login from before the request, seconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_age: Option<u64>,
    /// Whether the login needs a second factor in addition to the class `acr`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub adds_second_factor: bool,
    /// Address of the client. Policies of APIs see it if a journey approves without the user's browser.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_address: Option<IpAddr>,
    /// Value of the claim `acr`.
    pub acr: Option<String>,
    /// Journey that has to succeed.
    pub journey: Option<(UserChannel, String)>,
    /// Issuer, in the form in which the client names the realm.
    pub issuer: Arc<str>,
    /// Way in which the client gets its tokens.
    pub mode: DeliveryMode,
    /// Bearer token for the notification, if the client gets one.
    pub notification_token: Option<String>,
    /// Id of the request, if a notification needs it.
    pub auth_req_id: Option<String>,
}

impl Contents {
    /// Returns the journey that the server runs by itself.
    pub fn unattended(&self) -> Option<&(UserChannel, String)> {
        self.journey
            .as_ref()
            .filter(|(reaches, _)| *reaches != UserChannel::InBrowser && self.user_generation.is_some())
    }
}

/// Fact about a request that all nodes know, as an entry of the blacklist.
#[derive(Clone, Copy)]
pub enum Milestone {
    /// The user has answered the journey's push nodes with yes.
    Approved = 0,
    /// The journey has asked a question, so the server does not run it again.
    LeftToUser = 1,
    /// The client has got its notification, or will get none.
    Notified = 2,
}

/// Stored request.
pub struct BackchannelRequest {
    /// Hash of its `auth_req_id`.
    pub hash: TokenHash,
    /// Client, times and decision.
    pub record: Arc<StoredDevice>,
    /// Its parameters.
    pub contents: Contents,
}

fn slots<'s>(realm: &'s RealmPath, user: &'s str) -> impl Iterator<Item = TokenHash> + 's {
    let length = user.len();
    (0..SLOTS).map(move |n| secrets::hash(HandleKind::Backchannel, &format!("slot {n} {length} {user} {realm}")))
}

fn is_pending(app: &AppState, record: &StoredDevice) -> bool {
    record.decision == Decision::Pending && app.views().now() < record.expires
}

/// Returns the first free slot, if the client may have another. Simultaneous requests choose the same one, so that the
/// log makes all but one count again.
fn free_slot(app: &AppState, request: &DeviceRequest, user: &str) -> Option<TokenHash> {
    let (mut free, mut held, mut waiting) = (None, 0, 0);
    for slot in slots(&request.realm, user) {
        match app.views().devices.of_user_code(&slot) {
            Some((_, other)) if other.request.client == request.client => {
                held += 1;
                waiting += usize::from(is_pending(app, &other));
            }
            Some(_) => {}
            None => free = free.or(Some(slot)),
        }
    }
    free.filter(|_| held < MAX_HELD && waiting < MAX_WAITING)
}

impl BackchannelRequest {
    /// Stores a request, and returns its `auth_req_id`.
    ///
    /// # Errors
    /// 429 if the user has too many; 503 without a decision.
    pub async fn open(
        app: &AppState,
        realm: &RealmPath,
        client: &AuthenticatedClient,
        mut contents: Contents,
        (ttl, interval): (DurationMs, DurationMs),
    ) -> Result<String> {
        let payer = Payer::client(realm, client.id.as_str());
        let is_notified = contents.mode != DeliveryMode::Poll;
        let prefix = if is_notified || contents.unattended().is_some() { Devices::WITH_WORK } else { "" };
        let (realm, client, client_generation) = (realm.clone(), client.id.clone(), client.generation);
        let mut request = DeviceRequest { realm, client, client_generation, details: "".into(), interval, ttl };
        for _ in 0..TRIES {
            let Some(slot) = free_slot(app, &request, &contents.user) else { break };
            let minted = Minted::new(HandleKind::Backchannel, device_request::hint(&slot));
            let (hint, hash, id) = (minted.hint(), minted.hash(), minted.reveal());
            contents.auth_req_id = is_notified.then(|| id.clone());
            let sealed = aead::encrypt(&app.ring()?, LABEL, &serde_json::to_vec(&contents).unwrap_or_default())?;
            request.details = format!("{prefix}{sealed}").into();
            let step = DeviceStep::Open(slot, Arc::new(request.clone()));
            match app.propose(Command::Device(Device { hint, hash, step }), &payer, Purpose::Add).await? {
                Outcome::Issued { .. } => return Ok(id),
                Outcome::Rejected(Rejection::Replayed) => {}
                Outcome::Rejected(rejection) => return Err(rejection.into()),
                Outcome::Done | Outcome::Written(_) => return Err(unexpected()),
            }
        }
        let description = "The user has too many requests: wait until one is answered or has expired";
        Err(Error::undecided(429, Some(PAUSE)).with_description(description))
    }

    /// Returns the request with this hash of its `auth_req_id`.
    pub fn find(app: &AppState, hash: TokenHash) -> Option<Self> {
        let record = app.views().devices.get(&hash)?;
        let sealed = record.request.details.trim_start_matches(Devices::WITH_WORK);
        let contents = serde_json::from_slice(&aead::decrypt(&app.ring().ok()?, LABEL, sealed)?).ok()?;
        Some(Self { hash, record, contents })
    }

    /// Returns the requests for a user that are neither decided nor expired.
    pub fn pending(app: &AppState, user: &DocumentKey) -> Vec<Self> {
        let all = slots(&user.realm, &user.id).filter_map(|slot| app.views().devices.of_user_code(&slot));
        all.filter(|(_, record)| is_pending(app, record)).filter_map(|(hash, _)| Self::find(app, hash)).collect()
    }

    /// Whether it is neither decided nor expired by now.
    pub fn is_pending(&self, app: &AppState) -> bool {
        app.views().devices.get(&self.hash).is_some_and(|record| is_pending(app, &record))
    }

    /// Returns the realm.
    pub fn realm(&self) -> &RealmPath {
        &self.record.request.realm
    }

    /// Returns the id of the client.
    pub fn client_id(&self) -> &str {
        self.record.request.client.as_str()
    }

    /// Returns the client, unless its tokens were ended after the request (G3).
    pub fn client(&self, app: &AppState) -> Option<Arc<Client>> {
        let (client, generation) = Client::find(app, self.realm(), self.client_id())?;
        (generation == self.record.request.client_generation).then_some(client)
    }

    /// Returns a name for forms and scripts. Nobody gets tokens for it.
    pub fn name(&self) -> String {
        URL_SAFE_NO_PAD.encode(secrets::sha256(&self.hash.0))
    }

    /// Returns the entry of the blacklist for a milestone.
    fn entry(&self, milestone: Milestone) -> TokenHash {
        secrets::hash(HandleKind::Backchannel, &format!("milestone {} {}", milestone as u8, self.name()))
    }

    /// Whether the request has reached a milestone.
    pub fn has_reached(&self, app: &AppState, milestone: Milestone) -> bool {
        app.views().blacklist.pin().contains_key(&self.entry(milestone))
    }

    /// Records a milestone for as long as the request is stored.
    ///
    /// # Errors
    /// Without a decision.
    pub async fn reach(&self, app: &AppState, milestone: Milestone) -> Result<()> {
        let entry =
            BlacklistJti { jti: self.entry(milestone), until: self.record.expires + DurationMs(PROPOSAL_WINDOW_MS) };
        match app.propose(Command::BlacklistJti(entry), &Payer::Server, Purpose::Upkeep).await? {
            Outcome::Rejected(rejection) => Err(rejection.into()),
            Outcome::Done | Outcome::Issued { .. } | Outcome::Written(_) => Ok(()),
        }
    }

    /// Allows the request, or denies it (`None`). Returns false if it was decided before, or has expired.
    ///
    /// # Errors
    /// Without a decision.
    pub async fn decide(&self, app: &AppState, authorization: Option<Authorization>) -> Result<bool> {
        device_request::decide(app, self.hash, &self.record, authorization).await
    }
}
