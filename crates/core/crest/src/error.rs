//! Error responses: `{code, reason, message, detail?}`. The HTTP status is `code`.

use quorate_app::{
    app::{AttemptError, WriteError, denial::Denial},
    identity::realms::NoRealm,
    state::{consensus::Unavailable, records::Unreadable},
};
use quorate_crypto::passwords::{NewPasswordError, Overloaded};
use quorate_decisions::NoDecision;
use quorate_policy as policy;
use quorate_raft::{DurationMs, Kind, Rejection};
use quorate_scripts::variables::{Invalid, secret::Rejected};
use serde::{Serialize, Serializer, ser::SerializeMap};
use serde_json::Value;

/// Error of the framework or of a resource. `message` is for the caller: no secrets, file paths or internals.
#[derive(Clone, Debug, PartialEq)]
pub struct Error {
    code: u16,
    message: String,
    detail: Option<Value>,
    retry_after: Option<u32>,
    cause: Option<Cause>,
    field: Option<Box<str>>,
}

/// Response header with the [`Cause`] of an error. AM's bodies have no member for it.
pub const CAUSE_HEADER: &str = "X-Quorate-Error-Cause";

/// Response header with the percent-encoded path of the field that an error is about.
pub const FIELD_HEADER: &str = "X-Quorate-Error-Field";

/// Cause of an error, for callers that treat it differently from others with its status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// The path has no endpoint, as opposed to no object.
    NoEndpoint,
    /// The request needs a higher format level, so waiting does not help.
    FormatLevel,
    /// The schema does not allow the value of an attribute.
    InvalidValue,
    /// The user's current password is missing or wrong.
    WrongPassword,
    /// The new password is too common.
    CommonPassword,
}

impl Cause {
    const ALL: [Self; 5] =
        [Self::NoEndpoint, Self::FormatLevel, Self::InvalidValue, Self::WrongPassword, Self::CommonPassword];

    /// Returns the value of [`CAUSE_HEADER`].
    pub const fn name(self) -> &'static str {
        match self {
            Self::NoEndpoint => "no-endpoint",
            Self::FormatLevel => "format-level",
            Self::InvalidValue => "invalid-value",
            Self::WrongPassword => "wrong-password",
            Self::CommonPassword => "common-password",
        }
    }

    /// Parses a [`name`](Self::name).
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|cause| cause.name() == name)
    }
}

/// Returns the reason phrase of a status code; `Resource Exception` for unknown codes.
pub const fn reason(code: u16) -> &'static str {
    match code {
        304 => "Not Modified",
        400 => "Bad Request",
        401 => "Unauthorized",
        402 => "Payment Required",
        403 => "Forbidden",
        404 => "Not Found",
        405 => "Method Not Allowed",
        406 => "Not Acceptable",
        407 => "Proxy Authentication Required",
        408 => "Request Time-out",
        409 => "Conflict",
        410 => "Gone",
        411 => "Length Required",
        412 => "Precondition Failed",
        413 => "Request Entity Too Large",
        414 => "Request-URI Too Large",
        415 => "Unsupported Media Type",
        416 => "Requested range not satisfiable",
        417 => "Expectation Failed",
        428 => "Precondition Required",
        429 => "Too Many Requests",
        500 => "Internal Server Error",
        501 => "Not Implemented",
        502 => "Bad Gateway",
        503 => "Service Unavailable",
        504 => "Gateway Time-out",
        505 => "HTTP Version Not Supported",
        _ => "Resource Exception",
    }
}

impl Error {
    /// Creates an error with any code and message. Prefer the specific constructors.
    pub fn new(code: u16, message: impl Into<String>) -> Self {
        Self { code, message: message.into(), detail: None, retry_after: None, cause: None, field: None }
    }

    /// Creates an error whose message is the reason phrase.
    pub fn plain(code: u16) -> Self {
        Self::new(code, reason(code))
    }

    /// Creates a 400 error.
    pub fn bad_request(message: impl Into<String>) -> Self {
        Self::new(400, message)
    }

    /// 401: no session, or an expired one.
    pub fn unauthenticated() -> Self {
        Self::new(401, "Access Denied")
    }

