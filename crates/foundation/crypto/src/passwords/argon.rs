//! Argon2 in memory that returns to the operating system.
//!
//! glibc does not reuse the aligned memory that the crate allocates for each hash, and keeps about nine such blocks for
//! each thread. Here a thread has one buffer, until it calls [`release_memory`].

use argon2::{
    Algorithm, Argon2, Block, Params, Version,
    password_hash::phc::{Output, PasswordHash},
};
use std::cell::RefCell;

/// Smallest capacity of the buffer. glibc always unmaps allocations above 32 MiB. Untouched pages cost no memory.
const MIN_CAPACITY: usize = (33 << 20) / Block::SIZE;

thread_local!(static MEMORY: RefCell<Vec<Block>> = const { RefCell::new(Vec::new()) });

/// Frees the buffer of this thread.
pub(super) fn release_memory() {
    drop(MEMORY.take());
}

/// Hashes `password` with the algorithm, parameters and salt of `like`.
pub(super) fn compute(like: &PasswordHash, password: &[u8]) -> Option<Output> {
    let (algorithm, params) = (Algorithm::try_from(like.algorithm.as_str()).ok()?, Params::try_from(like).ok()?);
    let version = like.version.map(Version::try_from).transpose().ok()?.unwrap_or_default();
    let mut output = vec![0; params.output_len().unwrap_or(Params::DEFAULT_OUTPUT_LEN)];
    MEMORY.with_borrow_mut(|memory| {
        memory.try_reserve_exact(params.block_count().max(MIN_CAPACITY).saturating_sub(memory.len())).ok()?;
        memory.resize(params.block_count(), Block::default());
        Argon2::new(algorithm, version, params)
            .hash_password_into_with_memory(password, like.salt.as_ref()?, &mut output, memory)
            .ok()
    })?;
    Output::new(&output).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use argon2::PasswordHasher;

    #[test]
    fn a_single_hash_keeps_no_memory() {
        assert!(crate::passwords::hash_now("password").is_some());
        assert_eq!(MEMORY.with_borrow(Vec::capacity), 0);
    }

    #[test]
    fn a_reused_buffer_gives_the_same_hashes_as_a_new_one() {
        for algorithm in [Algorithm::Argon2id, Algorithm::Argon2i, Algorithm::Argon2d] {
            for (version, kib, lanes, bytes) in [(Version::V0x13, 256, 1, 32), (Version::V0x10, 64, 4, 16)] {
                let hasher = Argon2::new(algorithm, version, Params::new(kib, 2, lanes, Some(bytes)).unwrap());
                let expected = hasher.hash_password_with_salt(b"password", b"0123456789abcdef").unwrap();
                assert_ne!(compute(&expected, b"another one"), expected.hash);
                assert_eq!(compute(&expected, b"password"), expected.hash);
            }
        }
    }
}
