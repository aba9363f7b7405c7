//! The realm's provider service `oauth-oidc`, compiled once per revision, and the settings that result for a client
//! with overrides.
//!
//! | the realm                  | its endpoints                      | tokens issued before                     |
//! |----------------------------|------------------------------------|------------------------------------------|
//! | never had the document     | work, with the documented defaults |                                          |
//! | has the document           | work as configured                 |                                          |
//! | had it, and it was deleted | 404 `not_found`                    | invalid, also after a new one is created |
//! | is inactive                | 400, as if the realm did not exist | invalid, also after it is reactivated    |
//!
//! Defaults differ from AM's where RFC 9700 recommends safer ones: no implicit and no password grant, PKCE for public
//! clients, asymmetric signatures.

use super::{
    algorithms::{AllowedAlgorithms, signature_algorithms},
    backchannel::BackchannelSettings,
    claims::OverridableClaims,
    client::Client,
    config::{client::OverrideConfig, provider::ProviderConfig, values::AccessTokenProfile},
    device::DeviceSettings,
    exchange::{Conversions, ignores_audience},
    grant_type::GrantTypes,
    macaroon::MacaroonTemplate,
    openid::OpenIdProvider,
    overrides::Overrides,
    par::ParSettings,
    persistent_claims::PersistentClaims,
    plugins::{MayAct, Plugin, Plugins},
    refresh::{self, RefreshSettings},
    registration::RegistrationSettings,
    remote_consent::{self, ConsentAlgorithms},
    request_object::RequestObjectSettings,
    security_profile::Profile,
    texts::{Texts, entry_name, scope_names},
};
use crate::error::{Code, Error, Result};
use quorate_app::{
    app::AppState,
    identity::{origin::certificate::Forwarding, realms},
    state::{inheritance::AccountState, records::realms::ProviderDeletion, views::Views},
};
use quorate_crypto::{jose::SignatureAlgorithm, keys::Algorithm};
use quorate_raft::{DurationMs, Kind, RealmPath, Write, limits::MAX_CODE_SECS};
use serde_json::Value;
use std::{
    collections::BTreeSet,
    sync::{Arc, LazyLock},
};

pub use super::config::values::PkceRule;

/// Id of the provider's document.
pub use quorate_app::state::layers::PROVIDER;

/// Returns whether the realm has a provider, and its generation. The state of the realm itself is not included.
pub fn state(views: &Views, realm: &RealmPath) -> AccountState {
    views.single_record::<ProviderDeletion>(realm).map_or(AccountState::ALWAYS, |deleted| AccountState {
        active: views.document(realm, Kind::Service, PROVIDER).is_some(),
        generation: deleted.document.generation,
    })
}

/// Returns the write that records the deletion of a realm's provider.
pub fn deletion(realm: &RealmPath) -> Write {
    ProviderDeletion::write(realm)
}

/// Checks that the realm is active and has a provider.
///
/// # Errors
/// `invalid_request` for an inactive realm, `not_found` for one without a provider.
pub fn check(views: &Views, realm: &RealmPath) -> Result<()> {
    if !realms::state(views, realm).active {
        return Err(Error::realm(realm.as_str()));
    }
    match state(views, realm).active {
        true => Ok(()),
        false => Err(Error::new(Code::NotFound, format!("No OpenID Connect provider for realm {realm}"))),
    }
}

