//! Clients whose id is the URL of their metadata (draft-ietf-oauth-client-id-metadata-document).
//!
//! | requirement                                                       | implemented in                    |
//! |-------------------------------------------------------------------|-----------------------------------|
//! | authorization requests fetch the document; nothing else does      | [`resolve`], [`client_documents`] |
//! | its `client_id` is its URL; it has no shared secret               | `read`                            |
//! | all other rules are those of open registration                    | [`Accepted::of`]                  |
//! | only a signed-in user's request adds a client to the realm        | `apply`, [`unstored_client`]      |
//! | a stored client is written again only if its document has changed | `Stored::is_current`              |
//! | a client that an administrator has created or disabled stays so   | `State::of`                       |
//!
//! Tokens need a stored client with a generation. So once a user is signed in, the client is stored like a registered
//! one, and all nodes serve its token requests without a fetch.

use super::{
    CLIENTS,
    accepted::Accepted,
    call,
    metadata::{ORIGIN, Profile},
    quota::{self, Applicant},
    refused, rules,
    script::Registration,
};
use crate::agents::ServerAdditions;
use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use futures_util::future::LocalBoxFuture;
use quorate_app::{
    app::{
        AttemptError, Purpose,
        client_documents::{self, DocumentUrl, Fetched, Lookup, NotFetched},
    },
    identity::{
        caller::{Accept, Caller},
        origin,
    },
    state::holders::{REGISTRAR, Registrar},
};
use quorate_authn::attempts::network;
use quorate_base::telemetry::log::LogLimiter;
use quorate_crest::{self as crest, Create, Fields, Match, Object, Params, Resource};
use quorate_crypto::secrets::sha256;
use quorate_oauth2::{authorization::unstored_client, request::Request};
use quorate_raft::{Kind, Timestamp};
use quorate_tokens::{
    error::{Code, Error, Result},
    settings::{
        client::{AuthMethod, Client},
        config::values::{METADATA_DOCUMENT, REGISTRATION},
        provider::Provider,
        registration::Registrant,
    },
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::{
    borrow::Cow,
    sync::{Arc, LazyLock},
};

/// Version of the document from which a client was stored.
#[derive(Default, Serialize, Deserialize)]
struct Stored {
    digest: String,
    fetched: Timestamp,
    until: Timestamp,
}

impl Stored {
    fn of(fetched: &Fetched) -> Self {
        Self { digest: URL_SAFE_NO_PAD.encode(sha256(&fetched.body)), fetched: fetched.at, until: fetched.until }
    }

    /// Whether `other` is the same or an older version, such as one in another node's cache.
    fn is_current(&self, other: &Self) -> bool {
        self.digest == other.digest || self.fetched >= other.fetched
    }
}

/// What a realm has under a client id.
enum State {
    Absent,
    Stored(Stored),
    /// A client that is inactive, or that an administrator has created. No document affects it.
    Fixed,
}

impl State {
    fn of(request: &Request<'_>, id: &str) -> Self {
        let Some(entry) = request.app.document(&request.realm, Kind::OAuth2Client, id) else { return Self::Absent };
        let (client, _) = Client::of(request.app.views(), &request.realm, id, &entry);
        if !client.active || !client.has_metadata_document {
            return Self::Fixed;
        }
        // An imported client has no record.
        Self::Stored(Stored::deserialize(&entry.json()[REGISTRATION][METADATA_DOCUMENT]).unwrap_or_default())
    }
}

/// Makes the client of an authorization request known, if its id is the URL of a metadata document.
///
/// # Errors
/// `invalid_client` if the document cannot be fetched or is invalid; 429 if a limit is reached.
pub fn resolve<'r>(request: &'r Request<'r>) -> LocalBoxFuture<'r, Result<()>> {
    Box::pin(async move {
        let Some(id) = request.params.get("client_id").filter(|id| id.starts_with("https://")) else { return Ok(()) };
        let (app, provider) = (request.app, Provider::of(request.app, &request.realm));
        if !provider.registration.accepts_documents(app) {
            return Ok(());
        }
        let stored = match State::of(request, id) {
            State::Absent => None,
            State::Stored(stored) => Some(stored),
            State::Fixed => return Ok(()),
        };
        let url = DocumentUrl::parse(id).map_err(|rule| invalid(format!("The client_id {rule}.")))?;
        if !provider.registration.allows_document(id) {
            return Err(invalid("This realm accepts no metadata documents from that host. Ask its administrator."));
        }
        // The id is the audience of the client's ID tokens.
        if app.views().apis.for_audience(&request.realm, id).is_some() {
            return Err(invalid("The client_id identifies an API. Publish the document at another URL."));
        }
        if stored.as_ref().is_some_and(|stored| app.views().now() < stored.until) {
            return Ok(());
        }
        let fetched = fetch(request, &url, stored.map(|stored| stored.fetched)).await?;
        apply(request, &provider, &url, &fetched).await.map_err(|error| {
            if error.status() != 400 {
                return error;
            }
            app.client_documents().forget(&url);
            invalid(format!("The client ID metadata document is invalid. {}", error.description()))
        })
    })
}

fn invalid(description: impl Into<Cow<'static, str>>) -> Error {
    Error::new(Code::InvalidClient, description)
}

async fn fetch(request: &Request<'_>, url: &DocumentUrl, stored: Option<Timestamp>) -> Result<Arc<Fetched>> {
    static LOGGED: LazyLock<LogLimiter> = LazyLock::new(LogLimiter::default);
    let address = origin::address(request.app, request.http).map(network).unwrap_or_default();
    let lookup = Lookup { url, address: &address, now: request.app.views().now(), stored };
    request.app.client_documents().get(lookup).await.map_err(|error| match error {
        NotFetched::RateLimited(seconds) => {
            Error::too_many(seconds, "Too many client ID metadata documents were requested. Try again later.")
        }
        NotFetched::Failed(cause) => {
            let host = url.host();
            if LOGGED.is_due((host, &cause)).is_some() {
                tracing::warn!(realm = %request.realm, host, cause, "a client ID metadata document cannot be fetched");
            }
            invalid(format!(
                "The client ID metadata document cannot be fetched. Its URL must be public, and respond with status \
                 200 and at most {} bytes. The server's log has the cause.",
                client_documents::MAX_BYTES
            ))
        }
    })
}

/// Validates a document, and stores its client if that is due.
async fn apply(request: &Request<'_>, provider: &Provider, url: &DocumentUrl, fetched: &Fetched) -> Result<()> {
    let (app, id, version) = (request.app, url.as_str(), Stored::of(fetched));
    let (params, fields) = (Params::default(), Fields::All);
    let mut retries = app.retries(&("documents", &request.realm));
    loop {
        retries.next().await?;
        // The client counts for the first user who signs in with it.
        let (registrar, purpose) = if app.document(&request.realm, Kind::OAuth2Client, id).is_some() {
            (super::stored_registrar(request, id), Purpose::Change)
        } else {
            let user = user(request).map(|user| user.session.data.subject.id.to_string());
            (Registrar { client: None, user }, Purpose::Add)
        };
        // All users need an update, so the quota of the first one does not apply to it.
        let paying = if purpose == Purpose::Add { registrar.clone() } else { Registrar::default() };
        let call = call(request, &params, &fields, &paying, purpose);
        let known = match State::of(request, id) {
            State::Absent => None,
            State::Stored(stored) if !stored.is_current(&version) => {
                Some(CLIENTS.read(&call, id).await.map_err(refused)?)
            }
            State::Stored(_) | State::Fixed => return Ok(()),
        };
        let (body, trusted) = read(request, provider, url, &fetched.body)?;
        let members = known.as_ref().map(|known| Profile::show(&known.content)).unwrap_or_default();
        let Accepted { mut profile, former, statement, .. } =
            Accepted::of(request, provider, &body, (&members, trusted), Registrant::Anyone).await?;
        profile.set(ORIGIN, METADATA_DOCUMENT.into());
        let mut client = compiled(request, provider, &profile)?;
        let writes = match (&known, user(request)) {
            (Some(_), _) => Vec::new(),
            (None, Some(user)) => vec![quota::admit(app, &request.realm, Applicant::User(user.name()))?],
            (None, None) => {
                // Published keys are fetched once for the document, not once for each request.
                client.keys = fetched.share(client.keys);
                unstored_client::attach(request.http, id, client);
                return Ok(());
            }
        };
        let content = |profile: Profile| match &known {
            Some(known) => profile.over(known.content.clone(), &former),
            None => profile.content(),
        };
        if let Some(script) = &provider.registration.script {
            let operation = if known.is_some() { "UPDATE" } else { "CREATE" };
            let (content, statement) = (content(profile.clone()), &statement.claims);
            let registration = Registration { operation, client: id, content, body: &body, statement };
            registration.amend(request, script, &mut profile).await?;
            compiled(request, provider, &profile)?;
        }
        let (content, registration) =
            (content(profile), Some(json!({ METADATA_DOCUMENT: version, REGISTRAR: registrar })));
        let written = match &known {
            Some(known) => {
                let when = known.revision.clone().map_or(Match::Any, Match::Revision);
                CLIENTS.update_with(&call, id, &content, &when, registration).await
            }
            None => {
                let create = Create { id: Some(id), content: &content };
                CLIENTS.create_with(&call, create, ServerAdditions { registration, writes }).await
            }
        };
        match written {
            Ok(_) => {
                tracing::info!(realm = %request.realm, client = id, "a client ID metadata document was stored");
                return Ok(());
            }
            // Another request has written the client or the quota.
            Err(error) if error.is_conflict() => {}
            Err(error) if error.code() == 409 => match State::of(request, id) {
                State::Absent => return Err(invalid("Its URL is the name of another identity in this realm.")),
                State::Stored(_) | State::Fixed => {}
            },
            Err(error) => return Err(refused(error)),
        }
    }
}

/// Returns the user of the realm who is signed in.
fn user(request: &Request<'_>) -> Option<Caller> {
    let is_user = |caller: &Caller| {
        let subject = &caller.session.data.subject;
        subject.kind == Kind::User && subject.realm == request.realm
    };
    request.reads.consistent()?.authenticate(request.http, Accept::SessionIf(&is_user))
}

/// Returns the authentication method of a document that chooses none. It is public, unless it lists only other methods.
fn default_authentication(members: &Object) -> &'static str {
    let supported = members.get("token_endpoint_auth_methods_supported").and_then(Value::as_array);

    if supported.is_none_or(|methods| methods.contains(&"none".into())) { "none" } else { "private_key_jwt" }
}

