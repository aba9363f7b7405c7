//! The OAuth 2.0 and OpenID Connect endpoints in OpenAPI.

use super::object;
use quorate_crest::named_schema::reference;
use quorate_oauth2::request::Endpoint;
use serde_json::{Map, Value, json};

const CLIENT_AUTHENTICATION: &str = "client_id client_secret client_assertion client_assertion_type";
const AUTHORIZATION: &str = "client_id response_type redirect_uri scope state nonce code_challenge code_challenge_method \
    response_mode prompt max_age acr_values claims login_hint id_token_hint ui_locales resource authorization_details \
    dpop_jkt request request_uri";
const TOKEN: &str = "grant_type scope resource audience code redirect_uri code_verifier refresh_token device_code \
    auth_req_id username password assertion subject_token subject_token_type actor_token actor_token_type \
    requested_token_type ticket claim_token claim_token_format";

#[derive(Clone, Copy, PartialEq)]
enum Caller {
    Client,
    Bearer,
    Browser,
    Anyone,
}

/// Returns the summary, the caller, the parameters, and the name of the response's schema if it is JSON.
const fn description(endpoint: Endpoint) -> (&'static str, Caller, &'static str, Option<&'static str>) {
    use Caller::{Anyone, Bearer, Browser, Client};
    match endpoint {
        Endpoint::AccessToken => ("Token request (RFC 6749)", Client, TOKEN, Some("TokenResponse")),
        Endpoint::Authorize => ("Authorization request (RFC 6749)", Browser, AUTHORIZATION, None),
        Endpoint::PushedRequest => {
            ("Pushed authorization request (RFC 9126)", Client, AUTHORIZATION, Some("PushedRequest"))
        }
        Endpoint::DeviceCode => (
            "Device authorization (RFC 8628)",
            Client,
            "scope resource acr_values max_age nonce",
            Some("DeviceAuthorization"),
        ),
        Endpoint::DeviceUser => ("Verification page for a device", Browser, "user_code", None),
        Endpoint::Backchannel => (
            "Backchannel authentication request (CIBA)",
            Client,
            "request scope resource acr_values login_hint id_token_hint login_hint_token binding_message",
            Some("BackchannelRequest"),
        ),
        Endpoint::Introspect => {
            ("Token introspection (RFC 7662)", Client, "token token_type_hint", Some("Introspection"))
        }
        Endpoint::Revoke => ("Token revocation (RFC 7009)", Client, "token token_type_hint", None),
        Endpoint::TokenInfo => ("Content of an access token", Bearer, "", Some("Claims")),
        Endpoint::UserInfo => ("Claims about the user", Bearer, "", Some("Claims")),
        Endpoint::IdTokenInfo => ("Validation of an ID token", Client, "id_token claims", Some("Claims")),
        Endpoint::EndSession => {
            ("RP-initiated logout", Browser, "id_token_hint client_id post_logout_redirect_uri state", None)
        }
        Endpoint::CheckSession => ("Frame for session management", Browser, "", None),
        Endpoint::Register => {
            ("Dynamic client registration (RFC 7591, RFC 7592)", Bearer, "client_id", Some("ClientMetadata"))
        }
        Endpoint::Jwks => ("Public keys of the realm", Anyone, "", Some("JwkSet")),
        Endpoint::ConsentJwks => ("Public keys for remote consent", Anyone, "", Some("JwkSet")),
        Endpoint::OpenIdConfiguration => ("OpenID Connect discovery", Anyone, "", Some("ServerMetadata")),
        Endpoint::Account | Endpoint::CookieProbe | Endpoint::RealmInfo => {
            ("Only at Keycloak's paths", Anyone, "", None)
        }
        Endpoint::AuthorizationServer => ("Server metadata (RFC 8414)", Anyone, "", Some("ServerMetadata")),
    }
}

