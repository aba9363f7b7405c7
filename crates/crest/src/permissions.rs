//! Permissions of requests: which right an operation needs, and whether the caller has it.

use crate::{Call, error::Error, request::Verb};
use quorate_app::{
    identity::{access_token::TokenRights, caller::Role},
    state::privileges::{Endpoint, Right},
};

/// Returns the right that `verb` needs at `endpoint`; `None` for an action without a known right.
pub fn required_right(endpoint: Endpoint, verb: &Verb) -> Option<Right> {
    Some(match verb {
        Verb::Read(_) | Verb::Query(_) => Right::Read,
        Verb::Action(name, _) => return right_for_action(endpoint, name),
        _ => Right::Modify,
    })
}

fn right_for_action(endpoint: Endpoint, name: &str) -> Option<Right> {
    Some(match (endpoint, name) {
        (Endpoint::Policies, "evaluate" | "evaluateTree") => Right::Evaluate,
        (Endpoint::Policies, "check" | "explain" | "explainExchange" | "whatif") => Right::Explain,
        (Endpoint::Apis, "explain" | "test" | "proposeRules" | "inspectToken" | "reachable") => Right::Explain,
        (Endpoint::SessionProperties, "getProperty" | "getPropertyNames" | "setProperty" | "deleteProperty") => {
            Right::Modify
        }
        (Endpoint::Apis, "approve" | "reject") => Right::Modify,
        (Endpoint::Apis, "listApis") => Right::Read,
        (
            Endpoint::Users,
            "setGroups" | "updateMemberships" | "editMemberships" | "changePassword" | "unassignServices" | "reset",
        ) => Right::Modify,
        (Endpoint::Users, "unlock" | "invite") => Right::Support,
        (Endpoint::Configuration, "setDescription" | "setShared" | "changestatus" | "restart" | "rotate" | "test") => {
            Right::Modify
        }
        (Endpoint::Configuration, "rotations" | "check" | "search" | "summarize" | "relations")
        | (Endpoint::Users, "lockout" | "idFromSession") => Right::Read,
        // `groups` is a part of the configuration.
        (Endpoint::Users | Endpoint::Configuration, "import") | (Endpoint::Users, "tryMapping") => Right::Modify,
        (Endpoint::Configuration, "withdrawImported") | (Endpoint::Agents, "compareImported") => Right::Modify,
        (Endpoint::Users | Endpoint::Configuration | Endpoint::Agents, "listImported") => Right::Read,
        (_, "copy" | "move" | "clone") => Right::Modify,
        (
            _,
            "schema" | "validate" | "template" | "getAllTypes" | "getCreatableTypes" | "getType" | "nextdescendents"
            | "listOutputs",
        ) => Right::Read,
        _ => return None,
    })
}

impl Call<'_> {
    /// Checks that the scope of the caller's access token, if it has one, allows `verb`.
    pub(crate) fn token_permits(&self, endpoint: Endpoint, verb: &Verb) -> Result<(), Error> {
        let is_reading = matches!(required_right(endpoint, verb), Some(Right::Read | Right::Explain));
        match self.caller.and_then(|caller| caller.token) {
            // A read-only plan writes only to its copy.
            Some(TokenRights::Read) if !is_reading && self.app.isolation().is_none() => {
                Err(Error::new(403, "This access token can only read. Request one with the scope quorate:write."))
            }
            _ => Ok(()),
        }
    }

    /// Checks that the caller may use `verb` at `endpoint` in the realm of the request.
    ///
    /// # Errors
    /// 401 without a session; 403 without the privilege, or for an action that no privilege covers.
    pub fn permits(&self, endpoint: Endpoint, verb: &Verb) -> Result<(), Error> {
        let caller = self.signed_in()?;
        match required_right(endpoint, verb) {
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

#[cfg(test)]
mod tests {
    use super::*;

    /// Rights needed by actions.
    #[test]
    fn an_action_needs_what_the_table_says() {
        let of = |endpoint, name: &str| required_right(endpoint, &Verb::Action(name.to_owned(), Default::default()));
        for name in ["evaluate", "evaluateTree"] {
            assert_eq!(of(Endpoint::Policies, name), Some(Right::Evaluate));
            assert_eq!(of(Endpoint::Applications, name), None);
        }
        for name in ["copy", "move", "clone", "test"] {
            assert_eq!(of(Endpoint::Configuration, name), Some(Right::Modify));
        }
        for name in ["schema", "validate", "template", "getAllTypes", "getCreatableTypes", "getType", "nextdescendents"]
        {
            assert_eq!(of(Endpoint::Agents, name), Some(Right::Read), "{name}");
        }
        assert_eq!(of(Endpoint::SessionProperties, "setProperty"), Some(Right::Modify));
        for name in ["", "nosuch", "Evaluate", "delete"] {
            assert_eq!(of(Endpoint::Policies, name), None, "{name}");
        }
        assert_eq!(required_right(Endpoint::Realms, &Verb::Read(None)), Some(Right::Read));
        assert_eq!(required_right(Endpoint::Realms, &Verb::Create(Default::default())), Some(Right::Modify));
        assert_eq!(required_right(Endpoint::Realms, &Verb::Put(Default::default())), Some(Right::Modify));
    }
}
