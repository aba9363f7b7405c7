//! Keys of index entries. An index maps a *term*, such as an email address, to any number of items.
//!
//! ```text
//! 0xFF ‖ length of tag and term, u32 BE ‖ tag ‖ term ‖ item
//! ```
//! Filters hold the term of such a key, so a lookup skips the runs that lack it. No other key may start with 0xFF.

use icu_normalizer::ComposingNormalizerBorrowed;
use twox_hash::XxHash3_64;

const INDEX: u8 = 0xFF;

/// Size of the marker and the length.
const HEAD: usize = 5;

/// Returns the key of an entry in the index `tag`. With an empty `item`, it is the prefix of all entries of the term.
pub fn index_entry(tag: u8, term: &[&[u8]], item: &[u8]) -> Vec<u8> {
    let term = term.join(&0);
    [&[INDEX][..], &(term.len() as u32 + 1).to_be_bytes(), &[tag], &term, item].concat()
}

/// Returns a name or an address as a term: in lower case, and in Unicode normalization form C.
pub fn normalized(text: &str) -> String {
    let lower = text.to_lowercase();
    if lower.is_ascii() { lower } else { ComposingNormalizerBorrowed::new_nfc().normalize(&lower).into_owned() }
}

/// Returns the hash of the term, if `key` starts with a whole one.
pub(super) fn term_hash(key: &[u8]) -> Option<u64> {
    let &[INDEX, a, b, c, d] = key.first_chunk::<HEAD>()? else { return None };
    key[HEAD..].get(..u32::from_be_bytes([a, b, c, d]) as usize).map(XxHash3_64::oneshot)
}

/// Returns the hash under which filters know a key.
pub(super) fn hash(key: &[u8]) -> u64 {
    term_hash(key).unwrap_or_else(|| XxHash3_64::oneshot(key))
}
