//! Validation of an API's declaration. Unknown fields are errors, because a misspelled field could widen access.

use super::{
    AccessRule, Api, DEFAULT_LIFETIME, GatewaySettings, IDENTITY_SCOPES, Owner, POLICY_SYNTAX, Route, RuleClient,
    RuleSubject, TestCase, TokenFormat, audience_key,
    field::{Field, MAX_NAME, MAX_SCOPES, Result, Scalars, Scopes, distinct, is_name},
    route::login_requirement,
    test_case::MAX_TESTS,
    wire,
};
use jiff::{Timestamp, civil::Date, tz::TimeZone};
use serde::{Deserialize, Deserializer, de};
use serde_json::Value;
use std::{collections::HashSet, sync::Arc};

/// Maximum number of access rules of an API.
pub const MAX_RULES: usize = 1000;
/// Maximum number of routes of an API.
pub const MAX_ROUTES: usize = 5000;
/// Maximum number of resource indicators of an API.
pub const MAX_RESOURCES: usize = 20;
/// Maximum number of introspectors of an API, and of clients that implement it.
pub const MAX_INTROSPECTORS: usize = 100;
/// Maximum token lifetime, in seconds.
pub const MAX_LIFETIME: u64 = 86_400;

/// Members that a REST response adds to a declaration.
const REST_MEMBERS: &[&str] = &["_id", "_rev"];

impl Api {
    /// Parses the declaration of the API `name`. Whether clients, users and groups exist is not checked here, nor
    /// are the [routes as a whole](Self::void_routes), because stored declarations must always load.
    ///
    /// # Errors
    /// The first invalid field.
    pub fn parse(name: &str, declaration: &Value) -> Result<Self> {
        Self::parse_with(name, declaration, Scalars::Typed, REST_MEMBERS)
    }

    /// Parses a stored API. Its members that begin with `_` are the server's own.
    ///
    /// # Errors
    /// The first invalid field.
    pub fn parse_stored(stored: &Value) -> Result<Self> {
        let names = stored.as_object().into_iter().flat_map(|members| members.keys());
        let own: Vec<&str> = names.map(String::as_str).filter(|name| name.starts_with('_')).collect();

        Self::parse_with(stored["name"].as_str().unwrap_or_default(), stored, Scalars::Typed, &own)
    }

    /// Like [`parse`](Self::parse), for a declaration in a file, where a number or a boolean may be text.
    ///
    /// # Errors
    /// The first invalid field.
    pub fn parse_in_file(name: &str, declaration: &Value) -> Result<Self> {
        Self::parse_with(name, declaration, Scalars::Text, REST_MEMBERS)
    }

    fn parse_with(name: &str, declaration: &Value, scalars: Scalars, ignored: &[&str]) -> Result<Self> {
        let api = Field::root_with(declaration, scalars);
        api.object(wire::fields::<wire::Api>(), ignored)?;
        let in_body = api.member("name");
        if !is_name(name, "._-") {
            return in_body.invalid(name_rule("`.`, `_` and `-`"));
        }
        if !in_body.value.is_null() && in_body.text()? != name {
            return in_body.invalid(format!("must be `{name}`; an API cannot be renamed"));
        }
        let scopes = scopes(&api.member("scopes"))?;
        let description = api.member("description").optional().map(|field| field.text()).transpose()?;
        let formats = TokenFormat::ALL.map(|format| (format.name(), format));
        Ok(Self {
            name: name.into(),
            description: description.map(str::to_owned),
            resources: resources(&api.member("resources"), name)?,
            token_format: api.member("tokenFormat").choice(&formats)?.unwrap_or_default(),
            token_lifetime: token_lifetime(&api.member("tokenLifetime"))?,
            access: api.member("access").list(MAX_RULES, |field| rule(field, &scopes))?,
            routes: api
                .restriction("routes", "allow every path")?
                .list(MAX_ROUTES, |field| Route::parse(field, &scopes))?,
            gateway: GatewaySettings::parse(&api)?,
            tests: api.member("tests").list(MAX_TESTS, |field| TestCase::parse(field, &scopes))?,
            implemented_by: implemented_by(&api)?,
            introspectors: distinct(api.member("introspectors").list(MAX_INTROSPECTORS, Field::name)?),
            owners: Owner::list_in(declaration)?,
            requires_second_person: api.restriction("requireSecondPerson", "let authors approve")?.flag()?,
            scopes,
        })
    }

    /// Parses one access rule for this API.
    ///
    /// # Errors
    /// The first invalid field.
    pub fn parse_rule(&self, declaration: &Value) -> Result<AccessRule> {
        rule(&Field::root(declaration), &self.scopes)
    }
}

