//! openraft's state machine: passes committed entries to the actors in log order, and returns their outcomes in the
//! same order.
//!
//! State and position become durable together, with a snapshot and its checkpoint in the state store. After a
//! restart, openraft replays the log from there.

use super::{
    Entry, LogId, Membership, Outcomes, Snapshot, SnapshotMeta, TypeConfig,
    applied::{Applied, Applying, Removals},
    digest::{Checkpoint, Digests},
    fatal::Progress,
    snapshot::{Restored, SnapshotHandle, Snapshots},
};
use crate::{
    actor_set::{ActorSet, Clock},
    actors::Committed,
    apply::Effects,
    command::Command,
    limits::MAX_BATCH,
    outcome::Outcome,
    removal::{Removal, commands::Removes},
    roster::Roster,
    state::Frozen,
};
use futures_util::{FutureExt, Stream, StreamExt};
use openraft::{
    EntryPayload, OptionalSend, RaftSnapshotBuilder,
    storage::{ApplyResponder, EntryResponder, RaftStateMachine},
};
use std::{io, sync::Arc};
use tokio::sync::watch;

/// Position of a state. Always changed and frozen together with the state.
#[derive(Clone, Default)]
struct Position {
    last: Option<LogId>,
    membership: Membership,
    clock: Clock,
    removals: Removals,
    roster: Arc<Roster>,
}

impl Position {
    fn of_snapshot(meta: SnapshotMeta, clock: Clock, roster: Roster) -> Self {
        let SnapshotMeta { last_log_id: last, last_membership: membership } = meta;
        let mut removals = Removals::default();
        removals.record(Removal::OfConfiguration, last);
        Self { last, membership, clock, removals, roster: Arc::new(roster) }
    }

    fn has_holders(&self) -> bool {
        !self.roster.holders.is_empty()
    }

    fn meta(&self) -> SnapshotMeta {
        SnapshotMeta { last_log_id: self.last, last_membership: self.membership.clone() }
    }

    fn applied(&self) -> Applied {
        Applied { log_id: self.last, at: self.clock.now(), removals: self.removals, roster: self.roster.clone() }
    }
}

/// State machine for openraft. See the module documentation.
pub struct Machine {
    actors: Arc<dyn ActorSet>,
    snapshots: Snapshots,
    position: Position,
    applied: watch::Sender<Applied>,
    applying: Arc<Applying>,
    digests: Digests,
    progress: Progress,
}

/// Entries that are applied together.
#[derive(Default)]
struct Group {
    commands: Vec<Committed<Command>>,
    /// For each entry, the number of its commands, and the caller that waits for its response.
    waiting: Vec<(usize, Option<ApplyResponder<TypeConfig>>)>,
    /// Whether the last entry asks for a digest. No further entry may join the group then.
    needs_digest: bool,
}

impl Machine {
    /// Creates a state machine that continues from a snapshot.
    pub(super) async fn start(
        actors: Arc<dyn ActorSet>,
        snapshots: Snapshots,
        restored: Restored,
        progress: Progress,
    ) -> (Self, watch::Receiver<Applied>) {
        let Restored { meta, state, clock, .. } = restored;
        let (position, applying) = (Position::of_snapshot(meta, clock, state.documents.roster()), Applying::default());
        if position.has_holders() {
            applying.announce_removal(position.last);
        }
        actors.install(state).await;
        let ((applied, watch), applying) = (watch::channel(position.applied()), Arc::new(applying));
        (Self { actors, snapshots, position, applied, applying, digests: Digests::default(), progress }, watch)
    }

    /// Returns the changes that have begun.
    pub fn applying(&self) -> Arc<Applying> {
        self.applying.clone()
    }

    /// Returns the source of this machine's digests.
    pub fn digests(&self) -> Digests {
        self.digests.clone()
    }

    /// Returns the progress of the actors. The caller has to watch it, because this crate has no clock.
    pub fn progress(&self) -> Progress {
        self.progress.clone()
    }

    /// Waits for the actors, as one piece of work.
    async fn watched<T>(&self, work: impl Future<Output = T>) -> T {
        self.progress.step();
        let result = work.await;
        self.progress.step();
        result
    }

    /// Adds the commands of an entry to a group.
    fn collect(
        group: &mut Group,
        position: &mut Position,
        entry: Entry,
        responder: Option<ApplyResponder<TypeConfig>>,
    ) {
        let before = group.commands.len();
        match entry.payload {
            EntryPayload::Blank => {}
            EntryPayload::Normal(batch) => {
                group.needs_digest =
                    batch.proposals.iter().any(|proposal| matches!(proposal.command, Command::ComputeDigest));
                group.commands.extend(position.clock.commit(entry.log_id.index, batch));
            }
            EntryPayload::Membership(membership) => {
                position.membership = Membership::new(Some(entry.log_id), membership);
            }
        }
        position.last = Some(entry.log_id);
        group.waiting.push((group.commands.len() - before, responder));
    }

