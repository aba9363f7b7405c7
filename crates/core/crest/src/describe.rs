//! Descriptions of endpoints for API descriptors. A resource describes itself with
//! [`Resource::describe`](crate::Resource::describe); other endpoints are described where they are registered.
//!
//! Without a description, the defaults are any content, the usual operations of the shape, and the errors of the
//! framework, including 501.

use crate::{Action, Shape};
use serde_json::{Value, json};

/// Operation on a resource, except actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    /// POST, or PUT if the resource does not exist.
    Create,
    /// GET.
    Read,
    /// PUT if the resource exists.
    Update,
    /// DELETE.
    Delete,
    /// PATCH.
    Patch,
    /// GET with a query.
    Query,
}

/// Source of the id of a new resource.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ids {
    /// The server or the content determines the id: only POST creates.
    Server,
    /// The path determines the id: only PUT creates.
    Client,
    /// Both are possible.
    Either,
}

/// Description of a resource.
#[derive(Clone, Debug)]
pub struct Description {
    /// Title; if empty, it is derived from the path.
    pub title: String,
    /// Description in one sentence.
    pub text: String,
    /// JSON schema of content in requests.
    pub schema: Value,
    /// JSON schema of content in responses, without `_id` and `_rev`.
    pub shown: Value,
    /// Supported operations.
    pub operations: Vec<Operation>,
    /// Source of the ids.
    pub ids: Ids,
    /// Members that query filters may use; empty if only the filter `true` is supported, or all members.
    pub fields: Vec<String>,
    /// Meaning of `_queryId`, if supported.
    pub query_id: Option<String>,
    /// Whether queries return ids only, as strings.
    pub lists_ids: bool,
    /// Actions. The framework copies them from [`Resource::actions`](crate::Resource::actions).
    pub actions: Vec<Action>,
    /// Status codes of errors, in addition to the framework's.
    pub errors: Vec<u16>,
}

impl Description {
    /// Returns the default description of a shape.
    pub fn of(shape: Shape) -> Self {
        use Operation::{Create, Delete, Query, Read, Update};
        let any = || json!({"type": "object"});
        let operations = match shape {
            Shape::Collection => vec![Create, Read, Update, Delete, Query],
            Shape::List => vec![Query],
            Shape::Singleton => vec![Read, Update],
        };
        Self {
            title: String::new(),
            text: String::new(),
            schema: any(),
            shown: any(),
            operations,
            ids: Ids::Either,
            fields: Vec::new(),
            query_id: None,
            lists_ids: false,
            actions: Vec::new(),
            errors: Vec::new(),
        }
    }

    /// Sets title and text.
    #[must_use]
    pub fn titled(self, title: impl Into<String>, text: impl Into<String>) -> Self {
        Self { title: title.into(), text: text.into(), ..self }
    }

    /// Sets the schema of content in requests.
    #[must_use]
    pub fn written(self, schema: Value) -> Self {
        Self { schema, ..self }
    }

    /// Sets the schema of content in responses. It must be valid for every response, so members that `_fields` can
    /// remove must not be required.
    #[must_use]
    pub fn shown(self, shown: Value) -> Self {
        Self { shown, ..self }
    }

    /// Sets one schema for requests and responses.
    #[must_use]
    pub fn written_and_shown(self, schema: Value) -> Self {
        self.written(schema.clone()).shown(schema)
    }

    /// Declares that queries return ids only.
    #[must_use]
    pub fn listing_ids(self) -> Self {
        Self { lists_ids: true, ..self }
    }

    /// Sets the supported operations.
    #[must_use]
    pub fn can(self, operations: impl IntoIterator<Item = Operation>) -> Self {
        Self { operations: operations.into_iter().collect(), ..self }
    }

    /// Adds an operation.
    #[must_use]
    pub fn and(mut self, operation: Operation) -> Self {
        self.operations.push(operation);
        self
    }

    /// Sets the source of ids.
    #[must_use]
    pub fn ids(self, ids: Ids) -> Self {
        Self { ids, ..self }
    }

    /// Sets the members that query filters may use.
    #[must_use]
    pub fn queryable<'n>(self, fields: impl IntoIterator<Item = &'n str>) -> Self {
        Self { fields: fields.into_iter().map(str::to_owned).collect(), ..self }
    }

    /// Sets the meaning of `_queryId`.
    #[must_use]
    pub fn with_query_id(self, text: impl Into<String>) -> Self {
        Self { query_id: Some(text.into()), ..self }
    }

    /// Adds the status code of an error.
    #[must_use]
    pub fn error(mut self, code: u16) -> Self {
        self.errors.push(code);
        self
    }

    /// Whether an operation is supported.
    pub fn has(&self, operation: Operation) -> bool {
        self.operations.contains(&operation)
    }
}

/// Description of one method of an endpoint that is not a resource.
#[derive(Clone, Debug)]
pub struct Exchange {
    /// Path below the endpoint: empty, or `/{…}` for a path element with any value.
    pub below: &'static str,
    /// HTTP method, in lower case.
    pub method: &'static str,
    /// Description in one sentence.
    pub text: String,
    /// Query parameters and headers: location (`query`, `header`), name, description.
    pub parameters: Vec<(&'static str, &'static str, &'static str)>,
    /// JSON schema of the request body.
    pub request: Option<Value>,
    /// JSON schemas of the responses by status.
    pub answers: Vec<(u16, Value)>,
    /// Actions of a POST. Their schemas must have no names.
    pub actions: &'static [Action],
    /// Whether unauthenticated callers may use it.
    pub is_public: bool,
}
