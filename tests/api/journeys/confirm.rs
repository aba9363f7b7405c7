//! Tests of transactional authorization over HTTP, in the order of its steps.

use crate::support::{
    Response, TestServer,
    journeys::{PASSWORD, Plan, named, token, types},
};
use futures_util::future::join_all;
use quorate_app::testing::lookup_session;
use quorate_raft::{
    Command, Kind, RealmPath,
    limits::{MAX_STRATEGY_BYTES, MAX_TRANSACTIONS_OF},
    sessions::UpdateSession,
};
use serde_json::{Value, json};
use std::{collections::BTreeMap, sync::atomic::Ordering};

const UNREADABLE: (u16, &str) = (401, "Unable to read transaction.");

impl TestServer {
    /// Creates a deployment with policy set `w` and tree `Approve`, which asks for the password.
    async fn with_policies() -> Self {
        let server = Self::for_journeys().await;
        let w = json!({"uuid": "W", "name": "W", "patterns": ["api://w/*"], "actions": {"PAY": true}});
        server.admin_create("/resourcetypes?_action=create", &w).await;
        let set = json!({"name": "w", "applicationType": "iPlanetAMWebAgentService", "resourceTypeUuids": ["W"]});
        server.admin_create("/applications?_action=create", &set).await;
        let plan: &[Plan<'_>] = &[
            ("name", "UsernameCollectorNode", json!({}), &[("outcome", "password")]),
            ("password", "PasswordCollectorNode", json!({}), &[("outcome", "decide")]),
            ("decide", "DataStoreDecisionNode", json!({}), &[("true", "SUCCESS"), ("false", "FAILURE")]),
        ];
        server.authentication_settings(json!({"trees": {"authenticationTreeCookieHttpOnly": false}})).await;
        server.tree_with(&RealmPath::root(), "Approve", plan, json!({"transactionalOnly": true})).await;
        server
    }

    async fn admin_create(&self, path: &str, body: &Value) -> Response {
        let reply = self.admin_send("POST", path, body.clone()).await;
        assert!([200, 201].contains(&reply.status), "{path}: {}", reply.text);
        reply
    }

    /// Creates a policy that lets authenticated users pay at `api://w/{name}` under `condition`.
    async fn policy(&self, name: &str, condition: Value) {
        self.policy_on(name, name, condition).await;
    }

    async fn policy_on(&self, name: &str, resource: &str, condition: Value) {
        let body = json!({
            "name": name, "active": true, "applicationName": "w", "resourceTypeUuid": "W",
            "resources": [format!("api://w/{resource}")], "actionValues": {"PAY": true},
            "subject": {"type": "AuthenticatedUsers"}, "condition": condition,
        });
        self.admin_create("/policies?_action=create", &body).await;
    }

    /// Returns the decisions for `owner`, who presents these transaction ids.
    async fn evaluate(&self, action: &str, owner: &str, resources: &[&str], ids: &[&str]) -> Vec<Value> {
        let mut body = json!({"application": "w", "subject": {"ssoToken": owner}, "environment": {}});
        match action {
            "evaluateTree" => body["resource"] = json!(resources[0]),
            _ => body["resources"] = json!(resources),
        }
        if !ids.is_empty() {
            body["environment"]["TxId"] = json!(ids);
        }
        let reply = self.admin_create(&format!("/policies?_action={action}"), &body).await;
        reply.json.as_array().expect("rows").clone()
    }

    /// Returns the decision for `api://w/{name}`.
    async fn pay(&self, owner: &str, name: &str, ids: &[&str]) -> Value {
        self.evaluate("evaluate", owner, &[&format!("api://w/{name}")], ids).await.remove(0)
    }

    /// Returns the transaction id in a denial.
    async fn required(&self, owner: &str, name: &str) -> String {
        wanted(&self.pay(owner, name, &[]).await)
    }

