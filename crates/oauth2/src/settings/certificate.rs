//! Settings of a client for its TLS certificate (RFC 8705).

use quorate_app::state::settings::Attributes;
use quorate_crypto::{pem, thumbprint::Thumbprint};

/// Registered properties of a client's certificate.
#[derive(Clone, Debug, Default)]
pub struct CertificateSettings {
    /// Whether its tokens are bound to its certificate.
    pub binds_tokens: bool,
    pub(crate) subject: Option<Box<str>>,
    pub(crate) alternatives: Vec<(Alternative, Box<str>)>,
    pub(crate) own: Option<Thumbprint>,
}

impl CertificateSettings {
    /// Reads the client's group for signing and encryption.
    pub fn compile(signing: Attributes<'_>) -> Self {
        Self {
            binds_tokens: signing.flag("mTLSCertificateBoundAccessTokens", false),
            subject: signing.text("mTLSSubjectDN").map(Into::into),
            alternatives: {
                let said = Alternative::ALL.into_iter().map(|(name, kind)| Some((kind, signing.text(name)?.into())));
                said.flatten().collect()
            },
            own: signing.text("mTLSTrustedCert").and_then(pem::decode).map(|der| Thumbprint::of(&der)),
        }
    }
}

/// Kind of a subject alternative name (RFC 8705 §2.1.2).
#[derive(Clone, Copy, Debug)]
pub(crate) enum Alternative {
    Dns,
    Uri,
    Ip,
    Email,
}

impl Alternative {
    /// Attributes that hold a name of each kind.
    const ALL: [(&str, Self); 4] = [
        ("tls_client_auth_san_dns", Self::Dns),
        ("tls_client_auth_san_uri", Self::Uri),
        ("tls_client_auth_san_ip", Self::Ip),
        ("tls_client_auth_san_email", Self::Email),
    ];
}
