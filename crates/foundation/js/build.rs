//! Lists the library for server-side scripts, so that a new file needs no other change.

use std::{
    env, fs, io,
    path::{Path, PathBuf},
};

/// Modules of the library for scripts.
const LIBRARY: &str = "src/library";

/// Writes tables of the library's modules and of their tests, with their texts, for `worker`.
fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed={LIBRARY}");
    let mut modules = Vec::new();
    find(Path::new(LIBRARY), &mut modules)?;
    modules.sort();
    let (tests, library) = modules.into_iter().partition(|path| path.starts_with(format!("{LIBRARY}/tests")));
    write("script_library.rs", library)?;
    write("script_tests.rs", tests)
}

fn write(file: &str, modules: Vec<PathBuf>) -> io::Result<()> {
    let line = |path: &PathBuf| {
        let (path, name) = (path.display(), path.strip_prefix(LIBRARY).unwrap_or(path).display());
        format!("(\"{name}\", include_str!(concat!(env!(\"CARGO_MANIFEST_DIR\"), \"/{path}\"))),\n")
    };
    let table = format!("&[\n{}]\n", modules.iter().map(line).collect::<String>());
    let out = env::var_os("OUT_DIR").ok_or_else(|| io::Error::other("cargo gives no OUT_DIR"))?;
    fs::write(Path::new(&out).join(file), table)
}

/// Finds the modules below `dir`.
fn find(dir: &Path, modules: &mut Vec<PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(dir)? {
        let path = entry?.path();
        if path.is_dir() {
            find(&path, modules)?;
        } else if path.extension().is_some_and(|end| end == "js") {
            modules.push(path);
        }
    }
    Ok(())
}
