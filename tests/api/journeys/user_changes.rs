//! What a journey has found or verified for one user does not count for a user who is named later.

use super::ENDS;
use crate::support::{
    Response, TestServer,
    journeys::{PASSWORD, Plan, token, types},
};
use quorate_app::{identity::caller::Caller, testing::lookup_session};
use quorate_outbound::mail::mock_smtp::MockSmtpServer;
use serde_json::{Value, json};

const NAME: &str = "UsernameCollectorNode";
const GENERATOR: &str = "OneTimePasswordGeneratorNode";
const SENDER: &str = "OneTimePasswordSmtpSenderNode";
const COLLECTOR: &str = "OneTimePasswordCollectorDecisionNode";

/// Returns a deployment with the users `mallory` and `erin`, its mail server, and the configuration of a sender.
async fn deployment() -> (TestServer, MockSmtpServer, Value) {
    let (server, smtp) = (TestServer::for_journeys().await, MockSmtpServer::start().await);
    for name in ["mallory", "erin"] {
        server.store_user(name, json!({"mail": [format!("{name}@example.com")]})).await;
    }
    let sender = json!({"hostName": "127.0.0.1", "hostPort": smtp.port, "sslOption": "NON_SSL",
        "fromEmailAddress": "us@example.com"});
    (server, smtp, sender)
}

/// Answers one step after the other, each with one value.
async fn answer(server: &TestServer, mut step: Response, values: &[&str]) -> Response {
    for value in values {
        step = server.submit(&step, &[json!(value)]).await;
    }
    step
}

/// Returns the code in the `n`th message, which must be for `user`.
async fn code(smtp: &MockSmtpServer, n: usize, user: &str) -> String {
    let message = smtp.message(n).await;
    assert_eq!(message.to, [format!("TO:<{user}@example.com>")]);
    message.text.trim().to_owned()
}

fn session(server: &TestServer, reply: &Response) -> Caller {
    lookup_session(&server.app, &token(reply)).expect("a session")
}

/// Stores a script, and returns the configuration of a node that runs it.
async fn scripted(server: &TestServer, name: &str, source: &str) -> Value {
    server.script(name, "AUTHENTICATION_TREE_DECISION_NODE", "2.0", source).await;
    json!({"script": name, "outcomes": ["true"]})
}

#[apply(async_test!)]
async fn a_code_goes_to_the_user_who_was_named_last() {
    let (server, smtp, sender) = deployment().await;
    let source = r#"
        if (callbacks.isEmpty()) callbacksBuilder.nameCallback("Name");
        else { nodeState.putShared("username", callbacks.getNameCallbacks().get(0)); action.goTo("true"); }"#;
    server.tree("Inner", &[("name", NAME, json!({}), &[("outcome", "SUCCESS")])]).await;
    let collectors = [
        (NAME, json!({})),
        ("PageNode", server.page(&[("on-page", "ValidatedUsernameNode", json!({}))]).await),
        ("ScriptedDecisionNode", scripted(&server, "Asks", source).await),
        ("InnerTreeEvaluatorNode", json!({"tree": "Inner"})),
    ];
    for (n, (node_type, config)) in collectors.into_iter().enumerate() {
        let plan: [Plan<'_>; 4] = [
            ("name", node_type, config, &[("outcome", "make"), ("true", "make")]),
            ("make", GENERATOR, json!({}), &[("outcome", "send")]),
            ("send", SENDER, sender.clone(), &[("outcome", "ask")]),
            ("ask", COLLECTOR, json!({}), &[("true", "SUCCESS"), ("false", "name")]),
        ];
        server.tree("Code", &plan).await;
        let step = answer(&server, server.start_journey("Code").await, &["mallory", "wrong", "erin"]).await;
        let done = answer(&server, step, &[&code(&smtp, 2 * n + 2, "erin").await]).await;
        assert_eq!(session(&server, &done).name(), "erin", "{node_type}");
    }
}

