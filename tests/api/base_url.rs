use crate::support::TestServer;
use actix_web::{HttpRequest, test::TestRequest};
use quorate_app::{
    app::{AppState, login_limits::LoginLimits},
    identity::base_url::{BaseUrl, RealmForm, SERVICE, is_fixed_value},
    testing::{self, site_settings},
};
use quorate_base::text::network::Network;
use quorate_raft::{DocumentKey, Kind, LogPosition, Precondition, RealmPath};
use reqwest::Url;
use serde_json::{Value, json};

const OWN: &str = "/realms/root/realms/alpha/realm-config/services/baseurl";

fn asked(headers: &[(&str, &str)], from: &str) -> HttpRequest {
    let peer = std::net::SocketAddr::new(from.parse().expect("an address"), 50_000);
    let request = TestRequest::default().peer_addr(peer);
    headers.iter().fold(request, |request, (name, value)| request.append_header((*name, *value))).to_http_request()
}

/// App that may use requests for the base URL, behind a proxy at 10.0.0.1, with realm `/alpha` and its alias.
async fn app() -> AppState {
    let trusted: Network = "10.0.0.1".parse().expect("a network");
    let front = quorate_app::app::site::SiteSettings {
        base_url_from_request: true,
        valid_hosts: vec!["am.internal".into(), "2001:db8::1".into()],
        ..site_settings()
    };
    let (app, _) =
        testing::app_with(LoginLimits { trusted_proxies: vec![trusted], ..LoginLimits::default() }, front).await;
    let realm = json!({"name": "alpha", "parentPath": "/", "active": true, "aliases": ["alpha.example.com"]});
    store(&app, DocumentKey::new(&RealmPath::root(), Kind::Realm, "/alpha"), &realm).await;
    app
}

async fn store(app: &AppState, key: DocumentKey, body: &Value) -> Vec<LogPosition> {
    testing::write(app, vec![quorate_app::app::put(key, Precondition::Any, body, Vec::new(), false)])
        .await
        .expect("stored")
}

/// One row per case: headers, sender, expected base URL.
#[apply(async_test!)]
async fn a_base_url_comes_from_a_request_only_as_far_as_it_is_ours() {
    let app = app().await;
    let alpha = RealmPath::from("/alpha");
    let cluster = "https://am.example.com:8443";
    let (proxy, stranger) = ("10.0.0.1", "192.0.2.7");
    let forwarded = |host: &'static str| [("X-Forwarded-Proto", "https"), ("X-Forwarded-Host", host)];
    type Row<'r> = (&'r str, &'r [(&'r str, &'r str)], &'r str, &'r str);
    let rows: &[Row<'_>] = &[
        ("REQUEST_VALUES", &[("Host", "am.internal")], stranger, "http://am.internal"),
        ("REQUEST_VALUES", &[("Host", "AM.internal:80")], stranger, "http://am.internal"),
        ("REQUEST_VALUES", &[("Host", "am.internal:8443")], stranger, "http://am.internal:8443"),
        ("REQUEST_VALUES", &[("Host", "alpha.example.com")], stranger, "http://alpha.example.com"),
        ("REQUEST_VALUES", &[("Host", "[2001:db8::1]:8443")], stranger, "http://[2001:db8::1]:8443"),
        ("REQUEST_VALUES", &[("Host", "evil.example")], stranger, cluster),
        ("REQUEST_VALUES", &[("Host", "am.internal:666")], stranger, cluster),
        ("REQUEST_VALUES", &[("Host", "am.internal@evil.example")], stranger, cluster),
        ("REQUEST_VALUES", &[("Host", "am.internal/evil")], stranger, cluster),
        ("REQUEST_VALUES", &[("Host", "am.internal"), ("Host", "evil.example")], stranger, cluster),
        ("REQUEST_VALUES", &[("X-Forwarded-Host", "am.internal"), ("X-Forwarded-Proto", "https")], proxy, cluster),
        ("REQUEST_VALUES", &[], stranger, cluster),
        ("X_FORWARDED_HEADERS", &forwarded("am.internal"), proxy, "https://am.internal"),
        ("X_FORWARDED_HEADERS", &forwarded("evil.example, am.internal:443"), proxy, "https://am.internal"),
        ("X_FORWARDED_HEADERS", &forwarded("am.internal, evil.example"), proxy, cluster),
        ("X_FORWARDED_HEADERS", &forwarded("evil.example"), proxy, cluster),
        ("X_FORWARDED_HEADERS", &forwarded("am.internal"), stranger, cluster),
        ("X_FORWARDED_HEADERS", &[("X-Forwarded-Host", "am.internal")], proxy, cluster),
        (
            "X_FORWARDED_HEADERS",
            &[("X-Forwarded-Proto", "gopher"), ("X-Forwarded-Host", "am.internal")],
            proxy,
            cluster,
        ),
        (
            "FORWARDED_HEADER",
            &[("Forwarded", "for=192.0.2.9;proto=https;host=am.internal")],
            proxy,
            "https://am.internal",
        ),
        (
            "FORWARDED_HEADER",
            &[("Forwarded", "host=evil.example, Proto=http; Host=\"am.internal:8443\"")],
            proxy,
            "http://am.internal:8443",
        ),
        ("FORWARDED_HEADER", &[("Forwarded", "proto=https;host=am.internal")], stranger, cluster),
        ("FORWARDED_HEADER", &[("Forwarded", "proto=https;host=evil.example")], proxy, cluster),
        ("FORWARDED_HEADER", &[("Forwarded", "host=am.internal")], proxy, cluster),
        ("EXTENSION_CLASS", &[("Host", "am.internal")], proxy, cluster),
        ("FIXED_VALUE", &[("Host", "am.internal")], proxy, cluster),
    ];
    let key = DocumentKey::new(&alpha, Kind::Service, SERVICE);
    for (source, headers, from, origin) in rows {
        store(&app, key.clone(), &json!({"source": source})).await;
        let base = BaseUrl::in_realm(&app, &alpha, &asked(headers, from));
        assert_eq!(base.origin(), *origin, "{source} {headers:?}");
        assert!(BaseUrl::has_issued(&app, &alpha, &base.issuer(&alpha, RealmForm::Long)), "{source} {headers:?}");
    }
    for issuer in [
        "https://evil.example/am/oauth2/realms/root/realms/alpha",
        "http://am.internal:666/am/oauth2/realms/root/realms/alpha",
        "http://am.internal/am/oauth2",
        "http://am.internal/am/oauth2/realms/root/realms/alpha/",
    ] {
        store(&app, key.clone(), &json!({"source": "REQUEST_VALUES"})).await;
        assert!(!BaseUrl::has_issued(&app, &alpha, issuer), "{issuer}");
    }
}

