//! The reasons for which client authentication fails, for the log and the audit record.

use quorate_app::{audit::authentication::FailureReason, identity::workloads::WorkloadRejection};

/// Reason why client authentication failed. The client cannot tell the reasons apart, except for `OtherMethod` and
/// verified workload tokens (RFC 6749 §5.2). The log and the audit record name the reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum RejectionReason {
    Unknown,
    Inactive,
    NoSecret,
    WrongSecret,
    UndecryptableSecret,
    NotSigned,
    AgainstProfile,
    Used,
    NoCertificate,
    OtherCertificate,
    UntrustedCertificate,
    RevokedCertificate,
    UnknownRevocation,
    OtherMethod,
    Workload(WorkloadRejection),
}

impl RejectionReason {
    pub(super) const fn text(self) -> &'static str {
        match self {
            Self::Unknown => "no client of this realm has this id",
            Self::Inactive => "the client is inactive",
            Self::NoSecret => "the client sent no secret, and is not public",
            Self::WrongSecret => "the secret is wrong",
            Self::UndecryptableSecret => "the master key does not decrypt the client's secret: set the secret again",
            Self::NotSigned => {
                "neither key nor secret of the client has signed the assertion with the registered algorithm"
            }
            Self::AgainstProfile => {
                "FAPI 2.0 Security Profile: assertions are signed with PS256, ES256 or EdDSA, and their `aud` is the issuer"
            }
            Self::Used => "the assertion was used before",
            Self::NoCertificate => {
                "no client certificate has reached this server: see tls.client_certificate_hosts and trusted_proxies"
            }
            Self::OtherCertificate => "the client certificate is not the one that the client has registered",
            Self::UntrustedCertificate => {
                "the client certificate has expired, or is from none of the CAs in tls.client_ca"
            }
            Self::RevokedCertificate => "the client certificate is revoked",
            Self::UnknownRevocation => {
                "the client certificate may be revoked: tls.client_crl needs a current list of each CA in its chain"
            }
            Self::OtherMethod => "the client is registered for another authentication method",
            Self::Workload(rejection) => rejection.text(),
        }
    }

    pub(super) fn reason(self) -> FailureReason {
        match self {
            Self::Unknown => FailureReason::UserNotFound,
            Self::Inactive => FailureReason::UserInactive,
            Self::WrongSecret
            | Self::NotSigned
            | Self::OtherCertificate
            | Self::UntrustedCertificate
            | Self::RevokedCertificate
            | Self::UnknownRevocation => FailureReason::InvalidPassword,
            Self::Used
            | Self::UndecryptableSecret
            | Self::AgainstProfile
            | Self::NoSecret
            | Self::NoCertificate
            | Self::OtherMethod
            | Self::Workload(_) => FailureReason::LoginFailed,
        }
    }
}
