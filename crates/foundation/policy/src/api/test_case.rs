//! The `tests` of an API: requests with the results that its authors expect.

use super::{
    field::{Field, Result, Scopes, is_name},
    gateway::host_key,
    wire,
};
use crate::login::MAX_AGE;
use serde_json::{Value, json};
use std::sync::Arc;

/// Maximum number of tests of an API.
pub const MAX_TESTS: usize = 2000;

/// The outcomes that a test can name, each with the status of its check.
pub const TEST_OUTCOMES: [(&str, u16); 12] = [
    ("allowed", 200),
    ("no_token", 401),
    ("insufficient_user_authentication", 401),
    ("insufficient_scope", 403),
    ("route_denied", 403),
    ("wrong_subject_type", 403),
    ("condition_failed", 403),
    ("upgrade_denied", 403),
    ("too_many_groups", 403),
    ("no_route", 403),
    ("nested_api", 403),
    ("ambiguous_request", 403),
];

/// Expected result of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expectation {
    /// It passes.
    Allow,
    /// It is denied, with any status.
    Deny,
    /// The check has this status.
    Status(u16),
}

impl Expectation {
    /// Returns the value of `expect`.
    pub fn to_json(self) -> Value {
        wire::to_json(&self.to_wire())
    }

    fn to_wire(self) -> wire::Expectation {
        match self {
            Self::Allow => wire::Expectation::Decision("allow".to_owned()),
            Self::Deny => wire::Expectation::Decision("deny".to_owned()),
            Self::Status(status) => wire::Expectation::Status(status),
        }
    }

    /// Whether a check with this status meets it.
    pub const fn is_met_by(self, status: u16) -> bool {
        match self {
            Self::Allow => status == 200,
            Self::Deny => status != 200,
            Self::Status(expected) => status == expected,
        }
    }

    fn parse(field: &Field<'_>) -> Result<Self> {
        let text = field.value.as_str().map_or_else(|| field.value.to_string(), str::to_ascii_lowercase);
        match text.as_str() {
            "allow" => Ok(Self::Allow),
            "deny" => Ok(Self::Deny),
            "200" => Ok(Self::Status(200)),
            "401" => Ok(Self::Status(401)),
            "403" => Ok(Self::Status(403)),
            _ => field.invalid("must be `allow` or `deny`, or the status 200, 401 or 403"),
        }
    }
}

/// The login of the user in a test or an explanation. By default it is new and has a second factor, so it meets every
/// requirement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct AssumedLogin {
    /// Whether it has a second factor.
    pub mfa: bool,
    /// Time since the login, in seconds.
    pub age: u64,
}

impl Default for AssumedLogin {
    fn default() -> Self {
        Self { mfa: true, age: 0 }
    }
}

impl AssumedLogin {
    /// Parses the value of `login` in a request.
    ///
    /// # Errors
    /// The first invalid field.
    pub fn from_json(login: &Value) -> Result<Self> {
        Self::parse(&Field::root(&json!({"login": login})).member("login"))
    }

    fn parse(field: &Field<'_>) -> Result<Self> {
        field.object(wire::fields::<wire::AssumedLogin>(), &[])?;
        let default = Self::default();

        let mfa = field.restriction("mfa", "assume a second factor")?.optional();
        let mfa = mfa.map(|field| field.flag()).transpose()?.unwrap_or(default.mfa);

        let age = field.restriction("age", "assume a new login")?;
        match age.number() {
            Some(age @ 0..=MAX_AGE) => Ok(Self { mfa, age }),
            None if age.value.is_null() => Ok(Self { mfa, ..default }),
            _ => age.invalid(format!("must be a number of seconds from 0 to {MAX_AGE}")),
        }
    }
}

