use crate::support::{Request, TestServer};
use actix_web::http::{
    Method,
    header::{self, HeaderName},
};
use serde_json::{Value, json};

const CONFIGURATIONS: &str = "/global-config/services/CorsService/configuration";
const APP: &str = "https://app.example.com";
const JSON: &str = "/am/json/realms/root/users/amadmin";
const TOKEN: &str = "/am/oauth2/realms/root/access_token";

/// Status and CORS headers of a response.
struct CorsHeaders {
    status: u16,
    origin: Option<String>,
    credentials: Option<String>,
    methods: Option<String>,
    headers: Option<String>,
    exposed: Option<String>,
    max_age: Option<String>,
    vary: String,
}

impl CorsHeaders {
    /// Whether the response has no CORS headers for the page.
    fn is_silent(&self) -> bool {
        let all = [&self.origin, &self.credentials, &self.methods, &self.headers, &self.exposed, &self.max_age];
        all.into_iter().all(Option::is_none)
    }
}

async fn send(request: Request) -> CorsHeaders {
    let response = request.send().await;
    let headers = &response.headers;
    let text = |name: HeaderName| {
        let all: Vec<&str> = headers.get_all(name).filter_map(|value| value.to_str().ok()).collect();
        (!all.is_empty()).then(|| all.join(", "))
    };
    CorsHeaders {
        status: response.status,
        origin: text(header::ACCESS_CONTROL_ALLOW_ORIGIN),
        credentials: text(header::ACCESS_CONTROL_ALLOW_CREDENTIALS),
        methods: text(header::ACCESS_CONTROL_ALLOW_METHODS),
        headers: text(header::ACCESS_CONTROL_ALLOW_HEADERS),
        exposed: text(header::ACCESS_CONTROL_EXPOSE_HEADERS),
        max_age: text(header::ACCESS_CONTROL_MAX_AGE),
        vary: text(header::VARY).unwrap_or_default(),
    }
}

async fn get(server: &TestServer, path: &str, origin: &str) -> CorsHeaders {
    send(server.get(path).header("Origin", origin)).await
}

async fn preflight(server: &TestServer, path: &str, origin: &str, method: &str, headers: &str) -> CorsHeaders {
    let request = server.request(Method::OPTIONS, path).header("Origin", origin);
    let request = request.header("Access-Control-Request-Method", method);
    let named = request.header("Access-Control-Request-Headers", headers);
    send(named).await
}

async fn configure(server: &TestServer, name: &str, body: Value) {
    let reply = server.admin_send("PUT", &format!("{CONFIGURATIONS}/{name}"), body).await;
    assert!(reply.status == 200 || reply.status == 201, "{}", reply.text);
}

fn app_with_credentials() -> Value {
    json!({"enabled": true, "acceptedOrigins": [APP, "https://Other.example.com:443"], "acceptedMethods": ["put", "DELETE"],
        "acceptedHeaders": ["Accept-API-Version", "Content-Type", "iPlanetDirectoryPro"],
        "exposedHeaders": ["WWW-Authenticate", "ETag"], "maxAge": 60, "allowCredentials": true})
}

/// CORS is off until it is configured, and after it is disabled again.
#[apply(async_test!)]
async fn nothing_is_granted_unasked() {
    let server = TestServer::new().await;
    for path in [JSON, TOKEN] {
        assert!(get(&server, path, APP).await.is_silent(), "{path}");
        let asked = preflight(&server, path, APP, "POST", "content-type").await;
        assert!(asked.is_silent() && asked.status >= 400, "{path}: {}", asked.status);
    }
    let cors = send(server.get(JSON)).await;
    assert!(cors.is_silent() && cors.vary.is_empty());
    configure(&server, "one", json!({"acceptedOrigins": [APP]})).await;
    assert!(get(&server, JSON, APP).await.is_silent(), "a configuration is off until it is turned on");
    configure(&server, "one", app_with_credentials()).await;
    assert_eq!(get(&server, JSON, APP).await.origin.as_deref(), Some(APP));
    server.admin_send("PUT", "/global-config/services/CorsService", json!({"enabled": false})).await;
    assert!(get(&server, JSON, APP).await.is_silent());
    assert!(preflight(&server, JSON, APP, "PUT", "").await.is_silent());
}

