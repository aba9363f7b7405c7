use super::*;
use crate::attributes::{MAX_VALUE_BYTES, MAX_VALUES, OPEN};
use serde_json::{Map, json};
use std::{collections::BTreeSet, fs, path::Path};

#[test]
fn names_are_unique_ignoring_case() {
    let names: BTreeSet<_> = ALL.iter().map(|attribute| attribute.name.to_ascii_lowercase()).collect();
    assert_eq!(names.len(), ALL.len());
}

#[test]
fn status_is_active_if_absent_and_inactive_if_unknown() {
    let status = |stored| STATUS.get(&json!({ "inetUserStatus": stored }));
    assert_eq!(STATUS.get(&json!({})), Status::Active);
    assert_eq!([json!(["active"]), json!("ACTIVE"), json!([])].map(status), [Status::Active; 3]);
    assert_eq!([json!(["Inactive"]), json!("inactive"), json!(["Deleted"])].map(status), [Status::Inactive; 3]);
}

#[test]
fn accessors_write_the_stored_forms() {
    let mut user = Map::new();
    USERNAME.set(&mut user, "Ann");
    PASSWORD.set_hash(&mut user, "hash".into());
    STATUS.set(&mut user, Status::Inactive);
    MAIL.set(&mut user, ["a@example.com", "b@example.com"]);
    let expected = json!({"username": "Ann", "userpassword": "hash", "inetUserStatus": ["Inactive"],
        "mail": ["a@example.com", "b@example.com"]});
    assert_eq!(json!(user), expected);
    assert_eq!((USERNAME.get(&user), PASSWORD.hash(&user)), (Some("Ann"), Some("hash")));
    assert_eq!((MAIL.first(&user), MAIL.all(&user).count()), (Some("a@example.com"), 2));
    assert_eq!((SURNAME.first(&user), QUESTIONS.all(&user).len()), (None, 0));
}

fn row(attribute: &Declaration) -> String {
    let form = match attribute.form {
        Form::Texts => "list of strings",
        Form::Status => "`[\"Active\"]` or `[\"Inactive\"]`",
        Form::Name => "string",
        Form::PasswordHash => "string, write-only",
        Form::Questions => "list of objects",
    };
    let written_by = match attribute.written_by {
        WrittenBy::Administrator => "administrator",
        WrittenBy::User => "administrator, user",
        WrittenBy::UserWithPassword => "administrator, user with the current password",
        WrittenBy::Creation => "set at creation",
        WrittenBy::Operation => "administrator, user through a dedicated operation",
        WrittenBy::Server => "server",
    };
    format!("| `{}` | {form} | {written_by} | {} |\n", attribute.name, attribute.help)
}

/// `QUORATE_WRITE_DOCS=1 cargo test --workspace user_reference` updates the page.
#[test]
fn user_reference_is_generated_from_the_declaration() {
    let prefixes: Vec<_> = OPEN.iter().map(|prefix| format!("`{prefix}`")).collect();
    let page = format!(
        "# User attributes\n\n\
         <!-- Generated from the code by `QUORATE_WRITE_DOCS=1 cargo test --workspace user_reference`. \
         Do not edit. -->\n\n\
         These are the attributes of `/json/{{realm}}/users/{{id}}`. A list has at most {MAX_VALUES} values of at most\n\
         {MAX_VALUE_BYTES} bytes each. Administrators can also set custom attributes, whose names start with one of\n\
         {}.\n\n\
         | attribute | type | written by | meaning |\n|---|---|---|---|\n{}",
        prefixes.join(", "),
        ALL.iter().map(row).collect::<String>()
    );
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../docs/reference/user-attributes.md");
    if std::env::var_os("QUORATE_WRITE_DOCS").is_some() {
        fs::write(&path, &page).unwrap();
    }
    assert_eq!(fs::read_to_string(&path).unwrap_or_default(), page);
}