/// Returns the members of a document as a registration request, and those that open registration would not accept.
fn read(request: &Request<'_>, provider: &Provider, url: &DocumentUrl, body: &[u8]) -> Result<(Object, Object)> {
    let mut members = crest::body::object(body).map_err(|_| invalid("It must be a JSON object."))?;
    rules::remove_empty(&mut members);
    if members.get("client_id").and_then(Value::as_str) != Some(url.as_str()) {
        return Err(invalid("Its client_id must be exactly its URL."));
    }
    if let Some(name) = ["client_secret", "client_secret_expires_at"].iter().find(|name| members.contains_key(**name)) {
        return Err(invalid(format!("It is public, so it must not contain {name}.")));
    }
    let method = default_authentication(&members);
    members.entry("token_endpoint_auth_method").or_insert_with(|| method.into());
    rules::limit_to_realm(request, provider, &mut members);
    let mut trusted = Object::new();
    if let Some(keys) = members.get("jwks_uri") {
        if !keys.as_str().is_some_and(|keys| url.shares_host_with(keys)) {
            return Err(invalid("Its jwks_uri must be an https URL on the same host."));
        }
        trusted.insert("jwks_uri".into(), keys.clone());
    }
    Ok((members, trusted))
}

fn compiled(request: &Request<'_>, provider: &Provider, profile: &Profile) -> Result<Client> {
    let client = rules::compiled(profile, provider, request.app.site())?;
    let is_allowed = client.auth_method == if client.public { AuthMethod::None } else { AuthMethod::PrivateKey };
    if !is_allowed || client.signs_with_secret {
        return Err(invalid(
            "It cannot use a shared secret: token_endpoint_auth_method must be none or private_key_jwt.",
        ));
    }
    Ok(client)
}
