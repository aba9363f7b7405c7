//! The order of the parts in `lib.rs`: whoever reads one part need not know those above it.

use std::{
    fs,
    path::{Path, PathBuf},
};

/// All Rust files below `dir`, without those of tests.
fn sources(dir: &Path, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(dir).expect("a directory") {
        let path = entry.expect("an entry").path();
        let name = path.file_stem().and_then(|name| name.to_str()).unwrap_or_default().to_owned();
        match path.is_dir() {
            _ if name == "tests" || name == "testing" => {}
            true => sources(&path, found),
            false => found.extend(path.extension().is_some_and(|end| end == "rs").then_some(path)),
        }
    }
}

/// The parts that a file imports, with the numbers of the lines. Its tests, which stand at its end, may import anything.
fn imports(text: &str) -> Vec<(usize, String)> {
    const ROOT: &str = "crate::";
    let code = text.split("#[cfg(test)]\nmod tests").next().unwrap_or(text);
    let mut found = Vec::new();
    for (at, _) in code.match_indices(ROOT) {
        let line_start = code[..at].rfind('\n').map_or(0, |end| end + 1);
        if code[line_start..at].trim_start().starts_with("//") {
            continue;
        }
        let after = &code[at + ROOT.len()..];
        let mut note = |offset: usize| {
            let line = code[..at + ROOT.len() + offset].matches('\n').count() + 1;
            let name = after[offset..].split(|c: char| !c.is_alphanumeric() && c != '_').next();
            found.push((line, name.unwrap_or_default().to_owned()));
        };
        if !after.starts_with('{') {
            note(0);
            continue;
        }
        // A list: what follows its bracket, and each comma that is in no other bracket.
        let (mut depth, mut is_due) = (0, false);
        for (offset, c) in after.char_indices() {
            match c {
                '{' => depth += 1,
                '}' => depth -= 1,
                _ if is_due && !c.is_whitespace() => {
                    note(offset);
                    is_due = false;
                }
                _ => {}
            }
            is_due |= depth == 1 && (offset == 0 || c == ',');
            if depth == 0 {
                break;
            }
        }
    }
    found
}

#[test]
fn imports_are_found_line_by_line() {
    let text =
        "use crate::{\n    a::{self, x},\n    b,\n};\nuse crate::c::{d, e};\n// crate::no\nlet x = crate::f::g();\n";
    let found: Vec<_> = imports(text).into_iter().map(|(line, name)| format!("{line}{name}")).collect();
    assert_eq!(found, ["2a", "3b", "5c", "7f"]);
}

#[test]
fn each_part_imports_only_what_stands_below_it() {
    let src = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let lib = fs::read_to_string(src.join("lib.rs")).expect("lib.rs");
    let parts: Vec<&str> = lib.lines().filter_map(|line| line.strip_prefix("pub mod ")?.strip_suffix(';')).collect();
    let place = |part: &str| parts.iter().position(|known| *known == part);
    let (mut files, mut wrong) = (Vec::new(), Vec::new());
    sources(&src, &mut files);
    for file in files {
        let below = file.strip_prefix(&src).expect("in src");
        let own = below.iter().next().and_then(|part| part.to_str()).unwrap_or_default().trim_end_matches(".rs");
        let Some(own) = place(own) else { continue };
        for (line, part) in imports(&fs::read_to_string(&file).expect("text")) {
            if place(&part).is_some_and(|part| part < own) {
                wrong.push(format!("src/{}:{line} imports `{part}`, which stands above it", below.display()));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
