//! Access and refresh tokens as macaroons.
//!
//! The macaroon's root key is the usual token, opaque or client-based, and its identifier is that token encrypted for the
//! cluster. So the holder never sees a token without the caveats, and expiry and revocation work as for any other.

use crate::{
    caveats::Caveats,
    error::{Error, Result},
    settings::macaroon::MacaroonTemplate,
};
use actix_web::HttpRequest;
use quorate_app::app::AppState;
use quorate_crypto::{
    keys::aead,
    macaroon::{Macaroon, VerifiedCaveat},
};
use std::borrow::Cow;

/// Label of the key that encrypts identifiers.
const LABEL: &str = "tokens in macaroons";

/// Header with discharges. It may be repeated, and may be a list.
const DISCHARGE: &str = "x-discharge-macaroon";

/// Maximum number of discharges that are read from a request.
const MAX_DISCHARGES: usize = 8;

/// Returns a token as the client gets it: in a macaroon, if there is a template.
///
/// # Errors
/// `server_error` if this node has no usable keys; `invalid_request` if the macaroon would be too large.
pub fn wrap(app: &AppState, template: Option<&MacaroonTemplate>, token: String) -> Result<String> {
    let Some(MacaroonTemplate { format, caveats }) = template else { return Ok(token) };
    let identifier = aead::encrypt(&app.ring()?, LABEL, token.as_bytes())?;
    let mut macaroon = Macaroon::new(*format, token.as_bytes(), identifier.as_bytes());
    caveats.iter().for_each(|caveat| macaroon.add(caveat.clone()));
    macaroon
        .encode()
        .ok_or_else(|| Error::invalid_request("The macaroon would be too large: use fewer claims or caveats."))
}

/// Token that a request presents, taken out of its macaroon if it is in one.
pub struct Unwrapped<'t> {
    /// The opaque or client-based token.
    pub token: Cow<'t, str>,
    /// Restrictions by the macaroon and its discharges.
    pub caveats: Caveats,
    /// Template for tokens that inherit the macaroon's caveats; `None` if there are none.
    pub heirs: Option<MacaroonTemplate>,
}

/// Returns the token and the caveats of a macaroon that this cluster has issued.
fn verified(app: &AppState, macaroon: &Macaroon) -> Result<Option<(String, Vec<VerifiedCaveat>)>> {
    let token = aead::decrypt(&app.ring()?, LABEL, &String::from_utf8_lossy(&macaroon.identifier));
    let token = token.and_then(|token| String::from_utf8(token).ok());
    let caveats = token.as_ref().and_then(|token| macaroon.verify(token.as_bytes()));
    Ok(token.zip(caveats))
}

/// Reads a token of any form. Returns `None` for a macaroon that is forged, has expired by a caveat, lacks a discharge, or
/// has a caveat that cannot be enforced.
///
/// # Errors
/// `server_error` if this node has no usable keys.
pub fn unwrap<'t>(app: &AppState, http: &HttpRequest, text: &'t str) -> Result<Option<Unwrapped<'t>>> {
    let Some(macaroon) = Macaroon::parse(text) else {
        return Ok(Some(Unwrapped { token: text.into(), caveats: Caveats::default(), heirs: None }));
    };
    let Some((token, own)) = verified(app, &macaroon)? else { return Ok(None) };
    let sent = http.headers().get_all(DISCHARGE).filter_map(|value| value.to_str().ok());
    let sent = sent.flat_map(|list| list.split(',')).take(MAX_DISCHARGES);
    let conditions = macaroon.conditions(own.clone(), sent.filter_map(|text| Macaroon::parse(text.trim())).collect());
    let caveats = conditions.and_then(|conditions| Caveats::parse(&conditions));
    let heirs = (!own.is_empty()).then_some(MacaroonTemplate { format: macaroon.format, caveats: own });
    let caveats = caveats.filter(|caveats| caveats.exp.is_none_or(|exp| exp > app.views().now().unix_secs()));
    Ok(caveats.map(|caveats| Unwrapped { token: token.into(), caveats, heirs }))
}

/// Whether a token has the form of a macaroon.
pub fn is_macaroon(text: &str) -> bool {
    Macaroon::parse(text).is_some()
}

/// Returns the token that the revocation of `text` ends. Caveats do not matter for that.
///
/// # Errors
/// `server_error` if this node has no usable keys.
pub fn to_revoke<'t>(app: &AppState, text: &'t str) -> Result<Cow<'t, str>> {
    let inner = Macaroon::parse(text).map(|macaroon| verified(app, &macaroon)).transpose()?.flatten();
    Ok(inner.map_or(text.into(), |(token, _)| token.into()))
}