/// Requests from different origins, without preflight.
#[apply(async_test!)]
async fn an_origin_matches_exactly_or_not_at_all() {
    let server = TestServer::new().await;
    configure(&server, "one", app_with_credentials()).await;
    for path in [JSON, TOKEN] {
        for origin in [APP, "https://other.example.com"] {
            let cors = get(&server, path, origin).await;
            assert_eq!((cors.origin.as_deref(), cors.credentials.as_deref()), (Some(origin), Some("true")), "{path}");
            assert_eq!((cors.exposed.as_deref(), cors.vary.as_str()), (Some("WWW-Authenticate, ETag"), "Origin"));
            assert_eq!(cors.methods, None);
        }
        for foreign in [
            "https://evil.example",
            "http://app.example.com",
            "https://app.example.com:8443",
            "https://app.example.com.evil.example",
            "https://evil-app.example.com",
            "https://sub.app.example.com",
            "https://APP.example.com",
            "https://app.example.com/",
            "https://app.example.com:443",
            "https://app.example.com, https://evil.example",
            "null",
            "*",
            "",
        ] {
            let cors = get(&server, path, foreign).await;
            assert!(cors.is_silent(), "{path} {foreign}");
            assert_eq!(cors.vary, "Origin", "{path} {foreign}");
        }
        let twice = server.get(path).append_header("Origin", APP).append_header("Origin", APP);
        assert!(send(twice).await.is_silent());
        // Caches must not give a page the response to a request without an origin.
        let cors = send(server.get(path)).await;
        assert_eq!((cors.is_silent(), cors.vary.as_str()), (true, "Origin"));
    }
}

/// Preflight requests (Fetch §3.3.3).
#[apply(async_test!)]
async fn a_preflight_is_granted_as_a_whole() {
    let server = TestServer::new().await;
    configure(&server, "one", app_with_credentials()).await;
    let cors = preflight(&server, JSON, APP, "PUT", "content-type, Accept-API-Version").await;
    assert_eq!((cors.status, cors.origin.as_deref(), cors.credentials.as_deref()), (204, Some(APP), Some("true")));
    assert_eq!((cors.methods.as_deref(), cors.max_age.as_deref()), (Some("PUT, DELETE"), Some("60")));
    assert_eq!(cors.headers.as_deref(), Some("accept-api-version, content-type, iplanetdirectorypro"));
    assert_eq!(cors.vary, "Origin, Access-Control-Request-Method, Access-Control-Request-Headers");
    for method in ["GET", "HEAD", "POST", "DELETE"] {
        assert_eq!(preflight(&server, TOKEN, APP, method, "").await.status, 204, "{method}");
    }
    for (origin, method, headers) in [
        (APP, "PATCH", ""),
        (APP, "put", ""),
        (APP, "PUT", "x-evil"),
        (APP, "PUT", "content-type, *"),
        (APP, "", ""),
        ("https://evil.example", "PUT", ""),
        ("null", "GET", ""),
    ] {
        let cors = preflight(&server, JSON, origin, method, headers).await;
        assert!(cors.is_silent() && cors.status >= 400, "{origin} {method} {headers}: {}", cors.status);
    }
    let many = vec!["content-type"; 65].join(",");
    assert!(preflight(&server, JSON, APP, "PUT", &many).await.is_silent());
    // AM's SDK signs out by a script.
    let end_session = "/am/oauth2/connect/endSession";
    assert_eq!(preflight(&server, end_session, APP, "GET", "").await.status, 204);
    assert_eq!(get(&server, end_session, APP).await.origin.as_deref(), Some(APP));
    // These paths do not support CORS.
    for path in
        ["/am/oauth2/authorize", "/am/oauth2/realms/root/authorize", "/am/oauth2/nosuch", "/am/jsonx", "/am/XUI/"]
    {
        let cors = preflight(&server, path, APP, "GET", "").await;
        assert!(cors.is_silent() && cors.vary.is_empty(), "{path}");
        assert!(get(&server, path, APP).await.is_silent(), "{path}");
    }
}

/// All origins can be allowed, but never with credentials.
#[apply(async_test!)]
async fn all_origins_never_come_with_credentials() {
    let server = TestServer::new().await;
    let both = json!({"enabled": true, "acceptedOrigins": ["*"], "allowCredentials": true});
    let refused = server.admin_send("PUT", &format!("{CONFIGURATIONS}/all"), both).await;
    assert_eq!(refused.error(), (400, "Data validation failed for the attribute, Allow Credentials"));
    configure(&server, "all", json!({"enabled": true, "acceptedOrigins": ["*"]})).await;
    let wider = server.admin_send("PUT", &format!("{CONFIGURATIONS}/all"), json!({"allowCredentials": true})).await;
    assert_eq!(wider.status, 400, "{}", wider.text);
    let cors = get(&server, JSON, "https://anybody.example").await;
    assert_eq!((cors.origin.as_deref(), cors.credentials), (Some("*"), None));
    assert!(get(&server, JSON, "null").await.is_silent());
    // An origin that is listed gets its own configuration, including credentials.
    configure(&server, "zoe", app_with_credentials()).await;
    let cors = get(&server, JSON, APP).await;
    assert_eq!((cors.origin.as_deref(), cors.credentials.as_deref()), (Some(APP), Some("true")));
    for (name, value, label) in [
        ("acceptedOrigins", json!(["app.example.com"]), "Accepted Origins"),
        ("acceptedOrigins", json!(["https://app.example.com/path"]), "Accepted Origins"),
        ("acceptedOrigins", json!(["https://*.example.com"]), "Accepted Origins"),
        ("acceptedOrigins", json!(["null"]), "Accepted Origins"),
        ("acceptedMethods", json!(["*"]), "Accepted Methods"),
        ("acceptedHeaders", json!(["a b"]), "Accepted Headers"),
        ("acceptedHeaders", json!(["*"]), "Accepted Headers"),
        ("exposedHeaders", json!(["a\r\nSet-Cookie"]), "Exposed Headers"),
        ("maxAge", json!(-1), "Max Age"),
    ] {
        let refused = server.admin_send("PUT", &format!("{CONFIGURATIONS}/bad"), json!({name: value})).await;
        assert_eq!(refused.error(), (400, format!("Data validation failed for the attribute, {label}").as_str()));
    }
}

