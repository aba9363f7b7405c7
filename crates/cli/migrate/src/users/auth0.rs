//! Users of Auth0: the export with password hashes, the export of profiles, and the array for bulk imports.

use super::{
    Record, Sink,
    fields::Fields,
    input::Input,
    json::{self, Elements},
    malformed,
};
use quorate_authn::journey::nodes::oath::imported::ImportedDevice;
use serde::de::DeserializeSeed;
use serde_json::Value;
use std::io::{self, BufRead, BufReader};

/// Members that describe Auth0's storage, not the user.
const BOOKKEEPING: [&str; 9] = [
    "_id",
    "alt_id",
    "connection",
    "tenant",
    "version",
    "_tmp_is_unique",
    "password_set_date",
    "last_login",
    "logins_count",
];

pub(super) fn read(input: Input<'_>, sink: &mut Sink<'_>) -> io::Result<()> {
    let (size, mut text) = (input.size.clone(), BufReader::new(input));
    let mut emit = |position: String, user: Value| {
        size.reset();
        let fields = fields(position, &user);
        sink(Record::User(Fields { auth0_record: Some(user), ..fields }))
    };
    if text.fill_buf()?.trim_ascii_start().starts_with(b"[") {
        let (mut parser, mut count) = (serde_json::Deserializer::from_reader(text), 0_u64);
        Elements(|user| {
            count += 1;
            emit(format!("user {count}"), user)
        })
        .deserialize(&mut parser)?;
        return Ok(parser.end()?);
    }
    for (text, line) in text.lines().zip(1..) {
        let text = text.map_err(|error| malformed(line, error))?;
        if !text.trim().is_empty() {
            let invalid = |error: serde_json::Error| {
                malformed(line, format!("expected one complete JSON object; it breaks at column {}", error.column()))
            };
            emit(format!("line {line}"), serde_json::from_str(&text).map_err(invalid)?)?;
        }
    }
    Ok(())
}

/// Returns the id of a user, as it is in tokens.
pub(super) fn id(user: &Value) -> Option<String> {
    let id =
        [&user["user_id"], &user["alt_id"], &user["_id"]["$oid"], &user["_id"]].into_iter().find_map(Value::as_str)?;
    Some(if id.contains('|') { id.to_owned() } else { format!("auth0|{id}") })
}

pub(super) fn fields(position: String, user: &Value) -> Fields {
    let mut fields = Fields::at(position);
    if let Some(id) = id(user) {
        fields.push("user_id", id);
    }
    // Auth0's default; a later value replaces it.
    fields.push("email_verified", "false");
    for (name, value) in user.as_object().into_iter().flatten() {
        match name.as_str() {
            "user_id" => {}
            "custom_password_hash" => fields.push("passwordHash", json::text(&value["hash"]["value"])),
            "mfa_factors" | "guardian_authenticators" => {
                for factor in json::list(value) {
                    let secret = factor["totp"]["secret"].as_str().map(str::to_owned);
                    fields.factors.add(name.clone(), secret.map(ImportedDevice::totp));
                }
            }
            name if BOOKKEEPING.contains(&name) => {}
            name => fields.push_json(name, value),
        }
    }
    fields
}
