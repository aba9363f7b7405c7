//! ID tokens (OpenID Connect Core §2).
//!
//! | source                        | requirement                                                 | implemented in           |
//! |-------------------------------|-------------------------------------------------------------|--------------------------|
//! | OIDC Core §2                  | `iss`, `sub`, `aud`, `exp`, `iat`, `auth_time`, `nonce`     | `Claims`                 |
//! | OIDC Core §2                  | `acr` and `amr` tell how the user logged in                 | `Claims`                 |
//! | OIDC Core §3.1.3.6, §3.3.2.11 | `at_hash` and `c_hash` for what is issued together          | [`IdToken::sign`]        |
//! | FAPI 1.0 Advanced §5.2.2.1    | `s_hash` for the parameter `state`                          | [`IdToken::sign`]        |
//! | OIDC Core §8                  | the subject is the client's                                 | [`IdToken::sign`]        |
//! | AM                            | AM's additional claims; `c_hash` also at the token endpoint | `Claims`                 |
//! | OIDC Core §5.4                | user claims if there is no access token to get them with    | [`IdTokenDraft::claims`] |
//! | AM                            | user claims where configured or requested                   | [`IdTokenDraft::claims`] |
//! | RFC 8693 §4.4                 | `may_act`: who may act for the subject                      | [`IdTokenDraft::claims`] |
//! | OIDC Core §3.1.2.1            | a token that comes back as hint may have expired            | [`Hint`]                 |

use super::{
    signer::{self, Signer},
    user_claims::UserClaims,
};
use crate::{
    client_auth::authenticated::AuthenticatedClient,
    exchange::{id_token_grant, may_act},
    oidc::user_claims::add_configured,
    request::Request,
    scripts,
};
use quorate_app::{
    app::AppState,
    identity::{base_url::BaseUrl, names},
    state::principal::user_id,
};
use quorate_crypto::jose::RegisteredClaims;
use quorate_raft::{RealmPath, Timestamp, events::Whose};
use quorate_tokens::{
    client_based,
    details::{Details, ParsedAuthorization},
    error::Result,
    group_claims,
    login_claim::LoginClaim,
    session_reference::SessionReference,
    settings::{
        claim_mappings::Place,
        client::Client,
        grant_type::GrantType,
        openid::SubjectType,
        provider::{Provider, TokenSettings},
    },
    standard_claims::{EMAIL_VERIFIED, GROUPS},
    token_subject::TokenSubject,
};
use serde::Serialize;
use serde_json::{Map, Value, json};

/// Value of `tokenName`, which keeps ID tokens from being accepted as another kind of token.
const ID_TOKEN: &str = "id_token";

/// Claim that refers to the session.
const OPS: &str = "org.forgerock.openidconnect.ops";

/// ID token before anything is issued. Scripts may fail, so they run now.
pub struct IdTokenDraft<'d> {
    /// Token request, or authorization request.
    pub request: &'d Request<'d>,
    /// The realm's provider.
    pub provider: &'d Provider,
    /// Id and profile of the client.
    pub client: (&'d str, &'d Client),
    /// Settings that apply to the client.
    pub settings: &'d TokenSettings,
    /// Authorization by the resource owner.
    pub authorization: &'d ParsedAuthorization,
    /// The owner's document.
    pub profile: &'d Value,
    /// Whether the client gets neither an access token nor a code for one.
    pub is_all_it_gets: bool,
}

impl IdTokenDraft<'_> {
    /// Returns the claims about the user, and who may act for the subject.
    ///
    /// # Errors
    /// `invalid_request` if a script refuses; `server_error` if it fails.
    pub async fn claims(&self) -> Result<Map<String, Value>> {
        let Self { request, provider, client, settings, authorization, profile, .. } = *self;
        let (owner, Details { id_token: requested, basis, .. }) =
            (authorization.owner.as_str(), authorization.details());
        // Without an access token, now or for the code, the client cannot ask for userinfo (OpenID Connect Core §5.4).
        let by_scope = provider.always_add_claims || client.1.openid.has_scope_claims || self.is_all_it_gets;
        let scope = if by_scope { &*authorization.scope } else { &[] };
        let mut claims = Map::new();
        if by_scope || !requested.is_empty() || !settings.overridable.is_empty() {
            let wanted = UserClaims { request, provider, client, settings, owner, profile, scope, requested };
            claims = wanted.compute().await?;
        }
        if !by_scope {
            claims.retain(|name, _| {
                requested.contains(name)
                    || settings.overridable.contains(name)
                    || (name == EMAIL_VERIFIED && requested.contains("email"))
            });
        }

        // The standard claim `groups` is added again with its record, so that it follows the user's groups.
        let had_standard_groups = request.script_of(&settings.claims).is_none() && claims.remove(GROUPS).is_some();
        let wants_groups = had_standard_groups || group_claims::is_in_scope(&authorization.scope);
        add_configured(&mut claims, request, client, (owner, wants_groups), &authorization.scope, Place::IdToken);

        if client.1.keycloak.is_some() {
            claims.insert("typ".into(), "ID".into());
        }

        let token = || {
            json!({
                "clientId": client.0,
                "owner": owner,
                "realm": authorization.realm.as_str(),
                "scope": authorization.scope,
                "authTime": authorization.auth_time,
                "authLevel": authorization.auth_level,
                "tokenName": ID_TOKEN,
                "nonce": authorization.nonce,
                "claims": {"sub": owner, "aud": client.0, "azp": client.0, "iss": authorization.issuer},
            })
        };
        let (subject, plugin) = (TokenSubject::of(authorization, basis), &settings.may_act.id_token);
        let may_act = scripts::may_act::decide(request, client, subject, plugin, token).await?;
        claims.extend(may_act.map(|value| (may_act::CLAIM.to_owned(), value)));
        Ok(claims)
    }
}