/// Provider settings of a realm.
#[derive(Clone, Debug)]
pub struct Provider {
    /// Whether access tokens are signed JWTs.
    pub stateless: bool,
    /// Form of macaroons, if tokens are issued as such.
    pub macaroons: Option<MacaroonTemplate>,
    /// Lifetime of access tokens, seconds; with 0 they are expired when issued.
    pub access_lifetime: u64,
    /// Lifetime of authorization codes, seconds.
    pub code_lifetime: u64,
    /// Lifetime of ID tokens, seconds.
    pub id_token_lifetime: u64,
    /// Settings for refresh tokens.
    pub refresh: RefreshSettings,
    /// Whether tokens end with the session in which the user authorized them, except with the scope `offline_access`.
    pub tokens_end_with_session: bool,
    /// Enabled grant types.
    pub grant_types: GrantTypes,
    /// Kinds of token that can be exchanged for each other.
    pub conversions: Conversions,
    /// Whether audiences that clients name in an exchange are ignored, as AM does unless it is told otherwise.
    pub ignores_audience: bool,
    /// Configured response types, supported or not.
    pub response_types: BTreeSet<Box<str>>,
    /// Signing algorithm of client-based tokens; `None` if the configured one is not supported.
    pub signing: Option<Algorithm>,
    /// Tree or chain that checks the passwords of the password grant; `None` for the realm's default.
    pub password_service: Option<Box<str>>,
    /// Whether the password grant reveals the message of a failed journey.
    pub password_messages: bool,
    /// Settings for the codes of devices.
    pub device: DeviceSettings,
    /// Settings for backchannel authentication.
    pub backchannel: BackchannelSettings,
    /// Algorithms with which clients may sign to authenticate.
    pub assertion_algorithms: Vec<SignatureAlgorithm>,
    /// Audiences in the JWTs of others that stand for this realm, beside its own URLs.
    pub audiences: Vec<Box<str>>,
    /// Algorithms of responses, and of encrypted requests.
    pub algorithms: AllowedAlgorithms,
    /// Claims of access tokens that outlast a refresh.
    pub persistent_claims: PersistentClaims,
    /// Settings for request objects.
    pub request_objects: RequestObjectSettings,
    /// Settings for pushed authorization requests.
    pub pushed: ParSettings,
    /// Header in which proxies pass on client certificates.
    pub forwarding: Option<Forwarding>,
    /// Whether tokens can be bound to client certificates.
    pub binds_to_certificates: bool,
    /// Whether a certificate from a CA counts only if it is known not to be revoked.
    pub checks_revocation: bool,
    /// Whether client-based tokens are compressed.
    compressed: bool,
    /// Whether client-based tokens are encrypted.
    pub encrypted: bool,
    /// Whether client-based tokens have the form of RFC 9068.
    pub has_standard_tokens: bool,
    /// Whether tokens carry the claim `subname`.
    pub subname: bool,
    /// Whether a client that is named by `client_id` in a client-based token counts as an owner of the token.
    pub client_id_owns: bool,
    /// Clients that must use PKCE.
    pub pkce: PkceRule,
    /// Whether clients with implied consent skip the consent page.
    pub can_skip_consent: bool,
    /// Whether a remote service asks for consent.
    uses_remote_consent: bool,
    /// Id of that service.
    consent_service: Option<Box<str>>,
    /// Algorithms that remote consent services may use.
    pub consent_algorithms: ConsentAlgorithms,
    /// Scopes that metadata lists.
    pub supported_scopes: Vec<Arc<str>>,
    /// Names of scopes on the consent page, unless the client has its own.
    pub scope_texts: Texts,
    /// Whether ID tokens also contain user claims.
    pub always_add_claims: bool,
    /// Settings for clients that register themselves.
    pub registration: RegistrationSettings,
    /// Settings for OpenID Connect only.
    pub openid: OpenIdProvider,
    /// Smallest accepted `max_age`, seconds.
    pub min_max_age: u64,
    /// Age of the user's login from which a grant gets no more tokens, seconds.
    pub max_grant_age: Option<u64>,
    /// Whether policies decide on scope.
    uses_scope_policies: bool,
    /// Policy set that does.
    scope_policy_set: Arc<str>,
    /// Types of authorization details that the realm serves (RFC 9396 §10).
    pub authorization_details_types: Vec<Box<str>>,
    /// Security profile that all its clients have to follow.
    pub security_profile: Option<Profile>,
    plugins: Plugins,
}

