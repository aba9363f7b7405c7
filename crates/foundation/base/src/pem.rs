//! Certificates and private keys in PEM files (RFC 7468).
//!
//! Errors name the file and the cause, and never quote the content: the file may hold a private key. The parser's own errors
//! do quote it, so they are not passed on.

use rustls::{
    CertificateError, RootCertStore, client::verify_server_cert_signed_by_trust_anchor, server::ParsedCertificate,
};
use rustls_pki_types::{
    CertificateDer, PrivateKeyDer, UnixTime,
    pem::{self, PemObject},
};
use std::{fmt, fs, io, path::Path, time::Duration};

/// Maximum length, in bytes, of a value that messages show as a file name although its directory does not exist. The
/// shortest private key in base64 is longer.
const SHORT_NAME: usize = 128;

/// Error for a file without a usable certificate or key. Contains nothing of the file's content.
#[derive(Debug, thiserror::Error)]
pub enum PemError {
    /// Error of the operating system.
    #[error("{0}")]
    Io(#[from] io::Error),
    /// The line breaks were lost, for example in an environment variable or a web form.
    #[error("the line breaks are missing: BEGIN, the base64 text and END must be on separate lines")]
    OneLine,
    /// The value is a key instead of a file name.
    #[error("the value is not a file name: write the PEM text to a file, and give its path")]
    NotAName,
    /// The file has no section of this kind.
    #[error("the file contains no {0}")]
    Missing(&'static str),
    /// The key needs a passphrase.
    #[error("the key is protected by a passphrase: store it without one (openssl pkey -in OLD -out NEW)")]
    Passphrase,
    /// The file is binary.
    #[error("the file is DER, not PEM: convert it (openssl x509 -inform der -in OLD -out NEW; pkey for a key)")]
    Der,
    /// The file is a PKCS #7 bundle.
    #[error("the file is a PKCS #7 bundle: convert it (openssl pkcs7 -print_certs -in OLD -out NEW)")]
    Pkcs7,
    /// The end of the file is missing.
    #[error("the file is truncated: the END line is missing or does not match the BEGIN line")]
    CutOff,
    /// The file is not valid PEM for another reason.
    #[error("the file is not valid PEM")]
    Malformed,
}

/// Returns all certificates of a PEM file, at least one.
///
/// # Errors
/// See [`PemError`].
pub fn certificates(file: &Path) -> Result<Vec<CertificateDer<'static>>, PemError> {
    let text = read(file)?;
    let found = CertificateDer::pem_slice_iter(&text).collect::<Result<Vec<_>, _>>();
    let found = found.map_err(|error| cause(&text, &error, "certificate"))?;
    if found.is_empty() { Err(cause(&text, &pem::Error::NoItemsFound, "certificate")) } else { Ok(found) }
}

/// Returns the first private key of a PEM file.
///
/// # Errors
/// See [`PemError`].
pub fn private_key(file: &Path) -> Result<PrivateKeyDer<'static>, PemError> {
    let text = read(file)?;
    PrivateKeyDer::from_pem_slice(&text).map_err(|error| cause(&text, &error, "private key"))
}

fn read(file: &Path) -> Result<Vec<u8>, PemError> {
    let text = fs::read(file).map_err(|error| if is_name(file) { PemError::Io(error) } else { PemError::NotAName })?;
    // PEM is ASCII. So a file in UTF-16 is the same text without the byte order mark and the zero bytes.
    let ascii: String = text.iter().filter(|byte| matches!(byte, 1..0x80)).copied().map(char::from).collect();
    if text.first() == Some(&0x30) && !text.is_ascii() && !ascii.contains("-----BEGIN") {
        return Err(PemError::Der);
    }
    if ascii.contains("-----BEGIN PKCS7") {
        return Err(PemError::Pkcs7);
    }
    // Files that `cat` has joined may lack a line break between them, and text from YAML is indented. The parser would skip
    // such certificates.
    let separated = ascii.replace("----------BEGIN", "-----\n-----BEGIN");
    Ok(separated.lines().flat_map(|line| line.trim().bytes().chain(*b"\n")).collect())
}

fn cause(text: &[u8], error: &pem::Error, wanted: &'static str) -> PemError {
    let has = |part: &[u8]| text.windows(part.len()).any(|window| window == part);
    let one_line = |line: &[u8]| {
        let begin = line.windows(10).position(|window| window == b"-----BEGIN");
        // A BEGIN line is always shorter, even with the longest label.
        begin.is_some_and(|begin| line.len() - begin > 80)
    };
    if text.split(|byte| *byte == b'\n').any(one_line) {
        return PemError::OneLine;
    }
    match error {
        pem::Error::NoItemsFound if has(b"ENCRYPTED PRIVATE KEY-----") => PemError::Passphrase,
        pem::Error::NoItemsFound => PemError::Missing(wanted),
        pem::Error::MissingSectionEnd { .. } => PemError::CutOff,
        _ => PemError::Malformed,
    }
}

