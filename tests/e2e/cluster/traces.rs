//! Traces as a collector gets them.

use crate::{
    cluster::stand_in::{self, answer, until, value},
    harness::Cluster,
};
use base64::{Engine, engine::general_purpose::STANDARD};
use reqwest::Method;
use serde_json::{Value, json};
use std::{
    path::Path,
    sync::{Arc, Mutex, mpsc},
};

const TRACE: &str = "0123456789abcdef0123456789abcdef";
const CALLER: &str = "00000000000000c1";

struct Collector {
    endpoint: String,
    spans: Arc<Mutex<Vec<Value>>>,
}

impl Collector {
    /// Opens a collector that is busy at the first request. Its spans have their attributes and those of their node as
    /// members.
    fn open() -> Self {
        let (spans, was_asked) = (Arc::new(Mutex::new(Vec::new())), Mutex::new(false));
        let gathered = spans.clone();
        let address = stand_in::serve(move |asked| {
            if !std::mem::replace(&mut *was_asked.lock().expect("no panic"), true) {
                return answer(503, "");
            }
            if (&*asked.path, &*asked.headers["authorization"]) != ("/v1/traces", "Basic YQ==") {
                return answer(401, "");
            }
            let request: Value = serde_json::from_slice(&asked.body).expect("JSON");
            let node = &request["resourceSpans"][0];
            for span in node["scopeSpans"][0]["spans"].as_array().expect("spans") {
                let mut flat = span.clone();
                for attribute in
                    [span, &node["resource"]].into_iter().flat_map(|of| of["attributes"].as_array()).flatten()
                {
                    let value = attribute["value"].as_object().and_then(|value| value.values().next());
                    flat[attribute["key"].as_str().expect("a key")] = value.expect("a value").clone();
                }
                gathered.lock().expect("no panic").push(flat);
            }
            answer(200, "{}")
        });
        Self { endpoint: format!("http://{address}"), spans }
    }

    async fn cluster(&self, nodes: usize, more: &[(&str, &str)]) -> Cluster {
        let usual =
            [("QUORATE_TRACES_ENDPOINT", &*self.endpoint), ("QUORATE_TRACES_HEADERS", "Authorization=Basic YQ==")];
        let settings: Vec<_> = usual.iter().chain(more).map(|(name, value)| (*name, Path::new(value))).collect();
        Cluster::with(nodes, &settings).await
    }

    fn spans(&self) -> Vec<Value> {
        self.spans.lock().expect("no panic").clone()
    }
}

/// Asks for a token as part of a caller's trace. Returns the transaction id and the token.
async fn issue(cluster: &Cluster, node: usize, flags: &str, from: &str) -> (String, String) {
    let request = cluster
        .request(node, Method::POST, "/oauth2/access_token")
        .header("traceparent", format!("00-{TRACE}-{CALLER}-{flags}"))
        .header("tracestate", "shop=1")
        .header("X-Forwarded-For", from)
        .form(&[("grant_type", "client_credentials"), ("client_id", "svc"), ("client_secret", "client-secret")]);
    let answer = request.send().await.expect("an answer");
    let transaction = answer.headers()["x-forgerock-transactionid"].to_str().expect("text").to_owned();
    let body: Value = answer.json().await.expect("JSON");
    (transaction, body["access_token"].as_str().unwrap_or_else(|| panic!("{body}")).to_owned())
}

