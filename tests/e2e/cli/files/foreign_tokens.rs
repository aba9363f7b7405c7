//! The field `apis` of a workload issuer in files, and the commands that lead from report mode to rules.

use super::{Described, has};
use crate::cli::{import::text, quorate};
use aws_lc_rs::{
    rand::SystemRandom,
    signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use reqwest::Method;
use serde_json::{Value, json};
use std::path::Path;

const STOCK: &str = "version: 2
apis:
  stock:
    enforcement: report
    scopes: [read, write]
    routes:
      - {methods: [GET], path: /items/*, scopes: [read]}
";

struct Issuer(EcdsaKeyPair);

impl Issuer {
    /// Returns its file, with further lines of the issuer.
    fn file(&self, more: &str) -> String {
        let (x, y) = self.0.public_key().as_ref()[1..].split_at(32);
        let key = json!({"kty": "EC", "crv": "P-256", "x": URL_SAFE_NO_PAD.encode(x), "y": URL_SAFE_NO_PAD.encode(y)});
        let fields = format!("    issuer: https://sso.example.com\n    jwkSet: '{}'\n", json!({"keys": [key]}));

        format!("version: 2\nworkloadIssuers:\n  sso:\n{fields}    apis: {{stock: {{audiences: [stock-api]}}}}\n{more}")
    }

    fn sign(&self, claims: &Value) -> String {
        let input = [&json!({"alg": "ES256"}), claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string())).join(".");
        let signature = self.0.sign(&SystemRandom::new(), input.as_bytes()).expect("a signature");

        format!("{input}.{}", URL_SAFE_NO_PAD.encode(signature))
    }
}

async fn client_of(it: &Described, token: &str) -> String {
    let check = it.cluster.request(0, Method::GET, "/oauth2/apis/stock/ext-authz/items/7").bearer_auth(token);
    let response = check.header("Connection", "close").send().await.expect("a response");

    response.headers()["x-auth-client"].to_str().expect("text").to_owned()
}

#[actix_web::test]
async fn the_printed_additions_bind_a_caller() {
    let it = Described::new().await;
    let issuer = Issuer(EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).expect("a key"));
    let stock = it.save("in/stock.yaml", STOCK);
    let files = stock.parent().expect("a directory");

    it.save("in/issuers.yaml", issuer.file(""));
    has(
        &it.run_on(files, &["apply"], 0),
        &["tokens of issuer `sso` with the audience `stock-api`: use at API `stock`"],
    );
    it.is_clean(files);

    // The application's name must not become a placeholder, nor its subject a number.
    let expires = jiff::Timestamp::now().as_second() + 3600;
    let claims = json!({"iss": "https://sso.example.com", "aud": "stock-api", "exp": expires,
        "sub": "1007", "azp": "a&{secret:shared}", "clientHost": "10.0.0.7"});
    let token = issuer.sign(&claims);
    assert_eq!(client_of(&it, &token).await, "");
    has(
        &it.run_on(Path::new("stock"), &["api", "usage"], 0),
        &["Denied tokens of other issuers", "no_binding", "1007"],
    );

    let proposed = it.run_on(&stock, &["api", "propose"], 3);
    let client = "a--secret-shared-";
    let rule = format!("      - {{client: {client}, scopes: [read]}}\n");
    has(
        &proposed,
        &[&format!("+{rule}"), &format!("clients:\n  {client}: {{type: service}}\nworkloadIssuers:\n  sso:\n")],
    );

    let binding = proposed.lines().find(|line| line.contains("claims:")).expect("a binding");
    it.save(
        "in/issuers.yaml",
        issuer.file(&format!("    clients:\n{binding}\nclients: {{{client}: {{type: service}}}}\n")),
    );
    it.save("in/stock.yaml", format!("{STOCK}    access:\n{rule}"));
    it.run_on(files, &["apply"], 0);
    assert_eq!(client_of(&it, &token).await, client);
    has(&it.run_on(Path::new("stock"), &["api", "usage"], 0), &["Clients with tokens of other issuers"]);

    // A line that leaves the file takes its access along.
    it.save("in/issuers.yaml", format!("{}clients: {{{client}: {{type: service}}}}\n", issuer.file("")));
    it.run_on(files, &["apply"], 0);
    assert_eq!(client_of(&it, &token).await, "");
}

#[actix_web::test]
async fn an_export_has_the_entries_and_validation_assumes_their_apis() {
    let it = Described::in_realm().await;
    let issuer = Issuer(EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).expect("a key"));
    let alone = it.save("in/issuers.yaml", issuer.file(""));

    let validated = quorate(&["validate", "in/issuers.yaml"], &[], it.directory.path());
    assert!(validated.status.success() && text(&validated).contains("api stock"), "{}", text(&validated));
    has(&it.run_on(&alone, &["apply"], 1), &["line 6", "apis.stock: this realm has no API with this name"]);

    it.save("in/stock.yaml", STOCK);
    it.run_on(&it.directory.path().join("in"), &["apply"], 0);

    let out = it.directory.path().join("out");
    it.run_on(&out, &["export", "--out"], 0);
    let stored = it.object("workload-issuers/sso").await;
    assert_eq!(stored["apis"], json!({"stock": {"audiences": ["stock-api"]}}));

    it.send(Method::DELETE, "apis/stock", json!({})).await;
    it.send(Method::DELETE, "workload-issuers/sso", json!({})).await;
    it.run_on(&out, &["import"], 0);
    assert_eq!(it.object("workload-issuers/sso").await, stored);
}
