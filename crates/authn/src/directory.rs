//! Passwords in LDAP directories.
//!
//! | rule                                                                  | implemented in      |
//! |-----------------------------------------------------------------------|---------------------|
//! | the limits for failed attempts hold before a directory is asked       | [`verify_password`] |
//! | they hold for all names of a person together                          | [`verify_password`] |
//! | wrong names and wrong passwords look the same, and take the same time | [`verify_password`] |
//! | settings of nodes and modules                                         | [`source`]          |
//! | which user of the realm a person of the directory is                  | [`people`]          |
//! | the groups that a person has there                                    | [`groups`]          |
//! | disabled and removed accounts lose their access                       | [`account_check`]   |

pub mod account_check;
pub mod groups;
pub mod people;
pub mod source;

use quorate_app::{
    app::{AppState, consistent::Consistent},
    clock,
    identity::caller::is_active,
    state::{
        consensus::Unavailable,
        principal::{is_name, user_key},
        views::Entry,
    },
};
use quorate_outbound::ldap::{Failure, Notice, PasswordRejection, Person, Verdict};
pub use source::Source;

use crate::{
    attempts::{self, Attempt, AttemptError},
    lockout,
};
use actix_web::rt::time::sleep_until;
use quorate_base::host;
use quorate_raft::{DocumentKey, Kind, RealmPath};
use std::{borrow::Cow, net::IpAddr, time::Duration};
use tokio::time::Instant;

/// Time after which a failed login is reported. A directory needs less, for names that it knows and others.
const REFUSED_AFTER: Duration = Duration::from_millis(500);

/// Reason why a login was not decided.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LoginError {
    /// Too many attempts have failed, or nobody could decide.
    #[error(transparent)]
    Stopped(#[from] AttemptError),
    /// The settings must be changed. The text is for operators.
    #[error("{0}")]
    Misconfigured(Cow<'static, str>),
}

impl From<Unavailable> for LoginError {
    fn from(unavailable: Unavailable) -> Self {
        Self::Stopped(unavailable.into())
    }
}

impl From<Failure> for LoginError {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Misconfigured(why) => Self::Misconfigured(why),
            Failure::Away => Unavailable::NoDirectory.into(),
        }
    }
}

/// Result of checking a name and a password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checked {
    /// The user whom the login is about. Need not exist.
    pub user: DocumentKey,
    /// Answer of the directory, with the person that it means.
    pub answer: DirectoryVerdict,
}

/// Verdict of a directory on a name and a password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DirectoryVerdict {
    /// The password is correct. Holding this value is the proof.
    Right(Box<Person>, Option<Notice>),
    /// The password is correct, and must be changed before it counts.
    MustChange(Box<Person>),
    /// The password is wrong, or nobody has this name.
    Wrong,
    /// The account is locked, here or there.
    Locked,
    /// The password has expired.
    Expired,
}

impl DirectoryVerdict {
    const fn is_right(&self) -> bool {
        matches!(self, Self::Right(..) | Self::MustChange(_))
    }
}

/// Runs `verify` unless attempts are blocked. Returns its answer once it is counted.
async fn limited(
    state: Consistent<'_>,
    attempt: &Attempt,
    verify: impl Future<Output = Result<DirectoryVerdict, LoginError>>,
) -> Result<DirectoryVerdict, LoginError> {
    let mut given = None;
    let is_right = async {
        let answer = verify.await;
        // The reason does not matter: it is returned below.
        let is_right = answer.as_ref().map(DirectoryVerdict::is_right).map_err(|_| Unavailable::Unknown);
        given = Some(answer);
        is_right
    };
    let counted = attempts::guarded(state, attempt, is_right).await;
    match given {
        Some(Err(undecided)) => Err(undecided),
        Some(Ok(answer)) => counted.map(|_| answer).map_err(LoginError::from),
        None => counted.map(|_| DirectoryVerdict::Wrong).map_err(LoginError::from),
    }
}