#[apply(async_test!)]
async fn a_fixed_value_may_have_a_path() {
    let app = app().await;
    let alpha = RealmPath::from("/alpha");
    let key = DocumentKey::new(&alpha, Kind::Service, SERVICE);
    for (fixed, context_path, deployment) in [
        ("https://sso.example.org/am", None, "https://sso.example.org/am"),
        ("https://sso.example.org/gate/", Some("/am"), "https://sso.example.org/gate/am"),
        ("https://sso.example.org", None, "https://sso.example.org/am"),
        ("https://sso.example.org", Some("/sso"), "https://sso.example.org/sso"),
    ] {
        assert!(is_fixed_value(fixed));
        let mut said = json!({"source": "FIXED_VALUE", "fixedValue": fixed});
        if let Some(path) = context_path {
            said["contextPath"] = json!(path);
        }
        store(&app, key.clone(), &said).await;
        let base = BaseUrl::in_realm(&app, &alpha, &asked(&[("Host", "am.internal")], "192.0.2.7"));
        assert_eq!(base.deployment(), deployment, "{said}");
        for form in [RealmForm::Long, RealmForm::Short] {
            assert!(BaseUrl::has_issued(&app, &alpha, &base.issuer(&alpha, form)), "{said}");
        }
    }
    for wrong in
        ["https://sso.example.org/am?x", "https://sso.example.org//evil.example", "/am", "https://sso.example.org/a b"]
    {
        assert!(!is_fixed_value(wrong), "{wrong}");
    }
}

