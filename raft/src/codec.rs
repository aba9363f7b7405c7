//! Encoding of all replicated data: a version byte, then bincode with a size limit (G10).
//!
//! bincode has no schema evolution, so a type that is encoded here must never change its shape. For new data, add an
//! enum variant at the end, or introduce a new version byte and keep the decoder for the old version.

use crate::limits::MAX_DECODE_BYTES;
use bincode::config::{Configuration, Limit, LittleEndian, Varint};
use serde::{Serialize, de::DeserializeOwned};

/// Version that this build writes before every entry, snapshot part and message.
pub const VERSION: u8 = 2;

/// Room for most records, so that the buffer is seldom reallocated.
const USUAL_BYTES: usize = 512;

/// Error while encoding or decoding.
#[derive(Debug, thiserror::Error, PartialEq, Eq)]
pub enum CodecError {
    /// There are no bytes.
    #[error("the input is empty")]
    Empty,
    /// Written by a newer build, or not by Quorate.
    #[error("unknown format version {0}")]
    Version(u8),
    /// The version is known, but the content cannot be decoded.
    #[error("malformed content: {0}")]
    Malformed(String),
    /// There are extra bytes after the value.
    #[error("{0} trailing bytes after the value")]
    Trailing(usize),
    /// The value cannot be encoded.
    #[error("cannot encode: {0}")]
    Encode(String),
}

impl From<CodecError> for std::io::Error {
    fn from(error: CodecError) -> Self {
        Self::new(std::io::ErrorKind::InvalidData, error)
    }
}

const fn config() -> Configuration<LittleEndian, Varint, Limit<MAX_DECODE_BYTES>> {
    bincode::config::standard().with_limit::<MAX_DECODE_BYTES>()
}

/// Encodes `value`, with the version first.
pub fn encode<T: Serialize + ?Sized>(value: &T) -> Result<Vec<u8>, CodecError> {
    let mut bytes = Vec::with_capacity(USUAL_BYTES);
    bytes.push(VERSION);
    bincode::serde::encode_into_std_write(value, &mut bytes, config())
        .map_err(|e| CodecError::Encode(e.to_string()))?;
    Ok(bytes)
}

/// Decodes the value in `bytes`. Fails if there are extra bytes.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, CodecError> {
    match decode_prefix(bytes)? {
        (value, 0) => Ok(value),
        (_, rest) => Err(CodecError::Trailing(rest)),
    }
}

/// Decodes the value at the start of `bytes`. Also returns the number of bytes that follow it.
pub(crate) fn decode_prefix<T: DeserializeOwned>(bytes: &[u8]) -> Result<(T, usize), CodecError> {
    let (&version, body) = bytes.split_first().ok_or(CodecError::Empty)?;
    if version != VERSION {
        return Err(CodecError::Version(version));
    }
    let (value, read) =
        bincode::serde::decode_from_slice(body, config()).map_err(|e| CodecError::Malformed(e.to_string()))?;
    Ok((value, body.len() - read))
}

/// Copies bytes at once. The encoding is that of a sequence, which serde would visit byte by byte.
pub mod byte_string {
    use serde::{Deserializer, Serializer, de};
    use std::{fmt, marker::PhantomData};

    /// Writes the length and the bytes.
    ///
    /// # Errors
    /// Those of the serializer.
    pub fn serialize<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(bytes)
    }

    /// Reads what [`serialize`] wrote.
    ///
    /// # Errors
    /// If the input is not a byte string.
    pub fn deserialize<'de, D: Deserializer<'de>, T: for<'b> From<&'b [u8]>>(deserializer: D) -> Result<T, D::Error> {
        deserializer.deserialize_bytes(Visitor(PhantomData))
    }

    struct Visitor<T>(PhantomData<T>);

    impl<T: for<'b> From<&'b [u8]>> de::Visitor<'_> for Visitor<T> {
        type Value = T;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("bytes")
        }

        fn visit_bytes<E: de::Error>(self, bytes: &[u8]) -> Result<Self::Value, E> {
            Ok(bytes.into())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_comes_back_and_nothing_else_is_accepted() {
        let bytes = encode(&(7u32, "x")).expect("encodes");
        assert_eq!(decode::<(u32, String)>(&bytes), Ok((7, "x".into())));
        assert_eq!(decode::<u8>(&[]), Err(CodecError::Empty));
        assert_eq!(decode::<u8>(&[9, 0]), Err(CodecError::Version(9)));
        assert_eq!(decode::<u8>(&[VERSION, 1, 2]), Err(CodecError::Trailing(1)));
        assert!(matches!(decode::<String>(&[VERSION, 200, 1]), Err(CodecError::Malformed(_))));
    }

    #[test]
    fn a_hostile_length_is_an_error_and_not_an_allocation() {
        let mut bytes = vec![VERSION, 253]; // a 64-bit length follows
        bytes.extend(u64::MAX.to_le_bytes());
        assert!(matches!(decode::<Vec<u8>>(&bytes), Err(CodecError::Malformed(_))));
    }
}
