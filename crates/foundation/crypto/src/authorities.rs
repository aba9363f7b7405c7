//! CAs for certificates that arrive in messages. Those of connections are checked by TLS.

use crate::pem;
use rustls::{
    RootCertStore,
    crypto::aws_lc_rs::default_provider,
    server::{WebPkiClientVerifier, danger::ClientCertVerifier},
};
use rustls_pki_types::{CertificateDer, UnixTime};
use std::{sync::Arc, time::Duration};

/// Trusted CAs.
#[derive(Clone, Debug)]
pub struct Authorities(Arc<dyn ClientCertVerifier>);

fn add(roots: &mut RootCertStore, pem: &str) -> Option<()> {
    roots.add(CertificateDer::from(pem::decode(pem)?)).ok()
}

/// Whether `pem` is a certificate that can be trusted as a CA.
pub fn is_authority(pem: &str) -> bool {
    add(&mut RootCertStore::empty(), pem).is_some()
}

impl Authorities {
    /// Reads certificates in PEM. `None` if there are none, or one cannot be used.
    pub fn parse<'p>(certificates: impl IntoIterator<Item = &'p str>) -> Option<Self> {
        let mut roots = RootCertStore::empty();
        for pem in certificates {
            add(&mut roots, pem)?;
        }
        let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), Arc::new(default_provider()));
        verifier.build().ok().map(Self)
    }

    /// Whether one of the CAs has issued the first certificate of `chain`, and it is valid at `now`, seconds since the
    /// epoch.
    pub fn verify_chain(&self, chain: &[CertificateDer<'_>], now: u64) -> bool {
        let Some((own, intermediates)) = chain.split_first() else { return false };
        let now = UnixTime::since_unix_epoch(Duration::from_secs(now));
        self.0.verify_client_cert(own, intermediates, now).is_ok()
    }
}
