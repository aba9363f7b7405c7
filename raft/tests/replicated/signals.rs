//! Streams and their events. Each story runs on three replicas that must agree (G9): one applies entry by entry, one
//! restarts from a snapshot before each entry, and one applies the whole log at once.

use crate::support::replica::Replica;
use quorate_raft::{
    Batch, Command, Committed, DocumentKey, DurationMs, GrantId, Kind, LogPosition, Outcome, Precondition, Proposal,
    ProposalId, RealmPath, Rejection, SessionData, Signals, State, Timestamp, TokenHash, Write,
    actor_set::Clock,
    actors::Reported,
    blacklist::BlacklistJti,
    documents::{Change, WriteDocuments},
    events::{Announce, Ending, Event, Fact, Report, Revocation, StreamId, TokenName, Whose},
    grant_sets::{IssueAccess, NewAccess, RevokeAccess, Template},
    limits::{EVENT_AGE_MS, MAX_EVENTS, MAX_STREAMS_OF},
    sessions::{CreateSession, DestroySession},
    signals::{Feed, Status, StreamCommand, StreamStep},
};
use std::sync::Arc;

/// Tag of the snapshot part with signals.
const PART: u8 = 19;

#[derive(Default)]
struct Story {
    steady: Replica,
    restarted: Replica,
    clock: Clock,
    log: Vec<Committed<Command>>,
    now: u64,
    ids: u128,
}

impl Story {
    fn proposals(&mut self, commands: Vec<Command>) -> Vec<Proposal> {
        let proposal = |command| {
            self.ids += 1;
            Proposal { id: ProposalId(self.ids), deadline: Timestamp(self.now + 60_000), command }
        };
        commands.into_iter().map(proposal).collect()
    }

    fn apply(&mut self, proposals: Vec<Proposal>) -> Vec<Outcome> {
        let batch = Batch { at: Timestamp(self.now), proposals };
        let outcomes = self.steady.apply(batch.clone());
        self.restarted = self.restarted.through_a_snapshot();
        assert_eq!(self.restarted.apply(batch.clone()), outcomes);
        self.log.extend(self.clock.commit(self.steady.index, batch));
        let mut at_once = State::default();
        at_once.apply(self.log.clone());
        assert!(self.restarted.state.signals == self.steady.state.signals, "a restart changes nothing");
        assert!(at_once.signals == self.steady.state.signals, "it does not matter how many entries come at once");
        outcomes
    }

    fn entry(&mut self, commands: Vec<Command>) -> Vec<Outcome> {
        let proposals = self.proposals(commands);
        self.apply(proposals)
    }

    fn wait(&mut self, millis: u64) {
        self.now += millis;
        self.entry(vec![Command::Tick]);
    }

    fn feed(&self) -> Arc<Feed> {
        self.steady.state.signals.feeds()[&root()].clone()
    }

    fn facts(&self) -> Vec<Fact> {
        self.feed().after(0).map(|record| record.fact.clone()).collect()
    }

    fn has_signals_in_snapshot(&self) -> bool {
        self.steady.snapshot().iter().any(|part| part.0.get(1) == Some(&PART))
    }
}

fn root() -> RealmPath {
    RealmPath::root()
}

fn key(kind: Kind, id: &str) -> DocumentKey {
    DocumentKey::new(&root(), kind, id)
}

fn step(id: u128, step: StreamStep) -> Command {
    Command::Stream(StreamCommand { realm: root(), id: StreamId(id), step })
}

fn open_in(realm: &str, id: u128) -> Command {
    let realm = RealmPath::from(realm);
    let receiver = DocumentKey::new(&realm, Kind::OAuth2Client, "api");
    Command::Stream(StreamCommand { realm, id: StreamId(id), step: StreamStep::Open { receiver, settings: "".into() } })
}

fn open(id: u128) -> Command {
    open_in("/", id)
}

fn issue(n: u8) -> Command {
    let template = Arc::new(Template {
        realm: root(),
        client: "shop".into(),
        client_generation: LogPosition(1),
        owner: "shop".into(),
        owner_generation: None,
        scope: Vec::new(),
        grant_type: "".into(),
        issuer: "".into(),
        audit_process: 0,
        extra: "".into(),
    });
    let access =
        NewAccess { hash: TokenHash([n; 32]), template, auth_time: 0, audit_counter: 0, ttl: DurationMs(1 << 40) };
    Command::IssueAccess(IssueAccess { hint: n, grant: GrantId([n; 20]), access })
}

fn revoke(n: u8) -> Command {
    Command::RevokeAccess(RevokeAccess { hint: n, hash: TokenHash([n; 32]), client: "shop".into(), realm: root() })
}

fn revoked(n: u8) -> Fact {
    let token = Some(TokenName::Opaque(TokenHash([n; 32])));
    Fact::TokenRevoked { client: "shop".into(), user: None, grant: GrantId([n; 20]), token }
}

