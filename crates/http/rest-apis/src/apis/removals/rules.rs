//! Compares access rules by what they grant.

use super::requested;
use crate::apis::subjects;
use quorate_crest::Call;
use quorate_policy::api::{AccessRule, Api, RuleConditions, scope_key};
use quorate_rest::ownership::Ownable;
use quorate_tokens::settings::client::Client;
use std::collections::HashSet;

/// Returns what the rules of `one` grant today beyond those of `other`, with their indexes.
pub(super) fn difference(call: &Call<'_>, one: &Api, other: &Api) -> Vec<(usize, AccessRule)> {
    let in_force = one.access.iter().enumerate().filter(|(_, rule)| !has_expired(call, rule));
    let changed = in_force.filter(|(index, rule)| other.access.get(*index) != Some(*rule));

    changed.filter_map(|(index, rule)| Some((index, excess(rule, other.access.iter())?))).collect()
}

/// Returns the rules that grant something today, without their reasons.
pub(super) fn in_force(call: &Call<'_>, api: &Api) -> Vec<AccessRule> {
    let rules = api.access.iter().filter(|rule| !has_expired(call, rule));

    rules.map(|rule| AccessRule { reason: None, ..rule.clone() }).collect()
}

fn has_expired(call: &Call<'_>, rule: &AccessRule) -> bool {
    rule.has_expired(call.app.views().now().unix_millis().cast_signed())
}

/// Returns the rules without those that have conditions, and are in `api` exactly as an approved access request has them.
pub(super) fn without_requested(call: &Call<'_>, api: &Api, mut rules: Vec<AccessRule>) -> Vec<AccessRule> {
    if !rules.iter().any(has_conditions) {
        return rules;
    }

    let approved = requested::rules_of(call, api);
    let is_requested = |rule: &AccessRule| {
        excess(rule, approved.iter().filter(|other| other.conditions() == rule.conditions())).is_none()
    };

    rules.retain(|rule| !has_conditions(rule) || !is_requested(rule));
    rules
}

pub(super) fn has_conditions(rule: &AccessRule) -> bool {
    rule.conditions() != RuleConditions::default()
}

/// Whether a rule has conditions, and `others` do not grant all its scopes under looser ones.
pub(super) fn is_restriction(rule: &AccessRule, others: &[AccessRule]) -> bool {
    let looser = others.iter().filter(|other| other.conditions() != rule.conditions());

    has_conditions(rule) && excess(rule, looser).is_some()
}

/// Whether `others` together grant all of a rule.
pub(super) fn is_granted<'r>(rule: &AccessRule, others: impl Iterator<Item = &'r AccessRule>) -> bool {
    excess(rule, others).is_none()
}

/// Returns a rule with those of its scopes that `others` do not grant as widely; `None` if there are none.
fn excess<'r>(rule: &AccessRule, others: impl Iterator<Item = &'r AccessRule>) -> Option<AccessRule> {
    let wider = others.filter(|other| applies_whenever(other, rule));
    let granted: HashSet<_> = wider.flat_map(|other| &other.scopes).collect();
    let scopes: Vec<_> = rule.scopes.iter().filter(|scope| !granted.contains(scope)).cloned().collect();

    (!scopes.is_empty()).then(|| AccessRule { scopes, reason: None, ..rule.clone() })
}

/// Whether `outer` applies to every token request that `inner` applies to.
fn applies_whenever(outer: &AccessRule, inner: &AccessRule) -> bool {
    outer.client == inner.client
        && subjects::includes(&outer.subject, &inner.subject)
        && outer.conditions().cover(inner.conditions())
}

/// Whether both rules can grant the same scope to the same caller, under whatever conditions.
pub(super) fn overlap(call: &Call<'_>, one: &AccessRule, other: &AccessRule) -> bool {
    let share_a_client = match (one.named_client(), other.named_client()) {
        (Some(id), None) | (None, Some(id)) => is_self_registered(call, id),
        (one, other) => one == other,
    };
    let scopes = |rule: &AccessRule| rule.scopes.iter().map(|scope| scope_key(scope)).collect::<HashSet<_>>();

    share_a_client && subjects::overlap(&one.subject, &other.subject) && !scopes(one).is_disjoint(&scopes(other))
}

fn is_self_registered(call: &Call<'_>, id: &str) -> bool {
    let views = call.app.views();
    let stored = views.entry(&Ownable::Client.key(call.realm, id));

    stored.is_some_and(|entry| Client::of(views, call.realm, id, &entry).0.is_self_registered)
}
