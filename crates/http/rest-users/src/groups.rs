//! `/json/{realm}/groups`.
//!
//! | behaviour                                                   | code                 |
//! |-------------------------------------------------------------|----------------------|
//! | read: `members`, and `privileges` with all 22 names         | `content::shown`     |
//! | query: raw `uniqueMember`, no `members`, no `privileges`    | `listing`            |
//! | create, update: members are replaced, privileges are merged | `content::Changes`   |
//! | up to version 3.0: `uniquemember`, LDAP names               | `content`            |
//! | `allauthenticatedusers`                                     | `Groups::everybody`  |
//! | the part that an API file declares                          | `as_file`            |
//! | the sources of memberships, in an export                    | `as_export`          |
//! | membership                                                  | `membership`         |
//! | nobody grants privileges that they do not have              | `beyond`             |
//!
//! [`quorate_app::state::groups`] describes a group's document and its effect.

mod as_export;
mod as_file;
mod content;
mod import;
mod large;
mod listing;
mod membership;
pub(crate) mod roster;

use crate::users::{check_deleted, not_found, of_its_version, success};
use content::{Changes, Stored, normal_name, refused};
pub use large::{is_large, large_groups, turn_to_read, turn_to_write};
pub(crate) use membership::{GroupChange, join, leaving};
use quorate_app::{
    app::{WriteError, put},
    state::{
        consensus::Unavailable,
        groups::{
            self, EVERYBODY, GroupSummary, PRIVILEGES, declared, documents,
            naming::{self, NewGroup},
            nesting::{self, NestingError},
            sources::MemberSources,
        },
        principal::{NewName, id_in_universal_id, name_of, original_name, referenced, user_id},
        privileges::{Endpoint, Privilege, Privileges, Right},
        sources::Source,
        views::offload_administrative,
    },
};
use quorate_base::boxed;
use quorate_crest::{
    Action, Call, Create, Error, Item, Listing, Match, Object, Patch, Query, Resource, Returned, Shape, Version,
    action, reused_names,
    turns::{Place, Turn},
    unchanged,
};
use quorate_raft::{DocumentKey, FormatLevel, Kind, LogPosition, Precondition, RealmPath, Rejection, Write};
use quorate_rest::dependents::Dependents;
use roster::Roster;
use serde_json::json;
use std::sync::Arc;

/// AM's message for a name that another group has.
const TAKEN: &str = "Resource already exists";

/// The resource `groups`.
pub struct Groups;

fn key(realm: &RealmPath, id: &str) -> DocumentKey {
    DocumentKey::new(realm, Kind::Group, id)
}

/// Returns the key of the group that a path addresses: by its present name, or by the form `NAME~~NUMBER`.
pub fn addressed(call: &Call<'_>, text: &str) -> Option<DocumentKey> {
    let views = call.app.views();
    let is_pinned = original_name(text) != text;
    let named = views.group_with_name(call.realm, text).map(|id| key(call.realm, &id));

    named.or_else(|| is_pinned.then(|| referenced(views, call.realm, Kind::Group, text)))
}

/// Reads the group that a path addresses, in order to change it.
async fn find(call: &Call<'_>, name: &str) -> Option<Stored> {
    load_to_write(call, addressed(call, name)?).await
}

async fn load_to_write(call: &Call<'_>, key: DocumentKey) -> Option<Stored> {
    let turn = turn_to_write(call.app.views(), &key).await;
    load(call, key, &turn).await
}

/// Formats a group that was just written or deleted.
async fn shown_after_write(call: &Call<'_>, stored: &Stored) -> Item {
    let is_small = stored.roster.document_count() <= large::SMALL_DOCUMENTS;
    let turn = if is_small { Turn::for_small() } else { Place::of_writer(call.realm).turn().await };

    shown(call, stored, turn).await
}

/// Formats a group in the form that the request asks for.
async fn shown(call: &Call<'_>, stored: &Stored, turn: Turn) -> Item {
    let sources = as_export::sources(call, stored).await;

    let mut item = as_file::shown(call, stored, turn).await;
    item.content.extend(sources);
    item
}

