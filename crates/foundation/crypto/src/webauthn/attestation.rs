//! Attestation objects (Web Authentication §6.5.4), and the statements in them. The caller decides which CAs it trusts.

use super::{Credential, cose};
use crate::{jose::PublicKey, keys::Algorithm};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use minicbor::Decoder;
use rustls_pki_types::CertificateDer;
use x509_parser::{certificate::X509Certificate, parse_x509_certificate, x509::X509Version};

/// Largest number of certificates in a statement.
const MAX_CHAIN: u64 = 8;

/// Formats of computers and phones. They are not verified, and count as no attestation (§7.1).
const UNVERIFIED: [&str; 4] = ["tpm", "android-key", "android-safetynet", "apple"];

/// Extension of a certificate that names the model of the authenticator (§8.2.1).
const MODEL_EXTENSION: &str = "1.3.6.1.4.1.45724.1.1.4";

/// Signer of a valid statement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Attested {
    /// No attestation, or it was not verified.
    None,
    /// The new key itself.
    SelfSigned,
    /// The owner of the first of these certificates. Anyone can create certificates, so the caller must check that a
    /// trusted CA has issued them.
    Certificates(Vec<CertificateDer<'static>>),
}

/// Attestation object.
#[derive(Debug)]
pub struct Object<'o> {
    /// Format of the statement.
    pub format: &'o str,
    /// The statement, as CBOR.
    statement: &'o [u8],
    /// Authenticator data.
    pub data: &'o [u8],
}

impl<'o> Object<'o> {
    /// Parses an object; `None` unless it has exactly the three fields that the specification names.
    pub fn parse(object: &'o [u8]) -> Option<Self> {
        let mut decoder = Decoder::new(object);
        let count = decoder.map().ok()?;
        let (mut format, mut statement, mut data) = (None, None, None);
        for _ in 0..count.filter(|count| *count == 3)? {
            match decoder.str().ok()? {
                "fmt" => format = Some(decoder.str().ok()?),
                "attStmt" => {
                    let start = decoder.position();
                    decoder.skip().ok()?;
                    statement = object.get(start..decoder.position());
                }
                "authData" => data = Some(decoder.bytes().ok()?),
                _ => return None,
            }
        }
        let object_ends = decoder.position() == object.len();
        object_ends.then_some(Self { format: format?, statement: statement?, data: data? })
    }

    /// Verifies the statement about a new credential; `None` if it is invalid, or of an unknown format.
    pub fn verify(&self, credential: &Credential, client_data_hash: &[u8]) -> Option<Attested> {
        let fields = Decoder::new(self.statement).map().ok()??;
        match self.format {
            "none" => (fields == 0).then_some(Attested::None),
            "packed" => Statement::parse(self.statement)?.packed(credential, &[self.data, client_data_hash].concat()),
            "fido-u2f" => Statement::parse(self.statement)?.u2f(credential, self.data.get(..32)?, client_data_hash),
            other => (UNVERIFIED.contains(&other) && fields > 0).then_some(Attested::None),
        }
    }
}

/// Statement of the format `packed` or `fido-u2f`.
struct Statement<'s> {
    algorithm: Option<i64>,
    signature: &'s [u8],
    chain: Option<Vec<CertificateDer<'static>>>,
}

impl<'s> Statement<'s> {
    fn parse(statement: &'s [u8]) -> Option<Self> {
        let mut decoder = Decoder::new(statement);
        let count = decoder.map().ok()?;
        let (mut algorithm, mut signature, mut chain) = (None, None, None);
        for _ in 0..count? {
            match decoder.str().ok()? {
                "alg" if algorithm.is_none() => algorithm = Some(decoder.i64().ok()?),
                "sig" if signature.is_none() => signature = Some(decoder.bytes().ok()?),
                "x5c" if chain.is_none() => {
                    let length = decoder.array().ok()?.filter(|length| *length <= MAX_CHAIN)?;
                    let certificates = (0..length).map(|_| decoder.bytes().ok().map(|der| der.to_vec().into()));
                    chain = Some(certificates.collect::<Option<_>>()?);
                }
                _ => return None,
            }
        }
        Some(Self { algorithm, signature: signature?, chain })
    }

    /// §8.2.
    fn packed(self, credential: &Credential, message: &[u8]) -> Option<Attested> {
        let algorithm = cose::algorithm(self.algorithm?)?;
        let (key, attested) = match self.chain {
            None if algorithm == credential.algorithm => (PublicKey::parse(&credential.key)?, Attested::SelfSigned),
            None => return None,
            Some(chain) => {
                let (_, certificate) = parse_x509_certificate(chain.first()?).ok()?;
                let key = key_of(&certificate).filter(|_| is_for_model(&certificate, &credential.model))?;
                (key, Attested::Certificates(chain.clone()))
            }
        };
        key.verify_der(algorithm, message, self.signature).then_some(attested)
    }

    /// §8.6. `relying_party` is the hash of its id.
    fn u2f(self, credential: &Credential, relying_party: &[u8], client_data_hash: &[u8]) -> Option<Attested> {
        let chain = self.chain.filter(|chain| chain.len() == 1 && credential.algorithm == Algorithm::ES256)?;
        let key = key_of(&parse_x509_certificate(chain.first()?).ok()?.1)?;
        let coordinate = |name: &str| URL_SAFE_NO_PAD.decode(credential.key.get(name)?.as_str()?).ok();
        let (x, y) = (coordinate("x")?, coordinate("y")?);
        let message = [&[0], relying_party, client_data_hash, &credential.id, &[4], &x, &y].concat();
        key.verify_der(Algorithm::ES256, &message, self.signature).then_some(Attested::Certificates(chain))
    }
}

fn key_of(certificate: &X509Certificate<'_>) -> Option<PublicKey> {
    PublicKey::from_spki(certificate.public_key().raw, false)
}

/// Whether the certificate is one for attestations of this model (§8.2.1).
fn is_for_model(certificate: &X509Certificate<'_>, model: &[u8; 16]) -> bool {
    // The value is an octet string in DER.
    let value = [&[4, 16], &model[..]].concat();
    let mut models = certificate.extensions().iter().filter(|it| it.oid.to_id_string() == MODEL_EXTENSION);
    let mut units = certificate.subject().iter_organizational_unit();
    certificate.version() == X509Version::V3
        && !certificate.is_ca()
        && units.any(|unit| unit.as_str().is_ok_and(|unit| unit == "Authenticator Attestation"))
        && models.all(|extension| !extension.critical && extension.value == value)
}
