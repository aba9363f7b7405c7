//! Requests to the endpoints of a provider.

use super::{MAX_VALUES, Provider, ProviderError, Request, random, settings::Method};
use base64::{Engine, engine::general_purpose::STANDARD};
use http_body_util::Full;
use hyper::{Request as HttpRequest, body::Bytes};
use quorate_app::{app::AppState, identity::issuers::RealmIssuers};
use quorate_base::text::json;
use quorate_crypto::{
    jose::UnverifiedJwt,
    keys::{Algorithm, Purpose, SignError},
};
use quorate_raft::RealmPath;
use serde_json::{Map, Value};
use std::time::Duration;
use tokio::time::timeout;
use url::Url;

/// Time for one request.
const PATIENCE: Duration = Duration::from_secs(10);

/// Largest response, bytes.
const MAX_BYTES: usize = 256 << 10;

/// Assertion of a client that signs (RFC 7523 §2.2).
const JWT_BEARER: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";

/// Sends a request; `what` names the endpoint. Returns media type and body.
async fn send(
    app: &AppState,
    what: &str,
    url: &Url,
    request: Result<HttpRequest<Full<Bytes>>, hyper::http::Error>,
) -> Result<(String, Bytes), ProviderError> {
    let told = |cause: &dyn std::fmt::Display| {
        ProviderError::of(format!("its {what} at {} does not answer: {cause}", url.host_str().unwrap_or_default()))
    };
    if !app.site().may_call(url.as_str()) {
        return Err(told(&"only https is allowed"));
    }
    let request = request.map_err(|error| told(&error))?;
    let sent = timeout(PATIENCE, app.web_client().send(request, MAX_BYTES)).await;
    let response = sent.map_err(|_| told(&"no response within 10 seconds"))?.map_err(|error| told(&error))?;
    let status = response.status();
    if !status.is_success() {
        let error = error_code(&json::object(response.body(), MAX_VALUES).unwrap_or_default());
        return Err(ProviderError::of(format!("its {what} answered {} {error}", status.as_u16())));
    }
    let media_type = response.headers().get("content-type").and_then(|value| value.to_str().ok());
    Ok((media_type.unwrap_or_default().to_ascii_lowercase(), response.into_body()))
}

fn encoded(text: &str) -> String {
    form_urlencoded::byte_serialize(text.as_bytes()).collect()
}

/// Returns the member `error` of a response, in a form that is safe to log.
fn error_code(body: &Map<String, Value>) -> String {
    body.get("error")
        .and_then(Value::as_str)
        .unwrap_or_default()
        .chars()
        .filter(char::is_ascii_graphic)
        .take(64)
        .collect()
}

impl Provider {
    /// Exchanges a code for tokens.
    pub(super) async fn tokens(
        &self,
        app: &AppState,
        realm: &RealmPath,
        secret: Option<&str>,
        request: &Request,
        code: &str,
    ) -> Result<Map<String, Value>, ProviderError> {
        let settings = &self.settings;
        let url = self.endpoint(app, &settings.token_endpoint, |metadata| &metadata.token_endpoint).await;
        let url = url.ok_or_else(|| ProviderError::of("its tokenEndpoint is not known"))?;
        let mut form = form_urlencoded::Serializer::new(String::new());
        form.append_pair("grant_type", "authorization_code").append_pair("code", code);
        form.append_pair("redirect_uri", &request.redirect_uri);
        if settings.challenge.is_some() && !request.verifier.is_empty() {
            form.append_pair("code_verifier", &request.verifier);
        }
        let header = self.authenticate(app, realm, secret, &url, &mut form)?;
        let mut post = HttpRequest::post(url.as_str())
            .header("content-type", "application/x-www-form-urlencoded")
            .header("accept", "application/json");
        if let Some(header) = header {
            post = post.header("authorization", header);
        }
        let (media_type, body) = send(app, "token endpoint", &url, post.body(Full::from(form.finish()))).await?;
        let tokens = match media_type.starts_with("application/x-www-form-urlencoded") {
            // Before RFC 6749, forms were usual.
            true => Some(form_urlencoded::parse(&body).map(|(k, v)| (k.into_owned(), v.into_owned().into())).collect()),
            false => json::object(&body, MAX_VALUES),
        };
        let tokens: Map<String, Value> =
            tokens.ok_or_else(|| ProviderError::of("its token endpoint answered with something else than tokens"))?;
        // GitHub sends errors with status 200.
        match error_code(&tokens).as_str() {
            "" => Ok(tokens),
            error => Err(ProviderError::of(format!("its token endpoint answered {error}"))),
        }
    }

