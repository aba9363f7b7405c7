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
    algorithms::AllowedAlgorithms,
    backchannel::BackchannelSettings,
    claims::OverridableClaims,
    client::{Client, Lifetime, scope_names},
    device::DeviceSettings,
    exchange::Conversions,
    grant_type::GrantTypes,
    macaroon::MacaroonTemplate,
    openid::OpenIdProvider,
    par::ParSettings,
    persistent_claims::PersistentClaims,
    plugins::{self, MayAct, Plugin, Plugins},
    refresh::RefreshSettings,
    registration::RegistrationSettings,
    remote_consent::{self, ConsentAlgorithms},
    request_object::RequestObjectSettings,
    security_profile::Profile,
    texts::Texts,
};
use crate::error::{Code, Error, Result};
use quorate_app::{
    app::{AppState, put},
    identity::{
        origin::certificate::{Format as CertificateFormat, Forwarding},
        realms,
    },
    state::{inheritance::Standing, settings::Attributes, views::Views},
};
use quorate_crypto::{jose::SignatureAlgorithm, keys::Algorithm};
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath, Span, Write, limits::MAX_CODE_SECS};
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    sync::{Arc, LazyLock},
};

/// Id of the provider's document.
pub use quorate_app::state::layers::PROVIDER;

/// Value of the attribute `accessTokenProfile`.
pub const RFC_9068: &str = "rfc9068";

/// Id of the document whose fence records when the provider of a realm was last deleted.
const DELETED: &str = quorate_raft::documents::PROVIDER_DELETED;

/// Default lifetime of access tokens, seconds.
const ACCESS_LIFETIME: u64 = 3600;
/// Default lifetime of authorization codes, seconds.
const CODE_LIFETIME: u64 = 120;
/// Default lifetime of refresh tokens, seconds.
const REFRESH_LIFETIME: u64 = 604_800;
/// Longest grace period for replaced refresh tokens, seconds.
const MAX_GRACE: u64 = 120;
/// Default lifetime of ID tokens, seconds.
const ID_TOKEN_LIFETIME: u64 = 3600;

/// Returns whether the realm has a provider, and its fence. The state of the realm itself is not included.
pub fn standing(views: &Views, realm: &RealmPath) -> Standing {
    views.document(realm, Kind::Settings, DELETED).map_or(Standing::ALWAYS, |deleted| Standing {
        active: views.document(realm, Kind::Service, PROVIDER).is_some(),
        fence: deleted.document.fence,
    })
}

/// Returns the write that records the deletion of a realm's provider.
pub fn deletion(realm: &RealmPath) -> Write {
    let key = DocumentKey::new(realm, Kind::Settings, DELETED);
    put(key, Precondition::Any, &json!({}), Vec::new(), true)
}

/// Checks that the realm is active and has a provider.
///
/// # Errors
/// `invalid_request` for an inactive realm, `not_found` for one without a provider.
pub fn check(views: &Views, realm: &RealmPath) -> Result<()> {
    if !realms::standing(views, realm).active {
        return Err(Error::realm(realm.as_str()));
    }
    match standing(views, realm).active {
        true => Ok(()),
        false => Err(Error::new(Code::NotFound, format!("No OpenID Connect provider for realm {realm}"))),
    }
}

/// Name of the policy set that decides on scope, from the provider's core group or a client's override group. `None` if
/// policies do not decide on scope.
pub fn scope_policy_set(group: Attributes<'_>) -> Option<Arc<str>> {
    let set = group.text("scopesPolicySet").filter(|name| !name.is_empty()).unwrap_or("oauth2Scopes");
    group.flag("usePolicyEngineForScope", false).then(|| set.into())
}

/// Whether a provider or client wants client-based tokens in the form of RFC 9068.
pub fn has_standard_tokens(advanced: Attributes<'_>) -> bool {
    advanced.text("accessTokenProfile") == Some(RFC_9068)
}

