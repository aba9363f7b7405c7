//! Tests of client addresses and pauses over HTTP, with headers from proxies and attackers.

use crate::support::{Options, Request, TestServer};
use quorate_app::{
    app::login_limits::LoginLimits,
    testing::{self, lookup_session},
};
use quorate_authn::attempts::{Attempt, failed};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::{Value, json};

const PROXY: &str = "10.0.0.1";

async fn trusting(proxies: &[&str]) -> TestServer {
    let trusted_proxies = proxies.iter().map(|network| network.parse().expect("a network")).collect();
    TestServer::with(Options {
        login_limits: LoginLimits { trusted_proxies, ..LoginLimits::default() },
        ..Options::default()
    })
    .await
}

async fn send_from(from: &str, headers: &[(&str, String)], request: Request) -> (u16, Value) {
    let request = headers.iter().fold(request, |request, (name, value)| request.append_header(name, value));
    request.peer_ip(from).send().await.status_and_json()
}

async fn login(
    server: &TestServer,
    from: &str,
    headers: &[(&str, String)],
    name: &str,
    password: &str,
) -> (u16, Value) {
    let request = server.rest("POST", "/realms/root/authenticate").header("Accept-API-Version", "resource=2.1");
    send_from(from, headers, request.header("X-OpenAM-Username", name).header("X-OpenAM-Password", password)).await
}

async fn token(server: &TestServer, from: &str, id: &str, secret: &str) -> u16 {
    let form = [("grant_type", "client_credentials"), ("client_id", id), ("client_secret", secret)];
    server.post("/am/oauth2/access_token").form(form).peer_ip(from).send().await.status
}

async fn client(server: &TestServer, id: &str) {
    let body = json!({
        "coreOAuth2ClientConfig": {"userpassword": "client-secret", "scopes": ["api"], "defaultScopes": ["api"]},
        "advancedOAuth2ClientConfig":
            {"grantTypes": ["client_credentials"], "tokenEndpointAuthMethod": "client_secret_post"},
    });
    let path = format!("/realms/root/realm-config/agents/OAuth2Client/{id}");
    assert_eq!(server.admin_send("PUT", &path, body).await.status, 201);
}

/// A client has five guesses, whatever notation its proxy uses for the address, and whatever headers the client adds.
#[apply(async_test!)]
async fn one_client_is_limited_in_every_notation() {
    let server = trusting(&["10.0.0.0/8"]).await;
    type Headers = fn(u16) -> Vec<(&'static str, String)>;
    let rows: [(&str, &str, Headers); 9] = [
        ("a port", PROXY, |n| vec![("X-Forwarded-For", format!("203.0.113.8:{}", 5000 + n))]),
        ("IPv6 and a port", PROXY, |n| vec![("X-Forwarded-For", format!("[2001:db8::8]:{}", 5000 + n))]),
        ("RFC 7239", PROXY, |n| vec![("Forwarded", format!("for=\"203.0.113.9:{}\"", 5000 + n))]),
        ("nothing", "10.0.0.2", |_| vec![]),
        ("no address", "10.0.0.3", |_| vec![("X-Forwarded-For", "unknown".into())]),
        ("a client in a trusted network", PROXY, |_| vec![("X-Forwarded-For", "10.1.2.3".into())]),
        ("made up before it", PROXY, |n| vec![("X-Forwarded-For", format!("198.51.100.{n}, 203.0.113.10"))]),
        ("made up in the other header", "10.0.0.4", |n| {
            vec![("X-Forwarded-For", format!("198.51.100.{n}")), ("Forwarded", "for=203.0.113.11".into())]
        }),
        ("made up without a proxy", "192.0.2.1", |n| vec![("X-Forwarded-For", format!("198.51.100.{n}"))]),
    ];
    for (what, from, headers) in rows {
        let mut answers = Vec::new();
        for n in 0..6 {
            answers.push(login(&server, from, &headers(n), "amAdmin", "wrong").await.0);
        }
        assert_eq!(answers, [401, 401, 401, 401, 401, 429], "{what}");
    }
}

/// A hundred wrong secrets for clients that do not exist, behind an unconfigured load balancer.
#[apply(async_test!)]
async fn wrong_secrets_of_invented_clients_keep_nobody_out() {
    let server = trusting(&[]).await;
    client(&server, "web").await;
    for n in 0..100 {
        let invented = DocumentKey::new(&RealmPath::root(), Kind::OAuth2Client, &format!("invented{n}"));
        failed(&server.app, &Attempt::new(invented, PROXY.parse().ok())).await.expect("counted");
    }
    assert_eq!(token(&server, PROXY, "invented", "wrong").await, 429);
    assert_eq!(token(&server, PROXY, "web", "wrong").await, 429, "no sign that this one exists");
    assert_eq!(token(&server, PROXY, "web", "client-secret").await, 200);
    assert_eq!(login(&server, PROXY, &[], "amAdmin", testing::PASSWORD).await.0, 200);
}

/// Sessions and policies see the client's address, not the proxy's.
#[apply(async_test!)]
async fn policies_and_sessions_see_the_clients_address() {
    let server = trusting(&[PROXY]).await;
    let near = json!({"type": "IPv4", "startIp": "203.0.113.0", "endIp": "203.0.113.255"});
    let body = json!({"name": "near", "active": true, "applicationName": "iPlanetAMWebAgentService",
        "resourceTypeUuid": "76656a38-5f8e-401b-83aa-4ccb74ce88d2", "resources": ["https://a.example:443/*"],
        "actionValues": {"GET": true}, "subject": {"type": "AuthenticatedUsers"}, "condition": near});
    assert_eq!(server.admin_send("POST", "/realms/root/policies?_action=create", body).await.status, 201);
    let client = |address: &str| [("X-Forwarded-For", format!("{address}:4711"))];
    for (address, granted) in [("203.0.113.8", json!({"GET": true})), ("198.51.100.8", json!({}))] {
        let (status, session) = login(&server, PROXY, &client(address), "amAdmin", testing::PASSWORD).await;
        assert_eq!(status, 200, "{session}");
        let token = session["tokenId"].as_str().expect("a token");
        let caller = lookup_session(&server.app, token).expect("a session");
        assert_eq!(caller.session.data.properties.get("Host").map(|host| &**host), Some(address));
        let question = json!({"resources": ["https://a.example:443/x"], "application": "iPlanetAMWebAgentService"});
        let request = server
            .admin("POST", "/realms/root/policies?_action=evaluate")
            .header("Accept-API-Version", "resource=2.1")
            .json(question);
        let (status, rows) = send_from(PROXY, &client(address), request).await;
        assert_eq!((status, &rows[0]["actions"]), (200, &granted), "{address}: {rows}");
    }
}
