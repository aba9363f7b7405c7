//! The name and the privileges of a stored group.

use crate::{
    principal::syntax::{NewName, user_id},
    privileges::{Privilege, Privileges},
};
use quorate_base::text::invisible;
use quorate_raft::{Document, LogPosition};
use serde::Deserialize;
use serde_json::Value;
use std::sync::Arc;

/// Size to which a display name is cut, in bytes. It leaves room for brackets.
const MAX_BYTES: usize = 253;

/// Returns the name of a group with this `displayName`. It is a valid [`NewName`] that looks like the text.
pub fn name_for(display_name: &str) -> String {
    if NewName::parse(display_name).is_ok() {
        return display_name.to_owned();
    }

    let spaced = display_name.replace(|c: char| c.is_whitespace() || c.is_control(), " ");
    let trimmed = spaced.trim();
    let fitting = trimmed.char_indices().take_while(|(at, c)| at + c.len_utf8() <= MAX_BYTES);
    let mut visible: String = fitting.map(|(_, c)| c).collect();
    while let Some(hidden) = invisible::find(&visible) {
        visible.retain(|c| c != hidden);
    }

    // What remains may be empty, or have the form of a reference to another identity.
    let name = visible.trim();
    if NewName::parse(name).is_ok() { name.to_owned() } else { format!("[{name}]") }
}

/// What stays in memory of a group: all that a login or a token needs.
#[derive(Clone, Debug)]
pub struct GroupSummary {
    /// Present name, as it is spelled.
    pub name: Arc<str>,
    /// Privileges of the members.
    pub privileges: Privileges,
    /// Revision of the group.
    pub revision: LogPosition,
    /// Whether a SCIM client manages it.
    pub is_provisioned: bool,
    /// Whether SCIM has another name for it, from a rename below format level 6.
    pub(crate) has_other_display_name: bool,
    /// Whether its id is its name.
    pub(crate) is_named_by_id: bool,
}

impl GroupSummary {
    /// Reads the own document of the group `id`.
    pub fn of(id: &str, document: &Document) -> Self {
        Self::of_body(id, &document.body, document.revision)
    }

    pub(crate) fn of_body(id: &str, body: &[u8], revision: LogPosition) -> Self {
        #[derive(Default, Deserialize)]
        #[serde(default)]
        struct Fields {
            username: Value,
            privileges: Vec<Value>,
            #[serde(rename = "_name")]
            renamed: Value,
            #[serde(rename = "_scim")]
            scim: Value,
        }
        let Fields { username, privileges, renamed, scim } = serde_json::from_slice(body).unwrap_or_default();
        let privileges = privileges.iter().filter_map(Value::as_str).filter_map(Privilege::parse).collect();

        let name = renamed.as_str().or(username.as_str()).unwrap_or(id);
        let is_other = |display_name: &str| user_id(&name_for(display_name)) != user_id(&name_for(name));

        Self {
            name: name.into(),
            privileges,
            revision,
            is_provisioned: !scim.is_null(),
            has_other_display_name: scim["displayName"].as_str().is_some_and(is_other),
            is_named_by_id: user_id(name) == id,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_display_name_gives_a_valid_name() {
        let long = "é".repeat(200);
        for (display_name, name) in [
            ("Sales, EMEA", "Sales, EMEA"),
            ("Sales ", "Sales"),
            ("Sales\u{a0}EMEA\n", "Sales EMEA"),
            ("We \u{2764}\u{fe0f} support", "We \u{2764} support"),
            ("\u{200b}", "[]"),
            ("..", "[..]"),
            ("ops~~2", "[ops~~2]"),
            ("CN=Ops,OU=Groups,DC=example", "[CN=Ops,OU=Groups,DC=example]"),
            (long.as_str(), &long[..252]),
        ] {
            assert_eq!(name_for(display_name), name);
            assert!(NewName::parse(name).is_ok(), "{name}");
        }
    }

    #[test]
    fn unknown_privileges_are_ignored() {
        let body = Arc::from(&br#"{"privileges": ["PolicyAdmin", "Unknown", 7]}"#[..]);
        let document = Document { body, revision: LogPosition(1), generation: LogPosition(1), references: vec![] };
        assert_eq!(GroupSummary::of("ops", &document).privileges, Privileges::from_iter([Privilege::PolicyAdmin]));
    }
}
