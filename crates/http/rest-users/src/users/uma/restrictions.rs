//! `policies` below a user: each share as a policy of the engine. Its author can change `actionValues`, `active` and
//! `condition`. The owner also sees what others have passed on, and can delete that.

use super::{PathUser, item, search, unchanged};
use quorate_app::{
    app::Purpose,
    state::records::uma::resource::{ProtectedResource, Scopes, Share},
};
use quorate_crest::{Call, Description, Error, Item, Listing, Match, Object, Operation, Query, Resource};
use quorate_oauth2::uma::{
    policies::{name_of, policy_of},
    sharing::Sharer,
};
use quorate_policy::{self as policy, condition::Condition, model::Actions};
use serde::Deserialize;
use serde_json::{Value, json};

pub(super) struct SharePolicies(pub PathUser);

/// Members that an update reads.
const WRITABLE: [&str; 3] = ["actionValues", "active", "condition"];

/// Members that an update may repeat, but not change.
const FIXED: [&str; 3] = ["subject", "resources", "applicationName"];

/// Members that an update ignores.
const IGNORED: [&str; 9] = [
    "_id",
    "_rev",
    "name",
    "description",
    "resourceTypeUuid",
    "createdBy",
    "creationDate",
    "lastModifiedBy",
    "lastModifiedDate",
];

fn to_response(sharer: &Sharer<'_>, resource: &ProtectedResource, share: &Share) -> Item {
    let policy = policy_of(sharer.store.realm, resource, share);
    let mut content = policy.to_json();
    content["subject"] = json!({"type": "Uma", "claimValue": share.with});
    item(&policy.name, content)
}

fn unknown(name: &str) -> Error {
    policy::Error::PolicyUnknown(name.to_owned()).into()
}

fn named(sharer: &Sharer<'_>, resource: &ProtectedResource, name: &str) -> Result<(Share, Item), Error> {
    let is_it = |share: &&Share| sharer.controls(&resource.owner, share) && name_of(resource, share) == name;
    let share = resource.shares.iter().find(is_it).ok_or_else(|| unknown(name))?;
    Ok((share.clone(), to_response(sharer, resource, share)))
}

/// Returns the resource whose id is in the name of a policy.
fn resource_of(sharer: &Sharer<'_>, name: &str) -> Result<ProtectedResource, Error> {
    let id = name.rsplit_once('-').and_then(|(start, _)| start.rsplit(' ').next());
    id.and_then(|id| sharer.find(id)).ok_or_else(|| unknown(name))
}

fn parse(content: &Object, current: &Item) -> Result<(Scopes, bool, Option<Value>), Error> {
    let is_fine = |name: &str| {
        WRITABLE.contains(&name)
            || IGNORED.contains(&name)
            || (FIXED.contains(&name) && content.get(name) == current.content.get(name))
    };
    if !content.keys().all(|name| is_fine(name)) {
        return Err(Error::bad_request("Change only 'actionValues', 'active' and 'condition' of a share"));
    }
    let [actions, active, condition] = WRITABLE.map(|name| content.get(name).filter(|value| !value.is_null()));
    let actions = actions.and_then(|actions| Actions::deserialize(actions).ok());
    let actions = actions.filter(|actions| !actions.is_empty() && actions.values().all(|allowed| *allowed));
    let actions =
        actions.ok_or_else(|| Error::bad_request("List the shared scopes in 'actionValues', each with true"))?;
    let active = active.map_or(Some(true), Value::as_bool).ok_or_else(|| Error::invalid_value("active"))?;
    let condition = condition.map(Condition::of_share).transpose()?;
    Ok((actions.into_keys().collect(), active, condition.as_ref().map(Condition::to_json)))
}

impl Resource for SharePolicies {
    collection_of_user!(put_creates: false);

    fn describe(&self) -> Description {
        Description::of(self.shape()).titled("Policies of a user", "UMA shares with their conditions").can([
            Operation::Read,
            Operation::Update,
            Operation::Delete,
            Operation::Query,
        ])
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        let sharer = self.0.sharer(call)?;
        Ok(named(&sharer, &resource_of(&sharer, id)?, id)?.1)
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        let sharer = self.0.in_person(call)?;
        let update = |resource: &mut ProtectedResource| {
            let (share, current) = named(&sharer, resource, id)?;
            if share.by != sharer.user {
                return Err(Error::new(403, "Another user has passed this share on: you can only delete it"));
            }
            unchanged(when, &current)?;
            let (scopes, active, condition) = parse(content, &current)?;
            sharer.set(resource, &share.with, &scopes)?;
            sharer.restrict(resource, &share.with, active, condition);
            Ok(named(&sharer, resource, id)?.1)
        };
        sharer.change(&resource_of(&sharer, id)?.id, Purpose::Change, update).await
    }

    async fn delete(&self, call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
        let sharer = self.0.sharer(call)?;
        let delete = |resource: &mut ProtectedResource| {
            let (share, current) = named(&sharer, resource, id)?;
            unchanged(when, &current)?;
            resource.shares.retain(|other| *other != share);
            Ok(current)
        };
        sharer.change(&resource_of(&sharer, id)?.id, Purpose::EndAccess, delete).await
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let sharer = self.0.sharer(call)?;
        let policies = |resource: ProtectedResource| {
            let shares = resource.shares.iter().filter(|share| sharer.controls(&resource.owner, share));
            shares.map(|share| to_response(&sharer, &resource, share)).collect::<Vec<_>>()
        };
        search(query, sharer.visible().flat_map(policies))
    }
}
