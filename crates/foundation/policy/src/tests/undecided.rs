//! P-1 and P-8: input that a policy cannot interpret never leads to a permit.

use super::*;
use crate::{explain::explain, tree::evaluate_tree};

const RESOURCE: &str = "api://w/r";

fn not(condition: &Value) -> Value {
    json!({"type": "NOT", "condition": condition})
}

fn policy(name: &str, allows: bool, condition: Value) -> Value {
    json!({"name": name, "applicationName": "w", "resources": [RESOURCE], "actionValues": {"GRANT": allows},
        "subject": {"type": "NOT", "subject": {"type": "NONE"}}, "condition": condition})
}

fn open() -> Value {
    policy("open", true, Value::Null)
}

fn with_session() -> Subject {
    Subject { session: Some(mona()), ..Subject::default() }
}

fn environment(json: &Value) -> Environment {
    serde_json::from_value(json.clone()).unwrap()
}

/// Whether the policies allow `GRANT`. `evaluateTree` must agree with `evaluate`.
fn allows(policies: &[Value], subject: &Subject, sent: &Value) -> bool {
    let (index, environment) = (index(&anything(), policies), environment(sent));
    let allows = ask(&index, subject, &environment, &[RESOURCE])[0].allows("GRANT");
    let tree = evaluate_tree(&index, RESOURCE, subject, &Circumstances::new("/alpha", &environment, NOW)).unwrap();
    assert_eq!(tree[0].allows("GRANT"), allows, "{sent}");
    allows
}

/// Whether a request passes a block. The block is written in both ways: as a permit under `NOT`, and as a denial.
fn passes(block: &Value, sent: &Value) -> bool {
    let negated = allows(&[policy("unless", true, not(block))], &with_session(), sent);
    let denied = allows(&[open(), policy("block", false, block.clone())], &with_session(), sent);
    assert_eq!(negated, denied, "{block} {sent}");
    negated
}

fn network() -> Value {
    json!({"type": "IPv4", "startIp": "203.0.113.0", "endIp": "203.0.113.255"})
}

fn rule(condition: &str) -> Value {
    json!({"type": "ResourceEnvIP", "resourceEnvIPConditionValue": [format!("IF {condition} THEN authlevel=0")]})
}

#[test]
fn an_address_has_one_meaning_in_every_condition() {
    let mapped = json!({"type": "IPv6", "startIp": "::ffff:203.0.113.0", "endIp": "::ffff:203.0.113.255"});
    for (block, key) in [
        (network(), "requestIp"),
        (mapped, "requestIp"),
        (rule("IP=[203.0.113.0-203.0.113.255]"), "requestIp"),
        (rule("IP=[203.0.113.*]"), "requestIp"),
        (rule("IP=[::ffff:203.0.113.7]"), "requestIp"),
        (rule("IP=[203.0.113.*]"), "IP"),
        (rule("IP=203.0.113.7"), "IP"),
    ] {
        let inside =
            ["203.0.113.7", "::ffff:203.0.113.7", "::FFFF:cb00:7107", "203.0.113.7:5000", "[::ffff:203.0.113.7]:1"];
        let malformed = ["", "unknown", "203.0.113.007", "3405803783", "203.0.113.7/32", "fe80::1%0, 203.0.113.7"];
        for address in inside.into_iter().chain(malformed) {
            assert!(!passes(&block, &json!({key: [address]})), "{block} {address}");
        }
        assert!(!passes(&block, &json!({key: ["192.0.2.1", "203.0.113.7"]})), "{block}");
        for address in ["192.0.2.1", "::ffff:192.0.2.1", "192.0.2.1:5000", "[2001:db8::1]:443", "fe80::1%eth0"] {
            assert!(passes(&block, &json!({key: [address]})), "{block} {address}");
        }
    }
    let all_of_ipv6 = json!({"type": "IPv6", "startIp": "::", "endIp": "ffff::"});
    assert!(!passes(&all_of_ipv6, &json!({"requestIp": ["[2001:db8::1]:443"]})));
    assert!(passes(&all_of_ipv6, &json!({"requestIp": ["::ffff:192.0.2.1"]})));
}

