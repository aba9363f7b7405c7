//! An active access token, opaque or client-based. [`active`](crate::active) finds it.

use crate::{
    apis::claim::{ApiAccess, ApiClaim},
    audience_claim::Audience,
    client_based::{self, AccessClaims},
    confirmation::Confirmation,
    group_claims::{self, GroupClaims},
    modification::Modification,
    origin::{Origin, Revocable},
    settings::{claim_mappings::Place, client::Client, grant_type::GrantType, privileged},
    token_subject::TokenSubject,
};
use quorate_app::{
    app::{AppState, Payer},
    identity::login::{Login, LoginRecord},
};
use quorate_crypto::secrets;
use quorate_raft::{AccessToken, RealmPath, Timestamp};
use std::{slice, sync::Arc};

/// Access token that is active now.
pub enum ActiveToken {
    /// Opaque token, stored in replicated state, with its parsed fields. They replace `Template::extra`.
    Opaque(Arc<AccessToken>, Box<Modification>),
    /// Client-based token, which contains its own data.
    ClientBased(Arc<AccessClaims<'static>>),
}

impl ActiveToken {
    /// Returns the data that both kinds of token have.
    pub fn metadata(&self) -> TokenMetadata<'_> {
        match self {
            Self::Opaque(token, _) => TokenMetadata {
                realm: token.template.realm.as_str(),
                client: token.template.client.as_str(),
                owner: token.template.owner.as_str(),
                is_user: token.template.owner_generation.is_some(),
                scope: &token.template.scope,
                grant_type: &token.template.grant_type,
                issuer: &token.template.issuer,
                expires: token.expires,
            },
            Self::ClientBased(claims) => TokenMetadata {
                realm: &claims.realm,
                client: &claims.client_id,
                owner: claims.owner(),
                is_user: claims.sub_generation.is_some(),
                scope: &claims.scope,
                grant_type: &claims.grant_type,
                issuer: &claims.iss,
                expires: claims.expires(),
            },
        }
    }

    pub(crate) fn is_of_uma(&self) -> bool {
        self.metadata().grant_type == GrantType::UmaTicket.name()
    }

    /// Returns the origin of tokens that are exchanged for this one; `None` if its grant cannot be read.
    pub fn origin(&self) -> Option<Origin> {
        Some(match self {
            Self::Opaque(token, _) => {
                let template = &token.template;
                Origin {
                    token: Revocable::Opaque(token.id.hash),
                    client: Some((template.client.clone(), template.client_generation)),
                    owner: template.owner_generation.map(|generation| (template.owner.clone(), generation)),
                    session: None,
                    is_of_actor: false,
                    api: self.api_access(),
                }
            }
            Self::ClientBased(claims) => {
                let grant = claims.grant()?;
                Origin {
                    token: Revocable::ClientBased(claims.jti_hash(), grant),
                    client: Some(((&*claims.client_id).into(), secrets::grant_generation(&grant))),
                    owner: claims.owner_generation().map(|generation| (claims.owner().into(), generation)),
                    session: None,
                    is_of_actor: false,
                    api: self.api_access(),
                }
            }
        })
    }

    /// Returns the access that a declared API has granted with this token.
    fn api_access(&self) -> Option<Box<ApiAccess>> {
        let (record, login) = (self.api_record()?, self.subject().login());
        Some(Box::new(ApiAccess {
            claim: record.claim.clone(),
            audience: record.aud.map(|aud| aud.first().into()).unwrap_or_default(),
            scope: self.metadata().scope.to_vec(),
            subject: self.metadata().owner.into(),
            login: login.map(|login| (login.level(), login.time(), login.methods())),
        }))
    }

    /// Returns `authGrantId`.
    pub fn auth_grant_id(&self) -> String {
        match self {
            Self::Opaque(token, _) => secrets::grant_text(&token.id.grant),
            Self::ClientBased(claims) => claims.auth_grant_id.clone(),
        }
    }

    /// Returns `auditTrackingId`.
    pub fn audit_tracking_id(&self) -> String {
        match self {
            Self::Opaque(token, _) => {
                client_based::audit_tracking_id((token.template.audit_process, token.audit_counter))
            }
            Self::ClientBased(claims) => claims.audit_tracking_id.clone(),
        }
    }

    /// Returns the properties that differ from the usual ones. Of a client-based token, those that only this cluster
    /// can read are left out: [`AccessClaims::hidden`] has them.
    pub fn modification(&self) -> Modification {
        match self {
            Self::Opaque(_, fields) => Modification::clone(fields),
            Self::ClientBased(claims) => Modification {
                aud: Some(claims.aud.clone()),
                policy_result: claims.policy_result,
                auth_level: claims.auth_level,
                userinfo: claims.userinfo.clone(),
                act: claims.act.clone(),
                cnf: claims.cnf.clone(),
                api: claims.api.clone(),
                login: claims.login.as_deref().cloned(),
                fields: claims.fields.clone(),
                ..Modification::default()
            },
        }
    }

