//! The parameters of a public JWK (RFC 7518 §6, RFC 8037 §2), in the types of `jsonwebtoken`.

use crate::{
    jose::{algorithm::Algorithm, jws},
    thumbprint::Thumbprint,
};
use aws_lc_rs::rsa::{self, PublicKeyComponents};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use jsonwebtoken::jwk::{
    AlgorithmParameters, CommonParameters, EllipticCurve, EllipticCurveKeyParameters, EllipticCurveKeyType, Jwk,
    OctetKeyPairParameters, OctetKeyPairType, PublicKeyUse, RSAKeyParameters, RSAKeyType, ThumbprintHash,
};
use serde_json::{Value, json};

/// The fields that define a public key, in canonical encoding.
pub(crate) struct KeyParameters(AlgorithmParameters);

impl KeyParameters {
    /// Returns the parameters of a key of a [key type](Algorithm::key_type): DER for RSA, otherwise the point of the
    /// curve.
    pub(crate) fn of(key_type: Algorithm, key: &[u8]) -> Option<Self> {
        let curve = match key_type {
            Algorithm::RS256 => return Some(Self::rsa(&(&rsa::PublicKey::from_der(key).ok()?).into())),
            Algorithm::EdDSA => {
                return Some(Self(AlgorithmParameters::OctetKeyPair(OctetKeyPairParameters {
                    key_type: OctetKeyPairType::OctetKeyPair,
                    curve: EllipticCurve::Ed25519,
                    x: URL_SAFE_NO_PAD.encode(key),
                })));
            }
            Algorithm::ES256 => EllipticCurve::P256,
            Algorithm::ES384 => EllipticCurve::P384,
            Algorithm::ES512 => EllipticCurve::P521,
            _ => return None,
        };
        // Uncompressed point: 0x04 ‖ x ‖ y, with coordinates of fixed length.
        let point = key.strip_prefix(&[4])?;
        let (x, y) = point.split_at_checked(point.len() / 2)?;
        let [x, y] = [x, y].map(|coordinate| URL_SAFE_NO_PAD.encode(coordinate));
        let parameters = EllipticCurveKeyParameters { key_type: EllipticCurveKeyType::EC, curve, x, y };
        Some(Self(AlgorithmParameters::EllipticCurve(parameters)))
    }

    /// Returns the parameters of an RSA key whose numbers have no leading zeros.
    pub(super) fn rsa(key: &PublicKeyComponents<Vec<u8>>) -> Self {
        let [n, e] = [&key.n, &key.e].map(|number| URL_SAFE_NO_PAD.encode(number));
        Self(AlgorithmParameters::RSA(RSAKeyParameters { key_type: RSAKeyType::RSA, n, e }))
    }

    /// Returns the JWK thumbprint (RFC 7638).
    pub(super) fn thumbprint(self) -> Option<Thumbprint> {
        jws::install_provider();
        let jwk = Jwk { common: CommonParameters::default(), algorithm: self.0 };
        jwk.thumbprint(ThumbprintHash::SHA256).ok()?.try_into().ok()
    }

    /// Returns a JWK with no other fields, as in the header `epk`.
    pub(crate) fn into_bare_jwk(self) -> Value {
        json!(self.0)
    }

    /// Returns the JWK to publish for verifying signatures.
    pub(crate) fn into_signature_jwk(self, kid: &str) -> Value {
        self.into_jwk(kid, PublicKeyUse::Signature)
    }

    /// Returns the JWK to publish for encrypting.
    pub(crate) fn into_encryption_jwk(self, kid: &str) -> Value {
        self.into_jwk(kid, PublicKeyUse::Encryption)
    }

    fn into_jwk(self, kid: &str, usage: PublicKeyUse) -> Value {
        let common =
            CommonParameters { key_id: Some(kid.to_owned()), public_key_use: Some(usage), ..Default::default() };
        json!(Jwk { common, algorithm: self.0 })
    }
}
