//! Clients of Keycloak. A setting that only adds something is left out, and listed as a task. A client is kept out only if
//! it would lose a restriction.

use super::{
    allowed::Allowed,
    claims::Claims,
    client_records::{Item, SecretFault, Source, fingerprint},
    client_scopes::{OFFLINE, Scopes, has_usable_name, is_limited_to_roles, is_listed_in_tokens},
    export::Export,
    flows::{self, Flow, Need, Subject},
    history::{NewerSetting, Reading},
    lifetimes::{self, Lifetimes, positive},
    profile::Profile,
    roles::{self, Role},
    unknown,
    uris::Uris,
};
use crate::users::json::{is_blank, list, text};
use jiff::Timestamp;
use quorate_app::identity::mfa;
use quorate_commands::admin::Expected;
use quorate_crest::Object;
use quorate_crypto::password_schemes::is_mask;
use quorate_tokens::settings::checks::SIGNATURES;
use serde_json::{Value, json};
use std::collections::BTreeSet;

pub(super) const CORE: &str = "coreOAuth2ClientConfig";
pub(super) const ADVANCED: &str = "advancedOAuth2ClientConfig";
pub(super) const OPENID: &str = "coreOpenIDClientConfig";
pub(super) const SIGNING: &str = "signEncOAuth2ClientConfig";

pub(super) const PREFIXES: &str = "redirectUriPrefixes";
pub(super) const LOGOUT_PREFIXES: &str = "postLogoutUriPrefixes";
pub(super) const REUSABLE: &str = "reusableRefreshTokens";
pub(super) const HIDDEN_SCOPES: &str = "hiddenScopes";
pub(super) const OMITS_AUDIENCE: &str = "omitDefaultAudience";

pub(super) const DEVICE_GRANT: &str = "urn:ietf:params:oauth:grant-type:device_code";

pub(super) const IMPLICIT: &str = "implicit";

/// Response types of the implicit flow, and of the hybrid flow.
const IMPLICIT_RESPONSES: [&str; 7] =
    ["code", "token", "id_token", "token id_token", "code token", "code id_token", "code token id_token"];

/// Time for which a replaced refresh token is accepted, in seconds, if Keycloak accepted it until it expired.
const REFRESH_GRACE: u64 = 60;

/// Scopes that exist here as well, or that only ask for what the client gets anyway.
const SCOPES: [&str; 7] = ["profile", "email", "address", "phone", "offline_access", "groups", "roles"];

/// Further client scopes that Keycloak gives to every client.
const USUAL_SCOPES: [&str; 8] =
    ["openid", "acr", "basic", "role_list", "web-origins", "microprofile-jwt", "organization", "service_account"];

/// Attributes that restrict a client, and have no counterpart.
const RESTRICTING: [&str; 7] = [
    "default.acr.values",
    "minimum.acr.value",
    "request.object.required",
    "id.token.encrypted.response.alg",
    "user.info.encrypted.response.alg",
    "authorization.encrypted.response.alg",
    "tls.client.certificate.bound.access.tokens",
];

/// Client in the form of the REST API.
pub(crate) struct ImportedClient {
    pub id: String,
    pub body: Object,
    /// Ways in which it behaves differently than in Keycloak.
    pub notes: Vec<String>,
    /// All that the import has left out or changed, except for its URIs, scopes and secret. Any entry needs a review.
    pub differences: Vec<String>,
    /// State of the client on the server, from which the body was derived.
    pub expected: Expected,
    /// Whether the client on the server has a secret.
    pub has_secret: bool,
    pub allowed: Allowed,
}

/// What the report says about the clients, apart from their own entries.
#[derive(Default)]
pub struct Findings {
    /// Clients that are not imported, each with the reason.
    pub kept_out: Vec<(String, String)>,
    pub tasks: Vec<String>,
}

