//! `{realm}/realm-config/applied`: the last `quorate apply`, and who has changed what since ([`quorate_app::state::applied`]).
//! AM has no such API. Callers who do not administer the realm read and write only the entries of objects that they manage.

use crate::ownership::{Manager, Ownable};
use quorate_app::state::{
    applied::{
        self, MAX_OBJECTS,
        record::{self, NewApply, SourcesByObject},
    },
    owners::Memberships,
    principal::name_of_user,
    privileges::{Endpoint, Right},
    records::changes::{EditedDocument, LastApply, ObjectIds, RemovedEntry, Sources},
};
use quorate_crest::{Call, Description, Error, Item, Match, Object, Operation, Resource, Shape, Verb};
use quorate_raft::{Kind, Write, documents::Change};
use serde::Deserialize;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet, HashSet};

/// The kind under which clients are recorded.
pub(crate) const CLIENTS: &str = "application/OAuth2Client";

/// Size to which a log entry is filled, in bytes.
const ENTRY_BYTES: usize = 64 << 10;

/// Content of an update.
#[derive(Deserialize)]
struct Update {
    objects: ObjectIds,
    /// Absent in requests of earlier releases, which leave the sources as they are.
    sources: Option<BTreeMap<String, ObjectIds>>,
    /// Documents whose edits are deleted; all if absent.
    forget: Option<HashSet<String>>,
    /// The fields of those documents that still count as edited.
    #[serde(default)]
    unreconciled: BTreeMap<String, BTreeSet<String>>,
}

/// Maximum length of the name of an owner's source, in bytes. An administrator's can be as long as any path.
const MAX_SOURCE_BYTES: usize = 1024;

/// Maximum size of the names of the sources of one object, and of all objects of an owner, in bytes.
const MAX_OBJECT_BYTES: usize = 16 << 10;
const MAX_OWNER_BYTES: usize = 256 << 10;

/// Returns what can have owners, by its kind in files or of documents.
fn ownable(kind: &str) -> Option<Ownable> {
    match kind {
        "apis" | "Api" => Some(Ownable::Api),
        CLIENTS | "OAuth2Client" => Some(Ownable::Client),
        _ => None,
    }
}

/// Whether a platform client has the entry of this object, which can have no owners. Its kind is as in [`ownable`].
fn is_of_platform(call: &Call<'_>, kind: &str, id: &str) -> bool {
    match kind {
        "teams" | "Team" | "workloadIssuers" | "WorkloadIssuer" => true,
        "userGroup" | "Group" => call.app.views().group(call.realm, id).is_none_or(|group| group.privileges.is_empty()),
        _ => false,
    }
}

/// The objects of one kind that a caller manages, and the deleted ones that it could create.
struct Managed<'c> {
    manager: Manager<'c>,
    /// `None` if a privilege covers all objects.
    memberships: Option<Memberships>,
    /// Ids of the objects that it owns without having their prefix.
    handed_over: Vec<String>,
}

impl<'c> Managed<'c> {
    fn of(call: &'c Call<'c>, kind: Ownable, right: Right) -> Self {
        let manager = Manager::of(call, kind, right);
        let memberships = Manager::of(call, kind, right).into_limit();
        let mut managed = Self { manager, memberships, handed_over: Vec::new() };

        let rows = call.app.rows(call.realm, if kind == Ownable::Api { Kind::Api } else { Kind::OAuth2Client });
        let handed_over = rows.iter().filter(|row| !managed.has_prefix(&row.id) && managed.manager.manages(&row.entry));
        managed.handed_over = handed_over.map(|row| row.id.to_string()).collect();
        managed
    }

    fn has_prefix(&self, id: &str) -> bool {
        self.memberships.as_ref().is_none_or(|own| own.teams.iter().any(|team| team.has_name(id)))
    }

    fn has(&self, id: &str) -> bool {
        // The name rules out the objects of other teams without a lookup.
        let is_candidate = self.manager.is_platform()
            || self.has_prefix(id)
            || self.handed_over.iter().any(|own| own.eq_ignore_ascii_case(id));

        is_candidate && self.manager.manages_or_may_create(id)
    }
}

/// The objects whose entries a caller may use.
struct Share<'c> {
    call: &'c Call<'c>,
    /// Its APIs and clients; `None` if it may use the entries of all objects.
    managed: Option<[Managed<'c>; 2]>,
    is_platform: bool,
}

impl<'c> Share<'c> {
    fn of(call: &'c Call<'c>, right: Right) -> Self {
        let managed = || [Ownable::Api, Ownable::Client].map(|kind| Managed::of(call, kind, right));
        let managed = (!call.may(Endpoint::Configuration, right)).then(managed);

        Self { call, managed, is_platform: call.may(Endpoint::Platform, right) }
    }

    fn has(&self, kind: &str, id: &str) -> bool {
        let Some([apis, clients]) = &self.managed else { return true };

        match ownable(kind) {
            Some(Ownable::Api) => apis.has(id),
            Some(Ownable::Client) => clients.has(id),
            None => self.is_platform && is_of_platform(self.call, kind, id),
        }
    }

