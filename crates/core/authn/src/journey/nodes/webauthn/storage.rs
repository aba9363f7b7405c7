//! `WebAuthnDeviceStorageNode`: stores a device that an earlier node has registered, for example before the user existed.

use super::{device::Device, report};
use crate::{
    journey::{
        node::{Node, NodeContext, Step},
        node_error::NodeError,
        nodes::recovery,
        state::Inputs,
    },
    profile::device_list::Added,
};
use serde::Deserialize;

/// State key of a device that is not stored yet.
pub const POSTPONED: &str = "webauthnDeviceData";

/// `WebAuthnDeviceStorageNode`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct WebAuthnDeviceStorage {
    generate_recovery_codes: bool,
    max_saved_devices: usize,
}

impl Default for WebAuthnDeviceStorage {
    fn default() -> Self {
        Self { generate_recovery_codes: true, max_saved_devices: 0 }
    }
}

/// Stores a device of the journey's user, of which there may be `most`; zero means any number. New recovery codes go to
/// the state.
pub async fn store(
    visit: &mut NodeContext<'_, '_>,
    mut device: Device,
    most: usize,
    has_recovery_codes: bool,
) -> Result<Step, NodeError> {
    let key = visit.subject()?;
    let codes = has_recovery_codes.then(|| device.renew_recovery());
    match device.add(visit.context.app, visit.writer(), &key, if most == 0 { usize::MAX } else { most }).await? {
        Added::Stored => {}
        Added::TooMany if most > 0 => return Step::to("exceedDeviceLimit"),
        Added::TooMany | Added::Rejected => {
            report(visit, &"the user does not exist, has too many, or has this one already");
            return Step::to("failure");
        }
    }
    if let Some(codes) = codes {
        visit.journey.state.put_transient(recovery::NEW_CODES, codes);
        visit.journey.state.put_transient("recoveryCodeDeviceName", device.device_name);
    }
    Step::to("success")
}

impl Node for WebAuthnDeviceStorage {
    async fn visit(&self, visit: &mut NodeContext<'_, '_>) -> Result<Step, NodeError> {
        visit.check_verified()?;
        let device = visit.journey.state.get(POSTPONED).and_then(|device| Device::deserialize(device).ok());
        visit.journey.state.remove(POSTPONED);
        match device {
            Some(device) => store(visit, device, self.max_saved_devices, self.generate_recovery_codes).await,
            None => Step::to("failure"),
        }
    }

    fn inputs(&self) -> Inputs {
        Inputs::keys([POSTPONED])
    }
}
