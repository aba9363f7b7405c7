//! `apis?_action=reachable`: the access rules that apply to one user, in all APIs, and what each of them grants now.
//!
//! The rules only select the clients to ask about. Their scopes are decided as for a token request, so a denying policy
//! or an expired rule shows in the result.

use quorate_app::state::{
    principal::user_id,
    privileges::{Endpoint, Right},
    references,
    views::DeclaredApi,
};
use quorate_crest::{Call, Error, Object};
use quorate_policy::api::{AccessRule, RuleSubject, wire};
use quorate_rest::authorization::{
    api_subjects::{self, TokenRequester},
    evaluate::count_dry_run,
};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};
use std::sync::Arc;

/// Maximum number of rules in a response.
const MAX_RULES: usize = 1000;

/// The access rules that apply to a user.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(super) struct ReachableApis<'a> {
    result: Vec<Reach<'a>>,
    /// Number of further rules.
    omitted: usize,
    /// APIs that have policies besides their rules.
    apis_with_policies: Vec<&'a str>,
}

/// A rule that applies to the user.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct Reach<'a> {
    api: &'a str,
    teams: Vec<&'a str>,
    #[schemars(with = "wire::AccessRule")]
    rule: AccessRule,
    expired: bool,
    /// The scopes of the rule that its client would get; absent for self-registered clients.
    #[serde(skip_serializing_if = "Option::is_none")]
    granted: Option<Vec<Arc<str>>>,
}

/// The user of the request.
struct User {
    id: Arc<str>,
    /// The id as tokens spell it.
    spelled: String,
    /// Ids of all groups, including indirect ones.
    groups: Arc<[Arc<str>]>,
}

impl User {
    async fn named(call: &Call<'_>, content: &Object) -> Result<Self, Error> {
        let name = content.get("user").and_then(Value::as_str);
        let name = name.ok_or_else(|| Error::bad_request("Invalid user: send the name of a user."))?;

        let views = call.app.views();
        views.load_named(call.realm, name).await;
        let id = call.addressed_user(name).id;

        let spelled = api_subjects::user_with_id(call, &id);
        let spelled = spelled.ok_or_else(|| Error::new(404, "The realm has no such user. Check the name."))?;
        Ok(Self { groups: views.groups_of(call.realm, &id), spelled, id })
    }

    fn is_subject_of(&self, rule: &AccessRule) -> bool {
        let is_same = |one: &str, other: &str| user_id(one) == user_id(other);

        match &rule.subject {
            RuleSubject::Client => false,
            RuleSubject::AnyUser => true,
            RuleSubject::User(id) => is_same(id, &self.id),
            RuleSubject::Group(id) => self.groups.iter().any(|group| is_same(id, group)),
        }
    }

    async fn reach<'a>(&self, call: &Call<'_>, api: &'a DeclaredApi, rule: &AccessRule) -> Result<Reach<'a>, Error> {
        let mut granted = None;
        if let Some(client) = rule.named_client() {
            let requester = TokenRequester { client, user: Some(self.spelled.clone()), address: None };
            let obtainable = requester.scopes(call, api).await?;
            granted = Some(rule.scopes.iter().filter(|scope| obtainable.contains(scope)).cloned().collect());
        }

        let views = call.app.views();
        Ok(Reach {
            api: &api.api.name,
            teams: api.api.teams(),
            rule: references::shown(views, call.realm, rule),
            expired: rule.has_expired(views.now().unix_millis().cast_signed()),
            granted,
        })
    }
}

/// Returns the rules that apply to the `user` of the request.
///
/// # Errors
/// 403 unless the caller may read users and explain all APIs; 404 for an unknown user.
pub(super) async fn of_user(call: &Call<'_>, content: &Object) -> Result<Value, Error> {
    if !call.may(Endpoint::Users, Right::Read) || !call.may(Endpoint::Apis, Right::Explain) {
        return Err(Error::insufficient_privileges());
    }
    count_dry_run(call)?;
    let user = User::named(call, content).await?;

    let views = call.app.views();
    let mut apis = views.apis.in_realm(call.realm);
    apis.sort_by(|one, other| one.api.name.cmp(&other.api.name));

    let all = apis.iter().flat_map(|declared| declared.api.access.iter().map(move |rule| (declared, rule)));
    let mut applying = all.filter(|(_, rule)| user.is_subject_of(rule));

    let mut result = Vec::new();
    for (declared, rule) in applying.by_ref().take(MAX_RULES) {
        result.push(user.reach(call, declared, rule).await?);
        tokio::task::yield_now().await;
    }

    // Each rule is a policy of the API's set too.
    let has_policies = |declared: &DeclaredApi| {
        views.policy_set(call.realm, &declared.api.name).is_some_and(|set| set.len() > declared.api.access.len())
    };
    let with_policies: Vec<&str> = apis.iter().filter(|it| has_policies(it)).map(|it| &*it.api.name).collect();

    Ok(json!(ReachableApis { result, omitted: applying.count(), apis_with_policies: with_policies }))
}
