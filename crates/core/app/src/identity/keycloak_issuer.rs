//! The issuer that a realm had in Keycloak: the origin of its base URL, and a path such as `/realms/shop` (ADR 81).
//!
//! The path ends with the name of its realm, so no realm can take the issuer of another.

use crate::{
    app::AppState,
    state::{layers::PROVIDER, views::Object},
};
use quorate_base::text::percent;
use quorate_raft::{Kind, RealmPath};

/// Section and name of the provider's attribute with the path.
pub const SETTING: (&str, &str) = ("advancedOAuth2Config", "keycloakIssuerPath");

const REALMS: &str = "/realms/";

/// First segments of this server's own paths, if its context path is empty.
const OWN_PREFIXES: [&str; 5] = ["json", "oauth2", "scim", "ssf", "uma"];

/// A path that starts with `/realms/NAME`, or with one segment before that.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeycloakPath<'p> {
    /// Path of the issuer.
    pub issuer: &'p str,
    /// Rest of the path, with its leading slash.
    pub rest: &'p str,
    name: &'p str,
}

impl<'p> KeycloakPath<'p> {
    /// Splits a path; `None` if it has another form.
    pub fn parse(path: &'p str) -> Option<Self> {
        let below = path.strip_prefix(REALMS).or_else(|| {
            let (prefix, below) = path.strip_prefix('/')?.split_once('/')?;
            below.strip_prefix("realms/").filter(|_| !prefix.is_empty() && !OWN_PREFIXES.contains(&prefix))
        })?;

        let (name, rest) = below.split_at(below.find('/').unwrap_or(below.len()));
        let issuer = path.strip_suffix(rest)?;
        (!name.is_empty()).then_some(Self { issuer, rest, name })
    }

    /// Returns the realm that the path names, which may not exist.
    pub fn named_realm(self) -> Option<RealmPath> {
        let name = percent::decode(self.name).filter(|name| !name.contains('/'))?;
        Some(format!("/{name}").into())
    }

    /// Returns the realm that has this issuer.
    pub fn realm(self, app: &AppState) -> Option<RealmPath> {
        let realm = app.views().realms.path(self.named_realm()?.as_str())?;
        (configured(app, &realm)? == self.issuer).then_some(realm)
    }
}

fn configured(app: &AppState, realm: &RealmPath) -> Option<String> {
    let provider = app.document(realm, Kind::Service, PROVIDER)?;
    provider.json()[SETTING.0][SETTING.1].as_str().map(str::to_owned)
}

/// Whether `text` is a valid value of the attribute, for some realm.
pub fn is_valid(text: &str) -> bool {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"/-._~%".contains(&byte));
    is_plain && KeycloakPath::parse(text).is_some_and(|path| path.rest.is_empty())
}

/// Checks the attribute in the settings of a realm's provider.
///
/// # Errors
/// If the path names another realm.
pub fn check(app: &AppState, realm: &RealmPath, provider: &Object) -> Result<(), &'static str> {
    let path = provider.get(SETTING.0).and_then(|section| section[SETTING.1].as_str());
    if path.is_none_or(|path| path.is_empty() || names(app, path, realm)) {
        return Ok(());
    }
    Err("keycloakIssuerPath must end with the name of this realm, which must be directly below the top-level realm")
}

/// Whether the path of an issuer names `realm`.
fn names(app: &AppState, path: &str, realm: &RealmPath) -> bool {
    let named = KeycloakPath::parse(path).and_then(KeycloakPath::named_realm);
    named.and_then(|named| app.views().realms.path(named.as_str())).as_ref() == Some(realm)
}

/// Returns the path of the realm's issuer, if it responds at Keycloak's paths.
pub fn path_of(app: &AppState, realm: &RealmPath) -> Option<String> {
    configured(app, realm).filter(|path| names(app, path, realm))
}

/// Returns the realm whose path ends the URL `issuer`, whatever its origin is.
pub(super) fn realm_in(app: &AppState, issuer: &str) -> Option<RealmPath> {
    let (_, after_scheme) = issuer.split_once("://")?;
    let path = KeycloakPath::parse(after_scheme.get(after_scheme.find('/')?..)?)?;
    path.realm(app).filter(|_| path.rest.is_empty())
}