/// Verifies `password` with a directory, unless there were too many failures before. `from` is the client's address.
///
/// # Errors
/// [`LoginError`] if attempts are blocked, no server answers, or the settings are wrong.
pub async fn verify_password(
    app: &AppState,
    realm: &RealmPath,
    source: &Source,
    name: &str,
    password: &str,
    from: Option<IpAddr>,
) -> Result<Checked, LoginError> {
    let start = Instant::now();
    let state = app.read_barrier().await?;
    let mut user = user_key(app.views(), realm, name);
    let attempt = Attempt::new(user.clone(), from);
    let answer = limited(state, &attempt, check(state, realm, source, name, password, &mut user)).await?;
    if !answer.is_right() {
        sleep_until(start + REFUSED_AFTER).await;
    }
    Ok(Checked { user, answer })
}

/// Asks the directory. Sets `user` to the one whom it means by `name`.
async fn check(
    state: Consistent<'_>,
    realm: &RealmPath,
    source: &Source,
    name: &str,
    password: &str,
    user: &mut DocumentKey,
) -> Result<DirectoryVerdict, LoginError> {
    let app = state.app();
    let (directory, directories) = (&source.directory, app.directories());
    // Directories compare bytes, so the password is not normalized.
    if !is_name(name) || password.is_empty() {
        return Ok(DirectoryVerdict::Wrong);
    }
    let mut found = directories.find(directory, name).await?;
    let person = found.pop().filter(|_| found.is_empty());
    if !found.is_empty() {
        tracing::warn!(%realm, "several directory entries have the same username; rejecting logins with it");
    }
    let person = person.filter(|person| people::may_be_user(app, realm, source, person));
    let Some(person) = person else {
        // Takes as long as for a person whom the directory has.
        let nobody = format!("cn={:032x},{}", host::random_id(), directory.bases.first().map_or("", String::as_str));
        directories.verify(directory, &nobody, password).await?;
        return Ok(DirectoryVerdict::Wrong);
    };
    let typed = user.clone();
    if let Some(own) = source.user_name(&person) {
        *user = user_key(app.views(), realm, own);
    }
    // A user who is locked here after too many failures is not locked out there as well.
    let is_locked = |entry: &Entry| !is_active(Kind::User, entry) || lockout::is_locked(entry, clock::now());
    if app.views().entry(user).is_some_and(|entry| is_locked(&entry)) {
        return Ok(DirectoryVerdict::Locked);
    }
    let verify = async {
        Ok(match directories.verify(directory, &person.dn, password).await? {
            Verdict::Right(_) if source.is_inactive(&person) => DirectoryVerdict::Locked,
            Verdict::Right(notice) => DirectoryVerdict::Right(Box::new(person), notice),
            Verdict::MustChange => DirectoryVerdict::MustChange(Box::new(person)),
            Verdict::Wrong => DirectoryVerdict::Wrong,
            Verdict::Locked => DirectoryVerdict::Locked,
            Verdict::Expired => DirectoryVerdict::Expired,
        })
    };
    // A person may have several names, and directories ignore some differences. The limits of the account hold for all.
    match typed == *user {
        true => verify.await,
        false => limited(state, &Attempt::new(user.clone(), None), verify).await,
    }
}

/// Gives a person a new password in the directory. `old` was verified just before. Returns why the directory refuses
/// it, if it does.
///
/// # Errors
/// [`LoginError`] if no server answers, or the settings are wrong.
pub async fn change(
    app: &AppState,
    source: &Source,
    person: &Person,
    old: &str,
    new: &str,
) -> Result<Option<PasswordRejection>, LoginError> {
    Ok(app.directories().change(&source.directory, &person.dn, old, new).await?)
}

/// Returns the alias that ties a user to the people below `base`, or to one entry.
fn alias(person: &Person) -> &str {
    if person.base.trim().is_empty() { &person.dn } else { &person.base }
}

#[cfg(test)]
mod tests;
