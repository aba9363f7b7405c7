//! What an exported object depends on to grant no more than it did in its source.

use crate::transfer::{Item, Kind, compare};
use quorate_app::state::{layers::PROVIDER, settings::SettingsGroup};
use quorate_authn::journey::{nodes::is_supported, unsupported::listed};
use quorate_crest::Object;
use quorate_tokens::settings::{
    config::{
        client::OverrideConfig,
        provider::{PluginsConfig, ProviderConfig},
    },
    plugins::{Plugin, Plugins},
};
use serde_json::Value;
use std::fmt;

/// An object of a realm, or something else that one depends on.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Part {
    Script(String),
    Provider,
    ClientGroup(String),
    Node {
        id: String,
        node_type: String,
    },
    Journey(String),
    Policy(String),
    /// All policies of a policy set that deny an action.
    Denials(String),
    /// An object on which no other depends, by its path.
    Other(String),
}

impl Part {
    pub fn of(item: &Item) -> Self {
        let id = item.id.clone();

        match item.kind.member {
            "script" => Self::Script(id),
            "service" if id == PROVIDER => Self::Provider,
            "agentGroup" if is_for_clients(item) => Self::ClientGroup(id),
            "nodes" => Self::Node { id, node_type: item.subtype.clone().unwrap_or_default() },
            "trees" => Self::Journey(id),
            "policy" => Self::Policy(id),
            _ => Self::Other(item.path()),
        }
    }

    /// Returns an object without content that has the path of this dependency.
    pub fn address(&self, realm: &str) -> Option<Item> {
        let (member, subtype, id) = match self {
            Self::Script(id) => ("script", None, id.as_str()),
            Self::Provider => ("service", None, PROVIDER),
            Self::ClientGroup(id) => ("agentGroup", Some("OAuth2Client".to_owned()), id.as_str()),
            Self::Node { id, node_type } => ("nodes", Some(node_type.clone()), id.as_str()),
            Self::Journey(id) => ("trees", None, id.as_str()),
            Self::Policy(_) | Self::Denials(_) | Self::Other(_) => return None,
        };

        Some(Item::new(Kind::of_member(member)?, realm.to_owned(), subtype, id.to_owned(), Object::new()))
    }

    /// Returns the denials in the set of a policy.
    pub fn denials_beside(policy: &Item) -> Self {
        Self::Denials(text(&policy.body, "applicationName").unwrap_or("iPlanetAMWebAgentService").to_lowercase())
    }
}

impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Script(id) => write!(f, "the script {id}"),
            Self::Provider => write!(f, "the service {PROVIDER}"),
            Self::ClientGroup(id) => write!(f, "the agent group {id}"),
            Self::Node { id, .. } => write!(f, "the node {id}"),
            Self::Journey(id) => write!(f, "the journey {id}"),
            Self::Policy(id) => write!(f, "the policy {id}"),
            Self::Denials(set) => write!(f, "the denials of the policy set {set}"),
            Self::Other(path) => f.write_str(path),
        }
    }
}

/// Returns the direct dependencies of an object.
pub(super) fn of(item: &Item) -> Vec<Part> {
    let body = &item.body;
    let script = |name: &str| text(body, name).map(|id| Part::Script(id.to_owned()));
    let nodes = || listed(body).into_iter().map(|(id, node_type)| Part::Node { id, node_type });

    match item.kind.member {
        "service" if item.id == PROVIDER => of_provider(body),
        "agentGroup" if is_for_clients(item) => of_overrides(body),
        "application" | "agent" if is_for_clients(item) => {
            let group = text(body, "agentgroup").map(|id| Part::ClientGroup(id.to_owned()));

            of_overrides(body).into_iter().chain(group).chain([Part::Provider]).collect()
        }
        "idp" if flag(body, "enabled") != Some(false) => Vec::from_iter(script("transform")),
        "scriptedJwtIssuers" => Vec::from_iter(script("script")),
        // A node of another type fails each login that reaches it.
        "nodes" if item.subtype.as_deref().is_some_and(is_supported) => {
            let script = script("script").filter(|_| flag(body, "useScript") != Some(false));
            let journey = text(body, "tree").map(|name| Part::Journey(name.to_owned()));

            nodes().chain(script).chain(journey).collect()
        }
        "trees" => nodes().collect(),
        "policy" if flag(body, "active") != Some(false) => {
            let mut parts = body.get("condition").map(of_condition).unwrap_or_default();

            parts.extend(decides(item, true).then(|| Part::denials_beside(item)));
            parts
        }
        _ => Vec::new(),
    }
}

