//! `resourcetypes`.
//!
//! | behaviour                                                     | code               |
//! |---------------------------------------------------------------|--------------------|
//! | only a single GET has a revision: the date of the last change | [`Resource::read`] |
//! | the name is unique in the realm, ignoring letter case         | `reserve`          |
//! | queries                                                       | [`filter`]         |
//! | AM's error texts                                              | every operation    |

use super::{created, filter, insists, modified, object};
use quorate_app::{
    app::{WriteError, delete, put},
    state::{
        privileges::Endpoint,
        records::{is_record, policies::ResourceTypeName},
    },
};
use quorate_crest::{Call, Create, Description, Error, Item, Listing, Match, Object, Query, Resource, Shape};
use quorate_policy::{self as policy, model::ResourceType};
use quorate_raft::{DocumentKey, Kind, LogPosition, Precondition, RealmPath, Rejection, Write};
use serde_json::Value;

/// The resource `resourcetypes`.
pub struct ResourceTypes;

fn key(call: &Call<'_>, uuid: &str) -> DocumentKey {
    DocumentKey::new(call.realm, Kind::ResourceType, uuid)
}

fn unknown(call: &Call<'_>, uuid: &str) -> Error {
    policy::Error::ResourceTypeUnknown { uuid: uuid.to_owned(), realm: call.realm.to_string() }.into()
}

/// Returns a resource type of any realm.
pub(super) fn find_in(call: &Call<'_>, realm: &RealmPath, uuid: &str) -> Option<ResourceType> {
    stored(call, realm, uuid).map(|(found, _)| found)
}

/// Returns a resource type of any realm, with the revision of its document.
fn stored(call: &Call<'_>, realm: &RealmPath, uuid: &str) -> Option<(ResourceType, LogPosition)> {
    let entry = call.app.document(realm, Kind::ResourceType, uuid)?;
    Some((ResourceType::from_stored(entry.json()).ok()?, entry.document.revision))
}

/// Returns a resource type by its uuid.
pub(super) fn find(call: &Call<'_>, uuid: &str) -> Option<ResourceType> {
    find_in(call, call.realm, uuid)
}

/// Returns all resource types of the realm.
pub(super) async fn all(call: &Call<'_>) -> Result<Vec<ResourceType>, Error> {
    let stored = call.collect(Kind::ResourceType);
    Ok(stored.into_iter().filter_map(|(_, _, body)| ResourceType::from_stored(&Value::Object(body)).ok()).collect())
}

/// Returns the write that updates an existing resource type without changing its name.
pub(super) fn write(call: &Call<'_>, of_type: &ResourceType, when: Precondition) -> Write {
    put(key(call, &of_type.uuid), when, &of_type.to_json(), Vec::new(), false)
}

fn reserve(realm: &RealmPath, of_type: &ResourceType) -> Write {
    let of = DocumentKey::new(realm, Kind::ResourceType, &of_type.uuid);
    let record = ResourceTypeName { uuid: of_type.uuid.clone() };

    ResourceTypeName::key(realm, &of_type.name).put_referencing(Precondition::Absent, &record, vec![of])
}

/// Returns the writes that store a new resource type and reserve its name.
pub(super) fn creating(realm: &RealmPath, of_type: &ResourceType) -> Vec<Write> {
    let own = DocumentKey::new(realm, Kind::ResourceType, &of_type.uuid);
    vec![put(own, Precondition::Absent, &of_type.to_json(), Vec::new(), false), reserve(realm, of_type)]
}

/// Whether a document reserves the name of `of_type`.
fn is_reserved(call: &Call<'_>, of_type: &ResourceType) -> bool {
    call.app.views().entry(&ResourceTypeName::key(call.realm, &of_type.name)).is_some()
}

/// Returns the error for a name or uuid that another writer got first.
pub(super) fn taken(key: &DocumentKey, of_type: &ResourceType) -> Error {
    let by = if key.kind == Kind::ResourceType { &of_type.uuid } else { &of_type.name };
    policy::Error::ResourceTypeExists(by.clone()).into()
}

/// Checks early that no other type has the wanted name, on this node's state. This also covers types whose names no
/// document reserves yet. The write makes the final decision.
async fn name_is_free(call: &Call<'_>, wanted: &ResourceType) -> Result<(), Error> {
    let name = wanted.name.to_lowercase();
    let taken = |other: &ResourceType| other.uuid != wanted.uuid && other.name.to_lowercase() == name;
    match all(call).await?.iter().any(taken) {
        true => Err(policy::Error::ResourceTypeExists(wanted.name.clone()).into()),
        false => Ok(()),
    }
}

/// Formats a resource type without a revision, which only a single GET shows. AM uses the time of the GET as revision,
/// which is useless for preconditions. Here it is the date of the last change, like for other policy objects.
fn item(stored: &ResourceType) -> Item {
    Item::new(stored.uuid.clone(), None, object(stored.to_json()))
}

