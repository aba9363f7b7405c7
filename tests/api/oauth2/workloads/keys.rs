//! Fetching the keys of workload issuers, from mock servers on loopback.

use super::{
    platform::{Authority, DISCOVERY, Host},
    *,
};
use futures_util::FutureExt;
use quorate_app::app::site::OwnKubernetes;
use quorate_base::testing::ManualClock;
use std::{fs, time::Duration};

const JWKS: &str = "/openid/v1/jwks";

#[apply(async_test!)]
async fn github_actions_is_found_by_discovery_and_may_rotate_its_keys() {
    let clock = ManualClock::stop();
    let (server, authority, old, new) = (setup().await, Authority::new(), Key::new("old"), Key::new("new"));
    let github = Host::start(&authority).await;
    github.publish_keys("/.well-known/jwks", old.set());
    let binding = json!({"client": "orders", "claims": {"repository": "acme/shop", "ref": "refs/heads/main"}});
    let body =
        json!({"issuer": github.url, "ca": authority.pem, "clients": [binding], "jwkStoreCacheMissCacheTime": 600_000});
    store(&server, "github", body.clone()).await;
    let job = |branch: &str| {
        let claims = json!({"sub": format!("repo:acme/shop:ref:refs/heads/{branch}"), "aud": ISSUER,
            "repository": "acme/shop", "ref": format!("refs/heads/{branch}"), "kubernetes.io": null});
        pod(&server, &github.url, &claims)
    };
    assert_eq!(client_of(&server, &old.sign(&job("feature")), &[]).await, rejected());
    assert!(github.requests().is_empty(), "nothing is fetched for a token without a binding");
    assert_eq!(client_of(&server, &old.sign(&job("main")), &[]).await, accepted("orders"));
    github.publish("/.well-known/jwks", new.set());
    assert_eq!(client_of(&server, &new.sign(&job("main")), &[]).await, rejected());
    assert_eq!(github.requests(), [DISCOVERY, "/.well-known/jwks"], "it is too early for another fetch");

    store(&server, "github", merged(body, &json!({"jwkStoreCacheMissCacheTime": 1000}))).await;
    assert_eq!(client_of(&server, &new.sign(&job("main")), &[]).await, accepted("orders"));
    github.publish("/.well-known/jwks", old.set());
    clock.advance(Duration::from_millis(1100)).await;
    assert_eq!(client_of(&server, &old.sign(&job("main")), &[]).await, accepted("orders"));
    assert_eq!(github.requests(), [DISCOVERY, "/.well-known/jwks", "/.well-known/jwks"]);
}

#[apply(async_test!)]
async fn an_aborted_request_does_not_use_up_the_fetch() {
    let (server, authority, key) = (setup().await, Authority::new(), Key::new("one"));
    let host = Host::start(&authority).await;
    host.publish_keys(JWKS, key.set());
    let fields = json!({"ca": authority.pem, "jwkStoreCacheMissCacheTime": 600_000});
    store(&server, "k8s", issuer(&host.url, &fields)).await;
    let claims = pod(&server, &host.url, &json!({}));
    assert!(ask(&server, &Key::new("forged").sign(&claims), &[]).now_or_never().is_none());
    assert_eq!(client_of(&server, &key.sign(&claims), &[]).await, accepted("orders"));
    assert_eq!(host.requests(), [DISCOVERY, JWKS]);
}

#[apply(async_test!)]
async fn spire_publishes_a_bundle_or_a_discovery_document() {
    let (server, authority, key) = (setup().await, Authority::new(), Key::new("jwt"));
    let spire = Host::start(&authority).await;
    spire.publish_keys("/keys", key.set());
    spire.publish("/", json!({"keys": [Key::new("x509").jwk("x509-svid"), key.jwk("jwt-svid")]}));
    let sub = "spiffe://example.org/ns/shop/sa/orders";
    let common = json!({"ca": authority.pem, "clients": [{"client": "orders", "claims": {"sub": sub}}]});
    for (fields, iss) in [
        (json!({"issuer": "spiffe://example.org", "jwksUri": spire.url}), Value::Null),
        (json!({"issuer": spire.url}), json!(spire.url)),
    ] {
        store(&server, "spire", merged(fields, &common)).await;
        let token = key.sign(&pod(&server, "", &json!({"iss": iss, "sub": sub, "jti": null})));
        assert_eq!(client_of(&server, &token, &[]).await, accepted("orders"), "{iss}");
    }
}

