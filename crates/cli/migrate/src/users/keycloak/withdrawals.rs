//! Compares what earlier imports have created with the files.
//!
//! The record of a user, group or role lists all that it belongs to, so a membership that it lacks is removed. A user,
//! group or client that has no record is only reported, because the files may be a part of the realm.

use super::{client_records::CLIENTS, export::Export, target::Target};
use crate::users::index::Index;
use quorate_app::state::principal::user_id;
use quorate_commands::{
    admin::Unreachable,
    transfer::report::{Entry, Verdict},
};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::json;
use std::{
    collections::{BTreeMap, BTreeSet},
    io,
};

/// Size of the names that are collected before they are sent, in bytes. A request has at most 1 MiB.
const PENDING_BYTES: usize = 200 << 10;

/// Number of names in a note.
const EXAMPLES: usize = 5;

const NOT_COMPARED: &str = "repeat the import when the cluster has format level 6: until then, what was removed in \
                            Keycloak since an earlier import is neither withdrawn nor reported";

/// The users of the files, each with the ids of its groups.
pub(crate) struct UsersInFiles(Index);

impl UsersInFiles {
    pub fn new() -> io::Result<Self> {
        Index::new().map(Self)
    }

    /// Adds a user. `groups` is `None` if its record does not list all of them, or was not imported.
    pub fn add(&mut self, name: &str, groups: Option<&[String]>) -> io::Result<()> {
        let id = user_id(name);
        if groups.is_none() && self.0.get(&id)?.is_some() {
            return Ok(());
        }
        let ids = groups.map(|groups| Vec::from_iter(groups.iter().map(|name| user_id(name))));
        self.0.insert(&id, &json!(ids).to_string())
    }
}

/// The groups of the files, by their ids.
pub(crate) struct GroupsInFiles<'g> {
    /// All that the files name.
    pub named: BTreeSet<&'g str>,
    /// Those with a record of their own.
    pub declared: BTreeSet<&'g str>,
    pub subgroups: &'g BTreeMap<String, BTreeSet<String>>,
}

#[derive(Deserialize)]
struct Page<T> {
    items: Vec<T>,
    next: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ImportedUser {
    id: String,
    is_active: bool,
    groups: Vec<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ImportedGroup {
    id: String,
    has_members: bool,
    subgroups: Vec<String>,
}

#[derive(Deserialize)]
struct ImportedClient {
    id: String,
}

#[derive(Deserialize)]
struct Withdrawn {
    removed: Vec<String>,
}

/// State of the comparison.
pub(crate) struct Withdrawals<'w> {
    pub target: Target<'w>,
    pub export: &'w Export,
    pub tell: &'w mut dyn FnMut(Entry),
}

impl Withdrawals<'_> {
    /// Returns a task if the server cannot compare.
    pub fn run(mut self, users: &UsersInFiles, groups: &GroupsInFiles<'_>) -> Result<Option<String>, Unreachable> {
        if !self.users(users)? {
            return Ok(Some(NOT_COMPARED.to_owned()));
        }
        // The report already asks for the realm's own file.
        if !self.export.has_only_users {
            self.groups(groups)?;
            self.clients()?;
        }
        Ok(None)
    }

    /// Calls `action` with each imported object of a collection. Returns whether the server can list them.
    fn each<T: DeserializeOwned>(
        &mut self,
        collection: &str,
        mut action: impl FnMut(&mut Self, T) -> Result<(), Unreachable>,
    ) -> Result<bool, Unreachable> {
        let mut next = Some(String::new());
        while let Some(from) = next {
            let page = self.target.action::<Page<T>>(collection, "listImported", &json!({"from": from}))?;
            let Some(page) = page else { return Ok(false) };
            for item in page.items {
                action(self, item)?;
            }
            next = page.next;
        }
        Ok(true)
    }