    /// Starts to confirm the transaction `id`.
    async fn confirming(&self, owner: &str, id: &str) -> Response {
        self.authenticate(&format!("?authIndexType=transaction&authIndexValue={id}")).session(owner).send().await
    }

    /// Answers the tree `Approve` to confirm the transaction `id`, successfully or not.
    async fn confirm(&self, owner: &str, id: &str, name: &str, password: &str) -> Response {
        let step = self.confirming(owner, id).await;
        let step = self.submit_as(owner, &step, json!(name)).await;
        self.submit_as(owner, &step, json!(password)).await
    }

    async fn submit_as(&self, owner: &str, step: &Response, value: Value) -> Response {
        let body = crate::support::journeys::filled_in(step, &[value]);
        self.authenticate("").session(owner).json(&body).send().await
    }
}

fn by(strategy: &str, specifier: &str) -> Value {
    json!({"type": "Transaction", "authenticationStrategy": strategy, "strategySpecifier": specifier})
}

fn approved() -> Value {
    by("AuthenticateToTreeConditionAdvice", "Approve")
}

/// Returns the transaction id in a decision that requires confirmation.
fn wanted(row: &Value) -> String {
    assert_eq!((&row["actions"], &row["ttl"]), (&json!({}), &json!(0)), "{row}");
    let ids = row["advices"]["TransactionConditionAdvice"].as_array().expect("advice");
    assert_eq!(ids.len(), 1, "{row}");
    ids[0].as_str().expect("an id").to_owned()
}

fn is_paid(row: &Value) -> bool {
    let paid = row["actions"] == json!({"PAY": true});
    assert!(!paid || (row["advices"] == json!({}) && row["ttl"] == json!(0)), "{row}");
    paid
}

fn unreadable(reply: &Response) {
    assert_eq!(reply.error(), UNREADABLE);
    assert_eq!((&reply.json["reason"], &reply.json["detail"]["errorCode"]), (&json!("Unauthorized"), &json!("128")));
}

/// The whole flow: denial, confirmation, and one permitted request.
#[apply(async_test!)]
async fn what_is_confirmed_is_allowed_once() {
    let server = TestServer::with_policies().await;
    server.policy("pay", approved()).await;
    let owner = server.login().await;
    let id = server.required(&owner, "pay").await;
    assert_eq!(uuid::Uuid::parse_str(&id).expect("a UUID").get_version_num(), 4);
    assert_ne!(server.required(&owner, "pay").await, id, "each its own");
    assert_ne!(wanted(&server.pay(&owner, "pay", &[&id]).await), id, "not confirmed yet");

    let step = server.confirming(&owner, &id).await;
    assert_eq!(types(&step), ["NameCallback"]);
    assert_ne!(wanted(&server.pay(&owner, "pay", &[&id]).await), id, "in progress");
    unreadable(&server.confirming(&owner, &id).await);
    let step = server.submit_as(&owner, &step, json!("demo")).await;
    let done = server.submit_as(&owner, &step, json!(PASSWORD)).await;
    assert_eq!(token(&done), owner, "the session is what it was");
    assert_eq!((&done.json["successUrl"], &done.json["realm"]), (&json!("/am/console"), &json!("/")));
    assert!(done.header("Set-Cookie").is_none());

    let row = server.pay(&owner, "pay", &[&id]).await;
    assert!(is_paid(&row), "{row}");
    assert_ne!(wanted(&server.pay(&owner, "pay", &[&id]).await), id, "used");
    unreadable(&server.confirming(&owner, &id).await);

    // If the realm hides tokens from scripts, this response does not contain the token either.
    server.authentication_settings(json!({})).await;
    let id = server.required(&owner, "pay").await;
    for password in [PASSWORD, "wrong"] {
        let done = server.confirm(&owner, &server.required(&owner, "pay").await, "demo", password).await;
        assert_eq!((done.status, &done.json["tokenId"]), (200, &json!("")), "{}", done.text);
    }
    unreadable(&server.confirming("", &id).await);
}

