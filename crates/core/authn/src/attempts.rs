//! Brute-force protection. Failed attempts to authenticate are counted in the log, for all nodes together. Too many
//! failures block further attempts for some time: a pause (ADR 54).
//!
//! | counted by                   | limits                                 | setting                            |
//! |------------------------------|----------------------------------------|------------------------------------|
//! | account and address together | guessing one password from one place   | `attempts.per_account_and_address` |
//! | address                      | trying many accounts from one place    | `attempts.per_address`             |
//! | account, from any address    | guessing one password from many places | `attempts.per_account`             |
//!
//! The third counter exists for users only. OAuth 2.0 clients, agents and `amAdmin` have none: attackers who know the
//! name could lock them out permanently.
//!
//! An address may be shared, for example by an office, a mobile carrier or the clients of an unconfigured proxy. A
//! pause must not let attackers lock out the others. So some attempts are still verified during a pause, and succeed if
//! the secret is correct:
//!
//! | pause of    | attempts that are still verified                              |
//! |-------------|---------------------------------------------------------------|
//! | the address | attempts for accounts that exist; `amAdmin`; familiar callers |
//! | the account | familiar callers                                              |
//!
//! A caller is familiar if the account was used successfully from the same address with the same program in the last 30
//! days. Failures during a pause have their own counters with the same limits, so a pause at most doubles the number of
//! guesses.
//!
//! All other attempts are rejected without verification. Wrong secrets get the same response after the same time, so a
//! pause does not reveal which accounts exist.

use crate::{lockout, settings::AuthenticationSettings};
use actix_web::rt::time::sleep_until;
use quorate_app::{
    app::{AppState, Payer, Purpose, WriteError, consistent::Consistent, login_limits::AttemptLimits, settling},
    identity::{origin, sessions},
    state::{consensus::Unavailable, principal::is_administrator},
};
use quorate_base::boxed;
use quorate_crest as crest;
use quorate_crypto::secrets;
use quorate_raft::{
    Command, DocumentKey, DurationMs, Kind, Outcome, Rejection, TokenHash,
    attempts::{ClearFailures, Count, NoteFailure},
    limits::MAX_ATTEMPTS,
};
use serde_json::json;
use std::{
    cell::RefCell,
    collections::HashSet,
    net::{IpAddr, Ipv6Addr},
    time::Duration,
};
use tokio::time::Instant;

/// Time for which a caller stays familiar after a success.
const FAMILIAR: DurationMs = DurationMs::from_secs(30 * 24 * 3600);

/// Time after which an attempt is rejected during a pause. It is longer than verifying a secret takes, so the response
/// time does not show whether the secret was verified.
const TURNED_AWAY_AFTER: Duration = Duration::from_millis(500);

/// Attempt to authenticate.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Attempt {
    account: DocumentKey,
    from: Option<IpAddr>,
    /// Distinguishes callers at one address, see [`origin::client::Visitor`].
    habits: String,
}

/// Reason why an attempt was not decided.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AttemptError {
    /// Too many attempts have failed; the caller may retry after this time.
    #[error("too many failed attempts")]
    Paused(DurationMs),
    /// No decision was possible.
    #[error(transparent)]
    Unavailable(#[from] Unavailable),
}

impl Attempt {
    /// Creates an attempt to authenticate as the owner of the document `account`, which need not exist. `from` is the
    /// address that [`origin::address`] returns.
    pub fn new(account: DocumentKey, from: Option<IpAddr>) -> Self {
        match origin::client::current().filter(|visitor| from == Some(visitor.client().ip)) {
            Some(visitor) => Self { account, from: Some(visitor.counted()), habits: visitor.habits() },
            None => Self { account, from, habits: String::new() },
        }
    }

    /// Returns the attempt with a second factor for `account`. It has counters of its own.
    pub fn second_factor(account: &DocumentKey, from: Option<IpAddr>) -> Self {
        // Names contain no line breaks, so this cannot be the name of an account.
        Self::new(DocumentKey::new(&account.realm, account.kind, &format!("{}\nsecond factor", account.id)), from)
    }

    /// Returns the remaining time of the longest pause on its counters, whether or not it keeps this caller out.
    pub fn pause(&self, app: &AppState) -> Option<DurationMs> {
        self.counts(&app.login_limits().limits).pause(app)
    }

    fn is_for_administrator(&self) -> bool {
        is_administrator(&self.account)
    }

    /// Whether the account exists. Second factors have their own counters: their key is the user's name, followed by
    /// more text on a second line.
    fn is_for_somebody(&self, app: &AppState) -> bool {
        let DocumentKey { realm, kind, id } = &self.account;
        let name = id.split('\n').next().unwrap_or_default();
        app.views().document(realm, *kind, name).is_some()
    }

