mod vectors;

use super::{algorithm::Algorithm, jwk::MAX_KEYS, strict::MAX_BYTES, *};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use serde_json::{Value, json};

/// RFC 7515 appendix A.1 (RFC 7519 §3.1) and A.3: the same payload, signed with a secret and with P-256.
const PAYLOAD: &str = "eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVlfQ";
const BY_SECRET: (&str, &str) =
    ("eyJ0eXAiOiJKV1QiLA0KICJhbGciOiJIUzI1NiJ9", "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk");
const BY_CURVE: (&str, &str) =
    ("eyJhbGciOiJFUzI1NiJ9", "DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8ISlSApmWQxfKTUJqPP3-Kg6NU1Q");

fn curve() -> Value {
    json!({ "kty": "EC", "crv": "P-256", "x": "f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",
        "y": "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0" })
}

fn set(keys: &[Value]) -> KeySet {
    KeySet::parse(json!({ "keys": keys }).to_string().as_bytes()).expect("a set")
}

#[test]
fn examples_of_rfc_7515_verify() {
    let key = URL_SAFE_NO_PAD
        .decode("AyM1SysPpbyDfgZld3umj1qzKObwVMkoqQ-EstJQLr_T-1qS0gZH75aKtMN3Yj0iPS4hcgUuTwjAzZr1Z9CAow");
    let jws = |(header, signature): (&str, &str)| format!("{header}.{PAYLOAD}.{signature}");
    let (by_secret, by_curve) = (jws(BY_SECRET), jws(BY_CURVE));
    let claims = UnverifiedJwt::parse(&by_secret).expect("parses").verify_with_secret(&key.expect("base64")).cloned();
    assert_eq!(claims.map(|claims| claims["iss"].clone()), Some("joe".into()));
    let signed = UnverifiedJwt::parse(&by_curve).expect("parses");
    let keys = set(&[curve()]);
    assert!(signed.verify(&keys, &[Algorithm::ES256]).is_some());
    assert!(signed.verify(&keys, &[Algorithm::RS256, Algorithm::ES384]).is_none(), "another algorithm is expected");
    assert!(signed.verify_with_secret(&[7; 64]).is_none());
    // What is signed for a public key is no HMAC with its bytes.
    let confused = jws((BY_SECRET.0, BY_CURVE.1));
    assert!(UnverifiedJwt::parse(&confused).expect("parses").verify(&keys, &Algorithm::ASYMMETRIC).is_none());
    let zero = jws((BY_CURVE.0, &"A".repeat(86)));
    assert!(UnverifiedJwt::parse(&zero).expect("parses").verify(&keys, &[Algorithm::ES256]).is_none());
}