/// AuthZEN requires confirmation as well: the response has the transaction in `context`, and a confirmation is valid
/// once.
#[apply(async_test!)]
async fn a_question_of_authzen_asks_for_confirmation_too() {
    let server = TestServer::with_policies().await;
    server.policy("pay", approved()).await;
    let owner = server.login().await;
    let ask = async |ids: &[&str]| {
        let body = json!({
            "subject": {"type": "session", "id": owner}, "action": {"name": "PAY"},
            "resource": {"type": "w", "id": "api://w/pay"}, "context": {"TxId": ids},
        });
        let headers = [("iPlanetDirectoryPro", server.admin.as_str()), ("Content-Type", "application/json")];
        let path = "/am/realms/root/access/v1/evaluation";
        let answer = crate::authzen::call(&server, "POST", path, &headers, &body.to_string()).await;
        assert_eq!(answer.status, 200);
        answer.json
    };
    let id = |denied: Value| {
        assert_eq!((&denied["decision"], &denied["context"]["ttl"]), (&json!(false), &json!(0)), "{denied}");
        denied["context"]["advices"]["TransactionConditionAdvice"][0].as_str().expect("an id").to_owned()
    };
    let first = id(ask(&[]).await);
    assert_ne!(id(ask(&[&first]).await), first, "not confirmed yet");
    assert_eq!(server.confirm(&owner, &first, "demo", PASSWORD).await.status, 200);
    assert_eq!(ask(&[&first]).await, json!({"decision": true, "context": {"ttl": 0}}));
    assert_ne!(id(ask(&[&first]).await), first, "used");
}

/// All callers who cannot confirm a transaction get the same error.
#[apply(async_test!)]
async fn only_the_session_that_was_asked_confirms() {
    let server = TestServer::with_policies().await;
    server.policy("pay", approved()).await;
    server.store_user("other", json!({})).await;
    let (owner, again) = (server.login().await, server.login().await);
    let other = token(&server.login_with_headers(&named("Example"), "other", PASSWORD).await);
    let id = server.required(&owner, "pay").await;
    for (session, id) in [(&other, id.as_str()), (&again, &id), (&owner, "x"), (&owner, &id.to_uppercase())] {
        unreadable(&server.confirming(session, id).await);
    }
    unreadable(&server.authenticate(&format!("?authIndexType=transaction&authIndexValue={id}")).send().await);
    assert_eq!(server.authenticate("?authIndexType=transaction").session(&owner).send().await.status, 400);
    // Authentication as another user confirms nothing.
    let reply = server.confirm(&owner, &id, "other", PASSWORD).await;
    assert_eq!((reply.status, &reply.json["detail"]["errorCode"]), (401, &json!("124")));
    assert!(!is_paid(&server.pay(&owner, "pay", &[&id]).await));
    // A confirmation is valid only for its user, resource and strategy.
    server.policy("sell", approved()).await;
    server.policy("give", by("AuthenticateToTreeConditionAdvice", "Other")).await;
    let id = server.required(&owner, "pay").await;
    assert_eq!(server.confirm(&owner, &id, "demo", PASSWORD).await.status, 200);
    for (session, name) in [(&other, "pay"), (&owner, "sell"), (&owner, "give")] {
        assert!(!is_paid(&server.pay(session, name, &[&id]).await), "{name}");
    }
    assert!(is_paid(&server.pay(&again, "pay", &[&id]).await), "another session of the same user");
}

