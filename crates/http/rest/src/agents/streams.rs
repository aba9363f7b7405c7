//! `realm-config/agents/streams`: the streams of events that the realm's clients and agents have created. Administrators
//! see where they go and how far behind they are, and delete them. AM has no such API.

use quorate_app::state::privileges::Endpoint;
use quorate_crest::{Call, Description, Error, Item, Listing, Match, Operation, Query, Resource, Shape, Totals};
use quorate_enforcement::signals;
use quorate_raft::events::StreamId;

/// Streams of a realm.
pub struct Streams;

fn all(call: &Call<'_>) -> Vec<Item> {
    let feed = call.app.views().feed(call.realm).unwrap_or_default();
    let streams = feed.streams().iter();
    streams.map(|(id, it)| Item::new(id.to_string(), Some(it.revision), signals::overview(&feed, it))).collect()
}

impl Resource for Streams {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Agents
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Collection)
            .titled("Streams of events", "Who is told of revocations, where, and how far behind they are")
            .can([Operation::Read, Operation::Delete, Operation::Query])
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        all(call).into_iter().find(|item| item.id == id).ok_or_else(Error::not_found)
    }

    async fn delete(&self, call: &Call<'_>, id: &str, _: &Match) -> Result<Item, Error> {
        let item = self.read(call, id).await?;
        signals::close(call.app, call.realm, StreamId::parse(id).ok_or_else(Error::not_found)?).await?;
        Ok(item)
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        query.answer_all(all(call), Totals::Exact)
    }
}
