//! Verification of email addresses by a link, and the search for users that ignores unverified addresses.

use crate::{
    journey::context::JourneyRequest,
    mail::{
        self, limits,
        settings::MailSettings,
        templates::{self, LINK, Template},
    },
    profile::{Amended, amend_with},
};
use actix_web::HttpRequest;
use quorate_app::{
    app::{AppState, Purpose, WriteError, addresses, consistent::Consistent},
    identity::{base_url::BaseUrl, caller::account_state},
    state::{
        change_counts::ChangeCounts,
        consensus::Unavailable,
        email, user_profile,
        views::{Object, Row},
    },
};
use quorate_base::boxed;
use quorate_crest::{Params, scan};
use quorate_crypto::keys::aead;
use quorate_raft::{DocumentKey, DurationMs, Kind, LogPosition, RealmPath, Rejection, Timestamp};
use serde::{Deserialize, Serialize};

/// Page that a link opens, below the context path.
pub const PAGE: &str = "/account/verify-email";
const TEMPLATE: &str = "verifyEmail";
const LIFETIME: DurationMs = DurationMs::from_secs(24 * 3600);
/// Label of the key that encrypts links.
const LABEL: &str = "email verification 1";

/// Returns the users whom a value of an attribute identifies, ignoring letter case. An unverified address neither finds
/// its user nor hides another one.
///
/// # Errors
/// If the search fails.
pub async fn users_with(
    app: &AppState,
    realm: &RealmPath,
    attribute: &str,
    value: &str,
) -> Result<Vec<Row>, Unavailable> {
    let is_mail = attribute.eq_ignore_ascii_case(user_profile::MAIL.name);
    let found = scan::with_text(
        app.views().stored_rows(realm, Kind::User),
        attribute,
        value,
        if is_mail { usize::MAX } else { 2 },
    )
    .await;
    let mut found = found.map_err(|_| Unavailable::Overloaded)?;
    found.retain(|row| !is_mail || !row.entry.glance(|user| email::is_unverified(user, value)));
    Ok(found)
}

/// Marks an address at which the user has received a link or a code as verified. Returns false if it identifies another
/// user already, or if this one no longer waits for its verification.
///
/// # Errors
/// If the change was not written.
pub async fn confirm(app: &AppState, user: &DocumentKey, address: &str) -> Result<bool, WriteError> {
    let Some(is_free) = addresses::require_free(app.views(), user, address).await else { return Ok(false) };
    let confirm = |body: &mut Object| match email::confirm(body, address) {
        true => Amended::Changed { value: true, ends: false },
        false => Amended::Kept(false),
    };
    match amend_with(app, None, user, Purpose::Change, &[is_free], confirm).await {
        Err(WriteError::Rejected(Rejection::Exists(key) | Rejection::Stale { key, .. })) if key != *user => Ok(false),
        confirmed => Ok(confirmed?.unwrap_or_default()),
    }
}

/// Content of a link.
#[derive(Serialize, Deserialize)]
pub struct Link {
    /// The user.
    pub user: DocumentKey,
    /// Address to which the link was sent.
    pub address: String,
    #[serde(default)]
    address_changes: u64,
    generation: LogPosition,
    expires: Timestamp,
}

impl Link {
    /// Reads a link; `None` if it has expired or was used, or if the password or the address has changed.
    pub fn open(state: Consistent<'_>, token: &str) -> Option<Self> {
        let link: Self = serde_json::from_slice(&aead::decrypt(&state.ring().ok()?, LABEL, token)?).ok()?;
        let entry = state.views().entry(&link.user)?;
        let is_valid = state.views().now() < link.expires
            && account_state(state.views(), &link.user, &entry).generation == link.generation
            && ChangeCounts::of(entry.json()).addresses == link.address_changes
            && email::is_unverified(entry.json(), &link.address);
        is_valid.then_some(link)
    }
}

/// Sends a link to the user's first unverified address. Returns false if there is none, if the realm has no mail server,
/// or if the rate limit is reached.
///
/// # Errors
/// Without a quorum.
#[boxed(?Send)]
pub async fn send_link<'a>(
    state: Consistent<'a>,
    http: &'a HttpRequest,
    user: &DocumentKey,
) -> Result<bool, Unavailable> {
    let (app, realm) = (state.app(), &user.realm);
    let (Ok(settings), Some(entry)) = (MailSettings::of(app, realm), app.views().entry(user)) else { return Ok(false) };
    let Some(address) = user_profile::UNVERIFIED_MAIL.first(entry.json()) else { return Ok(false) };
    let link = Link {
        user: user.clone(),
        address: address.to_owned(),
        address_changes: ChangeCounts::of(entry.json()).addresses,
        generation: account_state(app.views(), user, &entry).generation,
        expires: app.views().now() + LIFETIME,
    };
    let token = app.ring().and_then(|ring| aead::encrypt(&ring, LABEL, &serde_json::to_vec(&link).unwrap_or_default()));
    let token = token.map_err(|_| Unavailable::Unknown)?;
    let url = format!("{}{PAGE}?token={token}", BaseUrl::in_realm(app, realm, http).deployment());
    let values = Object::from_iter([(LINK.into(), url.into()), ("userName".into(), entry.user_name(&user.id).into())]);
    let reader = JourneyRequest::of(state, realm, http, Params::default());
    let text = match Template::find(app, realm, TEMPLATE) {
        Some(template) => template.fill(&reader, &values),
        None => templates::plain(&settings, &values),
    };
    // The limit counts for the user, who could otherwise use up the quota for another user's reset links.
    let sender = format!("verification for {}", user.id);
    if mail::compose(&settings, address, &text).is_err()
        || !limits::admit(app, realm, limits::Kind::Link, &sender, reader.from).await?
    {
        return Ok(false);
    }
    mail::outbox::enqueue(app, realm, link.address, text).await.map(|()| true)
}
