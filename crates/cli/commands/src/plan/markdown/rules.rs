//! Compares access rules by what they grant, whatever their order and their division into rules.

use super::{
    finding::{Effect, Finding},
    text::{code, codes},
};
use jiff::Timestamp;
use quorate_app::state::principal::user_id;
use quorate_policy::api::{AccessRule, RuleClient, RuleConditions, RuleSubject};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Subject {
    Client,
    AnyUser,
    Group(String),
    User(String),
}

/// One scope for one caller.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Grant<'r> {
    /// `None` for any self-registered client.
    client: Option<&'r str>,
    subject: Subject,
    scope: &'r str,
}

impl Grant<'_> {
    /// Returns the grant for any user, if this one is for some of them.
    fn wider(&self) -> Option<Self> {
        let is_for_some = matches!(self.subject, Subject::Group(_) | Subject::User(_));
        is_for_some.then_some(Self { subject: Subject::AnyUser, ..*self })
    }

    fn caller(&self) -> String {
        let client = self.client.map_or("any self-registered client".to_owned(), |id| format!("client {}", code(id)));

        match &self.subject {
            Subject::Client => client,
            Subject::AnyUser => format!("{client} for any user"),
            Subject::Group(name) => format!("{client} for group {}", code(name)),
            Subject::User(name) => format!("{client} for user {}", code(name)),
        }
    }
}

fn conditions_text(conditions: &RuleConditions) -> String {
    let mfa = conditions.login.mfa.then(|| "mfa".to_owned());
    let age = conditions.login.max_age.map(|seconds| format!("maxAge {seconds}"));
    let end = conditions.expires.map(|end| format!("until {end}"));
    let parts: Vec<String> = [mfa, age, end].into_iter().flatten().collect();

    if parts.is_empty() { "no conditions".to_owned() } else { parts.join(", ") }
}

/// Conditions of which one must hold. None covers another.
#[derive(Clone, Default)]
struct Alternatives(Vec<RuleConditions>);

impl Alternatives {
    fn cover(&self, other: RuleConditions) -> bool {
        self.0.iter().any(|own| own.cover(other))
    }

    fn add(&mut self, added: RuleConditions) {
        if !self.cover(added) {
            self.0.retain(|own| !added.cover(*own));
            self.0.push(added);
        }
    }

    fn text(&self) -> String {
        let texts: Vec<String> = self.0.iter().map(conditions_text).collect();
        texts.join(" or ")
    }
}

/// What the rules of an API grant.
struct Grants<'r>(BTreeMap<Grant<'r>, Alternatives>);

impl<'r> Grants<'r> {
    fn of(rules: &'r [AccessRule], now: Timestamp) -> Self {
        let mut grants: BTreeMap<Grant<'r>, Alternatives> = BTreeMap::new();

        for rule in rules.iter().filter(|rule| !rule.has_expired(now.as_millisecond())) {
            // Without `..`, so that a new field does not compile until it is compared.
            let AccessRule { client, subject, scopes, login: _, expires: _, reason: _ } = rule;

            let client = match client {
                RuleClient::Named(id) => Some(&**id),
                RuleClient::SelfRegistered => None,
            };
            let subject = match subject {
                RuleSubject::Client => Subject::Client,
                RuleSubject::AnyUser => Subject::AnyUser,
                RuleSubject::Group(name) => Subject::Group(user_id(name)),
                RuleSubject::User(name) => Subject::User(user_id(name)),
            };

            for scope in scopes {
                let grant = Grant { client, subject: subject.clone(), scope };
                grants.entry(grant).or_default().add(rule.conditions());
            }
        }
        Self(grants)
    }

    /// Returns when a caller has a scope, also by a rule for any user.
    fn conditions(&self, grant: &Grant<'r>) -> Alternatives {
        let mut all = self.0.get(grant).cloned().unwrap_or_default();

        if let Some(wider) = grant.wider().and_then(|wider| self.0.get(&wider)) {
            wider.0.iter().for_each(|conditions| all.add(*conditions));
        }
        all
    }

    /// Whether a rule for exactly this caller grants the scope when `other` does not.
    fn exceed(&self, other: &Self, grant: &Grant<'r>) -> bool {
        let others = other.conditions(grant);
        self.0.get(grant).is_some_and(|own| own.0.iter().any(|conditions| !others.cover(*conditions)))
    }
}

/// Returns who gains and loses which scopes. `api` is the API's name in Markdown.
pub fn compare(api: &str, before: &[AccessRule], after: &[AccessRule]) -> Vec<Finding> {
    let now = Timestamp::now();
    let before = Grants::of(before, now);
    let after = Grants::of(after, now);
    let grants: BTreeSet<&Grant<'_>> = before.0.keys().chain(after.0.keys()).collect();

    let mut scopes: BTreeMap<_, Vec<&str>> = BTreeMap::new();
    for grant in grants {
        if let Some((effect, conditions)) = change(&before, &after, grant) {
            scopes.entry((grant.caller(), effect, conditions)).or_default().push(grant.scope);
        }
    }

    let mut findings = Vec::new();
    for ((caller, effect, conditions), scopes) in scopes {
        findings.push(Finding { effect, text: format!("{caller}: {} of {api} ({conditions})", codes(scopes)) });
    }
    findings
}

/// Returns what happens to a grant, and its conditions in words.
fn change<'r>(before: &Grants<'r>, after: &Grants<'r>, grant: &Grant<'r>) -> Option<(Effect, String)> {
    let former = before.conditions(grant);
    let next = after.conditions(grant);

    if former.0.is_empty() {
        return Some((Effect::Gains, next.text()));
    }
    if next.0.is_empty() {
        return Some((Effect::Loses, former.text()));
    }
    if let Some(effect) = Effect::of_conditions(after.exceed(before, grant), before.exceed(after, grant)) {
        return Some((effect, format!("{} → {}", former.text(), next.text())));
    }

    let others_lose = grant.wider().is_some_and(|wider| before.exceed(after, &wider));
    others_lose.then(|| (Effect::Keeps, next.text()))
}
