use serde_json::json;

use super::*;

mod agreement;

fn rule(rule: Value) -> Rule {
    Rule::parse(&rule).unwrap()
}

pub fn wanted(resources: &[&str], audiences: &[&str]) -> RequestedExchange {
    let texts = |names: &[&str]| names.iter().map(|name| name.to_string()).collect();
    RequestedExchange::new(texts(resources), texts(audiences), Map::new()).unwrap()
}

fn texts(set: &BTreeSet<String>) -> Vec<&str> {
    set.iter().map(String::as_str).collect()
}

#[test]
fn every_matching_rule_restricts_the_token() {
    let invoices = rule(json!({"audience": "invoices", "scopes": ["read", "write"], "expirationSeconds": 900,
        "allowedActors": ["bob", "carol"], "additionalClaims": {"tier": "gold"}}));
    let archive = rule(json!({"audience": "invoices", "scopes": ["archive"], "expirationSeconds": 300}));
    let ledger = rule(json!({"audience": "ledger", "scopes": ["archive", "read"], "allowedActors": ["carol", "dora"],
        "additionalClaims": {"tier": "gold", "unit": 7}}));
    let merged = Terms::merge([&invoices, &archive, &ledger]).unwrap();
    assert_eq!(Terms::merge([&ledger, &archive, &invoices]).unwrap(), merged);
    assert_eq!(texts(merged.audiences()), ["invoices", "ledger"]);
    assert_eq!(texts(merged.scopes()), ["archive", "read"]);
    assert_eq!(merged.lifetime(), Some(300));
    assert_eq!(["carol", "bob", "dora"].map(|actor| merged.allows_actor(|name| name == actor)), [true, false, false]);
    assert_eq!(merged.claims(), json!({"tier": "gold", "unit": 7}).as_object().unwrap());

    let plain = rule(json!({"audience": "mail"}));
    let alone = Terms::merge([&plain]).unwrap();
    assert!(alone.scopes().is_empty() && alone.lifetime().is_none() && alone.allows_actor(|name| name == "anybody"));
    assert!(Terms::merge([&plain, &ledger]).unwrap().scopes().is_empty());
}

#[test]
fn rules_that_disagree_refuse_and_no_rule_passes_on() {
    let [gold, basic] =
        ["gold", "basic"].map(|tier| rule(json!({"audience": "a", "additionalClaims": {"tier": tier}})));
    assert!(matches!(Terms::merge([&gold, &basic]), Err(Error::Rejected(_))));
    assert_eq!(Terms::merge([]), Err(Error::NoMatch));
}

#[test]
fn a_wrong_member_is_named() {
    for (wrong, named) in [
        (json!([]), "rule"),
        (json!({}), "audience"),
        (json!({"audience": ""}), "audience"),
        (json!({"audience": ["a"]}), "audience"),
        (json!({"audience": "a", "allowedActor": ["bob"]}), "allowedActor"),
        (json!({"audience": "a", "allowedActors": null}), "allowedActors"),
        (json!({"audience": "a", "allowedActors": "bob"}), "allowedActors"),
        (json!({"audience": "a", "scopes": ["read write"]}), "scopes"),
        (json!({"audience": "a", "expirationSeconds": -1}), "expirationSeconds"),
        (json!({"audience": "a", "expirationSeconds": 1.5}), "expirationSeconds"),
        (json!({"audience": "a", "expirationSeconds": u64::MAX}), "expirationSeconds"),
        (json!({"audience": "a", "additionalClaims": []}), "additionalClaims"),
        (json!({"audience": "a", "additionalClaims": {"sub": "eve"}}), "'sub'"),
        (json!({"audience": "a", "additionalClaims": {"act": {"sub": "eve"}}}), "'act'"),
    ] {
        let error = Rule::parse(&wrong).unwrap_err().to_string();
        assert!(error.contains(named), "{wrong}: {error}");
    }
}

#[test]
fn requests_are_limited() {
    let names = |length: usize, count: usize| vec!["a".repeat(length); count];
    assert!(RequestedExchange::new(names(MAX_NAME, MAX_WANTED), vec![], Map::new()).is_ok());
    for (resources, audiences) in [(names(1, MAX_WANTED), names(1, 1)), (names(0, 1), vec![]), (vec![], names(2049, 1))]
    {
        assert!(RequestedExchange::new(resources, audiences, Map::new()).is_err());
    }
}