/// Input for an ID token.
pub struct IdToken<'t> {
    /// Shared application state.
    pub app: &'t AppState,
    /// The realm.
    pub realm: &'t RealmPath,
    /// Its provider.
    pub provider: &'t Provider,
    /// Client that gets the token.
    pub client: &'t AuthenticatedClient,
    /// Settings that apply to the client.
    pub settings: &'t TokenSettings,
    /// Authorization by the resource owner.
    pub authorization: &'t ParsedAuthorization,
    /// Result of [`IdTokenDraft::claims`].
    pub claims: Map<String, Value>,
    /// Code that is issued with the ID token, or that was redeemed for it.
    pub code: Option<&'t str>,
    /// Access token that is issued with the ID token; empty if there is none.
    pub access_token: &'t str,
    /// Time of issue, log time.
    pub issued: Timestamp,
}

#[derive(Serialize)]
struct Claims<'t> {
    #[serde(skip_serializing_if = "Option::is_none")]
    at_hash: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    c_hash: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    s_hash: Option<String>,
    sub: &'t str,
    #[serde(skip_serializing_if = "Option::is_none")]
    subname: Option<&'t str>,
    #[serde(rename = "auditTrackingId")]
    audit_tracking_id: String,
    iss: &'t str,
    #[serde(rename = "tokenName")]
    token_name: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    sid: Option<String>,
    aud: &'t str,
    azp: &'t str,
    #[serde(skip_serializing_if = "Option::is_none")]
    acr: Option<&'t str>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    amr: &'t [Box<str>],
    #[serde(rename = "org.forgerock.openidconnect.ops", skip_serializing_if = "Option::is_none")]
    ops: Option<String>,
    /// Absent if the time of the login is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    auth_time: Option<u64>,
    realm: &'t str,
    #[serde(skip_serializing_if = "Option::is_none")]
    nonce: Option<&'t str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    act: Option<&'t Value>,
    #[serde(rename = "authGrant", skip_serializing_if = "Option::is_none")]
    auth_grant: Option<String>,
    exp: u64,
    iat: u64,
    #[serde(rename = "tokenType")]
    token_type: &'static str,
    #[serde(flatten)]
    more: &'t Map<String, Value>,
}

/// Returns the claims of an ID token that comes back, or `None` if this realm did not issue it. The token may have
/// expired, as long as its signing key exists.
pub fn verified(app: &AppState, realm: &RealmPath, token: &str) -> Option<Map<String, Value>> {
    let claims = signer::verified(app, realm, token)?;
    let text = |name: &str| claims.get(name).and_then(Value::as_str);
    let is_ours = text("tokenName") == Some(ID_TOKEN)
        && text("realm") == Some(realm.as_str())
        && RegisteredClaims::of(&claims).iss.value().is_some_and(|issuer| BaseUrl::has_issued(app, realm, issuer));
    is_ours.then_some(claims)
}

/// ID token that a client sends back to say whom it means (`id_token_hint`).
pub struct Hint {
    /// Client to which the token was issued.
    pub client: String,
    /// Session in which it was issued.
    pub session: Option<SessionReference>,
    subject: String,
}

impl Hint {
    /// Reads a hint; `None` if this realm did not issue the token.
    pub fn read(app: &AppState, realm: &RealmPath, token: &str) -> Option<Self> {
        let claims = verified(app, realm, token)?;
        let text = |name: &str| claims.get(name).and_then(Value::as_str);
        let session = text(OPS).and_then(|ops| SessionReference::open(&*app.ring().ok()?, ops));
        let RegisteredClaims { aud, sub, .. } = RegisteredClaims::of(&claims);
        Some(Self { client: aud.as_str()?.to_owned(), session, subject: sub.value()?.to_owned() })
    }

