//! Policies whose conditions are scripts.

use super::{ALPHA, PolicyRealm, policy, with};
use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::{Value, json};

const OFFICE: &str = "5d0c6a0e-3f1b-4a55-9c3e-2b7d1f0a9e01";
const OTHER: &str = "5d0c6a0e-3f1b-4a55-9c3e-2b7d1f0a9e02";

impl PolicyRealm {
    async fn script(&self, id: &str, context: &str, source: &str) {
        let body = json!({"name": id, "script": STANDARD.encode(source), "language": "JAVASCRIPT", "context": context});
        let reply = self.server.admin_send("PUT", &format!("{ALPHA}/scripts/{id}"), body).await;
        assert!(reply.status < 300, "{}", reply.text);
    }

    /// Returns the first row of an action, which has to succeed.
    async fn first(&self, action: &str, subject: Value, environment: Value) -> Value {
        let mut body = json!({"application": "w", "subject": subject, "environment": environment});
        match action {
            "evaluateTree" => body["resource"] = json!("api://w/r"),
            _ => body["resources"] = json!(["api://w/r"]),
        }
        let reply = self.send("POST", &format!("policies?_action={action}"), &body).await;
        assert_eq!(reply.status, 200, "{}", reply.text);
        reply.json[0].clone()
    }
}

fn scripted(name: &str, id: &str) -> Value {
    let body = with(policy(name), "condition", json!({"type": "Script", "scriptId": id}));
    with(body, "resources", json!(["api://w/r"]))
}

fn c1() -> Value {
    json!({"claims": {"sub": "x", "subject": "c1"}})
}

#[apply(async_test!)]
async fn a_script_decides_wherever_a_decision_is_asked_for() {
    let service = PolicyRealm::with_w().await;
    let source =
        "authorized = environment.get('place').contains('office') && resourceURI === 'api://w/r' && username === 'x';
        if (authorized) { responseAttributes.put('floor', ['3']); ttl = 1900000000000 }
        else advice.put('Where', ['office'])";
    service.script(OFFICE, "POLICY_CONDITION", source).await;
    service.policy(&scripted("r", OFFICE)).await;
    for action in ["evaluate", "evaluateTree", "explain"] {
        let place = |place: &str| json!({"place": [place]});
        let row = service.first(action, c1(), place("office")).await;
        assert_eq!(
            (&row["actions"], &row["ttl"]),
            (&json!({"GRANT": true}), &json!(1_900_000_000_000_i64)),
            "{action}"
        );
        assert_eq!(row["attributes"], json!({"floor": ["3"]}), "{action}");
        let row = service.first(action, c1(), place("home")).await;
        assert_eq!((&row["actions"], &row["advices"]), (&json!({}), &json!({"Where": ["office"]})), "{action}");
    }
}

#[apply(async_test!)]
async fn a_script_knows_the_user_and_the_session() {
    let service = PolicyRealm::with_w().await;
    let mona = service.user("mona").await;
    let source = "authorized = identity.getAttribute('mail').iterator().next() == 'mona@example.com'
        && session.getProperty('UserToken') == 'mona' && username.indexOf('id=mona,ou=user,o=alpha') === 0";
    service.script(OFFICE, "POLICY_CONDITION", source).await;
    service.policy(&with(scripted("r", OFFICE), "subject", json!({"type": "AuthenticatedUsers"}))).await;
    let row = service.first("evaluate", json!({"ssoToken": mona}), json!({})).await;
    assert_eq!(row["actions"], json!({"GRANT": true}));
}

/// Also under `NOT`, which turns "not met" into "met".
#[apply(async_test!)]
async fn a_script_that_fails_grants_nothing() {
    let service = PolicyRealm::with_w().await;
    service.script(OFFICE, "POLICY_CONDITION", "authorized = true; nothing.x").await;
    service.script(OTHER, "OIDC_CLAIMS", "authorized = true").await;
    for (n, id) in [OFFICE, OTHER, "5d0c6a0e-3f1b-4a55-9c3e-2b7d1f0a9e03"].into_iter().enumerate() {
        let script = json!({"type": "Script", "scriptId": id});
        service.policy(&scripted(&format!("p{n}"), id)).await;
        let not = json!({"type": "NOT", "condition": script});
        service.policy(&with(scripted(&format!("n{n}"), id), "condition", not)).await;
    }
    assert_eq!(service.first("evaluate", c1(), json!({})).await["actions"], json!({}));
}

