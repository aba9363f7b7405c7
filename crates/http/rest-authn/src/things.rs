//! `/json/{realm}/things/*`: what a device, service or gateway does once it has signed in, as AM's IoT SDK does it.
//!
//! | request                         | answer                                                                      |
//! |---------------------------------|-----------------------------------------------------------------------------|
//! | GET                             | attributes of the thing that the realm's service `iot` lists                |
//! | POST `_action=get_access_token` | a token for the thing, from the client that the service or its profile name |
//! | POST `_action=introspect_token` | what is known about a token of the thing's client                           |
//!
//! If the session is bound to a key, the body is a JWT that is signed with it, also for a GET. Its header names the URL
//! (`aud`) and a number (`nonce`), which counts once: the log decides. Such requests also reach `/json/sessions`, where the
//! thing asks whether its session is still valid, and ends it ([`session`]).

use actix_web::{
    HttpRequest, HttpResponse,
    http::{Method, StatusCode, header::CONTENT_TYPE},
    web::{Data, Payload},
};
use quorate_app::{
    app::{AppState, consistent::Consistent},
    identity::{
        base_url::{BaseUrl, RealmForm},
        caller::{Accept, BOUND_TO, Caller},
        sessions,
    },
    request::answered_as,
    state::{user_profile, views::Entry},
};
use quorate_authn::things::{ThingSettings, is_thing, keys};
use quorate_crest::{
    Error, Object, Params, RestSettings, Version, body,
    response::{self, ResponseFormat},
};
use quorate_crypto::{
    jose::UnverifiedJwt,
    secrets::{HandleKind, hash},
};
use quorate_oauth2 as oauth2;
use quorate_oauth2::{endpoints::introspect, grants, params, request::Reads};
use quorate_raft::RealmPath;
use quorate_rest::routes::PlainCall;
use quorate_tokens::{active, error, settings::provider::Provider};
use serde_json::{Value, json};
use std::sync::Arc;

const VERSIONS: [Version; 1] = [Version(1, 0)];

/// Member of a JWT that contains the token of the session.
const TOKEN: &str = "csrf";

/// Serves the endpoint.
pub async fn handle(call: PlainCall) -> HttpResponse {
    let header = call.request.headers().get("Accept-API-Version").and_then(|value| value.to_str().ok());
    let settings = RestSettings::of(&call.app);
    let selected = settings.accepted(header).and_then(|accepted| settings.select(&VERSIONS, accepted.resource));
    let manner = ResponseFormat { version: selected.as_ref().ok().copied(), ..ResponseFormat::default() };
    let answer = async {
        selected?;
        answer(&call).await
    };
    respond(answer.await, manner)
}

fn respond(answer: Result<Value, Error>, manner: ResponseFormat) -> HttpResponse {
    match answer {
        Ok(answer) => {
            let mut response = HttpResponse::build(StatusCode::OK);
            response::headers(&mut response, "private");
            response.insert_header(("Content-API-Version", "resource=1.0")).json(answer)
        }
        Err(error) => response::fail(&error, manner),
    }
}

/// Serves the actions `validate` and `logout` of sessions in requests that a thing has signed.
pub async fn session(request: HttpRequest, payload: Payload, app: Data<AppState>) -> HttpResponse {
    let answer = async {
        let body = body::read(payload).await?;
        let (app, realm) = (AppState::clone(&app), RealmPath::root());
        let call = PlainCall { app, realm, request, body, rest: Vec::new(), bearer: None };
        let thing = Thing::of(&call).await?;
        thing.authenticate(&call).await?;
        let (app, caller) = (&call.app, &thing.caller);
        match Params::parse(call.request.query_string())?.get("_action").unwrap_or_default() {
            "validate" => Ok(
                json!({"valid": true, "uid": caller.present_name(call.app.views()), "realm": caller.realm().as_str()}),
            ),
            "logout" => Ok(match sessions::end(app, caller).await? {
                true => json!({"result": "Successfully logged out"}),
                false => json!({"result": "Token has expired"}),
            }),
            action => Err(Error::unsupported_action(action)),
        }
    };
    respond(answer.await, ResponseFormat::default())
}

