//! Properties that hold for any sequence of commands. See the invariants (`R-…`) of the crate, and `scripts/` for examples.
//!
//! | property                                                           | test                                     |
//! |--------------------------------------------------------------------|------------------------------------------|
//! | R-1, G9 a snapshot restores the state, and its bytes are the same  | `replicas_agree`                         |
//! | R-2, G6 a clock that runs backwards changes nothing                | `time_never_runs_backwards`              |
//! | R-7, G8 expired items leave nothing behind                         | `expired_items_leave_nothing_behind`     |
//! | G4 at most one token is issued for a code                          | `a_code_yields_one_token`                |
//! | RFC 9700 §4.14.2 one refresh token of a grant is valid             | `a_refresh_token_has_one_successor`      |
//! | G3, G4 revoked or expired items never return                       | `revoked_items_stay_revoked`             |
//! | grant sets equal a simple model without indexes                    | `grant_sets_agree_with_plain_maps`       |
//! | so do sessions; a subject never exceeds its quota                  | `sessions_agree_with_a_plain_map`        |
//! | failures are limited until the pause begins                        | `failed_attempts_never_exceed_the_limit` |
//! | a transaction is used once, after its other steps, in its lifetime | `a_transaction_is_used_once`             |
//! | a suspended journey goes on once, while its link is valid          | `a_journey_goes_on_once`                 |
//! | documents equal a simple model; proposals are atomic               | `documents_agree_with_a_plain_map`       |

use crate::simulation::seeds::cases;
use crate::support::{
    model::{PlainDocuments, PlainGrants, PlainSessions},
    replica::Replica,
    words,
};
use proptest::{collection::vec, prelude::*, sample::select};
use quorate_raft::{
    Batch, Command, DocumentKey, DurationMs, FormatLevel, Kind, Outcome, Proposal, ProposalId, RealmPath, Rejection,
    State, Timestamp, TokenHash,
    attempts::Counter,
    documents::{Change, Precondition, RemoveRealm, Write, WriteDocuments},
    formats::Leveled,
    grant_sets::{NewToken, RedeemCode, RedeemWithRefresh, StartGrant, devices::DeviceStep, refresh::Refresh},
    journeys::{Resume, Suspend},
    limits::{MAX_ATTEMPTS, MAX_JOURNEY_BYTES, MAX_JOURNEYS_BYTES, MAX_TRANSACTIONS_OF, PROPOSAL_WINDOW_MS},
    sessions::{DestroySession, DestroySessionsOf, Exceeded, Quota, TouchSession},
    transactions::{Step, Transact},
};
use std::collections::{BTreeMap, BTreeSet};

/// Log: entries with the leader's timestamp and a batch of proposals.
type Log = Vec<Batch>;

fn client() -> impl Strategy<Value = &'static str> {
    prop_oneof![4 => Just("web"), 1 => Just("evil")]
}

fn realm() -> impl Strategy<Value = RealmPath> {
    prop_oneof![6 => Just(words::alpha()), 1 => Just(RealmPath::from("/beta"))]
}

/// Lifetimes up to two minutes.
fn duration() -> impl Strategy<Value = DurationMs> {
    (0..120_000u64).prop_map(DurationMs)
}

fn redirect() -> impl Strategy<Value = Option<&'static str>> {
    prop_oneof![6 => Just(None), 1 => Just(Some("https://registered")), 1 => Just(Some("https://other"))]
}

fn pkce() -> impl Strategy<Value = Option<&'static str>> {
    prop_oneof![6 => Just(None), 2 => Just(Some("v1")), 1 => Just(Some("v2"))]
}

/// Any command about grants. Few names, so that commands affect each other: four tokens, three codes with four
/// redemptions each, two grants.
fn grant_command() -> impl Strategy<Value = Command> {
    let token =
        || prop_oneof![(0..4u8).prop_map(|n| format!("a{n}")), (0..3u8, 0..4u8).prop_map(|(c, n)| issued_token(c, n))];
    prop_oneof![
        3 => (0..4u8, realm(), client(), duration())
            .prop_map(|(n, realm, client, ttl)| words::issue(&format!("a{n}"), &realm, client, ttl)),
        3 => (0..3u8, realm(), client(), redirect(), pkce(), duration()).prop_map(|(n, realm, client, redirect, pkce, ttl)| {
            let family = format!("g{}", n % 2);
            let ttl = DurationMs(8 * ttl.0); // some exceed the limit
            words::code(&format!("c{n}"), words::authorization(&family, &realm, client, redirect, pkce), ttl)
        }),
        6 => (0..3u8, 0..4u8, realm(), client(), redirect(), pkce(), duration()).prop_map(
            |(code, redeemer, realm, client, redirect, pkce, ttl)| {
                let name = issued_token(code, redeemer);
                let new_token = match redeemer {
                    0 => NewToken::ClientBased { jti: words::hash(&name), ttl },
                    _ => NewToken::Opaque(words::new_access(&name, &realm, client, "demo", ttl)),
                };
                words::redeem(&format!("c{code}"), &realm, client, redirect, pkce, new_token)
            }
        ),
        3 => (token(), realm(), client()).prop_map(|(name, realm, client)| words::revoke(&name, &realm, client)),
        1 => (select(vec!["g0", "g1", "a0", "a1"]), 0..2_000_000u64)
            .prop_map(|(grant, until)| words::revoke_grant(grant, Timestamp(until))),
        1 => Just(Command::Tick),
    ]
}

