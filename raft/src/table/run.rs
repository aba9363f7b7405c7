//! An immutable sorted run of records. Its directory and filter stay in memory, so a lookup reads at most one block.
//!
//! ```text
//! block   LZ4 of record*
//! record  length of the key, u32 LE ‖ length of the value + 1, or 0 for a tombstone, u32 LE ‖ key ‖ value
//! ```
//! The directory has the checksum of every block, and the checkpoint that of every directory. So a block that sled has
//! lost, or returns in an older version, is detected like a damaged one.

use super::{
    filter::Filter,
    keys,
    merge::{Record, Source},
    storage::{BlockSum, StateStore},
};
use crate::store::records::corrupt;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::{io, ops::Range, sync::Arc};

/// Size to which a block is filled, before compression.
const BLOCK_BYTES: usize = 4096;

/// Number under which the directory is stored, after all blocks.
const DIRECTORY: u32 = u32::MAX;

/// Number of blocks that a scan adds to the cache. A long scan must not evict what requests need.
const CACHED_BY_SCAN: usize = 2;

/// What a checkpoint stores to find a run.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct RunAddress {
    pub id: u64,
    directory: BlockSum,
}

#[derive(Serialize, Deserialize)]
struct Directory {
    records: u64,
    filter: Filter,
    /// For each block, the shortest key that is greater than all keys of the block before.
    bounds: Vec<u8>,
    /// Each block's range in `bounds`, and its checksum.
    blocks: Vec<(Range<usize>, BlockSum)>,
}

/// A stored run. It is deleted when neither a table nor the checkpoint has it.
pub struct Run {
    store: StateStore,
    address: RunAddress,
    directory: Directory,
}

impl Drop for Run {
    fn drop(&mut self) {
        self.store.release(self.address.id);
    }
}

impl Run {
    /// Stores at most `capacity` sorted records.
    pub fn write(
        store: &StateStore,
        records: impl Iterator<Item = io::Result<Record>>,
        capacity: u64,
    ) -> io::Result<Self> {
        let id = store.new_run_id();
        let mut directory =
            Directory { records: 0, filter: Filter::with_capacity(capacity), bounds: Vec::new(), blocks: Vec::new() };
        let (mut records, mut block, mut previous, mut bound) = (records.peekable(), Vec::new(), Bytes::new(), 0);
        while let Some((key, value)) = records.next().transpose()? {
            if block.is_empty() {
                let common = key.iter().zip(&previous).take_while(|(a, b)| a == b).count();
                bound = directory.bounds.len();
                directory.bounds.extend(key.iter().take(common + 1));
            }
            append(&mut block, &key, value.as_deref());
            directory.records += 1;
            directory.filter.insert(keys::hash(&key));
            previous = key;
            // A large record gets its own block, so that lookups of its neighbours do not read it.
            let is_large =
                |next: &io::Result<Record>| matches!(next, Ok((_, Some(value))) if value.len() >= BLOCK_BYTES);
            if block.len() >= BLOCK_BYTES || records.peek().is_none_or(is_large) {
                let sum = store.write_block(
                    id,
                    directory.blocks.len() as u32,
                    &lz4_flex::block::compress_prepend_size(&block),
                )?;
                directory.blocks.push((bound..directory.bounds.len(), sum));
                block.clear();
            }
        }
        directory.bounds.shrink_to_fit();
        directory.blocks.shrink_to_fit();
        let encoded = bincode::serde::encode_to_vec(&directory, bincode::config::legacy()).map_err(io::Error::other)?;
        let address = RunAddress { id, directory: store.write_block(id, DIRECTORY, &encoded)? };
        Ok(Self { store: store.clone(), address, directory })
    }

    /// Opens a run. Its blocks have yet to be [verified](Self::verify).
    pub fn open(store: &StateStore, address: RunAddress) -> io::Result<Self> {
        let encoded = store.read_block(address.id, DIRECTORY, address.directory)?;
        let (directory, _): (Directory, _) =
            bincode::serde::decode_from_slice(&encoded, bincode::config::legacy()).map_err(corrupt)?;
        Ok(Self { store: store.clone(), address, directory })
    }

    /// Divides the blocks into `shares` ranges, and verifies the one with the number `share`.
    pub fn verify(&self, share: usize, shares: usize) -> io::Result<()> {
        let length = self.directory.blocks.len().div_ceil(shares);
        let mut blocks = (0..).zip(&self.directory.blocks).skip(share * length).take(length);
        blocks.try_for_each(|(number, (_, sum))| self.store.read_block(self.address.id, number, *sum).map(drop))
    }

