//! A registered client, compiled from its document once per revision.
//!
//! | RFC           | requirement                     | implemented in                                      |
//! |---------------|---------------------------------|-----------------------------------------------------|
//! | 6749 §2.1     | confidential and public clients | [`Client::public`]                                  |
//! | 6749 §3.1.2.2 | registered redirection URIs     | [`Client::redirect_uris`]                           |
//! | 7591 §2       | grant types and response types  | [`Client::grant_types`], [`Client::response_types`] |
//! | 7591 §2       | authentication method, keys     | [`Client::auth_method`], [`Client::keys`]           |

use super::{
    backchannel::BackchannelClient,
    certificate::CertificateSettings,
    checks, client_groups,
    client_secret::{self, Secrets},
    config::{
        client::{AdvancedClientConfig, CoreClientConfig, OidcClientConfig, SigningClientConfig, UmaClientConfig},
        values::{ANY_ALGORITHM, AccessTokenProfile, ClientType, METADATA_DOCUMENT, REGISTRATION, Registrant, Status},
    },
    exchange::ExchangeSettings,
    grant_type::GrantTypes,
    may_act,
    openid::{OpenIdClient, SubjectType},
    overrides::Overrides,
    protection::Protection,
    provider::{self, Provider},
    security_profile::Profile,
    texts::{Texts, scope_names},
};
use crate::{error::Result, keycloak::KeycloakProfile};
use quorate_app::{
    app::{AppState, published::Reach},
    identity::{names, party_keys::PartyKeys, realms},
    state::{
        cli_client, inheritance,
        settings::SettingsGroup,
        views::{Entry, Views},
    },
};
use quorate_base::text::{locales::Locales, uri::redirect_uri};
use quorate_crypto::jose::{SignatureAlgorithm, UnverifiedJwt, jwe::Encryption};
use quorate_raft::{LogPosition, RealmPath};
use serde_json::{Map, Value};
use std::{borrow::Cow, collections::BTreeSet, sync::Arc};

pub use super::config::values::{AuthMethod, ClientPkce, Lifetime};

/// Scope that allows its client to introspect all tokens of its realm.
pub const INTROSPECT_ALL: &str = "am-introspect-all-tokens";
/// Scope that allows its client to introspect the tokens of all realms.
pub const INTROSPECT_ANY_REALM: &str = "am-introspect-all-tokens-any-realm";
/// Scope that allows a client to evaluate policies of its realm over AuthZEN. An extension.
pub const EVALUATE: &str = "am-evaluate-policies";
/// Scope that allows a client to have streams of events (Shared Signals).
pub const MANAGE_STREAMS: &str = "ssf.manage";
/// Scope that allows a client to read its streams, and to change nothing.
pub const READ_STREAMS: &str = "ssf.read";