    /// Adds to `form` what authenticates this server. Returns a header if that is the way.
    fn authenticate(
        &self,
        app: &AppState,
        realm: &RealmPath,
        secret: Option<&str>,
        url: &Url,
        form: &mut form_urlencoded::Serializer<'_, String>,
    ) -> Result<Option<String>, ProviderError> {
        let id = self.settings.client_id.as_str();
        let secret = || secret.ok_or_else(|| ProviderError::of("its clientSecret is not set"));
        match self.settings.authentication {
            Method::Basic => {
                let pair = format!("{}:{}", encoded(id), encoded(secret()?));
                return Ok(Some(format!("Basic {}", STANDARD.encode(pair))));
            }
            Method::Post => form.append_pair("client_id", id).append_pair("client_secret", secret()?),
            Method::None => form.append_pair("client_id", id),
            Method::PrivateKeyJwt => {
                let assertion = self.assertion(app, realm, url);
                let assertion =
                    assertion.map_err(|error| ProviderError::of(format!("nothing was signed for it: {error}")))?;
                form.append_pair("client_id", id)
                    .append_pair("client_assertion_type", JWT_BEARER)
                    .append_pair("client_assertion", &assertion)
            }
        };
        Ok(None)
    }

    /// Returns a JWT with which this server authenticates (RFC 7523 §3), signed like ID tokens.
    fn assertion(&self, app: &AppState, realm: &RealmPath, url: &Url) -> Result<String, SignError> {
        let id = self.settings.client_id.as_str();
        let now = app.views().now().unix_secs();
        let life = self.settings.assertion_life.clamp(10, 3600);
        let claims = serde_json::json!({
            "iss": id, "sub": id, "aud": url.as_str(), "jti": random(), "iat": now, "exp": now + life,
        });
        let issuers = RealmIssuers::new(app, realm);
        app.ring_of(realm)?.signer(Purpose::OpenId, Algorithm::RS256)?.sign_with(&issuers, Algorithm::RS256, &claims)
    }

    /// Returns the profile of the owner of an access token.
    pub(super) async fn user_info(
        &self,
        app: &AppState,
        url: Url,
        token: &str,
    ) -> Result<Map<String, Value>, ProviderError> {
        let get = HttpRequest::get(url.as_str())
            .header("authorization", format!("Bearer {token}"))
            .header("accept", "application/json, application/jwt");
        let (media_type, body) = send(app, "userInfoEndpoint", &url, get.body(Full::default())).await?;
        let unreadable = || ProviderError::of("its userInfoEndpoint answered with something else than a profile");
        if !media_type.starts_with("application/jwt") {
            return json::object(&body, MAX_VALUES).ok_or_else(unreadable);
        }
        let signed = std::str::from_utf8(&body).ok().and_then(UnverifiedJwt::parse).ok_or_else(unreadable)?;
        let keys = self.keys_for(app, &signed).await;
        let claims = keys.and_then(|keys| signed.verify(&keys, &Algorithm::ASYMMETRIC).cloned());
        claims.ok_or_else(|| ProviderError::of("its profile has a wrong signature"))
    }

    /// Whether an access token was issued to this client. Others could bring tokens that people gave to them.
    pub(super) async fn is_issued_to_client(
        &self,
        app: &AppState,
        realm: &RealmPath,
        secret: Option<&str>,
        token: &str,
    ) -> Result<bool, ProviderError> {
        let configured = &self.settings.introspection_endpoint;
        let url = self.endpoint(app, configured, |metadata| &metadata.introspection_endpoint).await;
        let url = url.ok_or_else(|| ProviderError::of("its introspectEndpoint is not known"))?;
        let mut form = form_urlencoded::Serializer::new(String::new());
        form.append_pair("token", token);
        let header = self.authenticate(app, realm, secret, &url, &mut form)?;
        let mut post = HttpRequest::post(url.as_str()).header("content-type", "application/x-www-form-urlencoded");
        if let Some(header) = header {
            post = post.header("authorization", header);
        }
        let (_, body) = send(app, "introspectEndpoint", &url, post.body(Full::from(form.finish()))).await?;
        let told = json::object(&body, MAX_VALUES).unwrap_or_default();
        let is_active = told.get("active") == Some(&Value::Bool(true));
        Ok(is_active && told.get("client_id").is_some_and(|id| *id == *self.settings.client_id))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::providers::settings::ProviderSettings;
    use quorate_app::testing;
    use serde_json::json;

    #[actix_web::test]
    async fn a_client_id_cannot_be_the_issuer_of_another_realm() {
        let (app, _consensus) = testing::app().await;
        let url = Url::parse("https://provider.example/token").expect("a URL");
        let sign = |client_id: &str| {
            let provider = Provider::new(ProviderSettings::read(&json!({"clientId": client_id})));
            provider.assertion(&app, &"/beta".into(), &url).map(drop)
        };
        assert_eq!(sign("shop"), Ok(()));
        assert_eq!(sign("https://am.example.com:8443/am/oauth2"), Err(SignError::Issuer));
    }
}
