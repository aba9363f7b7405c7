//! Settings for certificate and key files. The files are read here at startup to find mistakes, and again by
//! [`in_use`], which serves with them and reloads renewed ones.

mod any;
pub mod in_use;

use super::{Config, Invalid, PeerSecurity, peers::is_host_name, reader::Reader};
use jiff::Timestamp;
use quorate_base::pem::{FileName, Validity};
use quorate_cluster::Security;
use quorate_crypto::revocation::RevocationLists;
use quorate_outbound::tls::{certificates, private_key};
use rustls::sign::CertifiedKey;
use rustls_pki_types::UnixTime;
use std::{
    net::IpAddr,
    path::{Path, PathBuf},
};

/// TLS files for the peer port, used on both sides of a connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerTls {
    /// CA file of the cluster. It contains several certificates while a CA is being replaced.
    pub ca: PathBuf,
    /// Certificate of this node.
    pub cert: PathBuf,
    /// Key of the certificate.
    pub key: PathBuf,
    /// Host names and IP addresses; a peer's certificate must contain one of them. Empty allows all.
    pub names: Vec<String>,
}

impl PeerTls {
    /// Reads the settings: `Some(None)` if they are unset, `None` if they are invalid.
    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Option<Self>> {
        let names =
            reader.list("peer_tls.names", |name| match is_host_name(name) || name.parse::<IpAddr>().is_ok() {
                true => Ok(name.to_owned()),
                false => Err("must be host names or IP addresses"),
            })?;
        let files = ["peer_tls.ca", "peer_tls.cert", "peer_tls.key"].map(|key| (key, reader.path(key)));
        let some = files.iter().any(|(key, _)| reader.is_set(key));
        let [ca, cert, key] = files.map(|(key, file)| {
            if some && file == Some(None) {
                reader.reject(key, "must be set as well: `ca`, `cert` and `key` belong together");
                return None;
            }
            file
        });
        let (Some(ca), Some(cert), Some(key)) = (ca?, cert?, key?) else {
            return Some(None);
        };
        check_certificates(reader, "peer_tls.ca", &ca)?;
        check_pair(reader, "peer_tls.cert", &cert, "peer_tls.key", &key)?;
        Some(Some(Self { ca, cert, key, names }))
    }
}

impl PeerTls {
    /// Returns the security settings of the peer port.
    pub fn security(&self) -> Security {
        let Self { ca, cert, key, names } = self.clone();
        if names.is_empty() { Security::Mtls { ca, cert, key } } else { Security::MtlsNamed { ca, cert, key, names } }
    }
}

/// TLS files for the HTTP port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HttpTls {
    /// Certificate chain, leaf first.
    pub cert: PathBuf,
    /// Key of the certificate.
    pub key: PathBuf,
}

impl HttpTls {
    /// Reads the settings: `Some(None)` if they are unset, `None` if they are invalid.
    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Option<Self>> {
        let (cert, key) = (reader.path("tls.cert"), reader.path("tls.key"));
        let some = cert != Some(None) || key != Some(None);
        let mut complete = true;
        for (name, file) in [("tls.cert", &cert), ("tls.key", &key)] {
            if some && *file == Some(None) {
                reader.reject(name, "must be set as well: TLS needs `cert` and `key`");
                complete = false;
            }
        }
        let (cert, key) = (cert?, key?);
        if !complete {
            return None;
        }
        let (Some(cert), Some(key)) = (cert, key) else {
            return Some(None);
        };
        check_pair(reader, "tls.cert", &cert, "tls.key", &key)?;
        Some(Some(Self { cert, key }))
    }
}

/// Settings for client certificates. They also apply where TLS ends at a proxy.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClientTls {
    /// File of the CAs with whose certificates clients authenticate.
    pub ca: Option<PathBuf>,
    /// File with the lists of certificates that these CAs have revoked.
    pub crl: Option<PathBuf>,
    /// Host names under which clients are asked for a certificate, whatever CA it is from. Empty: under all names, and only
    /// for certificates of the CAs.
    pub hosts: Vec<String>,
}

