//! Tests of client addresses and pauses over HTTP, with headers from proxies and attackers.

use crate::support::rest::{Rig, observed};
use actix_web::{
    App,
    body::MessageBody,
    dev::Service as _,
    middleware::from_fn,
    test::{TestRequest, init_service},
    web,
};
use quorate_app::{app::login_limits::Guard, state::principal::ADMINISTRATOR_ID, testing};
use quorate_authn::attempts::{Attempt, failed};
use quorate_oauth2 as oauth2;
use quorate_raft::{DocumentKey, Kind, RealmPath};
use quorate_rest::{self as rest, Csrf, Scope, authenticate, authorization, registration};
use serde_json::{Value, json};
use std::net::SocketAddr;

const PROXY: &str = "10.0.0.1";

struct Server(Rig);

impl Server {
    async fn trusting(proxies: &[&str]) -> Self {
        let trusted_proxies = proxies.iter().map(|network| network.parse().expect("a network")).collect();
        let (app, alone) = testing::app_of(
            testing::audit(),
            &Default::default(),
            Guard { trusted_proxies, ..Guard::default() },
            testing::front(),
            quorate_rest::built_in,
        )
        .await;
        let mut rig = Rig { app, alone, admin: String::new() };
        rig.admin = rig.session(&RealmPath::root(), Kind::User, ADMINISTRATOR_ID).await;
        Self(rig)
    }

    async fn send(&self, from: &str, headers: &[(&str, String)], request: TestRequest) -> (u16, Value) {
        let peer = SocketAddr::new(from.parse().expect("an address"), 50_000);
        let add = |request: TestRequest, (name, value): &(&str, String)| request.append_header((*name, value.as_str()));
        let request = headers.iter().fold(request.peer_addr(peer), add);
        let json = web::scope("/am/json").configure(|config| {
            let routes = rest::routes().plain(Scope::Realm, "authenticate", Csrf::Checked, authenticate::handle);
            rest::mount(authorization::routes(routes), config);
        });
        let service = App::new()
            .app_data(web::Data::new(self.0.app.clone()))
            .wrap(from_fn(observed))
            .service(web::scope("/am/oauth2").configure(oauth2::routes::configure(registration::handle)))
            .service(json);
        let response = init_service(service).await.call(request.to_request()).await.expect("an answer");
        let status = response.status().as_u16();
        let body = response.into_body().try_into_bytes().ok().expect("a body in one piece");
        (status, serde_json::from_slice(&body).unwrap_or_default())
    }

    async fn login(&self, from: &str, headers: &[(&str, String)], name: &str, password: &str) -> (u16, Value) {
        let request = TestRequest::post()
            .uri("/am/json/realms/root/authenticate")
            .insert_header(("Accept-API-Version", "resource=2.1"))
            .insert_header(("X-OpenAM-Username", name))
            .insert_header(("X-OpenAM-Password", password));
        self.send(from, headers, request).await
    }

    async fn token(&self, from: &str, id: &str, secret: &str) -> u16 {
        let form = [("grant_type", "client_credentials"), ("client_id", id), ("client_secret", secret)];
        let request = TestRequest::post().uri("/am/oauth2/access_token").set_form(form);
        self.send(from, &[], request).await.0
    }

    async fn client(&self, id: &str) {
        let body = json!({
            "coreOAuth2ClientConfig": {"userpassword": "client-secret", "scopes": ["api"], "defaultScopes": ["api"]},
            "advancedOAuth2ClientConfig":
                {"grantTypes": ["client_credentials"], "tokenEndpointAuthMethod": "client_secret_post"},
        });
        let path = format!("/realms/root/realm-config/agents/OAuth2Client/{id}");
        assert_eq!(self.0.send("PUT", &path, body).await.status, 201);
    }
}

/// A client has five guesses, whatever notation its proxy uses for the address, and whatever headers the client adds.
#[actix_web::test]
async fn one_client_is_limited_in_every_notation() {
    let server = Server::trusting(&["10.0.0.0/8"]).await;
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
            answers.push(server.login(from, &headers(n), "amAdmin", "wrong").await.0);
        }
        assert_eq!(answers, [401, 401, 401, 401, 401, 429], "{what}");
    }
}

/// A hundred wrong secrets for clients that do not exist, behind an unconfigured load balancer.
#[actix_web::test]
async fn wrong_secrets_of_invented_clients_keep_nobody_out() {
    let server = Server::trusting(&[]).await;
    server.client("web").await;
    for n in 0..100 {
        let invented = DocumentKey::new(&RealmPath::root(), Kind::OAuth2Client, &format!("invented{n}"));
        failed(&server.0.app, &Attempt::new(invented, PROXY.parse().ok())).await.expect("counted");
    }
    assert_eq!(server.token(PROXY, "invented", "wrong").await, 429);
    assert_eq!(server.token(PROXY, "web", "wrong").await, 429, "no sign that this one exists");
    assert_eq!(server.token(PROXY, "web", "client-secret").await, 200);
    assert_eq!(server.login(PROXY, &[], "amAdmin", testing::PASSWORD).await.0, 200);
}

/// Sessions and policies see the client's address, not the proxy's.
#[actix_web::test]
async fn policies_and_sessions_see_the_clients_address() {
    let server = Server::trusting(&[PROXY]).await;
    let near = json!({"type": "IPv4", "startIp": "203.0.113.0", "endIp": "203.0.113.255"});
    let body = json!({"name": "near", "active": true, "applicationName": "iPlanetAMWebAgentService",
        "resourceTypeUuid": "76656a38-5f8e-401b-83aa-4ccb74ce88d2", "resources": ["https://a.example:443/*"],
        "actionValues": {"GET": true}, "subject": {"type": "AuthenticatedUsers"}, "condition": near});
    assert_eq!(server.0.send("POST", "/realms/root/policies?_action=create", body).await.status, 201);
    let client = |address: &str| [("X-Forwarded-For", format!("{address}:4711"))];
    for (address, granted) in [("203.0.113.8", json!({"GET": true})), ("198.51.100.8", json!({}))] {
        let (status, session) = server.login(PROXY, &client(address), "amAdmin", testing::PASSWORD).await;
        assert_eq!(status, 200, "{session}");
        let token = session["tokenId"].as_str().expect("a token");
        let caller = quorate_app::identity::caller::session(&server.0.app, token).expect("a session");
        assert_eq!(caller.session.data.properties.get("Host").map(|host| &**host), Some(address));
        let question = json!({"resources": ["https://a.example:443/x"], "application": "iPlanetAMWebAgentService"});
        let request = TestRequest::post()
            .uri("/am/json/realms/root/policies?_action=evaluate")
            .insert_header(("iPlanetDirectoryPro", server.0.admin.as_str()))
            .insert_header(("Accept-API-Version", "resource=2.1"))
            .set_json(question);
        let (status, rows) = server.send(PROXY, &client(address), request).await;
        assert_eq!((status, &rows[0]["actions"]), (200, &granted), "{address}: {rows}");
    }
}
