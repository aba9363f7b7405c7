//! A script can verify the first factor, such as a password in another system.

use super::*;
use crate::support::journeys::Plan;
use base64::{Engine, engine::general_purpose::STANDARD};

const SCRIPT: &str = "5e3f4b1c-0000-4000-8000-000000000002";
const CHECK: &str = r#"var typed = nodeState.get("password"); action.goTo(typed == "external" ? "true" : "false");"#;

/// Returns a realm that requires MFA, and the secret of the user's authenticator app.
async fn setup() -> (Realm, Vec<u8>) {
    let realm = Realm::new().await;
    let (secret, _) = realm.enrol().await;

    let script = json!({"name": "external", "context": "AUTHENTICATION_TREE_DECISION_NODE", "language": "JAVASCRIPT",
        "evaluatorVersion": "2.0", "script": STANDARD.encode(CHECK)});
    realm.set(&format!("scripts/{SCRIPT}"), script).await;
    (realm, secret)
}

/// Stores a journey in which a code follows both outcomes of the script.
async fn journey(realm: &Realm, name: &str, asks_for_password: bool, more: Value) {
    let script = merged(json!({"script": SCRIPT, "outcomes": ["true", "false"]}), &more);
    let after_name: &[_] = if asks_for_password { &[("outcome", "password")] } else { &[("outcome", "script")] };
    let plan: [Plan<'_>; 4] = [
        ("name", "UsernameCollectorNode", json!({}), after_name),
        ("password", "PasswordCollectorNode", json!({}), &[("outcome", "script")]),
        ("script", "ScriptedDecisionNode", script, &[("true", "code"), ("false", "code")]),
        ("code", "OathTokenVerifierNode", json!({}), &[("successOutcome", "SUCCESS"), ("failureOutcome", "FAILURE")]),
    ];
    realm.tree_with(&"/alpha".into(), name, &plan, json!({})).await;
}

/// Whether a journey ends with a session after these entries and a code. Otherwise it must ask for the local password.
async fn signs_in(realm: &Realm, secret: &[u8], name: &str, entries: &[&str]) -> bool {
    let mut step =
        realm.authenticate_in("/alpha", &format!("?authIndexType=service&authIndexValue={name}")).send().await;
    for entry in entries {
        step = realm.answer(&step, &[entry]).await;
    }
    let last = realm.answer(&step, &[&realm.otp(secret).await]).await;

    let has_session = last.json["tokenId"].is_string();
    assert!(has_session || last.json["callbacks"][0]["type"] == "PasswordCallback", "{}", last.text);
    has_session
}

#[apply(async_test!)]
async fn a_script_counts_for_the_user_to_whom_its_typed_name_is_resolved() {
    let (realm, secret) = setup().await;
    realm.set("users/demo", json!({"mail": ["demo@example.com"]})).await;
    let script = json!({"script": SCRIPT, "outcomes": ["true", "false"], "firstFactorOutcome": "true"});
    let plan = |after_script: &'static [(&'static str, &'static str)]| -> [Plan<'_>; 6] {
        [
            ("name", "UsernameCollectorNode", json!({}), &[("outcome", "password")]),
            ("password", "PasswordCollectorNode", json!({}), &[("outcome", "script")]),
            ("script", "ScriptedDecisionNode", script.clone(), after_script),
            ("again", "UsernameCollectorNode", json!({}), &[("outcome", "find")]),
            ("find", "IdentifyExistingUserNode", json!({}), &[("true", "code"), ("false", "FAILURE")]),
            (
                "code",
                "OathTokenVerifierNode",
                json!({}),
                &[("successOutcome", "SUCCESS"), ("failureOutcome", "FAILURE")],
            ),
        ]
    };
    realm.tree_with(&"/alpha".into(), "Same", &plan(&[("true", "find"), ("false", "FAILURE")]), json!({})).await;
    realm.tree_with(&"/alpha".into(), "Other", &plan(&[("true", "again"), ("false", "FAILURE")]), json!({})).await;

    assert!(signs_in(&realm, &secret, "Same", &["demo@example.com", "external"]).await);
    assert!(!signs_in(&realm, &secret, "Other", &["eve@example.com", "external", "demo@example.com"]).await);
}

