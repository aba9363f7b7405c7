//! Clients of Keycloak. One is imported only if all its settings have a counterpart: a dropped setting could be a
//! restriction.

use crate::users::{
    Record,
    json::{is_blank, list, text},
};
use quorate_base::text::web::origin_of;
use serde_json::{Value, json};

const BUILT_IN: [&str; 6] =
    ["account", "account-console", "admin-cli", "broker", "realm-management", "security-admin-console"];

/// Scopes that exist here as well.
const SCOPES: [&str; 5] = ["profile", "email", "address", "phone", "offline_access"];

/// Client scopes that Keycloak gives to every client.
const USUAL_SCOPES: [&str; 8] =
    ["acr", "basic", "roles", "role_list", "web-origins", "microprofile-jwt", "organization", "service_account"];

/// Members that are converted, or that only concern Keycloak's own pages, adapters and roles.
const HANDLED: &str = "id clientId name description enabled secret publicClient consentRequired standardFlowEnabled \
    directAccessGrantsEnabled serviceAccountsEnabled rootUrl baseUrl adminUrl alwaysDisplayInConsole fullScopeAllowed \
    nodeReRegistrationTimeout frontchannelLogout attributes access";

/// The same for `attributes`.
const HANDLED_ATTRIBUTES: [&str; 6] = [
    "client.secret.creation.time",
    "backchannel.logout.session.required",
    "frontchannel.logout.session.required",
    "backchannel.logout.url",
    "oauth2.device.authorization.grant.enabled",
    "use.refresh.tokens",
];

fn is_exact_uri(uri: &str) -> bool {
    !uri.contains('*') && url::Url::parse(uri).is_ok()
}

/// Returns the settings that have no counterpart.
fn obstacles(client: &Value) -> Vec<&str> {
    let all = |value: &Value, test: fn(&str) -> bool| list(value).iter().map(text).all(test);
    let members = client.as_object().into_iter().flatten().filter(|(name, value)| !match name.as_str() {
        "protocol" => *value == "openid-connect",
        "clientAuthenticatorType" => *value == "client-secret",
        "redirectUris" => all(value, is_exact_uri) || client["standardFlowEnabled"] == false,
        "webOrigins" => all(value, |origin| origin == "+" || is_exact_uri(origin)),
        "defaultClientScopes" | "optionalClientScopes" => {
            all(value, |scope| SCOPES.contains(&scope) || USUAL_SCOPES.contains(&scope))
        }
        name => is_blank(value) || HANDLED.split(' ').any(|handled| handled == name),
    });
    let attributes = client["attributes"].as_object().into_iter().flatten().filter(|(name, value)| !match (
        name.as_str(),
        text(value),
    ) {
        (_, "" | "false" | "{}") => true,
        ("post.logout.redirect.uris", uris) => uris.split("##").all(|uri| uri == "+" || is_exact_uri(uri)),
        ("access.token.lifespan", seconds) => seconds.parse::<u32>().is_ok(),
        // Public clients always need PKCE here.
        ("pkce.code.challenge.method", method) => method == "S256" && client["publicClient"] == true,
        (name, _) => HANDLED_ATTRIBUTES.contains(&name),
    });
    let mut names: Vec<&str> = members.chain(attributes).map(|(name, _)| name.as_str()).collect();
    // An export from Keycloak's console has asterisks instead of secrets.
    if client["publicClient"] != true && text(&client["secret"]).trim_matches('*').is_empty() {
        names.push("a missing secret");
    }
    names
}

pub(super) fn convert(client: &Value) -> Record {
    let (id, obstacles) = (text(&client["clientId"]), obstacles(client));
    let skipped = |why: String| Record::Skipped { object: format!("client {id}"), why };
    if BUILT_IN.contains(&id) {
        return skipped("it is a part of Keycloak".to_owned());
    }
    if !obstacles.is_empty() {
        return skipped(format!("create it by hand: it does not map exactly, because of {}", obstacles.join(", ")));
    }
    let attribute = |name: &str| text(&client["attributes"][name]);
    let (is_public, has_code) = (client["publicClient"] == true, client["standardFlowEnabled"] != false);
    let (has_password, has_device) =
        (client["directAccessGrantsEnabled"] == true, attribute("oauth2.device.authorization.grant.enabled") == "true");
    let grants = [
        ("authorization_code", has_code),
        ("password", has_password),
        ("urn:ietf:params:oauth:grant-type:device_code", has_device),
        ("refresh_token", (has_code || has_password || has_device) && attribute("use.refresh.tokens") != "false"),
        ("client_credentials", client["serviceAccountsEnabled"] == true),
    ];
    let grants: Vec<&str> = grants.into_iter().filter_map(|(grant, is_enabled)| is_enabled.then_some(grant)).collect();
    if grants.is_empty() {
        return skipped("it uses no grant: declare it as an API".to_owned());
    }
    let texts = |name: &str| list(&client[name]).iter().map(text);
    let redirects: Vec<&str> = texts("redirectUris").filter(|_| has_code).collect();
    // `+` stands for the redirect URIs.
    let expand = |uri| if uri == "+" { redirects.clone() } else { vec![uri] };
    let logout: Vec<&str> = attribute("post.logout.redirect.uris").split_terminator("##").flat_map(expand).collect();
    let origins: std::collections::BTreeSet<String> =
        texts("webOrigins").flat_map(expand).filter_map(origin_of).collect();
    let defaults: Vec<&str> = match client.get("defaultClientScopes") {
        Some(_) => texts("defaultClientScopes").filter(|scope| SCOPES.contains(scope)).collect(),
        None => vec!["profile", "email"],
    };
    let scopes: Vec<&str> = defaults
        .iter()
        .copied()
        .chain(texts("optionalClientScopes").filter(|scope| SCOPES.contains(scope)))
        .chain(["openid"])
        .collect();
    let label = |name: &str| Vec::from_iter(client[name].as_str().filter(|label| !label.is_empty()));
    let mut body = json!({
                "_id": id,
                "coreOAuth2ClientConfig": {
                    "status": if client["enabled"] == false { "Inactive" } else { "Active" },
                    "clientType": if is_public { "Public" } else { "Confidential" },
                    "clientName": label("name"),
                    "redirectionUris": redirects,
                    "scopes": scopes,
                    "defaultScopes": defaults,
                    "accessTokenLifetime": attribute("access.token.lifespan").parse::<u32>().unwrap_or(0),
                },
                "advancedOAuth2ClientConfig": {
                    "descriptions": label("description"),
                    "grantTypes": grants,
                    "responseTypes": ["code"],
                    "tokenEndpointAuthMethod": if is_public { "none" } else { "client_secret_basic" },
                    "isConsentImplied": client["consentRequired"] != true,
                    "javascriptOrigins": origins,
                },
                "coreOpenIDClientConfig": { "postLogoutRedirectUri": logout, "scopeClaimsInIdToken": true },
    });
    if !is_public {
        body["coreOAuth2ClientConfig"]["userpassword"] = client["secret"].clone();
    }
    let uri = attribute("backchannel.logout.url");
    if !uri.is_empty() {
        body["coreOpenIDClientConfig"]["backchannel_logout_uri"] = uri.into();
        body["coreOpenIDClientConfig"]["backchannel_logout_session_required"] =
            (attribute("backchannel.logout.session.required") != "false").into();
    }
    Record::Client(body.as_object().cloned().unwrap_or_default())
}
