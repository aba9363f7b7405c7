//! `{context}/frrest/oauth2/token`: AM's legacy administration of opaque access tokens and of refresh tokens.
//!
//! | request                               | effect                                                  |
//! |---------------------------------------|---------------------------------------------------------|
//! | `GET /{id}`                           | reads a token                                           |
//! | `GET ?_queryId=access_token`          | lists the caller's tokens, without ids                  |
//! | `GET ?_queryId=userName=…`            | lists somebody's tokens, for administrators             |
//! | `DELETE /{id}`                        | revokes a token; a refresh token takes its grant along  |
//! | `POST /{id}?_action=revoke`           | revokes the token's grant                               |
//! | `POST /{id}?_action=revokeTokens`     | the same, if `client_id` in the body is the token's     |
//!
//! A token is open to its user and to the administrators of its realm. A withdrawn token cannot be read, as it is
//! inactive. It is listed without a scope and can be revoked, because a withdrawal can be undone.

mod stored;

use crate::users::outranked;
use actix_web::{dev::Service, http::header::HeaderValue, web};
use quorate_app::{
    app::{
        AppState,
        settling::permit_reuse::{Realms, note_revocation},
    },
    request::accepted_locales,
    state::{
        consensus::Unavailable,
        principal::{addressed_user, user_id},
        views::offload,
    },
};
use quorate_crest::{
    Action, Call, Description, Error, Item, Listing, Match, Object, Operation, Query, Resource, Returned, Shape,
    Totals, Verb, filter::Filter, query::Select, request::X_REQUESTED_WITH,
};
use quorate_raft::RealmPath;
use quorate_rest::{
    mount,
    routes::{Routes, Scope},
};
use quorate_tokens::{caveats::Caveats, macaroon};
use serde_json::json;
use std::collections::BTreeMap;
use stored::StoredToken;

/// Maximum number of tokens in a list.
const MAX_LISTED: usize = 10_000;

/// Members that only administrators see in lists.
const IDENTIFYING: [&str; 4] = ["id", "parent", "auditTrackingId", "authGrantId"];

/// Returns the endpoints, relative to the context path.
pub fn routes() -> Routes {
    Routes::default().resource(Scope::Global, "frrest/oauth2/token", Tokens)
}

/// Mounts the endpoint in the scope of the context path.
pub fn configure(config: &mut web::ServiceConfig) {
    let scope = web::scope("/frrest").configure(|config| mount(routes(), config));
    config.service(scope.wrap_fn(|mut request, service| {
        // Callers of this age send no header against CSRF. Pages of other sites cannot set that of the session either.
        let app = request.app_data::<web::Data<AppState>>();
        if app.is_some_and(|app| request.headers().contains_key(app.site().cookie_name.as_str())) {
            request.headers_mut().insert(X_REQUESTED_WITH.clone(), HeaderValue::from_static("session header"));
        }
        service.call(request)
    }));
}

struct Tokens;

/// Conditions of a `_queryId`, such as `userName=demo,realm=/alpha`.
#[derive(Default)]
struct Selection {
    user: Option<String>,
    realm: Option<String>,
    client: Option<String>,
    token_name: Option<String>,
}

/// Returns the id of the user with this name in `top` and in each realm below it.
fn holders(app: &AppState, top: &RealmPath, name: &str) -> BTreeMap<RealmPath, String> {
    let realms = app.views().realms().into_iter().filter(|realm| realm.is_within(top));
    let with_holder = |realm: RealmPath| {
        let id = user_id(&addressed_user(app.views(), &realm, name).id);
        (realm, id)
    };

    realms.map(with_holder).collect()
}

impl Selection {
    fn parse(text: &str) -> Result<Self, Error> {
        let mut selection = Self::default();
        for condition in text.split(',').filter(|condition| *condition != "access_token") {
            let (field, value) = match condition.split_once('=') {
                Some(("userName", name)) => (&mut selection.user, user_id(name)),
                Some(("realm", realm)) => (&mut selection.realm, format!("/{}", realm.trim_matches('/'))),
                Some(("clientID", client)) => (&mut selection.client, client.to_owned()),
                Some(("tokenName", name)) => (&mut selection.token_name, name.to_owned()),
                _ => return Err(Error::bad_request("_queryId takes userName, realm, clientID and tokenName")),
            };
            if field.replace(value).is_some() {
                return Err(Error::bad_request("_queryId takes each field once"));
            }
        }
        Ok(selection)
    }

    fn selects(&self, token: &StoredToken) -> bool {
        self.realm.as_ref().is_none_or(|realm| realm.eq_ignore_ascii_case(token.realm().as_str()))
            && self.client.as_ref().is_none_or(|client| client == token.client().as_str())
            && self.token_name.as_ref().is_none_or(|name| name == token.name())
    }
}

fn not_found() -> Error {
    Error::new(404, "Token Not Found")
}

/// Returns an active or withdrawn token that is open to the caller.
async fn find(call: &Call<'_>, id: &str) -> Result<StoredToken, Error> {
    let id = macaroon::to_revoke(call.app, id).map_err(|_| Error::plain(500))?;
    let (app, id) = (call.app.clone(), id.to_string());
    let token = offload(move || StoredToken::find(&app, &id)).await.ok_or_else(not_found)?;
    let caller = call.signed_in()?;
    let is_own = token.user(call.app).is_some_and(|user| user == caller.session.data.subject);
    if is_own || caller.administers(token.realm()) { Ok(token) } else { Err(Error::plain(401)) }
}

