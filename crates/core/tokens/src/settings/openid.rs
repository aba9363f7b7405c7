//! Settings of provider and client that concern OpenID Connect only.

use super::{
    claim_mappings::ClaimMapping,
    client_groups::ClientGroups,
    config::{
        client::{AdvancedClientConfig, OidcClientConfig},
        provider::ProviderConfig,
    },
    provider::Provider,
    texts::{Texts, scope_names},
};
use crate::error::{Code, Error, Result};
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_app::identity::{login::Login, mfa};
use quorate_base::text::web::origin_of;
use quorate_crypto::secrets;
use std::{borrow::Cow, collections::BTreeSet, sync::Arc};

pub use super::config::values::SubjectType;

/// Value of `acr` if no requested class was reached (ISO/IEC 29115).
pub const NOT_REACHED: &str = "0";

/// Salt of AM's default configuration. Subjects made with it can be computed by anybody.
const WELL_KNOWN_SALT: &str = "changeme";

/// OpenID Connect settings of a provider.
#[derive(Clone, Debug)]
pub struct OpenIdProvider {
    /// Authentication context classes, each with the journey that reaches it.
    pub classes: Vec<(Box<str>, Box<str>)>,
    /// Classes that apply if neither the request nor the client names any.
    pub default_classes: Vec<Box<str>>,
    /// Authentication methods (`amr`), each with the journey, type of node or module that uses it.
    pub methods: Vec<(Box<str>, Box<str>)>,
    /// Whether the parameter `claims` is supported.
    pub claims_parameter: bool,
    /// Whether ID tokens refer to the session: `sid` and `org.forgerock.openidconnect.ops`.
    pub refers_to_session: bool,
    /// Whether callers of `idtokeninfo` authenticate.
    pub guards_token_info: bool,
    /// Whether WebFinger is served.
    pub discovery: bool,
    /// Whether the key set repeats an RSA key for each of its algorithms.
    pub all_key_algorithms: bool,
    /// Address of the keys in metadata, if it is not this server's.
    pub keys_url: Option<String>,
    /// Claims that metadata lists beside those of the server.
    pub claims: Vec<Arc<str>>,
    /// Names of claims on the consent page, unless the client has its own.
    pub claim_texts: Texts,
    /// Attribute of users with the name that the consent page shows.
    pub display_name: Box<str>,
    /// Template for the URL of the login page.
    pub login_url: Option<Box<str>>,
    /// Attribute of users that holds saved consent.
    pub consent_attribute: Option<Box<str>>,
    /// Attributes of users that hold the times of the last change and of the creation. Empty unless both are named.
    pub timestamps: Vec<Box<str>>,
    /// Supported subject types.
    pub subject_types: BTreeSet<SubjectType>,
    /// Salt of pairwise subjects.
    salt: Option<Box<str>>,
}

/// OpenID Connect settings of a client.
#[derive(Clone, Debug)]
pub struct OpenIdClient {
    /// Type of its subjects.
    pub subject_type: SubjectType,
    /// Authentication context classes that apply if the request names none.
    pub default_classes: Vec<Box<str>>,
    /// Classes of which a login must have one; empty for any login.
    pub accepted_classes: Vec<Box<str>>,
    /// Names of claims on the consent page.
    pub claim_texts: Texts,
    /// URIs to which a logout may lead.
    pub logout_uris: Vec<Box<str>>,
    /// Claims from user attributes.
    pub claim_mappings: Vec<ClaimMapping>,
    /// Who may sign in, and with which roles.
    pub groups: ClientGroups,
    /// Whether ID tokens contain the claims of the granted scopes.
    pub has_scope_claims: bool,
    /// Origin whose pages ask for changes of the session.
    pub session_origin: Option<Box<str>>,
    /// Address that learns of the end of sessions.
    pub backchannel: Option<LogoutEndpoint>,
    /// Document that lists the redirection URIs of clients with the same subjects.
    sector: Option<Box<str>>,
}

/// Endpoint of a client for logout tokens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogoutEndpoint {
    /// URL that gets the token.
    pub url: Box<str>,
    /// Whether the token has to name the session.
    pub wants_session: bool,
}

