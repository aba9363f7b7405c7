//! Client ID metadata documents.

use super::{
    assertions::{self, jwk, signed},
    backchannel::trial_front,
    self_registered::{ASSERTION, LOOPBACK, REALM, Realm, WARNING, authorization_parameters},
    *,
};
use quorate_app::app::client_documents::{MAX_BYTES, MIN_CACHE_SECS, PER_ADDRESS};
use quorate_crypto::keys::Algorithm;
use std::{
    cell::{Cell, RefCell},
    rc::Rc,
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpListener,
};

/// HTTPS server that publishes documents.
struct Host {
    origin: String,
    responses: RefCell<BTreeMap<String, String>>,
    fetches: Cell<u32>,
}

impl Host {
    async fn start() -> Rc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let origin = format!("https://{}", listener.local_addr().expect("an address"));
        let host = Rc::new(Self { origin, responses: RefCell::default(), fetches: Cell::new(0) });
        let serving = host.clone();
        actix_web::rt::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                serving.fetches.set(serving.fetches.get() + 1);
                let mut stream = testing::document_host().0.accept(stream).await.expect("a handshake");
                let mut head = Vec::new();
                while !head.ends_with(b"\r\n\r\n") {
                    assert_ne!(stream.read_buf(&mut head).await.expect("reads"), 0);
                }
                let path = String::from_utf8_lossy(&head).split(' ').nth(1).expect("a path").to_owned();
                let response = serving.responses.borrow().get(&path).cloned();
                let response = response.unwrap_or_else(|| http_response("404 Not Found", ""));
                // The client closes the connection if the body is too large.
                let _ = stream.write_all(response.as_bytes()).await;
                let _ = stream.shutdown().await;
            }
        });
        host
    }

    /// Serves a response at `path`, and returns its URL. `head` is the status, and may continue with headers.
    fn serve(&self, path: &str, head: &str, body: &str) -> String {
        self.responses.borrow_mut().insert(path.to_owned(), http_response(head, body));
        format!("{}{path}", self.origin)
    }

    /// Publishes a valid document with these changes, which may be cached for a minute. Returns the client's id.
    fn publish(&self, path: &str, over: Value) -> String {
        let document = json!({ "client_id": format!("{}{path}", self.origin), "client_name": "Agent",
            "redirect_uris": ["http://localhost/callback"], "token_endpoint_auth_method": "none",
            "grant_types": ["authorization_code", "refresh_token", "client_credentials"], "scope": "read elsewhere" });
        self.serve(path, "200 OK\r\nCache-Control: max-age=60", &merged(document, &over).to_string())
    }
}

fn http_response(head: &str, body: &str) -> String {
    format!("HTTP/1.1 {head}\r\nConnection: close\r\nContent-Length: {}\r\n\r\n{body}", body.len())
}

fn allowing(is_allowed: bool) -> Value {
    json!({ "clientDynamicRegistrationConfig": { "allowClientIdMetadataDocuments": is_allowed } })
}

async fn setup() -> (Realm, Rc<Host>) {
    (Realm::new(trial_front(), allowing(true)).await, Host::start().await)
}

fn client_path(id: &str) -> String {
    let id: String = form_urlencoded::byte_serialize(id.as_bytes()).collect();
    format!("{REALM}/realm-config/agents/OAuth2Client/{id}")
}

async fn is_advertised(realm: &Realm) -> Value {
    let metadata = realm.server.get(&format!("{ALPHA}/.well-known/oauth-authorization-server")).send().await;
    metadata.json()["client_id_metadata_document_supported"].clone()
}