/// Whether a path may appear in messages. It may not if it looks like a key that was entered by mistake.
fn is_name(file: &Path) -> bool {
    let name = file.as_os_str().as_encoded_bytes();
    let pem = name.windows(5).any(|window| window == b"-----") || name.contains(&b'\n');
    let in_folder = || file.parent().is_some_and(|folder| !folder.as_os_str().is_empty() && folder.exists());
    !pem && (name.len() <= SHORT_NAME || in_folder())
}

/// Name of a file for messages.
pub struct FileName<'f>(pub &'f Path);

impl fmt::Display for FileName<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if is_name(self.0) { self.0.display().fmt(f) } else { f.write_str("(not a file name)") }
    }
}

/// Validity period of a certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Validity {
    /// Start of the validity (`notBefore`).
    pub from: UnixTime,
    /// End of the validity (`notAfter`).
    pub until: UnixTime,
}

impl Validity {
    /// Returns the dates as the verifier reads them; or `None` for certificates that it cannot read, such as X.509 v1
    /// certificates.
    pub fn of(certificate: &CertificateDer<'_>) -> Option<Self> {
        let certificate = ParsedCertificate::try_from(certificate).ok()?;
        // The verifier checks the dates first, and its error contains the violated one. This needs no issuer.
        let verify_at = |seconds| {
            let now = UnixTime::since_unix_epoch(Duration::from_secs(seconds));
            let checked =
                verify_server_cert_signed_by_trust_anchor(&certificate, &RootCertStore::empty(), &[], now, &[]);
            match checked {
                Err(rustls::Error::InvalidCertificate(error)) => Some(error),
                _ => None,
            }
        };
        let from = match verify_at(0)? {
            CertificateError::NotValidYetContext { not_before, .. } => not_before,
            _ => UnixTime::since_unix_epoch(Duration::ZERO),
        };
        match verify_at(u64::MAX)? {
            CertificateError::ExpiredContext { not_after, .. } => Some(Self { from, until: not_after }),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rcgen::{CertificateParams, KeyPair, date_time_ymd};

    fn written(text: impl AsRef<[u8]>) -> tempfile::NamedTempFile {
        let file = tempfile::NamedTempFile::new().expect("a file");
        fs::write(file.path(), text).expect("written");
        file
    }

    #[test]
    fn errors_name_the_cause_and_quote_nothing() {
        let key = KeyPair::generate().expect("a key").serialize_pem();
        let body = key.lines().nth(1).expect("a line of base64").to_owned();
        let cases = [
            (key.replace('\n', "\\n"), "line breaks are missing"),
            (key.replace('\n', " "), "line breaks are missing"),
            (key.replace('\n', ""), "line breaks are missing"),
            (key.replace("-----END", "-----ENDE"), "truncated"),
            (key.lines().take(2).collect::<Vec<_>>().join("\n"), "truncated"),
            (key.replace(&body, &format!("{body}!")), "not valid PEM"),
            (key.replace("PRIVATE KEY", "ENCRYPTED PRIVATE KEY"), "passphrase"),
            (key.replace("PRIVATE KEY", "PUBLIC KEY"), "no private key"),
            (body.clone(), "no private key"),
            (String::new(), "no private key"),
        ];
        for (text, cause) in cases {
            let file = written(&text);
            let error = private_key(file.path()).expect_err("unusable");
            let whole = format!("{error} {error:?}");
            assert!(error.to_string().contains(cause), "{error} instead of {cause}");
            for part in [&body[..8], &format!("{}, {}", body.as_bytes()[0], body.as_bytes()[1])] {
                assert!(!whole.contains(part), "{whole}");
            }
            certificates(file.path()).expect_err("no certificate");
        }
        // The PEM text itself instead of a file name.
        for text in [key.clone(), key.replace('\n', ""), body.repeat(3)] {
            let path = Path::new(&text);
            let whole = format!("{} {:?}", FileName(path), private_key(path).expect_err("no file"));
            assert!(whole.contains("not a file name") && !whole.contains(&body[..8]), "{whole}");
        }
        assert!(private_key(written(key.replace('\n', "\r\n")).path()).is_ok(), "line breaks of Windows");
        let marked = format!("\u{feff}{key}");
        assert!(private_key(written(&marked).path()).is_ok(), "a byte-order mark");
        for unit in [u16::to_le_bytes, u16::to_be_bytes] {
            let wide: Vec<u8> = marked.encode_utf16().flat_map(unit).collect();
            assert!(private_key(written(wide).path()).is_ok(), "UTF-16");
        }
    }

    #[test]
    fn dates_are_those_of_the_certificate() {
        let mut params = CertificateParams::new(vec!["node".into()]).expect("valid");
        (params.not_before, params.not_after) = (date_time_ymd(2001, 9, 9), date_time_ymd(2033, 5, 18));
        let certificate = params.self_signed(&KeyPair::generate().expect("a key")).expect("signs");
        let validity = Validity::of(certificate.der()).expect("dates");
        assert_eq!([validity.from, validity.until].map(|time| time.as_secs()), [999_993_600, 1_999_987_200]);
        assert_eq!(Validity::of(&CertificateDer::from(vec![1, 2, 3])), None);
    }
}