/// A registered client. It proves nothing about the caller: the caller may not be authenticated.
#[derive(Clone, Debug)]
pub struct Client {
    /// Whether the client may make requests at all.
    pub active: bool,
    /// Whether the client is public: it cannot keep a secret.
    pub public: bool,
    /// Whether it has a declared type.
    pub has_type: bool,
    /// Its secrets.
    pub secrets: Secrets,
    /// Whether it uses its secret as a key.
    pub signs_with_secret: bool,
    /// Registered redirection URIs.
    pub redirect_uris: Vec<Box<str>>,
    /// Prefixes of further redirection URIs, if it [may use them](Self::may_use_prefixes).
    pub redirect_prefixes: Vec<Box<str>>,
    /// The same for the URIs to which browsers return after a logout.
    pub logout_prefixes: Vec<Box<str>>,
    /// Addresses to which browsers return after UMA claims gathering.
    pub claims_redirect_uris: Vec<Box<str>>,
    /// Origins whose pages may call the endpoints that clients use directly (see `quorate_oauth2::cors`).
    pub javascript_origins: Vec<String>,
    /// Whether the port of a loopback URI is ignored (RFC 8252 §7.3).
    pub any_loopback_port: bool,
    /// Scopes that it may request: `scopes`, then `defaultScopes`.
    pub scopes: Vec<Arc<str>>,
    /// Scopes that it gets if the request names none.
    pub default_scopes: Vec<Arc<str>>,
    /// Grant types that it may use.
    pub grant_types: GrantTypes,
    /// Response types that it may request.
    pub response_types: Vec<BTreeSet<Box<str>>>,
    /// Authentication method at the token endpoint.
    pub auth_method: AuthMethod,
    /// Its public keys.
    pub keys: PartyKeys,
    /// Its TLS certificate.
    pub certificate: CertificateSettings,
    /// Algorithms with which it signs assertions to authenticate.
    pub assertion_algorithms: Vec<SignatureAlgorithm>,
    /// Whether it gets only tokens that are bound to a key (RFC 9449 §5.2).
    pub must_prove_key: bool,
    /// Whether the proofs of its key need a nonce of this server (RFC 9449 §8).
    pub proofs_need_nonce: bool,
    /// Algorithms with which it signs its authorization requests.
    pub request_algorithms: Vec<SignatureAlgorithm>,
    /// Addresses of request objects.
    pub request_uris: Vec<Box<str>>,
    /// Whether it has to sign its authorization requests (RFC 9101 §10.5).
    pub must_sign_requests: bool,
    /// Response modes that it may use; `None` for all.
    pub response_modes: Option<Vec<Box<str>>>,
    /// Whether its client-based tokens have the form of RFC 9068.
    pub has_standard_tokens: bool,
    /// Its settings of the token profile `keycloak`, if it has that profile.
    pub keycloak: Option<KeycloakProfile>,
    /// Its exception from the provider's rule for PKCE.
    pub pkce: Option<ClientPkce>,
    /// Types of authorization details that it may request (RFC 9396 §10).
    pub authorization_details_types: Vec<Box<str>>,
    /// Whether it has to push its authorization requests (RFC 9126 §6).
    pub must_push: bool,
    /// Settings for backchannel authentication.
    pub backchannel: BackchannelClient,
    /// Security profile that it has to follow.
    pub security_profile: Option<Profile>,
    /// Whether the administrator consented for all users.
    pub consent_implied: bool,
    /// Names of the client on the consent page.
    pub names: Texts,
    /// Its descriptions on the consent page.
    pub descriptions: Texts,
    /// Addresses of its home page, privacy policy and terms of service.
    pub links: [Texts; 3],
    /// Names of its scopes on the consent page.
    pub scope_texts: Texts,
    /// Lifetime of authorization codes, seconds; `None` inherits.
    pub code_lifetime: Option<u64>,
    /// Lifetime of access tokens, seconds; `None` inherits.
    pub access_lifetime: Option<u64>,
    /// Lifetime of refresh tokens; `None` inherits.
    pub refresh_lifetime: Option<Lifetime>,
    /// Lifetime of refresh tokens for offline access, seconds; `None` for that of the others.
    pub offline_refresh_lifetime: Option<u64>,
    /// Age of the login from which a grant for offline access gets no more tokens, seconds; `None` inherits.
    pub offline_max_grant_age: Option<u64>,
    /// Time for which a replaced refresh token still works, seconds; `None` inherits.
    pub refresh_grace: Option<u64>,
    /// Whether a refresh extends its refresh token, where it would otherwise replace it.
    pub reuses_refresh_tokens: bool,
    /// Lifetime of ID tokens, seconds; `None` inherits.
    pub id_token_lifetime: Option<u64>,
    /// Signing algorithm of ID tokens; `None` if ID tokens cannot be issued in the configured form.
    pub id_token_algorithm: Option<SignatureAlgorithm>,
    /// Signing algorithm of authorization responses; `None` if they cannot be issued in the configured form.
    pub response_algorithm: Option<SignatureAlgorithm>,
    /// Encryption of signed authorization responses.
    pub response_encryption: Option<Encryption>,
    /// Default `max_age`, seconds.
    pub default_max_age: Option<u64>,
    /// Who may act for the subjects of its tokens: the claim `may_act`.
    pub may_act: Option<Value>,
    /// Settings for token exchange.
    pub exchange: ExchangeSettings,
    /// Whether the client registered itself without a token, and no administrator has vouched for it since.
    pub is_unknown: bool,
    /// Whether the client registered itself in any way, instead of being created by an administrator.
    pub is_self_registered: bool,
    /// Whether its id is the URL of the document from which its settings come.
    pub has_metadata_document: bool,
    /// Addresses that its URLs may lead to.
    pub reach: Reach,
    /// Settings for OpenID Connect only.
    pub openid: OpenIdClient,
    /// Encryption of ID tokens.
    pub id_token_encryption: Option<Encryption>,
    /// Form of userinfo responses; `None` for JSON.
    pub userinfo: Option<Protection>,
    /// Form of introspection responses; `None` for JSON.
    pub introspection: Option<Protection>,
    /// Algorithm of introspection responses that it asks for as JWTs (RFC 9701 §4).
    pub introspection_algorithm: Option<SignatureAlgorithm>,
    /// Settings that replace the provider's.
    pub overrides: Option<Overrides>,
}

