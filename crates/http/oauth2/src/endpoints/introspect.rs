//! Token introspection (RFC 7662).
//!
//! | source    | requirement                                                | implemented in   |
//! |-----------|------------------------------------------------------------|------------------|
//! | 7662 §2.1 | `token` REQUIRED; the caller authenticates                 | [`handle`]       |
//! |           | public clients cannot introspect                           | [`handle`]       |
//! | 7662 §2.2 | inactive: only `{"active":false}`                          | `Inactive`       |
//! | 7662 §4   | allowed: the clients in `aud`, the requesting client,      | `may_introspect` |
//! |           | clients with a special scope in their profile              |                  |
//! |           | for a declared API: `implementedBy` and `introspectors`    |                  |
//! | Keycloak  | clients with its profile see each other's tokens           | `share_profile`  |
//! | AM        | a JWT in AM's form belongs to its `aud`, which is reported | `in_form_of_am`  |
//! |           | as `client_id`                                             |                  |
//! | 7662 §4   | for all others, the token looks inactive                   | [`handle`]       |
//! | 9701      | the response as a signed or encrypted JWT                  | `respond`        |

use crate::{
    client_auth::{
        authenticate,
        authenticated::AuthenticatedClient,
        presented::{Presented, Proof},
    },
    oidc::protected,
    request::{Request, Unconfirmed},
    tokens::{refresh, refreshable},
    uma::rpt,
};
use actix_web::{
    HttpResponse,
    http::{StatusCode, header},
};
use quorate_app::{
    app::{
        AppState,
        leased::{Basis, Leased},
    },
    identity::names,
    state::{agent_identity::subject_in_tokens, principal::name_of_user},
};
use quorate_crypto::secrets;
use quorate_raft::{RealmPath, grant_sets::refresh::StoredRefresh};
use quorate_tokens::{
    active,
    active_token::ActiveToken,
    audience_claim::Audience,
    caveats::Caveats,
    client_based::AccessClaims,
    confirmation::Confirmation,
    details::ParsedAuthorization,
    error::{Error, Result},
    group_claims,
    macaroon::{self, Unwrapped},
    response, scope_list,
    settings::{
        algorithms::JwtKind,
        client::{Client, INTROSPECT_ALL, INTROSPECT_ANY_REALM},
        protection::Protection,
        provider::Provider,
    },
};
use serde::Serialize;
use serde_json::{Map, Value, json};
use std::sync::Arc;

#[derive(Serialize)]
struct Inactive {
    active: bool,
}

/// Members of a response for an active token, in AM's order.
#[derive(Serialize)]
pub struct IntrospectionResponse<'t> {
    active: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    scope: Option<String>,
    realm: &'t str,
    client_id: &'t str,
    user_id: &'t str,
    username: std::borrow::Cow<'t, str>,
    token_type: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    exp: Option<u64>,
    sub: std::borrow::Cow<'t, str>,
    iss: &'t str,
    #[serde(skip_serializing_if = "Option::is_none")]
    subname: Option<&'t str>,
    /// Authentication level of the user.
    #[serde(skip_serializing_if = "Option::is_none")]
    auth_level: Option<i32>,
    #[serde(rename = "authGrantId")]
    auth_grant_id: String,
    #[serde(rename = "auditTrackingId", skip_serializing_if = "Option::is_none")]
    audit_tracking_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    aud: Option<Audience>,
    /// Who acts for the subject (RFC 8693 §4.1).
    #[serde(skip_serializing_if = "Option::is_none")]
    act: Option<Value>,
    /// Key to which the token is bound (RFC 8705 §3.2).
    #[serde(skip_serializing_if = "Option::is_none")]
    cnf: Option<Confirmation>,
    #[serde(rename = "policyResult", skip_serializing_if = "Option::is_none")]
    policy_result: Option<bool>,
    /// Time of the user's login, in the tokens of a declared API (RFC 9470 §6.2).
    #[serde(skip_serializing_if = "Option::is_none")]
    auth_time: Option<u64>,
    /// Name of the declared API whose policies have granted the token.
    #[serde(rename = "quorate_api", skip_serializing_if = "Option::is_none")]
    api: Option<Value>,
    /// Fields that a script has added.
    #[serde(flatten)]
    fields: Map<String, Value>,
}

