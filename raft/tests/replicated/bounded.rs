//! G8: the work of an entry does not grow with the state.

use crate::{
    pins::every_command,
    support::{replica::Replica, words},
};
use quorate_raft::{
    Batch, Command, DocumentKey, DurationMs, FormatLevel, Kind, Outcome, Precondition, Proposal, ProposalId, RealmPath,
    Rejection, Timestamp,
    documents::WriteDocuments,
    grant_sets::{NewToken, refresh::DropRefreshTokens},
    limits::MAX_STEP_RECORDS,
    table::records_touched,
};

const NOW: Timestamp = Timestamp(1000);
const USERS: usize = 12_000;

/// Most records that one step may read, skip or write. A pass over the users alone would exceed it.
const LIMIT: u64 = 8000;

/// The realm, client and shard that the pinned commands name.
fn realm() -> RealmPath {
    RealmPath::from("/a")
}
const CLIENT: &str = "c";
const HINT: u8 = 12;

fn bounded<T>(what: &str, step: impl FnOnce() -> T) -> T {
    let before = records_touched();
    let result = step();
    let touched = records_touched() - before;
    assert!(touched <= LIMIT, "{what} has touched {touched} records");
    result
}

fn apply(replica: &mut Replica, command: Command) -> Outcome {
    let label = command.label();
    let proposal = Proposal { id: ProposalId(replica.index.into()), deadline: NOW + DurationMs(1000), command };
    bounded(label, || replica.apply(Batch { at: NOW, proposals: vec![proposal] }).remove(0))
}

fn create_realm() -> Command {
    let key = DocumentKey::new(&RealmPath::root(), Kind::Realm, realm().as_str());
    Command::WriteDocuments(WriteDocuments(vec![words::put(key, Precondition::Absent, "{}", Vec::new(), true)]))
}

fn user(n: usize, number: &str) -> quorate_raft::Write {
    let body = format!(r#"{{"mail":["u{n}@example.com"],"employeeNumber":["{number}"]}}"#);
    words::put(words::user(&realm(), &format!("u{n}")), Precondition::Any, &body, Vec::new(), false)
}

/// Returns a state with many users, each in a group and with a grant of the same client.
fn large() -> Replica {
    let mut replica = Replica::default();
    apply(&mut replica, Command::RaiseLevel(FormatLevel::LATEST));
    apply(&mut replica, create_realm());
    for first in (0..USERS).step_by(200) {
        let mut writes: Vec<_> = (first..first + 200).map(|n| user(n, &format!("e{n}"))).collect();
        let members = writes.iter().map(|write| write.key.clone()).collect();
        let group = DocumentKey::new(&realm(), Kind::Group, &format!("g{first}"));
        writes.push(words::put(group, Precondition::Absent, "{}", members, false));
        assert!(matches!(apply(&mut replica, Command::WriteDocuments(WriteDocuments(writes))), Outcome::Written(_)));
    }
    for name in (0..USERS).map(|n| format!("r{n}")) {
        let token = NewToken::ClientBased { jti: words::hash(&name), ttl: DurationMs(60_000) };
        let authorization = words::authorization(&name, &realm(), CLIENT, None, None);
        let start = words::start_grant(&name, authorization, token, Some(words::new_refresh(&name, None)));
        let Command::StartGrant(start) = start else { unreachable!() };
        apply(&mut replica, Command::StartGrant(quorate_raft::grant_sets::StartGrant { hint: HINT, ..start }));
    }
    assert_eq!(refresh_tokens(&replica), USERS);
    replica
}

fn refresh_tokens(replica: &Replica) -> usize {
    replica.state.grants.iter().map(|shard| shard.refresh_tokens().iter().count()).sum()
}

fn every_command_is_bounded(large: &Replica) {
    for command in every_command() {
        apply(&mut large.clone(), command);
    }
}

fn a_realm_is_removed_in_steps(mut replica: Replica) {
    let remaining = |replica: &Replica| replica.state.documents.stored().count_in(&realm());
    let all = remaining(&replica);
    apply(&mut replica, Command::PurgeRealm(realm()));
    assert_eq!(remaining(&replica), all, "the realm exists");

    apply(&mut replica, Command::DeleteRealm(realm()));
    assert!(!replica.state.documents.has_realm(&realm()) && remaining(&replica) > 0);
    assert!(matches!(apply(&mut replica, create_realm()), Outcome::Rejected(Rejection::Exists(_))));
    let write = Command::WriteDocuments(WriteDocuments(vec![user(0, "late")]));
    assert!(matches!(apply(&mut replica, write), Outcome::Rejected(Rejection::Dangling(_))));

    // A node that has restarted in between removes the same documents.
    let mut restarted = replica.through_a_snapshot();
    for step in 0..4 * USERS / MAX_STEP_RECORDS {
        apply(&mut replica, Command::PurgeRealm(realm()));
        apply(&mut restarted, Command::PurgeRealm(realm()));
        assert_eq!(remaining(&replica), remaining(&restarted), "step {step}");
    }
    assert_eq!(remaining(&replica), 0);
    assert!(matches!(apply(&mut replica, create_realm()), Outcome::Written(_)));
}

fn an_index_is_built_in_steps(mut replica: Replica) {
    const ATTRIBUTE: &str = "employeeNumber";
    bounded("the start of an index", || replica.state.documents.begin_index(&realm(), ATTRIBUTE));
    bounded("a step", || replica.state.documents.continue_index());
    assert!(!replica.state.documents.stored().is_indexed(&realm(), ATTRIBUTE));
    // One of these users is in the index already, and one is not.
    apply(&mut replica, Command::WriteDocuments(WriteDocuments(vec![user(0, "first"), user(9999, "last")])));
    for _ in 0..USERS / MAX_STEP_RECORDS {
        bounded("a step", || replica.state.documents.continue_index());
    }
    let stored = replica.state.documents.stored();
    assert!(stored.is_indexed(&realm(), ATTRIBUTE) && !stored.is_building_index());
    let owners = |value| stored.users_with(&realm(), ATTRIBUTE, value).collect::<Vec<_>>().join(",");
    assert_eq!(["e0", "first", "e9999", "last", "e5000"].map(owners), ["", "u0", "", "u9999", "u5000"]);
}

fn refresh_tokens_are_dropped_in_steps(mut replica: Replica) {
    let handles = (0..USERS).map(|n| words::hash(&format!("r{n}"))).collect();
    apply(&mut replica, Command::DropRefreshTokens(DropRefreshTokens { hint: HINT, handles }));
    assert_eq!(refresh_tokens(&replica), USERS - MAX_STEP_RECORDS);
    assert!(replica.through_a_snapshot().state == replica.state, "usage is kept up to date");
}

#[test]
fn no_entry_touches_more_than_a_fixed_number_of_records() {
    let large = large();
    every_command_is_bounded(&large);
    a_realm_is_removed_in_steps(large.clone());
    an_index_is_built_in_steps(large.clone());
    refresh_tokens_are_dropped_in_steps(large);
}