/// Returns the value of `dynamicRegistration`, if it is set. Not every value is a [`Registrant`].
fn origin(document: &Value) -> Option<&str> {
    let (section, name) = AdvancedClientConfig::dynamic_registration().place();
    document[section][name].as_str().filter(|origin| !origin.is_empty())
}

/// Names the settings in a client's document that nodes of release 0.4 would ignore or misread, if it has any.
pub fn needs_format_level_6(document: &Value) -> Option<&'static str> {
    let advanced = AdvancedClientConfig::of_document(document);

    if advanced.access_token_profile == Some(AccessTokenProfile::Keycloak) || advanced.pkce.is_some() {
        return Some("pkce, and the token profile keycloak,");
    }
    let has_new_groups = client_groups::needs_format_level_6(&OidcClientConfig::of_document(document));
    has_new_groups.then_some("claimGroups, and places in roleGroups,")
}

/// Names a setting in a client's document that nodes of release 0.5 would ignore, if it has one.
pub fn needs_format_level_7(document: &Value) -> Option<&'static str> {
    let places = [
        AdvancedClientConfig::redirect_uri_prefixes().place(),
        AdvancedClientConfig::post_logout_uri_prefixes().place(),
        AdvancedClientConfig::reusable_refresh_tokens().place(),
        OidcClientConfig::hidden_scopes().place(),
        OidcClientConfig::omit_default_audience().place(),
    ];
    let is_set = |value: &Value| *value == true || value.as_array().is_some_and(|list| !list.is_empty());

    places.into_iter().find(|&(section, name)| is_set(&document[section][name])).map(|(_, name)| name)
}

impl Client {
    /// Whether the client must not have bearer tokens.
    pub const fn needs_bound_tokens(&self, provider: &Provider) -> bool {
        self.must_prove_key || (provider.binds_to_certificates && self.certificate.binds_tokens)
    }

    /// Whether its prefixes of URIs count. FAPI requires exact URIs, and nobody has reviewed a self-registered client.
    pub fn may_use_prefixes(&self, provider: &Provider) -> bool {
        !self.is_self_registered && Profile::of(provider, self).is_none()
    }

    /// Returns an active client and its generation. The client is not authenticated.
    pub fn find(app: &AppState, realm: &RealmPath, id: &str) -> Option<(Arc<Self>, LogPosition)> {
        let entry = app.views().client(realm, id)?;
        let (client, generation) = Self::of(app.views(), realm, id, &entry);
        client.active.then_some((client, generation))
    }

    /// Returns the name that people see; without one, the client's `id`.
    pub fn name<'n>(&'n self, locales: &Locales, id: &'n str) -> &'n str {
        self.names.find("", locales).filter(|name| !name.is_empty()).unwrap_or(id)
    }

