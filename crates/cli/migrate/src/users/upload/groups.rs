//! Groups of an import. Memberships are collected and sent together, because each request rewrites a part of the group.

use super::{BATCH_BYTES, BATCH_ITEMS, Imported, Server, normalized};
use crate::users::{Group, Member, fields::User, index::Index, keycloak::GroupsInFiles};
use quorate_app::state::principal::user_id;
use quorate_commands::transfer::report::{Entry, Verdict};
use serde_json::json;
use std::{
    collections::{BTreeMap, BTreeSet},
    io,
};

/// Size of a membership in a log entry, apart from the user name.
const MEMBERSHIP_BYTES: usize = 16;

#[derive(Default)]
struct State {
    group: Group,
    /// Members that were not sent yet.
    pending: Vec<String>,
    /// `None` until the first request.
    verdict: Option<Verdict>,
    /// Whether it was deleted on the server, and stays deleted.
    is_deleted: bool,
}

impl State {
    /// Adds the result of a request.
    fn note(&mut self, Imported { verdict, message, is_deleted, .. }: Imported) {
        if verdict == Verdict::Failed || matches!(self.verdict, None | Some(Verdict::Unchanged)) {
            self.verdict = Some(verdict);
        }
        self.is_deleted = is_deleted;
        self.group.notes.extend(message.filter(|message| !self.group.notes.contains(message)));
    }
}

#[derive(Default)]
pub(super) struct Groups {
    by_id: BTreeMap<String, State>,
    names_by_origin: BTreeMap<String, String>,
    /// Ids of the subgroups of each group.
    subgroups: BTreeMap<String, BTreeSet<String>>,
    pending_bytes: usize,
    /// Ids of the groups that stand for several of the source.
    ambiguous: BTreeSet<String>,
    /// Whether the server rejects a group that exists, and that no import has named.
    rejects_local_groups: bool,
}

impl Groups {
    pub fn new(rejects_local_groups: bool) -> Self {
        Self { rejects_local_groups, ..Self::default() }
    }

    /// Fails a group whose name several `sources` would have, after all are declared. It loses its imported members,
    /// subgroups and parents, because they may be those of another source.
    pub fn reject_ambiguous(&mut self, name: &str, sources: &[String]) {
        let state = self.state(name);
        state.verdict = Some(Verdict::Failed);
        state.group.notes =
            vec![format!("{} would have the same name, so it gets no members: rename one", sources.join(" and "))];

        let id = user_id(name);
        self.subgroups.remove(&id);
        for subgroups in self.subgroups.values_mut() {
            subgroups.remove(&id);
        }
        self.ambiguous.insert(id);
    }

    pub fn is_ambiguous(&self, name: &str) -> bool {
        self.ambiguous.contains(&user_id(name))
    }

    /// Registers a group without its members.
    pub fn declare(&mut self, group: Group) {
        self.names_by_origin.insert(normalized(&group.origin), group.name.clone());
        let Group { name, origin, description, notes, parents, .. } = group;
        for parent in parents {
            self.subgroups.entry(user_id(&parent)).or_default().insert(user_id(&name));
            self.state(&parent);
        }
        let state = self.state(&name);
        if state.group.origin.is_empty() {
            state.group.origin.clone_from(&origin);
        }
        state.group.notes.extend(notes);
        state.group.description = state.group.description.take().or(description);
        if state.group.name.contains('\0') || state.group.description.as_ref().is_some_and(|text| text.contains('\0')) {
            state.verdict = Some(Verdict::Failed);
            state.group.notes.push("it has a NUL character".to_owned());
        } else if state.group.origin != origin {
            state.verdict = Some(Verdict::Failed);
            state.group.notes.push(format!("{} and {origin} would have the same name: rename one", state.group.origin));
        }
    }

    fn state(&mut self, name: &str) -> &mut State {
        let new = || State { group: Group { name: name.to_owned(), ..Group::default() }, ..State::default() };
        self.by_id.entry(user_id(name)).or_insert_with(new)
    }

    /// Adds a user to the groups that its own record names.
    pub fn add_user(&mut self, server: &mut Server<'_>, user: &mut User) -> io::Result<()> {
        for dn in &user.member_of {
            match self.names_by_origin.get(&normalized(dn)) {
                Some(name) => user.groups.push(name.clone()),
                None => user.notes.push(format!("its group {dn} is not in the files")),
            }
        }
        user.groups.iter().try_for_each(|group| self.join(server, group, user.name().to_owned()))
    }

