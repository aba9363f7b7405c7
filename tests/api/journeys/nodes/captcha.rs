use crate::support::{
    TestServer,
    journeys::{output, types},
};
use quorate_app::{
    app::site::{Compat, SiteSettings},
    testing::site_settings,
};
use serde_json::{Value, json};
use std::sync::{Arc, Mutex};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpListener,
};

/// Requests that a service has received.
type Received = Arc<Mutex<Vec<String>>>;

/// Serves these answers on this machine, one after the other. An empty one stands for an error.
async fn verifier(answers: Vec<String>) -> (String, Received) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let url = format!("http://{}/siteverify", listener.local_addr().expect("an address"));
    let received = Received::default();
    let seen = received.clone();
    actix_web::rt::spawn(async move {
        for answer in answers {
            let Ok((mut stream, _)) = listener.accept().await else { return };
            let mut request = String::new();
            // The form may come after the headers.
            while !request.contains("response=") {
                let mut part = [0; 4096];
                match stream.read(&mut part).await {
                    Ok(length @ 1..) => request.push_str(&String::from_utf8_lossy(&part[..length])),
                    _ => break,
                }
            }
            seen.lock().expect("no panic").push(request);
            let status = if answer.is_empty() { "500 Broken" } else { "200 OK" };
            let length = answer.len();
            let answer = format!("HTTP/1.1 {status}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{answer}");
            let _ = stream.write_all(answer.as_bytes()).await;
        }
    });
    (url, received)
}

async fn setup() -> TestServer {
    let compat = Compat { backchannel_to_loopback: true, ..Compat::default() };
    let server = TestServer::with_site(SiteSettings { compat, ..site_settings() }).await;
    server.store_user("demo", json!({})).await;
    server
}

/// Runs the node with this answer of the other service. Returns its outcome, or the status of an error.
async fn run(server: &TestServer, url: &str, mut config: Value) -> String {
    config["captchaUri"] = url.into();
    server.outcome_tree(&[], "product-CaptchaNode", config, &["true", "false"]).await;
    let step = server.start_journey("Asks").await;
    assert_eq!(types(&step), ["ReCaptchaCallback"]);
    assert_eq!(output(&step, "recaptchaSiteKey"), "site");
    let reply = server.submit(&step, &["a b&secret=x".into()]).await;
    if reply.status == 200 { output(&reply, "prompt").to_owned() } else { reply.status.to_string() }
}

#[apply(async_test!)]
async fn only_a_clear_yes_lets_somebody_pass() {
    let server = setup().await;
    let config = json!({"siteKey": "site", "secretKey": "s3cret", "scoreThreshold": "0.5"});
    let cases = [
        (r#"{"success": true}"#, "true"),
        (r#"{"success": true, "score": 0.5}"#, "true"),
        (r#"{"success": true, "score": 0.4}"#, "false"),
        (r#"{"success": true, "score": "0.9"}"#, "false"),
        (r#"{"success": false, "error-codes": ["timeout-or-duplicate"]}"#, "false"),
        (r#"{"success": "true"}"#, "false"),
        ("{}", "false"),
        ("[true]", "401"),
        ("true", "401"),
        ("", "401"),
    ];
    let (url, received) = verifier(cases.iter().map(|(answer, _)| (*answer).to_owned()).collect()).await;
    for (answer, outcome) in cases {
        assert_eq!(run(&server, &url, config.clone()).await, outcome, "{answer}");
    }
    let first = received.lock().expect("no panic").remove(0);
    assert!(first.starts_with("POST /siteverify "), "{first}");
    assert!(first.ends_with("secret=s3cret&response=a+b%26secret%3Dx"), "{first}");
    // Now it is away.
    assert_eq!(run(&server, &url, config.clone()).await, "401");
    let (url, _) = verifier(vec![format!("{{\"success\": true, \"x\": \"{}\"}}", "x".repeat(20_000))]).await;
    assert_eq!(run(&server, &url, config).await, "401", "too long");
    assert_eq!(run(&server, &url, json!({"siteKey": "site"})).await, "401", "there is no secret");
}

#[apply(async_test!)]
async fn the_other_service_is_asked_over_tls() {
    let server = TestServer::for_journeys().await;
    let (url, received) = verifier(vec![r#"{"success": true}"#.to_owned()]).await;
    assert_eq!(run(&server, &url, json!({"siteKey": "site", "secretKey": "s3cret"})).await, "401");
    assert!(received.lock().expect("no panic").is_empty());
}
