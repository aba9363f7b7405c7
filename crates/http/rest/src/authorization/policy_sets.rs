//! `applications`: policy sets.
//!
//! | behaviour                                       | code               |
//! |-------------------------------------------------|--------------------|
//! | versions 1.0, 2.0, 2.1; the last two are equal  | `item`, `legacy` |
//! | the revision is the date of the last change     | `item`             |
//! | queries                                         | [`filter`]         |
//! | PUT replaces; no rename; delete only when empty | every operation    |
//! | AM's error texts; three for a missing set       | every operation    |

use super::{created, filter, insists, legacy, modified, object, resource_types};
use quorate_app::{
    app::{WriteError, delete, put},
    state::{apis, privileges::Endpoint, records::policies::PolicyQuestions, views::set_id},
};
use quorate_crest::{Call, Create, Description, Error, Item, Listing, Match, Object, Query, Resource, Shape, Version};
use quorate_policy::{self as policy, model::PolicySet};
use quorate_raft::{
    DocumentKey, FormatLevel, Kind, LogPosition, Precondition, RealmPath, Rejection, Write, documents::Change,
};
use serde_json::Value;

/// The resource `applications`.
pub struct PolicySets;

/// Returns the key of a policy set's document; names ignore letter case.
pub fn key_in(realm: &RealmPath, name: &str) -> DocumentKey {
    DocumentKey::new(realm, Kind::PolicySet, &set_id(name))
}

/// Returns a policy set of any realm, with the revision of its document.
pub(super) fn find_in(call: &Call<'_>, realm: &RealmPath, name: &str) -> Option<(PolicySet, LogPosition)> {
    let entry = call.app.views().entry(&key_in(realm, name))?;
    Some((PolicySet::from_stored(entry.json()).ok()?, entry.document.revision))
}

/// Returns a policy set by its name.
pub(super) fn find(call: &Call<'_>, name: &str) -> Option<(PolicySet, LogPosition)> {
    find_in(call, call.realm, name)
}

fn item(call: &Call<'_>, set: &PolicySet) -> Item {
    if call.version.0 == 1 {
        return legacy::item(call, set);
    }
    Item { id: set.name.clone(), revision: Some(set.audit.revision()), content: object(set.to_json()) }
}

/// Returns the write that stores a policy set. It refers to its resource types, so they cannot be deleted before it.
pub(super) fn write(call: &Call<'_>, set: &PolicySet, when: Precondition) -> Write {
    let types = set.resource_type_uuids.iter().map(|uuid| DocumentKey::new(call.realm, Kind::ResourceType, uuid));
    put(key_in(call.realm, &set.name), when, &set.to_json(), types.collect(), false)
}

/// Returns the error for a resource type that was deleted between check and write.
fn dangling(error: WriteError) -> Error {
    match error {
        WriteError::Rejected(Rejection::Dangling(key)) if key.kind == Kind::ResourceType => {
            policy::Error::PolicySetResourceType(key.id.to_string()).into()
        }
        other => other.into(),
    }
}

/// Returns the write that keeps a set in which access rules would not work from being that of an API.
///
/// # Errors
/// 400 if it is the set of an API.
fn without_api(call: &Call<'_>, set: &PolicySet) -> Result<Option<Write>, Error> {
    let Some(member) = set.member_unsuitable_for_api() else { return Ok(None) };
    let key = apis::key(call.realm, &set.name);
    if call.app.views().entry(&key).is_some() {
        let message = format!("Invalid {member}: the access rules of the API `{}` would not work with it.", set.name);
        return Err(Error::bad_request(message));
    }
    let has_apis = call.app.format_level() >= FormatLevel::L4;
    Ok(has_apis.then_some(Write { key, when: Precondition::Absent, change: Change::Keep }))
}

/// Returns the name of the set, from which the name of its generated resource type is derived.
fn named<'c>(content: &'c Object, url: Option<&'c str>) -> &'c str {
    url.or_else(|| content.get("name").and_then(Value::as_str)).unwrap_or_default()
}

impl Resource for PolicySets {
    fn versioned(&self, realm: &RealmPath, id: &str) -> Option<DocumentKey> {
        Some(key_in(realm, id))
    }

    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn versions(&self) -> &[Version] {
        &[Version(1, 0), Version(2, 0), Version(2, 1)]
    }

    fn describe(&self) -> Description {
        Description::of(self.shape())
            .titled("Policy sets", "Applications: policies that are evaluated together")
            .queryable(["name", "description", "createdBy", "creationDate", "lastModifiedBy", "lastModifiedDate"])
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Applications
    }

