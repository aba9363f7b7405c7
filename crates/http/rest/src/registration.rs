//! Dynamic client registration: clients create, read, update and delete their own configuration.
//!
//! | source         | requirement                                                    | implemented in             |
//! |----------------|----------------------------------------------------------------|----------------------------|
//! | RFC 7591 §3    | an access token with the realm's scope, unless anybody may     | `registrant`               |
//! | RFC 7591 §2    | members, and the attributes that hold them                     | [`metadata`]               |
//! | RFC 7591 §3.2  | 201 with everything that is stored, and the credentials        | `create`                   |
//! | RFC 7591 §2.3  | software statements, which go before the request's own members | [`statement`]              |
//! | OIDC Core §8.1 | the sector's document lists the redirection URIs               | [`sector`]                 |
//! | RFC 7591 §5    | limits for clients that register without a token               | [`rules`], [`quota`]       |
//! | G8             | such clients are deleted when they are no longer used          | [`expiry`]                 |
//! | RFC 7592 §2    | read, update and delete with the client's registration token   | `read`, `update`, `delete` |
//! | RFC 7592 §3    | each update replaces the registration token                    | `update`                   |
//! | IETF draft     | a client whose id is the URL of its metadata does not register | `document`                 |
//! | G4             | client, name and quota are decided in one log entry            | [`Agents::create_with`]    |
//! | G5             | secret and registration token are stored as hashes, shown once | `Credentials`              |
//!
//! Clients are written like those of administrators, with the same validation. AM stores secrets and registration tokens
//! in a form that it can show again; here the response to the registration is the only one that contains them.

mod accepted;
mod document;
pub mod expiry;
pub mod metadata;
pub mod quota;
pub mod rules;
pub mod script;
pub mod sector;
pub mod statement;

use crate::agents::{Agents, OAUTH2_CLIENT, ServerAdditions};
use accepted::Accepted;
use actix_web::{
    HttpResponse,
    http::{Method, StatusCode},
};
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use futures_util::future::LocalBoxFuture;
use metadata::{ORIGIN, Profile};
use quorate_app::{
    app::{
        AttemptError, Payer, Purpose,
        settling::permit_reuse::{self, Realms},
    },
    audit::context,
    identity::origin,
    state::holders::{REGISTRAR, Registrar},
};
use quorate_base::host;
use quorate_crest::{self as crest, Call, Create, Fields, Item, Match, Object, Params, Protocol, Resource, Version};
use quorate_crypto::secrets::{self, HandleKind, Minted};
use quorate_oauth2::{
    request::{Endpoint, Request},
    routes,
    tokens::protected_resource,
};
use quorate_raft::{DocumentKey, Kind};
use quorate_tokens::{
    bearer,
    error::{Code, Error, Result, invalid_metadata as invalid},
    response,
    settings::{
        client::{AuthMethod, Client},
        config::values::REGISTRATION,
        provider::Provider,
        registration::Registrant,
    },
};
use quota::Applicant;
use script::Registration;
use serde_json::{Value, json};
use std::cell::Cell;
use uuid::Uuid;

/// Largest request, bytes.
const MAX_BYTES: usize = 64 << 10;

/// Members that a response contains and that an update must not (RFC 7592 §2.2).
const OF_SERVER: [&str; 4] =
    ["registration_access_token", "registration_client_uri", "client_secret_expires_at", "client_id_issued_at"];

const OVER_QUOTA: &str = "The client or user that registers has reached its quota of stored objects (limits.client_bytes, \
    limits.user_bytes). Delete a client that it has registered";

/// Resource that stores the clients.
const CLIENTS: Agents = Agents(&OAUTH2_CLIENT);

/// Handlers for the routes of the provider.
pub const HANDLERS: routes::Registration = routes::Registration { register: handle, resolve: document::resolve };

/// Handles a request to create a client, or of a client about itself.
///
/// # Errors
/// See RFC 7591 §3.2.2 and RFC 7592 §2.
fn handle<'r>(request: &'r Request<'r>, body: &'r [u8]) -> LocalBoxFuture<'r, Result<HttpResponse>> {
    Box::pin(dispatch(request, body))
}

