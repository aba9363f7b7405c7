//! Terms and conditions, and security questions.

use super::{ENDS, credentials, next, outcome_of, sign_in};
use crate::support::{
    Response, TestServer,
    journeys::{PASSWORD, Plan, token, types},
};
use quorate_app::testing::lookup_session;
use quorate_authn::questions;
use quorate_raft::Kind;
use serde_json::{Value, json};

async fn settings(server: &TestServer, more: Value) {
    let mut body = json!({"termsVersion": "2", "termsDate": "2026-01-01", "terms": {"en": "Be kind.", "de": "Sei nett."},
        "questions": ["1|en|What was your first pet called?", "1|de|Wie hieß dein erstes Haustier?",
            "2|en|What is your favourite colour?"]});
    for (name, value) in more.as_object().expect("an object") {
        body[name] = value.clone();
    }
    server.put(Kind::Service, "managedUsers", &body).await;
}

#[apply(async_test!)]
async fn terms_are_accepted_once_a_version() {
    let server = TestServer::for_journeys().await;
    let terms = "TermsAndConditionsDecisionNode";
    assert_eq!(outcome_of(&server, terms, json!({}), "true", "false").await.status, 200, "there is nothing to accept");
    assert_eq!(outcome_of(&server, "AcceptTermsAndConditionsNode", json!({}), "outcome", "x").await.status, 401);
    settings(&server, json!({})).await;
    assert_eq!(outcome_of(&server, terms, json!({}), "false", "true").await.status, 200);

    let patch = next("patch");
    let mut plan = credentials(&[("true", "terms"), ("false", "FAILURE")]);
    plan.push(("terms", terms, json!({}), &[("true", "SUCCESS"), ("false", "accept")]));
    plan.push(("accept", "AcceptTermsAndConditionsNode", json!({}), &patch));
    plan.push(("patch", "PatchObjectNode", json!({}), &[("PATCHED", "SUCCESS"), ("FAILURE", "FAILURE")]));
    server.tree("Terms", &plan).await;
    let step = sign_in(&server, "Terms", PASSWORD).await;
    let expected = json!([{"name": "version", "value": "2"}, {"name": "terms", "value": "Be kind."},
        {"name": "createDate", "value": "2026-01-01"}]);
    assert_eq!((types(&step), &step.json["callbacks"][0]["output"]), (vec!["TermsAndConditionsCallback"], &expected));
    let step = server.submit(&step, &[json!(false)]).await;
    assert_eq!(types(&step), ["TermsAndConditionsCallback"], "without consent, there is no way on");
    // Nobody accepts a version that came while reading.
    settings(&server, json!({"termsVersion": "3"})).await;
    let step = server.submit(&step, &[json!(true)]).await;
    assert_eq!(step.json["callbacks"][0]["output"][0]["value"], "3");
    assert!(!token(&server.submit(&step, &[json!(true)]).await).is_empty());
    let accepted = &server.profile("demo")["_termsAccepted"];
    assert_eq!(accepted["termsVersion"], "3");
    assert!(
        accepted["acceptDate"].as_str().is_some_and(|date| date.ends_with('Z') && date.contains('T')),
        "{accepted}"
    );
    assert!(!token(&sign_in(&server, "Terms", PASSWORD).await).is_empty());
    settings(&server, json!({"termsVersion": "4"})).await;
    assert_eq!(types(&sign_in(&server, "Terms", PASSWORD).await), ["TermsAndConditionsCallback"]);
}

/// Returns what a step's first callback asks.
fn asked(step: &Response) -> &str {
    step.json["callbacks"][0]["output"][0]["value"].as_str().unwrap_or_default()
}

