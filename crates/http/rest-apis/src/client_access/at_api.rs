//! The part of one API's rules and usage that concerns one client. Denials name no user, because together with a rule
//! for a group they would tell who is in it.

use quorate_app::state::{references, usage::Usage, views::Views};
use quorate_policy::api::{AccessRule, Api, wire};
use quorate_raft::RealmPath;
use quorate_rest::time::Time;
use schemars::JsonSchema;
use serde::Serialize;
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// What one API grants and has denied to a client.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "ClientAccessAtApi")]
pub(super) struct AtApi<'a> {
    name: &'a str,
    teams: Vec<&'a str>,
    rules: Vec<Rule>,
    /// Time from which `grants` are known.
    since: Time,
    grants: Vec<Grant<'a>>,
    /// Number of allowed gateway checks.
    calls: u64,
    denials: Vec<Counted<DeniedScope<'a>>>,
    denied_checks: Vec<Counted<DeniedRequest<'a>>>,
    /// Whether the API's lists were full, so that denials of this client may be missing.
    has_dropped_denials: bool,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ClientRule")]
struct Rule {
    // Without `reason`, which the owners of the API write for themselves.
    #[serde(flatten)]
    #[schemars(with = "wire::AccessRule")]
    rule: AccessRule,
    expired: bool,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "ClientGrant")]
struct Grant<'a> {
    scope: &'a str,
    last_issued: Time,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct DeniedScope<'a> {
    scope: &'a str,
    for_user: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct DeniedRequest<'a> {
    method: &'a str,
    /// The template of the route if one has matched, because a path can name a user.
    path: &'a str,
    outcome: &'a str,
    missing_scopes: &'a [Arc<str>],
    for_user: bool,
    passed: bool,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Client{T}")]
struct Counted<T> {
    #[serde(flatten)]
    denied: T,
    count: u64,
    last_denied: Time,
}

/// Returns the clients that the rules or the usage of an API name.
pub(super) fn clients<'a>(api: &'a Api, usage: &'a Usage) -> BTreeSet<&'a str> {
    let mut clients: BTreeSet<&str> = api.access.iter().filter_map(AccessRule::named_client).collect();

    clients.extend(usage.grants.iter().map(|grant| &*grant.client));
    clients.extend(usage.denials.iter().map(|denial| &*denial.client));
    clients.extend(usage.checks.clients().map(|client| &**client));
    clients
}

impl<'a> AtApi<'a> {
    pub fn new(views: &Views, realm: &RealmPath, api: &'a Api, usage: &'a Usage, client: &str) -> Self {
        let now = views.now().unix_millis().cast_signed();
        let shown = |rule: &AccessRule| Rule {
            rule: AccessRule { reason: None, ..references::shown(views, realm, rule) },
            expired: rule.has_expired(now),
        };

        let rules = api.access.iter().filter(|rule| rule.named_client() == Some(client));
        let grants = usage.grants.iter().filter(|grant| *grant.client == *client);
        let calls = usage.checks.calls.iter().filter(|calls| calls.client.as_deref() == Some(client));

        Self {
            name: &api.name,
            teams: api.teams(),
            rules: rules.map(shown).collect(),
            since: Time(usage.since),
            grants: grants.map(|grant| Grant { scope: &grant.scope, last_issued: Time(grant.last) }).collect(),
            calls: calls.map(|calls| calls.count).fold(0, u64::saturating_add),
            denials: denied_scopes(usage, client),
            denied_checks: denied_requests(usage, client),
            has_dropped_denials: !usage.dropped_denials.is_empty() || !usage.checks.dropped_denials.is_empty(),
        }
    }
}

fn denied_scopes<'a>(usage: &'a Usage, client: &str) -> Vec<Counted<DeniedScope<'a>>> {
    let own = usage.denials.iter().filter(|denial| *denial.client == *client);

    summed(own.map(|denial| Counted {
        denied: DeniedScope { scope: &denial.scope, for_user: denial.user.is_some() },
        count: denial.count,
        last_denied: Time(denial.last),
    }))
}

fn denied_requests<'a>(usage: &'a Usage, client: &str) -> Vec<Counted<DeniedRequest<'a>>> {
    let own = usage.checks.denials.iter().filter(|check| check.client.as_deref() == Some(client));

    summed(own.map(|check| {
        // The name of a route has its methods before its template.
        let template = check.route.as_deref().and_then(|name| name.get(name.find('/')?..));
        let denied = DeniedRequest {
            method: &check.method,
            path: template.unwrap_or(&check.path),
            outcome: &check.outcome,
            missing_scopes: &check.missing,
            for_user: check.user.is_some(),
            passed: check.passed,
        };
        Counted { denied, count: check.count, last_denied: Time(check.last) }
    }))
}

/// Adds up the denials that differed only in their user, and returns the newest first.
fn summed<T: Copy + Ord>(denials: impl Iterator<Item = Counted<T>>) -> Vec<Counted<T>> {
    let mut sums: BTreeMap<T, Counted<T>> = BTreeMap::new();
    for Counted { denied, count, last_denied } in denials {
        let sum = sums.entry(denied).or_insert(Counted { denied, count: 0, last_denied });
        sum.count = sum.count.saturating_add(count);
        sum.last_denied = Time(sum.last_denied.0.max(last_denied.0));
    }

    let mut sums: Vec<Counted<T>> = sums.into_values().collect();
    sums.sort_by_key(|sum| Reverse(sum.last_denied.0));
    sums
}