/// Handles an introspection request (RFC 7662 §2).
///
/// # Errors
/// `invalid_client`, a missing `token`, or 503. An invalid token is not an error.
pub async fn handle(request: &Request<'_>) -> Result<HttpResponse> {
    if let Some(of_rpt) = rpt::introspect(request).await? {
        return Ok(of_rpt);
    }
    let app = request.app;
    let client = authenticate(app, &request.realm, request.http, request.params, request.reads).await?;
    if client.client.public {
        return Err(Error::unauthenticated(&request.realm, false));
    }
    let token = request.params.get("token").ok_or_else(|| Error::invalid_request("Missing parameter: token"))?;
    let provider = Provider::of(app, &request.realm);
    // Access tokens first: they are the common case, and each attempt verifies the signature of a JWT.
    let found = active::find(request.consistent().await?, request.http, token)
        .await?
        .filter(|token| may_introspect(request, &provider, &client, token));
    if let Some(token) = found {
        let mut response = respond(request, &provider, &client, &of_access_token(app, &provider, &token)).await?;
        Basis::Barrier.mark_permit(&mut response);
        return Ok(response);
    }
    if let Some((refresh, authorization, caveats)) = Box::pin(refresh_token(request, &client, token)).await? {
        let state = request.consistent().await?;
        let Some(scope) = Box::pin(refreshable::scope(state, request.http, &authorization, &caveats)).await? else {
            return respond(request, &provider, &client, &Inactive { active: false }).await;
        };
        return respond(
            request,
            &provider,
            &client,
            &of_refresh_token(request.app, &refresh, &scope, caveats, &provider),
        )
        .await;
    }
    respond(request, &provider, &client, &Inactive { active: false }).await
}

/// Responds from a read lease, if the token is an active access token (G16).
pub(crate) async fn handle_leased(
    state: Leased<'_>,
    request: &Request<'_>,
) -> std::result::Result<HttpResponse, Unconfirmed> {
    let app = request.app;
    // An assertion is used once, which takes a write.
    if matches!(Presented::of(&request.realm, request.http, request.params)?.proof, Proof::Assertion(_)) {
        return Err(Unconfirmed::NeedsBarrier);
    }
    let client = authenticate(app, &request.realm, request.http, request.params, request.reads).await?;
    let token = request.params.get("token").filter(|_| !client.client.public).ok_or(Unconfirmed::NeedsBarrier)?;
    let provider = Provider::of(app, &request.realm);
    let found = active::find_leased(state, request.http, token).await;
    let token = found.filter(|it| may_introspect(request, &provider, &client, it)).ok_or(Unconfirmed::NeedsBarrier)?;
    let mut response = respond(request, &provider, &client, &of_access_token(app, &provider, &token)).await?;
    state.confirm().ok_or(Unconfirmed::NeedsBarrier)?.mark_permit(&mut response);
    Ok(response)
}

/// Response as a JWT (RFC 9701 §5).
#[derive(Serialize)]
struct IntrospectionJwt<'s, T> {
    iss: String,
    aud: &'s str,
    iat: u64,
    token_introspection: &'s T,
}