    /// Returns the host that publishes the client's metadata document, if the client with this `id` has one.
    pub fn document_host<'i>(&self, id: &'i str) -> Option<&'i str> {
        id.strip_prefix("https://").filter(|_| self.has_metadata_document)?.split('/').next()
    }

    /// Compiles a document of kind `OAuth2Client`. Anything that is not a client document becomes an inactive client.
    pub fn compile(document: &Value) -> Self {
        let core = CoreClientConfig::of_document(document);
        let advanced = AdvancedClientConfig::of_document(document);
        let oidc = OidcClientConfig::of_document(document);
        let signing = SigningClientConfig::of_document(document);
        let uma = UmaClientConfig::of_document(document);
        let all_scopes = [&core.scopes[..], &core.default_scopes[..]].concat();
        let id_token_algorithm = SignatureAlgorithm::parse(&signing.id_token_signed_response_alg);
        let id_token_encryption = signing.id_token_encryption_enabled.then(|| {
            Encryption::parse(Some(&signing.id_token_encryption_algorithm), Some(&signing.id_token_encryption_method))
        });
        let response_encryption = signing.authorization_response_encryption_algorithm.as_deref().map(|algorithm| {
            Encryption::parse(Some(algorithm), signing.authorization_response_encryption_method.as_deref())
        });
        // An update can remove the attribute, but not the record. An export has only the attribute.
        let (origin, record) = (origin(document), &document[REGISTRATION]);
        let is_self_registered = origin.is_some() || record.is_object();
        let is_unknown = advanced.dynamic_registration == Some(Registrant::Anyone) || origin == Some(METADATA_DOCUMENT);
        let has_metadata_document = origin == Some(METADATA_DOCUMENT) || record.get(METADATA_DOCUMENT).is_some();
        let reach = if is_unknown || has_metadata_document { Reach::Public } else { Reach::Configured };
        // 0 means "inherit".
        let own = |seconds: u64| (seconds > 0).then_some(seconds);
        Self {
            active: document.is_object() && core.status == Status::Active,
            public: core.client_type == ClientType::Public,
            has_type: advanced.declared_type.is_some(),
            secrets: Secrets::compile(document),
            signs_with_secret: client_secret::is_key(document),
            // Earlier releases stored any text.
            claims_redirect_uris: uma.claims_redirection_uris.into_iter().filter(|uri| redirect_uri(uri)).collect(),
            javascript_origins: advanced.javascript_origins.iter().filter_map(|text| checks::origin(text)).collect(),
            any_loopback_port: core.loopback_interface_redirection || is_self_registered,
            scopes: scope_names(&all_scopes),
            default_scopes: scope_names(&core.default_scopes),
            grant_types: advanced.grant_types,
            response_types: advanced.response_types.iter().map(|combination| words(combination)).collect(),
            auth_method: advanced.token_endpoint_auth_method,
            keys: PartyKeys::compile_with(&signing.keys, reach),
            certificate: CertificateSettings::compile(&signing),
            assertion_algorithms: assertion_algorithms(
                signing.token_endpoint_auth_signing_algorithm.as_deref(),
                advanced.token_endpoint_auth_method == AuthMethod::SecretJwt,
            ),
            must_prove_key: advanced.dpop_bound_access_tokens,
            proofs_need_nonce: advanced.dpop_nonce_required,
            request_algorithms: match &signing.request_parameter_signed_alg {
                Some(name) => SignatureAlgorithm::parse(name).into_iter().collect(),
                None => SignatureAlgorithm::all().collect(),
            },
            must_sign_requests: advanced.require_signed_request_object,
            has_standard_tokens: advanced.access_token_profile == Some(AccessTokenProfile::Rfc9068),
            keycloak: KeycloakProfile::compile(&advanced, &oidc),
            pkce: advanced.pkce,
            must_push: advanced.require_pushed_authorization_requests,
            backchannel: BackchannelClient::compile(&advanced),
            security_profile: advanced.security_profile,
            consent_implied: advanced.is_consent_implied,
            names: Texts::of_names(if advanced.name.is_empty() { &core.client_name } else { &advanced.name }),
            descriptions: Texts::of_names(&advanced.descriptions),
            links: [&advanced.client_uri, &advanced.policy_uri, &advanced.tos_uri].map(|links| Texts::of_links(links)),
            scope_texts: Texts::of_scopes(&all_scopes),
            code_lifetime: own(core.authorization_code_lifetime),
            access_lifetime: own(core.access_token_lifetime),
            refresh_lifetime: Some(core.refresh_token_lifetime).filter(|lifetime| *lifetime != Lifetime::Seconds(0)),
            offline_refresh_lifetime: own(advanced.offline_refresh_token_lifetime),
            offline_max_grant_age: own(advanced.offline_max_grant_lifetime),
            refresh_grace: own(advanced.refresh_token_grace_period),
            reuses_refresh_tokens: advanced.reusable_refresh_tokens && core.client_type != ClientType::Public,
            id_token_lifetime: own(oidc.jwt_token_lifetime),
            userinfo: Protection::userinfo(&signing, id_token_algorithm),
            introspection: Protection::introspection(&signing),
            introspection_algorithm: SignatureAlgorithm::parse(&signing.token_introspection_signed_response_alg),
            // What should be encrypted is never issued in the clear.
            response_algorithm: SignatureAlgorithm::parse(&signing.authorization_response_signing_algorithm)
                .filter(|_| response_encryption != Some(None)),
            response_encryption: response_encryption.flatten(),
            id_token_algorithm: id_token_algorithm.filter(|_| id_token_encryption != Some(None)),
            id_token_encryption: id_token_encryption.flatten(),
            default_max_age: oidc.default_max_age_enabled.then_some(oidc.default_max_age),
            may_act: may_act::claim(&advanced.may_act_clients, &advanced.may_act_subjects),
            exchange: ExchangeSettings::compile(&advanced),
            is_unknown,
            is_self_registered,
            has_metadata_document,
            reach,
            openid: OpenIdClient::compile(&advanced, &oidc),
            overrides: Overrides::compile(document),
            redirect_uris: core.redirection_uris,
            redirect_prefixes: advanced.redirect_uri_prefixes,
            logout_prefixes: advanced.post_logout_uri_prefixes,
            request_uris: advanced.request_uris,
            response_modes: Some(advanced.response_modes).filter(|modes| !modes.is_empty()),
            authorization_details_types: advanced.authorization_details_types,
        }
    }

    /// Returns a stored client of `realm` with inherited settings, and the generation that applies to it: the newest of
    /// its own, its group's, its realm's and its provider's.
    pub fn of(views: &Views, realm: &RealmPath, id: &str, entry: &Entry) -> (Arc<Self>, LogPosition) {
        let (client, generation) = Self::compiled(views, entry);
        let outer = realms::state(views, realm).with(provider::state(views, realm));
        let is_stopped =
            client.has_metadata_document && !Provider::in_views(views, realm).registration.allows_document(id);
        let client = if is_stopped { Arc::new(Self { active: false, ..Self::clone(&client) }) } else { client };

        // `quorate login` listens on a free port, also where a file has declared its client.
        let needs_any_port = id == cli_client::ID && client.public && !client.any_loopback_port;
        let client =
            if needs_any_port { Arc::new(Self { any_loopback_port: true, ..Self::clone(&client) }) } else { client };

        (client, generation.max(outer.generation))
    }

    /// Returns the client and its generation or its group's. All callers use this function to get the compiled form,
    /// which is cached per revision of the client and of its group.
    fn compiled(views: &Views, entry: &Entry) -> (Arc<Self>, LogPosition) {
        let group = inheritance::group(views, entry);
        let client = inheritance::compiled(entry, group.as_deref(), |whole, has_group| {
            let client = Self::compile(whole);
            // If the group is missing, its settings are unknown: deny.
            Self { active: client.active && has_group, ..client }
        });
        let generation = match &group {
            Some(group) => inheritance::account_state(entry, Some(group)).generation,
            None => entry.document.generation,
        };
        (client, generation)
    }

    /// Returns the subject by which the client knows `owner`, in ID tokens and userinfo.
    ///
    /// # Errors
    /// As [`OpenIdClient::subject`].
    pub fn subject<'o>(&self, app: &AppState, realm: &RealmPath, owner: &'o str) -> Result<Cow<'o, str>> {
        if self.openid.subject_type == SubjectType::Public {
            return Ok(names::subject(app.views(), realm, owner));
        }
        self.openid.subject(&Provider::of(app, realm), &self.redirect_uris, owner)
    }

    /// Returns the claims of a JWT if the client has signed it, with one of the algorithms `allowed`.
    pub async fn verify<'s>(
        &self,
        app: &AppState,
        signed: &'s UnverifiedJwt<'_>,
        allowed: &[SignatureAlgorithm],
    ) -> Option<&'s Map<String, Value>> {
        match signed.algorithm {
            other if !allowed.contains(&other) => None,
            SignatureAlgorithm::Key(algorithm) => signed.verify(&*self.keys.keys_for(app, signed).await, &[algorithm]),
            SignatureAlgorithm::Secret(_) if self.public => None,
            SignatureAlgorithm::Secret(_) => {
                self.secrets.keys(app).find_map(|secret| signed.verify_with_secret(&secret))
            }
        }
    }

    /// The scope `name` if the profile has it.
    pub fn scope(&self, name: &str) -> Option<&Arc<str>> {
        self.scopes.iter().find(|scope| ***scope == *name)
    }
}

