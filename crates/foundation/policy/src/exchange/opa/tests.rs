use proptest::prelude::*;
use serde_json::json;

use super::*;

#[test]
fn the_address_tells_the_api() {
    for (url, expected) in [
        ("http://127.0.0.1:8181/v0/data/forgerock/exchange/match", Some(Api::V0)),
        ("https://acme.test/opa/v1/data/exchange/match?pretty", Some(Api::V1)),
        ("https://acme.test/v1/data/v0/data/match", Some(Api::V1)),
        ("https://acme.test/v1/data", None),
        ("https://acme.test/v1/data/", None),
        ("https://acme.test/v2/data/match", None),
        ("https://acme.test/?/v1/data/match", None),
        ("https://v1/data/match", None),
        ("/v1/data/match", None),
    ] {
        assert_eq!(Api::of(url), expected, "{url}");
    }
}

#[test]
fn old_policies_see_two_lists_and_new_ones_all_facts() {
    let about = json!({"client": "orders", "subject": {"sub": "alice"}, "resources": "forged"});
    let about = about.as_object().cloned().unwrap();
    let wanted = RequestedExchange::new(vec!["r".into()], vec!["a".into()], about).unwrap();
    let legacy = json!({"resources": ["r"], "audiences": ["a"]});
    assert_eq!(Api::V0.body(&wanted, Input::Legacy), legacy);
    assert_eq!(Api::V1.body(&wanted, Input::Legacy), json!({ "input": legacy }));
    let full = json!({"resources": ["r"], "audiences": ["a"], "client": "orders", "subject": {"sub": "alice"}});
    assert_eq!(Api::V0.body(&wanted, Input::Full), full);
}

#[test]
fn only_an_undefined_answer_passes_the_request_on() {
    let rule = |audience| vec![Rule::parse(&json!({ "audience": audience })).unwrap()];
    let undecided = || Err(Error::Undecided(String::new()));
    for (api, status, body, expected) in [
        (Api::V0, 200, r#"[{"audience": "a", "patterns": ["x"]}]"#, Ok(rule("a"))),
        (Api::V1, 200, r#"{"decision_id": "1", "result": [{"audience": "a"}]}"#, Ok(rule("a"))),
        (Api::V0, 200, "[]", Err(Error::NoMatch)),
        (Api::V1, 200, r#"{"result": []}"#, Err(Error::NoMatch)),
        (Api::V1, 200, "{}", Err(Error::NoMatch)),
        (Api::V0, 404, "{}", Err(Error::NoMatch)),
        (Api::V1, 404, "", Err(Error::NoMatch)),
        (Api::V0, 200, "{}", undecided()),
        (Api::V0, 200, "null", undecided()),
        (Api::V0, 200, r#"{"result": [{"audience": "a"}]}"#, undecided()),
        (Api::V1, 200, r#"[{"audience": "a"}]"#, undecided()),
        (Api::V1, 200, r#"{"result": null}"#, undecided()),
        (Api::V1, 200, r#"{"result": true}"#, undecided()),
        (Api::V1, 200, r#"{"result": [{"audience": "a"}, {}]}"#, undecided()),
        (Api::V1, 200, r#"{"result": [{"audience": "a"}]"#, undecided()),
        (Api::V1, 200, "", undecided()),
        (Api::V1, 204, "", undecided()),
        (Api::V1, 302, "", undecided()),
        (Api::V1, 500, r#"{"result": [{"audience": "a"}]}"#, undecided()),
    ] {
        let told = api.matching(status, body.as_bytes()).map_err(|error| match error {
            Error::Undecided(_) => Error::Undecided(String::new()),
            other => other,
        });
        assert_eq!(told, expected, "{api:?} {status} {body}");
    }
}

#[test]
fn nested_answers_do_not_exhaust_the_stack() {
    assert!(matches!(Api::V0.matching(200, "[".repeat(256 << 10).as_bytes()), Err(Error::Undecided(_))));
}

proptest! {
    #[test]
    fn any_bytes_are_an_answer_or_an_error(body in prop::collection::vec(any::<u8>(), 0..64), status in 0..600_u16) {
        prop_assert!(Api::V1.matching(status, &body).is_err());
    }
}
