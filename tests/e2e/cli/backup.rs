//! Backups of a node that is alone, with default settings.

use crate::harness::{ADMIN_PASSWORD, plain_command};
use std::{os::unix::fs::PermissionsExt, process::Stdio, thread::sleep, time::Duration};

#[test]
fn a_node_without_a_peer_port_is_backed_up_through_its_data_directory() {
    let home = tempfile::tempdir().expect("a directory");
    let quorate = |args: &[&str]| {
        let mut command = plain_command();
        command.args(args).current_dir(home.path()).env("QUORATE_ADMIN_PASSWORD", ADMIN_PASSWORD);
        command.stdout(Stdio::null()).stderr(Stdio::null());
        command
    };
    let succeeds = |args: &[&str]| quorate(args).status().expect("runs").success();
    // The second run finds the socket of the first.
    for file in ["first", "second"] {
        let mut node = quorate(&["serve", "--http", "127.0.0.1:0"]).spawn().expect("starts");
        let is_written = (0..300).any(|_| {
            sleep(Duration::from_millis(100));
            succeeds(&["cluster", "backup", file, "--data-dir", "quorate-data"])
        });
        node.kill().and_then(|()| node.wait()).expect("ends");
        assert!(is_written && succeeds(&["cluster", "verify", file]), "{file}");
    }
    let directory = home.path().join("quorate-data/operator").metadata().expect("is there");
    assert_eq!(directory.permissions().mode() & 0o777, 0o700);
}
