//! Five commands lead from an empty server to a request that passes a real gateway, in the quickstart and in the README.

use crate::manual::{gateway, guides::examples, root, stop_command};
use std::fs;

const PAGE: &str = "docs/start/quickstart.md";
const FILE: &str = "examples/stock.yaml";

fn read(path: &str) -> String {
    fs::read_to_string(root().join(path)).expect(path)
}

#[test]
#[ignore = "needs Caddy; .ci/run runs it"]
fn the_quickstart_works_with_a_real_gateway() {
    gateway::check_page(&read(PAGE), "quorate apply", "quorate apply --url http://127.0.0.1:8080/am");
}

#[test]
fn the_readme_has_the_five_commands_of_the_quickstart() {
    let (page, readme) = (read(PAGE), read("README.md").replace("target/debug/quorate", "quorate"));
    let (commands, _) = &examples(&page)[0];
    assert_eq!(commands.replace("\\\n", "").lines().count(), 5, "{commands}");

    for (commands, _) in examples(&page) {
        assert!(readme.contains(&commands), "the README differs from:\n{commands}");
    }
    assert_eq!(stop_command(&readme), stop_command(&page));
}

#[test]
fn the_quickstart_and_the_readme_show_the_file_that_they_apply() {
    let file = read(FILE);
    for page in [PAGE, "README.md"] {
        assert!(read(page).contains(&format!("```yaml\n{file}```")), "{page} differs from {FILE}");
    }
}
