//! Detection of files with users.

use super::{
    UserOptions, csv,
    input::{self, Input},
    json,
};
use std::{
    fmt,
    fs::File,
    io::{self, Read},
    path::Path,
};

/// Format of a file with users.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// RFC 2849.
    Ldif,
    /// A table with a header.
    Csv,
    /// One JSON object for each user, in lines or in an array.
    Auth0,
    /// Export of a realm, or one of its files with users.
    Keycloak,
}

impl Format {
    /// Returns the format of a file; `None` if it is not one with users. Pipes are left unread.
    pub fn of_file(path: &Path) -> Option<Self> {
        let file = path.is_file().then(|| File::open(path).ok()).flatten()?;
        let encoding = input::marked_encoding(path).ok().flatten().unwrap_or(encoding_rs::UTF_8);
        Self::detect(path, Input::new(file, encoding))
    }

    /// As [`of_file`](Self::of_file), for a file that was read.
    pub fn of_text(path: &Path, text: &str) -> Option<Self> {
        Self::detect(path, Input::new(text.as_bytes(), encoding_rs::UTF_8))
    }

    fn detect(path: &Path, mut input: Input<'_>) -> Option<Self> {
        match path.extension().unwrap_or_default().to_string_lossy().to_lowercase().as_str() {
            "ldif" | "ldf" => return Some(Self::Ldif),
            // Reading a workbook fails with advice.
            "csv" | "tsv" | "xls" | "xlsx" | "ods" | "gz" | "zip" => return Some(Self::Csv),
            "ndjson" | "jsonl" => return Some(Self::Auth0),
            "yaml" | "yml" | "env" | "rego" => return None,
            _ => {}
        }
        let head = input.head().ok()?;
        let text = String::from_utf8_lossy(&head);
        if text.trim_start().starts_with(['{', '[']) {
            let object = head.trim_ascii_start().strip_prefix(b"[").unwrap_or(&head);
            return Self::of_members(&json::member_names(io::BufReader::new(object.chain(input))));
        }
        if text.lines().any(|line| line.starts_with("dn:")) {
            return Some(Self::Ldif);
        }
        csv::Header::find(&head, &UserOptions::default())
            .filter(|header| header.known > 1 && header.is_plain())
            .map(|_| Self::Csv)
    }

    /// Returns the format of a JSON file whose first object has these members.
    fn of_members(names: &[String]) -> Option<Self> {
        let has = |wanted: &[&str]| names.iter().any(|name| wanted.contains(&name.as_str()));
        if has(&["meta", "global", "apis", "workloadIssuers", "clientId"]) {
            None
        } else if has(&["realm"]) {
            has(&["users", "federatedUsers", "groups", "enabled", "keycloakVersion"]).then_some(Self::Keycloak)
        } else {
            has(&["email", "Email", "user_id", "passwordHash"]).then_some(Self::Auth0)
        }
    }
}

impl fmt::Display for Format {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Ldif => "an LDIF file",
            Self::Csv => "a CSV file",
            Self::Auth0 => "an Auth0 export",
            Self::Keycloak => "a Keycloak export",
        })
    }
}
