//! From an OpenAPI document to an enforced API: `api from-openapi`, `tests`, report mode and `api propose`.

use super::{Described, has};
use crate::cli::import::text;
use crate::harness::plain_command;
use reqwest::Method;
use std::fs;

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
    let check = it.cluster.request(0, Method::DELETE, "/oauth2/gateway/ext-authz/v1/items/7");
    let check = check.header("Host", "stock.example.com").header("Connection", "close");
    assert_eq!(check.send().await.expect("a response").status(), 200);
    let proposed = it.run_on(&file, &["api", "propose"], 3);
    let rule = "    access:\n      - {client: orders, scopes: [read, write]}\n";
    has(&proposed, &["-    access: []\n+    access:\n+      - {client: orders, scopes: [read, write]}\n"]);
    has(&proposed, &["stock: 1 denial of DELETE /v1/items/7 from 127.0.0.1: no_token"]);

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
