use super::*;

fn attributes(attributes: &[(&str, &[&str])]) -> ValueSets {
    let owned = |values: &[&str]| values.iter().map(|value| value.to_string()).collect();
    attributes.iter().map(|(name, values)| (name.to_string(), owned(values))).collect()
}

#[test]
fn response_attributes_become_a_rule_for_each_audience() {
    let names = Names { expires_in: Some("ttl".into()), ..Names::default() };
    let policy = attributes(&[
        ("aud", &["invoices", "ledger"]),
        ("scp", &["read"]),
        ("uid", &["alice"]),
        ("ttl", &["900", "60"]),
        ("may_act", &["bob", "carol"]),
        ("allowedActors", &["bob"]),
        ("unit", &["7"]),
        ("groups", &["a", "b"]),
    ]);
    let rules = names.rules(&policy, "alice").unwrap();
    let rule = |audience| {
        Rule::parse(&json!({"audience": audience, "scopes": ["read"], "expirationSeconds": 60,
            "allowedActors": ["bob"], "additionalClaims": {"unit": "7", "groups": ["a", "b"]}}))
        .unwrap()
    };
    assert_eq!(rules, [rule("invoices"), rule("ledger")]);
}

#[test]
fn a_policy_cannot_name_another_subject_or_leave_out_the_audience() {
    let rules = |policy: &[(&str, &[&str])]| {
        Names { expires_in: Some("ttl".into()), ..Names::default() }.rules(&attributes(policy), "alice")
    };
    assert!(matches!(rules(&[("aud", &["a"]), ("uid", &["eve"])]), Err(Error::Rejected(_))));
    assert!(matches!(rules(&[("aud", &["a"]), ("uid", &["alice", "eve"])]), Err(Error::Rejected(_))));
    assert!(matches!(rules(&[("scp", &["read"])]), Err(Error::Undecided(_))));
    assert!(matches!(rules(&[("aud", &["a"]), ("sub", &["eve"])]), Err(Error::Undecided(_))));
    assert!(matches!(rules(&[("aud", &["a"]), ("ttl", &["soon"])]), Err(Error::Undecided(_))));
}