impl ClientTls {
    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let hosts = reader.list("tls.client_certificate_hosts", |name| match name == ANY_HOST || is_host_name(name) {
            true => Ok(name.to_ascii_lowercase()),
            false => Err("must be host names, or * for all"),
        });
        let ca = reader.path("tls.client_ca")?;
        if let Some(ca) = &ca {
            check_certificates(reader, "tls.client_ca", ca)?;
        }
        let settings = Self { ca, crl: reader.path("tls.client_crl")?, hosts: hosts? };
        if let Err(problem) = settings.revocation_lists() {
            reader.reject("tls.client_crl", problem);
            return None;
        }
        Some(settings)
    }

    /// Reads the lists of revoked certificates, if there is a file of them.
    fn revocation_lists(&self) -> Result<Option<RevocationLists>, String> {
        let Some(crl) = &self.crl else { return Ok(None) };
        let ca = self.ca.as_ref().ok_or("needs the CAs that have signed the lists: set tls.client_ca")?;
        let authorities = certificates(ca).map_err(|error| error.to_string())?;
        let pem = std::fs::read(crl).map_err(|error| error.to_string());
        let lists = pem.and_then(|pem| RevocationLists::parse(&pem, &authorities));
        lists.map(Some).map_err(|problem| format!("{} cannot be used: {problem}", FileName(crl)))
    }
}

/// Stands for all host names.
pub const ANY_HOST: &str = "*";

/// Returns the certificates that are not valid now, for `config validate`.
///
/// A node starts nevertheless and logs them: clients that do not verify the certificate still work, and renewed files
/// are used as soon as they exist.
pub fn outdated(config: &Config) -> Vec<Invalid> {
    let now = UnixTime::now();
    let check = |(key, file): (&str, &Path)| {
        let certificates = certificates(file).ok()?;
        // A file of CAs needs only one valid certificate; a certificate chain needs all of them.
        let problems: Vec<_> = certificates.iter().map(|certificate| Validity::of(certificate)?.problem(now)).collect();
        let is_ca = key.ends_with("ca");
        let outdated = if is_ca { problems.iter().all(Option::is_some) } else { problems.iter().any(Option::is_some) };
        let problem = problems.into_iter().flatten().next().filter(|_| outdated)?;
        Some(Invalid::new(key, format!("{} {problem}", FileName(file))))
    };
    files(config).into_iter().filter_map(check).collect()
}

/// Returns the files with certificates, by setting.
fn files(config: &Config) -> Vec<(&'static str, &Path)> {
    let mut files = Vec::new();
    files.extend(config.tls.iter().map(|tls| ("tls.cert", tls.cert.as_path())));
    files.extend(config.client_tls.ca.iter().map(|ca| ("tls.client_ca", ca.as_path())));
    if let PeerSecurity::MutualTls(PeerTls { ca, cert, .. }) = &config.peers.security {
        files.extend([("peer_tls.ca", ca.as_path()), ("peer_tls.cert", cert.as_path())]);
    }
    files.extend(config.scripts.ca.iter().map(|ca| ("scripts.ca", ca.as_path())));
    files
}

/// Messages for operators about validity dates.
trait Dated {
    /// Returns the problem with the dates at `now`, including the date and the solution.
    fn problem(&self, now: UnixTime) -> Option<String>;
}

impl Dated for Validity {
    fn problem(&self, now: UnixTime) -> Option<String> {
        if now > self.until {
            Some(format!("expired on {}: renew the certificate", date(self.until)))
        } else if now < self.from {
            Some(format!("is not valid before {}: wait until then, or check this machine's clock", date(self.from)))
        } else {
            None
        }
    }
}

/// Formats a time for people, or as seconds since the epoch if it is outside the calendar.
fn date(time: UnixTime) -> String {
    let timestamp = i64::try_from(time.as_secs()).ok().and_then(|seconds| Timestamp::from_second(seconds).ok());
    timestamp
        .map_or_else(|| time.as_secs().to_string(), |timestamp| timestamp.strftime("%Y-%m-%d %H:%M UTC").to_string())
}

pub(super) fn check_certificates(reader: &mut Reader<'_>, key: &str, path: &Path) -> Option<()> {
    certificates(path).map_err(|error| reader.reject(key, error)).ok().map(drop)
}

/// Checks that both files are readable and that the key matches the certificate.
fn check_pair(reader: &mut Reader<'_>, cert_key: &str, cert: &Path, key_key: &str, key: &Path) -> Option<()> {
    let chain = certificates(cert).map_err(|error| reader.reject(cert_key, error)).ok();
    let private = private_key(key).map_err(|error| reader.reject(key_key, error)).ok();
    let provider = rustls::crypto::aws_lc_rs::default_provider();
    let problem = match CertifiedKey::from_der(chain?, private?, &provider) {
        Ok(_) => return Some(()),
        Err(rustls::Error::InconsistentKeys(_)) => {
            format!("is not the key of the certificate in {}", FileName(cert))
        }
        Err(error) => format!("cannot be used with the certificate in {}: {error}", FileName(cert)),
    };
    reader.reject(key_key, problem);
    None
}
