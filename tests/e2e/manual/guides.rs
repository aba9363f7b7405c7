//! The commands of every guide work on an empty node, and print what the guide shows. Needs `curl`, `jq` and `openssl`.
//!
//! The `sh` blocks of a page run in order, in one shell, in the node's working directory. A `text` or `json` block that
//! directly follows one is its standard output; a block without one must print nothing. In the shown output, `…` stands for
//! any text. Whitespace and numbers with four or more digits are ignored. Commands that cannot run here are in `console`
//! blocks. `MANUAL_PAGE=mfa` checks only the pages whose path contains that text.

use crate::manual::{node::EmptyNode, pages, root, shell};
use regex::Regex;
use std::{env, fs, path::Path, sync::LazyLock, thread};

pub const START_NODE: &str = r#"
set -e
QUORATE_ADMIN_PASSWORD=changeit-please quorate serve --http 127.0.0.1:8080 > node.log 2>&1 &
for _ in $(seq 600); do curl -sf -o /dev/null http://127.0.0.1:8080/readyz && break; sleep 0.1; done
"#;

/// Printed before each block.
const SEPARATOR: &str = "== next block ==";

/// Number of pages that are checked at a time.
const THREADS: usize = 2;

/// Returns the `sh` blocks of a page, each with the output that the page shows for it.
pub fn examples(page: &str) -> Vec<(String, &str)> {
    let pieces: Vec<&str> = page.split("```").collect();
    let example = |at: usize| {
        let commands = pieces[at].strip_prefix("sh\n")?;
        // Blocks in lists are indented.
        let indentation = commands.rsplit('\n').next().unwrap_or_default();
        let lines = commands.lines().map(|line| line.strip_prefix(indentation).unwrap_or(line));
        let next = pieces.get(at + 2).filter(|_| pieces[at + 1].trim().is_empty());
        let shown = next.and_then(|block| block.strip_prefix("text\n").or(block.strip_prefix("json\n")));
        Some((lines.collect::<Vec<_>>().join("\n"), shown.unwrap_or_default()))
    };
    (1..pieces.len()).step_by(2).filter_map(example).collect()
}

fn is_shown_as(printed: &str, shown: &str) -> bool {
    static NUMBER: LazyLock<Regex> = LazyLock::new(|| Regex::new("[0-9]{4,}").expect("a pattern"));
    let compact = |text: &str| text.split_whitespace().collect::<String>();
    let literal =
        |text: &str| NUMBER.split(text).map(|part| regex::escape(&compact(part))).collect::<Vec<_>>().join("[0-9]+");
    let pattern = shown.split('…').map(literal).collect::<Vec<_>>().join(".*");
    Regex::new(&format!("^{pattern}$")).expect("a pattern").is_match(&compact(printed))
}

/// Runs the commands of a page, and describes what differs from the page.
fn differences(node: &EmptyNode, page: &Path) -> Vec<String> {
    let dir = node.copy();
    let with_free_port = |script: &str| node.with_address(script);
    fs::create_dir(dir.path().join("examples")).expect("created");
    for file in ["examples/session.sh", "examples/stock.yaml", "examples/mock-issuer.sh"] {
        let text = fs::read_to_string(root().join(file)).expect(file);
        fs::write(dir.path().join(file), with_free_port(&text)).expect("written");
    }
    differences_in(dir.path(), page, with_free_port)
}

/// Like [`differences`], in `dir`. `with_free_ports` replaces the addresses in the commands.
pub fn differences_in(dir: &Path, page: &Path, with_free_ports: impl Fn(&str) -> String) -> Vec<String> {
    let text = fs::read_to_string(page).expect("the page");
    let examples = examples(&text);
    if examples.is_empty() {
        return Vec::new();
    }
    let blocks = examples.iter().map(|(commands, _)| format!("echo '{SEPARATOR}'\n{commands}\n"));
    let script = format!("{START_NODE}{}", blocks.collect::<String>());
    let run = shell(&with_free_ports(&script), dir).output().expect("a shell");
    let output = String::from_utf8_lossy(&run.stdout);
    let mut found = Vec::new();
    for ((commands, shown), printed) in examples.iter().zip(output.split(SEPARATOR).skip(1)) {
        if !is_shown_as(printed, &with_free_ports(shown)) {
            found.push(format!("{}:\n{commands}\n-- printed:{printed}\n-- shown:\n{shown}", page.display()));
        }
    }
    if !run.status.success() {
        let (block, errors) = (output.matches(SEPARATOR).count(), String::from_utf8_lossy(&run.stderr));
        found.push(format!("{}: block {block} ended with {}:\n{errors}", page.display(), run.status));
    }
    found
}

#[test]
fn commands_print_what_their_page_shows() {
    let wanted = env::var("MANUAL_PAGE").unwrap_or_default();
    let sections = ["start", "concepts", "guides", "operations"];
    let mut pages: Vec<_> = sections.iter().flat_map(|section| pages(&root().join("docs").join(section))).collect();
    // These have their own tests: the tours start clusters, and the others need a gateway.
    let tested_elsewhere = ["rest-tour.md", "console-tour.md", "quickstart.md", "tutorial.md"];
    pages.retain(|page| !tested_elsewhere.iter().any(|name| page.ends_with(name)));
    pages.retain(|page| page.to_string_lossy().contains(&wanted));
    assert!(!pages.is_empty(), "no page matches MANUAL_PAGE");
    let found: Vec<String> = thread::scope(|scope| {
        let share = |first| {
            let node = EmptyNode::new();
            pages.iter().skip(first).step_by(THREADS).flat_map(|page| differences(&node, page)).collect::<Vec<_>>()
        };
        let threads: Vec<_> = (0..THREADS).map(|first| scope.spawn(move || share(first))).collect();
        threads.into_iter().flat_map(|thread| thread.join().expect("no panic")).collect()
    });
    assert!(found.is_empty(), "{}", found.join("\n\n"));
}

#[test]
fn shown_output_is_compared_in_full() {
    let page = "```sh\nfirst\n```\n\n```json\n{\"id\": \"a…\", \"exp\": 1700}\n```\n```sh\nsecond\n```\nFor example:\n```text\nx\n```";
    let found = examples(page);
    assert_eq!(found.iter().map(|(commands, _)| commands).collect::<Vec<_>>(), ["first", "second"]);
    assert!(is_shown_as("\n{\"id\":\"abc\",\"exp\":1800}\n", found[0].1) && is_shown_as("\n", found[1].1));
    assert!(!is_shown_as("{\"id\":\"b\",\"exp\":1700}", found[0].1) && !is_shown_as("an error", found[1].1));
}