    /// Returns the counters for this attempt, with their limits.
    fn counts(&self, limits: &AttemptLimits) -> Counts {
        let DocumentKey { realm, kind, id } = &self.account;
        let from = self.from.map(network);
        let kind_name = format!("{kind:?}");
        let count = |limit: u32, window, parts: serde_json::Value| Count {
            key: TokenHash(secrets::sha256(parts.to_string().as_bytes())),
            limit,
            window,
            pause: limits.pause,
        };
        let everywhere = *kind == Kind::User && !self.is_for_administrator();
        Counts {
            pair: from.as_ref().map(|from| {
                let parts = json!(["account and address", realm.as_str(), kind_name, &**id, from]);
                count(limits.per_account_and_address, limits.window, parts)
            }),
            address: from.map(|from| count(limits.per_address, limits.window, json!(["address", from]))),
            account: everywhere.then(|| {
                let parts = json!(["account", realm.as_str(), kind_name, &**id]);
                count(limits.per_account, limits.account_window, parts)
            }),
        }
    }

    /// Returns the key under which the log records that the caller is familiar.
    fn record(&self, counts: &Counts) -> Option<TokenHash> {
        counts.pair.map(|pair| derived(&pair.key, "familiar", &self.habits))
    }

    /// Decides whether the attempt is verified, and which counters apply to it.
    fn gate(&self, app: &AppState) -> Gate {
        self.gate_by(app, self.counts(&app.login_limits().limits))
    }

    fn gate_by(&self, app: &AppState, counts: Counts) -> Gate {
        let Some(pause) = counts.pause(app) else { return Gate::Open(counts) };
        let in_pause = |count: Option<Count>, who: &str| {
            count.map(|count| Count { key: derived(&count.key, "during a pause", who), ..count })
        };
        let is_familiar = self.record(&counts).is_some_and(|key| app.views().attempts(&key).is_some());
        let of_address_alone = Counts { address: None, ..counts }.pause(app).is_none();
        let others = if is_familiar {
            Counts { pair: in_pause(counts.pair, &self.habits), address: None, account: None }
        } else if of_address_alone && self.is_for_administrator() {
            Counts { pair: in_pause(counts.pair, ""), address: None, account: None }
        } else if of_address_alone && self.is_for_somebody(app) {
            let Counts { pair, address, account } = counts;
            Counts { pair: in_pause(pair, ""), address: in_pause(address, ""), account: in_pause(account, "") }
        } else {
            return Gate::Closed(counts, pause);
        };
        match others.pause(app) {
            None => Gate::Ajar(others, pause),
            Some(_) => Gate::Closed(counts, pause),
        }
    }
}

/// Cache of attempts that succeeded while none of their counters had failures and nothing had to be written. Most
/// requests come from the same callers, and looking up their counters takes a third of the time of an introspection.
#[derive(Default)]
struct SuccessCache {
    /// Epoch of the counters for which the cache is valid.
    epoch: u64,
    attempts: HashSet<Attempt, foldhash::quality::RandomState>,
}

impl SuccessCache {
    /// Largest number of attempts cached per thread.
    const MOST: usize = 1024;

    /// Whether the attempt is cached and the counters have not changed since.
    fn holds(app: &AppState, attempt: &Attempt) -> bool {
        let epoch = app.views().attempts_epoch();
        CALM.with_borrow(|calm| calm.epoch == epoch && calm.attempts.contains(attempt))
    }

    /// Adds an attempt to the cache; `epoch` was read before the counters were.
    fn note(epoch: u64, attempt: &Attempt) {
        CALM.with_borrow_mut(|calm| {
            if calm.epoch != epoch || calm.attempts.len() >= Self::MOST {
                *calm = Self { epoch, attempts: HashSet::default() };
            }
            calm.attempts.insert(attempt.clone());
        });
    }
}

thread_local! {
    static CALM: RefCell<SuccessCache> = RefCell::default();
}

/// Effect of a pause on an attempt.
enum Gate {
    /// There is no pause.
    Open(Counts),
    /// The secret is verified, but the response to a wrong secret does not show it.
    Ajar(Counts, DurationMs),
    /// The attempt is rejected without verification.
    Closed(Counts, DurationMs),
}

/// Counters of an attempt.
#[derive(Clone, Copy)]
struct Counts {
    pair: Option<Count>,
    address: Option<Count>,
    account: Option<Count>,
}

