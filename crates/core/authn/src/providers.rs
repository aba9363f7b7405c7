//! Other providers: people sign in with an account that they have there. This server is their OAuth 2.0 client.
//!
//! | source             | requirement                                                                  | implemented in        |
//! |--------------------|------------------------------------------------------------------------------|-----------------------|
//! | RFC 9700 §2.1.2    | codes only, never tokens in an address                                       | [`Provider::request`] |
//! | RFC 7636           | a code belongs to the one who asked for it                                   | [`Request`]           |
//! | RFC 6749 §10.12    | an answer belongs to the request with its `state`                            | [`Provider::profile`] |
//! | RFC 9207           | an answer comes from the provider that was asked                             | [`Provider::profile`] |
//! | OIDC Core §3.1.3.7 | an ID token is for this client, for this request, and signed by the provider | [`id_token`]          |
//! | OIDC Core §5.3.2   | the profile is that of the ID token's subject                                | [`Provider::profile`] |
//! | OIDC Core §3.1.2.1 | the time and the strength of a login are the provider's to report            | [`login`]             |
//! | OIDC Discovery §4  | what is not configured comes from the provider's metadata                    | `metadata`            |
//!
//! A request belongs to a journey, whose steps the log consumes (ADR 14). So `state`, `nonce` and code count once in
//! the cluster.

pub mod accounts;
pub mod claims;
mod client;
pub mod id_token;
pub mod last_login;
pub mod login;
pub mod managed;
mod metadata;
pub mod provisioning;
pub(crate) mod scim_client;
pub mod settings;
pub mod vendor;

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use login::ReportedLogin;
use metadata::METADATA;
pub use metadata::Metadata;
use quorate_app::{
    app::{
        AppState,
        published::{KEY_SETS, Published},
    },
    state::providers::provider_name,
};
use quorate_base::{boxed, host, text::json};
use quorate_crypto::{
    jose::{KeySet, UnverifiedJwt},
    keys::KeyError,
};
use quorate_policy::api::LoginRequirement;
use quorate_raft::{DocumentKey, Kind, RealmPath, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use settings::{CommonSettings, ProviderSettings};
use std::{
    sync::{Arc, PoisonError, RwLock},
    time::Duration,
};
use url::Url;
use zeroize::Zeroizing;

/// Time for which metadata and keys are kept.
const MAX_AGE: Duration = Duration::from_secs(3600);

/// Shortest time between two requests for keys.
const PAUSE: Duration = Duration::from_secs(60);

/// Time after which metadata that could not be fetched are tried again. Without them, nobody signs in.
const METADATA_PAUSE: Duration = Duration::from_secs(5);

/// Largest number of values in a profile.
const MAX_VALUES: usize = 4096;

/// Start of the `state` of a test login. No other `state` has a dot.
const TEST_STATE: &str = "test.";

/// A claim that Okta sends only for the scope with the same name.
const GROUPS: &str = "groups";

/// Reason why a provider does not tell who somebody is, for operators.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct ProviderError(String);

impl ProviderError {
    fn of(cause: impl Into<String>) -> Self {
        Self(cause.into())
    }
}

/// A provider, as it is configured.
#[derive(Debug)]
pub struct Provider {
    /// Its settings.
    pub settings: ProviderSettings,
    metadata: Option<Published<Metadata>>,
    /// Its public keys, with the address from which they come.
    keys: RwLock<Option<(Url, Arc<Published<KeySet>>)>>,
}

/// A provider of a realm.
pub struct RealmProvider {
    /// Its name in the realm.
    pub name: String,
    /// The provider.
    pub provider: Arc<Provider>,
    /// Secret that this server has there; an error if it cannot be decrypted.
    pub secret: Result<Option<Zeroizing<String>>, KeyError>,
}

/// Request to a provider that was not answered yet. The journey keeps it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    /// Name of the provider.
    pub provider: String,
    /// Parameter `state`.
    pub state: String,
    /// Parameter `nonce`, which comes back in the ID token.
    pub nonce: String,
    /// Verifier of the code (RFC 7636 §4.1).
    pub verifier: String,
    /// Address to which the provider sends the browser.
    pub redirect_uri: String,
    /// Time of the request, if it asks for a new login.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub new_login_after: Option<Timestamp>,
}