/// A fixed value changes what the realm calls itself and nothing else, whatever the request says.
#[apply(async_test!)]
async fn a_fixed_value_is_the_realms_own_name() {
    let server = TestServer::new().await;
    server.create_realm("alpha").await;
    let (root, alpha) = (RealmPath::root(), RealmPath::from("/alpha"));
    let request = asked(&[("Host", "am.internal"), ("X-Forwarded-Host", "am.internal")], "192.0.2.7");
    let before = BaseUrl::in_realm(&server.app, &alpha, &request).issuer(&alpha, RealmForm::Long);
    assert_eq!(before, "https://am.example.com:8443/am/oauth2/realms/root/realms/alpha");
    for (body, label) in [
        (json!({"fixedValue": "https://login.example.org/am?x"}), "Fixed value base URL"),
        (json!({"fixedValue": "javascript:alert(1)"}), "Fixed value base URL"),
        (json!({"fixedValue": "https://a@b"}), "Fixed value base URL"),
        (json!({"contextPath": "//evil.example"}), "Context path"),
        (json!({"source": "HOST"}), "Base URL Source"),
    ] {
        let refused = server.admin_send("PUT", OWN, body).await;
        assert_eq!(refused.error(), (400, format!("Data validation failed for the attribute, {label}").as_str()));
    }
    let said = json!({"source": "FIXED_VALUE", "fixedValue": "https://login.example.org/", "contextPath": "/sso"});
    let created = server.admin_send("POST", &format!("{OWN}?_action=create"), said).await;
    assert_eq!(created.status, 201, "{}", created.text);
    let links = "https://login.example.org/sso/json/realms/root/realms/alpha/realm-config/services/baseurl";
    assert_eq!(created.header("Location"), Some(links));
    let now = BaseUrl::in_realm(&server.app, &alpha, &request);
    assert_eq!(now.issuer(&alpha, RealmForm::Long), "https://login.example.org/sso/oauth2/realms/root/realms/alpha");
    assert_eq!(BaseUrl::in_realm(&server.app, &root, &request).origin(), "https://am.example.com:8443");
    // Tokens issued before remain valid.
    assert!(
        BaseUrl::has_issued(&server.app, &alpha, &before)
            && BaseUrl::has_issued(&server.app, &alpha, &now.issuer(&alpha, RealmForm::Long))
    );
    assert!(!BaseUrl::has_issued(&server.app, &root, &now.issuer(&root, RealmForm::Long)));

    let path = "/am/oauth2/realms/root/realms/alpha/.well-known/openid-configuration";
    let metadata = server.request("GET", path).send().await.json();
    let issuer = "https://login.example.org/sso/oauth2/realms/root/realms/alpha";
    assert_eq!(
        (&metadata["issuer"], &metadata["token_endpoint"]),
        (&json!(issuer), &json!(format!("{issuer}/access_token")))
    );
}

/// With the setting off, requests have no influence, whatever the realm configures.
#[apply(async_test!)]
async fn without_leave_no_request_is_looked_at() {
    let (app, _consensus) = testing::app().await;
    let root = RealmPath::root();
    let key = DocumentKey::new(&root, Kind::Service, SERVICE);
    for source in ["REQUEST_VALUES", "X_FORWARDED_HEADERS", "FORWARDED_HEADER"] {
        store(&app, key.clone(), &json!({"source": source, "contextPath": "/x"})).await;
        let request = asked(&[("Host", "am.example.com"), ("X-Forwarded-Host", "am.example.com")], "192.0.2.7");
        assert_eq!(BaseUrl::in_realm(&app, &root, &request).deployment(), "https://am.example.com:8443/x");
        assert!(!BaseUrl::has_issued(&app, &root, "http://am.example.com/x/oauth2"));
        assert!(BaseUrl::has_issued(&app, &root, "https://am.example.com:8443/x/oauth2"));
    }
}

/// One row per case: URL, path on this server.
#[apply(async_test!)]
async fn a_url_leads_here_by_each_known_name_and_below_the_context_path() {
    let app = app().await;
    let alpha = RealmPath::from("/alpha");
    let own = json!({"source": "FIXED_VALUE", "fixedValue": "https://login.example.com/sso", "contextPath": "/auth"});
    store(&app, DocumentKey::new(&alpha, Kind::Service, SERVICE), &own).await;
    for (url, expected) in [
        ("https://am.example.com:8443/am/json/x?a=b#c", Some("/am/json/x?a=b")),
        ("https://AM.example.com/am", Some("/am")),
        ("http://am.internal/am/json", Some("/am/json")),
        ("https://[2001:db8::1]:8443/am/json", Some("/am/json")),
        ("https://alpha.example.com/am/json", Some("/am/json")),
        ("https://login.example.com/sso/auth/json", Some("/am/json")),
        ("https://login.example.com/am/json", None),
        ("https://am.example.com:8443/amber", None),
        ("https://am.example.com:8443/am/../metrics", None),
        ("https://am.example.com:8443/am/%2e%2e/metrics", None),
        ("https://am.example.com:666/am/json", None),
        ("https://am.example.com.evil.example/am/json", None),
        ("https://am.example.com@evil.example/am/json", None),
        ("https://evil.example/am/json", None),
    ] {
        let parsed = Url::parse(url).expect("a URL");
        assert_eq!(BaseUrl::path_here(&app, &alpha, &parsed).as_deref(), expected, "{url}");
    }
    let other = Url::parse("https://login.example.com/sso/auth/json").expect("a URL");
    assert_eq!(BaseUrl::path_here(&app, &RealmPath::root(), &other), None, "it belongs to another realm");
}