#[apply(async_test!)]
async fn keys_need_the_right_ca_token_and_issuer() {
    let (server, authority, key) = (setup().await, Authority::new(), Key::new("one"));
    let api_server = Host::start(&authority).await;
    api_server.publish_keys(JWKS, key.set());
    api_server.require_token("reader");
    let right = json!({"ca": format!("{}{}", Authority::new().pem, authority.pem), "bearerToken": "reader\n"});
    store(&server, "right", issuer(&api_server.url, &right)).await;
    let token = key.sign(&pod(&server, &api_server.url, &json!({})));
    assert_eq!(client_of(&server, &token, &[]).await, accepted("orders"));

    // The keys that were fetched for `right` do not serve another document with the same URL.
    let billing = merged(right, &json!({"clients": [{"client": "billing", "claims": {"sub": ORDERS}}]}));
    let billing = issuer(&api_server.url, &billing);
    for (over, expected) in [
        (json!({"ca": null}), unavailable()),
        (json!({"ca": Authority::new().pem}), unavailable()),
        (json!({"bearerToken": "wrong"}), unavailable()),
        (json!({"bearerToken": null}), unavailable()),
        (json!({}), accepted("billing")),
    ] {
        store(&server, "other", merged(billing.clone(), &over)).await;
        assert_eq!(client_of(&server, &token, &[("client_id", "billing")]).await, expected, "{over}");
    }
    api_server.publish(DISCOVERY, json!({"issuer": CLUSTER, "jwks_uri": format!("{}{JWKS}", api_server.url)}));
    store(&server, "other", billing).await;
    assert_eq!(client_of(&server, &token, &[("client_id", "billing")]).await, rejected());
}

#[apply(async_test!)]
async fn the_bearer_token_reaches_only_its_own_origin() {
    let (server, authority, key) = (setup().await, Authority::new(), Key::new("one"));
    let (own, other) = (Host::start(&authority).await, Host::start(&authority).await);
    let body = issuer(&own.url, &json!({"ca": authority.pem, "bearerToken": "reader"}));
    let token = key.sign(&pod(&server, &own.url, &json!({})));
    let attempt = async |jwks_uri: String| {
        own.publish(DISCOVERY, json!({"issuer": own.url, "jwks_uri": jwks_uri}));
        store(&server, "k8s", body.clone()).await;
        (client_of(&server, &token, &[]).await.is_ok(), own.requests().split_off(1), other.requests())
    };
    let with_token = |path: &str| vec![format!("{path} reader")];
    other.publish("/keys", key.set());
    other.publish(JWKS, key.set());
    own.publish("/moved", json!(format!("{}/keys", other.url)));
    assert_eq!(attempt(format!("{}/keys", other.url)).await, (true, vec![], vec!["/keys".to_owned()]));
    assert_eq!(attempt(format!("{}/moved", own.url)).await, (false, with_token("/moved"), vec![]));
    assert_eq!(attempt(format!("{}{JWKS}", other.url)).await, (true, with_token(JWKS), vec![JWKS.to_owned()]));
    // Like kube-apiserver, which names its advertised address.
    own.publish(JWKS, key.set());
    assert_eq!(attempt(format!("{}{JWKS}", other.url)).await, (true, with_token(JWKS), vec![]));
}

#[apply(async_test!)]
async fn the_bearer_token_is_write_only_and_stays_with_its_url() {
    let (server, authority, key) = (setup().await, Authority::new(), Key::new("one"));
    let host = Host::start(&authority).await;
    host.publish("/a", key.set());
    host.publish("/b", key.set());
    let at = |path: &str| issuer(CLUSTER, &json!({"jwksUri": format!("{}{path}", host.url), "ca": authority.pem}));
    let (path, token) = (format!("{ISSUERS}/k8s"), key.sign(&pod(&server, CLUSTER, &json!({}))));
    let with_token = merged(at("/a"), &json!({"bearerToken": "planted"}));
    let patch = |operation: &str, field: &str| json!([{"operation": operation, "field": field, "value": "planted"}]);
    for (method, body, request, warns) in [
        ("PUT", with_token.clone(), "/a planted", false),
        ("PUT", at("/a"), "/a planted", false),
        ("PATCH", json!([{"operation": "add", "field": "/description", "value": "x"}]), "/a planted", false),
        ("PUT", at("/b"), "/b", true),
        ("PATCH", patch("add", "/bearerToken"), "/b planted", false),
        ("PATCH", json!([{"operation": "remove", "field": "/bearerToken"}]), "/b", false),
        ("PATCH", patch("replace", "bearerToken"), "/b planted", false),
        ("PUT", merged(at("/b"), &json!({"bearerToken": null})), "/b", false),
        ("PUT", with_token, "/a planted", false),
    ] {
        let written = server.admin_send(method, &path, body.clone()).await;
        assert_eq!(written.header("Warning").is_some_and(|text| text.contains("bearerToken")), warns, "{body}");
        assert_eq!(client_of(&server, &token, &[]).await, accepted("orders"), "{}", written.text);
        assert_eq!(host.requests(), [request], "{body}");
        let history = server.admin_send("POST", &format!("{path}?_action=history"), json!({})).await;
        let all = server.admin_get(&format!("{ISSUERS}?_queryFilter=true")).await;
        for response in [written, history, all] {
            assert!(response.text.contains(CLUSTER) && !response.text.contains("bearerToken"), "{}", response.text);
        }
        let stored = server.app.document(&"/alpha".into(), Kind::WorkloadIssuer, "k8s").expect("a document");
        assert!(!stored.json().to_string().contains("planted"), "G5");
    }
}