/// Commands about refresh tokens and devices: two grants, whose tokens are replaced up to three times.
fn refresh_command() -> impl Strategy<Value = Command> {
    let new_token = |name: String, client: &str, ttl| match ttl {
        DurationMs(0..30_000) => NewToken::ClientBased { jti: words::hash(&name), ttl },
        _ => NewToken::Opaque(words::new_access(&name, &words::alpha(), client, "demo", ttl)),
    };
    let token = (0..2u8, 0..3u8).prop_map(|(family, count)| format!("r{family}.{count}"));
    prop_oneof![
        2 => (0..2u8, 0..4u8, duration()).prop_map(move |(n, redeemer, ttl)| {
            let redeem = words::redeem(&format!("c{n}"), &words::alpha(), "web", None, None,
                new_token(format!("c{n} with refresh {redeemer}"), "web", ttl));
            words::with_refresh(redeem, words::new_refresh(&format!("r{n}"), Some(ttl)))
        }),
        6 => (token, client(), any::<u32>(), duration(), any::<bool>()).prop_map(move |(token, client, n, ttl, keeps)| {
            let next = (!keeps).then_some(Some(DurationMs(2 * ttl.0)));
            words::refresh(&token, &words::alpha(), client, next, DurationMs(ttl.0 / 8), new_token(format!("n{n}"), client, ttl))
        }),
        1 => (0..2u8, duration()).prop_map(move |(n, ttl)| {
            let authorization = words::authorization(&format!("g{n}"), &words::alpha(), "web", None, None);
            let refresh = words::new_refresh(&format!("r{n}"), Some(ttl));
            words::start_grant(&format!("d{n}"), authorization, new_token(format!("d{n}"), "web", ttl), Some(refresh))
        }),
        3 => (0..3u8, 0..5u8, duration()).prop_map(|(n, step, ttl)| {
            let authorization = || words::authorization("g0", &words::alpha(), "web", None, None);
            match step {
                0 | 1 => words::open_device(&format!("d{n}"), &format!("u{}", n % 2), "web", DurationMs(5000), ttl),
                2 => words::device(&format!("d{n}"), DeviceStep::Decide(Some(authorization()))),
                3 => words::device(&format!("d{n}"), DeviceStep::Decide(None)),
                _ => words::device(&format!("d{n}"), DeviceStep::Poll),
            }
        }),
    ]
}

/// Name of the token that a client gets for a code.
fn issued_token(code: u8, redeemer: u8) -> String {
    format!("c{code} for {redeemer}")
}

fn other_command() -> impl Strategy<Value = Command> {
    prop_oneof![
        2 => (0..3u8, 0..600_000u64).prop_map(|(n, until)| words::spend(&format!("k{n}"), Timestamp(until))),
        2 => (0..3u8, 0..600_000u64).prop_map(|(n, until)| words::blacklist(&format!("j{n}"), Timestamp(until))),
        6 => session_command(),
        2 => attempt_command(),
        4 => transaction_command(),
        2 => journey_command(),
        2 => document_command(),
    ]
}

/// Any command about sessions, with few names and two users.
pub fn session_command() -> impl Strategy<Value = Command> {
    let session = || (0..6u8).prop_map(|n| format!("s{n}"));
    let user = || select(vec!["demo", "other"]);
    let exceeded = select(vec![
        Exceeded::DestroyNextExpiring,
        Exceeded::DestroyOldest,
        Exceeded::DestroyAll,
        Exceeded::DenyAccess,
    ]);
    let quota = prop_oneof![
        1 => Just(None),
        3 => (0..3u32, exceeded).prop_map(|(limit, exceeded)| Some(Quota { limit, exceeded })),
    ];
    let replaces = prop_oneof![3 => Just(None), 1 => session().prop_map(Some)];
    prop_oneof![
        2 => (session(), user(), duration(), duration())
            .prop_map(|(name, user, max, idle)| words::login(&name, &words::alpha(), user, max, idle)),
        6 => (session(), user(), duration(), duration(), quota, replaces).prop_map(|(name, user, max, idle, quota, replaces)| {
            words::start(&name, words::session(&words::alpha(), user, max, idle), quota, replaces.as_deref())
        }),
        2 => session().prop_map(|name| Command::TouchSession(TouchSession(words::hash(&name)))),
        2 => session().prop_map(|name| Command::DestroySession(DestroySession(words::hash(&name)))),
        3 => (session(), select(vec!["a=1", "a=2", "a", "b=1", "Locale"]))
            .prop_map(|(name, change)| words::update(&name, &[change])),
        1 => user().prop_map(|user| Command::DestroySessionsOf(DestroySessionsOf(words::user(&words::alpha(), user)))),
    ]
}

