//! Finds the user or group that a file declares, although its name may have changed since (ADR 67).
//!
//! `Identities::find` has the cases. An import never renames, and fails where a file can mean two identities.

use crate::{
    admin::{Session, Unreachable},
    transfer::{Item, Realm},
};
use quorate_app::state::{
    groups::{
        MEMBERS, SUBGROUPS,
        exported::{MEMBER_SOURCES, SUBGROUP_SOURCES},
    },
    principal::{self, CHECK_DELETED, id_in_universal_id, original_name, pinned, user_id, without_series},
    records::changes::{LastApply, ObjectIds},
};
use quorate_crest::{Object, reused_names::Holder};
use quorate_raft::{DocumentKey, RealmPath};
use serde_json::{Value, json};
use std::collections::{HashMap, HashSet};

/// Member of a user or group with its universal id.
pub const UNIVERSAL_ID: &str = "universalid";

const USER: &str = "user";
const GROUP: &str = "userGroup";

/// Whether an object is a user or a group.
pub fn is_principal(item: &Item) -> bool {
    matches!(item.kind.member, USER | GROUP)
}

/// Returns the id in the body of a user or group.
pub fn id_in(body: &Object) -> Option<String> {
    id_in_universal_id(body.get(UNIVERSAL_ID)?.get(0)?.as_str()?)
}

/// Returns the `universalid` with which an exported user or group is created.
pub fn chosen_universal_id(item: &Item) -> Option<Value> {
    let id = item.identity.as_deref().filter(|_| is_principal(item))?;
    let kind = if item.kind.member == USER { quorate_raft::Kind::User } else { quorate_raft::Kind::Group };
    let realm = RealmPath::from(item.realm.as_str());

    Some(json!([principal::universal_id(&realm, &DocumentKey::new(&realm, kind, id))]))
}

/// Whether an exported user or group has an id that is not its name.
pub fn has_other_id(item: &Item) -> bool {
    item.identity.as_deref().is_some_and(|id| id != user_id(&item.id))
}

/// A user or group on the server.
#[derive(Clone)]
pub struct Found {
    /// Its id.
    pub id: String,
    /// Its present name.
    pub name: String,
    /// The text by which a path addresses it.
    pub address: String,
}

/// Reads the user or group at `address`, in the collection of `item`.
///
/// # Errors
/// If the server does not respond.
pub fn at(session: &mut Session, item: &Item, address: &str) -> Result<Option<Found>, Unreachable> {
    let addressed = Item::new(item.kind, item.realm.clone(), None, address.to_owned(), Object::new());
    let reply = session.send("GET", &addressed.path(), item.kind.version, None)?;
    let Some(body) = reply.json.as_object().filter(|_| reply.is_ok()) else { return Ok(None) };

    Ok(Some(Found {
        id: id_in(body).unwrap_or_else(|| user_id(address)),
        name: body.get("username").and_then(Value::as_str).unwrap_or(address).to_owned(),
        address: address.to_owned(),
    }))
}

/// Reads the user or group with this id, in the collection of `item`.
///
/// # Errors
/// If the server does not respond.
pub fn with_id(session: &mut Session, item: &Item, id: &str) -> Result<Option<Found>, Unreachable> {
    for address in [id.to_owned(), pinned(id)] {
        if let Some(found) = at(session, item, &address)?.filter(|found| found.id == id) {
            return Ok(Some(found));
        }
    }
    Ok(None)
}

/// Whether the user or group with this id was deleted, in the collection of `item`.
fn is_deleted(session: &mut Session, item: &Item, id: &str) -> Result<bool, Unreachable> {
    let addressed = Item::new(item.kind, item.realm.clone(), None, id.to_owned(), Object::new());
    let path = format!("{}?{CHECK_DELETED}=true", addressed.path());

    Ok(session.send("GET", &path, item.kind.version, None)?.status == 410)
}

