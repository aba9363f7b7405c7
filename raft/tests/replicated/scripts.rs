//! Example tests of the replicated state: `scripts/*.txt`. Each has one goal, and is meant to be read by people.
//!
//! `@10 redeem c1 web -> a1 | issued @10, until @3610` means: at log time 10 s an entry is written, and its outcome is
//! at the end of the line. A line that begins with `&` belongs to the same entry as the previous line. `#7` names the
//! attempt, so a second line with the same number is a copy of the first. Without it, every line is a separate
//! attempt. A proposal has the latest deadline that its first entry allows, unless `by=S` sets another. Lines with
//! questions (`active`, `session`, …) are preceded by a tick with their time, because only log time makes items expire
//! (G6). After every third entry, a second replica is replaced by one that was built only from its snapshot, and must
//! have the same state.
//!
//! `UPDATE=1 cargo test --workspace --test replicated scripts::` updates the results and aligns the columns. Check the
//! difference.
//!
//! | line                                                    | what                                                  |
//! |---------------------------------------------------------|-------------------------------------------------------|
//! | `issue a1 web [ttl=3600] [grant=a1]`                    | an access token, client credentials                   |
//! | `code c1 web [ttl=60] [grant=c1] [redirect=U] [pkce=V]` | an authorization code; without U none was sent        |
//! | `redeem c1 web -> a1 [redirect=U] [verifier=V] [ttl=]`  | yields access token `a1`; `jwt:j1` is client-based       |
//! | `redeem … refresh=r1 [life=S]`                          | also yields the refresh token `r1.0`                    |
//! | `refresh r1.0 web -> a2 [grace=S] [life=S|never] [keep]` | uses it; `r1.1` replaces it, unless `keep`           |
//! | `start k1 web -> a1 [grant=k1] [refresh=r1]`            | tokens without a code, once for `k1`                  |
//! | `device d1 web user=u1 [every=5] [ttl=300]`, `allow d1`, `deny d1`, `poll d1` | a device's request              |
//! | `revoke a1 web`, `revoke-grant c1 until=S`              | end a token, a family                                 |
//! | `blacklist j1 until=S`                                  | end a client-based token                              |
//! | `issue a1 web once=k1 until=S`                          | a token, if `k1` was not used before                  |
//! | `spend k1 until=S`                                      | use what may be used once                             |
//! | `login s1 demo [max=7200] [idle=1800]`, `touch`, `logout` | a session                                           |
//! | `open t1 demo with=s1 for=w1 [life=180]`, `begin t1 s1`, `complete t1 s1`, `use t1 w1` | a transaction          |
//! | `suspend l1 100 [life=300]`, `resume l1`                | a journey with a state of 100 bytes waits for a link  |
//! | `put Kind:id [if=absent|present|rN] [refs=Kind:id,…] [generation] [{json}]`, `delete Kind:id [if=…]`, `keep Kind:id if=…` | documents; `+` joins writes that go all or none |
//! | `delete-realm /alpha [if=…]`, `tick`                    |                                                       |
//! | `active a1`, `refreshes r1`, `session s1`, `stage t1`, `waits l1`, `blacklisted j1`, `revoked c1`, `get Kind:id`, `held`, `clock` | ask                 |
//!
//! `realm=/beta` on any line selects that realm. The default is `/alpha`.

use crate::support::{replica::Replica, words};
use quorate_raft::{
    Batch, Command, DocumentKey, DurationMs, Kind, LogPosition, Outcome, Proposal, ProposalId, RealmPath, Rejection,
    State, Timestamp,
    documents::{Change, Precondition, RemoveRealm, Write, WriteDocuments},
    grant_sets::{NewToken, devices::DeviceStep},
    journeys::Resume,
    limits::PROPOSAL_WINDOW_MS,
    sessions::{DestroySession, DestroySessionsOf, Exceeded, Quota, TouchSession},
    transactions::{Stage, Step as Next},
};
use std::{collections::BTreeMap, fmt::Write as _, fs, path::Path};

