//! Rules for policy evaluation, from the configuration.

mod dry_runs;

pub use dry_runs::{DryRuns, TooMany};

/// Configured rules for policy evaluation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RuleSettings {
    /// See [`EvaluationState::strict`].
    pub strict: bool,
    /// Number of `explain` and `whatif` requests per caller, node and minute.
    pub dry_runs_per_minute: u32,
}

impl Default for RuleSettings {
    fn default() -> Self {
        Self { strict: false, dry_runs_per_minute: 120 }
    }
}

/// Rules for policy evaluation.
#[derive(Debug)]
pub struct EvaluationState {
    /// Whether `evaluate`, `evaluateTree` and AuthZEN return an error if a policy cannot be evaluated, as AM does.
    /// Otherwise that policy grants nothing, its denials hold, and the others decide.
    pub strict: bool,
    /// Limits the number of dry runs.
    pub dry_runs: DryRuns,
}

impl EvaluationState {
    /// Creates the rules from the configuration.
    pub fn new(settings: &RuleSettings) -> Self {
        Self { strict: settings.strict, dry_runs: DryRuns::new(settings.dry_runs_per_minute) }
    }
}
