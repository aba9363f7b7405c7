//! The permission endpoint (FedAuthz §4): a resource server gets one ticket for all that a client has tried to do.

use super::{
    error::error_response,
    pat::Pat,
    policies::MAX_RESOURCES,
    store::{UmaStore, size},
    ticket::{Permissions, Ticket},
};
use crate::request::Request;
use actix_web::{HttpResponse, http::StatusCode};
use quorate_app::{audit::redact, state::records::uma::resource::Scopes};
use quorate_tokens::{
    error::{Code, Error, Result},
    response,
    settings::uma::UmaSettings,
};
use serde::Deserialize;
use serde_json::{Value, json};

/// Maximum size of a ticket's permissions, in bytes. Tickets travel in headers and URLs.
const MAX_BYTES: usize = 4 << 10;

fn missing(attribute: &str) -> String {
    format!("Invalid Permission Request. Missing required attribute, '{attribute}'.")
}

fn invalid_id(description: &str) -> HttpResponse {
    error_response(StatusCode::BAD_REQUEST, "invalid_resource_id", json!({"error_description": description}))
}

pub(super) async fn handle(request: &Request<'_>, settings: &UmaSettings, body: &[u8]) -> Result<HttpResponse> {
    let pat = Pat::of(request).await?;
    let invalid = || {
        Error::invalid_request(format!(
            "Invalid Permission Request. Send 1 to {MAX_RESOURCES} JSON objects of at most {MAX_BYTES} bytes together."
        ))
    };
    let wanted = match serde_json::from_slice(body) {
        Ok(Value::Array(wanted)) if (1..=MAX_RESOURCES).contains(&wanted.len()) => wanted,
        Ok(one @ Value::Object(_)) => vec![one],
        _ => return Err(invalid()),
    };
    let store = UmaStore::of(request.app, &request.realm);
    let mut permissions = Permissions::new();
    for one in &wanted {
        let Some(id) = one["resource_id"].as_str() else { return Ok(invalid_id(&missing("resource_id"))) };
        let Some(resource) = store.find(id).filter(|resource| pat.covers(resource)) else {
            return Ok(invalid_id(&format!("Could not find Resource Set, {}", redact::bounded(id))));
        };
        let scopes = Scopes::deserialize(&one["resource_scopes"]);
        let scopes = scopes.map_err(|_| Error::new(Code::InvalidScope, missing("resource_scopes")))?;
        if !scopes.iter().all(|scope| resource.scopes.contains_key(scope)) {
            return Err(Error::new(Code::InvalidScope, "Requested scopes are not in allowed scopes for resource set."));
        }
        permissions.entry(resource.id).or_default().extend(scopes);
    }
    if size(&permissions) > MAX_BYTES {
        return Err(invalid());
    }
    let ticket = Ticket::first(request, settings, permissions)?;
    Ok(response::json(StatusCode::CREATED, &json!({"ticket": ticket})))
}
