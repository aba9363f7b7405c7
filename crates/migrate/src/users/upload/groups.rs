//! Groups of an import. Memberships are collected and sent together, because each request rewrites a part of the group.

use super::{BATCH_BYTES, BATCH_ITEMS, Imported, Server, normalized};
use crate::{
    transfer::report::{Entry, Verdict},
    users::{Group, Member, fields::User, index::Index},
};
use quorate_app::state::principal::user_id;
use serde_json::json;
use std::{collections::BTreeMap, io};

/// Size of a membership in a log entry, apart from the user name.
const MEMBERSHIP_BYTES: usize = 16;

#[derive(Default)]
struct State {
    group: Group,
    /// Members that were not sent yet.
    pending: Vec<String>,
    /// `None` until the first request.
    verdict: Option<Verdict>,
}

#[derive(Default)]
pub(super) struct Groups {
    by_id: BTreeMap<String, State>,
    names_by_origin: BTreeMap<String, String>,
    pending_bytes: usize,
}

impl Groups {
    /// Registers a group without its members.
    pub fn declare(&mut self, group: Group) {
        self.names_by_origin.insert(normalized(&group.origin), group.name.clone());
        let Group { name, origin, description, notes, .. } = group;
        let state = self.by_id.entry(user_id(&name)).or_insert_with(|| State {
            group: Group { name, origin: origin.clone(), ..Group::default() },
            ..State::default()
        });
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
            match index.get(&member.key())? {
                Some(user) => self.join(server, &group.name, user)?,
                None => missing.push(reference.as_str()),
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
        let new = || State { group: Group { name: group.to_owned(), ..Group::default() }, ..State::default() };
        let state = self.by_id.entry(user_id(group)).or_insert_with(new);
        if state.verdict != Some(Verdict::Failed) {
            self.pending_bytes += user.len() + server.realm.len() + MEMBERSHIP_BYTES;
            state.pending.push(user);
        }
        if self.pending_bytes >= BATCH_BYTES { self.flush(server) } else { Ok(()) }
    }

    fn flush(&mut self, server: &mut Server<'_>) -> io::Result<()> {
        self.pending_bytes = 0;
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
            for (state, Imported { verdict, message, .. }) in batch.iter_mut().zip(server.import("groups", &items)?) {
                if verdict == Verdict::Failed || matches!(state.verdict, None | Some(Verdict::Unchanged)) {
                    state.verdict = Some(verdict);
                }
                state.group.notes.extend(message.filter(|message| !state.group.notes.contains(message)));
            }
        }
        Ok(())
    }

    /// Sends what is left, and returns the result of each group.
    pub fn finish(&mut self, server: &mut Server<'_>) -> io::Result<Vec<Entry>> {
        self.flush(server)?;
        let entry = |State { group, verdict, .. }| {
            server.entry(format!("group {}", group.name), verdict.unwrap_or(Verdict::Failed), group.notes)
        };
        Ok(std::mem::take(&mut self.by_id).into_values().map(entry).collect())
    }
}