/// Whether another user or group was created under the name by which a file addresses `holder`.
fn is_successor(session: &mut Session, item: &Item, holder: &Found) -> Result<bool, Unreachable> {
    let name = user_id(&item.id);

    // After a restore, an id in the file may be that of a holder whom the server does not know.
    let is_first = holder.id == name || (item.identity.is_none() && without_series(&holder.id) == name);
    if is_first || original_name(&name) != name {
        return Ok(false);
    }

    // The rename of a group uses up an id of its new name, which then looks deleted.
    Ok(original_name(&holder.id) == name
        || with_id(session, item, &name)?.is_some()
        || (item.kind.member == USER && is_deleted(session, item, &name)?))
}

fn reused_name(holder: &Found) -> String {
    let id = pinned(&holder.id);
    format!("another one has had this name: remove it from the files, or name it {id} if you mean the present one")
}

/// End of a [link](Identities::link). No identity has the number 0, so `--prune` finds nothing under a link.
const LINK_END: &str = "~~0";

/// Returns the beginning of the [link](Identities::link) for an object whose file has this id.
fn link_start(item: &Item, id: &str) -> String {
    format!("{},{id},", user_id(&item.id))
}

/// What the `universalid` in a file names on the server.
enum FileId {
    /// The file has none.
    Missing,
    /// An id that the realm has never had.
    Unknown,
    /// An identity that has the file's name, or was created under it.
    Own(Found),
    /// An identity that is not known to have had another name than its original one, which is not the file's. The file is
    /// a copy of that one's.
    Copied,
    /// A renamed identity that is not known to have had the file's name.
    Renamed(Found),
    /// A deleted identity.
    Deleted,
    /// A deleted identity that is not known to have had the file's name.
    DeletedOther,
}

impl FileId {
    fn of(session: &mut Session, item: &Item) -> Result<Self, Unreachable> {
        let Some(id) = &item.identity else { return Ok(Self::Missing) };
        let in_file = user_id(&item.id);
        let original = original_name(id);

        let Some(found) = with_id(session, item, id)? else {
            let has_had_name = in_file == original || item.is_renamed;

            return Ok(match (is_deleted(session, item, id)?, has_had_name) {
                (true, true) => Self::Deleted,
                (true, false) => Self::DeletedOther,
                (false, true) => Self::Unknown,
                (false, false) => Self::Copied,
            });
        };
        let present = user_id(&found.name);

        Ok(if in_file == present || in_file == original {
            Self::Own(found)
        } else if present == original {
            Self::Copied
        } else {
            Self::Renamed(found)
        })
    }
}

/// What an object in a file means.
enum Meant {
    Existing(Found),
    /// A later holder of the name. The file may have been written for an earlier one, so it must change nothing.
    Successor(Found),
    /// A new identity, which gets the file's id if it can.
    New,
    /// A new identity with an id of its own.
    NewCopy,
    /// One of two identities. The text says which, and what to do.
    Ambiguous(String),
}

