//! Which realm an issuer belongs to. A realm may sign with any issuer but those of other realms.
//!
//! | issuer                                                                | belongs to                          |
//! |-----------------------------------------------------------------------|-------------------------------------|
//! | a base URL of a realm, `/oauth2`, and that realm's path or alias      | that realm                          |
//! | the origin of a realm's base URL, and its `keycloakIssuerPath`        | that realm                          |
//! | `issuer` or `exchangeIssuer` of the service `microservices`           | the realms that have configured it  |
//! | anything else                                                         | no realm                            |
//!
//! No realm can be named `oauth2`, so the end of an issuer names its realm, whatever base URL another realm configures.

use crate::{
    app::AppState,
    identity::{
        base_url::BaseUrl,
        keycloak_issuer,
        realms::{self, InPath},
    },
    state::settings::Attributes,
};
use quorate_base::text::percent;
use quorate_crypto::keys::IssuerPolicy;
use quorate_raft::{Kind, RealmPath};

/// Id of the service with custom issuers.
pub const MICROSERVICES: &str = "microservices";

/// Its attributes with custom issuers.
pub const CUSTOM_ISSUERS: [&str; 2] = ["issuer", "exchangeIssuer"];

/// Path of the OAuth 2.0 provider below a base URL.
const PROVIDER_PATH: &str = "/oauth2";

/// Realm to which an issuer belongs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum IssuerOwner {
    /// It is the issuer of this realm's provider.
    Provider(RealmPath),
    /// This realm has configured it as a custom issuer.
    Custom(RealmPath),
}

/// The issuers with which a realm may sign, according to the local views.
#[derive(Clone, Copy)]
pub struct RealmIssuers<'i> {
    app: &'i AppState,
    realm: &'i RealmPath,
}

impl<'i> RealmIssuers<'i> {
    /// Returns the policy for `realm`.
    pub const fn new(app: &'i AppState, realm: &'i RealmPath) -> Self {
        Self { app, realm }
    }

    /// Returns the other realm to which `issuer` belongs; `None` if this realm may use it. The realm's own issuers are
    /// recognized without a scan of all realms.
    pub fn other_owner(self, issuer: &str) -> Option<IssuerOwner> {
        match keycloak_issuer::realm_in(self.app, issuer) {
            Some(realm) if realm == *self.realm => return None,
            Some(realm) if BaseUrl::has_issued(self.app, &realm, issuer) => return Some(IssuerOwner::Provider(realm)),
            _ => {}
        }

        match self.named_realm(issuer) {
            Some((_, realm)) if realm == *self.realm => return None,
            Some((base, realm)) if BaseUrl::may_be_of(self.app, &realm, base, self.realm) => {
                return Some(IssuerOwner::Provider(realm));
            }
            _ if has_custom_issuer(self.app, self.realm, issuer) => return None,
            _ => {}
        }
        let below = self.app.views().rows(&RealmPath::root(), Kind::Realm);
        let mut all = below.iter().map(|row| RealmPath(row.id.clone())).chain([RealmPath::root()]);
        all.find(|realm| has_custom_issuer(self.app, realm, issuer)).map(IssuerOwner::Custom)
    }

    /// Splits an issuer of the form `{base URL}/oauth2{realm}`, if that realm exists.
    fn named_realm(self, issuer: &str) -> Option<(&str, RealmPath)> {
        let (base, path) = issuer.rmatch_indices(PROVIDER_PATH).find_map(|(at, _)| {
            let path = issuer.get(at + PROVIDER_PATH.len()..)?;
            (path.is_empty() || path.starts_with('/')).then_some((issuer.get(..at)?, path))
        })?;
        let path = percent::decode(path)?;
        let addressed = realms::address(&path, str::is_empty).filter(|addressed| addressed.rest.is_empty())?;
        let names = &self.app.views().realms;
        let realm = match addressed.realm {
            InPath::Nothing => RealmPath::root(),
            InPath::Absolute(path) | InPath::Relative(path) | InPath::Legacy(path) => {
                names.path(path.as_str()).or_else(|| names.alias(path.as_str().trim_start_matches('/')))?
            }
        };
        Some((base, realm))
    }
}

