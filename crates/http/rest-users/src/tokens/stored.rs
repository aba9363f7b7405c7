//! Tokens in the replicated state, as their administration finds, shows and revokes them.
//!
//! Only hashes are stored (G5), so a list cannot show tokens. It shows *references*, which name a token here and are no
//! credential anywhere.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use quorate_app::{
    app::{AppState, Payer, Purpose},
    state::{consensus::Unavailable, principal::user_key},
};
use quorate_base::text::locales::Locales;
use quorate_crest::{Call, Error, Object};
use quorate_crypto::{
    refresh::RefreshToken,
    secrets::{HandleKind, Presented, grant_set_hint, grant_text},
};
use quorate_oauth2::{
    exchange::id_token_grant,
    tokens::{refresh::REFRESH_TOKEN, refreshable},
};
use quorate_raft::{
    AccessToken, ClientId, Command, DocumentKey, GrantId, Outcome, OwnerId, RealmPath, Rejection, Timestamp, TokenHash,
    events::{Event, Fact, Revocation},
    grant_sets::{RevokeAccess, RevokeGrant, refresh::StoredRefresh},
};
use quorate_tokens::{active, caveats::Caveats, client_based::audit_tracking_id, settings::client::Client};
use serde_json::json;
use std::{collections::BTreeSet, sync::Arc};

/// Beginning of a reference. No token contains a tilde at this place.
const REFERENCE: &str = "ref~";

/// Opaque access token, or refresh token with the hash of its handle.
pub enum StoredToken {
    Access(Arc<AccessToken>),
    Refresh(TokenHash, Arc<StoredRefresh>),
}

impl StoredToken {
    /// Returns the token that `id` is or refers to, also if it is withdrawn: it must remain revocable. Blocks on the disk.
    pub fn find(app: &AppState, id: &str) -> Option<Self> {
        let views = app.views();
        let refresh = |handle: &TokenHash| views.refresh.shards().find_map(|shard| shard.get(handle)).map(Arc::new);
        let found = if let Some(reference) = id.strip_prefix(REFERENCE) {
            let hash = TokenHash(URL_SAFE_NO_PAD.decode(reference).ok()?.try_into().ok()?);
            views.access(&hash).map(Self::Access).or_else(|| Some(Self::Refresh(hash, refresh(&hash)?)))?
        } else if let Some(token) = RefreshToken::parse(id) {
            let handle = token.handle().hash;
            Self::Refresh(handle, refresh(&handle).filter(|stored| stored.token == token.hash())?)
        } else {
            Self::Access(views.access(&Presented::parse(HandleKind::Access, id)?.hash)?)
        };
        found.is_valid(app).then_some(found)
    }

    /// Returns at most `most` active or withdrawn tokens of `owner` that are wanted, by expiry. Looks at every access
    /// token: call it on a thread for blocking work.
    pub fn search(
        app: &AppState,
        owners: &BTreeSet<&str>,
        is_wanted: impl Fn(&Self) -> bool,
        most: usize,
    ) -> Vec<Self> {
        let refresh =
            app.views().refresh.shards().flat_map(|shard| owners.iter().flat_map(move |owner| shard.of_owner(owner)));
        let all = app.views().access.iter().map(Self::Access);
        let all = all.chain(refresh.map(|(handle, token)| Self::Refresh(handle, Arc::new(token))));
        let mut found: Vec<Self> = all.filter(|token| is_wanted(token) && token.is_valid(app)).take(most).collect();
        found.sort_by_key(Self::expires);
        found
    }

    fn is_valid(&self, app: &AppState) -> bool {
        self.expires().is_none_or(|expires| expires > app.views().log_time())
            && match self {
                Self::Access(token) => active::is_valid(app, token),
                Self::Refresh(_, token) => active::authorized(app, &token.authorization).is_some(),
            }
    }

    /// Returns the realm of the token.
    pub fn realm(&self) -> &RealmPath {
        match self {
            Self::Access(token) => &token.template.realm,
            Self::Refresh(_, token) => &token.authorization.realm,
        }
    }

    /// Returns the client to which the token was issued.
    pub fn client(&self) -> &ClientId {
        match self {
            Self::Access(token) => &token.template.client,
            Self::Refresh(_, token) => &token.authorization.client,
        }
    }

    /// Returns the name of the resource owner, or of the client itself.
    pub fn owner(&self) -> &OwnerId {
        match self {
            Self::Access(token) => &token.template.owner,
            Self::Refresh(_, token) => &token.authorization.owner,
        }
    }

    /// Returns the scope that introspection reports; `None` if the token is withdrawn.
    pub async fn current_scope(&self, call: &Call<'_>, caveats: &Caveats) -> Result<Option<Vec<Arc<str>>>, Error> {
        let state = call.state()?;
        match self {
            Self::Access(token) => {
                Ok(active::find_stored(state, token.clone(), caveats).map(|token| token.metadata().scope.to_vec()))
            }
            Self::Refresh(_, token) => {
                let Some(authorization) = active::authorized(call.app, &token.authorization) else { return Ok(None) };
                let scope = Box::pin(refreshable::scope(state, call.request, &authorization, caveats)).await;
                scope.map_err(|error| Error::new(error.status().as_u16(), error.description().to_owned()))
            }
        }
    }

    /// Returns the grant of the token.
    fn grant(&self) -> GrantId {
        match self {
            Self::Access(token) => token.id.grant,
            Self::Refresh(_, token) => token.authorization.grant,
        }
    }

