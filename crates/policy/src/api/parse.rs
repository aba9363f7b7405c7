//! Validation of an API's declaration. Unknown fields are errors, because a misspelled field could widen access.

use super::{
    AccessRule, Api, DEFAULT_LIFETIME, IDENTITY_SCOPES, Route, RuleClient, RuleSubject, TokenFormat, audience_key,
};
use crate::error::excerpt;
use serde_json::{Map, Value};
use std::{
    collections::{BTreeMap, HashSet},
    sync::Arc,
};

/// Maximum number of scopes of an API.
pub const MAX_SCOPES: usize = 200;
/// Maximum number of access rules of an API.
pub const MAX_RULES: usize = 1000;
/// Maximum number of routes of an API.
pub const MAX_ROUTES: usize = 500;
/// Maximum number of resource indicators of an API.
pub const MAX_RESOURCES: usize = 20;
/// Maximum number of introspectors of an API.
pub const MAX_INTROSPECTORS: usize = 100;
/// Maximum token lifetime, in seconds.
pub const MAX_LIFETIME: u64 = 86_400;

/// Maximum length of the name of an API or a scope, in bytes.
pub const MAX_NAME: usize = 128;
/// Maximum length of a description, path or resource indicator, in bytes.
const MAX_TEXT: usize = 1024;
const MAX_METHODS: usize = 32;

const FIELDS: [&str; 9] =
    ["name", "description", "resources", "scopes", "tokenFormat", "tokenLifetime", "access", "routes", "introspectors"];

/// Invalid field of a declaration.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("Invalid {field}: {problem}.")]
pub struct InvalidApi {
    /// Path of the field, such as `access[2].scopes`.
    pub field: String,
    /// What is wrong with it.
    pub problem: String,
}

type Result<T> = std::result::Result<T, InvalidApi>;
type Scopes = BTreeMap<Arc<str>, String>;

/// A value of the declaration, with its path.
struct Field<'v> {
    path: String,
    value: &'v Value,
}

impl<'v> Field<'v> {
    fn invalid<T>(&self, problem: impl Into<String>) -> Result<T> {
        let field = if self.path.is_empty() { "body".to_owned() } else { self.path.clone() };
        Err(InvalidApi { field, problem: problem.into() })
    }

    /// Returns a member; a missing one is `null`.
    fn member(&self, name: &str) -> Self {
        let separator = if self.path.is_empty() { "" } else { "." };
        Self { path: format!("{}{separator}{}", self.path, excerpt(name)), value: &self.value[name] }
    }

    fn optional(self) -> Option<Self> {
        Some(self).filter(|field| !field.value.is_null())
    }

    /// Returns a member whose absence means "all". A key without a value, as YAML reads one whose entries are commented
    /// out, must not mean that.
    fn restriction(&self, name: &str, without: &str) -> Result<Self> {
        let member = self.member(name);
        match self.value.get(name) {
            Some(Value::Null) => {
                member.invalid(format!("has no value; add an entry, or leave out the key to {without}"))
            }
            _ => Ok(member),
        }
    }

    /// Checks that this is an object with no other members than `known` and `ignored`.
    fn object(&self, known: &[&str], ignored: &[&str]) -> Result<&'v Map<String, Value>> {
        let Some(members) = self.value.as_object() else { return self.invalid("must be an object") };
        match members.keys().find(|name| !known.contains(&name.as_str()) && !ignored.contains(&name.as_str())) {
            Some(name) => self.member(name).invalid(format!("unknown field; use one of {}", known.join(", "))),
            None => Ok(members),
        }
    }

    fn text(&self) -> Result<&'v str> {
        match self.value.as_str() {
            Some(text) if text.len() <= MAX_TEXT => Ok(text),
            Some(_) => self.invalid(format!("must have at most {MAX_TEXT} bytes")),
            None if self.value.is_null() => self.invalid("is required"),
            None => self.invalid("must be a string"),
        }
    }

    fn name(&self) -> Result<Arc<str>> {
        let text = self.text()?;
        if text.is_empty() { self.invalid("must not be empty") } else { Ok(text.into()) }
    }

    /// Parses each element of a list; `null` is an empty list.
    fn list<T>(&self, most: usize, parse: impl Fn(&Self) -> Result<T>) -> Result<Vec<T>> {
        let elements = match self.value {
            Value::Null => return Ok(Vec::new()),
            Value::Array(elements) if elements.len() <= most => elements,
            Value::Array(_) => return self.invalid(format!("must have at most {most} elements")),
            _ => return self.invalid("must be a list"),
        };
        let element = |(index, value)| parse(&Self { path: format!("{}[{index}]", self.path), value });
        elements.iter().enumerate().map(element).collect()
    }
}

