//! Five commands lead from an empty server to a request that passes a real gateway, in the quickstart and in the README.

use crate::{
    harness::free_port,
    manual::{
        guides::{differences_in, examples},
        root,
    },
};
use regex::{Captures, Regex};
use std::{collections::HashMap, fs};
use tempfile::TempDir;

const PAGE: &str = "docs/start/quickstart.md";
/// Files of the repository that the commands read.
const FILES: [&str; 2] = ["examples/stock.yaml", "deploy/gateways/Caddyfile"];

fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).expect(path)
}

#[test]
#[ignore = "needs Caddy; .ci/run runs it"]
fn the_quickstart_works_with_a_real_gateway() {
    let ports = HashMap::from(["8000", "8080", "8081", "8082", "9000"].map(|port| (port, free_port())));
    let port = Regex::new(r":(\d{4})\b").expect("a pattern");
    let with_free_ports = |text: &str| {
        let text = text.replace("quorate apply", "quorate apply --url http://127.0.0.1:8080/am");
        port.replace_all(&text, |found: &Captures<'_>| format!(":{}", ports[&found[1]])).into_owned()
    };
    let dir = TempDir::new().expect("a directory");
    for file in FILES {
        let copy = dir.path().join(file);
        fs::create_dir_all(copy.parent().expect("a directory")).expect("created");
        fs::write(copy, with_free_ports(&read(file))).expect("written");
    }
    let found = differences_in(dir.path(), &root().join(PAGE), with_free_ports);
    let logs = ["api.log", "gateway.log"].map(|log| fs::read_to_string(dir.path().join(log)).unwrap_or_default());
    assert!(found.is_empty(), "{}\n{}", found.join("\n\n"), logs.concat());
}

#[test]
fn the_readme_has_the_five_commands_of_the_quickstart() {
    let (page, readme) = (read(PAGE), read("README.md").replace("target/debug/quorate", "quorate"));
    let (commands, _) = &examples(&page)[0];
    assert_eq!(commands.replace("\\\n", "").lines().count(), 5, "{commands}");
    assert!(readme.contains(commands), "the README differs from:\n{commands}");
}

#[test]
fn the_quickstart_and_the_readme_show_the_file_that_they_apply() {
    let file = read(FILES[0]);
    for page in [PAGE, "README.md"] {
        assert!(read(page).contains(&format!("```yaml\n{file}```")), "{page} differs from {}", FILES[0]);
    }
}
