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
    checks,
    client_secret::{self, Secrets},
    exchange::ExchangeSettings,
    grant_type::GrantTypes,
    may_act,
    openid::OpenIdClient,
    plugins::Plugins,
    protection::Protection,
    provider::{self, Provider, scope_policy_set},
    registration, remote_consent,
    security_profile::Profile,
    texts::Texts,
};
use crate::error::Result;
use quorate_app::{
    app::AppState,
    identity::{party_keys::PartyKeys, realms},
    state::{
        inheritance,
        settings::Attributes,
        views::{Entry, Views},
    },
};
use quorate_base::text::locales::Locales;
use quorate_crypto::{
    jose::{SignatureAlgorithm, UnverifiedJwt, jwe::Encryption},
    keys::Algorithm,
};
use quorate_raft::{RealmPath, Seq};
use serde_json::{Map, Value};
use std::{borrow::Cow, collections::BTreeSet, sync::Arc};

/// Scope that allows its client to introspect all tokens of its realm.
pub const INTROSPECT_ALL: &str = "am-introspect-all-tokens";
/// Scope that allows its client to introspect the tokens of all realms.
pub const INTROSPECT_ANY_REALM: &str = "am-introspect-all-tokens-any-realm";
/// Scope that allows a client to evaluate policies of its realm over [`authzen`](crate::authzen). An extension.
pub const EVALUATE: &str = "am-evaluate-policies";
/// Scope that allows a client to have streams of events ([`signals`](crate::signals)).
pub const MANAGE_STREAMS: &str = "ssf.manage";
/// Scope that allows a client to read its streams, and to change nothing.
pub const READ_STREAMS: &str = "ssf.read";
/// Scopes that grant a privilege. Only the client's profile can grant them.
pub const RESERVED: [&str; 6] =
    [INTROSPECT_ALL, INTROSPECT_ANY_REALM, "dynamic_client_registration", EVALUATE, MANAGE_STREAMS, READ_STREAMS];

/// Response types that a client may request unless its profile lists others, supported or not.
pub const RESPONSE_TYPES: &[&str] = &[
    "code",
    "token",
    "id_token",
    "code token",
    "token id_token",
    "code id_token",
    "code token id_token",
    "device_code",
    "device_code id_token",
];

/// Client authentication method at the token endpoint (OpenID Connect Core §9).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AuthMethod {
    /// `client_secret_basic`
    Basic,
    /// `client_secret_post`
    Post,
    /// `client_secret_jwt`
    SecretJwt,
    /// `private_key_jwt`
    PrivateKey,
    /// `tls_client_auth`
    Certificate,
    /// `self_signed_tls_client_auth`
    OwnCertificate,
    /// `none`
    None,
    /// Not supported here: the client cannot authenticate.
    Other,
}

/// Lifetime of refresh tokens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lifetime {
    /// They do not expire: -1.
    Forever,
    /// A number of seconds.
    Seconds(u64),
}

impl Lifetime {
    /// Reads an attribute; `None` if it is absent or invalid.
    pub fn read(group: Attributes<'_>, name: &str) -> Option<Self> {
        match group.signed(name)? {
            -1 => Some(Self::Forever),
            seconds => u64::try_from(seconds).ok().map(Self::Seconds),
        }
    }
}

/// Client settings that replace the provider's: `overrideOAuth2ClientConfig` with `providerOverridesEnabled`.
#[derive(Clone, Debug)]
pub struct Overrides {
    /// Whether access tokens are signed JWTs.
    pub stateless: bool,
    /// Whether access tokens are encrypted.
    pub encrypted: bool,
    /// Whether implied consent skips the consent page.
    pub can_skip_consent: bool,
    /// Id of the remote service that asks for consent; `None` for the consent page.
    pub consent_service: Option<Arc<str>>,
    /// Whether grants get a refresh token.
    pub issue_refresh: bool,
    /// Whether each use replaces the refresh token.
    pub replace_refresh: bool,
    /// Whether audiences that the client names in an exchange are ignored.
    pub ignores_audience: bool,
    /// Plugins for scope and tokens; absent ones are inherited from the provider.
    pub plugins: Plugins,
    /// Policy set that decides on scope; `None` if there is none.
    pub scope_policy_set: Option<Arc<str>>,
}