pub fn attempt_command() -> impl Strategy<Value = Command> {
    let key = || (0..3u8).prop_map(|n| format!("k{n}"));
    prop_oneof![
        4 => (key(), 0..4u32, duration(), duration())
            .prop_map(|(key, limit, window, pause)| words::fail(&key, limit, window, pause)),
        1 => (key(), key()).prop_map(|(key, other)| words::pass(&key, Some(&other))),
    ]
}

/// Any command about transactions: three transactions, two sessions, two actions to confirm.
fn transaction_command() -> impl Strategy<Value = Command> {
    let step = (0..4u8, select(vec!["s0", "s0", "s0", "s1"]), select(vec!["w0", "w0", "w0", "w1"]), duration());
    (0..3u8, step).prop_map(|(n, (step, by, what, life))| {
        let name = format!("t{n}");
        match step {
            0 => words::open(&name, "demo", by, what, life),
            1 => words::transact(&name, Step::Begin(words::hash(by))),
            2 => words::transact(&name, Step::Complete(words::hash(by))),
            _ => words::transact(&name, Step::Use(words::hash(what))),
        }
    })
}

/// Any command about three suspended journeys.
fn journey_command() -> impl Strategy<Value = Command> {
    (0..3u8, 0..3u8, duration()).prop_map(|(n, step, life)| match step {
        0 => words::suspend(&format!("l{n}"), usize::from(n), life),
        _ => Command::Resume(Resume(words::hash(&format!("l{n}")))),
    })
}

/// Few documents in few realms, which reference each other.
fn document_key() -> impl Strategy<Value = DocumentKey> {
    let realm = select(vec!["/", "/alpha", "/alpha/beta"]);
    let plain = (realm, select(vec![Kind::User, Kind::PolicySet, Kind::Policy, Kind::Api]), select(vec!["a", "b"]));
    prop_oneof![
        3 => plain.prop_map(|(realm, kind, id)| DocumentKey::new(&RealmPath::from(realm), kind, id)),
        1 => select(vec!["/alpha", "/alpha/beta", "/Alpha"])
            .prop_map(|path| DocumentKey::new(&RealmPath::root(), Kind::Realm, path)),
    ]
}

fn precondition() -> impl Strategy<Value = Precondition> {
    prop_oneof![
        5 => Just(Precondition::Any),
        1 => Just(Precondition::Absent),
        1 => Just(Precondition::Present),
        1 => (1..30u64).prop_map(|index| Precondition::Revision(quorate_raft::LogPosition::new(index, 0))),
    ]
}

fn document_write() -> impl Strategy<Value = Write> {
    let change = prop_oneof![
        3 => (vec(document_key(), 0..3), any::<bool>(), 0..9u8)
            .prop_map(|(references, new_generation, n)| Change::Put { body: vec![n].into(), references, new_generation }),
        1 => Just(Change::Delete),
        1 => Just(Change::Keep),
    ];
    (document_key(), precondition(), change).prop_map(|(key, when, change)| Write { key, when, change })
}

pub fn document_command() -> impl Strategy<Value = Command> {
    prop_oneof![
        8 => vec(document_write(), 1..4).prop_map(|writes| Command::WriteDocuments(WriteDocuments(writes))),
        1 => select(vec!["/alpha", "/alpha/beta"]).prop_map(|path| Command::DeleteRealm(RealmPath::from(path))),
        1 => (select(vec!["/alpha", "/alpha/beta"]), precondition()).prop_map(|(path, when)| {
            Command::RemoveRealm(RemoveRealm { realm: RealmPath::from(path), when })
        }),
    ]
}

/// The leader's clock advances by up to `most` milliseconds, and sometimes runs backwards. Some proposals appear more
/// than once, and some have a deadline that is too early or too late.
pub fn log(command: impl Strategy<Value = Command> + 'static, most: i64) -> impl Strategy<Value = Log> {
    let step = prop_oneof![6 => 0..most, 1 => Just(0), 1 => -most..0];
    let deadline = prop_oneof![9 => 1..=PROPOSAL_WINDOW_MS, 1 => 0..2 * PROPOSAL_WINDOW_MS];
    let proposal = (command, deadline, prop_oneof![9 => any::<u128>(), 1 => 0..4u128]);
    vec((step, vec(proposal, 1..4)), 1..60).prop_map(|entries| {
        let mut now = 0i64;
        let mut said: BTreeMap<ProposalId, Proposal> = BTreeMap::new();
        let mut latest = 0;
        let entries = entries.into_iter().map(|(step, proposals)| {
            now = (now + step).max(0);
            latest = now.max(latest);
            let proposals = proposals.into_iter().map(|(command, time_limit, id)| {
                let proposal =
                    Proposal { id: ProposalId(id), deadline: Timestamp(latest.unsigned_abs() + time_limit), command };
                said.entry(proposal.id).or_insert(proposal).clone()
            });
            Batch { at: Timestamp(now.unsigned_abs()), proposals: proposals.collect() }
        });
        entries.collect()
    })
}

