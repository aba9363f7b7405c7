//! The `when` of a route: conditions on the caller, and on the object that the path names.

mod group;
#[cfg(test)]
mod tests;

pub use group::{GroupName, GroupTemplate};

use super::{
    field::{Field, Result, is_name},
    wire,
};
use crate::error::excerpt;
use serde_json::Value;
use std::{fmt, sync::Arc};

/// Maximum number of alternatives in `when`.
pub const MAX_CONDITIONS: usize = 16;

/// Maximum number of parameters that one alternative compares.
pub const MAX_COMPARISONS: usize = 16;

/// Alternatives of which one must hold. Without any, no request passes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Conditions {
    /// The alternatives, as they are declared.
    pub alternatives: Vec<Alternative>,
}

/// Members of which all must hold. It has at least one: to remove a member would let more requests pass, so remove the
/// whole alternative instead.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Alternative {
    /// What parameters of the path must equal.
    pub params: Vec<Comparison>,
    /// Group that must contain the user, directly or through a subgroup.
    pub group: Option<GroupName>,
    /// Id of the client to which the token must have been issued.
    pub client: Option<Arc<str>>,
}

/// A parameter of the path, and what it must equal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Comparison {
    /// The parameter.
    pub parameter: Parameter,
    /// What it must equal.
    pub operand: Operand,
}

/// A parameter of a route's path.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Parameter {
    /// Its name, without braces and `+`.
    pub name: Box<str>,
    /// Its position among the parameters of the path, from 0.
    pub position: usize,
}

/// A value of the caller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Operand {
    /// `user.subject`: the `sub` of a user's token.
    UserSubject,
    /// `user.name`: the user's present name.
    UserName,
    /// `client.id`: the client to which the token was issued.
    ClientId,
    /// `user.ATTRIBUTE`: any value of this attribute of the user. The name is as it was written.
    UserAttribute(Arc<str>),
}

impl Conditions {
    /// Parses `when` for a route whose path has these parameters, in their order.
    pub(super) fn parse(field: &Field<'_>, parameters: &[&str]) -> Result<Self> {
        let alternatives = field.list(MAX_CONDITIONS, |field| Alternative::parse(field, parameters))?;
        Ok(Self { alternatives })
    }

    /// Returns the value of `when`.
    pub fn to_json(&self) -> Value {
        wire::to_json(&self.to_wire())
    }

    pub(super) fn to_wire(&self) -> Vec<wire::RouteCondition> {
        self.alternatives.iter().map(Alternative::to_wire).collect()
    }

    /// Whether each request that meets these conditions is certain to meet `other` too. Parameters are compared by their
    /// positions, of which only the first `shared` mean the same in both routes.
    pub(super) fn implies(&self, other: &Self, shared: usize) -> bool {
        let implies_one = |own: &Alternative| other.alternatives.iter().any(|it| own.implies(it, shared));
        self.alternatives.iter().all(implies_one)
    }
}

impl Alternative {
    fn parse(field: &Field<'_>, parameters: &[&str]) -> Result<Self> {
        if field.object(wire::fields::<wire::RouteCondition>(), &[])?.is_empty() {
            return field.invalid("must have `params`, `group` or `client`");
        }

        let params = field.restriction("params", "compare no parameter")?.optional();
        let group = field.restriction("group", "require no group")?.optional();
        let client = field.restriction("client", "accept any client")?.optional();

        Ok(Self {
            params: params.map(|field| comparisons(&field, parameters)).transpose()?.unwrap_or_default(),
            group: group.map(|field| GroupName::parse(&field, parameters)).transpose()?,
            client: client.map(|field| client_id(&field)).transpose()?,
        })
    }

    /// Returns the alternative as it is declared.
    pub fn to_json(&self) -> Value {
        wire::to_json(&self.to_wire())
    }

    fn to_wire(&self) -> wire::RouteCondition {
        let params = self.params.iter().map(|it| (it.parameter.name.clone(), it.operand.to_string()));

        wire::RouteCondition {
            params: (!self.params.is_empty()).then(|| params.collect()),
            group: self.group.as_ref().map(GroupName::to_string),
            client: self.client.clone(),
        }
    }