#[actix_web::test]
async fn a_trace_follows_a_request_through_nodes_scripts_and_other_servers() {
    let (collector, (tell, told)) = (Collector::open(), mpsc::channel());
    let service = stand_in::serve(move |asked| {
        tell.send(asked.headers).expect("the test runs");
        answer(200, "{}")
    });
    let settings = [
        ("QUORATE_TRACES_SHARE", "none"),
        ("QUORATE_TRACES_TRUSTED_CALLERS", "192.0.2.1"),
        ("QUORATE_TRUSTED_PROXIES", "127.0.0.1"),
        ("QUORATE_SCRIPTS_ALLOWED_HOSTS", &*service),
    ];
    let mut cluster = collector.cluster(3, &settings).await;
    let admin = cluster.admin(0).await;
    let source = format!(
        "['http://{service}/hidden-path?hidden-query', '{}'].forEach(function (uri) {{
            httpClient.send(new org.forgerock.http.protocol.Request().setMethod('GET').setUri(uri)).get();
        }});",
        cluster.url(0, "/json/serverinfo/*")
    );
    let script = json!({"name": "limits", "context": "OAUTH2_ACCESS_TOKEN_MODIFICATION", "language": "JAVASCRIPT",
        "script": STANDARD.encode(source)});
    let script = cluster.administer(0, &admin, Method::POST, "/json/realms/root/scripts?_action=create", script).await;
    let overrides = json!({"providerOverridesEnabled": true, "accessTokenModificationPluginType": "SCRIPTED",
        "accessTokenModificationScript": script["_id"]});
    cluster.register(0, &admin, "root", "svc", json!({"overrideOAuth2ClientConfig": overrides})).await;
    let follower = (cluster.leader().await + 1) % 3;

    let (transaction, token) = issue(&cluster, follower, "01", "192.0.2.1").await;
    let traced = told.try_recv().expect("the script has called");
    issue(&cluster, follower, "00", "192.0.2.1").await;
    let passed_on = told.try_recv().expect("the script has called");
    assert!(passed_on["traceparent"].starts_with(&format!("00-{TRACE}-")) && passed_on["traceparent"].ends_with("-00"));
    issue(&cluster, follower, "01", "192.0.2.2").await;
    assert!(!told.try_recv().expect("the script has called").contains_key("traceparent"), "a stranger");

    until("spans", async || collector.spans().iter().any(|span| span["parentSpanId"] == CALLER)).await;
    cluster.nodes[follower].stop();
    let spans = collector.spans();
    for span in &spans {
        assert_eq!((&span["traceId"], &span["forgerock.transaction_id"]), (&json!(TRACE), &json!(transaction)));
        assert_eq!(span["service.instance.id"], (follower + 1).to_string());
        assert!(span["status"].is_null(), "{span}");
    }
    let child = |parent: &Value, name: &str| {
        let found = spans.iter().find(|span| span["parentSpanId"] == parent["spanId"] && span["name"] == name);
        found.unwrap_or_else(|| panic!("no {name}: {spans:#?}"))
    };
    let request = child(&json!({"spanId": CALLER}), "POST oauth2/access_token");
    assert_eq!((&request["kind"], &request["http.response.status_code"]), (&json!(2), &json!("200")));
    child(request, "check password");
    let leader = child(request, "change")["quorate.leader.id"].as_str().expect("a node");
    assert!(["1", "2", "3"].contains(&leader), "{leader}");
    let script = child(request, "script");
    assert_eq!(script["quorate.script.name"], "limits");
    child(script, "GET json");
    let call = child(script, "GET")["spanId"].as_str().expect("an id");
    assert_eq!(traced["traceparent"], format!("00-{TRACE}-{call}-01"));
    assert_eq!((&*traced["tracestate"], &traced["x-forgerock-transactionid"]), ("shop=1", &transaction));
    let all = json!(spans).to_string();
    for secret in [&*token, "client-secret", "hidden-path", "hidden-query", "svc", "192.0.2.1"] {
        assert!(!all.contains(secret), "{secret}");
    }
}

#[actix_web::test]
async fn a_stranger_gets_a_new_trace_with_a_link() {
    let collector = Collector::open();
    let cluster = collector.cluster(1, &[("QUORATE_TRACES_SHARE", "all")]).await;
    let request = cluster.request(0, Method::from_bytes(b"MADE-UP").expect("a method"), "/made-up");
    request.header("traceparent", format!("00-{TRACE}-{CALLER}-01")).send().await.expect("an answer");
    until("a span", async || !collector.spans().is_empty()).await;
    let spans = collector.spans();
    let [span] = &spans[..] else { panic!("health checks are not traced: {spans:#?}") };
    assert_eq!((&span["name"], &span["quorate.refusal"]), (&json!("HTTP other"), &json!("not_found")));
    assert!(span["traceId"] != TRACE && span["parentSpanId"].is_null(), "{span}");
    assert_eq!(span["links"], json!([{"traceId": TRACE, "spanId": CALLER}]));
    let sent = async || value(&cluster.metrics(0).await, "quorate_spans_total{outcome=\"sent\"}");
    until("it is counted", async || sent().await == 1.0).await;
}

#[actix_web::test]
async fn lost_spans_are_reported_and_log_lines_show_no_spans() {
    for format in ["text", "json"] {
        let (sender, received) = mpsc::channel();
        let collector = stand_in::serve(move |request| {
            drop(sender.send(request.headers));
            answer(400, "")
        });
        let endpoint = format!("http://{collector}");
        let settings = [
            ("QUORATE_TRACES_ENDPOINT", &*endpoint),
            ("QUORATE_TRACES_SHARE", "all"),
            ("QUORATE_LOG_FILTER", "info,quorate=debug"),
            ("QUORATE_LOG_FORMAT", format),
            ("OTEL_TRACES_SAMPLER", "always_off"),
            ("OTEL_EXPORTER_OTLP_HEADERS", "x-api-key=for-another-collector"),
        ];
        let cluster = Cluster::with(1, &settings.map(|(name, value)| (name, Path::new(value)))).await;
        cluster.issue(0, "unknown").await.expect_err("no such client");
        let warning = "the collector responded with status 400";
        until("a warning", async || cluster.nodes[0].log_text().contains(warning)).await;
        let metrics = cluster.metrics(0).await;
        assert!(value(&metrics, "quorate_spans_total{outcome=\"failed\"}") >= 1.0);
        assert_eq!(value(&metrics, "quorate_spans_total{outcome=\"sent\"}"), 0.0);
        assert!(!received.try_recv().expect("a request").contains_key("x-api-key"));
        let log = cluster.nodes[0].log_text();
        let in_request: Vec<_> = log.lines().filter(|line| line.contains("transactionId")).collect();
        assert!(!in_request.is_empty(), "{log}");
        for line in in_request {
            assert!(!["otel.", "http.route", "\"span"].iter().any(|field| line.contains(field)), "{line}");
        }
    }
}
