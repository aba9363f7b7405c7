//! Quotas of clients (G8).

use crate::support::{replica::Replica, words};
use quorate_raft::{
    Batch, Command, DurationMs, Outcome, Proposal, ProposalId, Rejection, Timestamp,
    grant_sets::{NewToken, quota::Amount},
};
use std::sync::Arc;

const START: Timestamp = Timestamp(1000);
const MINUTE: DurationMs = DurationMs::from_secs(60);

fn tokens(tokens: u64) -> Amount {
    Amount { tokens, bytes: u64::MAX }
}

/// Applies a command, and checks that a replica that loads a snapshot derives the same usage.
fn apply_at(replica: &mut Replica, at: Timestamp, command: Command) -> Result<(), Rejection> {
    let proposal = Proposal { id: ProposalId(replica.index.into()), deadline: at + MINUTE, command };
    let outcome = replica.apply(Batch { at, proposals: vec![proposal] }).remove(0);
    assert!(replica.through_a_snapshot().state == replica.state);
    if let Outcome::Rejected(rejection) = outcome { Err(rejection) } else { Ok(()) }
}

fn apply(replica: &mut Replica, command: Command) -> Result<(), Rejection> {
    apply_at(replica, START, command)
}

fn issue(name: &str, client: &str) -> Command {
    words::issue(name, &words::alpha(), client, MINUTE)
}

#[test]
fn every_way_to_a_token_obeys_the_quota_and_usage_ends_with_the_tokens() {
    let (mut replica, realm) = (Replica::default(), words::alpha());
    let token = |name| NewToken::Opaque(words::new_access(name, &realm, "web", "demo", MINUTE));
    let authorization = |grant| words::authorization(grant, &realm, "web", None, None);
    let redeem = |name| words::redeem("code", &realm, "web", None, None, token(name));
    assert_eq!(apply(&mut replica, issue("first", "web").within(tokens(1))), Ok(()));
    assert_eq!(apply(&mut replica, issue("first", "web").within(tokens(1))), Ok(()), "a retry");
    for command in [
        issue("second", "web"),
        words::code("code", authorization("g"), MINUTE),
        words::with_refresh(redeem("a"), words::new_refresh("r", Some(MINUTE))),
        words::refresh("r.0", &realm, "web", Some(Some(MINUTE)), DurationMs(0), token("b")),
        words::start_grant("once", authorization("h"), token("c"), None),
    ] {
        assert_eq!(apply(&mut replica, command.clone().within(tokens(1))), Err(Rejection::TokenQuota), "{command:?}");
        assert_eq!(apply(&mut replica, command.within(tokens(100))), Ok(()), "the rejection consumed nothing");
    }
    let asserted = words::once("assertion", START + MINUTE, issue("third", "web"));
    assert_eq!(apply(&mut replica, asserted.within(tokens(1))), Err(Rejection::TokenQuota));
    assert_eq!(apply(&mut replica, redeem("again").within(tokens(0))), Err(Rejection::Replayed));
    assert_eq!(apply(&mut replica, issue("other", "other").within(tokens(1))), Ok(()));

    let device = |name| words::open_device(name, name, "web", MINUTE, MINUTE).within(tokens(1));
    assert_eq!(apply(&mut replica, device("tv")), Ok(()), "device codes are counted separately");
    assert_eq!(apply(&mut replica, device("radio")), Err(Rejection::TokenQuota));

    assert_eq!(apply_at(&mut replica, START + DurationMs::from_secs(3600), Command::Tick), Ok(()));
    assert!(replica.state.grants.iter().all(|shard| shard.bytes() == 0));
}

#[test]
fn data_that_tokens_share_counts_once() {
    let accepted = |extra: fn(usize) -> String| {
        let mut replica = Replica::default();
        (0..100).position(|number| {
            let Command::IssueAccess(mut issue) = issue(&number.to_string(), "web") else { unreachable!() };
            Arc::make_mut(&mut issue.access.template).extra = extra(number).into();
            let command = Command::IssueAccess(issue).within(Amount { tokens: u64::MAX, bytes: 14_000 });
            apply(&mut replica, command) == Err(Rejection::ByteQuota)
        })
    };
    assert_eq!(accepted(|number| format!("{number:4000}")), Some(3));
    assert_eq!(accepted(|_| format!("{:4000}", 0)), Some(27));
}
