//! Settings and a certificate for tests with servers on loopback.

use crate::{ldap, mail};
use rcgen::{CertificateParams, KeyPair};
use rustls::{RootCertStore, ServerConfig};
use rustls_pki_types::PrivatePkcs8KeyDer;
use std::sync::Arc;
use tokio_rustls::TlsAcceptor;

/// Settings for mail in tests: to servers on loopback, and nowhere else.
pub fn mailer_settings() -> mail::MailerSettings {
    let allowed_hosts = vec!["127.0.0.1".parse().expect("a host")];
    mail::MailerSettings { allowed_hosts, public_hosts: false, ..Default::default() }
}

/// Settings for directories in tests: servers on loopback, and no others.
pub fn directory_settings() -> ldap::DirectorySettings {
    let allowed_hosts = vec!["127.0.0.1".parse().expect("a host")];
    ldap::DirectorySettings { allowed_hosts, public_hosts: false, ..Default::default() }
}

/// Certificate for 127.0.0.1, and a store that trusts it.
pub fn certificate() -> (TlsAcceptor, RootCertStore) {
    let key = KeyPair::generate().expect("a key");
    let certificate = CertificateParams::new(vec!["127.0.0.1".to_owned()]).expect("a name");
    let certificate = certificate.self_signed(&key).expect("a certificate");
    let mut roots = RootCertStore::empty();
    roots.add(certificate.der().clone()).expect("a CA");
    drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
    let key = PrivatePkcs8KeyDer::from(key.serialize_der());
    let config = ServerConfig::builder()
        .with_no_client_auth()
        .with_single_cert(vec![certificate.der().clone()], key.into())
        .expect("a key that fits");
    (Arc::new(config).into(), roots)
}
