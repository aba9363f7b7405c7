//! Permissions of requests: which right an operation needs, and whether the caller has it.

use super::{Call, Error, Verb};
use crate::{
    identity::caller::Role,
    state::privileges::{Endpoint, Right},
};

impl Right {
    /// Returns the right that `verb` needs at `endpoint`; `None` for an action without a known right.
    pub fn of(endpoint: Endpoint, verb: &Verb) -> Option<Self> {
        Some(match verb {
            Verb::Read(_) | Verb::Query(_) => Self::Read,
            Verb::Action(name, _) => return Self::of_action(endpoint, name),
            _ => Self::Modify,
        })
    }

    fn of_action(endpoint: Endpoint, name: &str) -> Option<Self> {
        Some(match (endpoint, name) {
            (Endpoint::Policies, "evaluate" | "evaluateTree") => Self::Evaluate,
            (Endpoint::Policies, "check" | "explain" | "explainExchange" | "whatif") => Self::Explain,
            (Endpoint::SessionProperties, "getProperty" | "getPropertyNames" | "setProperty" | "deleteProperty") => {
                Self::Modify
            }
            (
                Endpoint::Users,
                "setGroups" | "updateMemberships" | "changePassword" | "unassignServices" | "reset" | "unlock",
            ) => Self::Modify,
            (Endpoint::Configuration, "setDescription" | "changestatus" | "restart" | "rotate" | "test") => {
                Self::Modify
            }
            (Endpoint::Configuration, "rotations" | "check") | (Endpoint::Users, "lockout") => Self::Read,
            (_, "copy" | "move" | "clone") => Self::Modify,
            (
                _,
                "schema" | "validate" | "template" | "getAllTypes" | "getCreatableTypes" | "getType"
                | "nextdescendents" | "listOutputs",
            ) => Self::Read,
            _ => return None,
        })
    }
}

impl Call<'_> {
    /// Checks that the caller may use `verb` at `endpoint` in the realm of the request.
    ///
    /// # Errors
    /// 401 without a session; 403 without the privilege, or for an action that no privilege covers.
    pub fn permits(&self, endpoint: Endpoint, verb: &Verb) -> Result<(), Error> {
        let caller = self.signed_in()?;
        match Right::of(endpoint, verb) {
            Some(right) if caller.may(endpoint, right, self.realm) => Ok(()),
            Some(_) => Err(Error::insufficient_privileges()),
            // The resource itself decides whether it supports the action.
            None if caller.role == Role::Administrator && !endpoint.knows_every_action() => Ok(()),
            None if endpoint.knows_every_action() || caller.administers(self.realm) => Err(unmapped(verb)),
            None => Err(Error::insufficient_privileges()),
        }
    }
}

fn unmapped(verb: &Verb) -> Error {
    let name: String = match verb {
        Verb::Action(name, _) => name.chars().take(256).collect(),
        _ => String::new(),
    };
    Error::new(403, format!("No privilege mapping for requested action {name}"))
}
