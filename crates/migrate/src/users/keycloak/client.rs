//! Clients of Keycloak. A setting that only adds something is left out, and listed as a task. A client is kept out only if
//! it would lose a restriction.

use super::roles;
use crate::users::{
    Record,
    json::{is_blank, list, text},
};
use quorate_base::text::web::origin_of;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Scopes that exist here as well, or that only ask for what the client gets anyway.
const SCOPES: [&str; 7] = ["profile", "email", "address", "phone", "offline_access", "groups", "roles"];

/// Further client scopes that Keycloak gives to every client.
const USUAL_SCOPES: [&str; 8] =
    ["openid", "acr", "basic", "role_list", "web-origins", "microprofile-jwt", "organization", "service_account"];

/// Mappers that Keycloak adds by itself, and those whose work the claims `roles` and `groups` do.
const USUAL_MAPPERS: [&str; 5] = [
    "oidc-usersessionmodel-note-mapper",
    "oidc-audience-resolve-mapper",
    "oidc-usermodel-realm-role-mapper",
    "oidc-usermodel-client-role-mapper",
    "oidc-group-membership-mapper",
];

/// Attributes that restrict a client, and have no counterpart.
const RESTRICTING: [&str; 8] = [
    "default.acr.values",
    "minimum.acr.value",
    "request.object.required",
    "id.token.encrypted.response.alg",
    "user.info.encrypted.response.alg",
    "authorization.encrypted.response.alg",
    "tls.client.certificate.bound.access.tokens",
    "client.session.idle.timeout",
];

/// Starts of the names of attributes that are converted, or that only concern Keycloak's own pages and protocols.
const HANDLED: &str = "client.secret. backchannel.logout. frontchannel.logout.session post.logout. oauth2.device. saml \
    use.refresh.tokens access.token.lifespan client.session.max.lifespan pkce. dpop. require.pushed. realm_client jwks.url \
    use.jwks.url display.on.consent client.use.lightweight";

struct Client<'c> {
    own: &'c Value,
    /// What is left out.
    left_out: BTreeSet<String>,
}

