//! `quorate demo` runs the main use case, and its default output fits on one screen.

use crate::harness::plain_command;
use crate::{stderr, stdout};
use std::{
    io::{BufRead, BufReader},
    process::{Command, Stdio},
    sync::{Mutex, PoisonError},
};

/// Two demos that start at the same time would choose the same free ports.
static PORTS: Mutex<()> = Mutex::new(());

#[test]
fn default_output_shows_the_main_use_case_on_one_screen() {
    let _ports = PORTS.lock().unwrap_or_else(PoisonError::into_inner);
    // The longest default output: with scripts, and with the closing lines of a demo that stays up.
    let mut demo = plain_command().args(["demo", "--scripts"]).stdout(Stdio::piped()).spawn().expect("starts");
    let mut lines = Vec::new();
    for line in BufReader::new(demo.stdout.take().expect("a pipe")).lines().map_while(Result::ok) {
        if line.starts_with("Ctrl-C") {
            Command::new("kill").args(["-INT", &demo.id().to_string()]).status().expect("kill runs");
        }
        lines.push(line);
    }
    let output = lines.join("\n");
    assert!(demo.wait().expect("ends").success(), "{output}");
    assert!(lines.len() <= 24 && lines.iter().all(|line| line.chars().count() <= 80), "{output}");

    let mut rest = lines.iter();
    for step in [
        "✓ orders gets a token from node 1",
        "✓ stock verifies the token on node 2",
        "✓ The leader, node",
        "✓ orders revokes that token",
        "✓ stock rejects the token",
        "Every step held",
        "Ctrl-C",
    ] {
        assert!(rest.any(|line| line.starts_with(step)), "`{step}` is missing or out of order:\n{output}");
    }
}

#[test]
fn verbose_output_shows_that_the_called_api_introspects() {
    let _ports = PORTS.lock().unwrap_or_else(PoisonError::into_inner);
    let demo = plain_command().args(["demo", "--exit", "--verbose"]).output().expect("runs");
    let output = stdout(&demo);
    assert!(demo.status.success(), "{output}\n{}", stderr(&demo));
    assert!(!output.contains("am-introspect-all-tokens"), "{output}");

    let by_stock = |request: &&str| {
        ["/introspect'", "token=$TOKEN\"", "client_secret=$STOCK_SECRET"].iter().all(|part| request.contains(part))
    };
    let mut introspections = output.split("\n  curl ").filter(by_stock);
    assert!(introspections.next().is_some_and(|first| first.contains(r#""active": true"#)), "{output}");
    assert!(introspections.last().is_some_and(|last| last.contains(r#""active": false"#)), "{output}");
}
