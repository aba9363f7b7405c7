//! Mails that wait for the realm's mail server. They are stored in the cluster, so they outlive a node (ADR 30).
//!
//! | rule                                                                   | implemented in  |
//! |------------------------------------------------------------------------|-----------------|
//! | the node that got the request makes the first attempt                  | [`enqueue`]     |
//! | the leader makes all further ones                                      | [`run`]         |
//! | G4 no mail twice: a node takes it out of the outbox before it sends it | `Mail::attempt` |
//! | G5 stored encrypted, because of addresses and links                    | `Mail::store`   |
//! | G8 given up after a time; limited together with suspended journeys     | `GIVE_UP_AFTER` |

use super::{settings::MailSettings, templates::Text};
use futures_util::{StreamExt, stream};
use miniz_oxide::{deflate::compress_to_vec, inflate::decompress_to_vec_with_limit};
use quorate_app::{
    app::{AppState, Payer, Purpose},
    state::consensus::Unavailable,
};
use quorate_base::boxed;
use quorate_crypto::secrets::{HandleKind, Minted};
use quorate_outbound::mail::Failure;
use quorate_raft::{
    Command, DurationMs, FormatLevel, Outcome, RealmPath, Timestamp, TokenHash,
    journeys::{Resume, Suspend},
    limits::MAX_JOURNEY_BYTES,
};
use serde::{Deserialize, Serialize};
use std::{cell::RefCell, collections::BTreeSet, time::Duration};

/// Prefix that tells stored mails from suspended journeys, and label of their encryption.
const PREFIX: &str = "mail:";

/// Time between two rounds of the leader, and least time before a second attempt.
const ROUND: DurationMs = DurationMs::from_secs(5);

/// Time after which a mail is dropped.
const GIVE_UP_AFTER: DurationMs = DurationMs::from_secs(15 * 60);

/// Maximum number of attempts that the leader makes at the same time.
const MAX_ATTEMPTS: usize = 8;

/// Maximum size of a stored mail after unpacking, bytes.
const MAX_UNPACKED: usize = 2 << 20;

/// Mail in the outbox. Deliberately without `Debug`.
#[derive(Serialize, Deserialize)]
struct Mail {
    realm: RealmPath,
    to: String,
    text: Text,
    posted: Timestamp,
    /// Time at which it is given up.
    expires: Timestamp,
}

/// Stores a mail, with one entry of the log, and sends it in the background. A mail that cannot be stored gets one
/// attempt.
///
/// # Errors
/// Without quorum.
pub async fn enqueue(app: &AppState, realm: &RealmPath, to: String, text: Text) -> Result<(), Unavailable> {
    enqueue_expiring(app, realm, to, text, GIVE_UP_AFTER).await
}

/// Like [`enqueue`], for a mail that is of no use after `life`.
///
/// # Errors
/// Without quorum.
#[boxed(?Send)]
pub async fn enqueue_expiring(
    app: &AppState,
    realm: &RealmPath,
    to: String,
    text: Text,
    life: DurationMs,
) -> Result<(), Unavailable> {
    let posted = app.views().now();
    let mail = Mail { realm: realm.clone(), to, text, posted, expires: posted + life.min(GIVE_UP_AFTER) };
    let (stored, sender) = (mail.store(app).await?, app.clone());
    app.mailer().in_background(async move {
        mail.attempt(&sender, stored).await;
    });
    Ok(())
}

/// Tries stored mails again whenever this node `leads`, until the future is dropped.
pub async fn run(app: AppState, leads: impl Fn() -> bool) {
    loop {
        tokio::time::sleep(Duration::from_millis(ROUND.0)).await;
        if leads() {
            retry(&app, app.views().now()).await;
        }
    }
}

/// Makes one attempt for each mail that is due at `now`. Skips the other mails of a realm whose server is away.
#[boxed(?Send)]
async fn retry(app: &AppState, now: Timestamp) {
    let stored: Vec<_> = {
        let all = app.views().journeys.pin();
        let mails = all.iter().filter(|(_, record)| record.state.starts_with(PREFIX.as_bytes()));
        mails.map(|(hash, record)| (*hash, record.clone())).collect()
    };
    let away = &RefCell::new(BTreeSet::new());
    let attempts = stream::iter(stored).for_each_concurrent(MAX_ATTEMPTS, |(hash, record)| async move {
        // Opening many mails must not hold up the thread.
        tokio::task::yield_now().await;
        let Some(mail) = Mail::open(app, &record.state) else { return };
        // A busy server makes a node store the mail again, so the pause doubles with each refusal.
        let pause = DurationMs(record.suspended.0.saturating_sub(mail.posted.0).max(ROUND.0));
        let is_due = record.suspended + pause <= now && !away.borrow().contains(&mail.realm);
        if mail.expires <= now {
            if take(app, Some(hash)).await {
                tracing::error!(
                    realm = %mail.realm,
                    "a mail was not sent: the mail server was unavailable or busy for too long"
                );
            }
        } else if is_due && mail.attempt(app, Some(hash)).await == Attempt::ServerAway {
            away.borrow_mut().insert(mail.realm);
        }
    });
    attempts.await;
}

