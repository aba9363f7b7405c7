//! `uma/auditHistory`: the latest events of the user's resources, the oldest first.

use super::{PathUser, item, search};
use quorate_crest::{
    Action, Call, Description, Error, Item, Listing, Object, Operation, Query, Resource, Returned, action::any_objects,
};
use serde_json::json;

pub(super) struct History(pub PathUser);

impl History {
    fn events(&self, call: &Call<'_>) -> Result<Vec<Item>, Error> {
        let (sharer, mut all) = (self.0.sharer(call)?, Vec::new());
        for resource in sharer.owned() {
            all.extend(resource.history.iter().map(|event| {
                let content = json!({
                    "resourceSetId": resource.id,
                    "resourceSetName": resource.name(),
                    "requestingPartyId": event.party.as_ref().map(|party| sharer.name_of(party)),
                    "type": event.r#type,
                    "eventTime": event.at,
                });
                (event.at, item(&format!("{}-{}", resource.id, event.number), content))
            }));
        }
        all.sort_by_key(|(at, _)| *at);
        Ok(all.into_iter().map(|(_, item)| item).collect())
    }
}

impl Resource for History {
    collection_of_user!(put_creates: true);

    fn actions(&self) -> &'static [Action] {
        const { &[Action::without_right("getHistory", "Returns all events as a list").answers(any_objects)] }
    }

    fn describe(&self) -> Description {
        Description::of(self.shape())
            .titled("UMA history", "Latest events of a user's resources")
            .can([Operation::Query])
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        search(query, self.events(call)?.into_iter())
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, _: &Object) -> Result<Returned, Error> {
        match (id, name) {
            (None, "getHistory") => Ok(Returned::Json(self.events(call)?.iter().map(Item::whole).collect())),
            _ => Err(Error::no_action(name)),
        }
    }
}
