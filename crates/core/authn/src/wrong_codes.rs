//! Hard limit on consecutive wrong codes of an account (NIST SP 800-63B §5.2.2). A pause alone only slows the guessing
//! of six digits.
//!
//! An attempt is counted in the log before its code is verified, so concurrent attempts cannot exceed the limit. A
//! correct code resets its own count. A recovery code and the action `unlock` reset all counts.

use crate::{
    lockout::Counter,
    profile::{Amended, amend, simulate_write},
};
use quorate_app::{
    app::{AppState, Purpose, WriteError},
    state::credentials::{MAX_WRONG_CODES, WRONG_CODES},
};
use quorate_raft::DocumentKey;
use serde_json::{Map, Value, json};

/// Kind of secret that a node verifies beside the password.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Code {
    /// Code of a registered authenticator app.
    App,
    /// Code that was sent by mail.
    Mail,
    /// Answers to security questions.
    Answers,
    /// Recovery code. It is too long to be guessed, so it has no hard limit.
    Recovery,
    /// First code of an app that is being enrolled. The caller has its key, so there is nothing to guess.
    Enrolment,
}

impl Code {
    /// Returns its count in the account lockout, if it has one.
    pub const fn lockout_counter(self) -> Option<Counter> {
        match self {
            Self::App => Some(Counter::App),
            Self::Mail => Some(Counter::Mail),
            Self::Answers => Some(Counter::Answers),
            Self::Recovery => Some(Counter::Recovery),
            Self::Enrolment => None,
        }
    }

    /// Returns the name of its count, if it has one.
    const fn counter(self) -> Option<&'static str> {
        match self {
            Self::App => Some("app"),
            Self::Mail => Some("mail"),
            Self::Answers => Some("answers"),
            Self::Recovery | Self::Enrolment => None,
        }
    }
}

/// Counts an attempt as wrong. Returns false if the limit was reached before: the code must not be verified then.
///
/// # Errors
/// If the attempt was not counted.
pub async fn admit(app: &AppState, user: &DocumentKey, code: Code) -> Result<bool, WriteError> {
    let Some(counter) = code.counter() else { return Ok(true) };
    let admitted = amend(app, user, Purpose::SignIn, |body| {
        let count = body.get(WRONG_CODES).and_then(|counts| counts[counter].as_u64()).unwrap_or_default();
        if count >= MAX_WRONG_CODES {
            return Amended::Kept(false);
        }
        if let Value::Object(counts) = body.entry(WRONG_CODES).or_insert_with(|| json!({})) {
            counts.insert(counter.into(), (count + 1).into());
        }
        Amended::Changed { value: true, ends: false }
    });
    match admitted.await? {
        Some(is_admitted) => Ok(is_admitted),
        // A registration has no account yet.
        None => simulate_write(app).await.map(|()| true),
    }
}

/// Resets the counts that a correct code of this kind ends.
///
/// # Errors
/// If the change was not written.
pub async fn succeeded(app: &AppState, user: &DocumentKey, code: Code) -> Result<(), WriteError> {
    let reset = amend(app, user, Purpose::SignIn, |body| {
        let has_changed = if code == Code::Recovery { body.remove(WRONG_CODES).is_some() } else { reset(body, code) };
        if has_changed { Amended::Changed { value: (), ends: false } } else { Amended::Kept(()) }
    });
    reset.await.map(drop)
}

/// Removes one count from a user's document. Returns whether there was one.
pub fn reset(user: &mut Map<String, Value>, code: Code) -> bool {
    let Some((Value::Object(counts), counter)) = user.get_mut(WRONG_CODES).zip(code.counter()) else { return false };
    let was_counted = counts.remove(counter).is_some();
    if counts.is_empty() {
        user.remove(WRONG_CODES);
    }
    was_counted
}
