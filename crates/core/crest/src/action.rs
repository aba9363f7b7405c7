//! Declarations of actions. A resource lists its own in [`Resource::actions`](crate::Resource::actions), each with the
//! right that it needs. The check of permissions and the API descriptors read the same list.
//!
//! Every request for an action searches that list. So it is a constant, and its schemas are functions.

use quorate_app::state::privileges::Right;
use serde_json::{Value, json};

/// Declaration of an action.
#[derive(Clone, Copy, Debug)]
pub struct Action {
    /// Name in requests.
    pub name: &'static str,
    /// Right that it needs; `None` if no privilege covers it.
    pub right: Option<Right>,
    /// Whether the action applies to one resource. Otherwise it applies to the collection or singleton.
    pub on_instance: bool,
    /// Description in one sentence.
    pub text: &'static str,
    /// Returns the JSON schema of the request body.
    pub request: fn() -> Value,
    /// Returns the JSON schema of the response; `None` for 204.
    pub response: Option<fn() -> Value>,
}

fn any_object() -> Value {
    json!({"type": "object"})
}

/// Returns the schema of a list of any objects.
pub fn any_objects() -> Value {
    json!({"type": "array", "items": any_object()})
}

impl Action {
    /// Declares an action of a collection or singleton, with any object as request and response.
    pub const fn new(name: &'static str, right: Right, text: &'static str) -> Self {
        Self { right: Some(right), ..Self::without_right(name, text) }
    }

    /// Declares an action that no privilege covers. Only the top-level administrator may use it, unless
    /// [`Resource::permit`](crate::Resource::permit) admits others. A token that can only read never may.
    pub const fn without_right(name: &'static str, text: &'static str) -> Self {
        Self { name, right: None, on_instance: false, text, request: any_object, response: Some(any_object) }
    }

    /// Makes the action apply to one resource.
    #[must_use]
    pub const fn on_instance(self) -> Self {
        Self { on_instance: true, ..self }
    }

    /// Sets the schema of the request.
    #[must_use]
    pub const fn takes(self, schema: fn() -> Value) -> Self {
        Self { request: schema, ..self }
    }

    /// Sets the schema of the response.
    #[must_use]
    pub const fn answers(self, schema: fn() -> Value) -> Self {
        Self { response: Some(schema), ..self }
    }

    /// Declares that the response is 204.
    #[must_use]
    pub const fn answers_nothing(self) -> Self {
        Self { response: None, ..self }
    }
}

/// AM's action `schema`.
pub const SCHEMA: Action = Action::new("schema", Right::Read, "The JSON schema of this configuration");

/// AM's action `template`.
pub const TEMPLATE: Action = Action::new("template", Right::Read, "Defaults of this configuration");

/// AM's action `getType`.
pub const GET_TYPE: Action = Action::new("getType", Right::Read, "Id and name of this type of configuration");

/// AM's action `getAllTypes`.
pub const ALL_TYPES: Action = Action::new("getAllTypes", Right::Read, "The types of objects at this path");

/// AM's action `getCreatableTypes`.
pub const CREATABLE_TYPES: Action = Action::new("getCreatableTypes", Right::Read, "The types that can be created");

/// AM's action `nextdescendents`.
pub const DESCENDANTS: Action = Action::new("nextdescendents", Right::Read, "The objects below, with their attributes");

/// The actions of one type of configuration.
pub const OF_TYPE: &[Action] = &[SCHEMA, TEMPLATE, GET_TYPE];

/// The actions of a list of several types of configuration.
pub const OF_LIST: &[Action] = &[ALL_TYPES, CREATABLE_TYPES, DESCENDANTS];

/// The actions of a type of configuration that has objects below it.
pub const OF_PARENT: &[Action] = &[SCHEMA, TEMPLATE, GET_TYPE, ALL_TYPES, CREATABLE_TYPES, DESCENDANTS];

/// Returns the right that AM requires for one of its standard actions, at every resource.
///
/// Its clients and our console try these names on resources that lack them. A caller with this right must then get the
/// resource's 501, which it skips, and not 403, at which it stops.
pub(crate) fn standard_right(name: &str) -> Option<Right> {
    match name {
        "copy" | "move" | "clone" => Some(Right::Modify),
        "validate" | "listOutputs" => Some(Right::Read),
        _ => find(OF_PARENT, name)?.right,
    }
}

/// Returns the declaration of an action. Its place does not matter: the resource rejects a wrong one.
pub(crate) fn find<'a>(actions: &'a [Action], name: &str) -> Option<&'a Action> {
    actions.iter().find(|action| action.name == name)
}