#[apply(async_test!)]
async fn equal_scripts_run_once_and_different_ones_follow_each_other() {
    let service = PolicyRealm::with_w().await;
    let source = "authorized = true; responseAttributes.put('run', [String(java.util.UUID.randomUUID())])";
    service.script(OFFICE, "POLICY_CONDITION", source).await;
    let second = "authorized = true; responseAttributes.put('second', ['yes'])";
    service.script(OTHER, "POLICY_CONDITION_NEXT_GEN", second).await;
    service.policy(&scripted("a", OFFICE)).await;
    let script = |id: &str| json!({"type": "Script", "scriptId": id});
    let both = json!({"type": "AND", "conditions": [script(OFFICE), script(OTHER)]});
    service.policy(&with(scripted("b", OFFICE), "condition", both)).await;
    let attributes = &service.first("evaluate", c1(), json!({})).await["attributes"];
    assert_eq!((attributes["run"].as_array().map(Vec::len), &attributes["second"]), (Some(1), &json!(["yes"])));
}

#[apply(async_test!)]
async fn a_question_for_too_many_scripts_has_no_answer() {
    let service = PolicyRealm::with_w().await;
    service.script(OFFICE, "POLICY_CONDITION", "authorized = true").await;
    service.policy(&with(scripted("all", OFFICE), "resources", json!(["api://w/*"]))).await;
    let resources: Vec<String> = (0..1001).map(|n| format!("api://w/{n}")).collect();
    let body = json!({"application": "w", "subject": c1(), "resources": resources});
    let reply = service.send("POST", "policies?_action=evaluate", &body).await;
    assert_eq!(reply.error(), (400, "The request causes too much work: ask for less at once"));
}

#[apply(async_test!)]
async fn scripts_ask_the_policies_of_their_realm() {
    use quorate_decisions::for_scripts;
    use quorate_scripts::{http::depth, run::Runner};
    const CONTEXT: &str = "OAUTH2_AUTHORIZE_ENDPOINT_DATA_PROVIDER_NEXT_GEN";
    let service = PolicyRealm::with_w().await;
    service.script(OFFICE, "POLICY_CONDITION", "authorized = environment.get('place').contains('office')").await;
    service.policy(&scripted("r", OFFICE)).await;
    let source = "var c1 = {claims: {sub: 'x', subject: 'c1'}};
        function ask(subject, place) {
            try { return String(policy.evaluate(subject, 'w', ['api://w/r'], {place: [place]})[0].actions.GRANT === true) }
            catch (e) { return e.javaException.getMessage() }
        }
        ({office: ask(c1, 'office'), home: ask(c1, 'home'), nobody: ask({ssoToken: 'x'}, 'office'),
          tree: policy.evaluateTree(c1, 'w', 'api://w/r', {place: ['office']})[0].resource})";
    service.script(OTHER, CONTEXT, source).await;
    let (http, realm) =
        (actix_web::test::TestRequest::default().to_http_request(), quorate_raft::RealmPath::from("/alpha"));
    let policies = Some(for_scripts::access(quorate_app::testing::consistent(&service.server.app)));
    let runner = Runner { app: &service.server.app, realm: &realm, http: &http, policies };
    let expected = json!({"office": "true", "home": "false", "nobody": "Invalid value subject", "tree": "api://w/r"});
    assert_eq!(runner.run(&[CONTEXT], OTHER, serde_json::Map::new()).await, Ok(expected));
    assert_eq!(depth(&http), 0);
    let within_policy = Runner { policies: None, ..runner };
    assert!(within_policy.run(&[CONTEXT], OTHER, serde_json::Map::new()).await.is_err());
}