/// A client of the export.
pub(super) struct Client<'c> {
    pub export: &'c Export,
    pub own: &'c Value,
    pub scopes: Scopes<'c>,
    /// `None` if it does not get the token profile.
    pub profile: Option<Profile>,
    /// What is left out.
    left_out: BTreeSet<String>,
    /// What else is left out. In the first reading, these are no tasks.
    details: BTreeSet<String>,
    /// The URIs, scopes and secret that are left out. `readiness` checks whether an administrator has added them.
    to_add: BTreeSet<String>,
    /// Further differences, which are no tasks.
    limits: Vec<String>,
    notes: Vec<String>,
}

impl<'c> Client<'c> {
    fn new(export: &'c Export, own: &'c Value, reading: Reading) -> Self {
        let has_profile = export.gives_profile(text(&own["clientId"]));
        let scopes =
            if has_profile { Scopes::with_built_in(export, own, reading) } else { Scopes::of(export, own, reading) };
        let profile = has_profile.then(|| Profile::of(export, own, &scopes));

        Self {
            export,
            own,
            scopes,
            profile,
            left_out: BTreeSet::new(),
            details: BTreeSet::new(),
            to_add: BTreeSet::new(),
            limits: Vec::new(),
            notes: Vec::new(),
        }
    }

    pub fn id(&self) -> &'c str {
        text(&self.own["clientId"])
    }

    /// Returns an attribute, unless its value means "off".
    pub fn attribute(&self, name: &str) -> Option<&'c str> {
        Some(text(&self.own["attributes"][name]))
            .filter(|value| !["", "false", "{}", "any", "not required"].contains(value))
    }

    /// Returns the flow with which it replaces the realm's, for `browser` or `direct_grant`.
    fn own_flow(&self, binding: &str) -> Option<Flow> {
        let id = &self.own["authenticationFlowBindingOverrides"][binding];
        (!is_blank(id)).then(|| Flow::with_id(self.export, text(id)))
    }

    /// Returns what its own browser flow requires; `None` if that depends on the user or cannot be carried over.
    fn own_need(&self) -> Option<Need> {
        let Some(flow) = self.own_flow("browser") else { return Some(Need::Password) };
        let need = flow.need(Subject::WorstCase);
        (need <= Need::SecondFactor && flow.deviations().is_empty()).then_some(need)
    }

    fn has_pairwise_subjects(&self) -> bool {
        let scopes = self.scopes.all().map(|scope| self.export.find("clientScopes", "name", scope));
        let mut mappers = scopes.chain([self.own]).flat_map(|owner| list(&owner["protocolMappers"]));
        mappers.any(|mapper| text(&mapper["protocolMapper"]).contains("pairwise"))
    }

    /// Whether the realm's flow for clients lets it authenticate.
    fn is_accepted(&self) -> bool {
        let authenticator = Some(text(&self.own["clientAuthenticatorType"])).filter(|name| !name.is_empty());
        self.is_public() || flows::accepts_client(self.export, authenticator.unwrap_or("client-secret"))
    }

    pub fn is_public(&self) -> bool {
        self.own["publicClient"] == true
    }

    /// Returns the method with which it authenticates; `None` if there is none like it.
    pub fn authentication(&self) -> Option<&'static str> {
        match text(&self.own["clientAuthenticatorType"]) {
            _ if self.is_public() => Some("none"),
            "" | "client-secret" => Some("client_secret_basic"),
            "client-secret-jwt" => Some("client_secret_jwt"),
            "client-jwt" => self.attribute("use.jwks.url").and(self.attribute("jwks.url")).map(|_| "private_key_jwt"),
            _ => None,
        }
    }

    /// Returns the restrictions that it would lose.
    pub fn restrictions(&self) -> Vec<&'static str> {
        let further = [
            (
                "its protocol, which is not OpenID Connect",
                !["", "openid-connect"].contains(&text(&self.own["protocol"])),
            ),
            ("clientAuthenticatorType", self.authentication().is_none()),
            ("clientAuthenticationFlow", !self.is_accepted()),
            ("authenticationFlowBindingOverrides", self.own_need().is_none()),
            ("its pairwise subjects", self.has_pairwise_subjects()),
        ];
        let attributes = RESTRICTING.into_iter().filter(|name| self.attribute(name).is_some_and(|value| value != "0"));
        further.into_iter().filter_map(|(name, applies)| applies.then_some(name)).chain(attributes).collect()
    }

    /// Whether Keycloak gave it tokens for the password of any user.
    fn accepts_passwords(&self) -> bool {
        let flow = self.own_flow("direct_grant").unwrap_or_else(|| Flow::direct_grant(self.export));
        flow.need(Subject::WorstCase) == Need::Password
            && flow.deviations().is_empty()
            && self.own["consentRequired"] != true
    }

    /// Whether it has the profile and the implicit flow, whose tokens did not end earlier than its others.
    fn gets_implicit_grant(&self) -> bool {
        let of_realm = |name: &str| positive(&self.export.settings[name]);
        let usual = positive(&self.own["attributes"]["access.token.lifespan"]).or(of_realm("accessTokenLifespan"));
        let lasts_as_long = of_realm("accessTokenLifespanForImplicitFlow").unwrap_or(900) >= usual.unwrap_or(300);

        self.own["implicitFlowEnabled"] == true && self.profile.is_some() && lasts_as_long
    }

    pub fn grants(&mut self) -> Vec<&'static str> {
        if self.own["bearerOnly"] == true {
            return Vec::new();
        }

        let mut grants = Vec::from_iter((self.own["standardFlowEnabled"] != false).then_some("authorization_code"));
        if self.own["directAccessGrantsEnabled"] == true {
            if self.accepts_passwords() {
                grants.push("password");
            } else {
                self.left_out.insert("direct access grants, for which a password was not always enough".to_owned());
            }
        }
        if self.attribute("oauth2.device.authorization.grant.enabled").is_some() {
            grants.push(DEVICE_GRANT);
        }
        if !grants.is_empty() && self.own["attributes"]["use.refresh.tokens"] != "false" {
            grants.push("refresh_token");
        }
        if self.gets_implicit_grant() {
            grants.push(IMPLICIT);
        }

        let has_service_account =
            self.own["serviceAccountsEnabled"] == true && !self.export.disabled_services.contains(self.id());
        if has_service_account && !self.is_public() {
            grants.push("client_credentials");
        }
        grants
    }

    /// Returns its default scopes, and all of them.
    fn scopes(&mut self, has_groups: bool, provider: &Value) -> (Vec<&'c str>, BTreeSet<&'c str>) {
        let limited = Vec::from_iter(self.scopes.all().filter(|scope| is_limited_to_roles(self.export, scope)));
        let is_only_mappers =
            |scope: &&str| self.profile.is_some() && self.scopes.is_hidden_default(self.export, scope);
        let missing = Vec::from_iter(limited.iter().copied().filter(|scope| !is_only_mappers(scope)));
        if !missing.is_empty() {
            self.to_add.insert(format!("the scopes {}, which only users with certain roles got", missing.join(" ")));
        }

        if self.profile.is_some() {
            let for_all = self.scopes.all().filter(|scope| !limited.contains(scope));
            let (all, unusable): (BTreeSet<_>, _) = for_all.partition(|scope| has_usable_name(scope, provider));
            if !unusable.is_empty() {
                let names = Vec::from_iter(unusable).join(" ");
                self.to_add.insert(format!("the scopes {names}, whose names are invalid here or give a privilege"));
            }

            let is_default = |scope: &&str| all.contains(scope) && is_listed_in_tokens(self.export, scope);
            let defaults = self.scopes.default.iter().copied().filter(is_default).collect();
            return (defaults, all.into_iter().chain(["openid"]).collect());
        }

        let is_imported = |scope: &&str| SCOPES.contains(scope) && !limited.contains(scope);
        let mut defaults: Vec<&str> = self.scopes.default.iter().copied().filter(is_imported).collect();
        if has_groups && !self.scopes.all().any(|scope| scope == "groups") {
            defaults.push("groups");
        }

        let others = self.scopes.all().filter(|scope| !USUAL_SCOPES.contains(scope) && !limited.contains(scope));
        let (known, own): (Vec<_>, Vec<_>) = others.partition(|it| SCOPES.contains(it));
        self.left_out.extend((!own.is_empty()).then(|| format!("the scopes {}", own.join(" "))));
        (defaults.clone(), defaults.into_iter().chain(known).chain(["openid"]).collect())
    }

    fn claims(&mut self) -> Claims {
        if let Some(profile) = &self.profile {
            self.left_out.extend(profile.left_out.iter().cloned());
            self.details.extend(profile.details.iter().cloned());
            return Claims::default();
        }

        let mut claims = Claims::of(self.export, self.own, &self.scopes);
        if !claims.left_out.is_empty() {
            self.left_out.insert(format!("the mappers {}", claims.left_out.join(", ")));
        }

        // Any other scope is left out as a whole.
        for scope in self.scopes.all().filter(|scope| SCOPES.contains(scope) || USUAL_SCOPES.contains(scope)) {
            self.left_out.extend(super::standard_scopes::differences(self.export.find("clientScopes", "name", scope)));
        }
        self.notes.append(&mut claims.notes);
        claims
    }

    fn lifetimes(&mut self, can_refresh: bool, provider: &Value) -> Lifetimes {
        let has_offline_access = self.scopes.all().any(|scope| scope == OFFLINE);
        let lifetimes = Lifetimes::of(self.export, self.own, has_offline_access, provider);

        if let Some(seconds) = lifetimes.shorter_session.filter(|_| can_refresh) {
            self.notes.push(format!(
                "its sessions ended after {seconds} seconds, but it can refresh until the provider's maxGrantLifetime"
            ));
        }
        lifetimes
    }

    /// Whether it gets refresh tokens for offline access here.
    fn has_offline_access(&self) -> bool {
        self.scopes.all().any(|scope| scope == OFFLINE) && !is_limited_to_roles(self.export, OFFLINE)
    }

    /// Adds the settings for refresh tokens, apart from their usual lifetime.
    fn add_refresh_settings(&mut self, body: &mut Value) {
        if self.profile.is_some() {
            let is_revoked = self.export.settings["revokeRefreshToken"] == true;
            body[ADVANCED]["refreshTokenGracePeriod"] = if is_revoked { 0 } else { REFRESH_GRACE }.into();

            // The tokens of a public client must be replaced (RFC 9700 §4.14.2).
            if !is_revoked && !self.is_public() && !self.scopes.reading.is_first() {
                body[ADVANCED][REUSABLE] = true.into();
            }
        }
        if !self.has_offline_access() {
            return;
        }

        if self.export.options.keycloak_sessions {
            for (name, seconds) in lifetimes::offline(self.export, self.own) {
                body[ADVANCED][name] = seconds.into();
            }
        } else if self.profile.is_none() {
            let note = "its refresh tokens for offline_access expire as early as its others, and need no role here";
            self.notes.push(note.to_owned());
        }
    }

    /// Adds the algorithms with which it gets ID tokens and userinfo.
    fn add_algorithms(&mut self, body: &mut Value) {
        // A symmetric algorithm would use the client's secret here, and the realm's key in Keycloak.
        let mut algorithm = |name: &str| {
            let algorithm = self.attribute(name).filter(|algorithm| *algorithm != "unsigned")?;
            let is_supported = SIGNATURES.contains(&algorithm);

            self.details.extend((!is_supported).then(|| name.to_owned()));
            is_supported.then_some(algorithm)
        };

        if let Some(algorithm) = algorithm("id.token.signed.response.alg") {
            body[SIGNING]["idTokenSignedResponseAlg"] = algorithm.into();
        }
        if let Some(algorithm) = algorithm("user.info.response.signature.alg") {
            body[SIGNING]["userinfoResponseFormat"] = "SIGNED_JWT".into();
            body[SIGNING]["userinfoSignedResponseAlg"] = algorithm.into();
        }
    }

    /// Adds the settings with which its tokens have no scope and no audience that Keycloak's lacked.
    fn add_omissions(&mut self, body: &mut Value, provider: &Value) {
        if self.scopes.reading.is_first() {
            return;
        }

        let is_hidden = |scope: &&str| *scope != "openid" && !is_listed_in_tokens(self.export, scope);
        let hidden =
            BTreeSet::from_iter(self.scopes.all().filter(is_hidden).filter(|it| has_usable_name(it, provider)));
        if !hidden.is_empty() {
            body[OPENID][HIDDEN_SCOPES] = json!(hidden);
        }
        body[OPENID][OMITS_AUDIENCE] = true.into();
    }

    /// Notes what its own tokens lack.
    fn note_service_account(&mut self) {
        let Some(account) = self.export.service_accounts.get(self.id()) else {
            let limit = "the files lack its service account, so its tokens have another sub and may lack roles";
            return self.limits.push(limit.to_owned());
        };

        if self.export.hierarchy.roles_of(account).iter().any(Role::is_administrative) {
            self.limits.push(crate::users::report_texts::USES_ADMIN_API.to_owned());
        }
    }

    /// Describes what its conversion has left out or changed.
    fn differences(&self) -> Vec<String> {
        let left_out = self.left_out.union(&self.details).map(|what| format!("left out: {what}"));

        left_out.chain(self.notes.iter().chain(&self.limits).cloned()).collect()
    }

    /// Returns the groups for the roles of its service account.
    fn service_roles(&self) -> BTreeSet<String> {
        let account = self.export.service_accounts.get(self.id()).unwrap_or(&Value::Null);
        self.export.hierarchy.roles_of(account).iter().filter_map(Role::group).collect()
    }

    fn secret_expiry(&self) -> Option<Timestamp> {
        let seconds = positive(&self.own["attributes"]["client.secret.expiration.time"])?;
        Timestamp::from_second(seconds.try_into().ok()?).ok()
    }

    fn is_secret_expired(&self) -> bool {
        self.secret_expiry().is_some_and(|expiry| expiry <= Timestamp::now())
    }

    /// Whether it authenticates with a secret, and the import cannot give it one.
    pub fn lacks_secret(&self) -> bool {
        self.authentication().is_some_and(|method| method.starts_with("client_secret"))
            && (self.is_secret_expired() || SecretFault::of(text(&self.own["secret"])).is_some())
    }

    /// Returns its secret, unless Keycloak no longer accepts it or the file does not have it.
    fn secret(&mut self) -> Option<&'c str> {
        if self.is_secret_expired() {
            self.to_add.insert("its secret, which has expired".to_owned());
            return None;
        }
        self.left_out.extend(self.secret_expiry().map(|expiry| format!("the expiry of its secret at {expiry}")));

        let secret = text(&self.own["secret"]);
        let cause = match SecretFault::of(secret) {
            None => return Some(secret),
            Some(SecretFault::Placeholder) => "which the file does not have",
            Some(SecretFault::Invalid) => "which is too long, has a control character or looks like a hash",
        };
        self.to_add.insert(format!("its secret, {cause}"));
        None
    }

    /// Returns what the server records of it.
    fn record(self) -> Item<'c> {
        let method = self.authentication().filter(|method| *method != "none");
        let uses_secret = method.is_some_and(|method| method.starts_with("client_secret"));
        let keys = self.attribute("jwks.url").filter(|_| !uses_secret);

        let mut restrictions: BTreeSet<_> = self.restrictions().into_iter().map(str::to_owned).collect();
        restrictions.extend((uses_secret && self.is_secret_expired()).then(|| "the expiry of its secret".to_owned()));

        // With the profile, the client's own settings have them.
        let service_roles = if self.profile.is_some() { BTreeSet::new() } else { self.service_roles() };

        let authentication = method.map(|method| authentication(method, keys));
        let scopes = self.scopes.all().filter(|scope| !is_limited_to_roles(self.export, scope)).map(str::to_owned);
        let settings = scopes.chain(self.profile.iter().flat_map(Profile::claim_settings));
        let imported = settings.map(|value| fingerprint(&value)).collect();
        let audiences = self.profile.iter().flat_map(Profile::scope_audiences);
        let audiences = audiences.map(|(audience, scope)| (audience.to_owned(), scope.to_owned())).collect();

        let uris = Uris::of(self.own, self.export.options.redirect_prefixes);
        let mut history = self.export.history(self.id());
        history.had_prefixes |= !uris.prefixes.is_empty() || !uris.logout_prefixes.is_empty();

        let source = Source { restrictions, authentication, service_roles, audiences, imported, history };

        // The server also compares a placeholder, because an earlier import may have stored it.
        let secret = self.own["secret"].as_str().filter(|_| uses_secret && !self.is_secret_expired());
        let secret = secret.filter(|secret| !secret.is_empty() && !is_mask(secret));
        Item { id: self.id(), secret, secret_fault: secret.and_then(SecretFault::of), source }
    }

    /// Returns what Keycloak allows it beyond the imported values.
    fn allowed(&self) -> Allowed {
        const GRANTS: [(&str, &str); 2] = [
            ("oidc.ciba.grant.enabled", "urn:openid:params:grant-type:ciba"),
            ("standard.token.exchange.enabled", "urn:ietf:params:oauth:grant-type:token-exchange"),
        ];
        if self.own["bearerOnly"] == true {
            return Allowed::default();
        }

        // With the profile, the import gives this grant itself where it may.
        let is_implicit = self.own["implicitFlowEnabled"] == true && self.profile.is_none();
        let grants = GRANTS.into_iter().filter(|(name, _)| self.attribute(name).is_some()).map(|(_, grant)| grant);
        let grants = grants.chain(is_implicit.then_some(IMPLICIT)).collect();

        let for_all = |scope: &&str| !is_limited_to_roles(self.export, scope);
        let scopes = self.scopes.all().filter(for_all).map(str::to_owned).collect();
        let limited_scopes = self.scopes.all().filter(|scope| !for_all(scope)).map(str::to_owned).collect();
        let default_scopes = self.scopes.default.iter().copied().filter(for_all).map(str::to_owned).collect();

        let offline = lifetimes::offline(self.export, self.own).into();

        let allowed = Allowed { grants, scopes, limited_scopes, default_scopes, offline, ..Uris::allowed(self.own) };
        match &self.profile {
            Some(profile) => Allowed {
                fixed_roles: profile.roles_of_some.clone(),
                mappers: profile.mappers.clone(),
                claims: profile.missing_claims.clone(),
                ..allowed
            },
            None => Allowed { role_groups: Claims::of(self.export, self.own, &self.scopes).ambiguous_roles, ..allowed },
        }
    }

    /// Returns the seconds after which its flow requires a new login.
    fn max_login_age(&mut self) -> Option<u64> {
        // The realm's flow has a task of its own.
        let Some(flow) = self.own_flow("browser") else { return Flow::browser(self.export).max_login_age(self.export) };
        self.notes.extend(flow.repeated_login(self.export));
        flow.max_login_age(self.export)
    }

    /// Returns the client in the form of the REST API. `provider` has the settings of the realm's provider here.
    fn body(&mut self, provider: &Value) -> Value {
        let own = self.own;
        let grants = self.grants();
        let claims = self.claims();
        let lifetimes = self.lifetimes(grants.contains(&"refresh_token"), provider);

        let mut uris = Uris::of(own, self.export.options.redirect_prefixes && !has_fapi(provider));
        self.to_add.append(&mut uris.left_out);
        if self.scopes.reading.is_first() && own["webOrigins"].is_null() {
            uris.origins.clear();
        }

        let has_signed_in_users = grants.iter().any(|grant| *grant != "client_credentials");
        if !has_signed_in_users {
            // The notes are about the tokens of users.
            self.notes.clear();
        }

        let (default_scopes, scopes) = self.scopes(!claims.claim_groups.is_empty(), provider);
        let label = |name: &str| Vec::from_iter(own[name].as_str().filter(|label| !label.is_empty()));
        let mut body = json!({
            "_id": self.id(),
            CORE: {
                "status": if own["enabled"] == false { "Inactive" } else { "Active" },
                "clientType": if self.is_public() { "Public" } else { "Confidential" },
                "clientName": label("name"),
                "redirectionUris": uris.redirects,
                "loopbackInterfaceRedirection": uris.any_loopback_port,
                "scopes": scopes,
                "defaultScopes": default_scopes,
                "authorizationCodeLifetime": lifetimes.code,
                "accessTokenLifetime": lifetimes.access_token,
                "refreshTokenLifetime": lifetimes.refresh_token,
            },
            ADVANCED: {
                "descriptions": label("description"),
                "grantTypes": grants,
                "responseTypes": ["code"],
                "tokenEndpointAuthMethod": self.authentication(),
                "isConsentImplied": own["consentRequired"] != true,
                "javascriptOrigins": uris.origins,
                "require_pushed_authorization_requests": self.attribute("require.pushed.authorization.requests").is_some(),
                "dpop_bound_access_tokens": self.attribute("dpop.bound.access.tokens").is_some(),
            },
            OPENID: {
                "postLogoutRedirectUri": uris.after_logout,
                "scopeClaimsInIdToken": true,
                "roleGroups": claims.role_groups,
                "jwtTokenLifetime": lifetimes.id_token,
            },
        });
        if let Some(profile) = &self.profile {
            profile.add_to(&mut body, grants.contains(&"client_credentials"));
            self.limits.extend(profile.limits.iter().filter(|_| has_signed_in_users).cloned());
            self.add_omissions(&mut body, provider);
        }
        if grants.contains(&"client_credentials") {
            self.note_service_account();
        }
        for (name, prefixes) in [(PREFIXES, &uris.prefixes), (LOGOUT_PREFIXES, &uris.logout_prefixes)] {
            if !prefixes.is_empty() {
                body[ADVANCED][name] = json!(prefixes);
            }
        }
        if has_signed_in_users && own["consentRequired"] != true {
            body["overrideOAuth2ClientConfig"] =
                json!({"providerOverridesEnabled": true, "clientsCanSkipConsent": true});
        }
        if self.attribute("pkce.code.challenge.method").is_some() {
            body[ADVANCED]["pkce"] = "required".into();
        }
        if grants.contains(&IMPLICIT) {
            body[ADVANCED]["responseTypes"] = json!(IMPLICIT_RESPONSES);
        }
        if grants.contains(&"refresh_token") {
            self.add_refresh_settings(&mut body);
        }
        self.add_algorithms(&mut body);

        if !claims.claim_groups.is_empty() {
            body[OPENID]["claimGroups"] = json!(claims.claim_groups);
        }
        if self.own_need() == Some(Need::SecondFactor) {
            body[OPENID]["acceptedAcrValues"] = json!([mfa::CLASS]);
        }

        let uses_browser = grants.iter().any(|grant| ["authorization_code", IMPLICIT, DEVICE_GRANT].contains(grant));
        if uses_browser && let Some(seconds) = self.max_login_age() {
            body[OPENID]["defaultMaxAgeEnabled"] = true.into();
            body[OPENID]["defaultMaxAge"] = seconds.max(1).into();
        }

        match self.authentication() {
            Some("none") => {}
            Some("private_key_jwt") => {
                body[SIGNING]["publicKeyLocation"] = "jwks_uri".into();
                body[SIGNING]["jwksUri"] = self.attribute("jwks.url").into();
            }
            _ => {
                if let Some(secret) = self.secret() {
                    body[CORE]["userpassword"] = secret.into();
                }
            }
        }
        if let Some(uri) = uris.backchannel {
            body[OPENID]["backchannel_logout_uri"] = uri.into();
            body[OPENID]["backchannel_logout_session_required"] =
                (own["attributes"]["backchannel.logout.session.required"] != "false").into();
        }

        self.left_out.extend(unknown::of_client(own).into_iter().map(str::to_owned));
        if grants.contains(&IMPLICIT) {
            self.left_out.remove("implicitFlowEnabled");
        }
        if self.id().contains("${") {
            self.details.insert("the value of the variable in its ID".to_owned());
        }
        body
    }
}

