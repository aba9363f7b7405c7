//! When each directory was last checked completely. It is replicated, so every node reports it, also after a restart or a
//! change of leader. Nothing is recorded or reported below format level 6.

use super::scheduled;
use crate::directory::Source;
use quorate_app::{
    app::{AppState, Payer, Purpose, WriteError, site::Finding},
    clock,
    state::records::{Unreadable, authentication::DirectoryCheck},
};
use quorate_raft::{DocumentKey, FormatLevel, Precondition};
use std::time::Duration;

/// Seconds for which the time of a complete round is not written again.
const RESOLUTION: u64 = 60;

/// Seconds that rounds may take in addition to two intervals. The alert `QuorateDirectoryNotChecked` has the same rule.
const ALLOWANCE: u64 = 600;

/// Start of the problem of a round in which most users were missing.
pub(in crate::directory) const LACKS_MOST_ACCOUNTS: &str =
    "the directory lacks most accounts, so none counts as removed: check the settings, or deactivate the users";

fn is_older_than(check: &DirectoryCheck, seconds: u64) -> bool {
    check.completed.is_none_or(|completed| now().saturating_sub(completed) >= seconds)
}

fn last_check(app: &AppState, source: &DocumentKey) -> Result<DirectoryCheck, Unreadable> {
    Ok(app.views().get(&DirectoryCheck::key(source))?.unwrap_or_default())
}

fn now() -> u64 {
    clock::now().0 / 1000
}

/// Whether most users were missing in the source's last round, or that is unknown.
pub(in crate::directory) fn lacks_most_accounts(app: &AppState, source: &Source) -> bool {
    let Ok(DirectoryCheck { problem, .. }) = last_check(app, &source.key) else { return true };

    source.check_interval.is_some() && problem.is_some_and(|problem| problem.starts_with(LACKS_MOST_ACCOUNTS))
}

/// Records the end of a round, and removes the realm's records of sources that are no longer checked.
pub(super) async fn record(app: &AppState, source: &DocumentKey, problem: Option<String>) -> Result<(), WriteError> {
    let former = last_check(app, source)?;
    let is_due = former.problem != problem || (problem.is_none() && is_older_than(&former, RESOLUTION));
    if !is_due || app.format_level() < FormatLevel::L6 {
        return Ok(());
    }

    let completed = if problem.is_none() { Some(now()) } else { former.completed };
    let own = DirectoryCheck::key(source);
    let mut writes = vec![own.put(Precondition::Any, &DirectoryCheck { completed, problem })];

    let needed: Vec<_> = scheduled(app).iter().map(|(source, _)| DirectoryCheck::key(source)).collect();
    for (key, _) in app.views().list::<DirectoryCheck>(&source.realm) {
        if key != own && !needed.contains(&key) {
            writes.push(key.delete(Precondition::Any));
        }
    }

    app.write(writes, &Payer::Server, Purpose::Upkeep).await.map(drop)
}

/// State of the check of one node or module.
#[derive(Debug)]
pub struct Progress {
    source: DocumentKey,
    interval: Duration,
    record: DirectoryCheck,
}

impl Progress {
    /// Returns the state of each check in all realms.
    pub fn all(app: &AppState) -> Vec<Self> {
        if app.format_level() < FormatLevel::L6 {
            return Vec::new();
        }

        let failed = |error: Unreadable| DirectoryCheck { completed: None, problem: Some(error.to_string()) };
        let with_record =
            |(source, interval)| Self { record: last_check(app, &source).unwrap_or_else(failed), source, interval };
        scheduled(app).into_iter().map(with_record).collect()
    }

    /// Returns `REALM:TYPE/ID`, in characters that the label of a metric can have.
    pub fn label(&self) -> String {
        let label = format!("{}:{}", self.source.realm, self.source.id);

        label.replace(|c: char| c == '"' || c == '\\' || c.is_control(), "_")
    }

    /// Returns the end of the last complete round in Unix seconds; 0 if there was none.
    pub fn completed(&self) -> u64 {
        self.record.completed.unwrap_or_default()
    }

    /// Returns the configured time between two rounds.
    pub const fn interval(&self) -> Duration {
        self.interval
    }

    /// Returns the key of the node or module.
    pub const fn source(&self) -> &DocumentKey {
        &self.source
    }

    /// Returns why the last round was not complete, or that a complete one is overdue.
    pub fn problem(&self) -> Option<&str> {
        let allowed = self.interval.as_secs().saturating_mul(2).saturating_add(ALLOWANCE);
        let overdue = is_older_than(&self.record, allowed).then_some("no round has ended in time");

        self.record.problem.as_deref().or(overdue)
    }

    /// Returns a finding if there is a [problem](Self::problem).
    pub fn finding(&self) -> Option<Finding> {
        let problem = self.problem()?;

        let last = match self.record.completed {
            Some(completed) => format!("was last checked completely {} s ago", now().saturating_sub(completed)),
            None => "has never been checked completely".to_owned(),
        };
        Some(Finding {
            setting: "accountCheckSeconds",
            realm: Some(self.source.realm.to_string()),
            risk: format!("The directory {} {last}, so leavers may keep their access: {problem}.", self.source.id),
            fix: "Check the directory's servers, the base DNs and the rights of the service account. The leader's log has \
                  the details.",
        })
    }
}
