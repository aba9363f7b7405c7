//! Journeys with scripts, over HTTP.

use crate::support::{
    TestServer,
    journeys::{PASSWORD, Plan, named, token, types},
};
use quorate_app::testing::lookup_session;
use serde_json::{Value, json};

const DECISION: &str = "AUTHENTICATION_TREE_DECISION_NODE";

impl TestServer {
    /// Stores a journey of one script, which signs a user in with the outcome `true`.
    async fn decided_by(&self, name: &str, version: &str, source: &str) {
        self.script(name, DECISION, version, source).await;
        let node = json!({"script": name, "outcomes": ["true", "false"]});
        self.tree(name, &[("x", "ScriptedDecisionNode", node, &[("true", "SUCCESS"), ("false", "FAILURE")])]).await;
    }
}

#[apply(async_test!)]
async fn a_script_asks_decides_and_writes() {
    let server = TestServer::for_journeys().await;
    let source = r#"
        var fr = JavaImporter(org.forgerock.openam.auth.node.api.Action, javax.security.auth.callback);
        if (callbacks.isEmpty()) {
            action = fr.Action.send(new fr.TextOutputCallback(0, "<b>Hello</b>"), new fr.NameCallback("Name", "you"),
                new fr.ChoiceCallback("Colour", ["red", "blue"], 0, false)).withHeader("Welcome").build();
        } else {
            var name = callbacks.get(1).getName();
            sharedState.put("username", name);
            var choice = callbacks.get(2);
            idRepository.setAttribute(name, "description", [choice.getChoices()[choice.getSelectedIndexes()[0]]]);
            action = fr.Action.goTo("true").putSessionProperty("colour", "blue").build();
        }"#;
    server.decided_by("Asks", "1.0", source).await;
    let step = server.start_journey("Asks").await;
    assert_eq!(types(&step), ["TextOutputCallback", "NameCallback", "ChoiceCallback"], "{}", step.text);
    assert_eq!(
        (&step.json["header"], &step.json["callbacks"][1]["input"][0]["value"]),
        (&json!("Welcome"), &json!("you"))
    );
    assert_eq!(server.submit(&step, &[json!("demo"), json!(7)]).await.status, 400, "there is no such choice");
    let done = server.submit(&step, &[json!("demo"), json!(1)]).await;
    assert!(!token(&done).is_empty());
    assert_eq!(server.profile("demo")["description"], json!(["blue"]));
}

#[apply(async_test!)]
async fn scripts_of_the_next_generation_check_a_password_of_the_headers() {
    let server = TestServer::for_journeys().await;
    let source = r#"
        if (callbacks.isEmpty()) {
            callbacksBuilder.nameCallback("Name");
            callbacksBuilder.passwordCallback("Password", false);
        } else {
            nodeState.putShared("username", callbacks.getNameCallbacks().get(0));
            nodeState.putTransient("password", callbacks.getPasswordCallbacks().get(0));
            action.goTo("true");
        }"#;
    server.script("Collects", DECISION, "2.0", source).await;
    let node = json!({"script": "Collects", "outcomes": ["true"]});
    let check = ("check", "DataStoreDecisionNode", json!({}), [("true", "SUCCESS"), ("false", "FAILURE")]);
    server
        .tree(
            "Collects",
            &[("x", "ScriptedDecisionNode", node, &[("true", "check")]), (check.0, check.1, check.2, &check.3)],
        )
        .await;
    assert!(!token(&server.login_with_headers(&named("Collects"), "demo", PASSWORD).await).is_empty());
    assert_eq!(server.login_with_headers(&named("Collects"), "demo", "wrong").await.status, 401);
}

