//! The format level as replicated state (G10), and the commands that level 3 adds.

use crate::support::{replica::Replica, words};
use quorate_raft::{
    Batch, Command, DurationMs, FormatLevel, Outcome, Proposal, ProposalId, Rejection, Timestamp, codec,
    documents::WriteDocuments,
    formats,
    grant_sets::{
        NewToken,
        redemption::{Redeem, Redemption},
    },
    state::{Part, StateBuilder},
};

const NOW: Timestamp = Timestamp(1000);

fn apply(replica: &mut Replica, command: Command) -> Outcome {
    let proposal = Proposal { id: ProposalId(replica.index.into()), deadline: NOW + DurationMs(1000), command };
    replica.apply(Batch { at: NOW, proposals: vec![proposal] }).remove(0)
}

#[test]
fn the_level_rises_never_falls_and_survives_a_snapshot() {
    let level_2 = || Command::WriteDocuments(WriteDocuments(vec![formats::raise_to_level_2()]));
    let mut replica = Replica::default();
    assert_eq!(replica.state.documents.level(), FormatLevel::L1);
    for (command, expected) in [
        (level_2(), FormatLevel::L2),
        (Command::RaiseLevel(FormatLevel::L3), FormatLevel::L3),
        (Command::RaiseLevel(FormatLevel::L1), FormatLevel::L3),
        (level_2(), FormatLevel::L3),
        (Command::RaiseLevel(FormatLevel::L4), FormatLevel::L4),
        (Command::RaiseLevel(FormatLevel::L3), FormatLevel::L4),
        (Command::RaiseLevel(FormatLevel::L5), FormatLevel::L5),
        (Command::RaiseLevel(FormatLevel::L4), FormatLevel::L5),
    ] {
        apply(&mut replica, command);
        replica = replica.through_a_snapshot();
        assert_eq!(replica.state.documents.level(), expected);
    }
}

/// This is what keeps a node of this release out of a cluster that a later release has finalized.
#[test]
fn an_entry_or_snapshot_of_a_later_level_is_rejected_with_the_cause() {
    let later = |mut bytes: Vec<u8>| {
        *bytes.last_mut().expect("the level") += 1;
        bytes
    };
    let raise = Command::RaiseLevel(FormatLevel::LATEST);
    let entry = codec::decode::<Command>(&later(codec::encode(&raise).expect("encodes"))).expect_err("unknown");
    let mut replica = Replica::default();
    apply(&mut replica, raise);
    let first = Part(later(replica.snapshot().remove(0).0));
    let snapshot = StateBuilder::default().push(&first).expect_err("unknown");
    for error in [entry, snapshot] {
        assert!(error.to_string().contains("is not supported by this release"), "{error}");
    }
}

/// G3: the entry that detects a replay revokes the grant for the stated time, although its access tokens expire earlier.
#[test]
fn a_replay_revokes_the_grant_for_the_stated_time() {
    let (realm, revoke_for) = (words::alpha(), DurationMs::from_secs(86_400));
    let token =
        |name: &str| NewToken::Opaque(words::new_access(name, &realm, "web", "demo", DurationMs::from_secs(60)));
    let code = |name| words::redeem("c", &realm, "web", None, None, token(name));
    let refresh = |name| words::refresh("r.0", &realm, "web", Some(None), DurationMs(0), token(name));
    let redeem = |command| {
        let redemption = match command {
            Command::RedeemCode(code) => Redemption::Code(code, Some(words::new_refresh("r", None))),
            Command::Refresh(refresh) => Redemption::Refresh(refresh),
            other => panic!("{other:?} redeems nothing"),
        };
        Command::Redeem(Box::new(Redeem { redemption, revoke_for }))
    };
    for replay in [code("again"), refresh("again")] {
        let mut replica = Replica::default();
        let authorization = words::authorization("g", &realm, "web", None, None);
        for command in
            [words::code("c", authorization, DurationMs::from_secs(60)), redeem(code("a")), redeem(refresh("b"))]
        {
            assert!(matches!(apply(&mut replica, command), Outcome::Issued { .. }));
        }
        assert_eq!(apply(&mut replica, redeem(replay)), Outcome::Rejected(Rejection::Replayed));
        let revoked: Vec<_> = replica.state.grants.iter().flat_map(|shard| shard.revoked().values()).collect();
        assert_eq!(revoked, [&(NOW + revoke_for)]);
    }
}
