//! Weak hashes of other systems, wrapped in Argon2id: what is stored is the Argon2id hash of the weak hash, and how to
//! compute that from a password. So a stolen backup does not allow fast guessing, also for users who never sign in.
//!
//! The form is `{WRAPPED}digest,iterations,length,salt$argon2id$…`, with 0 iterations for a plain digest.

use super::stored::{StoredHash, algorithms};
use aws_lc_rs::{digest, pbkdf2};
use base64::{Engine, engine::general_purpose::STANDARD_NO_PAD};
use std::{fmt, num::NonZeroU32};
use zeroize::Zeroizing;

const PREFIX: &str = "{WRAPPED}";

/// PBKDF2 with fewer iterations is weak (NIST SP 800-63B §5.1.1.2).
const MIN_PBKDF2_ITERATIONS: u32 = 10_000;

const DIGESTS: [&str; 4] = ["sha1", "sha256", "sha384", "sha512"];

/// How a weak hash is computed.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Recipe {
    /// One of [`DIGESTS`].
    digest: &'static str,
    /// Iterations of PBKDF2; `None` for the digest of password and salt.
    iterations: Option<NonZeroU32>,
    length: usize,
    salt: Vec<u8>,
}

impl Recipe {
    /// Splits a weak hash into its recipe and its result in Base64; `None` for other texts.
    pub fn of(text: &str) -> Option<(Self, Zeroizing<String>)> {
        let name = |fits: &dyn Fn(&digest::Algorithm, pbkdf2::Algorithm) -> bool| {
            DIGESTS.into_iter().find(|name| algorithms(name).is_ok_and(|(digest, pbkdf2)| fits(digest, pbkdf2)))
        };
        let (digest, iterations, salt, hash) = match StoredHash::parse(text).ok()? {
            StoredHash::Sha { algorithm, salt, hash } => (name(&|digest, _| digest == algorithm)?, None, salt, hash),
            StoredHash::Pbkdf2 { algorithm, iterations, salt, hash } if iterations.get() < MIN_PBKDF2_ITERATIONS => {
                (name(&|_, pbkdf2| pbkdf2 == algorithm)?, Some(iterations), salt, hash)
            }
            _ => return None,
        };
        Some((Self { digest, iterations, length: hash.len(), salt }, Zeroizing::new(STANDARD_NO_PAD.encode(hash))))
    }

    /// Returns the weak hash of a password, in Base64.
    pub fn apply(&self, password: &[u8]) -> Zeroizing<String> {
        let mut hash = Zeroizing::new(vec![0; self.length]);
        match (algorithms(self.digest), self.iterations) {
            (Ok((_, algorithm)), Some(iterations)) => {
                pbkdf2::derive(algorithm, iterations, &self.salt, password, &mut hash)
            }
            (Ok((algorithm, _)), None) => {
                let input = Zeroizing::new([password, &self.salt].concat());
                *hash = digest::digest(algorithm, &input).as_ref().to_vec();
            }
            (Err(_), _) => unreachable!("the digests are known"),
        }
        Zeroizing::new(STANDARD_NO_PAD.encode(&*hash))
    }
}

/// A wrapped hash.
pub(super) struct Wrapped<'t> {
    pub recipe: Recipe,
    /// PHC string of the Argon2id hash.
    pub outer: &'t str,
}

impl<'t> Wrapped<'t> {
    pub fn parse(text: &'t str) -> Option<Self> {
        let text = text.strip_prefix(PREFIX)?;
        let (recipe, outer) = text.split_at(text.find('$')?);
        let [digest, iterations, length, salt] = recipe.split(',').collect::<Vec<_>>()[..] else { return None };
        let recipe = Recipe {
            digest: DIGESTS.into_iter().find(|known| *known == digest)?,
            iterations: NonZeroU32::new(iterations.parse().ok().filter(|count| *count < MIN_PBKDF2_ITERATIONS)?),
            length: length.parse().ok().filter(|length| (16..=64).contains(length))?,
            salt: STANDARD_NO_PAD.decode(salt).ok()?,
        };
        Some(Self { recipe, outer })
    }
}

impl fmt::Display for Wrapped<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Recipe { digest, iterations, length, salt } = &self.recipe;
        let (iterations, salt) = (iterations.map_or(0, NonZeroU32::get), STANDARD_NO_PAD.encode(salt));
        write!(f, "{PREFIX}{digest},{iterations},{length},{salt}{}", self.outer)
    }
}

/// Whether `text` is a hash against which passwords can be guessed quickly.
pub fn is_weak(text: &str) -> bool {
    !text.starts_with("$argon2") && Recipe::of(text).is_some()
}

/// Whether `text` is a wrapped hash.
pub fn is_wrapped(text: &str) -> bool {
    text.starts_with(PREFIX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::passwords::{HashCost, Passwords};

    #[tokio::test]
    async fn a_wrapped_hash_verifies_the_same_password_and_does_not_contain_the_weak_one() {
        let passwords = Passwords::start(1, HashCost::TEST).expect("threads");
        let sha = |algorithm, salt: &[u8]| {
            let hash = digest::digest(algorithm, &[b"secret", salt].concat());
            STANDARD_NO_PAD.encode([hash.as_ref(), salt].concat())
        };
        let mut derived = [0; 24];
        pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA512, NonZeroU32::MIN, b"salt", b"secret", &mut derived);
        let all = [
            format!("{{SHA}}{}", sha(&digest::SHA1_FOR_LEGACY_USE_ONLY, b"")),
            format!("{{SSHA256}}{}", sha(&digest::SHA256, b"pepper")),
            format!("pbkdf2_sha512$1$salt${}", STANDARD_NO_PAD.encode(derived)),
        ];
        for weak in &all {
            let wrapped = passwords.wrap(weak).await.expect("not overloaded").expect("weak");
            assert!(!wrapped.contains(&Recipe::of(weak).expect("weak").1[..20]), "{wrapped}");
            assert!(!is_weak(&wrapped) && passwords.needs_rehash(&wrapped));
            assert!(crate::password_schemes::of(&wrapped).is_some(), "nobody can choose it as a password");
            assert_eq!(passwords.verify(Some(&wrapped), "secret").await, Ok(true), "{wrapped}");
            assert_eq!(passwords.verify(Some(&wrapped), "Secret").await, Ok(false));
            assert_eq!(passwords.verify(Some(&wrapped), &Recipe::of(weak).expect("weak").1).await, Ok(false));
            for sent in &all {
                assert_eq!(passwords.is_known_hash(Some(&wrapped), None, sent).await, Ok(sent == weak));
                assert_eq!(passwords.is_known_hash(None, Some(&wrapped), sent).await, Ok(sent == weak));
            }
        }
        assert!(!is_weak(&all[2].replace("$1$", "$10000$")));
    }
}