#[apply(async_test!)]
async fn a_code_counts_only_for_the_user_who_received_it() {
    let (server, smtp, sender) = deployment().await;
    // The second name is typed before the code is checked, or after it was accepted.
    for (n, (after_sending, after_code, after_name)) in
        [("other", "SUCCESS", "ask"), ("ask", "other", "SUCCESS")].into_iter().enumerate()
    {
        let plan: [Plan<'_>; 5] = [
            ("name", NAME, json!({}), &[("outcome", "make")]),
            ("make", GENERATOR, json!({}), &[("outcome", "send")]),
            ("send", SENDER, sender.clone(), &[("outcome", after_sending)]),
            ("ask", COLLECTOR, json!({}), &[("true", after_code), ("false", "FAILURE")]),
            ("other", NAME, json!({}), &[("outcome", after_name)]),
        ];
        server.tree("Code", &plan).await;
        for (m, (second, status)) in [("erin", 401), ("Mallory", 200)].into_iter().enumerate() {
            let step = answer(&server, server.start_journey("Code").await, &["mallory"]).await;
            let code = code(&smtp, 2 * n + m + 1, "mallory").await;
            let values = if after_sending == "other" { [second, &code] } else { [&code, second] };
            assert_eq!(answer(&server, step, &values).await.status, status, "{values:?}");
        }
    }
}

#[apply(async_test!)]
async fn an_address_that_was_typed_for_one_user_is_not_used_for_the_next() {
    let (server, smtp, sender) = deployment().await;
    let plan: [Plan<'_>; 6] = [
        ("name", NAME, json!({}), &[("outcome", "mail")]),
        ("mail", "AttributeCollectorNode", json!({"attributesToCollect": ["mail"]}), &[("outcome", "other")]),
        ("other", NAME, json!({}), &[("outcome", "make")]),
        ("make", GENERATOR, json!({}), &[("outcome", "send")]),
        ("send", SENDER, sender, &[("outcome", "ask")]),
        ("ask", COLLECTOR, json!({}), ENDS),
    ];
    server.tree("Code", &plan).await;
    for (n, (first, second, recipient)) in
        [("mallory", "erin", "erin"), ("nobody", "erin", "erin"), ("mallory", "mallory", "typed")]
            .into_iter()
            .enumerate()
    {
        answer(&server, server.start_journey("Code").await, &[first, "typed@example.com", second]).await;
        code(&smtp, n + 1, recipient).await;
    }
}

fn mail_collector() -> Value {
    json!({"attributesToCollect": ["mail"]})
}

#[apply(async_test!)]
async fn an_address_that_was_typed_before_the_name_gets_no_code_of_that_user() {
    let (server, smtp, sender) = deployment().await;
    let store = async |after_mail: &str, after_name: &str, after_sending: &str| {
        let plan: [Plan<'_>; 5] = [
            ("mail", "AttributeCollectorNode", mail_collector(), &[("outcome", after_mail)]),
            ("name", NAME, json!({}), &[("outcome", after_name)]),
            ("make", GENERATOR, json!({}), &[("outcome", "send")]),
            ("send", SENDER, sender.clone(), &[("outcome", after_sending)]),
            ("ask", COLLECTOR, json!({}), ENDS),
        ];
        server.tree("Code", &plan).await;
    };
    store("name", "make", "ask").await;
    for (n, (name, recipient)) in [("erin", "erin"), ("newcomer", "typed")].into_iter().enumerate() {
        answer(&server, server.start_journey("Code").await, &["typed@example.com", name]).await;
        code(&smtp, n + 1, recipient).await;
    }
    // The code is sent before the name is known.
    store("make", "ask", "name").await;
    for (n, (address, status)) in [("typed", 401), ("erin", 200)].into_iter().enumerate() {
        let step =
            answer(&server, server.start_journey("Code").await, &[&format!("{address}@example.com"), "erin"]).await;
        assert_eq!(answer(&server, step, &[&code(&smtp, n + 3, address).await]).await.status, status, "{address}");
    }
}