/// Whether a provider enforces a FAPI profile.
pub(super) fn has_fapi(provider: &Value) -> bool {
    !is_blank(&provider["advancedOAuth2Config"]["securityProfile"])
}

/// Describes how a client authenticates: its method, and the URL of its keys.
pub(super) fn authentication(method: &str, keys: Option<&str>) -> String {
    keys.map_or_else(|| method.to_owned(), |url| format!("{method} with {url}"))
}

impl Export {
    /// Returns the clients that are not parts of Keycloak.
    pub(super) fn own_clients(&self) -> impl Iterator<Item = Client<'_>> {
        let clients =
            self.clients.iter().map(|own| Client::new(self, own, self.history(text(&own["clientId"])).reading));
        clients.filter(|client| !roles::BUILT_IN_CLIENTS.contains(&client.id()))
    }

    /// Whether an imported client gets tokens from a session in the browser, and has no profile that ends them with it.
    pub(super) fn has_tokens_beyond_logout(&self) -> bool {
        let mut imported =
            self.own_clients().filter(|client| client.restrictions().is_empty() && client.profile.is_none());
        imported.any(|mut client| client.grants().iter().any(|it| ["authorization_code", DEVICE_GRANT].contains(it)))
    }

    /// Converts the clients that lose no restriction, for a realm with this `provider`.
    pub(super) fn convert_clients(&self, provider: &Value) -> Vec<ImportedClient> {
        let convertible = self.own_clients().filter(|client| client.restrictions().is_empty());
        let convert = |mut client: Client<'_>| {
            let body = client.body(provider);
            let mut allowed = client.allowed();
            if client.scopes.reading.is_first() {
                let latest = Client::new(self, client.own, Reading::Second).body(provider);
                allowed.newer = NewerSetting::between(&body, &latest);
            }

            ImportedClient {
                id: client.id().to_owned(),
                body: body.as_object().cloned().unwrap_or_default(),
                differences: client.differences(),
                notes: client.notes,
                expected: Expected::Absent,
                has_secret: false,
                allowed,
            }
        };
        convertible.map(convert).collect()
    }

    /// Returns what the server records of each client, also of those that are kept out.
    pub(super) fn client_records(&self) -> Vec<Item<'_>> {
        self.own_clients().map(Client::record).collect()
    }

    /// Returns the clients that are kept out, and what is left out of the others.
    pub fn findings(&self) -> Findings {
        let mut findings = Findings::default();
        for mut client in self.own_clients() {
            let object = format!("client {}", client.id());
            let restrictions = client.restrictions().join(", ");
            if !restrictions.is_empty() {
                let Lifetimes { code, access_token, refresh_token, .. } = client.lifetimes(true, &Value::Null);
                findings.tasks.push(format!(
                    "{object}: create it by hand, with Keycloak's lifetimes in seconds: {code} for codes, \
                     {access_token} for access and ID tokens, {refresh_token} for refresh tokens"
                ));
                let mut others = unknown::of_client(client.own);
                others.retain(|name| !RESTRICTING.contains(name));
                findings.tasks.extend((!others.is_empty()).then(|| format!("{object}: review {}", others.join(", "))));
                findings.kept_out.push((object, format!("it would lose a restriction: {restrictions}")));
                continue;
            }

            client.body(&Value::Null);
            client.left_out.append(&mut client.to_add);
            if !client.scopes.reading.is_first() {
                client.left_out.append(&mut client.details);
            }
            if client.grants().contains(&"client_credentials") && !self.service_accounts.contains_key(client.id()) {
                findings.tasks.push(format!(
                    "{object}: confirm that its service account is enabled, or import it too: the files do not have it"
                ));
            }
            let roles = Vec::from_iter(client.service_roles().into_iter().filter(|role| !roles::is_default(role)));
            if client.profile.is_none() && !roles.is_empty() {
                let roles = roles.join(", ");
                findings.tasks.push(format!(
                    "{object}: give it access rules of APIs for the roles of its service account ({roles})"
                ));
            }
            if !client.left_out.is_empty() {
                let left_out = Vec::from_iter(client.left_out).join("; ");
                findings.tasks.push(format!("{object}: replace what is left out: {left_out}"));
            }
        }
        findings
    }
}