/// Each script signs `demo` in, but for the one thing that it may not do.
#[apply(async_test!)]
async fn a_script_cannot_do_more_than_its_node() {
    let server = TestServer::for_journeys().await;
    server.store_user("other", json!({})).await;
    let set = |attribute: &str| format!("idRepository.setAttribute('other', '{attribute}', ['Inactive']);");
    let goes = |how: &str| format!("action = org.forgerock.openam.auth.node.api.Action.goTo('true').{how}.build();");
    let before = server.profile("other");
    for (name, extra, works) in [
        ("nothing", String::new(), true),
        ("attribute", "idRepository.setAttribute('demo', 'sn', ['Lee']);".to_owned(), true),
        ("status", set("inetUserStatus"), false),
        ("password", set("userPassword"), false),
        ("internal", set("_invalidAttempts"), false),
        ("administrator", "idRepository.setAttribute('amAdmin', 'sn', ['Lee']);".to_owned(), false),
        ("nobody", "idRepository.setAttribute('nobody', 'sn', ['Lee']);".to_owned(), false),
        ("outcome", "outcome = 'elsewhere';".to_owned(), false),
        ("property", goes("putSessionProperty('AuthLevel', '9')"), false),
        ("own-property", goes("putSessionProperty('mine', '9')"), true),
        ("error", "throw new java.lang.RuntimeException('no');".to_owned(), false),
        ("syntax", "a b".to_owned(), false),
    ] {
        server
            .decided_by(name, "1.0", &format!("outcome = 'true'; sharedState.put('username', 'demo'); {extra}"))
            .await;
        let reply = server.start_journey(name).await;
        assert_eq!(reply.status, if works { 200 } else { 401 }, "{name}: {}", reply.text);
        assert!(works || reply.json["message"] == "Login failure", "{name}: {}", reply.text);
    }
    assert_eq!(server.profile("other"), before);
}

/// Returns the configuration of a node with declared inputs and outputs.
fn node(script: &str, inputs: Value, outputs: Value) -> Value {
    json!({"script": script, "outcomes": ["true", "false"], "inputs": inputs, "outputs": outputs})
}

#[apply(async_test!)]
async fn a_script_sees_and_sets_the_state_that_its_node_declares() {
    let server = TestServer::for_journeys().await;
    let first =
        "sharedState.put('a', 1); sharedState.put('b', 2); transientState.put('secret', 'planted'); outcome = 'true';";
    let second = "var seen = [sharedState.get('a'), sharedState.get('b'), transientState.get('secret')].join();
        sharedState.put('username', 'demo'); outcome = seen === '1,,planted' ? 'true' : 'false';";
    server.script("First", DECISION, "1.0", first).await;
    server.script("Second", DECISION, "1.0", second).await;
    let ends = [("true", "SUCCESS"), ("false", "FAILURE")];
    for (name, outputs, inputs, works) in [
        ("Inputs", json!(["*"]), json!(["a", "secret"]), true),
        ("Outputs", json!(["a", "secret"]), json!(["*"]), true),
        ("All", json!(["*"]), json!(["*"]), false),
    ] {
        let plan: [Plan<'_>; 2] = [
            ("first", "ScriptedDecisionNode", node("First", json!(["*"]), outputs), &[("true", "second")]),
            ("second", "ScriptedDecisionNode", node("Second", inputs, json!(["username"])), &ends),
        ];
        server.tree(name, &plan).await;
        assert_eq!(server.start_journey(name).await.status == 200, works, "{name}");
    }
}

#[apply(async_test!)]
async fn a_script_configures_a_node() {
    let server = TestServer::for_journeys().await;
    let context = "CONFIG_PROVIDER_NODE";
    let message = "config = {message: {en: 'Hello ' + nodeState.get('realm').asString()}, stateField: 'said'}";
    server.script("Message", context, "1.0", message).await;
    server.script("Nothing", context, "1.0", "var unused = 1;").await;
    let anybody = ("anybody", "AnonymousUserNode", json!({"anonymousUserName": "demo"}), [("outcome", "SUCCESS")]);
    let ends = [("true", "anybody"), ("false", "FAILURE"), ("CONFIGURATION_FAILED", "anybody")];
    for (script, of_type) in [("Message", "MessageNode"), ("Nothing", "MessageNode"), ("Message", "PageNode")] {
        let node = json!({"nodeType": of_type, "script": script, "scriptInputs": ["*"]});
        let anybody = (anybody.0, anybody.1, anybody.2.clone(), &anybody.3[..]);
        server.tree("Configured", &[("x", "ConfigProviderNode", node, &ends[..]), anybody]).await;
        let mut reply = server.start_journey("Configured").await;
        if (script, of_type) == ("Message", "MessageNode") {
            assert_eq!(reply.json["callbacks"][0]["output"][0]["value"], "Hello /", "{}", reply.text);
            reply = server.submit(&reply, &[json!(0)]).await;
        }
        assert!(!token(&reply).is_empty(), "{script} {of_type}");
    }
}