#[apply(async_test!)]
async fn a_client_signs_in_with_the_url_of_its_metadata() {
    let (realm, host) = setup().await;
    assert_eq!(is_advertised(&realm).await, true);
    let id = host.publish("/agent/client.json", json!({}));
    let (first, page) = futures_util::future::join(realm.authorize(&id, &[]), realm.authorize(&id, &[])).await;
    assert_eq!((first.status, page.status, host.fetches.get()), (200, 200, 1), "{}", page.text);
    let publisher = page.text.split("published by").nth(1).and_then(|rest| rest.split('<').next());
    assert!(publisher.is_some_and(|text| text.contains("127.0.0.1")) && page.text.contains(WARNING), "{}", page.text);
    let tokens = realm.redeem(&id, &realm.allow(&page).await, &[]).await;

    // Tokens do not depend on the document.
    host.responses.borrow_mut().clear();
    realm.server.advance_clock(61).await;
    let token = realm.refresh(&id, &tokens, &[]).await.field("access_token");
    assert_eq!(realm.server.introspect("notes", &token).await["client_id"], id);
    assert_eq!(host.fetches.get(), 1);
    assert_eq!(realm.authorize(&id, &[]).await.status, 400, "an authorization does");
    let registration = register::register(&realm.server, "", json!({ "redirect_uris": [CALLBACK] })).await;
    assert_eq!(registration.status, 401, "registration stays closed");
}

#[apply(async_test!)]
async fn anonymous_requests_write_nothing_and_are_rate_limited() {
    let (realm, host) = setup().await;
    let position = realm.server.app.views().applied();
    let request = async |n: u32, address: &str| {
        realm.authorization(&host.publish(&format!("/{n}"), json!({})), &[]).peer_ip(address).send().await
    };
    for n in 0..PER_ADDRESS {
        assert!(request(n, "192.0.2.1").await.header_text("location").contains("/UI/Login"));
    }
    let limited = request(PER_ADDRESS, "192.0.2.1").await;
    assert_eq!((limited.status, host.fetches.get()), (429, PER_ADDRESS));
    assert!(limited.header("retry-after").is_some());
    assert!(request(PER_ADDRESS, "192.0.2.2").await.header_text("location").contains("/UI/Login"));

    let id = host.publish("/0", json!({}));
    let pushed = realm.server.post_endpoint("par", &authorization_parameters(&id, &[])).await.field("request_uri");
    assert_eq!(realm.server.app.views().applied(), position);
    let page =
        realm.server.get(&format!("{ALPHA}/authorize?{}", form(&[("client_id", &id), ("request_uri", &pushed)])));
    let code = realm.allow(&page.session_cookie(&realm.session).send().await).await;
    assert_eq!(realm.redeem(&id, &code, &[]).await.field("scope"), "read");
}

#[apply(async_test!)]
async fn a_user_adds_a_limited_number_of_clients_apart_from_registrations() {
    let (realm, host) = setup().await;
    let open = json!({ "clientDynamicRegistrationConfig": { "allowDynamicRegistration": true } });
    realm.configure(merged(allowing(true), &open)).await;
    for n in 0..=register::PER_HOUR {
        let status = realm.authorize(&host.publish(&format!("/{n}"), json!({})), &[]).await.status;
        assert_eq!(status, if n < register::PER_HOUR { 200 } else { 429 });
    }
    assert_eq!(register::register(&realm.server, "", json!({ "redirect_uris": [CALLBACK] })).await.status, 201);
}

#[apply(async_test!)]
async fn a_document_is_fetched_again_after_its_cache_time() {
    let (realm, host) = setup().await;
    let id = host.publish("/client", json!({}));
    let token = realm.sign_in(&id, &[]).await.field("access_token");
    let revision =
        || realm.server.app.document(&"/alpha".into(), Kind::OAuth2Client, &id).expect("stored").document.revision;
    let first = revision();
    realm.server.advance_clock(61).await;
    assert_eq!((realm.authorize(&id, &[]).await.status, host.fetches.get(), revision()), (200, 2, first));

    host.publish("/client", json!({ "redirect_uris": [CALLBACK] }));
    realm.server.advance_clock(MIN_CACHE_SECS + 1).await;
    assert_eq!((realm.authorize(&id, &[]).await.status, host.fetches.get()), (200, 2));
    realm.server.advance_clock(60).await;
    assert!(realm.authorize(&id, &[]).await.text.contains("redirect_uri_mismatch"));
    assert_eq!((realm.authorize(&id, &[("redirect_uri", CALLBACK)]).await.status, host.fetches.get()), (200, 3));
    assert!(realm.server.is_active("notes", &token).await);
}

