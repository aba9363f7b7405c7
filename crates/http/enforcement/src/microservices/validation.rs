//! `service/introspect`: what a token says (RFC 7662 in shape). Resource servers ask with a token of their own.

use super::settings::MicroserviceSettings;
use actix_web::{HttpResponse, http::StatusCode};
use quorate_oauth2::{
    endpoints::introspect, exchange::presented::Presented, request::Request, tokens::protected_resource::authorized,
};
use quorate_tokens::{
    active,
    active_token::ActiveToken,
    client_based,
    error::{Error, Result},
    response,
    settings::provider::Provider,
};
use serde_json::{Value, json};

/// Answers what the token says, if it is active. The hint is not needed: every token shows what it is.
///
/// # Errors
/// See RFC 6750 §3.1, and a missing `token`.
pub async fn handle(request: &Request<'_>, settings: &MicroserviceSettings) -> Result<HttpResponse> {
    authorized(request, &settings.introspect_scope).await?;
    let token = request.params.get("token").ok_or_else(|| Error::invalid_request("Missing parameter: token"))?;
    let told = told(request, token).await?.unwrap_or_else(|| json!({"active": false}));
    Ok(response::json(StatusCode::OK, &told))
}

async fn told(request: &Request<'_>, token: &str) -> Result<Option<Value>> {
    let (app, realm) = (request.app, &request.realm);
    let with_active = |claims: Option<Value>| {
        claims.map(|mut claims| {
            claims["active"] = json!(true);
            claims
        })
    };
    if let Some(found) = active::find(request.consistent().await?, request.http, token).await? {
        if found.metadata().realm != realm.as_str() {
            return Ok(None);
        }
        return Ok(match &found {
            // As they stand in the token: lists stay lists.
            ActiveToken::ClientBased(claims) => with_active(serde_json::to_value(claims).ok()),
            ActiveToken::Opaque(..) => {
                let body = introspect::of_access_token(app, &Provider::of(app, realm), &found);
                serde_json::to_value(body).ok()
            }
        });
    }
    if client_based::looks_like_jwt(token) {
        let valid = Presented::with_id_token_claims(request, token).ok();
        return Ok(with_active(valid.map(|(_, claims)| Value::Object(claims))));
    }
    let session = request.reads.consistent().and_then(|state| state.lookup_session(token));
    let caller = session.filter(|caller| caller.session.data.realm == *realm);
    Ok(caller.map(|caller| {
        let data = &caller.session.data;
        let uid = data.properties.get("AMCtxId").map_or("", |id| &**id);
        json!({"active": true, "sessionUid": uid, "uid": caller.present_name(request.app.views()), "realm": data.realm.as_str()})
    }))
}