/// Every script gives the results that are written in it.
#[test]
fn stories() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/replicated/scripts");
    let update = std::env::var_os("UPDATE").is_some();
    let mut stories = 0;
    let mut wrong = String::new();
    for file in fs::read_dir(&folder).expect("scripts/ exists") {
        let path = file.expect("can be listed").path();
        let told = fs::read_to_string(&path).expect("a story is text");
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        assert!(told.starts_with("# Goal: "), "{name} says first what it is about");
        let happened = Story::default().run(&name, &told);
        stories += 1;
        if happened == told {
            continue;
        }
        if update {
            fs::write(&path, &happened).expect("the story can be written");
            continue;
        }
        let _ = writeln!(wrong, "{name}:");
        let mut lines = (told.lines(), happened.lines());
        loop {
            match (lines.0.next(), lines.1.next()) {
                (None, None) => break,
                (told, happened) if told == happened => {}
                (told, happened) => {
                    let _ = writeln!(wrong, "-{}\n+{}", told.unwrap_or_default(), happened.unwrap_or_default());
                }
            }
        }
    }
    assert!(stories > 0);
    assert!(wrong.is_empty(), "stories went another way (UPDATE=1 accepts it):\n{wrong}");
}

/// Parsed line.
enum Line<'a> {
    Prose(&'a str),
    Step(Step<'a>),
}

/// `time verb rest | result`. The time is empty in the second and later proposals of an entry.
struct Step<'a> {
    time: &'a str,
    words: Vec<&'a str>,
    result: String,
}

#[derive(Default)]
struct Story {
    steady: Replica,
    restarted: Replica,
    attempts: u128,
    /// Deadlines of named attempts: a copy has the same deadline as the first proposal.
    deadlines: BTreeMap<ProposalId, Timestamp>,
}

impl Story {
    /// Runs the script. Returns its lines with the actual results and aligned columns.
    fn run(mut self, name: &str, told: &str) -> String {
        let mut lines: Vec<Line> = told
            .lines()
            .map(|line| match line.split_once(char::is_whitespace) {
                Some((time, rest)) if time.starts_with(['@', '&']) => {
                    let action = rest.rsplit_once('|').map_or(rest, |(action, _)| action);
                    Line::Step(Step { time, words: action.split_whitespace().collect(), result: String::new() })
                }
                _ => Line::Prose(line),
            })
            .collect();
        let mut steps: Vec<&mut Step> = lines
            .iter_mut()
            .filter_map(|line| match line {
                Line::Step(step) => Some(step),
                Line::Prose(_) => None,
            })
            .collect();
        for entry in steps.chunk_by_mut(|_, next| next.time == "&") {
            let at = timestamp(entry[0].time.trim_start_matches('@'));
            let asks = entry.len() == 1 && self.ask(at, &entry[0].words, &mut entry[0].result);
            if !asks {
                let proposals = entry.iter().map(|step| self.proposal(name, at, &step.words)).collect();
                for (step, outcome) in entry.iter_mut().zip(self.apply(Batch { at, proposals })) {
                    step.result = tell(&outcome);
                }
            }
        }
        assert_eq!(self.steady, self.restarted, "R-1: both replicas hold the same");
        columns(&lines)
    }

    fn apply(&mut self, batch: Batch) -> Vec<Outcome> {
        let outcomes = self.steady.apply(batch.clone());
        assert_eq!(outcomes, self.restarted.apply(batch), "R-1: both replicas answer alike");
        if self.steady.index.is_multiple_of(3) {
            self.restarted = self.restarted.through_a_snapshot();
        }
        outcomes
    }