    pub fn address(&self) -> RunAddress {
        self.address
    }

    /// Returns the number of records, including tombstones.
    pub fn records(&self) -> u64 {
        self.directory.records
    }

    pub fn may_contain(&self, hash: u64) -> bool {
        self.directory.filter.may_contain(hash)
    }

    /// Returns the number of the block in which `key` would be.
    fn block_of(&self, key: &[u8]) -> usize {
        let Directory { bounds, blocks, .. } = &self.directory;
        blocks.partition_point(|(bound, _)| bounds[bound.clone()] <= *key).saturating_sub(1)
    }

    fn cached(&self, number: usize) -> Option<Bytes> {
        self.store.cache().get(&(self.address.id, number))
    }

    /// Returns the records of a block, and caches them if `keep` is set. Empty after the last block.
    fn block(&self, number: usize, keep: bool) -> io::Result<Bytes> {
        let Some((_, sum)) = self.directory.blocks.get(number) else { return Ok(Bytes::new()) };
        if let Some(block) = self.cached(number) {
            return Ok(block);
        }
        let compressed = self.store.read_block(self.address.id, number as u32, *sum)?;
        let block = Bytes::from(lz4_flex::block::decompress_size_prepended(&compressed).map_err(corrupt)?);
        if keep {
            self.store.cache().insert((self.address.id, number), block.clone());
        }
        Ok(block)
    }

    /// Returns the value or the tombstone of a key, if this run has one.
    pub fn get(&self, key: &[u8]) -> io::Result<Option<Option<Bytes>>> {
        Ok(find(&self.block(self.block_of(key), true)?, key))
    }

    /// Whether a lookup needs no disk access; `None` if it goes on in older runs.
    pub fn is_cached(&self, key: &[u8]) -> Option<bool> {
        self.cached(self.block_of(key)).map_or(Some(false), |block| find(&block, key).map(|_| true))
    }

    /// Whether all keys of a block are greater than those that start with `prefix`.
    fn is_beyond(&self, number: usize, prefix: &[u8]) -> bool {
        let Directory { bounds, blocks, .. } = &self.directory;
        blocks
            .get(number)
            .map(|(bound, _)| &bounds[bound.clone()])
            .is_none_or(|bound| bound > prefix && !bound.starts_with(prefix))
    }

    /// Returns the records from the key `from` on, to the end of the last block that can have keys with `prefix`.
    pub fn scan(self: &Arc<Self>, prefix: &Bytes, from: &Bytes) -> Source {
        let (run, prefix, from, first) = (self.clone(), prefix.clone(), from.clone(), self.block_of(from));
        let (mut next, mut block, mut at) = (first, Bytes::new(), 0);
        Box::new(std::iter::from_fn(move || {
            loop {
                match parse(&block, &mut at) {
                    Some((key, _)) if next == first + 1 && *key < *from => {}
                    Some((key, value)) => {
                        return Some(Ok((block.slice_ref(key), value.map(|value| block.slice_ref(value)))));
                    }
                    None if run.is_beyond(next, &prefix) => return None,
                    None => match run.block(next, next < first + CACHED_BY_SCAN) {
                        Ok(read) => (next, block, at) = (next + 1, read, 0),
                        Err(error) => return Some(Err(error)),
                    },
                }
            }
        }))
    }
}

fn append(block: &mut Vec<u8>, key: &[u8], value: Option<&[u8]>) {
    block.extend((key.len() as u32).to_le_bytes());
    block.extend(value.map_or(0, |value| value.len() as u32 + 1).to_le_bytes());
    block.extend_from_slice(key);
    block.extend_from_slice(value.unwrap_or_default());
}

/// Returns the record at the offset `at`, and advances it.
fn parse<'b>(block: &'b [u8], at: &mut usize) -> Option<(&'b [u8], Option<&'b [u8]>)> {
    let (key_length, rest) = block[*at..].split_first_chunk()?;
    let (value_length, rest) = rest.split_first_chunk()?;
    let (key, rest) = rest.split_at(u32::from_le_bytes(*key_length) as usize);
    let value = u32::from_le_bytes(*value_length).checked_sub(1).map(|length| &rest[..length as usize]);
    *at = block.len() - rest.len() + value.map_or(0, <[u8]>::len);
    Some((key, value))
}

fn find(block: &Bytes, wanted: &[u8]) -> Option<Option<Bytes>> {
    let mut at = 0;
    let (_, value) = std::iter::from_fn(|| parse(block, &mut at)).find(|(key, _)| *key == wanted)?;
    Some(value.map(|value| block.slice_ref(value)))
}