    fn users(&mut self, in_files: &UsersInFiles) -> Result<bool, Unreachable> {
        let mut leaving = BTreeMap::<String, Vec<String>>::new();
        let mut bytes = 0;
        let is_listed = self.each("users", |this, user: ImportedUser| {
            let Some(listed) = in_files.0.get(&user.id)? else {
                if user.is_active {
                    this.report_missing(format!("user {}", user.id), "deactivate it");
                }
                return Ok(());
            };

            let listed: Option<Vec<String>> = serde_json::from_str(&listed).map_err(io::Error::other)?;
            let Some(listed) = listed else { return Ok(()) };
            for group in user.groups.into_iter().filter(|group| !listed.contains(group)) {
                bytes += user.id.len() + 3;
                leaving.entry(group).or_default().push(user.id.clone());
            }
            if bytes >= PENDING_BYTES {
                bytes = 0;
                this.withdraw_members(std::mem::take(&mut leaving))?;
            }
            Ok(())
        })?;

        self.withdraw_members(leaving)?;
        Ok(is_listed)
    }

    fn withdraw_members(&mut self, leaving: BTreeMap<String, Vec<String>>) -> Result<(), Unreachable> {
        leaving.iter().try_for_each(|(group, users)| self.withdraw(group, "members", users))
    }

    fn groups(&mut self, in_files: &GroupsInFiles<'_>) -> Result<bool, Unreachable> {
        self.each("groups", |this, group: ImportedGroup| {
            if group.has_members && !in_files.named.contains(&*group.id) {
                this.report_missing(format!("group {}", group.id), "delete it");
            }

            let listed = in_files.subgroups.get(&group.id);
            let former = group.subgroups.into_iter().filter(|id| listed.is_none_or(|listed| !listed.contains(id)));
            let (withdrawn, unknown): (Vec<_>, Vec<_>) = former.partition(|id| in_files.declared.contains(&**id));
            for id in unknown.iter().filter(|id| in_files.named.contains(id.as_str())) {
                let note =
                    format!("it keeps its subgroup {id}, which the files do not declare: remove that if it should end");
                this.report(format!("subgroups of {}", group.id), Verdict::Unchanged, note);
            }
            this.withdraw(&group.id, "subgroups", &withdrawn)
        })
    }

    fn clients(&mut self) -> Result<bool, Unreachable> {
        let in_files: BTreeSet<_> =
            self.export.clients.iter().filter_map(|client| client["clientId"].as_str()).collect();
        self.each(CLIENTS, |this, client: ImportedClient| {
            if !in_files.contains(&*client.id) {
                this.report_missing(format!("OAuth2Client {}", client.id), "deactivate it");
            }
            Ok(())
        })
    }

    /// Removes `members` or `subgroups` from a group. The server keeps those that were added here.
    fn withdraw(&mut self, group: &str, kind: &str, names: &[String]) -> Result<(), Unreachable> {
        if names.is_empty() {
            return Ok(());
        }

        let object = format!("{kind} of {group}");
        let body = json!({"name": group, kind: names, "dryRun": self.target.dry_run});
        match self.target.action::<Withdrawn>("groups", "withdrawImported", &body) {
            Ok(Some(Withdrawn { removed })) if removed.is_empty() => {}
            Ok(Some(Withdrawn { removed })) => {
                let examples = removed[..removed.len().min(EXAMPLES)].join(", ");
                let note = format!(
                    "the files no longer have {} of them, which are removed, such as {examples}",
                    removed.len()
                );
                self.report(object, Verdict::Updated, note);
            }
            Ok(None) => self.report(object, Verdict::Failed, NOT_COMPARED.to_owned()),
            // One group must not keep the members of the others.
            Err(error @ Unreachable::Rejected { .. }) => self.report(object, Verdict::Failed, error.to_string()),
            Err(error) => return Err(error),
        }
        Ok(())
    }

    fn report_missing(&mut self, object: String, remedy: &str) {
        let note = format!("it was imported earlier, and is not in the files: {remedy} if it was deleted in Keycloak");
        self.report(object, Verdict::Unchanged, note);
    }

    fn report(&mut self, object: String, verdict: Verdict, note: String) {
        (self.tell)(Entry { realm: self.target.realm.to_owned(), object, verdict, notes: vec![note] });
    }
}
