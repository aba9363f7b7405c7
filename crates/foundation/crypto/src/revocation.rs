//! Lists of revoked certificates (CRLs, RFC 5280 §5).

use rustls::{
    CertificateError, RootCertStore,
    crypto::aws_lc_rs::default_provider,
    server::{WebPkiClientVerifier, danger::ClientCertVerifier},
};
use rustls_pki_types::{CertificateDer, CertificateRevocationListDer, UnixTime, pem::PemObject};
use std::{cmp::Reverse, sync::Arc};
use x509_parser::parse_x509_crl;

/// Lists of revoked certificates, with the CAs that they belong to.
#[derive(Debug)]
pub struct RevocationLists(Arc<dyn ClientCertVerifier>);

/// Verdict of the lists on a certificate and the CAs that came with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RevocationStatus {
    /// Each issuer has a current list, and none of them is on it.
    Good,
    /// One of them is revoked.
    Revoked,
    /// A list is missing, outdated, or not signed by its issuer.
    Unknown,
}

impl RevocationLists {
    /// Reads lists in PEM.
    ///
    /// # Errors
    /// The problem, for operators.
    pub fn parse(pem: &[u8], authorities: &[CertificateDer<'static>]) -> Result<Self, String> {
        let lists: Result<Vec<_>, _> = CertificateRevocationListDer::pem_slice_iter(pem).collect();
        // Without any list, the verifier would accept all certificates.
        let lists = lists.ok().filter(|lists| !lists.is_empty());
        let mut lists = lists.ok_or("it needs complete CRLs in PEM; `openssl crl -inform DER` converts one")?;
        // The verifier looks only at the first list of an issuer, so that has to be the newest.
        lists.sort_by_cached_key(|der| {
            Reverse(parse_x509_crl(der).ok().map(|(_, list)| (list.last_update(), list.crl_number().cloned())))
        });
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(authorities.iter().cloned());
        let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), Arc::new(default_provider()));
        let verifier = verifier.with_crls(lists).enforce_revocation_expiration().build();
        verifier.map(Self).map_err(|error| format!("{error}; it needs full CRLs of version 2"))
    }

    /// Looks up a certificate.
    pub fn status(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> RevocationStatus {
        match self.0.verify_client_cert(leaf, intermediates, now) {
            Ok(_) => RevocationStatus::Good,
            Err(rustls::Error::InvalidCertificate(CertificateError::Revoked)) => RevocationStatus::Revoked,
            Err(_) => RevocationStatus::Unknown,
        }
    }
}
