use super::*;
use crate::exchange::tests::wanted;
use serde_json::json;

fn audiences(rules: &Value, resources: &[&str], audiences: &[&str]) -> Vec<String> {
    let rules = ExchangeRules::compile(&json!({ "resources": rules })).unwrap();
    rules.matching(&wanted(resources, audiences)).map(|rule| rule.audience.clone()).collect()
}

#[test]
fn patterns_match_whole_or_up_to_their_star() {
    let long = format!("https://long.test/{}", "a".repeat(400));
    let rules = json!([
        {"audience": "invoices", "patterns": ["https://invoices.acme.test/*", "https://invoices.acme.test:443/*"]},
        {"audience": "images", "patterns": ["http://images.acme.test:*/*"]},
        {"audience": "2026", "patterns": ["https://invoices.acme.test/2026"]},
        {"audience": "mail", "patterns": ["delegate-scope"]},
        {"audience": "long", "patterns": [format!("{long}*")]},
        {"audience": "none"}
    ]);
    for (resource, expected) in [
        ("https://invoices.acme.test/2026", ["invoices", "2026"].as_slice()),
        ("https://invoices.acme.test/2026/1", &["invoices"]),
        ("https://invoices.acme.test:443/", &["invoices"]),
        ("https://invoices.acme.test/*", &["invoices"]),
        ("https://invoices.acme.test", &[]),
        ("https://*", &[]),
        ("*", &[]),
        ("http://images.acme.test:*/*", &["images"]),
        ("http://images.acme.test:80/a", &["images"]),
        ("delegate-scope", &["mail"]),
        ("delegate-scopes", &[]),
        ("none", &[]),
        (&format!("{long}b"), &["long"]),
        (&format!("{}b", &long[..410]), &[]),
    ] {
        assert_eq!(audiences(&rules, &[resource], &[]), expected, "{resource}");
    }
    assert_eq!(audiences(&rules, &["delegate-scope"], &["none", "mail", "unknown"]), ["mail", "none"]);
}

#[test]
fn urls_that_may_lead_elsewhere_match_no_prefix() {
    let rules =
        json!([{"audience": "a", "patterns": ["https://a.test/v1/*", "https://a.test:*", "https://a.test/#*"]}]);
    for resource in [
        "https://a.test/v1/../admin",
        "https://a.test/v1/..",
        "https://a.test/v1/..?x",
        "https://a.test/v1/%2E%2e/admin",
        "https://a.test/v1/x%2f..%2Fadmin",
        "https://a.test/v1/..;x=1/admin",
        "https://a.test/v1/..\\admin",
        "https://a.test/v1/%5c",
        "https://a.test/v1/.\t./admin",
        "https://a.test/v1/#x",
        "https://a.test:443@evil.test/",
        "https://a.test:%2f@evil.test/",
    ] {
        assert!(audiences(&rules, &[resource], &[]).is_empty(), "{resource}");
    }
    for resource in ["https://a.test/v1/..a/b..", "https://a.test/v1/bob@a.test", "https://a.test/#*"] {
        assert_eq!(audiences(&rules, &[resource], &[]), ["a"], "{resource}");
    }
}

#[test]
fn wrong_documents_are_refused_by_name() {
    for (wrong, named) in [
        (json!([]), "rules"),
        (json!({}), "resources"),
        (json!({"resources": {}}), "resources"),
        (json!({"resources": [], "rules": []}), "'rules'"),
        (json!({"resources": [], "configOverridePath": "/etc/rules.json"}), "configOverridePath"),
        (json!({"resources": [{"audience": "a"}, {"audience": 1}]}), "resources[1]: Member 'audience'"),
        (json!({"resources": [{"audience": "a", "patterns": "*"}]}), "resources[0]: Member 'patterns'"),
        (json!({"resources": [{"audience": "a", "patterns": [""]}]}), "resources[0]: Member 'patterns'"),
    ] {
        let error = ExchangeRules::compile(&wrong).unwrap_err().to_string();
        assert!(error.contains(named), "{wrong}: {error}");
    }
}

#[test]
fn patterns_wider_than_they_look_are_reported() {
    for (pattern, expected) in [
        ("https://acme.test*", Some("other hosts")),
        ("https://acme.test:8*", Some("other hosts")),
        ("https://*.acme.test/", Some("every host")),
        ("*", Some("every host")),
        ("https://acme.test/*/read", Some("ignored")),
        ("https://acme.test/*", None),
        ("https://acme.test:*/*", None),
        ("https://acme.test", None),
        ("invoices:*", None),
    ] {
        let document = json!({"resources": [{"audience": "a", "patterns": [pattern]}]});
        let rules = ExchangeRules::compile(&document).unwrap();
        let warning = rules.warnings().first();
        assert_eq!(warning.is_some(), expected.is_some(), "{pattern}");
        assert!(warning.is_none_or(|text| text.contains(pattern) && text.contains(expected.unwrap())), "{warning:?}");
    }
}
