//! One round of the check. It first reads the state of all entries and blocks the leavers. Then it reads the groups, so
//! that a failure there delays no block.
//!
//! A user about whom the directory says nothing certain stays as it is, and the round is incomplete. So is a round in
//! which most entries are missing, which looks like a fault of the settings.

use super::progress::LACKS_MOST_ACCOUNTS;
use crate::{
    directory::{
        Source,
        account::{Account, Cause},
        groups::{self, bindings},
        lookup::locate,
        names, profile,
        relation::Relation,
        standing::Standing,
    },
    upstream_groups::{self, GroupIds, Response},
};
use quorate_app::{
    app::{AppState, upstream_groups::present_ids},
    maintenance::users::Search,
    state::{groups::UPSTREAM, user_profile::ALIASES, views::Object},
};
use quorate_outbound::ldap::{DirectorySettings, Failure, Person};
use quorate_raft::{Document, DocumentKey, FormatLevel};
use std::fmt::Display;
use tokio::time::sleep;

/// Number of users whose entries one search finds.
const PAGE: usize = 100;

/// Number of users whose groups are read in one round trip.
const GROUPS_PAGE: usize = 16;

/// Maximum number of missing users that one round blocks, and of users that it ties. The next round continues.
const MAX_CHANGES: usize = 10_000;

/// Number of pages in a row without a response, after which the round is given up.
const MAX_FAILED_PAGES: usize = 3;

/// Result of a round. The texts name the cause.
#[derive(Debug)]
pub(super) enum Outcome {
    Complete,
    /// Some users were not checked.
    Incomplete(String),
    /// The directory has stopped responding, or the settings are wrong.
    Failed(String),
}

/// Checks all users of the node or module `key`.
pub(super) async fn run(app: &AppState, key: &DocumentKey) -> Outcome {
    let source = match Source::stored(app, key) {
        Ok(source) => source,
        Err(error) => return Outcome::Failed(error.to_string()),
    };
    let mut round = Round { app, source: &source, problems: 0, first_problem: None, failed_pages: 0, ties: 0 };

    if let Err(failure) = round.check_all().await {
        return Outcome::Failed(failure.to_string());
    }
    match (round.first_problem, round.problems) {
        (None, _) => Outcome::Complete,
        (Some(problem), _) if round.failed_pages > 0 => Outcome::Failed(problem),
        (Some(problem), 1) => Outcome::Incomplete(problem),
        (Some(problem), count) => Outcome::Incomplete(format!("{problem} (the first of {count} problems)")),
    }
}

/// The users of a source, in pages.
struct Pages<'r> {
    app: &'r AppState,
    source: &'r Source,
    search: Search,
}

impl<'r> Pages<'r> {
    fn new(app: &'r AppState, source: &'r Source) -> Self {
        let may_belong = |user: &Document| {
            str::from_utf8(&user.body).is_ok_and(|body| body.contains(UPSTREAM) || body.contains(ALIASES.name))
        };

        Self { app, source, search: Search::in_realm(&source.realm, may_belong) }
    }

    async fn next(&mut self, size: usize) -> Option<Vec<Account>> {
        let mut page = Vec::new();

        while page.len() < size {
            let Some(users) = self.search.next(self.app, size - page.len()).await else { break };
            for (key, user) in users {
                let body: Object = serde_json::from_slice(&user.body).unwrap_or_default();
                page.extend(Some(Account::new(key, &body)).filter(|account| account.belongs_to(self.source)));
            }
        }
        (!page.is_empty()).then_some(page)
    }
}

struct Round<'r> {
    app: &'r AppState,
    source: &'r Source,
    problems: usize,
    first_problem: Option<String>,
    failed_pages: usize,
    ties: usize,
}

