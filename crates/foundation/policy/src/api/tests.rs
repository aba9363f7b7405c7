use super::*;
use serde_json::json;

fn stock() -> Value {
    json!({
        "description": "Stock levels",
        "resources": ["https://stock.example.com"],
        "scopes": {"read": "Read stock levels", "items:write": null},
        "access": [
            {"client": "orders", "scopes": ["read", "items:write"]},
            {"client": "web", "group": "warehouse", "scopes": ["read"]},
            {"selfRegistered": true, "user": "*", "scopes": ["read"]},
        ],
        "routes": [{"methods": ["get"], "path": "/items/*", "scopes": ["read"]}, {"path": "/health", "scopes": []}],
        "introspectors": ["edge"],
    })
}

#[test]
fn the_stored_form_has_all_defaults_and_reads_back() {
    let api = Api::parse("stock", &stock()).unwrap();
    let stored = api.to_json();
    assert_eq!((&stored["tokenFormat"], &stored["tokenLifetime"]), (&json!("jwt"), &json!(300)));
    assert_eq!(stored["access"], stock()["access"]);
    assert_eq!(stored["routes"][0]["methods"], json!(["GET"]));
    assert_eq!(Api::parse("stock", &stored), Ok(api));
}

#[test]
fn each_new_field_reads_back_and_is_unknown_to_release_0_3() {
    assert!(Api::parse("stock", &stock()).unwrap().is_readable_by_release_0_3());
    for (member, value) in [
        ("routes", json!([{"path": "/a/{id}", "scopes": []}])),
        ("routes", json!([{"path": "/a", "public": true}])),
        ("routes", json!([{"path": "/a", "anyOf": [["read"], ["items:write"]]}])),
        ("routes", json!(vec![json!({"path": "/a", "scopes": []}); 501])),
        ("scopes", json!({"read": "", "items:write": "", "https://example.com/": ""})),
        ("hosts", json!(["stock.example.com"])),
        ("basePath", json!("/stock/v1")),
        ("enforcement", json!("report")),
        ("allowPreflight", json!(true)),
        ("maxStaleSeconds", json!(60)),
        ("allowEncodedSlashes", json!(true)),
        ("allowEncodedDelimiters", json!(true)),
        ("senderConstraint", json!("mtls")),
        ("forwardGroups", json!(["staff"])),
        ("tests", json!([{"client": "web", "user": "ada", "method": "GET", "path": "/a", "expect": 403}])),
    ] {
        let mut declaration = stock();
        declaration[member] = value.clone();
        let api = Api::parse("stock", &declaration).unwrap();
        assert_eq!((&api.to_json()[member], api.is_readable_by_release_0_3()), (&value, false));
    }
}

#[test]
fn settings_of_format_level_6_are_unknown_to_release_0_4() {
    for (member, value) in [
        ("routes", json!([{"path": "/a/{+name}", "scopes": []}])),
        ("hosts", json!(["*.stock.example.com"])),
        ("allowEncodedDelimiters", json!(true)),
    ] {
        let mut declaration = stock();
        declaration[member] = value;
        assert!(!Api::parse("stock", &declaration).unwrap().is_readable_by_release_0_4(), "{member}");
    }
}

