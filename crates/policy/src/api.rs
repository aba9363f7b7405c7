//! Declared APIs: their scopes, who may call them, and what their gateways require.
//!
//! An API has no decision logic of its own. Each access rule becomes a policy of the policy set with the API's name
//! ([`Api::policy`]), so rules and hand-written policies are evaluated together, and a denial wins.

mod parse;
#[cfg(test)]
mod tests;
mod void_routes;

pub use parse::{
    InvalidApi, MAX_INTROSPECTORS, MAX_LIFETIME, MAX_NAME, MAX_RESOURCES, MAX_ROUTES, MAX_RULES, MAX_SCOPES,
};
pub use void_routes::VoidRoute;

use crate::{
    audience::GRANT,
    model::{Audit, Policy, built_in::OAUTH2_SCOPE},
    subject::{SubjectTree, UniversalId},
};
use serde_json::{Map, Value, json};
use std::{borrow::Cow, collections::BTreeMap, sync::Arc};

/// Scopes of OpenID Connect. An API cannot declare them, and they are the only other scopes in its tokens.
pub const IDENTITY_SCOPES: [&str; 7] = ["openid", "profile", "email", "address", "phone", "groups", "offline_access"];

/// Claim that policies see, with the value `true`, if the client has registered itself.
pub const SELF_REGISTERED: &str = "self_registered";

/// Token lifetime of an API that names none, in seconds.
pub const DEFAULT_LIFETIME: u64 = 300;

/// Declaration of an API.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Api {
    /// Name: the default audience of its tokens, and the name of its policy set.
    pub name: Arc<str>,
    /// Text for administrators.
    pub description: Option<String>,
    /// Resource indicators (RFC 8707), as written.
    pub resources: Vec<Arc<str>>,
    /// Scopes with their descriptions, which may be empty.
    pub scopes: BTreeMap<Arc<str>, String>,
    /// Format of its access tokens.
    pub token_format: TokenFormat,
    /// Lifetime of its access tokens, in seconds.
    pub token_lifetime: u64,
    /// Who may call it.
    pub access: Vec<AccessRule>,
    /// What gateways require for a request. The first match decides.
    pub routes: Vec<Route>,
    /// Clients that may introspect its tokens, besides the client with its name.
    pub introspectors: Vec<Arc<str>>,
}

/// Format of an API's access tokens.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TokenFormat {
    /// Signed JWT (RFC 9068).
    #[default]
    Jwt,
    /// Reference to a stored token.
    Opaque,
}

impl TokenFormat {
    /// Returns the value of `tokenFormat`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Jwt => "jwt",
            Self::Opaque => "opaque",
        }
    }
}

/// Grant of scopes to a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccessRule {
    /// Client that requests the token.
    pub client: RuleClient,
    /// Subject of the token.
    pub subject: RuleSubject,
    /// Granted scopes; never empty.
    pub scopes: Vec<Arc<str>>,
}

/// Client of an access rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RuleClient {
    /// One client, by its id.
    Named(Arc<str>),
    /// Any dynamically registered client, or client with a client ID metadata document.
    SelfRegistered,
}

/// Subject for which the client of an access rule may act.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RuleSubject {
    /// The client itself.
    Client,
    /// Any user.
    AnyUser,
    /// One user, by name.
    User(Arc<str>),
    /// The members of a group, by its name.
    Group(Arc<str>),
}

/// Scopes that a gateway requires for some requests.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Route {
    /// HTTP methods in upper case; empty for all.
    pub methods: Vec<Box<str>>,
    /// Absolute path. A `*` at its end matches the rest of a request's path.
    pub path: Box<str>,
    /// Required scopes, all of them.
    pub scopes: Vec<Arc<str>>,
}

/// Splits `api://{name}/{scope}` at the first slash after the name. Names have no slashes, but scopes may.
pub fn split_scope(qualified: &str) -> Option<(&str, &str)> {
    qualified.strip_prefix("api://")?.split_once('/').filter(|(name, scope)| !name.is_empty() && !scope.is_empty())
}

/// Returns the form in which names and resource indicators of APIs are compared. Libraries that parse a URL change the
/// case of its scheme and host, and add a slash to an empty path. `api://{name}` stands for the name.
pub fn audience_key(audience: &str) -> Cow<'_, str> {
    let Some((scheme, rest)) = audience.split_once("://") else { return audience.into() };
    let rest = rest.strip_suffix('/').unwrap_or(rest);
    if scheme == "api" && !rest.contains([':', '/']) {
        return rest.into();
    }
    let (host, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
    format!("{}://{}{path}", scheme.to_ascii_lowercase(), host.to_ascii_lowercase()).into()
}

impl Api {
    /// Returns `api://{name}/{scope}`: the scope in token requests and authorizations, and the resource in policies.
    pub fn qualified(&self, scope: &str) -> String {
        ["api://", &self.name, "/", scope].concat()
    }

    /// Whether `audience` is the API's name, or one of its resource indicators.
    pub fn is_identified_by(&self, audience: &str) -> bool {
        if *self.name == *audience || self.resources.iter().any(|own| **own == *audience) {
            return true;
        }
        let key = audience_key(audience);
        *self.name == *key || self.resources.iter().any(|own| audience_key(own) == key)
    }

