//! Lists of agents of all types, and the disabled type `OAuth2Thing`.

use super::{TYPES, members::OfType};
use quorate_app::state::privileges::Endpoint;
use quorate_crest::{
    Action, Call, Create, Description, Error, Item, Items, Listing, Match, Object, Query, Resource, Returned, Shape,
    Totals, action,
    pointer::Names,
    scan::{Rows, aside},
};
use serde_json::json;

/// Agents of all types.
pub struct AllAgents;

/// `OAuth2Thing`: every request fails with 501.
pub struct Things;

/// Returns a function that lists the agents of the realm, grouped by type. It can run on another thread.
fn all(call: &Call<'_>) -> impl FnOnce() -> Items + Send + use<> {
    let types = TYPES.map(|agent_type| (call.app.rows(call.realm, agent_type.kind), OfType::new(call, agent_type)));
    move || {
        let mut all = Items::default();
        for (rows, of_type) in types {
            let rows = rows.iter().filter(|row| of_type.has(row)).cloned().collect();
            all.append(Items::stored(rows, move |row| of_type.item(row)));
        }
        all
    }
}

impl Resource for AllAgents {
    fn shape(&self) -> Shape {
        Shape::List
    }

    fn actions(&self) -> &'static [Action] {
        action::OF_LIST
    }

    fn describe(&self) -> Description {
        Description::of(self.shape()).titled("Agents", "Agents of all types")
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Agents
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        if !query.sort.is_empty() {
            let (query, all) = (query.clone(), all(call));
            return aside(move || query.answer(all(), Names::Exact, Totals::Unpaged)).await?;
        }
        let mut found: Option<Listing> = None;
        for agent_type in TYPES {
            let of_type = OfType::new(call, agent_type);
            let listing = query.search(call.app.rows(call.realm, agent_type.kind), of_type, Totals::Unpaged).await?;
            match &mut found {
                None => found = Some(listing),
                Some(found) => {
                    found.items.append(listing.items);
                    found.total += listing.total.max(0);
                }
            }
        }
        found.ok_or_else(Error::unsupported)
    }

    async fn action(&self, call: &Call<'_>, _: Option<&str>, name: &str, _: &Object) -> Result<Returned, Error> {
        match name {
            "getAllTypes" | "getCreatableTypes" => {
                let types = TYPES.map(|t| json!({"_id": t.id, "name": t.listed, "collection": true}));
                Ok(json!({"result": types}).into())
            }
            "nextdescendents" => Ok(Returned::Items(aside(all(call)).await?)),
            _ => Err(Error::unsupported_action(name)),
        }
    }
}

fn disabled() -> Error {
    Error::new(501, "OAuth 2.0 for Things is not enabled")
}

impl Resource for Things {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Agents
    }

    async fn create(&self, _: &Call<'_>, _: Create<'_>) -> Result<Item, Error> {
        Err(disabled())
    }

    async fn read(&self, _: &Call<'_>, _: &str) -> Result<Item, Error> {
        Err(disabled())
    }

    async fn update(&self, _: &Call<'_>, _: &str, _: &Object, _: &Match) -> Result<Item, Error> {
        Err(disabled())
    }

    async fn delete(&self, _: &Call<'_>, _: &str, _: &Match) -> Result<Item, Error> {
        Err(disabled())
    }

    async fn query(&self, _: &Call<'_>, _: &Query) -> Result<Listing, Error> {
        Err(disabled())
    }

    async fn action(&self, _: &Call<'_>, _: Option<&str>, _: &str, _: &Object) -> Result<Returned, Error> {
        Err(disabled())
    }
}
