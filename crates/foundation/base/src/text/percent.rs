//! Percent-encoding of path segments (RFC 3986 §2.1). `+` stays a plus, because paths are not forms.

use super::hex;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode, utf8_percent_encode};

/// Everything except the unreserved characters of RFC 3986 §2.3.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// Decodes `element`; `None` for an invalid escape or invalid UTF-8.
pub fn decode(element: impl AsRef<[u8]>) -> Option<String> {
    let element = element.as_ref();
    // The library would keep an invalid escape as it is.
    let mut escapes = element.split(|byte| *byte == b'%').skip(1);
    let is_valid = escapes.all(|rest| rest.get(..2).is_some_and(|digits| digits.iter().all(u8::is_ascii_hexdigit)));
    is_valid.then(|| String::from_utf8(percent_decode(element).collect()).ok())?
}

/// Decodes `text` until no escape is left, however often it was encoded. Invalid escapes stay as they are. This takes
/// one pass; calling the library repeatedly would take quadratic time.
pub fn decode_all(text: &str) -> Vec<u8> {
    let mut decoded = Vec::with_capacity(text.len());
    for byte in text.bytes() {
        decoded.push(byte);
        while let [.., b'%', high, low] = decoded[..]
            && let Some(byte) = hex::decode_byte([high, low])
        {
            decoded.truncate(decoded.len() - 3);
            decoded.push(byte);
        }
    }
    decoded
}

/// Encodes `element`, escaping everything except RFC 3986's unreserved characters.
pub fn encode(element: &str) -> String {
    utf8_percent_encode(element, ESCAPED).collect()
}

/// Encodes only the characters outside of ASCII, which turns an IRI into a URI (RFC 3987 §3.1).
pub fn encode_non_ascii(text: &str) -> std::borrow::Cow<'_, str> {
    percent_encoding::utf8_percent_encode(text, percent_encoding::CONTROLS).into()
}

/// Like [`encode`], appending to `out`.
pub fn encode_into(out: &mut String, element: &str) {
    out.extend(utf8_percent_encode(element, ESCAPED));
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn a_broken_escape_is_no_element() {
        for broken in ["%", "%2", "%zz", "a%", "%ff", "%+1"] {
            assert_eq!(decode(broken), None, "{broken}");
        }
        assert_eq!(decode("a+b%2Fc%2a").as_deref(), Some("a+b/c*"));
    }

    #[test]
    fn nested_escapes_are_decoded() {
        assert_eq!(decode_all("%41%2542%25%34%33 100% %zz"), b"ABC 100% %zz");
    }

    proptest! {
        #[test]
        fn what_is_encoded_decodes_to_itself(text in ".*") {
            let encoded = encode(&text);
            prop_assert!(encoded.is_ascii() && !encoded.contains('/'));
            prop_assert_eq!(decode(encoded), Some(text));
        }
    }
}
