//! Names of certificate subjects, compared by meaning: order and names count, spelling does not.
//!
//! | source           | requirement                                                          | implemented in               |
//! |------------------|----------------------------------------------------------------------|------------------------------|
//! | RFC 4514 §2      | text with the last name first; `+` joins names of one level          | [`DistinguishedName::parse`] |
//! | RFC 4514 §2.4    | escaped characters and bytes, values in hexadecimal                  | `Value`                      |
//! | RFC 2253 §4      | quoted values, semicolons, and spaces around separators are read too | [`DistinguishedName::parse`] |
//! | RFC 4517 §4.2.11 | case does not count, nor the number of spaces                        | `prepared`                   |

use quorate_base::text::{hex, spelling};
use std::collections::BTreeSet;
use x509_parser::{
    asn1_rs::{Any, Tag},
    prelude::FromDer,
    x509::X509Name,
};

/// Object identifiers of names that stand in certificates.
const TYPES: [(&str, &str); 24] = [
    ("CN", "2.5.4.3"),
    ("SN", "2.5.4.4"),
    ("SERIALNUMBER", "2.5.4.5"),
    ("C", "2.5.4.6"),
    ("L", "2.5.4.7"),
    ("ST", "2.5.4.8"),
    ("S", "2.5.4.8"),
    ("STREET", "2.5.4.9"),
    ("O", "2.5.4.10"),
    ("OU", "2.5.4.11"),
    ("T", "2.5.4.12"),
    ("TITLE", "2.5.4.12"),
    ("BUSINESSCATEGORY", "2.5.4.15"),
    ("POSTALCODE", "2.5.4.17"),
    ("GIVENNAME", "2.5.4.42"),
    ("DNQ", "2.5.4.46"),
    ("ORGANIZATIONIDENTIFIER", "2.5.4.97"),
    ("UID", "0.9.2342.19200300.100.1.1"),
    ("DC", "0.9.2342.19200300.100.1.25"),
    ("E", "1.2.840.113549.1.9.1"),
    ("EMAILADDRESS", "1.2.840.113549.1.9.1"),
    ("JURISDICTIONL", "1.3.6.1.4.1.311.60.2.1.1"),
    ("JURISDICTIONST", "1.3.6.1.4.1.311.60.2.1.2"),
    ("JURISDICTIONC", "1.3.6.1.4.1.311.60.2.1.3"),
];

/// One level of a name: object identifiers and values.
type Level = BTreeSet<(String, String)>;

/// Name of a certificate's subject.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DistinguishedName(Vec<Level>);

impl DistinguishedName {
    /// Returns the name that consists of one common name.
    pub fn common(name: &str) -> Self {
        Self(vec![Level::from([("2.5.4.3".to_owned(), prepared(name))])])
    }

    /// Parses the text form. `None` if it is none, or names a type that is unknown here.
    pub fn parse(text: &str) -> Option<Self> {
        let (mut levels, mut level, mut rest) = (Vec::new(), Level::new(), text);
        loop {
            let (kind, after) = rest.split_once('=')?;
            let value = Value::read(after)?;
            level.insert((identifier(kind.trim())?, value.text));
            if value.end != Some('+') {
                levels.push(std::mem::take(&mut level));
            }
            if value.end.is_none() {
                return Some(Self(levels));
            }
            rest = value.rest;
        }
    }

    /// Reads the name in a certificate; `None` if it is empty, or contains text in an outdated encoding.
    pub fn of_certificate(name: &X509Name<'_>) -> Option<Self> {
        let level = |set: &x509_parser::x509::RelativeDistinguishedName<'_>| -> Option<Level> {
            set.iter().map(|own| Some((own.attr_type().to_id_string(), text(own.attr_value())?))).collect()
        };
        let mut levels = name.iter_rdn().map(level).collect::<Option<Vec<_>>>()?;
        levels.reverse();
        (!levels.is_empty()).then_some(Self(levels))
    }
}

/// Returns the object identifier of a type, which may be written as such.
fn identifier(kind: &str) -> Option<String> {
    let digits = kind.strip_prefix("OID.").or_else(|| kind.strip_prefix("oid.")).unwrap_or(kind);
    if !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.') {
        return Some(digits.to_owned());
    }
    TYPES.iter().find(|(name, _)| name.eq_ignore_ascii_case(kind)).map(|(_, identifier)| (*identifier).to_owned())
}

/// Returns a value of a certificate as it is compared.
fn text(value: &Any<'_>) -> Option<String> {
    let utf8 = || str::from_utf8(value.data).ok().map(str::to_owned);
    // The types of `DirectoryString` (RFC 5280 §4.1.2.4). CAs write Latin-1 as `TeletexString`.
    let text = match (value.tag(), value.data.as_chunks(), value.data.as_chunks()) {
        (Tag::Utf8String | Tag::PrintableString | Tag::Ia5String | Tag::NumericString | Tag::VisibleString, ..) => {
            utf8()?
        }
        (Tag::TeletexString, ..) => utf8().unwrap_or_else(|| value.data.iter().copied().map(char::from).collect()),
        (Tag::BmpString, (units, []), _) => {
            char::decode_utf16(units.iter().copied().map(u16::from_be_bytes)).collect::<Result<_, _>>().ok()?
        }
        (Tag::UniversalString, _, (units, [])) => {
            units.iter().map(|unit| char::from_u32(u32::from_be_bytes(*unit))).collect::<Option<_>>()?
        }
        _ => return None,
    };
    Some(prepared(&text))
}