async fn dispatch(request: &Request<'_>, body: &[u8]) -> Result<HttpResponse> {
    if body.len() > MAX_BYTES {
        return Err(Error::too_large());
    }
    match *request.http.method() {
        Method::POST => create(request, &object(body)?).await,
        Method::PUT => update(request, &object(body)?).await,
        Method::DELETE => {
            // A repeated deletion gets 401 (RFC 7592 §2.3).
            permit_reuse::note_change(request.app.views(), Realms::Only(request.realm.clone()));
            delete(request).await
        }
        _ => read(request).await,
    }
}

fn object(body: &[u8]) -> Result<Object> {
    crest::body::object(body).map_err(|_| Error::invalid_request("The request must contain a JSON object."))
}

/// Returns with which proof a client is registered, and whom it counts for.
async fn registrant(request: &Request<'_>, provider: &Provider) -> Result<(Registrant, Registrar)> {
    let rules = &provider.registration;
    let Some(token) = bearer::from_header(request.http) else {
        return if rules.open {
            Ok((Registrant::Anyone, Registrar::default()))
        } else {
            Err(Error::no_bearer(&request.realm))
        };
    };
    let invalid = || Error::bearer(Code::InvalidToken, &request.realm);
    let token = protected_resource::find_in(request, token).await?.ok_or_else(invalid)?;
    let facts = token.metadata();
    if facts.realm != request.realm.as_str() {
        return Err(invalid());
    }
    if !token.has_server_scope(request.app, &rules.scope) {
        return Err(Error::lacks_scope(&request.realm, &rules.scope));
    }
    context::client(&request.realm, facts.client);
    let user = facts.payer().charged_user().map(|user| user.id.to_string());
    Ok((Registrant::Authorized, Registrar { client: Some(facts.client.to_owned()), user }))
}

/// Secrets of a client in clear text, until the response is written.
#[derive(Default)]
struct Credentials {
    secret: Option<String>,
    token: Option<Minted>,
}

impl Credentials {
    fn with_secret() -> Option<String> {
        // 64 characters: enough for each HMAC (RFC 7518 §3.2).
        Some(URL_SAFE_NO_PAD.encode(host::random::<48>()))
    }

    fn with_token() -> Option<Minted> {
        Some(Minted::new(HandleKind::Registration, 0))
    }
}

/// Returns what is stored about a registration beside the client's attributes.
fn record(
    token: Option<&Minted>,
    by: Registrant,
    registrar: &Registrar,
    issued: u64,
    unstored_scopes: &[String],
) -> Value {
    let token = token.map(|token| URL_SAFE_NO_PAD.encode(token.hash().0));
    json!({ "token": token, "by": by.name(), REGISTRAR: registrar, "issued": issued, "scopes": unstored_scopes })
}

/// Whether a client of this kind uses a secret.
fn needs_secret(client: &Client) -> bool {
    !client.public && (client.signs_with_secret || matches!(client.auth_method, AuthMethod::Basic | AuthMethod::Post))
}