/// Answer of a provider, as the browser brings it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ProviderResponse {
    /// Parameter `state`.
    pub state: String,
    /// The code.
    pub code: Option<String>,
    /// Error instead of a code.
    pub error: Option<String>,
    /// Issuer of the answer (RFC 9207).
    pub iss: Option<String>,
    /// Name that Apple tells once, beside the code. Nobody has signed it.
    pub user: Option<String>,
}

/// Claims of a provider about a person.
#[derive(Clone, Debug, PartialEq)]
pub struct Profile {
    /// Id there; never given to anybody else.
    pub subject: String,
    /// All claims.
    pub claims: Map<String, Value>,
    /// Tokens that came with it.
    pub tokens: Map<String, Value>,
    /// The login there.
    pub login: ReportedLogin,
    /// Whether the request for the profile has failed, so that only the ID token's claims are known.
    pub lacks_user_info: bool,
}

impl Profile {
    /// Returns the mail address, unless the provider says that it is not verified. Company directories say nothing.
    pub fn reported_mail(&self) -> Option<&str> {
        let is_doubted = self.claims.get("email_verified").is_some_and(|said| *said == false || *said == "false");
        self.claims.get("email")?.as_str().filter(|_| !is_doubted)
    }

    /// Returns the mail address if it may identify a user: the provider has verified it, and the realm accepts that.
    pub fn trusted_mail(&self, app: &AppState, realm: &RealmPath) -> Option<&str> {
        // Some providers write booleans as text.
        let is_verified =
            self.claims.get("email_verified").is_some_and(|reported| *reported == true || *reported == "true");
        let is_trusted = is_verified && settings::CommonSettings::of(app, realm).accepts_mail;
        self.claims.get("email")?.as_str().filter(|mail| is_trusted && !mail.is_empty())
    }
}

fn random() -> String {
    URL_SAFE_NO_PAD.encode(host::random::<32>())
}

/// Returns the names of all providers of a realm, enabled or not.
fn names(app: &AppState, realm: &RealmPath) -> Vec<String> {
    app.rows(realm, Kind::Service).iter().filter_map(|row| provider_name(&row.id).map(str::to_owned)).collect()
}

/// Returns all enabled providers of a realm, by name.
pub fn all(app: &AppState, realm: &RealmPath) -> Vec<RealmProvider> {
    if !CommonSettings::of(app, realm).enabled {
        return Vec::new();
    }
    let rows = app.rows(realm, Kind::Service);
    let found = rows.iter().filter_map(|row| {
        let name = provider_name(&row.id)?;
        let vendor = vendor::Vendor::of_type(row.id.split('/').nth(1)?);
        let provider = row.entry.typed(|json| Provider::new(vendor.adapt(ProviderSettings::read(json))));
        let key = DocumentKey::new(realm, Kind::Service, &row.id);
        let secret = settings::secret(app, &key, row.entry.json());
        provider.settings.enabled.then(|| RealmProvider { name: name.to_owned(), provider, secret })
    });
    let mut found: Vec<_> = found.collect();
    found.sort_by(|one, other| one.name.cmp(&other.name));
    found
}

/// Whether a `state` is that of a [test login](Provider::test_request).
pub fn is_test(state: &str) -> bool {
    state.starts_with(TEST_STATE)
}

/// Fetches the metadata at a URL, as a provider with that `wellKnownEndpoint` would.
///
/// # Errors
/// If they cannot be fetched, or lack what a login needs.
#[boxed(?Send)]
pub async fn discover(app: &AppState, url: &str) -> Result<Arc<Metadata>, ProviderError> {
    let url = Url::parse(url).map_err(|_| ProviderError::of("its address is not a URL"))?;
    let published = Published::new(url, &METADATA, MAX_AGE, METADATA_PAUSE);
    let metadata = published.fetch_once(app).await.map_err(ProviderError::of)?;

    let needed = [&metadata.issuer, &metadata.authorization_endpoint, &metadata.token_endpoint];
    if needed.iter().any(|value| value.is_empty()) {
        return Err(ProviderError::of("it lacks issuer, authorization_endpoint or token_endpoint"));
    }
    Ok(metadata)
}