async fn load(call: &Call<'_>, key: DocumentKey, _: &Turn) -> Option<Stored> {
    let rows = call.app.views().stored_rows(call.realm, Kind::Group);
    let name = name_of(call.app.views(), &key);
    let users =
        (as_file::is_requested(call) || as_export::is_requested(call)).then(|| call.app.views().stored.current());

    offload_administrative(move || {
        let entry = documents(&rows, &key.id).next()?.entry;
        let body = groups::body(&entry.document);
        let privileges = GroupSummary::of(&key.id, &entry.document).privileges;

        let mut roster = Roster::of(&rows, &key.id);
        if let Some(users) = users {
            roster = roster.changing(|user, sources| Some(declared::attributed(&users, &key, &body, user, sources)));
        }
        Some(Stored { revision: entry.document.revision, privileges, roster, key, name, body })
    })
    .await
}

/// Returns the id that an administrator's request asks for. Its validation fails if the group gets another one.
fn requested_id(call: &Call<'_>, content: &Object) -> Option<String> {
    call.administrator().ok()?;
    id_in_universal_id(content.get("universalid")?.get(0)?.as_str()?)
}

/// Chooses the identity of a new group; `None` if the name is taken.
async fn new_group(call: &Call<'_>, name: NewName<'_>, id: Option<String>) -> Option<NewGroup> {
    let views = call.app.views().clone();
    let realm = call.realm.clone();
    let name = name.as_str().to_owned();

    offload_administrative(move || {
        let name = NewName::parse(&name).ok()?;
        match id {
            Some(id) => NewGroup::plan_as(&views, &realm, name, &id).ok(),
            None => NewGroup::plan(&views, &realm, name).ok(),
        }
    })
    .await
}

/// Returns what is recorded as the source of the members that an administrator adds.
fn by_administrator(call: &Call<'_>) -> MemberSources {
    MemberSources::recorded(call.app.views(), &Source::Administrator)
}

/// Parses the content of a request on another thread, because it may name a hundred thousand users.
async fn changes(call: &Call<'_>, content: &Object, stored: &Stored) -> Result<Changes, Error> {
    let views = call.app.views().clone();
    let mut content = content.clone();
    let stored = as_file::part(call, stored);
    let is_file = as_file::is_requested(call) || reused_names::is_of_file(call);

    let lists = as_export::Lists::take(call, &mut content)?;

    let (mut reused, changes) = offload_administrative(move || {
        let reused = if is_file { as_file::unpin(&views, &mut content, &stored) } else { Vec::new() };
        let mut changes = Changes::of(&views, &content, &stored);

        if let (Ok(changes), Some(lists)) = (&mut changes, lists) {
            changes.exported = Some(lists.applied_to(&views, &stored, changes));
        }
        (reused, changes)
    })
    .await;

    if let Ok(Changes { exported: Some(exported), .. }) = &changes {
        reused.retain(|name| exported.has(&name.holder));
    }

    reused_names::check(call, reused)?;
    changes
}

/// Returns the first of these users that does not exist.
async fn unknown_user(call: &Call<'_>, ids: &[Arc<str>]) -> Option<Arc<str>> {
    let (users, ids) = (call.app.views().stored_rows(call.realm, Kind::User), ids.to_vec());
    offload_administrative(move || ids.into_iter().find(|id| users.get(id).is_none())).await
}

/// Checks the subgroups in the `next` body of a group. Returns the write that must accompany it.
///
/// # Errors
/// 400 for an unknown subgroup, a cycle or too deep a nesting; 503 during an upgrade.
pub async fn check_nesting(
    call: &Call<'_>,
    key: &DocumentKey,
    former: &Object,
    next: &Object,
) -> Result<Option<Write>, Error> {
    let (key, former, next) = (key.clone(), groups::subgroups(former), groups::subgroups(next));
    if former == next {
        return Ok(None);
    }
    if call.app.format_level() < FormatLevel::L5 {
        return Err(Unavailable::FormatLevel.into());
    }
    let documents = call.app.views().stored.current();
    let checked = offload_administrative(move || nesting::check(&documents, &key, &former, &next)).await;

    let name = |id: &str| Arc::<str>::from(normal_name(call.app.views(), call.realm, id));
    let with_name = |error: NestingError| match error {
        NestingError::Unknown(id) => NestingError::Unknown(name(&id)),
        NestingError::Cycle(id) => NestingError::Cycle(name(&id)),
        other => other,
    };
    checked.map_err(|error| Error::bad_request(with_name(error).to_string()))
}

