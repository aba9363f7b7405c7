//! `oauth2/resources/labels`. The user's own labels are stored; system labels follow from the descriptions of resources.

use super::{PathUser, item, search, unchanged};
use quorate_app::{
    app::Purpose,
    state::{
        principal::is_name,
        records::{
            Unreadable,
            uma::{Label, UserLabels, resource::ProtectedResource},
        },
    },
};
use quorate_crest::{
    Call, Create, Description, Error, Item, Listing, Match, Operation, Query, Resource, describe::Ids,
};
use quorate_oauth2::uma::{sharing::Sharer, store::size};
use quorate_raft::Precondition;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use uuid::Uuid;

/// Maximum size of a user's labels with their assignments, in bytes.
const MAX_BYTES: usize = 64 << 10;

pub(super) struct Labels(pub PathUser);

fn shown(label: &Label) -> Item {
    item(&label.id, json!({"name": label.name, "type": label.r#type}))
}

/// Returns the system labels of a resource.
pub(super) fn of_server(resource: &ProtectedResource) -> impl Iterator<Item = Label> {
    resource.description.labels.iter().map(|name| Label {
        id: format!("{}/{name}", resource.server),
        name: name.clone(),
        r#type: "SYSTEM".to_owned(),
        resources: BTreeSet::new(),
    })
}

/// Returns the user's own labels, and the condition for writing them back.
pub(super) fn of_user(sharer: &Sharer<'_>) -> Result<(Vec<Label>, Precondition), Unreadable> {
    let key = UserLabels::key(sharer.store.realm, &sharer.user);
    let (stored, when) = sharer.store.app.views().get_for_update(&key)?;

    Ok((stored.map(|stored| stored.labels).unwrap_or_default(), when))
}

/// Changes the user's own labels. Assignments to resources that the user does not see are dropped.
pub(super) async fn change(
    sharer: &Sharer<'_>,
    make: impl Fn(&mut Vec<Label>) -> Result<Item, Error>,
) -> Result<Item, Error> {
    let (store, key) = (sharer.store, UserLabels::key(sharer.store.realm, &sharer.user));
    let mut retries = store.app.retries(&*key);
    loop {
        retries.next().await?;
        let (mut labels, when) = of_user(sharer)?;
        let made = make(&mut labels)?;
        labels.iter_mut().for_each(|label| label.resources.retain(|id| sharer.find(id).is_some()));
        if size(&labels) > MAX_BYTES {
            return Err(Error::bad_request("The user has too many labels: delete one first"));
        }
        let write = key.put_referencing(when, &UserLabels { labels }, store.about(&sharer.user));
        if store.commit(vec![write], &store.payer(&sharer.user), Purpose::Add).await? {
            return Ok(made);
        }
    }
}

impl Resource for Labels {
    collection_of_user!(put_creates: false);

    fn describe(&self) -> Description {
        Description::of(self.shape())
            .titled("UMA labels", "Labels that sort a user's resources")
            .can([Operation::Create, Operation::Delete, Operation::Query])
            .ids(Ids::Server)
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        let sharer = self.0.sharer(call)?;
        if create.id.is_some() {
            return Err(Error::bad_request("The server chooses the id of a label: create it with POST"));
        }
        let label = Label::deserialize(Value::Object(create.content.clone())).ok();
        let label = label.filter(|label| is_name(&label.name) && ["USER", "STAR"].contains(&&*label.r#type));
        let label =
            label.ok_or_else(|| Error::bad_request("Invalid Json - send a 'name', and the 'type' USER or STAR"))?;
        let label = Label { id: Uuid::new_v4().to_string(), ..label };
        let add = |labels: &mut Vec<Label>| {
            if labels.iter().any(|other| other.name == label.name && other.r#type == label.r#type) {
                return Err(Error::new(409, "A label with this name exists"));
            }
            labels.push(label.clone());
            Ok(shown(&label))
        };
        change(&sharer, add).await
    }

    async fn delete(&self, call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
        let remove = |labels: &mut Vec<Label>| {
            let at = labels.iter().position(|label| label.id == id && unchanged(when, &shown(label)).is_ok());
            Ok(shown(&labels.remove(at.ok_or_else(|| Error::bad_request("Error deleting label."))?)))
        };
        change(&self.0.sharer(call)?, remove).await
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let (sharer, mut system) = (self.0.sharer(call)?, BTreeMap::new());
        for resource in sharer.owned() {
            system.extend(of_server(&resource).map(|label| (label.id.clone(), label)));
        }
        search(query, of_user(&sharer)?.0.iter().chain(system.values()).map(shown))
    }
}
