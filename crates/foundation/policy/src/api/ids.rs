//! The segments of a path that a reusable permit may treat alike (ADR 76). Gateways have the same definition.

/// Number of digits in the largest 64-bit integer.
const MAX_DIGITS: usize = 20;

/// Number of hexadecimal digits in each group of a UUID (RFC 9562 §4).
const UUID_GROUPS: [usize; 5] = [8, 4, 4, 4, 12];

/// Whether a segment is an *id*: a decimal number or a UUID.
pub fn is_id(segment: &str) -> bool {
    let is_number = (1..=MAX_DIGITS).contains(&segment.len()) && segment.bytes().all(|byte| byte.is_ascii_digit());
    let is_uuid = || may_be_in_id(segment) && segment.split('-').map(str::len).eq(UUID_GROUPS);

    is_number || is_uuid()
}

/// Whether a segment of a path is an [id](is_id).
pub fn has_id(path: &str) -> bool {
    path.split('/').any(is_id)
}

/// Whether a text has only characters that occur in ids.
pub(super) fn may_be_in_id(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-')
}