    /// Returns the policy that stands for the access rule at `index`. `identity` is the universal id of the rule's user
    /// or group; without it, such a rule grants nothing.
    ///
    /// The name has a slash, so no hand-written policy can have it.
    pub fn policy(&self, index: usize, rule: &AccessRule, identity: Option<UniversalId>, audit: Audit) -> Policy {
        let claim =
            |name: &str, value: &str| SubjectTree::JwtClaim { claim_name: name.into(), claim_value: value.into() };
        let mut subject = vec![match &rule.client {
            RuleClient::Named(id) => claim("client", id),
            RuleClient::SelfRegistered => claim(SELF_REGISTERED, "true"),
        }];
        match (&rule.subject, &rule.client) {
            (RuleSubject::Client, RuleClient::Named(id)) => {
                subject.extend([claim("subject_type", "client"), claim("sub", id)]);
            }
            (RuleSubject::Client, RuleClient::SelfRegistered) => subject.push(SubjectTree::None),
            (RuleSubject::AnyUser, _) => subject.push(SubjectTree::AuthenticatedUsers),
            (RuleSubject::User(_) | RuleSubject::Group(_), _) => {
                subject.push(SubjectTree::Identity { subject_values: identity.into_iter().collect() });
            }
        }
        Policy {
            name: format!("{}/access[{index}]", self.name),
            active: true,
            description: Some(rule.description()),
            application_name: self.name.to_string(),
            resource_type_uuid: Some(OAUTH2_SCOPE.to_owned()),
            resources: rule.scopes.iter().map(|scope| self.qualified(scope)).collect(),
            action_values: [(GRANT.to_owned(), true)].into(),
            subject: SubjectTree::And(subject),
            condition: None,
            resource_attributes: None,
            audit,
        }
    }

    /// Returns the JSON that is stored and shown, with all defaults. [`Api::parse`] reads it.
    pub fn to_json(&self) -> Value {
        let mut json = Map::from_iter([("name".to_owned(), json!(&*self.name))]);
        json.extend(self.description.as_ref().map(|text| ("description".to_owned(), json!(text))));
        let scopes = self.scopes.iter().map(|(name, text)| (name.to_string(), json!(text)));
        let members = [
            ("resources", texts(&self.resources)),
            ("scopes", Value::Object(scopes.collect())),
            ("tokenFormat", self.token_format.name().into()),
            ("tokenLifetime", self.token_lifetime.into()),
            ("access", self.access.iter().map(AccessRule::to_json).collect()),
            ("routes", self.routes.iter().map(Route::to_json).collect()),
            ("introspectors", texts(&self.introspectors)),
        ];
        json.extend(members.map(|(name, value)| (name.to_owned(), value)));
        Value::Object(json)
    }
}

impl AccessRule {
    /// Returns the rule as a sentence.
    pub fn description(&self) -> String {
        let client = match &self.client {
            RuleClient::Named(id) => format!("Client {id}"),
            RuleClient::SelfRegistered => "Any self-registered client".to_owned(),
        };
        let subject = match &self.subject {
            RuleSubject::Client => "itself".to_owned(),
            RuleSubject::AnyUser => "any user".to_owned(),
            RuleSubject::User(name) => format!("user {name}"),
            RuleSubject::Group(name) => format!("members of group {name}"),
        };
        format!("{client}, acting for {subject}, may have: {}", self.scopes.join(", "))
    }

    fn to_json(&self) -> Value {
        let client = match &self.client {
            RuleClient::Named(id) => ("client", json!(&**id)),
            RuleClient::SelfRegistered => ("selfRegistered", json!(true)),
        };
        let subject = match &self.subject {
            RuleSubject::Client => None,
            RuleSubject::AnyUser => Some(("user", json!("*"))),
            RuleSubject::User(name) => Some(("user", json!(&**name))),
            RuleSubject::Group(name) => Some(("group", json!(&**name))),
        };
        let members = [Some(client), subject, Some(("scopes", texts(&self.scopes)))];
        members.into_iter().flatten().collect()
    }
}

impl Route {
    /// Whether the route is for this method.
    pub fn has_method(&self, method: &str) -> bool {
        self.methods.is_empty() || self.methods.iter().any(|listed| listed.eq_ignore_ascii_case(method))
    }

    /// Returns the path without its wildcard; `None` if it has none.
    pub fn prefix(&self) -> Option<&str> {
        self.path.strip_suffix('*')
    }

    /// Whether the route matches a decoded path exactly as it is written.
    pub fn has_path(&self, path: &str) -> bool {
        self.prefix().map_or(*self.path == *path, |prefix| path.starts_with(prefix))
    }

    fn to_json(&self) -> Value {
        let methods = (!self.methods.is_empty()).then(|| ("methods", texts(&self.methods)));
        let members = [methods, Some(("path", json!(&*self.path))), Some(("scopes", texts(&self.scopes)))];
        members.into_iter().flatten().collect()
    }
}

fn texts(list: &[impl AsRef<str>]) -> Value {
    list.iter().map(AsRef::as_ref).collect()
}