    /// Returns whether the line is a question. If so, writes the result to `result`.
    fn ask(&mut self, at: Timestamp, words: &[&str], result: &mut String) -> bool {
        let [verb, rest @ ..] = words else { return false };
        if ![
            "active",
            "refreshes",
            "session",
            "property",
            "failures",
            "stage",
            "waits",
            "blacklisted",
            "revoked",
            "get",
            "held",
            "clock",
        ]
        .contains(verb)
        {
            return false;
        }
        let id = self.attempt(None);
        self.apply(Batch { at, proposals: vec![Proposal { id, deadline: at, command: Command::Tick }] });
        let what = rest.first().copied().unwrap_or_default();
        let State { grants, blacklist, sessions, attempts, transactions, journeys, documents, .. } = &self.steady.state;
        let grants = &grants[usize::from(words::HINT)];
        let yes = |yes: bool| if yes { "yes".into() } else { "no".into() };
        *result = match *verb {
            "active" => yes(grants.access().get(&words::hash(what)).is_some()),
            "refreshes" => match grants.refresh_tokens().get(&words::hash(what)) {
                Some(stored) => {
                    let current = (0..9).find(|n| words::hash(&format!("{what}.{n}")) == stored.token);
                    let until = stored.expires.map_or("further notice".into(), second);
                    format!("{what}.{}, until {until}", current.unwrap_or(9))
                }
                None => "no".into(),
            },
            "session" => match sessions.live().get(&words::hash(what)) {
                Some(session) => format!("{}, until {}", session.data.name, second(session.expires())),
                None => "no".into(),
            },
            "property" => {
                let session = sessions.live().get(&words::hash(what));
                let value = session.and_then(|session| session.data.properties.get(*rest.get(1).unwrap_or(&"")));
                value.map_or("none".into(), |value| value.to_string())
            }
            "failures" => match attempts.counters().get(&words::hash(what)) {
                Some(counter) => {
                    let what = if counter.paused { ", paused" } else { "" };
                    format!("{}{what}, until {}", counter.failures, second(counter.until))
                }
                None => "none".into(),
            },
            "stage" => match transactions.all().get(&words::hash(what)) {
                Some(known) => {
                    let stage = match known.stage {
                        Stage::Created => "created",
                        Stage::InProgress(_) => "in progress",
                        Stage::Completed(_) => "completed",
                        Stage::Used(..) => "used",
                    };
                    format!("{stage}, until {}", second(known.expires()))
                }
                None => "none".into(),
            },
            "waits" => match journeys.all().get(&words::hash(what)) {
                Some(known) if known.resumed.is_none() => {
                    format!("{} bytes, until {}", known.state.len(), second(known.expires()))
                }
                Some(known) => format!("no, {} bytes, until {}", known.state.len(), second(known.expires())),
                None => "no".into(),
            },
            "blacklisted" => yes(blacklist.entries().get(&words::hash(what)).is_some()),
            "revoked" => yes(grants.revoked().contains_key(&words::family(what))),
            "get" => match documents.get(&key(&realm(rest), what)) {
                Some(found) => {
                    let body = String::from_utf8_lossy(&found.body);
                    format!("{body}, revision {}, generation {}", place(found.revision), place(found.generation))
                }
                None => "nothing".into(),
            },
            "held" => format!(
                "{} tokens, {} codes, {} families, {} jti, {} sessions, {} documents, {} outcomes",
                grants.access().len() + grants.ended().len(),
                grants.codes().len(),
                grants.revoked().len(),
                blacklist.entries().len(),
                sessions.live().len() + sessions.ended().len(),
                documents.iter().count(),
                documents.outcomes().len(),
            ),
            _ => second(self.steady.clock.now()),
        };
        true
    }

    fn attempt(&mut self, named: Option<&str>) -> ProposalId {
        self.attempts += 1;
        ProposalId(match named {
            Some(named) => 1 << 64 | named.parse::<u128>().expect("an attempt is a number"),
            None => self.attempts,
        })
    }

    fn proposal(&mut self, story: &str, at: Timestamp, words: &[&str]) -> Proposal {
        let id = self.attempt(words.iter().find_map(|word| word.strip_prefix('#')));
        let command = command(words).unwrap_or_else(|| panic!("{story}: nobody understands {words:?}"));
        let latest = at.max(self.steady.clock.now()) + DurationMs(PROPOSAL_WINDOW_MS);
        let deadline = option(words, "by").map_or(latest, timestamp);
        let deadline = *self.deadlines.entry(id).or_insert(deadline);
        Proposal { id, deadline, command }
    }
}

