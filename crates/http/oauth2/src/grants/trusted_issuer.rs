//! Issuers whose assertions about users a realm trusts (RFC 7521 §5.2), as JWT or in SAML.
//!
//! | source | requirement                                                      | implemented in          |
//! |--------|------------------------------------------------------------------|-------------------------|
//! | AM     | the issuer is an agent `TrustedJwtIssuer` of the realm           | [`TrustedIssuer::find`] |
//! | AM     | `resourceOwnerIdentityClaim`, `allowedSubjects`                  | `TrustedIssuer::owner`  |
//! | AM     | `consentedScopesClaim` limits the scope, if the assertion has it | `TrustedIssuer::limit`  |

use super::jwt_bearer;
use crate::{
    request::Request,
    scope::{self, scope_policy},
    scripts::{jwt_issuer, scope::Purpose},
    tokens::admission::TokenRequest,
};
use quorate_app::{
    app::AppState,
    identity::{
        agents::{TRUSTED_JWT_ISSUER, by_unique},
        caller,
        login::Login,
        party_keys::PartyKeys,
    },
    state::{
        inheritance,
        principal::{is_administrator, resolve_user},
        settings::Attributes,
        views::Entry,
    },
};
use quorate_authn::providers::login::{UnknownTime, assumes_fresh_logins, auth_time};
use quorate_crypto::jose::RegisteredClaims;
use quorate_raft::{DocumentKey, RealmPath};
use quorate_tokens::error::{Code, Error, Result};
use serde_json::{Map, Value};
use std::sync::Arc;

/// Active user for whom an issuer vouches.
pub struct AssertedUser {
    /// Key of the user's document.
    pub key: DocumentKey,
    /// The document.
    pub entry: Arc<Entry>,
    /// The user's login at the issuer.
    pub login: Login<'static>,
    /// Scope that the client gets.
    pub scope: Vec<Arc<str>>,
}

/// Trusted issuer, with what it may say.
pub struct TrustedIssuer {
    /// Keys that sign its JWTs.
    pub keys: Arc<PartyKeys>,
    settings: Value,
}

impl TrustedIssuer {
    /// Returns the issuer with this name.
    pub fn find(app: &AppState, realm: &RealmPath, name: &str) -> Option<Self> {
        let views = app.views();
        let entry: Arc<Entry> = by_unique(views, realm, TRUSTED_JWT_ISSUER, name).filter(|_| !name.is_empty())?;
        let group = inheritance::group(views, &entry);
        let settings = inheritance::merged(entry.json(), group.as_deref().map(Entry::json)).into_owned();
        Some(Self { keys: PartyKeys::of_agent(views, &entry), settings })
    }

    /// Returns the issuer of a JWT: an agent, or else one that a script trusts.
    ///
    /// # Errors
    /// If a script fails.
    pub async fn of_jwt(request: &Request<'_>, name: &str) -> Result<Option<Self>> {
        Ok(match Self::find(request.app, &request.realm, name) {
            None if !name.is_empty() => {
                jwt_issuer::find(request, name).await?.map(|(keys, settings)| Self { keys, settings })
            }
            agent => agent,
        })
    }

    /// Returns the certificates whose keys sign its SAML assertions.
    pub fn saml_certificates(&self) -> Vec<&str> {
        self.attributes().list("samlCertificates").unwrap_or_default()
    }

    /// Returns user and scope for the claims of a verified assertion.
    ///
    /// # Errors
    /// `invalid_grant` if the issuer may not speak for the user, or there is none; `invalid_scope`.
    pub async fn asserted_user(&self, asked: &TokenRequest<'_>, claims: &Map<String, Value>) -> Result<AssertedUser> {
        let TokenRequest { http: request, client, settings, .. } = asked;
        let (app, realm) = (request.app, &request.realm);
        let invalid = |description: &'static str| Error::new(Code::InvalidGrant, description);
        let owner = self.owner(claims).map_err(invalid)?;
        // Lesser administrators write issuers.
        let key = resolve_user(app.views(), realm, owner).filter(|key| !is_administrator(key));
        let user = key.and_then(|key| Some((app.views().entry(&key)?, key)));
        let user = user.filter(|(entry, key)| caller::account_state(app.views(), key, entry).active);
        let (entry, key) = user.ok_or_else(|| invalid("Not able to read user information."))?;
        let name = entry.spelled_id(&key.id);

        let profile = (client.id.as_str(), &*client.client);
        let scope = scope::requested(request, profile, settings, Purpose::AccessToken).await?;
        let scope = self.limit(claims, scope);
        let now = app.views().now();
        let time = match auth_time(claims, now) {
            Err(UnknownTime::Missing) if assumes_fresh_logins(app.views(), realm) => Some(now),
            reported => reported.ok(),
        };
        let login = jwt_bearer::login(app, &key, time);
        let asker = scope_policy::PolicySubject::User(name, login);
        let scope = scope_policy::without_consent(app, request.http, realm, profile, settings, scope, asker).await?;
        Ok(AssertedUser { key, entry, login, scope })
    }

    fn attributes(&self) -> Attributes<'_> {
        Attributes::of(&self.settings)
    }

    /// Returns the name of the user whom the assertion is about.
    fn owner<'c>(&self, claims: &'c Map<String, Value>) -> std::result::Result<&'c str, &'static str> {
        let text = |name: &str| claims.get(name).and_then(Value::as_str).filter(|text| !text.is_empty());
        RegisteredClaims::of(claims).sub.value().filter(|sub| !sub.is_empty()).ok_or("JWT is not valid")?;
        let owner = text(self.attributes().text("resourceOwnerIdentityClaim").unwrap_or("sub"));
        let owner = owner.ok_or("The assertion does not name the resource owner")?;
        let allowed = self.attributes().list("allowedSubjects").filter(|names| !names.is_empty());
        match allowed.is_none_or(|names| names.contains(&owner)) {
            true => Ok(owner),
            false => Err("Issuer is not authorized to grant consent for this subject"),
        }
    }

    /// Returns the part of `scope` that the user has consented to. Without the claim, it is all.
    fn limit(&self, claims: &Map<String, Value>, mut scope: Vec<Arc<str>>) -> Vec<Arc<str>> {
        // An empty name means that consent is not limited.
        let claim = self.settings.get("consentedScopesClaim").and_then(Value::as_str).unwrap_or("scope");
        let consented = claims.get(claim).filter(|_| !claim.is_empty());
        match consented {
            None | Some(Value::Null) => {}
            Some(Value::String(names)) => scope.retain(|scope| names.split(' ').any(|name| *name == **scope)),
            Some(Value::Array(names)) => scope.retain(|scope| names.iter().any(|name| *name == **scope)),
            Some(_) => scope.clear(),
        }
        scope
    }
}
