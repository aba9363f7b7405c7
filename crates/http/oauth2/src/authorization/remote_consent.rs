//! Remote consent: a service of the company asks the user instead of this server's consent page, in AM's format.
//!
//! | rule                                                              | implemented in             |
//! |-------------------------------------------------------------------|----------------------------|
//! | the browser carries `consent_request` to the service              | [`ask`]                    |
//! | both messages are signed, then encrypted                          | [`service`]                |
//! | `consent_response` belongs to one session and one request         | [`ConsentResponse::read`]  |
//! | G4: a request gets one response, whichever nodes it is sent to    | [`ConsentResponse::read`]  |
//! | the service can grant less than was asked for, never more         | [`ConsentResponse::limit`] |
//! | browsers hold cookies back from a form that another site has sent | [`fetch_cookies`]          |

pub mod service;

use super::{
    authorize_request::AuthorizeRequest,
    consent,
    own_parameters::{CONSENT_RESPONSE, REPOSTED},
    request_uri,
};
use crate::{
    apis,
    request::{Endpoint, Request},
    scope::scope_policy::DetailsVerdict,
};
use actix_web::{
    HttpResponse,
    http::{Method, StatusCode},
};
use quorate_app::{
    identity::caller::{self, Caller},
    request::accepted_locales,
};
use quorate_base::host;
use quorate_crypto::{
    jose::RegisteredClaims,
    secrets::{self, HandleKind},
};
use quorate_pages::{csrf, form_post::form_post};
use quorate_raft::DurationMs;
use quorate_tokens::{
    error::{Code, Error, Result},
    response, single_use,
};
use serde_json::{Map, Value, json};
use service::ConsentService;
use std::sync::Arc;

/// Time for which a response is remembered: well beyond the life of its proof.
const MEMORY: DurationMs = DurationMs::from_secs(2 * csrf::PATIENCE);

/// Returns the text to which the claim `csrf` is bound, beside the session. `id` tells consent requests apart.
fn about(asked: &AuthorizeRequest<'_>, id: &str) -> String {
    format!("{id} {}", consent::canonical_params(asked.request))
}

fn proof<'p>(owner: &'p Caller, about: &'p str) -> csrf::Decision<'p> {
    csrf::Decision { form: "remote_consent", session: &owner.hash, about }
}

fn refused(reason: &str) -> Error {
    Error::invalid_request(format!("Invalid consent response: {reason}"))
}

/// Sends the browser to the service, which asks `owner` about `scope` and authorization `details`.
///
/// # Errors
/// `server_error` if the service is not configured completely.
pub async fn ask(
    asked: &AuthorizeRequest<'_>,
    owner: &Caller,
    (scope, details): (&[Arc<str>], &[Value]),
    can_save: bool,
) -> Result<HttpResponse> {
    let AuthorizeRequest { request, client, provider, .. } = asked;
    let service = ConsentService::of(asked)?;
    let locales = accepted_locales(request.http.headers(), consent::locale(request));
    let described = |name: &Arc<str>| {
        (name.to_string(), consent::description(request.app, &request.realm, client, provider, &locales, name).into())
    };
    let fields = consent::fields(request).map(|(name, value)| (name.into(), value.into())).collect();
    let fields = request_uri::repeated(request, fields)?;
    let back = asked.request.url(Endpoint::Authorize);
    let back = response::with_query(back, fields.iter().map(|(name, value)| (&**name, &**value)));
    let wanted = request.params.get("claims").filter(|_| provider.openid.claims_parameter);
    let wanted: Map<String, Value> = wanted.and_then(|sent| serde_json::from_str(sent).ok()).unwrap_or_default();
    let (id, iat) = (format!("{:x}", host::random_id()), request.app.views().now().unix_secs());
    let mut claims = json!({
        "iss": asked.issuer,
        "aud": service.id,
        "iat": iat,
        "exp": iat.saturating_add(service.time_limit()),
        "csrf": format!("{id}.{}", proof(owner, &about(asked, &id)).sign(request.app)?),
        "clientId": asked.client_id,
        "client_name": client.name(&locales, asked.client_id),
        "client_description": client.descriptions.find("", &locales).unwrap_or_default(),
        "username": owner.name(),
        "scopes": scope.iter().map(described).collect::<Map<_, _>>(),
        "claims": wanted,
        "save_consent_enabled": can_save,
        "consentApprovalRedirectUri": back,
    });
    if client.has_metadata_document || apis::consent::is_required(request.app, &request.realm, client, scope) {
        claims["client_verified"] = json!(!consent::is_unverified(request.app, &request.realm, client, scope));
        claims["client_description"] = json!("");
        claims["redirect_uri"] = json!(asked.target.uri);
    }
    if let Some(host) = client.document_host(asked.client_id) {
        claims["client_host"] = json!(host);
    }
    if !details.is_empty() {
        claims["authorization_details"] = json!(details);
    }
    Ok(response::redirect(StatusCode::FOUND, &service.location(&claims).await?))
}

