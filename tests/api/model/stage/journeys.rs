//! The journeys of the realm. Each is stored when a case first uses it.

use super::{PUSH_CLASS, Stage};
use crate::{model::ops::Way, support::journeys::Plan};
use quorate_authn::journey::model::{FAILURE, SUCCESS};
use quorate_commands::transfer::frodo;
use serde_json::{Map, Value, json};

const TREES: &str = "realm-config/authentication/authenticationtrees";

impl Stage {
    /// Returns the parameters of `authenticate` that select a way to sign in.
    pub async fn parameters_of(&mut self, way: Way) -> String {
        let service = match way {
            Way::Chain => return String::new(),
            Way::Module => return "authIndexType=module&authIndexValue=DataStore".into(),
            Way::Enrolment => return "enrol=totp".into(),
            Way::Journey => self.tree("Confirmed", &confirmed()).await,
            Way::Remembered => self.tree("Remembered", &remembered()).await,
            Way::CodeOnly => self.tree("CodeOnly", &code_only()).await,
            Way::MailedCode(_) => self.tree("MailedCode", &mailed_code(self.smtp.port)).await,
            Way::Provider(_) => self.tree("Provider", &provider()).await,
            Way::Link(_) => self.tree("Link", &link()).await,
            Way::Reset(_) => self.shipped("ForgottenPassword").await,
            Way::Registration(..) => self.shipped("Registration").await,
        };
        format!("authIndexType=service&authIndexValue={service}")
    }

    /// Maps [`PUSH_CLASS`] to AM's push journey.
    pub async fn enable_push(&mut self) {
        if !self.installed.contains("Push") {
            let mapping = json!({ PUSH_CLASS: self.tree("Push", &push()).await });
            let provider = json!({"advancedOIDCConfig": {"loaMapping": mapping}});
            self.configure("PUT", "realm-config/services/oauth-oidc", provider).await;
        }
    }

    async fn tree(&mut self, name: &'static str, plan: &[Plan<'_>]) -> &'static str {
        if !self.installed.insert(name) {
            return name;
        }

        let id_of =
            |node: &str| if [SUCCESS, FAILURE].contains(&node) { node.to_owned() } else { format!("{name}-{node}") };
        let mut nodes = Map::new();
        for (node, node_type, config, outcomes) in plan {
            self.configure("PUT", &format!("{TREES}/nodes/{node_type}/{}", id_of(node)), config.clone()).await;

            let connections: Map<_, _> =
                outcomes.iter().map(|(outcome, to)| (outcome.to_string(), id_of(to).into())).collect();
            nodes.insert(id_of(node), json!({"displayName": node, "nodeType": node_type, "connections": connections}));
        }

        let tree = json!({"entryNodeId": id_of(plan[0].0), "nodes": nodes});
        self.configure("PUT", &format!("{TREES}/trees/{name}"), tree).await;
        name
    }

    /// Imports one of the journeys for self-service that the product ships.
    async fn shipped(&mut self, name: &'static str) -> &'static str {
        if self.installed.insert(name) {
            let file = include_str!("../../../../deploy/journeys/self-service.json");
            let mut export: Map<String, Value> = serde_json::from_str(file).expect("JSON");
            export["trees"].as_object_mut().expect("trees").retain(|tree, _| tree == name);

            for item in frodo::read(&export, "/alpha", &[]).expect("an export").items {
                let request = self.server.rest("PUT", &item.path()).session(&self.admin);
                let response = request.json(Value::from(item.body)).send().await;
                assert_eq!(response.status, 201, "{}", response.text);
            }
        }
        name
    }
}

/// Returns the nodes that ask for name and password. `check` has the outcomes of the check.
fn password_check(check: &'static [(&'static str, &'static str)]) -> [Plan<'static>; 3] {
    [
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "password")]),
        ("password", "PasswordCollectorNode", json!({}), &[("outcome", "check")]),
        ("check", "DataStoreDecisionNode", json!({}), check),
    ]
}

fn confirmed() -> Vec<Plan<'static>> {
    let question = json!({"prompt": "Continue?", "choices": ["yes"], "defaultChoice": "yes"});

    let mut plan = password_check(&[("true", "confirm"), ("false", FAILURE)]).to_vec();
    plan.push(("confirm", "ChoiceCollectorNode", question, &[("yes", SUCCESS)]));
    plan
}

fn remembered() -> Vec<Plan<'static>> {
    let mut plan: Vec<Plan<'_>> =
        vec![("cookie", "PersistentCookieDecisionNode", json!({}), &[("true", SUCCESS), ("false", "name")])];
    plan.extend(password_check(&[("true", "set"), ("false", FAILURE)]));
    plan.push(("set", "SetPersistentCookieNode", json!({}), &[("outcome", SUCCESS)]));
    plan
}

fn code_only() -> Vec<Plan<'static>> {
    let outcomes = &[("successOutcome", SUCCESS), ("failureOutcome", FAILURE), ("notRegisteredOutcome", FAILURE)];
    vec![
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "code")]),
        ("code", "OathTokenVerifierNode", json!({}), outcomes),
    ]
}

fn mailed_code(port: u16) -> Vec<Plan<'static>> {
    let sender = json!({"hostName": "127.0.0.1", "hostPort": port, "sslOption": "NON_SSL",
        "fromEmailAddress": "us@example.com", "emailContent": {"en": "{{OTP}}"}});
    vec![
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "make")]),
        ("make", "OneTimePasswordGeneratorNode", json!({}), &[("outcome", "send")]),
        ("send", "OneTimePasswordSmtpSenderNode", sender, &[("outcome", "ask")]),
        ("ask", "OneTimePasswordCollectorDecisionNode", json!({}), &[("true", SUCCESS), ("false", "name")]),
    ]
}

fn provider() -> Vec<Plan<'static>> {
    vec![
        ("there", "SocialProviderHandlerNode", json!({}), &[("ACCOUNT_EXISTS", SUCCESS), ("NO_ACCOUNT", "create")]),
        ("create", "CreateObjectNode", json!({}), &[("CREATED", SUCCESS), ("FAILURE", FAILURE)]),
    ]
}

fn link() -> Vec<Plan<'static>> {
    let mut plan: Vec<Plan<'_>> =
        vec![("there", "SocialProviderHandlerNode", json!({}), &[("ACCOUNT_EXISTS", SUCCESS), ("NO_ACCOUNT", "name")])];
    plan.extend(password_check(&[("true", "link"), ("false", FAILURE)]));
    plan.push(("link", "PatchObjectNode", json!({}), &[("PATCHED", SUCCESS), ("FAILURE", FAILURE)]));
    plan
}

fn push() -> Vec<Plan<'static>> {
    let results = &[("TRUE", SUCCESS), ("FALSE", FAILURE), ("EXPIRED", FAILURE), ("WAITING", "wait")];
    vec![
        ("name", "UsernameCollectorNode", json!({}), &[("outcome", "send")]),
        ("send", "PushAuthenticationSenderNode", json!({}), &[("SENT", "verify"), ("NOT_REGISTERED", FAILURE)]),
        ("verify", "PushResultVerifierNode", json!({}), results),
        ("wait", "PollingWaitNode", json!({}), &[("DONE", "verify")]),
    ]
}
