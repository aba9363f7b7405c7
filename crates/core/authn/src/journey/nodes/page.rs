//! `PageNode`: runs several nodes, and shows their callbacks in one step.

use super::providers::ELSEWHERE;
use crate::journey::{
    callback,
    node::{Node, NodeContext, Step},
    node_error::NodeError,
    nodes,
    prompt::Prompt,
    state::{self, Inputs},
};
use quorate_app::app::AppState;
use quorate_raft::RealmPath;
use serde::Deserialize;
use serde_json::{Map, Value};
use std::{collections::BTreeMap, sync::Arc};

/// Largest number of nodes on a page.
pub const MAX_CHILDREN: usize = 50;

const NOT_ON_PAGES: &str = "a page cannot contain a tree, nor a node that suspends the journey";

/// `PageNode`: combines the callbacks of several nodes in one step.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Page {
    nodes: Vec<Child>,
    page_header: Map<String, Value>,
    page_description: Map<String, Value>,
    stage: Option<String>,
}

impl Page {
    /// Returns the nodes of the page.
    pub(super) fn children(&self, app: &AppState, realm: &RealmPath) -> impl Iterator<Item = Arc<nodes::NodeConfig>> {
        self.nodes.iter().filter_map(|child| nodes::find(app, realm, &child.node_type, &child.id))
    }

    async fn child(
        &self,
        visit: &mut NodeContext<'_, '_>,
        n: usize,
        answers: &[callback::CallbackResponse],
    ) -> Result<Step, NodeError> {
        let Some(Child { id, node_type }) = self.nodes.get(n) else {
            return Err(NodeError::of("the page has changed"));
        };
        if ["PageNode", "InnerTreeEvaluatorNode"].contains(&node_type.as_str()) {
            return Err(NodeError::of(format!("a page cannot have a node of type {node_type}")));
        }
        let config = nodes::find(visit.context.app, visit.context.realm, node_type, id);
        let config = config.ok_or_else(|| NodeError::of(format!("there is no node {node_type} {id}")))?;
        let mut inner = NodeContext { context: visit.context, journey: visit.journey, id, answers };
        // Pages cannot contain pages, so the recursion is one level deep. The compiler cannot know that.
        let step = Box::pin(config.visit(&mut inner)).await?;
        if let Step::Outcome(outcome) = &step {
            visit.journey.note_outcome(node_type, outcome);
        }
        Ok(step)
    }

    /// Returns the outcome if the caller has chosen another provider: then the rest of the page is left empty.
    async fn provider(&self, visit: &mut NodeContext<'_, '_>, page: &state::Page) -> Result<Option<Step>, NodeError> {
        let (Some(last), Some(count)) = (self.nodes.last(), page.asked.last()) else { return Ok(None) };
        if last.node_type != "SelectIdPNode" || *count == 0 {
            return Ok(None);
        }
        let own = visit.answers.len().checked_sub(*count).and_then(|start| visit.answers.get(start..));
        let step = self.child(visit, self.nodes.len() - 1, own.unwrap_or_default()).await?;
        Ok(Some(step).filter(|step| matches!(step, Step::Outcome(outcome) if outcome == ELSEWHERE)))
    }

    /// Collects the callbacks of all nodes. If a node fails because it needs the answers to earlier callbacks, it runs
    /// after they are there. `again` has what nodes ask after a wrong answer, by their place.
    async fn show(
        &self,
        visit: &mut NodeContext<'_, '_>,
        mut again: BTreeMap<usize, Prompt>,
    ) -> Result<Step, NodeError> {
        let mut page = state::Page::default();
        let mut callbacks = Vec::new();
        for n in 0..self.nodes.len() {
            let step = match again.remove(&n) {
                Some(prompt) => Ok(Step::Ask(prompt)),
                None => self.child(visit, n, &[]).await,
            };
            let (asked, outcome) = match step {
                Ok(Step::Ask(prompt)) => {
                    let asked = prompt.callbacks.len();
                    callbacks.extend(prompt.callbacks);
                    (asked, None)
                }
                Ok(Step::Outcome(outcome)) => (0, Some(outcome.into_owned())),
                Ok(Step::Enter(_) | Step::Suspend(_)) => return Err(NodeError::of(NOT_ON_PAGES)),
                Err(NodeError::Node(_)) if !callbacks.is_empty() => (0, None),
                Err(error) => return Err(error),
            };
            page.asked.push(asked);
            page.outcomes.push(outcome);
        }
        if callbacks.is_empty() {
            let last = page.outcomes.pop().flatten();
            return last.map(|outcome| Step::Outcome(outcome.into())).ok_or_else(|| NodeError::of("the page is empty"));
        }
        visit.journey.page = page;
        let text = |texts| visit.context.request.choose(texts).map(str::to_owned);
        Ok(Step::Ask(Prompt {
            callbacks,
            stage: self.stage.clone().filter(|stage| !stage.is_empty()),
            header: text(&self.page_header),
            description: text(&self.page_description),
            from_page: true,
        }))
    }
}

impl Node for Page {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        if self.nodes.len() > MAX_CHILDREN {
            return Err(NodeError::of(format!("a page has {MAX_CHILDREN} nodes at most")));
        }
        if visit.answers.is_empty() {
            return self.show(visit, BTreeMap::new()).await;
        }
        let page = std::mem::take(&mut visit.journey.page);
        if page.asked.len() != self.nodes.len() || page.asked.iter().sum::<usize>() != visit.answers.len() {
            return Err(NodeError::of("the page has changed since it was shown"));
        }
        if let Some(step) = self.provider(visit, &page).await? {
            return Ok(step);
        }
        let (mut given, mut again, mut last) = (visit.answers, BTreeMap::new(), None);
        for (n, (count, outcome)) in page.asked.into_iter().zip(page.outcomes).enumerate() {
            let (own, rest) = given.split_at_checked(count).unwrap_or_default();
            given = rest;
            last = match outcome {
                Some(outcome) => Some(outcome.into()),
                None => match self.child(visit, n, own).await? {
                    Step::Outcome(outcome) => Some(outcome),
                    Step::Ask(prompt) => {
                        again.insert(n, prompt);
                        None
                    }
                    Step::Enter(_) | Step::Suspend(_) => return Err(NodeError::of(NOT_ON_PAGES)),
                },
            };
        }
        match last {
            // If an answer is missing, the whole page is shown again.
            _ if !again.is_empty() => self.show(visit, again).await,
            Some(outcome) => Ok(Step::Outcome(outcome)),
            None => Err(NodeError::of("the page is empty")),
        }
    }

    fn inputs(&self) -> Inputs {
        // The inputs of the page's nodes are not known here.
        Inputs::All
    }
}

/// A node on a page.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Child {
    #[serde(rename = "_id")]
    id: String,
    #[serde(rename = "nodeType")]
    node_type: String,
}
