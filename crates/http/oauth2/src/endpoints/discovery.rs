//! Public metadata and keys. They are the same on every node, because they depend on replicated state only.
//!
//! | source                         | requirement                                       | implemented in    |
//! |--------------------------------|---------------------------------------------------|-------------------|
//! | RFC 8414 §2, OIDC Discovery §3 | the members                                       | [`metadata`]      |
//! | RFC 9207 §3                    | `authorization_response_iss_parameter_supported`  | [`metadata`]      |
//! | RFC 9126 §5                    | where requests are pushed, and whether they must  | [`metadata`]      |
//! | RFC 8705 §3.3, §5              | client certificates, and where they are asked for | `mtls_aliases`    |
//! | RFC 7517 §5                    | the key set                                       | [`keys()`]        |
//! | AM                             | symmetric keys are never published                | `SigningKey::jwk` |

use crate::{
    authorization::{jarm::Mode, response_type::ResponseTypes},
    client_auth::certificate,
    request::{Endpoint, Request},
};
use actix_web::HttpResponse;
use quorate_crypto::{
    jose::{
        SignatureAlgorithm,
        jwe::{ContentAlgorithm, KeyAlgorithm},
    },
    keys::Algorithm,
};
use quorate_tokens::{
    error::Result,
    response,
    settings::{backchannel::DeliveryMode, provider::Provider},
    standard_claims,
};
use serde_json::{Map, Value, json};
use std::{collections::BTreeSet, sync::Arc};
use url::Url;

/// Returns the scopes that metadata lists.
pub fn scopes(provider: &Provider) -> BTreeSet<Arc<str>> {
    let standard = ["openid", "profile", "email", "phone", "address"].into_iter().map(Arc::from);
    standard.chain(provider.supported_scopes.iter().cloned()).collect()
}

/// Returns the metadata (RFC 8414 §3.2); OpenID Connect Discovery uses the same document.
pub fn metadata(request: &Request<'_>) -> HttpResponse {
    response::metadata(request.http, &document(request))
}

/// Returns the members of the metadata.
pub fn document(request: &Request<'_>) -> Value {
    let provider = Provider::of(request.app, &request.realm);
    let issuer = request.issuer();
    let url = |endpoint: Endpoint| format!("{issuer}/{}", endpoint.path_in(request.form));
    let mut claims: BTreeSet<&str> = standard_claims::claim_names(&provider).collect();
    claims.extend(["sub", "subname", "iss", "aud", "azp", "exp", "iat", "auth_time", "nonce", "acr", "amr", "sid"]);
    claims.extend(provider.openid.claims.iter().map(|claim| &**claim));
    let by_certificate = certificate::methods(request.app, &provider);
    let proofs: Vec<_> = ["client_secret_basic", "client_secret_post", "client_secret_jwt", "private_key_jwt"]
        .into_iter()
        .chain(by_certificate.iter().copied())
        .collect();
    let with_public: Vec<_> = proofs.iter().copied().chain(["none"]).collect();
    let challenges: &[&str] = if request.app.site().compat.pkce_plain { &["S256", "plain"] } else { &["S256"] };
    let by_key: Vec<_> = Algorithm::ASYMMETRIC.into_iter().map(Algorithm::name).collect();
    let algorithms: Vec<_> = SignatureAlgorithm::all().map(SignatureAlgorithm::name).collect();
    let for_clients: Vec<_> = provider.assertion_algorithms.iter().map(|algorithm| algorithm.name()).collect();
    let for_requests: Vec<_> = provider.request_objects.algorithms.iter().map(|algorithm| algorithm.name()).collect();
    let mut classes: Vec<&str> = provider.openid.classes.iter().map(|(class, _)| &**class).collect();
    // The value for logins that reach no requested class.
    classes.push("0");
    let endpoints = json!({
        "issuer": issuer,
        "version": "3.0",
        "authorization_endpoint": url(Endpoint::Authorize),
        "pushed_authorization_request_endpoint": url(Endpoint::PushedRequest),
        "token_endpoint": url(Endpoint::AccessToken),
        "userinfo_endpoint": url(Endpoint::UserInfo),
        "introspection_endpoint": url(Endpoint::Introspect),
        "revocation_endpoint": url(Endpoint::Revoke),
        "registration_endpoint": url(Endpoint::Register),
        "backchannel_logout_supported": true,
        "backchannel_logout_session_supported": true,
        "device_authorization_endpoint": url(Endpoint::DeviceCode),
        "jwks_uri": provider.openid.keys_url.clone().unwrap_or_else(|| url(Endpoint::Jwks)),
        "end_session_endpoint": url(Endpoint::EndSession),
        "check_session_iframe": url(Endpoint::CheckSession),
    });
    let grants = provider.grant_types.iter().filter(|grant| grant.is_served(request.app, &request.realm));
    let supported = json!({
        "scopes_supported": scopes(&provider),
        "claims_supported": claims,
        "claims_parameter_supported": provider.openid.claims_parameter,
        "response_types_supported": ResponseTypes::supported(&provider),
        "response_modes_supported": Mode::names(),
        "grant_types_supported": grants.map(|grant| grant.name()).collect::<Vec<_>>(),
        "subject_types_supported": provider.openid.subject_types.iter().map(|kind| kind.name()).collect::<Vec<_>>(),
        "acr_values_supported": classes,
        "code_challenge_methods_supported": challenges,
        "token_endpoint_auth_methods_supported": with_public,
        "revocation_endpoint_auth_methods_supported": with_public,
        "introspection_endpoint_auth_methods_supported": proofs,
        "id_token_signing_alg_values_supported": algorithms,
        "userinfo_signing_alg_values_supported": algorithms,
        "introspection_signing_alg_values_supported": algorithms,
        "dpop_signing_alg_values_supported": by_key,
        "authorization_signing_alg_values_supported": algorithms,
        "prompt_values_supported": ["none", "login", "consent"],
        "request_parameter_supported": true,
        "request_object_signing_alg_values_supported": for_requests,
        "request_uri_parameter_supported": true,
        "require_request_uri_registration": true,
        "require_pushed_authorization_requests": provider.pushed.is_required,
        "tls_client_certificate_bound_access_tokens": provider.binds_to_certificates && !by_certificate.is_empty(),
        "authorization_response_iss_parameter_supported": true,
    });
    let for_backchannel: Vec<_> = provider.backchannel.algorithms.iter().map(|algorithm| algorithm.name()).collect();
    let backchannel = json!({
        "backchannel_authentication_endpoint": url(Endpoint::Backchannel),
        "backchannel_token_delivery_modes_supported": DeliveryMode::NAMES,
        "backchannel_authentication_request_signing_alg_values_supported": for_backchannel,
        "backchannel_user_code_parameter_supported": false,
    });
    let mut document = Map::new();
    for members in [endpoints, supported, backchannel] {
        document.extend(members.as_object().cloned().into_iter().flatten());
    }
    for endpoint in ["token", "revocation", "introspection"] {
        let name = format!("{endpoint}_endpoint_auth_signing_alg_values_supported");
        document.insert(name, json!(for_clients));
    }
    document.insert("request_object_encryption_alg_values_supported".into(), json!(KeyAlgorithm::NAMES));
    document.insert("request_object_encryption_enc_values_supported".into(), json!(ContentAlgorithm::NAMES));
    for encrypted in ["id_token", "userinfo", "introspection", "authorization"] {
        document.insert(format!("{encrypted}_encryption_alg_values_supported"), json!(KeyAlgorithm::NAMES));
        document.insert(format!("{encrypted}_encryption_enc_values_supported"), json!(ContentAlgorithm::NAMES));
    }
    document.extend(provider.consent_algorithms.0.iter().map(|(member, names)| ((*member).to_owned(), json!(names))));
    provider.algorithms.restrict(&mut document);
    let accepts_documents = provider.registration.accepts_documents(request.app);
    document.insert("client_id_metadata_document_supported".into(), accepts_documents.into());
    if !provider.authorization_details_types.is_empty() {
        document.insert("authorization_details_types_supported".into(), json!(provider.authorization_details_types));
    }
    if let Some(aliases) = mtls_aliases(request, &issuer) {
        document.insert("mtls_endpoint_aliases".into(), aliases);
    }
    Value::Object(document)
}

