//! `service/access_token`: a client gets a token for itself (RFC 6749 §4.4), a signed JWT whose claims have the spellings of
//! two times: `cid` and `client_id`, `scp` and `scope`. Admission, scope and binding are those of the token endpoint.

use super::settings::MicroserviceSettings;
use actix_web::{HttpResponse, http::StatusCode};
use quorate_crypto::keys::Algorithm;
use quorate_oauth2::{
    client_auth::authenticate,
    grants::client_credentials,
    request::Request,
    scope,
    scripts::{self, scope::Purpose},
    tokens::admission::TokenRequest,
};
use quorate_policy::protected_claims::is_protected_from_scripts;
use quorate_raft::DurationMs;
use quorate_tokens::{
    audience_claim::Audience,
    error::{Code, Error, Result},
    response,
    settings::{
        grant_type::GrantType,
        provider::{self, Format, Provider},
    },
};
use serde_json::{Map, Value, json};
use std::sync::Arc;

/// Issues a token to the client itself.
///
/// # Errors
/// See RFC 6749 §5.2.
pub async fn handle(request: &Request<'_>, settings: &MicroserviceSettings) -> Result<HttpResponse> {
    let (app, realm) = (request.app, &request.realm);
    match request.params.get("grant_type") {
        Some(name) if name == GrantType::ClientCredentials.name() => {}
        Some(_) => return Err(Error::of(Code::UnsupportedGrantType)),
        None => return Err(Error::invalid_request("Grant type is not set")),
    }
    let client = authenticate(app, realm, request.http, request.params, request.reads).await?;
    let mut asked = TokenRequest::admit(request, client, GrantType::ClientCredentials).await?;
    let access_ttl = asked.client.client.access_lifetime.map_or(settings.lifetime, DurationMs::from_secs);
    asked.settings = provider::TokenSettings { access_ttl, ..signed(&asked.provider, asked.settings) };
    let (id, client) = (asked.client.id.as_str(), &*asked.client.client);
    let (profile, purpose) = ((id, client), Purpose::AccessToken);
    let scope = match request.params.get("scope") {
        Some(_) => scope::requested(request, profile, &asked.settings, purpose).await?,
        None => {
            scope::validated(request, profile, &asked.settings, purpose, client.scopes.clone(), &client.scopes).await?
        }
    };
    let aud =
        settings.audience.split_first().map(|(first, more)| Audience::one(first.clone()).and(more).and(&[id.into()]));
    let mut grant = client_credentials::prepare(&asked, scope, aud).await?;

    let mut fields = scripts::properties(request, id);
    let is_wanted = |name: &str| settings.additional_claims.iter().any(|wanted| **wanted == *name);
    fields.retain(|name, _| is_wanted(name) && !is_protected_from_scripts(name));
    fields.append(&mut grant.content.modification.fields);
    fields.extend(spellings(id, &grant.content.scope));
    grant.content.modification.fields = fields;
    if let Some(issuer) = &settings.issuer {
        grant.issuer = issuer.clone();
    }
    Ok(response::json(StatusCode::OK, &grant.issue(request.reads).await?.0))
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
