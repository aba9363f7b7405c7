//! `policy.evaluate` and `policy.evaluateTree` of scripts: the REST actions, for the script's own realm.

use super::{DecisionSubject, Question};
use futures_util::future::LocalBoxFuture;
use quorate_app::{app::consistent::Consistent, audit::Purpose};
use quorate_policy::{
    self as policy,
    evaluate::{Evaluate, EvaluateTree, Presented},
};
use quorate_scripts::run::{PolicyAccess, Runner};
use serde_json::{Value, json};
use std::error::Error;

/// Lets scripts evaluate policies.
pub fn access(state: Consistent<'_>) -> PolicyAccess<'_> {
    PolicyAccess { state, evaluate }
}

/// Returns the rows of the decisions, or the message of an exception for the script.
fn evaluate<'r>(
    state: Consistent<'r>,
    runner: Runner<'r>,
    action: &'r str,
    body: Value,
) -> LocalBoxFuture<'r, Result<Value, String>> {
    Box::pin(
        async move { rows(state, runner, action == "evaluateTree", &body).await.map_err(|error| error.to_string()) },
    )
}

async fn rows(state: Consistent<'_>, runner: Runner<'_>, is_tree: bool, body: &Value) -> Result<Value, Box<dyn Error>> {
    let Runner { app, realm, http, .. } = runner;
    let body = body.as_object().ok_or("Invalid request")?;
    let (Evaluate { resources, application, subject, environment }, purpose) = if is_tree {
        let EvaluateTree { resource, application, subject, environment } = EvaluateTree::of(body)?;
        (Evaluate { resources: vec![resource], application, subject, environment }, Purpose::EvaluateTree)
    } else {
        (Evaluate::of(body)?, Purpose::Evaluate)
    };
    let who = match subject {
        Presented::Principals { sso_token, claims } => {
            DecisionSubject::presented(state, sso_token.as_deref(), claims).await
        }
        Presented::Caller => None,
    };
    let who = who.ok_or("Invalid value subject")?;
    let unknown = || policy::Error::PolicySetUnknown { realm: realm.to_string() };
    let set = app.policy_set(realm, &application).ok_or_else(unknown)?;
    let question =
        Question { app, http, realm, name: &application, set: &set, who: &who, environment: &environment, purpose };
    let decisions = match resources.as_slice() {
        [root] if is_tree => question.tree(root).await?,
        all => question.decide(all).await?,
    };
    Ok(decisions.iter().map(|decision| json!(decision.row(true))).collect())
}
