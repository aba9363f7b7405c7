//! The commands of the tour of the REST API work as they are written.

use crate::{
    harness::free_port,
    manual::{root, shell, stop_command},
};
use serde_json::Value;
use std::fs;
use tempfile::TempDir;

/// Notes each `curl` whose answer is an error. `head` may close the pipe early, which is none (23).
const CURL: &str = r#"
curl() {
  command curl --fail-with-body --max-time 30 "$@" || { s=$?; [ $s = 23 ] || printf '%s: %s\n' "$s" "$*" >> failed; }
}
"#;

#[test]
fn the_tour_works_as_it_is_written() {
    let page = fs::read_to_string(root().join("docs/start/rest-tour.md")).expect("the page");
    let blocks: Vec<&str> = page.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next()).collect();
    let mut script = format!("{CURL}{}{}\n", blocks.join("\n"), stop_command(&page));
    for port in [8080, 8082, 8083, 8091, 8092, 8093] {
        script = script.replace(&format!("127.0.0.1:{port}"), &format!("127.0.0.1:{}", free_port()));
    }
    let dir = TempDir::new().expect("a directory");
    let run = shell(&script, dir.path()).output().expect("a shell");
    let failed = fs::read_to_string(dir.path().join("failed")).unwrap_or_default();
    let (answers, errors) = (String::from_utf8_lossy(&run.stdout), String::from_utf8_lossy(&run.stderr));
    assert!(run.status.success() && failed.is_empty(), "{failed}\n{errors}\n{answers}");
    // Its policy decides: allowed, the token's scope and audience, active once, and a code for the user.
    for part in [r#""GRANT":true"#, r#"{"active":true,"scope":"read""#, "Location: https://shop.example.com/cb?code="] {
        assert!(answers.to_lowercase().contains(&part.to_lowercase()), "{part} is missing in {answers}");
    }
    // The last response is the one that the called API gets from node 2.
    let last = answers.lines().next_back().expect("a response");
    let verified: Value = serde_json::from_str(last).expect(last);
    assert_eq!(verified["active"], true, "{last}");
    assert_eq!([&verified["scope"], &verified["client_id"], &verified["aud"]], ["read", "shop", "warehouse"]);
}
