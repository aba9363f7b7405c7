//! Runs trees: visits nodes and inner trees until the caller must answer callbacks, or the tree ends.
//!
//! | limit                            | reason                                               |
//! |----------------------------------|------------------------------------------------------|
//! | [`MAX_VISITS`] nodes per request | a loop without callbacks must end                    |
//! | [`MAX_DEPTH`] nested trees       | a tree that contains itself must end                 |
//! | [`MAX_JOURNEY_MINUTES`]          | submitted steps are stored until the journey expires |
//!
//! [`MAX_JOURNEY_MINUTES`]: super::state::MAX_JOURNEY_MINUTES

use super::{
    callback::{CallbackResponse, MAX_CALLBACKS},
    context::JourneyContext,
    headers::HeaderAnswers,
    model::{self, FAILURE, SUCCESS, Tree},
    node::{NodeContext, OUTCOME, Step},
    node_error::NodeError,
    nodes::{self, NodeConfig},
    prompt::Prompt,
    required::{self, rules, step::RequiredStep},
    state::{Frame, Inputs, Journey},
    suspended,
};
use crate::events::{AuthenticationEvent, record};
use std::{collections::BTreeSet, sync::Arc};

/// Largest number of nodes visited in one request.
pub const MAX_VISITS: usize = 64;

/// Largest depth of nested trees.
pub const MAX_DEPTH: usize = 8;

/// Reason why a run stops.
pub enum Halt {
    /// The caller must answer callbacks.
    Asks(Prompt),
    /// The journey waits until its user follows a link.
    Suspended(Prompt),
    /// The journey has ended: `true` for success.
    Ends(bool),
}

fn tree(context: &JourneyContext<'_>, name: &str) -> Result<Arc<Tree>, NodeError> {
    let found = model::tree(context.app, context.realm, name);
    found.ok_or_else(|| NodeError::of(format!("there is no tree {name}, or it is disabled")))
}

/// Enters a tree at its first node.
///
/// # Errors
/// If the tree cannot be used, or too many trees are nested.
pub fn enter(context: &JourneyContext<'_>, journey: &mut Journey, name: &str) -> Result<(), NodeError> {
    if journey.at.len() >= MAX_DEPTH {
        return Err(NodeError::of(format!("more than {MAX_DEPTH} trees are inside each other")));
    }
    let node = tree(context, name)?.entry_node_id.clone();
    journey.at.push(Frame { tree: name.to_owned(), node });
    journey.attribution.arrive(&journey.at);
    Ok(())
}

/// Moves from the current node to the one that is connected to `outcome`.
fn follow(context: &JourneyContext<'_>, journey: &mut Journey, outcome: &str) -> Result<(), NodeError> {
    let Some(Frame { tree: name, node }) = journey.at.last() else { return Err(nowhere()) };
    let tree = tree(context, name)?;
    let place = tree.nodes.get(node).ok_or_else(|| NodeError::of(format!("tree {name} has no node {node}")))?;
    let next = place.connections.get(outcome).cloned();
    let next = next.ok_or_else(|| NodeError::of(format!("outcome {outcome} of {} leads nowhere", place.node_type)))?;
    let principal = journey.username();
    let node_type = place.node_type.as_str();
    record(
        context.app,
        context.realm,
        AuthenticationEvent::Node { service: name, node_type, node, outcome, principal },
    );
    journey.note_outcome(node_type, outcome);
    journey.attribution.leave(&journey.at, node_type, &place.connections);
    if let Some(frame) = journey.at.last_mut() {
        frame.node = next;
    }
    journey.attribution.arrive(&journey.at);
    Ok(())
}

fn nowhere() -> NodeError {
    NodeError::of("the journey is nowhere")
}

/// Continues `journey`. `answers` belong to the node that sent the last callbacks.
///
/// # Errors
/// If a node fails.
pub async fn run(
    context: &JourneyContext<'_>,
    journey: &mut Journey,
    mut answers: Vec<CallbackResponse>,
) -> Result<Halt, NodeError> {
    // Credentials in headers are used only in the first request of a journey.
    let mut headers = if journey.asked.is_empty() { HeaderAnswers::Unread } else { HeaderAnswers::None };
    for _ in 0..MAX_VISITS {
        let Some(frame) = journey.at.last().cloned() else { return Err(nowhere()) };
        let end = match frame.node.as_str() {
            SUCCESS => Some(true),
            FAILURE => Some(false),
            _ => None,
        };
        let changes_credentials =
            || config(context, &frame).is_ok_and(|node| node.changes_credentials(context.app, context.realm));
        if end.is_none()
            && answers.is_empty()
            && changes_credentials()
            && rules::must_verify_before_change(context, journey)
        {
            journey.required_step = Some(RequiredStep::ChooseFactor);
            if let Some(prompt) = Box::pin(required::run(context, journey, Vec::new())).await? {
                return Ok(Halt::Asks(prompt));
            }
        }
        let step = match end {
            Some(well) => {
                journey.at.pop();
                if journey.at.is_empty() {
                    return Ok(Halt::Ends(well));
                }
                Step::decided(well)
            }
            None => visit(context, journey, &frame, &std::mem::take(&mut answers), &mut headers).await,
        };
        // No error outcome of an inner tree may catch this.
        journey.attribution.check()?;
        match step {
            Ok(Step::Outcome(outcome)) => follow(context, journey, &outcome)?,
            Ok(Step::Enter(_)) => {}
            Ok(Step::Suspend(suspension)) => {
                keep(context, journey, &suspension.prompt)?;
                return suspended::suspend(context, journey, *suspension).await.map(Halt::Suspended);
            }
            Ok(Step::Ask(prompt)) => match headers.take(context, &prompt.callbacks)? {
                Some(given) => answers = given,
                None => return pause(context, journey, prompt),
            },
            Err(NodeError::Node(cause)) => {
                let (service, node) = (frame.tree.as_str(), frame.node.as_str());
                record(context.app, context.realm, AuthenticationEvent::Fault { service, node, cause: &cause });
                caught(context, journey)?;
            }
            Err(other) => return Err(other),
        }
    }
    Err(NodeError::of(format!("more than {MAX_VISITS} nodes ran and asked nothing")))
}