/// A failed journey returns 200, and the transaction cannot be used.
#[apply(async_test!)]
async fn a_failed_journey_confirms_nothing() {
    let server = TestServer::with_policies().await;
    server.policy("pay", approved()).await;
    server.policy("broken", by("Authenticate to Tree", "Broken")).await;
    server.tree("Broken", &[("x", "NoSuchNode", json!({}), &[("outcome", "SUCCESS")])]).await;
    let owner = server.login().await;
    let id = server.required(&owner, "pay").await;
    let reply = server.confirm(&owner, &id, "demo", "wrong").await;
    assert_eq!(token(&reply), owner);
    assert!(!is_paid(&server.pay(&owner, "pay", &[&id]).await));
    unreadable(&server.confirming(&owner, &id).await);
    let id = server.required(&owner, "broken").await;
    assert_eq!(token(&server.confirming(&owner, &id).await), owner);
    assert!(!is_paid(&server.pay(&owner, "broken", &[&id]).await));
    // If the session has ended in the meantime, nothing is confirmed.
    let id = server.required(&owner, "pay").await;
    let step = server.confirming(&owner, &id).await;
    let step = server.submit_as(&owner, &step, json!("demo")).await;
    let caller = lookup_session(&server.app, &owner).expect("a session");
    assert_eq!(quorate_app::identity::sessions::end(&server.app, &caller).await, Ok(true));
    assert_eq!(
        server
            .authenticate("")
            .json(crate::support::journeys::filled_in(&step, &[json!(PASSWORD)]))
            .send()
            .await
            .status,
        401
    );
    let again = server.login().await;
    assert!(!is_paid(&server.pay(&again, "pay", &[&id]).await));
    // Without quorum the response is 503; with quorum the request succeeds again (G7).
    let id = server.required(&again, "pay").await;
    server.consensus.cut_off.store(true, Ordering::Relaxed);
    assert_eq!(server.confirming(&again, &id).await.status, 503);
    server.consensus.cut_off.store(false, Ordering::Relaxed);
    assert_eq!(server.confirm(&again, &id, "demo", PASSWORD).await.status, 200);
    assert!(is_paid(&server.pay(&again, "pay", &[&id]).await));
}

/// Tests strategies by their stored names and by the labels in the UI. In composite advice, other advice has precedence
/// over a transaction.
#[apply(async_test!)]
async fn strategies_say_how() {
    let server = TestServer::with_policies().await;
    server.put(Kind::AuthenticationModule, "datastore/strong", &json!({"authenticationLevel": 7})).await;
    server
        .authentication_settings(
            json!({"trees": {"authenticationTreeCookieHttpOnly": false}, "security": {"moduleBasedAuthEnabled": true}}),
        )
        .await;
    let owner = server.login().await;
    let name = ["NameCallback"].as_slice();
    let both = ["NameCallback", "PasswordCallback"].as_slice();
    let rows = [
        ("AuthenticateToTreeConditionAdvice", "Approve", Ok(name)),
        ("Authenticate to Tree", "/:Approve", Ok(name)),
        ("AuthenticateToServiceConditionAdvice", "Example", Ok(name)),
        ("Authenticate to Chain", "ldapService", Ok(both)),
        ("AuthenticateToRealmConditionAdvice", "/", Ok(both)),
        ("Authenticate to Realm", "/alpha", Err(400)),
        ("AuthLevelConditionAdvice", "7", Ok(both)),
        ("Auth Level", "8", Err(400)),
        ("AuthSchemeConditionAdvice", "strong", Ok(both)),
        ("Authenticate to Module", "nosuch", Err(404)),
        ("Authenticate to Tree", "nosuch", Err(400)),
        ("magic", "x", Err(400)),
    ];
    for (n, (strategy, specifier, expected)) in rows.into_iter().enumerate() {
        let policy = format!("p{n}");
        server.policy(&policy, by(strategy, specifier)).await;
        let id = server.required(&owner, &policy).await;
        let step = server.confirming(&owner, &id).await;
        match expected {
            Ok(callbacks) => assert_eq!(types(&step), callbacks, "{strategy} {specifier}: {}", step.text),
            Err(status) => {
                assert_eq!(step.status, status, "{strategy} {specifier}: {}", step.text);
                assert_eq!(server.confirming(&owner, &id).await.status, status, "it was not begun");
            }
        }
    }
    // A tree for transactions only cannot be used otherwise.
    assert_eq!(server.start_journey("Approve").await.error(), (400, "No Configuration found"));
    let pair = |name: &str, value: &str| {
        format!("<AttributeValuePair><Attribute name=\"{name}\"/><Value>{value}</Value></AttributeValuePair>")
    };
    let id = server.required(&owner, "p0").await;
    let transaction = pair("TransactionConditionAdvice", &id);
    let other = pair("AuthenticateToServiceConditionAdvice", "Example");
    let ask = |advice: String| {
        let encoded: String = advice.bytes().map(|byte| format!("%{byte:02X}")).collect();
        server.authenticate(&format!("?authIndexType=composite_advice&authIndexValue={encoded}")).session(&owner).send()
    };
    let kept = ask(format!("<Advices>{transaction}{other}</Advices>")).await;
    assert_eq!(token(&kept), owner, "the other advice comes first, and is satisfied");
    assert_eq!(types(&ask(format!("<Advices>{transaction}</Advices>")).await), ["NameCallback"]);
    unreadable(&ask(format!("<Advices>{transaction}</Advices>")).await);
}