impl Counts {
    fn all(&self) -> impl Iterator<Item = &Count> {
        [&self.pair, &self.address, &self.account].into_iter().flatten()
    }

    /// Returns the counters that a success resets. The counter of the address is not reset; otherwise attackers could
    /// reset it with an account of their own.
    fn cleared(&self) -> impl Iterator<Item = &Count> {
        [&self.pair, &self.account].into_iter().flatten()
    }

    /// Returns the remaining time of the longest pause.
    fn pause(&self, app: &AppState) -> Option<DurationMs> {
        self.all().filter_map(|count| pause(app, count)).max()
    }
}

/// Returns the remaining time of one counter's pause.
fn pause(app: &AppState, count: &Count) -> Option<DurationMs> {
    let counter = app.views().attempts(&count.key).filter(|counter| counter.paused)?;
    Some(DurationMs(counter.until.0.saturating_sub(app.views().log_time().0)))
}

/// Derives the key of an additional counter from the key of another one.
fn derived(key: &TokenHash, purpose: &str, who: &str) -> TokenHash {
    TokenHash(secrets::sha256(&[&key.0, purpose.as_bytes(), b"\n", who.as_bytes()].concat()))
}

/// Returns the text by which an address is counted. IPv6 addresses are counted by their /64 network.
pub fn network(address: IpAddr) -> String {
    match address.to_canonical() {
        IpAddr::V4(address) => address.to_string(),
        IpAddr::V6(address) => {
            let [a, b, c, d, ..] = address.segments();
            format!("{}/64", Ipv6Addr::new(a, b, c, d, 0, 0, 0, 0))
        }
    }
}

/// Returns how long attempts like this one are still blocked, according to the local views.
pub fn blocked(app: &AppState, attempt: &Attempt) -> Option<DurationMs> {
    if SuccessCache::holds(app, attempt) {
        return None;
    }
    match attempt.gate(app) {
        Gate::Open(_) | Gate::Ajar(..) => None,
        Gate::Closed(_, pause) => Some(pause),
    }
}

/// Counts a failure. When this returns, all nodes know of it.
///
/// # Errors
/// If no decision was possible. The caller must not report the failed attempt then, because it was not counted.
#[boxed(?Send)]
pub async fn failed(app: &AppState, attempt: &Attempt) -> Result<(), Unavailable> {
    let (Gate::Open(counts) | Gate::Ajar(counts, _) | Gate::Closed(counts, _)) = attempt.gate(app);
    let open = |count: &&Count| count.limit > 0 && pause(app, count).is_none();
    let counted: Vec<Count> = counts.all().filter(open).copied().collect();
    if counted.is_empty() {
        return Ok(());
    }
    app.propose(Command::NoteFailure(NoteFailure(counted.clone())), &Payer::Server, Purpose::SignIn).await?;
    for count in counted.iter().filter(|count| pause(app, count).is_some()) {
        report(attempt, count, counts.address.is_some_and(|address| address.key == count.key));
    }
    Ok(())
}

/// Logs the start of a pause.
fn report(attempt: &Attempt, count: &Count, of_address: bool) {
    let DocumentKey { realm, kind, .. } = &attempt.account;
    let address = attempt.from.map(tracing::field::display);
    let seconds = count.pause.0 / 1000;
    match of_address {
        true => tracing::warn!(
            address,
            seconds,
            "too many failed logins from one address: wrong passwords from it are temporarily blocked. If it is a \
             proxy of yours, name it in `trusted_proxies`"
        ),
        false => tracing::warn!(
            address,
            seconds,
            ?kind,
            %realm,
            "too many failed logins for one account: it is temporarily blocked, except for known callers"
        ),
    }
}

/// Resets the failure counters of the account after a success, and records the caller as familiar. Writes nothing if
/// nothing has changed. If a pause has started since [`blocked`] was checked, the attempt is rejected even though the
/// secret is correct.
///
/// # Errors
/// [`AttemptError`] means that the attempt has not succeeded.
pub async fn succeeded(app: &AppState, attempt: &Attempt) -> Result<(), AttemptError> {
    if SuccessCache::holds(app, attempt) {
        return Ok(());
    }
    let epoch = app.views().attempts_epoch();
    let usual = attempt.counts(&app.login_limits().limits);
    // If a pause starts before the log decides, other counters may apply: check twice.
    for _ in 0..2 {
        let (counts, is_open) = match attempt.gate_by(app, usual) {
            Gate::Open(counts) => (counts, true),
            Gate::Ajar(counts, _) => (counts, false),
            Gate::Closed(_, pause) => return Err(AttemptError::Paused(pause)),
        };
        if !counts.cleared().any(|count| app.views().attempts(&count.key).is_some()) {
            remember(app, attempt, &usual).await;
            if is_open {
                SuccessCache::note(epoch, attempt);
            }
            return Ok(());
        }
        let clear = counts.cleared().map(|count| count.key).collect();
        match app
            .propose(
                Command::ClearFailures(ClearFailures { clear, unless: Vec::new() }),
                &Payer::Server,
                Purpose::SignIn,
            )
            .await?
        {
            Outcome::Rejected(Rejection::Paused) => {}
            Outcome::Rejected(_) => return Err(Unavailable::Unknown.into()),
            Outcome::Done | Outcome::Issued { .. } | Outcome::Written(_) => {
                remember(app, attempt, &usual).await;
                return Ok(());
            }
        }
    }
    Err(AttemptError::Paused(blocked(app, attempt).unwrap_or_default()))
}

