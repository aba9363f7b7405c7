//! Reads the cause and the field of an error from its message. Up to release 0.6, servers send no headers for them.

use quorate_crest::Cause;

/// `message` begins with the status.
pub(super) fn cause(status: u16, message: &str) -> Option<Cause> {
    match status {
        400 if message.starts_with("400 Data validation failed") => Some(Cause::InvalidValue),
        404 if message.starts_with("404 Resource '") && message.ends_with("not found") => Some(Cause::NoEndpoint),
        503 if message.starts_with("503 The server is being upgraded") => Some(Cause::FormatLevel),
        _ => None,
    }
}

/// The field is the last word before the first colon, as in `400 Invalid routes[1].path: …`.
pub(super) fn field(message: &str) -> Option<String> {
    let (before, _) = message.split_once(": ")?;
    let words: Vec<&str> = before.split(' ').skip(1).collect();

    match words[..] {
        [field] | ["Invalid", field] | ["Not", "allowed", field] => Some(field.to_owned()),
        _ => None,
    }
}
