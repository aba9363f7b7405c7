//! Settings for outgoing mail.

use super::{reader::Reader, tls::check_certificates};
use quorate_base::text::egress::AllowedHost;
use quorate_outbound::mail;
use std::path::PathBuf;

/// Settings for outgoing mail.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mail {
    /// Mail servers that realms may use.
    pub servers: mail::MailerSettings,
    /// File of CAs that mail servers may have in addition to the system's.
    pub ca: Option<PathBuf>,
}

impl Mail {
    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let allowed_hosts = reader.list("mail.allowed_hosts", str::parse::<AllowedHost>);
        let public_hosts = reader.switch("mail.public_hosts");
        let ca = reader.path("mail.ca");
        if let Some(Some(ca)) = &ca {
            check_certificates(reader, "mail.ca", ca)?;
        }
        let servers =
            mail::MailerSettings { allowed_hosts: allowed_hosts?, public_hosts: public_hosts?, ..Default::default() };
        Some(Self { servers, ca: ca? })
    }
}