/// Clients that must send a `code_challenge`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PkceRule {
    /// All clients.
    All,
    /// Public clients.
    Public,
    /// Public clients without a secret.
    Passwordless,
    /// No client.
    Nobody,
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
    /// Addressees in the JWTs of others that stand for this realm, beside its own URLs.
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
    /// Id of the remote service that asks for consent; `None` for the consent page.
    pub consent_service: Option<Arc<str>>,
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
    /// Policy set that decides on scope; `None` if there is none.
    pub scope_policy_set: Option<Arc<str>>,
    /// Types of authorization details that the realm serves (RFC 9396 §10).
    pub authorization_details_types: Vec<Box<str>>,
    /// Security profile that all its clients have to follow.
    pub security_profile: Option<Profile>,
    plugins: Plugins,
}

impl Provider {
    /// Compiles the provider's document, or `null` for a realm that has none.
    pub fn compile(document: &Value) -> Self {
        let core = Attributes::group(document, "coreOAuth2Config");
        let advanced = Attributes::group(document, "advancedOAuth2Config");
        let openid = Attributes::group(document, "coreOIDCConfig");
        let more_openid = Attributes::group(document, "advancedOIDCConfig");
        let consent = Attributes::group(document, "consent");
        let plugins = Plugins {
            may_act: MayAct::compile(core),
            overridable: OverridableClaims::compile(openid),
            ..Plugins::compile(Attributes::of(&plugins::of_provider(document)))
        };
        let response_types = advanced.list("responseTypeClasses").unwrap_or_else(|| vec!["code", "id_token", "token"]);
        Self {
            stateless: core.flag("statelessTokensEnabled", false),
            macaroons: MacaroonTemplate::compile(core, advanced),
            access_lifetime: core.number("accessTokenLifetime").unwrap_or(ACCESS_LIFETIME),
            code_lifetime: core.number("codeLifetime").unwrap_or(CODE_LIFETIME),
            id_token_lifetime: openid.number("jwtTokenLifetime").unwrap_or(ID_TOKEN_LIFETIME),
            tokens_end_with_session: advanced.flag("tokensEndWithSession", false),
            refresh: RefreshSettings {
                issued: core.flag("issueRefreshToken", true),
                replaced: core.flag("issueRefreshTokenOnRefreshedToken", true),
                ttl: match Lifetime::read(core, "refreshTokenLifetime") {
                    Some(Lifetime::Forever) => None,
                    Some(Lifetime::Seconds(seconds)) => Some(Span::from_secs(seconds)),
                    None => Some(Span::from_secs(REFRESH_LIFETIME)),
                },
                grace: Span::from_secs(advanced.number("refreshTokenGracePeriod").unwrap_or(0).min(MAX_GRACE)),
            },
            grant_types: advanced
                .list("grantTypes")
                .map_or_else(GrantTypes::safe, |names| GrantTypes::of(names.into_iter())),
            conversions: Conversions::compile(advanced),
            ignores_audience: !advanced.flag("acceptAudienceParametersInTokenExchangeRequests", true),
            response_types: response_types
                .into_iter()
                .filter_map(|entry| entry.split('|').next().filter(|name| !name.is_empty()))
                .map(Into::into)
                .collect(),
            signing: advanced.text("tokenSigningAlgorithm").map_or(Some(Algorithm::ES256), Algorithm::parse),
            password_service: advanced.text("passwordGrantAuthService").map(Into::into),
            password_messages: advanced.flag("moduleMessageEnabledInPasswordGrant", false),
            device: DeviceSettings::compile(Attributes::group(document, "deviceCodeConfig")),
            backchannel: BackchannelSettings::compile(Attributes::group(document, "cibaConfig")),
            assertion_algorithms: match more_openid.list("supportedTokenEndpointAuthenticationSigningAlgorithms") {
                Some(names) => names.into_iter().filter_map(SignatureAlgorithm::parse).collect(),
                None => SignatureAlgorithm::all().collect(),
            },
            audiences: {
                let named = advanced.list("allowedAudienceValues").unwrap_or_default();
                named.into_iter().map(Into::into).collect()
            },
            algorithms: AllowedAlgorithms::compile(document),
            persistent_claims: PersistentClaims::compile(advanced),
            request_objects: RequestObjectSettings::compile(advanced, more_openid),
            pushed: ParSettings::compile(advanced),
            forwarding: advanced.text("tlsClientCertificateTrustedHeader").and_then(|name| {
                let format = match advanced.text("tlsClientCertificateHeaderFormat") {
                    Some("BASE64_ENCODED_CERT") => CertificateFormat::Base64,
                    Some("X_FORWARDED_CLIENT_CERT") => CertificateFormat::ForwardedClientCert,
                    _ => CertificateFormat::UrlEncodedPem,
                };
                Some(Forwarding { header: name.parse().ok()?, format })
            }),
            binds_to_certificates: advanced.flag("tlsCertificateBoundAccessTokensEnabled", true),
            checks_revocation: advanced.flag("tlsCertificateRevocationCheckingEnabled", false),
            compressed: advanced.flag("tokenCompressionEnabled", false),
            encrypted: advanced.flag("tokenEncryptionEnabled", false),
            has_standard_tokens: has_standard_tokens(advanced),
            subname: advanced.flag("includeSubnameInTokenClaims", true),
            client_id_owns: advanced.flag("includeClientIdClaimInStatelessTokens", false),
            pkce: match advanced.text("codeVerifierEnforced") {
                Some("false") => PkceRule::Nobody,
                Some("true") => PkceRule::All,
                Some("passwordless") => PkceRule::Passwordless,
                Some("public") => PkceRule::Public,
                Some(_) => PkceRule::All,
                None if advanced.flag("codeVerifierEnforced", false) => PkceRule::All,
                None => PkceRule::Public,
            },
            can_skip_consent: consent.flag("clientsCanSkipConsent", false),
            consent_service: remote_consent::named(consent),
            consent_algorithms: ConsentAlgorithms::compile(consent),
            supported_scopes: scope_names(advanced.list("supportedScopes")),
            scope_texts: Texts::of_scopes(&advanced.list("supportedScopes").unwrap_or_default()),
            always_add_claims: more_openid.flag("alwaysAddClaimsToToken", false),
            registration: RegistrationSettings::compile(document),
            openid: OpenIdProvider::compile(document),
            min_max_age: more_openid.number("minMaxAge").unwrap_or(1).max(1),
            scope_policy_set: scope_policy_set(core),
            authorization_details_types: {
                let types = advanced.list("authorization_details_types").unwrap_or_default();
                types.into_iter().map(Into::into).collect()
            },
            security_profile: Profile::compile(advanced),
            plugins,
        }
    }