/// A node with its type and configuration.
type Link = (&'static str, Value);

/// Stores a script, and returns a node that runs it.
async fn scripted(realm: &Realm, number: u8, source: &str, more: Value) -> Link {
    let id = format!("5e3f4b1c-0000-4000-8000-0000000001{number:02}");
    let script = json!({"name": id, "context": "AUTHENTICATION_TREE_DECISION_NODE", "language": "JAVASCRIPT",
        "evaluatorVersion": "2.0", "script": STANDARD.encode(source)});
    realm.set(&format!("scripts/{id}"), script).await;

    ("ScriptedDecisionNode", merged(json!({"script": id, "outcomes": ["true", "false"]}), &more))
}

/// Stores a journey of these nodes and a code. The outcome `false` starts it over.
async fn sequence(realm: &Realm, name: &str, links: &[&Link]) {
    let ids: Vec<String> = (0..=links.len()).map(|n| n.to_string()).collect();
    let connections: Vec<_> =
        ids[1..].iter().map(|next| [("outcome", next.as_str()), ("true", next.as_str()), ("false", "0")]).collect();

    let mut plan: Vec<Plan<'_>> = Vec::new();
    for (n, (node_type, config)) in links.iter().copied().enumerate() {
        let decides = matches!(*node_type, "ScriptedDecisionNode" | "IdentifyExistingUserNode");
        let outcomes = if decides { &connections[n][1..] } else { &connections[n][..1] };
        plan.push((ids[n].as_str(), *node_type, config.clone(), outcomes));
    }
    let ends = [("successOutcome", "SUCCESS"), ("failureOutcome", "FAILURE")];
    plan.push((ids[links.len()].as_str(), "OathTokenVerifierNode", json!({}), &ends[..]));
    realm.tree_with(&"/alpha".into(), name, &plan, json!({})).await;
}

#[apply(async_test!)]
async fn a_script_counts_for_a_mapped_name_unless_the_caller_can_choose_the_user() {
    const SETS_MAIL: &str = r#"if (nodeState.get("username") == "EMP-3") {
        nodeState.putShared("objectAttributes", {mail: "demo@example.com"}); }"#;
    const MAPS: &str = r#"nodeState.putShared("username", "demo"); action.goTo("true");"#;

    for needs_declaration in [false, true] {
        let (realm, secret) = setup().await;
        realm.set("users/demo", json!({"mail": ["demo@example.com"]})).await;
        realm.set("users/eve", json!({"userpassword": PASSWORD})).await;
        realm.set_security("scriptFactorsNeedDeclaration", needs_declaration).await;

        let declared = if needs_declaration { json!({"firstFactorOutcome": "true"}) } else { json!({}) };
        let check = scripted(&realm, 1, CHECK, declared.clone()).await;
        let sets_mail = scripted(&realm, 2, &format!("{SETS_MAIL} {CHECK}"), declared).await;
        let map = scripted(&realm, 3, MAPS, json!({"inputs": ["username", "objectAttributes"]})).await;
        let name = ("UsernameCollectorNode", json!({}));
        let password = ("PasswordCollectorNode", json!({}));
        let mail = ("AttributeCollectorNode", json!({"attributesToCollect": ["mail"]}));
        let surname = ("AttributeCollectorNode", json!({"attributesToCollect": ["sn"]}));
        let set = ("SetStateNode", json!({"attributes": {"username": "demo"}}));
        let find = ("IdentifyExistingUserNode", json!({}));

        let cases: [(&[&Link], &[&str], bool); 10] = [
            (&[&name, &password, &sets_mail, &find], &["EMP-3", "external"], true),
            (&[&name, &surname, &password, &sets_mail, &find], &["EMP-3", "Doe", "external"], true),
            (&[&name, &password, &check, &set], &["EMP-3", "external"], true),
            (&[&name, &password, &check, &map], &["EMP-3", "external"], true),
            (&[&name, &password, &check, &map], &["EPM-3", "wrong", "EMP-3", "external"], true),
            (&[&name, &password, &check, &set], &["eve", "external"], false),
            (&[&name, &mail, &password, &check, &find], &["EMP-9", "demo@example.com", "external"], false),
            (&[&name, &mail, &password, &check, &map], &["EMP-9", "demo@example.com", "external"], false),
            (&[&name, &password, &check, &mail, &find], &["EMP-9", "external", "demo@example.com"], false),
            (&[&name, &password, &sets_mail, &find], &["EMP-3", "wrong", "EMP-9", "external"], false),
        ];
        for (n, (links, entries, expected)) in cases.into_iter().enumerate() {
            let tree = format!("Case{n}");
            sequence(&realm, &tree, links).await;
            assert_eq!(signs_in(&realm, &secret, &tree, entries).await, expected, "{tree}, {needs_declaration}");
        }
    }
}

#[apply(async_test!)]
async fn only_the_declared_outcome_is_a_first_factor() {
    let (realm, secret) = setup().await;
    journey(&realm, "Declared", true, json!({"firstFactorOutcome": "true"})).await;
    journey(&realm, "Silent", true, json!({})).await;

    assert!(signs_in(&realm, &secret, "Declared", &["demo", "external"]).await);
    assert!(!signs_in(&realm, &secret, "Declared", &["demo", "wrong"]).await);
    assert!(!signs_in(&realm, &secret, "Silent", &["demo", "external"]).await);

    let risk = realm.finding("firstFactorOutcome").await.expect("a finding");
    assert!(risk.contains("Silent") && !risk.contains("Declared"), "{risk}");

    let node = "realm-config/authentication/authenticationtrees/nodes/ScriptedDecisionNode/Silent-script";
    realm.set(node, json!({"script": SCRIPT, "outcomes": ["true", "false"], "firstFactorOutcome": "true"})).await;
    assert!(signs_in(&realm, &secret, "Silent", &["demo", "external"]).await);
    assert_eq!(realm.finding("firstFactorOutcome").await, None);
}

#[apply(async_test!)]
async fn in_a_realm_of_an_earlier_release_a_script_that_accepts_a_password_is_a_first_factor() {
    let (realm, secret) = setup().await;
    realm.set_security("scriptFactorsNeedDeclaration", false).await;
    journey(&realm, "External", true, json!({})).await;
    assert!(signs_in(&realm, &secret, "External", &["demo", "external"]).await);
    assert!(!signs_in(&realm, &secret, "External", &["demo", "wrong"]).await);

    let accepts_all = STANDARD.encode(r#"action.goTo("true");"#);
    let script = json!({"name": "external", "context": "AUTHENTICATION_TREE_DECISION_NODE", "language": "JAVASCRIPT",
        "evaluatorVersion": "2.0", "script": accepts_all});
    realm.set(&format!("scripts/{SCRIPT}"), script).await;
    journey(&realm, "NameOnly", false, json!({})).await;
    assert!(!signs_in(&realm, &secret, "NameOnly", &["demo"]).await);

    let risk = realm.finding("security.scriptFactorsNeedDeclaration").await.expect("a finding");
    assert!(risk.contains("External"), "{risk}");
}