/// A registered client. It proves nothing about the caller: the caller may not be authenticated.
#[derive(Clone, Debug)]
pub struct Client {
    /// Whether the client may make requests at all.
    pub active: bool,
    /// Whether the client is public: it cannot keep a secret.
    pub public: bool,
    /// Its secrets.
    pub secrets: Secrets,
    /// Whether it uses its secret as a key.
    pub signs_with_secret: bool,
    /// Registered redirection URIs.
    pub redirect_uris: Vec<Box<str>>,
    /// Addresses to which browsers return after UMA claims gathering.
    pub claims_redirect_uris: Vec<Box<str>>,
    /// Origins whose pages may call the endpoints that clients use directly (see [`crate::cors`]).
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
    /// Time for which a replaced refresh token still works, seconds; `None` inherits.
    pub refresh_grace: Option<u64>,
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

/// Extracts the names from entries of the form `name|locale|text`, without duplicates.
pub fn scope_names(entries: Option<Vec<&str>>) -> Vec<Arc<str>> {
    let mut names: Vec<Arc<str>> = Vec::new();
    for entry in entries.unwrap_or_default() {
        let name = entry.split('|').next().unwrap_or_default();
        if !name.is_empty() && !names.iter().any(|known| **known == *name) {
            names.push(name.into());
        }
    }
    names
}

impl Client {
    /// Returns the name that people see; without one, the client's `id`.
    pub fn name<'n>(&'n self, locales: &Locales, id: &'n str) -> &'n str {
        self.names.find("", locales).filter(|name| !name.is_empty()).unwrap_or(id)
    }

