//! What the change of one object means for access. A field counts as not analyzed unless it is named here.

use super::{
    finding::{Effect, Finding},
    rules,
    text::{code, codes},
};
use crate::{
    api::openapi::route_changes::{self, RouteChange},
    plan::report::{Action, ObjectReport, Versions},
    transfer::compare,
};
use quorate_policy::api::{AccessRule, Api, Enforcement, Requirement};
use serde_json::Value;
use std::collections::BTreeSet;

/// Result for an object.
#[derive(Default)]
pub struct Analysis {
    pub findings: Vec<Finding>,
    /// What may also change access, in Markdown.
    pub unanalyzed: Vec<String>,
}

impl Analysis {
    pub fn of(object: &ObjectReport) -> Self {
        if !matches!(object.action, Action::Create | Action::Update | Action::Delete | Action::Failed) {
            return Self::default();
        }
        let Some(versions) = &object.versions else {
            let is_changed = object.action != Action::Failed;
            let unanalyzed = Vec::from_iter(is_changed.then(|| "the whole object".to_owned()));
            return Self { unanalyzed, ..Self::default() };
        };

        let mut comparison = Comparison { versions, result: Self::default(), analyzed: Vec::new() };
        match versions.kind.member {
            "apis" => comparison.api(),
            "application" => comparison.client(),
            "teams" => comparison.team(),
            "userGroup" => comparison.group(),
            "workloadIssuers" => comparison.issuer(),
            _ => {}
        }

        let Comparison { mut result, analyzed, .. } = comparison;
        let fields = object.lines.iter().filter_map(|line| line.place.split(['[', ':']).next());
        let others: BTreeSet<&str> = fields.filter(|field| !analyzed.iter().any(|own| is_within(field, own))).collect();

        // Policies and conditions may already name a new object.
        let is_unexplained = object.lines.is_empty() || object.action == Action::Create;
        if !others.is_empty() {
            result.unanalyzed.push(codes(others));
        } else if is_unexplained && result.findings.is_empty() {
            result.unanalyzed.push("the whole object".to_owned());
        }
        result
    }
}

fn is_within(field: &str, section: &str) -> bool {
    field.strip_prefix(section).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

struct Comparison<'v> {
    versions: &'v Versions,
    result: Analysis,
    /// Fields that were compared, or that have no effect on access.
    analyzed: Vec<&'static str>,
}