#[apply(async_test!)]
async fn a_corrected_address_gets_the_next_code_unless_the_user_is_unverified() {
    let (server, smtp, sender) = deployment().await;
    let login = ("InnerTreeEvaluatorNode", json!({"tree": "Example"}));
    for (n, ((node_type, config), typed, recipient)) in [
        ((NAME, json!({})), &["newcomer"][..], "second"),
        (login, &["mallory", PASSWORD], "second"),
        ((NAME, json!({})), &["erin"], "erin"),
    ]
    .into_iter()
    .enumerate()
    {
        let plan: [Plan<'_>; 5] = [
            ("user", node_type, config, &[("outcome", "mail"), ("true", "mail")]),
            ("mail", "AttributeCollectorNode", mail_collector(), &[("outcome", "make")]),
            ("make", GENERATOR, json!({}), &[("outcome", "send")]),
            ("send", SENDER, sender.clone(), &[("outcome", "ask")]),
            ("ask", COLLECTOR, json!({}), &[("true", "SUCCESS"), ("false", "mail")]),
        ];
        server.tree("Code", &plan).await;
        let step = answer(&server, server.start_journey("Code").await, typed).await;
        answer(&server, step, &["first@example.com", "wrong", "second@example.com"]).await;
        code(&smtp, 2 * n + 2, recipient).await;
    }
}

#[apply(async_test!)]
async fn a_registration_keeps_its_attributes_while_names_are_taken() {
    let (server, ..) = deployment().await;
    let plan: [Plan<'_>; 4] = [
        ("name", "ValidatedUsernameNode", json!({}), &[("outcome", "mail")]),
        ("mail", "AttributeCollectorNode", json!({"attributesToCollect": ["mail"]}), &[("outcome", "create")]),
        ("create", "CreateObjectNode", json!({}), &[("CREATED", "SUCCESS"), ("FAILURE", "other")]),
        ("other", "ValidatedUsernameNode", json!({}), &[("outcome", "create")]),
    ];
    server.tree("Join", &plan).await;
    token(
        &answer(&server, server.start_journey("Join").await, &["erin", "new@example.com", "mallory", "newcomer"]).await,
    );
    assert_eq!(server.profile("newcomer")["mail"], json!(["new@example.com"]));
}