    /// Compiles a document of kind `OAuth2Client`. Anything that is not a client document becomes an inactive client.
    pub fn compile(document: &Value) -> Self {
        let core = Attributes::group(document, "coreOAuth2ClientConfig");
        let advanced = Attributes::group(document, "advancedOAuth2ClientConfig");
        let openid = Attributes::group(document, "coreOpenIDClientConfig");
        let signing = Attributes::group(document, "signEncOAuth2ClientConfig");
        let default_scopes = scope_names(core.list("defaultScopes"));
        let mut scopes = scope_names(core.list("scopes"));
        for scope in &default_scopes {
            if !scopes.contains(scope) {
                scopes.push(scope.clone());
            }
        }
        let algorithm = |name| {
            let usual = SignatureAlgorithm::Key(Algorithm::RS256);
            signing.text(name).map_or(Some(usual), SignatureAlgorithm::parse)
        };
        let id_token_algorithm = algorithm("idTokenSignedResponseAlg");
        let encryption = |wrapping, content| Encryption::parse(signing.text(wrapping), signing.text(content));
        let id_token_encryption = signing
            .flag("idTokenEncryptionEnabled", false)
            .then(|| encryption("idTokenEncryptionAlgorithm", "idTokenEncryptionMethod"));
        let response_encryption = signing
            .text("authorizationResponseEncryptionAlgorithm")
            .map(|_| encryption("authorizationResponseEncryptionAlgorithm", "authorizationResponseEncryptionMethod"));
        // 0 means "inherit".
        let lifetime = |group: Attributes<'_>, name| group.number(name).filter(|seconds| *seconds > 0);
        let known_status = core.text("status").unwrap_or("Active");
        Self {
            active: document.is_object() && known_status.eq_ignore_ascii_case("Active"),
            public: core.text("clientType").is_some_and(|kind| kind.eq_ignore_ascii_case("Public")),
            secrets: Secrets::compile(document),
            signs_with_secret: client_secret::is_key(document),
            redirect_uris: core.list("redirectionUris").unwrap_or_default().into_iter().map(Into::into).collect(),
            claims_redirect_uris: {
                let named = Attributes::group(document, "coreUmaClientConfig").list("claimsRedirectionUris");
                // Earlier releases stored any text.
                named.unwrap_or_default().into_iter().filter(|uri| checks::redirect_uri(uri)).map(Into::into).collect()
            },
            javascript_origins: {
                let named = advanced.list("javascriptOrigins").unwrap_or_default();
                named.into_iter().filter_map(checks::origin).collect()
            },
            any_loopback_port: core.flag("loopbackInterfaceRedirection", false),
            scopes,
            default_scopes,
            grant_types: advanced
                .list("grantTypes")
                .map_or(GrantTypes::AUTHORIZATION_CODE, |names| GrantTypes::of(names.into_iter())),
            response_types: match advanced.list("responseTypes") {
                Some(types) => types.into_iter().map(words).collect(),
                None => RESPONSE_TYPES.iter().copied().map(words).collect(),
            },
            auth_method: match advanced.text("tokenEndpointAuthMethod").unwrap_or("client_secret_basic") {
                "client_secret_basic" => AuthMethod::Basic,
                "client_secret_post" => AuthMethod::Post,
                "client_secret_jwt" => AuthMethod::SecretJwt,
                "private_key_jwt" => AuthMethod::PrivateKey,
                "tls_client_auth" => AuthMethod::Certificate,
                "self_signed_tls_client_auth" => AuthMethod::OwnCertificate,
                "none" => AuthMethod::None,
                _ => AuthMethod::Other,
            },
            keys: PartyKeys::compile(signing),
            certificate: CertificateSettings::compile(signing),
            assertion_algorithms: assertion_algorithms(
                signing.text("tokenEndpointAuthSigningAlgorithm"),
                advanced.text("tokenEndpointAuthMethod") == Some("client_secret_jwt"),
            ),
            must_prove_key: advanced.flag("dpop_bound_access_tokens", false),
            proofs_need_nonce: advanced.flag("dpop_nonce_required", false),
            request_algorithms: match signing.text("requestParameterSignedAlg") {
                Some(name) => SignatureAlgorithm::parse(name).into_iter().collect(),
                None => SignatureAlgorithm::all().collect(),
            },
            request_uris: advanced.list("requestUris").unwrap_or_default().into_iter().map(Into::into).collect(),
            must_sign_requests: advanced.flag("require_signed_request_object", false),
            response_modes: {
                let modes = advanced.list("response_modes").filter(|modes| !modes.is_empty());
                modes.map(|modes| modes.into_iter().map(Into::into).collect())
            },
            has_standard_tokens: provider::has_standard_tokens(advanced),
            authorization_details_types: {
                let types = advanced.list("authorization_details_types").unwrap_or_default();
                types.into_iter().map(Into::into).collect()
            },
            must_push: advanced.flag("require_pushed_authorization_requests", false),
            backchannel: BackchannelClient::compile(advanced),
            security_profile: Profile::compile(advanced),
            consent_implied: advanced.flag("isConsentImplied", false),
            names: {
                let lists = [advanced.list("name"), core.list("clientName")];
                let said = lists.into_iter().flatten().find(|names| !names.is_empty());
                Texts::of_names(&said.unwrap_or_default())
            },
            descriptions: Texts::of_names(&advanced.list("descriptions").unwrap_or_default()),
            links: ["clientUri", "policyUri", "tosURI"]
                .map(|name| Texts::of_links(&advanced.list(name).unwrap_or_default())),
            scope_texts: {
                let lists = [core.list("scopes"), core.list("defaultScopes")];
                Texts::of_scopes(&lists.into_iter().flatten().flatten().collect::<Vec<_>>())
            },
            code_lifetime: lifetime(core, "authorizationCodeLifetime"),
            access_lifetime: lifetime(core, "accessTokenLifetime"),
            refresh_lifetime: Lifetime::read(core, "refreshTokenLifetime").filter(|it| *it != Lifetime::Seconds(0)),
            refresh_grace: lifetime(advanced, "refreshTokenGracePeriod"),
            id_token_lifetime: lifetime(openid, "jwtTokenLifetime"),
            userinfo: Protection::userinfo(signing, id_token_algorithm),
            introspection: Protection::introspection(signing),
            introspection_algorithm: algorithm("tokenIntrospectionSignedResponseAlg"),
            // What should be encrypted is never issued in the clear.
            response_algorithm: algorithm("authorizationResponseSigningAlgorithm")
                .filter(|_| response_encryption != Some(None)),
            response_encryption: response_encryption.flatten(),
            id_token_algorithm: id_token_algorithm.filter(|_| id_token_encryption != Some(None)),
            id_token_encryption: id_token_encryption.flatten(),
            default_max_age: openid
                .flag("defaultMaxAgeEnabled", false)
                .then(|| openid.number("defaultMaxAge").unwrap_or(600)),
            may_act: may_act::named_by(advanced),
            exchange: ExchangeSettings::compile(advanced),
            is_unknown: registration::is_unknown(advanced),
            openid: OpenIdClient::compile(document),
            overrides: Overrides::compile(document),
        }
    }

