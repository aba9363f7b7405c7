//! Settings for administrators and operators: the service *REST APIs*, hosts and transaction ids.

use crate::support::{Response, TestServer};
use quorate_app::{app::site::SiteSettings, testing};
use serde_json::{Value, json};
use std::sync::atomic::Ordering;

const PATH: &str = "/global-config/services/rest";

async fn set(server: &TestServer, settings: Value) -> Response {
    let reply = server.admin_send("PUT", PATH, settings).await;
    assert_eq!(reply.status, 200, "{}", reply.text);
    reply
}

/// The service on a new installation, and its valid values.
#[apply(async_test!)]
async fn the_service_is_always_there() {
    let server = TestServer::new().await;
    let fresh = server.admin_get(PATH).await;
    let expected = json!({"_id": "", "_rev": "0", "defaultVersion": "Latest", "defaultProtocolVersion": "Latest",
        "warningHeader": false, "csrfFilterEnabled": true, "descriptionsState": "STATIC",
        "_type": {"_id": "rest", "name": "REST APIs", "collection": false}});
    assert_eq!(fresh.json, expected);
    let put = |body: Value, tag: &'static str| server.admin("PUT", PATH).header("If-Match", tag).json(body).send();
    let stale = "The resource with ID 'rest' could not be updated because it does not have the required version";
    assert_eq!(put(json!({}), "\"7\"").await.error(), (412, stale));
    let changed = put(json!({"defaultVersion": "oldest", "_type": {}}), "\"0\"").await;
    assert_eq!((changed.status, &changed.json["defaultVersion"]), (200, &json!("Oldest")));
    assert_eq!(put(json!({}), "\"0\"").await.error(), (412, stale));
    // Omitted attributes keep their values.
    let kept = set(&server, json!({"warningHeader": "true"})).await;
    assert_eq!((&kept.json["defaultVersion"], &kept.json["warningHeader"]), (&json!("Oldest"), &json!(true)));
    for (body, message) in [
        (json!({"defaultVersion": "Newest"}), "Data validation failed for the attribute, Default Version"),
        (json!({"warningHeader": 1}), "Data validation failed for the attribute, Warning Header"),
        (json!({"isAdmin": true}), "Invalid attribute specified."),
    ] {
        assert_eq!(server.admin_send("PUT", PATH, body).await.error(), (400, message));
    }
    assert_eq!(server.admin_send("POST", &format!("{PATH}?_action=create"), json!({})).await.status, 400);
    assert_eq!(server.admin("DELETE", PATH).send().await.status, 400);
    let template = server.admin_send("POST", &format!("{PATH}?_action=template"), json!({})).await;
    assert_eq!(template.json["defaultVersion"], "Latest");
    let kind = server.admin_send("POST", &format!("{PATH}?_action=getType"), json!({})).await;
    assert_eq!(kind.json, expected["_type"]);
    let schema = server.admin_send("POST", &format!("{PATH}?_action=schema"), json!({})).await;
    assert_eq!(schema.json["properties"]["descriptionsState"]["enum"], json!(["STATIC", "DYNAMIC", "DISABLED"]));
}

#[apply(async_test!)]
async fn who_names_no_version_gets_the_configured_one() {
    let server = TestServer::new().await;
    let version = |header: Option<&'static str>| {
        let mut request = server.rest_unversioned("GET", "/users/amadmin").session(&server.admin);
        if let Some(header) = header {
            request = request.header("Accept-API-Version", header);
        }
        async move {
            let reply = request.send().await;
            reply.header("Content-API-Version").map_or_else(|| reply.text.clone(), str::to_owned)
        }
    };
    assert_eq!(version(None).await, "resource=4.1");
    set(&server, json!({"defaultVersion": "Oldest"})).await;
    assert_eq!(version(None).await, "resource=1.2");
    assert_eq!(version(Some("resource=4.0")).await, "resource=4.1");
    set(&server, json!({"defaultVersion": "None"})).await;
    assert!(version(None).await.contains("No requested version specified and behavior set to NONE."));
    assert_eq!(version(Some("resource=3.0")).await, "resource=3.0");
    // Protocol 1.0 shows no revision, and its PUT does not create.
    let old = |body: Value| server.admin("PUT", PATH).header("Accept-API-Version", "resource=1.0").json(body).send();
    assert_eq!(old(json!({"defaultProtocolVersion": "Oldest"})).await.status, 200);
    let shown = server.admin("GET", "/users/amadmin").header("Accept-API-Version", "resource=4.0").send().await;
    assert_eq!(shown.json.get("_rev"), None);
}

