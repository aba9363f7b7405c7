//! The claim `cnf`: the key that the holder of a token proves to have.
//!
//! | source        | requirement                                            | implemented in                  |
//! |---------------|--------------------------------------------------------|---------------------------------|
//! | RFC 7800 §3.2 | `jwk`: a public key                                    | [`Confirmation::Key`]           |
//! | RFC 8705 §3.1 | `x5t#S256`: thumbprint of a client certificate         | [`Confirmation::Certificate`]   |
//! | RFC 9449 §6.1 | `jkt`: thumbprint of a public key                      | [`Confirmation::KeyThumbprint`] |
//! | AM            | `cnf_key`: the client names the key, as JSON in base64 | [`Confirmation::parse`]         |
//! | RFC 7800 §4   | nothing secret is taken in, or shown                   | `public_key`                    |

use base64::{
    Engine,
    alphabet::{STANDARD, URL_SAFE},
    engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig, general_purpose::NO_PAD},
};
use quorate_crypto::{jose::PublicKey, thumbprint::Thumbprint};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// Longest `cnf_key`, bytes.
const MAX_BYTES: usize = 4 << 10;

/// Optional members of a JWK that a resource server needs for its challenge (RFC 7517 §4).
const LABELS: [&str; 3] = ["alg", "kid", "use"];

/// Key to which a token is bound.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Confirmation {
    /// Client certificate, by its thumbprint.
    #[serde(rename = "x5t#S256")]
    Certificate(Thumbprint),
    /// Public key, by its thumbprint.
    #[serde(rename = "jkt")]
    KeyThumbprint(Thumbprint),
    /// Public key as a JWK.
    #[serde(rename = "jwk")]
    Key(Value),
    /// A kind that another release knows. Nobody can prove to have such a key here.
    #[serde(untagged)]
    Unknown(Value),
}

impl Confirmation {
    /// Returns the type of a token that is bound to this key, if any (RFC 9449 §5).
    pub const fn token_type(key: Option<&Self>) -> &'static str {
        if matches!(key, Some(Self::KeyThumbprint(_))) { "DPoP" } else { "Bearer" }
    }

    /// Parses the parameter `cnf_key`; `None` if it does not name one public key.
    pub fn parse(parameter: &str) -> Option<Self> {
        const CONFIG: GeneralPurposeConfig = NO_PAD.with_decode_padding_mode(DecodePaddingMode::Indifferent);
        if parameter.len() > MAX_BYTES {
            return None;
        }
        let alphabet = if parameter.contains(['-', '_']) { &URL_SAFE } else { &STANDARD };
        let json = GeneralPurpose::new(alphabet, CONFIG).decode(parameter).ok()?;
        let members: Map<String, Value> = serde_json::from_slice(&json).ok()?;
        let mut members = members.into_iter();
        match (members.next()?, members.next()) {
            ((name, Value::String(text)), None) if name == "x5t#S256" => text.try_into().ok().map(Self::Certificate),
            ((name, Value::Object(key)), None) if name.eq_ignore_ascii_case("jwk") => public_key(key).map(Self::Key),
            _ => None,
        }
    }
}

/// Returns the required members of a public RSA or EC key, and its [`LABELS`]; `None` for any other key.
fn public_key(key: Map<String, Value>) -> Option<Value> {
    let names: &[&str] = match key.get("kty")?.as_str()? {
        "EC" => &["crv", "kty", "x", "y"],
        "RSA" => &["e", "kty", "n"],
        _ => return None,
    };
    let key = Value::Object(key);
    PublicKey::parse(&key)?;
    let labels = LABELS.iter().filter(|name| key.get(name).is_some_and(Value::is_string));
    let members = names.iter().chain(labels).map(|name| Some(((*name).to_owned(), key.get(name)?.clone())));
    members.collect::<Option<_>>().map(Value::Object)
}

#[cfg(test)]
mod tests {
    use super::*;
    use base64::engine::general_purpose::{STANDARD as PADDED, STANDARD_NO_PAD, URL_SAFE_NO_PAD};
    use serde_json::json;

