//! Policies behind an answer that takes several decisions: for its record, or for an administrator who asks why.

use super::{NoDecision, Question};
use quorate_app::audit::Purpose;
use quorate_policy::{
    decide::{AttributesByPolicy, Decision},
    explain::Explanation,
};
use serde_json::Value;
use std::{borrow::Cow, cell::RefCell, collections::BTreeSet, slice};

/// Names of the policies that have applied.
#[derive(Debug, Default)]
pub struct PolicyTrail {
    names: RefCell<BTreeSet<Cow<'static, str>>>,
    /// Present in a dry run.
    explanations: Option<RefCell<Vec<Value>>>,
}

impl PolicyTrail {
    /// Creates the trail of a dry run: decisions are explained, and have no side effects.
    pub fn dry_run() -> Self {
        Self { explanations: Some(RefCell::default()), ..Self::default() }
    }

    /// Whether it belongs to a dry run.
    pub fn is_dry_run(&self) -> bool {
        self.explanations.is_some()
    }

    /// Adds a name.
    pub fn note(&self, name: impl Into<Cow<'static, str>>) {
        self.names.borrow_mut().insert(name.into());
    }

    /// Decides on a resource for a token, and adds the policies that apply as `set/policy`.
    ///
    /// # Errors
    /// As [`Question::decide`].
    pub async fn decide(
        &self,
        mut question: Question<'_>,
        resource: &str,
    ) -> Result<Vec<(Decision, AttributesByPolicy)>, NoDecision> {
        let resources = [resource.to_owned()];
        if let Some(explanations) = &self.explanations {
            question.purpose = Purpose::Explain;
            let explained = question.explain(&resources).await?;
            explanations.borrow_mut().extend(explained.iter().map(Explanation::to_json));
        }
        let decided = question.decide_by_policy(&resources).await?;
        for (decision, applied) in &decided {
            applied.keys().for_each(|policy| self.note(format!("{}/{policy}", question.name)));
            if !self.is_dry_run() {
                question.carry_out(slice::from_ref(decision));
            }
        }
        Ok(decided)
    }

    /// Returns the names, sorted.
    pub fn names(&self) -> Vec<Cow<'static, str>> {
        self.names.borrow().iter().cloned().collect()
    }

    /// Returns the explanations of a dry run.
    pub fn into_explanations(self) -> Vec<Value> {
        self.explanations.unwrap_or_default().into_inner()
    }
}
