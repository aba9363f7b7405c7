//! Log entries for tests of the store.

use openraft::{entry::RaftEntry, testing::log_id};
use quorate_raft::{
    Batch, Command, DocumentKey, DurationMs, Kind, Precondition, Proposal, ProposalId, RealmPath, Timestamp, Write,
    documents::{Change, WriteDocuments},
    store::{Entry, LogId, TypeConfig},
};

/// Id of the node that is leader in all terms.
pub const NODE: u64 = 7;

pub fn id(term: u64, index: u64) -> LogId {
    log_id::<TypeConfig>(term, NODE, index)
}

/// Returns the command that writes document `n` with `size` bytes.
pub fn document(n: u64, size: usize) -> Command {
    let key = DocumentKey::new(&RealmPath::root(), Kind::Settings, &format!("d{n}"));
    let body = (0..size).map(|i| b'a' + (i as u64 * n % 26) as u8).collect();
    let change = Change::Put { body, references: vec![], new_generation: false };
    Command::WriteDocuments(WriteDocuments(vec![Write { key, when: Precondition::Any, change }]))
}

/// Returns an entry with these commands.
pub fn normal(term: u64, index: u64, commands: Vec<Command>) -> Entry {
    let proposals = (0..).zip(commands);
    let at = Timestamp(1000 * index);
    let proposal =
        |(n, command)| Proposal { id: ProposalId(u128::from(index) << 64 | n), deadline: at + DurationMs(1), command };
    Entry::new_normal(id(term, index), Batch { at, proposals: proposals.map(proposal).collect() })
}
