//! JSON from requests. Its size is limited, and ambiguous JSON is rejected.
//!
//! | input                                  | error |
//! |----------------------------------------|-------|
//! | more than `limits.json_bytes`          | 413   |
//! | slower than `limits.stall_ms` allows   | 408   |
//! | nested deeper than [`json::MAX_DEPTH`] | 400   |
//! | more values than [`MAX_VALUES`]        | 400   |
//! | duplicate member in an object          | 400   |
//! | NUL in a string or a member name       | 400   |
//! | unpaired surrogate, invalid UTF-8      | 400   |
//! | number outside the range of a double   | 400   |
//! | invalid JSON, or data after the JSON   | 400   |

use crate::error::Error;
use actix_web::{
    dev,
    error::PayloadError,
    web::{Bytes, BytesMut, Payload},
};
use futures_util::StreamExt;
use quorate_base::text::json;
use serde_json::Value;
use std::{cell::Cell, io};

/// Largest body, bytes, if no limit was applied earlier.
const MAX_BYTES: usize = 1 << 20;

/// Largest number of values in a body. A megabyte of `[[],[],…` would need many times its size in memory.
pub const MAX_VALUES: usize = 1 << 18;

pub use quorate_app::state::views::Object;

/// Reads the body of a JSON request.
///
/// # Errors
/// 413 if it is too large, 408 if it is too slow, 400 if the connection breaks.
pub async fn read(payload: Payload) -> Result<Bytes, Error> {
    receive(payload).await.map_err(|error| match error {
        PayloadError::Overflow => Error::new(413, "Request Entity Too Large: limits.json_bytes is the limit"),
        PayloadError::Io(error) if error.kind() == io::ErrorKind::TimedOut => Error::plain(408),
        _ => Error::plain(400),
    })
}

/// Reads a body of any type. The limits for size and time are applied in `quorate::server::http::bodies`, whose stream
/// ends with an error if they are exceeded.
///
/// # Errors
/// [`PayloadError::Overflow`] if the body is too large, a timeout if it is too slow, other errors if the connection
/// breaks.
pub async fn receive(payload: Payload) -> Result<Bytes, PayloadError> {
    let mut payload = payload.into_inner();
    let most = if matches!(payload, dev::Payload::Stream { .. }) { usize::MAX } else { MAX_BYTES };
    let mut body = BytesMut::new();
    while let Some(chunk) = payload.next().await {
        let chunk = chunk?;
        if body.len() + chunk.len() > most {
            return Err(PayloadError::Overflow);
        }
        body.extend_from_slice(&chunk);
    }
    Ok(body.freeze())
}

/// Parses JSON; `None` if `body` contains only white space.
///
/// # Errors
/// 400 for invalid JSON.
pub fn parse(body: &[u8]) -> Result<Option<Value>, Error> {
    if body.iter().all(u8::is_ascii_whitespace) {
        return Ok(None);
    }
    let mut reader = serde_json::Deserializer::from_slice(body);
    let left = Cell::new(MAX_VALUES);
    let value = json::read(&mut reader, &left).map_err(|error| {
        Error::bad_request(match left.get() {
            0 => format!("The request could not be processed because it has more than {MAX_VALUES} values"),
            _ if json::is_too_deep(&error) => {
                format!("The request could not be processed because it has more than {} levels", json::MAX_DEPTH)
            }
            _ => "The request could not be processed because the provided content is not valid JSON".to_owned(),
        })
    })?;
    reader.end().map_err(|_| {
        Error::bad_request("The request could not be processed because there is trailing data after the JSON content")
    })?;
    Ok(Some(value))
}

/// Parses JSON from an administrator's file. As strict as [`parse`], but without a limit for the number of values.
///
/// # Errors
/// The error contains line and column.
pub fn of_file(text: &str) -> Result<Value, serde_json::Error> {
    let mut reader = serde_json::Deserializer::from_str(text);
    let left = Cell::new(usize::MAX);
    let value = json::read(&mut reader, &left)?;
    reader.end().map(|()| value)
}

/// Parses a JSON object, for operations that require a body.
///
/// # Errors
/// 400 for invalid JSON, another type, or an empty body.
pub fn object(body: &[u8]) -> Result<Object, Error> {
    match parse(body)? {
        Some(Value::Object(object)) => Ok(object),
        Some(_) => Err(not_an_object()),
        None => Err(absent()),
    }
}

/// Error for a missing body.
pub(super) fn absent() -> Error {
    Error::bad_request("The request could not be processed because it did not contain any JSON content")
}