    /// Returns the provider settings of `realm`.
    pub fn of(app: &AppState, realm: &RealmPath) -> Arc<Self> {
        static DEFAULT: LazyLock<Arc<Provider>> = LazyLock::new(|| Arc::new(Provider::compile(&Value::Null)));
        if let Some(entry) = app.document(realm, Kind::Service, PROVIDER) {
            return entry.typed(Self::compile);
        }
        // The global service holds the defaults for realms without a document.
        match app.document(&RealmPath::root(), Kind::GlobalService, PROVIDER) {
            Some(entry) => entry.typed(|global| Self::compile(&global["defaults"])),
            None => DEFAULT.clone(),
        }
    }

    /// Returns the settings that apply to `client`.
    pub fn settings(&self, client: &Client) -> TokenSettings {
        let overrides = client.overrides.as_ref();
        let plugin = |of: fn(&Plugins) -> Option<&Plugin>| {
            let own = overrides.and_then(|overrides| of(&overrides.plugins));
            own.or_else(|| of(&self.plugins)).cloned().unwrap_or_default()
        };
        let stateless = overrides.map_or(self.stateless, |overrides| overrides.stateless);
        let seconds = |own: Option<u64>, inherited| own.unwrap_or(inherited);
        let mut settings = TokenSettings {
            format: if stateless { Format::ClientBased(self.signing) } else { Format::Opaque },
            encrypted: overrides.map_or(self.encrypted, |overrides| overrides.encrypted),
            has_standard_tokens: self.has_standard_tokens || client.has_standard_tokens,
            compressed: self.compressed,
            access_ttl: Span::from_secs(seconds(client.access_lifetime, self.access_lifetime)),
            macaroons: self.macaroons.clone(),
            code_ttl: Span::from_secs(seconds(client.code_lifetime, self.code_lifetime).min(MAX_CODE_SECS)),
            id_token_secs: seconds(client.id_token_lifetime, self.id_token_lifetime),
            refresh: RefreshSettings {
                issued: overrides.map_or(self.refresh.issued, |overrides| overrides.issue_refresh),
                replaced: overrides.map_or(self.refresh.replaced, |overrides| overrides.replace_refresh),
                ttl: match client.refresh_lifetime {
                    Some(Lifetime::Forever) => None,
                    Some(Lifetime::Seconds(seconds)) => Some(Span::from_secs(seconds)),
                    None => self.refresh.ttl,
                },
                grace: match client.refresh_grace {
                    Some(seconds) => Span::from_secs(seconds.min(MAX_GRACE)),
                    None => self.refresh.grace,
                },
            },
            asks_consent: !(client.consent_implied
                && overrides.map_or(self.can_skip_consent, |overrides| overrides.can_skip_consent)),
            consent_service: overrides.map_or(&self.consent_service, |overrides| &overrides.consent_service).clone(),
            validate_scope: plugin(|plugins| plugins.validate_scope.as_ref()),
            modify_access: plugin(|plugins| plugins.modify_access.as_ref()),
            claims: plugin(|plugins| plugins.claims.as_ref()),
            overridable: overrides.map_or(&self.plugins, |overrides| &overrides.plugins).overridable,
            evaluate_scope: plugin(|plugins| plugins.evaluate_scope.as_ref()),
            response_data: plugin(|plugins| plugins.response_data.as_ref()),
            may_act: overrides.map_or(&self.plugins, |overrides| &overrides.plugins).may_act.clone(),
            ignores_audience: overrides.map_or(self.ignores_audience, |overrides| overrides.ignores_audience),
            scope_policy_set: match overrides {
                Some(overrides) => overrides.scope_policy_set.clone(),
                None => self.scope_policy_set.clone(),
            },
        };
        if let Some(profile) = Profile::of(self, client) {
            profile.limit(&mut settings);
        }
        settings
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
    pub access_ttl: Span,
    /// Form of macaroons, if tokens are issued as such.
    pub macaroons: Option<MacaroonTemplate>,
    /// Whether audiences that the client names in an exchange are ignored.
    pub ignores_audience: bool,
    /// Lifetime of authorization codes.
    pub code_ttl: Span,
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
        assert_eq!((settings.access_ttl, settings.code_ttl), (Span::from_secs(3600), Span::from_secs(120)));
        assert!(settings.asks_consent);
        assert_eq!((provider.pkce, provider.signing), (PkceRule::Public, Some(Algorithm::ES256)));
        assert_eq!((settings.validate_scope, settings.modify_access), (Plugin::BuiltIn, Plugin::BuiltIn));
    }

    #[test]
    fn overrides_replace_everything_they_list_when_enabled() {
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
        assert_eq!(settings.code_ttl, Span::from_secs(MAX_CODE_SECS));
        let settings = provider.settings(&client(json!({ "providerOverridesEnabled": true })));
        assert_eq!((settings.format, settings.asks_consent), (Format::Opaque, true));
        assert_eq!(settings.access_ttl, Span::from_secs(600));
    }
}
