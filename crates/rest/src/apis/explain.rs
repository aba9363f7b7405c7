//! `apis/{name}?_action=explain`: which scopes a client would get, and why. No token is issued.

use super::validation::{absent, invalid};
use crate::authorization::{
    api_subjects::{self, TokenRequester},
    evaluate::count_dry_run,
};
use quorate_app::{audit::Purpose, decisions::Question, state::views::DeclaredApi};
use quorate_crest::{Call, Error, Object, revision::at_least};
use quorate_oauth2::{apis::target::short_form, settings::client::Client};
use quorate_policy::{api::MAX_SCOPES, audience::GRANT, error::excerpt, explain::MAX_SHOWN};
use serde_json::{Value, json};
use std::net::IpAddr;

const FIELDS: [&str; 4] = ["client", "user", "scopes", "address"];

/// Explains the decision on each scope.
///
/// # Errors
/// 400 for an invalid request; otherwise as `policies?_action=explain`.
pub(super) async fn explain(call: &Call<'_>, api: &DeclaredApi, content: &Object) -> Result<Value, Error> {
    count_dry_run(call)?;
    at_least(call.app, call.request).await?;
    if let Some(unknown) = content.keys().find(|name| !FIELDS.contains(&name.as_str())) {
        return Err(invalid(excerpt(unknown), format!("unknown field; use one of {}", FIELDS.join(", "))));
    }
    let (who, environment) = requester(call, content)?.input(call, api);
    let Call { app, realm, request: http, .. } = *call;
    let (name, set, purpose) = (&*api.api.name, &*api.set, Purpose::Explain);
    let question = Question { app, http, realm, name, set, who: &who, environment: &environment, purpose };
    let scopes = scopes(api, content)?;
    // All rows together list a limited number of policies. Those that the decision evaluated come first.
    let shown = MAX_SHOWN / scopes.len();
    let (mut allowed, mut denied, mut rows) = (Vec::new(), Vec::new(), Vec::new());
    for scope in scopes {
        // One scope at a time: listing the rules for one must not use up the work limit of the next.
        for explanation in question.explain_for_token(&[api.api.qualified(scope)], shown).await? {
            let outcome = if explanation.decision.allows(GRANT) { &mut allowed } else { &mut denied };
            outcome.push(scope);
            rows.push(explanation.to_json());
        }
        tokio::task::yield_now().await;
    }
    Ok(json!({"allowed": allowed, "denied": denied, "explanations": rows}))
}

fn text<'c>(content: &'c Object, field: &str) -> Result<Option<&'c str>, Error> {
    let value = content.get(field).filter(|value| !value.is_null());
    value.map(|value| value.as_str().ok_or_else(|| invalid(field, "must be a string"))).transpose()
}

fn requester<'c>(call: &Call<'_>, content: &'c Object) -> Result<TokenRequester<'c>, Error> {
    let client = text(content, "client")?.ok_or_else(|| invalid("client", "is required"))?;
    Client::find(call.app, call.realm, client).ok_or_else(|| absent("client", "active client", client))?;
    let user = |name| api_subjects::user_name(call, name).ok_or_else(|| absent("user", "user", name));
    let address = |text: &str| text.parse::<IpAddr>().map_err(|_| invalid("address", "must be an IP address"));
    Ok(TokenRequester {
        client,
        user: text(content, "user")?.map(user).transpose()?,
        address: text(content, "address")?.map(address).transpose()?,
    })
}

/// Returns the distinct scopes of the request in short form, or all scopes of the API. There is at least one.
fn scopes<'s>(api: &'s DeclaredApi, content: &'s Object) -> Result<Vec<&'s str>, Error> {
    let listed = match content.get("scopes") {
        None | Some(Value::Null) => &[][..],
        Some(Value::Array(listed)) if listed.len() <= MAX_SCOPES => listed.as_slice(),
        Some(_) => return Err(invalid("scopes", format!("must be a list of at most {MAX_SCOPES} scopes"))),
    };
    let mut scopes = Vec::new();
    for (index, scope) in listed.iter().enumerate() {
        let field = format!("scopes[{index}]");
        let scope = scope.as_str().ok_or_else(|| invalid(&field, "must be a string"))?;
        let scope = short_form(api, scope).unwrap_or(scope);
        if !api.api.scopes.contains_key(scope) {
            return Err(invalid(field, format!("the API has no scope `{}`", excerpt(scope))));
        }
        if !scopes.contains(&scope) {
            scopes.push(scope);
        }
    }
    Ok(if scopes.is_empty() { api.api.scopes.keys().map(|scope| &**scope).collect() } else { scopes })
}