    const THUMBPRINT: &str = "m8UcWBSPNtaKN19TdR8zUHvWWOSCSX9nsa5vU6fscd0";

    #[test]
    fn a_client_names_a_public_key() {
        // RFC 7517 appendix A.1
        let ec = json!({"kty": "EC", "crv": "P-256", "x": "MKBCTNIcKUSDii11ySs3526iDZ8AiTo7Tu6KPAqv7D4",
            "y": "4Etl6SRW2YiLUrN5vfvVHuhp7x8PxltmWWlbbM4IFyM"});
        // RFC 7638 §3.1
        let rsa = json!({"kty": "RSA", "e": "AQAB", "n": concat!(
            "0vx7agoebGcQSuuPiLJXZptN9nndrQmbXEps2aiAFbWhM78LhWx4cbbfAAtVT86zwu1RK7aPFFxuhDR1L6tSoc_BJECPebWKRXjBZCiFV4n3",
            "oknjhMstn64tZ_2W-5JsGY4Hc5n9yBXArwl93lqt7_RN5w6Cf0h4QyQ5v-65YGjQR0_FDW2QvzqY368QQMicAtaSqzs8KJZgnYb9c7d0zgdA",
            "ZHzu6qMQvRL5hajrn1n91CbOpbISD08qNLyrdkt-bFTWhAI4vMQFh6WeZu0fM4lFd2NcRwr3XPksINHaQ-G_xBniIqbw0Ls1jF44-csFCur-",
            "kEgU8awapJzKnqDKgw")});
        let with = |key: &Value, name: &str, value: Value| {
            let mut key = key.clone();
            key[name] = value;
            key
        };
        let labelled = with(&with(&with(&rsa, "kid", json!("mine")), "alg", json!("RS256")), "use", json!("enc"));
        let thumbprint = Thumbprint::try_from(THUMBPRINT.to_owned()).expect("a thumbprint");
        for (sent, read) in [
            (json!({"x5t#S256": THUMBPRINT}), Some(Confirmation::Certificate(thumbprint))),
            (json!({"jwk": ec}), Some(Confirmation::Key(ec.clone()))),
            (json!({"JWK": with(&ec, "more", json!("mine"))}), Some(Confirmation::Key(ec.clone()))),
            (json!({"jwk": labelled}), Some(Confirmation::Key(labelled.clone()))),
            (json!({"jwk": rsa}), Some(Confirmation::Key(rsa.clone()))),
            (json!({"jwk": with(&ec, "d", json!("AQ"))}), None),
            (json!({"jwk": with(&ec, "x", json!("AQ"))}), None),
            (json!({"jwk": with(&ec, "crv", json!("P-384"))}), None),
            (json!({"jwk": with(&rsa, "n", json!("AQAB"))}), None),
            (json!({"jwk": {"kty": "oct", "k": "AQAB"}}), None),
            (json!({"jwk": ec, "x5t#S256": THUMBPRINT}), None),
            (json!({"x5t#S256": "AQAB"}), None),
            (json!({"kid": "mine"}), None),
            (json!({}), None),
            (json!([]), None),
        ] {
            for engine in [PADDED, STANDARD_NO_PAD, URL_SAFE_NO_PAD] {
                assert_eq!(Confirmation::parse(&engine.encode(sent.to_string())), read, "{sent}");
            }
        }
        assert_eq!(Confirmation::parse("{}"), None);
        let long = json!({"x5t#S256": THUMBPRINT}).to_string() + &" ".repeat(MAX_BYTES);
        assert_eq!(Confirmation::parse(&PADDED.encode(long)), None);
    }

    #[test]
    fn a_kind_of_key_that_is_unknown_stays_a_key() {
        for text in [r#"{"kid":"x"}"#, r#"{"x5t#S256":"short"}"#, "null", r#""text""#] {
            let read: Confirmation = serde_json::from_str(text).expect("any value");
            assert!(matches!(read, Confirmation::Unknown(_)), "{text}");
            assert_eq!(serde_json::to_string(&read).expect("JSON"), text);
        }
    }
}
