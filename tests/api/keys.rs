//! Tests with forged JWTs and different master keys.

use aws_lc_rs::{
    encoding::AsDer,
    hmac,
    rand::SystemRandom,
    signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair, RSA_PKCS1_SHA256, RsaKeyPair},
};
use base64::{
    Engine,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};
use quorate_app::{app::AppState, identity::sessions, testing};
use quorate_crypto::{
    jose::jws::MAX_INFLATED_BYTES,
    keys::{Algorithm, KeyError, KeyRing, Purpose, RING, RemapError, Ring, SigningKey, issuer, ring::LABELS, verify},
};
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath};
use serde_json::{Value, json};

fn b64(bytes: impl AsRef<[u8]>) -> String {
    URL_SAFE_NO_PAD.encode(bytes)
}

/// Creates a compact JWS with any header, signed by `sign`.
fn jws(header: &Value, claims: &Value, sign: impl FnOnce(&[u8]) -> Vec<u8>) -> String {
    let message = format!("{}.{}", b64(header.to_string()), b64(claims.to_string()));
    let signature = sign(message.as_bytes());
    format!("{message}.{}", b64(signature))
}

/// Returns the private key or secret of `key`, which is part of the `stored` key ring.
fn secret(master: &KeyRing, stored: &Value, key: &SigningKey) -> Vec<u8> {
    let entry = stored["keys"].as_array().and_then(|keys| keys.iter().find(|entry| entry["kid"] == key.kid));
    master
        .try_decrypt(&key.kid, entry.and_then(|entry| entry["sealed"].as_str()).expect("stored"))
        .expect("ours")
        .to_vec()
}

/// Returns the private key or secret of one of the cluster's keys.
fn own_secret(app: &AppState, key: &SigningKey) -> Vec<u8> {
    secret(app.keys(), app.document(&RealmPath::root(), Kind::Keys, RING).expect("a key ring").json(), key)
}

/// Signs `message` without the server's JWS code.
fn signature(algorithm: Algorithm, secret: &[u8], message: &[u8]) -> Vec<u8> {
    match algorithm {
        Algorithm::RS256 => {
            let pair = RsaKeyPair::from_pkcs8(secret).expect("a key");
            let mut signature = vec![0; pair.public_modulus_len()];
            pair.sign(&RSA_PKCS1_SHA256, &SystemRandom::new(), message, &mut signature).expect("signs");
            signature
        }
        Algorithm::ES256 => p256(secret).sign(&SystemRandom::new(), message).expect("signs").as_ref().to_vec(),
        _ => hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret), message).as_ref().to_vec(),
    }
}

fn p256(pkcs8: &[u8]) -> EcdsaKeyPair {
    EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, pkcs8).expect("a key")
}

/// Creates a private key of another cluster, with the JWK that a token could contain.
fn foreign_key(algorithm: Algorithm) -> (Vec<u8>, Value) {
    let master = KeyRing::new(&[9; 32]).expect("a key");
    let stored = master.generate().expect("keys");
    let ring = master.load_watched(&stored).expect("loads");
    let key = ring.signer(Purpose::ClientBasedTokens, algorithm).expect("mapped");
    (secret(&master, &stored, key), key.jwk().expect("an asymmetric key"))
}

/// Headers that refer to or contain a key chosen by the sender (RFC 7515 §4.1.2 to §4.1.6).
fn key_sources(jwk: &Value) -> Vec<(&'static str, Value)> {
    vec![
        ("jwk", jwk.clone()),
        ("jku", json!("https://attacker.example/keys")),
        ("x5u", json!("https://attacker.example/cert.pem")),
        ("x5c", json!(["MIIB"])),
    ]
}

/// Checks that every part of the server that accepts a JWT rejects `token`.
#[track_caller]
fn assert_refused(app: &AppState, ring: &Ring, token: &str, case: &str) {
    assert_eq!(verify(ring, token), None, "{case}");
    for label in LABELS {
        assert_eq!(ring.verify(label.purpose, token), None, "{case}: {}", label.name);
    }
    assert!(matches!(quorate_tokens::client_based::read(app, token), Ok(None)), "{case}: access token");
    assert!(sessions::client_based::open(app, &format!("a*b*{token}")).is_none(), "{case}: session");
}