/// Thing that calls.
struct Thing<'c> {
    state: Consistent<'c>,
    caller: Caller,
    entry: Arc<Entry>,
    token: String,
}

impl<'c> Thing<'c> {
    /// Finds the thing that a request names. [`authenticate`](Self::authenticate) checks that it has sent the request.
    async fn of(call: &'c PlainCall) -> Result<Self, Error> {
        let PlainCall { app, request, .. } = call;
        let state = app.read_barrier().await?.with_caller(request).await;
        let token = state.presented_token(request).ok_or_else(Error::unauthenticated)?;
        let caller = state.lookup_bound_session(&token).ok_or_else(Error::unauthenticated)?;
        let entry = app.views().entry(&caller.session.data.subject).filter(|entry| is_thing(entry.json()));
        let entry = entry.ok_or_else(|| Error::new(403, "The session is not that of a thing"))?;
        Ok(Self { state, caller, entry, token })
    }

    /// Checks the signature of the request if it has one or needs one, and returns its content.
    async fn authenticate(&self, call: &PlainCall) -> Result<Object, Error> {
        let media_type = call.request.headers().get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
        let media_type = media_type.unwrap_or_default().split(';').next().unwrap_or_default().trim();
        let bound_to = self.caller.session.data.properties.get(BOUND_TO);
        let content = match media_type.eq_ignore_ascii_case("application/jose") {
            true => self.signed(call, bound_to.map(|key| &**key)).await,
            false if bound_to.is_some() => {
                Err(Error::new(401, "The request has to be signed with the key of the session"))
            }
            false => body::optional_object(&call.body),
        }?;
        self.state.authenticate(&call.request, Accept::SignedSession).ok_or_else(Error::unauthenticated)?;
        Ok(content)
    }

    async fn signed(&self, call: &PlainCall, bound_to: Option<&str>) -> Result<Object, Error> {
        let refused = || Error::new(401, "The signature of the request is not valid");
        let signed = std::str::from_utf8(&call.body).ok().and_then(|text| UnverifiedJwt::parse(text.trim()));
        let signed = signed.ok_or_else(refused)?;
        let mut own = keys(self.entry.json()).into_iter();
        let is_own = own.any(|key| {
            let is_bound = bound_to.is_none_or(|bound_to| String::from(key.public.thumbprint) == bound_to);
            is_bound && signed.is_signed_by(&key.public)
        });
        let nonce = signed.header.get("nonce").and_then(Value::as_u64).ok_or_else(refused)?;
        let url = signed.header.get("aud").and_then(Value::as_str).unwrap_or_default();
        if !is_own || !is_here(call, url) || signed.unverified_claim(TOKEN) != Some(&self.token) {
            return Err(refused());
        }
        let session = &self.caller.session;
        let used = hash(HandleKind::ForeignJwt, &format!("request {nonce} {}", self.token));
        match call.app.consume(used, session.created + session.data.max_life, &self.caller.payer()).await? {
            true => Ok(signed.unverified_claims().clone()),
            false => Err(Error::new(401, "The nonce of the request was used before")),
        }
    }

    /// Returns the attributes that the thing may read.
    fn attributes(&self, call: &PlainCall) -> Result<Value, Error> {
        let params = Params::parse(call.request.query_string())?;
        let fields = params.get("_fields").filter(|fields| !fields.is_empty());
        let is_wanted = |name: &str| fields.is_none_or(|fields| fields.split(',').any(|field| field.trim() == name));
        let settings = ThingSettings::of(&call.app, &call.realm);
        let mut shown = json!({"_id": self.caller.name(), "_rev": self.entry.document.revision.0.to_string()});
        for name in settings.readable().into_iter().filter(|name| is_wanted(name)) {
            // Passwords and internal data are no attributes.
            let stored =
                quorate_app::state::attributes::canonical(name).and_then(|known| self.entry.json().get(&*known));
            if let Some(value) = stored {
                shown[name] = value.clone();
            }
        }
        Ok(shown)
    }