/// The warning for requests without a version, and the agent that it names.
#[apply(async_test!)]
async fn callers_without_a_version_are_warned_when_that_is_wanted() {
    let server = TestServer::new().await;
    set(&server, json!({"warningHeader": true})).await;
    let warning = "100 CREST \"Accept-API-Version should be included in the request.\"";
    for path in ["/users/amadmin", "/users/nosuch", "/serverinfo/*"] {
        let bare = server.rest_unversioned("GET", path).session(&server.admin).send().await;
        assert_eq!(bare.header("Warning"), Some(warning), "{path}");
        assert_eq!(server.admin_get(path).await.header("Warning"), None, "{path}");
    }
}

/// The CSRF check can be disabled. Enabling it takes effect at once.
#[apply(async_test!)]
async fn the_check_of_origin_can_be_switched_off() {
    let server = TestServer::new().await;
    let forged = || server.rest_unversioned("POST", "/users?_action=idFromSession").session(&server.admin).send();
    assert_eq!(forged().await.error(), (403, "Forbidden"));
    set(&server, json!({"csrfFilterEnabled": false})).await;
    assert_eq!(forged().await.status, 200);
    // Without quorum, the server cannot confirm that the check is disabled.
    server.consensus.cut_off.store(true, Ordering::Relaxed);
    assert_eq!(forged().await.status, 503);
    server.consensus.cut_off.store(false, Ordering::Relaxed);
    set(&server, json!({"csrfFilterEnabled": true})).await;
    assert_eq!(forged().await.error(), (403, "Forbidden"));
}

/// API descriptors require a session, and can be disabled.
#[apply(async_test!)]
async fn descriptors_are_about_what_is_registered() {
    let server = TestServer::new().await;
    server.create_realm("alpha").await;
    for path in ["?_api", "?_API=true", "/?_api", "/users?_api", "/users?_crestapi"] {
        assert_eq!(server.rest("GET", path).send().await.error(), (401, "Access Denied"), "{path}");
    }
    let whole = server.admin_get("?_api").await;
    assert_eq!(whole.status, 200, "{}", whole.text);
    quorate_crest::openapi::testing::check(&whole.json);
    assert!(whole.json["paths"].as_object().unwrap().keys().all(|path| !path.contains('?')));
    let paths = |document: &Value| document["paths"].as_object().expect("paths").keys().cloned().collect::<Vec<_>>();
    let endpoints = quorate::server::http::rest_routes().endpoints();
    // Things sign their requests, which a descriptor cannot express.
    for path in endpoints.into_iter().map(|endpoint| endpoint.path).filter(|path| !path.ends_with("/things/*")) {
        let ends = |known: &String| known.strip_suffix("/{id}").unwrap_or(known).ends_with(&path);
        assert!(paths(&whole.json).iter().any(ends), "{path}");
    }
    assert_eq!(whole.json["servers"][0]["url"], "https://am.example.com:8443/am/json");
    let users = server.admin_get("/realms/root/realms/ALPHA/users?_api").await;
    let below = paths(&users.json);
    assert!(below.iter().all(|path| path.starts_with("/realms/root/realms/alpha/users")), "{below:?}");
    assert!(below.iter().any(|path| path.ends_with("/users")), "{below:?}");
    let one = server.admin_get("/users/demo?_api&_queryFilter=true").await;
    let below = paths(&one.json);
    assert_eq!(below.first().map(String::as_str), Some("/realms/root/users/{id}"));
    assert!(below.iter().skip(1).all(|path| path.starts_with("/realms/root/users/{user}/")), "{below:?}");
    // Any method is allowed, but the CSRF check applies to writes.
    assert_eq!(server.admin("DELETE", "/users/amadmin?_api").send().await.status, 200);
    assert_eq!(
        server.rest_unversioned("POST", "/users?_api").session(&server.admin).send().await.error(),
        (403, "Forbidden")
    );
    assert_eq!(server.admin_get("/users/amadmin").await.status, 200);
    assert_eq!(server.admin_get("/nosuch?_api").await.error(), (404, "Resource 'nosuch' not found"));
    assert_eq!(
        server.admin_get("/realms/root/realms/nosuch/users?_api").await.error(),
        (404, "Realm \"/nosuch\" not found")
    );
    let native = server.admin_get("/users?_crestapi").await;
    let described = &native.json["paths"]["/realms/root/users"]["4.1"];
    assert_eq!((&native.json["id"], &described["mvccSupported"]), (&json!("frapi:openam"), &json!(true)));
    assert_eq!(described["items"]["pathParameter"]["name"], "id");
    // A query is not a request for a descriptor, and `_crestapi` needs a GET.
    assert_eq!(server.admin_get("/users?_crestapi&_queryFilter=true").await.json["resultCount"], 1);
    set(&server, json!({"descriptionsState": "DISABLED"})).await;
    assert_eq!(server.admin_get("/users?_api").await.error(), (501, "Not Implemented"));
    assert_eq!(server.admin_get("/users?_crestapi").await.error(), (501, "Not Implemented"));
}