    fn shows_id_in_protocol_1(&self) -> bool {
        false
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        let taken = policy::Error::PolicySetExists.message();
        if create.id.is_some_and(|name| find(call, name).is_some()) {
            return Err(create.taken(call, taken));
        }
        let (content, first) = match call.version.0 {
            1 => legacy::translated(call, create.content, named(create.content, create.id), None).await?,
            _ => (create.content.clone(), Vec::new()),
        };
        let body = Value::Object(content);
        let exists =
            |uuid: &str| first.iter().any(|write| *write.key.id == *uuid) || resource_types::find(call, uuid).is_some();
        let made = match create.id {
            Some(name) => PolicySet::put(&body, name, exists, created(call)?)?,
            None => PolicySet::create(&body, exists, created(call)?)?,
        };
        let writes = first.into_iter().chain([write(call, &made, Precondition::Absent)]).collect();
        match call.write_all(writes).await {
            Ok(_) => Ok(item(call, &made)),
            // The name of the generated resource type is taken. A new attempt generates another one.
            Err(WriteError::Rejected(Rejection::Exists(key))) if key.kind != Kind::PolicySet => {
                Err(policy::Error::ResourceTypeExists(key.id.to_string()).into())
            }
            Err(error @ WriteError::Rejected(Rejection::Exists(_))) => Err(create.refused(call, error, &taken)),
            Err(error) => Err(dangling(error)),
        }
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        let unknown = || policy::Error::PolicySetUnknown { realm: call.realm.to_string() };
        find(call, id).map(|(set, _)| item(call, &set)).ok_or_else(|| unknown().into())
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, given: &Match) -> Result<Item, Error> {
        let unknown = || Error::from(policy::Error::PolicySetUnknownOnUpdate(id.to_owned()));
        let (former, revision) = find(call, id).ok_or_else(unknown)?;
        insists(given, id, &former.audit, revision)?;
        let (content, first) = match call.version.0 {
            1 => legacy::translated(call, content, &former.name, Some(&former.resource_type_uuids)).await?,
            _ => (content.clone(), Vec::new()),
        };
        let exists =
            |uuid: &str| first.iter().any(|write| *write.key.id == *uuid) || resource_types::find(call, uuid).is_some();
        let audit = modified(call, &former.audit)?;
        let mut made = PolicySet::put(&Value::Object(content), &former.name, exists, audit)?;
        if call.version.0 == 1 {
            made.display_name = former.display_name; // version 1.0 does not have this member, so it must not remove it
        }
        let own = write(call, &made, Precondition::Revision(revision));
        let writes = first.into_iter().chain([own]).chain(without_api(call, &made)?).collect();
        call.write_all(writes).await.map_err(dangling)?;
        Ok(item(call, &made))
    }

    async fn delete(&self, call: &Call<'_>, id: &str, given: &Match) -> Result<Item, Error> {
        let unknown = || Error::from(policy::Error::PolicySetUnknownOnDelete(id.to_owned()));
        let (former, revision) = find(call, id).ok_or_else(unknown)?;
        let when = insists(given, id, &former.audit, revision)?;
        let saved =
            Some(PolicyQuestions::key(call.realm, id).untyped()).filter(|key| call.app.views().entry(key).is_some());
        let mut writes: Vec<Write> = saved.into_iter().map(|key| delete(key, Precondition::Any)).collect();
        writes.push(delete(key_in(call.realm, id), when));
        match call.write_all(writes).await {
            Ok(_) => Ok(Item { id: former.name, revision: Some("0".to_owned()), content: Object::new() }),
            Err(WriteError::Rejected(Rejection::Missing(_))) => Err(unknown()),
            Err(WriteError::Rejected(Rejection::Referenced { .. }))
                if call.app.views().entry(&apis::key(call.realm, id)).is_some() =>
            {
                let name = former.name;
                Err(Error::new(409, format!("The policy set belongs to the API `{name}`. Delete the API first.")))
            }
            Err(WriteError::Rejected(Rejection::Referenced { .. })) => Err(policy::Error::PolicySetNotEmpty.into()),
            Err(error) => Err(error.into()),
        }
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let filter = filter::parsed(query, &filter::Applications)?;
        let all = call.collect(Kind::PolicySet);
        let sets = all.into_iter().filter_map(|(_, _, stored)| PolicySet::from_stored(&Value::Object(stored)).ok());
        filter.answer(query, sets.map(|set| item(call, &set)))
    }
}
