//! From an OpenAPI document to an enforced API: `api from-openapi`, `tests`, report mode and `api propose`.

use super::{Described, has};
use crate::cli::import::text;
use crate::harness::plain_command;
use reqwest::Method;
use serde_json::json;
use std::{fs, path::Path};

const DOCUMENT: &str = "openapi: 3.0.3
info: {title: Stock}
servers: [{url: 'https://stock.example.com/v1'}]
components: {securitySchemes: {oauth: {type: oauth2}}}
paths:
  /health: {get: {security: []}}
  /items/{id}:
    get: {security: [{oauth: [read]}]}
    delete: {security: [{oauth: [write]}]}
";

const CALLER: &str = "clients:\n  orders: {secret: \"&{secret:shared}\"}\n";

#[actix_web::test]
async fn an_api_is_generated_observed_and_tested() {
    let it = Described::new().await;
    let utf16: Vec<u8> =
        format!("\u{feff}{}", DOCUMENT.replace('\n', "\r\n")).encode_utf16().flat_map(u16::to_le_bytes).collect();
    let (document, file) = (it.save("openapi.yaml", utf16), it.directory.path().join("stock.yaml"));
    let convert =
        || plain_command().args(["api", "from-openapi", "--out"]).args([&file, &document]).output().expect("runs");
    has(&text(&convert()), &["API stock: 3 routes, 2 scopes"]);
    has(&text(&convert()), &["stock.yaml exists"]);
    let generated = fs::read_to_string(&file).expect("written");
    let reporting = format!("{CALLER}{generated}    enforcement: report\n");
    it.save("stock.yaml", &reporting);
    it.run_on(&file, &["apply", "--strict"], 0);
    it.is_clean(&file);

    assert_eq!(it.granted().await, "invalid_scope");
    has(&it.run_on(&file, &["api", "propose"], 0), &["orders has requested .default", "No gateway check"]);
    let named = it.cluster.request(0, Method::POST, "/oauth2/access_token").basic_auth("orders", Some(it.secret));
    let named = named.form(&[("grant_type", "client_credentials"), ("audience", "stock"), ("scope", "read write")]);
    assert_eq!(named.header("Connection", "close").send().await.expect("a response").status(), 400);
    has(&it.run_on(Path::new("stock"), &["api", "usage"], 0), &["Denied scopes", "No gateway check"]);

    let check = it.cluster.request(0, Method::DELETE, "/oauth2/gateway/ext-authz/v1/items/7");
    let check = check.header("Host", "stock.example.com").header("Connection", "close");
    assert_eq!(check.send().await.expect("a response").status(), 200);
    let proposed = it.run_on(&file, &["api", "propose"], 3);
    let rule = "    access:\n      - {client: orders, scopes: [read, write]}\n";
    has(&proposed, &["-    access: []\n+    access:\n+      - {client: orders, scopes: [read, write]}\n"]);
    has(&proposed, &["stock: 1 denial of DELETE /v1/items/7 from 127.0.0.1: no_token"]);
    has(&proposed, &["write is proposed for orders: a token request has named it", "is complete since"]);

    let tests = "    tests:
      - {path: /v1/health, expect: allow}
      - {client: orders, method: DELETE, path: /v1/items/7, expect: 403}\n";
    let enforced = format!("{CALLER}{}{tests}", generated.replace("    access: []\n", rule));
    let line = enforced.lines().count();
    it.save("stock.yaml", &enforced);
    for command in ["plan", "apply"] {
        let failure =
            format!("stock.yaml: line {line}: tests[1]: DELETE /v1/items/7 by orders should get 403, but gets 200");
        has(&it.run_on(&file, &[command], 1), &["1 of 2 tests failed", &failure]);
    }
    assert_eq!(it.granted().await, "invalid_scope", "a failed test changes nothing");
    it.save("stock.yaml", enforced.replace("[read, write]}", "[read]}"));
    has(&it.run_on(&file, &["apply"], 0), &["was applied", "tests passed: 2"]);
    it.is_clean(&file);
    assert_eq!(it.granted().await, "read");
}

const RESTRICTED: &str = "apis:
  stock:
    scopes: [read, write]
    hosts: [stock.example.com, {host: gateway.example.com, basePath: /stock}]
    access:
      - {client: orders, user: '*', scopes: [read, write]}
    routes:
      - {path: /payments, scopes: [write], mfa: true, maxAge: 300}
      - {path: /graphql, public: true, allowUpgrade: false}
";

#[actix_web::test]
async fn explain_simulates_the_login_the_scopes_the_host_and_an_upgrade() {
    let it = Described::in_realm().await;
    it.write("ann.json", &json!({"user": {"ann": {"username": "ann", "userpassword": "&{secret:shared}"}}}));
    it.save("stock.yaml", format!("{CALLER}{RESTRICTED}"));
    it.run(&["apply"], 0);

    let payment = "--client orders --for ann --path /payments";
    for (request, flags, outcome) in [
        (payment, "", "allowed"),
        (payment, "--no-mfa", "insufficient_user_authentication"),
        (payment, "--login-age 60", "allowed"),
        (payment, "--login-age 600", "insufficient_user_authentication"),
        (payment, "--scope write", "allowed"),
        (payment, "--scope read", "insufficient_scope"),
        ("--path /graphql", "", "allowed"),
        ("--path /graphql", "--upgrade", "upgrade_denied"),
        ("--path /stock/graphql", "--host gateway.example.com", "allowed"),
        ("--path /stock/graphql", "--host stock.example.com", "no_token"),
    ] {
        let line = format!("api explain --json {request} {flags}");
        let args: Vec<&str> = line.split_whitespace().collect();

        let told = it.run_on(Path::new("stock"), &args, if outcome == "allowed" { 0 } else { 3 });
        has(&told, &[&format!("\"{outcome}\"")]);
    }
}

#[actix_web::test]
async fn plan_and_apply_print_a_warning_for_a_test_without_a_route() {
    let it = Described::in_realm().await;
    let text = format!("{CALLER}{RESTRICTED}    tests:\n      - {{path: /paymnets, expect: deny}}\n");
    let file = it.save("stock.yaml", &text);
    let place = format!("stock.yaml: line {}: tests[0]: GET /paymnets without a token", text.lines().count());

    for (command, status) in [("plan", 3), ("apply", 0)] {
        let told = it.run_on(&file, &[command], status);
        let warning = told.lines().find(|line| line.contains(&place)).unwrap_or_else(|| panic!("{told}"));
        has(warning, &["warning: ", "matches no route"]);
    }
}