    /// Adds the members that the record of a group names.
    pub fn add_members(&mut self, server: &mut Server<'_>, group: &Group, index: &Index) -> io::Result<()> {
        let mut missing = Vec::new();
        for member @ (Member::Dn(reference) | Member::Name(reference)) in &group.members {
            let subgroup = self.names_by_origin.get(&normalized(reference)).filter(|_| matches!(member, Member::Dn(_)));
            match (index.get(&member.key())?, subgroup.map(|name| user_id(name))) {
                (Some(user), _) => self.join(server, &group.name, user)?,
                (None, Some(id)) => drop(self.subgroups.entry(user_id(&group.name)).or_default().insert(id)),
                (None, None) => missing.push(reference.as_str()),
            }
        }
        if let Some(state) = self.by_id.get_mut(&user_id(&group.name)).filter(|_| !missing.is_empty()) {
            let examples = missing[..missing.len().min(5)].join("; ");
            state.group.notes.push(format!(
                "{} members are left out, because they are not among the imported users, such as {examples}",
                missing.len()
            ));
        }
        Ok(())
    }

    fn join(&mut self, server: &mut Server<'_>, group: &str, user: String) -> io::Result<()> {
        let (bytes, state) = (user.len() + server.realm.len() + MEMBERSHIP_BYTES, self.state(group));
        if state.verdict != Some(Verdict::Failed) {
            state.pending.push(user);
            self.pending_bytes += bytes;
        }
        if self.pending_bytes >= BATCH_BYTES { self.flush(server) } else { Ok(()) }
    }

    /// Sends the groups and members that are pending.
    pub fn flush(&mut self, server: &mut Server<'_>) -> io::Result<()> {
        self.pending_bytes = 0;
        let request = json!({"rejectLocalGroups": self.rejects_local_groups});
        let mut due: Vec<&mut State> =
            self.by_id.values_mut().filter(|state| state.verdict.is_none() || !state.pending.is_empty()).collect();
        for batch in due.chunks_mut(BATCH_ITEMS) {
            let items: Vec<_> = batch
                .iter_mut()
                .map(|state| {
                    let (Group { name, description, .. }, members) = (&state.group, std::mem::take(&mut state.pending));
                    json!({ "name": name, "description": description, "members": members })
                })
                .collect();
            let results = server.import_with("groups", &items, request.clone())?;
            batch.iter_mut().zip(results).for_each(|(state, imported)| state.note(imported));
        }
        Ok(())
    }

    /// Sends the subgroups. Each group needs its own request, because the server checks it against the earlier ones.
    fn nest(&mut self, server: &mut Server<'_>) -> io::Result<()> {
        for (id, mut subgroups) in std::mem::take(&mut self.subgroups) {
            let is_there = |id: &String| {
                self.by_id.get(id).is_some_and(|it| it.verdict != Some(Verdict::Failed) && !it.is_deleted)
            };
            subgroups.retain(is_there);
            if !is_there(&id) {
                continue;
            }
            let state = self.state(&id);
            let item = json!({ "name": state.group.name, "subgroups": subgroups });
            server.import("groups", &[item])?.into_iter().for_each(|imported| state.note(imported));
        }
        Ok(())
    }

    /// Returns the groups and their nesting as the files have them.
    pub fn in_files(&self) -> GroupsInFiles<'_> {
        let declared = self.by_id.iter().filter(|(_, state)| !state.group.origin.is_empty());
        GroupsInFiles {
            named: self.by_id.keys().map(String::as_str).collect(),
            declared: declared.map(|(id, _)| id.as_str()).collect(),
            subgroups: &self.subgroups,
        }
    }

    /// Sends what is left, and returns the result of each group.
    pub fn finish(&mut self, server: &mut Server<'_>) -> io::Result<Vec<Entry>> {
        self.flush(server)?;
        self.nest(server)?;
        let entry = |State { group, verdict, .. }| {
            server.entry(format!("group {}", group.name), verdict.unwrap_or(Verdict::Failed), group.notes)
        };
        Ok(std::mem::take(&mut self.by_id).into_values().map(entry).collect())
    }
}
