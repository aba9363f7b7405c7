//! `quorate certs`: a CA for the cluster and node certificates signed by it, for mutual TLS between nodes. All keys are
//! ECDSA P-256.

mod names;
pub mod renewal;

use super::{Certs, Exit};
use crate::server::config::peers::is_host_name;
use jiff::{Span, Zoned};
use quorate_base::secret::write_private;
use quorate_outbound::tls::{certificates, private_key};
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, SanType, date_time_ymd,
};
use rustls::sign::CertifiedKey;
use std::{
    fs, io,
    net::{IpAddr, Ipv4Addr, Ipv6Addr},
    path::{Path, PathBuf},
};

/// Validity of a cluster CA, in years.
const CA_YEARS: i64 = 10;
/// Validity of a node certificate, in years.
const NODE_YEARS: i64 = 2;

/// Reason why no certificate was created.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The file already exists; nothing was changed.
    #[error("{} exists already; nothing is overwritten", .0.display())]
    Exists(PathBuf),
    /// The directory has no CA.
    #[error("{} has no CA: run `quorate certs init {}` first", .0.display(), .0.display())]
    NoCa(PathBuf),
    /// The name cannot be a host name, or is the CA's own.
    #[error("`{0}` cannot name a node: use a host name, and not `ca`")]
    Name(String),
    /// The host is neither a host name nor an IP address.
    #[error("`{0}` is neither a host name nor an IP address")]
    Host(String),
    /// A file could not be read or written.
    #[error("{}", .0.display())]
    File(PathBuf, #[source] io::Error),
    /// A file contains no usable certificate or key.
    #[error(transparent)]
    Unusable(io::Error),
    /// The CA's key does not match its certificate.
    #[error(
        "{}/ca.key is not the key of the first certificate in {}/ca.pem: put the right key back, or replace the CA \
         (`quorate certs new-ca`)",
        .0.display(),
        .0.display()
    )]
    OtherCa(PathBuf),
    /// The certificate does not exist.
    #[error("{} does not exist: create it with `quorate certs node`", .0.display())]
    NoCertificate(PathBuf),
    /// The names in a certificate cannot be copied to a new one.
    #[error("the names in {} cannot be read: create a new certificate with `quorate certs node`", .0.display())]
    Names(PathBuf),
    /// Certificates of a former CA are still in use.
    #[error("{} is still signed by a former CA: run `quorate certs renew --all` and deploy the certificates first", .0.display())]
    StillUsed(PathBuf),
    /// The certificate generator failed.
    #[error("cannot create a certificate")]
    Certificate(#[from] rcgen::Error),
    /// The validity is outside the range of the calendar.
    #[error("date")]
    Date(#[from] jiff::Error),
}

/// Runs the command and prints the result.
pub fn run(command: &Certs) -> Exit {
    let made = match command {
        Certs::Init { dir } => init(dir),
        Certs::Node { dir, name, hosts } => node(dir, name, hosts),
        Certs::Renewal(renewal) => return renewal::run(renewal),
    };
    report(made.map(|made| vec![made]))
}

/// Prints the created files, or the error.
fn report(made: Result<Vec<CertificateFiles>, Error>) -> Exit {
    match made {
        Ok(made) => {
            for made in made {
                println!("{}\n{}\nvalid until {}", made.cert.display(), made.key.display(), made.until);
            }
            Exit::Done
        }
        Err(error) => {
            eprint!("{error}");
            let mut cause = std::error::Error::source(&error);
            while let Some(error) = cause {
                eprint!(": {error}");
                cause = error.source();
            }
            eprintln!();
            Exit::Failed
        }
    }
}

/// Created certificate and key, as files.
#[derive(Debug)]
pub struct CertificateFiles {
    /// PEM file of the certificate.
    pub cert: PathBuf,
    /// PEM file of the key, with mode 0600.
    pub key: PathBuf,
    /// Last day of validity.
    pub until: jiff::civil::Date,
}

/// Creates a CA: `ca.pem` and `ca.key` in `dir`.
pub fn init(dir: &Path) -> Result<CertificateFiles, Error> {
    fs::create_dir_all(dir).map_err(|error| Error::File(dir.into(), error))?;
    let new = authority()?;
    save(dir, "ca", &new.cert, &new.key, new.until)
}

/// New certificate and key, not written yet.
struct New {
    cert: String,
    key: KeyPair,
    until: jiff::civil::Date,
}

fn authority() -> Result<New, Error> {
    let mut params = CertificateParams::default();
    // The date distinguishes the old and the new CA during a replacement.
    params.distinguished_name = common_name(&format!("Quorate cluster CA {}", Zoned::now().date()));
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    let until = valid_for(&mut params, CA_YEARS)?;
    let key = KeyPair::generate()?;
    Ok(New { cert: params.self_signed(&key)?.pem(), key, until })
}

/// Creates a certificate for the node `name`: `NAME.pem` and `NAME.key` in `dir`, which must contain the CA.
pub fn node(dir: &Path, name: &str, hosts: &[String]) -> Result<CertificateFiles, Error> {
    if !is_host_name(name) || name.eq_ignore_ascii_case("ca") || name.parse::<IpAddr>().is_ok() {
        return Err(Error::Name(name.into()));
    }
    let new = member(&issuer(dir)?, name, names(name, hosts)?)?;
    save(dir, name, &new.cert, &new.key, new.until)
}

/// Returns the CA in `dir`: the first certificate in `ca.pem`, with `ca.key`.
fn issuer(dir: &Path) -> Result<Issuer<'static, KeyPair>, Error> {
    let (ca_cert, ca_key) = (dir.join("ca.pem"), dir.join("ca.key"));
    if !ca_cert.exists() || !ca_key.exists() {
        return Err(Error::NoCa(dir.into()));
    }
    // Parsed with this reader because its errors quote nothing of the files; those of the generator do.
    let mut chain = certificates(&ca_cert).map_err(Error::Unusable)?;
    let key = private_key(&ca_key).map_err(Error::Unusable)?;
    chain.truncate(1);
    let cert = chain.first().cloned().ok_or_else(|| Error::NoCa(dir.into()))?;
    let pair = KeyPair::try_from(&key)?;
    let provider = rustls::crypto::aws_lc_rs::default_provider();
    if let Err(rustls::Error::InconsistentKeys(_)) = CertifiedKey::from_der(chain, key, &provider) {
        return Err(Error::OtherCa(dir.into()));
    }
    Ok(Issuer::from_ca_cert_der(&cert, pair)?)
}