#[apply(async_test!)]
async fn the_pods_service_account_is_used_only_for_the_keys_of_its_own_api_server() {
    let (authority, key, directory) = (Authority::new(), Key::new("one"), tempfile::tempdir().expect("a directory"));
    let (own, other) = (Host::start(&authority).await, Host::start(&authority).await);
    let kubernetes =
        OwnKubernetes { api_server: own.url.parse().expect("a URL"), service_account: directory.path().into() };
    let server = setup_with(SiteSettings { kubernetes: Some(kubernetes), ..trial_front() }).await;
    fs::write(directory.path().join("ca.crt"), &authority.pem).expect("is written");
    own.publish(DISCOVERY, json!({"issuer": own.url, "jwks_uri": format!("{}{JWKS}", other.url)}));
    own.publish(JWKS, key.set());
    let token = key.sign(&pod(&server, &own.url, &json!({})));
    for rotated in ["first", "second"] {
        fs::write(directory.path().join("token"), rotated).expect("is written");
        own.require_token(rotated);
        store(&server, "k8s", issuer(&own.url, &json!({}))).await;
        assert_eq!(client_of(&server, &token, &[]).await, accepted("orders"));
        assert_eq!(own.requests(), [format!("{DISCOVERY} {rotated}"), format!("{JWKS} {rotated}")]);
    }
    for url in [format!("{}/api/v1/secrets", own.url), format!("{}{JWKS}?x", own.url), format!("{}{JWKS}", other.url)] {
        for ca in [Value::Null, json!(authority.pem)] {
            store(&server, "k8s", issuer(&own.url, &json!({"jwksUri": url, "ca": ca}))).await;
            assert_eq!(client_of(&server, &token, &[]).await, unavailable(), "{url}");
        }
    }
    assert_eq!(own.requests(), ["/api/v1/secrets".to_owned(), format!("{JWKS}?x")]);
    assert_eq!(other.requests(), [JWKS]);
}

#[apply(async_test!)]
async fn the_publisher_shortens_the_cache_time_and_its_outage_decides_nothing() {
    let clock = ManualClock::stop();
    for (hint, header) in [(json!(1), ""), (Value::Null, "Cache-Control: public, max-age=1\r\n")] {
        let (server, authority, old, new) = (setup().await, Authority::new(), Key::new("old"), Key::new("new"));
        let host = Host::start(&authority).await;
        host.send_header(header);
        let publish = |key: &Key| host.publish(JWKS, merged(key.set(), &json!({"spiffe_refresh_hint": hint})));
        let fields =
            json!({"jwksUri": format!("{}{JWKS}", host.url), "ca": authority.pem, "jwkStoreCacheMissCacheTime": 1000});
        store(&server, "spire", issuer(CLUSTER, &fields)).await;
        let result = async |key: &Key| client_of(&server, &key.sign(&pod(&server, CLUSTER, &json!({}))), &[]).await;
        let pause = || clock.advance(Duration::from_millis(1100));
        publish(&old);
        assert_eq!(result(&old).await, accepted("orders"));
        publish(&new);
        pause().await;
        assert_eq!((result(&old).await, result(&new).await), (rejected(), accepted("orders")));
        host.require_token("that nobody has");
        pause().await;
        assert_eq!((result(&old).await, result(&new).await), (unavailable(), accepted("orders")));
    }
}
