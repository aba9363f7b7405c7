//! `quorate user finish-migration`.

mod report;

use crate::{
    in_realm::{InRealm, RealmClient},
    output::Output,
};
use clap::{Args, ValueEnum};
use report::{GroupItem, Report, UserItem};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::{
    error::Error,
    fs,
    path::PathBuf,
    time::{Duration, Instant},
};

const OF_USERS: &str = "users?_action=reviewImported";
const OF_GROUPS: &str = "groups?_action=reviewImported";

/// Number of users that one request names.
const NAMES_AT_ONCE: usize = 500;

/// Time between two lines of progress.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);

/// `quorate user finish-migration`
#[derive(Clone, Debug, Args)]
pub struct FinishMigration {
    /// Only these kinds, separated by commas
    #[arg(long, value_name = "KIND", value_delimiter = ',')]
    pub only: Vec<FactKind>,
    /// Only these users [default: all]
    #[arg(value_name = "USER")]
    pub users: Vec<String>,
    /// Only the users in this file, with one name in each line
    #[arg(long, value_name = "FILE")]
    pub users_file: Option<PathBuf>,
    /// Only the members and subgroups of this group; may be repeated
    #[arg(long = "group", value_name = "NAME", conflicts_with = "attributes")]
    pub groups: Vec<String>,
    /// Only this attribute; may be repeated
    #[arg(long = "attribute", value_name = "NAME")]
    pub attributes: Vec<String>,
    /// Only the links to this provider; may be repeated
    #[arg(long = "provider", value_name = "NAME", conflicts_with_all = ["attributes", "groups"])]
    pub providers: Vec<String>,
    /// Record what is listed as an administrator's decision
    #[arg(long, conflicts_with = "end")]
    pub keep: bool,
    /// Block the accounts, remove the passwords, links and memberships, and make the attributes unverified
    #[arg(long)]
    pub end: bool,
    /// Realm, output and connection.
    #[command(flatten)]
    pub options: InRealm,
}

/// A kind of fact from an import.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "lowercase")]
pub enum FactKind {
    /// Accounts that no SCIM client, directory or provider has confirmed
    Accounts,
    /// Passwords of imported users
    Passwords,
    /// Passkeys, bound phones and own links that were added with an imported password or link; they end only if named
    Factors,
    /// Links to accounts at providers
    Links,
    /// Attributes that routes compare
    Attributes,
    /// Users in groups
    Memberships,
    /// Groups in groups, such as the roles of a group
    Subgroups,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
enum Decision {
    Keep,
    End,
}

#[derive(Deserialize)]
struct Page {
    read: usize,
    items: Vec<UserItem>,
    next: Option<String>,
}

/// Writes a line to standard error from time to time.
struct Progress(Instant);

impl Progress {
    fn tell(&mut self, text: &str) {
        if self.0.elapsed() >= PROGRESS_INTERVAL {
            eprintln!("quorate: {text}");
            self.0 = Instant::now();
        }
    }
}

/// One run of the command.
struct Run<'r> {
    command: &'r FinishMigration,
    realm: &'r mut RealmClient,
    /// The users of each request; `None` stands for all.
    batches: Vec<Option<&'r [String]>>,
    progress: Progress,
}

