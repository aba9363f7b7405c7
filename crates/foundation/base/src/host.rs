//! Clock and random numbers of the host. Code above `cluster/` gets both only from here; code below must not use them.

use aws_lc_rs::rand::{SecureRandom, SystemRandom};
use std::time::{SystemTime, UNIX_EPOCH};

/// Returns the time of this node in milliseconds since the epoch.
pub fn unix_millis() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

/// Fills `bytes` from the operating system's random generator.
///
/// # Panics
/// If the operating system provides no random numbers, because no safe operation is possible then.
pub fn fill_random(bytes: &mut [u8]) {
    #[expect(clippy::expect_used, reason = "no token, key or id may be made without randomness")]
    SystemRandom::new().fill(bytes).expect("the operating system's random generator works");
}

/// Returns `N` random bytes.
pub fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    fill_random(&mut bytes);
    bytes
}

/// Returns a random 128-bit id.
pub fn random_id() -> u128 {
    u128::from_be_bytes(random())
}
