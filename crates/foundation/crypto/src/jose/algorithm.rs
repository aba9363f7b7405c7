//! Signature algorithms (RFC 7518 §3.1, RFC 8037 §3.1) and their hashes.

use aws_lc_rs::{
    digest::{self, digest},
    signature::{
        ECDSA_P256_SHA256_ASN1, ECDSA_P256_SHA256_FIXED, ECDSA_P384_SHA384_ASN1, ECDSA_P384_SHA384_FIXED,
        ECDSA_P521_SHA512_ASN1, ECDSA_P521_SHA512_FIXED, ED25519, RSA_PKCS1_2048_8192_SHA256,
        RSA_PKCS1_2048_8192_SHA384, RSA_PKCS1_2048_8192_SHA512, RSA_PKCS1_SHA256, RSA_PKCS1_SHA384, RSA_PKCS1_SHA512,
        RSA_PSS_2048_8192_SHA256, RSA_PSS_2048_8192_SHA384, RSA_PSS_2048_8192_SHA512, RSA_PSS_SHA256, RSA_PSS_SHA384,
        RSA_PSS_SHA512, RsaEncoding, VerificationAlgorithm,
    },
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use serde::{Deserialize, Serialize};

/// Signature algorithm. The names of the variants are those in a JOSE header and in stored keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Algorithm {
    /// HMAC with SHA-256, for tokens that only this cluster verifies.
    HS256,
    /// HMAC with SHA-384.
    HS384,
    /// HMAC with SHA-512.
    HS512,
    /// RSASSA-PKCS1-v1_5 with SHA-256.
    RS256,
    /// RSASSA-PKCS1-v1_5 with SHA-384.
    RS384,
    /// RSASSA-PKCS1-v1_5 with SHA-512.
    RS512,
    /// RSASSA-PSS with SHA-256.
    PS256,
    /// RSASSA-PSS with SHA-384.
    PS384,
    /// RSASSA-PSS with SHA-512.
    PS512,
    /// ECDSA on P-256 with SHA-256.
    ES256,
    /// ECDSA on P-384 with SHA-384.
    ES384,
    /// ECDSA on P-521 with SHA-512.
    ES512,
    /// EdDSA on Ed25519.
    EdDSA,
}

impl Algorithm {
    /// Algorithms whose signatures others can verify with a published key.
    pub const ASYMMETRIC: [Self; 10] = [
        Self::RS256,
        Self::RS384,
        Self::RS512,
        Self::PS256,
        Self::PS384,
        Self::PS512,
        Self::ES256,
        Self::ES384,
        Self::ES512,
        Self::EdDSA,
    ];

    /// Algorithms of an RSA key.
    pub(crate) const RSA: [Self; 6] = [Self::RS256, Self::RS384, Self::RS512, Self::PS256, Self::PS384, Self::PS512];