/// Creates a client (RFC 7591 §3.1).
async fn create(request: &Request<'_>, body: &Object) -> Result<HttpResponse> {
    let provider = Provider::of(request.app, &request.realm);
    let (by, registrar) = registrant(request, &provider).await?;
    let Accepted { mut profile, statement, unstored_scopes, .. } =
        Accepted::of(request, &provider, body, (&Object::new(), Object::new()), by).await?;
    profile.set(ORIGIN, statement.origin(by).into());
    let id = Uuid::new_v4().to_string();
    let admit = || match by {
        Registrant::Anyone => {
            let address = origin::address(request.app, request.http);
            quota::admit(request.app, &request.realm, Applicant::Address(address)).map(|write| vec![write])
        }
        Registrant::Authorized => Ok(Vec::new()),
    };
    if let Some(script) = &provider.registration.script {
        // No script runs for those who have used up their quota.
        admit()?;
        let (content, statement) = (profile.clone().content(), &statement.claims);
        Registration { operation: "CREATE", client: &id, content, body, statement }
            .amend(request, script, &mut profile)
            .await?;
    }
    let client = rules::compiled(&profile, &provider, request.app.site())?;
    let credentials = Credentials {
        secret: Credentials::with_secret().filter(|_| needs_secret(&client)),
        token: Credentials::with_token()
            .filter(|_| by == Registrant::Authorized || provider.registration.issues_tokens),
    };
    if let Some(secret) = &credentials.secret {
        profile.set_secret(secret);
    }
    let content = profile.content();
    let issued = request.app.views().now().unix_secs();
    let (params, fields) = (Params::default(), Fields::All);
    let call = call(request, &params, &fields, &registrar, Purpose::Add);
    let mut retries = request.app.retries(&("registration", &request.realm));
    let item = loop {
        retries.next().await?;
        let writes = admit()?;
        let beside = ServerAdditions {
            registration: Some(record(credentials.token.as_ref(), by, &registrar, issued, &unstored_scopes)),
            writes,
        };
        match CLIENTS.create_with(&call, Create { id: Some(&id), content: &content }, beside).await {
            // Somebody else has registered in the meantime, and used up a part of the quota.
            Err(error) if error.is_conflict() => {}
            created => break created.map_err(refused)?,
        }
    };
    tracing::info!(realm = %request.realm, client = id, by = by.name(), "a client was registered");
    let mut shown = shown(request, &item, issued, &unstored_scopes, credentials);
    statement.show(&mut shown);
    Ok(response::json(StatusCode::CREATED, &shown))
}

/// Client that has presented its registration token.
struct Managed<'r> {
    id: &'r str,
    /// Proof with which it was registered.
    by: Registrant,
    issued: u64,
    unstored_scopes: Vec<String>,
}

/// Returns the client that the request names, if the request contains the client's registration token. An unknown client
/// and a wrong token have the same response (RFC 7592 §2).
fn managed<'r>(request: &'r Request<'_>) -> Result<Managed<'r>> {
    let id = request.params.get("client_id").ok_or_else(|| Error::invalid_request("client_id is required"))?;
    let token = bearer::from_header(request.http).ok_or_else(|| Error::no_bearer(&request.realm))?;
    let find = || {
        let token = secrets::Presented::parse(HandleKind::Registration, token)?;
        Client::find(request.app, &request.realm, id)?;
        let entry = request.app.document(&request.realm, Kind::OAuth2Client, id)?;
        let record = entry.json().get(REGISTRATION)?;
        let known = URL_SAFE_NO_PAD.decode(record.get("token")?.as_str()?).ok()?;
        let was_open = record.get("by").and_then(Value::as_str) == Some(Registrant::Anyone.name());
        let by = if was_open { Registrant::Anyone } else { Registrant::Authorized };
        let issued = record.get("issued").and_then(Value::as_u64).unwrap_or_default();
        let unstored_scopes = serde_json::from_value(record["scopes"].clone()).unwrap_or_default();
        secrets::equal(&known, &token.hash.0).then_some(Managed { id, by, issued, unstored_scopes })
    };
    let managed = find().ok_or_else(|| Error::bearer(Code::InvalidToken, &request.realm))?;
    context::client(&request.realm, id);
    Ok(managed)
}

/// Reads the client's own configuration (RFC 7592 §2.1).
async fn read(request: &Request<'_>) -> Result<HttpResponse> {
    let managed = managed(request)?;
    let (params, fields) = (Params::default(), Fields::All);
    let call = call(request, &params, &fields, &Registrar::default(), Purpose::Upkeep);
    let item = CLIENTS.read(&call, managed.id).await.map_err(refused)?;
    Ok(response::json(
        StatusCode::OK,
        &shown(request, &item, managed.issued, &managed.unstored_scopes, Credentials::default()),
    ))
}