    /// 403: a session without the privilege.
    pub fn insufficient_privileges() -> Self {
        Self::new(403, "The user has insufficient privileges")
    }

    /// 404 for a path without a route; `remainder` is the part that the router did not match.
    pub fn no_route(remainder: &str) -> Self {
        Self::new(404, format!("Resource '{}' not found", remainder.trim_matches('/'))).because(Cause::NoEndpoint)
    }

    /// 404 for a realm in the path.
    pub fn no_realm(realm: &str) -> Self {
        Self::new(404, format!("Realm \"{realm}\" not found"))
    }

    /// 404 for a missing configuration object.
    pub fn not_found() -> Self {
        Self::plain(404)
    }

    /// 412 for an `If-Match` with another revision.
    pub fn stale(id: &str) -> Self {
        Self::new(
            412,
            format!("The resource with ID '{id}' could not be updated because it does not have the required version"),
        )
    }

    /// 429 for too many requests; the caller may retry after `seconds`.
    pub fn too_many_requests(seconds: u32) -> Self {
        Self { retry_after: Some(seconds), ..Self::new(429, "Too many requests") }
    }

    /// 501 for an operation that a resource does not support.
    pub fn unsupported() -> Self {
        Self::new(501, "Operation is not supported.")
    }

    /// 501 for an action that a resource does not support.
    pub fn no_action(action: &str) -> Self {
        Self::new(501, format!("Action {action} not implemented for this resource"))
    }

    /// 501 for an action that a configuration endpoint does not support. AM uses a different text there.
    pub fn unsupported_action(action: &str) -> Self {
        Self::new(501, format!("Action not supported: {action}"))
    }

    /// 501 for a filter that a resource does not support.
    pub fn no_query(filter: &str) -> Self {
        Self::new(501, format!("Query not supported: {filter}"))
    }

    /// 400 for a member that is not in the schema.
    pub fn invalid_attribute<'n>(valid: impl IntoIterator<Item = &'n str>) -> Self {
        let mut valid: Vec<&str> = valid.into_iter().collect();
        valid.sort_unstable();
        Self::bad_request("Invalid attribute specified.").with_detail(serde_json::json!({ "validAttributes": valid }))
    }

    /// 400 for a value that the schema does not allow; `label` is the name of the attribute in the console.
    pub fn invalid_value(label: &str) -> Self {
        Self::bad_request(format!("Data validation failed for the attribute, {label}")).because(Cause::InvalidValue)
    }

    /// Checks the size of an attribute's value, counted in `unit`.
    ///
    /// # Errors
    /// [`invalid_value`](Self::invalid_value), with the limit.
    pub fn at_most(label: &str, size: usize, most: usize, unit: &str) -> Result<(), Self> {
        if size <= most { Ok(()) } else { Err(Self::invalid_value(&format!("{label}: at most {most} {unit}"))) }
    }

    /// Adds the cause.
    #[must_use]
    pub const fn because(mut self, cause: Cause) -> Self {
        self.cause = Some(cause);
        self
    }

    /// Adds the path of the field that it is about, such as `access[2].scopes`.
    #[must_use]
    pub fn at(mut self, field: &str) -> Self {
        self.field = Some(field.into());
        self
    }

    /// Gives the field another path, also in the message.
    #[must_use]
    pub fn moved_to(mut self, field: &str) -> Self {
        if let Some(former) = &self.field {
            self.message = self.message.replacen(&**former, field, 1);
        }
        self.at(field)
    }

    /// Returns the cause, if it is one that callers tell apart.
    pub const fn cause(&self) -> Option<Cause> {
        self.cause
    }

    /// Returns the path of the field that it is about.
    pub fn field(&self) -> Option<&str> {
        self.field.as_deref()
    }

    /// Adds machine-readable details.
    #[must_use]
    pub fn with_detail(mut self, detail: Value) -> Self {
        self.detail = Some(detail);
        self
    }

    /// Adds the time after which to retry, in whole seconds, at least one.
    #[must_use]
    pub fn with_retry_after(mut self, pause: DurationMs) -> Self {
        self.retry_after = Some(u32::try_from(pause.0.div_ceil(1000)).unwrap_or(u32::MAX).max(1));
        self
    }

    /// Returns the HTTP status.
    pub const fn code(&self) -> u16 {
        self.code
    }

    /// Returns the message for the caller.
    pub fn message(&self) -> &str {
        &self.message
    }

    /// Returns the number of seconds after which to retry.
    pub const fn retry_after(&self) -> Option<u32> {
        self.retry_after
    }
}

