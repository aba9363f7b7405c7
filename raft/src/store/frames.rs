//! Binary format of changes in a plain file.
//!
//! ```text
//! frame  length of the body, u32 BE ‖ crc32 of the body, u32 BE ‖ body       one frame for each `Tree::write`
//! body   what the file's kind begins with ‖ change*
//! change kind u8 ‖ length of the key, u16 BE ‖ length of the value, u32 BE ‖ key ‖ value          kind: 1 put, 0 remove
//! ```

use super::{disk::Change, records::corrupt};
use std::io;

/// Size of the header before a body, in bytes.
pub const HEAD: usize = 8;
/// Maximum length of a body. A greater length means damaged data.
const MAX_BODY: usize = 80 << 20;
const PUT: u8 = 1;
const REMOVE: u8 = 0;

/// Location of a record's value in a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Place {
    pub at: u64,
    pub length: usize,
}

/// Encodes `begin` and `changes` as one frame.
pub fn frame(begin: &[u8], changes: &[Change]) -> io::Result<Vec<u8>> {
    let mut frame = vec![0; HEAD];
    frame.extend(begin);
    for change in changes {
        let (kind, key, value) = match change {
            Change::Put(key, value) => (PUT, key, value.as_slice()),
            Change::Remove(key) => (REMOVE, key, [].as_slice()),
        };
        frame.push(kind);
        frame.extend(u16::try_from(key.len()).map_err(io::Error::other)?.to_be_bytes());
        frame.extend(u32::try_from(value.len()).map_err(io::Error::other)?.to_be_bytes());
        frame.extend(key);
        frame.extend(value);
    }
    let (head, body) = frame.split_at_mut(HEAD);
    let length = u32::try_from(body.len()).map_err(io::Error::other)?.to_be_bytes();
    let (first, second) = head.split_at_mut(4);
    first.copy_from_slice(&length);
    second.copy_from_slice(&crc32fast::hash(body).to_be_bytes());
    Ok(frame)
}

/// Returns the length of the body according to its header, if that is a valid length.
pub fn promised(head: [u8; HEAD]) -> Option<usize> {
    let [a, b, c, d, ..] = head;
    Some(u32::from_be_bytes([a, b, c, d]) as usize).filter(|length| (1..=MAX_BODY).contains(length))
}

/// Whether a body matches the checksum in its header.
pub fn is_whole(head: [u8; HEAD], body: &[u8]) -> bool {
    let [.., a, b, c, d] = head;
    crc32fast::hash(body) == u32::from_be_bytes([a, b, c, d])
}

/// Calls `visit` for each change of a body at position `start` in its file: with the key and the location of the value,
/// or `None` for a removal.
pub fn changes(start: u64, body: &[u8], mut visit: impl FnMut(&[u8], Option<Place>)) -> io::Result<()> {
    let mut rest = body;
    while let Some((&[kind, k0, k1, v0, v1, v2, v3], after)) = rest.split_first_chunk::<7>() {
        let (key, length) = (u16::from_be_bytes([k0, k1]).into(), u32::from_be_bytes([v0, v1, v2, v3]) as usize);
        let key = after.get(..key).ok_or_else(|| corrupt("truncated key"))?;
        rest = after.get(key.len() + length..).ok_or_else(|| corrupt("truncated value"))?;
        let at = start + (body.len() - rest.len() - length) as u64;
        visit(key, (kind == PUT).then_some(Place { at, length }));
    }
    if rest.is_empty() { Ok(()) } else { Err(corrupt("trailing bytes after the last change")) }
}