impl Provider {
    /// Creates a provider from its settings.
    pub fn new(settings: ProviderSettings) -> Self {
        let url = Url::parse(&settings.well_known).ok();
        let metadata = url.map(|url| Published::new(url, &METADATA, MAX_AGE, METADATA_PAUSE));
        Self { settings, metadata, keys: RwLock::default() }
    }

    /// Returns what the provider publishes about itself, if there is something that is not configured.
    async fn metadata(&self, app: &AppState) -> Arc<Metadata> {
        let found = match &self.metadata {
            Some(published) => published.find(app, |_| true).await,
            None => None,
        };
        found.unwrap_or_default()
    }

    /// Returns an endpoint: the configured one, else that of the metadata.
    async fn endpoint(&self, app: &AppState, configured: &str, published: fn(&Metadata) -> &str) -> Option<Url> {
        let url = match configured {
            "" => Url::parse(published(&*self.metadata(app).await)).ok(),
            url => Url::parse(url).ok(),
        };
        url.filter(|url| matches!(url.scheme(), "https" | "http"))
    }

    async fn issuer(&self, app: &AppState) -> String {
        match self.settings.issuer.as_str() {
            "" => self.metadata(app).await.issuer.clone(),
            issuer => issuer.to_owned(),
        }
    }

    /// Whether logins add the scope `groups` if the provider's metadata offers it, from format level 8 on.
    pub fn lacks_groups_scope(&self) -> bool {
        let scopes = &self.settings.scopes;
        let is_missing = !scopes.is_empty() && !scopes.iter().any(|scope| scope == GROUPS);

        is_missing && self.settings.groups_claim == GROUPS && self.metadata.is_some()
    }

    /// Returns the scopes to ask for.
    async fn scopes(&self, app: &AppState) -> Vec<String> {
        let mut scopes = self.settings.scopes.clone();

        if self.lacks_groups_scope() && app.format_level() >= quorate_raft::FormatLevel::L8 {
            let metadata = self.metadata(app).await;
            let is_offered = metadata.scopes_supported.as_array().is_some_and(|all| all.iter().any(|it| it == GROUPS));
            scopes.extend(is_offered.then(|| GROUPS.to_owned()));
        }
        scopes
    }

    /// Whether the users of several tenants can sign in, each of which names its own users.
    async fn has_many_tenants(&self, app: &AppState) -> bool {
        self.settings.issuer_is_pattern || self.settings.vendor.admits_all_tenants(&self.issuer(app).await)
    }

    /// Returns the keys that may have signed `signed`.
    async fn keys_for(&self, app: &AppState, signed: &UnverifiedJwt<'_>) -> Option<Arc<KeySet>> {
        let url = self.endpoint(app, &self.settings.jwks_uri, |metadata| &metadata.jwks_uri).await?;
        let known = self.keys.read().unwrap_or_else(PoisonError::into_inner).clone();
        let published = match known.filter(|(of, _)| *of == url) {
            Some((_, published)) => published,
            None => {
                let published = Arc::new(Published::new(url.clone(), &KEY_SETS, MAX_AGE, PAUSE));
                *self.keys.write().unwrap_or_else(PoisonError::into_inner) = Some((url, published.clone()));
                published
            }
        };
        let algorithm = signed.algorithm.asymmetric()?;
        published.find(app, |keys| keys.candidates(signed.kid(), algorithm).next().is_some()).await
    }

    /// Asks the provider who somebody is. Returns the request, and the address to which the browser goes.
    ///
    /// # Errors
    /// If the provider has no endpoint for that.
    pub async fn request(
        &self,
        app: &AppState,
        name: &str,
        default_redirect_uri: String,
        wanted: LoginRequirement,
    ) -> Result<(Request, String), ProviderError> {
        self.request_with(app, name, default_redirect_uri, wanted, random()).await
    }