impl Round<'_> {
    async fn check_all(&mut self) -> Result<(), Failure> {
        self.check_entries().await?;

        if !self.source.mapped.is_empty() {
            self.check_groups().await?;
        }
        Ok(())
    }

    fn note(&mut self, problem: impl Display) {
        self.problems += 1;
        self.first_problem.get_or_insert_with(|| problem.to_string());
    }

    fn note_user(&mut self, account: &Account, problem: impl Display) {
        tracing::debug!(realm = %account.key.realm, user = account.name, %problem, "a user was not checked");
        self.note(format!("user {}: {problem}", account.name));
    }

    fn note_result<T>(&mut self, account: &Account, result: Result<T, impl Display>) -> Option<T> {
        result.map_err(|error| self.note_user(account, error)).ok()
    }

    /// Returns the results for a page, or none if it has failed and the next page is worth a try.
    async fn survive<T>(&mut self, results: Result<Vec<T>, Failure>) -> Result<Vec<T>, Failure> {
        match results {
            Ok(results) => Ok(results),
            Err(Failure::Away) if self.failed_pages + 1 < MAX_FAILED_PAGES => {
                self.failed_pages += 1;
                self.note(Failure::Away);

                // One entry that is too large ends the connection, and the server is then left alone for this time.
                sleep(DirectorySettings::default().pause).await;
                Ok(Vec::new())
            }
            Err(failure) => Err(failure),
        }
    }

    async fn check_entries(&mut self) -> Result<(), Failure> {
        let source = self.source;
        let mut pages = Pages::new(self.app, source);

        let mut active = 0_usize;
        let mut active_missing = 0_usize;
        let mut missing = Vec::new();

        while let Some(page) = pages.next(PAGE).await {
            let accounts: Vec<&Account> = page.iter().collect();
            let located = locate(self.app, source, &accounts, &source.status_attributes).await;
            let located = self.survive(located).await?;
            if !located.is_empty() {
                self.failed_pages = 0;
            }

            for (account, located) in page.into_iter().zip(located) {
                active += usize::from(account.blocks.is_empty());

                match located {
                    Relation::Tied(person) => {
                        self.apply_standing(&account, &person).await;
                        self.follow_name(&account, &person).await;
                        self.follow_profile(&account, &person).await;
                    }
                    Relation::Named(person) => {
                        self.apply_standing(&account, &person).await;
                        self.tie(&account, &person).await;
                        self.follow_profile(&account, &person).await;
                    }
                    // Only a login through the other source lifts the block.
                    Relation::Elsewhere(person) if Standing::of(&person) == Standing::Active => {}
                    Relation::Unlinked(person) | Relation::Elsewhere(person) => {
                        self.apply_standing(&account, &person).await
                    }
                    Relation::Undecided => {}
                    Relation::Unknown(_) if account.is_blocked_by(source) => {}
                    Relation::Unknown(cause) => self.note_user(&account, cause),
                    Relation::Missing if account.is_blocked_by(source) => self.block(&account, Cause::Missing).await,
                    Relation::Missing => {
                        active_missing += usize::from(account.blocks.is_empty());
                        missing.extend((missing.len() < MAX_CHANGES).then_some(account));
                    }
                }
            }
        }

        if active_missing > 1 && 2 * active_missing > active {
            tracing::error!(
                realm = %source.realm, source = source.name, missing = active_missing,
                "{LACKS_MOST_ACCOUNTS}"
            );

            // Logins read this problem, so it replaces an earlier one.
            self.first_problem = None;
            self.note(LACKS_MOST_ACCOUNTS);
            return Ok(());
        }

        if missing.len() == MAX_CHANGES {
            self.note("more users are missing than one round blocks");
        }
        for account in &missing {
            self.block(account, Cause::Missing).await;
        }
        Ok(())
    }

    async fn block(&mut self, account: &Account, cause: Cause) {
        let blocked = account.block(self.app, self.source, cause).await;
        self.note_result(account, blocked);
    }

    async fn apply_standing(&mut self, account: &Account, person: &Person) {
        match Standing::of(person) {
            Standing::Ended => self.block(account, Cause::Ended).await,
            Standing::Active => {
                let lifted = account.lift(self.app, self.source).await;
                self.note_result(account, lifted);
            }
            Standing::Unknown(attribute) => self.note_user(account, format!("the entry's {attribute} cannot be read")),
        }
    }

    async fn tie(&mut self, account: &Account, person: &Person) {
        if self.ties < MAX_CHANGES {
            let tied = account.tie(self.app, person).await;
            let is_tied = self.note_result(account, tied) == Some(true);
            self.ties += usize::from(is_tied);
        }
    }

    async fn follow_name(&mut self, account: &Account, person: &Person) {
        let renamed = names::follow(self.app, self.source, account, person).await;
        self.note_result(account, renamed);
    }

    async fn follow_profile(&mut self, account: &Account, person: &Person) {
        let followed = profile::follow(self.app, self.source, account, person).await;
        self.note_result(account, followed);
    }

    async fn check_groups(&mut self) -> Result<(), Failure> {
        let source = self.source;
        let mut tied = bindings::of_all(self.app, source).await?;
        let siblings = source.siblings(self.app);
        let mut pages = Pages::new(self.app, source);

        // A user who may sign in through another source gets groups from this one only after a login through it.
        let is_due = |account: &&Account| {
            let is_own = account.given_by(source).is_some() || !siblings.iter().any(|other| account.belongs_to(other));
            is_own && !account.is_blocked_by(source)
        };

        let none = GroupIds::new();
        let mut has_groups = false;
        let mut emptied = Vec::new();

        while let Some(page) = pages.next(GROUPS_PAGE).await {
            let accounts: Vec<&Account> = page.iter().filter(is_due).collect();
            let found = read_confirmed_groups(self.app, source, &mut tied, &accounts).await;
            let found = self.survive(found).await?;
            if !found.is_empty() {
                self.failed_pages = 0;
            }

            for (account, memberships) in found {
                let given = account.given_by(source).unwrap_or(&none);
                let response = memberships.decide(&tied, given).response;
                if let Some((_, cause)) = memberships.gaps.first() {
                    self.note_user(account, cause);
                }

                has_groups |= !response.groups.is_empty();
                if !response.groups.is_empty() || self.app.format_level() >= FormatLevel::L7 {
                    self.regroup(account, response).await;
                } else if emptied.len() < MAX_CHANGES && !given.is_empty() {
                    emptied.push((account.clone(), response));
                }
            }
        }

        // Below format level 7, mappings have no ties, so nothing tells missing groups from empty ones.
        if !has_groups && emptied.len() > 1 {
            self.note("the directory gives no group to anybody, so groups change only at logins: check groupMappings");
            return Ok(());
        }

        for (account, response) in emptied {
            self.regroup(&account, response).await;
        }
        Ok(())
    }

    async fn regroup(&mut self, account: &Account, response: Response) {
        let synchronized = upstream_groups::synchronize(self.app, &account.key, &self.source.name, response).await;
        self.note_result(account, synchronized);
    }
}

