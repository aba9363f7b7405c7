//! Nodes for account status, retry limits and authentication levels.

use crate::{
    journey::{
        node::{Node, NodeContext, Step},
        node_error::NodeError,
    },
    profile::{Amended, INVALID_ATTEMPTS, RETRIES, amend, is_never_locked, simulate_write},
};
use quorate_app::{
    app::Purpose,
    identity::caller,
    state::{
        sources::{Source, blocks},
        user_profile::STATUS,
    },
};
use serde::Deserialize;
use serde_json::{Map, Value, json};

/// `AccountActiveDecisionNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct AccountActiveDecision {}

impl Node for AccountActiveDecision {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let key = visit.subject()?;
        let views = visit.context.app.views();
        Step::decided(visit.profile()?.is_some_and(|entry| caller::account_state(views, &key, &entry).active))
    }
}

/// `AccountLockoutNode`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct AccountLockout {
    lock_action: LockAction,
}

/// Action on the account.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum LockAction {
    /// Deactivates the account.
    #[default]
    Lock,
    /// Ends a lockout. Blocks of other sources stay.
    Unlock,
}

impl Node for AccountLockout {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        let key = visit.subject()?;
        if is_never_locked(&key) {
            simulate_write(visit.context.app).await?;
            return Step::done();
        }

        let views = visit.context.app.views();
        let amended = amend(visit.context.app, &key, Purpose::EndAccess, |body| {
            // Unlocking also ends a lockout that has a time limit.
            let is_freed = self.lock_action == LockAction::Unlock && body.remove(INVALID_ATTEMPTS).is_some();

            let before = STATUS.get(body);
            let has_changed = match self.lock_action {
                LockAction::Lock => blocks::add(body, &Source::Lockout),
                LockAction::Unlock => blocks::lift(views, &key.realm, body, &Source::Lockout),
            };

            let ends = STATUS.get(body) != before;
            if has_changed || is_freed { Amended::Changed { value: ends, ends } } else { Amended::Kept(false) }
        });
        match amended.await? {
            None => simulate_write(visit.context.app).await?,
            Some(true) => visit.note_new_generation(),
            Some(false) => {}
        }
        Step::done()
    }
}

/// `RetryLimitDecisionNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct RetryLimitDecision {
    retry_limit: u64,
    increment_user_attribute_on_failure: bool,
}

impl Default for RetryLimitDecision {
    fn default() -> Self {
        Self { retry_limit: 3, increment_user_attribute_on_failure: true }
    }
}

/// Counts a retry if the limit allows it. Otherwise resets the count and returns `false`.
fn retry(counts: &mut Map<String, Value>, node: &str, limit: u64) -> bool {
    let so_far = counts.get(node).and_then(Value::as_u64).unwrap_or_default();
    if so_far < limit {
        counts.insert(node.to_owned(), (so_far + 1).into());
        return true;
    }
    counts.remove(node);
    false
}

impl Node for RetryLimitDecision {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        if self.increment_user_attribute_on_failure
            && let Ok(key) = visit.subject()
        {
            let counted = amend(visit.context.app, &key, Purpose::SignIn, |body| {
                let counts = body.entry(RETRIES).or_insert_with(|| json!({}));
                let value = counts.as_object_mut().is_some_and(|counts| retry(counts, visit.id, self.retry_limit));
                if counts.as_object().is_some_and(Map::is_empty) {
                    body.remove(RETRIES);
                }
                Amended::Changed { value, ends: false }
            });
            if let Some(again) = counted.await? {
                visit.journey.counted.insert(visit.id.to_owned());
                return Step::to(if again { "Retry" } else { "Reject" });
            }
            simulate_write(visit.context.app).await?;
        }
        // Without an account, the retries are counted in the journey's state.
        let name = format!("{}.retryCount", visit.id);
        let mut counts = Map::new();
        counts.extend(visit.journey.state.get(&name).cloned().map(|count| (name.clone(), count)));
        let again = retry(&mut counts, &name, self.retry_limit);
        match counts.remove(&name) {
            Some(count) => visit.journey.state.put_shared(&name, count),
            None => visit.journey.state.remove(&name),
        }
        Step::to(if again { "Retry" } else { "Reject" })
    }
}

/// `AuthLevelDecisionNode`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct AuthLevelDecision {
    auth_level_requirement: i32,
}

impl Node for AuthLevelDecision {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        Step::decided(visit.journey.level >= self.auth_level_requirement)
    }
}

/// `ModifyAuthLevelNode`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ModifyAuthLevel {
    auth_level_increment: i32,
}

impl Node for ModifyAuthLevel {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        visit.journey.level = visit.journey.level.saturating_add(self.auth_level_increment);
        visit.journey.state.put_shared("authLevel", visit.journey.level);
        Step::done()
    }
}
