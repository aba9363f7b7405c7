//! Certificates and keys in PEM files, for TLS clients and servers.

pub mod roots;

use quorate_base::pem::{self, FileName, PemError};
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use std::{io, path::Path};

/// Returns all certificates of a PEM file; at least one.
pub fn certificates(path: &Path) -> io::Result<Vec<CertificateDer<'static>>> {
    pem::certificates(path).map_err(|error| unreadable(path, &error))
}

/// Returns the private key of a PEM file.
pub fn private_key(path: &Path) -> io::Result<PrivateKeyDer<'static>> {
    pem::private_key(path).map_err(|error| unreadable(path, &error))
}

/// Converts the error of a PEM file into one that names the file.
pub fn unreadable(path: &Path, error: &PemError) -> io::Error {
    let kind = match error {
        PemError::Io(error) => error.kind(),
        _ => io::ErrorKind::InvalidData,
    };
    io::Error::new(kind, format!("{} cannot be used: {error}", FileName(path)))
}
