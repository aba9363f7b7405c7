//! The explanation for the owner of a client who does not own the API (ADR 74). It names no other client, no
//! hand-written policy and no condition of a route, and it is about no user but the one who asks.

use super::{REQUEST_FIELDS, first_given, login, method, of_check, of_scopes, request, requester, scopes, text};
use quorate_app::state::{principal::referenced, views::DeclaredApi};
use quorate_crest::{Call, Error, Object};
use quorate_gateway::explanation::{self, Credentials, Simulation};
use quorate_policy::{api::Api, audience::GRANT};
use quorate_raft::Kind;
use quorate_rest::{authorization::api_subjects, ownership::Ownable};
use quorate_tokens::apis::decision::ApiQuestion;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Stands for the name of any hand-written policy.
const POLICY: &str = "a policy";

const ROUTE_MEMBERS: [&str; 12] = [
    "index",
    "methods",
    "path",
    "scopes",
    "anyOf",
    "public",
    "deny",
    "subjectType",
    "mfa",
    "maxAge",
    "allowUpgrade",
    "websocketToken",
];

/// Whether the caller owns the `client` of a request for an explanation.
pub(in crate::apis) fn names_own_client(call: &Call<'_>, content: &Object) -> bool {
    let views = call.app.views();
    let id = content.get("client").and_then(Value::as_str);
    let client = id.and_then(|id| views.entry(&Ownable::Client.key(call.realm, id)));

    call.caller.zip(client).is_some_and(|(caller, client)| caller.memberships(views, call.realm).own(&client))
}

/// Explains the decision on a request of the caller's client if `content` has one, and otherwise that on each scope.
///
/// # Errors
/// 403 for a foreign client, another user or a token; 400 for an invalid request.
pub(super) async fn explain(call: &Call<'_>, api: &DeclaredApi, content: &Object) -> Result<Value, Error> {
    check_question(call, content)?;
    let requester = requester(call, content)?;
    let question = requester.question(call, api, login(content)?);

    let mut result = if first_given(content, &REQUEST_FIELDS).is_some() {
        of_request(call, question, content).await?
    } else {
        let scopes = scopes(api, content)?.unwrap_or_else(|| api.api.scopes.keys().cloned().collect());
        of_scopes(call, &question, &scopes).await?
    };

    for row in result["explanations"].as_array_mut().into_iter().flatten() {
        *row = own_part(row, &api.api, requester.client);
    }
    result["teams"] = json!(api.api.teams());
    result["filteredByOwnership"] = true.into();
    Ok(result)
}

fn check_question(call: &Call<'_>, content: &Object) -> Result<(), Error> {
    if !names_own_client(call, content) || first_given(content, &["token"]).is_some() {
        return Err(Error::new(403, "You do not own this API. Name a client that you own, and no token."));
    }

    let user = text(content, "user")?.map(|name| referenced(call.app.views(), call.realm, Kind::User, name));
    let caller = &call.signed_in()?.session.data.subject;
    if user.is_some_and(|user| user != *caller) {
        return Err(Error::new(
            403,
            "The result for another user can reveal their groups. Name yourself as the user, or ask an owner of the API.",
        ));
    }
    Ok(())
}

async fn of_request(call: &Call<'_>, question: ApiQuestion<'_>, content: &Object) -> Result<Value, Error> {
    let method = method(content)?;
    let request = request(content, &method)?;
    let requested = scopes(question.api, content)?;
    let obtainable = api_subjects::granted_scopes(call, &question).await?;

    let simulation = Simulation { question, requested: requested.as_deref(), obtainable: &obtainable };
    let credentials = Credentials::Simulated(simulation);
    let mut checked = explanation::explain(call.app, call.realm, question.api, request, credentials);
    checked.conditions.clear();

    let mut result = of_check(call, &question, &checked, &obtainable).await?;
    for route in result["check"]["routes"].as_array_mut().into_iter().flatten() {
        *route = only(route, &ROUTE_MEMBERS);
    }
    Ok(result)
}

/// Returns the explanation of one scope with only the rules that name `client`, and without their traces.
fn own_part(row: &Value, api: &Api, client: &str) -> Value {
    let is_own = |policy: &str| api.rule_of(policy).is_some_and(|rule| rule.named_client() == Some(client));

    let policies = row["policies"].as_array().into_iter().flatten();
    let own = policies.filter(|policy| policy["policy"].as_str().is_some_and(is_own));
    let own: Vec<Value> =
        own.map(|policy| only(policy, &["policy", "verdict", "expired", "loginInsufficient"])).collect();

    let deciding = row["deciding"][GRANT].as_array().into_iter().flatten().filter_map(Value::as_str);
    let deciding: BTreeSet<&str> = deciding.map(|name| if is_own(name) { name } else { POLICY }).collect();

    json!({"resource": row["resource"], "policies": own, "deciding": {GRANT: deciding}})
}

/// Returns the listed members of an object. One that is added later stays hidden until it is listed.
fn only(object: &Value, members: &[&str]) -> Value {
    members.iter().filter_map(|name| Some((*name, object.get(*name)?.clone()))).collect()
}