    /// Like [`request`](Self::request), for an administrator's test. No journey waits for its response.
    ///
    /// # Errors
    /// If the provider has no endpoint for that.
    #[boxed(?Send)]
    pub async fn test_request(
        &self,
        app: &AppState,
        name: &str,
        default_redirect_uri: String,
    ) -> Result<(Request, String), ProviderError> {
        let state = format!("{TEST_STATE}{}", random());
        self.request_with(app, name, default_redirect_uri, LoginRequirement::default(), state).await
    }

    async fn request_with(
        &self,
        app: &AppState,
        name: &str,
        default_redirect_uri: String,
        wanted: LoginRequirement,
        state: String,
    ) -> Result<(Request, String), ProviderError> {
        let ProviderSettings { authorization_endpoint, redirect_uri, .. } = &self.settings;
        let endpoint = self.endpoint(app, authorization_endpoint, |metadata| &metadata.authorization_endpoint).await;
        let endpoint = endpoint.ok_or_else(|| ProviderError::of("its authorizationEndpoint is not known"))?;
        let request = Request {
            provider: name.to_owned(),
            state,
            nonce: random(),
            verifier: random(),
            redirect_uri: if redirect_uri.is_empty() { default_redirect_uri } else { redirect_uri.clone() },
            new_login_after: (wanted.max_age == Some(0)).then(|| app.views().now()),
        };
        let scopes = self.scopes(app).await;
        let url = self.settings.address(endpoint, &request, !self.issuer(app).await.is_empty(), &scopes, wanted);
        Ok((request, url))
    }

    /// Returns what the provider says about the person who brings its answer.
    ///
    /// # Errors
    /// If the answer does not belong to the request, or the provider says nothing.
    #[boxed(?Send)]
    pub async fn profile(
        &self,
        app: &AppState,
        realm: &RealmPath,
        secret: Option<&str>,
        request: &Request,
        answer: &ProviderResponse,
    ) -> Result<Profile, ProviderError> {
        let issuer = self.issuer(app).await;
        if answer.state != request.state {
            return Err(ProviderError::of("its answer belongs to another request"));
        }
        if let Some(error) = &answer.error {
            let error: String = error.chars().filter(|c| c.is_ascii_graphic()).take(64).collect();
            return Err(ProviderError::of(format!("it answered {error}")));
        }
        match &answer.iss {
            Some(iss) if !issuer.is_empty() && !self.settings.is_issuer(&issuer, iss, None) => {
                return Err(ProviderError::of("another provider has answered"));
            }
            None if self.metadata(app).await.authorization_response_iss_parameter_supported => {
                return Err(ProviderError::of("its answer does not say who has sent it"));
            }
            _ => {}
        }
        let code = answer.code.as_deref().ok_or_else(|| ProviderError::of("its answer has no code"))?;
        let tokens = self.tokens(app, realm, secret, request, code).await?;
        let id_token = tokens.get("id_token").and_then(Value::as_str).and_then(UnverifiedJwt::parse);
        let is_omitted = self.settings.vendor.omits_nonce()
            && id_token.is_some_and(|token| token.unverified_claim("nonce").is_none());
        let mut profile = self.of_tokens(app, realm, secret, tokens, (!is_omitted).then_some(&request.nonce)).await?;
        let told = answer.user.as_deref().and_then(|user| json::object(user.as_bytes(), MAX_VALUES));
        if let Some(name) = told.and_then(|mut told| told.remove("name")) {
            profile.claims.entry("name").or_insert(name);
        }
        Ok(profile)
    }

