//! Password hashes that can be verified: our own, and those of systems from which users are imported.
//!
//! A hash is stored as its system wrote it, unless it is [weak](super::wrapped). Its cost is checked before it is stored, and again before each use.

use super::{argon, wrapped::Wrapped};
use argon2::{Params, password_hash::phc::PasswordHash};
use aws_lc_rs::{digest, pbkdf2};
use base64::{Engine, engine::general_purpose::STANDARD_NO_PAD};
use sha_crypt::{PasswordVerifier, ShaCrypt};
use std::num::NonZeroU32;

// With more expensive hashes, a few logins could block all password threads.
const MAX_ARGON2_KIB: u32 = 64 * 1024;
const MAX_ARGON2_PASSES: u32 = 8;
const MAX_ARGON2_LANES: u32 = 4;
const MAX_BCRYPT_COST: u32 = 14;
const MAX_PBKDF2_ITERATIONS: u32 = 2_000_000;
const MAX_SHA_CRYPT_ROUNDS: u32 = 1_000_000;

/// Reason why a hash cannot be verified. The text continues a sentence about the hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UnusableHash {
    /// The scheme is not implemented.
    #[error("is not supported")]
    Scheme,
    /// The hash does not have the form of its scheme.
    #[error("is malformed or truncated")]
    Malformed,
    /// Verification would take too much time or memory.
    #[error(
        "exceeds the cost limits (argon2: m={MAX_ARGON2_KIB}, t={MAX_ARGON2_PASSES}, p={MAX_ARGON2_LANES}; bcrypt: \
         cost {MAX_BCRYPT_COST}; PBKDF2: {MAX_PBKDF2_ITERATIONS} iterations; SHA-crypt: \
         {MAX_SHA_CRYPT_ROUNDS} rounds)"
    )]
    Cost,
}

