//! `uma/policies`: all shares that the user has made of one resource. The id is that of the resource.

use super::{PathUser, item, search, unchanged};
use quorate_app::{
    app::Purpose,
    state::records::uma::resource::{ProtectedResource, Scopes},
};
use quorate_crest::{Call, Create, Description, Error, Item, Listing, Match, Object, Query, Resource};
use quorate_oauth2::uma::sharing::{MAX_SHARES, Sharer};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub(super) struct UmaPolicies(pub PathUser);

/// Scopes by the user who gets them.
type Grants = BTreeMap<String, Scopes>;

/// Returns the user's policy for a resource, if there is one.
pub(super) fn policy(resource: &ProtectedResource, sharer: &Sharer<'_>) -> Option<Item> {
    resource.has_policy_of(&sharer.user).then(|| to_response(resource, sharer))
}

fn to_response(resource: &ProtectedResource, sharer: &Sharer<'_>) -> Item {
    let permissions = resource
        .shares_by(&sharer.user)
        .map(|it| json!({"subject": sharer.name_of(&it.with), "scopes": Vec::from_iter(it.scopes.keys())}));
    let content = json!({
        "policyId": resource.id,
        "name": resource.name(),
        "resourceServer": resource.server,
        "permissions": permissions.collect::<Value>(),
    });
    item(&resource.id, content)
}

fn not_found(id: &str) -> Error {
    Error::new(404, format!("UMA Policy not found, {id}"))
}

fn find(sharer: &Sharer<'_>, id: &str) -> Result<Item, Error> {
    sharer.find(id).and_then(|resource| policy(&resource, sharer)).ok_or_else(|| not_found(id))
}

fn missing(object: &str, attribute: &str) -> Error {
    Error::bad_request(format!("Invalid UMA {object}. Missing required attribute, '{attribute}'."))
}

/// Refuses members that could be meant as restrictions, instead of ignoring them.
fn only(members: &Object, known: &[&str]) -> Result<(), Error> {
    let says = "A UMA policy has only subjects and scopes: set conditions at users/{user}/policies";
    members.keys().all(|name| known.contains(&name.as_str())).then_some(()).ok_or_else(|| Error::bad_request(says))
}

fn parse(sharer: &Sharer<'_>, id: &str, content: &Object) -> Result<Grants, Error> {
    only(content, &["_id", "_rev", "policyId", "name", "resourceServer", "permissions"])?;
    if content.get("policyId").is_some_and(|named| named != id) {
        return Err(Error::bad_request("Policy ID does not match policy ID in the body."));
    }
    let permissions =
        content.get("permissions").and_then(Value::as_array).ok_or_else(|| missing("policy", "permissions"))?;
    if permissions.len() > MAX_SHARES {
        return Err(Error::bad_request(format!("Send at most {MAX_SHARES} permissions")));
    }
    let mut grants = Grants::new();
    for permission in permissions {
        let subject = permission["subject"].as_str().ok_or_else(|| missing("policy permission", "subject"))?;
        if subject.trim().is_empty() {
            return Err(Error::bad_request("Subject cannot be a blank string"));
        }
        let scopes = Scopes::deserialize(&permission["scopes"]).map_err(|_| missing("policy permission", "scopes"))?;
        permission.as_object().map_or(Ok(()), |members| only(members, &["subject", "scopes"]))?;
        grants.entry(sharer.subject(subject)?).or_default().extend(scopes);
    }
    Ok(grants)
}

fn replace(sharer: &Sharer<'_>, resource: &mut ProtectedResource, grants: &Grants) -> Result<Item, Error> {
    resource.shares.retain(|share| share.by != sharer.user || grants.contains_key(&share.with));
    grants.iter().try_for_each(|(with, scopes)| sharer.set(resource, with, scopes))?;
    resource.keeps_policy |= sharer.user == resource.owner;
    Ok(to_response(resource, sharer))
}

impl Resource for UmaPolicies {
    collection_of_user!(put_creates: true);

    fn describe(&self) -> Description {
        Description::of(self.shape()).titled("UMA policies", "Users with whom a user shares a resource")
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        let sharer = self.0.in_person(call)?;
        let id = create
            .id
            .or_else(|| create.content.get("policyId")?.as_str())
            .ok_or_else(|| missing("policy", "policyId"))?;
        let grants = parse(&sharer, id, create.content)?;
        let created = sharer.change(id, Purpose::Add, |resource| {
            if resource.has_policy_of(&sharer.user) {
                let says =
                    format!("Policy already exists for Resource Server, {}, Resource Set, {id}", resource.server);
                return Err(create.taken(call, says));
            }
            replace(&sharer, resource, &grants)
        });
        Ok(Item { content: Object::new(), ..created.await? })
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        find(&self.0.sharer(call)?, id)
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        let sharer = self.0.in_person(call)?;
        let grants = parse(&sharer, id, content)?;
        find(&sharer, id)?;
        let update = |resource: &mut ProtectedResource| {
            unchanged(when, &policy(resource, &sharer).ok_or_else(|| not_found(id))?)?;
            replace(&sharer, resource, &grants)
        };
        sharer.change(id, Purpose::Change, update).await
    }

    async fn delete(&self, call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
        let sharer = self.0.sharer(call)?;
        find(&sharer, id)?;
        let delete = |resource: &mut ProtectedResource| {
            unchanged(when, &policy(resource, &sharer).ok_or_else(|| not_found(id))?)?;
            sharer.withdraw_all(resource);
            Ok(Item::new(id, None, Object::new()))
        };
        sharer.change(id, Purpose::EndAccess, delete).await
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let sharer = self.0.sharer(call)?;
        search(query, sharer.visible().filter_map(|resource| policy(&resource, &sharer)))
    }
}
