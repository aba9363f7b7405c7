mod place;
mod restrictions;

use super::{Document, FromOpenApi, Settings, Updated, updated};
use crate::api::openapi::tests::{document, get, routes};

const START: &str = "apis:\n  shop:\n    scopes: [read, write, admin]\n    routes:\n";

fn update_with(paths: &str, options: &FromOpenApi, file: &str) -> Result<Updated, String> {
    let text = document(paths);
    let parsed = Document::parse("api.yaml", &text)?;

    let result = updated(&parsed, options, "shop.yaml", file)?;
    let name = FromOpenApi { name: options.name.clone(), ..FromOpenApi::default() };
    let again = updated(&parsed, &name, "shop.yaml", &result.text).expect("the result can be updated");
    assert_eq!(again.text, result.text, "a second update changes nothing, and needs no options");
    Ok(result)
}

fn update(paths: &str, file: &str) -> Result<Updated, String> {
    update_with(paths, &FromOpenApi::default(), file)
}

/// Returns a file whose routes begin in line 5.
fn file(routes: &[&str]) -> String {
    routes.iter().fold(START.to_owned(), |text, route| text + "      - " + route + "\n")
}

#[test]
fn only_routes_and_scopes_change() {
    let before = "# Größen
clients: {web: {secret: \"&{secret:web}\"}}
---
apis:
  other: {scopes: [a]}
  shop:
    hosts: [\"&{host}\"]
    scopes:
      read: Look # around
      old: Still granted
    access:
      - {client: web, scopes: [old]} # until May
    routes:
      # Items
      - {methods: [GET], path: /old, scopes: [old]} # gone
      - methods: [GET]
        path: /items/{id} # by number
        scopes: [old]
        mfa: true # asked for by audit
      - {path: /health, methods: [get], public: yes}
    tests: [{path: /health, expect: allow}]
";
    let after = before
        .replace("      old: Still granted\n", "      old: Still granted\n      write: \"Write: & {x}\"\n")
        .replace("      - {methods: [GET], path: /old, scopes: [old]} # gone\n", "")
        .replace("        scopes: [old]\n", "        scopes: [read]\n")
        .replace("    tests:", "      - {methods: [GET], path: /new, scopes: [write]}\n    tests:");
    let paths = [get("/health", "public"), get("/items/{id}", "read"), get("/new", "write")].concat();

    for newline in ["\n", "\r\n"] {
        let result = update(&paths, &before.replace('\n', newline)).expect("updated");
        assert_eq!(result.text, after.replace('\n', newline));
        assert!(result.findings.len() == 1 && result.remarks.is_empty(), "{result:?}");
        assert!(result.findings[0].contains("{scopes: [old], mfa: true} to {scopes: [read], mfa: true}"), "{result:?}");
    }
}

#[test]
fn json_stays_json() {
    let before = r#"{"apis": {"shop": {"scopes": ["read"], "routes": [
  {"methods": ["GET"], "path": "/a", "scopes": ["read"], "maxAge": 60}
]}}}"#;
    let after = r#"{"apis": {"shop": {"scopes": ["read", "write"], "routes": [
  {"methods": ["GET"], "path": "/a", "scopes": ["write"], "maxAge": 60},
  {"methods": ["GET"], "path": "/b", "public": true}
]}}}"#;

    assert_eq!(update(&(get("/a", "write") + &get("/b", "public")), before).expect("updated").text, after);
}

#[test]
fn a_file_without_routes_gets_them() {
    for before in ["apis:\n  shop:\n    scopes: [read]\n", "apis:\n  shop:\n    scopes: [read]\n    routes: []\n"] {
        let expected =
            "apis:\n  shop:\n    scopes: [read]\n    routes:\n      - {methods: [GET], path: /a, scopes: [read]}\n";
        assert_eq!(update(&get("/a", "read"), before).expect(before).text, expected);
    }
}