impl Provider {
    /// Compiles the provider's document, or `null` for a realm that has none.
    pub fn compile(document: &Value) -> Self {
        let config = &ProviderConfig::of(document);
        let ProviderConfig { core, advanced, oidc, advanced_oidc, consent, .. } = config;
        let response_types = advanced.response_type_classes.iter().map(|entry| entry_name(entry));
        let certificate_header = advanced.tls_client_certificate_trusted_header.as_ref();
        Self {
            stateless: core.stateless_tokens_enabled,
            macaroons: MacaroonTemplate::compile(config),
            access_lifetime: core.access_token_lifetime,
            code_lifetime: core.code_lifetime,
            id_token_lifetime: oidc.jwt_token_lifetime,
            tokens_end_with_session: advanced.tokens_end_with_session,
            refresh: RefreshSettings::compile(config),
            grant_types: advanced.grant_types,
            conversions: Conversions::compile(advanced),
            ignores_audience: ignores_audience(advanced.accept_audience_parameters_in_token_exchange_requests),
            response_types: response_types.filter(|name| !name.is_empty()).map(Into::into).collect(),
            signing: Algorithm::parse(&advanced.token_signing_algorithm),
            password_service: advanced.password_grant_auth_service.clone(),
            password_messages: advanced.module_message_enabled_in_password_grant,
            device: DeviceSettings::compile(&config.device),
            backchannel: BackchannelSettings::compile(&config.ciba),
            assertion_algorithms: signature_algorithms(
                advanced_oidc.supported_token_endpoint_authentication_signing_algorithms.as_deref(),
            ),
            audiences: advanced.allowed_audience_values.clone(),
            algorithms: AllowedAlgorithms::compile(document),
            persistent_claims: PersistentClaims::compile(advanced),
            request_objects: RequestObjectSettings::compile(config),
            pushed: ParSettings::compile(advanced),
            forwarding: certificate_header.and_then(|name| {
                Some(Forwarding { header: name.parse().ok()?, format: advanced.tls_client_certificate_header_format })
            }),
            binds_to_certificates: advanced.tls_certificate_bound_access_tokens_enabled,
            checks_revocation: advanced.tls_certificate_revocation_checking_enabled,
            compressed: advanced.token_compression_enabled,
            encrypted: advanced.token_encryption_enabled,
            has_standard_tokens: advanced.access_token_profile == Some(AccessTokenProfile::Rfc9068),
            subname: advanced.include_subname_in_token_claims,
            client_id_owns: advanced.include_client_id_claim_in_stateless_tokens,
            pkce: advanced.code_verifier_enforced,
            can_skip_consent: consent.clients_can_skip_consent,
            uses_remote_consent: consent.enable_remote_consent,
            consent_service: consent.remote_consent_service_id.clone(),
            consent_algorithms: ConsentAlgorithms::compile(document),
            supported_scopes: scope_names(&advanced.supported_scopes),
            scope_texts: Texts::of_scopes(&advanced.supported_scopes),
            always_add_claims: advanced_oidc.always_add_claims_to_token,
            registration: RegistrationSettings::compile(config),
            openid: OpenIdProvider::compile(config),
            min_max_age: advanced_oidc.min_max_age.max(1),
            max_grant_age: Some(config.core.max_grant_lifetime).filter(|seconds| *seconds > 0),
            uses_scope_policies: core.use_policy_engine_for_scope,
            scope_policy_set: core.scopes_policy_set.clone(),
            authorization_details_types: advanced.authorization_details_types.clone(),
            security_profile: advanced.security_profile,
            plugins: Plugins::of_provider(config),
        }
    }

    /// Returns the provider settings of `realm`.
    pub fn of(app: &AppState, realm: &RealmPath) -> Arc<Self> {
        Self::in_views(app.views(), realm)
    }

