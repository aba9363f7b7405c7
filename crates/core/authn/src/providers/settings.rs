//! Settings of a provider, as in AM's service `SocialIdentityProviders` and in the older journey nodes.

use super::{ProviderError, Request, vendor::Vendor};
use crate::upstream_groups::Mappings;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::AppState,
    state::{layers::Layers, providers::MfaTrust},
};
use quorate_crypto::{encrypted_attribute::decrypt_attribute, keys::KeyError, secrets};
use quorate_policy::api::LoginRequirement;
use quorate_raft::{DocumentKey, RealmPath};
use quorate_scripts::contexts::EMPTY;
use regex::Regex;
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use url::Url;
use zeroize::Zeroizing;

pub use quorate_app::state::providers::SERVICE;

/// Parameters with which providers are asked for MFA.
const MFA_PARAMETERS: [&str; 3] = ["acr_values", "amr_values", "claims"];

/// Whether a text is `NAME=VALUE` for a parameter with which providers are asked for MFA.
pub fn is_mfa_parameter(text: &str) -> bool {
    text.split_once('=').is_some_and(|(name, value)| MFA_PARAMETERS.contains(&name) && !value.is_empty())
}

/// Settings of a realm for all of its providers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CommonSettings {
    /// Whether people can choose any.
    pub enabled: bool,
    /// Whether a mail address that a provider has verified proves whose account has it here.
    pub accepts_mail: bool,
}

impl CommonSettings {
    /// Returns the settings of `realm`.
    pub fn of(app: &AppState, realm: &RealmPath) -> Self {
        let given = Layers::of(app.views(), realm, SERVICE);
        let flag = |name: &str| given.value("", name).and_then(Value::as_bool);
        Self { enabled: flag("enabled").unwrap_or(true), accepts_mail: flag("acceptVerifiedMail").unwrap_or(false) }
    }
}

/// How this server authenticates at a provider.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Method {
    /// Secret in the form.
    #[default]
    Post,
    /// Secret in the header.
    Basic,
    /// JWT, signed with the key that this server publishes.
    PrivateKeyJwt,
    /// Not at all.
    None,
}

/// Settings of a provider. Addresses may be empty; then they come from its metadata.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ProviderSettings {
    /// Deviations from the specifications.
    pub vendor: Vendor,
    /// Whether the profile endpoint is left unused.
    pub skips_user_info: bool,
    /// Whether people can choose it.
    pub enabled: bool,
    /// Id of this server there.
    pub client_id: String,
    /// How this server proves that.
    pub authentication: Method,
    /// Lifetime of a JWT for that, seconds.
    pub assertion_life: u64,
    /// Claim with the id that the provider has given to somebody.
    pub id_claim: String,
    /// Claim with the groups of a user; empty if the provider decides none.
    pub groups_claim: String,
    /// Groups here for the values of that claim.
    pub group_mappings: Mappings,
    /// Address of its metadata.
    pub well_known: String,
    /// Its issuer.
    pub issuer: String,
    /// Whether `issuer` is a pattern, for providers with many tenants.
    pub issuer_is_pattern: bool,
    /// Address to which browsers go.
    pub authorization_endpoint: String,
    /// Address that exchanges codes.
    pub token_endpoint: String,
    /// Address with profiles.
    pub user_info_endpoint: String,
    /// Address that tells whose a token is.
    pub introspection_endpoint: String,
    /// Address of its public keys.
    pub jwks_uri: String,
    /// Address to which it sends browsers back; empty for this server's login page.
    pub redirect_uri: String,
    /// Address to which a browser goes after a form that the provider has posted; empty for this server's login page.
    pub after_form_post: String,
    /// Whether it posts its answers.
    pub posts: bool,
    /// Scopes that this server asks for.
    pub scopes: Vec<String>,
    /// Separator between scopes.
    pub scope_delimiter: String,
    /// Method of code challenges; `None` for a provider that refuses them.
    pub challenge: Option<Challenge>,
    /// Wanted ways to authenticate.
    pub acr_values: Vec<String>,
    /// Parameter `claims` (OpenID Connect Core §5.5).
    pub claims: String,
    /// Values with which it reports MFA that the realm trusts.
    pub mfa_trust: MfaTrust,
    /// Parameters that ask it for MFA, as `NAME=VALUE`.
    pub mfa_parameters: Vec<String>,
    /// Whether a login for which it reports no time counts as new.
    pub assumes_fresh_login: bool,
    /// Script that translates profiles; empty for none.
    pub transform: String,
    /// Look of its button.
    pub look: Map<String, Value>,
}