/// Realm, kind, and a normalized name or id.
type Key = (Realm, &'static str, String);

fn key(realm: &str, member: &'static str, text: &str) -> Key {
    (realm.to_owned(), member, user_id(text))
}

/// A choice among the users and groups of the files.
#[derive(Clone, Copy, Default)]
enum StayDeleted {
    /// Those of an export. A file that somebody has written states which users must exist.
    #[default]
    Exported,
    /// Those, and all other users.
    All,
    None,
}

/// The identities that the objects of the files mean.
#[derive(Default)]
pub struct Identities {
    /// Objects of the last apply.
    applied: ObjectIds,
    /// Identities by their names in the files.
    declared: HashMap<Key, Found>,
    /// Names in the files by id.
    names: HashMap<Key, String>,
    /// Ids of those that the files have just created, have applied before, or have a `universalid` for.
    certain: HashSet<Key>,
    /// Ids of those that are a [`Meant::Successor`].
    successors: HashSet<Key>,
    /// The users and groups that are not created again if they were deleted on the server.
    stay_deleted: StayDeleted,
    /// Names in the files of those.
    deleted: HashSet<Key>,
}

impl Identities {
    /// Creates the state for a realm with this record.
    pub fn after(last: &LastApply) -> Self {
        let mut applied = last.objects.clone();
        let in_api_files = last.sources.values().filter_map(|objects| objects.get(GROUP)).flatten();
        applied.entry(GROUP.to_owned()).or_default().extend(in_api_files.cloned());

        Self { applied, ..Self::default() }
    }

    /// Creates the state for an import. Unlike an apply, it is no statement about which users must exist.
    pub fn of_import(restores_deleted: bool) -> Self {
        Self { stay_deleted: if restores_deleted { StayDeleted::None } else { StayDeleted::All }, ..Self::default() }
    }

    /// Lets deleted users and groups be created again.
    pub const fn restore_deleted(&mut self) {
        self.stay_deleted = StayDeleted::None;
    }

    /// Whether a resolved object is a user or group that stays deleted. The groups of the files then lose that member.
    ///
    /// # Errors
    /// If the server does not respond.
    pub fn keep_deleted(&mut self, session: &mut Session, item: &Item) -> Result<bool, Unreachable> {
        let may_stay_deleted = match self.stay_deleted {
            StayDeleted::All if item.kind.member == USER => true,
            StayDeleted::All | StayDeleted::Exported => item.is_exported(),
            StayDeleted::None => false,
        };
        if !may_stay_deleted || self.of(item).is_some() {
            return Ok(false);
        }

        let id = item.identity.clone().unwrap_or_else(|| user_id(&item.id));
        let stays_deleted = is_deleted(session, item, &id)?;

        self.deleted.extend(stays_deleted.then(|| key(&item.realm, item.kind.member, &item.id)));
        Ok(stays_deleted)
    }

    /// Returns the identity that an imported object means.
    pub fn of(&self, item: &Item) -> Option<&Found> {
        self.declared.get(&key(&item.realm, item.kind.member, &item.id))
    }

    /// Whether the files leave no doubt that they mean this holder of a reused name.
    pub fn is_certain(&self, realm: &str, holder: &Holder) -> bool {
        self.certain.contains(&match holder {
            Holder::User(id) => key(realm, USER, id),
            Holder::Group(id) => key(realm, GROUP, id),
        })
    }

    /// Returns why an imported user or group must not be changed, if the file may mean an earlier holder of its name.
    pub fn objection_to_update(&self, item: &Item) -> Option<String> {
        let found = self.of(item)?;
        let key = key(&item.realm, item.kind.member, &found.id);

        (self.successors.contains(&key) && !self.certain.contains(&key)).then(|| reused_name(found))
    }

    /// Returns an entry for the record of an apply that links the name and id in a file to the identity that they meant.
    /// `None` if the id says that already.
    pub fn link(&self, item: &Item) -> Option<String> {
        let id = item.identity.as_deref()?;
        let found = self.of(item)?;
        let is_evident = found.id == id && original_name(id) == user_id(&item.id);

        (!is_evident).then(|| format!("{}{}{LINK_END}", link_start(item, id), found.id))
    }

    /// Gives a user or group, and its members, their present names. The inner error says why it is ambiguous.
    ///
    /// # Errors
    /// If the server does not respond.
    pub fn resolve(&mut self, session: &mut Session, item: &mut Item) -> Result<Result<(), String>, Unreachable> {
        self.rename_members(item);
        let found = match self.find(session, item)? {
            Meant::Existing(found) => found,
            Meant::Successor(found) => {
                self.successors.insert(key(&item.realm, item.kind.member, &found.id));
                found
            }
            Meant::New => return Ok(Ok(())),
            Meant::NewCopy => {
                item.identity = None;
                return Ok(Ok(()));
            }
            Meant::Ambiguous(why) => return Ok(Err(why)),
        };

        let other = self.names.get(&key(&item.realm, item.kind.member, &found.id));
        if let Some(other) = other.filter(|other| user_id(other) != user_id(&item.id)) {
            return Ok(Err(format!(
                "it and {other} both mean {} on the server: remove one from the files, or create the missing one first",
                found.name
            )));
        }

        let is_renamed = user_id(&found.name) != user_id(&item.id);
        if is_renamed && at(session, item, &found.name)?.is_none_or(|holder| holder.id != found.id) {
            return Ok(Err(format!("it shares the name {} with another one: rename one of them", found.name)));
        }

        self.note(item, found.clone());
        if (item.identity.as_ref() == Some(&found.id) || self.has_applied(item, &found)) && !is_renamed {
            self.certain.insert(key(&item.realm, item.kind.member, &found.id));
        }
        if is_renamed {
            for member in ["_id", "username"] {
                if let Some(name) = item.body.get_mut(member) {
                    *name = found.name.as_str().into();
                }
            }
            item.id = found.name;
        }
        Ok(Ok(()))
    }

    /// Returns a message for each object whose `universalid` makes it ambiguous.
    ///
    /// # Errors
    /// If the server does not respond.
    pub fn ambiguities(&self, session: &mut Session, items: &[Item]) -> Result<Vec<String>, Unreachable> {
        let mut messages = Vec::new();

        for item in items.iter().filter(|item| is_principal(item) && item.identity.is_some()) {
            if let Meant::Ambiguous(why) = self.find(session, item)? {
                messages.push(format!("nothing was imported, because of {item} in realm {}: {why}", item.realm));
            }
        }
        Ok(messages)
    }

    /// Records the identity that was created for an object.
    pub fn note_created(&mut self, item: &Item, response: &Object) {
        if let Some(id) = id_in(response) {
            self.certain.insert(key(&item.realm, item.kind.member, &id));
            self.note(item, Found { id, name: item.id.clone(), address: item.id.clone() });
        }
    }

    fn note(&mut self, item: &Item, found: Found) {
        self.names.insert(key(&item.realm, item.kind.member, &found.id), item.id.clone());
        self.declared.insert(key(&item.realm, item.kind.member, &item.id), found);
    }

    fn find(&self, session: &mut Session, item: &Item) -> Result<Meant, Unreachable> {
        if let Some(linked) = self.linked(session, item)? {
            return Ok(Meant::Existing(linked));
        }

        let file_id = FileId::of(session, item)?;
        let holder = at(session, item, &item.id)?;

        Ok(match (file_id, holder) {
            (FileId::Own(found), _) => Meant::Existing(found),
            (FileId::Renamed(found), _) => Meant::Ambiguous(format!(
                "its universalid is that of {0}: write the name {0} if you mean that one, or remove the universalid",
                found.name
            )),
            (FileId::DeletedOther, _) => Meant::Ambiguous(
                "its universalid is that of a deleted one with another name: for a new one, remove the universalid and the subject"
                    .to_owned(),
            ),
            (FileId::Deleted, Some(holder)) => Meant::Ambiguous(format!(
                "its universalid is that of a deleted one, and {} has the name now: remove it and what names it from \
                 the files, or write the universalid of the present one",
                holder.id
            )),
            (_, Some(holder)) if self.has_applied_predecessor(item, &holder) => Meant::Ambiguous(reused_name(&holder)),
            (FileId::Missing | FileId::Unknown | FileId::Copied, Some(holder)) => {
                match !self.has_applied(item, &holder) && is_successor(session, item, &holder)? {
                    true => Meant::Successor(holder),
                    false => Meant::Existing(holder),
                }
            }
            (FileId::Missing, None) => self.under_free_name(session, item)?,
            (FileId::Unknown | FileId::Deleted, None) => Meant::New,
            (FileId::Copied, None) => Meant::NewCopy,
        })
    }

    fn has_applied(&self, item: &Item, found: &Found) -> bool {
        self.recorded_from(item, &found.id).any(|id| *id == found.id)
    }

    /// Whether the last apply had another identity under the name of an object, and not its present holder.
    fn has_applied_predecessor(&self, item: &Item, holder: &Found) -> bool {
        let name = user_id(&item.id);
        let is_known =
            self.has_applied(item, holder) || self.certain.contains(&key(&item.realm, item.kind.member, &holder.id));

        !is_known && self.recorded_from(item, &name).any(|id| original_name(id) == name)
    }

    /// Returns what an object without an id means if its name is free. Identity providers rename a leaver, whom a file
    /// that is imported again must not create anew.
    fn under_free_name(&self, session: &mut Session, item: &Item) -> Result<Meant, Unreachable> {
        if let Some(applied) = self.applied_under_name(session, item)? {
            return Ok(Meant::Existing(applied));
        }

        let name = user_id(&item.id);
        let first_holder = at(session, item, &pinned(&name))?.filter(|found| found.id == name);
        Ok(first_holder.map_or(Meant::New, |renamed| {
            Meant::Ambiguous(format!(
                "{0} had this name: write the name {0} if you mean that one, or create the new one on the server first",
                renamed.name
            ))
        }))
    }

    /// Returns the identity that the same name and id meant in the last apply, if it still exists.
    fn linked(&self, session: &mut Session, item: &Item) -> Result<Option<Found>, Unreachable> {
        let Some(id) = &item.identity else { return Ok(None) };
        let start = link_start(item, id);
        let link = self.recorded_from(item, &start).next();

        match link.and_then(|link| link.strip_prefix(start.as_str())?.strip_suffix(LINK_END)) {
            Some(linked) => with_id(session, item, linked),
            None => Ok(None),
        }
    }

    /// Returns the identity of the last apply that was created under the name of an object, if it still exists.
    fn applied_under_name(&self, session: &mut Session, item: &Item) -> Result<Option<Found>, Unreachable> {
        let name = user_id(&item.id);

        for id in self.recorded_from(item, &name).filter(|id| original_name(id) == name) {
            if let Some(renamed) = with_id(session, item, id)? {
                return Ok(Some(renamed));
            }
        }
        Ok(None)
    }

    /// Returns the entries of the last apply for the kind of `item` that begin with `start`.
    fn recorded_from<'i>(&'i self, item: &Item, start: &'i str) -> impl Iterator<Item = &'i String> {
        let all = self.applied.get(item.kind.member).into_iter();
        all.flat_map(move |ids| ids.range(start.to_owned()..)).take_while(move |id| id.starts_with(start))
    }

    /// Gives the members and subgroups that the files declare their present names, and removes those that stay deleted.
    fn rename_members(&self, item: &mut Item) {
        let mut lists: Vec<(&'static str, &mut Value)> = Vec::new();
        for (member, value) in &mut item.body {
            match member.as_str() {
                "members" => lists.extend(value.get_mut(MEMBERS).map(|list| (USER, list))),
                SUBGROUPS => lists.push((GROUP, value)),
                MEMBER_SOURCES | SUBGROUP_SOURCES => {
                    let kind = if member == MEMBER_SOURCES { USER } else { GROUP };
                    lists.extend(
                        value.as_object_mut().into_iter().flat_map(Object::values_mut).map(|list| (kind, list)),
                    );
                }
                _ => {}
            }
        }

        for (kind, list) in lists {
            let Some(names) = list.as_array_mut() else { continue };

            let is_deleted = |name: &str| self.deleted.contains(&key(&item.realm, kind, name));
            names.retain(|name| !name.as_str().is_some_and(is_deleted));

            for name in names {
                let Some(written) = name.as_str().map(user_id) else { continue };
                let found = self.declared.get(&key(&item.realm, kind, &written));

                if let Some(found) = found.filter(|found| user_id(&found.name) != written) {
                    *name = found.name.as_str().into();
                }
            }
        }
    }
}
