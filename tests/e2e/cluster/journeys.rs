//! Journeys whose steps run on different nodes (ADR 14).

use crate::harness::Cluster;
use base64::{Engine, engine::general_purpose::STANDARD};
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use std::path::Path;
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    net::TcpListener,
    sync::mpsc,
};

async fn authenticate(cluster: &Cluster, node: usize, query: &str, body: &Value) -> (StatusCode, Value) {
    let answer = cluster
        .request(node, Method::POST, &format!("/json/realms/root/authenticate{query}"))
        .header("Accept-API-Version", "resource=2.1")
        .json(body)
        .send()
        .await
        .expect("an answer");
    (answer.status(), answer.json().await.expect("JSON"))
}

/// Returns the complete step, with `value` in its only input.
fn answered(step: &Value, value: &str) -> Value {
    let mut body = step.clone();
    body["callbacks"][0]["input"][0]["value"] = json!(value);
    body
}

const EXAMPLE: &str = "?authIndexType=service&authIndexValue=Example";

/// Goal: a journey starts on one node, continues on the next and ends on the third. Each step is accepted once, even if
/// it is submitted again to any node, or to several nodes at once (G4).
#[actix_web::test]
async fn a_journey_crosses_the_cluster_and_no_step_is_taken_twice() {
    let mut cluster = Cluster::of(3).await;
    let admin = cluster.admin(0).await;
    let body = json!({ "username": "demo", "userpassword": "Passw0rd!", "mail": ["demo@example.com"] });
    cluster.administer(0, &admin, Method::PUT, "/json/realms/root/users/demo", body).await;

    let (status, start) = authenticate(&cluster, 0, EXAMPLE, &json!({})).await;
    assert_eq!((status, &start["callbacks"][0]["type"]), (StatusCode::OK, &json!("NameCallback")), "{start}");
    let name = answered(&start, "demo");
    let (status, step) = authenticate(&cluster, 1, "", &name).await;
    assert_eq!((status, &step["callbacks"][0]["type"]), (StatusCode::OK, &json!("PasswordCallback")), "{step}");
    let password = answered(&step, "Passw0rd!");
    let (status, done) = authenticate(&cluster, 2, "", &password).await;
    assert_eq!(status, StatusCode::OK, "{done}");
    let token = done["tokenId"].as_str().expect("a session");

    for node in 0..3 {
        for spent in [&name, &password] {
            let (status, refused) = authenticate(&cluster, node, "", spent).await;
            assert_eq!(
                (status, &refused["detail"]["errorCode"]),
                (StatusCode::UNAUTHORIZED, &json!("110")),
                "{refused}"
            );
        }
        let path = "/json/realms/root/users?_action=idFromSession";
        let who = cluster.administer(node, token, Method::POST, path, json!({})).await;
        assert_eq!(who["id"], "demo", "node {node}");
    }

    // Of several simultaneous guesses for one step, on all nodes, only one is checked.
    let (_, start) = authenticate(&cluster, 0, EXAMPLE, &json!({})).await;
    let (_, step) = authenticate(&cluster, 1, "", &answered(&start, "demo")).await;
    let guesses: Vec<Value> = (0..9).map(|n| answered(&step, &format!("guess {n}"))).collect();
    let tries = guesses.iter().enumerate().map(|(n, guess)| authenticate(&cluster, n % 3, "", guess));
    let told = futures_util::future::join_all(tries).await;
    let looked_at = told.iter().filter(|(_, body)| body["detail"]["errorCode"] != "110").count();
    assert_eq!(looked_at, 1, "{told:?}");

    // The next leader remembers used steps, and so does a node that was down.
    let (_, start) = authenticate(&cluster, 0, EXAMPLE, &json!({})).await;
    let name = answered(&start, "demo");
    assert_eq!(authenticate(&cluster, 0, "", &name).await.0, StatusCode::OK);
    let leader = cluster.leader().await;
    cluster.nodes[leader].kill();
    cluster.leader().await;
    cluster.nodes[leader].start();
    cluster.all_ready().await;
    for node in 0..3 {
        let (status, refused) = authenticate(&cluster, node, "", &name).await;
        assert_eq!((status, &refused["detail"]["errorCode"]), (StatusCode::UNAUTHORIZED, &json!("110")), "{refused}");
    }
}

const CONFIRM: &str = "?authIndexType=transaction&authIndexValue=";