    /// Applies a group: the actors apply the commands, then the new position is published, then the callers get their
    /// responses. This order ensures that a client can read what it has written.
    async fn apply_group(&mut self, group: Group, mut position: Position) -> io::Result<()> {
        let due = group.commands.len();
        let changes_roster = group.commands.iter().any(|committed| matches!(committed.command, Command::Roster(_)));
        let begins_era = position.clock.now().era() != self.position.clock.now().era();
        let may_remove = begins_era || group.commands.iter().any(|it| Removes::of(&it.command) != Removes::Never);
        if may_remove && (changes_roster || position.has_holders()) {
            self.applying.announce_removal(position.last);
        }
        let Effects { outcomes, removal } =
            if due == 0 { Effects::default() } else { self.watched(self.actors.apply(group.commands)).await };
        if outcomes.len() != due {
            return Err(io::Error::other(format!("got {} outcomes for {due} commands", outcomes.len())));
        }
        if let Some(removal) = removal.max(begins_era.then_some(Removal::OfConfiguration)) {
            position.removals.record(removal, position.last);
        }
        if changes_roster {
            position.removals.record_roster_change(position.last);
            position.roster = Arc::new(self.actors.roster());
        }
        self.position = position;
        self.applied.send_replace(self.position.applied());
        let mut outcomes: std::vec::IntoIter<Outcome> = outcomes.into_iter();
        for (count, responder) in group.waiting {
            let of_entry = Outcomes(outcomes.by_ref().take(count).collect());
            if let Some(responder) = responder {
                responder.send(of_entry);
            }
        }
        if group.needs_digest
            && let Some(LogId { index, .. }) = self.position.last
            && let Some(waiting) = self.digests.waiting()
        {
            let checkpoint =
                Checkpoint { index, clock: self.position.clock, state: self.watched(self.actors.freeze()).await };
            drop(waiting.send(checkpoint)); // fails only if the node is stopping
        }
        Ok(())
    }
}

impl RaftStateMachine<TypeConfig> for Machine {
    type SnapshotData = SnapshotHandle;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, Membership)> {
        Ok((self.position.last, self.position.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<TypeConfig>>> + Unpin + OptionalSend,
    {
        let mut next = entries.next().await;
        while let Some(first) = next.take() {
            let (mut group, mut position) = (Group::default(), self.position.clone());
            let mut item = Some(first);
            while let Some(entry) = item.take() {
                let (entry, responder) = entry?;
                Self::collect(&mut group, &mut position, entry, responder);
                // Add entries that are ready, but do not wait for further ones.
                if !group.needs_digest && group.commands.len() < MAX_BATCH && group.waiting.len() < MAX_BATCH {
                    item = entries.next().now_or_never().flatten();
                }
            }
            self.apply_group(group, position).await?;
            next = entries.next().await;
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        // This runs between two calls of `apply`, so state, position and log size belong together.
        let frozen = self.watched(self.actors.freeze()).await;
        SnapshotBuilder {
            snapshots: self.snapshots.clone(),
            frozen,
            meta: self.position.meta(),
            clock: self.position.clock,
            covered: self.snapshots.growth().appended(),
        }
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, snapshot: SnapshotHandle) -> io::Result<()> {
        self.applying.set_installing(true);
        let installed = self.snapshots.install(meta.clone(), snapshot).await;
        let (state, clock) = installed.inspect_err(|_| self.applying.set_installing(false))?;
        let position = Position::of_snapshot(meta.clone(), clock, state.documents.roster());
        if position.has_holders() {
            self.applying.announce_removal(position.last);
        }
        self.applying.step_install();
        self.actors.install(state).await;
        self.position = position;
        self.applied.send_replace(self.position.applied());
        self.applying.step_install();
        self.applying.set_installing(false);
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        Ok(self.snapshots.current())
    }
}

/// Writes a frozen state and its position to disk.
pub struct SnapshotBuilder {
    snapshots: Snapshots,
    frozen: Frozen,
    meta: SnapshotMeta,
    clock: Clock,
    /// Size of the log that the snapshot covers, in bytes.
    covered: u64,
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBuilder {
    type SnapshotData = SnapshotHandle;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        self.snapshots.write(self.meta.clone(), self.clock, self.frozen.clone(), self.covered).await
    }
}
