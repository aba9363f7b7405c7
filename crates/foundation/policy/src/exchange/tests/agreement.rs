//! Gives the same rules to every back end: the same requests must get the same terms.

use super::*;
use crate::{
    circumstances::{Circumstances, Environment},
    decide::{Request, decide_by_policy},
    exchange::{attributes::Names, opa::Input, rules::ExchangeRules},
    subject::Subject,
    tests::{anything, index},
};
use proptest::prelude::*;
use quorate_js::worker::rego::{RegoProgram, RegoPrograms};

/// The same rules in Rego.
const MODULE: &str = r#"package forgerock.exchange
match contains rule if { some rule in data.resources; rule.audience in input.audiences }
match contains rule if {
    some rule in data.resources
    some pattern in rule.patterns
    some resource in input.resources
    covers(pattern, resource)
}
covers(pattern, resource) if pattern == resource
covers(pattern, resource) if {
    not regex.match(`(^|/)\.\.(/|$)|#|://[^/]*@`, resource)
    parts := split(pattern, "*")
    count(parts) > 1
    startswith(resource, parts[0])
}"#;

const PATTERNS: [&str; 5] = ["api://w/*", "api://w/a/*", "api://w/a/x", "api://u/*", "api://u/y"];
const RESOURCES: [&str; 5] = ["api://w/a/x", "api://w/b/x", "api://u/y", "api://u/a/x", "api://v/a"];
/// URLs that the policy engine rewrites before it compares them.
const AMBIGUOUS: [&str; 3] = ["api://w/a/../x", "api://w/a#x", "api://eve@w/a"];
const AUDIENCES: [&str; 3] = ["invoices", "ledger", "mail"];

fn some(of: &'static [&'static str], count: std::ops::Range<usize>) -> impl Strategy<Value = Vec<&'static str>> {
    prop::sample::subsequence(of, count)
}

fn rules() -> impl Strategy<Value = Vec<Value>> {
    let member = |name: &'static str, values: &'static [&'static str]| {
        let chosen = prop::option::of(some(values, 1..values.len()));
        chosen.prop_map(move |values| values.map(|values| (name, json!(values))))
    };
    let seconds = prop::option::of(0..3_u32).prop_map(|value| value.map(|value| ("expirationSeconds", json!(value))));
    let tier = prop::option::weighted(0.3, prop::sample::select(vec!["gold", "basic"]));
    let tier = tier.prop_map(|tier| tier.map(|tier| ("additionalClaims", json!({ "tier": tier }))));
    let scopes = member("scopes", &["read", "write", "archive", "all"]);
    let actors = member("allowedActors", &["bob", "carol", "dora"]);
    let one = (prop::sample::select(AUDIENCES.to_vec()), some(&PATTERNS, 0..4), scopes, actors, seconds, tier);
    let rule = one.prop_map(|(audience, patterns, scopes, actors, seconds, tier)| {
        let mut rule = json!({"audience": audience, "patterns": patterns});
        for (name, value) in [scopes, actors, seconds, tier].into_iter().flatten() {
            rule[name] = value;
        }
        rule
    });
    prop::collection::vec(rule, 0..6)
}

fn requests() -> impl Strategy<Value = RequestedExchange> {
    let resources = (some(&RESOURCES, 0..3), some(&AMBIGUOUS, 0..2)).prop_map(|(plain, odd)| [plain, odd].concat());
    (resources, some(&AUDIENCES, 0..2)).prop_map(|(resources, audiences)| wanted(&resources, &audiences))
}

/// Writes a rule as a policy with response attributes.
fn policy(number: usize, rule: &Value) -> Value {
    let texts = |value: &Value| match value {
        Value::Array(values) => values.clone(),
        Value::String(text) => vec![json!(text)],
        other => vec![json!(other.to_string())],
    };
    let attributes = [
        ("aud", &rule["audience"]),
        ("scp", &rule["scopes"]),
        ("allowedActors", &rule["allowedActors"]),
        ("expiresIn", &rule["expirationSeconds"]),
        ("tier", &rule["additionalClaims"]["tier"]),
    ];
    let present = attributes.iter().filter(|(_, value)| !value.is_null());
    let attributes: Vec<Value> = present
        .map(|(name, value)| json!({"type": "Static", "propertyName": name, "propertyValues": texts(value)}))
        .collect();
    let resources = [texts(&rule["patterns"]), texts(&rule["audience"])].concat();
    json!({"name": format!("p{number}"), "applicationName": "w", "resources": resources, "actionValues": {},
        "subject": {"type": "NOT", "subject": {"type": "NONE"}}, "resourceAttributes": attributes})
}

