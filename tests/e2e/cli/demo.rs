//! `quorate demo` runs the main use case, and its default output fits on one screen.

use crate::cli::{stderr, stdout};
use crate::harness::plain_command;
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
        "✓ The API stock is declared",
        "✓ orders gets a token from node 1",
        "✓ orders requests the scope write, and gets 400",
        "✓ The gateway endpoint on node 2 accepts the token",
        "✓ The leader, node",
        "✓ The rule is removed",
        "✓ orders revokes the token",
        "✓ The user ada signs in",
        "✓ By token exchange",
        "✓ AM's scripts decide too",
        "Every step held",
        "Ctrl-C",
    ] {
        assert!(rest.any(|line| line.starts_with(step)), "`{step}` is missing or out of order:\n{output}");
    }
}

#[test]
fn verbose_output_shows_the_requests_of_the_gateway_and_the_api() {
    let _ports = PORTS.lock().unwrap_or_else(PoisonError::into_inner);
    let demo = plain_command().args(["demo", "--exit", "--verbose"]).output().expect("runs");
    let output = stdout(&demo);
    assert!(demo.status.success(), "{output}\n{}", stderr(&demo));
    assert!(!output.contains("am-introspect-all-tokens"), "{output}");
    assert!(!output.contains("validateScopePluginType"), "{output}");

    let requests_with = |parts: &[&str]| -> Vec<&str> {
        output.split("\n  curl ").filter(|request| parts.iter().all(|part| request.contains(part))).collect()
    };
    let introspections = requests_with(&["/introspect'", "token=$TOKEN\"", "client_secret=$STOCK_SECRET"]);
    assert!(matches!(introspections[..], [only] if only.contains(r#""active": true"#)), "{output}");

    let checks = requests_with(&["/apis/stock/forward-auth'", "Bearer $TOKEN\""]);
    let statuses: Vec<&str> = checks.iter().filter_map(|check| check.split_once("→ ")?.1.get(..3)).collect();
    // GET and DELETE; without the leader; without the rule; with the rule again; after the revocation.
    assert_eq!(statuses.join(" "), "200 403 200 200 401 401 401 200 200 200 401 401 401", "{output}");
    assert!(checks[0].contains("x-auth-client: orders"), "{output}");
}
