//! AM's node types with their configuration, defaults and outcomes, one table per group.
//!
//! | group                       | code            |
//! |-----------------------------|-----------------|
//! | Credentials and decisions   | [`credentials`] |
//! | Flow and presentation       | [`flow`]        |
//! | State, sessions, cookies    | [`state`]       |
//! | One-time passwords, devices | [`devices`]     |
//! | Passkeys, among the devices | [`webauthn`]    |
//! | Identity object nodes       | [`identity`]    |
//! | Other providers             | [`federation`]  |
//! | Devices, things, captchas   | [`recognition`] |
//!
//! Nodes of types that are in no table are stored and shown unchanged ([`super::instances`]), so that an import does
//! not lose them.

pub mod credentials;
pub mod devices;
pub mod federation;
pub mod flow;
pub mod identity;
pub mod recognition;
pub mod state;
pub mod webauthn;

use quorate_crest::{
    Error, Object,
    schema::{Attribute, Default, Form, Schema},
};
use serde_json::Value;

/// Type of a configuration object: a tree node or an authentication module.
#[derive(Debug)]
pub struct ConfigType {
    /// `_id` of the type.
    pub id: &'static str,
    /// Name in the console.
    pub name: &'static str,
    /// Groups in the console's list.
    pub tags: &'static [&'static str],
    /// One-sentence description.
    pub help: &'static str,
    /// Attributes.
    pub schema: Schema,
    /// Whether it accepts attributes that AM's documentation does not list. They are stored unchanged.
    pub open: bool,
    /// Outcomes.
    pub outcomes: Outcomes,
    /// Checks rules that involve several attributes.
    pub check: fn(&Object) -> Result<(), Error>,
}

/// Possible outcomes of a node.
#[derive(Clone, Copy, Debug)]
pub enum Outcomes {
    /// None: it is not a node.
    None,
    /// One, `outcome`.
    One,
    /// `true` and `false`.
    TrueFalse,
    /// Fixed outcomes: id and name of each.
    Fixed(&'static [(&'static str, &'static str)]),
    /// Outcomes computed from the node's configuration.
    Of(fn(&Object) -> Vec<Outcome>),
    /// Outcomes of the last node on a page.
    OfLastChild,
}

impl Outcomes {
    /// Returns the outcomes of a node with this configuration. Those of a page are not known here.
    pub fn with(self, config: &Object) -> Vec<Outcome> {
        match self {
            Self::None | Self::OfLastChild => Vec::new(),
            Self::One => vec![Outcome::new("outcome", "Outcome")],
            Self::TrueFalse => vec![Outcome::new("true", "True"), Outcome::new("false", "False")],
            Self::Fixed(fixed) => fixed.iter().map(|(id, name)| Outcome::new(id, name)).collect(),
            Self::Of(say) => say(config),
        }
    }
}

/// Outcome of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// Id in the connections of a tree.
    pub id: String,
    /// Name in the console.
    pub name: String,
}

impl Outcome {
    /// Creates an outcome.
    pub fn new(id: &str, name: &str) -> Self {
        Self { id: id.to_owned(), name: name.to_owned() }
    }
}

/// Types by group, in AM's order.
const GROUPS: [&[ConfigType]; 7] = [
    credentials::TYPES,
    flow::TYPES,
    state::TYPES,
    devices::TYPES,
    identity::TYPES,
    federation::TYPES,
    recognition::TYPES,
];

/// Returns all node types.
pub fn types() -> impl Iterator<Item = &'static ConfigType> {
    GROUPS.into_iter().flatten()
}

/// Returns the node type with this id.
pub fn find(id: &str) -> Option<&'static ConfigType> {
    types().find(|known| known.id == id)
}

impl ConfigType {
    /// Returns the attributes.
    pub fn attributes(&self) -> impl Iterator<Item = &'static Attribute> {
        self.schema.sections.iter().flat_map(|section| section.attributes)
    }

    /// Returns the attributes that are never shown.
    pub fn secrets(&self) -> impl Iterator<Item = &'static Attribute> {
        self.attributes().filter(|attribute| matches!(attribute.form, Form::Secret))
    }

    /// Whether the attribute at `path` is a secret.
    pub fn is_secret(&self, path: &str) -> bool {
        let top = path.split('/').next().unwrap_or_default();
        let listed = self.attributes().any(|attribute| attribute.name == top);
        self.secrets().any(|secret| secret.name == path)
            || (self.open && !listed && quorate_base::secret::sounds_secret(path))
    }
}

/// Creates an integer attribute that is unset by default.
const fn optional_int(name: &'static str, label: &'static str, least: i64) -> Attribute {
    Attribute::new(name, label, Form::Int(least), Default::None)
}

/// Accepts every configuration; for types without additional rules.
fn anything(_: &Object) -> Result<(), Error> {
    Ok(())
}

fn number(config: &Object, name: &str) -> Option<i64> {
    config.get(name).and_then(Value::as_i64)
}

fn flag(config: &Object, name: &str) -> bool {
    config.get(name).and_then(Value::as_bool).unwrap_or_default()
}

fn texts<'c>(config: &'c Object, name: &str) -> impl Iterator<Item = &'c str> {
    config.get(name).and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str)
}

/// Creates a schema of top-level attributes.
macro_rules! attributes {
    ($($attribute:expr),* $(,)?) => {
        quorate_crest::schema::Schema {
            sections: &[quorate_crest::schema::Section { name: "", title: "", bare: false, attributes: &[$($attribute),*] }],
            opaque: &[],
        }
    };
}

/// Creates a node type from id, name, tags, help, outcomes and attributes, optionally followed by other fields.
macro_rules! node {
    ($id:literal, $name:literal, $tags:expr, $help:literal, $outcomes:expr, [$($attribute:expr),* $(,)?] $(, $field:ident: $value:expr)*) => {
        ConfigType {
            id: $id,
            name: $name,
            tags: $tags,
            help: $help,
            outcomes: $outcomes,
            schema: attributes![$($attribute),*],
            $($field: $value,)*
            ..ORDINARY
        }
    };
}

/// Default values for most types.
pub(super) const ORDINARY: ConfigType = ConfigType {
    id: "",
    name: "",
    tags: &[],
    help: "",
    schema: attributes![],
    open: false,
    outcomes: Outcomes::One,
    check: anything,
};

pub(super) use {attributes, node};