    fn item(&self, call: &Call<'_>) -> Result<Item, Error> {
        let views = call.app.views();
        let last = record::last(views, call.realm, |kind, id| self.has(kind, id))?;
        let edited = applied::edited(views, call.realm, |kind, id| self.has(kind, id))?;
        let (earlier, mut edited): (Vec<EditedDocument>, Vec<EditedDocument>) =
            edited.into_iter().map(|(_, edits)| edits).partition(|it| it.edits.is_empty());

        // Files have the present names of users.
        for entry in edited.iter_mut().flat_map(|it| &mut it.edits).flat_map(|it| it.removed.iter_mut().flatten()) {
            if let RemovedEntry::Member(user) = entry {
                *user = name_of_user(views, call.realm, user);
            }
        }

        let mut content = vec![("last".to_owned(), json!(last)), ("edited".to_owned(), json!(edited))];
        if !earlier.is_empty() {
            content.push(("editedEarlier".to_owned(), json!(earlier)));
        }
        Ok(Item::new("applied", None, Object::from_iter(content)))
    }
}

fn bytes_of(sources: &Sources) -> usize {
    sources.iter().flatten().map(String::len).sum()
}

/// Checks what an apply adds. No limit counts the entries of other owners, and none rejects an apply that adds nothing.
fn check_limits(apply: &NewApply, is_platform: bool) -> Result<(), Error> {
    let mut added = SourcesByObject::new();
    for (object, sources) in &apply.after {
        if apply.before.get(object).is_none_or(|former| !sources.is_subset(former)) {
            added.insert(object.clone(), sources.clone());
        }
    }

    let of_whole_realm = apply.after.values().filter(|sources| sources.contains(&None)).count();
    if added.len().max(of_whole_realm) > MAX_OBJECTS {
        return Err(Error::bad_request(format!("Files describe at most {MAX_OBJECTS} objects of a realm")));
    }
    if apply.is_complete || added.is_empty() {
        return Ok(());
    }

    for sources in added.values() {
        Error::at_most("the list of an object's sources", bytes_of(sources), MAX_OBJECT_BYTES, "bytes")?;
    }

    // A platform client has several objects for each team.
    let shares = if is_platform { 10 } else { 1 };
    Error::at_most(
        "the record of an owner",
        apply.after.values().map(Sources::len).sum(),
        shares * MAX_OBJECTS / 10,
        "objects",
    )?;
    Error::at_most(
        "the record of an owner",
        apply.after.values().map(bytes_of).sum(),
        shares * MAX_OWNER_BYTES,
        "bytes",
    )
}

/// Makes writes in their order, in small log entries. The commit of a trial makes them at once.
async fn write_in_steps(call: &Call<'_>, writes: Vec<Write>) -> Result<(), Error> {
    let mut step = Vec::new();
    let mut bytes = 0;

    for write in writes {
        if bytes >= ENTRY_BYTES {
            call.write_all(std::mem::take(&mut step)).await?;
            bytes = 0;
        }

        bytes += size_of::<Write>() + write.key.id.len();
        if let Change::Put { body, .. } = &write.change {
            bytes += body.len();
        }
        step.push(write);
    }

    call.write_all(step).await?;
    Ok(())
}

/// Last apply of a realm.
pub struct Applied;

impl Resource for Applied {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn put_creates(&self) -> bool {
        false
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, verb: &Verb) -> Result<(), Error> {
        let as_manager = |kind| Manager::permit(call, kind, None, verb);
        call.permits(Endpoint::Configuration, verb)
            .or_else(|_| as_manager(Ownable::Api))
            .or_else(|_| as_manager(Ownable::Client))
    }

    fn describe(&self) -> Description {
        let text = "`last` apply and the documents `edited` since; an update with `objects` records a new apply";
        Description::of(Shape::Singleton).titled("Last apply", text).can([Operation::Read, Operation::Update])
    }

    async fn read(&self, call: &Call<'_>, _: &str) -> Result<Item, Error> {
        Share::of(call, Right::Read).item(call)
    }

    async fn update(&self, call: &Call<'_>, _: &str, content: &Object, _: &Match) -> Result<Item, Error> {
        let Update { objects, sources, forget, mut unreconciled } = Update::deserialize(json!(content))
            .map_err(|_| Error::bad_request("Send objects: lists of ids by kind"))?;
        let views = call.app.views();
        let by = call.signed_in()?.session.data.universal_id.to_string();
        let share = Share::of(call, Right::Modify);
        let is_complete = share.managed.is_none();

        let longest = sources.iter().flat_map(BTreeMap::keys).map(String::len).max().unwrap_or_default();
        Error::at_most(
            "a source",
            longest,
            if is_complete { 4 * MAX_SOURCE_BYTES } else { MAX_SOURCE_BYTES },
            "bytes",
        )?;

        let before = record::sources(views, call.realm, |kind, id| share.has(kind, id))?;
        let sources = sources.unwrap_or_else(|| LastApply::new(0, String::new(), &before).sources);
        let sent = LastApply { objects, sources, ..LastApply::default() };
        let exists =
            |kind: &str, id: &str| ownable(kind).is_none_or(|it| views.entry(&it.key(call.realm, id)).is_some());
        let after = sent.by_object(|kind, id| is_complete || (share.has(kind, id) && exists(kind, id)));

        let apply = NewApply { by, before, after, is_complete };
        check_limits(&apply, share.is_platform)?;

        let mut writes = apply.writes(views, call.realm)?;
        for (key, edits) in applied::edited(views, call.realm, |kind, id| share.has(kind, id))? {
            if forget.as_ref().is_none_or(|names| names.contains(&edits.document)) {
                let fields = unreconciled.remove(&edits.document).unwrap_or_default();
                writes.push(applied::cleared(views, &key, fields));
            }
        }
        write_in_steps(call, writes).await?;

        share.item(call)
    }
}