fn non_empty(list: &[Box<str>]) -> Vec<Box<str>> {
    list.iter().filter(|text| !text.is_empty()).cloned().collect()
}

impl OpenIdProvider {
    pub(super) fn compile(config: &ProviderConfig) -> Self {
        let ProviderConfig { advanced, oidc, advanced_oidc, consent, .. } = config;
        Self {
            classes: advanced_oidc.loa_mapping.clone(),
            default_classes: non_empty(&advanced_oidc.default_acr),
            methods: advanced_oidc.amr_mappings.clone(),
            claims_parameter: advanced_oidc.claims_parameter_supported,
            refers_to_session: advanced_oidc.store_ops_tokens,
            guards_token_info: advanced_oidc.id_token_info_client_authentication_enabled,
            discovery: oidc.oidc_discovery_endpoint_enabled,
            all_key_algorithms: advanced_oidc.include_all_kty_alg_combinations_in_jwks_uri,
            keys_url: advanced_oidc.jkws_uri.clone(),
            claims: scope_names(&oidc.supported_claims),
            claim_texts: Texts::of_scopes(&oidc.supported_claims),
            display_name: advanced.display_name_attribute.clone(),
            login_url: advanced.custom_login_url_template.clone(),
            consent_attribute: consent.saved_consent_attribute.clone(),
            timestamps: match (&advanced.modified_timestamp_attribute, &advanced.created_timestamp_attribute) {
                (Some(modified), Some(created)) => vec![modified.clone(), created.clone()],
                _ => Vec::new(),
            },
            subject_types: advanced
                .supported_subject_types
                .iter()
                .filter_map(|name| SubjectType::from_name(name))
                .collect(),
            salt: advanced.hash_salt.clone(),
        }
    }

    /// Returns the journey to which `loaMapping` maps a class.
    fn journey_of(&self, class: &str) -> Option<&str> {
        self.classes.iter().find(|(mapped, _)| **mapped == *class).map(|(_, journey)| &**journey)
    }

    /// Returns the `amr` values of a session: those whose journey, type of node or module is in `used`.
    pub fn methods_of(&self, used: &[&str]) -> Vec<Box<str>> {
        self.methods.iter().filter(|(_, by)| used.contains(&&**by)).map(|(method, _)| method.clone()).collect()
    }
}

impl OpenIdClient {
    pub(super) fn compile(advanced: &AdvancedClientConfig, oidc: &OidcClientConfig) -> Self {
        // Files have no field for this setting, and applications such as Synapse reject a logout token without `sid`.
        let wants_session = oidc.backchannel_logout_session_required || advanced.declared_type.is_some();

        Self {
            subject_type: advanced.subject_type,
            default_classes: non_empty(&oidc.default_acr_values),
            accepted_classes: non_empty(&oidc.accepted_acr_values),
            claim_texts: Texts::of_scopes(&oidc.claims),
            groups: ClientGroups::compile(oidc),
            claim_mappings: oidc.claim_mappings.iter().filter_map(|row| ClaimMapping::parse(row)).collect(),
            has_scope_claims: oidc.scope_claims_in_id_token,
            logout_uris: non_empty(&oidc.post_logout_redirect_uri),
            session_origin: oidc.client_session_uri.as_deref().and_then(origin_of).map(Into::into),
            backchannel: oidc.backchannel_logout_uri.clone().map(|url| LogoutEndpoint { url, wants_session }),
            sector: advanced.sector_identifier_uri.clone(),
        }
    }

    /// Whether a login has one of the classes that the client accepts.
    pub fn accepts_login(&self, provider: &OpenIdProvider, login: Login<'_>) -> bool {
        let has_class = |class: &str| match class {
            mfa::CLASS => login.has_second_factor(),
            _ => {
                login.class() == Some(class) || provider.journey_of(class).is_some_and(|it| login.journey() == Some(it))
            }
        };
        self.accepted_classes.is_empty() || self.accepted_classes.iter().any(|class| has_class(class))
    }

