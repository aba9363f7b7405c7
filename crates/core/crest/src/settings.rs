//! The service *REST APIs*: defaults for requests that leave something unspecified. Administrators change it at
//! `global-config/services/rest`. It is read for every request; attributes that are not stored have the values of a new
//! installation.
//!
//! | attribute                | values                          | used in                       |
//! |--------------------------|---------------------------------|-------------------------------|
//! | `defaultVersion`         | `Latest`, `Oldest`, `None`      | [`RestSettings::select`]          |
//! | `defaultProtocolVersion` | `Latest`, `Oldest`, `None`      | [`RestSettings::accepted`]        |
//! | `warningHeader`          | boolean                         | [`crate::response::warn`]     |
//! | `csrfFilterEnabled`      | boolean                         | [`crate::request::forgeable`] |
//! | `descriptionsState`      | `STATIC`, `DYNAMIC`, `DISABLED` | `rest::descriptors`           |

use crate::{
    error::Error,
    version::{Accepted, Protocol, Version, select},
};
use actix_web::{HttpRequest, web::Data};
use quorate_app::{app::AppState, state::views::Remembered};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::Value;
use std::sync::LazyLock;

/// Id of the document.
pub const ID: &str = "rest";

/// Key of the settings document.
pub static KEY: LazyLock<DocumentKey> = LazyLock::new(|| DocumentKey::new(&RealmPath::root(), Kind::GlobalService, ID));

/// Version for callers that name none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unversioned {
    /// The newest version.
    Latest,
    /// The oldest version.
    Oldest,
    /// No version: 400.
    None,
}

impl Unversioned {
    fn of(value: Option<&Value>) -> Self {
        match value.and_then(Value::as_str) {
            Some("Oldest") => Self::Oldest,
            Some("None") => Self::None,
            _ => Self::Latest,
        }
    }
}

/// Parsed settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RestSettings {
    /// Default version of resources.
    pub version: Unversioned,
    /// Default version of the protocol.
    pub protocol: Unversioned,
    /// Whether callers that name no version get a warning.
    pub warns: bool,
    /// Whether changes need a header that forms on other sites cannot send.
    pub csrf: bool,
    /// Whether API descriptors are available.
    pub described: bool,
}

impl Default for RestSettings {
    fn default() -> Self {
        Self { version: Unversioned::Latest, protocol: Unversioned::Latest, warns: false, csrf: true, described: true }
    }
}

impl From<&Value> for RestSettings {
    fn from(stored: &Value) -> Self {
        Self {
            version: Unversioned::of(stored.get("defaultVersion")),
            protocol: Unversioned::of(stored.get("defaultProtocolVersion")),
            warns: stored.get("warningHeader") == Some(&Value::Bool(true)),
            csrf: stored.get("csrfFilterEnabled") != Some(&Value::Bool(false)),
            described: stored.get("descriptionsState").and_then(Value::as_str) != Some("DISABLED"),
        }
    }
}

fn unversioned() -> Error {
    Error::bad_request("No requested version specified and behavior set to NONE.")
}

impl RestSettings {
    /// Returns the current settings from this node's views. Cached, because every request needs them.
    pub fn of(app: &AppState) -> Self {
        thread_local! {
            static KNOWN: Remembered<RestSettings> = const { Remembered::new() };
        }
        let made =
            || app.views().entry(&KEY).map_or_else(Self::default, |entry| *entry.typed(|stored| Self::from(stored)));
        KNOWN.with(|known| known.get(app.views(), made))
    }

    /// Returns the current settings for the application that handles `request`.
    pub fn for_request(request: &HttpRequest) -> Self {
        request.app_data::<Data<AppState>>().map_or_else(Self::default, |app| Self::of(app))
    }

    /// Returns the versions in the header, or the defaults.
    ///
    /// # Errors
    /// 400 if the header is invalid, or if it must name a protocol version but does not.
    pub fn accepted(&self, header: Option<&str>) -> Result<Accepted, Error> {
        let accepted = Accepted::parse(header)?;
        Ok(match self.protocol {
            _ if accepted.protocol_named => accepted,
            Unversioned::Latest => accepted,
            Unversioned::Oldest => Accepted { protocol: Protocol::V1_0, ..accepted },
            Unversioned::None => return Err(unversioned()),
        })
    }

    /// Selects the version of a resource.
    ///
    /// # Errors
    /// 404 if no version matches; 400 if the caller must name a version but has not.
    pub fn select(&self, offered: &[Version], asked: Option<Version>) -> Result<Version, Error> {
        match (asked, self.version) {
            (Some(_), _) | (None, Unversioned::Latest) => select(offered, asked),
            (None, Unversioned::Oldest) => offered.iter().min().copied().ok_or_else(Error::not_found),
            (None, Unversioned::None) => Err(unversioned()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn who_names_no_version_gets_the_configured_one() {
        let offered = [Version(1, 2), Version(2, 1), Version(3, 0)];
        let none = Err("No requested version specified and behavior set to NONE.".to_owned());
        for (stored, version, protocol) in [
            (json!({}), Ok(Version(3, 0)), Ok(Protocol::V2_1)),
            (json!({"defaultVersion": "Latest"}), Ok(Version(3, 0)), Ok(Protocol::V2_1)),
            (json!({"defaultVersion": "Oldest"}), Ok(Version(1, 2)), Ok(Protocol::V2_1)),
            (json!({"defaultVersion": "None"}), none.clone(), Ok(Protocol::V2_1)),
            (json!({"defaultProtocolVersion": "Oldest"}), Ok(Version(3, 0)), Ok(Protocol::V1_0)),
            (json!({"defaultProtocolVersion": "None"}), Ok(Version(3, 0)), none.clone().map(|_| Protocol::V1_0)),
        ] {
            let settings = RestSettings::from(&stored);
            let told = |error: Error| error.message().to_owned();
            assert_eq!(settings.select(&offered, None).map_err(told), version, "{stored}");
            assert_eq!(settings.accepted(Some("resource=1.0")).map(|a| a.protocol).map_err(told), protocol, "{stored}");
            // A version in the request has precedence.
            assert_eq!(settings.select(&offered, Some(Version(2, 0))).map_err(told), Ok(Version(2, 1)));
            let named = settings.accepted(Some("protocol=2.0,resource=1.0"));
            assert_eq!(named.map(|a| a.protocol).map_err(told), Ok(Protocol::V2_0), "{stored}");
        }
    }

    #[test]
    fn what_is_not_stored_is_as_shipped() {
        assert_eq!(RestSettings::from(&json!({})), RestSettings::default());
        assert_eq!(RestSettings::from(&json!("nonsense")), RestSettings::default());
        let changed = RestSettings::from(&json!({
            "warningHeader": true, "csrfFilterEnabled": false, "descriptionsState": "DISABLED",
        }));
        assert_eq!(changed, RestSettings { warns: true, csrf: false, described: false, ..RestSettings::default() });
        assert!(RestSettings::from(&json!({"descriptionsState": "DYNAMIC"})).described);
    }
}