#[apply(async_test!)]
async fn invalid_documents_are_rejected_and_not_cached() {
    let (realm, host) = setup().await;
    let rejects = async |id: &str, cause: &str| {
        let page = realm.authorize(id, &[]).await;
        assert!(page.status == 400 && page.text.contains(cause), "{id}, {cause}: {}", page.text);
        assert!(realm.client(id).is_none());
    };
    for (over, cause) in [
        (json!({ "client_id": "https://bank.example/client" }), "must be exactly its URL"),
        (json!({ "client_id": null }), "must be exactly its URL"),
        (json!({ "client_secret": "s" }), "must not contain client_secret"),
        (json!({ "token_endpoint_auth_method": "client_secret_basic" }), "shared secret"),
        (json!({ "token_endpoint_auth_method": "client_secret_jwt" }), "shared secret"),
        (json!({ "id_token_signed_response_alg": "HS256" }), "shared secret"),
        (json!({ "token_endpoint_auth_method": "private_key_jwt" }), "need jwks or jwks_uri"),
        (
            json!({ "token_endpoint_auth_method": null, "token_endpoint_auth_methods_supported": ["private_key_jwt"] }),
            "need jwks or jwks_uri",
        ),
        (json!({ "jwks_uri": "https://keys.example/jwks" }), "on the same host"),
        (json!({ "redirect_uris": ["javascript:alert(1)"] }), "redirect_uri values are invalid"),
        (json!({ "grant_types": ["password"] }), "the grant type password"),
        (json!({ "scopes": ["am-introspect-all-tokens"], "default_scopes": ["ssf.manage"] }), "Invalid default_scopes"),
        (json!({ "backchannel_logout_uri": "https://app.example/out" }), "backchannel_logout_uri"),
        (json!({ "padding": "x".repeat(MAX_BYTES) }), "cannot be fetched"),
    ] {
        rejects(&host.publish("/client", over), cause).await;
    }
    rejects(&host.serve("/client", "200 OK", "[]"), "must be a JSON object").await;
    let target = host.publish("/target", json!({ "client_id": format!("{}/client", host.origin) }));
    rejects(&host.serve("/client", &format!("302 Found\r\nLocation: {target}"), ""), "cannot be fetched").await;
    assert_eq!(realm.authorize(&host.publish("/client", json!({})), &[]).await.status, 200);

    let fetches = host.fetches.get();
    for path in ["", "/", "/a/../client", "/client#x"] {
        rejects(&format!("{}{path}", host.origin), "The client_id must").await;
    }
    rejects(&target.replace("https:", "http:"), "invalid_client").await;
    let resource = host.publish("/mcp", json!({}));
    let api = json!({ "resources": [resource], "scopes": { "use": "" } });
    assert_eq!(realm.server.admin_send("PUT", &format!("{REALM}/apis/other"), api).await.status, 201);
    rejects(&resource, "identifies an API").await;
    assert_eq!(host.fetches.get(), fetches);
}

#[apply(async_test!)]
async fn nothing_is_fetched_by_default_or_from_loopback() {
    let host = Host::start().await;
    let id = host.publish("/client", json!({}));
    let by_default = Realm::new(trial_front(), json!({})).await;
    assert_eq!(is_advertised(&by_default).await, false);
    assert_eq!(by_default.authorize(&id, &[]).await.status, 400);
    let without_switch = Realm::new(testing::site_settings(), allowing(true)).await;
    assert!(without_switch.authorize(&id, &[]).await.text.contains("cannot be fetched"));
    assert_eq!(host.fetches.get(), 0);
}