impl Serialize for Error {
    /// Writes the members in AM's order: code, reason, message, detail.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("code", &self.code)?;
        map.serialize_entry("reason", reason(self.code))?;
        map.serialize_entry("message", &self.message)?;
        if let Some(detail) = &self.detail {
            map.serialize_entry("detail", detail)?;
        }
        map.end()
    }
}

impl From<NewPasswordError> for Error {
    fn from(error: NewPasswordError) -> Self {
        match error {
            NewPasswordError::Overloaded(overloaded) => overloaded.into(),
            hash => Self::bad_request(hash.to_string()),
        }
    }
}

impl From<Overloaded> for Error {
    fn from(overloaded: Overloaded) -> Self {
        Unavailable::from(overloaded).into()
    }
}

impl From<Unreadable> for Error {
    fn from(unreadable: Unreadable) -> Self {
        Unavailable::from(unreadable).into()
    }
}

impl From<Unavailable> for Error {
    /// G7: 503 with the time to retry. A request that is too large can never be decided, so it gets 413.
    fn from(unavailable: Unavailable) -> Self {
        if !unavailable.is_temporary() {
            return Self::plain(413);
        }
        let error = match unavailable {
            Unavailable::DiskFull => {
                Self::new(503, "The disk is nearly full: nothing can be added until there is room")
            }
            Unavailable::Closed | Unavailable::Unreadable(_) => Self::new(503, unavailable.to_string()),
            Unavailable::FormatLevel => {
                Self::new(503, format!("The server is being upgraded: {unavailable}")).because(Cause::FormatLevel)
            }
            Unavailable::Memory(limit) => {
                Self::new(if limit.is_caused_by_caller() { 429 } else { 503 }, limit.to_string())
            }
            _ => Self::plain(503),
        };
        Self { retry_after: Some(unavailable.retry_after()), ..error }
    }
}

impl AttemptError for Error {
    /// The rejections `Stale` and `Exists` have this status, and so has a revision that a resource compares itself.
    fn is_conflict(&self) -> bool {
        self.code == 412
    }
}

impl From<WriteError> for Error {
    /// Default conversion. Resources with more specific errors handle the refusal first.
    fn from(error: WriteError) -> Self {
        match error {
            WriteError::Unavailable(unavailable) => unavailable.into(),
            WriteError::Rejected(rejection) => rejection.into(),
            WriteError::Denied(denial) => denial.into(),
        }
    }
}

impl From<Denial> for Error {
    fn from(denial: Denial) -> Self {
        let status = if matches!(denial, Denial::NameIsAddress | Denial::NameTaken) { 409 } else { 403 };
        Self::new(status, denial.to_string())
    }
}

impl From<Rejection> for Error {
    /// The only place that maps refusals about documents to a status. It has no `_` arm, so new refusals must be added
    /// here.
    fn from(rejection: Rejection) -> Self {
        match rejection {
            Rejection::Exists(_) => Self::plain(412),
            Rejection::Missing(_) => Self::not_found(),
            Rejection::Stale { key, .. } => Self::stale(&key.id),
            Rejection::Referenced { by, .. } => Self::new(409, format!("The resource is in use by '{}'", by.id)),
            Rejection::Dangling(key) if key.kind == Kind::Realm => Self::no_realm(&key.id),
            Rejection::Dangling(key) => {
                Self::bad_request(format!("The resource refers to '{}', which is absent", key.id))
            }
            Rejection::Protected(_) => Self::plain(409),
            Rejection::Full | Rejection::Untimely => Self::plain(503),
            // These refusals are not about documents. The callers of those commands convert them for their own
            // protocols.
            Rejection::UnknownCode
            | Rejection::OtherClient
            | Rejection::Expired
            | Rejection::Replayed
            | Rejection::OtherRedirect
            | Rejection::MissingVerifier
            | Rejection::WrongVerifier
            | Rejection::UnknownToken
            | Rejection::UnknownSession
            | Rejection::Quota
            | Rejection::TokenQuota
            | Rejection::ByteQuota
            | Rejection::Paused => Self::plain(500),
        }
    }
}

