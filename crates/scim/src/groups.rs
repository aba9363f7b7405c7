//! Groups. Their members are users and subgroups.
//!
//! The name that a group was created with stays its name here, because access rules and claims refer to it. A new
//! `displayName` changes only what SCIM shows.

use crate::{
    context::{Context, Directory, id_of},
    error::{Error, Result},
    filter::Filter,
    patch::{self, Operation, Verb},
    query::Page,
    schema::GROUP,
    values::{self, elements},
};
use quorate_app::{
    app::{WriteError, pace},
    state::{
        groups::{self, EVERYBODY, PRIVILEGES, SCIM, edit::GroupEdit, group_id},
        principal::user_id,
    },
};
use quorate_crest::{Object, Resource};
use quorate_raft::{DocumentKey, Kind, Rejection};
use quorate_rest::{
    groups::{Groups, check_nesting},
    identity::new_name,
};
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};
use tokio::time::Instant;

pub const MEMBERS: &str = "members";

/// Maximum size of a group's other attributes, in bytes.
const MAX_BYTES: usize = 2048;

/// Returns the attributes of a group that a client can write, apart from the members.
fn writable(body: &Object) -> Object {
    let own = || Object::from_iter([("displayName".to_owned(), body.get("username").cloned().unwrap_or_default())]);
    body.get(SCIM).and_then(Value::as_object).cloned().unwrap_or_else(own)
}

/// Whether a document of the kind `Group` is one that SCIM shows.
fn is_group(id: &str) -> bool {
    id != EVERYBODY && group_id(id) == id
}

/// Returns the users and subgroups of a group.
fn members(directory: &Directory, group: &str) -> BTreeSet<DocumentKey> {
    let rows = directory.views.stored_rows(&directory.realm, Kind::Group);
    groups::documents(&rows, group).flat_map(|row| row.entry.document.references.clone()).collect()
}

fn resource(directory: &Directory, id: &str, has_members: bool) -> Option<Object> {
    let key = DocumentKey::new(&directory.realm, Kind::Group, id);
    let document = directory.views.stored.current().get(&key).filter(|_| is_group(id))?;
    let mut shown = writable(&groups::body(&document));
    shown.extend([
        ("id".to_owned(), id_of(Kind::Group, id).into()),
        ("meta".to_owned(), directory.meta(&key, document.revision)),
    ]);
    let all = if has_members { members(directory, id) } else { BTreeSet::new() };
    let listed = || all.iter().map(|member| directory.reference(member.kind, &member.id)).collect();
    shown.extend((!all.is_empty()).then(|| (MEMBERS.to_owned(), listed())));
    Some(shown)
}

pub fn read(directory: &Directory, id: &str, has_members: bool) -> Result<Object> {
    resource(directory, &directory.key_of(Kind::Group, id)?.id, has_members).ok_or_else(Error::not_found)
}

pub fn search(directory: &Directory, filter: Option<&Filter>, page: &mut Page<'_>) {
    let by_id = filter.into_iter().flat_map(Filter::equalities).find(|(path, _)| path == "id");
    let ids: Vec<Arc<str>> = match by_id {
        Some((_, id)) => id.as_str().and_then(|id| directory.key(id)).map(|key| key.id).into_iter().collect(),
        None => directory.views.stored_rows(&directory.realm, Kind::Group).ids().collect(),
    };
    let has_members = page.query.projection.includes(&GROUP, MEMBERS);
    let fits = |id: &str| {
        filter.is_none_or(|filter| {
            resource(directory, id, filter.mentions(MEMBERS)).is_some_and(|it| filter.matches(&it))
        })
    };
    for id in ids.iter().filter(|id| is_group(id) && fits(id)) {
        page.add(&GROUP, || resource(directory, id, has_members));
    }
}

/// What a request does to the members.
#[derive(Default)]
struct MemberChanges {
    /// Whether all members leave who are not named.
    is_complete: bool,
    /// For each user or group that is named, whether it is to be a member.
    named: BTreeMap<DocumentKey, bool>,
}

