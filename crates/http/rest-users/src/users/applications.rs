//! `users/{user}/oauth2/applications`: lists the clients that hold tokens or codes of a user, and revokes them.
//!
//! | behaviour                                              | code                   |
//! |--------------------------------------------------------|------------------------|
//! | allowed for the user and administrators                | `Resource::permit`     |
//! | one item per client: scopes, latest expiry             | `Application`          |
//! | no expiry if the client has a refresh token            | `item`                 |
//! | DELETE revokes all tokens of the user and client       | `Applications::delete` |
//! | 404 if there are none                                  | `Applications::delete` |
//! | revocation is final, also for tokens being issued (G3) | `revoke`               |
//! | saved consent goes with the tokens                     | `Applications::delete` |
//!
//! The list is computed from opaque tokens, refresh tokens and codes. A used code is kept as long as the tokens issued for it
//! live, so that client-based tokens are found too.

use super::{not_found, outranked, owner_or_administrator};
use quorate_app::{
    app::{AppState, Payer, Purpose},
    identity::caller::account_state,
    state::{
        consensus::Unavailable,
        consents,
        principal::{addressed_user, user_id},
        views::offload_administrative,
    },
};
use quorate_authn::profile::{Amended, amend};
use quorate_crest::{
    Call, Description, Error, Item, Listing, Match, Object, Operation, Query, Resource, Shape, Totals, Verb, Version,
};
use quorate_crypto::secrets::grant_set_hint;
use quorate_oauth2::{apis::consent, authorization::saved_consent, exchange::id_token_grant};
use quorate_policy::api::IDENTITY_SCOPES;
use quorate_raft::{
    ClientId, DocumentKey, DurationMs, GrantId, Kind, LogPosition, Outcome, OwnerId, RealmPath, Timestamp,
    events::{Event, Fact, Revocation},
    formats::FormatLevel,
    grant_sets::{Authorization, Code, RevokeGrant, devices::Decision},
    limits::PROPOSAL_WINDOW_MS,
};
use quorate_tokens::{modification::Modification, settings::client::Client};
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// Applications of a user.
pub struct Applications {
    /// User name in the path.
    pub user: String,
}

/// Tokens and codes that one client holds for one user.
struct Application {
    scopes: BTreeSet<Arc<str>>,
    /// Latest expiration time of the access tokens.
    expires: Timestamp,
    /// Whether the client can get new tokens, so that there is no end.
    refreshes: bool,
    /// Token families with the user name they were issued to, spelled as at that time.
    grants: BTreeMap<GrantId, OwnerId>,
}

/// Data of an issued token or code.
struct Issued<'i> {
    realm: &'i RealmPath,
    client: &'i ClientId,
    client_generation: LogPosition,
    owner: &'i OwnerId,
    owner_generation: LogPosition,
    scope: &'i [Arc<str>],
    /// Fields of an access token, which may name its API.
    extra: &'i str,
    grant: GrantId,
    expires: Timestamp,
    refreshes: bool,
}

impl<'i> Issued<'i> {
    fn of(authorization: &'i Authorization, expires: Timestamp, refreshes: bool) -> Self {
        Self {
            realm: &authorization.realm,
            client: &authorization.client,
            client_generation: authorization.client_generation,
            owner: &authorization.owner,
            owner_generation: authorization.owner_generation,
            scope: &authorization.scope,
            extra: "",
            grant: authorization.grant,
            expires,
            refreshes,
        }
    }
}