fn announce(n: u8) -> Command {
    let revocation = Revocation::Jti(BlacklistJti { jti: TokenHash([n; 32]), until: Timestamp(1 << 40) });
    Command::Announce(Box::new(Announce { revocation, event: Event { realm: root(), fact: revoked(n) } }))
}

fn sign_in(n: u8) -> Command {
    let data = Arc::new(SessionData {
        realm: root(),
        subject: key(Kind::User, "ann"),
        generation: LogPosition(1),
        name: "Ann".into(),
        universal_id: "".into(),
        auth_level: 0,
        max_life: DurationMs(9000),
        max_idle: DurationMs(9000),
        properties: Default::default(),
    });
    Command::CreateSession(CreateSession { hash: TokenHash([n; 32]), data })
}

fn ended(n: u8, cause: Ending) -> Fact {
    Fact::SessionEnded { whose: Whose::User("Ann".into()), session: TokenHash([n; 32]), cause }
}

fn put(key: DocumentKey, body: &str, references: &[DocumentKey], new_generation: bool) -> Write {
    let change = Change::Put { body: body.as_bytes().into(), references: references.to_vec(), new_generation };
    Write { key, when: Precondition::Any, change }
}

fn delete(key: DocumentKey) -> Write {
    Write { key, when: Precondition::Any, change: Change::Delete }
}

fn write(writes: impl Into<Vec<Write>>) -> Command {
    Command::WriteDocuments(WriteDocuments(writes.into()))
}

#[test]
fn events_of_all_actors_are_kept_in_log_order_from_the_opening_on() {
    let mut story = Story::default();
    story.entry(vec![issue(1), issue(2), issue(3), sign_in(4), sign_in(5)]);
    let logout = Command::DestroySession(DestroySession(TokenHash([4; 32])));
    story.entry(vec![revoke(1), open(1), revoke(3), logout, announce(6), revoke(2), revoke(2), revoke(9)]);
    story.wait(9000);
    let expected = [revoked(3), ended(4, Ending::Destroyed), revoked(6), revoked(2), ended(5, Ending::TimedOut)];
    assert_eq!(story.facts(), expected);
    assert_eq!(story.feed().after(3).map(|record| record.number).collect::<Vec<_>>(), [4, 5]);
}

#[test]
fn g10_without_streams_nothing_is_kept_and_snapshots_have_no_new_part() {
    let mut story = Story::default();
    story.entry(vec![issue(1), sign_in(2), revoke(1), announce(3)]);
    assert!(story.steady.state.signals == Signals::default() && !story.has_signals_in_snapshot());
    story.entry(vec![open(1), announce(4)]);
    assert!(story.has_signals_in_snapshot());
    story.entry(vec![step(1, StreamStep::Close)]);
    story.wait(120_000);
    assert!(story.steady.state.signals == Signals::default() && !story.has_signals_in_snapshot());
}

#[test]
fn a_copy_neither_tells_twice_nor_opens_a_stream_again() {
    let mut story = Story::default();
    let proposals = story.proposals(vec![open(1), open(2), announce(1), step(1, StreamStep::Verify(None))]);
    story.apply(proposals.clone());
    story.entry(vec![step(2, StreamStep::Close)]);
    assert_eq!(story.apply(proposals), [const { Outcome::Done }; 4]);
    assert_eq!((story.feed().last(), story.feed().streams().len()), (2, 1));
    assert_eq!(story.entry(vec![step(1, StreamStep::Verify(None))]), [Outcome::Rejected(Rejection::Paused)]);
}

#[test]
fn g8_an_event_goes_when_all_streams_have_it_or_when_it_is_old() {
    let mut story = Story::default();
    story.entry(vec![open(1), open(2), announce(1), announce(2), announce(3)]);
    let acknowledge = |id, through, also: &[u64]| step(id, StreamStep::Acknowledge { through, also: also.to_vec() });
    story.entry(vec![acknowledge(1, 99, &[]), acknowledge(2, 1, &[1, 3, 99]), acknowledge(2, 0, &[])]);
    assert_eq!(story.facts(), [revoked(2), revoked(3)]);
    let streams = story.feed().streams().clone();
    assert_eq!(streams.values().map(|stream| stream.position).collect::<Vec<_>>(), [3, 1]);
    assert_eq!(streams[&StreamId(2)].acknowledged, [3].into());
    story.wait(EVENT_AGE_MS - 1);
    assert_eq!((story.feed().held(), story.steady.state.next_expiration()), (2, Some(Timestamp(EVENT_AGE_MS))));
    story.wait(1);
    assert_eq!((story.feed().held(), story.feed().dropped()), (0, 3));
    assert_eq!(story.feed().streams()[&StreamId(2)].position, 1, "so it can be told that it is behind");
}

