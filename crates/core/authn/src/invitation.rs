//! Links with which a user sets a password, at an administrator's request.
//!
//! A link ends with the account's generation, which the new password advances, so it works once (G14). It starts no session:
//! the user then signs in as usual, with a second factor if one is required (G13).

use crate::{
    journey::context::JourneyRequest,
    mail::{
        self, limits,
        settings::{MailSettings, NotConfigured},
        templates::{self, LINK, Template},
    },
};
use actix_web::HttpRequest;
use quorate_app::{
    app::{Payer, Purpose, WriteError, consistent::Consistent, put},
    guards::Writer,
    identity::{base_url::BaseUrl, caller::account_state},
    state::{
        attributes::stamped,
        change_counts::ChangeCounts,
        consensus::Unavailable,
        credentials, email, user_profile,
        views::{Entry, Object},
    },
};
use quorate_crest::Params;
use quorate_crypto::keys::aead;
use quorate_raft::{DocumentKey, DurationMs, FormatLevel, LogPosition, Precondition, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::sync::Arc;

/// Page that a link opens, below the context path.
pub const PAGE: &str = "/account/set-password";
const TEMPLATE: &str = "invitation";
const LIFETIME: DurationMs = DurationMs::from_secs(72 * 3600);
/// Label of the key that encrypts links.
const LABEL: &str = "invitation 1";

/// Reason why no link was sent.
#[derive(Debug, thiserror::Error)]
pub enum NotSent {
    /// The realm has no mail server.
    #[error("No email can be sent: {0}.")]
    NoServer(#[from] NotConfigured),
    /// The user has no address that can receive it.
    #[error("The user needs a valid, verified email address.")]
    NoAddress,
    /// The user could not sign in.
    #[error("The user is inactive. Activate the account first.")]
    Inactive,
    /// The user has received too many links.
    #[error("This user has received too many links. Try again in an hour.")]
    Limited,
    /// The cluster cannot send it now.
    #[error(transparent)]
    Unavailable(#[from] Unavailable),
}

/// Content of a link.
#[derive(Serialize, Deserialize)]
pub struct Invitation {
    /// The user.
    pub user: DocumentKey,
    address: String,
    #[serde(default)]
    address_changes: u64,
    generation: LogPosition,
    expires: Timestamp,
}

fn verified_address(user: &Value) -> Option<&str> {
    user_profile::MAIL.first(user).filter(|address| !email::is_unverified(user, address))
}

impl Invitation {
    /// Sends a link to the user's address, and returns that address.
    ///
    /// # Errors
    /// See [`NotSent`].
    pub async fn send(state: Consistent<'_>, http: &HttpRequest, user: &DocumentKey) -> Result<String, NotSent> {
        let (app, realm) = (state.app(), &user.realm);
        // Nodes of earlier releases do not have the page.
        if app.format_level() < FormatLevel::L5 {
            return Err(Unavailable::FormatLevel.into());
        }
        let (settings, entry) = (MailSettings::of(app, realm)?, app.views().entry(user).ok_or(NotSent::Inactive)?);
        let account = Some(account_state(app.views(), user, &entry)).filter(|it| it.active).ok_or(NotSent::Inactive)?;
        let address = verified_address(entry.json()).ok_or(NotSent::NoAddress)?.to_owned();
        let link = Self {
            user: user.clone(),
            address,
            address_changes: ChangeCounts::of(entry.json()).addresses,
            generation: account.generation,
            expires: app.views().now() + LIFETIME,
        };
        let token =
            app.ring().and_then(|ring| aead::encrypt(&ring, LABEL, &serde_json::to_vec(&link).unwrap_or_default()));
        let token = token.map_err(|_| Unavailable::Unknown)?;
        let url = format!("{}{PAGE}?token={token}", BaseUrl::in_realm(app, realm, http).deployment());
        let values =
            Object::from_iter([(LINK.into(), url.into()), ("userName".into(), entry.user_name(&user.id).into())]);
        let text = match Template::find(app, realm, TEMPLATE) {
            Some(template) => template.fill(&JourneyRequest::of(state, realm, http, Params::default()), &values),
            None => templates::plain(&settings, &values),
        };
        mail::compose(&settings, &link.address, &text).map_err(|_| NotSent::NoAddress)?;
        if !limits::admit(app, realm, limits::Kind::Link, &format!("invitation for {}", user.id), None).await? {
            return Err(NotSent::Limited);
        }
        mail::outbox::enqueue(app, realm, link.address.clone(), text).await?;
        Ok(link.address)
    }

    /// Reads a link, and returns it with the user's document; `None` if it has expired or was used, or if the password,
    /// the status or the address has changed.
    pub fn open(state: Consistent<'_>, token: &str) -> Option<(Self, Arc<Entry>)> {
        let link: Self = serde_json::from_slice(&aead::decrypt(&state.ring().ok()?, LABEL, token)?).ok()?;
        let entry = state.views().entry(&link.user)?;
        let account = account_state(state.views(), &link.user, &entry);
        let is_valid = state.views().now() < link.expires
            && account.active
            && account.generation == link.generation
            && ChangeCounts::of(entry.json()).addresses == link.address_changes
            && verified_address(entry.json()) == Some(&link.address);
        is_valid.then_some((link, entry))
    }

    /// Stores the hash of the new password, if the user's document is still `entry`.
    ///
    /// # Errors
    /// If it was not written.
    pub async fn accept(self, state: Consistent<'_>, entry: &Entry, hash: String) -> Result<(), WriteError> {
        let mut body = entry.json().as_object().cloned().unwrap_or_default();
        credentials::replace_password(&mut body, hash);
        stamped(&mut body);
        let (when, references) = (Precondition::Revision(entry.document.revision), entry.document.references.clone());
        let payer = Payer::subject(&self.user);
        let write = put(self.user, when, &Value::Object(body), references, true);

        state.app().write_as(Writer::PasswordRenewal, vec![write], &payer, Purpose::SignIn).await.map(drop)
    }
}