#[test]
fn an_error_names_the_field() {
    let rule = |rule: Value| ("access", json!([rule]));
    let route = |path: &str| ("routes", json!([{"path": path, "scopes": []}]));
    for ((member, value), field) in [
        (("acess", json!([])), "acess"),
        (("name", json!("other")), "name"),
        (("scopes", json!(null)), "scopes"),
        (("scopes", json!({})), "scopes"),
        (("scopes", json!(["a b"])), "scopes.a b"),
        (("scopes", json!(["*"])), "scopes.*"),
        (("scopes", json!(["a/../b"])), "scopes.a/../b"),
        (("scopes", json!(["openid"])), "scopes.openid"),
        (("scopes", json!(["Read", "read"])), "scopes.read"),
        (("resources", json!(["stock.example.com"])), "resources[0]"),
        (("resources", json!(["https://stock.example.com#x"])), "resources[0]"),
        (("resources", json!(["api://hr"])), "resources[0]"),
        (("tokenFormat", json!("saml")), "tokenFormat"),
        (("tokenLifetime", json!(0)), "tokenLifetime"),
        (("tokenLifetime", json!("300")), "tokenLifetime"),
        (rule(json!({"scopes": ["read"]})), "access[0].client"),
        (rule(json!({"client": "a", "scopes": ["nope"]})), "access[0].scopes[0]"),
        (rule(json!({"client": "a", "scopes": []})), "access[0].scopes"),
        (rule(json!({"client": "a", "groups": "g", "scopes": ["read"]})), "access[0].groups"),
        (rule(json!({"client": "a", "group": null, "scopes": ["read"]})), "access[0].group"),
        (rule(json!({"client": "a", "user": "u", "group": "g", "scopes": ["read"]})), "access[0].group"),
        (rule(json!({"selfRegistered": true, "scopes": ["read"]})), "access[0].selfRegistered"),
        (("routes", json!([{"path": "/a"}])), "routes[0].scopes"),
        (("routes", json!([{"methods": [], "path": "/a", "scopes": []}])), "routes[0].methods"),
        (("routes", json!([{"methods": null, "path": "/a", "scopes": []}])), "routes[0].methods"),
        (("routes", json!(null)), "routes"),
        (route("items"), "routes[0].path"),
        (route("/items/*/price"), "routes[0].path"),
        (route("/items/{id"), "routes[0].path"),
        (route("/items/id}"), "routes[0].path"),
        (route("/items/{}"), "routes[0].path"),
        (route("/items/{id:[0-9]+}"), "routes[0].path"),
        (route("/items/{rest...}"), "routes[0].path"),
        (route("/items/{**}"), "routes[0].path"),
        (route("/items/{a}{b}"), "routes[0].path"),
        (("routes", json!([{"path": "/a", "public": "yes"}])), "routes[0].public"),
        (("routes", json!([{"path": "/a", "public": false}])), "routes[0].scopes"),
        (("routes", json!([{"path": "/a", "public": true, "scopes": ["read"]}])), "routes[0].public"),
        (("routes", json!([{"path": "/a", "anyOf": []}])), "routes[0].anyOf"),
        (("routes", json!([{"path": "/a", "anyOf": null, "scopes": []}])), "routes[0].anyOf"),
        (("routes", json!([{"path": "/a", "anyOf": [["read"], []]}])), "routes[0].anyOf[1]"),
        (("scopes", json!(["https://a/b", "https:/a/b"])), "scopes.https:/a/b"),
        (("hosts", json!(["https://stock.example.com"])), "hosts[0]"),
        (("hosts", json!(["stock.example.com:8443"])), "hosts[0]"),
        (("basePath", json!("stock")), "basePath"),
        (("basePath", json!("/a/../b")), "basePath"),
        (("basePath", json!("/{tenant}")), "basePath"),
        (("enforcement", json!("off")), "enforcement"),
        (("senderConstraint", json!(null)), "senderConstraint"),
        (("tests", json!([{"path": "/a"}])), "tests[0].expect"),
        (("tests", json!([{"user": "ada", "path": "/a", "expect": "deny"}])), "tests[0].client"),
        (route("/items/../admin"), "routes[0].path"),
        (("introspectors", json!(vec!["a"; MAX_INTROSPECTORS + 1])), "introspectors"),
    ] {
        let mut declaration = stock();
        declaration[member] = value;
        assert_eq!(Api::parse("stock", &declaration).unwrap_err().field, field, "{declaration}");
    }
    for name in ["", "a/b", "a:b", "*", ".a", "é"] {
        assert_eq!(Api::parse(name, &stock()).unwrap_err().field, "name", "{name}");
    }
}

#[test]
fn an_api_is_identified_as_url_parsers_spell_it() {
    let api = Api::parse("stock", &stock()).unwrap();
    for own in ["stock", "api://stock", "https://stock.example.com/", "HTTPS://Stock.Example.com"] {
        assert!(api.is_identified_by(own), "{own}");
    }
    for other in ["Stock", "api://stock/read", "http://stock.example.com", "https://stock.example.com/a"] {
        assert!(!api.is_identified_by(other), "{other}");
    }
    assert!(!api.is_identified_by("api://https://stock.example.com"));
}

#[test]
fn a_test_can_name_its_caller_request_and_outcome() {
    let with_test = |test: &Value| {
        let mut declaration = stock();
        declaration["tests"] = json!([test]);
        Api::parse("stock", &declaration)
    };

    let test = json!({
        "client": "web", "user": "ada", "scopes": ["read"], "login": {"mfa": false, "age": 600}, "method": "GET",
        "host": "stock.example.com", "path": "/a", "upgrade": true, "expect": "deny", "outcome": "condition_failed",
    });
    let api = with_test(&test).unwrap();
    assert_eq!((&api.to_json()["tests"][0], api.is_readable_by_release_0_4()), (&test, false));

    let api = with_test(&json!({"path": "/a", "outcome": "no_token"})).unwrap();
    assert_eq!(api.tests[0].expect, Expectation::Status(401));

    for (member, value, field) in [
        ("outcome", json!("denied"), "outcome"),
        ("outcome", json!("allowed"), "outcome"),
        ("outcome", json!(null), "outcome"),
        ("scopes", json!([]), "scopes"),
        ("scopes", json!(["nope"]), "scopes[0]"),
        ("login", json!({"maxAge": 5}), "login.maxAge"),
        ("login", json!({"age": -1}), "login.age"),
        ("host", json!("https://stock.example.com"), "host"),
    ] {
        let mut test = test.clone();
        test[member] = value;
        assert_eq!(with_test(&test).unwrap_err().field, format!("tests[0].{field}"), "{test}");
    }
}

#[test]
fn an_asterisk_or_dollar_in_a_scope_is_no_syntax_in_its_policy() {
    let scopes = ["patient/*.read", "system/$SELF"];
    let api = Api::parse("fhir", &json!({"scopes": scopes})).unwrap();
    assert!(!api.is_readable_by_release_0_4());

    for scope in scopes {
        let pattern = crate::resource::Pattern::parse(&api.resource(scope)).unwrap();
        assert!(pattern.is_literal() && !pattern.names_principal(), "{scope}");
    }
}
