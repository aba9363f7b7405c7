//! Authentication by user name and password alone, for protocols where nobody can be asked further questions.
//!
//! The journey runs as usual, so its rules and limits apply. The credentials answer it like those of a request with
//! headers ([`headers`](super::headers)). No session is started.

use super::{auth_id, context::JourneyRequest, failure::Failure, finish::Identified, handle, reply::Reply};
use crate::zero_page;
use actix_web::{
    HttpRequest,
    http::header::{HeaderMap, HeaderName, HeaderValue},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_app::app::AppState;
use quorate_base::boxed;
use quorate_crest::Params;
use quorate_raft::RealmPath;

/// Authenticates a user by the tree or chain `service`, or by the default of the realm. Returns `None` if it asks for
/// more than name and password.
///
/// # Errors
/// The [`Failure`] of the journey.
#[boxed(?Send)]
pub async fn identify(
    app: &AppState,
    realm: &RealmPath,
    request: &HttpRequest,
    service: Option<&str>,
    (username, password): (&str, &str),
) -> Result<Option<Identified>, Failure> {
    let mut query = form_urlencoded::Serializer::new(String::new());
    query.append_pair("noSession", "true").append_pair("ForceAuth", "true");
    if let Some(service) = service {
        query.append_pair("authIndexType", "service").append_pair("authIndexValue", service);
    }
    let state = app.read_barrier().await?;
    let mut incoming = JourneyRequest::of(state, realm, request, Params::parse(&query.finish())?);
    for (name, value) in [(zero_page::USERNAME, username), (zero_page::PASSWORD, password)] {
        set(&mut incoming.headers, name, value)?;
    }
    match handle(state, realm, request, incoming, &Default::default()).await? {
        Reply::Success(success) => Ok(Some(success.identity)),
        Reply::Step { auth_id, .. }
            if auth_id::open(app, realm, &auth_id, app.views().now())?.journey.required_step.is_some() =>
        {
            Err(Failure::new(401, "The user needs a second factor or a new password: use the authorization code grant"))
        }
        Reply::Step { .. } | Reply::Suspended(_) | Reply::Kept(_) | Reply::Unconfirmed(_) => Ok(None),
    }
}

/// Sets a header to any text, as an encoded word (RFC 2047 §2).
fn set(headers: &mut HeaderMap, name: &str, value: &str) -> Result<(), Failure> {
    let unusable = || Failure::bad_request("The credentials are not valid");
    let name = HeaderName::from_bytes(name.as_bytes()).map_err(|_| unusable())?;
    let mut value =
        HeaderValue::from_str(&format!("=?UTF-8?B?{}?=", STANDARD.encode(value))).map_err(|_| unusable())?;
    value.set_sensitive(true);
    headers.insert(name, value);
    Ok(())
}
