//! The claim `may_act` from the response attributes of policies, when a token is issued. The resource is the id of the
//! client that gets the token, and the action is `GRANT`.

use crate::request::Request;
use quorate_app::{audit::Purpose, state::consensus::Unavailable};
use quorate_decisions::{NoDecision, Question};
use quorate_policy::audience::GRANT;
use quorate_tokens::{
    error::{Code, Error, Result},
    settings::may_act,
    token_subject::TokenSubject,
};
use serde_json::{Value, json};

/// Returns the claim that the policy set `name` gives a token of `subject` for `client`, if any.
///
/// # Errors
/// `server_error` if a policy cannot be evaluated: it might have restricted the actors that another one leaves open.
pub async fn decide(
    request: &Request<'_>,
    name: &str,
    client: &str,
    subject: TokenSubject<'_>,
) -> Result<Option<Value>> {
    let Request { app, http, realm, .. } = request;
    let failed = || Error::new(Code::ServerError, "The client's mayActPolicySet does not exist or cannot be evaluated");
    let set = app.policy_set(realm, name).ok_or_else(failed)?;
    let who = &subject.for_policies(app, realm, subject.claims(app, realm, client));
    let environment = &who.environment();
    let question = Question { app, http, realm, name, set: &set, who, environment, purpose: Purpose::Token };
    let decisions = question.decide_for_token(&[client.to_owned()]).await.map_err(|error| match error {
        NoDecision::Rejected(_) => failed(),
        NoDecision::Unrecorded(_) => Unavailable::Overloaded.into(),
        NoDecision::Unavailable(unavailable) => unavailable.into(),
    })?;
    let decision = decisions.first().filter(|decision| decision.faults.is_empty()).ok_or_else(failed)?;
    // An empty list of actors is what a search without a result leaves behind: nobody may act.
    let names_nobody = decision.attributes.get(may_act::SUBJECTS).is_some_and(|names| names.is_empty());
    let claim = may_act::named_by(&json!(decision.attributes));
    Ok(claim.filter(|_| decision.allows(GRANT) && !names_nobody))
}
