//! Account lockout after too many failures within a period.
//!
//! | rule                                                          | implemented in            |
//! |---------------------------------------------------------------|---------------------------|
//! | failures are counted per user and factor ([`Counter`])        | [`failed`]                |
//! | `loginFailureCount` within `loginFailureDuration` lock        | [`failed`]                |
//! | `lockoutDuration` is 0: `inetUserStatus` becomes `Inactive`   | [`failed`]                |
//! | otherwise: locked for that many minutes, times the multiplier | [`failed`], [`is_locked`] |
//! | after `lockoutWarnUserCount` failures, the user is warned     | [`Counted`]               |
//! | a success resets only the count of what has succeeded         | [`succeeded`]             |
//!
//! The count is part of the user's document and is updated on its revision. So it applies on every node, and survives
//! restarts. AM stores XML in `sunAMAuthInvalidAttemptsData`; here it is an internal member that is never shown.

use crate::{
    events::{AuthenticationEvent, record},
    profile::{Amended, INVALID_ATTEMPTS, amend, is_never_locked, simulate_write},
};
use quorate_app::{
    app::{AppState, Purpose, WriteError},
    state::{
        authentication::Lockout,
        links,
        managers::{Manager, logins},
        principal::universal_id,
        sources::{Source, blocks},
        user_profile::ALIASES,
        views::{Entry, Object},
    },
};
use quorate_raft::{DocumentKey, Kind, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Longest temporary lockout, minutes.
const MAX_LOCKOUT_MINUTES: u64 = 525_600;

/// Most counts of an account beside that of the password. Further ones are added to that.
const MAX_COUNTS: usize = 32;

/// What has failed or succeeded. Otherwise a known password would reset the count of guessed codes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Counter {
    /// The password.
    Password,
    /// Codes of an authenticator app.
    App,
    /// Codes that were sent by mail.
    Mail,
    /// Answers to security questions.
    Answers,
    /// Recovery codes.
    Recovery,
    /// Passkeys.
    Passkey,
    /// Signatures of a bound app.
    BoundApp,
    /// The journey with this name, which has failed for another reason, such as a script.
    Journey(String),
}

impl Counter {
    /// Returns the key in [`Attempts::others`]; `None` for the password.
    fn key(&self) -> Option<String> {
        let name = match self {
            Self::Password => return None,
            Self::Journey(name) => return Some(format!("journey {name}")),
            Self::App => "app",
            Self::Mail => "mail",
            Self::Answers => "answers",
            Self::Recovery => "recovery",
            Self::Passkey => "passkey",
            Self::BoundApp => "boundApp",
        };
        Some(name.to_owned())
    }
}

/// Failures of one [`Counter`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct Failures {
    /// Number of consecutive failures.
    count: u32,
    /// Time of the first of them, milliseconds.
    first: u64,
    /// Number of consecutive lockouts that such failures have caused.
    lockouts: u32,
}

/// Stored failures of an account.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Attempts {
    /// Wrong passwords. Release 0.4 counts all failures here.
    #[serde(flatten)]
    password: Failures,
    /// Other failures.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    others: BTreeMap<String, Failures>,
    /// End of the temporary lockout, milliseconds.
    locked_until: u64,
}

impl Attempts {
    fn of(body: Option<&Value>) -> Self {
        body.and_then(|stored| Self::deserialize(stored).ok()).unwrap_or_default()
    }

    fn failures(&mut self, counter: &Counter) -> &mut Failures {
        match counter.key().filter(|key| self.others.len() < MAX_COUNTS || self.others.contains_key(key)) {
            Some(key) => self.others.entry(key).or_default(),
            None => &mut self.password,
        }
    }

    fn reset(&mut self, counter: &Counter) {
        match counter.key() {
            Some(key) => drop(self.others.remove(&key)),
            None => self.password = Failures::default(),
        }
    }
}

/// Result of counting a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Counted {
    /// No message for the user.
    Quietly,
    /// Warning: after this many more failures, the account is locked.
    Warn(u32),
    /// The account has been locked.
    Locked,
}

const MINUTE: u64 = 60_000;

/// Whether the account is temporarily locked at `now`.
pub fn is_locked(entry: &Entry, now: Timestamp) -> bool {
    locked_until(entry.json().get(INVALID_ATTEMPTS), now).is_some()
}

/// Returns the end of the temporary lockout that holds at `now`. `stored` is the member [`INVALID_ATTEMPTS`] of a user.
pub fn locked_until(stored: Option<&Value>, now: Timestamp) -> Option<Timestamp> {
    Some(Timestamp(Attempts::of(stored).locked_until)).filter(|until| *until > now)
}