/// Discovery documents and keys are public and set the header themselves.
#[apply(async_test!)]
async fn metadata_may_be_read_by_anybody() {
    let server = TestServer::new().await;
    configure(&server, "one", app_with_credentials()).await;
    for path in ["/am/oauth2/.well-known/openid-configuration", "/am/oauth2/connect/jwk_uri"] {
        for origin in [APP, "https://anybody.example"] {
            let cors = get(&server, path, origin).await;
            assert_eq!((cors.origin.as_deref(), cors.credentials), (Some("*"), None), "{path}");
        }
    }
}

/// Origins in `javascriptOrigins` of active clients are allowed in the client's realm, at the endpoints that clients
/// call directly.
#[apply(async_test!)]
async fn a_clients_own_origins_reach_its_realms_endpoints() {
    let server = TestServer::new().await;
    server.create_realm("alpha").await;
    let spa = "https://spa.example.com";
    let client = |status: &str, origins: Value| {
        json!({"coreOAuth2ClientConfig": {"status": status, "userpassword": "a long secret"},
            "advancedOAuth2ClientConfig": {"javascriptOrigins": origins}})
    };
    let path = "/realms/root/realms/alpha/realm-config/agents/OAuth2Client/spa";
    let put = server.admin_send("PUT", path, client("Active", json!(["https://SPA.example.com:443", "*"]))).await;
    assert_eq!(put.status, 201, "{}", put.text);
    let (token, json) =
        ("/am/oauth2/realms/root/realms/alpha/access_token", "/am/json/realms/root/realms/alpha/users/x");
    for path in
        [token, "/am/oauth2/alpha/userinfo", "/am/oauth2/introspect?realm=/alpha", "/am/oauth2/alpha/token/revoke"]
    {
        let cors = get(&server, path, spa).await;
        assert_eq!((cors.origin.as_deref(), cors.credentials), (Some(spa), None), "{path}");
        assert!(get(&server, path, "https://evil.example").await.is_silent(), "{path}");
    }
    let cors = preflight(&server, token, spa, "POST", "authorization, content-type").await;
    assert_eq!((cors.status, cors.methods.as_deref()), (204, Some("GET, POST")));
    for (path, what) in [(TOKEN, "another realm"), (json, "not OAuth 2.0"), ("/am/oauth2/alpha/authorize", "pages")] {
        assert!(get(&server, path, spa).await.is_silent(), "{what}");
        assert!(preflight(&server, path, spa, "POST", "").await.is_silent(), "{what}");
    }
    assert!(preflight(&server, token, spa, "PUT", "").await.is_silent());
    // The permission ends when the client is deactivated, changed or deleted.
    for (status, origins) in [("Inactive", json!([spa])), ("Active", json!(["https://new.example.com"]))] {
        server.admin_send("PUT", path, client(status, origins)).await;
        assert!(get(&server, token, spa).await.is_silent(), "{status}");
    }
    assert!(get(&server, token, "https://new.example.com").await.origin.is_some());
    server.admin("DELETE", path).send().await;
    assert!(get(&server, token, "https://new.example.com").await.is_silent());
}

/// Swagger UI sends the header with its token requests. Below `/json`, it protects against CSRF.
#[apply(async_test!)]
async fn a_clients_origin_may_send_x_requested_with_only_to_oauth2_endpoints() {
    let server = TestServer::new().await;
    let origin = "https://docs.example.com";
    let client = json!({"coreOAuth2ClientConfig": {"clientType": "Public"},
        "advancedOAuth2ClientConfig": {"javascriptOrigins": [origin], "tokenEndpointAuthMethod": "none"}});
    let created = server.admin_send("PUT", "/realms/root/realm-config/agents/OAuth2Client/docs", client).await;
    assert_eq!(created.status, 201, "{}", created.text);

    for path in ["/am/oauth2/access_token", "/am/oauth2/connect/endSession"] {
        let cors = preflight(&server, path, origin, "POST", "x-requested-with").await;
        assert_eq!((cors.status, cors.origin.as_deref(), cors.credentials), (204, Some(origin), None), "{path}");
        assert!(cors.headers.is_some_and(|allowed| allowed.contains("x-requested-with")), "{path}");
    }

    for path in ["/am/json/realms/root/sessions", "/am/oauth2/authorize"] {
        assert!(preflight(&server, path, origin, "POST", "x-requested-with").await.is_silent(), "{path}");
    }
}
