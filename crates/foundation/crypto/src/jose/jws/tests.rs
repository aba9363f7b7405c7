use super::{
    provider::{KeyPair, PRIVATE_KEYS, PUBLIC_KEYS},
    *,
};
use aws_lc_rs::{
    encoding::AsDer,
    rsa::KeySize,
    signature::{
        ECDSA_P256_SHA256_FIXED, ECDSA_P256_SHA256_FIXED_SIGNING, ECDSA_P384_SHA384_FIXED_SIGNING,
        ECDSA_P521_SHA512_FIXED_SIGNING, EcdsaKeyPair, Ed25519KeyPair, KeyPair as _, ParsedPublicKey, RsaKeyPair,
    },
};
use jsonwebtoken::{DecodingKey, EncodingKey, crypto, crypto::aws_lc::DEFAULT_PROVIDER};
use serde_json::json;

const HMAC: [Algorithm; 3] = [Algorithm::HS256, Algorithm::HS384, Algorithm::HS512];

fn pkcs8(key_type: Algorithm) -> Vec<u8> {
    let ecdsa =
        |curve| EcdsaKeyPair::generate(curve).and_then(|pair| pair.to_pkcs8v1()).map(|der| der.as_ref().to_vec());
    let der = match key_type {
        Algorithm::RS256 => {
            RsaKeyPair::generate(KeySize::Rsa2048).and_then(|pair| pair.as_der()).map(|der| der.as_ref().to_vec())
        }
        Algorithm::ES256 => ecdsa(&ECDSA_P256_SHA256_FIXED_SIGNING),
        Algorithm::ES384 => ecdsa(&ECDSA_P384_SHA384_FIXED_SIGNING),
        Algorithm::ES512 => ecdsa(&ECDSA_P521_SHA512_FIXED_SIGNING),
        _ => Ed25519KeyPair::generate().and_then(|pair| pair.to_pkcs8v1()).map(|der| der.as_ref().to_vec()),
    };
    der.expect("a key")
}

fn new_key(key_type: Algorithm) -> (SignatureKey, VerificationKey) {
    let key = match key_type {
        Algorithm::HS256 => SignatureKey::from_secret(&quorate_base::host::random::<64>()),
        _ => SignatureKey::from_pkcs8(key_type, &pkcs8(key_type)),
    };
    let key = key.expect("a key");
    let verification = key.verification_key().expect("a key");
    (key, verification)
}

fn one_key_of_each_type() -> [(SignatureKey, VerificationKey); 6] {
    use Algorithm::{ES256, ES384, ES512, EdDSA, HS256, RS256};
    [HS256, RS256, ES256, ES384, ES512, EdDSA].map(new_key)
}

fn header(algorithm: Algorithm, compress: bool) -> NewHeader<'static> {
    NewHeader { algorithm, typ: "JWT", kid: Some("k"), compress }
}

/// Signs empty claims with any header.
fn with_header(key: &SignatureKey, algorithm: Algorithm, header: &Value) -> String {
    let signing_input = format!("{}.e30", URL_SAFE_NO_PAD.encode(header.to_string()));
    format!("{signing_input}.{}", key.sign(algorithm, signing_input.as_bytes()).expect("signs"))
}

#[test]
fn a_key_signs_and_verifies_only_with_the_algorithms_of_its_type() {
    let (keys, claims) = (one_key_of_each_type(), json!({ "sub": "a" }));
    for algorithm in HMAC.into_iter().chain(Algorithm::ASYMMETRIC) {
        let expected = keys.each_ref().map(|(_, key)| key.key_type() == algorithm.key_type());
        for compress in [false, true] {
            let signed = keys.each_ref().map(|(key, _)| sign(key, header(algorithm, compress), &claims).ok());
            assert_eq!(signed.each_ref().map(Option::is_some), expected, "{algorithm:?}");
            let jws = signed.into_iter().flatten().next().expect("a JWS");
            let verified = keys.each_ref().map(|(_, key)| verify(&jws, |_, _| Some(key)));
            assert_eq!(verified, expected.map(|is_valid| is_valid.then(|| claims.clone())), "{algorithm:?}");
            let (signing_input, signature) = jws.rsplit_once('.').expect("a JWS");
            let changed = if signature.starts_with('A') { 'B' } else { 'A' };
            let forged = format!("{signing_input}.{changed}{}", &signature[1..]);
            assert!(keys.iter().all(|(_, key)| verify(&forged, |_, _| Some(key)).is_none()), "{algorithm:?}");
        }
    }
}

/// G6: the system clock does not decide whether a token has expired.
#[test]
fn the_library_checks_no_claims() {
    let (key, verification) = new_key(Algorithm::HS256);
    for claims in [json!({}), json!({ "exp": 1 }), json!({ "nbf": 99_999_999_999_u64 }), json!({ "aud": ["a", "b"] })] {
        let jws = sign(&key, header(Algorithm::HS256, false), &claims).expect("signs");
        assert_eq!(verify(&jws, |_, _| Some(&verification)), Some(claims));
    }
}

#[test]
fn every_critical_extension_is_rejected() {
    for algorithm in [Algorithm::ES256, Algorithm::ES512] {
        let (key, verification) = new_key(algorithm);
        let is_accepted = |header: &Value| {
            verify(&with_header(&key, algorithm, header), |_, _| Some(&verification)) == Some(json!({}))
        };
        let mut header = json!({ "alg": algorithm.name(), "kid": "k", "b64": true });
        assert!(is_accepted(&header));
        for crit in [json!(["b64"]), json!(["exp"]), json!([]), json!("b64")] {
            header["crit"] = crit;
            assert!(!is_accepted(&header), "{header}");
        }
    }
}