/// Returns the response in the form that the client has registered, or as the JWT that it accepts (RFC 9701 §4).
async fn respond(
    request: &Request<'_>,
    provider: &Provider,
    client: &AuthenticatedClient,
    told: &impl Serialize,
) -> Result<HttpResponse> {
    const TYPE: &str = "token-introspection+jwt";
    let accepted = request.http.headers().get(header::ACCEPT).and_then(|accepted| accepted.to_str().ok());
    let asks = accepted.is_some_and(|accepted| accepted.to_ascii_lowercase().contains(TYPE));
    let on_demand = client.client.introspection_algorithm.map_or(Protection::Unknown, Protection::Signed);
    let form = client.client.introspection.or(asks.then_some(on_demand));
    let Some(form) = form else { return Ok(response::json(StatusCode::OK, told)) };
    let statement = IntrospectionJwt {
        iss: request.issuer(),
        aud: client.id.as_str(),
        iat: request.app.views().now().unix_secs(),
        token_introspection: told,
    };
    let jwt = protected::encode(
        form,
        request.app,
        &request.realm,
        provider,
        &client.client,
        (JwtKind::Introspection, TYPE),
        &statement,
    )
    .await?;
    let mut builder = response::builder(StatusCode::OK);
    Ok(builder.insert_header((header::CONTENT_TYPE, format!("application/{TYPE}"))).body(jwt))
}

/// Returns what is told about an active access token.
pub fn of_access_token<'t>(app: &AppState, provider: &Provider, token: &'t ActiveToken) -> IntrospectionResponse<'t> {
    let facts = token.metadata();
    let of_am = in_form_of_am(token);
    let mut modification = token.modification();
    modification.fields.remove(group_claims::RECORD);
    modification.aud.take_if(|_| matches!(token, ActiveToken::ClientBased(claims) if claims.omits_aud));

    IntrospectionResponse {
        active: true,
        scope: scope_list::joined(facts.scope),
        realm: facts.realm,
        client_id: of_am.map_or(facts.client, |claims| claims.issued_aud.as_deref().unwrap_or(&claims.aud).first()),
        user_id: facts.owner,
        username: match facts.is_user {
            true => name_of_user(app.views(), &RealmPath::from(facts.realm), facts.owner).into(),
            false => facts.owner.into(),
        },
        token_type: Confirmation::token_type(modification.cnf.as_ref()),
        exp: Some(facts.expires.unix_secs()),
        sub: match token {
            _ if facts.is_user => names::subject(app.views(), &RealmPath::from(facts.realm), facts.owner),
            // The client may have a `serviceAccountSubject`.
            ActiveToken::ClientBased(claims) => (&*claims.sub).into(),
            ActiveToken::Opaque(..) => subject_in_tokens(app.views(), &RealmPath::from(facts.realm), facts.owner),
        },
        iss: facts.issuer,
        subname: provider.subname.then_some(facts.owner),
        // As in AM's published answers, a client-based token has it among its own claims only.
        auth_level: match token {
            ActiveToken::Opaque(..) if facts.is_user => Some(modification.auth_level.unwrap_or_default()),
            _ => None,
        },
        auth_grant_id: token.auth_grant_id(),
        audit_tracking_id: Some(token.audit_tracking_id()),
        // AM leaves it out if `client_id` has the same value.
        aud: modification.aud.filter(|aud| of_am.is_none_or(|claims| aud.are_several() || claims.issued_aud.is_some())),
        act: modification.act,
        cnf: modification.cnf,
        policy_result: modification.policy_result,
        auth_time: (facts.is_user && modification.api.is_some()).then(|| token.auth_time()).filter(|time| *time > 0),
        api: modification.api.map(|claim| json!({"name": claim.name})),
        fields: modification.fields,
    }
}

/// Returns the stored form of a refresh token that is valid now, and that `client` may see. A token that was replaced is
/// not valid, even in its grace period.
async fn refresh_token(
    request: &Request<'_>,
    client: &AuthenticatedClient,
    token: &str,
) -> Result<Option<(Arc<StoredRefresh>, ParsedAuthorization, Caveats)>> {
    let Some(Unwrapped { token, caveats, .. }) = macaroon::unwrap(request.app, request.http, token)? else {
        return Ok(None);
    };
    let Some(token) = refresh::parse(request.app, &token)? else { return Ok(None) };
    let stored = request.app.refresh_token(token.handle()).await;
    let valid = stored.filter(|stored| {
        let authorization = &stored.authorization;
        let visible = may_see(client, request, &authorization.realm, authorization.client == client.id);
        visible && stored.token == token.hash()
    });
    let authorization = valid.as_ref().and_then(|stored| active::authorized(request.app, &stored.authorization));
    Ok(valid.zip(authorization).map(|(stored, authorization)| (stored, authorization, caveats)))
}