/// Replaces the client's own configuration, and its registration token (RFC 7592 §2.2).
async fn update(request: &Request<'_>, given: &Object) -> Result<HttpResponse> {
    let (params, fields) = (Params::default(), Fields::All);
    let registrar = stored_registrar(request, managed(request)?.id);
    let call = call(request, &params, &fields, &registrar, Purpose::Change);
    let provider = Provider::of(request.app, &request.realm);
    let mut retries = request.app.retries(&(&request.realm, request.params.get("client_id")));
    loop {
        retries.next().await?;
        let Managed { id, by, issued, .. } = managed(request)?;
        if let Some(name) = OF_SERVER.iter().find(|name| given.contains_key(**name)) {
            return Err(Error::invalid_request(format!("{name} cannot be updated.")));
        }
        if given.get("client_id").and_then(Value::as_str) != Some(id) {
            return Err(Error::invalid_request("The request must contain the client_id."));
        }
        let known = CLIENTS.read(&call, id).await.map_err(refused)?;
        let Accepted { mut profile, former, statement, unstored_scopes } =
            Accepted::of(request, &provider, given, (&Profile::show(&known.content), Object::new()), by).await?;
        // An administrator may have vouched for the former configuration, but not for another one.
        if profile != former {
            profile.set(ORIGIN, statement.origin(by).into());
        }
        if let Some(script) = &provider.registration.script {
            let (content, statement) = (profile.clone().over(known.content.clone(), &former), &statement.claims);
            let registration = Registration { operation: "UPDATE", client: id, content, body: given, statement };
            registration.amend(request, script, &mut profile).await?;
        }
        let client = rules::compiled(&profile, &provider, request.app.site())?;
        let sent = given.get("client_secret").filter(|sent| !sent.is_null());
        let secret = match current_secret(request, id, sent).await? {
            Secret::None if needs_secret(&client) => Credentials::with_secret(),
            Secret::None | Secret::Kept => None,
            Secret::Sent(secret) => Some(secret),
        };
        if let Some(secret) = &secret {
            profile.set_secret(secret);
        }
        let credentials = Credentials { secret, token: Credentials::with_token() };
        let content = profile.over(known.content, &former);
        let registration = Some(record(credentials.token.as_ref(), by, &registrar, issued, &unstored_scopes));
        let when = known.revision.map_or(Match::Any, Match::Revision);
        match CLIENTS.update_with(&call, id, &content, &when, registration).await {
            Err(error) if error.is_conflict() => {}
            updated => {
                let item = updated.map_err(refused)?;
                let mut shown = shown(request, &item, issued, &unstored_scopes, credentials);
                statement.show(&mut shown);
                return Ok(response::json(StatusCode::OK, &shown));
            }
        }
    }
}

/// Secret of a client that updates its registration.
enum Secret {
    /// It has none.
    None,
    /// It has one that it does not send.
    Kept,
    /// It sends its current one.
    Sent(String),
}

/// Returns the client's secret. One that it sends must be the current one (RFC 7592 §2.2).
async fn current_secret(request: &Request<'_>, id: &str, sent: Option<&Value>) -> Result<Secret> {
    let client = Client::find(request.app, &request.realm, id);
    let verifier = client.as_ref().and_then(|(client, _)| Some(&*client.secrets.current.as_ref()?.verifier));
    match sent.map(Value::as_str) {
        None if verifier.is_none() => Ok(Secret::None),
        None => Ok(Secret::Kept),
        Some(Some(secret)) if request.app.passwords().verify(verifier, secret).await? => {
            Ok(Secret::Sent(secret.to_owned()))
        }
        Some(_) => Err(invalid("client_secret")),
    }
}

