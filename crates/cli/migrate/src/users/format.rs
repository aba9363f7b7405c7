//! Detection of files with users.

use super::{
    Format, UserOptions, csv,
    input::{self, Input},
    json,
};
use std::{
    fs::File,
    io::{self, Read},
    path::Path,
};

/// Returns the format of a file; `None` if it is not one with users. Pipes are left unread.
pub fn format_of_file(path: &Path) -> Option<Format> {
    let file = path.is_file().then(|| File::open(path).ok()).flatten()?;
    let encoding = input::marked_encoding(path).ok().flatten().unwrap_or(encoding_rs::UTF_8);
    detect(path, Input::new(file, encoding))
}

/// As [`format_of_file`], for a file that was read.
pub fn format_of_text(path: &Path, text: &str) -> Option<Format> {
    detect(path, Input::new(text.as_bytes(), encoding_rs::UTF_8))
}

fn detect(path: &Path, mut input: Input<'_>) -> Option<Format> {
    match path.extension().unwrap_or_default().to_string_lossy().to_lowercase().as_str() {
        "ldif" | "ldf" => return Some(Format::Ldif),
        // Reading a workbook fails with advice.
        "csv" | "tsv" | "xls" | "xlsx" | "ods" | "gz" | "zip" => return Some(Format::Csv),
        "ndjson" | "jsonl" => return Some(Format::Auth0),
        "yaml" | "yml" | "env" | "rego" => return None,
        _ => {}
    }
    let head = input.head().ok()?;
    let text = String::from_utf8_lossy(&head);
    if text.trim_start().starts_with(['{', '[']) {
        let object = head.trim_ascii_start().strip_prefix(b"[").unwrap_or(&head);
        return of_members(&json::member_names(io::BufReader::new(object.chain(input))));
    }
    if text.lines().any(|line| line.starts_with("dn:")) {
        return Some(Format::Ldif);
    }
    csv::Header::find(&head, &UserOptions::default())
        .filter(|header| header.known > 1 && header.is_plain())
        .map(|_| Format::Csv)
}

/// Returns the format of a JSON file whose first object has these members.
fn of_members(names: &[String]) -> Option<Format> {
    let has = |wanted: &[&str]| names.iter().any(|name| wanted.contains(&name.as_str()));
    if has(&["meta", "global", "apis", "workloadIssuers", "clientId"]) {
        None
    } else if has(&["realm"]) {
        has(&["users", "federatedUsers", "groups", "enabled", "keycloakVersion"]).then_some(Format::Keycloak)
    } else {
        has(&["email", "Email", "user_id", "passwordHash"]).then_some(Format::Auth0)
    }
}