impl Resource for ResourceTypes {
    fn versioned(&self, realm: &RealmPath, id: &str) -> Option<DocumentKey> {
        Some(DocumentKey::new(realm, Kind::ResourceType, id))
    }

    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn describe(&self) -> Description {
        Description::of(self.shape())
            .titled("Resource types", "Patterns and actions that policies may use")
            .queryable(["uuid", "name", "description", "patterns", "actions", "createdBy"])
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::ResourceTypes
    }

    fn shows_id_in_protocol_1(&self) -> bool {
        false
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        let body = Value::Object(create.content.clone());
        let fresh = uuid::Uuid::new_v4().to_string();
        let taken = |uuid: &str| policy::Error::ResourceTypeExists(uuid.to_owned()).message();
        if let Some(uuid) = create.id.filter(|uuid| find(call, uuid).is_some()) {
            return Err(create.taken(call, taken(uuid)));
        }
        let made = match create.id {
            Some(uuid) => ResourceType::put(&body, uuid, created(call)?)?,
            None => ResourceType::create(&body, &fresh, created(call)?)?,
        };
        if find(call, &made.uuid).is_none() {
            name_is_free(call, &made).await?;
        }
        match call.write_all(creating(call.realm, &made)).await {
            Ok(_) => Ok(item(&made)),
            Err(WriteError::Rejected(Rejection::Exists(key))) if is_record(key.kind) => Err(self::taken(&key, &made)),
            Err(error) => Err(create.refused(call, error, &taken(&made.uuid))),
        }
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        let found = find(call, id).ok_or_else(|| unknown(call, id))?;
        Ok(Item { revision: Some(found.audit.revision()), ..item(&found) })
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, given: &Match) -> Result<Item, Error> {
        let (former, revision) = stored(call, call.realm, id).ok_or_else(|| unknown(call, id))?;
        insists(given, id, &former.audit, revision)?;
        let made = ResourceType::put(&Value::Object(content.clone()), id, modified(call, &former.audit)?)?;
        name_is_free(call, &made).await?;
        let mut writes = vec![write(call, &made, Precondition::Revision(revision))];
        let keeps = ResourceTypeName::key(call.realm, &former.name) == ResourceTypeName::key(call.realm, &made.name);
        if !keeps && is_reserved(call, &former) {
            writes.push(ResourceTypeName::key(call.realm, &former.name).delete(Precondition::Present));
        }
        if !keeps || !is_reserved(call, &made) {
            writes.push(reserve(call.realm, &made));
        }
        match call.write_all(writes).await {
            Ok(_) => Ok(item(&made)),
            Err(WriteError::Rejected(Rejection::Exists(key))) => Err(taken(&key, &made)),
            Err(WriteError::Rejected(Rejection::Missing(key))) if key.kind == Kind::ResourceType => {
                Err(unknown(call, id))
            }
            // The type was renamed meanwhile: the caller has to try again.
            Err(WriteError::Rejected(Rejection::Missing(_))) => Err(Error::stale(id)),
            Err(error) => Err(error.into()),
        }
    }

    async fn delete(&self, call: &Call<'_>, id: &str, given: &Match) -> Result<Item, Error> {
        let mut retries = call.app.retries(&(call.realm, id));
        loop {
            retries.next().await?;
            let (former, revision) = stored(call, call.realm, id).ok_or_else(|| unknown(call, id))?;
            insists(given, id, &former.audit, revision)?;
            let mut writes = vec![delete(key(call, id), Precondition::Revision(revision))];
            if is_reserved(call, &former) {
                // The reservation refers to the type, so it must be deleted first.
                writes.insert(0, ResourceTypeName::key(call.realm, &former.name).delete(Precondition::Present));
            }
            match call.write_all(writes).await {
                Ok(_) => return Ok(Item { id: id.to_owned(), revision: Some("0".to_owned()), content: Object::new() }),
                Err(WriteError::Rejected(Rejection::Missing(key))) if key.kind == Kind::ResourceType => {
                    return Err(unknown(call, id));
                }
                Err(WriteError::Rejected(Rejection::Referenced { by, .. })) if !is_record(by.kind) => {
                    return Err(policy::Error::ResourceTypeInUse(id.to_owned()).into());
                }
                // The type was changed or renamed meanwhile: try again.
                Err(WriteError::Rejected(
                    Rejection::Missing(_) | Rejection::Stale { .. } | Rejection::Referenced { .. },
                )) => {}
                Err(error) => return Err(error.into()),
            }
        }
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let filter = filter::parsed(query, &filter::ResourceTypes)?;
        filter.answer(query, all(call).await?.iter().map(item))
    }
}