/// Stores the changes of a group, with further `conditions` for the first log entry. The inner error is a rejected write.
///
/// If the changes need several log entries, those who leave go first, so that nobody ever has a privilege that is neither
/// the old nor the new one. Members that stay keep their sources.
async fn store(
    call: &Call<'_>,
    stored: Stored,
    when: Precondition,
    mut changes: Changes,
    conditions: &[Write],
) -> Result<Result<Stored, WriteError>, Error> {
    as_file::check_level(call)?;
    let is_file = as_file::is_requested(call);

    let Stored { key, name, roster, body: former, .. } = stored;
    let privileges = changes.privileges;
    let mut body = former.clone();
    let exported = changes.exported.take();
    let mut members = changes.apply(&mut body, by_administrator(call));
    if let Some(exported) = &exported {
        members = exported.members.keys().cloned().collect();
        exported.write_to(&mut body);
    }
    if is_file {
        declared::keep_foreign_subgroups(&former, &mut body);
    }
    if is_file && when == Precondition::Absent {
        body.insert(declared::CREATED_BY_FILE.into(), true.into());
    }
    let guard = check_nesting(call, &key, &former, &body).await?;

    let kept = roster.changing(|user, sources| {
        let is_listed = members.binary_search(user).is_ok();
        if is_file { declared::after(sources, is_listed) } else { is_listed.then_some(sources) }
    });
    let staying = kept.members();
    let joining: Vec<Arc<str>> = members.into_iter().filter(|user| staying.binary_search(user).is_err()).collect();
    if is_file || exported.is_some() {
        content::check_count(staying.len() + joining.len())?;
    }
    // The log checks this, too, but perhaps only after some entries.
    if let Some(unknown) = unknown_user(call, &joining).await {
        return Ok(Err(WriteError::Rejected(Rejection::Dangling(DocumentKey::new(call.realm, Kind::User, &unknown)))));
    }

    let mut next = kept.adding(&key, &joining, by_administrator(call), roster::capacity(call.app));
    if let Some(exported) = &exported {
        next = next.changing(|user, _| exported.members.get(user).copied());
    }
    let mut change = roster.change(&next, &key, when, &body);
    if !change.is_atomic() && kept.count() < roster.count() {
        let revision = match roster.change(&kept, &key, when, &former).store(call).await {
            Ok(revision) => revision,
            Err(error) => return Ok(Err(error)),
        };
        change = kept.change(&next, &key, Precondition::Revision(revision), &body);
    }

    change.guards = conditions.iter().cloned().chain(guard).collect();
    Ok(change.store(call).await.map(|revision| Stored { key, name, revision, privileges, roster: next, body }))
}

/// Whether a write was rejected for one of these conditions.
fn has_failed(conditions: &[Write], error: &WriteError) -> bool {
    match error {
        WriteError::Rejected(Rejection::Stale { key, .. } | Rejection::Exists(key) | Rejection::Missing(key)) => {
            conditions.iter().any(|condition| condition.key == *key)
        }
        _ => false,
    }
}

/// Deletes a group, and returns it as it was.
async fn remove(call: &Call<'_>, key: &DocumentKey, when: &Match) -> Result<Stored, Error> {
    let mut retries = call.app.retries(&(call.realm, Kind::Group));
    loop {
        retries.next().await?;
        let stored = load_to_write(call, key.clone()).await.filter(|_| *key.id != *EVERYBODY).ok_or_else(not_found)?;
        beyond(call, stored.privileges)?;

        let when = unchanged(when, &stored.name, stored.revision)?;
        match stored.roster.delete(call, key, when, &stored.body).await {
            Ok(()) => return Ok(stored),
            Err(WriteError::Rejected(Rejection::Stale { .. })) => {}
            Err(error) => return Err(error.into()),
        }
    }
}

/// Deletes the group with this identity, whatever its name.
///
/// # Errors
/// 404 if it does not exist, 403 if the caller lacks its privileges, 412 for another revision than `when`.
#[boxed(?Send)]
pub async fn delete(call: &Call<'_>, key: &DocumentKey, when: &Match) -> Result<(), Error> {
    remove(call, key, when).await.map(drop)
}