pub fn everything() -> impl Strategy<Value = Command> {
    prop_oneof![4 => grant_command(), 2 => refresh_command(), 2 => other_command()]
}

/// Returns every live access token in the state.
fn live(state: &State) -> impl Iterator<Item = &TokenHash> {
    state.grants.iter().flat_map(|shard| shard.access().iter().map(|(hash, _)| hash))
}

/// Returns the same log, in which only copies of one proposal create the same handle, because handles are random.
fn only_copies(mut log: Log) -> Log {
    let mut makers: BTreeMap<TokenHash, Proposal> = BTreeMap::new();
    for proposal in log.iter_mut().flat_map(|batch| &mut batch.proposals) {
        let made = match &proposal.command {
            Command::IssueAccess(issue) => issue.access.hash,
            Command::CreateSession(create) => create.hash,
            Command::StartSession(start) => start.hash,
            Command::IssueCode(issue) => issue.hash,
            Command::Transact(Transact { hash, step: Step::Open(_) }) => *hash,
            Command::Suspend(suspend) => suspend.hash,
            Command::RedeemCode(RedeemCode { new_token: NewToken::Opaque(access), .. })
            | Command::RedeemWithRefresh(RedeemWithRefresh {
                redeem: RedeemCode { new_token: NewToken::Opaque(access), .. },
                ..
            })
            | Command::StartGrant(StartGrant { new_token: NewToken::Opaque(access), .. })
            | Command::Refresh(Refresh { new_token: NewToken::Opaque(access), .. }) => access.hash,
            _ => continue,
        };
        *proposal = makers.entry(made).or_insert_with(|| proposal.clone()).clone();
    }
    log
}