    /// Returns what tokens of the provider say about their owner. `nonce` is that of the request, if there was one.
    ///
    /// # Errors
    /// If they are not for this client, or say nothing.
    pub async fn of_tokens(
        &self,
        app: &AppState,
        realm: &RealmPath,
        secret: Option<&str>,
        tokens: Map<String, Value>,
        nonce: Option<&str>,
    ) -> Result<Profile, ProviderError> {
        let text = |name: &str| tokens.get(name).and_then(Value::as_str);
        let issuer = self.issuer(app).await;
        let mut claims = match text("id_token").filter(|_| !issuer.is_empty()) {
            Some(id_token) => id_token::claims(self, app, secret, &issuer, nonce, id_token).await?,
            None if issuer.is_empty() && self.metadata.is_none() && self.settings.vendor.works_without_issuer() => {
                Map::new()
            }
            None if issuer.is_empty() && self.settings.is_openid() => {
                return Err(ProviderError::of("its issuer is not known: set wellKnownEndpoint or issuer"));
            }
            None if self.settings.is_openid() => return Err(ProviderError::of("it sent no ID token")),
            None => Map::new(),
        };
        let login = ReportedLogin::read(app.views(), realm, &self.settings, &claims);

        let configured = &self.settings.user_info_endpoint;
        let url = self.endpoint(app, configured, |metadata| &metadata.userinfo_endpoint).await;
        let mut lacks_user_info = false;
        if let Some((url, token)) = url.zip(text("access_token")).filter(|_| !self.settings.skips_user_info) {
            match self.user_info(app, url, token).await {
                Ok(profile) if claims.contains_key("sub") && !self.settings.vendor.is_same_user(&claims, &profile) => {
                    return Err(ProviderError::of("its profile is that of somebody else"));
                }
                Ok(mut profile) => {
                    // A null says no more than a missing claim, so the ID token's groups count.
                    let path = format!("{}.", self.settings.groups_claim);
                    profile.retain(|name, value| !(value.is_null() && path.starts_with(&format!("{name}."))));
                    claims.extend(profile);
                }
                // Only the metadata names the endpoint, and the ID token identifies the user.
                Err(error) if configured.is_empty() && claims.contains_key(&self.settings.id_claim) => {
                    lacks_user_info = true;
                    tracing::warn!(%error, "using only the provider's ID token; set useUserInfo to false if that is enough");
                }
                Err(error) => return Err(error),
            }
        }
        let subject = self.settings.subject(&claims)?;
        Ok(Profile { subject, claims, tokens, login, lacks_user_info })
    }

    /// Returns what a token or code says that an app has got from the provider's own SDK.
    ///
    /// # Errors
    /// If it was not made for this client, or says nothing.
    pub async fn native(
        &self,
        app: &AppState,
        realm: &RealmPath,
        secret: Option<&str>,
        request: &Request,
        kind: &str,
        token: &str,
    ) -> Result<Profile, ProviderError> {
        let only = |name: &str| Map::from_iter([(name.to_owned(), token.into())]);
        match kind {
            "id_token" => self.of_tokens(app, realm, secret, only("id_token"), Some(&request.nonce)).await,
            "authorization_code" => {
                // The app has asked by itself, so the code belongs to no verifier of this server.
                let request = Request { verifier: String::new(), ..request.clone() };
                let tokens = self.tokens(app, realm, secret, &request, token).await?;
                self.of_tokens(app, realm, secret, tokens, None).await
            }
            "access_token" if self.is_issued_to_client(app, realm, secret, token).await? => {
                let claims = self.of_access_token(app, token).await?;
                let login = ReportedLogin::read(app.views(), realm, &self.settings, &Map::new());
                let subject = self.settings.subject(&claims)?;
                Ok(Profile { subject, claims, tokens: only("access_token"), login, lacks_user_info: false })
            }
            "access_token" => Err(ProviderError::of("the access token was issued to another client")),
            _ => Err(ProviderError::of("the app sent neither an ID token, a code nor an access token")),
        }
    }

    async fn of_access_token(&self, app: &AppState, token: &str) -> Result<Map<String, Value>, ProviderError> {
        let configured = &self.settings.user_info_endpoint;
        let url = self.endpoint(app, configured, |metadata| &metadata.userinfo_endpoint).await;
        self.user_info(app, url.ok_or_else(|| ProviderError::of("its userInfoEndpoint is not known"))?, token).await
    }
}
