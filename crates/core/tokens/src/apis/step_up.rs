//! Finds the login with which access rules would grant more (RFC 9470). Authorization requests then ask the user for
//! it, and gateways name it in their challenge.

use super::decision::ApiQuestion;
use crate::{active_token::ActiveToken, settings::client::Client, token_subject::TokenSubject};
use quorate_app::{app::AppState, identity::login::Login, state::views::DeclaredApi};
use quorate_decisions::repeat::ScriptResults;
use quorate_policy::api::{LoginRequirement, RuleClient};
use quorate_raft::RealmPath;
use std::cmp::Reverse;

/// Returns the login with which a new token in place of `token` would get these scopes of its API, unless the user has it
/// or no login would help.
pub fn for_token(app: &AppState, api: &DeclaredApi, token: &ActiveToken, scopes: &[&str]) -> Option<LoginRequirement> {
    let claim = token.api_record().filter(|record| record.claim.name == api.api.name)?.claim;
    let (client, realm) = (token.metadata().client, &RealmPath::from(token.metadata().realm));
    let is_self_registered = Client::find(app, realm, client)?.0.is_self_registered;
    let question =
        ApiQuestion { app, realm, api, client, is_self_registered, subject: token.subject(), address: claim.ip };
    needed(question, scopes, &claim.scripts)
}

/// Tries the requirements of the client's rules for each denied scope, the weakest first.
pub fn needed(question: ApiQuestion<'_>, scopes: &[&str], scripts: &ScriptResults) -> Option<LoginRequirement> {
    let TokenSubject::User(name, login) = question.subject else { return None };
    let is_for_client = |client: &RuleClient| match client {
        RuleClient::Named(id) => **id == *question.client,
        RuleClient::SelfRegistered => question.is_self_registered,
    };
    let rules = question.api.api.access.iter().filter(|rule| !rule.login.is_empty() && is_for_client(&rule.client));
    let mut candidates: Vec<LoginRequirement> = rules.map(|rule| rule.login).collect();
    candidates.sort_by_key(|wanted| (wanted.mfa, Reverse(wanted.max_age.unwrap_or(u64::MAX))));
    candidates.dedup();
    if candidates.is_empty() {
        return None;
    }

    let now = question.app.views().now();
    let mut denied: Vec<&str> = scopes.to_vec();
    let mut remove_granted = |login: Login<'_>| {
        let granted = ApiQuestion { subject: TokenSubject::User(name, login), ..question }.repeat(&denied, scripts);
        denied.retain(|scope| granted.iter().all(|it| **it != **scope));
        !granted.is_empty()
    };
    remove_granted(login);
    let helps = |wanted: &LoginRequirement| remove_granted(login.hypothetical_step_up(*wanted, now));
    candidates.into_iter().filter(helps).reduce(LoginRequirement::and)
}