    /// Like [`accepts_login`](Self::accepts_login), for the login behind an existing token. A token does not always
    /// record the journey with which it has met a class.
    pub fn accepts_login_of_token(&self, provider: &OpenIdProvider, login: Login<'_>) -> bool {
        let is_by_journey = |class: &str| class != mfa::CLASS && provider.journey_of(class).is_some();

        self.accepts_login(provider, login)
            || (login.journey().is_none() && self.accepted_classes.iter().any(|class| is_by_journey(class)))
    }

    /// Returns the subject by which the client knows `owner`, in ID tokens and userinfo.
    ///
    /// A pairwise subject is `BASE64(SHA-256(sector host ‖ owner ‖ salt))`, as in AM, so that subjects stay the same
    /// when a realm moves here.
    ///
    /// # Errors
    /// `server_error` if pairwise subjects are not configured completely.
    pub fn subject<'o>(&self, provider: &Provider, redirect_uris: &[Box<str>], owner: &'o str) -> Result<Cow<'o, str>> {
        if self.subject_type == SubjectType::Public {
            return Ok(Cow::Borrowed(owner));
        }
        let openid = &provider.openid;
        let misconfigured = |description: &'static str| {
            tracing::warn!("no pairwise subject can be issued: {description}");
            Error::new(Code::ServerError, description)
        };
        if !openid.subject_types.contains(&SubjectType::Pairwise) {
            return Err(misconfigured("The provider does not support the client's subject type"));
        }
        let salt = openid.salt.as_deref().filter(|salt| *salt != WELL_KNOWN_SALT);
        let salt = salt.ok_or_else(|| misconfigured("The provider has no salt of its own for pairwise subjects"))?;
        let host = self.sector_host(redirect_uris);
        let host = host.ok_or_else(|| misconfigured("The client needs a sector identifier URI"))?;
        Ok(Cow::Owned(STANDARD.encode(secrets::sha256(format!("{host}{owner}{salt}").as_bytes()))))
    }

    /// Returns the host of the sector identifier URI, or the one that all redirection URIs have.
    fn sector_host(&self, redirect_uris: &[Box<str>]) -> Option<String> {
        let host = |uri: &str| url::Url::parse(uri).ok()?.host_str().map(str::to_owned);
        if let Some(sector) = &self.sector {
            return host(sector);
        }
        let (first, others) = redirect_uris.split_first()?;
        let first = host(first)?;
        others.iter().all(|uri| host(uri).as_deref() == Some(&*first)).then_some(first)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_app::state::settings::SettingsGroup;
    use serde_json::{Value, json};

    fn subject(client: Value, uris: &[&str], salt: &str) -> std::result::Result<String, String> {
        let provider = Provider::compile(&json!({ "advancedOAuth2Config": { "hashSalt": salt } }));
        let uris: Vec<Box<str>> = uris.iter().map(|uri| Box::from(*uri)).collect();
        let client = OpenIdClient::compile(&AdvancedClientConfig::of_section(&client), &OidcClientConfig::default());
        let subject = client.subject(&provider, &uris, "demo").map(Cow::into_owned);
        subject.map_err(|error| error.description().to_owned())
    }

    #[test]
    fn pairwise_subjects_are_those_of_the_reference() {
        let expected = Ok("cy0xNn1uB81ZVSTLL5RF13ZbFV8DArGaftZBT4o9t5g=".to_owned());
        let pairwise = json!({ "subjectType": "Pairwise" });
        let uris = ["https://rp.example.com/a", "https://rp.example.com:8443/b"];
        assert_eq!(subject(pairwise.clone(), &uris, "s3cr3t-salt"), expected);
        let sector = json!({ "subjectType": "pairwise", "sectorIdentifierUri": "https://rp.example.com/uris.json" });
        assert_eq!(subject(sector, &["https://a.example/", "https://b.example/"], "s3cr3t-salt"), expected);
        assert_eq!(subject(json!({}), &uris, "changeme"), Ok("demo".to_owned()));
        for (uris, salt) in [(&uris[..], "changeme"), (&uris, ""), (&[], "x"), (&["https://a/", "https://b/"], "x")] {
            assert!(subject(pairwise.clone(), uris, salt).is_err(), "{uris:?} {salt}");
        }
    }
}
