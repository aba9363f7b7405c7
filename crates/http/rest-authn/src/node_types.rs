//! `/json/node-designer/node-type`: types of nodes that administrators have designed
//! ([`quorate_authn::journey::nodes::designed`]).
//!
//! The id is the service name with the version, `-1`. Contents are stored as they are sent, with what newer releases of AM
//! add to them.

use quorate_app::state::records::authentication::NodeTypeDefinition;
use quorate_authn::journey::nodes::designed::{self, id_of};
use quorate_crest::{
    Call, Create, Description, Error, Item, Listing, Match, Object, Query, Resource, Returned, Shape, Totals, Version,
    describe::Ids, pointer::Names, unchanged,
};
use quorate_raft::{LogPosition, Precondition};
use quorate_scripts::model::MAX_SOURCE_BYTES;
use serde_json::{Value, json};

/// Largest number of types.
const MOST: usize = 500;

const EXISTS: &str = "The node type already exists";

/// The resource.
pub struct NodeTypes;

/// Checks a request, and returns id and content to store.
fn checked(content: &Object) -> Result<(String, NodeTypeDefinition), Error> {
    let service = content.get("serviceName").and_then(Value::as_str).unwrap_or_default();
    let is_name = (1..=64).contains(&service.len()) && service.bytes().all(|byte| byte.is_ascii_alphanumeric());
    if !is_name {
        return Err(Error::invalid_value("serviceName"));
    }
    let content: Object = content
        .iter()
        .filter(|(name, _)| !name.starts_with('_'))
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect();
    let whole = Value::Object(content.clone());
    let definition = NodeTypeDefinition::try_from(content).map_err(|error| Error::bad_request(error.to_string()))?;
    if definition.node_type.display_name.is_empty() {
        return Err(Error::invalid_value("displayName"));
    }
    if whole.to_string().len() > MAX_SOURCE_BYTES {
        return Err(Error::bad_request(format!("A node type has at most {MAX_SOURCE_BYTES} bytes")));
    }
    Ok((id_of(service), definition))
}

fn find(call: &Call<'_>, id: &str) -> Result<(LogPosition, Object), Error> {
    let (revision, definition) =
        call.app.views().cached_with_revision(&NodeTypeDefinition::key(id))?.ok_or_else(Error::not_found)?;
    Ok((revision, definition.content.clone()))
}

impl Resource for NodeTypes {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn versions(&self) -> &[Version] {
        &[Version(1, 0), Version(2, 0)]
    }

    fn describe(&self) -> Description {
        let schema = json!({"type": "object", "properties": {
            "serviceName": {"type": "string"}, "displayName": {"type": "string"}, "description": {"type": "string"},
            "script": {"type": "string"}, "errorOutcome": {"type": "boolean"}, "properties": {"type": "object"},
            "outcomes": {"type": "array", "items": {"type": "string"}},
            "inputs": {"type": "array", "items": {"type": "string"}},
            "outputs": {"type": "array", "items": {"type": "string"}},
            "tags": {"type": "array", "items": {"type": "string"}},
        }});
        Description::of(self.shape())
            .titled("Node types", "Types of nodes with a script of their own")
            .written(schema)
            .ids(Ids::Client)
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        let (id, definition) = checked(create.content)?;
        if create.id.is_some_and(|given| given != id) {
            return Err(Error::bad_request(format!("The id of this node type is {id}")));
        }
        if call.app.views().entry(&NodeTypeDefinition::key(&id)).is_some() {
            return Err(create.taken(call, EXISTS));
        }
        if designed::all(call.app)?.len() >= MOST {
            return Err(Error::bad_request(format!("There are at most {MOST} node types")));
        }
        let write = NodeTypeDefinition::key(&id).put(Precondition::Absent, &definition);
        let revision = call.write(write).await.map_err(|error| create.refused(call, error, EXISTS))?;
        Ok(Item::new(&id, Some(revision), definition.content))
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        let (revision, content) = find(call, id)?;
        Ok(Item::new(id, Some(revision), content))
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        let (revision, _) = find(call, id)?;
        let when = unchanged(when, id, revision)?;
        let (own, definition) = checked(content)?;
        if own != id {
            return Err(Error::invalid_value("serviceName"));
        }
        let revision = call.write(NodeTypeDefinition::key(id).put(when, &definition)).await?;
        Ok(Item::new(id, Some(revision), definition.content))
    }

    async fn delete(&self, call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
        let (revision, content) = find(call, id)?;
        call.write(NodeTypeDefinition::key(id).delete(unchanged(when, id, revision)?)).await?;
        Ok(Item::new(id, Some(revision), content))
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let all = designed::all(call.app)?.into_iter();
        let items = all.map(|(id, revision, definition)| Item::new(&id, Some(revision), definition.content));
        query.answer(items, Names::Exact, Totals::Unpaged)
    }

    async fn action(&self, _: &Call<'_>, _: Option<&str>, name: &str, _: &Object) -> Result<Returned, Error> {
        Err(Error::no_action(name))
    }
}
