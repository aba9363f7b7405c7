//! Side effects of a decision.
//!
//! | effect                                | performed                                     | here        |
//! |---------------------------------------|-----------------------------------------------|-------------|
//! | a completed transaction is consumed   | before the response, in the log, so only once | `settled`   |
//! | a new transaction is required         | before the response, in the log               | `settled`   |
//! | a session that is too old is ended    | asynchronously                                | `carry_out` |
//! | a session's idle deadline is extended | asynchronously, at most once a second         | `carry_out` |

use super::{
    NoDecision, Question,
    services::{RequestServices, Transactions},
};
use futures_util::future::{join_all, try_join_all};
use quorate_app::{
    app::{AppState, Payer},
    audit::Purpose,
    identity::{
        caller::{Caller, SessionStorage},
        sessions, transactions,
    },
};
use quorate_policy::{
    self as policy,
    circumstances::Effect,
    decide::{Decided, Decision},
};
use quorate_raft::{Command, sessions::UpdateSession};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

/// Advice that contains the id of the required transaction.
const ADVICE: &str = "TransactionConditionAdvice";

/// Minimum extension of a deadline, in milliseconds. Smaller ones are not stored, so that not every read causes a
/// write.
const DEADLINE_STEP: i64 = 1000;

/// Result that contains a decision.
pub(super) trait Decides {
    fn decision(&self) -> &Decision;
}

impl Decides for Decision {
    fn decision(&self) -> &Decision {
        self
    }
}

impl Decides for Decided<'_> {
    fn decision(&self) -> &Decision {
        &self.decision
    }
}

impl Question<'_> {
    /// Repeats the decision until it is final: each confirmation it relies on was consumed by this request and no
    /// other. Each failed attempt leaves one confirmation fewer, and there are only a few.
    pub(super) async fn settled<T>(
        &self,
        decide: impl Fn(&RequestServices<'_>) -> Result<(Vec<T>, Duration), policy::Error>,
    ) -> Result<(Vec<T>, Duration), NoDecision>
    where
        T: Decides,
    {
        let mut asked = RequestServices::new(self, Transactions::Real);
        loop {
            let (decided, duration) = self.with_scripts(&mut asked, &decide).await?;
            let effects = || decided.iter().flat_map(|decided| &decided.decision().effects);
            if effects().next().is_none() || self.is_refused(&decided) {
                return Ok((decided, duration));
            }
            let uses = effects().filter_map(|effect| match effect {
                Effect::TransactionUsed { id } => Some((id.clone(), asked.to_use(id)?)),
                _ => None,
            });
            let uses: BTreeMap<String, _> = uses.collect();
            let used = join_all(uses.iter().map(|(id, what)| transactions::consume(self.app, id, *what))).await;
            let mut holds = true;
            for ((id, what), used) in uses.into_iter().zip(used) {
                let by_us = used?;
                holds &= by_us;
                asked.used(id, what, by_us);
            }
            if holds {
                self.ask_for(&asked, &decided).await?;
                return Ok((decided, duration));
            }
            asked.again();
        }
    }

    /// Creates the transactions that the response names. Transactions of conditions that did not affect the result are
    /// not created, because no user would confirm them.
    async fn ask_for(&self, asked: &RequestServices<'_>, decided: &[impl Decides]) -> Result<(), NoDecision> {
        let advices = decided.iter().filter_map(|decided| decided.decision().advices.get(ADVICE));
        let ids: BTreeSet<&String> = advices.flatten().collect();
        let wanted = ids.into_iter().filter_map(|id| Some((id, asked.wanted(id)?)));
        try_join_all(wanted.map(|(id, data)| transactions::open(self.app, id, data))).await?;
        Ok(())
    }

    /// Whether the request will be rejected, so that no side effects are needed.
    fn is_refused(&self, decided: &[impl Decides]) -> bool {
        // In a tree, the first row contains the faults.
        let judged = if self.purpose == Purpose::EvaluateTree { 1 } else { decided.len() };
        decided.iter().take(judged).any(|decided| self.judge(decided.decision()).is_err())
    }

    /// Performs side effects that do not affect the decision, without waiting for them.
    pub(super) fn carry_out(&self, decisions: &[Decision]) {
        let Some(owner) = &self.who.owner else {
            return;
        };
        let effects: BTreeSet<&Effect> = decisions.iter().flat_map(|decision| &decision.effects).collect();
        if effects.contains(&Effect::TerminateSession) {
            let (app, owner) = (self.app.clone(), owner.clone());
            // The decision does not depend on whether the session still exists.
            actix_web::rt::spawn(async move { sessions::end(&app, &owner).await });
            return;
        }
        let moved = effects.into_iter().filter_map(|effect| match effect {
            Effect::SetSessionProperty { name, value } => moved(owner, name, value),
            _ => None,
        });
        let changes: BTreeMap<Arc<str>, Option<Arc<str>>> = moved.collect();
        if owner.kept == SessionStorage::ByCluster && !changes.is_empty() {
            set(self.app, owner, changes);
        }
    }
}

/// Returns the change of a deadline, unless it is too small.
fn moved(owner: &Caller, name: &str, value: &str) -> Option<(Arc<str>, Option<Arc<str>>)> {
    let deadline = |text: &str| text.parse::<i64>().ok();
    let known = owner.session.data.properties.get(name).and_then(|known| deadline(known));
    let stays = known
        .zip(deadline(value))
        .is_some_and(|(known, next)| (known..known.saturating_add(DEADLINE_STEP)).contains(&next));
    (!stays).then(|| (name.into(), Some(value.into())))
}

/// Stores changed properties. If the write is lost, the session may idle out earlier; the next decision tries again.
fn set(app: &AppState, owner: &Caller, changes: BTreeMap<Arc<str>, Option<Arc<str>>>) {
    let (app, hash) = (app.clone(), owner.hash);
    actix_web::rt::spawn(async move {
        drop(
            app.propose(
                Command::UpdateSession(UpdateSession { hash, changes }),
                &Payer::Server,
                quorate_app::app::Purpose::Upkeep,
            )
            .await,
        )
    });
}