fn count(rules: &Lockout, attempts: &mut Attempts, counter: &Counter, now: Timestamp) -> Counted {
    let window = rules.login_failure_duration.saturating_mul(MINUTE);
    let is_over = |failures: &Failures| now.0.saturating_sub(failures.first) > window;
    attempts.others.retain(|_, failures| failures.lockouts > 0 || !is_over(failures));

    let failures = attempts.failures(counter);
    if is_over(failures) {
        failures.count = 0;
        failures.first = now.0;
    }
    failures.count = failures.count.saturating_add(1);

    let limit = rules.login_failure_count.max(1);
    if failures.count < limit {
        let warn = rules.lockout_warn_user_count > 0 && failures.count >= rules.lockout_warn_user_count;
        return if warn { Counted::Warn(limit - failures.count) } else { Counted::Quietly };
    }

    let factor = rules.lockout_duration_multiplier.max(1).saturating_pow(failures.lockouts.min(32));
    let minutes = rules.lockout_duration.saturating_mul(factor).min(MAX_LOCKOUT_MINUTES);
    *failures = Failures { lockouts: failures.lockouts.saturating_add(1), ..Failures::default() };
    attempts.locked_until = if minutes == 0 { 0 } else { now.0.saturating_add(minutes * MINUTE) };
    Counted::Locked
}

/// Whether a user has a password that could be guessed, here or in a directory. Otherwise wrong passwords would only let
/// anybody lock the account.
fn has_password(user: &Object) -> bool {
    logins::has_password(user)
        || Manager::of(user) == Manager::Directory
        || ALIASES.all(user).any(links::is_directory_entry)
}

/// Counts a failure for the identity `key`. Does nothing unless the realm has account lockout enabled.
///
/// # Errors
/// If the failure could not be stored.
pub async fn failed(
    app: &AppState,
    rules: &Lockout,
    key: &DocumentKey,
    counter: &Counter,
    now: Timestamp,
) -> Result<Counted, WriteError> {
    if !rules.login_failure_lockout_mode || key.kind != Kind::User || is_never_locked(key) {
        return Ok(Counted::Quietly);
    }
    let counted = amend(app, key, Purpose::SignIn, |body| {
        let mut attempts = Attempts::of(body.get(INVALID_ATTEMPTS));
        // A failure during a lockout does not extend it.
        if attempts.locked_until > now.0 {
            return Amended::Kept(Some(Counted::Quietly));
        }
        if *counter == Counter::Password && !has_password(body) {
            return Amended::Kept(None);
        }

        let counted = count(rules, &mut attempts, counter, now);
        let for_good = counted == Counted::Locked && attempts.locked_until == 0;
        if for_good {
            blocks::add(body, &Source::Lockout);
            body.remove(INVALID_ATTEMPTS);
        } else {
            body.insert(INVALID_ATTEMPTS.into(), json!(attempts));
        }
        Amended::Changed { value: Some(counted), ends: for_good }
    });
    let Some(counted) = counted.await?.flatten() else {
        simulate_write(app).await?;
        return Ok(Counted::Quietly);
    };
    if counted == Counted::Locked {
        record(app, &key.realm, AuthenticationEvent::Locked { principal: &universal_id(&key.realm, key) });
    }
    Ok(counted)
}

