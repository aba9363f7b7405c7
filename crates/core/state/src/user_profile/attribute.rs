//! Types of user attributes, and their accessors.

use crate::members;
use serde_json::{Map, Value, json};
use std::marker::PhantomData;

/// An attribute without its Rust type, for schemas and the reference.
#[derive(Clone, Copy, Debug)]
pub struct Declaration {
    /// Name in the document and in the REST API.
    pub name: &'static str,
    /// Type of the value.
    pub form: Form,
    /// Who writes it.
    pub written_by: WrittenBy,
    /// Help text.
    pub help: &'static str,
}

/// Type of an attribute's value. Each variant has a Rust type of the same name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// See [`Texts`].
    Texts,
    /// See [`Status`].
    Status,
    /// See [`Name`].
    Name,
    /// See [`PasswordHash`].
    PasswordHash,
    /// See [`Questions`].
    Questions,
}

/// Who writes an attribute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WrittenBy {
    /// Administrators only, because others rely on the value.
    Administrator,
    /// Administrators, and the user.
    User,
    /// Administrators, and the user if the request has the current password.
    UserWithPassword,
    /// It is set when the user is created, and cannot be changed.
    Creation,
    /// Operations of its own, which hash the value.
    Operation,
    /// The server.
    Server,
}

impl WrittenBy {
    /// Whether an update of the profile can set the attribute.
    pub const fn is_editable(self) -> bool {
        matches!(self, Self::Administrator | Self::User | Self::UserWithPassword)
    }
}

/// A user's document, as a JSON value or as its object.
pub trait Document {
    /// Returns the field with exactly this name.
    fn field(&self, name: &str) -> Option<&Value>;
}

impl Document for Value {
    fn field(&self, name: &str) -> Option<&Value> {
        self.get(name)
    }
}

impl Document for Map<String, Value> {
    fn field(&self, name: &str) -> Option<&Value> {
        self.get(name)
    }
}

/// An attribute whose value has the type `T`. Reading is lenient: a value of another type counts as absent.
#[derive(Debug)]
pub struct Attribute<T> {
    /// Name in the document and in the REST API.
    pub name: &'static str,
    value: PhantomData<T>,
}

impl<T> Attribute<T> {
    pub(super) const fn new(name: &'static str) -> Self {
        Self { name, value: PhantomData }
    }

    /// Returns the value as it is stored.
    pub fn stored<'d>(&self, user: &'d impl Document) -> Option<&'d Value> {
        user.field(self.name)
    }
}

/// Returns the first string of a list, or a single string.
fn first(value: &Value) -> Option<&str> {
    value.get(0).unwrap_or(value).as_str()
}

/// A list of strings.
#[derive(Debug)]
pub enum Texts {}

impl Attribute<Texts> {
    /// Returns the values.
    pub fn all<'d, D: Document>(&self, user: &'d D) -> impl Iterator<Item = &'d str> + use<'d, D> {
        self.stored(user).and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str)
    }

    /// Returns the first value, unless it is empty.
    pub fn first<'d>(&self, user: &'d impl Document) -> Option<&'d str> {
        self.stored(user).and_then(first).filter(|text| !text.is_empty())
    }

    /// Replaces the values.
    pub fn set<S: Into<String>>(&self, user: &mut Map<String, Value>, values: impl IntoIterator<Item = S>) {
        user.insert(self.name.into(), values.into_iter().map(|value| Value::String(value.into())).collect());
    }
}

/// Status of an account. It is stored as a list of one name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    /// The user can sign in.
    Active,
    /// The user cannot sign in.
    Inactive,
}

impl Status {
    /// Returns the stored name.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Active => "Active",
            Self::Inactive => "Inactive",
        }
    }

    /// Parses a name, ignoring letter case.
    pub fn parse(name: &str) -> Option<Self> {
        [Self::Active, Self::Inactive].into_iter().find(|status| status.name().eq_ignore_ascii_case(name))
    }

    /// Returns the stored form.
    pub fn to_json(self) -> Value {
        json!([self.name()])
    }
}

/// Member of a user whose account an import has closed, and whose status has not been set since. A later import may open
/// such an account.
pub const CLOSED_BY_IMPORT: &str = "_closedInGeneration";

impl Attribute<Status> {
    /// Returns the status. Absent means active. An unknown name means inactive, and so does a [member](members) that
    /// cannot be read, because it may restrict the user.
    pub fn get(&self, user: &impl Document) -> Status {
        if !members::are_readable(user) {
            return Status::Inactive;
        }

        self.stored(user).and_then(first).map_or(Status::Active, |name| Status::parse(name).unwrap_or(Status::Inactive))
    }

    /// Sets the status. Even if it stays the same, no import opens the account afterwards.
    pub fn set(&self, user: &mut Map<String, Value>, status: Status) {
        user.remove(CLOSED_BY_IMPORT);
        user.insert(self.name.into(), status.to_json());
    }
}

/// A single string.
#[derive(Debug)]
pub enum Name {}

impl Attribute<Name> {
    /// Returns the name.
    pub fn get<'d>(&self, user: &'d impl Document) -> Option<&'d str> {
        self.stored(user)?.as_str()
    }

    /// Sets the name.
    pub fn set(&self, user: &mut Map<String, Value>, name: &str) {
        user.insert(self.name.into(), name.into());
    }
}

/// The hash of a password, as a single string.
#[derive(Debug)]
pub enum PasswordHash {}

impl Attribute<PasswordHash> {
    /// Returns the hash; `None` if the user has no password.
    pub fn hash<'d>(&self, user: &'d impl Document) -> Option<&'d str> {
        self.stored(user)?.as_str()
    }

    /// Sets the hash.
    pub fn set_hash(&self, user: &mut Map<String, Value>, hash: String) {
        user.insert(self.name.into(), hash.into());
    }
}

/// A list of objects, each with a question and the hash of its answer.
#[derive(Debug)]
pub enum Questions {}

impl Attribute<Questions> {
    /// Returns the entries.
    pub fn all<'d>(&self, user: &'d impl Document) -> &'d [Value] {
        self.stored(user).and_then(Value::as_array).map(Vec::as_slice).unwrap_or_default()
    }
}
