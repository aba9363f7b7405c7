//! Public keys as SSH writes them: lines of the file `authorized_keys` (RFC 4253 §6.6, RFC 5656 §3.1, RFC 8709 §4).

use crate::jose::PublicKey;
use base64::{
    Engine,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};
use serde_json::{Value, json};

/// Largest number of keys that are read.
const MAX_KEYS: usize = 100;

/// Takes a text or number with its length from the front (RFC 4251 §5).
fn take<'b>(rest: &mut &'b [u8]) -> Option<&'b [u8]> {
    let (length, after) = rest.split_first_chunk::<4>()?;
    let (part, after) = after.split_at_checked(usize::try_from(u32::from_be_bytes(*length)).ok()?)?;
    *rest = after;
    Some(part)
}

/// Reads one line: type, key, comment. Lines with options are not accepted, because nothing here would enforce them.
fn key(line: &str) -> Option<PublicKey> {
    let mut parts = line.split_ascii_whitespace();
    let (kind, key) = (parts.next()?, STANDARD.decode(parts.next()?).ok()?);
    let mut rest = key.as_slice();
    if take(&mut rest)? != kind.as_bytes() {
        return None;
    }
    let text = |bytes: &[u8]| Value::from(URL_SAFE_NO_PAD.encode(bytes));
    let jwk = match kind {
        "ssh-rsa" => {
            let (e, n) = (take(&mut rest)?, take(&mut rest)?);
            json!({"kty": "RSA", "e": text(e), "n": text(n)})
        }
        "ssh-ed25519" => json!({"kty": "OKP", "crv": "Ed25519", "x": text(take(&mut rest)?)}),
        _ => {
            let curve = match kind.strip_prefix("ecdsa-sha2-nistp")? {
                "256" => "P-256",
                "384" => "P-384",
                "521" => "P-521",
                _ => return None,
            };
            take(&mut rest)?;
            let point = take(&mut rest)?.strip_prefix(&[4])?;
            let (x, y) = point.split_at_checked(point.len() / 2)?;
            json!({"kty": "EC", "crv": curve, "x": text(x), "y": text(y)})
        }
    };
    PublicKey::parse(&jwk)
}

/// Reads the keys in a file `authorized_keys`.
pub fn keys(text: &str) -> Vec<PublicKey> {
    text.lines().filter_map(key).take(MAX_KEYS).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The keys that these lines contain, written as JWKs.
    #[test]
    fn lines_are_keys() {
        let blob = |parts: &[&[u8]]| {
            let part = |part: &&[u8]| [&u32::try_from(part.len()).expect("short").to_be_bytes(), *part].concat();
            STANDARD.encode(parts.iter().flat_map(part).collect::<Vec<_>>())
        };
        let jwk = json!({"kty": "EC", "crv": "P-256", "x": "HBdBSlCTLpIlYedOTPP3eQV5jxZx5OE_32zFwBEMZ1Q",
            "y": "bxK8GunOG4QBNw0GCdp5i8AocsCwTlQaSpfq0y8D0a4"});
        let coordinate = |name: &str| URL_SAFE_NO_PAD.decode(jwk[name].as_str().expect("a text")).expect("base64");
        let point = [&[4], &*coordinate("x"), &*coordinate("y")].concat();
        let kind = "ecdsa-sha2-nistp256";
        let own = blob(&[kind.as_bytes(), b"nistp256", &point]);
        let expected = PublicKey::parse(&jwk).expect("a key");
        assert_eq!(keys(&format!("# mine\n\n{kind} {own} me@example.com\n")), [expected]);
        for line in [
            format!("from=\"10.0.0.1\" {kind} {own}"),
            format!("ssh-rsa {own}"),
            format!("{kind} {}", blob(&[kind.as_bytes(), b"nistp256"])),
            format!("{kind} AAAA"),
            "/home/am/authorized_keys".to_owned(),
            "ssh-dss AAAA".to_owned(),
        ] {
            assert!(keys(&line).is_empty(), "{line}");
        }
    }
}
