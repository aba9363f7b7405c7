//! `_prettyPrint=true`: indentation by two spaces per object, ` : ` after names, arrays on one line.

use serde::Serialize;
use serde_json::ser::{Formatter, Serializer};
use std::io;

struct Pretty {
    /// Number of enclosing objects.
    depth: usize,
    filled: bool,
}

impl Pretty {
    fn line<W: ?Sized + io::Write>(&self, writer: &mut W) -> io::Result<()> {
        writer.write_all(b"\n")?;
        (0..self.depth).try_for_each(|_| writer.write_all(b"  "))
    }
}

impl Formatter for Pretty {
    fn begin_array<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        writer.write_all(b"[ ")
    }

    fn begin_array_value<W: ?Sized + io::Write>(&mut self, writer: &mut W, first: bool) -> io::Result<()> {
        if first { Ok(()) } else { writer.write_all(b", ") }
    }

    fn end_array_value<W: ?Sized + io::Write>(&mut self, _: &mut W) -> io::Result<()> {
        self.filled = true;
        Ok(())
    }

    fn end_array<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        writer.write_all(if self.filled { b" ]" } else { b"]" })
    }

    fn begin_object<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.depth += 1;
        self.filled = false;
        writer.write_all(b"{")
    }

    fn begin_object_key<W: ?Sized + io::Write>(&mut self, writer: &mut W, first: bool) -> io::Result<()> {
        if !first {
            writer.write_all(b",")?;
        }
        self.line(writer)
    }

    fn begin_object_value<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.filled = false;
        writer.write_all(b" : ")
    }

    fn end_object_value<W: ?Sized + io::Write>(&mut self, _: &mut W) -> io::Result<()> {
        self.filled = true;
        Ok(())
    }

    fn end_object<W: ?Sized + io::Write>(&mut self, writer: &mut W) -> io::Result<()> {
        self.depth -= 1;
        if self.filled {
            self.line(writer)?
        } else {
            writer.write_all(b" ")?
        }
        writer.write_all(b"}")
    }
}

/// Serializes `value` as compact or pretty JSON.
pub(super) fn write(value: &impl Serialize, pretty: bool) -> Vec<u8> {
    let mut text = Vec::with_capacity(256);
    append(&mut text, value, pretty, 0);
    text
}

/// Appends `value` to `text`; `depth` is the number of enclosing objects. Serialization cannot fail for the framework's
/// types.
pub(super) fn append(text: &mut Vec<u8>, value: &impl Serialize, pretty: bool, depth: usize) {
    let written = if pretty {
        value.serialize(&mut Serializer::with_formatter(text, Pretty { depth, filled: false }))
    } else {
        value.serialize(&mut Serializer::new(text))
    };
    if let Err(error) = written {
        tracing::error!(%error, "failed to serialize a response");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn it_looks_like_the_reference() {
        let value =
            json!({"a": [1, 2], "b": [], "c": {}, "d": [{"x": null}, {"y": "z"}], "e": {"f": true}, "g": [[], [1]]});
        let text = "{\n  \"a\" : [ 1, 2 ],\n  \"b\" : [ ],\n  \"c\" : { },\n  \"d\" : [ {\n    \"x\" : null\n  }, {\n    \
                    \"y\" : \"z\"\n  } ],\n  \"e\" : {\n    \"f\" : true\n  },\n  \"g\" : [ [ ], [ 1 ] ]\n}";
        assert_eq!(String::from_utf8(write(&value, true)).expect("UTF-8"), text);
        assert_eq!(String::from_utf8(write(&json!({"a": [1]}), false)).expect("UTF-8"), r#"{"a":[1]}"#);
    }
}
