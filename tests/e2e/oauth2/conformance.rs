//! The OpenID Foundation's conformance tests for providers, as tests of this server. The comments name the test of the
//! published suite. It runs most tests once for each plan: basic, implicit, hybrid, and each of them with `form_post`.
//! [`FLOWS`] lists these variants.

use crate::harness::{Cluster, http_client, shared::Shared};
use jsonwebtoken::{Algorithm, DecodingKey, Validation, decode, decode_header, jwk::JwkSet};
use reqwest::{Method, RequestBuilder, Response, StatusCode};
use serde_json::{Value, json};
use std::{collections::BTreeMap, time::Duration};

const CALLBACK: &str = "https://rp.example.com/callback";
const SECRET: &str = "client-secret";

/// Response type and response mode; an empty mode is the default one.
const FLOWS: [(&str, &str); 12] = [
    ("code", ""),
    ("id_token", ""),
    ("id_token token", ""),
    ("code id_token", ""),
    ("code token", ""),
    ("code id_token token", ""),
    ("code", "form_post"),
    ("id_token", "form_post"),
    ("id_token token", "form_post"),
    ("code id_token", "form_post"),
    ("code token", "form_post"),
    ("code id_token token", "form_post"),
];

type Parameters = BTreeMap<String, String>;

/// A relying party with a user who is signed in.
struct Party {
    cluster: Cluster,
    session: String,
    keys: JwkSet,
}

/// Tokens that a flow has yielded, from both endpoints.
#[derive(Default)]
struct Tokens {
    access: Option<String>,
    id_tokens: Vec<Value>,
}

impl Party {
    async fn start_provider() -> Cluster {
        let cluster = Cluster::single().await;
        let admin = cluster.admin(0).await;
        let scopes = ["openid", "profile", "email", "address", "phone"];
        let client = json!({
            "coreOAuth2ClientConfig": { "redirectionUris": [CALLBACK], "scopes": scopes, "defaultScopes": [] },
            "advancedOAuth2ClientConfig": {
                "grantTypes": ["authorization_code", "implicit", "refresh_token"],
                "tokenEndpointAuthMethod": "client_secret_basic", "isConsentImplied": true,
            },
        });
        cluster.register(0, &admin, "root", "rp", client).await;
        let posts = json!({
            "coreOAuth2ClientConfig": { "redirectionUris": [CALLBACK], "scopes": scopes },
            "advancedOAuth2ClientConfig": { "grantTypes": ["authorization_code"], "isConsentImplied": true },
        });
        cluster.register(0, &admin, "root", "posts", posts).await;
        for name in ["demo", "other"] {
            let user = json!({ "username": name, "userpassword": "Passw0rd!", "sn": ["Jensen"], "cn": ["Babs Jensen"],
                "givenName": ["Babs"], "mail": ["babs@example.com"], "telephoneNumber": ["+1 555 0100"],
                "postalAddress": ["1 Main Street"] });
            let path = format!("/json/realms/root/users/{name}");
            cluster.administer(0, &admin, Method::PUT, &path, user).await;
        }
        let provider = json!({
            "advancedOAuth2Config": { "grantTypes": ["authorization_code", "implicit", "refresh_token"] },
            "advancedOIDCConfig": { "claimsParameterSupported": true },
            "consent": { "clientsCanSkipConsent": true },
        });
        let path = "/json/realms/root/realm-config/services/oauth-oidc";
        cluster.administer(0, &admin, Method::PUT, path, provider).await;
        cluster
    }

    /// The tests share the provider, whose configuration they do not change. Each has its own session.
    async fn new() -> Self {
        static PROVIDER: Shared = Shared::new();
        let cluster = PROVIDER.join(Self::start_provider()).await;

        let session = cluster.login(0, "root", "demo", "Passw0rd!").await.expect("logs in");
        let keys = cluster.request(0, Method::GET, "/oauth2/connect/jwk_uri").send().await.expect("an answer");
        let keys = keys.json().await.expect("a key set");
        Self { cluster, session, keys }
    }