/// Finds what clients hold for the user at `key`.
fn held(app: &AppState, key: &DocumentKey) -> BTreeMap<ClientId, Application> {
    let views = app.views();
    let now = views.log_time();
    let mut found: BTreeMap<ClientId, Application> = BTreeMap::new();
    let Some(user) = views.entry(key) else { return found };
    let generation = account_state(views, key, &user).generation;
    let revoked = views.revoked.pin();
    let mut stands: BTreeMap<ClientId, Option<LogPosition>> = BTreeMap::new();
    let mut note = |issued: Issued<'_>| {
        let theirs = issued.owner_generation == generation
            && *issued.realm == key.realm
            && user_id(issued.owner.as_str()) == user_id(&key.id);
        if !theirs
            || (issued.expires <= now && !issued.refreshes)
            || revoked.contains_key(&issued.grant)
            || consents::is_withdrawn(&user, issued.client.as_str(), &issued.grant)
        {
            return;
        }
        let client = stands.entry(issued.client.clone()).or_insert_with(|| {
            let entry = views.client(&key.realm, issued.client.as_str())?;
            let (client, generation) = Client::of(views, &key.realm, &key.id, &entry);
            client.active.then_some(generation)
        });
        if *client != Some(issued.client_generation) {
            return;
        }
        let application = found.entry(issued.client.clone()).or_insert_with(|| Application {
            scopes: BTreeSet::new(),
            expires: issued.expires,
            refreshes: false,
            grants: BTreeMap::new(),
        });
        // Access tokens of an API have the short form of its scopes.
        let api = Modification::parse(issued.extra).and_then(|fields| fields.api);
        let api = api.and_then(|claim| views.apis.named(&key.realm, &claim.name));
        application.scopes.extend(issued.scope.iter().map(|scope| match &api {
            Some(declared) if !IDENTITY_SCOPES.contains(&&**scope) => declared.api.qualified(scope).into(),
            _ => scope.clone(),
        }));
        application.expires = application.expires.max(issued.expires);
        application.refreshes |= issued.refreshes;
        application.grants.insert(issued.grant, issued.owner.clone());
    };
    let candidates = views.by_owner.get(&key.id);
    for token in candidates.iter().filter_map(|hash| views.access(hash)) {
        let template = &token.template;
        if let Some(owner_generation) = template.owner_generation {
            note(Issued {
                realm: &template.realm,
                client: &template.client,
                client_generation: template.client_generation,
                owner: &template.owner,
                owner_generation,
                scope: &template.scope,
                extra: &template.extra,
                grant: token.id.grant,
                expires: token.expires,
                refreshes: false,
            });
        }
    }
    for (_, refresh) in views.refresh.shards().flat_map(|shard| shard.of_owner(&key.id)) {
        if refresh.expires.is_none_or(|expires| expires > now) {
            note(Issued::of(&refresh.authorization, refresh.access_until, true));
        }
    }
    for device in views.devices.all() {
        if let Decision::Allowed(_, authorization) = &device.decision {
            note(Issued::of(authorization, device.expires, false));
        }
    }
    for code in candidates.iter().filter_map(|hash| views.code(hash)) {
        let expires = match &code.state {
            Code::Live => code.expires,
            Code::Spent { expires, .. } => *expires,
            Code::Invalidated => continue,
        };
        note(Issued::of(&code.authorization, expires, false));
    }
    found
}

/// Runs [`held`] on a separate thread, because it reads the disk.
async fn held_by(app: &AppState, key: &DocumentKey) -> BTreeMap<ClientId, Application> {
    let (app, key) = (app.clone(), key.clone());
    offload_administrative(move || held(&app, &key)).await
}

/// Returns what the withdrawal of a client frees of the user's quota. `held` has its tokens that are still valid.
fn released(app: &AppState, user: &DocumentKey, client: &ClientId, held: Option<&Application>) -> consents::Released {
    let stored = app.views().charges.tokens_of_user(user);
    let bytes = stored.iter().filter(|(origin, _)| origin.client == *client).map(|(_, bytes)| bytes).sum();

    let now = app.views().now();
    let last_expiry = held.map_or(now, |held| held.expires.max(now));
    consents::Released { bytes, until: last_expiry + DurationMs(PROPOSAL_WINDOW_MS) }
}

/// Number of grants that one round of a withdrawal revokes, and how many of them are proposed together.
const MAX_REVOKED: usize = 1024;
const REVOKED_AT_ONCE: usize = 128;

/// Revokes up to [`MAX_REVOKED`] grants of a user and client. The revocation is final when this returns.
async fn revoke(app: &AppState, user: &DocumentKey, client: &ClientId, held: &Application) -> Result<(), Error> {
    let realm = &user.realm;
    // The client has decided how many grants there are.
    let payer = Payer::of_token(realm, client.as_str(), Some(&user.id));
    let until = id_token_grant::retained_until(app, realm, client.as_str(), held.expires);
    let revoke = async |(grant, owner): &(&GrantId, &OwnerId)| {
        let (hint, grant) = (grant_set_hint(realm, client, owner), **grant);
        let fact = Fact::TokenRevoked { client: client.clone(), user: Some((*owner).clone()), grant, token: None };
        match app
            .revoke(Revocation::Grant(RevokeGrant { hint, grant, until }), Event { realm: realm.clone(), fact }, &payer)
            .await?
        {
            Outcome::Done => Ok(()),
            Outcome::Rejected(rejection) => Err(Error::from(rejection)),
            Outcome::Issued { .. } | Outcome::Written(_) => Err(Unavailable::Unknown.into()),
        }
    };
    for grants in held.grants.iter().take(MAX_REVOKED).collect::<Vec<_>>().chunks(REVOKED_AT_ONCE) {
        futures_util::future::try_join_all(grants.iter().map(&revoke)).await?;
    }
    Ok(())
}

impl Applications {
    /// Runs `read` with the user's key on a separate thread, because both read the disk. 404 if there is no such user.
    async fn with_user<T: Send + 'static>(
        &self,
        call: &Call<'_>,
        read: fn(&AppState, &DocumentKey) -> T,
    ) -> Result<T, Error> {
        let (app, realm, name) = (call.app.clone(), call.realm.clone(), self.user.clone());
        let read = move || {
            let key = addressed_user(app.views(), &realm, &name);
            app.views().entry(&key).map(|_| read(&app, &key))
        };
        offload_administrative(read).await.ok_or_else(not_found)
    }
}