pub fn tick(at: Timestamp) -> Batch {
    Batch { at, proposals: vec![Proposal { id: ProposalId(u128::MAX), deadline: at, command: Command::Tick }] }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: cases(16, 64), failure_persistence: None, ..ProptestConfig::default() })]

    /// R-1: two replicas that read the same log give the same outcomes and have the same state, wherever one of them
    /// restarted from a snapshot. They also write the same snapshot, byte by byte (G9).
    #[test]
    fn replicas_agree(log in log(everything(), 30_000), cuts in vec(0..60usize, 0..3)) {
        let (mut steady, mut restarted) = (Replica::default(), Replica::default());
        for (n, batch) in log.into_iter().enumerate() {
            if cuts.contains(&n) {
                restarted = restarted.through_a_snapshot();
            }
            prop_assert_eq!(steady.apply(batch.clone()), restarted.apply(batch));
        }
        prop_assert_eq!(steady.snapshot(), restarted.snapshot());
        prop_assert_eq!(&steady, &restarted.through_a_snapshot());
        prop_assert_eq!(steady, restarted);
    }

    /// G10: a cluster's snapshots can be read by every release that can read its log, so a rollback finds no new part.
    #[test]
    fn snapshots_need_no_higher_level_than_the_log(
        log in log(everything(), 30_000),
        level in select(vec![FormatLevel::L1, FormatLevel::L2, FormatLevel::L3]),
    ) {
        let mut replica = Replica::default();
        for mut batch in log {
            batch.proposals.retain(|proposal| proposal.command.level() <= level);
            for outcome in replica.apply(batch) {
                prop_assert!(outcome.level() <= level, "{outcome:?}");
            }
        }
        for part in replica.snapshot() {
            prop_assert!(part.level().expect("readable") <= level, "{part:?}");
        }
    }

    /// R-2: log time never runs backwards. A leader whose clock is behind has the same effect as one whose clock shows
    /// the last timestamp.
    #[test]
    fn time_never_runs_backwards(log in log(everything(), 30_000)) {
        let (mut told, mut straight) = (Replica::default(), Replica::default());
        let mut latest = Timestamp::default();
        for batch in log {
            latest = latest.max(batch.at);
            prop_assert_eq!(told.apply(batch.clone()), straight.apply(Batch { at: latest, ..batch }));
            prop_assert_eq!(told.clock.now(), latest);
        }
        prop_assert_eq!(told, straight);
    }

    /// R-7: when log time has passed every expiration, only documents are left: no token, no index, no template.
    #[test]
    fn expired_items_leave_nothing_behind(log in log(everything(), 30_000)) {
        let mut replica = Replica::default();
        for batch in log {
            replica.apply(batch);
        }
        // The leader writes the time when the next item expires, so this must also remove everything.
        while let Some(at) = replica.state.next_expiration() {
            replica.apply(tick(at));
            prop_assert_ne!(replica.state.next_expiration(), Some(at), "it was due, and is still there");
        }
        let end = replica.clock.now();
        let mut fresh = Replica::default();
        replica.apply(tick(end));
        fresh.apply(tick(end));
        prop_assert!(replica.state.grants == fresh.state.grants, "grant sets hold something: {:?}", replica.snapshot());
        prop_assert_eq!(replica.state.blacklist, fresh.state.blacklist);
        prop_assert_eq!(replica.state.sessions, fresh.state.sessions);
        prop_assert_eq!(replica.state.attempts, fresh.state.attempts);
        prop_assert_eq!(replica.state.transactions, fresh.state.transactions);
        prop_assert_eq!(replica.state.journeys, fresh.state.journeys);
        prop_assert!(replica.state.documents.outcomes().is_empty());
    }

    /// G4: whoever redeems a code, how often and in which order: at most one token is issued for it, and if two clients
    /// tried, none is left.
    #[test]
    fn a_code_yields_one_token(
        pkce in pkce(),
        redeemers in vec((0..4u8, client(), pkce(), 0..20_000u64), 1..12),
    ) {
        let mut replica = Replica::default();
        let mut attempts = 0..;
        let mut once = |replica: &mut Replica, at, command| {
            let id = ProposalId(attempts.next().unwrap_or_default());
            replica.apply(Batch { at, proposals: vec![Proposal { id, deadline: at + DurationMs(1), command }] }).remove(0)
        };
        let authorization = words::authorization("g", &words::alpha(), "web", None, pkce);
        once(&mut replica, Timestamp(0), words::code("c", authorization, DurationMs::from_secs(60)));
        let mut redeemed = None;
        let mut now = Timestamp(0);
        for (redeemer, client, verifier, later) in redeemers {
            now = now + DurationMs(later);
            let name = issued_token(0, redeemer);
            let access = words::new_access(&name, &words::alpha(), client, "demo", DurationMs::from_secs(3600));
            let redeem = words::redeem("c", &words::alpha(), client, None, verifier, NewToken::Opaque(access));
            let outcome = once(&mut replica, now, redeem);
            if let Outcome::Issued { issued, .. } = outcome {
                prop_assert_eq!(client, "web");
                let first = *redeemed.get_or_insert((redeemer, issued));
                prop_assert_eq!((redeemer, issued), first, "the code was redeemed twice");
            }
            if outcome == Outcome::Rejected(Rejection::Replayed) {
                prop_assert_eq!(live(&replica.state).count(), 0);
            }
            prop_assert!(live(&replica.state).count() <= 1);
        }
    }

    /// RFC 9700 §4.14.2: whoever uses which refresh token of a grant, in which order and how fast: the last one works,
    /// the one before it works in the grace period, and an older one ends the grant with all that was issued.
    #[test]
    fn a_refresh_token_has_one_successor(
        uses in vec((0..3u32, client(), 0..20_000u64), 1..30),
        grace in 0..30_000u64,
        cut in 0..30usize,
    ) {
        let (day, hour) = (Some(DurationMs::from_secs(86_400)), DurationMs::from_secs(3600));
        let mut replica = Replica::default();
        let once = |replica: &mut Replica, at: Timestamp, id, command| {
            replica.apply(Batch { at, proposals: vec![Proposal { id: ProposalId(id), deadline: at + DurationMs(1), command }] }).remove(0)
        };
        let access = |name: String| NewToken::Opaque(words::new_access(&name, &words::alpha(), "web", "demo", hour));
        let authorization = words::authorization("g", &words::alpha(), "web", None, None);
        let start = words::start_grant("k", authorization, access("a".into()), Some(words::new_refresh("r", day)));
        once(&mut replica, Timestamp(0), 0, start);
        // Number of the current token, and when it replaced the former one.
        let (mut current, mut replaced, mut now, mut issued) = (0, None, Timestamp(0), 1);
        for (n, (age, client, later)) in uses.into_iter().enumerate() {
            if n == cut {
                replica = replica.through_a_snapshot();
            }
            now = now + DurationMs(later);
            let Some(used) = u32::checked_sub(current, age) else { continue };
            let token = format!("r.{used}");
            let refresh = words::refresh(&token, &words::alpha(), client, Some(day), DurationMs(grace), access(format!("a{n}")));
            let outcome = once(&mut replica, now, n as u128 + 1, refresh);
            let in_grace = age == 1 && replaced.is_some_and(|at: Timestamp| now < at + DurationMs(grace));
            if client != "web" {
                prop_assert_eq!(outcome, Outcome::Rejected(Rejection::OtherClient));
            } else if age == 0 || in_grace {
                prop_assert_eq!(outcome, Outcome::Issued { issued: now, expires: now + hour });
                issued += 1;
                if age == 0 {
                    (current, replaced) = (current + 1, Some(now));
                }
            } else {
                prop_assert_eq!(outcome, Outcome::Rejected(Rejection::Replayed));
                prop_assert_eq!(live(&replica.state).count(), 0);
                let last = format!("r.{current}");
                let again = words::refresh(&last, &words::alpha(), "web", Some(day), DurationMs(grace), access("b".into()));
                prop_assert_eq!(once(&mut replica, now, 1000, again), Outcome::Rejected(Rejection::UnknownToken));
                return Ok(());
            }
            prop_assert_eq!(live(&replica.state).count(), issued);
        }
    }

    /// G3, G4: copies of a proposal never create a second item, however late they arrive and whatever happened in
    /// between. Revoked and expired items never return, also after a restart.
    #[test]
    fn revoked_items_stay_revoked(log in log(everything(), 30_000), cut in 0..60usize) {
        let mut replica = Replica::default();
        let mut dead: BTreeSet<TokenHash> = BTreeSet::new();
        let mut seen: BTreeSet<TokenHash> = BTreeSet::new();
        let mut listed: BTreeMap<TokenHash, Timestamp> = BTreeMap::new();
        for (n, batch) in only_copies(log).into_iter().enumerate() {
            if n == cut {
                replica = replica.through_a_snapshot();
            }
            let outcomes = replica.apply(batch.clone());
            for (proposal, outcome) in batch.proposals.into_iter().zip(outcomes) {
                if outcome != Outcome::Done {
                    continue;
                }
                match proposal.command {
                    Command::RevokeAccess(revoke) => drop(dead.insert(revoke.hash)),
                    Command::DestroySession(DestroySession(hash)) => drop(dead.insert(hash)),
                    Command::BlacklistJti(revoke) => {
                        let until = listed.entry(revoke.jti).or_default();
                        *until = revoke.until.max(*until);
                    }
                    _ => {}
                }
            }
            replica.apply(tick(batch.at));
            let sessions = replica.state.sessions.live().iter().map(|(hash, _)| hash);
            let now: BTreeSet<TokenHash> = live(&replica.state).chain(sessions).copied().collect();
            dead.extend(seen.difference(&now));
            prop_assert!(dead.is_disjoint(&now), "back from the dead");
            seen.extend(now);
            for (jti, until) in &listed {
                let known = replica.state.blacklist.entries().get(jti).is_some();
                prop_assert!(known || *until <= replica.clock.now());
            }
        }
    }

    /// A model without shards, indexes, interning or shared structure gives the same outcomes and has the same state.
    #[test]
    fn grant_sets_agree_with_plain_maps(log in log(grant_command(), 30_000)) {
        let (mut replica, mut plain) = (Replica::default(), PlainGrants::default());
        for batch in log {
            let expected = plain.apply(&batch);
            prop_assert_eq!(replica.apply(batch), expected);
            // A shard without commands removes expired items a little later, so send a tick, which reaches every actor.
            replica.apply(tick(plain.now));
            plain.assert_same(&replica.state);
        }
    }

    /// The same for sessions, with a model that searches all of them for those of a subject.
    #[test]
    fn sessions_agree_with_a_plain_map(log in log(session_command(), 30_000)) {
        let (mut replica, mut plain) = (Replica::default(), PlainSessions::default());
        for batch in log {
            let expected = plain.apply(&batch);
            prop_assert_eq!(replica.apply(batch), expected);
            replica.apply(tick(plain.now));
            plain.assert_same(&replica.state.sessions);
        }
    }

    /// At most `limit` failures are counted within a window. Then a pause begins. Further failures do not extend it,
    /// and a success does not end it.
    #[test]
    fn failed_attempts_never_exceed_the_limit(limit in 1..6u32, guesses in vec((any::<bool>(), 0..20_000u64), 1..60)) {
        let (window, pause) = (DurationMs(30_000), DurationMs(60_000));
        let (mut replica, mut now) = (Replica::default(), Timestamp(1));
        let mut plain: Option<Counter> = None;
        for (n, (right, later)) in (0..).zip(guesses) {
            now = now + DurationMs(later);
            plain = plain.filter(|counter| counter.until > now);
            let expected = match (right, plain) {
                (true, Some(Counter { paused: true, .. })) => Outcome::Rejected(Rejection::Paused),
                _ => Outcome::Done,
            };
            plain = match (right, plain) {
                (_, Some(counter)) if counter.paused => Some(counter),
                (true, _) => None,
                (false, counter) => {
                    let counter = counter.unwrap_or(Counter { paused: false, failures: 0, until: now + window });
                    let failures = counter.failures + 1;
                    let paused = failures == limit;
                    Some(Counter { paused, failures, until: if paused { now + pause } else { counter.until } })
                }
            };
            let command = if right { words::pass("k", None) } else { words::fail("k", limit, window, pause) };
            let proposal = Proposal { id: ProposalId(n), deadline: now + DurationMs(1), command };
            prop_assert_eq!(replica.apply(Batch { at: now, proposals: vec![proposal] }).remove(0), expected);
            prop_assert_eq!(replica.state.attempts.counters().get(&words::hash("k")).copied(), plain);
        }
    }

    /// G4: a transaction is used at most once, only for its action, and before it expires. Before that, the session
    /// that it was opened for must have begun and completed it.
    #[test]
    fn a_transaction_is_used_once(said in vec((transaction_command(), 0..20_000u64), 1..80)) {
        #[derive(Default)]
        struct Seen { begun: u32, completed: bool, used: u32 }
        let (mut replica, mut now) = (Replica::default(), Timestamp(1));
        let mut seen: BTreeMap<TokenHash, Seen> = BTreeMap::new();
        for (n, (command, later)) in (0..).zip(said) {
            now = now + DurationMs(later);
            let Command::Transact(Transact { hash, step }) = command.clone() else { unreachable!() };
            let proposal = Proposal { id: ProposalId(n), deadline: now + DurationMs(1), command };
            replica.apply(tick(now));
            let before = replica.state.transactions.all().get(&hash).cloned();
            let outcome = replica.apply(Batch { at: now, proposals: vec![proposal] }).remove(0);
            if before.is_none() {
                seen.insert(hash, Seen::default());
            }
            let Some((seen, before)) = seen.get_mut(&hash).zip(before) else { continue };
            if outcome != Outcome::Done {
                continue;
            }
            prop_assert!(now < before.expires());
            match step {
                Step::Open(_) => prop_assert!(false, "opening says until when"),
                Step::Begin(by) => {
                    prop_assert_eq!(by, before.data.session);
                    seen.begun += 1;
                }
                Step::Complete(by) => {
                    prop_assert_eq!((by, seen.begun), (before.data.session, 1));
                    seen.completed = true;
                }
                Step::Use(what) => {
                    prop_assert_eq!((what, seen.completed), (before.data.what, true));
                    seen.used += 1;
                }
            }
            prop_assert!(seen.begun <= 1 && seen.used <= 1);
        }
    }

    /// G4: a suspended journey goes on at most once, and only while its link is valid.
    #[test]
    fn a_journey_goes_on_once(said in vec((journey_command(), 0..20_000u64), 1..80)) {
        let (mut replica, mut now) = (Replica::default(), Timestamp(1));
        let mut waiting: BTreeMap<TokenHash, Timestamp> = BTreeMap::new();
        for (n, (command, later)) in (0..).zip(said) {
            now = now + DurationMs(later);
            replica.apply(tick(now));
            let proposal = Proposal { id: ProposalId(n), deadline: now + DurationMs(1), command: command.clone() };
            let is_known = |hash| replica.state.journeys.all().get(hash).is_some();
            match command {
                Command::Suspend(Suspend { hash, life, .. }) => {
                    let is_new = !is_known(&hash);
                    let outcome = replica.apply(Batch { at: now, proposals: vec![proposal] }).remove(0);
                    let is_issued = matches!(outcome, Outcome::Issued { .. });
                    prop_assert!(is_issued, "{:?}", outcome);
                    if is_new {
                        waiting.insert(hash, now + life);
                    }
                }
                Command::Resume(Resume(hash)) => {
                    let may = waiting.remove(&hash).is_some_and(|until| now < until);
                    let outcome = replica.apply(Batch { at: now, proposals: vec![proposal] }).remove(0);
                    prop_assert_eq!(outcome == Outcome::Done, may);
                }
                _ => unreachable!(),
            }
        }
    }

    /// The same for documents, with a model that searches all of them, and undoes changes by dropping a copy.
    #[test]
    fn documents_agree_with_a_plain_map(log in log(document_command(), 1_000)) {
        let (mut replica, mut plain) = (Replica::default(), PlainDocuments::default());
        for batch in log {
            let index = replica.index + 1;
            let now = batch.at.max(replica.clock.now());
            let expected = plain.apply(index, now, &batch);
            prop_assert_eq!(replica.apply(batch), expected);
            plain.assert_same(&replica.state.documents);
        }
    }
}

