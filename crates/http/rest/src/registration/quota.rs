//! Quota of clients that register without a token: for each address and time, and for the whole realm.
//!
//! One document of the realm records when each address has used up its quota. It is written in the same log entry as the
//! client, and only if nobody has changed it since it was read, so the quota holds for all nodes together.
//!
//! Clients with a metadata document have a separate quota of the same size, for each user instead of each address.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::AppState,
    state::{consensus::Unavailable, records::registration::RegistrationQuota},
};
use quorate_authn::attempts::network;
use quorate_crypto::secrets::sha256;
use quorate_raft::{DurationMs, Kind, RealmPath, Write};
use quorate_tokens::{
    error::{Error, Result},
    settings::{client::Client, provider::Provider},
};
use std::net::IpAddr;

/// Period in which the quota of an address is restored.
pub const PERIOD: DurationMs = DurationMs::from_secs(3600);

/// Largest number of addresses that are tracked. While it is reached, other addresses are refused.
const MAX_ADDRESSES: usize = 1000;

/// Who adds a client to the realm.
#[derive(Clone, Copy)]
pub enum Applicant<'a> {
    /// An anonymous caller of the registration endpoint.
    Address(Option<IpAddr>),
    /// A user, by name, who is the first to use a client with a metadata document.
    User(&'a str),
}

/// Returns the write that counts a new client.
///
/// # Errors
/// 429 if the quota of the applicant or of the realm is used up.
pub fn admit(app: &AppState, realm: &RealmPath, applicant: Applicant<'_>) -> Result<Write> {
    let provider = Provider::of(app, realm);
    let rules = &provider.registration;
    let (key, name, source, advice) = match applicant {
        Applicant::Address(address) => {
            let advice = format!("for an access token with the scope {}", rules.scope);
            (RegistrationQuota::of_addresses(realm), address.map(network).unwrap_or_default(), "address", advice)
        }
        Applicant::User(name) => {
            (RegistrationQuota::of_users(realm), name.to_owned(), "account", "to register the client".to_owned())
        }
    };
    let full = |seconds: u64, says: &str| {
        let says = format!("{says}, or ask the administrator {advice}.");
        Err(Error::too_many(u32::try_from(seconds).unwrap_or(u32::MAX).max(1), says))
    };
    let counts =
        |client: &Client| client.is_unknown && client.has_metadata_document == matches!(applicant, Applicant::User(_));
    let clients = app.rows(realm, Kind::OAuth2Client);
    let open = clients.iter().filter(|row| counts(&Client::of(app.views(), realm, &row.id, &row.entry).0));
    if open.take(rules.max_clients).count() == rules.max_clients {
        return full(PERIOD.0 / 1000, "Too many clients have registered in this realm: try again later");
    }
    let (stored, when) = app.views().get_for_update(&key).map_err(Unavailable::from)?;
    let now = app.views().now().0;
    let mut paid = stored.map(|quota| quota.addresses).unwrap_or_default();
    paid.retain(|_, until| *until > now);

    let address = sha256(name.as_bytes());
    let address = URL_SAFE_NO_PAD.encode(address.get(..12).unwrap_or_default());
    let until = paid.get(&address).copied().unwrap_or(now) + (PERIOD.0 / rules.per_hour).max(1);
    if until > now + PERIOD.0 {
        let wait = (until - now - PERIOD.0).div_ceil(1000);
        return full(wait, &format!("Too many clients were registered from your {source}: try again later"));
    }
    if paid.len() >= MAX_ADDRESSES && !paid.contains_key(&address) {
        return full(PERIOD.0 / 1000, "Too many clients are being registered: try again later");
    }
    paid.insert(address, until);
    Ok(key.put(when, &RegistrationQuota { addresses: paid }))
}
