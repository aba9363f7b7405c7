//! G16: only a removal ends a permit, and the entries of an ordinary login are none.

use crate::simulation::seeds::cases;
use crate::{
    properties::{attempt_command, document_command, everything, log, session_command, tick},
    support::{replica::Replica, words},
};
use proptest::{prelude::*, sample::select};
use quorate_raft::{
    Batch, Command, Document, DocumentKey, DurationMs, Kind, Proposal, ProposalId, RealmPath, State, Timestamp,
    documents::{Change, Precondition, Write, WriteDocuments},
    grant_sets::devices::DeviceStep,
    removal::{LOGIN_RECORDS, Removal},
    roster::{ReleaseCause, RosterCommand},
    sessions::{Exceeded, Quota},
};
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;

const MINUTE: DurationMs = DurationMs::from_secs(60);

/// What permits rest on, each as a text.
struct Grounds {
    /// What they need to find.
    needed: BTreeSet<String>,
    /// What they must not find.
    feared: BTreeSet<String>,
}

impl Grounds {
    /// Returns the grounds of permits for tokens.
    fn of_tokens(state: &State) -> Self {
        let tokens = state.grants.iter().flat_map(|shard| shard.access().iter()).map(|token| format!("{token:?}"));
        let sessions = state.sessions.live().iter().flat_map(|(hash, session)| {
            let data = &session.data;
            let properties = data.properties.iter().map(move |property| format!("{hash:?} {property:?}"));
            properties.chain([format!("{hash:?} {:?} {:?} {}", data.subject, data.generation, data.auth_level)])
        });
        let grants = state.grants.iter().flat_map(|shard| shard.revoked().keys()).map(|grant| format!("{grant:?}"));
        let blacklist = state.blacklist.entries().iter().map(|(jti, _)| format!("{jti:?}"));
        // A pause rejects the client of an introspection.
        let pauses = state.attempts.counters().iter().filter(|(_, it)| it.paused).map(|it| format!("{it:?}"));
        // Any new document may match a denial.
        let documents = documents(state, |key| !key.kind.is_bookkeeping());

        Self {
            needed: tokens.chain(sessions).chain(documents.clone()).collect(),
            feared: grants.chain(blacklist).chain(pauses).chain(documents).collect(),
        }
    }

    /// Returns the grounds of permits for requests without a valid token.
    fn of_configuration(state: &State) -> Self {
        let documents = documents(state, |key| !matches!(key.kind, Kind::User | Kind::Group | Kind::OAuth2Client));

        Self { needed: documents.clone(), feared: documents }
    }

    fn outlast(&self, after: &Self) -> bool {
        after.needed.is_superset(&self.needed) && after.feared.is_subset(&self.feared)
    }
}

fn documents(state: &State, is_read: fn(&DocumentKey) -> bool) -> BTreeSet<String> {
    let all = state.documents.iter().filter(|(key, _)| is_read(key) && *key != DocumentKey::of_roster());
    all.filter_map(|(key, document)| Some(as_permits_read(&key, &*document?))).collect()
}

fn as_permits_read(key: &DocumentKey, document: &Document) -> String {
    match serde_json::from_slice::<Map<String, Value>>(&document.body) {
        Ok(mut user) if key.kind == Kind::User => {
            user.retain(|name, _| !LOGIN_RECORDS.contains(&name.as_str()));
            format!("{key:?} {user:?} {:?} {:?}", document.generation, document.references)
        }
        _ => format!("{key:?} {document:?}"),
    }
}

fn put(kind: Kind, body: &Value, new_generation: bool) -> Command {
    let key = DocumentKey::new(&RealmPath::root(), kind, "a");
    let change = Change::Put { body: body.to_string().into_bytes().into(), references: Vec::new(), new_generation };

    Command::WriteDocuments(WriteDocuments(vec![Write { key, when: Precondition::Any, change }]))
}

/// Writes of JSON that differ in a record of logins, in another member, or in both.
fn profile_command() -> impl Strategy<Value = Command> {
    let kind = select(vec![Kind::User, Kind::User, Kind::OAuth2Client, Kind::Api]);
    let status = prop_oneof![4 => Just("Active"), 1 => Just("Inactive")];

    (kind, select(LOGIN_RECORDS.to_vec()), 0..3u8, status, prop::bool::weighted(0.2)).prop_map(
        |(kind, record, count, status, ends)| put(kind, &json!({"inetuserstatus": status, record: count}), ends),
    )
}