/// G8: the number of counters is limited, and the one with the most failures is kept.
#[test]
fn at_capacity_the_counter_that_matters_least_is_given_up() {
    let hour = DurationMs::from_secs(3600);
    let proposals = |names: std::ops::Range<usize>| {
        let fail = move |n: usize| Proposal {
            id: ProposalId(n as u128),
            deadline: Timestamp(1),
            command: words::fail(&format!("k{n}"), 5, hour, hour),
        };
        names.map(fail).collect::<Vec<_>>()
    };
    let mut replica = Replica::default();
    let target = || words::fail("target", 5, hour, hour);
    let twice = (0..2).map(|n| Proposal { id: ProposalId(1 << 70 | n), deadline: Timestamp(1), command: target() });
    replica.apply(Batch { at: Timestamp(0), proposals: twice.collect() });
    for first in (0..MAX_ATTEMPTS + 100).step_by(1000) {
        let proposals = proposals(first..(first + 1000).min(MAX_ATTEMPTS + 100));
        replica.apply(Batch { at: Timestamp(0), proposals });
    }
    let counters = replica.state.attempts.counters();
    assert_eq!(counters.len(), MAX_ATTEMPTS);
    assert_eq!(counters.get(&words::hash("target")).map(|counter| counter.failures), Some(2));
    assert!(counters.get(&words::hash(&format!("k{}", MAX_ATTEMPTS + 99))).is_some(), "the newest is counted");
}