    /// Like [`of`](Self::of), for callers that have only the views.
    pub fn in_views(views: &Views, realm: &RealmPath) -> Arc<Self> {
        static DEFAULT: LazyLock<Arc<Provider>> = LazyLock::new(|| Arc::new(Provider::compile(&Value::Null)));
        if let Some(entry) = views.document(realm, Kind::Service, PROVIDER) {
            return entry.typed(Self::compile);
        }
        // The global service holds the defaults for realms without a document.
        match views.document(&RealmPath::root(), Kind::GlobalService, PROVIDER) {
            Some(entry) => entry.typed(|global| Self::compile(&global["defaults"])),
            None => DEFAULT.clone(),
        }
    }

    /// Returns the provider's own scripts for the claim `may_act`.
    pub const fn may_act(&self) -> &MayAct {
        &self.plugins.may_act
    }

    /// Returns the settings that apply to `client`.
    pub fn settings(&self, client: &Client) -> TokenSettings {
        static NONE: LazyLock<Overrides> = LazyLock::new(Overrides::default);
        let own = client.overrides.as_ref().unwrap_or(&NONE);
        let plugin = |of: fn(&Plugins) -> Option<&Plugin>| {
            of(&own.plugins).or_else(|| of(&self.plugins)).cloned().unwrap_or_default()
        };
        let stateless = own.stateless.unwrap_or(self.stateless);
        let uses_scope_policies = own.uses_scope_policies.unwrap_or(self.uses_scope_policies);
        let seconds = |own: Option<u64>, inherited| own.unwrap_or(inherited);
        let mut settings = TokenSettings {
            format: if stateless { Format::ClientBased(self.signing) } else { Format::Opaque },
            encrypted: own.encrypted.unwrap_or(self.encrypted),
            has_standard_tokens: self.has_standard_tokens || client.has_standard_tokens,
            compressed: self.compressed,
            access_ttl: DurationMs::from_secs(seconds(client.access_lifetime, self.access_lifetime)),
            macaroons: self.macaroons.clone(),
            code_ttl: DurationMs::from_secs(seconds(client.code_lifetime, self.code_lifetime).min(MAX_CODE_SECS)),
            id_token_secs: seconds(client.id_token_lifetime, self.id_token_lifetime),
            refresh: RefreshSettings {
                issued: own.issue_refresh.unwrap_or(self.refresh.issued),
                replaced: own.replace_refresh.unwrap_or(self.refresh.replaced),
                ttl: client.refresh_lifetime.map_or(self.refresh.ttl, refresh::ttl),
                grace: client.refresh_grace.map_or(self.refresh.grace, refresh::grace),
            },
            asks_consent: !(client.consent_implied && own.can_skip_consent.unwrap_or(self.can_skip_consent)),
            consent_service: remote_consent::selected(
                own.uses_remote_consent.unwrap_or(self.uses_remote_consent),
                own.consent_service.as_deref().or(self.consent_service.as_deref()),
            ),
            validate_scope: plugin(|plugins| plugins.validate_scope.as_ref()),
            modify_access: plugin(|plugins| plugins.modify_access.as_ref()),
            claims: plugin(|plugins| plugins.claims.as_ref()),
            overridable: own.overridable.unwrap_or(self.plugins.overridable),
            evaluate_scope: plugin(|plugins| plugins.evaluate_scope.as_ref()),
            response_data: plugin(|plugins| plugins.response_data.as_ref()),
            may_act: MayAct {
                access_token: own.access_token_may_act.as_ref().unwrap_or(&self.plugins.may_act.access_token).clone(),
                id_token: own.id_token_may_act.as_ref().unwrap_or(&self.plugins.may_act.id_token).clone(),
            },
            ignores_audience: own.ignores_audience.unwrap_or(self.ignores_audience),
            scope_policy_set: uses_scope_policies
                .then(|| own.scope_policy_set.as_ref().unwrap_or(&self.scope_policy_set).clone()),
        };
        if client.keycloak.is_some() {
            // Its applications decode the tokens, and many accept no other algorithm.
            settings.format = Format::ClientBased(Some(Algorithm::RS256));
            (settings.encrypted, settings.compressed, settings.macaroons) = (false, false, None);
        }
        if let Some(profile) = Profile::of(self, client) {
            profile.limit(&mut settings);
        }
        settings
    }

