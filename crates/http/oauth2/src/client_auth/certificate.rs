//! Clients that authenticate with their TLS certificate (RFC 8705).
//!
//! | source      | requirement                                                              | implemented in |
//! |-------------|--------------------------------------------------------------------------|----------------|
//! | 8705 §2.1   | `tls_client_auth`: a trusted CA has issued it, to the registered subject | `verify`       |
//! | 8705 §2.1.2 | subject alternative names that the client has registered                 | `Alternative`  |
//! | AM          | `mTLSSubjectDN`; without it, `CN=` and the client's id                   | `verify`       |
//! | AM          | `tlsCertificateRevocationCheckingEnabled`: known not to be revoked       | `verify`       |
//! | 8705 §2.2   | `self_signed_tls_client_auth`: it is one that the client has registered  | `verify`       |
//! | AM          | registered in `mTLSTrustedCert`, or as `x5c` of its keys                 | `verify`       |
//! | 8705 §6.5   | from a proxy only if that is trusted                                     | [`presented_certificate`] |

use super::rejection::RejectionReason;
use actix_web::HttpRequest;
use quorate_app::app::AppState;
use quorate_crypto::{distinguished_name::DistinguishedName, revocation::RevocationStatus};
use quorate_raft::RealmPath;
use quorate_tokens::{
    proof_of_possession::presented_certificate,
    settings::{
        certificate::{Alternative, CertificateSettings},
        client::{AuthMethod, Client},
        provider::Provider,
    },
};
use rustls_pki_types::UnixTime;
use std::{net::IpAddr, time::Duration};
use x509_parser::{extensions::GeneralName, parse_x509_certificate, time::ASN1Time};

/// Whether `found`, which stands in a certificate, is the `registered` name of this kind.
fn is_registered_name(kind: Alternative, registered: &str, found: &GeneralName<'_>) -> bool {
    match (kind, found) {
        (Alternative::Dns, GeneralName::DNSName(name)) => name.eq_ignore_ascii_case(registered),
        (Alternative::Uri, GeneralName::URI(name)) | (Alternative::Email, GeneralName::RFC822Name(name)) => {
            *name == registered
        }
        (Alternative::Ip, GeneralName::IPAddress(bytes)) => match registered.parse() {
            Ok(IpAddr::V4(address)) => address.octets() == **bytes,
            Ok(IpAddr::V6(address)) => address.octets() == **bytes,
            Err(_) => false,
        },
        _ => false,
    }
}

/// Returns the names of the methods for which certificates can reach this server.
pub fn methods(app: &AppState, provider: &Provider) -> Vec<&'static str> {
    let certificates = &app.login_limits().certificates;
    let any = !certificates.hosts.is_empty() || provider.forwarding.is_some();
    let all = [("tls_client_auth", certificates.authorities.is_some()), ("self_signed_tls_client_auth", any)];
    all.into_iter().filter(|(_, works)| *works).map(|(name, _)| name).collect()
}

/// Whether the client authenticates with a certificate, and not with a secret or a signature.
pub fn is_method(method: AuthMethod) -> bool {
    matches!(method, AuthMethod::Certificate | AuthMethod::OwnCertificate)
}

/// Checks that a request has the certificate of the client `id`.
pub(super) async fn verify(
    app: &AppState,
    realm: &RealmPath,
    http: &HttpRequest,
    (id, client): (&str, &Client),
) -> Result<(), RejectionReason> {
    let presented = presented_certificate(app, realm, http).ok_or(RejectionReason::NoCertificate)?;
    let now = app.views().now().unix_secs();
    let (_, parsed) = parse_x509_certificate(presented.der()).map_err(|_| RejectionReason::OtherCertificate)?;
    let CertificateSettings { subject, own, alternatives, .. } = &client.certificate;
    if client.auth_method == AuthMethod::OwnCertificate {
        let thumbprint = presented.thumbprint();
        let time = i64::try_from(now).ok().and_then(|now| ASN1Time::from_timestamp(now).ok());
        let is_own = *own == Some(thumbprint) || client.keys.has_certificate(app, &thumbprint).await;
        return match time.is_some_and(|now| parsed.validity().is_valid_at(now)) {
            _ if !is_own => Err(RejectionReason::OtherCertificate),
            true => Ok(()),
            false => Err(RejectionReason::UntrustedCertificate),
        };
    }
    let authorities =
        app.login_limits().certificates.authorities.as_ref().ok_or(RejectionReason::UntrustedCertificate)?;
    let (leaf, intermediates) = presented.chain().split_first().ok_or(RejectionReason::NoCertificate)?;
    let now = UnixTime::since_unix_epoch(Duration::from_secs(now));
    authorities.verify_client_cert(leaf, intermediates, now).map_err(|_| RejectionReason::UntrustedCertificate)?;
    if Provider::of(app, realm).checks_revocation {
        match app.login_limits().certificates.revoked.load_full().map(|lists| lists.status(leaf, intermediates, now)) {
            Some(RevocationStatus::Good) => {}
            Some(RevocationStatus::Revoked) => return Err(RejectionReason::RevokedCertificate),
            Some(RevocationStatus::Unknown) | None => return Err(RejectionReason::UnknownRevocation),
        }
    }
    let is_subject = |expected: Option<DistinguishedName>| {
        expected.is_some() && expected == DistinguishedName::of_certificate(parsed.subject())
    };
    let has_subject = match subject {
        Some(subject) => is_subject(DistinguishedName::parse(subject)),
        None => !alternatives.is_empty() || is_subject(Some(DistinguishedName::common(id))),
    };
    let names = parsed.subject_alternative_name().ok().flatten().map(|names| &names.value.general_names);
    let has = |kind: Alternative, name: &str| {
        names.is_some_and(|names| names.iter().any(|found| is_registered_name(kind, name, found)))
    };
    let has_all = alternatives.iter().all(|(kind, name)| has(*kind, name));
    (has_subject && has_all).then_some(()).ok_or(RejectionReason::OtherCertificate)
}
