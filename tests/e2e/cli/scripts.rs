//! `quorate script run`: the engine's own process runs a file, with answers from another one.

use crate::cli::{quorate, stderr, stdout};
use std::{fs, path::Path};

fn run(dir: &Path, source: &str) -> std::process::Output {
    fs::write(dir.join("limit.js"), source).expect("a file");
    let test = r#"{"bindings": {"environment": {"amount": "40"}},
        "http": [{"url": "https://limits.example/*", "body": "50"}]}"#;
    fs::write(dir.join("test.json"), test).expect("a file");
    quorate(&["script", "run", "limit.js", "--context", "POLICY_CONDITION", "--test", "test.json"], &[], dir)
}

#[test]
fn a_script_runs_without_a_node() {
    let dir = tempfile::tempdir().expect("a directory");
    let output = run(
        dir.path(),
        "var answer = httpClient.get('https://limits.example/ann', {});
        logger.warning('limit {}', answer.getEntity());
        authorized = Number(environment.get('amount').iterator().next()) < Number(answer.getEntity())",
    );
    assert_eq!(output.status.code(), Some(0), "{}", stderr(&output));
    assert!(stdout(&output).contains("\"authorized\": true"), "{}", stdout(&output));
    assert_eq!(stderr(&output), "warning: limit 50\nrequest: GET https://limits.example/ann\n");

    let output = run(dir.path(), "authorized = true;\nnothing.x");
    assert_eq!(output.status.code(), Some(1));
    assert!(stderr(&output).contains("nothing is not defined (line 2, column 1)"), "{}", stderr(&output));
}