/// Returns a token that the caller may revoke: none of a user with more privileges.
async fn revocable(call: &Call<'_>, id: &str) -> Result<StoredToken, Error> {
    let caller = call.signed_in()?;
    let found = find(call, id).await;

    // An administrator may repeat the revocation of a client's own token (G18).
    if found.is_err() && caller.administers(caller.realm()) {
        note_revocation(call.app.views(), Realms::Within(caller.realm().clone()));
    }

    let token = found?;
    token.user(call.app).map_or(Ok(()), |user| outranked(call, &user))?;
    Ok(token)
}

/// Delays the response until no gateway reuses a permit for a revoked token (G18).
fn wait_for_reused_permits(app: &AppState, token: &StoredToken) {
    if token.user(app).is_none() {
        note_revocation(app.views(), Realms::Only(token.realm().clone()));
    }
}

impl Resource for Tokens {
    fn accepts_access_tokens(&self) -> bool {
        false
    }

    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn cache_control(&self) -> &'static str {
        "no-store"
    }

    fn actions(&self) -> &'static [Action] {
        const {
            &[
                Action::without_right("revoke", "Revokes the grant of a token").on_instance(),
                Action::without_right("revokeTokens", "The same, if the token is one of `client_id`").on_instance(),
            ]
        }
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Collection).can([Operation::Read, Operation::Delete, Operation::Query])
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, _: &Verb) -> Result<(), Error> {
        call.caller.map(drop).ok_or_else(|| Error::plain(401))
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        let token = find(call, id).await?;
        let unwrapped = macaroon::unwrap(call.app, call.request, id).map_err(|_| Error::plain(500))?;
        let caveats = unwrapped.ok_or_else(not_found)?.caveats;
        let scope = token.current_scope(call, &caveats).await?.ok_or_else(not_found)?;

        Ok(Item::new(id, None, token.shown(id, &scope)))
    }

    async fn delete(&self, call: &Call<'_>, id: &str, _: &Match) -> Result<Item, Error> {
        let token = revocable(call, id).await?;
        token.revoke(call.app).await?;
        wait_for_reused_permits(call.app, &token);

        Ok(Item::new(id, None, Object::from_iter([("success".to_owned(), json!("true"))])))
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        let (Some(id), "revoke" | "revokeTokens") = (id, name) else { return Err(Error::unsupported_action(name)) };
        let token = revocable(call, id).await?;
        if name == "revokeTokens" && content.get("client_id").is_none_or(|client| client != token.client().as_str()) {
            return Err(Error::new(403, "Unauthorized"));
        }
        token.revoke_grant(call.app).await?;
        wait_for_reused_permits(call.app, &token);

        Ok(json!({}).into())
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let Select::Id(text) = &query.select else { return Err(Error::bad_request("Tokens are listed by _queryId")) };
        let selection = Selection::parse(text)?;
        let caller = call.signed_in()?;
        let (subject, administers) = (caller.session.data.subject.clone(), caller.administers(caller.realm()));
        match (administers, &selection.user) {
            (true, Some(_)) => {}
            (true, None) => return Err(Error::bad_request("userName field MUST be set in _queryId")),
            (false, Some(_)) => return Err(Error::bad_request("userName field MUST NOT be set in _queryId")),
            (false, None) => {}
        }
        let app = call.app.clone();
        let found = web::block(move || {
            let owners = match &selection.user {
                Some(name) => holders(&app, &subject.realm, name),
                None => BTreeMap::from([(subject.realm.clone(), user_id(&subject.id))]),
            };
            let is_wanted = |token: &StoredToken| {
                let owner = user_id(token.owner().as_str());
                let is_of_named_client = token.user(&app).is_none() && selection.user.as_ref() == Some(&owner);
                let is_owned = owners.get(token.realm()).is_some_and(|id| *id == owner || is_of_named_client);

                is_owned
                    && selection.selects(token)
                    && (administers || token.user(&app).is_some_and(|user| user == subject))
            };

            StoredToken::search(&app, &owners.values().map(String::as_str).collect(), is_wanted, MAX_LISTED + 1)
        });
        let found = found.await.map_err(|_| Unavailable::Overloaded)?;
        if found.len() > MAX_LISTED {
            return Err(Error::bad_request(format!(
                "A list has at most {MAX_LISTED} tokens: add clientID or realm to _queryId"
            )));
        }
        let locales = accepted_locales(call.request.headers(), None);
        let mut items = Vec::with_capacity(found.len());
        for token in &found {
            let id = if administers { token.reference() } else { String::new() };
            let scope = token.current_scope(call, &Caveats::default()).await?.unwrap_or_default();
            let mut content = token.listed(call.app, &id, &scope, &locales);
            content.retain(|name, _| administers || !IDENTIFYING.contains(&name.as_str()));
            items.push(Item::new(id, None, content));
        }
        Query { select: Select::Filter(Filter::Literal(true)), ..query.clone() }.answer_all(items, Totals::Unpaged)
    }
}
