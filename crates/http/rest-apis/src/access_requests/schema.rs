//! Requests and responses of `access-requests`. The comments of the fields are published in API descriptors.

use super::stored::{Decision, Status};
use quorate_policy::api::{AccessRule, Api, wire};
use schemars::{JsonSchema, Schema};
use serde::Serialize;
use serde_json::{Value, json};
use std::{collections::BTreeMap, sync::Arc};

/// An access rule that the owner of its client asks for.
#[derive(Serialize, JsonSchema)]
#[schemars(transform = for_named_client)]
pub struct NewAccessRequest {
    /// Name of the API.
    api: String,
    #[serde(flatten)]
    rule: wire::AccessRule,
}

/// Unlike a rule of an API, a requested one must name its client and a reason.
fn for_named_client(schema: &mut Schema) {
    schema.insert("required".to_owned(), json!(["api", "client", "scopes", "reason"]));

    if let Some(Value::Object(properties)) = schema.get_mut("properties") {
        properties.remove("selfRegistered");
    }
}

/// A request for an access rule.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "AccessRequest")]
pub(super) struct Shown {
    /// Name of the API.
    pub api: String,
    /// Id of the client.
    pub client: String,
    /// The requested rule.
    #[schemars(with = "wire::AccessRule")]
    pub rule: AccessRule,
    /// Whether it is decided, and how.
    pub status: Status,
    /// Universal id of its author.
    pub requested_by: String,
    /// When it was made.
    #[schemars(extend("format" = "date-time"))]
    pub requested_at: String,
    /// Present once it is decided.
    pub decision: Option<Decision>,
    /// Present if its client was deleted.
    pub client_deleted: Option<bool>,
    /// Rules of the API that an approval weakens. Only those who may read the API see them.
    #[schemars(with = "Option<Vec<wire::AccessRule>>")]
    pub weakens: Option<Vec<AccessRule>>,
    /// The teams that own the client.
    pub client_teams: Option<Vec<String>>,
}

/// Content of the action `approve`.
#[derive(Serialize, JsonSchema)]
pub struct Approval {
    /// Text for the author.
    comment: Option<String>,
    /// An earlier end of the rule than the requested one.
    expires: Option<String>,
}

/// Content of the action `reject`.
#[derive(Serialize, JsonSchema)]
pub struct Rejection {
    /// Text for the author.
    comment: Option<String>,
}

/// The APIs of a realm.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ApiCatalog")]
pub(super) struct Catalog {
    /// Ordered by name.
    pub result: Vec<CatalogEntry>,
}

/// What other teams see of an API.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ApiCatalogEntry")]
pub(super) struct CatalogEntry {
    name: Arc<str>,
    #[schemars(extend("nullable" = true))]
    description: Option<String>,
    /// Scopes, each with its description.
    scopes: BTreeMap<Arc<str>, String>,
    /// The teams that own it.
    teams: Vec<String>,
}

impl CatalogEntry {
    pub fn of(api: &Api) -> Self {
        Self {
            name: api.name.clone(),
            description: api.description.clone(),
            scopes: api.scopes.clone(),
            teams: api.teams().into_iter().map(str::to_owned).collect(),
        }
    }
}