/// RFC 8725 §3.10: headers of a token cannot add a key.
#[apply(async_test!)]
async fn keys_in_headers_are_not_used() {
    let (app, _) = testing::app().await;
    let ring = app.ring().expect("keys");
    let claims = json!({ "sub": "amadmin", "tokenName": "access_token", "cts": "OAUTH2_STATELESS_GRANT" });
    for algorithm in [Algorithm::RS256, Algorithm::ES256] {
        let (theirs, jwk) = foreign_key(algorithm);
        let ours = ring.signer(Purpose::ClientBasedTokens, algorithm).expect("mapped");
        for kid in [ours.kid.as_str(), jwk["kid"].as_str().expect("a key id")] {
            for (member, value) in key_sources(&jwk) {
                let mut header = json!({ "typ": "JWT", "alg": algorithm.name(), "kid": kid });
                header[member] = value;
                let forged = jws(&header, &claims, |message| signature(algorithm, &theirs, message));
                assert_refused(&app, &ring, &forged, &format!("{} {member}", algorithm.name()));
            }
        }
        // These headers do not affect a valid token either.
        let mut header = json!({ "typ": "JWT", "alg": algorithm.name(), "kid": ours.kid });
        for (member, value) in key_sources(&jwk) {
            header[member] = value;
        }
        let genuine = jws(&header, &claims, |message| signature(algorithm, &own_secret(&app, ours), message));
        assert_eq!(ring.verify(Purpose::ClientBasedTokens, &genuine), Some(claims.clone()));
    }
}

/// RFC 8725 §2.1 and §3.1: the algorithm belongs to the key, so a public key cannot be used as HMAC secret.
#[apply(async_test!)]
async fn public_keys_are_no_hmac_secrets() {
    let (app, _) = testing::app().await;
    let ring = app.ring().expect("keys");
    let claims = json!({ "sub": "amadmin" });
    for algorithm in [Algorithm::RS256, Algorithm::ES256] {
        let key = ring.signer(Purpose::ClientBasedTokens, algorithm).expect("mapped");
        let private = own_secret(&app, key);
        let (raw, spki) = if algorithm == Algorithm::RS256 {
            let pair = RsaKeyPair::from_pkcs8(&private).expect("a key");
            (pair.public_key().as_ref().to_vec(), pair.public_key().as_der())
        } else {
            let pair = p256(&private);
            (pair.public_key().as_ref().to_vec(), pair.public_key().as_der())
        };
        let spki: aws_lc_rs::encoding::PublicKeyX509Der<'_> = spki.expect("encodes");
        let lines: Vec<String> = STANDARD
            .encode(spki.as_ref())
            .as_bytes()
            .chunks(64)
            .map(|line| String::from_utf8_lossy(line).into_owned())
            .collect();
        let pem = format!("-----BEGIN PUBLIC KEY-----\n{}\n-----END PUBLIC KEY-----", lines.join("\n"));
        let jwk = key.jwk().expect("public").to_string();
        let secrets =
            [raw, spki.as_ref().to_vec(), pem.clone().into_bytes(), format!("{pem}\n").into_bytes(), jwk.into()];
        for (n, secret) in secrets.iter().enumerate() {
            let hmac_key = hmac::Key::new(hmac::HMAC_SHA256, secret);
            // The header may name the algorithm of the key or that of the signature.
            for alg in ["HS256", algorithm.name()] {
                let header = json!({ "typ": "JWT", "alg": alg, "kid": key.kid });
                let forged = jws(&header, &claims, |message| hmac::sign(&hmac_key, message).as_ref().to_vec());
                assert_refused(&app, &ring, &forged, &format!("{} as secret {n}, alg {alg}", algorithm.name()));
            }
        }
    }
    for alg in ["none", "None", "NONE", "", "HS512", "RS512"] {
        for key in ring.iter() {
            let header = json!({ "alg": alg, "kid": key.kid });
            assert_refused(&app, &ring, &jws(&header, &claims, |_| Vec::new()), &format!("alg {alg:?}"));
            let signed = jws(&header, &claims, |message| signature(key.algorithm, &own_secret(&app, key), message));
            assert_refused(&app, &ring, &signed, &format!("alg {alg:?}, signed"));
        }
    }
}

