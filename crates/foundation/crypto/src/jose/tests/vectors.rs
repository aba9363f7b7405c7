//! Examples of the RFCs in compact form. `vectors.json` has them as published, with private RSA keys in PKCS #8.

use super::*;
use crate::{
    jose::jwe::{DecryptionKey, Jwe, decrypt_ecdh, decrypt_symmetric},
    secrets::sha256,
};
use aws_lc_rs::agreement::{ECDH_P256, PrivateKey};

fn vectors<const N: usize>(kind: &str) -> [Value; N] {
    let all: Value = serde_json::from_str(include_str!("vectors.json")).expect("JSON");
    all[kind].as_array().cloned().expect("a list").try_into().expect("so many")
}

fn text(value: &Value) -> &str {
    value.as_str().expect("text")
}

fn bytes(text: &str) -> Vec<u8> {
    URL_SAFE_NO_PAD.decode(text).expect("base64")
}

/// Most of their payloads are prose, which [`UnverifiedJwt`] does not read.
#[test]
fn published_signatures_verify() {
    for vector in vectors::<8>("signed") {
        let (message, signature) = text(&vector["jws"]).rsplit_once('.').expect("a JWS");
        let header: Value = serde_json::from_slice(&bytes(message.split_once('.').expect("a JWS").0)).expect("JSON");
        let key = &vector["key"];
        let fits = |message: &[u8]| match SignatureAlgorithm::parse(text(&header["alg"])).expect("served") {
            SignatureAlgorithm::Secret(mac) => jws::verify_mac(mac, &bytes(text(&key["k"])), message, signature),
            other => PublicKey::parse(key).expect("a key").verify(other.asymmetric().expect("one"), message, signature),
        };
        assert!(fits(message.as_bytes()) && !fits(&message.as_bytes()[1..]), "{}", vector["source"]);
    }
    let [unsecured] = vectors("unsecured");
    assert!(UnverifiedJwt::parse(text(&unsecured)).is_none(), "RFC 7515 appendix A.5, RFC 7519 §6.1");
}

/// Those without a text are rejected: `RSA1_5`, `A256GCMKW`, `zip`.
#[test]
fn published_ciphertexts_decrypt() {
    for vector in vectors::<10>("encrypted") {
        let (jwe, key) = (text(&vector["jwe"]), &vector["key"]);
        let opened = match ["pkcs8", "d", "k"].map(|name| key[name].as_str().map(bytes)) {
            [Some(pkcs8), ..] => DecryptionKey::rsa(text(&key["kid"]), &pkcs8).expect("a key").decrypt(jwe),
            [_, Some(scalar), _] => {
                let private = PrivateKey::from_private_key(&ECDH_P256, &scalar).expect("a key");
                Jwe::parse(jwe).and_then(|jwe| decrypt_ecdh(&jwe, &private))
            }
            [.., shared] => Jwe::parse(jwe).and_then(|jwe| decrypt_symmetric(&jwe, &shared.expect("a key"))),
        };
        assert_eq!(opened.as_deref(), vector["text"].as_str(), "{}", vector["source"]);
    }
}

/// RFC 7517 appendix A.
#[test]
fn of_the_published_key_sets_only_the_public_one_has_keys() {
    let [public, private, symmetric] =
        vectors("sets").map(|set| KeySet::parse(set.to_string().as_bytes()).expect("a set"));
    assert_eq!([&public, &private, &symmetric].map(|set| set.0.len()), [2, 0, 0]);
    let serving = [Algorithm::RS256, Algorithm::PS256, Algorithm::ES256].map(|it| public.candidates(None, it).count());
    assert_eq!(serving, [1, 0, 0], "the RSA key names its algorithm, and the other one is for encryption");
}

/// RFC 9449 §4.1, §6.1 and §7.1.
#[test]
fn published_dpop_proofs_name_their_key_and_token() {
    let hash = URL_SAFE_NO_PAD.encode(sha256(b"Kz~8mXK1EalYznwH-LC-1fBAo.4Ljp~zsPE_NeO.gxU"));
    for (proof, token) in vectors::<2>("proofs").iter().zip([None, Some(&*hash)]) {
        let signed = UnverifiedJwt::parse(text(proof)).expect("a JWS");
        let key = PublicKey::parse(&signed.header["jwk"]).expect("a key");
        assert!(signed.is_signed_by(&key));
        assert_eq!(String::from(key.thumbprint), "0ZcOCORZNYy-DWpqq30jZyJGHTN0d2HglBV3uiguA4I");
        assert_eq!(signed.unverified_claim("ath"), token);
    }
}