    /// Returns the attributes of the user that it compares, as they were written.
    pub fn attributes(&self) -> impl Iterator<Item = &Arc<str>> {
        self.params.iter().filter_map(|comparison| match &comparison.operand {
            Operand::UserAttribute(name) => Some(name),
            Operand::UserSubject | Operand::UserName | Operand::ClientId => None,
        })
    }

    /// Returns the path of its first member that only a user can meet, such as `params.owner`.
    pub fn member_about_user(&self) -> Option<String> {
        match self.params.iter().find(|comparison| comparison.operand != Operand::ClientId) {
            Some(comparison) => Some(format!("params.{}", excerpt(&comparison.parameter.name))),
            None => self.group.as_ref().map(|_| "group".to_owned()),
        }
    }

    fn implies(&self, other: &Self, shared: usize) -> bool {
        let has_comparison = |wanted: &Comparison| {
            let is_same =
                |own: &Comparison| own.parameter.position == wanted.parameter.position && own.operand == wanted.operand;
            wanted.parameter.position < shared && self.params.iter().any(is_same)
        };
        let has_group = |wanted: &GroupName| self.group.as_ref() == Some(wanted) && wanted.uses_only_first(shared);

        other.params.iter().all(has_comparison)
            && other.group.as_ref().is_none_or(has_group)
            && (other.client.is_none() || other.client == self.client)
    }
}

fn comparisons(field: &Field<'_>, parameters: &[&str]) -> Result<Vec<Comparison>> {
    let members = field.value.as_object().filter(|members| (1..=MAX_COMPARISONS).contains(&members.len()));
    let Some(members) = members else {
        return field.invalid(format!(
            "must map 1 to {MAX_COMPARISONS} parameters of the path to values, such as {{user: user.subject}}"
        ));
    };

    let comparison = |name: &String| {
        let member = field.member(name);
        Ok(Comparison { parameter: Parameter::find(&member, name, parameters)?, operand: Operand::parse(&member)? })
    };
    members.keys().map(comparison).collect()
}

fn client_id(field: &Field<'_>) -> Result<Arc<str>> {
    match field.name()? {
        id if id.starts_with('{') && id.ends_with('}') => {
            field.invalid("must be the ID of one client; to compare a parameter, write `params: {NAME: client.id}`")
        }
        id => Ok(id),
    }
}

impl Parameter {
    /// Finds the parameter that `field` names.
    fn find(field: &Field<'_>, name: &str, parameters: &[&str]) -> Result<Self> {
        let shown = excerpt(name);
        let mut positions = (0..parameters.len()).filter(|position| parameters[*position] == name);

        match (positions.next(), positions.next()) {
            (Some(position), None) => Ok(Self { name: name.into(), position }),
            (Some(_), Some(_)) => {
                field.invalid(format!("the path has the parameter `{shown}` more than once; give each its own name"))
            }
            (None, _) if parameters.is_empty() => {
                field.invalid(format!("the path has no parameter `{shown}`; write `{{{shown}}}` in the path"))
            }
            (None, _) => {
                field.invalid(format!("the path has no parameter `{shown}`; use one of {}", parameters.join(", ")))
            }
        }
    }
}

impl Operand {
    fn parse(field: &Field<'_>) -> Result<Self> {
        let text = field.text()?;

        let fixed = [Self::UserSubject, Self::UserName, Self::ClientId];
        if let Some(operand) = fixed.into_iter().find(|operand| operand.to_string().eq_ignore_ascii_case(text)) {
            return match operand.to_string() {
                spelling if spelling == text => Ok(operand),
                spelling => field.invalid(format!("write it as `{spelling}`")),
            };
        }

        match text.strip_prefix("user.") {
            Some("sub") => field.invalid("write the `sub` of the token as `user.subject`"),
            Some(attribute) if is_name(attribute, "_-") => Ok(Self::UserAttribute(attribute.into())),
            _ => field.invalid(
                "must be `user.subject`, `user.name`, `client.id`, or an attribute such as `user.departmentNumber`",
            ),
        }
    }
}

impl fmt::Display for Operand {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::UserSubject => formatter.write_str("user.subject"),
            Self::UserName => formatter.write_str("user.name"),
            Self::ClientId => formatter.write_str("client.id"),
            Self::UserAttribute(name) => write!(formatter, "user.{name}"),
        }
    }
}
