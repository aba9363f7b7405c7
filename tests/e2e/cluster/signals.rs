//! Revocations are pushed to a slow receiver while nodes die: each arrives, in order for each subject.

use crate::{cluster::party::claims_of, harness::Cluster};
use actix_web::{App, HttpResponse, HttpServer, web};
use aws_lc_rs::digest::{SHA256, digest};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use futures_util::future::join_all;
use reqwest::Method;
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};
use tokio::time::sleep;

const CLIENTS: [&str; 3] = ["a", "b", "c"];
/// Number of tokens that each client revokes before and after a node dies.
const TOKENS: usize = 10;
const PATIENCE: Duration = Duration::from_secs(60);

/// Names of the tokens that the receiver was told of, in the order of arrival.
type Arrived = Arc<Mutex<Vec<String>>>;

/// Starts a receiver that needs 30 ms for each event. Returns its address.
fn receiver(arrived: Arrived) -> String {
    let server = HttpServer::new(move || {
        let arrived = arrived.clone();
        App::new().default_service(web::to(move |token: String| {
            let arrived = arrived.clone();
            async move {
                sleep(Duration::from_millis(30)).await;
                let name = claims_of(&token)["sub_id"]["token"]["id"].as_str().expect("a token").to_owned();
                arrived.lock().expect("unbroken").push(name);
                HttpResponse::Accepted().finish()
            }
        }))
    });
    let server = server.workers(1).disable_signals().bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}/events", server.addrs()[0]);
    actix_web::rt::spawn(server.run());
    url
}

fn name_of(token: &str) -> String {
    URL_SAFE_NO_PAD.encode(digest(&SHA256, format!("\u{1}{token}").as_bytes()))
}

/// Returns the names in `all` that are in `own`, each where it comes first.
fn first_arrivals<'a>(all: &'a [String], own: &[String]) -> Vec<&'a String> {
    let mut seen = BTreeSet::new();
    all.iter().filter(|name| own.contains(name) && seen.insert(*name)).collect()
}

#[actix_web::test]
async fn every_revocation_reaches_a_slow_receiver_in_order_whichever_node_dies() {
    let mut cluster = Cluster::of(3).await;
    let (admin, outside) = (cluster.admin(0).await, cluster.outside());
    let scopes = ["ssf.manage", "am-introspect-all-tokens"];
    let profile = json!({ "coreOAuth2ClientConfig": { "scopes": scopes, "defaultScopes": ["ssf.manage"] } });
    cluster.register(0, &admin, "root", "api", profile).await;
    let mut tokens = Vec::new();
    for client in CLIENTS {
        cluster.register(0, &admin, "root", client, json!({})).await;
        let mut own = Vec::new();
        for _ in 0..4 * TOKENS {
            own.push(cluster.issue(0, client).await.expect("a token"));
        }
        tokens.push(own);
    }
    let (arrived, bearer) = (Arrived::default(), cluster.issue(1, "api").await.expect("a token"));
    let create = async |settings: Value| {
        let request = outside.request(1, Method::POST, "/ssf/stream").bearer_auth(&bearer).json(&settings);
        let stream: Value = request.send().await.expect("an answer").json().await.expect("JSON");
        stream["stream_id"].as_str().unwrap_or_else(|| panic!("{stream}")).to_owned()
    };
    create(json!({ "delivery": { "method": "urn:ietf:rfc:8935", "endpoint_url": receiver(arrived.clone()) } })).await;
    let plain = create(json!({})).await;

    // Each client revokes one token after the other, at any node, until that is acknowledged.
    let revoke = async |quarter: usize| {
        let of_client = CLIENTS.iter().zip(&tokens).map(async |(client, tokens)| {
            for (n, token) in tokens.iter().enumerate().skip(quarter * TOKENS).take(TOKENS) {
                let (start, mut node) = (Instant::now(), n);
                while let Err(error) = outside.revoke(node % 3, client, token).await {
                    assert!(start.elapsed() < PATIENCE, "{error}");
                    node += 1;
                }
            }
        });
        join_all(of_client).await;
    };
    for (half, from_leader) in [1, 0].into_iter().enumerate() {
        let victim = (cluster.leader().await + from_leader) % 3;
        revoke(2 * half).await;
        cluster.nodes[victim].kill();
        revoke(2 * half + 1).await;
        cluster.nodes[victim].start();
        cluster.all_ready().await;
    }

    let names: Vec<Vec<String>> = tokens.iter().map(|own| own.iter().map(|token| name_of(token)).collect()).collect();
    let (start, pushed) = (Instant::now(), || arrived.lock().expect("unbroken").clone());
    while pushed().iter().collect::<BTreeSet<_>>().len() < names.concat().len() {
        assert!(start.elapsed() < PATIENCE, "only {} events have arrived", pushed().len());
        sleep(Duration::from_millis(20)).await;
    }
    let mut lists = vec![pushed()];
    for n in 0..3 {
        let request = outside.request(n, Method::GET, &format!("/ssf/events?stream_id={plain}")).bearer_auth(&bearer);
        let page: Value = request.send().await.expect("an answer").json().await.expect("JSON");
        let events = page["events"].as_array().unwrap_or_else(|| panic!("{page}")).iter();
        lists.push(events.map(|event| event["sub_id"]["token"]["id"].as_str().expect("a name").to_owned()).collect());
        assert_eq!((lists[n + 1].len(), &lists[n + 1]), (names.concat().len(), &lists[1]), "each once, on all nodes");
    }
    for (list, own) in lists.iter().flat_map(|list| names.iter().map(move |own| (list, own))) {
        assert_eq!(first_arrivals(list, own), own.iter().collect::<Vec<_>>());
    }

    let path = format!("/json/realms/root/realm-config/agents/streams/{plain}");
    let deleted = cluster.administer(2, &admin, Method::DELETE, &path, json!({})).await;
    assert_eq!((&deleted["receiver"], &deleted["behind"]), (&json!("api"), &json!(names.concat().len())));
    let request = outside.request(0, Method::GET, &format!("/ssf/status?stream_id={plain}")).bearer_auth(&bearer);
    assert_eq!(request.send().await.expect("an answer").status(), 404);
}