/// G8: a subject that opens too many transactions loses its own oldest one. Other subjects are not affected.
#[test]
fn a_subject_has_a_bounded_number_of_transactions() {
    let mut replica = Replica::default();
    let mut open = |name: &str, user: &str, at: u64| {
        let command = words::open(name, user, "s", "w", DurationMs::from_secs(180));
        let proposal = Proposal { id: ProposalId(u128::from(at)), deadline: Timestamp(at + 1), command };
        let outcome = replica.apply(Batch { at: Timestamp(at), proposals: vec![proposal] }).remove(0);
        assert!(matches!(outcome, Outcome::Issued { .. }), "{outcome:?}");
        replica.state.transactions.clone()
    };
    open("other", "other", 1);
    for n in 0..MAX_TRANSACTIONS_OF as u64 + 3 {
        open(&format!("t{n}"), "demo", 2 + n);
    }
    let all = open("last", "other", 900);
    assert_eq!(all.all().len(), MAX_TRANSACTIONS_OF + 2);
    let has = |name: &str| all.all().get(&words::hash(name)).is_some();
    assert!(!has("t0") && !has("t2") && has("t3") && has("other") && has("last"));
}

/// G8: suspended journeys have a total size, which counts only those that wait.
#[test]
fn suspended_journeys_have_a_bounded_size() {
    let mut replica = Replica::default();
    let mut apply = |n: usize, command| {
        let proposal = Proposal { id: ProposalId(n as u128), deadline: Timestamp(2), command };
        replica.apply(Batch { at: Timestamp(1), proposals: vec![proposal] }).remove(0)
    };
    let suspend = |n: usize, bytes| words::suspend(&format!("l{n}"), bytes, DurationMs::from_secs(60));
    let full = Outcome::Rejected(Rejection::Full);
    assert_eq!(apply(0, suspend(0, MAX_JOURNEY_BYTES + 1)), full);
    let most = MAX_JOURNEYS_BYTES / MAX_JOURNEY_BYTES;
    for n in 1..=most {
        assert!(matches!(apply(n, suspend(n, MAX_JOURNEY_BYTES)), Outcome::Issued { .. }), "{n}");
    }
    assert_eq!(apply(most + 1, suspend(most + 1, 1)), full);
    assert_eq!(apply(most + 2, Command::Resume(Resume(words::hash("l1")))), Outcome::Done);
    assert!(matches!(apply(most + 3, suspend(most + 1, 1)), Outcome::Issued { .. }));
}

