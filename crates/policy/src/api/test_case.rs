//! The `tests` of an API: requests with the results that its authors expect.

use super::field::{Field, Result, is_name};
use serde_json::Value;
use std::sync::Arc;

/// Maximum number of tests of an API.
pub const MAX_TESTS: usize = 2000;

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
        match self {
            Self::Allow => "allow".into(),
            Self::Deny => "deny".into(),
            Self::Status(status) => status.into(),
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

/// A request with its expected result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TestCase {
    /// Text for reports.
    pub name: Option<Arc<str>>,
    /// Client that sends a token with all scopes that it can get; `None` for a request without a token.
    pub client: Option<Arc<str>>,
    /// User for whom the client acts.
    pub user: Option<Arc<str>>,
    /// HTTP method in upper case.
    pub method: Box<str>,
    /// Path as the caller sends it, with the base path.
    pub path: Box<str>,
    /// Expected result.
    pub expect: Expectation,
}

impl TestCase {
    pub(super) fn parse(field: &Field<'_>) -> Result<Self> {
        let members = field.object(&["name", "client", "user", "method", "path", "expect"], &[])?;
        let name = |member: &str| members.contains_key(member).then(|| field.member(member).name()).transpose();
        let (client, user) = (name("client")?, name("user")?);
        if user.is_some() && client.is_none() {
            return field.member("client").invalid("is required with `user`");
        }
        let method = name("method")?.map_or("GET".into(), |method| method.to_ascii_uppercase().into_boxed_str());
        if !is_name(&method, "-") {
            return field.member("method").invalid("must be an HTTP method");
        }
        let path = field.member("path").text()?;
        if !path.starts_with('/') {
            return field.member("path").invalid("must begin with `/`");
        }
        let expect = Expectation::parse(&field.member("expect"))?;
        Ok(Self { name: name("name")?, client, user, method, path: path.into(), expect })
    }

    pub(super) fn to_json(&self) -> Value {
        let optional = [("name", &self.name), ("client", &self.client), ("user", &self.user)];
        let optional = optional.into_iter().filter_map(|(member, text)| Some((member, Value::from(text.as_deref()?))));
        let required =
            [("method", (&*self.method).into()), ("path", (&*self.path).into()), ("expect", self.expect.to_json())];
        optional.chain(required).collect()
    }
}
