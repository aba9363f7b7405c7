//! Explains decisions. An extension: AM has no such function.
//!
//! The decision of an [`Explanation`] is made by the same functions that [`decide`](crate::decide::decide) uses, with a
//! recorder attached. Policies that the decision skips are then examined too, without effect on it.
//!
//! | question                       | here                      |
//! |--------------------------------|---------------------------|
//! | what would `evaluate` answer   | [`Explanation::decision`] |
//! | which policies were considered | [`Explanation::policies`] |
//! | what did each compare          | [`Considered`], [`Step`]  |
//! | which one decided              | [`Explanation::deciding`] |
//! | what would have to differ      | [`Considered::change`]    |

use crate::{
    budget::Budget,
    condition::ConditionInput,
    decide::{Contribution, Decision, PolicySetIndex, Request, contribution, denials, distinct, withholds},
    error::Error,
    fault::Fault,
    index::Compiled,
    model::Actions,
    resource::{Pattern, Resource},
    trace::{Recorder, Step},
};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of policies shown for one resource. Policies that the decision evaluated come first.
pub const MAX_SHOWN: usize = 1000;

/// Maximum number of resources explained in one request.
pub const MAX_RESOURCES: usize = 100;

/// Explanation of a decision about one resource.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Explanation {
    /// Same decision as [`decide`](crate::decide::decide) makes.
    pub decision: Decision,
    /// Evaluated policies sorted by name, then the others sorted by name.
    pub policies: Vec<Considered>,
    /// Number of policies of the set that are not shown.
    pub omitted: usize,
    /// Action → the policies that decided it: those that deny, or else those that allow.
    pub deciding: BTreeMap<String, BTreeSet<String>>,
    /// Policies whose advice removed all actions, or that might have given advice if their input had been well-formed.
    pub advising: BTreeSet<String>,
}

/// Result of one policy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Considered {
    pub name: String,
    pub verdict: Verdict,
    /// Canonical resources of the policy.
    pub resources: Vec<String>,
    /// Resource that matched.
    pub matched: Option<String>,
    /// Trace of the subject tree, if it was evaluated.
    pub subject: Option<Step>,
    /// Trace of the condition tree, if it was evaluated.
    pub condition: Option<Step>,
    /// Actions of a policy that applies; denials of one with a fault.
    pub actions: Option<Actions>,
    /// Changes that would make the policy apply; `None` if it applies.
    pub change: Option<Value>,
}

/// First check that a policy failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    Applies,
    Inactive,
    ResourceDiffers,
    SubjectDiffers,
    ConditionFails,
    Fault(Fault),
}

impl Verdict {
    fn name(&self) -> &'static str {
        match self {
            Self::Applies => "applies",
            Self::Inactive => "inactive",
            Self::ResourceDiffers => "resourceDiffers",
            Self::SubjectDiffers => "subjectDiffers",
            Self::ConditionFails => "conditionFails",
            Self::Fault(_) => "fault",
        }
    }
}

/// Explains every distinct resource of `request`, in request order. Conditions are evaluated as for a decision, so
/// `request` needs services without side effects.
///
/// # Errors
/// Same as [`decide`](crate::decide::decide), where showing compared values also counts as work. Also fails for more
/// than [`MAX_RESOURCES`] resources.
pub fn explain(set: &PolicySetIndex, request: &Request<'_>) -> Result<Vec<Explanation>, Error> {
    explain_showing(set, request, MAX_SHOWN)
}

/// Like [`explain`], but shows at most `most` policies for each resource.
///
/// # Errors
/// Same as [`explain`].
pub fn explain_showing(set: &PolicySetIndex, request: &Request<'_>, most: usize) -> Result<Vec<Explanation>, Error> {
    let distinct = distinct(set, request.resources)?;
    if distinct.len() > MAX_RESOURCES {
        return Err(Error::invalid_value("resources"));
    }
    let mut budget = Budget::new(request.subject, request.circumstances.environment);
    distinct.iter().map(|(sent, resource)| explain_one(set, sent, resource, request, most, &mut budget)).collect()
}

fn explain_one(
    set: &PolicySetIndex,
    sent: &str,
    resource: &Resource,
    request: &Request<'_>,
    most: usize,
    budget: &mut Budget<'_>,
) -> Result<Explanation, Error> {
    let scene = ConditionInput::new(&request.circumstances, request.subject, resource.canonical());
    let mut decision = Decision { faults: set.unreadable().clone(), ..Decision::new(sent) };
    let (mut deciding, mut advising) = (BTreeMap::new(), BTreeSet::new());
    let mut looked_at = BTreeMap::new();
    let mut work = 0;
    let matching = set.matching(resource, request.subject, &mut work);
    budget.spend(work)?;
    for policy in matching {
        budget.ask(policy)?;
        budget.show(policy)?;
        let mut recorder = Recorder::default();
        let contributed = contribution(policy, &scene, &mut recorder);
        let name = policy.policy.name.as_str();
        let advises = match &contributed {
            Ok(contribution) => contribution.as_ref().is_some_and(|contribution| !contribution.advices.is_empty()),
            Err(fault) => withholds(&policy.policy, fault),
        };
        if advises {
            advising.insert(name.to_owned());
        }
        let considered = considered(policy, resource, request, recorder, &contributed);
        note(&mut deciding, name, considered.actions.as_ref());
        looked_at.insert(name, considered);
        decision.take(policy, contributed);
    }
    // Keeps only policies that agree with the decision.
    let deciding = deciding
        .into_iter()
        .filter_map(|((action, allowed), names)| {
            (decision.actions.get(&action) == Some(&allowed)).then_some((action, names))
        })
        .collect();
    let all = set.by_name();
    let others = all.iter().filter(|policy| !looked_at.contains_key(policy.policy.name.as_str()));
    let others: Vec<_> = others.take(most.saturating_sub(looked_at.len())).collect();
    let mut policies: Vec<Considered> = looked_at.into_values().take(most).collect();
    // Other policies are shown as long as the budget allows.
    let shown = others.into_iter().take_while(|policy| budget.show(policy).is_ok());
    policies.extend(shown.map(|policy| passed_over(policy, resource, request)));
    let omitted = all.len().saturating_sub(policies.len());
    Ok(Explanation { decision, policies, omitted, deciding, advising })
}