    /// Returns the user that the token is about. A pairwise subject does not tell who it is.
    pub fn user(&self, app: &AppState, realm: &RealmPath) -> Whose {
        match Client::find(app, realm, &self.client) {
            Some((client, _)) if client.openid.subject_type != SubjectType::Pairwise => {
                Whose::User(names::of_subject(app.views(), realm, &self.subject).as_str().into())
            }
            _ => Whose::Realm,
        }
    }

    /// Whether the token is about this user.
    pub fn is_about(&self, app: &AppState, realm: &RealmPath, user: &str) -> bool {
        match Client::find(app, realm, &self.client) {
            Some((client, _)) if client.openid.subject_type == SubjectType::Pairwise => {
                client.subject(app, realm, user).is_ok_and(|subject| *subject == *self.subject)
            }
            _ => user_id(&names::of_subject(app.views(), realm, &self.subject)) == user_id(user),
        }
    }
}

impl IdToken<'_> {
    /// Returns when the token expires, seconds since the epoch: with what was exchanged for it, at the latest.
    pub fn expires(&self) -> u64 {
        let until = self.authorization.details().exchanged.as_ref().and_then(|exchanged| exchanged.until);
        let exp = self.issued.unix_secs().saturating_add(self.settings.id_token_secs);
        exp.min(until.map_or(u64::MAX, Timestamp::unix_secs))
    }

    /// Whether `idtokeninfo` needs more than the token's own claims to agree with the introspection of its access token.
    fn needs_grant_at_use(&self) -> bool {
        let Self { app, realm, authorization, .. } = self;
        let openid = &self.client.client.openid;
        let login = authorization.details().basis.login(authorization);

        openid.groups.is_restricted()
            || openid.subject_type == SubjectType::Pairwise
            || self.claims.contains_key(group_claims::RECORD)
            || LoginClaim::for_token(app, realm, authorization.owner.as_str(), login).is_some()
    }

    /// Builds and signs the token.
    ///
    /// # Errors
    /// `server_error` if signing fails, or if the client's subjects are not configured completely.
    pub fn sign(&self, signer: &Signer) -> Result<String> {
        let Self { provider, authorization, .. } = self;
        let client = self.client.id.as_str();
        let details = authorization.details();
        let owner = authorization.owner.as_str();
        let sub = self.client.client.subject(self.app, self.realm, owner)?;
        let is_public = self.client.client.openid.subject_type == SubjectType::Public;
        let iat = self.issued.unix_secs();
        let hash = |text: &str| signer.half_hash(text);
        // The hash function may have changed since the authorization, if the client has another algorithm now.
        let s_hash = details.s_hash.clone().filter(|stored| stored.len() == hash("").len());
        let session = details.session.filter(|_| provider.openid.refers_to_session);
        let exchanged = details.exchanged.as_deref();
        let can_return = provider.grant_types.contains(GrantType::TokenExchange)
            || self.client.client.grant_types.contains(GrantType::Backchannel)
            || self.client.client.grant_types.contains(GrantType::UmaTicket)
            || self.needs_grant_at_use();
        let claims = Claims {
            at_hash: (!self.access_token.is_empty()).then(|| hash(self.access_token)),
            c_hash: self.code.map(hash),
            s_hash,
            sub: &sub,
            // The name would show whom a pairwise subject stands for.
            subname: (provider.subname && is_public).then_some(owner),
            audit_tracking_id: client_based::audit_tracking_id(self.app.next_audit()),
            iss: &authorization.issuer,
            token_name: ID_TOKEN,
            sid: session.map(|session| session.sid(client)),
            aud: client,
            azp: client,
            acr: authorization.acr.as_deref(),
            amr: &details.amr,
            ops: session.map(|session| session.seal(&signer.ring)).transpose()?,
            auth_time: Some(authorization.auth_time).filter(|time| *time > 0),
            realm: self.realm.as_str(),
            nonce: authorization.nonce.as_deref(),
            act: exchanged.and_then(|exchanged| exchanged.act.as_ref()),
            auth_grant: can_return.then(|| id_token_grant::seal(&signer.ring, authorization, details)).transpose()?,
            exp: self.expires(),
            iat,
            token_type: "JWTToken",
            more: &self.claims,
        };
        match self.settings.overridable.is_empty() {
            true => signer.sign(&claims),
            // In a map, a claim of the script replaces the server's; in the text, it would be there twice.
            false => signer.sign(&json!(claims)),
        }
    }
}