    /// Returns the time at which the token expires, if it does.
    fn expires(&self) -> Option<Timestamp> {
        match self {
            Self::Access(token) => Some(token.expires),
            Self::Refresh(_, token) => token.expires,
        }
    }

    /// Returns `tokenName`.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Access(_) => "access_token",
            Self::Refresh(..) => REFRESH_TOKEN,
        }
    }

    /// Returns the user for whom the token acts; `None` for a client's own token.
    pub fn user(&self, app: &AppState) -> Option<DocumentKey> {
        let of_client = matches!(self, Self::Access(token) if token.template.owner_generation.is_none());
        (!of_client).then(|| user_key(app.views(), self.realm(), self.owner().as_str()))
    }

    /// Returns the reference to the token.
    pub fn reference(&self) -> String {
        let hash = match self {
            Self::Access(token) => token.id.hash,
            Self::Refresh(handle, _) => *handle,
        };
        format!("{REFERENCE}{}", URL_SAFE_NO_PAD.encode(hash.0))
    }

    /// Formats the token for a read: every value is a list of strings.
    pub fn shown(&self, id: &str, scope: &[Arc<str>]) -> Object {
        let expires = self.expires().map_or_else(|| "-1".to_owned(), |expires| expires.unix_millis().to_string());
        let common = json!({
            "id": [id], "tokenName": [self.name()], "tokenType": ["Bearer"], "expireTime": [expires],
            "scope": scope, "clientID": [self.client().as_str()], "realm": [self.realm().as_str()],
            "userName": [self.owner().as_str()], "authGrantId": [grant_text(&self.grant())],
        });
        let own = match self {
            Self::Access(token) => json!({
                "grant_type": [token.template.grant_type], "parent": [], "redirectURI": [], "nonce": [],
                "auditTrackingId": [audit_tracking_id((token.template.audit_process, token.audit_counter))],
            }),
            Self::Refresh(_, token) => {
                let redirect = Some(&token.authorization.redirect_uri).filter(|uri| !uri.is_empty());
                json!({"redirectURI": redirect.as_slice(), "acr": token.authorization.acr.as_slice(), "authModules": []})
            }
        };
        [common, own].iter().filter_map(|members| members.as_object().cloned()).flatten().collect()
    }

    /// Formats the token for a list: expiry (UTC), client and scope are texts for people.
    pub fn listed(&self, app: &AppState, id: &str, scope: &[Arc<str>], locales: &Locales) -> Object {
        let mut content = self.shown(id, scope);
        let expires =
            self.expires().and_then(|at| jiff::Timestamp::from_second(i64::try_from(at.unix_secs()).ok()?).ok());
        let expires = expires.map(|at| at.strftime("%b %-d, %Y %-I:%M %p").to_string());
        content.insert("expireTime".into(), expires.as_deref().unwrap_or("Indefinitely").into());
        if let Some(entry) = app.views().client(self.realm(), self.client().as_str()) {
            let (client, _) = Client::of(app.views(), self.realm(), self.client().as_str(), &entry);
            let texts = scope.iter().map(|scope| client.scope_texts.find(scope, locales).unwrap_or(scope));
            content.insert("scopes".into(), texts.filter(|text| !text.is_empty()).collect::<Vec<_>>().join(",").into());
            content.insert("display_name".into(), client.names.find("", locales).unwrap_or_default().into());
        }
        content
    }

    fn hint(&self) -> u8 {
        grant_set_hint(self.realm(), self.client(), self.owner())
    }

    /// Revokes the token, for good when this returns (G3). A refresh token takes its grant along (RFC 7009 §2.1).
    pub async fn revoke(&self, app: &AppState) -> Result<(), Error> {
        let Self::Access(token) = self else { return self.revoke_grant(app).await };
        let (client, realm) = (self.client().clone(), self.realm().clone());
        let payer = Payer::client(&realm, client.as_str());
        let revoke = RevokeAccess { hint: self.hint(), hash: token.id.hash, client, realm };
        revoked(app.propose(Command::RevokeAccess(revoke), &payer, Purpose::EndAccess).await?)
    }

    /// Revokes all tokens of the token's grant.
    pub async fn revoke_grant(&self, app: &AppState) -> Result<(), Error> {
        let last = match self {
            Self::Access(token) => token.expires,
            Self::Refresh(_, token) => token.access_until,
        };
        let until = id_token_grant::retained_until(app, self.realm(), self.client().as_str(), last);
        let (grant, user) = (self.grant(), self.user(app).map(|_| self.owner().clone()));
        let payer = Payer::of_token(self.realm(), self.client().as_str(), user.as_ref().map(|it| it.as_str()));
        let fact = Fact::TokenRevoked { client: self.client().clone(), user, grant, token: None };
        let revocation = Revocation::Grant(RevokeGrant { hint: self.hint(), grant, until });
        revoked(app.revoke(revocation, Event { realm: self.realm().clone(), fact }, &payer).await?)
    }
}

/// Reads the outcome of a revocation. A token that has ended meanwhile is no error.
fn revoked(outcome: Outcome) -> Result<(), Error> {
    match outcome {
        Outcome::Done | Outcome::Rejected(Rejection::UnknownToken) => Ok(()),
        Outcome::Rejected(rejection) => Err(rejection.into()),
        Outcome::Issued { .. } | Outcome::Written(_) => Err(Unavailable::Unknown.into()),
    }
}