/// Nodes for profiles work with a configuration that a script makes, also when they ask again.
#[apply(async_test!)]
async fn a_script_configures_nodes_for_profiles() {
    let server = TestServer::for_journeys().await;
    let context = "CONFIG_PROVIDER_NODE";
    let collect = "config = {attributesToCollect: ['sn', 'mail'], required: true, identityAttribute: 'userName'};";
    server.script("Collect", context, "1.0", collect).await;
    server.script("Patch", context, "1.0", "config = {ignoredFields: ['mail'], identityAttribute: 'userName'};").await;
    let provider = |script: &str, of_type: &str| json!({"nodeType": of_type, "script": script, "scriptInputs": ["*"]});
    let plan: [Plan<'_>; 3] = [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "collect")]),
        ("collect", "ConfigProviderNode", provider("Collect", "AttributeCollectorNode"), &[("outcome", "patch")]),
        (
            "patch",
            "ConfigProviderNode",
            provider("Patch", "PatchObjectNode"),
            &[("PATCHED", "SUCCESS"), ("FAILURE", "FAILURE"), ("CONFIGURATION_FAILED", "FAILURE")],
        ),
    ];
    server.tree("Profile", &plan).await;
    let step = server.start_journey("Profile").await;
    let mut step = server.submit(&step, &[json!("demo")]).await;
    for (name, is_done) in [("", false), ("Lie", true)] {
        assert_eq!(types(&step), ["StringAttributeInputCallback"; 2], "{}", step.text);
        step = server.submit(&step, &[json!(name), json!(false), json!("new@example.com"), json!(false)]).await;
        assert_eq!(step.json["tokenId"].is_string(), is_done, "{}", step.text);
    }
    let profile = server.profile("demo");
    assert_eq!((&profile["sn"], profile.get("mail")), (&json!(["Lie"]), None));
}

#[apply(async_test!)]
async fn a_script_suspends_the_journey_and_runs_again_once() {
    let server = TestServer::for_journeys().await;
    let legacy = "var api = org.forgerock.openam.auth.node.api; outcome = 'true';
        if (!resumedFromSuspend) action = api.Action.suspend(function (uri) {
            sharedState.put('username', 'demo');
            return api.SuspendedTextOutputCallback.info('Open ' + uri);
        }).build();";
    let next = "action.goTo('true');
        if (!resumedFromSuspend) action.suspend('Open {0}', () => nodeState.putShared('username', 'demo'), 10);";
    for (name, version, source) in [("Legacy", "1.0", legacy), ("Next", "2.0", next)] {
        server.decided_by(name, version, source).await;
        let waiting = server.start_journey(name).await;
        assert_eq!(types(&waiting), ["SuspendedTextOutputCallback"], "{}", waiting.text);
        assert!(waiting.json.get("authId").is_none(), "only the link leads on");
        let message = waiting.json["callbacks"][0]["output"][0]["value"].as_str().expect("a message");
        let link = format!("?suspendedId={}", message.split_once("suspendedId=").expect("a link").1);
        assert!(!token(&server.authenticate(&link).send().await).is_empty());
        assert_eq!(server.authenticate(&link).send().await.status, 401);
    }
}

#[apply(async_test!)]
async fn a_session_names_the_nodes_that_were_passed_and_no_others() {
    let server = TestServer::for_journeys().await;
    let source = "sharedState.put('username', 'demo'); transientState.put('password', 'wrong'); outcome = 'true'";
    server.script("Lax", DECISION, "1.0", source).await;
    let node = json!({"script": "Lax", "outcomes": ["true"]});
    server
        .tree(
            "Lax",
            &[
                ("x", "ScriptedDecisionNode", node, &[("true", "check")]),
                ("check", "DataStoreDecisionNode", json!({}), &[("true", "SUCCESS"), ("false", "SUCCESS")]),
            ],
        )
        .await;
    let done = server.start_journey("Lax").await;
    let caller = lookup_session(&server.app, done.json["tokenId"].as_str().expect("a token"));
    assert_eq!(&*caller.expect("a session").session.data.properties["AuthType"], "ScriptedDecisionNode");
}