/// Deletes the client (RFC 7592 §2.3). Its tokens end with it on all nodes.
async fn delete(request: &Request<'_>) -> Result<HttpResponse> {
    let (params, fields) = (Params::default(), Fields::All);
    let registrar = stored_registrar(request, managed(request)?.id);
    let call = call(request, &params, &fields, &registrar, Purpose::EndAccess);
    let mut retries = request.app.retries(&(&request.realm, request.params.get("client_id")));
    loop {
        retries.next().await?;
        let managed = managed(request)?;
        match CLIENTS.delete(&call, managed.id, &Match::Any).await {
            Err(error) if error.is_conflict() => {}
            deleted => {
                deleted.map_err(refused)?;
                if let Some(script) = &Provider::of(request.app, &request.realm).registration.script {
                    script::deleted(request, script).await;
                }
                return Ok(response::builder(StatusCode::NO_CONTENT).finish());
            }
        }
    }
}

/// Returns whom a stored client counts for.
fn stored_registrar(request: &Request<'_>, id: &str) -> Registrar {
    let client = request.app.document(&request.realm, Kind::OAuth2Client, id);
    client.map(|entry| entry.glance(Registrar::of_client)).unwrap_or_default()
}

/// Returns who pays for a client's registration, and for all that the client adds to it.
fn payer(request: &Request<'_>, registrar: &Registrar) -> Payer {
    let client = registrar.client.as_ref().map(|id| DocumentKey::new(&request.realm, Kind::OAuth2Client, id));
    let user = registrar.user.as_ref().map(|id| DocumentKey::new(&request.realm, Kind::User, id));
    match (client, user) {
        (Some(client), Some(user)) => Payer::ClientOfUser { client, user },
        (Some(subject), None) | (None, Some(subject)) => Payer::subject(&subject),
        (None, None) => Payer::anonymous(origin::address(request.app, request.http)),
    }
}

/// Returns the context in which the administrators' API runs the operation. There is no session behind it.
fn call<'c>(
    request: &'c Request<'_>,
    params: &'c Params,
    fields: &'c Fields,
    registrar: &Registrar,
    purpose: Purpose,
) -> Call<'c> {
    Call {
        app: request.app,
        consistent: request.reads.consistent(),
        realm: &request.realm,
        caller: None,
        actions: &[],
        params,
        protocol: Protocol::V2_1,
        version: Version(1, 0),
        request: request.http,
        fields,
        pretty: false,
        written: Cell::new(None),
        payer: payer(request, registrar),
        purpose: Cell::new(purpose),
    }
}

/// Converts an error of the administrators' API.
fn refused(error: crest::Error) -> Error {
    match error.code() {
        400 => Error::new(Code::InvalidClientMetadata, error.message().to_owned()),
        403 => Error::new(Code::InsufficientScope, error.message().to_owned()),
        413 => Error::too_large(),
        429 => Error::undecided(429, error.retry_after()).with_description(OVER_QUOTA),
        503 => Error::undecided(503, error.retry_after()),
        status => {
            tracing::error!(status, message = error.message(), "a client could not be stored");
            Error::of(Code::ServerError)
        }
    }
}

/// Returns the client information response (RFC 7591 §3.2.1, RFC 7592 §3).
fn shown(
    request: &Request<'_>,
    item: &Item,
    issued: u64,
    unstored_scopes: &[String],
    credentials: Credentials,
) -> Object {
    let mut shown = Profile::show(&item.content);
    if !unstored_scopes.is_empty() {
        let stored = shown.get("scope").and_then(Value::as_str).unwrap_or_default().split_ascii_whitespace();
        let all: Vec<&str> = unstored_scopes.iter().map(String::as_str).chain(stored).collect();
        let all = all.join(" ");
        shown.insert("scope".into(), all.into());
    }
    shown.insert("client_id".into(), item.id.as_str().into());
    shown.insert("client_id_issued_at".into(), issued.into());
    if let Some(secret) = credentials.secret {
        shown.insert("client_secret".into(), secret.into());
        shown.insert("client_secret_expires_at".into(), 0.into());
    }
    if let Some(token) = credentials.token {
        let uri = request.url(Endpoint::Register);
        let uri = response::with_query(uri, [("client_id", item.id.as_str())]);
        shown.insert("registration_client_uri".into(), uri.into());
        shown.insert("registration_access_token".into(), token.reveal().into());
    }
    shown
}
