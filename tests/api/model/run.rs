//! Runs one case on a new server, and turns a failure into a short story.

use super::{
    coverage::Tally,
    drive::{Driver, Stop, Tolerance, Violation},
    generate::OpTree,
    ops::Op,
    verdict::{Invariant, Rule},
};
use actix_web::rt::System;
use futures_util::FutureExt;
use std::{fmt::Write, panic::AssertUnwindSafe};

pub struct Failure {
    pub violation: Violation,
    /// The operations up to the one that failed.
    pub ops: Vec<Op>,
    story: Vec<String>,
}

/// Runs a case, and adds what it did to `tally`.
pub fn run(ops: &[Op], tolerance: &Tolerance, tally: &mut Tally) -> Option<Failure> {
    // The tasks of the server end with their system.
    System::new().block_on(async {
        let mut driver = Driver::start(tolerance.clone()).await;
        let mut done = Vec::new();
        let steps = Box::pin(async {
            for op in ops {
                done.push(*op);
                driver.step(*op).await?;
            }
            driver.close().await
        });

        let outcome = AssertUnwindSafe(steps).catch_unwind().await.unwrap_or_else(|panic| {
            let rule = Rule { invariant: Invariant::Service, reason: "the driver understands every response" };
            let literal = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
            let finding = panic.downcast_ref::<String>().cloned().or(literal).unwrap_or_default();
            Err(Stop::Violation(Violation { rule, finding }))
        });

        tally.add(Tally { cases: 1, lost_cases: matches!(outcome, Err(Stop::LostTrack)).into(), ..driver.tally });
        let Err(Stop::Violation(violation)) = outcome else { return None };

        Some(Failure { violation, ops: done, story: driver.story })
    })
}

/// Makes a failing case shorter and simpler, as long as it breaks the same rule.
pub struct Shrinker {
    trees: Vec<OpTree>,
    failure: Failure,
    tolerance: Tolerance,
    /// Number of runs that are left.
    budget: usize,
}

impl Shrinker {
    /// Shrinks the `failure` of the case `trees`, in at most `budget` runs.
    pub fn shrink(mut trees: Vec<OpTree>, failure: Failure, tolerance: Tolerance, budget: usize) -> Failure {
        trees.truncate(failure.ops.len());
        let mut shrinker = Self { trees, failure, tolerance, budget };

        for chunk in [8, 3, 1] {
            shrinker.remove_chunks(chunk);
        }
        shrinker.simplify_each();
        shrinker.remove_chunks(1);
        shrinker.failure
    }

    /// Whether `ops` fail in the same way. If so, they become the failure.
    fn adopts(&mut self, ops: &[Op]) -> bool {
        let Some(budget) = self.budget.checked_sub(1) else { return false };
        self.budget = budget;

        let same = run(ops, &self.tolerance, &mut Tally::default())
            .filter(|it| it.violation.rule == self.failure.violation.rule);
        same.map(|failure| self.failure = failure).is_some()
    }

    fn remove_chunks(&mut self, size: usize) {
        let mut end = self.failure.ops.len();
        while let Some(start) = end.checked_sub(size) {
            let mut ops = self.failure.ops.clone();
            ops.drain(start..end);

            if self.adopts(&ops) {
                self.trees.drain(start..end);
                self.trees.truncate(self.failure.ops.len());
            }
            end = start.min(self.failure.ops.len());
        }
    }

    /// Lets proptest simplify the arguments of each operation.
    fn simplify_each(&mut self) {
        let mut at = 0;
        while at < self.failure.ops.len() {
            let mut has_candidate = self.trees[at].simplify();
            while has_candidate && self.budget > 0 && at < self.failure.ops.len() {
                let mut ops = self.failure.ops.clone();
                let former = std::mem::replace(&mut ops[at], self.trees[at].current());

                // Another kind of operation is not a simpler form of this one.
                let is_same_kind = std::mem::discriminant(&former) == std::mem::discriminant(&ops[at]);
                let still_fails = former == ops[at] || (is_same_kind && self.adopts(&ops));
                has_candidate = if still_fails { self.trees[at].simplify() } else { self.trees[at].complicate() };
            }
            at += 1;
        }
        self.trees.truncate(self.failure.ops.len());
    }
}

impl Failure {
    /// Tells the story. `replay` is the command that repeats it.
    pub fn report(&self, replay: &str) -> String {
        let Violation { rule, finding } = &self.violation;
        let mut steps = String::new();
        for (index, step) in self.story.iter().enumerate() {
            writeln!(steps, "{:>3}. {step}", index + 1).expect("a string");
        }

        let why = if rule.invariant == Invariant::Service { "Expected" } else { "Forbidden, because" };
        let ops = serde_json::to_string(&self.ops).expect("JSON");
        format!(
            "{steps}\n{finding}\n{why}: {}.\nViolated invariant: {}.\n\nReplay: {replay}\n\
             To keep this case, add its operations to tests/api/model/saved.txt:\n{ops}\n",
            rule.reason, rule.invariant
        )
    }
}