    /// Returns the names of the inheritable attributes in which `own` differs from the provider.
    pub fn replaced_by(&self, own: &Overrides) -> Vec<&'static str> {
        fn differs<T: PartialEq>(own: &Option<T>, inherited: &T) -> bool {
            own.as_ref().is_some_and(|own| own != inherited)
        }
        use OverrideConfig as Config;
        let (refresh, may_act) = (&self.refresh, &self.plugins.may_act);
        let accept_audience = Config::accept_audience_parameters_in_token_exchange_requests();
        let attributes = [
            (Config::stateless_tokens_enabled().name(), differs(&own.stateless, &self.stateless)),
            (Config::token_encryption_enabled().name(), differs(&own.encrypted, &self.encrypted)),
            (Config::issue_refresh_token().name(), differs(&own.issue_refresh, &refresh.issued)),
            (Config::issue_refresh_token_on_refreshed_token().name(), differs(&own.replace_refresh, &refresh.replaced)),
            (
                Config::use_policy_engine_for_scope().name(),
                differs(&own.uses_scope_policies, &self.uses_scope_policies),
            ),
            (Config::scopes_policy_set().name(), differs(&own.scope_policy_set, &self.scope_policy_set)),
            (Config::clients_can_skip_consent().name(), differs(&own.can_skip_consent, &self.can_skip_consent)),
            (Config::enable_remote_consent().name(), differs(&own.uses_remote_consent, &self.uses_remote_consent)),
            (Config::overrideable_oidc_claims().name(), differs(&own.overridable, &self.plugins.overridable)),
            (Config::access_token_may_act_script().name(), differs(&own.access_token_may_act, &may_act.access_token)),
            (Config::oidc_may_act_script().name(), differs(&own.id_token_may_act, &may_act.id_token)),
            (accept_audience.name(), differs(&own.ignores_audience, &self.ignores_audience)),
        ];
        attributes.into_iter().filter_map(|(name, differs)| differs.then_some(name)).collect()
    }
}

/// Format in which access tokens are issued.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// Opaque handle; the token is in replicated state.
    Opaque,
    /// JWT signed with this algorithm; `None` means that no token can be issued.
    ClientBased(Option<Algorithm>),
}

/// Settings that result from provider and client together.
#[derive(Clone, Debug)]
pub struct TokenSettings {
    /// Format of access tokens.
    pub format: Format,
    /// Whether client-based tokens are encrypted.
    pub encrypted: bool,
    /// Whether client-based tokens have the form of RFC 9068.
    pub has_standard_tokens: bool,
    /// Whether client-based tokens are compressed, unless they are encrypted or have the form of RFC 9068.
    pub compressed: bool,
    /// Lifetime of access tokens.
    pub access_ttl: DurationMs,
    /// Form of macaroons, if tokens are issued as such.
    pub macaroons: Option<MacaroonTemplate>,
    /// Whether audiences that the client names in an exchange are ignored.
    pub ignores_audience: bool,
    /// Lifetime of authorization codes.
    pub code_ttl: DurationMs,
    /// Lifetime of ID tokens, seconds.
    pub id_token_secs: u64,
    /// Settings for refresh tokens.
    pub refresh: RefreshSettings,
    /// Whether the resource owner is asked for consent.
    pub asks_consent: bool,
    /// Id of the remote service that asks for consent; `None` for the consent page.
    pub consent_service: Option<Arc<str>>,
    /// Plugin that validates scope.
    pub validate_scope: Plugin,
    /// Plugin that modifies access tokens.
    pub modify_access: Plugin,
    /// Plugin that computes the claims about users.
    pub claims: Plugin,
    /// Claims of the server that this plugin may replace.
    pub overridable: OverridableClaims,
    /// Plugin that adds to the information about access tokens.
    pub evaluate_scope: Plugin,
    /// Plugin that adds parameters to authorization responses.
    pub response_data: Plugin,
    /// Scripts that say who may act for the subject of a token.
    pub may_act: MayAct,
    /// Policy set that decides on scope before it is granted; `None` if there is none.
    pub scope_policy_set: Option<Arc<str>>,
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_realm_without_a_document_has_the_safe_defaults() {
        let provider = Provider::compile(&Value::Null);
        let settings = provider.settings(&Client::compile(&json!({})));
        assert_eq!(settings.format, Format::Opaque);
        assert_eq!((settings.access_ttl, settings.code_ttl), (DurationMs::from_secs(3600), DurationMs::from_secs(120)));
        assert!(settings.asks_consent);
        assert_eq!((provider.pkce, provider.signing), (PkceRule::Public, Some(Algorithm::ES256)));
        assert_eq!((settings.validate_scope, settings.modify_access), (Plugin::BuiltIn, Plugin::BuiltIn));
    }