/// Returns a page that posts a response again, if it has come without a session. Browsers send cookies with `SameSite`
/// only for a form of this site. That helps no attacker, because the response is bound to the session.
pub fn fetch_cookies(request: &Request<'_>) -> Option<HttpResponse> {
    let Request { app, http, params, .. } = request;
    let is_first =
        http.method() == Method::POST && params.get(CONSENT_RESPONSE).is_some() && params.get(REPOSTED).is_none();
    (is_first && !caller::has_token(app, http)).then(|| {
        let fields: Vec<_> = params.iter().chain([(REPOSTED, "true")]).collect();
        form_post(&consent::frame(request), &request.path(Endpoint::Authorize), &fields)
    })
}

/// The user's decision, as the service has signed it.
pub struct ConsentResponse {
    /// Whether the user has consented.
    pub allows: bool,
    /// Whether the user wants the consent saved.
    pub saves: bool,
    scope: Vec<String>,
    /// Authorization details that the user has chosen; `None` for all.
    details: Option<Vec<Value>>,
}

impl ConsentResponse {
    /// Verifies the response in a request with the session `token`, and consumes it.
    ///
    /// # Errors
    /// `invalid_request` with the error.
    pub async fn read(asked: &AuthorizeRequest<'_>, token: Option<&str>) -> Result<Self> {
        let Request { app, http, params, .. } = asked.request;
        let sent =
            params.get(CONSENT_RESPONSE).ok_or_else(|| refused("only the remote consent service takes decisions"))?;
        let owner = token.and_then(|token| asked.request.reads.consistent()?.lookup_session(token));
        let owner = owner.ok_or_else(|| refused("the session has ended; start again in the application"))?;
        let service = ConsentService::of(asked)?;
        let claims = service.open(sent).await?;
        // AM's guide shows the claims inside an object of this name.
        let claims = claims.get(CONSENT_RESPONSE).and_then(Value::as_object).unwrap_or(&claims);
        let claim = |name: &str| claims.get(name).unwrap_or(&Value::Null);
        let registered = RegisteredClaims::of(claims);
        if registered.iss.value() != Some(service.id) || registered.aud.single() != Some(&*asked.issuer) {
            return Err(refused("iss and aud must be aud and iss of the consent request"));
        }
        let time = app.views().now().unix_secs();
        if !registered.validity().is_some_and(|it| it.end.is_some() && it.contains(time)) {
            return Err(refused("it has expired, or has no exp"));
        }
        let (id, csrf) = claim("csrf").as_str().and_then(|csrf| csrf.split_once('.')).unwrap_or_default();
        let echoed = [("clientId", asked.client_id), ("client_id", asked.client_id), ("username", owner.name())];
        let is_echo = echoed.into_iter().all(|(name, value)| claim(name).is_null() || claim(name) == value);
        if !is_echo || !proof(&owner, &about(asked, id)).is_proved_from_anywhere(app, csrf) {
            return Err(refused("it is for another session or request, or too late; start again in the application"));
        }
        let details = serde_json::from_value(claim("authorization_details").clone());
        let response = Self {
            allows: claim("decision").as_bool().ok_or_else(|| refused("decision must be true or false"))?,
            saves: claim("save_consent") == true,
            scope: names(claim("scopes")).ok_or_else(|| refused("scopes must be a list of names"))?,
            details: details.map_err(|_| refused("authorization_details must be a list"))?,
        };
        let is_first = single_use::consume(
            app,
            http,
            secrets::hash(HandleKind::Consent, id),
            app.views().now() + MEMORY,
            &owner.payer(),
        )
        .await?;
        if is_first { Ok(response) } else { Err(refused("the request was answered before")) }
    }

    /// Removes the authorization details that the user has declined, and returns the declined ones of the `shown` scopes.
    ///
    /// # Errors
    /// `invalid_request` if the service grants more than was asked for; `access_denied` if it grants no scope.
    pub fn limit(&self, shown: &[Arc<str>], details: &mut DetailsVerdict) -> Result<Vec<Arc<str>>> {
        let DetailsVerdict { allowed, to_ask } = details;
        let chosen = self.details.as_ref().unwrap_or(to_ask);
        let was_shown = |name: &String| shown.iter().any(|scope| **scope == **name);
        if !self.scope.iter().all(was_shown) || !chosen.iter().all(|detail| to_ask.contains(detail)) {
            return Err(refused("it grants more than was asked for"));
        }
        if self.scope.is_empty() && !shown.is_empty() {
            return Err(Error::of(Code::AccessDenied));
        }
        allowed.retain(|detail| chosen.contains(detail) || !to_ask.contains(detail));
        Ok(shown.iter().filter(|scope| !self.scope.iter().any(|name| **name == ***scope)).cloned().collect())
    }
}

/// Reads a list of scopes: an array, words, or a list as Java prints it.
fn names(scopes: &Value) -> Option<Vec<String>> {
    match scopes {
        Value::Null => Some(Vec::new()),
        Value::String(text) => {
            let printed = text.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
            let words = printed.map_or_else(|| text.clone(), |list| list.replace(", ", " "));
            Some(words.split_ascii_whitespace().map(str::to_owned).collect())
        }
        other => serde_json::from_value(other.clone()).ok(),
    }
}