/// A confirmation is used once (G4), here on one node; `tests/e2e/cluster` has the test for several nodes. Also tests
/// several policies, resources and logical conditions.
#[apply(async_test!)]
async fn of_many_who_use_it_one_does() {
    let server = TestServer::with_policies().await;
    server.policy("pay", approved()).await;
    let owner = server.login().await;
    let id = server.required(&owner, "pay").await;
    assert_eq!(server.confirm(&owner, &id, "demo", PASSWORD).await.status, 200);
    let ids = [id.as_str()];
    let rows = join_all((0..8).map(|_| server.pay(&owner, "pay", &ids))).await;
    assert_eq!(rows.iter().filter(|row| is_paid(row)).count(), 1);
    let others: Vec<String> = rows.iter().filter(|row| !is_paid(row)).map(wanted).collect();
    assert_eq!(
        others.iter().collect::<std::collections::BTreeSet<_>>().len(),
        7,
        "each its own, which can be confirmed"
    );
    assert_eq!(server.confirm(&owner, &others[0], "demo", PASSWORD).await.status, 200);
    assert!(is_paid(&server.pay(&owner, "pay", &[&others[0]]).await));

    // Two policies require one transaction each, so the request needs both ids.
    server.policy("two", approved()).await;
    server.policy_on("more", "two", by("Authenticate to Tree", "Example")).await;
    let both = async || {
        let row = server.pay(&owner, "two", &[]).await;
        let ids: Vec<String> =
            serde_json::from_value(row["advices"]["TransactionConditionAdvice"].clone()).expect("ids");
        assert_eq!(ids.len(), 2, "{row}");
        for id in &ids {
            assert_eq!(server.confirm(&owner, id, "demo", PASSWORD).await.status, 200);
        }
        ids
    };
    let ids = both().await;
    assert!(is_paid(&server.pay(&owner, "two", &[&ids[0], &ids[1]]).await));
    let ids = both().await;
    assert!(!is_paid(&server.pay(&owner, "two", &[&ids[0]]).await));
    assert!(!is_paid(&server.pay(&owner, "two", &[&ids[0], &ids[1]]).await), "one of them was used");

    // A condition that is not needed creates no transaction.
    let before = server.app.views().transactions.len();
    let or = json!({"type": "OR", "conditions": [approved(), {"type": "AuthLevel", "authLevel": 0}]});
    server.policy("or", or).await;
    assert_eq!(server.pay(&owner, "or", &[]).await["actions"], json!({"PAY": true}));
    assert_eq!(server.app.views().transactions.len(), before);
}

