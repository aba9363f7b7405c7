//! The encoding of LDAP messages (BER, ITU-T X.690 §8), as far as it must be known before a message is parsed.
//!
//! The parser of the LDAP client calls itself for each level of a message: a small message of many levels would end the
//! process. So nothing reaches it that [`message`] has not measured.

use std::io;

/// Maximum size of a message, in bytes. Entries of people have a few kilobytes, without pictures.
const MAX_MESSAGE: usize = 256 << 10;

/// Maximum number of levels in a message. Entries have five.
const MAX_LEVELS: u8 = 8;

/// Tag of a sequence.
const SEQUENCE: u8 = 0x30;

/// Bit in the tags of elements that consist of others.
const CONSTRUCTED: u8 = 0x20;

/// Element of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Element<'e> {
    /// Tag with class and number, all in one byte.
    pub tag: u8,
    /// Content.
    pub content: &'e [u8],
}

/// Splits `from` into its first element and the rest; `None` if the element is not complete.
pub fn split(from: &[u8]) -> Option<(Element<'_>, &[u8])> {
    let (tag, rest) = from.split_first()?;
    let (length, header) = length(rest)?;
    let (content, rest) = rest.get(header..)?.split_at_checked(length)?;
    Some((Element { tag: *tag, content }, rest))
}

/// Returns the elements in `content`, up to the first that is not complete.
pub fn elements(content: &[u8]) -> impl Iterator<Item = Element<'_>> {
    let mut left = content;
    std::iter::from_fn(move || {
        let (element, rest) = split(left)?;
        left = rest;
        Some(element)
    })
}

/// Reads a length, and the number of bytes that it takes.
fn length(from: &[u8]) -> Option<(usize, usize)> {
    let first = usize::from(*from.first()?);
    let Some(count) = first.checked_sub(0x80) else { return Some((first, 1)) };
    let digits = from.get(1..=count)?.iter();
    let length = digits.fold(0_usize, |so_far, byte| so_far.saturating_mul(256).saturating_add(usize::from(*byte)));
    Some((length, 1 + count))
}

/// Whether `content` consists of complete elements with at most `levels` levels.
fn is_shallow(mut content: &[u8], levels: u8) -> bool {
    while !content.is_empty() {
        let Some((element, rest)) = split(content) else { return false };
        let is_fine = element.tag & CONSTRUCTED == 0
            || levels.checked_sub(1).is_some_and(|levels| is_shallow(element.content, levels));
        if !is_fine {
            return false;
        }
        content = rest;
    }
    true
}

/// Returns the size of the first message in `from`; `None` if more of it must be read.
///
/// # Errors
/// If it is no message, or one that no directory sends.
pub fn message(from: &[u8]) -> io::Result<Option<usize>> {
    let wrong = |why| Err(io::Error::new(io::ErrorKind::InvalidData, why));
    let Some((tag, rest)) = from.split_first() else { return Ok(None) };
    if *tag != SEQUENCE {
        return wrong("it does not speak LDAP as configured");
    }
    let Some((length, header)) = length(rest) else { return Ok(None) };
    if length > MAX_MESSAGE {
        return wrong("it sends a message that is too long");
    }
    match rest.get(header..).and_then(|rest| rest.get(..length)) {
        None => Ok(None),
        Some(content) if is_shallow(content, MAX_LEVELS) => Ok(Some(1 + header + length)),
        Some(_) => wrong("it sends a message that no directory sends"),
    }
}

/// Encodes an element, for tests.
pub fn element(tag: u8, content: &[u8]) -> Vec<u8> {
    let size = content.len().to_be_bytes();
    let digits = &size[size.iter().position(|byte| *byte != 0).unwrap_or(size.len())..];
    let mut encoded = vec![tag];
    match u8::try_from(content.len()) {
        Ok(short) if short < 0x80 => encoded.push(short),
        _ => {
            encoded.push(0x80 + digits.len() as u8);
            encoded.extend(digits);
        }
    }
    encoded.extend(content);
    encoded
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nested(levels: usize) -> Vec<u8> {
        (0..levels).fold(Vec::new(), |inner, _| element(SEQUENCE, &inner))
    }

    #[test]
    fn a_message_is_measured_before_it_is_parsed() {
        let long = element(SEQUENCE, &element(4, &[7; 300]));
        assert_eq!(message(&long).expect("a message"), Some(long.len()));
        for cut in 0..long.len() {
            assert_eq!(message(&long[..cut]).expect("the beginning of one"), None, "{cut}");
        }
        let two = [long.clone(), long.clone()].concat();
        assert_eq!(message(&two).expect("messages"), Some(long.len()));
        assert!(message(&nested(MAX_LEVELS as usize)).is_ok());
        for (what, bytes) in [
            ("many levels", nested(MAX_LEVELS as usize + 2)),
            ("very many levels", nested(20_000)),
            ("another protocol", b"HTTP/1.1 200 OK".to_vec()),
            ("a long message", vec![SEQUENCE, 0x83, 0xff, 0xff, 0xff]),
            ("a length beyond all memory", [vec![SEQUENCE, 0x8a], vec![0xff; 10]].concat()),
            ("an element that is cut off", element(SEQUENCE, &[4, 9, 1])),
        ] {
            assert!(message(&bytes).is_err(), "{what}");
        }
    }
}
