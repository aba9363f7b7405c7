//! Settings of a client for its TLS certificate (RFC 8705).

use super::config::client::SigningClientConfig;
use quorate_crypto::{pem, thumbprint::Thumbprint};

/// Registered properties of a client's certificate.
#[derive(Clone, Debug, Default)]
pub struct CertificateSettings {
    /// Whether its tokens are bound to its certificate.
    pub binds_tokens: bool,
    pub subject: Option<Box<str>>,
    pub alternatives: Vec<(Alternative, Box<str>)>,
    pub own: Option<Thumbprint>,
}

impl CertificateSettings {
    pub(super) fn compile(signing: &SigningClientConfig) -> Self {
        let alternatives = [
            (Alternative::Dns, &signing.tls_client_auth_san_dns),
            (Alternative::Uri, &signing.tls_client_auth_san_uri),
            (Alternative::Ip, &signing.tls_client_auth_san_ip),
            (Alternative::Email, &signing.tls_client_auth_san_email),
        ];
        Self {
            binds_tokens: signing.mtls_certificate_bound_access_tokens,
            subject: signing.mtls_subject_dn.clone(),
            alternatives: alternatives.into_iter().filter_map(|(kind, name)| Some((kind, name.clone()?))).collect(),
            own: signing.mtls_trusted_cert.as_deref().and_then(pem::decode).map(|der| Thumbprint::of(&der)),
        }
    }
}

/// Kind of a subject alternative name (RFC 8705 §2.1.2).
#[derive(Clone, Copy, Debug)]
pub enum Alternative {
    Dns,
    Uri,
    Ip,
    Email,
}