impl Run<'_> {
    fn users(&mut self, decision: Option<Decision>) -> Result<Vec<UserItem>, Box<dyn Error>> {
        let command = self.command;
        let kinds = [FactKind::Accounts, FactKind::Passwords, FactKind::Factors, FactKind::Links, FactKind::Attributes];
        let only = Vec::from_iter(kinds.into_iter().filter(|kind| command.selects(*kind)));
        let is_limited = !command.only.is_empty() || only != kinds;
        let attributes = Some(&command.attributes).filter(|names| !names.is_empty());
        let providers = Some(&command.providers).filter(|names| !names.is_empty());

        let mut items = Vec::new();
        let mut read = 0;
        for users in self.batches.iter().filter(|_| !only.is_empty()) {
            let mut next = Some(String::new());

            while let Some(from) = next {
                let request = json!({
                    "from": from,
                    "users": users,
                    "only": is_limited.then_some(&only),
                    "attributes": attributes,
                    "providers": providers,
                    "decision": decision,
                });
                let page: Page = serde_json::from_value(self.realm.post_with_retries(OF_USERS, &request)?)?;

                read += page.read;
                items.extend(page.items);
                next = page.next;
                self.progress.tell(&format!("{read} users are done"));
            }
        }
        Ok(items)
    }

    fn group(&mut self, name: &str, decision: Option<Decision>) -> Result<GroupItem, Box<dyn Error>> {
        let only = match [FactKind::Memberships, FactKind::Subgroups].map(|kind| self.command.selects(kind)) {
            [true, false] => Some("members"),
            [false, true] => Some("subgroups"),
            _ => None,
        };

        let mut whole = GroupItem::default();
        for users in &self.batches {
            let request = json!({"group": name, "users": users, "only": only, "decision": decision});
            let response = self.realm.post_with_retries(OF_GROUPS, &request);
            let mut part: GroupItem = serde_json::from_value(response.map_err(|it| format!("group {name}: {it}"))?)?;

            part.members.append(&mut whole.members);
            whole = part;
        }
        Ok(whole)
    }

    fn groups(&mut self, decision: Option<Decision>) -> Result<Vec<GroupItem>, Box<dyn Error>> {
        let command = self.command;
        if !command.selects(FactKind::Memberships) && !command.selects(FactKind::Subgroups) {
            return Ok(Vec::new());
        }

        let is_named = !command.groups.is_empty() || self.batches != [None];
        let names: Vec<String> = match command.groups.is_empty() {
            true => serde_json::from_value(self.realm.post_with_retries(OF_GROUPS, &json!({}))?["groups"].take())?,
            false => command.groups.clone(),
        };

        let mut items = Vec::new();
        for (done, name) in names.iter().enumerate() {
            let mut item = self.group(name, None)?;
            let protection = item.protection.take();
            item.protection = protection.filter(|_| !is_named);

            let is_left = decision == Some(Decision::End) && item.protection.is_some() && !item.is_empty();
            if decision.is_some() && !is_left && (item.needs_review || !item.is_empty()) {
                self.group(name, decision)?;
            }

            // The server never ends what makes the caller an administrator.
            if decision == Some(Decision::End) && is_named && protection.is_some() {
                let rest = self.group(name, None)?;
                item.remove_all_of(&rest);
                items.push(rest);
            }

            items.push(item);
            self.progress.tell(&format!("{} of {} groups are done", done + 1, names.len()));
        }

        items.retain(|item| !item.is_empty());
        Ok(items)
    }
}

impl FinishMigration {
    fn selects(&self, kind: FactKind) -> bool {
        let is_of_groups = matches!(kind, FactKind::Memberships | FactKind::Subgroups);

        (self.only.is_empty() || self.only.contains(&kind))
            && (self.groups.is_empty() || is_of_groups)
            && (self.attributes.is_empty() || kind == FactKind::Attributes)
            && (self.providers.is_empty() || kind == FactKind::Links)
    }

    /// Returns the users that the options name; `None` if all are meant.
    fn names(&self) -> Result<Option<Vec<String>>, Box<dyn Error>> {
        let mut names = self.users.clone();
        let Some(path) = &self.users_file else { return Ok((!names.is_empty()).then_some(names)) };

        let text = fs::read_to_string(path).map_err(|error| format!("{}: {error}", path.display()))?;
        let lines = text.trim_start_matches('\u{feff}').lines().map(str::trim);
        names.extend(lines.filter(|line| !line.is_empty()).map(str::to_owned));
        Ok(Some(names))
    }

    pub(super) fn send(&self, realm: &mut RealmClient) -> Result<Output, Box<dyn Error>> {
        let decision = self.keep.then_some(Decision::Keep).or(self.end.then_some(Decision::End));
        let names = self.names()?;
        let batches = names.as_ref().map_or(vec![None], |names| names.chunks(NAMES_AT_ONCE).map(Some).collect());
        let mut run = Run { command: self, realm, batches, progress: Progress(Instant::now()) };

        let users = run.users(decision)?;
        let groups = run.groups(decision)?;
        Ok(Report { decision, users, groups }.into_output())
    }
}