#[test]
fn restrictions_stay_when_a_route_changes_or_is_split() {
    const OWN: &str = "subjectType: user, when: [{params: {user: user.subject}}], mfa: true, allowUpgrade: false";
    let before = file(&[&format!(r#"{{methods: [GET, PUT], path: "/users/{{user}}", scopes: [read], {OWN}}}"#)]);
    let paths = "  /users/{id}: {get: {security: [{oauth: [read]}]}, put: {security: [{oauth: [write]}]}}";
    let options =
        FromOpenApi { settings: Settings { allow_head: true, ..Settings::default() }, ..FromOpenApi::default() };

    let result = update_with(paths, &options, &before).expect("updated");

    let route = |methods: &str, scope: &str| {
        format!(r#"{{methods: [{methods}], path: "/users/{{user}}", scopes: [{scope}], {OWN}}}"#)
    };
    assert_eq!(routes(&result.text), [route("GET, HEAD", "read"), route("PUT", "write")]);
    assert!(result.text.starts_with("x-from-openapi: {shop: {allowHead: true}}\napis:\n"), "{}", result.text);
    assert!(result.findings.len() == 1 && result.findings[0].contains("PUT /users/7"), "{result:?}");
    assert!(result.remarks.join("\n").contains("the document has /users/{id}"), "{result:?}");
}

#[test]
fn hand_written_routes_go_on_deciding() {
    let before = [
        "{path: /internal/*, deny: true}",
        "{methods: [GET], path: /users/root, scopes: [read], mfa: true}",
        "{methods: [GET], path: /socket, scopes: [read], allowUpgrade: true}",
        "{path: /*, deny: true}",
    ];
    let paths = [get("/internal/jobs", "read"), get("/users/{id}", "read")].concat();

    let result = update(&paths, &file(&before)).expect("updated");

    let added = r#"{methods: [GET], path: "/users/{id}", scopes: [read]}"#;
    assert_eq!(routes(&result.text), [before[0], before[1], before[2], added, before[3]]);
    assert!(result.remarks[0].ends_with("line 5: apis.shop.routes[0]: it denies GET /internal/jobs of the document"));
    assert!(result.remarks[1].contains("routes[1]: kept for its `mfa`"), "{result:?}");
}

#[test]
fn routes_keep_their_websocket_token() {
    let route =
        |path: &str, scope: &str| format!("{{methods: [GET], path: {path}, scopes: [{scope}], websocketToken: true}}");
    let before = file(&[&route("/events", "read"), &route("/socket", "read")]);

    let result = update(&get("/events", "admin"), &before).expect("updated");

    assert_eq!(routes(&result.text), [route("/events", "admin"), route("/socket", "read")]);
}

#[test]
fn a_narrower_route_moves_before_a_wider_one() {
    let (wide, narrow) =
        (r#"{methods: [GET], path: "/a/{x}", scopes: [read]}"#, "{methods: [GET], path: /a/b, scopes: [admin]} # mine");

    let result = update(&(get("/a/{x}", "read") + &get("/a/b", "admin")), &file(&[wide, narrow])).expect("updated");

    assert_eq!(routes(&result.text), [narrow, wide]);
}

#[test]
fn a_restriction_that_ends_is_reported() {
    let with_when = "  /a: {get: {security: [{oauth: [read]}], x-quorate-when: [{group: all}]}}";
    for (restriction, paths, finding) in [
        ("mfa: true", get("/b", "read"), "removed with its `mfa`: the document lacks GET /a"),
        ("subjectType: user", get("/a", "public"), "from {scopes: [read], subjectType: user} to {public: true}"),
        (
            "when: [{group: staff}]",
            with_when.to_owned(),
            "when: [{group: staff}]} to {scopes: [read], when: [{group: all}]}",
        ),
    ] {
        let before = file(&[&format!("{{methods: [GET], path: /a, scopes: [read], {restriction}}}")]);

        let findings = update(&paths, &before).expect(restriction).findings.join("\n");

        assert!(
            findings.starts_with("shop.yaml: line 5: apis.shop.routes[0]: ") && findings.contains(finding),
            "{findings}"
        );
    }
}

#[test]
fn a_route_with_a_second_factor_does_not_become_public() {
    let before = file(&["{methods: [GET], path: /a, scopes: [read], mfa: true}"]);

    let result = update(&get("/a", "public"), &before).expect("updated");

    assert_eq!(result.text, before);
    assert!(result.remarks[0].contains("although it is public in the document"), "{result:?}");
}

#[test]
fn a_route_that_the_document_lacks_stays_on_request() {
    let (metrics, item) =
        ("{methods: [GET], path: /metrics, public: true}", r#"{methods: [GET], path: "/{id}", scopes: [read]}"#);
    let settings = Settings { keep: vec!["/metrics".to_owned()], ..Settings::default() };
    let (paths, before) = (get("/{id}", "read"), file(&[metrics, item]));

    let kept = update_with(&paths, &FromOpenApi { settings, ..FromOpenApi::default() }, &before).expect("updated");

    assert_eq!(routes(&kept.text), [metrics, item]);
    assert_eq!(routes(&update(&paths, &before).expect("updated").text), [item]);
}

#[test]
fn options_and_documents_that_do_not_fit_the_file_are_reported() {
    let settings = Settings { keep: vec!["/v1/b".to_owned()], ..Settings::default() };
    let before = file(&["{methods: [GET], path: /b, scopes: [read]}"]);

    let result = update_with(&get("/a", "read"), &FromOpenApi { settings, ..FromOpenApi::default() }, &before);

    let findings = result.expect("updated").findings.join("\n");
    assert!(findings.contains("all are replaced") && findings.contains("/v1/b that --keep names"), "{findings}");
}

#[test]
fn an_error_names_file_line_and_field() {
    let shared = "apis:\n  shop:\n    scopes: [read]\n    routes: &all\n      - {path: /b, scopes: [read]}\n  copy: {routes: *all}";
    for (before, error) in [
        (file(&["{path: /a, scope: [read]}"]), "shop.yaml: line 5: apis.shop.routes[0].scope: unknown field"),
        (
            file(&["{path: /a/me, scopes: [], mfa: true}"]),
            "shop.yaml: line 5: apis.shop.routes[0]: after the update, by",
        ),
        (file(&["{path: '/&{x}', scopes: []}"]), "shop.yaml: line 5: apis.shop.routes[0].path: has a placeholder"),
        (
            format!("x-from-openapi: {{shop: {{head: true}}}}\n{START}      []"),
            "shop.yaml: line 1: x-from-openapi.shop.head",
        ),
        (shared.to_owned(), "shop.yaml: line 4: apis.shop.routes: its layout cannot be edited"),
        ("apis: {a: {}, b: {}}".to_owned(), "shop.yaml declares a, b: pass one of these with --name"),
        ("apis:\n  shop:\n".to_owned(), "shop.yaml: line 2: apis.shop: must be a mapping"),
        ("clients: {}".to_owned(), "shop.yaml declares no API"),
    ] {
        let found = update(&get("/a/{id}", "read"), &before).expect_err(&before);
        assert!(found.starts_with(error), "{found}");
    }
}