/// Fails with 403 if the caller does not have all of `privileges` in the realm. This applies to granting and to
/// removing them.
fn beyond(call: &Call<'_>, privileges: Privileges) -> Result<(), Error> {
    let own = call.signed_in()?.privileges_in(call.realm);
    let has_extension = Privilege::ALL.into_iter().any(|it| it.is_extension() && privileges.has(it));
    if has_extension && call.app.format_level() < FormatLevel::L5 {
        return Err(Unavailable::FormatLevel.into());
    }
    match privileges.implied().without(own).is_empty() {
        true => Ok(()),
        false => Err(Error::new(403, "User does not have enough privileges.")),
    }
}

impl Groups {
    /// Returns the group of all authenticated users. It can be read and written without being created.
    fn everybody(&self, call: &Call<'_>) -> Item {
        let (privileges, revision) = match call.app.views().group(call.realm, EVERYBODY) {
            Some(stored) => (stored.privileges, stored.revision),
            None => (Privileges::NONE, LogPosition(0)),
        };
        let content = json!({PRIVILEGES: content::privileges(privileges)});
        Item::new(EVERYBODY, Some(revision), content.as_object().cloned().unwrap_or_default())
    }

    async fn give_everybody(&self, call: &Call<'_>, content: &Object, when: &Match) -> Result<Item, Error> {
        let known = |name: &String| ["_id", "_rev", PRIVILEGES].contains(&name.as_str());
        if !content.keys().all(known) {
            return Err(Error::invalid_attribute([PRIVILEGES]));
        }
        let stored = find(call, EVERYBODY).await;
        let former = stored.as_ref().map_or(Privileges::NONE, |stored| stored.privileges);
        let given =
            content.get(PRIVILEGES).map(|given| content::assigned(given, former)).transpose()?.unwrap_or(former);
        beyond(call, former.without(given).and(given.without(former)))?;
        let when = match &stored {
            Some(stored) => unchanged(when, EVERYBODY, stored.revision)?,
            None if when.fits(LogPosition(0)) => Precondition::Absent,
            None => return Err(Error::stale(EVERYBODY)),
        };
        let body = json!({"username": EVERYBODY, PRIVILEGES: content::names(given)});
        let result = call.write(put(key(call.realm, EVERYBODY), when, &body, Vec::new(), false)).await;
        let revision = result.map_err(|error| match error {
            WriteError::Rejected(Rejection::Exists(_)) => Error::stale(EVERYBODY), // another write came first
            other => other.into(),
        })?;
        let content = json!({PRIVILEGES: content::privileges(given)});
        Ok(Item::new(EVERYBODY, Some(revision), content.as_object().cloned().unwrap_or_default()))
    }
}