fn operation(endpoint: Endpoint, method: &str) -> Value {
    let (summary, caller, names, schema) = description(endpoint);
    let (text, is_registration) = (json!({"type": "string"}), endpoint == Endpoint::Register);
    let content = |name| json!({"application/json": {"schema": reference(name)}});
    let is_form = method == "post" && !is_registration;
    let query =
        names.split_whitespace().filter(|_| !is_form).map(|name| json!({"name": name, "in": "query", "schema": text}));
    let id = endpoint.path().trim_start_matches(".well-known/").replace(['/', '-'], "_");
    let mut operation = json!({
            "operationId": format!("{id}_{method}"), "summary": summary, "tags": ["OAuth2"],
            "parameters": Value::from_iter(query),
    });
    operation["security"] = match caller {
        Caller::Client => json!([{"clientSecret": []}, {}]),
        Caller::Bearer => json!([{"accessToken": []}]),
        Caller::Browser | Caller::Anyone => json!([]),
    };
    if is_form && !names.is_empty() {
        let form =
            object(&[(names, &text), (if caller == Caller::Client { CLIENT_AUTHENTICATION } else { "" }, &text)]);
        operation["requestBody"]["content"]["application/x-www-form-urlencoded"]["schema"] = form;
    } else if is_registration && matches!(method, "post" | "put") {
        operation["requestBody"]["content"] = content("ClientMetadata");
    }
    let responses = &mut operation["responses"];
    let status = match (endpoint, method) {
        (Endpoint::PushedRequest | Endpoint::Register, "post") => "201",
        (_, "delete") => "204",
        _ => "200",
    };
    responses[status]["description"] = json!("Success");
    if let Some(schema) = schema.filter(|_| status != "204") {
        responses[status]["content"] = content(schema);
    }
    for status in ["400", "401", "403", "404", "429", "500", "503"] {
        responses[status]["description"] = json!("Error");
        if caller != Caller::Browser {
            responses[status]["content"] = content("OAuthError");
        }
    }
    if caller == Caller::Browser {
        responses["302"]["description"] = json!("Redirect to the login page or to the client");
    }
    operation
}

/// Returns the path items, by their path below a realm.
pub(super) fn paths() -> impl Iterator<Item = (&'static str, Value)> {
    Endpoint::ALL.into_iter().map(|endpoint| {
        let methods = endpoint.methods().1.to_lowercase();
        let operations = methods
            .split(", ")
            .filter(|method| *method != "head")
            .map(|method| (method.to_owned(), operation(endpoint, method)));
        (endpoint.path(), Map::from_iter(operations).into())
    })
}

/// Returns the schemas that the operations name. Responses may have further members.
pub(super) fn schemas() -> [(&'static str, Value); 10] {
    let [text, integer, boolean] = &["string", "integer", "boolean"].map(|name| json!({ "type": name }));
    let texts = &json!({"type": "array", "items": text});
    [
        ("OAuthError", object(&[("error error_description", text)])),
        (
            "TokenResponse",
            object(&[
                ("access_token token_type scope refresh_token id_token issued_token_type", text),
                ("expires_in", integer),
            ]),
        ),
        ("PushedRequest", object(&[("request_uri", text), ("expires_in", integer)])),
        (
            "DeviceAuthorization",
            object(&[
                ("device_code user_code verification_uri verification_uri_complete", text),
                ("expires_in interval", integer),
            ]),
        ),
        ("BackchannelRequest", object(&[("auth_req_id", text), ("expires_in interval", integer)])),
        (
            "Introspection",
            object(&[
                ("active", boolean),
                ("scope client_id username token_type sub iss realm", text),
                ("exp", integer),
                ("aud", &json!({"anyOf": [text, texts]})),
            ]),
        ),
        (
            "Claims",
            object(&[("sub name preferred_username email", text), ("email_verified", boolean), ("groups", texts)]),
        ),
        (
            "ClientMetadata",
            object(&[
                ("client_id client_secret client_name scope token_endpoint_auth_method jwks_uri", text),
                ("registration_access_token registration_client_uri", text),
                ("redirect_uris grant_types response_types", texts),
            ]),
        ),
        ("JwkSet", object(&[("keys", &json!({"type": "array", "items": object(&[("kty kid use alg", text)])}))])),
        (
            "ServerMetadata",
            object(&[(
                "issuer authorization_endpoint token_endpoint userinfo_endpoint introspection_endpoint jwks_uri",
                text,
            )]),
        ),
    ]
}
