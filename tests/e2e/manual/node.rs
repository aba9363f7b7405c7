//! Empty nodes for the commands of the manual.

use crate::{
    harness::free_port,
    manual::{bash, guides::START_NODE},
};
use std::process::Command;
use tempfile::TempDir;

/// Working directory of a node after its first start, which spends most of its time generating keys.
///
/// The data contain the address, so only one node at a time can run on a copy.
pub struct EmptyNode {
    address: String,
    dir: TempDir,
}

impl EmptyNode {
    pub fn new() -> Self {
        let address = format!("127.0.0.1:{}", free_port());
        let node = Self { address, dir: TempDir::new().expect("a directory") };

        // After a shutdown that ran out of time, the next start would report a gap in the usage of APIs.
        let script = format!("export QUORATE_SHUTDOWN_SECONDS=60\n{START_NODE}\nkill $!\nwait $!\ntrap - EXIT");
        let run = bash(&node.with_address(&script), node.dir.path()).output().expect("bash");
        assert!(run.status.success(), "{run:?}");

        node
    }

    /// Replaces the address that the manual uses.
    pub fn with_address(&self, text: &str) -> String {
        text.replace("127.0.0.1:8080", &self.address)
    }

    /// Returns a new working directory for [`START_NODE`].
    pub fn copy(&self) -> TempDir {
        let copy = TempDir::new().expect("a directory");

        let copied = Command::new("cp").arg("-a").arg(self.dir.path().join(".")).arg(copy.path()).status();
        assert!(copied.expect("cp runs").success());

        copy
    }
}
