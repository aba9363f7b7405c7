//! `oauth2/resources/sets`: resources that the user owns or was given. An update changes only the user's labels.

use super::{PathUser, item, labels, permissions, search, unchanged};
use quorate_app::{
    app::Purpose,
    state::records::uma::{Label, Relation, resource::ProtectedResource},
};
use quorate_crest::{
    Action, Call, Description, Error, Item, Listing, Match, Object, Operation, Query, Resource, Returned,
};
use quorate_oauth2::uma::sharing::{Sharer, no_resource};
use serde::Deserialize;
use serde_json::json;
use std::collections::BTreeSet;

pub(super) struct Sets(pub PathUser);

fn to_response(sharer: &Sharer<'_>, resource: &ProtectedResource, own: &[Label]) -> Item {
    let mut labels: Vec<_> =
        own.iter().filter(|label| label.resources.contains(&resource.id)).map(|it| it.id.clone()).collect();
    let description = &resource.description;
    let scopes = if resource.owner == sharer.user {
        labels.extend(labels::of_server(resource).map(|label| label.id));
        json!(description.resource_scopes)
    } else {
        json!(sharer.rules().held(resource, &sharer.user))
    };
    let mut content = json!({
        "name": resource.name(),
        "type": description.r#type,
        "icon_uri": description.icon_uri,
        "scopes": scopes,
        "labels": labels,
        "resourceServer": resource.server,
        "resourceOwnerId": sharer.name_of(&resource.owner),
    });
    if let Some(policy) = permissions::policy(resource, sharer) {
        content["policy"] = policy.content.into();
    }
    item(&resource.id, content)
}

impl Resource for Sets {
    collection_of_user!(put_creates: false);

    fn actions(&self) -> &'static [Action] {
        const { &[Action::without_right("revokeAll", "Withdraws all shares of the user")] }
    }

    fn describe(&self) -> Description {
        Description::of(self.shape()).titled("UMA resources", "Resources that a user owns or was given").can([
            Operation::Read,
            Operation::Update,
            Operation::Query,
        ])
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        let sharer = self.0.sharer(call)?;
        Ok(to_response(&sharer, &sharer.find(id).ok_or_else(|| no_resource(id))?, &labels::of_user(&sharer)?.0))
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        let sharer = self.0.sharer(call)?;
        let resource = sharer.find(id).ok_or_else(|| no_resource(id))?;
        let wanted = content.get("labels").and_then(|labels| BTreeSet::<String>::deserialize(labels).ok());
        let wanted = wanted.ok_or_else(|| Error::bad_request("Send the ids of labels as the array 'labels'"))?;
        let assign = |own: &mut Vec<Label>| {
            unchanged(when, &to_response(&sharer, &resource, own))?;
            for label in own.iter_mut() {
                label.resources.remove(id);
                label.resources.extend(wanted.contains(&label.id).then(|| id.to_owned()));
            }
            Ok(to_response(&sharer, &resource, own))
        };
        labels::change(&sharer, assign).await
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let sharer = self.0.sharer(call)?;
        let (own, _) = labels::of_user(&sharer)?;
        search(query, sharer.visible().map(|resource| to_response(&sharer, &resource, &own)))
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, _: &Object) -> Result<Returned, Error> {
        let sharer = self.0.sharer(call)?;
        if (id, name) != (None, "revokeAll") {
            return Err(Error::no_action(name));
        }
        let withdraw = |resource: &mut ProtectedResource| {
            sharer.withdraw_all(resource);
            Ok(())
        };
        for id in [Relation::Owner, Relation::Party].map(|relation| sharer.store.ids(relation, &sharer.user)).concat() {
            match sharer.change(&id, Purpose::EndAccess, withdraw).await {
                Err(error) if error.code() == 404 => {}
                withdrawn => withdrawn?,
            }
        }
        Ok(json!({}).into())
    }
}
