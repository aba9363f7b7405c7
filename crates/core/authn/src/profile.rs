//! Data that authentication stores in the document of a user or agent, such as failure counts and devices. Changes are
//! decided in the log, so if two nodes count at once, both count.
//!
//! These members are not attributes. Their names begin with an underscore, and they are never shown.

pub mod device_list;

use quorate_app::{
    app::{AppState, Payer, Purpose, WriteError, put},
    guards::Writer,
    state::principal::is_administrator,
};
use quorate_base::boxed;
use quorate_raft::{DocumentKey, Precondition, Rejection, Write};
use serde_json::{Map, Value};

pub use quorate_app::state::credentials::{BOUND_DEVICES, OATH_DEVICES, WEBAUTHN_DEVICES, device_id};

/// Consecutive failed authentications.
pub const INVALID_ATTEMPTS: &str = "_invalidAttempts";
/// Number of retries per node (`RetryLimitDecisionNode`).
pub const RETRIES: &str = "_retryLimitNodeCount";
/// Profiles that devices have sent.
pub const DEVICE_PROFILES: &str = "_deviceProfiles";

/// Members of the user as a managed object that are no attributes, such as `preferences`.
pub const MANAGED: &str = "_managedObject";
/// Number of logins that journeys have counted.
pub const LOGIN_COUNT: &str = "_loginCount";
/// Terms and conditions that the user has accepted: version and time.
pub const TERMS_ACCEPTED: &str = "_termsAccepted";

/// Wrong answers to security questions in a row.
pub const WRONG_ANSWERS: &str = "_wrongAnswers";

/// Result of a change to a document.
pub enum Amended<T> {
    /// The document stays as it is.
    Kept(T),
    /// The document has changed.
    Changed {
        /// Result for the caller.
        value: T,
        /// Whether all sessions and tokens of the subject become invalid.
        ends: bool,
    },
}

/// Applies `change` to a document. The write succeeds only if the document still has the revision that `change` saw;
/// otherwise it is retried. Its subject pays. Returns `None` if the document does not exist.
///
/// # Errors
/// If the change was not written, or if other changes were always faster.
pub async fn amend<T>(
    app: &AppState,
    key: &DocumentKey,
    purpose: Purpose,
    change: impl FnMut(&mut Map<String, Value>) -> Amended<T>,
) -> Result<Option<T>, WriteError> {
    amend_with(app, None, key, purpose, &[], change).await
}

/// Like [`amend`], for a change of credentials, which depends on who makes it.
///
/// # Errors
/// As [`amend`], or if `writer` may not make the change.
pub async fn amend_as<T>(
    app: &AppState,
    writer: Writer<'_>,
    key: &DocumentKey,
    purpose: Purpose,
    change: impl FnMut(&mut Map<String, Value>) -> Amended<T>,
) -> Result<Option<T>, WriteError> {
    amend_with(app, Some(writer), key, purpose, &[], change).await
}

/// Like [`amend`] or, with a writer, [`amend_as`], with further writes in the same log entry. These are not retried.
///
/// # Errors
/// As [`amend_as`], or if one of the further writes is rejected.
pub async fn amend_with<T>(
    app: &AppState,
    writer: Option<Writer<'_>>,
    key: &DocumentKey,
    purpose: Purpose,
    further: &[Write],
    mut change: impl FnMut(&mut Map<String, Value>) -> Amended<T>,
) -> Result<Option<T>, WriteError> {
    let mut last_value = None;
    let mut attempt = |body: &mut Map<String, Value>| match change(body) {
        Amended::Kept(value) => {
            last_value = Some(value);
            Amended::Kept(())
        }
        Amended::Changed { value, ends } => {
            last_value = Some(value);
            Amended::Changed { value: (), ends }
        }
    };

    let exists = write_amended(app, writer, key, purpose, further, &mut attempt).await?;
    Ok(last_value.filter(|_| exists))
}

/// The part of [`amend_with`] that is not generic. Returns whether the user exists.
#[boxed(?Send)]
async fn write_amended<'a>(
    app: &'a AppState,
    writer: Option<Writer<'a>>,
    key: &DocumentKey,
    purpose: Purpose,
    further: &[Write],
    change: &mut dyn FnMut(&mut Map<String, Value>) -> Amended<()>,
) -> Result<bool, WriteError> {
    let payer = Payer::subject(key);
    let mut retries = app.retries(key);
    loop {
        retries.next().await?;

        let Some(entry) = app.views().entry(key) else { return Ok(false) };
        let mut body = entry.json().as_object().cloned().unwrap_or_default();
        let ends = match change(&mut body) {
            Amended::Kept(()) => return Ok(true),
            Amended::Changed { ends, .. } => ends,
        };
        let when = Precondition::Revision(entry.document.revision);
        let write = put(key.clone(), when, &Value::Object(body), entry.document.references.clone(), ends);
        let writes = [&[write], further].concat();
        let written = match writer {
            Some(writer) => app.write_as(writer, writes, &payer, purpose).await,
            None => app.write(writes, &payer, purpose).await,
        };

        match written {
            Ok(_) => return Ok(true),
            Err(WriteError::Rejected(Rejection::Stale { key: stale, .. })) if stale == *key => {}
            Err(WriteError::Rejected(Rejection::Missing(_))) => return Ok(false),
            Err(error) => return Err(error),
        }
    }
}

/// Whether an account can never be locked. This protects the administrator: locking that account out would disable the
/// administration of the cluster.
pub fn is_never_locked(key: &DocumentKey) -> bool {
    is_administrator(key)
}

/// Takes as long as storing a failure, for accounts that do not exist. Otherwise the response time would reveal that.
///
/// # Errors
/// If there is no quorum.
pub async fn simulate_write(app: &AppState) -> Result<(), WriteError> {
    app.tick().await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::future::join_all;
    use quorate_app::testing;
    use quorate_raft::{Kind, RealmPath};
    use serde_json::json;

    #[actix_web::test]
    async fn all_who_count_at_once_count() {
        let (app, _) = testing::app().await;
        let key = DocumentKey::new(&RealmPath::root(), Kind::User, "demo");
        let count = |body: &mut Map<String, Value>| {
            let so_far = body.get("_n").and_then(Value::as_u64).unwrap_or_default();
            body.insert("_n".into(), (so_far + 1).into());
            Amended::Changed { value: so_far + 1, ends: false }
        };
        assert_eq!(amend(&app, &key, Purpose::SignIn, count).await, Ok(None));
        let write = put(key.clone(), Precondition::Any, &json!({"username": "demo"}), Vec::new(), false);
        testing::write(&app, vec![write]).await.expect("writes");
        let generation = app.views().entry(&key).expect("a user").document.generation;
        let mut seen: Vec<_> = join_all((0..8).map(|_| amend(&app, &key, Purpose::SignIn, count))).await;
        seen.sort_by_key(|counted| counted.clone().ok().flatten());
        assert_eq!(seen, (1..=8).map(|n| Ok(Some(n))).collect::<Vec<_>>());
        let entry = app.views().entry(&key).expect("a user");
        assert_eq!((entry.document.generation, &entry.json()["username"]), (generation, &json!("demo")));
        let kept = amend(&app, &key, Purpose::SignIn, |_| Amended::Kept(7)).await;
        assert_eq!(kept, Ok(Some(7)));
        assert_eq!(app.views().entry(&key).expect("a user").document.revision, entry.document.revision);
    }
}