#[apply(async_test!)]
async fn a_client_authenticates_with_its_published_keys() {
    let (realm, host) = setup().await;
    let mut key = jwk(&realm.server, Algorithm::ES256);
    key["d"] = Value::Null; // as some libraries write a public key
    let keys = json!({ "keys": [key] });
    let id = host.publish("/client", json!({ "token_endpoint_auth_method": "private_key_jwt", "jwks": keys }));
    let code = realm.allow(&realm.authorize(&id, &[]).await).await;
    assert_eq!(realm.redeem(&id, &code, &[]).await.oauth2_error().1, "invalid_client");
    let assertion = signed(&realm.server, Algorithm::ES256, &assertions::claims(&id, "1"));
    assert_eq!(realm.redeem(&id, &code, &[ASSERTION, ("client_assertion", &assertion)]).await.field("scope"), "read");
}

#[apply(async_test!)]
async fn an_administrator_stops_one_client_or_all() {
    let (realm, host) = setup().await;
    let (server, id) = (&realm.server, host.publish("/a/client", json!({})));
    server
        .client("/alpha", "all", json!({ "coreOAuth2ClientConfig": { "scopes": ["am-introspect-all-tokens"] } }))
        .await;
    let issued = [realm.sign_in(&id, &[]).await, realm.sign_in(&id, &[("scope", "openid"), ("resource", "")]).await];
    let is_stopped = async || {
        for tokens in &issued {
            assert!(!server.is_active("all", &tokens.field("access_token")).await);
            assert_eq!(realm.refresh(&id, tokens, &[]).await.oauth2_error().1, "invalid_client");
        }
        realm.authorize(&id, &[]).await.status == 400
    };
    realm.configure(allowing(false)).await;
    assert!(is_stopped().await);
    realm.configure(allowing(true)).await;
    assert!(server.is_active("all", &issued[1].field("access_token")).await);

    let stored = server.admin_get(&client_path(&id)).await.json();
    assert_eq!(stored["advancedOAuth2ClientConfig"]["dynamicRegistration"]["value"], "metadataDocument");
    let inactive = json!({ "coreOAuth2ClientConfig": { "status": "Inactive", "redirectionUris": [LOOPBACK] } });
    assert_eq!(server.admin_send("PUT", &client_path(&id), inactive.clone()).await.status, 200);
    host.publish("/a/client", json!({ "client_name": "Changed" }));
    server.advance_clock(61).await;
    assert!(is_stopped().await);

    let unused = host.publish("/unused", json!({}));
    assert_eq!(server.admin_send("PUT", &client_path(&unused), inactive).await.status, 201);
    assert_eq!((realm.authorize(&unused, &[]).await.status, host.fetches.get()), (400, 1));
}

#[apply(async_test!)]
async fn lists_of_hosts_apply_to_every_document_and_its_tokens() {
    let (realm, host) = setup().await;
    let (id, with_query) = (host.publish("/client", json!({})), host.publish("/client?x=1", json!({})));
    let name = reqwest::Url::parse(&id).expect("a URL").host_str().expect("a host").to_owned();
    let tokens = realm.sign_in(&id, &[]).await;
    for (list, entry, is_allowed) in
        [("denied", &*name, false), ("allowed", "*.example.org", false), ("allowed", &name, true)]
    {
        let lists = json!({"clientDynamicRegistrationConfig": {(format!("{list}MetadataDocumentHosts")): [entry]}});
        realm.configure(merged(allowing(true), &lists)).await;
        assert_eq!(realm.server.is_active("notes", &tokens.field("access_token")).await, is_allowed, "{lists}");
        assert_eq!(realm.authorize(&with_query, &[]).await.status == 200, is_allowed, "{lists}");
    }
}
