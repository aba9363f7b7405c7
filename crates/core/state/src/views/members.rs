//! Compact copy of a document's members, for filtering and sorting many documents. In a parsed document, members are
//! spread over memory: for 100 000 documents, reading a member takes longer than comparing it.
//!
//! Contains only data that a filter or sort key can use: booleans, numbers as doubles, and strings in original and
//! lower case. Other values are marked as present, without content.
//!
//! ```text
//! document = member*
//! member   = length name length value*        ; length of all values
//! value    = 0                                ; null, an object, an array within an array
//!          | 1 | 2                            ; false, true
//!          | 3 double                         ; little endian
//!          | 4 length text                    ; ASCII
//!          | 5 length text length text        ; as it is, in lower case
//! length   = 7 bits in a byte, lowest first, the eighth set in all but the last
//! ```

use serde::Deserialize;
use serde::de::{self, DeserializeSeed, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};
use std::{borrow::Cow, fmt, sync::Arc};

/// Compact members of a document, see the module.
#[derive(Clone, Debug)]
pub struct Members(Arc<[u8]>);

/// Values of one member; a single one unless the member is an array.
#[derive(Clone, Copy, Debug)]
pub struct Values<'m>(&'m [u8]);

/// One value of a member.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Scalar<'m> {
    /// Value that cannot be compared.
    Other,
    /// A boolean.
    Bool(bool),
    /// A number.
    Number(f64),
    /// String that contains only ASCII characters. Converting it to lower case is cheap.
    Ascii(&'m [u8]),
    /// Any other string, as UTF-8.
    Text {
        /// In original case.
        whole: &'m [u8],
        /// In lower case.
        folded: &'m [u8],
    },
}

impl Members {
    /// Reads the members from JSON text; empty if it is not an object.
    pub fn parse(json: &[u8]) -> Self {
        let mut parser = serde_json::Deserializer::from_str(str::from_utf8(json).unwrap_or_default());
        Self(parser.deserialize_map(DocumentWriter(Vec::with_capacity(json.len()))).unwrap_or_default().into())
    }

    /// Returns the member with this name, or else the first whose name differs only in ASCII case.
    pub fn get(&self, name: &str) -> Option<Values<'_>> {
        let name = name.as_bytes();
        let mut rest = &*self.0;
        let mut alike = None;
        while let Some(known) = take_bytes(&mut rest) {
            let values = Values(take_bytes(&mut rest)?);
            if known == name {
                return Some(values);
            }
            if alike.is_none() && known.eq_ignore_ascii_case(name) {
                alike = Some(values);
            }
        }
        alike
    }
}

impl<'m> Iterator for Values<'m> {
    type Item = Scalar<'m>;

    fn next(&mut self) -> Option<Scalar<'m>> {
        let (kind, rest) = self.0.split_first()?;
        self.0 = rest;
        Some(match kind {
            1 => Scalar::Bool(false),
            2 => Scalar::Bool(true),
            3 => {
                let (double, rest) = self.0.split_first_chunk()?;
                self.0 = rest;
                Scalar::Number(f64::from_le_bytes(*double))
            }
            4 => Scalar::Ascii(take_bytes(&mut self.0)?),
            5 => Scalar::Text { whole: take_bytes(&mut self.0)?, folded: take_bytes(&mut self.0)? },
            _ => Scalar::Other,
        })
    }
}

/// Encodes a document while it is parsed. A search does this for every stored user, so no JSON tree is built.
struct DocumentWriter(Vec<u8>);

#[derive(Deserialize)]
struct Name<'n>(#[serde(borrow)] Cow<'n, str>);

impl<'de> Visitor<'de> for DocumentWriter {
    type Value = Vec<u8>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut members: A) -> Result<Vec<u8>, A::Error> {
        let mut values = Vec::with_capacity(self.0.capacity());
        while let Some(Name(name)) = members.next_key()? {
            values.clear();
            members.next_value_seed(ValueWriter { to: &mut values, is_in_array: false })?;
            push_bytes(&mut self.0, name.as_bytes());
            push_bytes(&mut self.0, &values);
        }
        Ok(self.0)
    }
}

/// Encodes the values of one member.
struct ValueWriter<'w> {
    to: &'w mut Vec<u8>,
    is_in_array: bool,
}

