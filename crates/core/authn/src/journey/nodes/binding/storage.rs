//! `DeviceBindingStorageNode`: stores an app that an earlier node has bound.

use super::{Added, BoundDevice};
use crate::journey::{
    node::{Node, NodeContext, Step},
    node_error::NodeError,
    state::Inputs,
};
use serde::Deserialize;

/// State key of an app that is not stored yet.
pub const POSTPONED: &str = "DeviceBinding.DEVICE";

/// `DeviceBindingStorageNode`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
pub struct DeviceBindingStorage {}

impl Node for DeviceBindingStorage {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        visit.check_verified()?;
        let key = visit.subject()?;
        let device = visit.journey.state.get(POSTPONED).and_then(|device| BoundDevice::deserialize(device).ok());
        visit.journey.state.remove(POSTPONED);
        let Some(device) = device else { return Step::decided(false) };
        Step::decided(device.add(visit.context.app, visit.writer(), &key, 0).await? == Added::Stored)
    }

    fn inputs(&self) -> Inputs {
        Inputs::keys([POSTPONED])
    }
}
