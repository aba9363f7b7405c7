//! Encodings of macaroons, both in base64url. V1 has lines `<length, 4 hex digits><name> <value>\n`. V2 has fields of
//! type, length and value; a zero ends the header, each caveat, and the list of caveats.

use super::{Caveat, MAX_BYTES, MAX_CAVEATS, Macaroon, MacaroonFormat};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};

/// First byte in V2.
const VERSION: u8 = 2;

/// Types of fields in V2.
const END: u8 = 0;
const LOCATION: u8 = 1;
const IDENTIFIER: u8 = 2;
const VERIFICATION_ID: u8 = 4;
const SIGNATURE: u8 = 6;

/// Rest of the input. A read that fails consumes nothing.
struct Reader<'b>(&'b [u8]);

impl Reader<'_> {
    fn line(&mut self, name: &str) -> Option<Vec<u8>> {
        let length = usize::from_str_radix(std::str::from_utf8(self.0.get(..4)?).ok()?, 16).ok()?;
        let (line, rest) = self.0.split_at_checked(length)?;
        let value = line.get(4..)?.strip_prefix(name.as_bytes())?.strip_prefix(b" ")?.strip_suffix(b"\n")?;
        self.0 = rest;
        Some(value.to_vec())
    }

    fn byte(&mut self, byte: u8) -> Option<()> {
        self.0 = self.0.strip_prefix(&[byte])?;
        Some(())
    }

    fn field(&mut self, kind: u8) -> Option<Vec<u8>> {
        // A varint of two bytes covers the maximum size.
        let (length, rest) = match self.0.strip_prefix(&[kind])? {
            [low @ 0..0x80, rest @ ..] => (usize::from(*low), rest),
            [low, high @ 0..0x80, rest @ ..] => (usize::from(low & 0x7f) | (usize::from(*high) << 7), rest),
            _ => return None,
        };
        let (value, rest) = rest.split_at_checked(length)?;
        self.0 = rest;
        Some(value.to_vec())
    }

    fn v1(&mut self) -> Option<Macaroon> {
        let (location, identifier) = (self.line("location").unwrap_or_default(), self.line("identifier")?);
        let mut caveats = Vec::new();
        while let Some(identifier) = self.line("cid") {
            let verification_id = self.line("vid");
            caveats.push(Caveat { identifier, verification_id, location: self.line("cl").unwrap_or_default() });
        }
        let signature = self.line("signature")?.try_into().ok()?;
        Some(Macaroon { format: MacaroonFormat::V1, location, identifier, caveats, signature })
    }

    fn v2(&mut self) -> Option<Macaroon> {
        let (location, identifier) = (self.field(LOCATION).unwrap_or_default(), self.field(IDENTIFIER)?);
        self.byte(END)?;
        let mut caveats = Vec::new();
        while self.byte(END).is_none() {
            let (location, identifier) = (self.field(LOCATION).unwrap_or_default(), self.field(IDENTIFIER)?);
            caveats.push(Caveat { identifier, location, verification_id: self.field(VERIFICATION_ID) });
            self.byte(END)?;
        }
        let signature = self.field(SIGNATURE)?.try_into().ok()?;
        Some(Macaroon { format: MacaroonFormat::V2, location, identifier, caveats, signature })
    }
}

fn push_line(out: &mut Vec<u8>, name: &str, value: &[u8]) {
    out.extend(format!("{:04x}{name} ", name.len() + value.len() + "0000 \n".len()).bytes());
    out.extend(value);
    out.push(b'\n');
}

fn push_field(out: &mut Vec<u8>, kind: u8, value: &[u8]) {
    out.push(kind);
    let mut length = value.len();
    while length >= 0x80 {
        out.push(length.to_le_bytes()[0] | 0x80);
        length >>= 7;
    }
    out.push(length.to_le_bytes()[0]);
    out.extend(value);
}

fn push_section(out: &mut Vec<u8>, location: &[u8], identifier: &[u8], verification_id: Option<&[u8]>) {
    if !location.is_empty() {
        push_field(out, LOCATION, location);
    }
    push_field(out, IDENTIFIER, identifier);
    if let Some(id) = verification_id {
        push_field(out, VERIFICATION_ID, id);
    }
    out.push(END);
}

impl Macaroon {
    /// Parses either encoding; `None` for other text, and beyond the limits.
    pub fn parse(text: &str) -> Option<Self> {
        // Other kinds of token are rarely decoded: V2 begins with the byte 2, V1 with a digit.
        if text.len() > MAX_BYTES || !text.starts_with(['A', 'M']) {
            return None;
        }
        let bytes = URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).ok()?;
        let mut reader = Reader(&bytes);
        let macaroon = if reader.byte(VERSION).is_some() { reader.v2() } else { reader.v1() }?;
        (reader.0.is_empty() && macaroon.caveats.len() <= MAX_CAVEATS).then_some(macaroon)
    }

    /// Returns the text; `None` beyond the limits.
    pub fn encode(&self) -> Option<String> {
        let mut out = Vec::new();
        match self.format {
            MacaroonFormat::V1 => {
                push_line(&mut out, "location", &self.location);
                push_line(&mut out, "identifier", &self.identifier);
                for caveat in &self.caveats {
                    push_line(&mut out, "cid", &caveat.identifier);
                    if let Some(id) = &caveat.verification_id {
                        push_line(&mut out, "vid", id);
                        push_line(&mut out, "cl", &caveat.location);
                    }
                }
                push_line(&mut out, "signature", &self.signature);
            }
            MacaroonFormat::V2 => {
                out.push(VERSION);
                push_section(&mut out, &self.location, &self.identifier, None);
                for caveat in &self.caveats {
                    push_section(&mut out, &caveat.location, &caveat.identifier, caveat.verification_id.as_deref());
                }
                out.push(END);
                push_field(&mut out, SIGNATURE, &self.signature);
            }
        }
        Some(URL_SAFE_NO_PAD.encode(out)).filter(|text| text.len() <= MAX_BYTES && self.caveats.len() <= MAX_CAVEATS)
    }
}