fn roster_command() -> impl Strategy<Value = Command> {
    let commands = vec![
        RosterCommand::Hold { node: 1, duration: DurationMs(2000) },
        RosterCommand::Release { node: 1, cause: ReleaseCause::Unresponsive },
        RosterCommand::Disable,
        RosterCommand::Enable,
    ];
    select(commands).prop_map(Command::Roster)
}

fn commands() -> impl Strategy<Value = Command> {
    prop_oneof![
        8 => everything(),
        3 => session_command(),
        2 => attempt_command(),
        2 => document_command(),
        3 => profile_command(),
        1 => roster_command(),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: cases(32, 128), failure_persistence: None, ..ProptestConfig::default() })]

    /// At a fixed time, a command leaves every permit unchanged that its kind of removal does not include.
    #[test]
    fn only_a_removal_ends_a_permit(log in log(commands(), 3_000)) {
        let mut replica = Replica::default();
        for Batch { at, proposals } in log {
            replica.apply(tick(at));
            for proposal in proposals {
                let of_tokens = Grounds::of_tokens(&replica.state);
                let of_configuration = Grounds::of_configuration(&replica.state);

                let effects = replica.effects_of(Batch { at, proposals: vec![proposal.clone()] });
                replica.apply(tick(at));

                let outlasts = match effects.removal {
                    None => of_tokens.outlast(&Grounds::of_tokens(&replica.state)),
                    Some(Removal::OfTokens) => of_configuration.outlast(&Grounds::of_configuration(&replica.state)),
                    Some(Removal::OfConfiguration) => true,
                };
                prop_assert!(outlasts, "{proposal:?}: {effects:?}");
            }
        }
    }
}

#[test]
fn frequent_commands_are_removals_only_by_their_effect() {
    let session = || words::session(&words::alpha(), "demo", MINUTE, MINUTE);
    let quota = Some(Quota { limit: 2, exceeded: Exceeded::DestroyOldest });
    let user = |count: u8, status: &str| json!({"_wrongCodes": count, "inetuserstatus": status});
    let of_tokens = Some(Removal::OfTokens);
    let story = [
        (words::start("s0", session(), quota, None), None),
        (words::start("s1", session(), quota, None), None),
        (words::start("s2", session(), quota, None), of_tokens),
        (words::start("s3", session(), None, Some("s2")), of_tokens),
        (words::update("s3", &["client=1"]), None),
        (words::update("s3", &["client=2"]), of_tokens),
        (words::fail("k", 2, MINUTE, MINUTE), None),
        (words::pass("k", None), None),
        (words::fail("k", 2, MINUTE, MINUTE), None),
        (words::fail("k", 2, MINUTE, MINUTE), of_tokens),
        (words::fail("k", 2, MINUTE, MINUTE), None),
        (words::open_device("d", "u", "web", DurationMs(5000), MINUTE), None),
        (words::device("d", DeviceStep::Poll), None),
        (words::device("d", DeviceStep::Poll), None),
        (Command::Roster(RosterCommand::Hold { node: 1, duration: DurationMs(2000) }), None),
        (Command::Roster(RosterCommand::Release { node: 1, cause: ReleaseCause::Unresponsive }), None),
        (put(Kind::User, &user(0, "Active"), false), of_tokens),
        (put(Kind::User, &user(1, "Active"), false), None),
        (put(Kind::User, &user(2, "Active"), true), of_tokens),
        (put(Kind::User, &user(3, "Inactive"), false), of_tokens),
        (put(Kind::Api, &json!({}), false), Some(Removal::OfConfiguration)),
    ];

    let mut replica = Replica::default();
    for (id, (command, expected)) in (0..).zip(story) {
        let proposal = Proposal { id: ProposalId(id), deadline: Timestamp(2000), command };
        let effects = replica.effects_of(Batch { at: Timestamp(1000), proposals: vec![proposal.clone()] });

        assert_eq!(effects.removal, expected, "{proposal:?}: {effects:?}");
    }
}