fn of_refresh_token<'t>(
    app: &AppState,
    stored: &'t StoredRefresh,
    scope: &[Arc<str>],
    caveats: Caveats,
    provider: &Provider,
) -> IntrospectionResponse<'t> {
    let authorization = &stored.authorization;
    let owner = authorization.owner.as_str();
    IntrospectionResponse {
        active: true,
        scope: scope_list::joined(scope),
        realm: authorization.realm.as_str(),
        client_id: authorization.client.as_str(),
        user_id: owner,
        username: name_of_user(app.views(), &authorization.realm, owner).into(),
        token_type: "Bearer",
        exp: stored.expires.map(|expires| caveats.expires(expires).unix_secs()).or(caveats.exp),
        sub: names::subject(app.views(), &authorization.realm, owner),
        iss: &authorization.issuer,
        subname: provider.subname.then_some(owner),
        auth_grant_id: secrets::grant_text(&authorization.grant),
        auth_level: Some(authorization.auth_level),
        audit_tracking_id: None,
        aud: None,
        act: None,
        cnf: caveats.cnf,
        policy_result: None,
        auth_time: None,
        api: None,
        fields: Map::new(),
    }
}

/// Returns the claims of a JWT in AM's form; `None` for an opaque token and for a JWT in the form of RFC 9068.
fn in_form_of_am(token: &ActiveToken) -> Option<&AccessClaims<'static>> {
    match token {
        ActiveToken::ClientBased(claims) if !claims.is_standard => Some(claims),
        ActiveToken::ClientBased(_) | ActiveToken::Opaque(..) => None,
    }
}

/// Whether `client` may see an access token: it requested the token, is in its `aud`, or has a special scope. As in AM,
/// requesting a JWT in AM's form counts only with `includeClientIdClaimInStatelessTokens`.
fn may_introspect(
    request: &Request<'_>,
    provider: &Provider,
    client: &AuthenticatedClient,
    token: &ActiveToken,
) -> bool {
    let (id, facts) = (client.id.as_str(), token.metadata());
    let is_requester = facts.client == id && (provider.client_id_owns || in_form_of_am(token).is_none());
    let is_audience = || match token.api_record() {
        None => token.is_addressed_to(id) || share_profile(request, client, facts.client),
        Some(record) => request.app.views().apis.named(&request.realm, &record.claim.name).is_some_and(|declared| {
            let stands_for_api = declared.api.is_implemented_by(id) && !client.client.is_self_registered;
            stands_for_api || declared.api.introspectors.iter().any(|listed| **listed == *id)
        }),
    };
    may_see(client, request, &RealmPath::from(facts.realm), is_requester || is_audience())
}

/// Whether `client`, and the client that has requested a token, both have the token profile `keycloak`.
fn share_profile(request: &Request<'_>, client: &AuthenticatedClient, requester: &str) -> bool {
    let requester = || Client::find(request.app, &request.realm, requester);
    client.client.keycloak.is_some() && requester().is_some_and(|(requester, _)| requester.keycloak.is_some())
}

/// Whether the client of `request` may see a token of the realm `there`.
fn may_see(client: &AuthenticatedClient, request: &Request<'_>, there: &RealmPath, owns: bool) -> bool {
    let has = |scope: &str| client.client.scope(scope).is_some();
    (has(INTROSPECT_ANY_REALM) && request.app.site().right_extends(&request.realm, there))
        || (request.realm == *there && (owns || has(INTROSPECT_ALL)))
}
