//! Answers of authenticators: attestation objects with what is in them. A valid one would have to be signed.
#![no_main]

use libfuzzer_sys::fuzz_target;
use quorate_crypto::{
    keys::Algorithm,
    webauthn::{Expected, attestation::Object, authenticator::Data, cose, register},
};

const CLIENT_DATA: &str = r#"{"type":"webauthn.create","challenge":"AAAA","origin":"https://example.org"}"#;

fuzz_target!(|input: &[u8]| {
    let _ = (Data::parse(input), cose::key(input));
    let relying_party = |_: &str| Some("example.org".to_owned());
    let expected = Expected { challenge: &[0; 3], relying_party: &relying_party, needs_verification: false };
    let is_packed = Object::parse(input).is_some_and(|object| object.format == "packed");
    let accepted = register(&expected, CLIENT_DATA, input, &Algorithm::ASYMMETRIC, true);
    assert!(!(is_packed && accepted.is_ok()), "nobody has signed this");
});