/// Like [`read_groups`] for `tied`, which is `source` with the present DNs of its groups. If an account would lose a group,
/// it first updates `tied`, because that group may have been renamed or hidden during the round.
async fn read_confirmed_groups<'a>(
    app: &AppState,
    source: &Source,
    tied: &mut Source,
    accounts: &[&'a Account],
) -> Result<Vec<(&'a Account, groups::Memberships)>, Failure> {
    let found = read_groups(app, tied, accounts).await?;

    let loses_group = |(account, memberships): &(&Account, groups::Memberships)| {
        account.given_by(source).is_some_and(|given| {
            let kept = memberships.decide(tied, given).response.groups;
            !given.is_subset(&present_ids(app.views(), &source.realm, &kept))
        })
    };
    if !found.iter().any(loses_group) {
        return Ok(found);
    }

    let former = std::mem::replace(tied, bindings::of_all(app, source).await?);
    if tied.mapped == former.mapped && tied.hidden == former.hidden {
        return Ok(found);
    }

    read_groups(app, tied, accounts).await
}

/// Returns the groups of accounts with an entry of their own. Those whom only another source finds have none.
async fn read_groups<'a>(
    app: &AppState,
    source: &Source,
    accounts: &[&'a Account],
) -> Result<Vec<(&'a Account, groups::Memberships)>, Failure> {
    let located = locate(app, source, accounts, &source.group_attributes).await?;

    let mut owners = Vec::new();
    let mut people = Vec::new();
    let mut moved = Vec::new();
    for (account, located) in accounts.iter().zip(&located) {
        match located {
            Relation::Tied(person) | Relation::Named(person) => {
                owners.push(*account);
                people.push(person);
            }
            Relation::Elsewhere(_) => moved.push((*account, groups::Memberships::default())),
            Relation::Unlinked(_) | Relation::Undecided | Relation::Missing | Relation::Unknown(_) => {}
        }
    }

    let memberships = groups::memberships(app, source, &people).await?;
    Ok(owners.into_iter().zip(memberships).chain(moved).collect())
}