impl Api {
    /// Parses the declaration of the API `name`. Whether clients, users and groups exist is not checked here, nor
    /// are the [routes as a whole](Self::void_routes), because stored declarations must always load.
    ///
    /// # Errors
    /// The first invalid field.
    pub fn parse(name: &str, declaration: &Value) -> Result<Self> {
        let api = Field { path: String::new(), value: declaration };
        api.object(&FIELDS, &["_id", "_rev"])?;
        let in_body = api.member("name");
        if !is_name(name, "._-") {
            return in_body.invalid(name_rule("`.`, `_` and `-`"));
        }
        if !in_body.value.is_null() && in_body.text()? != name {
            return in_body.invalid(format!("must be `{name}`; an API cannot be renamed"));
        }
        let scopes = scopes(&api.member("scopes"))?;
        let description = api.member("description").optional().map(|field| field.text()).transpose()?;
        Ok(Self {
            name: name.into(),
            description: description.map(str::to_owned),
            resources: resources(&api.member("resources"), name)?,
            token_format: token_format(&api.member("tokenFormat"))?,
            token_lifetime: token_lifetime(&api.member("tokenLifetime"))?,
            access: api.member("access").list(MAX_RULES, |field| rule(field, &scopes))?,
            routes: api.restriction("routes", "allow every path")?.list(MAX_ROUTES, |field| route(field, &scopes))?,
            introspectors: distinct(api.member("introspectors").list(MAX_INTROSPECTORS, Field::name)?),
            scopes,
        })
    }
}

/// Whether `text` can be part of a resource in policies: it has no wildcard, and nothing that URLs normalize.
fn is_name(text: &str, punctuation: &str) -> bool {
    text.len() <= MAX_NAME
        && text.split('/').all(|segment| segment.starts_with(|c: char| c.is_ascii_alphanumeric()))
        && text.chars().all(|c| c.is_ascii_alphanumeric() || punctuation.contains(c))
}

fn name_rule(punctuation: &str) -> String {
    format!("use up to {MAX_NAME} ASCII letters, digits, {punctuation}, beginning with a letter or digit")
}

fn distinct<T: Clone + Eq + std::hash::Hash>(mut list: Vec<T>) -> Vec<T> {
    let mut seen = HashSet::new();
    list.retain(|element| seen.insert(element.clone()));
    list
}

/// Parses names with descriptions, or a list of names.
fn scopes(field: &Field<'_>) -> Result<Scopes> {
    let described = |name: &String| {
        let description = field.member(name).optional().map(|field| field.text()).transpose()?;
        Ok((Arc::from(name.as_str()), description.unwrap_or_default().to_owned()))
    };
    let scopes: Scopes = match field.value {
        Value::Object(members) => members.keys().map(described).collect::<Result<_>>()?,
        Value::Array(_) => field.list(MAX_SCOPES, |name| Ok((name.name()?, String::new())))?.into_iter().collect(),
        _ => return field.invalid(r#"is required, as an object such as {"read": "Read stock levels"}"#),
    };
    if !(1..=MAX_SCOPES).contains(&scopes.len()) {
        return field.invalid(format!("must have 1 to {MAX_SCOPES} scopes"));
    }
    let mut folded = HashSet::new();
    for name in scopes.keys() {
        let problem = if !is_name(name, "._-:/") {
            name_rule("`.`, `_`, `-`, `:` and single slashes")
        } else if IDENTITY_SCOPES.contains(&&**name) {
            "is reserved for OpenID Connect; clients can request it beside the API's scopes".to_owned()
        } else if !folded.insert(name.to_ascii_lowercase()) {
            "differs from another scope only in letter case, which policies ignore".to_owned()
        } else {
            continue;
        };
        return field.member(name).invalid(problem);
    }
    Ok(scopes)
}

fn resources(field: &Field<'_>, name: &str) -> Result<Vec<Arc<str>>> {
    let resource = |field: &Field<'_>| {
        let text = field.text()?;
        let is_scheme = |scheme: &str| is_name(scheme, "+-.") && scheme.starts_with(|c: char| c.is_ascii_alphabetic());
        let is_absolute =
            text.split_once(':').is_some_and(|(scheme, rest)| is_scheme(scheme) && !rest.trim_matches('/').is_empty());
        if !is_absolute || !text.chars().all(|c| c.is_ascii_graphic() && !"#\"<>\\".contains(c)) {
            return field.invalid("must be an absolute URI without a fragment, such as https://stock.example.com");
        }
        match text.starts_with("api://") && audience_key(text) != name {
            true => field.invalid(format!("the only api:// identifier of this API is api://{name}")),
            false => Ok(Arc::from(text)),
        }
    };
    let mut resources = field.list(MAX_RESOURCES, resource)?;
    let mut seen = HashSet::new();
    resources.retain(|resource| seen.insert(audience_key(resource).into_owned()));
    Ok(resources)
}

