//! Every declaration that the manual shows in a `yaml` block can be planned and applied on a fresh node, unchanged. Those
//! that a page writes in an `sh` block are applied by its own commands.

use crate::manual::{bash, guides::START_NODE, node::EmptyNode, pages, root};
use regex::Regex;
use std::{fs, sync::LazyLock};

const PLAN_AND_APPLY: &str = "
export QUORATE_URL=http://127.0.0.1:8080/am QUORATE_ADMIN_PASSWORD=changeit-please
export SECRET_ORDERS=orders-secret SECRET_INTRANET_LOGIN=intranet-secret
[ ! -e api.yaml ] || quorate apply api.yaml
quorate plan example.yaml || [ $? = 3 ]
quorate apply example.yaml
quorate drift example.yaml
";

/// The API that the file of a workload issuer needs, if it does not declare one.
const API: &str = "version: 2\napis:\n  stock: {scopes: [read]}\n";

/// Returns the `yaml` blocks of a page, except those for other programs.
fn declarations(page: &str) -> Vec<&str> {
    static SECTION: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new("(?m)^ *(apis|clients|teams|restrictions|workloadIssuers|workload-issuers|access|routes):")
            .expect("a pattern")
    });

    let blocks = page.split("```").skip(1).step_by(2);
    let in_yaml = blocks.filter_map(|block| block.strip_prefix("yaml\n").or(block.strip_prefix("yml\n")));
    in_yaml.filter(|block| SECTION.is_match(block)).collect()
}

/// Returns what the commands print if one of them fails.
fn failure(node: &EmptyNode, declaration: &str) -> Option<String> {
    let dir = node.copy();
    // A node fetches the keys of an issuer with `apis` at once.
    let on_loopback = node.with_address(&declaration.replace("https://sso.example.com", "https://127.0.0.1:8080"));
    fs::write(dir.path().join("example.yaml"), on_loopback).expect("written");

    if declaration.contains("\n    apis:") && !declaration.contains("\napis:") {
        fs::write(dir.path().join("api.yaml"), API).expect("written");
    }

    let script = node.with_address(&format!("{START_NODE}{PLAN_AND_APPLY}"));
    let run = bash(&script, dir.path()).output().expect("bash");

    let printed = [run.stdout, run.stderr].concat();
    (!run.status.success()).then(|| String::from_utf8_lossy(&printed).into_owned())
}

#[test]
fn every_declaration_applies() {
    let mut all_pages = pages(&root().join("docs"));
    all_pages.extend(["README.md", "examples/README.md"].map(|page| root().join(page)));

    let node = EmptyNode::new();
    let mut checked = 0;
    let mut failures = Vec::new();
    for page in all_pages {
        let text = fs::read_to_string(&page).expect("the page");
        for declaration in declarations(&text) {
            checked += 1;
            let printed = failure(&node, declaration);
            failures.extend(printed.map(|printed| format!("{}:\n{declaration}{printed}", page.display())));
        }
    }

    assert!(checked >= 5, "only {checked} declarations were found");
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}