fn decided_by_policies(rules: &[Value], wanted: &RequestedExchange) -> Result<Terms, Error> {
    let resources = [wanted.resources.clone(), wanted.audiences.clone()].concat();
    if resources.is_empty() {
        return Err(Error::NoMatch);
    }
    let policies: Vec<Value> = rules.iter().enumerate().map(|(number, rule)| policy(number, rule)).collect();
    let index = index(&anything(), &policies);
    let names = Names { expires_in: Some("expiresIn".into()), ..Names::default() };
    let (subject, environment) = (Subject::claims(Map::new()), Environment::new());
    let circumstances = Circumstances::new("/alpha", &environment, 0);
    let request = Request { resources: &resources, subject: &subject, circumstances };
    let decided = decide_by_policy(&index, &request).unwrap();
    let attributes = decided.iter().flat_map(|(_, attributes)| attributes.values());
    let rules: Vec<Rule> = attributes.flat_map(|attributes| names.rules(attributes, "alice").unwrap()).collect();
    Terms::merge(&rules)
}

fn merged(rules: Result<Vec<Rule>, Error>) -> Result<Terms, Error> {
    Terms::merge(&rules?)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn all_back_ends_agree(rules in rules(), requests in prop::collection::vec(requests(), 4)) {
        let document = json!({ "resources": rules });
        let own = ExchangeRules::compile(&document).unwrap();
        let program = RegoProgram { module: MODULE.into(), data: document.to_string(), rule: "match".into() }.source();
        let mut programs = RegoPrograms::default();
        let mut rego = |input: &Value| -> Value {
            let answer = programs.run(&program, &input.to_string(), std::time::Duration::from_secs(60));
            serde_json::from_str(&answer.unwrap()).unwrap()
        };
        for wanted in requests {
            let expected = Terms::merge(own.matching(&wanted));
            let in_process = Rule::parse_all(rego(&Input::Full.document(&wanted)).get("result"));
            prop_assert_eq!(&merged(in_process), &expected, "Rego: {:?}", wanted);
            // Both forms of Open Policy Agent's requests and responses, with the same module behind them.
            let v0 = rego(&opa::Api::V0.body(&wanted, Input::Legacy))["result"].take();
            let v1 = rego(&opa::Api::V1.body(&wanted, Input::Legacy)["input"]);
            for (api, answer) in [(opa::Api::V0, v0), (opa::Api::V1, v1)] {
                let told = api.matching(200, answer.to_string().as_bytes());
                prop_assert_eq!(&merged(told), &expected, "{:?}: {:?}", api, wanted);
            }
            if !wanted.resources.iter().any(|resource| AMBIGUOUS.contains(&resource.as_str())) {
                prop_assert_eq!(&decided_by_policies(&rules, &wanted), &expected, "{:?}", wanted);
            }
        }
    }
}

/// Needs the program `opa`, version 1, in the path or named by `OPA`: `cargo test agrees_with_open_policy_agent -- --ignored`.
#[test]
#[ignore = "needs the program opa"]
fn agrees_with_open_policy_agent() {
    use proptest::{strategy::ValueTree, test_runner::TestRunner};

    let folder = tempfile::tempdir().unwrap();
    let file = |name: &str, content: &str| {
        let path = folder.path().join(name);
        std::fs::write(&path, content).unwrap();
        path
    };
    let module = file("module.rego", MODULE);
    let mut runner = TestRunner::deterministic();
    for _ in 0..100 {
        let (rules, wanted) = (rules(), requests()).new_tree(&mut runner).unwrap().current();
        let document = json!({ "resources": rules });
        let data = file("data.json", &document.to_string());
        let input = file("input.json", &Input::Legacy.document(&wanted).to_string());
        let mut opa = std::process::Command::new(std::env::var_os("OPA").unwrap_or("opa".into()));
        opa.args(["eval", "--format", "raw", "data.forgerock.exchange.match", "--data"]).arg(&module);
        let output = opa.arg("--data").arg(data).arg("--input").arg(input).output().unwrap();
        let told = merged(opa::Api::V0.matching(200, &output.stdout));
        let expected = Terms::merge(ExchangeRules::compile(&document).unwrap().matching(&wanted));
        assert_eq!(told, expected, "{rules:?} {wanted:?} {}", String::from_utf8_lossy(&output.stderr));
    }
}