impl Comparison<'_> {
    fn add(&mut self, effect: Effect, text: String) {
        self.result.findings.push(Finding { effect, text });
    }

    fn name(&self, kind: &str) -> String {
        format!("{kind} {}", code(&self.versions.id))
    }

    /// Compares a list whose entries each give a right. `describe` returns its holder and the right.
    fn list(&mut self, field: &'static str, describe: impl Fn(&Value) -> String) {
        let before = entries(&self.versions.before, field);
        let after = entries(&self.versions.after, field);

        for (effect, own, others) in [(Effect::Gains, after, before), (Effect::Loses, before, after)] {
            let others: BTreeSet<String> = others.iter().map(Value::to_string).collect();

            for entry in own.iter().filter(|entry| !others.contains(&entry.to_string())) {
                self.add(effect, describe(entry));
            }
        }
        self.analyzed.push(field);
    }

    fn owners(&mut self, object: &str) {
        self.list("owners", |owner| format!("{}: ownership of {object}", holder(owner)));
    }

    /// Reports the loss of everything that names the object, if it is deleted.
    fn deletion(&mut self, object: &str) {
        if self.versions.after.is_null() {
            self.add(Effect::Loses, format!("{object}: everything, also outside of these files (it is deleted)"));
        }
    }

    fn client(&mut self) {
        let client = self.name("client");

        self.deletion(&client);
        self.owners(&client);
        self.list("workloads", |selector| format!("workloads with {}: login as {client}", shown(selector)));
        self.list("coreOAuth2ClientConfig/scopes", |scope| format!("{client}: scope {}", shown(scope)));
    }

    fn team(&mut self) {
        let team = self.name("team");

        self.deletion(&team);
        self.list("members", |member| format!("{}: membership of {team}", holder(member)));
        self.list("hosts", |host| format!("{team}: host {}", shown(host)));
        self.analyzed.push("description");
    }

    fn group(&mut self) {
        let group = self.name("group");
        let privileges = self.versions.after["privileges"].as_object().into_iter().flatten();
        let granted = codes(privileges.filter(|(_, is_granted)| **is_granted == true).map(|(name, _)| name));
        let with = if granted.is_empty() { granted } else { format!(", **with the privileges** {granted}") };

        self.deletion(&group);
        self.list("members/uniqueMember", |user| format!("user {}: membership of {group}{with}", shown(user)));
        self.list("subgroups", |subgroup| format!("group {}: membership of {group}", shown(subgroup)));
    }

    fn issuer(&mut self) {
        let issuer = self.name("issuer");

        self.list("clients", |binding| {
            let mut selector = binding.as_object().cloned().unwrap_or_default();
            let client = selector.remove("client").unwrap_or_default();

            format!("workloads of {issuer} with {}: login as client {}", shown(&selector.into()), shown(&client))
        });
        self.analyzed.push("description");
    }

    fn api(&mut self) {
        let versions = self.versions;
        let parse = |body: &Value| (!body.is_null()).then(|| Api::parse(&versions.id, body)).transpose();

        // A newer server may have fields that this release cannot read.
        let Ok(before) = parse(&versions.before) else { return };
        let Ok(after) = parse(&versions.after) else { return };

        let api = self.name("API");
        self.result.findings.extend(rules::compare(&api, rules_of(before.as_ref()), rules_of(after.as_ref())));
        self.list("introspectors", |client| format!("client {}: introspection of the tokens of {api}", shown(client)));
        self.owners(&api);
        self.analyzed.extend(["access", "description", "enforcement", "routes", "tests"]);

        let Some(after) = after else {
            self.add(Effect::Loses, format!("every caller: all tokens of {api} (it is deleted)"));
            if before.is_some_and(|before| before.gateway.addresses().next().is_some()) {
                self.result.unanalyzed.push("which API gets the requests to its hosts".to_owned());
            }
            return;
        };

        self.enforcement(&api, before.as_ref(), &after);
        match before {
            Some(before) => self.changed_api(&api, &before, &after),
            None => self.new_api(&api, &after),
        }
    }

    fn enforcement(&mut self, api: &str, before: Option<&Api>, after: &Api) {
        let only_reports = |api: &Api| api.gateway.enforcement != Enforcement::Enforce;

        match (before.is_some_and(only_reports), only_reports(after)) {
            (false, true) => self.add(Effect::Public, format!("{api}: report mode, in which denied requests pass")),
            (true, false) => self.add(Effect::Stricter, format!("{api}: report mode ends, and gateways enforce it")),
            (true, true) => self.result.unanalyzed.push("it stays in report mode, so denied requests pass".to_owned()),
            (false, false) => {}
        }
    }

    fn new_api(&mut self, api: &str, new: &Api) {
        for route in new.routes.iter().filter(|route| route.requirement == Requirement::Public) {
            self.add(Effect::Public, format!("{} of {api} (it is new)", code(&route.name)));
        }
        self.analyzed.extend(["scopes", "tokenFormat", "tokenLifetime"]);
    }

    fn changed_api(&mut self, api: &str, before: &Api, after: &Api) {
        // Hand-written policies may grant a scope that comes or goes.
        if before.scopes.keys().eq(after.scopes.keys()) {
            self.analyzed.push("scopes");
        }

        if self.versions.before["routes"] != self.versions.after["routes"] {
            let changes = route_changes::between(before, after);
            self.result.findings.extend(changes.iter().filter_map(|change| route_finding(api, change)));
            self.result.unanalyzed.push("`routes` were compared only for sample requests".to_owned());
        }
    }
}

fn rules_of(api: Option<&Api>) -> &[AccessRule] {
    api.map_or(&[], |api| api.access.as_slice())
}

fn route_finding(api: &str, change: &RouteChange) -> Option<Finding> {
    let effect = match change.becomes_public {
        true => Effect::Public,
        false => Effect::of_conditions(change.is_weaker, change.is_stricter)?,
    };

    let requests = code(format!("{} {}", change.methods.join(","), change.path).trim_start());
    let required = |all: &[String]| if all.is_empty() { "denied".to_owned() } else { codes(all) };
    let text = format!("{requests} of {api} ({} → {})", required(&change.before), required(&change.after));
    Some(Finding { effect, text })
}

fn entries<'v>(object: &'v Value, field: &str) -> &'v [Value] {
    let list = object.pointer(&format!("/{field}")).and_then(compare::value);
    list.and_then(Value::as_array).map_or(&[], Vec::as_slice)
}

fn shown(value: &Value) -> String {
    value.as_str().map_or_else(|| code(&value.to_string()), code)
}

/// Describes an owner, or a member of a team.
fn holder(entry: &Value) -> String {
    let named = |kind: &str| Some(format!("{kind} {}", shown(entry.get(kind)?)));

    ["team", "group", "client"].into_iter().find_map(named).unwrap_or_else(|| shown(entry))
}