#[test]
fn g8_at_the_limit_the_busiest_realm_loses_its_oldest_events() {
    let mut story = Story::default();
    story.entry(vec![open(1), open_in("/busy", 2), announce(1)]);
    let busy = Event { realm: "/busy".into(), fact: Fact::TokensRevoked(Whose::Realm) };
    let report = Reported { place: 0, at: Timestamp(1), report: Report::Event(busy) };
    let signals = &mut story.steady.state.signals;
    signals.apply(Vec::new(), vec![report; MAX_EVENTS as usize + 600], &mut []);
    let busy = &signals.feeds()[&RealmPath::from("/busy")];
    assert_eq!((busy.dropped(), busy.held()), (601, MAX_EVENTS - 1));
    assert_eq!(busy.after(0).next().map(|record| record.number), Some(602));
    assert_eq!(story.facts(), [revoked(1)]);
}

#[test]
fn a_paused_stream_keeps_events_and_a_disabled_one_does_not() {
    let mut story = Story::default();
    story.entry(vec![open(1)]);
    let set = |story: &Story, status| {
        let revision = story.feed().streams()[&StreamId(1)].revision;
        step(1, StreamStep::Change { revision, status, settings: "".into() })
    };
    let outcomes = story.entry(vec![set(&story, Status::Paused), announce(1), set(&story, Status::Disabled)]);
    assert!(matches!(outcomes[2], Outcome::Rejected(Rejection::Stale { .. })), "{outcomes:?}");
    assert_eq!(story.facts(), [revoked(1)]);
    story.entry(vec![set(&story, Status::Disabled), announce(2)]);
    story.entry(vec![set(&story, Status::Enabled), announce(3)]);
    assert_eq!(story.facts(), [revoked(3)]);
    assert_eq!(story.feed().streams()[&StreamId(1)].position, story.feed().dropped(), "nothing counts as lost");
}

#[test]
fn a_new_generation_is_reported_and_a_rejected_write_is_not() {
    let mut story = Story::default();
    let (ann, group) = (key(Kind::User, "ann"), key(Kind::AgentGroup, "g"));
    let (sets, policy) = (["a", "b"].map(|id| key(Kind::PolicySet, id)), key(Kind::Policy, "p"));
    let member = |id, body| put(key(Kind::OAuth2Client, id), body, std::slice::from_ref(&group), false);
    story.entry(vec![write([
        put(ann.clone(), r#"{"username":"Ann","userpassword":"1"}"#, &[], false),
        put(group.clone(), "{}", &[], false),
        member("heir", r#"{"_inherited":{"coreOAuth2ClientConfig":["status"]}}"#),
        member("own", "{}"),
        put(sets[0].clone(), "{}", &[], false),
        put(sets[1].clone(), "{}", &[], false),
        put(policy.clone(), "{}", &sets[..1], false),
    ])]);
    story.entry(vec![
        open(1),
        write([put(policy, "{}", &sets[1..], false)]),
        write([put(ann.clone(), r#"{"username":"Ann","userpassword":"1","sn":"A"}"#, &[], false)]),
        write([delete(ann.clone()), delete(key(Kind::User, "nobody"))]),
        write([put(ann, r#"{"username":"Ann","userpassword":"2"}"#, &[], true)]),
        write([put(group.clone(), "{}", &[], true)]),
    ]);
    let moved =
        |set: &str| Fact::PolicyChanged { set: set.into(), policy: Some("p".into()), revision: LogPosition::new(2, 1) };
    let expected = [
        moved("a"),
        moved("b"),
        Fact::PasswordChanged("Ann".into()),
        Fact::SessionsEnded { whose: Whose::User("Ann".into()), except: None },
        Fact::TokensRevoked(Whose::User("Ann".into())),
        Fact::TokensRevoked(Whose::Application("heir".into())),
    ];
    assert_eq!(story.facts(), expected);
}

#[test]
fn streams_are_limited_and_end_with_their_receiver_or_realm() {
    let mut story = Story::default();
    let (api, realm) = (key(Kind::OAuth2Client, "api"), key(Kind::Realm, "/a"));
    story.entry(vec![write([put(api.clone(), "{}", &[], false), put(realm, "{}", &[], false)]), open_in("/a", 99)]);
    let outcomes = story.entry((0..=MAX_STREAMS_OF as u128).map(open).collect());
    assert_eq!(outcomes[MAX_STREAMS_OF - 1..], [Outcome::Done, Outcome::Rejected(Rejection::Quota)]);
    story.entry(vec![write([delete(api)])]);
    assert_eq!(story.steady.state.signals.feeds().keys().collect::<Vec<_>>(), [&RealmPath::from("/a")]);
    story.entry(vec![Command::DeleteRealm("/a".into())]);
    assert!(story.steady.state.signals.feeds().is_empty());
}

#[test]
fn after_a_restore_every_stream_is_behind() {
    let mut story = Story::default();
    story.entry(vec![open(1), announce(1), step(1, StreamStep::Acknowledge { through: 1, also: Vec::new() })]);
    let restored = story.steady.state.signals.after_restore();
    let feed = &restored.feeds()[&root()];
    assert!(feed.streams()[&StreamId(1)].position < feed.dropped() && feed.held() == 0);
}