/// Returns the URLs under which clients are asked for their certificate, if these have a host name of their own.
fn mtls_aliases(request: &Request<'_>, issuer: &str) -> Option<Value> {
    let host = request.app.login_limits().certificates.hosts.iter().find(|host| *host != "*")?;
    let mut issuer = Url::parse(issuer).ok()?;
    issuer.set_host(Some(host)).ok()?;
    let alias = |(name, endpoint): (&str, Endpoint)| {
        (name.to_owned(), format!("{issuer}/{}", endpoint.path_in(request.form)).into())
    };
    let aliases = [
        ("token_endpoint", Endpoint::AccessToken),
        ("pushed_authorization_request_endpoint", Endpoint::PushedRequest),
        ("userinfo_endpoint", Endpoint::UserInfo),
        ("introspection_endpoint", Endpoint::Introspect),
        ("revocation_endpoint", Endpoint::Revoke),
        ("device_authorization_endpoint", Endpoint::DeviceCode),
        ("backchannel_authentication_endpoint", Endpoint::Backchannel),
    ];
    Some(Value::Object(aliases.map(alias).into_iter().collect()))
}

/// Returns the public keys (RFC 7517 §5).
///
/// # Errors
/// `server_error` if this node has no usable keys.
pub fn keys(request: &Request<'_>) -> Result<HttpResponse> {
    let ring = request.app.ring_of(&request.realm)?;
    let all = Provider::of(request.app, &request.realm).openid.all_key_algorithms;
    let keys: Vec<_> = ring.published().chain(ring.published_others()).flat_map(|key| entries(key, all)).collect();
    Ok(response::metadata(request.http, &json!({ "keys": keys })))
}

/// Returns the entries for a key. If `all` is set, a key that serves several algorithms has one entry for each.
fn entries(key: Value, all: bool) -> Vec<Value> {
    if !all || key["kty"] != "RSA" || key["use"] != "sig" {
        return vec![key];
    }
    let served = Algorithm::ASYMMETRIC.into_iter().filter(|algorithm| algorithm.key_type() == Algorithm::RS256);
    let entry = |algorithm: Algorithm| {
        let mut entry = key.clone();
        entry["alg"] = json!(algorithm.name());
        entry
    };
    served.map(entry).collect()
}
