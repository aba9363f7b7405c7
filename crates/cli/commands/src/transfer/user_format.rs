//! Formats of files with the users of other systems. The crate `quorate-migrate` detects and reads them.

use std::{fmt, path::Path};

/// Returns the format of a file; `None` if it has no users of another system.
pub type DetectUsers = fn(&Path) -> Option<Format>;

/// Format of a file with users.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// RFC 2849.
    Ldif,
    /// A table with a header.
    Csv,
    /// One JSON object for each user, in lines or in an array.
    Auth0,
    /// Export of a realm, or one of its files with users.
    Keycloak,
}

impl fmt::Display for Format {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Ldif => "an LDIF file",
            Self::Csv => "a CSV file",
            Self::Auth0 => "an Auth0 export",
            Self::Keycloak => "a Keycloak export",
        })
    }
}