impl<'de> DeserializeSeed<'de> for ValueWriter<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for ValueWriter<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_unit<E: de::Error>(self) -> Result<(), E> {
        self.to.push(0);
        Ok(())
    }

    fn visit_bool<E: de::Error>(self, truth: bool) -> Result<(), E> {
        self.to.push(1 + u8::from(truth));
        Ok(())
    }

    fn visit_i64<E: de::Error>(self, number: i64) -> Result<(), E> {
        self.visit_f64(number as f64)
    }

    fn visit_u64<E: de::Error>(self, number: u64) -> Result<(), E> {
        self.visit_f64(number as f64)
    }

    fn visit_f64<E: de::Error>(self, number: f64) -> Result<(), E> {
        self.to.push(3);
        self.to.extend(number.to_le_bytes());
        Ok(())
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<(), E> {
        let is_ascii = text.is_ascii();
        self.to.push(if is_ascii { 4 } else { 5 });
        push_bytes(self.to, text.as_bytes());
        if !is_ascii {
            push_bytes(self.to, text.to_lowercase().as_bytes());
        }
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut array: A) -> Result<(), A::Error> {
        if self.is_in_array {
            IgnoredAny.visit_seq(array)?;
            return self.visit_unit();
        }
        while array.next_element_seed(ValueWriter { to: self.to, is_in_array: true })?.is_some() {}
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, object: A) -> Result<(), A::Error> {
        IgnoredAny.visit_map(object)?;
        self.visit_unit()
    }
}

fn push_bytes(to: &mut Vec<u8>, bytes: &[u8]) {
    let mut length = bytes.len();
    while length > 0x7f {
        to.push((length & 0x7f) as u8 | 0x80);
        length >>= 7;
    }
    to.push(length as u8);
    to.extend_from_slice(bytes);
}

fn take_bytes<'b>(from: &mut &'b [u8]) -> Option<&'b [u8]> {
    let (first, mut rest) = from.split_first()?;
    let mut length = usize::from(first & 0x7f);
    let (mut byte, mut shift) = (*first, 7);
    while byte > 0x7f {
        let (next, after) = rest.split_first()?;
        length |= usize::from(next & 0x7f).checked_shl(shift)?;
        (byte, shift, rest) = (*next, shift + 7, after);
    }
    let (bytes, rest) = rest.split_at_checked(length)?;
    *from = rest;
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use serde_json::{Value, json};

    fn values(document: &Value, name: &str) -> Option<Vec<String>> {
        Members::parse(document.to_string().as_bytes())
            .get(name)
            .map(|values| values.map(|value| format!("{value:?}")).collect())
    }

    fn shown(values: &[Scalar<'_>]) -> Option<Vec<String>> {
        Some(values.iter().map(|value| format!("{value:?}")).collect())
    }

    #[test]
    fn what_can_be_told_apart_is_kept() {
        let text = "É";
        let document = json!({
            "a": true, "b": [false, 1.5, -3, "x", text, null, {"a": 1}, ["x"]], "c": [], "d": null, "": "empty", "A": "B",
        });
        assert_eq!(values(&document, "a"), shown(&[Scalar::Bool(true)]));
        assert_eq!(values(&document, "A"), shown(&[Scalar::Ascii(b"B")]), "the very name first");
        assert_eq!(values(&document, "C"), shown(&[]));
        assert_eq!(values(&document, "d"), shown(&[Scalar::Other]));
        assert_eq!(values(&document, ""), shown(&[Scalar::Ascii(b"empty")]));
        let b = [
            Scalar::Bool(false),
            Scalar::Number(1.5),
            Scalar::Number(-3.0),
            Scalar::Ascii(b"x"),
            Scalar::Text { whole: text.as_bytes(), folded: "é".as_bytes() },
            Scalar::Other,
            Scalar::Other,
            Scalar::Other,
        ];
        assert_eq!(values(&document, "B"), shown(&b));
        assert_eq!(values(&document, "e"), None);
        assert_eq!(values(&json!({"é": 1}), "É"), None, "names ignore the case of ASCII");
        assert_eq!(values(&json!(["a"]), "a"), None);
    }

    proptest! {
        /// All data can be read back, whatever its content and length.
        #[test]
        fn nothing_is_lost(texts in prop::collection::btree_map(".{0,8}", prop::collection::vec(".{0,200}", 0..4), 0..12)) {
            let document = serde_json::to_value(&texts).expect("texts");
            for (name, expected) in &texts {
                let members = Members::parse(document.to_string().as_bytes());
                let found = members.get(name).expect("is there").map(|value| match value {
                    Scalar::Ascii(text) => (text.to_vec(), text.to_ascii_lowercase()),
                    Scalar::Text { whole, folded } => (whole.to_vec(), folded.to_vec()),
                    other => panic!("{other:?}"),
                });
                let expected = expected.iter().map(|text| (text.clone().into_bytes(), text.to_lowercase().into_bytes()));
                prop_assert!(found.eq(expected));
            }
        }

        /// Invalid bytes never cause a panic.
        #[test]
        fn broken_bytes_end_it(bytes in prop::collection::vec(any::<u8>(), 0..40)) {
            let members = Members(bytes.into());
            if let Some(values) = members.get("a") {
                prop_assert!(values.count() <= 40);
            }
            prop_assert!(Values(&members.0).count() <= 40);
        }
    }
}