/// Returns text as it is compared.
fn prepared(text: &str) -> String {
    let words: Vec<_> = text.split(' ').filter(|word| !word.is_empty()).collect();
    spelling::composed(&words.join(" ")).to_lowercase()
}

/// Value in text form, and what follows it.
struct Value<'t> {
    text: String,
    /// Separator after the value; `None` at the end.
    end: Option<char>,
    rest: &'t str,
}

impl<'t> Value<'t> {
    fn read(from: &'t str) -> Option<Self> {
        let from = from.trim_start_matches(' ');
        let (mut bytes, mut is_quoted) = (Vec::new(), false);
        let mut chars = from.char_indices();
        let mut end = (None, "");
        while let Some((at, char)) = chars.next() {
            match char {
                '\\' => {
                    let (at, escaped) = chars.next()?;
                    if escaped.is_ascii_hexdigit() {
                        bytes.extend(hex::decode(from.get(at..at + 2)?)?);
                        chars.next();
                    } else {
                        bytes.extend(escaped.encode_utf8(&mut [0; 4]).as_bytes());
                    }
                }
                '"' => is_quoted = !is_quoted,
                ',' | ';' | '+' if !is_quoted => {
                    end = (Some(char), from.get(at + 1..)?);
                    break;
                }
                char => bytes.extend(char.encode_utf8(&mut [0; 4]).as_bytes()),
            }
        }
        let raw = String::from_utf8(bytes).ok().filter(|_| !is_quoted)?;
        let text = match from.strip_prefix('#') {
            Some(_) => encoded(raw.trim().get(1..)?)?,
            None => prepared(&raw),
        };
        Some(Self { text, end: end.0, rest: end.1 })
    }
}

/// Returns a value that is written as its encoding, in hexadecimal.
fn encoded(digits: &str) -> Option<String> {
    let der = hex::decode(digits)?;
    let (rest, value) = Any::from_der(&der).ok()?;
    text(&value).filter(|_| rest.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use rcgen::{CertificateParams, DistinguishedName as Written, DnType, KeyPair};
    use x509_parser::parse_x509_certificate;

    fn names(subject: &[(DnType, &str)], text: &str) -> bool {
        let mut params = CertificateParams::default();
        params.distinguished_name = Written::new();
        for (kind, value) in subject {
            params.distinguished_name.push(kind.clone(), *value);
        }
        let certificate = params.self_signed(&KeyPair::generate().expect("a key")).expect("signs");
        let (_, certificate) = parse_x509_certificate(certificate.der()).expect("parses");
        let name = DistinguishedName::of_certificate(certificate.subject());
        name.is_some() && name == DistinguishedName::parse(text)
    }

    #[test]
    fn names_are_compared_by_meaning() {
        let bank = [
            (DnType::CountryName, "DE"),
            (DnType::OrganizationName, "Bank, Söhne & Co"),
            (DnType::from_oid(&[2, 5, 4, 97]), "PSDDE-BAFIN-1"),
            (DnType::CommonName, "api"),
        ];
        for same in [
            r"CN=api,organizationIdentifier=PSDDE-BAFIN-1,O=Bank\, Söhne & Co,C=DE",
            r#"cn = API ; OID.2.5.4.97=psdde-bafin-1, o="Bank,  Söhne & Co" , c=de"#,
            r"CN=api,2.5.4.97=#0c0d50534444452d424146494e2d31,O=Bank\2c S\C3\B6hne & Co,C=DE",
            "CN=api,OID.2.5.4.97=PSDDE-BAFIN-1,O=\"Bank, So\u{308}hne & Co\",C=DE",
        ] {
            assert!(names(&bank, same), "{same}");
        }
        for other in [
            "",
            "api",
            "CN=api",
            r"C=DE,O=Bank\, Söhne & Co,organizationIdentifier=PSDDE-BAFIN-1,CN=api",
            r"CN=api+organizationIdentifier=PSDDE-BAFIN-1,O=Bank\, Söhne & Co,C=DE",
            r"CN=api,organizationIdentifier=PSDDE-BAFIN-1,O=Bank\, Söhne & Co,C=DE,",
            r"CN=api,organizationIdentifier=PSDDE-BAFIN-1,O=Bank\, Söhne & Co,C=DE,DC=x",
            r"CN=api,unknown=PSDDE-BAFIN-1,O=Bank\, Söhne & Co,C=DE",
            r#"CN=api,OID.2.5.4.97=PSDDE-BAFIN-1,O="Bank, Söhne & Co,C=DE"#,
            r"CN=api,2.5.4.97=#0c0d5,O=Bank\, Söhne & Co,C=DE",
        ] {
            assert!(!names(&bank, other), "{other}");
        }
        assert!(
            names(&[(DnType::CommonName, "a,O=b")], r"CN=a\,O\=b")
                && !names(&[(DnType::CommonName, "a,O=b")], "CN=a,O=b")
        );
        assert_eq!(DistinguishedName::parse("CN=a+UID=b"), DistinguishedName::parse("uid=b+cn=a"));
        assert_eq!(Some(DistinguishedName::common("My App")), DistinguishedName::parse("CN=my app"));
    }
}
