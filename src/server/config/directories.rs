//! Settings for LDAP directories.

use super::{reader::Reader, tls::check_certificates};
use quorate_base::text::egress::AllowedHost;
use quorate_outbound::ldap;
use std::path::PathBuf;

/// Settings for LDAP directories.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Directories {
    /// Directory servers that realms may use.
    pub servers: ldap::DirectorySettings,
    /// File of CAs that directory servers may have in addition to the system's.
    pub ca: Option<PathBuf>,
}

impl Directories {
    pub(super) fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let allowed_hosts = reader.list("directories.allowed_hosts", str::parse::<AllowedHost>);
        let public_hosts = reader.switch("directories.public_hosts");
        let ca = reader.path("directories.ca");
        if let Some(Some(ca)) = &ca {
            check_certificates(reader, "directories.ca", ca)?;
        }
        let servers = ldap::DirectorySettings {
            allowed_hosts: allowed_hosts?,
            public_hosts: public_hosts?,
            ..Default::default()
        };
        Some(Self { servers, ca: ca? })
    }
}