#[apply(async_test!)]
async fn security_questions_are_defined_and_asked() {
    let server = TestServer::for_journeys().await;
    settings(&server, json!({"answerAttempts": 3})).await;
    let patch = next("patch");
    let mut plan = credentials(&[("true", "enough"), ("false", "FAILURE")]);
    plan.push(("enough", "KbaDecisionNode", json!({}), &[("true", "SUCCESS"), ("false", "define")]));
    plan.push(("define", "KbaCreateNode", json!({"message": {"en": "Choose a question"}}), &patch));
    plan.push(("patch", "PatchObjectNode", json!({}), &[("PATCHED", "SUCCESS"), ("FAILURE", "FAILURE")]));
    server.tree("Define", &plan).await;
    let mut step = sign_in(&server, "Define", PASSWORD).await;
    assert_eq!(types(&step), ["KbaCreateCallback"; 2]);
    let inputs = json!([{"name": "IDToken2question", "value": ""}, {"name": "IDToken2answer", "value": ""}]);
    assert_eq!(step.json["callbacks"][1]["input"], inputs);
    let questions = json!(["What was your first pet called?", "What is your favourite colour?"]);
    assert_eq!((asked(&step), &step.json["callbacks"][0]["output"][1]["value"]), ("Choose a question", &questions));
    let pet = "What was your first pet called?";
    for answers in
        [[pet, "Rex", "", ""], [pet, "Rex", "Own?", " "], [pet, "Rex", "what was your FIRST pet called", "Bo"]]
    {
        step = server.submit(&step, &answers.map(Value::from)).await;
        assert_eq!(types(&step), ["KbaCreateCallback"; 2], "{answers:?}");
        // The id is random text, in which any short word turns up now and then.
        let shown = step.text.replace(step.json["authId"].as_str().expect("an id"), "");
        assert!(!shown.contains("Rex"), "answers are not sent back");
        assert_eq!(step.json["callbacks"][0]["input"][0]["value"], pet);
    }
    let done = server.submit(&step, &[pet, "Rex the 2nd!", "Where did we meet?", "Bergen"].map(Value::from)).await;
    assert!(!token(&done).is_empty());
    let stored = server.profile("demo")["kbaInfo"].clone();
    assert_eq!((&stored[0]["questionId"], &stored[1]["customQuestion"]), (&json!("1"), &json!("Where did we meet?")));
    for answer in [&stored[0]["answer"], &stored[1]["answer"]] {
        assert!(answer.as_str().is_some_and(|hash| hash.starts_with("$argon2id$")), "{answer}");
    }
    assert!(!token(&sign_in(&server, "Define", PASSWORD).await).is_empty(), "once is enough");

    let verify = next("verify");
    let plan: [Plan<'_>; 2] =
        [("name", "UsernameCollectorNode", json!({}), &verify), ("verify", "KbaVerifyNode", json!({}), ENDS)];
    server.tree("Verify", &plan).await;
    let start = async || server.submit(&server.start_journey("Verify").await, &[json!("demo")]).await;
    let right = |step: &Response| json!(if asked(step) == pet { "REX the 2nd" } else { "bergen" });
    for _ in 0..4 {
        let step = start().await;
        assert_eq!(types(&step), ["PasswordCallback"]);
        assert!(!token(&server.submit(&step, &[right(&step)]).await).is_empty());
        let step = start().await;
        assert_eq!(server.submit(&step, &[json!("wrong")]).await.status, 401, "a right answer starts the count anew");
    }
    for _ in 0..2 {
        assert_eq!(server.submit(&start().await, &[json!("wrong")]).await.status, 401);
    }
    assert_eq!(
        (server.profile("demo")["_wrongAnswers"].clone(), start().await.status),
        (json!(3), 401),
        "no more questions"
    );
    server.store_user("new", json!({})).await;
    let step = server.start_journey("Verify").await;
    assert_eq!(server.submit(&step, &[json!("new")]).await.error(), (401, "Login failure"), "who has no questions");
}

/// Whoever answers the questions of one user is that user, and not the one whose name was typed before.
#[apply(async_test!)]
async fn answers_prove_whose_questions_they_are() {
    let server = TestServer::for_journeys().await;
    settings(&server, json!({})).await;
    let question = json!({"customQuestion": "Where?", "answer": "Bergen"});
    let stored = questions::stored(server.app.passwords(), &question).await.expect("hashes").expect("a question");
    server.store_user("ann", json!({"mail": ["ann@example.com"], "kbaInfo": [stored]})).await;
    server.store_user("victim", json!({})).await;
    let (mail, verify) = (next("mail"), next("verify"));
    let collector = json!({"attributesToCollect": ["mail"], "identityAttribute": "mail"});
    let plan: [Plan<'_>; 3] = [
        ("name", "UsernameCollectorNode", json!({}), &mail),
        ("mail", "AttributeCollectorNode", collector, &verify),
        ("verify", "KbaVerifyNode", json!({"identityAttribute": "mail"}), ENDS),
    ];
    server.tree("Mixed", &plan).await;
    let step = server.submit(&server.start_journey("Mixed").await, &[json!("victim")]).await;
    let step = server.submit(&step, &[json!("ann@example.com"), json!(false)]).await;
    assert_eq!(asked(&step), "Where?");
    let reply = server.submit(&step, &[json!("bergen")]).await;
    assert_eq!(lookup_session(&server.app, &token(&reply)).expect("a session").name(), "ann");
}