fn member(issuer: &Issuer<'_, KeyPair>, name: &str, names: Vec<SanType>) -> Result<New, Error> {
    let mut params = CertificateParams::default();
    params.distinguished_name = common_name(name);
    params.subject_alt_names = names;
    params.is_ca = IsCa::ExplicitNoCa;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
    params.use_authority_key_identifier_extension = true;
    let until = valid_for(&mut params, NODE_YEARS)?;
    let key = KeyPair::generate()?;
    Ok(New { cert: params.signed_by(&key, issuer)?.pem(), key, until })
}

fn common_name(name: &str) -> DistinguishedName {
    let mut dn = DistinguishedName::new();
    dn.push(DnType::CommonName, name);
    dn
}

fn names(name: &str, hosts: &[String]) -> Result<Vec<SanType>, Error> {
    let mut names = Vec::new();
    for host in [name, "localhost"].into_iter().chain(hosts.iter().map(String::as_str)) {
        let san = match host.parse::<IpAddr>() {
            Ok(ip) => SanType::IpAddress(ip),
            Err(_) if is_host_name(host) => SanType::DnsName(host.try_into()?),
            Err(_) => return Err(Error::Host(host.into())),
        };
        names.push(san);
    }
    names.push(SanType::IpAddress(Ipv4Addr::LOCALHOST.into()));
    names.push(SanType::IpAddress(Ipv6Addr::LOCALHOST.into()));
    let mut distinct = Vec::with_capacity(names.len());
    for name in names {
        if !distinct.contains(&name) {
            distinct.push(name);
        }
    }
    Ok(distinct)
}

/// Sets the validity to `years`, starting yesterday because clocks may differ.
fn valid_for(params: &mut CertificateParams, years: i64) -> Result<jiff::civil::Date, Error> {
    let today = Zoned::now().date();
    let (from, until) = (today.yesterday()?, today.checked_add(Span::new().try_years(years)?)?);
    let [not_before, not_after] = [from, until]
        .map(|date| date_time_ymd(date.year().into(), date.month().unsigned_abs(), date.day().unsigned_abs()));
    params.not_before = not_before;
    params.not_after = not_after;
    Ok(until)
}

/// Writes both files or none. The key is written first, because a certificate is useless without its key.
fn save(
    dir: &Path,
    name: &str,
    cert: &str,
    key: &KeyPair,
    until: jiff::civil::Date,
) -> Result<CertificateFiles, Error> {
    let made = CertificateFiles { cert: dir.join(format!("{name}.pem")), key: dir.join(format!("{name}.key")), until };
    if let Some(taken) = [&made.cert, &made.key].into_iter().find(|path| path.exists()) {
        return Err(Error::Exists(taken.clone()));
    }
    let fail = |path: &Path, error: io::Error| match error.kind() {
        io::ErrorKind::AlreadyExists => Error::Exists(path.into()),
        _ => Error::File(path.into(), error),
    };
    write_private(&made.key, key.serialize_pem().trim_end()).map_err(|error| fail(&made.key, error))?;
    let mut file = fs::OpenOptions::new();
    let written = file.write(true).create_new(true).open(&made.cert).and_then(|mut file| {
        io::Write::write_all(&mut file, cert.as_bytes())?;
        file.sync_all()
    });
    if let Err(error) = written {
        // Without a certificate, the key is useless and would prevent a second attempt.
        let _ = fs::remove_file(&made.key);
        return Err(fail(&made.cert, error));
    }
    Ok(made)
}
