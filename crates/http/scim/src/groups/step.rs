//! The changes of a group that fit into one log entry. Preparing them blocks on the disk.

use super::{DISPLAY_NAME, writable};
use crate::{
    context::Directory,
    error::{Error, Result},
    patch::Operation,
    values,
};
use quorate_app::{
    identity::adoption,
    state::{
        groups::{
            self, PRIVILEGES, SCIM,
            edit::GroupEdit,
            naming::{self, NameTaken, NewGroup},
            sources::{MemberSources, Members},
            withdrawal,
        },
        principal::NewName,
    },
};
use quorate_crest::Object;
use quorate_raft::{DocumentKey, Kind, Write};
use serde_json::{Value, json};

/// Maximum size of a group's attributes other than its members, in bytes.
const MAX_BYTES: usize = 2048;

/// Changes of one group.
pub struct Step {
    pub key: DocumentKey,
    pub edit: GroupEdit,
    /// Body before the step.
    pub former: Object,
    /// Further writes and conditions for the log entry.
    pub guards: Vec<Write>,
    /// Whether the group has privileges that the client's scope does not cover.
    pub is_restricted: bool,
    /// Number of the request's members that the step covers.
    pub count: usize,
    /// Those of them who stay despite their removal, or cannot join.
    pub skipped: Vec<DocumentKey>,
    has_changed_users: bool,
}

fn name_taken(_: NameTaken) -> Error {
    Error::new(409, "Another group has this displayName, or one that looks the same. Rename one of them.")
}

/// Returns `attributes` after the operations.
fn applied(mut attributes: Object, operations: &[Operation]) -> Result<Object> {
    operations.iter().try_for_each(|operation| operation.apply(&mut attributes))?;

    if !attributes.contains_key(DISPLAY_NAME) || json!(attributes).to_string().len() > MAX_BYTES {
        let detail = format!("A group needs a displayName, and can have {MAX_BYTES} bytes beside its members.");
        return Err(Error::new(400, detail));
    }
    Ok(attributes)
}

fn name_in(attributes: &Object) -> String {
    groups::name_for(attributes.get(DISPLAY_NAME).and_then(Value::as_str).unwrap_or_default())
}

fn checked(name: &str) -> Result<NewName<'_>> {
    NewName::parse(name).map_err(|error| Error::new(400, error.to_string()))
}

/// Whether a user or group exists, and SCIM can make it a member.
fn can_join(directory: &Directory, member: &DocumentKey) -> bool {
    let views = &directory.views;
    if member.kind == Kind::Group {
        return views.group(&member.realm, &member.id).is_some();
    }

    let user = views.stored_rows(&member.realm, Kind::User).get(&member.id);
    user.is_some_and(|user| !adoption::has_chosen_name(views, member, user.entry.json()))
}

impl Step {
    fn of(key: DocumentKey, edit: GroupEdit) -> Self {
        Self {
            key,
            former: edit.body.clone(),
            edit,
            guards: Vec::new(),
            is_restricted: false,
            count: 0,
            skipped: Vec::new(),
            has_changed_users: false,
        }
    }

    /// Starts to change a group. `is_limited` says that the client lacks the privileged scope.
    pub fn open(directory: &Directory, key: &DocumentKey, is_limited: bool) -> Result<Self> {
        let edit = GroupEdit::open(&directory.views, key).ok_or_else(Error::not_found)?;
        let has_privileges = edit.body.get(PRIVILEGES).is_some_and(|names| !values::is_empty(names));

        Ok(Self { is_restricted: is_limited && has_privileges, ..Self::of(key.clone(), edit) })
    }

