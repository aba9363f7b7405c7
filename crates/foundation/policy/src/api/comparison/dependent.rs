//! Objects that lose something by the deletion or the handover of another one.

use super::text::code;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A kind of object that files declare.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum ObjectKind {
    Api,
    Client,
    Team,
    WorkloadIssuer,
    Group,
    Restriction,
}

impl ObjectKind {
    /// Returns the word for it in sentences.
    pub const fn noun(self) -> &'static str {
        match self {
            Self::Api => "API",
            Self::Client => "client",
            Self::Team => "team",
            Self::WorkloadIssuer => "issuer",
            Self::Group => "group",
            Self::Restriction => "restriction",
        }
    }
}

/// An object of a realm.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ObjectName {
    /// Its kind.
    pub kind: ObjectKind,
    /// Its name or id.
    pub name: String,
}

/// What a dependent loses. Losses that interrupt services come first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub enum Loss {
    Workloads,
    Rules,
    Access,
    Owner,
    Member,
}

/// An object that remains, and loses something.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct Dependent {
    /// Its kind.
    pub kind: ObjectKind,
    /// Its name or id.
    pub name: String,
    /// What it loses.
    pub loses: Loss,
    /// The same as a sentence. Names are in backticks.
    pub text: String,
    /// Present if another team's exact entry in `allowedWorkloads` has taken its workloads.
    #[serde(rename = "handedOver", default, skip_serializing_if = "std::ops::Not::not")]
    pub is_handed_over: bool,
}

impl Dependent {
    /// Describes a loss that the write of an object of the kind `cause` brings.
    pub fn new(kind: ObjectKind, name: &str, loses: Loss, cause: ObjectKind) -> Self {
        let loss = match (loses, kind) {
            (Loss::Workloads, ObjectKind::Team) => "loses its allowed workloads of this issuer".to_owned(),
            (Loss::Workloads, _) => "stops accepting workloads that are bound to it".to_owned(),
            (Loss::Rules, ObjectKind::WorkloadIssuer) => "loses its bindings to this client".to_owned(),
            (Loss::Rules, _) => format!("loses its rules for this {}", cause.noun()),
            (Loss::Access, _) if cause == ObjectKind::Group => "loses the members of this group".to_owned(),
            (Loss::Access, ObjectKind::WorkloadIssuer) => "loses its entry for this API".to_owned(),
            (Loss::Access, _) => "loses its access to this API".to_owned(),
            (Loss::Owner, _) => "loses an owner".to_owned(),
            (Loss::Member, _) => "loses a member".to_owned(),
        };
        let text = format!("{} {} {loss}", kind.noun(), code(name));

        Self { kind, name: name.to_owned(), loses, text, is_handed_over: false }
    }
}