fn token_format(field: &Field<'_>) -> Result<TokenFormat> {
    if field.value.is_null() {
        return Ok(TokenFormat::default());
    }
    let text = field.text()?;
    let format = [TokenFormat::Jwt, TokenFormat::Opaque].into_iter().find(|it| it.name().eq_ignore_ascii_case(text));
    format.map_or_else(|| field.invalid("must be `jwt` or `opaque`"), Ok)
}

fn token_lifetime(field: &Field<'_>) -> Result<u64> {
    match field.value.as_u64() {
        Some(seconds @ 1..=MAX_LIFETIME) => Ok(seconds),
        None if field.value.is_null() => Ok(DEFAULT_LIFETIME),
        _ => field.invalid(format!("must be a number of seconds from 1 to {MAX_LIFETIME}")),
    }
}

/// Parses a list of the API's scopes.
fn declared(field: &Field<'_>, scopes: &Scopes) -> Result<Vec<Arc<str>>> {
    if field.value.is_null() {
        return field.invalid("is required");
    }
    let scope = |field: &Field<'_>| {
        let name = field.text()?;
        match scopes.get_key_value(name) {
            Some((name, _)) => Ok(name.clone()),
            None => field.invalid(format!("the API has no scope `{}`; add it to `scopes`", excerpt(name))),
        }
    };
    field.list(MAX_SCOPES, scope).map(distinct)
}

fn rule(field: &Field<'_>, scopes: &Scopes) -> Result<AccessRule> {
    let members = field.object(&["client", "selfRegistered", "user", "group", "scopes"], &[])?;
    // An empty `user:` or `group:` in a file must not turn the rule into one for the client itself.
    let name = |member: &str| members.contains_key(member).then(|| field.member(member).name()).transpose();
    let self_registered = field.member("selfRegistered");
    let client = match (name("client")?, self_registered.value) {
        (Some(id), Value::Null | Value::Bool(false)) => RuleClient::Named(id),
        (None, Value::Bool(true)) => RuleClient::SelfRegistered,
        (None, Value::Null | Value::Bool(false)) => {
            return field.member("client").invalid("is required, unless `selfRegistered` is true");
        }
        (Some(_), Value::Bool(true)) => return self_registered.invalid("replaces `client`; use one of the two"),
        _ => return self_registered.invalid("must be true or false"),
    };
    let subject = match (name("user")?, name("group")?) {
        (Some(_), Some(_)) => return field.member("group").invalid("cannot be combined with `user`; write two rules"),
        (Some(user), None) if &*user == "*" => RuleSubject::AnyUser,
        (Some(user), None) => RuleSubject::User(user),
        (None, Some(group)) => RuleSubject::Group(group),
        (None, None) if client == RuleClient::SelfRegistered => {
            return self_registered.invalid("requires `user` or `group`");
        }
        (None, None) => RuleSubject::Client,
    };
    let granted = field.member("scopes");
    let scopes = declared(&granted, scopes)?;
    if scopes.is_empty() {
        return granted.invalid("must name at least one scope");
    }
    Ok(AccessRule { client, subject, scopes })
}

fn route(field: &Field<'_>, scopes: &Scopes) -> Result<Route> {
    field.object(&["methods", "path", "scopes"], &[])?;
    let method = |field: &Field<'_>| match field.text()? {
        name if is_name(name, "-") => Ok(name.to_ascii_uppercase().into_boxed_str()),
        _ => field.invalid("must be an HTTP method; leave out `methods` to match all"),
    };
    let listed = field.restriction("methods", "match all methods")?;
    let methods = distinct(listed.list(MAX_METHODS, method)?);
    if methods.is_empty() && !listed.value.is_null() {
        return listed.invalid("must not be empty; leave it out to match all methods");
    }
    Ok(Route { methods, path: path(&field.member("path"))?, scopes: declared(&field.member("scopes"), scopes)? })
}

fn path(field: &Field<'_>) -> Result<Box<str>> {
    let path = field.text()?;
    let literal = path.strip_suffix('*').unwrap_or(path);
    if !literal.starts_with('/') {
        field.invalid("must begin with `/`")
    } else if literal.contains(['*', '{', '}']) {
        field.invalid("can have only one wildcard: `*` at its end, which matches the rest of the path")
    } else if literal.contains(|c: char| "?#%;\\".contains(c) || c.is_control()) {
        field.invalid("must be a decoded path without `?`, `#`, `%`, `;` and `\\`")
    } else if path.contains("//") || path.split('/').any(|segment| matches!(segment, "." | "..")) {
        field.invalid("must not have empty segments or dot segments")
    } else {
        Ok(path.into())
    }
}
