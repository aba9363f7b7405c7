//! `service/access_token`: a client gets a token for itself (RFC 6749 §4.4), a signed JWT whose claims have the spellings of
//! two times: `cid` and `client_id`, `scp` and `scope`.

use super::settings::MicroserviceSettings;
use crate::{
    api::oauth2::{
        Request,
        addressees::Addressees,
        answer as http_answer,
        authenticate::authenticate,
        error::{Code, Error, Result},
        grant_type::GrantType,
        issue::{Grant, Owner},
        modification::{Content, Modification},
        provider::{self, Format, Provider},
        scope, scripts,
    },
    crypto::{keys::Algorithm, secrets},
};
use actix_web::{HttpResponse, http::StatusCode};
use quorate_raft::Span;
use serde_json::{Map, Value, json};
use std::sync::Arc;

/// Issues a token to the client itself.
///
/// # Errors
/// See RFC 6749 §5.2.
pub async fn answer(request: &Request<'_>, settings: &MicroserviceSettings) -> Result<HttpResponse> {
    let (app, realm) = (request.app, &request.realm);
    match request.params.get("grant_type") {
        Some(name) if name == GrantType::ClientCredentials.name() => {}
        Some(_) => return Err(Error::of(Code::UnsupportedGrantType)),
        None => return Err(Error::invalid_request("Grant type is not set")),
    }
    let client = authenticate(app, realm, request.http, request.params, request.reads).await?;
    if client.client.public || !client.client.grant_types.contains(GrantType::ClientCredentials) {
        return Err(Error::new(Code::UnauthorizedClient, "Client is not authorized to use the grant type"));
    }
    let provider = Provider::of(app, realm);
    let of_client = provider.settings(&client.client);
    let scope = match request.params.get("scope") {
        Some(_) => scope::resolve(request.params.get("scope"), &client.client, &of_client)?,
        None => client.client.scopes.clone(),
    };
    let mut fields = scripts::properties(request, client.id.as_str());
    let is_wanted = |name: &str| settings.additional_claims.iter().any(|wanted| **wanted == *name);
    fields.retain(|name, _| is_wanted(name) && !scripts::access_token::is_protected(name));
    fields.extend(spellings(client.id.as_str(), &scope));
    let aud = settings.audience.split_first().map(|(first, more)| {
        let own: [Arc<str>; 1] = [client.id.0.clone()];
        Addressees::one(first.clone()).and(more).and(&own)
    });
    let lifetime = client.client.access_lifetime.map_or(settings.lifetime, Span::from_secs);
    let grant = Grant {
        app,
        realm,
        provider: &provider,
        client: &client,
        settings: &signed(&provider, of_client),
        owner: Owner::Client,
        grant_type: GrantType::ClientCredentials,
        id: secrets::new_grant_id(client.fence),
        content: Content {
            scope,
            modification: Modification { aud, fields, ..Modification::default() },
            ttl: lifetime,
            response: Map::new(),
        },
        issuer: settings.issuer.clone().unwrap_or_else(|| request.issuer().into()),
        auth_time: None,
        auth_level: None,
        cnf: None,
    };
    Ok(http_answer::json(StatusCode::OK, &grant.issue(request.reads).await?.0))
}

/// Returns the settings for tokens that resource servers verify themselves.
pub fn signed(provider: &Provider, settings: provider::TokenSettings) -> provider::TokenSettings {
    let algorithm = provider.signing.unwrap_or(Algorithm::ES256);
    provider::TokenSettings {
        format: Format::ClientBased(Some(algorithm)),
        encrypted: false,
        compressed: false,
        macaroons: None,
        ..settings
    }
}

/// Returns the claims that are there under an older name, too.
pub fn spellings(client: &str, scope: &[Arc<str>]) -> Map<String, Value> {
    Map::from_iter([("cid".to_owned(), json!(client)), ("scp".to_owned(), json!(scope))])
}