#[test]
fn malformed_values_pass_no_block() {
    let name = json!({"type": "IPv4", "dnsName": ["*.evil.test"]});
    let night = json!({"type": "SimpleTime", "startTime": "00:00", "endTime": "06:00"});
    let level = json!({"type": "LEAuthLevel", "authLevel": 5});
    let scope = json!({"type": "OAuth2Scope", "requiredScopes": ["guest"]});
    let member = json!({"type": "AMIdentityMembership", "amIdentityName": ["id=eve,ou=user"]});
    let now = NOW.to_string();
    for (block, key, harmless, others) in [
        (&network(), "requestIp", "192.0.2.1", json!([[]])),
        (&name, "requestDnsName", "a.test.", json!([["a.evil.test."], ["a.evil.test:443"], ["a.evil.test.."], [""]])),
        (&night, "requestTime", now.as_str(), json!([["noon"], [now, "0"], [i64::MAX.to_string()]])),
        (&night, "requestTimeZone", "UTC", json!([["Mars/Base"], ["UTC", "GMT+12"]])),
        (&level, "requestAuthLevel", "10", json!([["low"], []])),
        (&scope, "scope", "staff", json!([[r#"["guest"]"#]])),
        (&member, "invocatorPrincipalUuid", "id=mona,ou=user", json!([["eve"], ["id=mona,ou=user", "id=eve,ou=user"]])),
    ] {
        assert!(passes(block, &json!({key: [harmless]})), "{block}");
        assert!(passes(block, &json!({})), "absent input is not malformed: {block}");
        for values in others.as_array().unwrap() {
            assert!(!passes(block, &json!({key: values})), "{block} {values}");
        }
    }
}

#[test]
fn a_fault_counts_only_where_the_result_depends_on_it() {
    let of = |kind: &str, other: &Value| json!({"type": kind, "conditions": [network(), other]});
    let never = json!({"type": "OAuth2Scope", "requiredScopes": ["absent"]});
    let (always, sent) = (not(&never), json!({"requestIp": ["unknown"]}));
    assert!(!passes(&of("AND", &always), &sent) && !passes(&of("OR", &never), &sent));
    assert!(passes(&of("AND", &never), &sent));
    assert!(allows(&[policy("either", true, of("OR", &always))], &with_session(), &sent));
    assert!(allows(&[open(), policy("office", true, network())], &with_session(), &sent));
}

#[test]
fn a_denial_holds_whatever_the_fault_is() {
    let subject = claims(json!({"sub": "x", "team": [7], "kind": "person"}));
    let claim = |name: &str, value: &str| json!({"type": "JwtClaim", "claimName": name, "claimValue": value});
    let both = |kind: &str| json!({"type": "AND", "subjects": [claim("team", "7"), claim("kind", kind)]});
    for (member, value, allowed) in [
        ("condition", json!({"type": "Script", "scriptId": "gone"}), false),
        ("condition", json!({"type": "LDAPFilter", "ldapFilter": "(l=Bremen)"}), false),
        ("condition", not(&json!({"type": "AuthLevel", "authLevel": 2})), false),
        ("resourceAttributes", json!([{"type": "User", "propertyName": "mail", "propertyValues": []}]), false),
        ("subject", claim("team", "7"), false),
        ("subject", both("person"), false),
        ("subject", both("robot"), true),
    ] {
        let mut block = policy("block", false, Value::Null);
        block[member] = value;
        assert_eq!(allows(&[open(), block.clone()], &subject, &json!({})), allowed, "{block}");
    }
}

#[test]
fn malformed_input_is_no_way_around_advice() {
    let step_up = [open(), policy("step up", true, json!({"type": "AuthLevel", "authLevel": 30}))];
    for (level, allowed) in [("30", true), ("5", false), ("high", false)] {
        assert_eq!(allows(&step_up, &with_session(), &json!({"requestAuthLevel": [level]})), allowed, "{level}");
    }
    assert!(allows(&step_up, &claims(json!({"sub": "x"})), &json!({})), "a subject without a session gets no advice");
}

#[test]
fn an_explanation_names_the_input_and_the_denying_policy() {
    let index = index(&anything(), &[open(), policy("block", false, network())]);
    let (resources, environment) = ([RESOURCE.to_owned()], environment(&json!({"requestIp": ["unknown"]})));
    let circumstances = Circumstances::new("/alpha", &environment, NOW);
    let request = Request { resources: &resources, subject: &with_session(), circumstances };
    let row = explain(&index, &request).unwrap()[0].to_json();
    assert_eq!((&row["actions"], &row["ttl"]), (&json!({"GRANT": false}), &json!(0)));
    assert_eq!(row["deciding"], json!({"GRANT": ["block"]}));
    assert_eq!(row["policies"][0]["fault"], "environment value 'unknown' of 'requestIp' cannot be read");
}
