//! JWT bearer grant (RFC 7523 §2.1): a trusted issuer says who a user is, and what the user has consented to.
//!
//! | source        | requirement                                                      | implemented in  |
//! |---------------|------------------------------------------------------------------|-----------------|
//! | 7523 §3       | the issuer is an agent `TrustedJwtIssuer` of the realm           | `Issuer::find`  |
//! | AM            | or a script trusts it                                            | [`jwt_issuer`]  |
//! | 7523 §3       | signature, addressee, times; each assertion is used once         | [`foreign_jwt`] |
//! | AM            | `resourceOwnerIdentityClaim`, `allowedSubjects`                  | `Issuer::owner` |
//! | AM            | `consentedScopesClaim` limits the scope, if the assertion has it | `Issuer::limit` |
//! | RFC 7521 §4.1 | no refresh token: the client gets a new assertion                | [`grant`]       |

use crate::{
    api::{
        oauth2::{
            attributes::Attributes,
            client_keys::PartyKeys,
            error::{Code, Error, Result},
            foreign_jwt,
            grant_type::GrantType,
            issue::TokenResponse,
            scope, scope_policy,
            scripts::{jwt_issuer, scope::Purpose},
            token::TokenRequest,
            user_tokens::UserTokens,
        },
        rest::agents::flat::TRUSTED_JWT_ISSUER,
    },
    app::AppState,
    crypto::{jose::Signed, keys::Algorithm, secrets::new_grant_id},
    identity::{agents::by_unique, caller},
    state::{
        inheritance,
        principal::{named_user, user_key},
        views::Entry,
    },
};
use quorate_raft::{DocumentKey, OwnerId, RealmPath, grant_sets::Authorization};
use serde_json::{Map, Value};
use std::sync::Arc;

/// Issues tokens for an assertion of a trusted issuer.
///
/// # Errors
/// `invalid_grant` with what is wrong with the assertion. See also RFC 6749 §5.2.
pub async fn grant(asked: &TokenRequest<'_>) -> Result<TokenResponse> {
    let TokenRequest { http: request, client, settings, .. } = asked;
    let (app, realm) = (request.app, &request.realm);
    let whole =
        request.params.get("assertion").ok_or_else(|| Error::invalid_request("Missing parameter, 'assertion'"))?;
    let invalid = |says: &'static str| Error::new(Code::InvalidGrant, says);
    let signed = Signed::parse(whole).ok_or_else(|| invalid("JWT is not valid"))?;
    let name = signed.says("iss").unwrap_or_default();
    let issuer = match Issuer::find(app, realm, name) {
        None if !name.is_empty() => {
            let scripted = jwt_issuer::find(request, name).await?;
            scripted.map(|(keys, settings)| Issuer { name: name.into(), keys, settings })
        }
        agent => agent,
    };
    let issuer = issuer.ok_or_else(|| invalid("Unknown JWT issuer"))?;
    let keys = issuer.keys.keys_for(app, &signed).await;
    let claims = signed.verify(&keys, &Algorithm::ASYMMETRIC).ok_or_else(|| invalid("JWT signature is invalid"))?;
    let accepted = foreign_jwt::Rules::of(app, realm).check(app, realm, claims, whole).map_err(invalid)?;
    let owner = issuer.owner(claims).map_err(invalid)?;
    let key = named_user(realm, owner).map(|id| user_key(app.views(), realm, &id));
    let user = key.and_then(|key| Some((app.views().entry(&key)?, key)));
    let user = user.filter(|(entry, key)| caller::standing(app.views(), key, entry).active);
    let (entry, key) = user.ok_or_else(|| invalid("Not able to read user information."))?;
    let name = entry.user_name(&key.id);

    let profile = (client.id.as_str(), &*client.client);
    let scope = scope::requested(request, profile, settings, Purpose::AccessToken).await?;
    let scope = issuer.limit(claims, scope);
    let asker = scope_policy::Asker::User(name);
    let scope = scope_policy::without_consent(app, request.http, realm, profile, settings, scope, asker).await?;
    if !accepted.use_up((app, request.http), realm, "grant", &issuer.name).await? {
        return Err(invalid("JWT was used before"));
    }
    issue(asked, (&key, entry), scope).await
}

/// Issues tokens for `scope`, to which the user has consented in some other way. There is no refresh token.
///
/// # Errors
/// `server_error` if tokens cannot be issued in the configured form.
pub async fn issue(
    asked: &TokenRequest<'_>,
    (key, entry): (&DocumentKey, Arc<Entry>),
    scope: Vec<Arc<str>>,
) -> Result<TokenResponse> {
    let TokenRequest { http: request, client, .. } = asked;
    let app = request.app;
    let name = entry.user_name(&key.id);
    let authorization = Arc::new(Authorization {
        realm: request.realm.clone(),
        client: client.id.clone(),
        client_fence: client.fence,
        owner: OwnerId::from(name),
        owner_fence: caller::standing(app.views(), key, &entry).fence,
        scope: scope.clone(),
        issuer: request.issuer().into(),
        grant: new_grant_id(client.fence),
        redirect_uri: "".into(),
        redirect_uri_sent: false,
        challenge: None,
        nonce: None,
        details: None,
        acr: None,
        auth_level: 0,
        auth_time: app.views().now().unix_secs(),
    });
    UserTokens::prepare(asked, GrantType::JwtBearer, authorization, entry, scope).await?.issue().await
}

/// Trusted issuer, with what it may say.
struct Issuer {
    name: Box<str>,
    keys: Arc<PartyKeys>,
    settings: Value,
}

impl Issuer {
    fn find(app: &AppState, realm: &RealmPath, name: &str) -> Option<Self> {
        let views = app.views();
        let entry: Arc<Entry> = by_unique(views, realm, TRUSTED_JWT_ISSUER.id, name).filter(|_| !name.is_empty())?;
        let group = inheritance::group(views, &entry);
        let settings = inheritance::merged(entry.json(), group.as_deref().map(Entry::json)).into_owned();
        Some(Self { name: name.into(), keys: PartyKeys::of_agent(views, &entry), settings })
    }

    fn said(&self) -> Attributes<'_> {
        Attributes::of(&self.settings)
    }

    /// Returns the name of the user whom the assertion is about.
    fn owner<'c>(&self, claims: &'c Map<String, Value>) -> std::result::Result<&'c str, &'static str> {
        let text = |name: &str| claims.get(name).and_then(Value::as_str).filter(|text| !text.is_empty());
        text("sub").ok_or("JWT is not valid")?;
        let owner = text(self.said().text("resourceOwnerIdentityClaim").unwrap_or("sub")).ok_or("JWT is not valid")?;
        let allowed = self.said().list("allowedSubjects").filter(|names| !names.is_empty());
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