    fn issuer(&self) -> String {
        self.cluster.url(0, "/oauth2")
    }

    /// Sends an authorization request. `more` adds or replaces parameters; an empty value removes one.
    async fn authorize(&self, session: &str, method: Method, more: &[(&str, &str)]) -> Response {
        let usual = [
            ("response_type", "code"),
            ("client_id", "rp"),
            ("redirect_uri", CALLBACK),
            ("scope", "openid"),
            ("state", "a state"),
            ("nonce", "a nonce"),
        ];
        let kept = usual.into_iter().filter(|(name, _)| !more.iter().any(|(other, _)| other == name));
        let all: Vec<_> = kept.chain(more.iter().copied()).filter(|(_, value)| !value.is_empty()).collect();
        let request = self.cluster.request(0, method.clone(), "/oauth2/authorize");
        let request = if method == Method::POST { request.form(&all) } else { request.query(&all) };
        let request = match session {
            "" => request,
            session => request.header("Cookie", format!("iPlanetDirectoryPro={session}")),
        };
        request.send().await.expect("an answer")
    }

    /// Sends an authorization request of the user, and returns the response that the client gets.
    async fn answer(&self, more: &[(&str, &str)]) -> Parameters {
        received(self.authorize(&self.session, Method::GET, more).await).await
    }

    async fn redeem(&self, code: &str) -> (StatusCode, Value) {
        let form = [("grant_type", "authorization_code"), ("code", code), ("redirect_uri", CALLBACK)];
        let request = self.cluster.request(0, Method::POST, "/oauth2/access_token");
        let answer = request.basic_auth("rp", Some(SECRET)).form(&form).send().await.expect("an answer");
        (answer.status(), answer.json().await.expect("JSON"))
    }

    /// Verifies an ID token as a client must (OpenID Connect Core §3.1.3.7).
    fn verified(&self, id_token: &str) -> Value {
        let header = decode_header(id_token).expect("a header");
        let key = self.keys.find(&header.kid.expect("a kid")).expect("a published key");
        let mut validation = Validation::new(Algorithm::RS256);
        validation.set_audience(&["rp"]);
        validation.set_issuer(&[self.issuer()]);
        let claims = decode::<Value>(id_token, &DecodingKey::from_jwk(key).expect("a key"), &validation);
        let claims = claims.expect("it verifies").claims;
        assert_eq!(claims["nonce"], "a nonce");
        claims
    }

    /// Collects the tokens of a response, and exchanges its code.
    async fn tokens(&self, answer: &Parameters) -> Tokens {
        assert_eq!((answer.get("error"), answer["state"].as_str()), (None, "a state"), "{answer:?}");
        let mut tokens = Tokens { access: answer.get("access_token").cloned(), ..Tokens::default() };
        tokens.id_tokens.extend(answer.get("id_token").map(|token| self.verified(token)));
        if let Some(code) = answer.get("code") {
            let (status, body) = self.redeem(code).await;
            assert_eq!(status, 200, "{body}");
            tokens.access = body["access_token"].as_str().map(str::to_owned);
            tokens.id_tokens.push(self.verified(body["id_token"].as_str().expect("an ID token")));
        }
        tokens
    }

    fn userinfo(&self, method: Method) -> RequestBuilder {
        self.cluster.request(0, method, "/oauth2/userinfo")
    }

    async fn claims(&self, access_token: &str) -> Value {
        let answer = self.userinfo(Method::GET).bearer_auth(access_token).send().await.expect("an answer");
        assert_eq!(answer.status(), 200);
        answer.json().await.expect("JSON")
    }
}

/// Returns the parameters that a response sends to the client, in whatever mode.
async fn received(response: Response) -> Parameters {
    if let Some(location) = response.headers().get("location") {
        let location = location.to_str().expect("text");
        let sent = location.strip_prefix(CALLBACK).unwrap_or_else(|| panic!("redirected to {location}"));
        let sent = format!("https://rp.example.com/?{}", &sent[1..]);
        let url = reqwest::Url::parse(&sent).expect("a URL");
        return url.query_pairs().map(|(name, value)| (name.into_owned(), value.into_owned())).collect();
    }
    let status = response.status();
    let page = response.text().await.expect("a page");
    assert!(status == 200 && page.contains(&format!("action=\"{CALLBACK}\"")), "{status} {page}");
    let input = |input: &str| {
        let parts: Vec<&str> = input.split('"').collect();
        (parts[3].to_owned(), parts[5].to_owned())
    };
    page.split("<input ").skip(1).map(input).collect()
}

