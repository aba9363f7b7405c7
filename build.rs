//! Tells the program its version: in release builds with the commit, from `QUORATE_COMMIT` or from git. Debug builds go without, so
//! that a commit does not compile everything anew.

use std::{env, path::Path, process::Command};

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rerun-if-env-changed=QUORATE_COMMIT");
    let version = env::var("CARGO_PKG_VERSION").unwrap_or_default();
    let given = env::var("QUORATE_COMMIT").ok().filter(|commit| !commit.is_empty());
    let commit = given.or_else(|| if env::var("PROFILE").as_deref() == Ok("release") { commit() } else { None });
    let version = commit.map_or(version.clone(), |commit| format!("{version} ({commit})"));
    // Not named `QUORATE_…`: cargo gives it to what it runs, and the program would take it for a setting.
    println!("cargo::rustc-env=VERSION_AND_COMMIT={version}");
}

/// The checkout's commit; `None` outside of one.
fn commit() -> Option<String> {
    let log = Path::new(".git/logs/HEAD"); // grows with every commit and checkout
    if log.exists() {
        println!("cargo::rerun-if-changed={}", log.display());
    }
    let output = Command::new("git").args(["rev-parse", "--short=10", "HEAD"]).output().ok()?;
    let commit = String::from_utf8(output.stdout).ok()?.trim().to_owned();
    (output.status.success() && !commit.is_empty()).then_some(commit)
}