impl From<NoRealm> for Error {
    fn from(none: NoRealm) -> Self {
        match none {
            NoRealm::Absent(realm) => Self::no_realm(realm.as_str()),
            NoRealm::Parameter(value) => Self::bad_request(format!("Invalid realm, {value}")),
            NoRealm::Host(host) => Self::bad_request(format!("FQDN \"{host}\" is not valid.")),
            NoRealm::Unavailable(unavailable) => unavailable.into(),
        }
    }
}

impl From<policy::api::InvalidApi> for Error {
    fn from(invalid: policy::api::InvalidApi) -> Self {
        Self::bad_request(invalid.to_string()).at(&invalid.field)
    }
}

impl From<policy::Error> for Error {
    fn from(error: policy::Error) -> Self {
        Self::new(error.status(), error.message())
    }
}

impl From<NoDecision> for Error {
    fn from(error: NoDecision) -> Self {
        match error {
            NoDecision::Rejected(refused) => refused.into(),
            NoDecision::Unrecorded(_) => Unavailable::Overloaded.into(),
            NoDecision::Unavailable(unavailable) => unavailable.into(),
        }
    }
}

impl From<Invalid> for Error {
    fn from(invalid: Invalid) -> Self {
        Self::bad_request(invalid.to_string())
    }
}

impl From<Rejected> for Error {
    fn from(rejected: Rejected) -> Self {
        match rejected {
            Rejected::Invalid(invalid) => invalid.into(),
            Rejected::Keys(error) => {
                tracing::error!(%error, "a secret cannot be encrypted");
                Self::plain(500)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_raft::{DocumentKey, LogPosition, RealmPath};

    #[test]
    fn the_body_has_its_members_in_order() {
        let error = Error::invalid_attribute(["b", "a"]);
        let text = r#"{"code":400,"reason":"Bad Request","message":"Invalid attribute specified.","detail":{"validAttributes":["a","b"]}}"#;
        assert_eq!(serde_json::to_string(&error).expect("serializes"), text);
        assert_eq!(reason(499), "Resource Exception");
    }

    /// Refusals have the same status as in AM.
    #[test]
    fn refusals_have_their_statuses() {
        let key = |kind| DocumentKey::new(&RealmPath::root(), kind, "x");
        let told = |rejection: Rejection| {
            let error = Error::from(WriteError::Rejected(rejection));
            (error.code(), error.message().to_owned())
        };
        assert_eq!(told(Rejection::Exists(key(Kind::User))).0, 412);
        assert_eq!(told(Rejection::Missing(key(Kind::User))), (404, "Not Found".into()));
        let stale = "The resource with ID 'x' could not be updated because it does not have the required version";
        assert_eq!(told(Rejection::Stale { key: key(Kind::User), found: LogPosition(1) }), (412, stale.into()));
        let by = key(Kind::Policy);
        assert_eq!(told(Rejection::Referenced { key: key(Kind::PolicySet), by }).0, 409);
        assert_eq!(told(Rejection::Dangling(key(Kind::Realm))), (404, "Realm \"x\" not found".into()));
        assert_eq!(told(Rejection::Dangling(key(Kind::ResourceType))).0, 400);
    }

    #[test]
    fn what_is_too_large_is_not_to_be_tried_again() {
        let error = Error::from(Unavailable::TooLarge);
        assert_eq!((error.code(), error.message(), error.retry_after()), (413, "Request Entity Too Large", None));
    }

    #[test]
    fn unavailable_tells_when_to_come_back() {
        let error = Error::from(Unavailable::Unknown);
        assert_eq!((error.code(), error.message(), error.retry_after()), (503, "Service Unavailable", Some(1)));
    }
}