impl IssuerPolicy for RealmIssuers<'_> {
    fn allows(&self, issuer: &str) -> bool {
        let Some(owner) = self.other_owner(issuer) else { return true };
        tracing::warn!(realm = %self.realm, issuer, ?owner, "JWT not signed: its issuer belongs to another realm");
        false
    }
}

/// Whether `realm` has configured `issuer` as a custom issuer.
pub fn has_custom_issuer(app: &AppState, realm: &RealmPath, issuer: &str) -> bool {
    let service = app.document(realm, Kind::Service, MICROSERVICES);
    service.is_some_and(|service| {
        CUSTOM_ISSUERS.iter().any(|name| Attributes::of(service.json()).text(name) == Some(issuer))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        app::{put, site::SiteSettings},
        testing::{app_with, site_settings},
    };
    use quorate_raft::{DocumentKey, Precondition};
    use serde_json::json;

    #[actix_web::test]
    async fn every_spelling_of_an_issuer_belongs_to_its_realm() {
        let (app, _) =
            app_with(Default::default(), SiteSettings { base_url_from_request: true, ..site_settings() }).await;
        let fixed =
            json!({"source": "FIXED_VALUE", "fixedValue": "https://login.example.org/sso", "contextPath": "/x"});
        for (realm, kind, id, body) in [
            ("/", Kind::Realm, "/alpha", json!({"aliases": ["alpha.example.com", "first"]})),
            ("/", Kind::Realm, "/alpha/eu", json!({})),
            ("/", Kind::Realm, "/beta", json!({"aliases": ["beta.example.com"]})),
            ("/alpha", Kind::Service, "baseurl", json!({"contextPath": "/auth"})),
            ("/alpha/eu", Kind::Service, "baseurl", fixed),
            ("/alpha", Kind::Service, MICROSERVICES, json!({"exchangeIssuer": "urn:alpha"})),
        ] {
            let write = put(DocumentKey::new(&realm.into(), kind, id), Precondition::Any, &body, Vec::new(), false);
            crate::testing::write(&app, vec![write]).await.expect("writes");
        }
        let beta = RealmPath::from("/beta");
        let provider = |realm: &str| Some(IssuerOwner::Provider(realm.to_owned().into()));
        for (issuer, owner) in [
            ("https://am.example.com:8443/am/oauth2", provider("/")),
            ("https://am.example.com:8443/am/oauth2/realms/root", provider("/")),
            ("https://beta.example.com/am/oauth2", provider("/")),
            ("https://am.example.com:8443/am/oauth2/alpha", provider("/alpha")),
            ("HTTPS://AM.example.com:8443/am/oauth2/realms/root/realms/Alpha/", provider("/alpha")),
            ("https://am.example.com:8443/auth/oauth2/realms/alpha", provider("/alpha")),
            ("https://am.example.com:8443/am/oauth2/first", provider("/alpha")),
            ("https://alpha.example.com:443/auth/oauth2/alpha", provider("/alpha")),
            ("http://beta.example.com:8443/auth/oauth2/alpha", provider("/alpha")),
            ("https://login.example.org/sso/x/oauth2/realms/root/realms/alpha/realms/eu", provider("/alpha/eu")),
            ("https://login.example.org:443/sso/x/oauth2/alpha/eu", provider("/alpha/eu")),
            ("urn:alpha", Some(IssuerOwner::Custom("/alpha".into()))),
            ("https://am.example.com:8443/am/oauth2/beta", None),
            ("https://am.example.com:8443/am/oauth2/alpha/oauth2/beta", None),
            ("https://am.example.com:8443/am/oauth2/gamma", None),
            ("https://am.example.com:8443/am/service", None),
            ("https://login.example.org/sso/x/oauth2", None),
            ("https://former.example.com/am/oauth2", None),
            ("orders", None),
        ] {
            assert_eq!(RealmIssuers::new(&app, &beta).other_owner(issuer), owner, "{issuer}");
        }
    }
}
