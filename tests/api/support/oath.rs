//! An authenticator app.

pub(crate) fn uri_parameter(uri: &str, name: &str) -> String {
    let value = uri.split(['?', '&']).find_map(|part| part.strip_prefix(&format!("{name}=")));
    value.expect("a parameter").to_owned()
}

pub(crate) fn from_base32(text: &str) -> Vec<u8> {
    let mut bits = 0u64;
    let (mut count, mut out) = (0, Vec::new());
    for c in text.bytes() {
        let value = if c.is_ascii_uppercase() { c - b'A' } else { c - b'2' + 26 };
        bits = bits << 5 | u64::from(value);
        count += 5;
        if count >= 8 {
            count -= 8;
            out.push((bits >> count & 255) as u8);
        }
    }
    out
}

/// Independent implementation of RFC 6238.
pub(crate) fn totp(secret: &[u8], step: u64) -> String {
    use aws_lc_rs::hmac;
    let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, secret);
    let tag = hmac::sign(&key, &step.to_be_bytes());
    let tag = tag.as_ref();
    let at = usize::from(tag[19] & 15);
    let word = u32::from_be_bytes([tag[at], tag[at + 1], tag[at + 2], tag[at + 3]]) & 0x7fff_ffff;
    format!("{:06}", word % 1_000_000)
}