    #[test]
    fn enabled_overrides_replace_only_what_they_set() {
        let provider = Provider::compile(&json!({
            "coreOAuth2Config": { "statelessTokensEnabled": true, "accessTokenLifetime": 600 },
            "consent": { "clientsCanSkipConsent": true } }));
        let client = |overrides: Value| {
            Client::compile(&json!({
                "coreOAuth2ClientConfig": { "authorizationCodeLifetime": 86400 },
                "advancedOAuth2ClientConfig": { "isConsentImplied": true },
                "overrideOAuth2ClientConfig": overrides }))
        };
        let settings = provider.settings(&client(json!({ "statelessTokensEnabled": false })));
        assert_eq!(settings.format, Format::ClientBased(Some(Algorithm::ES256)));
        assert!(!settings.asks_consent);
        assert_eq!(settings.code_ttl, DurationMs::from_secs(MAX_CODE_SECS));
        let enabled = provider.settings(&client(json!({ "providerOverridesEnabled": true })));
        assert_eq!(format!("{enabled:?}"), format!("{settings:?}"));
        let settings = provider.settings(&client(
            json!({ "providerOverridesEnabled": true, "statelessTokensEnabled": false, "clientsCanSkipConsent": false }),
        ));
        assert_eq!((settings.format, settings.asks_consent), (Format::Opaque, true));
        assert_eq!(settings.access_ttl, DurationMs::from_secs(600));
    }

    #[test]
    fn every_override_is_inherited_unless_it_is_set() {
        let provider = Provider::compile(&json!({
            "coreOAuth2Config": { "statelessTokensEnabled": true, "issueRefreshToken": false,
                "issueRefreshTokenOnRefreshedToken": false, "usePolicyEngineForScope": true, "scopesPolicySet": "mine",
                "accessTokenMayActScript": "a", "oidcMayActScript": "b" },
            "advancedOAuth2Config": { "tokenEncryptionEnabled": true },
            "coreOIDCConfig": { "overrideableOIDCClaims": ["acr"] },
            "consent": { "clientsCanSkipConsent": true, "enableRemoteConsent": true, "remoteConsentServiceId": "rcs" } }));
        let settings = |document: &Value| format!("{:?}", provider.settings(&Client::compile(document)));
        let mut document = json!({ "overrideOAuth2ClientConfig": { "providerOverridesEnabled": true } });
        assert_eq!(settings(&document), settings(&json!({})));

        // As earlier releases stored it.
        crate::settings::overrides::set_am_defaults(document.as_object_mut().expect("an object"));
        let client = Client::compile(&document);
        let mut expected = Provider::compile(&Value::Null).settings(&Client::compile(&json!({})));
        expected.ignores_audience = true;
        assert_eq!(settings(&document), format!("{expected:?}"));
        assert_eq!(provider.replaced_by(&client.overrides.expect("enabled")).len(), 12);
    }
}
