//! Copies of the directory of a stopped node.

use std::{fs, path::Path, process::Command};
use tempfile::NamedTempFile;

/// Content of a directory. It is kept in memory, so that no file outlives the tests.
pub struct Archive(Vec<u8>);

impl Archive {
    pub fn of(dir: &Path) -> Self {
        let packed = Command::new("tar").args(["-cf", "-", "."]).current_dir(dir).output().expect("tar runs");
        assert!(packed.status.success(), "{}", String::from_utf8_lossy(&packed.stderr));

        Self(packed.stdout)
    }

    pub fn unpack(&self, dir: &Path) {
        let file = NamedTempFile::new().expect("a file");
        fs::write(&file, &self.0).expect("written");
        fs::create_dir_all(dir).expect("created");

        let unpacked = Command::new("tar").arg("-xf").arg(file.path()).current_dir(dir).status();
        assert!(unpacked.expect("tar runs").success());
    }
}
