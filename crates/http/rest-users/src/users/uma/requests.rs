//! `uma/pendingrequests`: open requests for the user's resources.

use super::{PathUser, item, search};
use quorate_app::state::records::uma::resource::Scopes;
use quorate_crest::{Action, Call, Description, Error, Item, Listing, Object, Operation, Query, Resource, Returned};
use quorate_oauth2::uma::sharing::{Sharer, no_request};
use serde::Deserialize;
use serde_json::json;

pub(super) struct Requests(pub PathUser);

/// Returns the requests, each with the id of its resource.
fn open(sharer: &Sharer<'_>) -> Vec<(String, Item)> {
    let mut all = Vec::new();
    for resource in sharer.owned() {
        all.extend(resource.requests.iter().map(|it| {
            let content =
                json!({"user": sharer.name_of(&it.party), "resource": resource.name(), "when": it.at, "permissions": it.scopes});
            (resource.id.clone(), item(&it.id, content))
        }));
    }
    all
}

fn find(sharer: &Sharer<'_>, id: &str) -> Result<(String, Item), Error> {
    open(sharer).into_iter().find(|(_, request)| request.id == id).ok_or_else(|| no_request(id))
}

/// Returns the scopes that a body approves for a request; `None` for those that were asked for.
fn approved(content: &Object, id: &str) -> Result<Option<Scopes>, Error> {
    let named = content.get(id).map(|own| &own["scopes"]).or_else(|| content.get("scopes"));
    named.map(Scopes::deserialize).transpose().map_err(|_| Error::bad_request("Send 'scopes' as an array of strings"))
}

impl Resource for Requests {
    collection_of_user!(put_creates: true);

    fn actions(&self) -> &'static [Action] {
        const {
            &[
                Action::without_right("approve", "Shares `scopes`, or those that were asked for").on_instance(),
                Action::without_right("deny", "Removes the request").on_instance(),
                Action::without_right("approveAll", "Approves all requests"),
                Action::without_right("denyAll", "Denies all requests"),
            ]
        }
    }

    fn describe(&self) -> Description {
        Description::of(self.shape())
            .titled("UMA requests", "Requests for access to a user's resources")
            .can([Operation::Read, Operation::Query])
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        Ok(find(&self.0.sharer(call)?, id)?.1)
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        search(query, open(&self.0.sharer(call)?).into_iter().map(|(_, request)| request))
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        let (sharer, approves) = match (id, name) {
            (Some(_), "approve") | (None, "approveAll") => (self.0.in_person(call)?, true),
            (Some(_), "deny") | (None, "denyAll") => (self.0.sharer(call)?, false),
            _ => return Err(Error::no_action(name)),
        };
        let meant = if let Some(id) = id { vec![find(&sharer, id)?] } else { open(&sharer) };
        for (resource, request) in meant {
            let scopes = if approves { approved(content, &request.id)? } else { Some(Scopes::new()) };
            match sharer.answer(&resource, &request.id, scopes.as_ref()).await {
                // One of all was answered meanwhile.
                Err(error) if error.code() == 404 && id.is_none() => {}
                answered => answered?,
            }
        }
        Ok(json!({}).into())
    }
}
