//! Settings of a Keycloak realm. None is imported; those that differ from Keycloak's defaults are listed as tasks.

use crate::users::json::{is_blank, list, text};
use serde_json::Value;
use std::collections::BTreeSet;

/// Settings with Keycloak's default.
const DEFAULTS: &str = "defaultSignatureAlgorithm=RS256, accessTokenLifespan=300, accessTokenLifespanForImplicitFlow=900, \
    ssoSessionIdleTimeout=1800, ssoSessionMaxLifespan=36000, offlineSessionIdleTimeout=2592000, \
    offlineSessionMaxLifespan=5184000, accessCodeLifespan=60, accessCodeLifespanUserAction=300, accessCodeLifespanLogin=1800, \
    actionTokenGeneratedByAdminLifespan=43200, actionTokenGeneratedByUserLifespan=300, oauth2DeviceCodeLifespan=600, \
    oauth2DevicePollingInterval=5, maxFailureWaitSeconds=900, minimumQuickLoginWaitSeconds=60, waitIncrementSeconds=60, \
    quickLoginCheckMilliSeconds=1000, maxDeltaTimeSeconds=43200, failureFactor=30, bruteForceStrategy=MULTIPLE, \
    browserFlow=browser, registrationFlow=registration, directGrantFlow=direct grant, resetCredentialsFlow=reset credentials, \
    clientAuthenticationFlow=clients, dockerAuthenticationFlow=docker auth, firstBrokerLoginFlow=first broker login";

/// Starts of the names of what every export has, and what only describes Keycloak itself. Flows and scopes are reported
/// where they are used, and a device has its own parameters.
const INTERNAL: &str = "id keycloakVersion notBefore sslRequired defaultRole requiredCredentials otp webAuthnPolicy \
    clientScope defaultDefaultClientScopes defaultOptionalClientScopes scopeMappings browserSecurityHeaders eventsListeners \
    authenticationFlows authenticatorConfig attributes clientProfiles identityProviderMappers privateKey publicKey";

/// Returns the names in a list of objects.
fn names(objects: &Value, member: &str) -> String {
    list(objects).iter().map(|object| text(&object[member])).collect::<Vec<_>>().join(", ")
}

/// What is left to do about the settings of a realm.
#[derive(Default)]
pub struct Settings {
    tasks: Vec<String>,
    /// Names of the other settings that are not at their default.
    changed: BTreeSet<String>,
}

impl Settings {
    pub fn add(&mut self, name: String, value: &Value) {
        let setting = format!("{name}={}", value.as_str().map_or_else(|| value.to_string(), str::to_owned));
        let directories = &value["org.keycloak.storage.UserStorageProvider"];
        let enrolls = |action: &Value| action["alias"] == "CONFIGURE_TOTP" && action["defaultAction"] == true;
        let task = match name.as_str() {
            _ if is_blank(value) || DEFAULTS.split(", ").any(|default| default == setting) => return,
            "identityProviders" => format!("add the identity providers {}", names(value, "alias")),
            "components" if !is_blank(directories) => format!("connect the directories {}", names(directories, "name")),
            "requiredActions" if list(value).iter().any(enrolls) => "set mfaPolicy to required".to_owned(),
            "clientPolicies" if !is_blank(&value["policies"]) => "apply the client policies to each client".to_owned(),
            "components" | "requiredActions" | "clientPolicies" => return,
            "smtpServer" => "configure the mail server".to_owned(),
            "passwordPolicy" => format!("set the password rules: {}", text(value)),
            "bruteForceProtected" => "turn on the account lockout".to_owned(),
            "registrationAllowed" => "turn on registration".to_owned(),
            "resetPasswordAllowed" => "turn on the password reset".to_owned(),
            "browserFlow" | "directGrantFlow" => {
                format!("write a journey for the flow {}, which may require more than a password", text(value))
            }
            _ if INTERNAL
                .split(' ')
                .any(|start| if start == "id" { name == start } else { name.starts_with(start) }) =>
            {
                return;
            }
            _ => return self.changed.extend([name]),
        };
        self.tasks.push(task);
    }

    pub fn tasks(self) -> impl Iterator<Item = String> {
        let changed = Vec::from_iter(self.changed).join(", ");
        self.tasks
            .into_iter()
            .chain((!changed.is_empty()).then(|| format!("review these settings of the realm: {changed}")))
    }
}