/// Method of a code challenge (RFC 7636 §4.2).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Challenge {
    /// Hash.
    S256,
    /// The verifier itself.
    Plain,
}

/// Returns the secret in the document of a provider or node.
///
/// # Errors
/// If it cannot be decrypted.
pub fn secret(app: &AppState, key: &DocumentKey, stored: &Value) -> Result<Option<Zeroizing<String>>, KeyError> {
    // Some modules have it in a section.
    let attribute = if stored.get("core").is_some() { "core/clientSecret" } else { "clientSecret" };
    stored.as_object().map_or(Ok(None), |stored| decrypt_attribute(app.keys(), key, stored, attribute))
}

impl ProviderSettings {
    /// Reads a stored provider.
    pub fn read(stored: &Value) -> Self {
        let text = |name: &str| stored.get(name).and_then(Value::as_str).unwrap_or_default().to_owned();
        let list = |name: &str| {
            let values = stored.get(name).and_then(Value::as_array).into_iter().flatten();
            values.filter_map(|value| value.as_str().map(str::to_owned)).collect()
        };
        let or = |text: String, usual: &str| if text.is_empty() { usual.to_owned() } else { text };
        Self {
            vendor: Vendor::Standard,
            skips_user_info: stored.get("useUserInfo") == Some(&Value::Bool(false)),
            enabled: stored.get("enabled") != Some(&Value::Bool(false)),
            client_id: text("clientId"),
            authentication: match text("clientAuthenticationMethod").as_str() {
                "CLIENT_SECRET_BASIC" => Method::Basic,
                "PRIVATE_KEY_JWT" => Method::PrivateKeyJwt,
                "NONE" => Method::None,
                _ => Method::Post,
            },
            assertion_life: stored.get("privateKeyJwtExpTime").and_then(Value::as_u64).unwrap_or(600),
            id_claim: or(text("authenticationIdKey"), "sub"),
            groups_claim: text("groupsClaim"),
            group_mappings: Mappings::read(stored.get("groupMappings")),
            well_known: text("wellKnownEndpoint"),
            issuer: text("issuer"),
            issuer_is_pattern: text("issuerComparisonCheckType") == "REGEX",
            authorization_endpoint: text("authorizationEndpoint"),
            token_endpoint: text("tokenEndpoint"),
            user_info_endpoint: text("userInfoEndpoint"),
            introspection_endpoint: text("introspectEndpoint"),
            jwks_uri: text("jwksUriEndpoint"),
            redirect_uri: text("redirectURI"),
            after_form_post: text("redirectAfterFormPostURI"),
            posts: text("responseMode") == "FORM_POST",
            scopes: list("scopes"),
            scope_delimiter: or(text("scopeDelimiter"), " "),
            challenge: match text("pkceMethod").as_str() {
                "NONE" => None,
                "PLAIN" => Some(Challenge::Plain),
                _ => Some(Challenge::S256),
            },
            acr_values: list("acrValues"),
            claims: text("claims"),
            mfa_trust: MfaTrust::read(stored),
            mfa_parameters: list("mfaParameters"),
            assumes_fresh_login: stored.get("assumeFreshLogin") == Some(&Value::Bool(true)),
            transform: text("transform"),
            look: stored.get("uiConfig").and_then(Value::as_object).cloned().unwrap_or_default(),
        }
    }

    /// Whether an ID token is expected.
    pub fn is_openid(&self) -> bool {
        self.scopes.iter().any(|scope| scope == "openid")
    }

    /// Returns the script that turns the provider's claims into those that all providers have in common.
    pub fn transform(&self) -> Option<&str> {
        Some(self.transform.as_str()).filter(|script| !script.is_empty() && *script != EMPTY)
    }