/// R-7, G8: the templates of a thousand clients are removed with their tokens.
#[test]
fn templates_go_with_their_tokens() {
    let issue = |n: u128| {
        let client = format!("client{n}");
        let command = words::issue(&format!("a{n}"), &words::alpha(), &client, DurationMs::from_secs(10));
        Proposal { id: ProposalId(n), deadline: Timestamp(1), command }
    };
    let (mut replica, mut fresh) = (Replica::default(), Replica::default());
    replica.apply(Batch { at: Timestamp(0), proposals: (0..1000).map(issue).collect() });
    let end = Timestamp(PROPOSAL_WINDOW_MS);
    replica.apply(tick(end));
    fresh.apply(tick(end));
    assert_eq!(replica.state, fresh.state);
}

/// R-6: outcomes of document proposals are kept as long as a copy can ask for them, and not longer (G8).
#[test]
fn outcomes_are_kept_while_a_retry_can_arrive() {
    let realm = DocumentKey::new(&RealmPath::root(), Kind::Realm, "/alpha");
    let put = |n: u128| {
        let write = words::put(realm.clone(), Precondition::Any, "{}", Vec::new(), false);
        let command = Command::WriteDocuments(WriteDocuments(vec![write]));
        Proposal { id: ProposalId(n), deadline: Timestamp(PROPOSAL_WINDOW_MS), command }
    };
    let mut replica = Replica::default();
    let written =
        |replica: &mut Replica, at, n| replica.apply(Batch { at: Timestamp(at), proposals: vec![put(n)] }).remove(0);
    let first: Vec<Outcome> = (0..5000).map(|n| written(&mut replica, 0, n)).collect();
    let mut replica = replica.through_a_snapshot();
    let last = PROPOSAL_WINDOW_MS - 1;
    let again: Vec<Outcome> = (0..5000).map(|n| written(&mut replica, last, n)).collect();
    assert!(first == again, "every one of them");
    assert_eq!(written(&mut replica, PROPOSAL_WINDOW_MS, 0), Outcome::Rejected(Rejection::Untimely));
    replica.apply(tick(Timestamp(PROPOSAL_WINDOW_MS)));
    assert!(replica.state.documents.outcomes().is_empty());
}
