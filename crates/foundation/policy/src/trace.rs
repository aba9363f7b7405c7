//! Observers of an evaluation. The same code decides and explains; only the observer differs.

use crate::fault::Fault;
use serde_json::{Value, json};

/// Receives each step of an evaluation. `()` ignores all steps at no cost.
pub(crate) trait Observer {
    /// Called when a node of a subject or condition tree is evaluated.
    fn enter(&mut self, _kind: &'static str, _written: impl FnOnce() -> Value) {}
    /// Called when two values are compared.
    fn compared(&mut self, _comparison: impl FnOnce() -> Comparison) {}
    /// Called when the current node is done.
    fn leave(&mut self, _answer: impl FnOnce() -> NodeResult) {}
    /// Called for a node that is skipped because earlier nodes have decided.
    fn skipped(&mut self, _kind: &'static str, _written: impl FnOnce() -> Value) {}
}

impl Observer for () {}

/// Comparison made by a node: a value in the policy with a value in the request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Comparison {
    /// Source of the value in the request: `claims.subject`, `environment.requestIp`, `session.authLevel`.
    pub of: String,
    /// Value that the policy requires.
    pub wanted: Value,
    /// Value found; null if there is none.
    pub found: Value,
}

impl Comparison {
    pub(crate) fn new(of: impl Into<String>, wanted: impl Into<Value>, found: impl Into<Value>) -> Self {
        Self { of: of.into(), wanted: wanted.into(), found: found.into() }
    }

    fn to_json(&self) -> Value {
        json!({"of": self.of, "wanted": self.wanted, "found": self.found})
    }
}

/// Result of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NodeResult {
    Satisfied,
    NotSatisfied,
    Fault(Fault),
    /// Not evaluated, because earlier nodes have decided.
    Skipped,
}

impl NodeResult {
    pub(crate) fn of(said: Result<bool, &Fault>) -> Self {
        match said {
            Ok(true) => Self::Satisfied,
            Ok(false) => Self::NotSatisfied,
            Err(fault) => Self::Fault(fault.clone()),
        }
    }

    fn name(&self) -> &'static str {
        match self {
            Self::Satisfied => "satisfied",
            Self::NotSatisfied => "notSatisfied",
            Self::Fault(_) => "fault",
            Self::Skipped => "skipped",
        }
    }
}

/// One node of an evaluated tree.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Step {
    /// `type` of the node.
    pub kind: &'static str,
    /// The node as written in the policy.
    pub written: Value,
    pub answer: NodeResult,
    pub compared: Vec<Comparison>,
    pub steps: Vec<Step>,
}

impl Step {
    /// Returns the step as shown in an explanation.
    pub fn to_json(&self) -> Value {
        let mut step = json!({"type": self.kind, "answer": self.answer.name()});
        if let NodeResult::Fault(fault) = &self.answer {
            step["fault"] = json!(fault.to_string());
        }
        if !self.compared.is_empty() {
            step["compared"] = self.compared.iter().map(Comparison::to_json).collect();
        }
        match self.steps.as_slice() {
            [] => step["written"] = self.written.clone(),
            steps => step["children"] = steps.iter().map(Self::to_json).collect(),
        }
        step
    }

    /// Returns the changes that would make this node satisfied (or not satisfied, if `wanted` is false). `None` if it
    /// already is. Skipped nodes are assumed to have the needed result.
    pub(crate) fn to_change(&self, wanted: bool) -> Option<Value> {
        match (&self.answer, wanted) {
            (NodeResult::Satisfied, true) | (NodeResult::NotSatisfied, false) | (NodeResult::Skipped, _) => {
                return None;
            }
            _ => {}
        }
        let of_children = |wanted| self.steps.iter().filter_map(|step| step.to_change(wanted)).collect::<Vec<_>>();
        let change = match (self.kind, wanted) {
            ("AND", true) | ("OR", false) if !self.steps.is_empty() => json!({"allOf": of_children(wanted)}),
            ("AND", false) | ("OR", true) if !self.steps.is_empty() => json!({"anyOf": of_children(wanted)}),
            ("NOT", _) if !self.steps.is_empty() => return self.steps.iter().find_map(|step| step.to_change(!wanted)),
            _ => {
                let mut change = json!({"type": self.kind, "must": if wanted { "hold" } else { "not hold" },
                    "written": self.written});
                if !self.compared.is_empty() {
                    change["compared"] = self.compared.iter().map(Comparison::to_json).collect();
                }
                change
            }
        };
        Some(change)
    }
}

/// Observer that records every step.
#[derive(Debug, Default)]
pub(crate) struct Recorder {
    /// Nodes that are being evaluated, outermost first.
    open: Vec<Step>,
    /// Trees that are evaluated.
    pub done: Vec<Step>,
}

impl Recorder {
    fn add(&mut self, step: Step) {
        match self.open.last_mut() {
            Some(parent) => parent.steps.push(step),
            None => self.done.push(step),
        }
    }
}

impl Observer for Recorder {
    fn enter(&mut self, kind: &'static str, written: impl FnOnce() -> Value) {
        let (compared, steps) = (Vec::new(), Vec::new());
        self.open.push(Step { kind, written: written(), answer: NodeResult::Skipped, compared, steps });
    }

    fn compared(&mut self, comparison: impl FnOnce() -> Comparison) {
        if let Some(step) = self.open.last_mut() {
            step.compared.push(comparison());
        }
    }

    fn leave(&mut self, answer: impl FnOnce() -> NodeResult) {
        if let Some(step) = self.open.pop() {
            self.add(Step { answer: answer(), ..step });
        }
    }

    fn skipped(&mut self, kind: &'static str, written: impl FnOnce() -> Value) {
        let (compared, steps) = (Vec::new(), Vec::new());
        self.add(Step { kind, written: written(), answer: NodeResult::Skipped, compared, steps });
    }
}