    /// Returns a stored client of `realm` with inherited settings, and the fence that applies to it: the newest of its
    /// own, its group's, its realm's and its provider's.
    pub fn of(views: &Views, realm: &RealmPath, entry: &Entry) -> (Arc<Self>, Seq) {
        let (client, fence) = Self::compiled(views, entry);
        let outer = realms::standing(views, realm).with(provider::standing(views, realm));
        (client, fence.max(outer.fence))
    }

    /// Returns the client and its fence or its group's. All callers use this function to get the compiled form, which
    /// is cached per revision of the client and of its group.
    fn compiled(views: &Views, entry: &Entry) -> (Arc<Self>, Seq) {
        let group = inheritance::group(views, entry);
        let client = inheritance::compiled(entry, group.as_deref(), |whole, has_group| {
            let client = Self::compile(whole);
            // If the group is missing, its settings are unknown: deny.
            Self { active: client.active && has_group, ..client }
        });
        let fence = match &group {
            Some(group) => inheritance::standing(entry, Some(group)).fence,
            None => entry.document.fence,
        };
        (client, fence)
    }

    /// Returns the subject by which the client knows `owner`, in ID tokens and userinfo.
    ///
    /// # Errors
    /// As [`OpenIdClient::subject`].
    pub fn subject<'o>(&self, provider: &Provider, owner: &'o str) -> Result<Cow<'o, str>> {
        self.openid.subject(provider, &self.redirect_uris, owner)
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

impl Overrides {
    fn compile(document: &Value) -> Option<Self> {
        let group = Attributes::group(document, "overrideOAuth2ClientConfig");
        group.flag("providerOverridesEnabled", false).then(|| Self {
            stateless: group.flag("statelessTokensEnabled", false),
            encrypted: group.flag("tokenEncryptionEnabled", false),
            can_skip_consent: group.flag("clientsCanSkipConsent", false),
            consent_service: remote_consent::named(group),
            issue_refresh: group.flag("issueRefreshToken", true),
            replace_refresh: group.flag("issueRefreshTokenOnRefreshedToken", true),
            ignores_audience: !group.flag("acceptAudienceParametersInTokenExchangeRequests", true),
            plugins: Plugins::compile(group),
            scope_policy_set: scope_policy_set(group),
        })
    }
}

/// Returns the algorithms with which a client signs: the `named` one, or all that fit its method.
fn assertion_algorithms(named: Option<&str>, by_secret: bool) -> Vec<SignatureAlgorithm> {
    let fits = |algorithm: &SignatureAlgorithm| algorithm.asymmetric().is_none() == by_secret;
    match named.map(SignatureAlgorithm::parse) {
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
    use serde_json::json;

    #[test]
    fn absent_members_have_the_documented_defaults() {
        let client = Client::compile(&json!({}));
        assert!(client.active && !client.public && client.secrets.current.is_none());
        assert_eq!(
            (client.auth_method, client.id_token_algorithm),
            (AuthMethod::Basic, Some(SignatureAlgorithm::Key(Algorithm::RS256)))
        );
        assert_eq!(client.grant_types, GrantTypes::AUTHORIZATION_CODE);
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
