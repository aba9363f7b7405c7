//! Requests of devices (RFC 8628), by device code and by user code. Backchannel requests are among them.

use super::HashView;
use quorate_raft::{TokenHash, grant_sets::devices::StoredDevice};
use std::sync::{
    Arc,
    atomic::{AtomicU64, Ordering},
};

/// View of the devices' requests.
#[derive(Default)]
pub struct Devices {
    by_code: HashView<Arc<StoredDevice>>,
    by_user_code: HashView<TokenHash>,
    with_work: HashView<()>,
    pub(super) log_time: AtomicU64,
}

impl Devices {
    /// Prefix of the details of requests on which the server works by itself.
    pub const WITH_WORK: &str = "work:";

    /// Returns the hashes of the requests on which the server works by itself.
    pub fn with_work(&self) -> Vec<TokenHash> {
        self.with_work.pin().keys().copied().collect()
    }

    /// Returns the request with the given hash of its device code, as long as it has to be remembered.
    pub fn get(&self, hash: &TokenHash) -> Option<Arc<StoredDevice>> {
        let now = self.log_time.load(Ordering::Acquire);
        self.by_code.pin().get(hash).filter(|device| device.forgotten().0 > now).cloned()
    }

    /// Returns all requests, including expired ones.
    pub fn all(&self) -> Vec<Arc<StoredDevice>> {
        self.by_code.pin().values().cloned().collect()
    }

    /// Returns the request with the given hash of its user code, and the hash of its device code.
    pub fn of_user_code(&self, user_code: &TokenHash) -> Option<(TokenHash, Arc<StoredDevice>)> {
        let hash = *self.by_user_code.pin().get(user_code)?;
        Some((hash, self.get(&hash)?))
    }

    /// Publishes a request, or its removal.
    pub fn set(&self, hash: TokenHash, device: Option<Arc<StoredDevice>>) {
        let (by_code, by_user_code) = (self.by_code.pin(), self.by_user_code.pin());
        match device {
            Some(device) => {
                by_user_code.insert(device.user_code, hash);
                by_code.insert(hash, device.clone());
                if device.request.details.starts_with(Self::WITH_WORK) {
                    self.with_work.pin().insert(hash, ());
                }
            }
            None => {
                self.with_work.pin().remove(&hash);
                if let Some(gone) = by_code.remove(&hash) {
                    by_user_code.remove(&gone.user_code);
                }
            }
        }
    }
}