/// Goal: a policy requires a confirmation. It is requested on one node and made on another. If all nodes are asked at
/// once to allow the action, exactly one does, and later requests are refused, also after a leader change (G4).
#[actix_web::test]
async fn a_confirmation_is_used_by_one_node() {
    let mut cluster = Cluster::of(3).await;
    let admin = cluster.admin(0).await;
    let administer = async |method: Method, path: &str, body: Value| {
        cluster.administer(0, &admin, method, &format!("/json/realms/root/{path}"), body).await
    };
    let demo = json!({ "username": "demo", "userpassword": "Passw0rd!", "mail": ["demo@example.com"] });
    administer(Method::PUT, "users/demo", demo).await;
    let kind = json!({"uuid": "W", "name": "W", "patterns": ["api://w/*"], "actions": {"PAY": true}});
    administer(Method::POST, "resourcetypes?_action=create", kind).await;
    let set = json!({"name": "w", "applicationType": "iPlanetAMWebAgentService", "resourceTypeUuids": ["W"]});
    administer(Method::POST, "applications?_action=create", set).await;
    let policy = json!({
        "name": "pay", "active": true, "applicationName": "w", "resourceTypeUuid": "W", "resources": ["api://w/pay"],
        "actionValues": {"PAY": true}, "subject": {"type": "AuthenticatedUsers"},
        "condition": {"type": "Transaction", "authenticationStrategy": "AuthenticateToTreeConditionAdvice",
            "strategySpecifier": "Example"},
    });
    administer(Method::POST, "policies?_action=create", policy).await;
    let owner = cluster.login(1, "root", "demo", "Passw0rd!").await.expect("demo logs in");

    let evaluate = async |cluster: &Cluster, node: usize, id: Option<&str>| {
        let mut body = json!({"application": "w", "resources": ["api://w/pay"], "subject": {"ssoToken": owner}});
        body["environment"] = id.map_or(json!({}), |id| json!({"TxId": [id]}));
        let path = "/json/realms/root/policies?_action=evaluate";
        cluster.administer(node, &admin, Method::POST, path, body).await[0].clone()
    };
    let required = |row: &Value| row["advices"]["TransactionConditionAdvice"][0].as_str().map(str::to_owned);
    let confirm = async |cluster: &Cluster, id: &str| {
        let first = cluster.request(1, Method::POST, &format!("/json/realms/root/authenticate{CONFIRM}{id}"));
        let first = first.header("Accept-API-Version", "resource=2.1").header("iPlanetDirectoryPro", &owner);
        let start: Value = first.json(&json!({})).send().await.expect("an answer").json().await.expect("JSON");
        let (_, step) = authenticate(cluster, 2, "", &answered(&start, "demo")).await;
        let (status, done) = authenticate(cluster, 0, "", &answered(&step, "Passw0rd!")).await;
        assert_eq!((status, &done["tokenId"]), (StatusCode::OK, &json!("")), "the session is what it was: {done}");
    };
    for round in 0..5 {
        let id = required(&evaluate(&cluster, 0, None).await).expect("advice");
        confirm(&cluster, &id).await;
        let asks = (0..9).map(|n| evaluate(&cluster, n % 3, Some(&id)));
        let rows = futures_util::future::join_all(asks).await;
        let paid = rows.iter().filter(|row| row["actions"] == json!({"PAY": true})).count();
        assert_eq!(paid, 1, "round {round}: {rows:?}");
        assert_eq!(rows.iter().filter_map(required).count(), 8, "all others are asked anew: {rows:?}");
    }

    // The next leader knows which transactions are confirmed, and which are used.
    let (used, kept) = (required(&evaluate(&cluster, 2, None).await), required(&evaluate(&cluster, 2, None).await));
    let (used, kept) = (used.expect("advice"), kept.expect("advice"));
    confirm(&cluster, &used).await;
    confirm(&cluster, &kept).await;
    assert_eq!(evaluate(&cluster, 0, Some(&used)).await["actions"], json!({"PAY": true}));
    let leader = cluster.leader().await;
    cluster.nodes[leader].kill();
    cluster.leader().await;
    let other = (leader + 1) % 3;
    assert_eq!(evaluate(&cluster, other, Some(&used)).await["actions"], json!({}));
    assert_eq!(evaluate(&cluster, other, Some(&kept)).await["actions"], json!({"PAY": true}));
    cluster.nodes[leader].start();
    cluster.all_ready().await;
    for node in 0..3 {
        assert_eq!(evaluate(&cluster, node, Some(&kept)).await["actions"], json!({}), "node {node}");
    }
}