    /// Starts to create a group with these attributes.
    pub fn create(directory: &Directory, operations: &[Operation]) -> Result<Self> {
        let attributes = applied(Object::new(), operations)?;
        let name = name_in(&attributes);
        let new = NewGroup::plan(&directory.views, &directory.realm, checked(&name)?).map_err(name_taken)?;

        let edit = GroupEdit::create(&directory.views, &new.key, new.body);
        let mut step = Self { guards: new.conditions, ..Self::of(new.key, edit) };
        step.edit.body.insert(SCIM.into(), attributes.into());
        Ok(step)
    }

    /// Whether there is anything to store.
    pub fn has_changed(&self) -> bool {
        self.has_changed_users || self.edit.body != self.former
    }

    /// Applies operations on the attributes other than the members.
    pub fn change_attributes(&mut self, directory: &Directory, operations: &[Operation]) -> Result<()> {
        let former = writable(&self.edit.body);
        let next = applied(former.clone(), operations)?;
        if next == former {
            return Ok(());
        }

        let name = name_in(&next);
        if name != name_in(&former) {
            let guards = naming::rename(&directory.views, &self.key, &mut self.edit.body, checked(&name)?);
            self.guards.extend(guards.map_err(name_taken)?);
        }
        self.edit.body.insert(SCIM.into(), next.into());
        Ok(())
    }

    fn sources_of(&mut self, subgroups: &Members, member: &DocumentKey) -> Option<MemberSources> {
        match member.kind {
            Kind::User => self.edit.sources_of(&member.id),
            _ => subgroups.get(&member.id).copied(),
        }
    }

    /// Withdraws what SCIM or an import has given to the first of these members.
    pub fn remove(&mut self, directory: &Directory, members: &[DocumentKey]) {
        let source = directory.source();
        let mut subgroups = groups::subgroups_with_sources(&self.edit.body);
        // Release 0.4 let SCIM remove any member, except from a privileged group.
        let ends_unrecorded = !self.is_restricted || self.edit.body.contains_key(SCIM);

        for member in members {
            if self.count > 0 && self.edit.is_full() {
                break;
            }
            self.count += 1;

            let Some(sources) = self.sources_of(&subgroups, member) else { continue };
            if !withdrawal::is_ended_by_scim(sources, ends_unrecorded) {
                self.skipped.push(member.clone());
                continue;
            }

            let rest = sources.without(&source);
            self.skipped.extend(rest.map(|_| member.clone()));

            if member.kind == Kind::User {
                self.has_changed_users |= self.edit.remove(&member.id, &source);
            } else {
                subgroups.remove(&member.id);
                subgroups.extend(rest.map(|rest| (member.id.clone(), rest)));
            }
        }
        groups::set_subgroups_with_sources(&mut self.edit.body, &subgroups);
    }

    /// Gives the group to the first of these members.
    pub fn add(&mut self, directory: &Directory, members: &[DocumentKey]) -> Result<()> {
        let source = directory.source();
        let given_by = MemberSources::recorded(&directory.views, &source);
        let mut subgroups = groups::subgroups_with_sources(&self.edit.body);

        for member in members {
            if self.count > 0 && member.kind == Kind::User && self.edit.is_full() {
                break;
            }
            self.count += 1;

            // A complete list of a privileged group names its members, and asks for no change by that.
            if self.is_restricted && self.sources_of(&subgroups, member).is_some() {
                continue;
            }

            if !can_join(directory, member) {
                self.skipped.push(member.clone());
            } else if member.kind == Kind::User {
                let added = self.edit.add(&member.id, &source);
                self.has_changed_users |= added.map_err(|error| Error::new(400, error.to_string()))?;
            } else {
                let sources = subgroups.entry(member.id.clone()).or_insert(given_by);
                *sources = sources.with(given_by);
            }
        }
        groups::set_subgroups_with_sources(&mut self.edit.body, &subgroups);

        // Until sources are recorded, only this says that SCIM has given members.
        if given_by == MemberSources::UNKNOWN && self.has_changed_users {
            let attributes = writable(&self.edit.body);
            self.edit.body.insert(SCIM.into(), attributes.into());
        }
        Ok(())
    }
}