async fn realm_with_alias(server: &TestServer, name: &str, parent: &str, alias: &str) {
    let body = json!({"name": name, "parentPath": parent, "active": true, "aliases": [alias]});
    assert_eq!(server.admin_send("POST", "/global-config/realms?_action=create", body).await.status, 201);
}

async fn realm_at(server: &TestServer, host: &str, path: &str) -> String {
    let reply = server.rest("GET", path).header("Host", host).send().await;
    if reply.status == 200 { reply.json["realm"].as_str().expect("a realm").to_owned() } else { reply.text }
}

/// Requests below the realm of the host, and the precedence of the forms.
#[apply(async_test!)]
async fn a_host_is_a_realm() {
    let server = TestServer::new().await;
    realm_with_alias(&server, "Alpha", "/", "alpha.example.com").await;
    realm_with_alias(&server, "beta", "/Alpha", "beta-alias").await;
    realm_with_alias(&server, "gamma", "/", "gamma.example.com").await;
    for (host, path, realm) in [
        // Absolute path: the host does not matter.
        ("alpha.example.com", "/realms/root/serverinfo/*", "/"),
        ("alpha.example.com", "/realms/root/realms/gamma/serverinfo/*", "/gamma"),
        // Relative path: below the host's realm; else the first level can be an alias.
        ("alpha.example.com", "/realms/beta/serverinfo/*", "/Alpha/beta"),
        ("am.example.com", "/realms/alpha/serverinfo/*", "/Alpha"),
        ("am.example.com", "/realms/alpha/realms/BETA/serverinfo/*", "/Alpha/beta"),
        ("am.example.com", "/realms/gamma.example.com/serverinfo/*", "/gamma"),
        ("gamma.example.com", "/realms/alpha.example.com/realms/beta/serverinfo/*", "/Alpha/beta"),
        // The same without `realms`.
        ("alpha.example.com", "/beta/serverinfo/*", "/Alpha/beta"),
        ("alpha.example.com", "/beta-alias/serverinfo/*", "/Alpha/beta"),
        // Parameter `realm`: absolute, overrides the legacy path and the host.
        ("alpha.example.com", "/serverinfo/*?realm=/gamma", "/gamma"),
        ("alpha.example.com", "/beta/serverinfo/*?realm=/", "/"),
        ("am.example.com", "/serverinfo/*?realm=GAMMA.example.com", "/gamma"),
        ("am.example.com", "/realms/root/realms/gamma/serverinfo/*?realm=/Alpha", "/gamma"),
        // Only the host.
        ("alpha.example.com", "/serverinfo/*", "/Alpha"),
        ("ALPHA.example.com:8443", "/serverinfo/*", "/Alpha"),
        ("beta-alias", "/serverinfo/*", "/Alpha/beta"),
        ("am.example.com:8443", "/serverinfo/*", "/"),
        ("elsewhere.example.com", "/serverinfo/*", "/"),
        ("127.0.0.1:8080", "/serverinfo/*", "/"),
    ] {
        assert_eq!(realm_at(&server, host, path).await, realm, "{host} {path}");
    }
    for (host, path, message) in [
        ("alpha.example.com", "/realms/gamma/serverinfo/*", "Realm \\\"/gamma\\\" not found"),
        ("am.example.com", "/realms/alpha/realms/nosuch/serverinfo/*", "Realm \\\"/alpha/nosuch\\\" not found"),
        ("alpha.example.com", "/gamma/serverinfo/*", "Resource 'gamma/serverinfo/*' not found"),
        (
            "am.example.com",
            "/alpha/gamma.example.com/serverinfo/*",
            "Resource 'alpha/gamma.example.com/serverinfo/*' not found",
        ),
        ("alpha.example.com", "/serverinfo/*?realm=nosuch", "Invalid realm, nosuch"),
    ] {
        let told = realm_at(&server, host, path).await;
        assert!(told.contains(message), "{host} {path}: {told}");
    }
    // Removed and moved aliases take effect at once.
    let alpha = "/global-config/realms/L0FscGhh";
    assert_eq!(server.admin_send("PUT", alpha, json!({"aliases": ["other.example.com"]})).await.status, 200);
    assert_eq!(realm_at(&server, "alpha.example.com", "/serverinfo/*").await, "/");
    assert_eq!(realm_at(&server, "other.example.com", "/serverinfo/*").await, "/Alpha");
    assert_eq!(server.admin("DELETE", "/global-config/realms/L2dhbW1h").send().await.status, 200);
    assert_eq!(realm_at(&server, "gamma.example.com", "/serverinfo/*").await, "/");
}