fn command(words: &[&str]) -> Option<Command> {
    let [verb, rest @ ..] = words else { return None };
    let what = rest.first().copied().unwrap_or_default();
    let whose = rest.get(1).copied().unwrap_or_default();
    let realm = realm(rest);
    let duration =
        |name, default| option(rest, name).map_or(DurationMs::from_secs(default), |text| DurationMs(timestamp(text).0));
    let until = || option(rest, "until").map(timestamp);
    let new_token = || {
        let (issued_token, ttl) = (rest.iter().skip_while(|word| **word != "->").nth(1)?, duration("ttl", 3600));
        Some(match issued_token.strip_prefix("jwt:") {
            Some(jti) => NewToken::ClientBased { jti: words::hash(jti), ttl },
            None => NewToken::Opaque(words::new_access(issued_token, &realm, whose, "demo", ttl)),
        })
    };
    Some(match *verb {
        "tick" => Command::Tick,
        "issue" => {
            let issue =
                words::issue_of(option(rest, "grant").unwrap_or(what), what, &realm, whose, duration("ttl", 3600));
            match option(rest, "once") {
                Some(once) => words::once(once, until()?, issue),
                None => issue,
            }
        }
        "code" => {
            let grant = option(rest, "grant").unwrap_or(what);
            let (redirect, pkce) = (option(rest, "redirect"), option(rest, "pkce"));
            words::code(what, words::authorization(grant, &realm, whose, redirect, pkce), duration("ttl", 60))
        }
        "redeem" => {
            let (redirect, verifier) = (option(rest, "redirect"), option(rest, "verifier"));
            let redeem = words::redeem(what, &realm, whose, redirect, verifier, new_token()?);
            match option(rest, "refresh") {
                Some(refresh) => words::with_refresh(redeem, words::new_refresh(refresh, life(rest))),
                None => redeem,
            }
        }
        "refresh" => {
            let next = (!rest.contains(&"keep")).then(|| life(rest));
            words::refresh(what, &realm, whose, next, duration("grace", 0), new_token()?)
        }
        "start" if rest.contains(&"->") => {
            let authorization = words::authorization(option(rest, "grant").unwrap_or(what), &realm, whose, None, None);
            let refresh = option(rest, "refresh").map(|name| words::new_refresh(name, life(rest)));
            words::start_grant(what, authorization, new_token()?, refresh)
        }
        "device" => words::open_device(what, option(rest, "user")?, whose, duration("every", 5), duration("ttl", 300)),
        "allow" => {
            let authorization = words::authorization(what, &realm, "tv", None, None);
            words::device(what, DeviceStep::Decide(Some(authorization)))
        }
        "deny" => words::device(what, DeviceStep::Decide(None)),
        "poll" => words::device(what, DeviceStep::Poll),
        "revoke" => words::revoke(what, &realm, whose),
        "revoke-grant" => words::revoke_grant(what, until()?),
        "blacklist" => words::blacklist(what, until()?),
        "spend" => words::spend(what, until()?),
        "login" => words::login(what, &realm, whose, duration("max", 7200), duration("idle", 1800)),
        "touch" => Command::TouchSession(TouchSession(words::hash(what))),
        "logout" => Command::DestroySession(DestroySession(words::hash(what))),
        "start" => {
            let data = words::session(&realm, whose, duration("max", 7200), duration("idle", 1800));
            let quota = match option(rest, "quota") {
                Some(quota) => Some(self::quota(quota)?),
                None => None,
            };
            words::start(what, data, quota, option(rest, "replaces"))
        }
        "set" => {
            let changes: Vec<&str> = rest.iter().skip(1).filter(|word| !word.starts_with('#')).copied().collect();
            words::update(what, &changes)
        }
        "logout-all" => Command::DestroySessionsOf(DestroySessionsOf(words::user(&realm, what))),
        "fail" => {
            let limit = option(rest, "limit").map_or(Some(3), |limit| limit.parse().ok())?;
            words::fail(what, limit, duration("window", 60), duration("pause", 300))
        }
        "pass" => words::pass(what, option(rest, "unless")),
        "open" => words::open(what, whose, option(rest, "with")?, option(rest, "for")?, duration("life", 180)),
        "begin" => words::transact(what, Next::Begin(words::hash(whose))),
        "complete" => words::transact(what, Next::Complete(words::hash(whose))),
        "use" => words::transact(what, Next::Use(words::hash(whose))),
        "suspend" => words::suspend(what, whose.parse().ok()?, duration("life", 300)),
        "resume" => Command::Resume(Resume(words::hash(what))),
        "put" | "delete" | "keep" => {
            let writes = words.split(|word| *word == "+").map(write).collect::<Option<_>>()?;
            Command::WriteDocuments(WriteDocuments(writes))
        }
        "delete-realm" => match condition(rest)? {
            Precondition::Any => Command::DeleteRealm(RealmPath::from(what)),
            when => Command::RemoveRealm(RemoveRealm { realm: RealmPath::from(what), when }),
        },
        _ => return None,
    })
}