impl MemberChanges {
    /// Adds an operation on `members`.
    fn add(&mut self, directory: &Directory, operation: &Operation) -> Result<()> {
        let unsupported =
            || Error::invalid("invalidPath", "Members can be added, replaced, or removed by their value.");
        let ([attribute], joins) = (&operation.path[..], operation.verb != Verb::Remove) else {
            return Err(unsupported());
        };
        let sent = match operation.filter.as_ref().map(Filter::equalities).as_deref() {
            None => values::convert(attribute, &operation.value)?,
            Some([(name, id)]) if name == "value" && !joins => json!([{"value": id}]),
            Some(_) => return Err(unsupported()),
        };
        // Entra ID names the members to remove in the value. An empty list there removes nobody.
        if operation.verb == Verb::Replace || (!joins && operation.filter.is_none() && operation.value.is_null()) {
            *self = Self { is_complete: true, named: BTreeMap::new() };
        }
        for id in elements(&sent).iter().map(|member| member["value"].as_str().unwrap_or_default()) {
            match directory.key(id) {
                Some(key) => drop(self.named.insert(key, joins)),
                None if joins => return Err(unknown_member(id)),
                None => {}
            }
        }
        Ok(())
    }

    /// Returns each change for a group, those who leave first. Fails if a user to add does not exist.
    fn list(mut self, directory: &Directory, group: &str) -> Result<Vec<(bool, DocumentKey)>> {
        let former = if self.is_complete { members(directory, group) } else { BTreeSet::new() };
        for member in former {
            if self.named.remove(&member) != Some(true) {
                self.named.insert(member, false);
            }
        }
        let documents = directory.views.stored.current();
        if let Some((key, _)) = self.named.iter().find(|(key, joins)| **joins && documents.get(key).is_none()) {
            return Err(unknown_member(&id_of(key.kind, &key.id)));
        }
        let mut all: Vec<_> = self.named.into_iter().map(|(key, joins)| (joins, key)).collect();
        all.sort();
        Ok(all)
    }
}

fn unknown_member(id: &str) -> Error {
    Error::new(400, format!("There is no user or group with the id {id}."))
}

/// Splits operations into those on the members, and the others.
fn split(directory: &Directory, operations: Vec<Operation>) -> Result<(MemberChanges, Vec<Operation>)> {
    let (of_members, others): (Vec<_>, Vec<_>) =
        operations.into_iter().partition(|operation| operation.path.first().is_some_and(|it| it.name == MEMBERS));
    let mut changes = MemberChanges::default();
    of_members.iter().try_for_each(|operation| changes.add(directory, operation))?;
    Ok((changes, others))
}

/// Returns the operations that replace all attributes by those in `sent`.
fn replacing(sent: &Object) -> Result<Vec<Operation>> {
    let mut sent = values::object(&GROUP, sent)?;
    let replace = |name: &str| {
        let value = sent.remove(name).unwrap_or_default();
        Some(Operation { verb: Verb::Replace, path: GROUP.resolve(name)?, filter: None, value })
    };
    Ok(["displayName", "externalId", MEMBERS].into_iter().filter_map(replace).collect())
}

/// Applies operations and changes of subgroups to the body of a group.
fn change_body(body: &mut Object, operations: &[Operation], changes: &[(bool, DocumentKey)]) -> Result<()> {
    let mut attributes = writable(body);
    operations.iter().try_for_each(|operation| operation.apply(&mut attributes))?;
    if !attributes.contains_key("displayName") || json!(attributes).to_string().len() > MAX_BYTES {
        return Err(Error::new(
            400,
            format!("A group needs a displayName, and can have {MAX_BYTES} bytes beside its members."),
        ));
    }
    body.insert(SCIM.into(), attributes.into());
    let mut subgroups = groups::subgroups(body);
    for (joins, key) in changes.iter().filter(|(_, key)| key.kind == Kind::Group) {
        subgroups.retain(|id| *id != key.id);
        subgroups.extend(joins.then(|| key.id.clone()));
    }
    groups::set_subgroups(body, &subgroups);
    Ok(())
}

