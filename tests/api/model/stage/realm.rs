//! The configuration with which each case starts, and the parts that are added on their first use.

use super::{EDGE, SCIM_CLIENT, Stage};
use crate::{
    model::{
        words::{Client, Group},
        world::LOCKOUT_COUNT,
    },
    support::oauth2::{CALLBACK, SECRET, merged},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_tokens::settings::grant_type::GrantType;
use serde_json::{Value, json};

/// Bytes that one user may store.
pub const USER_QUOTA: u64 = 64 << 10;

/// The class that leads to the push journey.
pub const PUSH_CLASS: &str = "push";

/// The resource for which `service/tokensts` issues tokens.
pub const STS_RESOURCE: &str = "https://old.example.com/notes";

/// The identity provider `there`.
pub const PROVIDER_PATH: &str = "realm-config/services/SocialIdentityProviders/oidcConfig/there";

/// The built-in resource type *OAuth2 Scope*.
const SCOPE_TYPE: &str = "d60b7a71-1dc6-44a5-8e48-e4b9d92dee8b";

const CONDITION_SCRIPT: &str = "5e3f4b1c-0000-4000-8000-000000000001";
const LIBRARY: &str = "5e3f4b1c-0000-4000-8000-000000000002";

impl Stage {
    /// Creates what [`World::new`](crate::model::world::World::new) describes, except for the APIs.
    pub(super) async fn create_realm(&mut self) {
        self.server.create_realm("alpha").await;
        self.add_services().await;

        for group in Group::INITIAL {
            self.configure("PUT", &format!("groups/{group}"), json!({})).await;
        }
        self.configure("PUT", "groups/staff", json!({"subgroups": ["team"]})).await;
        self.configure("PUT", "groups/admins", json!({"privileges": {"RealmAdmin": true}})).await;

        let mappings = Group::INITIAL.map(|group| format!("{group}={group}"));
        self.add_provider(&json!({ "groupMappings": mappings })).await;
        self.configure("PUT", "realm-config/services/SocialIdentityProviders", json!({"acceptVerifiedMail": true}))
            .await;

        for client in Client::ALL {
            self.configure("PUT", &Self::client_path(client.text()), Self::new_client(*client)).await;
        }

        self.add_fixed_client(EDGE, &["introspect", "am-introspect-all-tokens", "uma_protection"]).await;
        self.edge_token = self.own_token(EDGE, "introspect").await;
        self.add_scim_client().await;
    }

    /// Adds the SCIM client, and gets its tokens.
    pub async fn add_scim_client(&mut self) {
        self.add_fixed_client(SCIM_CLIENT, &["quorate:scim", "quorate:scim:privileged"]).await;
        self.scim_tokens[0] = self.own_token(SCIM_CLIENT, "quorate:scim").await;
        self.scim_tokens[1] = self.own_token(SCIM_CLIENT, "quorate:scim:privileged").await;
    }

    async fn add_services(&self) {
        let provider = json!({
            "advancedOAuth2Config": {"grantTypes": GrantType::ALL.map(GrantType::name),
                "responseTypeClasses": ["code|a", "token|b"]},
            "consent": {"clientsCanSkipConsent": true},
        });
        self.configure("PUT", "realm-config/services/oauth-oidc", provider).await;

        // Failures count for longer than any case takes. The check for common passwords is slow in a debug build.
        let authentication = json!({"security":
                {"commonPasswords": "allow", "scimPasswordClients": [SCIM_CLIENT], "federatedPasswordReset": false},
            "accountlockout": {"loginFailureCount": LOCKOUT_COUNT, "loginFailureDuration": 100_000}});
        self.configure("PUT", "realm-config/authentication", authentication).await;

        let mail =
            json!({"hostname": "127.0.0.1", "port": self.smtp.port, "sslState": "Non SSL", "from": "us@example.com"});
        self.configure("PUT", "realm-config/services/email", mail).await;

        let rules = json!({"resources": [{"patterns": [STS_RESOURCE], "audience": "old", "scopes": ["notes"],
            "expirationSeconds": 600, "allowedActors": ["orders"]}]});
        let microservices = json!({"rules": rules.to_string(), "exchangePolicies": ["rules"]});
        self.configure("PUT", "realm-config/services/microservices", microservices).await;

        let set = json!({"name": "Scopes", "applicationType": "iPlanetAMWebAgentService",
            "resourceTypeUuids": [SCOPE_TYPE], "subjects": ["NOT", "NONE"], "conditions": []});
        self.configure("POST", "applications?_action=create", set).await;
        self.deny_reports().await;
    }

    pub fn client_path(id: &str) -> String {
        format!("realm-config/agents/OAuth2Client/{id}")
    }

    /// Returns the registration of a client that has all grants.
    pub fn new_client(client: Client) -> Value {
        let mut scopes = vec!["openid", "email", "notes", "reports"];
        let own = match client {
            Client::Web => json!({"advancedOAuth2ClientConfig": {"isConsentImplied": false}}),
            Client::Orders => {
                scopes.push("exchange");
                json!({"overrideOAuth2ClientConfig":
                    {"providerOverridesEnabled": true, "usePolicyEngineForScope": true, "scopesPolicySet": "Scopes"}})
            }
            Client::Cli => {
                scopes.push("quorate:write");
                json!({})
            }
        };

        let common = json!({
            "coreOAuth2ClientConfig": {"userpassword": SECRET, "scopes": scopes, "redirectionUris": [CALLBACK]},
            "advancedOAuth2ClientConfig": {"grantTypes": GrantType::ALL.map(GrantType::name), "isConsentImplied": true,
                "responseTypes": ["code", "token"], "backchannel_unsigned_requests": "true"},
            "coreOpenIDClientConfig": {"roleGroups": ["team=editor"]},
        });
        merged(common, &own)
    }

    async fn add_fixed_client(&self, id: &str, scopes: &[&str]) {
        let client = json!({
            "coreOAuth2ClientConfig":
                {"userpassword": SECRET, "scopes": scopes, "redirectionUris": [CALLBACK],
                "accessTokenLifetime": 86_400},
            "advancedOAuth2ClientConfig": {"grantTypes": ["client_credentials", "authorization_code"]},
        });
        self.configure("PUT", &Self::client_path(id), client).await;
    }

    /// Adds a confidential client with the device flow.
    pub async fn add_device_client(&self, id: &str) {
        let client = json!({
            "coreOAuth2ClientConfig": {"userpassword": SECRET, "scopes": ["notes"]},
            "advancedOAuth2ClientConfig": {"grantTypes": [GrantType::Device.name()]},
        });
        self.configure("PUT", &Self::client_path(id), client).await;
    }

    /// Adds a public client with the device flow, and returns its id.
    pub async fn public_client(&mut self) -> &'static str {
        const KIOSK: &str = "kiosk";
        if self.installed.insert(KIOSK) {
            let client = json!({
                "coreOAuth2ClientConfig": {"clientType": "Public", "scopes": ["notes"]},
                "advancedOAuth2ClientConfig":
                    {"grantTypes": [GrantType::Device.name()], "tokenEndpointAuthMethod": "none"},
            });
            self.configure("PUT", &Self::client_path(KIOSK), client).await;
        }
        KIOSK
    }

    async fn own_token(&self, client: &str, scope: &str) -> String {
        let form = [("grant_type", "client_credentials"), ("scope", scope)];
        self.as_client(client, "access_token", &form).send().await.field("access_token")
    }

    /// Adds the trusted issuer, and returns its name.
    pub async fn trusted_issuer(&mut self) -> &'static str {
        const ISSUER: &str = "https://issuer.example.org";
        if self.installed.insert(ISSUER) {
            let keys = json!({"keys": [self.issuer_key.jwk()]}).to_string();
            let agent = json!({"issuer": ISSUER, "jwkSet": keys});
            self.configure("PUT", "realm-config/agents/TrustedJwtIssuer/issuer", agent).await;
        }
        ISSUER
    }

    pub async fn enable_uma(&mut self) {
        if self.installed.insert("uma") {
            self.configure("PUT", "realm-config/services/uma", json!({})).await;
        }
    }

    /// Adds the identity provider with these further settings.
    pub async fn add_provider(&self, settings: &Value) {
        let provider = json!({"clientId": "us", "clientSecret": crate::support::provider::SECRET, "scopes": ["openid"],
            "wellKnownEndpoint": format!("{}/.well-known/openid-configuration", self.provider.url),
            "groupsClaim": "groups", "managesUsers": false});
        self.change_provider(merged(provider, settings)).await;
    }

    /// Changes some settings of the provider, and keeps the others.
    pub async fn change_provider(&self, settings: Value) {
        self.configure("PUT", PROVIDER_PATH, settings).await;
    }

    /// Stores the one policy of a set. `details` has its resources, subject and condition.
    pub async fn set_policy(&self, set: &str, grants: bool, details: &Value) {
        let policy = json!({"name": set, "active": true, "applicationName": set, "resourceTypeUuid": SCOPE_TYPE,
            "actionValues": {"GRANT": grants}});
        self.configure("PUT", &format!("policies/{set}"), merged(policy, details)).await;
    }

    /// Lets a scope policy deny `reports`.
    pub async fn deny_reports(&self) {
        let everybody = json!({"type": "NOT", "subject": {"type": "NONE"}});
        self.set_policy("Scopes", false, &json!({"resources": ["reports"], "subject": everybody})).await;
    }

    /// Stores a version of the library that the condition script asks. Even versions permit.
    pub async fn set_library(&mut self, version: u32) {
        self.installed.insert(LIBRARY);
        let source = format!("exports.permits = function () {{ return {version} % 2 === 0; }};");
        self.set_script(LIBRARY, "rules", "LIBRARY", &source).await;
    }

    /// Adds the condition script, and returns its id.
    pub async fn condition_script(&mut self) -> &'static str {
        if !self.installed.contains(LIBRARY) {
            self.set_library(0).await;
        }
        if self.installed.insert(CONDITION_SCRIPT) {
            let source = "authorized = require('rules').permits();";
            self.set_script(CONDITION_SCRIPT, "condition", "POLICY_CONDITION_NEXT_GEN", source).await;
        }
        CONDITION_SCRIPT
    }

    async fn set_script(&self, id: &str, name: &str, context: &str, source: &str) {
        let script = json!({"name": name, "context": context, "language": "JAVASCRIPT", "evaluatorVersion": "2.0",
            "script": STANDARD.encode(source)});
        self.configure("PUT", &format!("scripts/{id}"), script).await;
    }
}