/// `oidcc-discovery-endpoint-verification`
#[actix_web::test]
async fn metadata_describes_the_provider() {
    let party = Party::new().await;
    let path = "/oauth2/.well-known/openid-configuration";
    let answer = party.cluster.request(0, Method::GET, path).send().await.expect("an answer");
    let metadata: Value = answer.json().await.expect("JSON");
    assert_eq!(metadata["issuer"], party.issuer());
    let lists = |name: &str, value: &str| {
        let values = metadata[name].as_array().unwrap_or_else(|| panic!("no {name}"));
        assert!(values.iter().any(|known| known == value), "{name}: {value}");
    };
    for (response_type, _) in FLOWS {
        lists("response_types_supported", response_type);
    }
    for (name, value) in [
        ("scopes_supported", "openid"),
        ("subject_types_supported", "public"),
        ("id_token_signing_alg_values_supported", "RS256"),
        ("grant_types_supported", "implicit"),
        ("response_modes_supported", "form_post"),
        ("claims_supported", "sub"),
        ("token_endpoint_auth_methods_supported", "client_secret_basic"),
    ] {
        lists(name, value);
    }
    assert_eq!(metadata["claims_parameter_supported"], true);
    for endpoint in ["authorization_endpoint", "token_endpoint", "userinfo_endpoint", "jwks_uri"] {
        assert!(metadata[endpoint].as_str().expect("a URL").starts_with(&party.issuer()), "{endpoint}");
    }
    assert!(party.keys.keys.iter().all(|key| key.common.key_id.is_some()));
}

/// `oidcc-server`, `oidcc-idtoken-signature`, `oidcc-alternate-happy-flow`
#[actix_web::test]
async fn every_flow_ends_with_a_verified_id_token() {
    let party = Party::new().await;
    for flow in FLOWS {
        let (response_type, mode) = flow;
        let answer = party.answer(&[("response_type", response_type), ("response_mode", mode)]).await;
        for (word, parameter) in [("code", "code"), ("token", "access_token"), ("id_token", "id_token")] {
            let expected = response_type.split(' ').any(|part| part == word);
            assert_eq!(answer.contains_key(parameter), expected, "{flow:?} {parameter}");
        }
        let tokens = party.tokens(&answer).await;
        assert!(!tokens.id_tokens.is_empty(), "{flow:?}");
        for claims in &tokens.id_tokens {
            assert_eq!((&claims["sub"], &claims["azp"]), (&json!("demo"), &json!("rp")), "{flow:?}");
        }
        if let Some(access) = tokens.access {
            assert_eq!(party.claims(&access).await["sub"], "demo", "{flow:?}");
        }
    }
}

/// Hybrid flow: hashes bind the ID token to what comes with it (OpenID Connect Core §3.3.2.11).
#[actix_web::test]
async fn tokens_never_come_in_the_query() {
    let party = Party::new().await;
    for (response_type, _) in &FLOWS[1..6] {
        let response = party.authorize(&party.session, Method::GET, &[("response_type", response_type)]).await;
        let location = response.headers()["location"].to_str().expect("text").to_owned();
        assert!(location.starts_with(&format!("{CALLBACK}#")), "{response_type}: {location}");
        let answer = party.answer(&[("response_type", response_type), ("response_mode", "query")]).await;
        assert_eq!(answer["error"], "invalid_request", "{response_type}");
    }
}

/// `oidcc-response-type-missing`
#[actix_web::test]
async fn a_request_without_response_type_is_refused() {
    let party = Party::new().await;
    let response = party.authorize(&party.session, Method::GET, &[("response_type", "")]).await;
    assert_eq!(response.status(), 400);
    assert!(response.text().await.expect("a page").contains("invalid_request"));
}