/// Records the caller as familiar, if it is not yet. Half of the space for counters is reserved for failures.
async fn remember(app: &AppState, attempt: &Attempt, counts: &Counts) {
    let is_limited = counts.all().any(|count| count.limit > 0);
    let has_room = || attempt.is_for_administrator() || app.views().attempts.len() < MAX_ATTEMPTS / 2;
    if let Some(key) = attempt.record(counts)
        && is_limited
        && app.views().attempts(&key).is_none()
        && has_room()
    {
        let record = Count { key, limit: u32::MAX, window: FAMILIAR, pause: DurationMs::default() };
        // The login has succeeded even if this fails.
        if let Err(error) =
            app.propose(Command::NoteFailure(NoteFailure(vec![record])), &Payer::Server, Purpose::SignIn).await
        {
            tracing::debug!(%error, "failed to record a known caller");
        }
    }
}

/// Runs `verify` with brute-force protection, and returns whether the attempt succeeded. If the attempt is blocked,
/// `verify` does not run. The result is returned only after it has been counted.
///
/// # Errors
/// [`AttemptError`] if the attempt is blocked or was not decided.
pub async fn guarded(
    state: Consistent<'_>,
    attempt: &Attempt,
    verify: impl Future<Output = Result<bool, Unavailable>>,
) -> Result<bool, AttemptError> {
    let start = Instant::now();
    let decided = decide(&state, attempt, verify).await;
    if !matches!(decided, Ok(true)) {
        settling::login::note_rejection();
    }
    if matches!(decided, Err(AttemptError::Paused(_))) {
        sleep_until(start + TURNED_AWAY_AFTER).await;
    }
    decided
}

async fn decide(
    app: &AppState,
    attempt: &Attempt,
    verify: impl Future<Output = Result<bool, Unavailable>>,
) -> Result<bool, AttemptError> {
    let pause = match SuccessCache::holds(app, attempt) {
        true => None,
        false => match attempt.gate(app) {
            Gate::Open(_) => None,
            Gate::Ajar(_, pause) => Some(pause),
            Gate::Closed(_, pause) => return Err(AttemptError::Paused(pause)),
        },
    };
    if verify.await? {
        return succeeded(app, attempt).await.map(|()| true);
    }
    failed(app, attempt).await?;
    match pause {
        None => Ok(false),
        Some(pause) => {
            lock_out(app, &attempt.account).await?;
            Err(AttemptError::Paused(pause))
        }
    }
}

/// Counts a wrong password for the realm's account lockout. Normally callers do that, but during a pause they do not
/// learn of the failure.
#[boxed(?Send)]
async fn lock_out(app: &AppState, account: &DocumentKey) -> Result<(), Unavailable> {
    if account.kind != Kind::User {
        return Ok(());
    }
    let rules = AuthenticationSettings::of(app, &account.realm).accountlockout;
    match lockout::failed(app, &rules, account, &lockout::Counter::Password, sessions::now(app)).await {
        Ok(_) => Ok(()),
        Err(WriteError::Unavailable(unavailable)) => Err(unavailable),
        Err(WriteError::Rejected(_) | WriteError::Denied(_)) => Err(Unavailable::Overloaded),
    }
}

impl From<AttemptError> for crest::Error {
    /// Returns 429 with AM's error code 121 and the time to wait. During a lockout, the response does not depend on the
    /// password.
    fn from(stopped: AttemptError) -> Self {
        match stopped {
            AttemptError::Paused(pause) => Self::new(429, "Too Many Authentication Attempts!!")
                .with_detail(json!({ "errorCode": "121" }))
                .with_retry_after(pause),
            AttemptError::Unavailable(unavailable) => unavailable.into(),
        }
    }
}

#[cfg(test)]
mod tests;