/// Mail server on loopback. Returns its port, and the texts of the mails that arrive.
async fn post_office() -> (u16, mpsc::UnboundedReceiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let port = listener.local_addr().expect("an address").port();
    let (arrived, mails) = mpsc::unbounded_channel();
    tokio::task::spawn_local(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let mut stream = BufReader::new(stream);
            let (mut line, mut text) = ("CONNECT".to_owned(), None::<String>);
            loop {
                let reply = match (&mut text, line.trim_end()) {
                    (Some(mail), ".") => {
                        let body = mail.split("\r\n\r\n").nth(1).expect("a text").replace("\r\n", "");
                        let body = STANDARD.decode(body).expect("base64");
                        drop(arrived.send(String::from_utf8(body).expect("UTF-8")));
                        text = None;
                        "250 fine"
                    }
                    (Some(mail), _) => {
                        mail.push_str(&line);
                        ""
                    }
                    (None, "CONNECT") => "220 office",
                    (None, "DATA") => {
                        text = Some(String::new());
                        "354 go on"
                    }
                    (None, _) => "250 fine",
                };
                if !reply.is_empty() && stream.get_mut().write_all(format!("{reply}\r\n").as_bytes()).await.is_err() {
                    break;
                }
                line.clear();
                if stream.read_line(&mut line).await.unwrap_or_default() == 0 {
                    break;
                }
            }
        }
    });
    (port, mails)
}

/// Goal: a journey is suspended on one node. Its node dies, and the journey goes on at another, from the link in the mail.
/// If the link is followed at all nodes at once, one goes on, also after a restart (G4).
#[actix_web::test]
async fn a_suspended_journey_survives_its_node() {
    let (port, mut mails) = post_office().await;
    let mut cluster = Cluster::with(3, &[("QUORATE_MAIL_ALLOWED_HOSTS", Path::new("127.0.0.1"))]).await;
    let admin = cluster.admin(0).await;
    let administer = async |path: &str, body: Value| {
        cluster.administer(0, &admin, Method::PUT, &format!("/json/realms/root/{path}"), body).await
    };
    administer("users/demo", json!({"username": "demo", "userpassword": "Passw0rd!", "mail": ["demo@example.com"]}))
        .await;
    let server = json!({"hostname": "127.0.0.1", "port": port, "sslState": "Non SSL", "from": "us@example.com"});
    administer("realm-config/services/email", server).await;
    let (success, failure) = ("70e691a5-1e33-4ac3-a356-e7b6d60d92e0", "e301438c-0bd0-429c-ab0c-66126501069a");
    let mut nodes = json!({});
    for (id, of_type, config, connections) in [
        ("n1", "UsernameCollectorNode", json!({}), json!({"outcome": "n2"})),
        ("n2", "EmailSuspendNode", json!({"objectLookup": true}), json!({"outcome": "n3"})),
        ("n3", "PasswordCollectorNode", json!({}), json!({"outcome": "n4"})),
        ("n4", "DataStoreDecisionNode", json!({}), json!({"true": success, "false": failure})),
    ] {
        administer(&format!("realm-config/authentication/authenticationtrees/nodes/{of_type}/{id}"), config).await;
        nodes[id] = json!({"displayName": id, "nodeType": of_type, "connections": connections});
    }
    let tree = json!({"entryNodeId": "n1", "nodes": nodes});
    administer("realm-config/authentication/authenticationtrees/trees/Reset", tree).await;

    let first = cluster.leader().await;
    let start = "?authIndexType=service&authIndexValue=Reset";
    let (_, step) = authenticate(&cluster, first, start, &json!({})).await;
    let (status, waiting) = authenticate(&cluster, first, "", &answered(&step, "demo")).await;
    assert_eq!((status, waiting.get("authId")), (StatusCode::OK, None), "{waiting}");
    let mail = mails.recv().await.expect("a mail");
    let link = mail.split("suspendedId=").nth(1).and_then(|rest| rest.split('"').next()).expect("a link").to_owned();
    cluster.nodes[first].kill();
    cluster.leader().await;
    let link = format!("?suspendedId={link}");
    let others = [(first + 1) % 3, (first + 2) % 3];
    let nothing = json!({});
    let tries = (0..6).map(|n| authenticate(&cluster, others[n % 2], &link, &nothing));
    let told = futures_util::future::join_all(tries).await;
    let ahead: Vec<&Value> =
        told.iter().filter(|(status, _)| *status == StatusCode::OK).map(|(_, step)| step).collect();
    assert_eq!(ahead.len(), 1, "{told:?}");
    let (status, done) = authenticate(&cluster, others[0], "", &answered(ahead[0], "Passw0rd!")).await;
    assert!(status == StatusCode::OK && done["tokenId"].is_string(), "{done}");
    cluster.nodes[first].start();
    cluster.all_ready().await;
    for node in 0..3 {
        assert_eq!(authenticate(&cluster, node, &link, &nothing).await.0, StatusCode::UNAUTHORIZED, "node {node}");
    }
}