type Said = BTreeMap<(String, bool), BTreeSet<String>>;

fn note(said: &mut Said, name: &str, actions: Option<&Actions>) {
    for (action, allowed) in actions.into_iter().flatten() {
        said.entry((action.clone(), *allowed)).or_default().insert(name.to_owned());
    }
}

/// Describes a policy that the decision evaluated.
fn considered(
    policy: &Compiled,
    resource: &Resource,
    request: &Request<'_>,
    recorder: Recorder,
    contributed: &Result<Option<Contribution<'_>>, Fault>,
) -> Considered {
    let mut steps = recorder.done.into_iter();
    let (subject, condition) = (steps.next(), steps.next());
    let verdict = match contributed {
        Ok(Some(Contribution { actions: Some(_), .. })) => Verdict::Applies,
        Ok(Some(_)) => Verdict::ConditionFails,
        Ok(None) => Verdict::SubjectDiffers,
        Err(fault) => Verdict::Fault(fault.clone()),
    };
    let change = match &verdict {
        Verdict::Applies => None,
        Verdict::Fault(Fault::NoProfile) => Some(json!({"profile": "must be known"})),
        _ => [&subject, &condition].into_iter().flatten().find_map(|step| step.to_change(true)),
    };
    let actions = match verdict {
        Verdict::Applies => contributed.as_ref().ok().and_then(|it| it.as_ref()?.actions.cloned()),
        Verdict::Fault(_) => Some(denials(&policy.policy)).filter(|denials| !denials.is_empty()),
        _ => None,
    };
    let matched = policy.matching(resource, request.subject).map(|pattern| pattern.canonical().to_owned());
    let (name, resources) = (policy.policy.name.clone(), policy.policy.resources.clone());
    Considered { name, verdict, resources, matched, subject, condition, actions, change }
}

/// Describes a policy that the decision skipped. Evaluates its subject for information, but not its condition.
fn passed_over(policy: &Compiled, resource: &Resource, request: &Request<'_>) -> Considered {
    let matched = policy.matching(resource, request.subject).map(Pattern::canonical).map(str::to_owned);
    let mut recorder = Recorder::default();
    let said = policy.policy.subject.evaluate(request.subject, &mut recorder);
    let subject = recorder.done.into_iter().next();
    let mut change: Vec<Value> = Vec::new();
    if !policy.policy.active {
        change.push(json!({"active": true}));
    }
    if matched.is_none() {
        change.push(json!({"resource": {"oneOf": policy.policy.resources}}));
    }
    change.extend(subject.iter().filter_map(|step| step.to_change(true)));
    let verdict = match (&policy.unreadable, said) {
        _ if !policy.policy.active => Verdict::Inactive,
        (Some(fault), _) if matched.is_none() => Verdict::Fault(fault.clone()),
        _ if matched.is_none() => Verdict::ResourceDiffers,
        (_, Err(fault)) => Verdict::Fault(fault),
        _ => Verdict::SubjectDiffers,
    };
    let change = if change.len() > 1 { Some(json!({"allOf": change})) } else { change.pop() };
    let (name, resources) = (policy.policy.name.clone(), policy.policy.resources.clone());
    Considered { name, verdict, resources, matched, subject, condition: None, actions: None, change }
}

impl Explanation {
    /// Returns the row of `evaluate` together with the explanation.
    pub fn to_json(&self) -> Value {
        let mut row = json!(self.decision.row(true));
        row["policies"] = self.policies.iter().map(Considered::to_json).collect();
        row["omitted"] = json!(self.omitted);
        row["deciding"] = json!(self.deciding);
        row["advising"] = json!(self.advising);
        row
    }
}

impl Considered {
    fn to_json(&self) -> Value {
        let mut json = json!({"policy": self.name, "verdict": self.verdict.name(),
            "resource": {"matched": self.matched, "patterns": self.resources}});
        if let Verdict::Fault(fault) = &self.verdict {
            json["fault"] = json!(fault.to_string());
        }
        for (member, step) in [("subject", &self.subject), ("condition", &self.condition)] {
            if let Some(step) = step {
                json[member] = step.to_json();
            }
        }
        if let Some(actions) = &self.actions {
            json["actions"] = json!(actions);
        }
        if let Some(change) = &self.change {
            json["wouldHaveToDiffer"] = change.clone();
        }
        json
    }
}