#[test]
fn ambiguous_or_extended_jws_are_not_read() {
    let jws = |header: &str, claims: &str| {
        format!("{}.{}.AAAA", URL_SAFE_NO_PAD.encode(header), URL_SAFE_NO_PAD.encode(claims))
    };
    assert!(UnverifiedJwt::parse(&jws(r#"{"alg":"ES256"}"#, "{}")).is_some());
    for (header, claims) in [
        (r#"{"alg":"none"}"#, "{}"),
        (r#"{"alg":"None"}"#, "{}"),
        (r#"{"alg":"es256"}"#, "{}"),
        (r#"{"alg":["ES256"]}"#, "{}"),
        ("{}", "{}"),
        (r#"{"alg":"ES256","alg":"none"}"#, "{}"),
        (r#"{"alg":"ES256","crit":["exp"]}"#, "{}"),
        (r#"{"alg":"ES256","b64":false}"#, "{}"),
        (r#"{"alg":"ES256","zip":"DEF"}"#, "{}"),
        (r#"{"alg":"ES256","kid":1}"#, "{}"),
        (r#"{"alg":"ES256"}"#, r#"{"sub":"a","sub":"b"}"#),
        (r#"{"alg":"ES256"}"#, "[]"),
    ] {
        assert!(UnverifiedJwt::parse(&jws(header, claims)).is_none(), "{header} {claims}");
    }
    assert!(UnverifiedJwt::parse("a.b").is_none() && UnverifiedJwt::parse("").is_none());
    assert!(
        UnverifiedJwt::parse(&jws(r#"{"alg":"ES256"}"#, &format!("{{\"a\":\"{}\"}}", "x".repeat(MAX_BYTES)))).is_none()
    );
}

/// RFC 7638 §3.1 and RFC 8037 appendix A.3.
#[test]
fn thumbprints_are_those_of_the_standards() {
    let rsa = json!({ "kty": "RSA", "e": "AQAB", "alg": "RS256", "kid": "2011-04-29", "n": concat!(
        "0vx7agoebGcQSuuPiLJXZptN9nndrQmbXEps2aiAFbWhM78LhWx4cbbfAAtVT86zwu1RK7aPFFxuhDR1L6tSoc_BJECPebWKRXjBZCiFV4n3oknjhMs",
        "tn64tZ_2W-5JsGY4Hc5n9yBXArwl93lqt7_RN5w6Cf0h4QyQ5v-65YGjQR0_FDW2QvzqY368QQMicAtaSqzs8KJZgnYb9c7d0zgdAZHzu6qMQvRL5ha",
        "jrn1n91CbOpbISD08qNLyrdkt-bFTWhAI4vMQFh6WeZu0fM4lFd2NcRwr3XPksINHaQ-G_xBniIqbw0Ls1jF44-csFCur-kEgU8awapJzKnqDKgw") });
    let ed = json!({ "kty": "OKP", "crv": "Ed25519", "x": "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo" });
    for (jwk, thumbprint) in
        [(&rsa, "NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs"), (&ed, "kPrK_qmxVWaYVA9wwBF6Iuo3vVzz7TxHCTwXBygrS4k")]
    {
        assert_eq!(String::from(PublicKey::parse(jwk).expect("a key").thumbprint), thumbprint);
    }
    let mut java = rsa;
    let n = URL_SAFE_NO_PAD.decode(java["n"].as_str().expect("text")).expect("base64");
    java["n"] = URL_SAFE_NO_PAD.encode([&[0], &*n].concat()).into();
    let key = PublicKey::parse(&java).expect("a key with a zero byte in front");
    assert_eq!(String::from(key.thumbprint), "NzbLsXh8uDCcd-6MNwXF4W_7noWXFZAfHkxZsRGC9Xs");
}

#[test]
fn a_key_supports_only_its_use_and_algorithm() {
    let with = |member: &str, value: Value| {
        let mut jwk = curve();
        jwk[member] = value;
        jwk
    };
    let supports = |jwk: &Value| {
        PublicKey::parse(jwk).is_some_and(|key| key.supports(Algorithm::ES256) || key.supports(Algorithm::RS256))
    };
    for good in [curve(), with("use", "sig".into()), with("alg", "ES256".into()), with("key_ops", json!(["verify"]))] {
        assert!(supports(&good), "{good}");
    }
    for bad in [
        with("use", "enc".into()),
        with("alg", "ES384".into()),
        with("key_ops", json!(["encrypt"])),
        with("crv", "P-384".into()),
        with("x", "AAAA".into()),
        with("x", curve()["y"].clone()), // no point of the curve
        with("d", "AAAA".into()),
        json!({ "kty": "oct", "k": "AAAA" }),
        json!({ "kty": "RSA", "n": "AQAB", "e": "AQAB" }),
    ] {
        assert!(!supports(&bad), "{bad}");
    }
    let keys = set(&[with("kid", "a".into()), with("kid", "b".into())]);
    let found = |kid: Option<&str>| keys.candidates(kid, Algorithm::ES256).count();
    assert_eq!([found(None), found(Some("a")), found(Some("c"))], [2, 1, 0]);
    assert_eq!(set(&[curve()]).candidates(Some("any"), Algorithm::ES256).count(), 1, "the only key has no id");
    assert!(KeySet::parse(json!({ "keys": vec![curve(); MAX_KEYS + 1] }).to_string().as_bytes()).is_none());
}

/// AM's IoT SDK signs requests with a header that the library's parser rejects.
#[test]
fn unknown_headers_may_have_any_type() {
    let jws = format!("{}.e30.AAAA", URL_SAFE_NO_PAD.encode(r#"{"alg":"ES256","nonce":1}"#));
    assert!(UnverifiedJwt::parse(&jws).is_some() && jsonwebtoken::decode_header(&jws).is_err());
}