/// Parsed password hash of acceptable cost.
pub(super) enum StoredHash<'t> {
    Argon2(Box<PasswordHash>),
    Bcrypt(&'t str),
    ShaCrypt(&'t str),
    Pbkdf2 { algorithm: pbkdf2::Algorithm, iterations: NonZeroU32, salt: Vec<u8>, hash: Vec<u8> },
    Sha { algorithm: &'static digest::Algorithm, salt: Vec<u8>, hash: Vec<u8> },
    Wrapped(Wrapped<'t>, Box<Self>),
}

/// Decodes Base64 with or without padding, also in the variant of OpenLDAP and Passlib that has `.` for `+`.
fn decode(text: &str) -> Result<Vec<u8>, UnusableHash> {
    STANDARD_NO_PAD.decode(text.trim_end_matches('=').replace('.', "+")).map_err(|_| UnusableHash::Malformed)
}

/// Decodes a digest that is followed by its salt.
fn hash_and_salt(text: &str, algorithm: &digest::Algorithm) -> Result<(Vec<u8>, Vec<u8>), UnusableHash> {
    let bytes = decode(text)?;
    let (hash, salt) = bytes.split_at_checked(algorithm.output_len()).ok_or(UnusableHash::Malformed)?;
    Ok((hash.to_vec(), salt.to_vec()))
}

pub(super) fn algorithms(name: &str) -> Result<(&'static digest::Algorithm, pbkdf2::Algorithm), UnusableHash> {
    match name.replace(['-', '_'], "").trim_start_matches("hmac") {
        "" | "sha" | "sha1" => Ok((&digest::SHA1_FOR_LEGACY_USE_ONLY, pbkdf2::PBKDF2_HMAC_SHA1)),
        "sha256" => Ok((&digest::SHA256, pbkdf2::PBKDF2_HMAC_SHA256)),
        "sha384" => Ok((&digest::SHA384, pbkdf2::PBKDF2_HMAC_SHA384)),
        "sha512" => Ok((&digest::SHA512, pbkdf2::PBKDF2_HMAC_SHA512)),
        _ => Err(UnusableHash::Scheme),
    }
}

impl<'t> StoredHash<'t> {
    /// Parses `{SCHEME}value` (RFC 2307 §5.3), or the form of crypt(5).
    pub fn parse(text: &'t str) -> Result<Self, UnusableHash> {
        let Some((scheme, value)) = text.strip_prefix('{').and_then(|rest| rest.split_once('}')) else {
            return Self::crypt(text);
        };
        match scheme.to_ascii_lowercase().as_str() {
            "wrapped" => {
                let wrapped = Wrapped::parse(text).ok_or(UnusableHash::Malformed)?;
                let outer = Self::argon2(wrapped.outer)?;
                Ok(Self::Wrapped(wrapped, Box::new(outer)))
            }
            "crypt" | "bcrypt" | "blf-crypt" | "argon2" | "argon2i" | "argon2id" => Self::crypt(value),
            "sha256-crypt" | "sha512-crypt" => Self::crypt(value),
            "pbkdf2_sha256" if !value.contains(['$', ':']) => Self::pbkdf2_of_389(value),
            scheme if scheme.starts_with("pbkdf2") => Self::pbkdf2(scheme, value, decode),
            scheme if scheme.starts_with("sha") || scheme.starts_with("ssha") => {
                let (algorithm, _) = algorithms(&scheme.replace("ssha", "sha"))?;
                let (hash, salt) = hash_and_salt(value, algorithm)?;
                let is_whole = salt.is_empty() == scheme.starts_with("sha");
                is_whole.then_some(Self::Sha { algorithm, salt, hash }).ok_or(UnusableHash::Malformed)
            }
            _ => Err(UnusableHash::Scheme),
        }
    }

    fn crypt(text: &'t str) -> Result<Self, UnusableHash> {
        let (scheme, value) = text.strip_prefix('$').unwrap_or(text).split_once('$').ok_or(UnusableHash::Scheme)?;
        match scheme {
            "2a" | "2b" | "2y" => match text.parse::<bcrypt::HashParts>().map(|parts| parts.get_cost()) {
                Ok(4..=MAX_BCRYPT_COST) => Ok(Self::Bcrypt(text)),
                Ok(0..4) | Err(_) => Err(UnusableHash::Malformed),
                Ok(_) => Err(UnusableHash::Cost),
            },
            "argon2id" | "argon2i" | "argon2d" => Self::argon2(text),
            "5" => Self::sha_crypt(text, value, 43),
            "6" => Self::sha_crypt(text, value, 86),
            // Django does not encode the salt.
            _ if scheme.starts_with("pbkdf2_") => Self::pbkdf2(scheme, value, |salt| Ok(salt.into())),
            _ if scheme.starts_with("pbkdf2") => Self::pbkdf2(scheme, value, decode),
            _ => Err(UnusableHash::Scheme),
        }
    }

    /// Parses `[rounds=N$]salt$hash`, whose hash has `length` characters.
    fn sha_crypt(text: &'t str, value: &str, length: usize) -> Result<Self, UnusableHash> {
        let (rounds, rest) = match value.strip_prefix("rounds=").and_then(|rest| rest.split_once('$')) {
            Some((rounds, rest)) => (rounds.parse().map_err(|_| UnusableHash::Malformed)?, rest),
            None => (5000, value),
        };
        match rest.split_once('$') {
            _ if rounds > MAX_SHA_CRYPT_ROUNDS => Err(UnusableHash::Cost),
            Some((_, hash)) if hash.len() == length && sha_crypt::PasswordHashRef::new(text).is_ok() => {
                Ok(Self::ShaCrypt(text))
            }
            _ => Err(UnusableHash::Malformed),
        }
    }

    /// Parses the form of 389 Directory Server 1.4: the iterations, 64 bytes of salt, and 256 bytes of output.
    fn pbkdf2_of_389(value: &str) -> Result<Self, UnusableHash> {
        let bytes = decode(value)?;
        let (iterations, rest) =
            bytes.split_first_chunk().filter(|_| bytes.len() == 324).ok_or(UnusableHash::Malformed)?;
        let iterations = NonZeroU32::new(u32::from_be_bytes(*iterations)).ok_or(UnusableHash::Malformed)?;
        // The first block of the output proves as much as all eight.
        let (salt, hash) = (rest[..64].to_vec(), rest[64..96].to_vec());
        let parsed = Self::Pbkdf2 { algorithm: pbkdf2::PBKDF2_HMAC_SHA256, iterations, salt, hash };
        (iterations.get() <= MAX_PBKDF2_ITERATIONS).then_some(parsed).ok_or(UnusableHash::Cost)
    }

    fn argon2(text: &str) -> Result<Self, UnusableHash> {
        let parsed = PasswordHash::new(text).ok().filter(|parsed| parsed.salt.is_some() && parsed.hash.is_some());
        let parsed = parsed.ok_or(UnusableHash::Malformed)?;
        let params = Params::try_from(&parsed).map_err(|_| UnusableHash::Malformed)?;
        let is_affordable = params.m_cost() <= MAX_ARGON2_KIB
            && params.t_cost() <= MAX_ARGON2_PASSES
            && params.p_cost() <= MAX_ARGON2_LANES;
        is_affordable.then(|| Self::Argon2(Box::new(parsed))).ok_or(UnusableHash::Cost)
    }

    /// Parses `iterations$salt$hash`, or `iterations:hash-and-salt` of ForgeRock DS.
    fn pbkdf2(
        scheme: &str,
        value: &str,
        salt_of: fn(&str) -> Result<Vec<u8>, UnusableHash>,
    ) -> Result<Self, UnusableHash> {
        let (digest, algorithm) = algorithms(scheme.trim_start_matches("pbkdf2"))?;
        let (cost, rest) = value.split_once(['$', ':']).ok_or(UnusableHash::Scheme)?;
        let (hash, salt) = match rest.split_once('$') {
            Some((salt, hash)) => (decode(hash)?, salt_of(salt)?),
            None => hash_and_salt(rest, digest)?,
        };
        // The PHC string format has `i=1000,l=32`.
        let iterations = cost.split(',').find_map(|part| part.trim_start_matches("i=").parse::<NonZeroU32>().ok());
        match iterations.filter(|_| (16..=64).contains(&hash.len()) && !salt.is_empty()) {
            None => Err(UnusableHash::Malformed),
            Some(iterations) if iterations.get() > MAX_PBKDF2_ITERATIONS => Err(UnusableHash::Cost),
            Some(iterations) => Ok(Self::Pbkdf2 { algorithm, iterations, salt, hash }),
        }
    }

    /// Whether this is the hash of `password`.
    pub fn matches(&self, password: &[u8]) -> bool {
        match self {
            Self::Argon2(parsed) => argon::compute(parsed, password)
                .zip(parsed.hash)
                .is_some_and(|(computed, stored)| crate::secrets::equal(computed.as_bytes(), stored.as_bytes())),
            Self::Wrapped(wrapped, outer) => outer.matches(wrapped.recipe.apply(password).as_bytes()),
            Self::ShaCrypt(text) => ShaCrypt::default().verify_password(password, *text).is_ok(),
            Self::Bcrypt(text) => bcrypt::verify(password, text).unwrap_or(false),
            Self::Pbkdf2 { algorithm, iterations, salt, hash } => {
                pbkdf2::verify(*algorithm, *iterations, salt, password, hash).is_ok()
            }
            Self::Sha { algorithm, salt, hash } => {
                let mut context = digest::Context::new(algorithm);
                context.update(password);
                context.update(salt);
                crate::secrets::equal(context.finish().as_ref(), hash)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// Hashes of `Tr0ub4dor&3-ü`, made with Python's hashlib and crypt.
    const HASHES: &str = include_str!("stored/hashes.txt");

    #[test]
    fn each_scheme_accepts_its_password_only() {
        for text in HASHES.lines() {
            let hash = StoredHash::parse(text).expect(text);
            assert!(crate::password_schemes::of(text).is_some(), "{text}");
            assert!(hash.matches("Tr0ub4dor&3-ü".as_bytes()), "{text}");
            assert!(!hash.matches(b"Tr0ub4dor&3-u") && !hash.matches(text.as_bytes()), "{text}");
        }
    }

    #[test]
    fn unusable_hashes_name_the_cause() {
        let salt = "AAECAwQFBgcICQoLDA0ODw";
        for (text, cause) in [
            (format!("$2b$15${}", ".".repeat(53)), UnusableHash::Cost),
            (format!("$pbkdf2-sha256$i=2000001${salt}${salt}"), UnusableHash::Cost),
            (format!("$argon2id$v=19$m=1048576,t=2,p=1${salt}${salt}"), UnusableHash::Cost),
            (format!("$argon2id$v=19$m=256,t=1000,p=1${salt}${salt}"), UnusableHash::Cost),
            (format!("$argon2id$v=19$m=256,t=2,p=1${salt}"), UnusableHash::Malformed),
            (format!("$pbkdf2-sha256$0${salt}${salt}"), UnusableHash::Malformed),
            (format!("$pbkdf2-sha256$1${salt}$"), UnusableHash::Malformed),
            (format!("{{SSHA}}{salt}"), UnusableHash::Malformed),
            (format!("{{SMD5}}{salt}"), UnusableHash::Scheme),
            (format!("{{CRYPT}}$y${salt}${salt}"), UnusableHash::Scheme),
            (format!("{{CRYPT}}$6${salt}${salt}"), UnusableHash::Malformed),
            (format!("$6$rounds=1000001${salt}${}", ".".repeat(86)), UnusableHash::Cost),
        ] {
            assert_eq!(StoredHash::parse(&text).err(), Some(cause), "{text}");
        }
    }

    proptest! {
        #[test]
        fn damaged_hashes_accept_no_wrong_password(line in 0..HASHES.lines().count(), at in 0..150_usize, junk in "[^0-9]{0,3}") {
            let text = HASHES.lines().nth(line).unwrap();
            let (head, tail) = text.split_at(at.min(text.len()));
            for damaged in [format!("{head}{junk}"), format!("{head}{junk}{tail}")] {
                prop_assert!(!StoredHash::parse(&damaged).is_ok_and(|hash| hash.matches(b"")));
            }
        }
    }
}