/// The check of hosts is disabled by default. If enabled, a host must be our own, configured, or an alias.
#[apply(async_test!)]
async fn hosts_that_are_not_ours_are_refused_where_that_is_configured() {
    let front = SiteSettings { valid_hosts: vec!["am.internal".into()], ..testing::site_settings() };
    let server = TestServer::with_site(front).await;
    realm_with_alias_at(&server, "am.internal", "alpha", "alpha.example.com").await;
    for (host, realm) in [("am.internal:8080", "/"), ("AM.example.com", "/"), ("alpha.example.com", "/alpha")] {
        assert_eq!(realm_at(&server, host, "/serverinfo/*").await, realm, "{host}");
    }
    for path in ["/serverinfo/*", "/realms/root/serverinfo/*", "/serverinfo/*?realm=/", "/global-config/realms/Lw"] {
        let reply = server.rest("GET", path).header("Host", "evil.example.com").send().await;
        assert_eq!(reply.error(), (400, "FQDN \"evil.example.com\" is not valid."), "{path}");
    }
    assert_eq!(server.rest("GET", "/serverinfo/*").send().await.error(), (400, "FQDN \"\" is not valid."));
}

async fn realm_with_alias_at(server: &TestServer, host: &str, name: &str, alias: &str) {
    let body = json!({"name": name, "parentPath": "/", "active": true, "aliases": [alias]});
    let reply =
        server.admin("POST", "/global-config/realms?_action=create").header("Host", host).json(&body).send().await;
    assert_eq!(reply.status, 201, "{}", reply.text);
}

/// Transaction ids of callers are only used where they are trusted.
#[apply(async_test!)]
async fn transaction_ids_of_callers_count_where_they_are_trusted() {
    let front = SiteSettings { trust_transaction_ids: true, ..testing::site_settings() };
    let server = TestServer::with_site(front).await;
    let echoed = |id: &'static str| {
        let request = server.rest("GET", "/serverinfo/*").header("X-ForgeRock-TransactionId", id);
        async move { request.send().await.header("X-ForgeRock-TransactionId").unwrap_or_default().to_owned() }
    };
    assert_eq!(echoed("a81c7f2e-1/0").await, "a81c7f2e-1/0");
    for forged in ["", "a b", "{\"a\":\"b\"}"] {
        let id = echoed(forged).await;
        assert_eq!((id.len(), id == forged), (36, false), "{forged}");
    }
}

/// Plain endpoints also use the configured default version.
#[apply(async_test!)]
async fn plain_endpoints_have_the_configured_version() {
    let server = TestServer::new().await;
    let authenticate = async |header: Option<&str>| {
        let mut request = server.rest_unversioned("POST", "/authenticate").header("X-Requested-With", "test");
        if let Some(header) = header {
            request = request.header("Accept-API-Version", header);
        }
        let reply = request.send().await;
        (reply.status, reply.header("Content-API-Version").unwrap_or_default().to_owned())
    };
    let attributes = async || {
        server.rest_unversioned("GET", "/subjectattributes?_queryFilter=true").session(&server.admin).send().await
    };
    let newest = (200, "resource=2.1".to_owned());
    assert_eq!((authenticate(None).await, attributes().await.status), (newest.clone(), 200));
    set(&server, json!({"defaultVersion": "Oldest"})).await;
    assert_eq!((authenticate(None).await, attributes().await.status), ((200, "resource=1.2".to_owned()), 200));
    assert_eq!(authenticate(Some("resource=2.0")).await, (200, "resource=2.0".to_owned()));
    let refused = server.admin("PUT", PATH).header("Accept-API-Version", "protocol=2.1,resource=1.0");
    assert_eq!(refused.json(json!({"defaultVersion": "None"})).send().await.status, 200);
    let none = (400, "No requested version specified and behavior set to NONE.");
    assert_eq!((authenticate(None).await.0, attributes().await.error()), (400, none));
    assert_eq!(authenticate(Some("resource=2.1")).await, newest);
}

/// The service appears in the list of services.
#[apply(async_test!)]
async fn the_service_is_among_the_services() {
    let server = TestServer::new().await;
    let services = "/global-config/services";
    for action in ["getAllTypes", "nextdescendents"] {
        let listed = server.admin_send("POST", &format!("{services}?_action={action}"), json!({})).await.json;
        let rest = listed["result"].as_array().into_iter().flatten().find(|one| one["_id"] == "rest");
        assert_eq!(rest.expect("rest").get("defaultVersion").is_some(), action == "nextdescendents");
    }
    let listed = server.admin_get(&format!("{services}?_queryFilter=true")).await.json;
    assert!(listed["result"].as_array().into_iter().flatten().any(|one| one["name"] == "REST APIs"));
}
