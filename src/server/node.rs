//! Implementation of [`Consensus`] in production, by this process's node of the cluster.

use super::inquiries;
use futures_util::{FutureExt, future::BoxFuture};
use metrics::{Counter, Gauge, Histogram, counter, gauge, histogram};
use quorate_app::state::{
    actors::Actors,
    consensus::{Consensus, Unavailable},
};
use quorate_base::telemetry::{
    self, label,
    trace::{Role, Span},
};
use quorate_cluster::{Node, Operation, ProposeError, ReadError};
use quorate_raft::{Command, Outcome};
use serde_json::Value;
use std::time::Instant;

/// Node of the cluster, with metrics.
pub struct Clustered {
    node: Node<Actors>,
    seconds: Histogram,
    in_flight: Gauge,
    barrier_seconds: Histogram,
    issued: Counter,
    done: Counter,
}

impl Clustered {
    /// Creates it for the node of this process.
    pub fn new(node: Node<Actors>) -> Self {
        Self {
            node,
            seconds: histogram!(telemetry::PROPOSAL_SECONDS),
            in_flight: gauge!(telemetry::PROPOSALS_IN_FLIGHT),
            barrier_seconds: histogram!(telemetry::READ_BARRIER_SECONDS),
            issued: counter!(telemetry::PROPOSALS, label::OUTCOME => "issued"),
            done: counter!(telemetry::PROPOSALS, label::OUTCOME => "done"),
        }
    }

    /// Names the node that did the work of a span. Messages between nodes carry no trace: one of them serves many
    /// requests, and released nodes could not read it.
    fn name_leader(&self, span: &mut Span) {
        if span.is_recorded()
            && let Some(leader) = self.node.leader()
        {
            span.number("quorate.leader.id", leader);
        }
    }
}

impl Consensus for Clustered {
    fn propose(&self, command: Command) -> BoxFuture<'_, Result<Outcome, Unavailable>> {
        async move {
            let mut span = Span::begin("change", Role::Client);
            span.text("quorate.command", command.label());
            if !self.node.has_room_for(&command) {
                span.fail("disk_full");
                counter!(telemetry::PROPOSALS, label::OUTCOME => "disk_full").increment(1);
                return Err(Unavailable::DiskFull);
            }
            let start = Instant::now();
            self.in_flight.increment(1);
            let answer = self.node.propose(command).await;
            self.in_flight.decrement(1);
            self.seconds.record(start.elapsed());
            let label = match &answer {
                Ok(outcome) => outcome.label(),
                Err(ProposeError::Overloaded) => "overloaded",
                Err(ProposeError::TooLarge) => "too_large",
                Err(ProposeError::NeedsLevel(_)) => "format_level",
                Err(ProposeError::NoQuorum) => "no_quorum",
                Err(ProposeError::Unknown) => "unknown",
            };
            self.name_leader(&mut span);
            match &answer {
                Ok(_) => span.text("quorate.outcome", label),
                Err(_) => span.fail(label),
            }
            match label {
                // The frequent ones, without a look-up.
                "issued" => self.issued.increment(1),
                "done" => self.done.increment(1),
                label => counter!(telemetry::PROPOSALS, label::OUTCOME => label).increment(1),
            }
            answer.map_err(|error| match error {
                ProposeError::Overloaded => Unavailable::Overloaded,
                ProposeError::TooLarge => Unavailable::TooLarge,
                ProposeError::NeedsLevel(_) => Unavailable::FormatLevel,
                ProposeError::NoQuorum => Unavailable::NoQuorum,
                ProposeError::Unknown => Unavailable::Unknown,
            })
        }
        .boxed()
    }

    fn raise_format_level(&self) -> BoxFuture<'_, Result<(), String>> {
        async { self.node.admin(Operation::Upgrade).await.map(drop).map_err(|error| error.to_string()) }.boxed()
    }

    fn survey(&self) -> BoxFuture<'_, Value> {
        inquiries::survey(&self.node).boxed()
    }

    fn ask_others(&self, question: Value) -> BoxFuture<'_, Vec<(u64, Value)>> {
        async move {
            let mut span = Span::begin("ask other nodes", Role::Client);
            let answers = inquiries::ask_others(&self.node, question).await;
            if answers.iter().any(|(_, answer)| answer.is_null()) {
                span.fail("no_answer");
            }
            answers
        }
        .boxed()
    }

    fn barrier(&self) -> BoxFuture<'_, Result<(), Unavailable>> {
        async move {
            let start = Instant::now();
            let mut span = Span::begin("read barrier", Role::Client);
            let passed = self.node.read_barrier().await;
            self.name_leader(&mut span);
            if passed.is_err() {
                span.fail("no_quorum");
            }
            self.barrier_seconds.record(start.elapsed());
            passed.map_err(|error| match error {
                ReadError::NoQuorum | ReadError::ShuttingDown => Unavailable::NoQuorum,
            })
        }
        .boxed()
    }
}