impl Resource for Groups {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Platform
    }

    fn versions(&self) -> &[Version] {
        &[Version(1, 2), Version(2, 1), Version(3, 0), Version(4, 1)]
    }

    fn actions(&self) -> &'static [Action] {
        const {
            &[
                action::SCHEMA,
                action::TEMPLATE,
                Action::new("import", Right::Modify, "Creates or updates a batch of groups from another system"),
                Action::new("listImported", Right::Read, "The groups that imports have created"),
                Action::new("reviewImported", Right::Modify, "Lists, converts or ends the memberships from imports"),
                Action::new("withdrawImported", Right::Modify, "Withdraws what an import has given to groups"),
            ]
        }
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        let taken = || create.taken(call, TAKEN);
        if create.id.is_some_and(|name| naming::is_taken(call.app.views(), call.realm, name)) {
            return Err(taken());
        }
        let given = create.content.get("username").and_then(crate::users::profile::text);
        let name = create.id.or(given).filter(|name| !name.is_empty());
        let name = name.ok_or_else(|| Error::bad_request("Identity name not provided"))?;
        if given.is_some_and(|given| user_id(given) != user_id(name)) {
            return Err(Error::bad_request("id in path does not match id in request body"));
        }
        let name = quorate_rest::identity::new_name(name, "username")?;
        let (content, omissions) = as_file::without_deleted(call, create.content).await;

        let mut retries = call.app.retries(&(call.realm, Kind::Group));
        loop {
            retries.next().await?;
            let id = requested_id(call, create.content);
            let NewGroup { key, body, conditions } = new_group(call, name, id).await.ok_or_else(taken)?;
            let blank = Stored {
                key,
                name: name.as_str().to_owned(),
                revision: LogPosition(0),
                privileges: Privileges::NONE,
                roster: Roster::default(),
                body,
            };

            let changes = changes(call, &content, &blank).await?;
            beyond(call, changes.privileges)?;
            match store(call, blank, Precondition::Absent, changes, &conditions).await? {
                Ok(stored) => return Ok(omissions.listed_in(shown_after_write(call, &stored).await)),
                Err(error) if has_failed(&conditions, &error) => {}
                Err(error) => return Err(refused(error).unwrap_or_else(|error| create.refused(call, error, TAKEN))),
            }
        }
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        if user_id(id) == EVERYBODY {
            return Ok(self.everybody(call));
        }
        check_deleted(call, Kind::Group, id)?;
        let key = addressed(call, id).ok_or_else(not_found)?;

        let turn = turn_to_read(call.app.views(), &key).await?;
        let stored = load(call, key, &turn).await.ok_or_else(not_found)?;
        Ok(shown(call, &stored, turn).await)
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        if user_id(id) == EVERYBODY {
            return self.give_everybody(call, content, when).await;
        }
        let absent = || Error::new(404, format!("Could not find the resource [ {id} ] to update"));
        let key = addressed(call, id).ok_or_else(absent)?;

        let turn = turn_to_write(call.app.views(), &key).await;
        let stored = load(call, key, &turn).await.ok_or_else(absent)?;
        let when = unchanged(when, id, stored.revision)?;
        if content.is_empty() {
            return Err(Error::bad_request("Illegal arguments: One or more required arguments is null or empty"));
        }
        let (content, omissions) = as_file::without_deleted(call, content).await;
        let changes = changes(call, &content, &stored).await?;
        drop(turn);

        if changes.username.as_deref().is_some_and(|name| user_id(name) != user_id(id)) {
            return Err(Error::bad_request("id in path does not match id in request body"));
        }
        // The caller must have the group's old and new privileges.
        beyond(call, stored.privileges.and(changes.privileges))?;
        let written = store(call, stored, when, changes, &[]).await?;
        let stored = written.map_err(|error| refused(error).unwrap_or_else(Error::from))?;
        Ok(omissions.listed_in(shown_after_write(call, &stored).await))
    }

    /// Groups can only be replaced as a whole.
    async fn patch(&self, call: &Call<'_>, _: &str, _: &Patch, _: &Match) -> Result<Item, Error> {
        Err(if call.version < Version(3, 0) {
            Error::unsupported()
        } else {
            Error::bad_request("Cannot patch object type group")
        })
    }

    async fn delete(&self, call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
        let key = addressed(call, id).ok_or_else(not_found)?;
        let views = call.app.views().clone();
        let deleted = key.clone();
        let dependents = offload_administrative(move || Dependents::of_deletion(&views, &deleted)).await;

        let stored = remove(call, &key, when).await?;
        dependents.warn(call);

        let item = shown_after_write(call, &stored).await;
        Ok(if call.version < Version(4, 0) { success(item) } else { item })
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        of_its_version(query, call.version)?;
        let listing = listing::search(call, query).await?;
        Ok(Listing { names_only: call.version < Version(3, 0), ..listing })
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, body: &Object) -> Result<Returned, Error> {
        let newest = call.version >= Version(4, 0);
        match (id, name) {
            (None, "import") => Ok(Box::pin(import::run(call, body)).await?.into()),
            (None, "listImported") => Ok(import::withdrawal::list(call, body).await?.into()),
            (None, "reviewImported") => Ok(Box::pin(import::review::run(call, body)).await?.into()),
            (None, "withdrawImported") => Ok(Box::pin(import::withdrawal::withdraw(call, body)).await?.into()),
            (None, "template") if newest => Ok(json!({"username": ""}).into()),
            (None, "schema") if newest => Ok(content::schema().into()),
            (Some(_), _) => Err(Error::new(501, format!("{name} not supported for resource instances"))),
            (None, _) => Err(Error::unsupported()),
        }
    }
}
