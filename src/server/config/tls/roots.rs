//! CA certificates that clients in this process trust.

use super::certificates;
use rustls::RootCertStore;
use std::{io, path::Path};

/// Locations of the system's CA certificates.
const SYSTEM_ROOTS: &[&str] = &[
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/ssl/cert.pem",
];

/// Adds the system's CAs. Returns false if it has none.
///
/// # Errors
/// If the file exists and cannot be read.
pub fn add_system(roots: &mut RootCertStore) -> io::Result<bool> {
    let Some(file) = SYSTEM_ROOTS.iter().map(Path::new).find(|path| path.exists()) else { return Ok(false) };
    // The bundle may contain an unusable certificate, which is ignored.
    roots.add_parsable_certificates(certificates(file)?);
    Ok(true)
}

/// Returns the CAs that the system trusts, and those in the file `ca`.
///
/// # Errors
/// If one of the files is unusable.
pub fn system_and(ca: Option<&Path>) -> io::Result<RootCertStore> {
    let mut trusted = RootCertStore::empty();
    add_system(&mut trusted)?;
    if let Some(ca) = ca {
        add_file(&mut trusted, ca)?;
    }
    Ok(trusted)
}

/// Adds the CAs in a PEM file.
///
/// # Errors
/// If the file cannot be read or one of its certificates is unusable.
pub fn add_file(roots: &mut RootCertStore, file: &Path) -> io::Result<()> {
    for certificate in certificates(file)? {
        roots.add(certificate).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?;
    }
    Ok(())
}