/// Parses a JSON object, for operations with an optional body. An empty body is an empty object.
///
/// # Errors
/// 400 for invalid JSON or another type.
pub fn optional_object(body: &[u8]) -> Result<Object, Error> {
    match parse(body)? {
        Some(Value::Object(object)) => Ok(object),
        None | Some(Value::Null) => Ok(Object::new()),
        Some(_) => Err(not_an_object()),
    }
}

fn not_an_object() -> Error {
    Error::bad_request("The request could not be processed because the provided content is not a JSON object")
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use quorate_base::text::json::MAX_DEPTH;

    fn told(body: &str) -> String {
        object(body.as_bytes()).expect_err(body).message().to_owned()
    }

    /// JSON that parsers could read differently, or that could exhaust a parser.
    #[test]
    fn ambiguous_and_bottomless_json_is_refused() {
        let invalid = "The request could not be processed because the provided content is not valid JSON";
        let deep = |n: usize| format!("{{\"a\":{}1{}}}", "[".repeat(n), "]".repeat(n));
        for body in [
            "{",
            "{\"a\":1,\"a\":2}",
            "{\"x\":{\"a\":1,\"b\":2,\"a\":1}}",
            "{\"a\":\"\\u0000\"}",
            "{\"\\u0000\":1}",
            "{a:1}",
            "{\"a\":NaN}",
            "{\"a\":1e999}",
            "{\"a\":01}",
            "{\"a\":-1e400}",
            "{\"a\":+1}",
            "{\"a\":1.}",
            "{\"a\":\"\\ud800\"}",
            "{\"a\":\"\\udc00\\ud800\"}",
            "{\"\\ud83d\":1}",
            "{\"a\":\"\\x41\"}",
            "{\"a\":\"\n\"}",
            "{'a':1}",
            "{\"a\":1,}",
            "{\"a\":1 /* */}",
            "\u{feff}{}",
        ] {
            assert_eq!(told(body), invalid, "{body}");
        }
        let too_deep = "The request could not be processed because it has more than 64 levels";
        assert_eq!(told(&deep(MAX_DEPTH)), too_deep);
        assert_eq!(told(&deep(100_000)), too_deep);
        assert!(object(deep(MAX_DEPTH - 1).as_bytes()).is_ok());
        assert!(object(b"{\"a\":\"\xff\"}").is_err());
        assert!(object(b"{\"a\":\"\xed\xa0\x80\"}").is_err(), "a surrogate in UTF-8");
        assert_eq!(object(b"{\"a\":\"\\ud83d\\ude00\"}").map(|o| o["a"].clone()), Ok("😀".into()));
    }

    /// The number of values is limited, which limits memory, whatever the length of the body.
    #[test]
    fn a_body_has_no_more_values_than_it_may() {
        let list = |n: usize| format!("{{\"a\":[{}]}}", vec!["[]"; n].join(","));
        assert!(object(list(MAX_VALUES - 2).as_bytes()).is_ok());
        let many = "The request could not be processed because it has more than 262144 values";
        assert_eq!(told(&list(MAX_VALUES - 1)), many);
        let members: Vec<String> = (0..MAX_VALUES).map(|n| format!("\"{n}\":0")).collect();
        assert!(object(format!("{{{}}}", members.join(",")).as_bytes()).is_err());
        // Long numbers and names count as one value each.
        let long = format!("{{\"{}\":0.{}1}}", "n".repeat(100_000), "0".repeat(100_000));
        assert!(object(long.as_bytes()).is_ok());
    }

    #[test]
    fn the_rest_is_told_apart_as_the_reference_does() {
        let because = |text: &str| format!("The request could not be processed because {text}");
        assert_eq!(told(" "), because("it did not contain any JSON content"));
        assert_eq!(told("{} {}"), because("there is trailing data after the JSON content"));
        assert_eq!(told("[1]"), because("the provided content is not a JSON object"));
        assert_eq!(optional_object(b""), Ok(Object::new()));
        assert!(optional_object(b"[]").is_err());
    }

    proptest! {
        /// A lenient parser reads accepted JSON in the same way.
        #[test]
        fn strict_agrees_with_lenient(body in r#"[\[\]{}",:0-9a b\\.-]{0,40}"#) {
            if let Ok(Some(value)) = parse(body.as_bytes()) {
                prop_assert_eq!(Some(value), serde_json::from_str(&body).ok());
            }
        }
    }
}