    /// Whether `iss` is the configured issuer.
    pub fn is_issuer(&self, configured: &str, iss: &str, tenant: Option<&str>) -> bool {
        match self.issuer_is_pattern {
            true => Regex::new(&format!("^(?:{configured})$")).is_ok_and(|pattern| pattern.is_match(iss)),
            false => configured == iss || self.vendor.is_issuer_alias(configured, iss, tenant),
        }
    }

    /// Returns the parameters that ask for a login which meets `wanted` (OpenID Connect Core §3.1.2.1).
    pub fn login_parameters(&self, wanted: LoginRequirement) -> BTreeMap<&str, String> {
        let mut parameters =
            BTreeMap::from([("acr_values", self.acr_values.join(" ")), ("claims", self.claims.clone())]);

        if wanted.mfa && self.mfa_trust.is_enabled() {
            if !self.mfa_trust.classes().is_empty() {
                parameters.insert("acr_values", self.mfa_trust.classes().join(" "));
            }
            let configured = self.mfa_parameters.iter().filter(|text| is_mfa_parameter(text));
            parameters
                .extend(configured.filter_map(|text| text.split_once('=')).map(|(name, value)| (name, value.into())));
        }

        if let Some(max_age) = wanted.max_age {
            parameters.insert("max_age", max_age.to_string());
            if max_age == 0 && self.vendor.has_login_prompt() {
                parameters.insert("prompt", "login".to_owned());
            }
        }

        parameters.retain(|_, value| !value.is_empty());
        parameters
    }

    /// Returns the address to which the browser goes.
    pub(super) fn address(
        &self,
        mut endpoint: Url,
        request: &Request,
        has_issuer: bool,
        scopes: &[String],
        wanted: LoginRequirement,
    ) -> String {
        let is_openid = has_issuer || self.is_openid();
        let of_login = self.login_parameters(if is_openid { wanted } else { LoginRequirement::default() });

        // The endpoint's URL may have its own `prompt`, and no parameter may occur twice.
        let mut fixed: Vec<(String, String)> = endpoint.query_pairs().into_owned().collect();
        fixed.retain(|(name, _)| !of_login.contains_key(name.as_str()));
        {
            let mut query = endpoint.query_pairs_mut();
            query.clear().extend_pairs(fixed);
            query
                .append_pair("response_type", "code")
                .append_pair("client_id", &self.client_id)
                .append_pair("redirect_uri", &request.redirect_uri)
                .append_pair("state", &request.state);
            if !scopes.is_empty() {
                query.append_pair("scope", &scopes.join(&self.scope_delimiter));
            }
            if is_openid {
                query.append_pair("nonce", &request.nonce);
            }
            match self.challenge {
                None => {}
                Some(Challenge::Plain) => {
                    query
                        .append_pair("code_challenge", &request.verifier)
                        .append_pair("code_challenge_method", "plain");
                }
                Some(Challenge::S256) => {
                    let challenge = URL_SAFE_NO_PAD.encode(secrets::s256(&request.verifier).0);
                    query.append_pair("code_challenge", &challenge).append_pair("code_challenge_method", "S256");
                }
            }
            query.extend_pairs(of_login);
            if self.posts {
                query.append_pair("response_mode", "form_post");
            }
        }
        endpoint.into()
    }

    /// Returns the id that the provider has given to somebody.
    ///
    /// # Errors
    /// If there is none, or if it could belong to somebody else tomorrow.
    pub(super) fn subject(&self, claims: &Map<String, Value>) -> Result<String, ProviderError> {
        let text = |name: &str| match claims.get(name) {
            Some(Value::String(text)) if !text.is_empty() && text.len() <= 255 => Some(text.clone()),
            // Others are rounded, and could be those of several people.
            Some(Value::Number(number)) => number.as_u64().map(|number| number.to_string()),
            _ => None,
        };
        let key = self.id_claim.as_str();
        let is_verified = claims.get("email_verified").is_some_and(|given| *given == true || *given == "true");
        if key == "email" && !is_verified {
            return Err(ProviderError::of("it has not verified the address that is its authenticationIdKey"));
        }
        let found = match key {
            // Exports name one also for providers that only have the other.
            "id" | "sub" => text(key).or_else(|| text("sub")).or_else(|| text("id")),
            key => text(key),
        };
        found.ok_or_else(|| ProviderError::of(format!("its profile has no {key}, which is its authenticationIdKey")))
    }
}
