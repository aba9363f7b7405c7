//! String comparison on UTF-8 bytes, without decoding. Only a case-insensitive search in a long text copies it.

use std::cmp::Ordering;

/// Largest number of steps for the simple search. Longer inputs use a search that is linear in the worst case.
const PLAIN: usize = 256;

/// Compares by UTF-16 code units. This is the order of the UTF-8 bytes, with one exception: characters above U+FFFF
/// come before U+E000 to U+FFFF, because their surrogates are smaller.
pub(super) fn code_units(a: &[u8], b: &[u8]) -> Ordering {
    if a.is_ascii() || b.is_ascii() {
        return a.cmp(b);
    }
    by_code_units(a.iter().copied(), b.iter().copied())
}

/// Compares `text` (ASCII), converted to lower case, with `folded` by code units.
pub(super) fn ascii_code_units(text: &[u8], folded: &[u8]) -> Ordering {
    by_code_units(text.iter().map(u8::to_ascii_lowercase), folded.iter().copied())
}

fn by_code_units(a: impl Iterator<Item = u8>, b: impl Iterator<Item = u8>) -> Ordering {
    // UTF-8 starts with 0xee or 0xef for U+E000 to U+FFFF, and with 0xf0 to 0xf4 above that. No other bytes are that
    // large.
    let place = |byte: u8| if matches!(byte, 0xee | 0xef) { byte | 0x10 } else { byte };
    a.map(place).cmp(b.map(place))
}

/// Whether `text` (ASCII), converted to lower case, contains `folded`.
pub(super) fn ascii_contains(text: &[u8], folded: &str) -> bool {
    if too_long(text, folded) {
        return contains(&text.to_ascii_lowercase(), folded);
    }
    let Some((first, rest)) = folded.as_bytes().split_first() else {
        return true;
    };
    text.windows(folded.len()).any(|part| {
        part.split_first()
            .is_some_and(|(head, tail)| head.to_ascii_lowercase() == *first && tail.eq_ignore_ascii_case(rest))
    })
}

/// Whether `text` contains `part`; both are UTF-8.
pub(super) fn contains(text: &[u8], part: &str) -> bool {
    if too_long(text, part) {
        return str::from_utf8(text).is_ok_and(|text| text.contains(part));
    }
    part.is_empty() || text.windows(part.len()).any(|window| window == part.as_bytes())
}

fn too_long(text: &[u8], part: &str) -> bool {
    text.len().saturating_mul(part.len()) > PLAIN
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use rustix::time::{ClockId, clock_gettime};
    use std::time::Duration;

    /// The search must be linear, even for the longest strings that can be stored.
    #[test]
    fn a_search_is_linear() {
        let (text, part) = ("a".repeat(1 << 20), format!("{}b", "a".repeat(1 << 19)));
        let processor_time = || Duration::try_from(clock_gettime(ClockId::ThreadCPUTime)).unwrap();

        let started = processor_time();
        assert!(!ascii_contains(text.as_bytes(), &part) && !contains(text.as_bytes(), &part));
        assert!(processor_time() - started < Duration::from_secs(5), "and not in steps of one by the other");
    }

    proptest! {
        #[test]
        fn the_order_is_the_one_of_code_units(
            a in "[aAz\\u{7f}\\u{80}éß\\u{d7ff}\\u{e000}\\u{fffd}\\u{10000}😀\\u{10ffff}]{0,4}",
            b in "[aAz\\u{7f}\\u{80}éß\\u{d7ff}\\u{e000}\\u{fffd}\\u{10000}😀\\u{10ffff}]{0,4}",
        ) {
            prop_assert_eq!(code_units(a.as_bytes(), b.as_bytes()), a.encode_utf16().cmp(b.encode_utf16()));
            if a.is_ascii() {
                let lower = a.to_lowercase();
                let expected = lower.encode_utf16().cmp(b.encode_utf16());
                prop_assert_eq!(ascii_code_units(a.as_bytes(), b.as_bytes()), expected);
            }
        }

        /// Uses short and long strings, to test both algorithms.
        #[test]
        fn a_search_finds_what_is_there(head in "[aAbé]{0,9}", times in 1..400_usize, part in "[abé]{0,9}") {
            let (text, long) = (head.repeat(times), part.repeat(times / 9 + 1));
            for part in [part, long] {
                let folded = part.to_lowercase();
                prop_assert_eq!(contains(text.as_bytes(), &folded), text.contains(&folded));
                if text.is_ascii() {
                    prop_assert_eq!(ascii_contains(text.as_bytes(), &folded), text.to_lowercase().contains(&folded));
                }
            }
        }
    }
}