/// Resets these counts of the identity `key`. A lockout that has begun meanwhile stays.
///
/// # Errors
/// If the change could not be stored.
pub async fn succeeded(app: &AppState, key: &DocumentKey, counters: &[Counter]) -> Result<(), WriteError> {
    let now = app.views().now();
    let forgotten = amend(app, key, Purpose::SignIn, |body| {
        let before = Attempts::of(body.get(INVALID_ATTEMPTS));
        let mut attempts = before.clone();
        for counter in counters {
            attempts.reset(counter);
        }
        if attempts.locked_until <= now.0 {
            attempts.locked_until = 0;
        }

        if attempts == before {
            return Amended::Kept(());
        }
        if attempts == Attempts::default() {
            body.remove(INVALID_ATTEMPTS);
        } else {
            body.insert(INVALID_ATTEMPTS.into(), json!(attempts));
        }
        Amended::Changed { value: (), ends: false }
    });
    forgotten.await.map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_app::{app::put, testing};
    use quorate_raft::{Precondition, RealmPath};

    fn rules() -> Lockout {
        Lockout {
            login_failure_lockout_mode: true,
            login_failure_count: 3,
            login_failure_duration: 10,
            lockout_warn_user_count: 1,
            ..Lockout::default()
        }
    }

    async fn user() -> (AppState, DocumentKey) {
        let (app, _) = testing::app().await;
        let key = DocumentKey::new(&RealmPath::root(), Kind::User, "demo");
        let body = json!({"username": "demo", "inetUserStatus": ["Active"], "userpassword": "$argon2id$"});
        testing::write(&app, vec![put(key.clone(), Precondition::Any, &body, Vec::new(), false)])
            .await
            .expect("writes");
        (app, key)
    }

    fn at(minutes: u64) -> Timestamp {
        Timestamp((1_000_000 + minutes) * MINUTE)
    }

    #[actix_web::test]
    async fn an_account_is_locked_for_good() {
        let (app, key) = user().await;
        let rules = rules();
        let fail = |minutes| failed(&app, &rules, &key, &Counter::Password, at(minutes));
        assert_eq!(fail(0).await, Ok(Counted::Warn(2)));
        assert_eq!(fail(1).await, Ok(Counted::Warn(1)));
        succeeded(&app, &key, &[Counter::Password]).await.expect("forgets");
        assert_eq!(fail(2).await, Ok(Counted::Warn(2)), "success starts anew");
        assert_eq!(fail(3).await, Ok(Counted::Warn(1)));
        assert_eq!(fail(14).await, Ok(Counted::Warn(2)), "too long ago to count");
        assert_eq!(fail(15).await, Ok(Counted::Warn(1)));
        assert_eq!(fail(16).await, Ok(Counted::Locked));
        let entry = app.views().entry(&key).expect("a user");
        assert!(!quorate_app::identity::caller::is_active(Kind::User, &entry) && !is_locked(&entry, at(16)));
        let off = Lockout::default();
        assert_eq!(failed(&app, &off, &key, &Counter::Password, at(17)).await, Ok(Counted::Quietly));
        let administrator = DocumentKey::new(&key.realm, Kind::User, "amadmin");
        for n in 0..9 {
            assert_eq!(
                failed(&app, &rules, &administrator, &Counter::Password, at(n)).await,
                Ok(Counted::Quietly),
                "never locked"
            );
        }
        let agent = DocumentKey::new(&key.realm, Kind::IdentityGateway, "gateway");
        let body = json!({"_verifier": "x"});
        testing::write(&app, vec![put(agent.clone(), Precondition::Any, &body, Vec::new(), false)])
            .await
            .expect("writes");
        for n in 0..9 {
            assert_eq!(
                failed(&app, &rules, &agent, &Counter::Password, at(n)).await,
                Ok(Counted::Quietly),
                "agents are never locked"
            );
        }
        assert_eq!(app.views().entry(&agent).expect("an agent").json(), &body);
        let nobody = DocumentKey::new(&key.realm, Kind::User, "nobody");
        assert_eq!(failed(&app, &rules, &nobody, &Counter::Password, at(17)).await, Ok(Counted::Quietly));
    }

    #[actix_web::test]
    async fn a_success_resets_only_its_own_count_and_its_own_growth() {
        let (app, key) = user().await;
        let rules = Lockout { lockout_duration: 5, lockout_duration_multiplier: 3, ..rules() };
        let locked = |minutes| is_locked(&app.views().entry(&key).expect("a user"), at(minutes));

        for start in [0, 6] {
            for expected in [Counted::Warn(2), Counted::Warn(1), Counted::Locked] {
                assert_eq!(failed(&app, &rules, &key, &Counter::Password, at(start)).await, Ok(Counted::Warn(2)));
                succeeded(&app, &key, &[Counter::Password, Counter::Mail]).await.expect("forgets");
                assert_eq!(failed(&app, &rules, &key, &Counter::App, at(start)).await, Ok(expected));
            }
        }
        assert!(locked(20) && !locked(21));
    }

    #[actix_web::test]
    async fn an_account_is_locked_for_a_time_that_grows() {
        let (app, key) = user().await;
        let rules = Lockout { login_failure_count: 1, lockout_duration: 5, lockout_duration_multiplier: 3, ..rules() };
        let locked = |minutes| is_locked(&app.views().entry(&key).expect("a user"), at(minutes));
        assert_eq!(failed(&app, &rules, &key, &Counter::Password, at(0)).await, Ok(Counted::Locked));
        assert!(locked(4) && !locked(5));
        assert_eq!(failed(&app, &rules, &key, &Counter::Password, at(4)).await, Ok(Counted::Quietly), "locked already");
        assert!(!locked(5));
        assert_eq!(failed(&app, &rules, &key, &Counter::Password, at(6)).await, Ok(Counted::Locked));
        assert!(locked(20) && !locked(21));
        assert!(quorate_app::identity::caller::is_active(Kind::User, &app.views().entry(&key).expect("a user")));
    }
}