/// Whether an object is an active policy that denies an action.
pub(super) fn is_denial(item: &Item) -> bool {
    item.kind.member == "policy" && flag(&item.body, "active") != Some(false) && decides(item, false)
}

/// Whether a policy may give an action this value.
fn decides(policy: &Item, is_allowed: bool) -> bool {
    let actions = policy.body.get("actionValues").and_then(Value::as_object);

    actions.is_some_and(|actions| actions.keys().any(|name| flag(actions, name) != Some(!is_allowed)))
}

fn of_condition(condition: &Value) -> Vec<Part> {
    let script = condition["scriptId"].as_str().map(|id| Part::Script(id.to_owned()));
    let operands = condition["conditions"].as_array().into_iter().flatten().chain(condition.get("condition"));

    operands.flat_map(of_condition).chain(script).collect()
}

/// Returns the dependencies of an OAuth 2.0 provider. They include the scripts that it selects by default.
fn of_provider(body: &Object) -> Vec<Part> {
    let mut settings = body.get(PluginsConfig::SECTION.name).and_then(Value::as_object).cloned().unwrap_or_default();
    settings.retain(|_, value| !value.is_null());
    for attribute in PluginsConfig::SECTION.attributes {
        settings.entry(attribute.name).or_insert_with(|| attribute.default.value());
    }

    let plugins = PluginsConfig::of_section(&Value::Object(settings));
    let config = ProviderConfig { plugins, ..ProviderConfig::of(&Value::Object(body.clone())) };
    let registration = config.registration.dynamic_client_registration_script.as_deref();

    let mut parts = of_plugins(Plugins::of_provider(&config), body);
    parts.extend(registration.map(|id| Part::Script(id.to_owned())));
    parts
}

fn of_overrides(body: &Object) -> Vec<Part> {
    if flag(body, "providerOverridesEnabled") != Some(true) {
        return Vec::new();
    }

    let config = OverrideConfig::from_lookup(&|name| attribute(body, name));
    of_plugins(Plugins::of_client(&config), body)
}

fn of_plugins(plugins: Plugins, body: &Object) -> Vec<Part> {
    let Plugins { validate_scope, modify_access, claims, evaluate_scope, response_data, may_act, overridable: _ } =
        plugins;
    let selected = [validate_scope, modify_access, claims, evaluate_scope, response_data].into_iter().flatten();

    let mut parts = Vec::new();
    for plugin in selected.chain([may_act.access_token, may_act.id_token]) {
        if let Plugin::Script(id) = plugin {
            parts.push(Part::Script(id.to_string()));
        }
    }

    if flag(body, "usePolicyEngineForScope") == Some(true) {
        parts.push(Part::Denials(text(body, "scopesPolicySet").unwrap_or("oauth2Scopes").to_lowercase()));
    }
    parts
}

pub(super) fn is_for_clients(item: &Item) -> bool {
    item.subtype.as_deref() == Some("OAuth2Client")
}

/// Returns an attribute from any section, because releases of AM differ in where they keep it.
fn attribute<'b>(body: &'b Object, name: &str) -> Option<&'b Value> {
    let in_sections = body.values().filter_map(|section| section.get(name));

    body.get(name).into_iter().chain(in_sections).find_map(compare::value)
}

pub(super) fn text<'b>(body: &'b Object, name: &str) -> Option<&'b str> {
    attribute(body, name)?.as_str().filter(|text| *text != "[Empty]")
}

pub(super) fn flag(body: &Object, name: &str) -> Option<bool> {
    let value = attribute(body, name)?;

    value.as_bool().or_else(|| value.as_str()?.to_lowercase().parse().ok())
}
