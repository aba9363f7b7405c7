//! `api from-openapi`: what a server decides by the generated routes, and `--update`.

use super::{Described, has};
use crate::{cli::import::text, harness::plain_command};
use std::{
    fs,
    os::unix::fs::{PermissionsExt, symlink},
    path::Path,
};

const DOCUMENT: &str = r#"openapi: 3.0.3
info: {title: Bank}
components:
  securitySchemes:
    oauth: {type: oauth2}
    service: {type: oauth2, flows: {clientCredentials: {scopes: {accounts: Ask for consent}}}}
    customer: {type: oauth2, flows: {authorizationCode: {scopes: {accounts: Read your accounts}}}}
paths:
  /consents:
    post: {security: [{service: [accounts]}]}
  /accounts/{id}/balances:
    get: {security: [{customer: [accounts]}]}
  /v1/{name}:
    get:
      security: [{oauth: [read]}]
      parameters: [{name: name, in: path, schema: {type: string, pattern: "shelves/[^/]+/books/[^/]+"}}]
  /v2/{name=shelves/*/books/*}:move:
    post: {security: [{oauth: [read]}]}
  /v3/{+name}:
    get: {security: [{oauth: [read]}]}
  /v3/{+name}:purge:
    get: {security: [{oauth: [admin]}]}
  /reports/{year:\d{4}}/salaries:
    get: {security: [{oauth: [admin]}]}
  /reports/{year}/{name}:
    get: {security: [{oauth: [read]}]}
  /articles/{id:[0-9]+}:
    get: {security: []}
  /clients/{id}:
    get:
      security: [{oauth: [read]}]
      x-quorate-when: [{params: {id: client.id}}]
"#;

const RULES_AND_TESTS: &str = "    access: [{client: orders, scopes: [accounts, read]}]
    tests:
      - {client: orders, method: POST, path: /consents, expect: allow}
      - {client: orders, path: /accounts/1/balances, expect: 403}
      - {client: orders, path: /v1/shelves/1/books/2, expect: allow}
      - {client: orders, method: POST, path: '/v2/shelves/1/books/2:move', expect: allow}
      - {client: orders, path: /v3/shelves/1/books/2, expect: allow}
      - {client: orders, path: '/v3/shelves/1/books/2:purge', expect: 403}
      - {client: orders, path: /reports/2026/salaries, expect: 403}
      - {client: orders, method: HEAD, path: /reports/2026/sales/, expect: allow}
      - {path: /articles/7, expect: allow}
      - {client: orders, path: /clients/orders, expect: allow}
      - {client: orders, path: /clients/billing, expect: 403}
";

/// Runs the command in a directory, checks its exit status, and returns its output.
#[track_caller]
fn convert(directory: &Path, args: &[&str], status: i32) -> String {
    let mut command = plain_command();
    command.current_dir(directory).args(["api", "from-openapi", "openapi.yaml"]).args(args);

    let output = command.output().expect("the binary runs");
    assert_eq!(output.status.code(), Some(status), "{args:?}: {}", text(&output));
    text(&output)
}

#[actix_web::test]
async fn a_server_decides_as_the_document_says() {
    let it = Described::in_realm().await;
    let (directory, file) = (it.directory.path(), it.directory.path().join("bank.yaml"));
    fs::write(directory.join("openapi.yaml"), DOCUMENT).expect("written");

    has(
        &convert(directory, &["--strict", "--out", "bank.yaml"], 1),
        &["line 24: paths./reports/{year:\\d{4}}/salaries.get"],
    );
    assert!(!file.exists());

    convert(directory, &["--allow-head", "--allow-final-slash", "--out", "bank.yaml"], 0);
    let generated = fs::read_to_string(&file).expect("written").replace("    access: []\n", RULES_AND_TESTS);
    fs::write(&file, generated + "clients:\n  orders: {secret: \"&{secret:shared}\"}\n").expect("written");

    has(&it.run_on(&file, &["apply"], 0), &["tests passed: 11"]);
    has(&convert(directory, &["--update", "bank.yaml", "--check"], 0), &["bank.yaml is up to date"]);
}

#[test]
fn routes_for_one_kind_of_token_are_counted() {
    let directory = tempfile::tempdir().expect("a directory");
    fs::write(directory.path().join("openapi.yaml"), DOCUMENT).expect("written");

    let output = convert(directory.path(), &[], 0);
    has(&output, &["reject a service's own token: 1.", "reject a user's token: 1.", "--ignore-flows"]);

    let output = convert(directory.path(), &["--ignore-flows"], 0);
    assert!(!output.contains("subjectType"), "{output}");
}

#[test]
fn a_file_follows_its_document() {
    const BEFORE: &str = "\u{feff}clients: {orders: {secret: hunter2}}\r
apis:\r
  bank:\r
    scopes: [read]\r
    routes:\r
      - {methods: [GET], path: /a, scopes: [read], mfa: true} # audited\r
";
    let temporary = tempfile::tempdir().expect("a directory");
    let (directory, file) = (temporary.path(), temporary.path().join("bank.yaml"));
    let content = || fs::read_to_string(&file).expect("a file");
    let describe = |path: &str, security: &str| {
        let paths = format!("paths:\n  {path}:\n    get:\n      security: {security}\n");
        let start = DOCUMENT.split("paths:").next().unwrap_or_default();
        fs::write(directory.join("openapi.yaml"), format!("{start}{paths}")).expect("written");
    };
    fs::write(&file, BEFORE).expect("written");
    fs::set_permissions(&file, fs::Permissions::from_mode(0o640)).expect("changed");
    symlink(&file, directory.join("link.yaml")).expect("linked");

    describe("/a", "[{oauth: [write]}]");
    let difference = convert(directory, &["--update", "bank.yaml", "--check"], 3);
    has(&difference, &["+      - {methods: [GET], path: /a, scopes: [write], mfa: true} # audited", "differs"]);
    assert!(!difference.contains("hunter2"), "{difference}");

    describe("/a", "oauth");
    has(&convert(directory, &["--update", "bank.yaml"], 1), &["openapi.yaml: line 11: paths./a.get.security"]);
    describe("/b", "[]");
    has(
        &convert(directory, &["--update", "bank.yaml", "--strict"], 1),
        &["bank.yaml: line 6", "removed with its `mfa`"],
    );
    describe("/a", "[{oauth: [write]}]");
    has(
        &convert(directory, &["--update", "bank.yaml", "--strict"], 1),
        &["bank.yaml: line 6", "GET /a go from {scopes: [read], mfa: true} to {scopes: [write], mfa: true}"],
    );
    has(&convert(directory, &["--out", "bank.yaml"], 1), &["bank.yaml exists", "--update"]);
    has(&convert(directory, &["--check"], 2), &["--update"]);
    assert_eq!(content(), BEFORE);

    has(&convert(directory, &["--update", "link.yaml"], 0), &["was updated"]);
    assert_eq!(content(), BEFORE.replace("[read]\r", "[read, write]\r").replace("[read], mfa", "[write], mfa"));
    assert_eq!(fs::metadata(&file).expect("a file").permissions().mode() & 0o777, 0o640);
    assert!(directory.join("link.yaml").is_symlink());
    has(&convert(directory, &["--update", "bank.yaml", "--check"], 0), &["is up to date"]);

    describe("/a", "[{oauth: [write]}]\nservers: [{url: /v2}]");
    has(&convert(directory, &["--update", "bank.yaml", "--check"], 3), &["differs from the document in `basePath`"]);
}