impl<'c> Client<'c> {
    /// Returns an attribute, unless its value means "off".
    fn attribute(&self, name: &str) -> Option<&'c str> {
        Some(text(&self.own["attributes"][name]))
            .filter(|value| !["", "false", "{}", "any", "not required"].contains(value))
    }

    fn texts(&self, name: &str) -> impl Iterator<Item = &'c str> + use<'c> {
        list(&self.own[name]).iter().map(text)
    }

    fn mappers(&self) -> impl Iterator<Item = (&'c str, &'c str)> + use<'c> {
        list(&self.own["protocolMappers"]).iter().map(|mapper| (text(&mapper["protocolMapper"]), text(&mapper["name"])))
    }

    fn is_public(&self) -> bool {
        self.own["publicClient"] == true
    }

    /// Returns the method with which it authenticates; `None` if there is none like it.
    fn authentication(&self) -> Option<&'static str> {
        match text(&self.own["clientAuthenticatorType"]) {
            _ if self.is_public() => Some("none"),
            "" | "client-secret" => Some("client_secret_basic"),
            "client-secret-jwt" => Some("client_secret_jwt"),
            "client-jwt" => self.attribute("use.jwks.url").and(self.attribute("jwks.url")).map(|_| "private_key_jwt"),
            _ => None,
        }
    }

    /// Returns the restrictions that it would lose.
    fn restrictions(&self) -> Vec<&'static str> {
        let further = [
            (
                "its protocol, which is not OpenID Connect",
                !["", "openid-connect"].contains(&text(&self.own["protocol"])),
            ),
            ("clientAuthenticatorType", self.authentication().is_none()),
            (
                "authenticationFlowBindingOverrides",
                self.own["authenticationFlowBindingOverrides"]
                    .as_object()
                    .is_some_and(|flows| !flows.values().all(is_blank)),
            ),
            // Public clients always need PKCE here, and the others only if the provider says so.
            (
                "pkce.code.challenge.method",
                !self.is_public()
                    && self.own["standardFlowEnabled"] != false
                    && self.attribute("pkce.code.challenge.method").is_some(),
            ),
            ("its pairwise subjects", self.mappers().any(|(kind, _)| kind.contains("pairwise"))),
        ];
        let attributes = RESTRICTING.into_iter().filter(|name| self.attribute(name).is_some_and(|value| value != "0"));
        further.into_iter().filter_map(|(name, applies)| applies.then_some(name)).chain(attributes).collect()
    }

    /// Returns the URIs that are exact, after those that are relative to the root URL have been completed.
    fn exact_uris<'u>(&mut self, what: &str, uris: impl Iterator<Item = &'u str>) -> Vec<String> {
        let root = text(&self.own["rootUrl"]).trim_end_matches('/');
        let complete = |uri: &str| if uri.starts_with('/') { format!("{root}{uri}") } else { uri.to_owned() };
        let (exact, others): (Vec<_>, Vec<_>) =
            uris.filter(|uri| !["", "-"].contains(uri)).map(complete).partition(|uri| {
                !uri.contains(['*', '#', '$'])
                    && url::Url::parse(uri).is_ok_and(|url| url.has_host() || url.scheme().contains('.'))
            });
        self.left_out.extend((!others.is_empty()).then(|| format!("{what} that are not exact ({})", others.join(" "))));
        exact
    }

    fn grants(&self) -> Vec<&'static str> {
        let is_on = |name: &str| self.own[name] == true && self.own["bearerOnly"] != true;
        let has_code = self.own["standardFlowEnabled"] != false && self.own["bearerOnly"] != true;
        let (has_password, has_device) =
            (is_on("directAccessGrantsEnabled"), self.attribute("oauth2.device.authorization.grant.enabled").is_some());
        let grants = [
            ("authorization_code", has_code),
            ("password", has_password),
            ("urn:ietf:params:oauth:grant-type:device_code", has_device),
            (
                "refresh_token",
                (has_code || has_password || has_device) && self.own["attributes"]["use.refresh.tokens"] != "false",
            ),
            ("client_credentials", is_on("serviceAccountsEnabled") && !self.is_public()),
        ];
        grants.into_iter().filter_map(|(grant, is_enabled)| is_enabled.then_some(grant)).collect()
    }

    /// Returns its default scopes, and all of them.
    fn scopes(&mut self) -> (Vec<&'c str>, BTreeSet<&'c str>) {
        let mut defaults: Vec<&str> =
            self.texts("defaultClientScopes").filter(|scope| SCOPES.contains(scope)).collect();
        if self.own.get("defaultClientScopes").is_none() {
            defaults = vec!["profile", "email"];
        }
        if self.mappers().any(|(kind, _)| kind == "oidc-group-membership-mapper") && !defaults.contains(&"groups") {
            defaults.push("groups");
        }
        let all = self.texts("defaultClientScopes").chain(self.texts("optionalClientScopes"));
        let (known, own): (Vec<_>, Vec<_>) =
            all.filter(|scope| !USUAL_SCOPES.contains(scope)).partition(|it| SCOPES.contains(it));
        self.left_out.extend((!own.is_empty()).then(|| format!("the scopes {}", own.join(" "))));
        (defaults.clone(), defaults.into_iter().chain(known).chain(["openid"]).collect())
    }

    /// Notes the features that have no counterpart.
    fn note_features(&mut self) {
        let mappers: Vec<_> =
            self.mappers().filter(|(kind, _)| !USUAL_MAPPERS.contains(kind)).map(|(_, name)| name).collect();
        self.left_out.extend((!mappers.is_empty()).then(|| format!("the mappers {}", mappers.join(", "))));
        let flags =
            ["implicitFlowEnabled", "authorizationServicesEnabled"].into_iter().filter(|name| self.own[name] == true);
        let attributes = self.own["attributes"].as_object().into_iter().flatten().map(|(name, _)| name.as_str());
        let is_lost =
            |name: &&str| self.attribute(name).is_some() && !HANDLED.split(' ').any(|start| name.starts_with(start));
        let names: Vec<String> = flags.chain(attributes.filter(is_lost)).map(str::to_owned).collect();
        self.left_out.extend(names);
    }

    fn body(&mut self, id: &str) -> Value {
        let (own, grants) = (self.own, self.grants());
        let registered: Vec<&str> =
            self.texts("redirectUris").filter(|_| grants.contains(&"authorization_code")).collect();
        let redirects = self.exact_uris("redirect URIs", registered.iter().copied());
        // `+` stands for the redirect URIs.
        let logout: Vec<&str> = self.attribute("post.logout.redirect.uris").unwrap_or_default().split("##").collect();
        let mut after_logout = self.exact_uris("logout URIs", logout.iter().copied().filter(|uri| *uri != "+"));
        after_logout.extend(redirects.iter().filter(|_| logout.contains(&"+")).cloned());
        let expand = |uri| if uri == "+" { registered.clone() } else { vec![uri] };
        let without_path = self.texts("webOrigins").flat_map(expand).map(|uri| uri.trim_end_matches("/*"));
        let origins: BTreeSet<_> =
            self.exact_uris("origins", without_path).iter().filter_map(|uri| origin_of(uri)).collect();
        let (default_scopes, scopes) = self.scopes();
        // Without the full scope, Keycloak puts only some roles into tokens.
        let owners = [Some(id)].into_iter().chain((own["fullScopeAllowed"] != false).then_some(None));
        let role_groups: Vec<String> = owners.map(|owner| format!("{}*", roles::prefix(owner))).collect();
        let label = |name: &str| Vec::from_iter(own[name].as_str().filter(|label| !label.is_empty()));
        let seconds = |name: &str| self.attribute(name).and_then(|text| text.parse::<u32>().ok()).unwrap_or(0);
        let mut body = json!({
            "_id": id,
            "coreOAuth2ClientConfig": {
                "status": if own["enabled"] == false { "Inactive" } else { "Active" },
                "clientType": if self.is_public() { "Public" } else { "Confidential" },
                "clientName": label("name"),
                "redirectionUris": redirects,
                "scopes": scopes,
                "defaultScopes": default_scopes,
                "accessTokenLifetime": seconds("access.token.lifespan"),
                "refreshTokenLifetime": seconds("client.session.max.lifespan"),
            },
            "advancedOAuth2ClientConfig": {
                "descriptions": label("description"),
                "grantTypes": grants,
                "responseTypes": ["code"],
                "tokenEndpointAuthMethod": self.authentication(),
                "isConsentImplied": own["consentRequired"] != true,
                "javascriptOrigins": origins,
                "require_pushed_authorization_requests": self.attribute("require.pushed.authorization.requests").is_some(),
                "dpop_bound_access_tokens": self.attribute("dpop.bound.access.tokens").is_some(),
            },
            "coreOpenIDClientConfig": { "postLogoutRedirectUri": after_logout, "scopeClaimsInIdToken": true, "roleGroups": role_groups },
        });
        // An export from Keycloak's console has asterisks instead of secrets, and a template has variables.
        let secret = Some(text(&own["secret"]))
            .filter(|secret| !secret.trim_matches('*').is_empty() && !secret.starts_with("${"));
        match (self.authentication(), secret) {
            (Some("none"), _) => {}
            (Some("private_key_jwt"), _) => {
                body["signEncOAuth2ClientConfig"] =
                    json!({"publicKeyLocation": "jwks_uri", "jwksUri": self.attribute("jwks.url")});
            }
            (_, Some(secret)) => body["coreOAuth2ClientConfig"]["userpassword"] = secret.into(),
            (_, None) => drop(self.left_out.insert("its secret, which the file does not have".to_owned())),
        }
        if let Some(uri) =
            self.exact_uris("back-channel URIs", self.attribute("backchannel.logout.url").into_iter()).pop()
        {
            body["coreOpenIDClientConfig"]["backchannel_logout_uri"] = uri.into();
            body["coreOpenIDClientConfig"]["backchannel_logout_session_required"] =
                (own["attributes"]["backchannel.logout.session.required"] != "false").into();
        }
        body
    }
}

/// Returns a client and its task, or why it is kept out. There is nothing to say about Keycloak's own clients.
pub(super) fn convert(own: &Value) -> Vec<Record> {
    let (id, mut client) = (text(&own["clientId"]), Client { own, left_out: BTreeSet::new() });
    let restrictions = client.restrictions().join(", ");
    if roles::BUILT_IN_CLIENTS.contains(&id) {
        return Vec::new();
    } else if !restrictions.is_empty() {
        let why = format!("it would lose a restriction: {restrictions}");
        return vec![
            Record::Skipped { object: format!("client {id}"), why },
            Record::ToDo(format!("client {id}: create it by hand")),
        ];
    }
    let body = client.body(id).as_object().cloned().unwrap_or_default();
    client.note_features();
    let left_out = Vec::from_iter(client.left_out).join("; ");
    let task =
        (!left_out.is_empty()).then(|| Record::ToDo(format!("client {id}: replace what is left out: {left_out}")));
    [Record::Client(body)].into_iter().chain(task).collect()
}