/// Checks a request, and stores it. `new` is the body of a group to create. Thousands of changes take several log entries.
async fn store(
    context: &Context<'_>,
    key: &DocumentKey,
    mut new: Option<Object>,
    operations: Vec<Operation>,
) -> Result<()> {
    let Context { call, directory, .. } = context;
    let (members, operations) = split(directory, operations)?;
    let mut retries = call.app.retries(key);
    retries.next().await?;
    let group = key.id.clone();
    let changes = Arc::new(context.read(move |directory| members.list(directory, &group)).await?);
    let (mut done, mut is_first) = (0, true);
    loop {
        let (started, own, body, all) = (Instant::now(), key.clone(), new.clone(), changes.clone());
        let step = move |directory: &Directory| {
            let edit = body.map(|body| GroupEdit::create(&directory.views, &own, body));
            let mut edit = edit.or_else(|| GroupEdit::open(&directory.views, &own)).ok_or_else(Error::not_found)?;
            let (mut end, mut has_changed) = (done, false);
            for (joins, member) in all.iter().skip(done) {
                end += 1;
                has_changed |= match (member.kind, joins) {
                    (Kind::User, true) => edit.add(&member.id).map_err(|error| Error::new(400, error.to_string()))?,
                    (Kind::User, false) => edit.remove(&member.id),
                    _ => false,
                };
                if edit.is_full() {
                    break;
                }
            }
            Ok::<_, Error>((edit, end, has_changed))
        };
        let (mut edit, end, has_changed) = context.read(step).await?;
        let former = edit.body.clone();
        if let Some(revision) = edit.revision {
            context.check_privileges(former.get(PRIVILEGES).is_some_and(|names| !values::is_empty(names)))?;
            is_first.then(|| context.check_version(revision)).transpose()?;
        }
        if is_first {
            change_body(&mut edit.body, &operations, &changes)?;
        }
        let guard = check_nesting(call, key, &former, &edit.body).await?;
        if has_changed || edit.body != former {
            match call.write_all(edit.writes().into_iter().chain(guard).collect()).await {
                Err(WriteError::Rejected(Rejection::Exists(taken))) if taken == *key => return Err(name_taken()),
                Err(WriteError::Rejected(Rejection::Dangling(gone))) => {
                    return Err(unknown_member(&id_of(gone.kind, &gone.id)));
                }
                Err(WriteError::Rejected(Rejection::Stale { .. } | Rejection::Missing(_) | Rejection::Exists(_))) => {
                    retries.next().await?;
                    continue;
                }
                written => drop(written?),
            }
        }
        if end == changes.len() {
            return Ok(());
        }
        (done, is_first, new) = (end, false, None);
        pace::after_step(started).await;
    }
}

fn name_taken() -> Error {
    Error::new(409, "Another group has this displayName, or was created with it.")
}

/// Creates a group, and returns its id.
pub async fn create(context: &Context<'_>, sent: &Object) -> Result<String> {
    let name = values::member(sent, "displayName").and_then(Value::as_str).unwrap_or_default();
    new_name(name, "displayName")?;
    let key = DocumentKey::new(context.call.realm, Kind::Group, &user_id(name));
    if !is_group(&key.id) || context.directory.views.group(&key.realm, &key.id).is_some() {
        return Err(name_taken());
    }
    store(context, &key, Some(groups::new_body(name)), replacing(sent)?).await?;
    Ok(id_of(Kind::Group, &key.id))
}

fn key_of(context: &Context<'_>, id: &str) -> Result<DocumentKey> {
    Some(context.directory.key_of(Kind::Group, id)?).filter(|key| is_group(&key.id)).ok_or_else(Error::not_found)
}

/// Handles a PUT, and returns the id.
pub async fn replace(context: &Context<'_>, id: &str, sent: &Object) -> Result<String> {
    store(context, &key_of(context, id)?, None, replacing(sent)?).await.map(|()| id.to_owned())
}

/// Handles a PATCH, and returns the id.
pub async fn modify(context: &Context<'_>, id: &str, sent: &Object) -> Result<String> {
    store(context, &key_of(context, id)?, None, patch::parse(&GROUP, sent)?).await.map(|()| id.to_owned())
}

pub async fn delete(context: &Context<'_>, id: &str) -> Result<()> {
    let key = key_of(context, id)?;
    let group = context.directory.views.group(&key.realm, &key.id).ok_or_else(Error::not_found)?;
    context.check_privileges(!group.privileges.is_empty())?;
    context.check_version(group.revision)?;
    Ok(Groups.delete(&context.call, &key.id, &context.when).await.map(drop)?)
}