    /// Returns the record of the decision behind the token, if it is for a declared API.
    pub fn api_record(&self) -> Option<ApiRecord<'_>> {
        let (claim, aud) = match self {
            Self::Opaque(_, fields) => (&fields.api, fields.aud.as_ref()),
            Self::ClientBased(claims) => (&claims.api, Some(&claims.aud)),
        };
        Some(ApiRecord { claim: claim.as_ref()?, aud })
    }

    /// Returns the subject of the token. That of a user has what the token records of the login.
    pub fn subject(&self) -> TokenSubject<'_> {
        let metadata = self.metadata();
        let (record, api, level) = match self {
            _ if !metadata.is_user => return TokenSubject::Client(metadata.owner),
            Self::Opaque(_, fields) => (fields.login.as_ref(), &fields.api, fields.auth_level),
            Self::ClientBased(claims) => (claims.login.as_deref(), &claims.api, claims.auth_level),
        };
        let (address, journey) = api.as_ref().map_or((None, None), |api| (api.ip, api.journey.as_deref()));
        let claims = LoginRecord { level: level.unwrap_or_default(), time: self.auth_time(), ..LoginRecord::default() };
        let login = Login::recorded(claims).with_address(address).with_journey(journey);
        TokenSubject::User(metadata.owner, record.map_or(login, |record| record.over(login)))
    }

    /// Whether the token has a scope that gives a privilege at this server, and its client may still get that scope. The
    /// scopes of a declared API never give one, whatever their names.
    pub fn has_server_scope(&self, app: &AppState, scope: &str) -> bool {
        let metadata = self.metadata();
        let Some(own) = metadata.scope.iter().find(|own| ***own == *scope) else { return false };

        let realm = RealmPath::from(metadata.realm);
        let may_get = |client: &Client| {
            client.scope(scope).is_some() && privileged::check_client(app, &realm, client, slice::from_ref(own)).is_ok()
        };
        self.api_record().is_none() && Client::find(app, &realm, metadata.client).is_some_and(|(it, _)| may_get(&it))
    }

    /// Returns the token with the current values of the claims that came from its user's groups.
    pub(crate) fn with_current_groups(mut self, app: &AppState) -> Self {
        let metadata = self.metadata();
        let fields = match &self {
            Self::Opaque(_, modification) => &modification.fields,
            Self::ClientBased(claims) => &claims.fields,
        };
        if !metadata.is_user || !fields.contains_key(group_claims::RECORD) {
            return self;
        }

        let realm = RealmPath::from(metadata.realm);
        let user = metadata.owner.to_owned();
        let fields = match &mut self {
            Self::Opaque(_, modification) => &mut modification.fields,
            // This copies the claims: the cache of verified tokens keeps them as they were issued.
            Self::ClientBased(claims) => &mut Arc::make_mut(claims).fields,
        };
        GroupClaims { app, realm: &realm, user: &user, place: Place::AccessToken }.update(fields);
        self
    }

    /// Returns the time of the owner's login, seconds since the epoch.
    pub fn auth_time(&self) -> u64 {
        match self {
            Self::Opaque(token, _) => token.auth_time,
            Self::ClientBased(claims) => claims.auth_time,
        }
    }

    /// Returns the token as if it had been issued with this scope.
    #[must_use]
    pub fn with_scope(mut self, scope: Vec<Arc<str>>) -> Self {
        match &mut self {
            Self::Opaque(token, _) => Arc::make_mut(&mut Arc::make_mut(token).template).scope = scope,
            Self::ClientBased(claims) => {
                let claims = Arc::make_mut(claims);
                // Tokens of the identity microservices have a copy.
                if let Some(copy) = claims.fields.get_mut("scp") {
                    *copy = serde_json::json!(scope);
                }
                claims.scope = scope.into();
            }
        }
        self
    }

    /// Whether `aud` names the client `id`.
    pub fn is_addressed_to(&self, id: &str) -> bool {
        match self {
            Self::Opaque(_, fields) => fields.aud.as_ref().is_some_and(|aud| aud.has(id)),
            Self::ClientBased(claims) => claims.aud.has(id),
        }
    }

    /// Returns who acts for the owner (RFC 8693 §4.1).
    pub fn actor(&self) -> Option<&str> {
        let act = match self {
            Self::Opaque(_, fields) => &fields.act,
            Self::ClientBased(claims) => &claims.act,
        };
        act.as_ref()?.get("sub")?.as_str()
    }

    /// Returns the key to which the token is bound; `None` for a bearer token.
    pub fn confirmation(&self) -> Option<Confirmation> {
        match self {
            Self::Opaque(_, fields) => fields.cnf.clone(),
            Self::ClientBased(claims) => claims.cnf.clone(),
        }
    }

    /// Returns the remaining lifetime, seconds.
    pub fn expires_in(&self, app: &AppState) -> u64 {
        self.metadata().expires.secs().saturating_sub(app.views().now().secs())
    }
}

/// The part of a [`Modification`] with which the decision of an API can be repeated.
pub struct ApiRecord<'t> {
    /// Name of the API, and input of the decision.
    pub claim: &'t ApiClaim,
    /// Name or resource indicator of the API.
    pub aud: Option<&'t Audience>,
}

/// Data that both kinds of token have.
pub struct TokenMetadata<'t> {
    /// Realm in which the token was issued.
    pub realm: &'t str,
    /// Client to which the token was issued.
    pub client: &'t str,
    /// Resource owner, or the client itself.
    pub owner: &'t str,
    /// Whether the owner is a user.
    pub is_user: bool,
    /// Granted scope.
    pub scope: &'t [Arc<str>],
    /// Grant type, as in requests.
    pub grant_type: &'t str,
    /// Issuer.
    pub issuer: &'t str,
    /// Time at which the token expires.
    pub expires: Timestamp,
}

impl TokenMetadata<'_> {
    /// Returns who pays for what is stored with the token.
    pub fn payer(&self) -> Payer {
        Payer::of_token(&self.realm.into(), self.client, self.is_user.then_some(self.owner))
    }
}
