//! Passwords in LDAP directories.
//!
//! | rule                                                                  | implemented in      |
//! |-----------------------------------------------------------------------|---------------------|
//! | the limits for failed attempts hold before a directory is asked       | [`verify_password`] |
//! | they hold for all names of a person together                          | [`verify_password`] |
//! | wrong names and wrong passwords look the same, and take the same time | [`verify_password`] |
//! | settings of nodes and modules                                         | [`source`]          |
//! | which user of the realm a person of the directory is                  | [`people`]          |
//! | a user is tied to the identifier of its entry                         | `tie`, `relation`   |
//! | names follow the directory, and a newcomer gets a leaver's name       | `names`             |
//! | an account is active, ended or unknown                                | `standing`          |
//! | attributes follow the entry, and a new password ends sessions         | `profile`           |
//! | the groups that a person has there                                    | [`groups`]          |
//! | disabled and removed accounts lose their access                       | [`account_check`]   |

mod account;
pub mod account_check;
pub mod groups;
pub mod imported;
mod lookup;
mod names;
pub mod people;
mod profile;
mod relation;
pub mod source;
mod standing;
mod tie;
mod trial;

use quorate_app::{
    app::{AppState, WriteError, consistent::Consistent},
    clock,
    state::{
        consensus::Unavailable,
        principal::{is_name, user_named},
    },
};
use quorate_outbound::ldap::{Failure, Notice, PasswordRejection, Person, Verdict};
pub use source::Source;
pub use trial::try_mapping;

use crate::{
    attempts::{self, Attempt, AttemptError},
    lockout,
};
use actix_web::rt::time::sleep_until;
use people::Identity;
use quorate_base::host;
use quorate_raft::{DocumentKey, RealmPath};
use standing::Standing;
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

impl From<WriteError> for LoginError {
    fn from(error: WriteError) -> Self {
        match error {
            WriteError::Unavailable(unavailable) => unavailable.into(),
            WriteError::Rejected(_) | WriteError::Denied(_) => {
                Self::Misconfigured(format!("a user of a directory was not updated: {error}").into())
            }
        }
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
    app.views().load_named(realm, name).await;
    let mut user = user_named(app.views(), realm, name);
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

    let typed = user.clone();
    let identified = match person {
        Some(person) => Box::pin(identify(app, source, &person, user)).await.map(|is_locked| (person, is_locked)),
        None => None,
    };
    let Some((person, is_locked)) = identified else {
        // Takes as long as for a person whom the directory has.
        let nobody = format!("cn={:032x},{}", host::random_id(), directory.bases.first().map_or("", String::as_str));
        directories.verify(directory, &nobody, password).await?;
        return Ok(DirectoryVerdict::Wrong);
    };

    // A user who is locked here after too many failures is not locked out there as well.
    if is_locked {
        return Ok(DirectoryVerdict::Locked);
    }

    let verify = async {
        Ok(match directories.verify(directory, &person.dn, password).await? {
            Verdict::Right(_) | Verdict::MustChange if Standing::of(&person) == Standing::Ended => {
                DirectoryVerdict::Locked
            }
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

/// Sets `user` to the one whom a person is, and returns whether that user is locked here. `None` if the person may not
/// sign in.
async fn identify(app: &AppState, source: &Source, person: &Person, user: &mut DocumentKey) -> Option<bool> {
    // Without a name, the settings are wrong. That is reported after the password was verified.
    let Some(name) = source.user_name(person) else { return Some(false) };

    match Identity::of(app, source, person, name).await {
        Identity::User(account) => {
            // If the entry is active again, the login lifts the blocks that directories have for it.
            let outdated = lookup::outdated_blockers(app, source, &account).await;
            let mut remaining = account.blocks.clone();
            for lifted in outdated.iter().chain([source]) {
                remaining.remove(&lifted.origin);
            }

            let is_blocked = !remaining.is_empty();
            let entry = app.views().entry(&account.key);

            *user = account.key;
            Some(is_blocked || entry.is_some_and(|entry| lockout::is_locked(&entry, clock::now())))
        }
        Identity::Newcomer => {
            *user = user_named(app.views(), &source.realm, name);
            Some(false)
        }
        Identity::Rejected(why) => {
            let alias = tie::Tie::alias_for(person);
            tracing::warn!(realm = %source.realm, user = name, entry = person.dn, tie = alias.as_deref(), "{why}");
            None
        }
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

/// Returns the present state of an entry that was found by `name`, or the former one if that cannot be read.
pub async fn read_again(app: &AppState, source: &Source, name: &str, former: Person) -> Person {
    let found = app.directories().find(&source.directory, name).await.unwrap_or_default();

    found.into_iter().find(|person| person.dn == former.dn).unwrap_or(former)
}

#[cfg(test)]
mod tests;
