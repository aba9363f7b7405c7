//! Permissions of requests: which right an operation needs, and whether the caller has it.

use crate::{Action, Call, action, error::Error, request::Verb};
use quorate_app::{
    identity::{access_token::TokenRights, caller::Role},
    state::privileges::{Endpoint, Right},
};

/// Returns the right that `verb` needs at a resource with these actions; `None` if no privilege covers it.
fn required_right(actions: &[Action], verb: &Verb) -> Option<Right> {
    match verb {
        Verb::Read(_) | Verb::Query(_) => Some(Right::Read),
        Verb::Action(name, _) => match action::find(actions, name) {
            Some(declared) => declared.right,
            None => action::standard_right(name),
        },
        _ => Some(Right::Modify),
    }
}

impl Call<'_> {
    /// Returns the right that `verb` needs at this resource; `None` if no privilege covers it.
    pub fn required_right(&self, verb: &Verb) -> Option<Right> {
        required_right(self.actions, verb)
    }

    /// Whether `verb` is one of the actions that this resource declares.
    pub fn is_declared_action(&self, verb: &Verb) -> bool {
        matches!(verb, Verb::Action(name, _) if action::find(self.actions, name).is_some())
    }

    /// Checks that the scope of the caller's access token, if it has one, allows `verb`.
    pub(crate) fn token_permits(&self, verb: &Verb) -> Result<(), Error> {
        let is_reading = matches!(self.required_right(verb), Some(Right::Read | Right::Explain));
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
        match self.required_right(verb) {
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

    const ACTIONS: &[Action] = &[
        Action::new("check", Right::Explain, "Has a right"),
        Action::new("validate", Right::Modify, "Has the name of a standard action"),
        Action::without_right("copy", "Has such a name, and no right"),
    ];

    fn right_of(actions: &[Action], name: &str) -> Option<Right> {
        required_right(actions, &Verb::Action(name.to_owned(), Default::default()))
    }

    #[test]
    fn an_action_needs_the_right_that_its_resource_declares() {
        assert_eq!(right_of(ACTIONS, "check"), Some(Right::Explain));
        assert_eq!(right_of(ACTIONS, "validate"), Some(Right::Modify));
        assert_eq!(right_of(ACTIONS, "copy"), None);
    }

    #[test]
    fn no_privilege_covers_an_undeclared_action() {
        for name in ["", "search", "Check", "delete"] {
            assert_eq!(right_of(ACTIONS, name), None, "{name}");
        }
        assert_eq!(right_of(&[], "check"), None);
    }

    #[test]
    fn standard_actions_may_be_tried_on_any_resource() {
        assert_eq!(right_of(&[], "schema"), Some(Right::Read));
        assert_eq!(right_of(&[], "clone"), Some(Right::Modify));
    }

    #[test]
    fn other_operations_read_or_modify() {
        assert_eq!(required_right(&[], &Verb::Read(None)), Some(Right::Read));
        assert_eq!(required_right(&[], &Verb::Create(Default::default())), Some(Right::Modify));
        assert_eq!(required_right(&[], &Verb::Put(Default::default())), Some(Right::Modify));
    }
}
