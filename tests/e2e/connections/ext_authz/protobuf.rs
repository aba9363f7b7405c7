//! Protocol Buffers by field number, so that the tests do not depend on the server's message types.

use prost::encoding::{WireType, decode_key, decode_varint, encode_key, encode_varint};

/// Removes the first field from `message`. Returns its number, and its value without a length.
fn take_field<'m>(message: &mut &'m [u8]) -> (u32, &'m [u8]) {
    let (number, wire_type) = decode_key(message).expect("a key");
    let length = match wire_type {
        WireType::Varint => 1 + message.iter().take_while(|byte| **byte >= 0x80).count(),
        WireType::LengthDelimited => decode_varint(message).expect("a length") as usize,
        other => panic!("field {number} has the type {other:?}"),
    };

    (number, message.split_off(..length).expect("a complete field"))
}

/// Returns the value of a nested field.
pub fn field<'m>(mut message: &'m [u8], path: &[u32]) -> Option<&'m [u8]> {
    let Some((wanted, inner)) = path.split_first() else { return Some(message) };

    let mut found = None;
    while !message.is_empty() {
        let (number, value) = take_field(&mut message);
        if number == *wanted {
            found = field(value, inner);
        }
    }
    found
}

/// Returns a nested integer, or its default of 0.
pub fn integer(message: &[u8], path: &[u32]) -> u64 {
    field(message, path).map_or(0, |mut value| decode_varint(&mut value).expect("an integer"))
}

/// Returns the message with `new` in each string at `path` that equals `old`. Other fields keep their bytes.
pub fn replace(mut message: &[u8], path: &[u32], old: &str, new: &str) -> Vec<u8> {
    let Some((wanted, inner)) = path.split_first() else {
        return if message == old.as_bytes() { new.into() } else { message.into() };
    };

    let mut result = Vec::new();
    while !message.is_empty() {
        let before = message;
        let (number, value) = take_field(&mut message);

        if number == *wanted {
            let value = replace(value, inner, old, new);
            encode_key(number, WireType::LengthDelimited, &mut result);
            encode_varint(value.len() as u64, &mut result);
            result.extend(value);
        } else {
            result.extend(&before[..before.len() - message.len()]);
        }
    }
    result
}