/// Reads a rule that is stored apart from its API, which may no longer have its scopes.
impl<'de> Deserialize<'de> for AccessRule {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> std::result::Result<Self, D::Error> {
        let declaration = Value::deserialize(deserializer)?;
        let field = Field::root(&declaration);
        let own_scopes = scopes(&field.member("scopes")).map_err(de::Error::custom)?;
        rule(&field, &own_scopes).map_err(de::Error::custom)
    }
}

fn name_rule(punctuation: &str) -> String {
    format!("use up to {MAX_NAME} ASCII letters, digits, {punctuation}, beginning with a letter or digit")
}

/// Whether a text has the syntax of an API's scope. Some APIs use URLs, such as `https://example.com/auth/drive`,
/// and some `*` and `$`, such as `patient/*.read`. These two are ordinary characters, and no wildcards.
pub fn is_scope_name(name: &str) -> bool {
    let url = name.strip_prefix("https://").or_else(|| name.strip_prefix("http://"));
    let rest = url.map_or(name, |rest| rest.strip_suffix('/').unwrap_or(rest));

    name.len() <= MAX_NAME
        && rest.contains(|c: char| c.is_ascii_alphanumeric())
        && is_name(&rest.replace(POLICY_SYNTAX, "x"), "._-:/")
}

/// Returns a text that is equal for two scopes if policies cannot tell them apart.
pub fn scope_key(name: &str) -> String {
    name.to_ascii_lowercase().replace("//", "/").trim_end_matches('/').to_owned()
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
        let problem = if !is_scope_name(name) {
            name_rule("`.`, `_`, `-`, `:`, `*`, `$` and single slashes")
                + "; or an http or https URL of these characters"
        } else if IDENTITY_SCOPES.contains(&&**name) {
            "is reserved for OpenID Connect; clients can request it beside the API's scopes".to_owned()
        } else if !folded.insert(scope_key(name)) {
            "differs from another scope only in letter case or slashes, which policies ignore".to_owned()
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

fn implemented_by(api: &Field<'_>) -> Result<Option<Vec<Arc<str>>>> {
    let field = api.restriction("implementedBy", "mean the client with the API's name")?;

    field.optional().map(|field| field.list(MAX_INTROSPECTORS, Field::name).map(distinct)).transpose()
}

fn token_lifetime(field: &Field<'_>) -> Result<u64> {
    match field.number() {
        Some(seconds @ 1..=MAX_LIFETIME) => Ok(seconds),
        None if field.value.is_null() => Ok(DEFAULT_LIFETIME),
        _ => field.invalid(format!("must be a number of seconds from 1 to {MAX_LIFETIME}")),
    }
}

fn rule(field: &Field<'_>, scopes: &Scopes) -> Result<AccessRule> {
    let members = field.object(wire::fields::<wire::AccessRule>(), &[])?;
    // An empty `user:` or `group:` in a file must not turn the rule into one for the client itself.
    let name = |member: &str| members.contains_key(member).then(|| field.member(member).name()).transpose();
    let self_registered = field.member("selfRegistered");
    let client = match (name("client")?, self_registered.flag()?) {
        (Some(id), false) => RuleClient::Named(id),
        (None, true) => RuleClient::SelfRegistered,
        (None, false) => {
            return field.member("client").invalid("is required, unless `selfRegistered` is true");
        }
        (Some(_), true) => return self_registered.invalid("replaces `client`; use one of the two"),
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
    let scopes = granted.scopes(scopes)?;
    if scopes.is_empty() {
        return granted.invalid("must name at least one scope");
    }
    let login = login_requirement(field)?;
    if subject == RuleSubject::Client && !login.is_empty() {
        return field.member(if login.mfa { "mfa" } else { "maxAge" }).invalid("requires `user` or `group`");
    }
    let expires = field.restriction("expires", "grant access without an end")?.optional();
    let reason = field.member("reason").optional().map(|field| field.text()).transpose()?;
    Ok(AccessRule {
        client,
        subject,
        scopes,
        login,
        expires: expires.as_ref().map(instant).transpose()?,
        reason: reason.map(Arc::from),
    })
}

/// Parses a time with its offset, or a date, which stands for its start in UTC.
pub(super) fn instant(field: &Field<'_>) -> Result<Timestamp> {
    let text = field.value.as_str().unwrap_or_default();
    let start_of_day =
        || Date::strptime("%Y-%m-%d", text).ok().filter(|_| text.len() == 10)?.to_zoned(TimeZone::UTC).ok();
    match text.parse().ok().or_else(|| Some(start_of_day()?.timestamp())) {
        Some(instant) => Ok(instant),
        None => {
            field.invalid("must be a date such as 2027-03-31, or a time with its offset such as 2027-03-31T18:00:00Z")
        }
    }
}
