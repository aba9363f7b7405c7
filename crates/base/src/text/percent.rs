//! Percent-encoding of path segments (RFC 3986 §2.1). `+` stays a plus, because paths are not forms.

/// Decodes `element`; `None` for an invalid escape or invalid UTF-8.
pub fn decode(element: &str) -> Option<String> {
    let mut bytes = element.bytes();
    let mut decoded = Vec::with_capacity(element.len());
    while let Some(byte) = bytes.next() {
        let byte = if byte == b'%' { hex(bytes.next()?)? << 4 | hex(bytes.next()?)? } else { byte };
        decoded.push(byte);
    }
    String::from_utf8(decoded).ok()
}

/// Decodes `text` until no escape is left, however often it was encoded. Invalid escapes stay as they are.
pub fn decode_all(text: &str) -> Vec<u8> {
    let mut decoded = Vec::with_capacity(text.len());
    for byte in text.bytes() {
        decoded.push(byte);
        while let [.., b'%', high, low] = decoded[..]
            && let (Some(high), Some(low)) = (hex(high), hex(low))
        {
            decoded.truncate(decoded.len() - 3);
            decoded.push(high << 4 | low);
        }
    }
    decoded
}

fn hex(digit: u8) -> Option<u8> {
    char::from(digit).to_digit(16).and_then(|digit| u8::try_from(digit).ok())
}

/// Encodes `element`, escaping everything except RFC 3986's unreserved characters.
pub fn encode(element: &str) -> String {
    let mut encoded = String::with_capacity(element.len());
    for byte in element.bytes() {
        if byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
            encoded.push(char::from(byte));
        } else {
            encoded.push_str(&format!("%{byte:02X}"));
        }
    }
    encoded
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
            prop_assert_eq!(decode(&encoded), Some(text));
        }
    }
}
