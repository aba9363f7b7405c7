//! Checks whether a token is active. Introspection, tokeninfo, userinfo and revocation all use this module.
//!
//! | source        | requirement                                                    | implemented in                   |
//! |---------------|----------------------------------------------------------------|----------------------------------|
//! | RFC 7662 §2.2 | not expired, not revoked, issued by this server                | [`find`]                         |
//! | AM            | an opaque token is looked up by its hash; log time decides     | `Views::access`                  |
//! | AM            | a JWT: signature, `cts`, `tokenName`, `iss`, time, blacklist   | [`client_based::read`], [`find`] |
//! | AM            | a macaroon: signature, discharges, caveats                     | [`macaroon::unwrap`], [`find`]   |
//! | G3            | client and owner still exist, are active and were not replaced | `principals_stand`               |
//! | G2            | the read barrier, or the request's log entry, confirms this    | `request::Reads`                 |

use super::{
    caveats::Caveats,
    client_based::{self, AccessClaims, Read},
    confirmation::Confirmation,
    details::Details,
    issue::now,
    macaroon::{self, Unwrapped},
    modification::Modification,
};
use crate::{
    error::Result,
    exchange::origin::{self, Origin},
    oidc::session_reference::SessionReference,
    settings::{grant_type::GrantType, provider},
};
use actix_web::HttpRequest;
use quorate_app::{
    app::AppState,
    identity::caller,
    state::{inheritance::Standing, principal::user_key},
};
use quorate_crypto::secrets::{self, HandleKind, Presented};
use quorate_raft::{AccessToken, DocumentKey, GrantId, Kind, RealmPath, Seq, Stamp, grant_sets::Authorization};
use std::sync::Arc;

/// Token that is active now.
pub enum Active {
    /// Opaque token, stored in replicated state.
    Opaque(Arc<AccessToken>),
    /// Client-based token, which contains its own data.
    ClientBased(Box<AccessClaims<'static>>),
}

/// Data that both kinds of token have.
pub struct Facts<'t> {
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
    pub expires: Stamp,
}

impl Active {
    /// Returns the data that both kinds of token have.
    pub fn facts(&self) -> Facts<'_> {
        match self {
            Self::Opaque(token) => Facts {
                realm: token.template.realm.as_str(),
                client: token.template.client.as_str(),
                owner: token.template.owner.as_str(),
                is_user: token.template.owner_fence.is_some(),
                scope: &token.template.scope,
                grant_type: &token.template.grant_type,
                issuer: &token.template.issuer,
                expires: token.expires,
            },
            Self::ClientBased(claims) => Facts {
                realm: &claims.realm,
                client: &claims.client_id,
                owner: &claims.sub,
                is_user: claims.sub_fence.is_some(),
                scope: &claims.scope,
                grant_type: &claims.grant_type,
                issuer: &claims.iss,
                expires: claims.expires(),
            },
        }
    }

    fn is_of_uma(&self) -> bool {
        self.facts().grant_type == GrantType::UmaTicket.name()
    }

    /// Returns `authGrantId`.
    pub fn auth_grant_id(&self) -> String {
        match self {
            Self::Opaque(token) => secrets::grant_text(&token.id.grant),
            Self::ClientBased(claims) => claims.auth_grant_id.clone(),
        }
    }

    /// Returns `auditTrackingId`.
    pub fn audit_tracking_id(&self) -> String {
        match self {
            Self::Opaque(token) => client_based::audit_tracking_id((token.template.audit_process, token.audit_counter)),
            Self::ClientBased(claims) => claims.audit_tracking_id.clone(),
        }
    }

    /// Returns the properties that differ from the usual ones. Of a client-based token, those that only this cluster can
    /// read are left out: [`AccessClaims::hidden`] has them.
    pub fn modification(&self) -> Modification {
        match self {
            Self::Opaque(token) => Modification::from_text(&token.template.extra),
            Self::ClientBased(claims) => Modification {
                aud: Some(claims.aud.clone()),
                policy_result: claims.policy_result,
                auth_level: claims.auth_level,
                userinfo: claims.userinfo.clone(),
                act: claims.act.clone(),
                cnf: claims.cnf.clone(),
                fields: claims.fields.clone(),
                ..Modification::default()
            },
        }
    }

    /// Whether `aud` names the client `id`.
    pub fn is_addressed_to(&self, id: &str) -> bool {
        match self {
            Self::Opaque(token) => Modification::from_text(&token.template.extra).aud.is_some_and(|aud| aud.has(id)),
            Self::ClientBased(claims) => claims.aud.has(id),
        }
    }

    /// Returns the key to which the token is bound; `None` for a bearer token.
    pub fn confirmation(&self) -> Option<Confirmation> {
        match self {
            // Few tokens have it.
            Self::Opaque(token) if !token.template.extra.contains("\"cnf\"") => None,
            Self::Opaque(token) => Modification::from_text(&token.template.extra).cnf,
            Self::ClientBased(claims) => claims.cnf.clone(),
        }
    }

    /// Returns the remaining lifetime, seconds.
    pub fn expires_in(&self, app: &AppState) -> u64 {
        self.facts().expires.secs().saturating_sub(now(app).secs())
    }
}