    /// Returns the name in a JOSE header.
    pub const fn name(self) -> &'static str {
        match self {
            Self::HS256 => "HS256",
            Self::HS384 => "HS384",
            Self::HS512 => "HS512",
            Self::RS256 => "RS256",
            Self::RS384 => "RS384",
            Self::RS512 => "RS512",
            Self::PS256 => "PS256",
            Self::PS384 => "PS384",
            Self::PS512 => "PS512",
            Self::ES256 => "ES256",
            Self::ES384 => "ES384",
            Self::ES512 => "ES512",
            Self::EdDSA => "EdDSA",
        }
    }

    /// Parses the name.
    pub fn parse(name: &str) -> Option<Self> {
        [Self::HS256, Self::HS384, Self::HS512].into_iter().chain(Self::ASYMMETRIC).find(|known| known.name() == name)
    }

    /// Returns the key type: the algorithm under which a key is stored. One RSA key supports all six RSA algorithms,
    /// and one symmetric key all three of HMAC.
    pub const fn key_type(self) -> Self {
        match self {
            Self::RS384 | Self::RS512 | Self::PS256 | Self::PS384 | Self::PS512 => Self::RS256,
            Self::HS384 | Self::HS512 => Self::HS256,
            other => other,
        }
    }

    /// Returns how an RSA key signs; `None` for other keys.
    pub(crate) fn rsa_encoding(self) -> Option<&'static dyn RsaEncoding> {
        Some(match self {
            Self::RS256 => &RSA_PKCS1_SHA256,
            Self::RS384 => &RSA_PKCS1_SHA384,
            Self::RS512 => &RSA_PKCS1_SHA512,
            Self::PS256 => &RSA_PSS_SHA256,
            Self::PS384 => &RSA_PSS_SHA384,
            Self::PS512 => &RSA_PSS_SHA512,
            Self::HS256 | Self::HS384 | Self::HS512 | Self::ES256 | Self::ES384 | Self::ES512 | Self::EdDSA => {
                return None;
            }
        })
    }

    /// Returns how signatures are verified with a public key; `None` for HMAC.
    pub(crate) fn verification(self) -> Option<&'static dyn VerificationAlgorithm> {
        Some(match self {
            Self::HS256 | Self::HS384 | Self::HS512 => return None,
            Self::RS256 => &RSA_PKCS1_2048_8192_SHA256,
            Self::RS384 => &RSA_PKCS1_2048_8192_SHA384,
            Self::RS512 => &RSA_PKCS1_2048_8192_SHA512,
            Self::PS256 => &RSA_PSS_2048_8192_SHA256,
            Self::PS384 => &RSA_PSS_2048_8192_SHA384,
            Self::PS512 => &RSA_PSS_2048_8192_SHA512,
            Self::ES256 => &ECDSA_P256_SHA256_FIXED,
            Self::ES384 => &ECDSA_P384_SHA384_FIXED,
            Self::ES512 => &ECDSA_P521_SHA512_FIXED,
            Self::EdDSA => &ED25519,
        })
    }

    /// As [`verification`](Self::verification), for signatures as certificates have them: those of elliptic curves are
    /// in DER (RFC 3279 §2.2.3).
    pub(crate) fn verification_in_der(self) -> Option<&'static dyn VerificationAlgorithm> {
        match self {
            Self::ES256 => Some(&ECDSA_P256_SHA256_ASN1),
            Self::ES384 => Some(&ECDSA_P384_SHA384_ASN1),
            Self::ES512 => Some(&ECDSA_P521_SHA512_ASN1),
            other => other.verification(),
        }
    }

    /// Returns the base64url of the left half of `text`'s hash: `at_hash`, `c_hash` and `s_hash` in an ID token that is
    /// signed with this algorithm (OpenID Connect Core §3.1.3.6, §3.3.2.11).
    pub fn half_hash(self, text: &str) -> String {
        let hash = match self {
            Self::HS256 | Self::RS256 | Self::PS256 | Self::ES256 => &digest::SHA256,
            Self::HS384 | Self::RS384 | Self::PS384 | Self::ES384 => &digest::SHA384,
            Self::HS512 | Self::RS512 | Self::PS512 | Self::ES512 | Self::EdDSA => &digest::SHA512,
        };
        let digest = digest(hash, text.as_bytes());
        URL_SAFE_NO_PAD.encode(digest.as_ref().get(..hash.output_len() / 2).unwrap_or_default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hashes_follow_the_signature_algorithm() {
        for (algorithm, at_hash, c_hash, s_hash) in [
            (Algorithm::RS256, "XdRLm5qEHEd3FHTa0W-lGA", "ZUIELeRL-dKw-D1UGNCOqA", "bOhtX8F73IMjSPeVAqxyTQ"),
            (
                Algorithm::ES384,
                "BZm30E2ypeMFegZTy4XVLd-3tmRTUP_E",
                "4-Qz3yt4VvY6UdhsdB41p7JsXvJeokF2",
                "JYYRngFO-VUh_eQBlkugwLQCrGnI_y1Q",
            ),
            (
                Algorithm::EdDSA,
                "Bxceh59Q_CA-7PEEBKe-R7EFdVsCx4oEwpif2p1Utnc",
                "Z9lACjrsNPUmmMLGEWUa1RqDrjqa53yNMNBBh7bWxQM",
                "rWGxt4NU9kITOhSU3u71vN0xp-uunW35Qk4uEj9h2Y4",
            ),
        ] {
            let hashes = ["sbQZuveFumUDV5R1vVBl6QAGNB8", "18mxu6ACkxVRJdmW6QjpUL01h8c", "af0ifjsldkj"]
                .map(|text| algorithm.half_hash(text));
            assert_eq!(hashes, [at_hash, c_hash, s_hash], "{}", algorithm.name());
        }
    }

    #[test]
    fn names_are_case_sensitive_and_none_is_no_algorithm() {
        for algorithm in Algorithm::ASYMMETRIC {
            assert_eq!(Algorithm::parse(algorithm.name()), Some(algorithm));
        }
        for wrong in ["none", "", "rs256", "hs384", "HS1", "ES256K"] {
            assert_eq!(Algorithm::parse(wrong), None, "{wrong}");
        }
    }
}
