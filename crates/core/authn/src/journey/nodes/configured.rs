//! `ConfigProviderNode`: a script makes the configuration of a node, which then runs in this one's place. The script
//! runs again with each request, so it can use what the journey has learned.

use super::{
    NodeConfig,
    scripted::{any, exchange::Script},
};
use crate::{
    events::{AuthenticationEvent, record},
    journey::{
        node::{Node, NodeContext, Step},
        node_error::NodeError,
        state::Inputs,
    },
};
use serde::Deserialize;
use serde_json::Value;

/// Contexts of scripts that configure nodes.
const CONTEXTS: &[&str] = &["CONFIG_PROVIDER_NODE", "CONFIG_PROVIDER_NODE_NEXT_GEN"];

/// Types that cannot be configured by a script: they contain nodes.
const EXCLUDED: &[&str] = &["PageNode", "ConfigProviderNode"];

/// Outcome if there is no usable configuration.
pub const CONFIGURATION_FAILED: &str = "CONFIGURATION_FAILED";

/// `ConfigProviderNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Configured {
    #[serde(default)]
    node_type: String,
    script: String,
    #[serde(default = "any")]
    script_inputs: Vec<String>,
}

/// Result of the script.
#[derive(Deserialize)]
struct Provided {
    #[serde(default)]
    config: Value,
}

impl Configured {
    /// Runs the script, and reads the configuration that it makes.
    async fn configuration(&self, visit: &mut NodeContext<'_, '_>) -> Result<NodeConfig, NodeError> {
        if EXCLUDED.contains(&self.node_type.as_str()) {
            return Err(NodeError::of(format!("scripts cannot configure nodes of type {}", self.node_type)));
        }
        let (inputs, outputs) = (&*self.script_inputs, &*any());
        let script = Script { id: &self.script, contexts: CONTEXTS, inputs, outputs, text: None };
        let (Provided { config }, mut changes) = script.run(visit).await?;
        if !config.is_object() {
            return Err(NodeError::of(format!("script {} sets no map as `config`", self.script)));
        }
        let config = match NodeConfig::parse(&self.node_type, &config) {
            NodeConfig::Unusable(cause) => return Err(NodeError::of(cause)),
            config => config,
        };
        changes.set_state(visit, &script);
        changes.write(visit).await?;
        Ok(config)
    }
}

impl Node for Configured {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        match self.configuration(visit).await {
            // No configured node configures another one. The compiler cannot know that.
            Ok(config) => Box::pin(config.visit(visit)).await,
            Err(NodeError::Node(cause)) => {
                let (service, node) = (visit.journey.service.name(), visit.id);
                let event = AuthenticationEvent::Fault { service, node, cause: &cause };
                record(visit.context.app, visit.context.realm, event);
                Step::to(CONFIGURATION_FAILED)
            }
            Err(stopped) => Err(stopped),
        }
    }

    fn inputs(&self) -> Inputs {
        // Those of the configured node are not known here.
        Inputs::All
    }
}