/// Parses the lifetime of a refresh token: a day, unless `life` says otherwise.
fn life(rest: &[&str]) -> Option<DurationMs> {
    match option(rest, "life") {
        Some("never") => None,
        life => Some(life.map_or(DurationMs::from_secs(86_400), |text| DurationMs(timestamp(text).0))),
    }
}

/// Parses a quota, for example `2:oldest`.
fn quota(text: &str) -> Option<Quota> {
    let (limit, exceeded) = text.split_once(':')?;
    let exceeded = match exceeded {
        "next" => Exceeded::DestroyNextExpiring,
        "oldest" => Exceeded::DestroyOldest,
        "all" => Exceeded::DestroyAll,
        "deny" => Exceeded::DenyAccess,
        _ => return None,
    };
    Some(Quota { limit: limit.parse().ok()?, exceeded })
}

/// Parses the condition in `if=…`.
fn condition(rest: &[&str]) -> Option<Precondition> {
    Some(match option(rest, "if") {
        None => Precondition::Any,
        Some("absent") => Precondition::Absent,
        Some("present") => Precondition::Present,
        Some(revision) => Precondition::Revision(LogPosition::new(revision.strip_prefix('r')?.parse().ok()?, 0)),
    })
}

fn write(words: &[&str]) -> Option<Write> {
    let [verb, what, rest @ ..] = words else { return None };
    let realm = realm(rest);
    let key = key(&realm, what);
    let when = condition(rest)?;
    let references = option(rest, "refs").into_iter().flat_map(|refs| refs.split(','));
    let references = references.map(|text| self::key(&realm, text)).collect();
    let body = rest.iter().find(|word| word.starts_with('{')).copied().unwrap_or("{}");
    match *verb {
        "put" => Some(words::put(key, when, body, references, rest.contains(&"generation"))),
        "delete" => Some(words::delete(key, when)),
        "keep" => Some(Write { key, when, change: Change::Keep }),
        _ => None,
    }
}

fn option<'a>(words: &[&'a str], name: &str) -> Option<&'a str> {
    words.iter().find_map(|word| word.strip_prefix(name)?.strip_prefix('='))
}

fn realm(words: &[&str]) -> RealmPath {
    option(words, "realm").map_or_else(words::alpha, RealmPath::from)
}

/// Parses `Kind:id`. Realms and settings are always in the top-level realm.
fn key(realm: &RealmPath, text: &str) -> DocumentKey {
    let (kind, id) = text.split_once(':').expect("a document is Kind:id");
    let (realm, kind) = match kind {
        "Realm" => (&RealmPath::root(), Kind::Realm),
        "User" => (realm, Kind::User),
        "Client" => (realm, Kind::OAuth2Client),
        "PolicySet" => (realm, Kind::PolicySet),
        "Policy" => (realm, Kind::Policy),
        "Api" => (realm, Kind::Api),
        _ => panic!("nobody knows the kind {kind}"),
    };
    DocumentKey::new(realm, kind, id)
}

