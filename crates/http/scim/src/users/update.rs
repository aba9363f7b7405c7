//! A PUT or PATCH of a user, and the attributes to which it leads.

use super::{ACTIVE, EXTERNAL_ID, PASSWORD, profile::Transition};
use crate::{
    error::{Error, Result},
    patch::{self, Operation, Verb},
    schema::USER,
    values::{self, elements, member},
};
use quorate_crest::Object;
use serde_json::{Value, json};

/// The body of a request.
pub enum Update<'u> {
    Replace(&'u Object),
    Modify { sent: &'u Object, operations: Result<Vec<Operation>> },
}

impl<'u> Update<'u> {
    pub fn of_patch(sent: &'u Object) -> Self {
        Self::Modify { sent, operations: patch::parse(&USER, sent) }
    }

    /// Returns the attributes that a user with the attributes `former` is to have.
    pub fn applied_to(&self, former: &Object) -> Result<Object> {
        match self {
            Self::Replace(sent) => {
                let mut next = values::object(&USER, sent)?;
                // Without it, the identity provider would no longer find the user.
                if let Some(external_id) = former.get(EXTERNAL_ID) {
                    next.entry(EXTERNAL_ID).or_insert_with(|| external_id.clone());
                }
                Ok(next)
            }
            Self::Modify { operations, .. } => {
                let mut next = former.clone();
                for operation in operations.as_ref().map_err(Error::clone)? {
                    operation.apply(&mut next)?;
                }
                next.entry(ACTIVE).or_insert(Value::Null);
                Ok(next)
            }
        }
    }

    /// Like [`applied_to`](Self::applied_to), for a request that may be invalid. An invalid value removes the former one.
    pub fn applied_leniently(&self, former: &Object) -> Object {
        match self {
            Self::Replace(sent) => {
                let alone = |(name, value): (&String, &Value)| Object::from_iter([(name.clone(), value.clone())]);
                sent.iter().filter_map(|member| values::object(&USER, &alone(member)).ok()).flatten().collect()
            }
            Self::Modify { sent, .. } => {
                let all = member(sent, "Operations").map(elements).unwrap_or_default();
                let alone = |operation: &Value| Object::from_iter([("Operations".to_owned(), json!([operation]))]);
                let readable =
                    all.iter().take(patch::MAX_OPERATIONS).filter_map(|it| patch::parse(&USER, &alone(it)).ok());

                // An operation that fails has removed its attribute.
                let mut next = former.clone();
                readable.flatten().for_each(|operation| drop(operation.apply(&mut next)));
                next
            }
        }
    }

    pub fn transition<'t>(&'t self, former: &'t Object, next: &'t Object) -> Transition<'t> {
        let paths = match self {
            Self::Replace(_) => None,
            Self::Modify { operations, .. } => Some(operations.iter().flatten().map(|it| &it.path).collect()),
        };

        Transition { former, next, paths }
    }

    /// Whether a PUT has `password: null`.
    pub fn has_null_password(&self) -> bool {
        matches!(self, Self::Replace(sent) if member(sent, PASSWORD).is_some_and(Value::is_null))
    }

    /// Whether the last operation on the password removes it.
    pub fn removes_password(&self) -> bool {
        let Self::Modify { operations, .. } = self else { return false };
        let is_of_password = |operation: &&Operation| operation.path.first().is_some_and(|it| it.name == PASSWORD);

        operations.iter().flatten().rfind(is_of_password).is_some_and(|operation| operation.verb == Verb::Remove)
    }
}