/// A request with its expected result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TestCase {
    /// Text for reports.
    pub name: Option<Arc<str>>,
    /// Client that sends a token; `None` for a request without a token.
    pub client: Option<Arc<str>>,
    /// User for whom the client acts.
    pub user: Option<Arc<str>>,
    /// Scopes that the client requests; `None` for all. Its token has those of them that it can get.
    pub scopes: Option<Vec<Arc<str>>>,
    /// Login of the user.
    pub login: Option<AssumedLogin>,
    /// HTTP method in upper case.
    pub method: Box<str>,
    /// Host as the caller sends it.
    pub host: Option<Arc<str>>,
    /// Path as the caller sends it, with the base path.
    pub path: Box<str>,
    /// Whether the request asks to switch to another protocol.
    pub is_upgrade: bool,
    /// Expected result.
    pub expect: Expectation,
    /// Expected outcome, one of [`TEST_OUTCOMES`].
    pub outcome: Option<&'static str>,
}

impl TestCase {
    pub(super) fn parse(field: &Field<'_>, declared: &Scopes) -> Result<Self> {
        let members = field.object(wire::fields::<wire::TestCase>(), &[])?;
        let name = |member: &str| members.contains_key(member).then(|| field.member(member).name()).transpose();
        let (client, user) = (name("client")?, name("user")?);
        if user.is_some() && client.is_none() {
            return field.member("client").invalid("is required with `user`");
        }

        let scopes = field.restriction("scopes", "request all scopes")?.optional();
        let scopes = scopes.map(|field| field.scopes(declared)).transpose()?;
        if scopes.as_ref().is_some_and(Vec::is_empty) {
            return field
                .member("scopes")
                .invalid("must name a scope; for a request without a token, leave out `client`");
        }
        if scopes.is_some() && client.is_none() {
            return field.member("client").invalid("is required with `scopes`");
        }

        let login = field.restriction("login", "assume a new login with a second factor")?.optional();
        let login = login.as_ref().map(AssumedLogin::parse).transpose()?;
        if login.is_some() && user.is_none() {
            return field.member("user").invalid("is required with `login`");
        }

        let method = name("method")?.map_or("GET".into(), |method| method.to_ascii_uppercase().into_boxed_str());
        if !is_name(&method, "-") {
            return field.member("method").invalid("must be an HTTP method");
        }
        let path = field.member("path").text()?;
        if !path.starts_with('/') {
            return field.member("path").invalid("must begin with `/`");
        }
        let host = name("host")?;
        if host.as_deref().is_some_and(|host| host_key(host).is_none()) {
            return field.member("host").invalid("must be a host name, such as stock.example.com");
        }
        let is_upgrade = field.restriction("upgrade", "test an ordinary request")?.flag()?;

        let (expect, outcome) = expected(field)?;
        let path = path.into();
        Ok(Self { name: name("name")?, client, user, scopes, login, method, host, path, is_upgrade, expect, outcome })
    }

    pub(super) fn is_readable_by_release_0_4(&self) -> bool {
        self.scopes.is_none()
            && self.login.is_none()
            && self.host.is_none()
            && !self.is_upgrade
            && self.outcome.is_none()
    }

    pub(super) fn to_wire(&self) -> wire::TestCase {
        wire::TestCase {
            name: self.name.clone(),
            client: self.client.clone(),
            user: self.user.clone(),
            scopes: self.scopes.clone(),
            login: self.login.map(|login| wire::AssumedLogin { mfa: Some(login.mfa), age: Some(login.age) }),
            method: Some(self.method.clone()),
            host: self.host.clone(),
            path: self.path.clone(),
            upgrade: wire::flag(self.is_upgrade),
            expect: Some(self.expect.to_wire()),
            outcome: self.outcome.map(str::to_owned),
        }
    }
}

/// Reads `expect` and `outcome`. With an outcome, the default of `expect` is its status.
fn expected(test: &Field<'_>) -> Result<(Expectation, Option<&'static str>)> {
    let expect = test.member("expect");
    let outcome = test.restriction("outcome", "accept any outcome")?;
    let Some((name, status)) = outcome.choice(&TEST_OUTCOMES.map(|known| (known.0, known)))? else {
        return Ok((Expectation::parse(&expect)?, None));
    };

    let expectation = if expect.value.is_null() { Expectation::Status(status) } else { Expectation::parse(&expect)? };
    match expectation.is_met_by(status) {
        true => Ok((expectation, Some(name))),
        false => {
            outcome.invalid(format!("has the status {status}, which contradicts `expect`; correct one of the two"))
        }
    }
}