/// `oidcc-ensure-request-without-nonce-succeeds-for-code-flow`, `oidcc-ensure-request-without-nonce-fails`
#[actix_web::test]
async fn a_nonce_is_needed_for_id_tokens_in_the_front_channel() {
    let party = Party::new().await;
    for (response_type, mode) in FLOWS {
        let more = [("response_type", response_type), ("response_mode", mode), ("nonce", "")];
        let answer = party.answer(&more).await;
        match response_type.contains("id_token") {
            true => assert_eq!(answer["error"], "invalid_request", "{response_type}"),
            false => assert!(answer.contains_key("code"), "{response_type}"),
        }
    }
}

/// `oidcc-scope-profile`, `oidcc-scope-email`, `oidcc-scope-address`, `oidcc-scope-phone`, `oidcc-scope-all`
#[actix_web::test]
async fn scopes_show_claims() {
    let party = Party::new().await;
    let all = json!({ "name": "Babs Jensen", "given_name": "Babs", "family_name": "Jensen",
        "email": "babs@example.com", "address": { "formatted": "1 Main Street" }, "phone_number": "+1 555 0100" });
    for (scope, names) in [
        ("openid profile", &["name", "given_name", "family_name"][..]),
        ("openid email", &["email"]),
        ("openid address", &["address"]),
        ("openid phone", &["phone_number"]),
        ("phone address email profile openid", &["name", "email", "address", "phone_number"]),
    ] {
        for response_type in ["code", "id_token", "id_token token"] {
            let answer = party.answer(&[("scope", scope), ("response_type", response_type)]).await;
            let tokens = party.tokens(&answer).await;
            let shown = match &tokens.access {
                Some(access) => party.claims(access).await,
                None => tokens.id_tokens[0].clone(),
            };
            for (name, value) in all.as_object().expect("an object") {
                let expected = names.contains(&name.as_str()) || scope.contains("profile") && name.contains("name");
                assert_eq!(shown.get(name), expected.then_some(value), "{scope} {response_type}");
            }
        }
    }
}

/// `oidcc-display-page`, `oidcc-display-popup`, `oidcc-ui-locales`, `oidcc-claims-locales`, `oidcc-login-hint`,
/// `oidcc-ensure-request-with-acr-values-succeeds`, `oidcc-ensure-request-with-unknown-parameter-succeeds`,
/// `oidcc-ensure-request-with-valid-pkce-succeeds`
#[actix_web::test]
async fn optional_parameters_do_not_get_in_the_way() {
    let party = Party::new().await;
    for (name, value) in [
        ("display", "page"),
        ("display", "popup"),
        ("ui_locales", "se"),
        ("claims_locales", "se"),
        ("login_hint", "babs@example.com"),
        ("acr_values", "1 2"),
        ("extra", "foobar"),
    ] {
        for response_type in ["code", "id_token token", "code id_token"] {
            let answer = party.answer(&[(name, value), ("response_type", response_type)]).await;
            let tokens = party.tokens(&answer).await;
            if name == "acr_values" {
                assert!(tokens.id_tokens.iter().all(|claims| claims["acr"] == "0"));
            }
        }
    }
    let challenge =
        [("code_challenge", "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"), ("code_challenge_method", "S256")];
    let answer = party.answer(&challenge).await;
    let form = [
        ("grant_type", "authorization_code"),
        ("code", &*answer["code"]),
        ("redirect_uri", CALLBACK),
        ("code_verifier", "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"),
    ];
    let request = party.cluster.request(0, Method::POST, "/oauth2/access_token").basic_auth("rp", Some(SECRET));
    assert_eq!(request.form(&form).send().await.expect("an answer").status(), 200);
}