#[apply(async_test!)]
async fn a_verified_password_does_not_count_for_another_user() {
    let (server, ..) = deployment().await;
    let script = scripted(&server, "Switch", r#"action.goTo("true").withIdentifiedUser("erin");"#).await;
    let anything = [("true", "SUCCESS"), ("false", "SUCCESS"), ("error", "SUCCESS")];
    server.tree("Switch", &[("x", "ScriptedDecisionNode", script.clone(), &anything)]).await;
    for (node_type, config, more) in [
        ("ScriptedDecisionNode", script, &[][..]),
        ("InnerTreeEvaluatorNode", json!({"tree": "Switch", "displayErrorOutcome": true}), &[]),
        ("InnerTreeEvaluatorNode", json!({"tree": "Example"}), &["erin", "wrong"]),
    ] {
        let plan: [Plan<'_>; 2] = [
            ("login", "InnerTreeEvaluatorNode", json!({"tree": "Example"}), &[("true", "then"), ("false", "FAILURE")]),
            ("then", node_type, config.clone(), &anything),
        ];
        server.tree("Twice", &plan).await;
        let step = answer(&server, server.start_journey("Twice").await, &["mallory", PASSWORD]).await;
        assert_eq!(answer(&server, step, more).await.status, 401, "{config}");
    }
}

#[apply(async_test!)]
async fn a_script_after_a_login_does_not_get_a_name_that_was_only_typed() {
    let (server, ..) = deployment().await;
    let source = r#"action.goTo("true").putSessionProperty("seen", nodeState.get("username"));"#;
    let plan: [Plan<'_>; 3] = [
        ("login", "InnerTreeEvaluatorNode", json!({"tree": "Example"}), &[("true", "name"), ("false", "FAILURE")]),
        ("name", NAME, json!({}), &[("outcome", "note")]),
        ("note", "ScriptedDecisionNode", scripted(&server, "Note", source).await, &[("true", "SUCCESS")]),
    ];
    server.tree("Typed", &plan).await;
    for typed in ["erin", "uid=erin,ou=people,x"] {
        let caller = session(
            &server,
            &answer(&server, server.start_journey("Typed").await, &["mallory", PASSWORD, typed]).await,
        );
        assert_eq!((caller.name(), &*caller.session.data.properties["seen"]), ("mallory", "mallory"), "{typed}");
    }
}

#[apply(async_test!)]
async fn the_result_of_a_second_factor_does_not_count_for_another_user() {
    let (server, ..) = deployment().await;
    let plan: [Plan<'_>; 3] = [
        ("name", NAME, json!({}), &[("outcome", "oath")]),
        (
            "oath",
            "OathTokenVerifierNode",
            json!({}),
            &[("notRegisteredOutcome", "login"), ("failureOutcome", "FAILURE")],
        ),
        ("login", "InnerTreeEvaluatorNode", json!({"tree": "Example"}), ENDS),
    ];
    server.tree("Factor", &plan).await;
    assert_eq!(answer(&server, server.start_journey("Factor").await, &["mallory", "erin"]).await.status, 401);
    token(&answer(&server, server.start_journey("Factor").await, &["erin", "erin", PASSWORD]).await);
}

#[apply(async_test!)]
async fn a_journey_that_starts_over_leaves_level_and_properties_behind() {
    let (server, ..) = deployment().await;
    let source = r#"
        var name = nodeState.get("username");
        action.goTo("true").putSessionProperty("seen-" + name, "yes");"#;
    let choice = json!({"choices": ["again", "done"], "prompt": "Next"});
    let plan: [Plan<'_>; 5] = [
        ("before", "ModifyAuthLevelNode", json!({"authLevelIncrement": 1}), &[("outcome", "login")]),
        ("login", "InnerTreeEvaluatorNode", json!({"tree": "Example"}), &[("true", "level"), ("false", "login")]),
        ("level", "ModifyAuthLevelNode", json!({"authLevelIncrement": 10}), &[("outcome", "note")]),
        ("note", "ScriptedDecisionNode", scripted(&server, "Note", source).await, &[("true", "next")]),
        ("next", "ChoiceCollectorNode", choice, &[("again", "login"), ("done", "SUCCESS")]),
    ];
    server.tree("Again", &plan).await;
    let step = answer(&server, server.start_journey("Again").await, &["mallory", PASSWORD]).await;
    let step = server.submit(&step, &[json!(0)]).await;
    let step = answer(&server, step, &["erin", "wrong", "erin", PASSWORD]).await;
    assert_eq!(types(&step), ["ChoiceCallback"], "{}", step.text);
    let caller = session(&server, &server.submit(&step, &[json!(1)]).await);
    let data = &caller.session.data;
    assert_eq!((caller.name(), data.auth_level), ("erin", 11));
    assert!(data.properties.contains_key("seen-erin") && !data.properties.contains_key("seen-mallory"));
}

#[apply(async_test!)]
async fn a_link_counts_only_for_the_user_who_received_it() {
    let (server, smtp, _) = deployment().await;
    server.use_smtp(&smtp).await;
    let by_mail = json!({"identityAttribute": "mail"});
    let mail = json!({"attributesToCollect": ["mail"]});
    let plan: [Plan<'_>; 5] = [
        ("mail", "AttributeCollectorNode", mail.clone(), &[("outcome", "find")]),
        ("find", "IdentifyExistingUserNode", by_mail.clone(), &[("true", "link"), ("false", "link")]),
        ("link", "EmailSuspendNode", json!({"objectLookup": true}), &[("outcome", "again")]),
        ("again", "AttributeCollectorNode", mail, &[("outcome", "other")]),
        ("other", "IdentifyExistingUserNode", by_mail, ENDS),
    ];
    server.tree("Link", &plan).await;
    for (n, (second, status)) in [("erin@example.com", 401), ("mallory@example.com", 200)].into_iter().enumerate() {
        answer(&server, server.start_journey("Link").await, &["mallory@example.com"]).await;
        let text = smtp.message(n + 1).await.text;
        let id: String = text.split_once("suspendedId=").expect("a link").1.chars().take(28).collect();
        let step = server.authenticate(&format!("?suspendedId={id}")).send().await;
        assert_eq!(answer(&server, step, &[second]).await.status, status, "{second}");
    }
}
