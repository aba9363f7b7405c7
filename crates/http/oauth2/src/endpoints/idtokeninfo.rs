//! The `idtokeninfo` endpoint: lets a client check an ID token without a JWT library. AM has it, too.
//!
//! | source        | requirement                                                   | implemented in |
//! |---------------|---------------------------------------------------------------|----------------|
//! | AM            | `id_token`, and in `claims` the names of the claims to return | [`handle`]     |
//! | AM            | the client authenticates, unless the provider turns this off  | [`handle`]     |
//! | RFC 8725 §3.9 | a client learns nothing about the tokens of others            | [`handle`]     |
//! | AM            | signature, issuer and time are checked, revocation is not     | [`handle`]     |
//! | G11           | a withdrawn token is invalid; `roles` and `groups` are current | `reassess`    |

use crate::{
    client_auth::authenticate,
    exchange::id_token_grant::{self, IdTokenGrant},
    oidc::id_token,
    request::Request,
};
use actix_web::{HttpResponse, http::StatusCode};
use quorate_app::{
    app::AppState,
    identity::{
        login::{Login, LoginRecord},
        methods::Methods,
        mfa, names,
    },
    state::principal::user_key,
};
use quorate_crypto::jose::RegisteredClaims;
use quorate_raft::RealmPath;
use quorate_tokens::{
    apis::withdrawal,
    error::{Code, Error, Result},
    group_claims::{self, GroupClaims},
    principals::current_user,
    response,
    settings::{claim_mappings::Place, client::Client, openid::SubjectType, provider::Provider},
};
use serde_json::{Map, Value};

/// Returns the claims of a valid ID token.
///
/// # Errors
/// `bad_request` for a token that is not valid, `invalid_client` if the caller is not its audience.
pub async fn handle(request: &Request<'_>) -> Result<HttpResponse> {
    let (app, params) = (request.app, request.params);
    let bad = |description: &'static str| Error::new(Code::BadRequest, description);
    let token = params.get("id_token").ok_or_else(|| bad("no id_token in request"))?;
    let caller = match Provider::of(app, &request.realm).openid.guards_token_info {
        true => Some(authenticate(app, &request.realm, request.http, params, request.reads).await?),
        false => None,
    };
    let claims = id_token::verified(app, &request.realm, token).ok_or_else(|| bad("invalid id_token"))?;
    let RegisteredClaims { aud, exp, .. } = RegisteredClaims::of(&claims);
    let audience = aud.as_str().unwrap_or_default();
    let is_audience = match &caller {
        Some(caller) => caller.id.as_str() == audience,
        None => Client::find(app, &request.realm, audience).is_some(),
    };
    if !is_audience {
        return Err(Error::new(Code::InvalidClient, "no registered client matches audience of id_token"));
    }
    if exp.integer().is_none_or(|exp| exp <= app.views().now().unix_secs()) {
        return Err(bad("id_token has expired"));
    }
    let audience = audience.to_owned();
    let current = reassess(app, &request.realm, &audience, claims).await;
    let mut claims = current.ok_or_else(|| bad("the access of id_token was withdrawn"))?;
    if let Some(names) = params.get("claims") {
        let names: Vec<&str> = names.split(',').map(str::trim).collect();
        claims.retain(|name, _| names.contains(&name.as_str()));
    }
    Ok(response::json(StatusCode::OK, &claims))
}

/// Returns the claims of an ID token of `client` with the user's current groups; `None` if its access is withdrawn.
async fn reassess(
    app: &AppState,
    realm: &RealmPath,
    client: &str,
    mut claims: Map<String, Value>,
) -> Option<Map<String, Value>> {
    let Some(sealed) = claims.get(id_token_grant::CLAIM).and_then(Value::as_str) else {
        return admits_without_grant(app, realm, client, &claims).await.then_some(claims);
    };

    let grant = IdTokenGrant::open(&*app.ring().ok()?, sealed)?;
    let user = grant.owner.as_str();
    app.views().load_user(realm, user).await;

    let time = claims.get("auth_time").and_then(|time| time.as_u64()).unwrap_or_default();
    let login =
        grant.login.over(Login::recorded(LoginRecord { level: grant.auth_level, time, ..LoginRecord::default() }));
    if withdrawal::is_any_withdrawn(app, realm, &grant.chain(client.into())?, Some(login)) {
        return None;
    }

    if claims.contains_key(group_claims::RECORD) {
        // Another user may have the name by now.
        current_user(app, realm, (user, grant.owner_generation))?;
        GroupClaims { app, realm, user, place: Place::IdToken }.update(&mut claims);
    }
    Some(claims)
}

/// Whether a client still admits the user and the login of an ID token that has no sealed grant.
async fn admits_without_grant(app: &AppState, realm: &RealmPath, client: &str, claims: &Map<String, Value>) -> bool {
    let Some((client, _)) = Client::find(app, realm, client) else { return false };
    let Some(subject) = claims.get("sub").and_then(Value::as_str) else { return false };
    let settings = &client.openid;
    let views = app.views();

    let user = names::of_subject(views, realm, subject);
    views.load_user(realm, &user).await;

    // Only releases before 0.5 issued a pairwise subject without the grant. Its user cannot be found.
    let is_pairwise =
        settings.subject_type == SubjectType::Pairwise && views.entry(&user_key(views, realm, &user)).is_none();

    (is_pairwise || settings.groups.admits(views, realm, &user))
        && settings.accepts_login_of_token(&Provider::of(app, realm).openid, reported_login(claims))
}

/// Returns the login as far as the claims `acr` and `amr` report it.
fn reported_login(claims: &Map<String, Value>) -> Login<'_> {
    let class = claims.get("acr").and_then(Value::as_str);
    let named = claims.get("amr").and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str);

    let mut methods = Methods::named(named);
    if class == Some(mfa::CLASS) {
        methods = methods.with(Methods::MFA);
    }
    Login::recorded(LoginRecord { methods: Some(methods), ..LoginRecord::default() }).with_class(class)
}
