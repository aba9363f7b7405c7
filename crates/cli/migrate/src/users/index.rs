//! Map in a temporary file, for the names that an import has seen. Memory use does not depend on their number.
//!
//! The file starts with the offset of each bucket's newest entry. An entry has the offset of the bucket's previous
//! entry, the length of its value, the digest of its key, and the value.

use quorate_crypto::secrets::sha256;
use std::{fs::File, io, os::unix::fs::FileExt};

const BUCKETS: u64 = 1 << 20;

pub(super) struct Index {
    file: File,
    end: u64,
}

/// Returns the digest of a key and the offset of its bucket.
fn locate(key: &str) -> ([u8; 32], u64) {
    let digest @ [a, b, c, d, ..] = sha256(key.as_bytes());
    (digest, u64::from(u32::from_le_bytes([a, b, c, d])) % BUCKETS * 8)
}

impl Index {
    pub fn new() -> io::Result<Self> {
        let file = tempfile::tempfile()
            .map_err(|error| io::Error::other(format!("no temporary file can be created; set TMPDIR: {error}")))?;
        file.set_len(BUCKETS * 8)?;
        Ok(Self { file, end: BUCKETS * 8 })
    }

    fn read<const N: usize>(&self, offset: u64) -> io::Result<[u8; N]> {
        let mut bytes = [0; N];
        self.file.read_exact_at(&mut bytes, offset).map(|()| bytes)
    }

    pub fn insert(&mut self, key: &str, value: &str) -> io::Result<()> {
        let (digest, bucket) = locate(key);
        let entry =
            [&self.read::<8>(bucket)?[..], &(value.len() as u64).to_le_bytes(), &digest, value.as_bytes()].concat();
        self.file.write_all_at(&entry, self.end)?;
        self.file.write_all_at(&self.end.to_le_bytes(), bucket)?;
        self.end += entry.len() as u64;
        Ok(())
    }

    pub fn get(&self, key: &str) -> io::Result<Option<String>> {
        let (digest, mut offset) = locate(key);
        loop {
            offset = u64::from_le_bytes(self.read(offset)?);
            if offset == 0 {
                return Ok(None);
            }
            if self.read(offset + 16)? == digest {
                let mut value =
                    vec![0; usize::try_from(u64::from_le_bytes(self.read(offset + 8)?)).map_err(io::Error::other)?];
                self.file.read_exact_at(&mut value, offset + 48)?;
                return String::from_utf8(value).map(Some).map_err(io::Error::other);
            }
        }
    }
}
