//! Test vectors of the specification (§16). They are read from its source, which is not part of this repository.

use super::*;
use crate::authorities::Authorities;
use base64::engine::general_purpose::STANDARD;
use quorate_base::host;

/// Sections with the result of their registration. `CA` means that the CA of the vectors vouches for the key.
const RESULTS: [(&str, Result<&str, VerificationError>); 15] = [
    ("none-es256", Ok("nobody")),
    ("packed-self-es256", Ok("itself")),
    ("none-es256-crossOrigin", Err(VerificationError::CrossOrigin)),
    ("none-es256-topOrigin", Err(VerificationError::CrossOrigin)),
    ("none-es256-long-credential-id", Ok("nobody")),
    ("packed-es256", Ok("CA")),
    ("packed-es384", Ok("CA")),
    ("packed-es512", Ok("CA")),
    ("packed-rs256", Ok("CA")),
    ("packed-eddsa", Ok("CA")),
    ("packed-ed448", Err(VerificationError::Key)),
    ("tpm-es256", Ok("nobody")),
    ("android-key-es256", Ok("nobody")),
    ("apple-es256", Ok("nobody")),
    ("fido-u2f-es256", Ok("CA")),
];

/// Returns the bytes in the first line `name = h'…'`.
fn value(text: &str, name: &str) -> Vec<u8> {
    let (_, rest) = text.split_once(&format!("\n{name} = h'")).expect(name);
    let digits = rest.split('\'').next().expect(name);
    (0..digits.len()).step_by(2).map(|at| u8::from_str_radix(&digits[at..at + 2], 16).expect(name)).collect()
}

#[test]
#[ignore = "needs WEBAUTHN_SPECIFICATION, the path of index.bs of github.com/w3c/webauthn"]
fn the_examples_of_the_specification_register_and_sign() {
    let source = std::fs::read_to_string(std::env::var("WEBAUTHN_SPECIFICATION").expect("a path")).expect("a file");
    let root = STANDARD.encode(value(&source, "attestation_ca_cert"));
    let authorities = Authorities::parse([root.as_str()]).expect("a CA");
    let relying_party = |origin: &str| (origin == "https://example.org").then(|| "example.org".to_owned());
    let client_data = |part| String::from_utf8(value(part, "clientDataJSON")).expect("a text");
    for (name, result) in RESULTS {
        let (_, creation) = source.split_once(&format!("{{#sctn-test-vectors-{name}}}")).expect(name);
        let (_, signing) = creation.split_once("</xmp>").expect(name);
        let [first, second] = [creation, signing].map(|part| value(part, "challenge"));
        let expected = Expected { challenge: &first, relying_party: &relying_party, needs_verification: false };
        let object = value(creation, "attestationObject");
        let registered = register(&expected, &client_data(creation), &object, &Algorithm::ASYMMETRIC, true);
        let signer = registered.clone().map(|credential| match credential.attested {
            Attested::None => "nobody",
            Attested::SelfSigned => "itself",
            Attested::Certificates(chain) if authorities.verify_chain(&chain, host::unix_millis() / 1000) => "CA",
            Attested::Certificates(_) => "a stranger",
        });
        assert_eq!(signer, result, "{name}");
        let Ok(Credential { id, key, algorithm, .. }) = registered else { continue };
        assert_eq!(id, value(creation, "credential_id"), "{name}");
        let (data, signature) = (value(signing, "authenticatorData"), value(signing, "signature"));
        let expected = Expected { challenge: &second, ..expected };
        authenticate(&expected, &client_data(signing), &data, &signature, &key, algorithm).expect(name);
    }
}