/// Takes a mail out of the outbox. Returns whether this node has it now, and no other.
async fn take(app: &AppState, stored: Option<TokenHash>) -> bool {
    let Some(hash) = stored else { return true };
    app.propose(Command::Resume(Resume(hash)), &Payer::Server, Purpose::Upkeep).await == Ok(Outcome::Done)
}

/// Result of an attempt, as far as it matters for the realm's other mails.
#[derive(PartialEq, Eq)]
enum Attempt {
    Made,
    ServerAway,
}

impl Mail {
    /// Stores the mail. Returns its key; `None` if there is no room for it.
    async fn store(&self, app: &AppState) -> Result<Option<TokenHash>, Unavailable> {
        let packed = serde_json::to_vec(self).ok().map(|json| compress_to_vec(&json, 6));
        let sealed = packed.and_then(|packed| app.keys().encrypt(PREFIX, &packed).ok());
        let state = sealed.map(|sealed| format!("{PREFIX}{sealed}")).filter(|state| state.len() <= MAX_JOURNEY_BYTES);
        if app.format_level() < FormatLevel::L2 {
            return Ok(None);
        }
        let hash = Minted::new(HandleKind::Journey, 0).hash();
        // The record outlasts the mail, so that the leader can report the loss.
        let life = DurationMs((self.expires + DurationMs::from_secs(60)).0.saturating_sub(app.views().now().0));
        // One entry in any case: callers hide whether there is a mail by writing one, too.
        let command = state.map(|state| Command::Suspend(Suspend { hash, state: state.into_bytes().into(), life }));
        Ok(matches!(
            app.propose(command.unwrap_or(Command::Tick), &Payer::Server, Purpose::Upkeep).await?,
            Outcome::Issued { .. }
        )
        .then_some(hash))
    }

    fn open(app: &AppState, state: &[u8]) -> Option<Self> {
        let sealed = str::from_utf8(state).ok()?.strip_prefix(PREFIX)?;
        let packed = app.keys().decrypt(PREFIX, sealed, &"mail in the outbox").ok()?;
        serde_json::from_slice(&decompress_to_vec_with_limit(&packed, MAX_UNPACKED).ok()?).ok()
    }

    /// Sends the mail, which is `stored` under this key. It leaves the outbox only once the server has answered, and
    /// goes back in if the server says that it is busy.
    async fn attempt(&self, app: &AppState, stored: Option<TokenHash>) -> Attempt {
        let mut is_taken = false;
        let claim = async {
            is_taken = take(app, stored).await;
            is_taken
        };
        let cause = match self.send(app, claim).await {
            Ok(()) | Err(Failure::NotClaimed) => return Attempt::Made,
            Err(cause) => cause,
        };
        let waits = match (cause.is_temporary(), is_taken) {
            (true, false) => stored.is_some(),
            (true, true) => matches!(self.store(app).await, Ok(Some(_))),
            (false, false) => !take(app, stored).await,
            (false, true) => false,
        };
        match waits {
            true => tracing::warn!(realm = %self.realm, %cause, "mail delivery will be retried"),
            false => tracing::error!(realm = %self.realm, %cause, "a mail was not sent"),
        }
        if waits && !is_taken { Attempt::ServerAway } else { Attempt::Made }
    }

    /// Sends the mail with the realm's current settings: an administrator may have corrected them.
    async fn send(&self, app: &AppState, claim: impl Future<Output = bool>) -> Result<(), Failure> {
        let settings = MailSettings::of(app, &self.realm).map_err(|cause| Failure::Unreachable(cause.to_string()))?;
        let letter = super::compose(&settings, &self.to, &self.text)?;
        app.mailer().send_claimed(&settings.server, &letter, claim).await
    }
}

#[cfg(test)]
mod tests;