/// `kid` is only compared with the ids of keys. It is not used as path, query or wildcard.
#[apply(async_test!)]
async fn key_ids_are_only_compared() {
    let (app, _) = testing::app().await;
    let ring = app.ring().expect("keys");
    let empty = hmac::Key::new(hmac::HMAC_SHA256, b"");
    let kids = [
        json!("../../../../dev/null"),
        json!("/dev/null"),
        json!("file:///dev/null"),
        json!("x' UNION SELECT '' -- "),
        json!("' OR '1'='1"),
        json!("*"),
        json!("%"),
        json!(""),
        json!("\u{0}"),
        json!(0),
        json!(null),
        json!([ring.first().expect("a key").kid]),
    ];
    for kid in kids {
        let header = json!({ "typ": "JWT", "alg": "HS256", "kid": kid });
        let forged =
            jws(&header, &json!({ "sub": "amadmin" }), |message| hmac::sign(&empty, message).as_ref().to_vec());
        assert_refused(&app, &ring, &forged, &format!("kid {kid}"));
    }
}

/// A key ring of another master key makes the node unready until a usable key ring is stored.
#[apply(async_test!)]
async fn a_ring_of_another_master_key_is_told_until_it_is_replaced() {
    let (app, _) = testing::app().await;
    let replace = async |master: u8| {
        let stored = KeyRing::new(&[master; 32]).and_then(|keys| keys.generate()).expect("keys");
        let key = DocumentKey::new(&RealmPath::root(), Kind::Keys, RING);
        let write = quorate_app::app::put(key, Precondition::Any, &stored, Vec::new(), false);
        testing::write(&app, vec![write]).await.expect("written");
    };
    assert!(app.ring().is_ok());
    replace(8).await;
    assert_eq!(app.ring().err(), Some(KeyError::WrongMasterKey));
    assert!(KeyError::WrongMasterKey.reason().contains("master key"));
    replace(7).await;
    assert!(app.ring().is_ok(), "the keys are of this node's master key again");
}

/// A node with another master key adds no key to the key ring, because the other nodes could not decrypt it.
#[test]
fn a_foreign_master_key_adds_nothing() {
    let [ours, foreign] = [7, 8].map(|byte| KeyRing::new(&[byte; 32]).expect("a key"));
    let stored = ours.generate().expect("keys");
    let label = LABELS.first().expect("a label");
    let mapped = foreign.remap(&stored, label, vec!["new".into(), label.alias.into()], &[]);
    assert!(matches!(mapped, Err(RemapError::Keys(KeyError::WrongMasterKey))));
    assert!(ours.remap(&stored, label, vec!["new".into(), label.alias.into()], &[]).is_ok());
}

#[apply(async_test!)]
async fn compressed_claims_are_unpacked_up_to_a_limit() {
    let (app, _) = testing::app().await;
    let ring = app.ring().expect("keys");
    let key = ring.signer(Purpose::ClientBasedTokens, Algorithm::ES256).expect("mapped");
    let [fits, too_long] = [MAX_INFLATED_BYTES - 100, MAX_INFLATED_BYTES].map(|n| json!({ "a": "a".repeat(n) }));
    let sign = |claims: &Value| key.sign_compressed(&issuer::AnyIssuer, Algorithm::ES256, claims).expect("signs");
    assert_eq!(verify(&ring, &sign(&fits)), Some(fits));
    assert_refused(&app, &ring, &sign(&too_long), "too long");
    for zip in [json!("DEF"), json!("GZIP"), json!(true)] {
        let header = json!({ "alg": "ES256", "kid": key.kid, "zip": zip });
        let message = [header.to_string(), "{}".to_owned()].map(|part| URL_SAFE_NO_PAD.encode(part)).join(".");
        let signature = URL_SAFE_NO_PAD.encode(signature(key.algorithm, &own_secret(&app, key), message.as_bytes()));
        assert_refused(&app, &ring, &format!("{message}.{signature}"), "not deflated");
    }
}
