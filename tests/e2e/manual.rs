//! The manual in `docs/` is true: its commands work, its links exist, and its reference pages match the code.

mod declarations;
mod gateway;
mod guides;
mod links;
mod node;
mod quickstart;
mod reference;
mod rest_tour;
mod tutorial;

use std::{
    env, fs,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

/// Returns the Markdown files in and below `dir`.
fn pages(dir: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(dir).expect("a directory").map(|entry| entry.expect("an entry").path());
    let below = |path: PathBuf| if path.is_dir() { pages(&path) } else { vec![path] };
    let mut found: Vec<PathBuf> =
        entries.flat_map(below).filter(|path| path.extension() == Some("md".as_ref())).collect();
    found.sort();
    found
}

/// Returns a command that runs `script` in `dir`. Background jobs of the script end with it.
fn bash(script: &str, dir: &Path) -> Command {
    let mut bash = isolated(Path::new("bash"), dir);
    bash.args(["-uc", &format!("trap 'kill -KILL $(jobs -p); wait' EXIT\n{script}")]);
    bash
}

/// Like [`bash`], in the reader's shell. `MANUAL_SHELL=zsh` selects an interactive zsh.
fn shell(script: &str, dir: &Path) -> Command {
    match env::var("MANUAL_SHELL").as_deref().unwrap_or("bash") {
        "bash" => bash(script, dir),
        "zsh" => {
            let mut zsh = isolated(&root().join("tests/harness/paste-into-zsh"), dir);
            zsh.arg(script);
            zsh
        }
        other => panic!("MANUAL_SHELL is {other}: set it to bash or zsh"),
    }
}

/// Returns a command with only `quorate` and the system's programs in its environment.
fn isolated(program: &Path, dir: &Path) -> Command {
    let binaries = Path::new(env!("CARGO_BIN_EXE_quorate")).parent().expect("a directory");
    let path = format!("{}:{}", binaries.display(), env::var("PATH").expect("a search path"));

    let mut command = Command::new(program);
    command.env_clear().env("PATH", path).env("HOME", dir).current_dir(dir).stdin(Stdio::null());
    command
}

/// Returns the command with which the text of a page stops its background jobs.
fn stop_command(page: &str) -> &str {
    page.split('`').find(|code| code.starts_with("kill ")).expect("a command that stops the jobs")
}