/// Test evaluations and token requests create no transactions. `evaluateTree` and AuthZEN behave like `evaluate`.
#[apply(async_test!)]
async fn whoever_asks_for_real_asks_for_it() {
    let server = TestServer::with_policies().await;
    server.policy("pay", approved()).await;
    let owner = server.login().await;
    let id = server.required(&owner, "pay").await;
    assert_eq!(server.confirm(&owner, &id, "demo", PASSWORD).await.status, 200);
    let open = || server.app.views().transactions.len();
    let before = open();
    let nobody = "00000000-0000-0000-0000-000000000000";
    for action in ["explain", "whatif"] {
        let keep = server.evaluate(action, &owner, &["api://w/pay"], &[]).await;
        if action == "explain" {
            assert_eq!(keep[0]["advices"]["TransactionConditionAdvice"], json!([nobody]), "{keep:?}");
            let known = server.evaluate(action, &owner, &["api://w/pay"], &[&id]).await;
            assert_eq!(known[0]["actions"], json!({"PAY": true}), "{known:?}");
        }
    }
    unreadable(&server.confirming(&owner, nobody).await);
    assert_eq!(open(), before);
    assert!(is_paid(&server.pay(&owner, "pay", &[&id]).await), "explaining has not used it");

    let tree = server.evaluate("evaluateTree", &owner, &["api://w/pay"], &[]).await;
    let id = wanted(&tree[0]);
    assert_eq!(server.confirm(&owner, &id, "demo", PASSWORD).await.status, 200);
    let tree = server.evaluate("evaluateTree", &owner, &["api://w/pay"], &[&id]).await;
    assert_eq!(tree[0]["actions"], json!({"PAY": true}), "{tree:?}");
    wanted(&server.evaluate("evaluateTree", &owner, &["api://w/pay"], &[&id]).await[0]);

    // Without a session, nobody could confirm the transaction.
    let claims = json!({"resources": ["api://w/pay"], "application": "w", "subject": {"claims": {"sub": "demo"}}});
    assert_eq!(server.admin_create("/policies?_action=evaluate", &claims).await.json[0]["advices"], json!({}));
}

/// `authIndexType=resource` uses the advice of the default policy set.
#[apply(async_test!)]
async fn a_resource_is_authenticated_for_as_its_policies_advise() {
    let server = TestServer::with_policies().await;
    let url = "76656a38-5f8e-401b-83aa-4ccb74ce88d2";
    let stronger = json!({"type": "AuthenticateToService", "authenticateToService": "Stronger"});
    let conditions = [
        ("docs", stronger.clone()),
        ("mine", json!({"type": "AuthenticateToService", "authenticateToService": "Example"})),
        ("else", json!({"type": "AuthenticateToRealm", "authenticateToRealm": "/elsewhere"})),
        ("pay", approved()),
        ("both", json!({"type": "AND", "conditions": [stronger, approved()]})),
    ];
    for (name, condition) in conditions {
        let body = json!({
            "name": name, "active": true, "applicationName": "iPlanetAMWebAgentService", "resourceTypeUuid": url,
            "resources": [format!("https://shop.test:443/{name}")], "actionValues": {"GET": true},
            "subject": {"type": "AuthenticatedUsers"}, "condition": condition,
        });
        server.admin_create("/policies?_action=create", &body).await;
    }
    server.tree("Stronger", &[("name", "UsernameCollectorNode", json!({}), &[("outcome", "SUCCESS")])]).await;
    let owner = server.login().await;
    let before = server.app.views().transactions.len();
    let ask = |name: &str| format!("?authIndexType=resource&authIndexValue=https%3A%2F%2Fshop.test%2F{name}");
    for name in ["docs", "both"] {
        let step = server.authenticate(&ask(name)).session(&owner).send().await;
        assert_eq!(types(&step), ["NameCallback"], "{name}: {}", step.text);
    }
    let none = (400, "No Configuration found");
    for name in ["mine", "else", "pay", "nothing"] {
        assert_eq!(server.authenticate(&ask(name)).session(&owner).send().await.error(), none, "{name}");
    }
    for query in [ask("docs"), "?authIndexType=resource&authIndexValue=%00".into(), "?authIndexType=resource".into()] {
        assert_eq!(server.authenticate(&query).send().await.error(), none, "{query}");
    }
    assert_eq!(server.app.views().transactions.len(), before, "asking opens nothing");
}

