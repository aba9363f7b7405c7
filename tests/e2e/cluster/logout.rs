//! Back-channel logout on three nodes: a client learns that a session has ended, although an attempt fails.

use crate::{cluster::party::claims_of, harness::Cluster};
use futures_util::future::join_all;
use reqwest::Method;
use serde_json::json;
use std::time::Duration;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    time::timeout,
};

const CALLBACK: &str = "https://app.example.com/cb";

/// Reads a request with a form, and returns the form.
async fn form(stream: &mut TcpStream) -> String {
    let mut text = String::new();
    let mut buffer = [0; 4096];
    loop {
        let read = stream.read(&mut buffer).await.expect("a request");
        text.push_str(&String::from_utf8_lossy(&buffer[..read]));
        let Some((head, body)) = text.split_once("\r\n\r\n") else { continue };
        let length = head.lines().find_map(|line| line.strip_prefix("Content-Length: ")).expect("a length");
        if read == 0 || body.len() >= length.parse::<usize>().expect("a number") {
            return body.to_owned();
        }
    }
}

#[actix_web::test]
async fn a_client_learns_of_each_end_of_a_session_although_the_first_attempt_fails() {
    let cluster = Cluster::of(3).await;
    let admin = cluster.admin(0).await;

    let cases = [
        ("leaving", None),
        ("disabled", Some((Method::PUT, json!({"inetUserStatus": "Inactive"})))),
        ("reset", Some((Method::PUT, json!({"userpassword": "another password"})))),
        ("deleted", Some((Method::DELETE, json!({})))),
    ];
    join_all(cases.map(|(user, change)| expect_logout_token(&cluster, &admin, user, change))).await;
}

/// Ends a session by a change of its user, or else by a logout.
async fn expect_logout_token(cluster: &Cluster, admin: &str, user: &str, change: Option<(Method, serde_json::Value)>) {
    let client_id = &format!("web-{user}");
    let client = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = format!("http://{}/logout", client.local_addr().expect("an address"));
    let settings = json!({
        "coreOAuth2ClientConfig": { "redirectionUris": [CALLBACK], "scopes": ["openid"] },
        "advancedOAuth2ClientConfig": { "grantTypes": ["authorization_code"] },
        "coreOpenIDClientConfig":
            { "backchannel_logout_uri": address, "backchannel_logout_session_required": true },
    });
    cluster.register(0, admin, "root", client_id, settings).await;
    let body = json!({"username": user, "userpassword": "correct horse", "subject": format!("u-{user}")});
    cluster.administer(0, admin, Method::POST, "/json/realms/root/users?_action=create", body).await;
    let session = cluster.login(0, "root", user, "correct horse").await.expect("logs in");

    let fields = [
        ("response_type", "code"),
        ("client_id", client_id),
        ("redirect_uri", CALLBACK),
        ("scope", "openid"),
        ("decision", "allow"),
        ("csrf", &session),
    ];
    let request = cluster.request(1, Method::POST, "/oauth2/authorize");
    let answer = request.header("Cookie", format!("iPlanetDirectoryPro={session}")).form(&fields).send().await;
    let answer = answer.expect("an answer");
    let location = answer.headers()["location"].to_str().expect("text").to_owned();
    let code = location.split("code=").nth(1).and_then(|rest| rest.split('&').next()).expect("a code");
    let fields = [
        ("grant_type", "authorization_code"),
        ("code", code),
        ("redirect_uri", CALLBACK),
        ("client_id", client_id),
        ("client_secret", "client-secret"),
    ];
    let (_, tokens) = cluster.form(2, "/oauth2/access_token", &fields).await.expect("an answer");
    let id_token = claims_of(tokens["id_token"].as_str().expect("an ID token"));

    let logout = cluster.request(2, Method::POST, "/json/realms/root/sessions?_action=logout");
    let logout =
        logout.header("iPlanetDirectoryPro", &session).header("Accept-API-Version", "resource=4.0").json(&json!({}));
    let path = format!("/json/realms/root/users/{user}");
    match change {
        Some((method, body)) => drop(cluster.administer(2, admin, method, &path, body).await),
        None => assert!(logout.send().await.expect("an answer").status().is_success()),
    }

    // Nobody answers the first attempt, as if its node had died.
    let patience = Duration::from_secs(60);
    drop(timeout(patience, client.accept()).await.expect("an attempt").expect("a connection"));
    let (mut stream, _) = timeout(patience, client.accept()).await.expect("another attempt").expect("a connection");
    let form = form(&mut stream).await;
    stream.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n").await.expect("sent");
    let told = claims_of(form.strip_prefix("logout_token=").expect("a logout token"));
    for same in ["iss", "aud", "sub", "sid"] {
        assert_eq!(told[same], id_token[same], "{user}: {same}");
    }
    assert!(told["events"]["http://schemas.openid.net/event/backchannel-logout"].is_object());
    assert!(told["jti"].is_string() && told.get("nonce").is_none());
}
