//! Empty nodes for the commands of the manual.

use crate::{
    harness::{archive::Archive, free_port},
    manual::{bash, guides::START_NODE},
};
use tempfile::TempDir;

const ADDRESS_IN_MANUAL: &str = "127.0.0.1:8080";

/// Working directory of a node after its first start, which spends most of its time generating keys.
///
/// The data contain the address, so only one node at a time can run on a copy.
pub struct EmptyNode {
    address: String,
    archive: Archive,
}

impl EmptyNode {
    pub fn new() -> Self {
        let address = format!("127.0.0.1:{}", free_port());
        let dir = TempDir::new().expect("a directory");

        // After a shutdown that ran out of time, the next start would report a gap in the usage of APIs.
        let script = format!("export QUORATE_SHUTDOWN_SECONDS=60\n{START_NODE}\nkill $!\nwait $!\ntrap - EXIT");
        let run = bash(&script.replace(ADDRESS_IN_MANUAL, &address), dir.path()).output().expect("bash");
        assert!(run.status.success(), "{run:?}");

        Self { address, archive: Archive::of(dir.path()) }
    }

    /// Replaces the address that the manual uses.
    pub fn with_address(&self, text: &str) -> String {
        text.replace(ADDRESS_IN_MANUAL, &self.address)
    }

    /// Returns a new working directory for [`START_NODE`].
    pub fn copy(&self) -> TempDir {
        let copy = TempDir::new().expect("a directory");
        self.archive.unpack(copy.path());
        copy
    }
}