#[test]
fn derived_keys_have_a_fixed_header() {
    let jws = sign_hs256(&[7; 32], &json!({})).expect("signs");
    assert_eq!(jws.split('.').next(), Some(&*URL_SAFE_NO_PAD.encode(r#"{"typ":"JWT","alg":"HS256"}"#)));
    assert_eq!(verify_hs256::<Value>(&[7; 32], &jws), Some(json!({})));
    assert_eq!(verify_hs256::<Value>(&[8; 32], &jws), None);
    let key = SignatureKey::from_secret(&[7; 32]).expect("a key");
    for (algorithm, header) in [
        (Algorithm::HS256, json!({ "alg": "HS256" })),
        (Algorithm::HS256, json!({ "typ": "JWT", "alg": "HS256", "kid": "k" })),
        (Algorithm::HS512, json!({ "typ": "JWT", "alg": "HS512" })),
    ] {
        assert_eq!(verify_hs256::<Value>(&[7; 32], &with_header(&key, algorithm, &header)), None, "{header}");
    }
}

/// The encoded key is invalid, so the library can succeed only with the parsed key in the cache.
#[test]
fn the_library_uses_cached_keys_without_parsing_them() {
    install_provider();
    let (encoded, algorithm) = (b"not a key", jsonwebtoken::Algorithm::ES256);
    let (encoding, decoding) = (EncodingKey::from_ec_der(encoded), DecodingKey::from_ec_der(encoded));
    let pair = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).expect("a key");
    let public = ParsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, pair.public_key().as_ref()).expect("a key");
    let handles = (
        PUBLIC_KEYS.insert(Algorithm::ES256, encoded, public),
        PRIVATE_KEYS.insert(Algorithm::ES256, encoded, KeyPair::Ecdsa(pair)),
    );
    let signature = crypto::sign(b"message", &encoding, algorithm).expect("signs");
    let is_valid = || crypto::verify(&signature, b"message", &decoding, algorithm).unwrap_or(false);
    assert!(is_valid());
    drop(handles);
    assert!(!is_valid() && crypto::sign(b"message", &encoding, algorithm).is_err());
}

#[test]
fn keys_are_cached_until_they_are_dropped() {
    let (key, verification) = new_key(Algorithm::RS256);
    let private = key.encoding_key(Algorithm::PS256).expect("supported").as_bytes().to_vec();
    let public = verification.decoding_key(Algorithm::PS256).expect("supported").try_get_as_bytes();
    let public = public.expect("DER").to_vec();
    let cached = || {
        [PRIVATE_KEYS.get(Algorithm::RS256, &private).is_some(), PUBLIC_KEYS.get(Algorithm::PS256, &public).is_some()]
    };
    assert_eq!(cached(), [true, true]);
    drop((key, verification));
    assert_eq!(cached(), [false, false]);
}

/// The library's provider takes over if the cache is full, or if it was installed first.
#[test]
fn the_default_provider_accepts_the_same_keys() {
    let keys = one_key_of_each_type();
    for algorithm in Algorithm::ASYMMETRIC.into_iter().filter(|algorithm| *algorithm != Algorithm::ES512) {
        let known = provider::to_library(algorithm).expect("supported");
        let (key, verification) = keys.iter().find(|(_, key)| key.key_type() == algorithm.key_type()).expect("a key");
        let signer = (DEFAULT_PROVIDER.signer_factory)(&known, key.encoding_key(algorithm).expect("supported"));
        let signature = signer.expect("a signer").try_sign(b"message").expect("signs");
        assert!(verification.verify(algorithm, b"message", &URL_SAFE_NO_PAD.encode(signature)), "{algorithm:?}");

        let signature = URL_SAFE_NO_PAD.decode(key.sign(algorithm, b"message").expect("signs")).expect("base64");
        let parsed = ParsedPublicKey::new(algorithm.verification().expect("asymmetric"), verification.as_bytes());
        let spki = parsed.expect("a key").as_der().expect("encodes");
        for public in [verification.as_bytes(), spki.as_ref()] {
            let public = VerificationKey::from_public_key(algorithm.key_type(), public);
            let decoding = public.decoding_key(algorithm).expect("supported");
            let verifier = (DEFAULT_PROVIDER.verifier_factory)(&known, decoding).expect("a verifier");
            assert!(verifier.verify(b"message", &signature).is_ok(), "{algorithm:?}");
        }
    }
}

#[test]
fn other_users_of_the_library_keep_their_own_keys() {
    install_provider();
    let der = pkcs8(Algorithm::ES256);
    let pair = EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, &der).expect("a key");
    let (algorithm, claims) = (jsonwebtoken::Algorithm::ES256, json!({ "exp": 99_999_999_999_u64 }));
    let jws = jsonwebtoken::encode(&Header::new(algorithm), &claims, &EncodingKey::from_ec_der(&der)).expect("signs");
    let key = DecodingKey::from_ec_der(pair.public_key().as_ref());
    let token = jsonwebtoken::decode::<Value>(&jws, &key, &Validation::new(algorithm)).expect("verifies");
    assert_eq!(token.claims, claims);
}