/// Returns the algorithms with which a client signs: the `named` one, or all that fit its method.
fn assertion_algorithms(named: Option<&str>, by_secret: bool) -> Vec<SignatureAlgorithm> {
    let fits = |algorithm: &SignatureAlgorithm| algorithm.asymmetric().is_none() == by_secret;
    match named.filter(|name| *name != ANY_ALGORITHM).map(SignatureAlgorithm::parse) {
        Some(Some(one)) if fits(&one) => vec![one],
        // The usual value of the attribute is RS256, also for clients that sign with their secret.
        Some(_) if !by_secret => Vec::new(),
        _ => SignatureAlgorithm::all().filter(fits).collect(),
    }
}

fn words(combination: &str) -> BTreeSet<Box<str>> {
    combination.split(' ').filter(|word| !word.is_empty()).map(Into::into).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_crypto::keys::Algorithm;
    use serde_json::json;

    #[test]
    fn absent_members_have_the_documented_defaults() {
        let client = Client::compile(&json!({}));
        assert!(client.active && !client.public && client.secrets.current.is_none());
        assert_eq!(
            (client.auth_method, client.id_token_algorithm),
            (AuthMethod::Basic, Some(SignatureAlgorithm::Key(Algorithm::RS256)))
        );
        assert_eq!(client.grant_types, GrantTypes::of(["authorization_code"].into_iter()));
        assert!(client.scopes.is_empty() && client.overrides.is_none() && client.code_lifetime.is_none());
    }

    #[test]
    fn what_is_no_client_document_is_inactive() {
        assert!(!Client::compile(&Value::Null).active);
        assert!(!Client::compile(&json!({ "coreOAuth2ClientConfig": { "status": "Inactive" } })).active);
    }

    #[test]
    fn scopes_lose_their_texts_and_include_the_defaults() {
        let client = Client::compile(&json!({ "coreOAuth2ClientConfig": {
            "scopes": ["read|en|Read", "api://svc/x", "read"], "defaultScopes": ["write|Write", "read"] } }));
        let names: Vec<&str> = client.scopes.iter().map(|scope| &**scope).collect();
        assert_eq!(names, ["read", "api://svc/x", "write"]);
        assert_eq!(client.default_scopes.len(), 2);
    }
}