/// Returns the token if it is active in the local views, narrowed by its caveats if it is a macaroon.
///
/// # Errors
/// `server_error` if this node cannot verify signatures.
pub fn find(app: &AppState, http: &HttpRequest, token: &str) -> Result<Option<Active>> {
    Ok(narrowed(app, http, token)?.map(|(token, _)| token).filter(|token| !token.is_of_uma()))
}

/// Like [`find`], for the tokens of the UMA grant, which are accepted nowhere else. Also returns the caveats.
///
/// # Errors
/// As [`find`].
pub fn find_of_uma(app: &AppState, http: &HttpRequest, token: &str) -> Result<Option<(Active, Caveats)>> {
    Ok(narrowed(app, http, token)?.filter(|(token, _)| token.is_of_uma()))
}

fn narrowed(app: &AppState, http: &HttpRequest, token: &str) -> Result<Option<(Active, Caveats)>> {
    let Some(Unwrapped { token, caveats, .. }) = macaroon::unwrap(app, http, token)? else { return Ok(None) };
    Ok(as_issued(app, &token)?.and_then(|token| caveats.narrow(token)).map(|token| (token, caveats)))
}

/// Returns an opaque or client-based token if it is active.
fn as_issued(app: &AppState, token: &str) -> Result<Option<Active>> {
    if let Some(Presented { hash, .. }) = Presented::parse(HandleKind::Access, token) {
        let Some(token) = app.views().access(&hash) else {
            return Ok(None);
        };
        return Ok(stands(app, &token).then_some(Active::Opaque(token)));
    }
    if !client_based::looks_like_jwt(token) {
        return Ok(None);
    }
    let Some(Read::Access(claims)) = client_based::read(app, token)? else {
        return Ok(None);
    };
    let Some((session, origins)) = claims.hidden(&*app.ring()?) else { return Ok(None) };
    let stands = is_active(app, &claims) && is_upheld(app, &RealmPath::from(&*claims.realm), session, &origins);
    Ok(stands.then_some(Active::ClientBased(claims)))
}

/// Whether an opaque token that is stored and has not expired is active.
pub fn stands(app: &AppState, token: &AccessToken) -> bool {
    let template = &token.template;
    let stand = principals_stand(
        app,
        &template.realm,
        (template.client.as_str(), template.client_fence),
        template.owner_fence.map(|fence| (template.owner.as_str(), fence)),
    );
    // Few tokens have such fields, and even fewer depend on a session or on other tokens.
    let depends = ["\"session\"", "\"origins\""].iter().any(|member| template.extra.contains(member));
    stand
        && (!depends || {
            let Modification { session, origins, .. } = Modification::from_text(&template.extra);
            is_upheld(app, &template.realm, session, &origins)
        })
}

/// Whether nothing has ended that a token depends on: neither its session nor the tokens that it came from.
fn is_upheld(app: &AppState, realm: &RealmPath, session: Option<SessionReference>, origins: &[Origin]) -> bool {
    session.is_none_or(|session| session.is_live(app)) && origin::are_live(origins, app, realm)
}

fn is_active(app: &AppState, claims: &AccessClaims<'_>) -> bool {
    let Some(grant): Option<GrantId> = claims.grant() else {
        return false;
    };
    claims.expires() > now(app)
        && !app.views().is_revoked(&claims.jti_hash(), &grant)
        && principals_stand(
            app,
            &RealmPath::from(&*claims.realm),
            (&claims.client_id, secrets::grant_generation(&grant)),
            claims.owner_fence().map(|fence| (&*claims.sub, fence)),
        )
}

/// Whether client and owner of an authorization are active, and still the ones of that time (G3).
pub fn is_authorized(app: &AppState, authorization: &Authorization) -> bool {
    let client = (authorization.client.as_str(), authorization.client_fence);
    let owner = (authorization.owner.as_str(), authorization.owner_fence);
    principals_stand(app, &authorization.realm, client, Some(owner))
        && !Details::of(authorization).has_ended(app, &authorization.realm)
}

/// Whether client and owner are active, and still the ones for which the token was issued (G3).
pub fn principals_stand(app: &AppState, realm: &RealmPath, client: (&str, Seq), owner: Option<(&str, Seq)>) -> bool {
    let (id, fence) = client;
    has_fence(app, &DocumentKey::new(realm, Kind::OAuth2Client, id), fence, provider::standing(app.views(), realm))
        && owner.is_none_or(|owner| user_stands(app, realm, owner))
}

/// Whether a user is active, and still the one with this fence (G3).
pub fn user_stands(app: &AppState, realm: &RealmPath, (name, fence): (&str, Seq)) -> bool {
    has_fence(app, &user_key(app.views(), realm, name), fence, Standing::ALWAYS)
}

fn has_fence(app: &AppState, key: &DocumentKey, fence: Seq, outer: Standing) -> bool {
    let standing = app.views().entry(key).map(|entry| caller::standing(app.views(), key, &entry).with(outer));
    standing == Some(Standing { active: true, fence })
}