/// Limits for transactions (G8): many resources, many requests, long advice, and expiry.
#[apply(async_test!)]
async fn confirmations_are_bounded_and_end() {
    let server = TestServer::with_policies().await;
    server.policy("*", approved()).await;
    server.policy("long", by("Authenticate to Tree", &"x".repeat(MAX_STRATEGY_BYTES))).await;
    let owner = server.login().await;
    let resources: Vec<String> = (0..MAX_TRANSACTIONS_OF + 9).map(|n| format!("api://w/{n}")).collect();
    let resources: Vec<&str> = resources.iter().map(String::as_str).collect();
    for _ in 0..2 {
        let rows = server.evaluate("evaluate", &owner, &resources, &[]).await;
        let advised = rows.iter().filter(|row| row["advices"] != json!({})).count();
        assert_eq!((rows.len(), advised), (resources.len(), MAX_TRANSACTIONS_OF), "no more than can be open");
        assert!(rows.iter().all(|row| !is_paid(row)));
        assert_eq!(server.app.views().transactions.len(), MAX_TRANSACTIONS_OF);
    }
    // This policy cannot create a transaction and grants nothing; the other one still can.
    assert_eq!(server.pay(&owner, "long", &[]).await["actions"], json!({}));

    let id = server.required(&owner, "a").await;
    assert_eq!(server.confirm(&owner, &id, "demo", PASSWORD).await.status, 200);
    let late = server.required(&owner, "b").await;
    server.consensus.clock_offset_ms.fetch_add(180_000, Ordering::Relaxed);
    assert!(!is_paid(&server.pay(&owner, "a", &[&id]).await), "log time has ended it");
    unreadable(&server.confirming(&owner, &late).await);
}

/// The idle deadline of an application moves with each decision, and later decisions use it.
#[apply(async_test!)]
async fn idle_deadlines_move() {
    let server = TestServer::with_policies().await;
    let scheme =
        json!({"type": "AuthScheme", "authScheme": ["LDAP"], "applicationName": "till", "applicationIdleTimeout": 10});
    server.policy("till", scheme).await;
    let owner = server.login().await;
    let hash = lookup_session(&server.app, &owner).expect("a session").hash;
    let name = "am.protected.policy.AppIdleTimesoutAt.till";
    let deadline = || {
        let session = server.app.views().session(&hash).expect("a session");
        session.data.properties.get(name).map(|text| text.parse::<i64>().expect("a number"))
    };
    let ask = async |action: &str| {
        let body = json!({"application": "w", "subject": {"ssoToken": owner}, "resources": ["api://w/till"],
            "environment": {"requestAuthSchemes": ["LDAP"]}});
        server.admin_create(&format!("/policies?_action={action}"), &body).await.json[0].clone()
    };
    let explained = ask("explain").await;
    assert_eq!(explained["actions"], json!({"PAY": true}), "{explained}");
    let row = ask("evaluate").await;
    assert_eq!(row["actions"], json!({"PAY": true}));
    while deadline().is_none() {
        tokio::task::yield_now().await;
    }
    assert_eq!(deadline(), row["ttl"].as_i64(), "the one that was told, and not that of the explanation");
    // The deadline has passed, and the session is older: authentication is required again.
    let set = async |to: &str| {
        let changes = BTreeMap::from([(name.into(), Some(to.into()))]);
        quorate_app::testing::propose(&server.app, Command::UpdateSession(UpdateSession { hash, changes }))
            .await
            .expect("decided");
    };
    set("1").await;
    let row = ask("evaluate").await;
    assert_eq!(row["actions"], json!({"PAY": true}), "the login itself was not so long ago");
    while deadline() == Some(1) {
        tokio::task::yield_now().await;
    }
    assert_eq!(deadline(), row["ttl"].as_i64());
}