    /// Returns the name of the client that gets the thing's tokens.
    fn client(&self, call: &PlainCall) -> String {
        let own = user_profile::THING_CLIENT.first(self.entry.json());
        own.map_or_else(|| ThingSettings::of(&call.app, &call.realm).client().to_owned(), str::to_owned)
    }

    async fn access_token(&self, call: &PlainCall, content: &Object) -> Result<Value, Error> {
        if content.contains_key("refresh_token") {
            return Err(Error::new(501, "Things get no refresh tokens here: ask for another access token"));
        }
        let scope = match content.get("scope") {
            None | Some(Value::Null) => String::new(),
            Some(Value::Array(names)) => {
                let names: Option<Vec<_>> = names.iter().map(Value::as_str).collect();
                names.ok_or_else(|| Error::invalid_value("scope"))?.join(" ")
            }
            Some(_) => return Err(Error::invalid_value("scope")),
        };
        let params = params::Params::of(vec![("scope".into(), scope.into())]);
        let request = oauth2::request::Request {
            app: &call.app,
            http: &call.request,
            realm: call.realm.clone(),
            form: RealmForm::Long,
            params: &params,
            reference: None,
            reads: Reads::Confirmed(self.state),
        };
        let response = grants::thing::grant(&request, &self.caller, &self.client(call)).await.map_err(told)?;
        serde_json::to_value(response).map_err(|_| Error::plain(500))
    }

    async fn introspection(&self, call: &PlainCall, content: &Object) -> Result<Value, Error> {
        let token = content.get("token").and_then(Value::as_str).ok_or_else(|| Error::invalid_value("token"))?;
        let client = self.client(call);
        let found = active::find(self.state, &call.request, token).await.map_err(told)?.filter(|token| {
            let facts = token.metadata();
            facts.realm == call.realm.as_str() && facts.client == client
        });
        let provider = Provider::of(&call.app, &call.realm);
        let answer = found.map(|token| serde_json::to_value(introspect::of_access_token(&call.app, &provider, &token)));
        answer.unwrap_or_else(|| Ok(json!({"active": false}))).map_err(|_| Error::plain(500))
    }
}

/// Whether a URL is that of this request.
fn is_here(call: &PlainCall, url: &str) -> bool {
    let Some((scheme, rest)) = url.split_once("://") else { return false };
    let (host, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    let own = call.request.uri().path_and_query().map(|own| own.as_str());
    own == Some(path) && BaseUrl::has_origin(&call.app, &call.realm, &format!("{scheme}://{host}"))
}

/// Returns an OAuth error as AM's REST API shows it.
fn told(error: error::Error) -> Error {
    let detail = json!({"error": error.code().name(), "error_description": error.description()});
    Error::new(error.status().as_u16(), error.description()).with_detail(detail)
}

async fn answer(call: &PlainCall) -> Result<Value, Error> {
    if !call.rest.is_empty() {
        return Err(Error::no_route(&call.rest.join("/")));
    }
    let params = Params::parse(call.request.query_string())?;
    let action = params.get("_action").unwrap_or_default();
    let thing = Thing::of(call).await?;
    if *thing.caller.realm() != call.realm {
        return Err(Error::unauthenticated());
    }
    let content = thing.authenticate(call).await?;
    match (answered_as(&call.request), action) {
        (&Method::GET, "") => thing.attributes(call),
        (&Method::POST, "get_access_token") => thing.access_token(call, &content).await,
        (&Method::POST, "introspect_token") => thing.introspection(call, &content).await,
        (&Method::POST, action) => Err(Error::unsupported_action(action)),
        _ => Err(Error::plain(405)),
    }
}
