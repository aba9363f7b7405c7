//! Runs a page that starts Caddy in front of its node.

use crate::{
    harness::free_port,
    manual::{guides::differences_in, root, stop_command},
};
use regex::{Captures, Regex};
use std::{collections::HashMap, fs};
use tempfile::TempDir;

/// Files of the repository that the commands read.
const FILES: [&str; 3] = ["examples/stock.yaml", "examples/mock-issuer.sh", "deploy/gateways/Caddyfile"];

/// Asserts that the commands in `markdown` print what it shows, with `replacement` in place of `command`.
pub fn check_page(markdown: &str, command: &str, replacement: &str) {
    let ports = HashMap::from(["8000", "8080", "8081", "8082", "9000"].map(|port| (port, free_port())));
    let port = Regex::new(r":(8000|808[012]|9000)\b").expect("a pattern");
    let with_free_ports = |text: &str| {
        let text = text.replace(command, replacement);
        port.replace_all(&text, |found: &Captures<'_>| format!(":{}", ports[&found[1]])).into_owned()
    };

    let dir = TempDir::new().expect("a directory");
    for file in FILES {
        let text = fs::read_to_string(root().join(file)).expect(file);
        let copy = dir.path().join(file);
        fs::create_dir_all(copy.parent().expect("a directory")).expect("created");
        fs::write(copy, with_free_ports(&text)).expect("written");
    }

    let page = dir.path().join("page.md");
    fs::write(&page, format!("{markdown}\n```sh\n{}\n```\n", stop_command(markdown))).expect("written");

    let found = differences_in(dir.path(), &page, with_free_ports);
    let logs = ["api.log", "gateway.log"].map(|log| fs::read_to_string(dir.path().join(log)).unwrap_or_default());
    assert!(found.is_empty(), "{}\n{}", found.join("\n\n"), logs.concat());
}
