//! The copy behind a trial, and its log.

use super::{NotBegun, Party, Purpose, StagingState, queue::Ticket, writes::StagingWrites};
use crate::{
    app::{AppState, staged::MAX_STAGED_BYTES},
    clock,
    state::{
        actors::Fork,
        consensus::{Consensus, Isolation, Solo, Unavailable},
        records::{Record, apis::HostClaims},
    },
};
use actix::Arbiter;
use futures_util::{FutureExt, future::BoxFuture};
use quorate_crypto::passwords::NewSecrets;
use quorate_raft::{
    ActorState, Command, Outcome, Write, actor_set::Clock, codec, documents::Change, limits::MAX_PROPOSAL_BYTES,
};
use std::{
    io,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
};

/// Maximum size of the writes in a read-only plan, in bytes.
const MAX_READ_ONLY_BYTES: usize = 16 << 20;

/// Creates a state on a copy of the documents.
pub(super) async fn copy(app: &AppState, ticket: Ticket) -> Result<StagingState, NotBegun> {
    let purpose = ticket.claim().purpose;
    let party = &ticket.claim().party;
    let passwords = match purpose {
        Purpose::DryRun | Purpose::ReadOnlyPlan => app.passwords().for_dry_run()?,
        Purpose::Plan => app.passwords().for_files(NewSecrets::Dropped)?,
        Purpose::Apply => app.passwords().for_files(NewSecrets::Hashed)?,
    };
    let is_limited = match purpose {
        Purpose::DryRun => false,
        Purpose::ReadOnlyPlan => true,
        Purpose::Plan | Purpose::Apply => *party != Party::Operators,
    };
    let max_bytes = match party {
        _ if purpose == Purpose::ReadOnlyPlan => MAX_READ_ONLY_BYTES,
        Party::Delegate(_) => MAX_STAGED_BYTES,
        Party::Operators | Party::Administrators(_) => usize::MAX,
    };

    let thread = ActorThread(Arbiter::new());
    let fork = app.actors().fork(thread.0.handle()).await;
    let Fork { actors, views, documents } = fork.ok_or_else(|| io::Error::other("the node is stopping"))?;

    let solo = Solo::new(actors.clone(), documents.stored().last_revision(), Clock::at(documents.now()));
    let writes = (purpose != Purpose::DryRun).then(|| Arc::new(StagingWrites::on(documents)));
    let log = Log {
        solo,
        writes: writes.clone(),
        bytes_left: AtomicUsize::new(max_bytes),
        isolation: (purpose == Purpose::ReadOnlyPlan).then(Isolation::default),
        _thread: thread,
    };

    let app = app.over(Arc::new(log), actors, views, passwords)?;
    Ok(StagingState { app, purpose, writes, is_limited, ticket: Arc::new(ticket) })
}

/// Thread of a trial's actors, which must not delay those of the node. It ends when it is dropped.
struct ActorThread(Arbiter);

impl Drop for ActorThread {
    fn drop(&mut self) {
        self.0.stop();
    }
}

struct Log {
    solo: Solo,
    writes: Option<Arc<StagingWrites>>,
    bytes_left: AtomicUsize,
    isolation: Option<Isolation>,
    _thread: ActorThread,
}

/// Returns how much a trial keeps of a write, in bytes. Of a host's document, it keeps only the last version.
fn kept_bytes(write: &Write) -> usize {
    let body = match &write.change {
        Change::Put { body, .. } if !HostClaims::is_at(&write.key) => body.len(),
        _ => 0,
    };
    size_of::<Write>() + write.key.id.len() + body
}

impl Log {
    fn admit(&self, command: &Command) -> Result<(), Unavailable> {
        if !codec::encode(command).is_ok_and(|bytes| bytes.len() <= MAX_PROPOSAL_BYTES) {
            return Err(Unavailable::TooLarge);
        }
        let Command::WriteDocuments(writes) = command else { return Ok(()) };

        let bytes: usize = writes.0.iter().map(kept_bytes).sum();
        let taken = self.bytes_left.fetch_update(Ordering::AcqRel, Ordering::Acquire, |left| left.checked_sub(bytes));
        taken.map(drop).map_err(|_| Unavailable::TooLarge)
    }
}

impl Consensus for Log {
    fn propose(&self, command: Command) -> BoxFuture<'_, Result<Outcome, Unavailable>> {
        let decided = async move {
            self.admit(&command)?;

            let outcome = self.solo.decide(command.clone(), clock::now()).await?;
            if let (Some(kept), Command::WriteDocuments(writes), Outcome::Written(_)) =
                (&self.writes, command, &outcome)
            {
                kept.add(writes.0);
            }
            Ok(outcome)
        };
        decided.boxed()
    }

    fn barrier(&self) -> BoxFuture<'_, Result<(), Unavailable>> {
        async { Ok(()) }.boxed()
    }

    fn isolation(&self) -> Option<&Isolation> {
        self.isolation.as_ref()
    }
}