/// Parses seconds with up to three decimals.
fn timestamp(text: &str) -> Timestamp {
    let (whole, thousandths) = text.split_once('.').unwrap_or((text, "0"));
    let number = |text: &str| text.parse::<u64>().unwrap_or_else(|_| panic!("{text} is not a time"));
    Timestamp(number(whole) * 1000 + number(&format!("{thousandths:0<3}")))
}

fn second(at: Timestamp) -> String {
    match at.0 % 1000 {
        0 => format!("@{}", at.secs()),
        rest => format!("@{}.{rest:03}", at.secs()),
    }
}

fn place(LogPosition(log_position): LogPosition) -> String {
    match log_position & 0xffff {
        0 => format!("r{}", log_position >> 16),
        position => format!("r{}.{position}", log_position >> 16),
    }
}

fn named(key: &DocumentKey) -> String {
    format!("{:?}:{} of {}", key.kind, key.id, key.realm)
}

fn tell(outcome: &Outcome) -> String {
    match outcome {
        Outcome::Done => "done".into(),
        Outcome::Issued { issued, expires } => format!("issued {}, until {}", second(*issued), second(*expires)),
        Outcome::Written(revisions) => {
            format!(
                "written, {}",
                revisions.iter().map(|&log_position| place(log_position)).collect::<Vec<_>>().join(" ")
            )
        }
        Outcome::Rejected(rejection) => match rejection {
            Rejection::UnknownCode => "code is unknown".into(),
            Rejection::OtherClient => "belongs to another client".into(),
            Rejection::Expired => "code has expired".into(),
            Rejection::Replayed => "used before, or revoked; so are its tokens".into(),
            Rejection::OtherRedirect => "redirect_uri differs; the code is spent".into(),
            Rejection::MissingVerifier => "code_verifier is missing".into(),
            Rejection::WrongVerifier => "code_verifier does not match; the code is spent".into(),
            Rejection::UnknownToken => "token is unknown".into(),
            Rejection::UnknownSession => "session is unknown".into(),
            Rejection::Full => "full".into(),
            Rejection::Exists(key) => format!("{} exists", named(key)),
            Rejection::Missing(key) => format!("{} does not exist", named(key)),
            Rejection::Stale { key, found } => format!("{} has revision {}", named(key), place(*found)),
            Rejection::Referenced { key, by } => format!("{} is needed by {}", named(key), named(by)),
            Rejection::Dangling(key) => format!("needs {}, which does not exist", named(key)),
            Rejection::Untimely => "not at this time".into(),
            Rejection::Quota => "has as many sessions as it may have".into(),
            Rejection::TokenQuota | Rejection::ByteQuota => unreachable!("scripts set no quota"),
            Rejection::Paused => "too many failures".into(),
            Rejection::Protected(key) => format!("{} does not go by itself", named(key)),
        },
    }
}

/// Returns the lines with their results, in aligned columns.
fn columns(lines: &[Line]) -> String {
    let steps = || {
        lines.iter().filter_map(|line| match line {
            Line::Step(step) => Some(step),
            Line::Prose(_) => None,
        })
    };
    let width = |of: &dyn Fn(&Step) -> usize| steps().map(of).max().unwrap_or(0);
    let time = width(&|step| step.time.len());
    let verb = width(&|step| step.words.first().map_or(0, |word| word.len()));
    let rest = |step: &Step| step.words.get(1..).unwrap_or_default().join(" ");
    let action = width(&|step| rest(step).chars().count());
    let mut text = String::new();
    for line in lines {
        let _ = match line {
            Line::Prose(prose) => writeln!(text, "{prose}"),
            Line::Step(step) => {
                let first = step.words.first().copied().unwrap_or_default();
                writeln!(text, "{:time$} {first:verb$} {:action$} | {}", step.time, rest(step), step.result)
            }
        };
    }
    text
}