async fn visit(
    context: &JourneyContext<'_>,
    journey: &mut Journey,
    frame: &Frame,
    answers: &[CallbackResponse],
    headers: &mut HeaderAnswers,
) -> Result<Step, NodeError> {
    let config = config(context, frame)?;
    if let NodeConfig::ZeroPageLogin(_) = &*config {
        *headers = HeaderAnswers::None;
    }
    journey.load_identity(context.app.views(), context.realm).await;
    let step = config.visit(&mut NodeContext { context, journey, id: &frame.node, answers }).await?;
    if let Step::Enter(tree) = &step {
        enter(context, journey, tree)?;
    }
    Ok(step)
}

fn config(context: &JourneyContext<'_>, frame: &Frame) -> Result<Arc<NodeConfig>, NodeError> {
    let tree = tree(context, &frame.tree)?;
    let place = tree.nodes.get(&frame.node);
    let node_type = &place.ok_or_else(|| NodeError::of(format!("the tree has no node {}", frame.node)))?.node_type;
    let found = nodes::find(context.app, context.realm, node_type, &frame.node);
    found.ok_or_else(|| NodeError::of(format!("there is no {node_type} {}", frame.node)))
}

/// Handles a failed node. If an enclosing inner-tree node has an outcome for errors, the journey continues there;
/// otherwise it fails.
fn caught(context: &JourneyContext<'_>, journey: &mut Journey) -> Result<(), NodeError> {
    while journey.at.len() > 1 {
        journey.at.pop();
        let Some(outer) = journey.at.last() else { break };
        if matches!(&*config(context, outer)?, NodeConfig::InnerTree(inner) if inner.display_error_outcome) {
            return follow(context, journey, "error");
        }
    }
    Err(NodeError::of("a node failed"))
}

/// Goes on after a pause in which no callbacks were answered.
///
/// # Errors
/// If the tree has changed, and the node is gone.
pub fn resume(context: &JourneyContext<'_>, journey: &mut Journey) -> Result<(), NodeError> {
    // A script runs again, and decides then.
    if journey.suspended_by.is_some() { Ok(()) } else { follow(context, journey, OUTCOME) }
}

fn pause(context: &JourneyContext<'_>, journey: &mut Journey, prompt: Prompt) -> Result<Halt, NodeError> {
    keep(context, journey, &prompt)?;
    Ok(Halt::Asks(prompt))
}

/// Prepares the state for the time until the next request.
fn keep(context: &JourneyContext<'_>, journey: &mut Journey, prompt: &Prompt) -> Result<(), NodeError> {
    if prompt.callbacks.is_empty() || prompt.callbacks.len() > MAX_CALLBACKS {
        return Err(NodeError::of(format!("a step has one to {MAX_CALLBACKS} callbacks")));
    }
    journey.asked = prompt.callbacks.iter().map(|callback| callback.asked()).collect();
    let ahead = journey.at.iter().map(|frame| ahead(context, frame)).fold(Inputs::None, Inputs::and);
    journey.state.pause(&ahead);
    Ok(())
}

/// Returns the transient values that the nodes still reachable in this tree may need.
fn ahead(context: &JourneyContext<'_>, from: &Frame) -> Inputs {
    let Ok(tree) = tree(context, &from.tree) else { return Inputs::None };
    let (mut seen, mut next, mut inputs) = (BTreeSet::new(), vec![from.node.as_str()], Inputs::None);
    while let Some(id) = next.pop() {
        let Some(place) = tree.nodes.get(id).filter(|_| seen.insert(id)) else { continue };
        if let Some(config) = nodes::find(context.app, context.realm, &place.node_type, id) {
            inputs = inputs.and(config.inputs());
        }
        next.extend(place.connections.values().map(String::as_str));
    }
    inputs
}