/// Returns the description of a scope in the client's profile, `read|Read your albums` or `read|en|Read your albums`;
/// else the scope's name.
fn description<'d>(told: Option<&'d Vec<Value>>, scope: &'d str) -> &'d str {
    let entries = told.into_iter().flatten().filter_map(Value::as_str);
    let of_scope = entries.filter_map(|entry| entry.split_once('|').filter(|(name, _)| *name == scope));
    let mut texts = of_scope.map(|(_, rest)| rest.split_once('|').unwrap_or(("", rest)));
    let first = texts.clone().next();
    texts.find(|(locale, _)| locale.is_empty() || *locale == "en").or(first).map_or(scope, |(_, text)| text)
}

fn item(call: &Call<'_>, client: &ClientId, held: &Application) -> Item {
    let entry = call.app.document(call.realm, Kind::OAuth2Client, client.as_str());
    let told = entry.as_ref().and_then(|entry| entry.json().pointer("/coreOAuth2ClientConfig/scopes")?.as_array());
    let described = |scope: &str| {
        consent::description(call.app, call.realm, scope).unwrap_or_else(|| description(told, scope).to_owned())
    };
    let scopes: Object = held.scopes.iter().map(|scope| (scope.to_string(), described(scope).into())).collect();
    let expires =
        jiff::Timestamp::from_millisecond(i64::try_from(held.expires.0).unwrap_or(i64::MAX)).unwrap_or_default();
    let content = json!({
        "name": null,
        "scopes": scopes,
        "expiryDateTime": (!held.refreshes).then(|| expires.strftime("%Y-%m-%dT%H:%M:%S%.3fZ").to_string()),
        "logoUri": null,
    });
    let content = content.as_object().cloned().unwrap_or_default();
    Item { id: client.to_string(), revision: Some(held.expires.0.to_string()), content }
}

impl Resource for Applications {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn versions(&self) -> &[Version] {
        &[Version(1, 1)]
    }

    fn describe(&self) -> Description {
        Description::of(self.shape()).can([Operation::Read, Operation::Delete, Operation::Query])
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, verb: &Verb) -> Result<(), Error> {
        owner_or_administrator(call, &self.user, verb)?;
        match verb {
            Verb::Delete(_) if !call.is_addressed_user(&self.user) => outranked(call, &call.addressed_user(&self.user)),
            _ => Ok(()),
        }
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        let client = ClientId::from(id);
        let held = self.with_user(call, held).await?;
        held.get(&client).map(|held| item(call, &client, held)).ok_or_else(not_found)
    }

    async fn delete(&self, call: &Call<'_>, id: &str, _: &Match) -> Result<Item, Error> {
        let (key, client) = (self.with_user(call, |_, key| key.clone()).await?, ClientId::from(id));
        // Otherwise the client would get new tokens without asking.
        saved_consent::forget(call.app, &key, id).await?;
        // Older nodes would create grants without the tag.
        if call.app.format_level() >= FormatLevel::L4 && call.app.views().client(call.realm, id).is_some() {
            let held = held_by(call.app, &key).await.remove(&client);
            let released = released(call.app, &key, &client, held.as_ref());
            let withdrawn = amend(call.app, &key, Purpose::EndAccess, |user| {
                consents::release(user, id, released, call.app.views().now());
                Amended::Changed { value: (), ends: consents::withdraw(user, id) }
            });
            withdrawn.await?;
            // All grants have ended now. Their revocation notifies the receivers of events; a sweep removes what is left.
            let held = held.ok_or_else(not_found)?;
            revoke(call.app, &key, &client, &held).await?;
            return Ok(item(call, &client, &held));
        }
        let mut gone = None;
        let mut retries = call.app.retries(&key);
        loop {
            retries.next().await?;
            let mut held = held_by(call.app, &key).await;
            let Some(held) = held.remove(&client) else {
                return gone.ok_or_else(not_found);
            };
            gone.get_or_insert_with(|| item(call, &client, &held));
            revoke(call.app, &key, &client, &held).await?;
            // Loop to revoke tokens that were issued meanwhile.
        }
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let held = self.with_user(call, held).await?;
        query.answer_all(held.iter().map(|(client, held)| item(call, client, held)), Totals::Unpaged)
    }
}

#[cfg(test)]
mod tests {
    use super::description;
    use serde_json::json;

    #[test]
    fn a_scope_goes_by_its_text_in_the_profile() {
        let told = json!(["read|fr|Lire", "read|en|Read", "write|Write", "plain", 7]);
        let told = told.as_array();
        for (scope, text) in [("read", "Read"), ("write", "Write"), ("plain", "plain"), ("other", "other")] {
            assert_eq!(description(told, scope), text);
        }
        assert_eq!(description(None, "read"), "read");
    }
}