/// `oidcc-prompt-login`, `oidcc-prompt-none-not-logged-in`, `oidcc-prompt-none-logged-in`
#[actix_web::test]
async fn prompt_demands_or_forbids_a_login() {
    let party = Party::new().await;
    for (response_type, mode) in FLOWS {
        let more = |prompt| [("response_type", response_type), ("response_mode", mode), ("prompt", prompt)];
        let login = party.authorize(&party.session, Method::GET, &more("login")).await;
        let to_login = login.headers()["location"].to_str().expect("text").to_owned();
        assert!(to_login.contains("/UI/Login?"), "{response_type}: {to_login}");
        let stranger = received(party.authorize("", Method::GET, &more("none")).await).await;
        assert_eq!((stranger["error"].as_str(), stranger["state"].as_str()), ("login_required", "a state"));
        party.tokens(&party.answer(&more("none")).await).await;
    }
}

/// `oidcc-max-age-1`, `oidcc-max-age-10000`
#[actix_web::test]
async fn a_login_that_is_too_old_is_not_enough() {
    let party = Party::new().await;
    let first = party.tokens(&party.answer(&[]).await).await;
    let again = party.tokens(&party.answer(&[("max_age", "10000")]).await).await;
    assert_eq!(first.id_tokens[0]["auth_time"], again.id_tokens[0]["auth_time"], "the login was recent enough");
    let mut answers = 0;
    loop {
        let response = party.authorize(&party.session, Method::GET, &[("max_age", "1")]).await;
        if response.headers()["location"].to_str().expect("text").contains("/UI/Login?") {
            break;
        }
        answers += 1;
        assert!(answers < 600, "the session stays young");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// `oidcc-id-token-hint`
#[actix_web::test]
async fn a_hint_is_satisfied_by_its_user_alone() {
    let party = Party::new().await;
    for response_type in ["code id_token", "id_token token"] {
        let answer = party.answer(&[("response_type", response_type)]).await;
        let hinted = [("response_type", response_type), ("prompt", "none"), ("id_token_hint", &*answer["id_token"])];
        party.tokens(&party.answer(&hinted).await).await;
        let other = party.cluster.login(0, "root", "other", "Passw0rd!").await.expect("logs in");
        let refused = received(party.authorize(&other, Method::GET, &hinted).await).await;
        assert_eq!(refused["error"], "login_required");
    }
}

/// `oidcc-codereuse`, `oidcc-codereuse-30seconds`. Tokens from the authorization endpoint are revoked, too.
#[actix_web::test]
async fn a_replayed_code_revokes_all_tokens_of_its_grant() {
    let party = Party::new().await;
    for response_type in ["code", "code token", "code id_token token"] {
        let answer = party.answer(&[("response_type", response_type)]).await;
        let tokens = party.tokens(&answer).await;
        let held: Vec<&String> = answer.get("access_token").into_iter().chain(&tokens.access).collect();
        for token in &held {
            party.claims(token).await;
        }
        let (status, body) = party.redeem(&answer["code"]).await;
        assert_eq!((status.as_u16(), &body["error"]), (400, &json!("invalid_grant")));
        for token in held {
            let answer = party.userinfo(Method::GET).bearer_auth(token).send().await.expect("an answer");
            assert_eq!(answer.status(), 401, "{response_type}");
        }
    }
}

/// `oidcc-ensure-registered-redirect-uri`
#[actix_web::test]
async fn nobody_is_sent_to_an_unregistered_uri() {
    let party = Party::new().await;
    for uri in ["https://rp.example.com/callback/other", "https://rp.example.com/callback?x=y"] {
        for response_type in ["code", "id_token token"] {
            let more = [("redirect_uri", uri), ("response_type", response_type)];
            let response = party.authorize(&party.session, Method::GET, &more).await;
            assert!(response.status() == 400 && !response.headers().contains_key("location"), "{uri}");
        }
    }
}

/// `oidcc-ensure-post-request-succeeds`
#[actix_web::test]
async fn a_request_can_be_posted() {
    let party = Party::new().await;
    for response_type in ["code", "code id_token"] {
        let response = party.authorize(&party.session, Method::POST, &[("response_type", response_type)]).await;
        party.tokens(&received(response).await).await;
    }
}

/// `oidcc-server-client-secret-post`
#[actix_web::test]
async fn a_client_can_post_its_secret() {
    let party = Party::new().await;
    let answer = party.answer(&[("client_id", "posts")]).await;
    let form = [
        ("grant_type", "authorization_code"),
        ("code", &*answer["code"]),
        ("redirect_uri", CALLBACK),
        ("client_id", "posts"),
        ("client_secret", SECRET),
    ];
    let (status, body) = party.cluster.form(0, "/oauth2/access_token", &form).await.expect("an answer");
    assert!(status == 200 && body["id_token"].is_string(), "{body}");
}

/// `oidcc-unsigned-request-object-supported-correctly-or-rejected-as-unsupported`,
/// `oidcc-request-uri-unsigned-supported-correctly-or-rejected-as-unsupported`,
/// `oidcc-ensure-request-object-with-redirect-uri`
#[actix_web::test]
async fn unsigned_request_objects_are_rejected() {
    let party = Party::new().await;
    for (name, value, error) in [
        ("request", "eyJhbGciOiJub25lIn0.e30.", "request_not_supported"),
        ("request_uri", "https://rp.example.com/request.jwt", "invalid_request_uri"),
    ] {
        for response_type in ["code", "id_token"] {
            assert_eq!(party.answer(&[(name, value), ("response_type", response_type)]).await["error"], error);
        }
    }
}

/// `oidcc-claims-essential`
#[actix_web::test]
async fn single_claims_can_be_requested() {
    let party = Party::new().await;
    let claims = json!({ "userinfo": { "name": { "essential": true } }, "id_token": { "email": null } }).to_string();
    for response_type in ["code", "code id_token", "id_token token"] {
        let answer = party.answer(&[("claims", &claims), ("response_type", response_type)]).await;
        let tokens = party.tokens(&answer).await;
        let shown = party.claims(&tokens.access.expect("a token")).await;
        assert_eq!((&shown["name"], shown.get("email")), (&json!("Babs Jensen"), None), "{response_type}");
        for claims in tokens.id_tokens {
            assert_eq!((&claims["email"], claims.get("name")), (&json!("babs@example.com"), None), "{response_type}");
        }
    }
}

/// `oidcc-refresh-token`
#[actix_web::test]
async fn a_refreshed_id_token_is_about_the_same_login() {
    let party = Party::new().await;
    for response_type in ["code", "code id_token"] {
        let answer = party.answer(&[("response_type", response_type)]).await;
        let (_, first) = party.redeem(&answer["code"]).await;
        let form = [("grant_type", "refresh_token"), ("refresh_token", first["refresh_token"].as_str().expect("one"))];
        let request = party.cluster.request(0, Method::POST, "/oauth2/access_token").basic_auth("rp", Some(SECRET));
        let second: Value = request.form(&form).send().await.expect("an answer").json().await.expect("JSON");
        let [first, second] = [first, second].map(|tokens| party.verified(tokens["id_token"].as_str().expect("one")));
        for same in ["iss", "sub", "aud", "azp", "auth_time", "sid"] {
            assert_eq!(first[same], second[same], "{same}");
        }
    }
}

/// `oidcc-userinfo-get`, `oidcc-userinfo-post-header`, `oidcc-userinfo-post-body`
#[actix_web::test]
async fn userinfo_takes_the_token_in_three_ways() {
    let party = Party::new().await;
    let tokens = party.tokens(&party.answer(&[]).await).await;
    let access = tokens.access.expect("a token");
    for request in [
        party.userinfo(Method::GET).bearer_auth(&access),
        party.userinfo(Method::POST).bearer_auth(&access),
        party.userinfo(Method::POST).form(&[("access_token", &access)]),
    ] {
        let answer = request.send().await.expect("an answer");
        assert_eq!(answer.status(), 200);
        assert_eq!(answer.json::<Value>().await.expect("JSON")["sub"], tokens.id_tokens[0]["sub"]);
    }
    let without = http_client().get(party.cluster.url(0, "/oauth2/userinfo")).send().await.expect("an answer");
    assert_eq!(without.status(), 401);
}
