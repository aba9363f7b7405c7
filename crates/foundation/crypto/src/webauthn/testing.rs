//! An authenticator and its browser, for tests. They follow the specification, not the code that they test.

use crate::secrets::sha256;
use aws_lc_rs::{
    rand::SystemRandom,
    rsa::KeySize,
    signature::{ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair, Ed25519KeyPair, KeyPair, RSA_PKCS1_SHA256, RsaKeyPair},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use rcgen::{BasicConstraints, CertificateParams, CustomExtension, DnType, IsCa, Issuer, SigningKey};

/// Somebody was there, and is verified.
pub(crate) const VERIFIED: u8 = 0b101;

/// The data contain a new credential.
const CREDENTIAL: u8 = 0b100_0000;

/// Key of a credential.
pub enum Key {
    /// Of an elliptic curve: ES256.
    Curve(EcdsaKeyPair),
    /// RS256.
    Rsa(RsaKeyPair),
    /// EdDSA.
    Edwards(Ed25519KeyPair),
}

/// Authenticator with one credential.
pub struct Authenticator {
    /// Credential id.
    pub id: Vec<u8>,
    /// Number of the last signature.
    pub counter: u32,
    /// Flags of its data.
    pub flags: u8,
    /// Id of the relying party.
    pub relying_party: String,
    /// Origin of the page.
    pub origin: String,
    /// Signer of its attestations; without one, the credential signs.
    pub series: Option<Series>,
    key: Key,
}

/// CA of a manufacturer of authenticators.
pub struct Manufacturer {
    /// Its certificate.
    pub pem: String,
    issuer: Issuer<'static, rcgen::KeyPair>,
}

/// Key of a series of authenticators, with its certificate.
pub struct Series {
    key: rcgen::KeyPair,
    certificate: Vec<u8>,
}

impl Manufacturer {
    pub fn generate() -> Self {
        let (key, mut params) = (rcgen::KeyPair::generate().expect("a key"), CertificateParams::default());
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        Self { pem: params.self_signed(&key).expect("a certificate").pem(), issuer: Issuer::new(params, key) }
    }

    /// Certifies a series of the model of [`Authenticator`]. `change` may spoil the certificate.
    pub fn series(&self, change: impl Fn(&mut CertificateParams)) -> Series {
        let (key, mut params) = (rcgen::KeyPair::generate().expect("a key"), CertificateParams::default());
        params.distinguished_name.push(DnType::OrganizationalUnitName, "Authenticator Attestation");
        params.custom_extensions = vec![model(7)];
        change(&mut params);
        let certificate = params.signed_by(&key, &self.issuer).expect("a certificate").der().to_vec();
        Series { key, certificate }
    }
}

/// Returns the extension for the model whose id repeats `byte`.
pub(crate) fn model(byte: u8) -> CustomExtension {
    CustomExtension::from_oid_content(&[1, 3, 6, 1, 4, 1, 45724, 1, 1, 4], [&[4, 16], &[byte; 16][..]].concat())
}

/// Writes the head of a CBOR item (RFC 8949 §3).
fn head(major: u8, number: usize) -> Vec<u8> {
    let number = u16::try_from(number).expect("a small number");
    let [high, low] = number.to_be_bytes();
    match number {
        0..24 => vec![major << 5 | low],
        24..256 => vec![major << 5 | 24, low],
        _ => vec![major << 5 | 25, high, low],
    }
}

/// Writes an integer.
pub(crate) fn int(number: i64) -> Vec<u8> {
    let number = if number < 0 { (1, -1 - number) } else { (0, number) };
    head(number.0, usize::try_from(number.1).expect("a small number"))
}

/// Writes a byte string.
pub(crate) fn bytes(bytes: &[u8]) -> Vec<u8> {
    [&head(2, bytes.len()), bytes].concat()
}

/// Writes a text.
pub(crate) fn text(text: &str) -> Vec<u8> {
    [&head(3, text.len()), text.as_bytes()].concat()
}

/// Writes a map.
pub(crate) fn map(members: &[(Vec<u8>, Vec<u8>)]) -> Vec<u8> {
    let inside = members.iter().flat_map(|(name, value)| [&**name, value].concat());
    head(5, members.len()).into_iter().chain(inside).collect()
}

impl Key {
    /// Creates keys of all kinds, with their names.
    pub fn all() -> [(&'static str, Self); 3] {
        [
            ("ES256", Self::curve()),
            ("RS256", Self::Rsa(RsaKeyPair::generate(KeySize::Rsa2048).expect("a key"))),
            ("EdDSA", Self::Edwards(Ed25519KeyPair::generate().expect("a key"))),
        ]
    }

    /// Creates a key for ES256.
    pub fn curve() -> Self {
        Self::Curve(EcdsaKeyPair::generate(&ECDSA_P256_SHA256_ASN1_SIGNING).expect("a key"))
    }

    const fn algorithm(&self) -> i64 {
        match self {
            Self::Curve(_) => -7,
            Self::Rsa(_) => -257,
            Self::Edwards(_) => -8,
        }
    }

    /// Writes the public key (RFC 9053 §7, RFC 8230 §4).
    fn public(&self) -> Vec<u8> {
        let algorithm = (int(3), int(self.algorithm()));
        match self {
            Self::Curve(pair) => {
                let (x, y) = pair.public_key().as_ref()[1..].split_at(32);
                map(&[(int(1), int(2)), algorithm, (int(-1), int(1)), (int(-2), bytes(x)), (int(-3), bytes(y))])
            }
            Self::Rsa(pair) => {
                let public = pair.public_key();
                let n = bytes(public.modulus().big_endian_without_leading_zero());
                let e = bytes(public.exponent().big_endian_without_leading_zero());
                map(&[(int(1), int(3)), algorithm, (int(-1), n), (int(-2), e)])
            }
            Self::Edwards(pair) => {
                let x = bytes(pair.public_key().as_ref());
                map(&[(int(1), int(1)), algorithm, (int(-1), int(6)), (int(-2), x)])
            }
        }
    }

    fn sign(&self, message: &[u8]) -> Vec<u8> {
        let random = SystemRandom::new();
        match self {
            Self::Curve(pair) => pair.sign(&random, message).expect("signs").as_ref().to_vec(),
            Self::Rsa(pair) => {
                let mut signature = vec![0; pair.public_modulus_len()];
                pair.sign(&RSA_PKCS1_SHA256, &random, message, &mut signature).expect("signs");
                signature
            }
            Self::Edwards(pair) => pair.sign(message).as_ref().to_vec(),
        }
    }
}

impl Authenticator {
    /// Creates an authenticator that somebody uses on a page of `origin`.
    pub fn new(key: Key, relying_party: &str, origin: &str) -> Self {
        Self {
            id: b"credential".to_vec(),
            counter: 0,
            flags: VERIFIED,
            relying_party: relying_party.to_owned(),
            origin: origin.to_owned(),
            series: None,
            key,
        }
    }

    fn client_data(&self, operation: &str, challenge: &[u8]) -> String {
        let challenge = URL_SAFE_NO_PAD.encode(challenge);
        // As browsers write it, so that nobody relies on the whole text.
        format!(
            r#"{{"type":"{operation}","challenge":"{challenge}","origin":"{}","crossOrigin":false,"other":"é"}}"#,
            self.origin
        )
    }

    fn data(&self, more: u8) -> Vec<u8> {
        let hash = sha256(self.relying_party.as_bytes());
        [&hash[..], &[self.flags | more], &self.counter.to_be_bytes()].concat()
    }

    /// Creates the credential. Returns client data, and an attestation object of this format.
    pub fn create(&self, challenge: &[u8], format: &str) -> (String, Vec<u8>) {
        let client_data = self.client_data("webauthn.create", challenge);
        let length = u16::try_from(self.id.len()).expect("a short id").to_be_bytes();
        let data = [&self.data(CREDENTIAL), &[7; 16][..], &length, &self.id, &self.key.public()].concat();
        let hash = sha256(client_data.as_bytes());
        let message = [&*data, &hash].concat();
        let by = |series: &Series, message: &[u8]| {
            let signature = bytes(&series.key.sign(message).expect("signs"));
            vec![(text("sig"), signature), (text("x5c"), [head(4, 1), bytes(&series.certificate)].concat())]
        };
        let statement = match (format, &self.series, &self.key) {
            ("packed", None, key) => {
                map(&[(text("alg"), int(key.algorithm())), (text("sig"), bytes(&key.sign(&message)))])
            }
            ("packed", Some(series), _) => map(&[vec![(text("alg"), int(-7))], by(series, &message)].concat()),
            ("fido-u2f", Some(series), Key::Curve(pair)) => {
                map(&by(series, &[&[0], &data[..32], &hash, &self.id, pair.public_key().as_ref()].concat()))
            }
            ("tpm", ..) => map(&[(text("ver"), text("2.0"))]),
            _ => map(&[]),
        };
        let members = [(text("fmt"), text(format)), (text("attStmt"), statement), (text("authData"), bytes(&data))];
        (client_data, map(&members))
    }

    /// Signs. Returns client data, authenticator data and signature.
    pub fn get(&self, challenge: &[u8]) -> (String, Vec<u8>, Vec<u8>) {
        let client_data = self.client_data("webauthn.get", challenge);
        let data = self.data(0);
        let signature = self.key.sign(&[&*data, &sha256(client_data.as_bytes())].concat());
        (client_data, data, signature)
    }
}
