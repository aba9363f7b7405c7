//! `POST /json/{realm}/authenticate`. It is a plain endpoint, not a resource.
//!
//! | step                                                    | source | code        |
//! |---------------------------------------------------------|--------|-------------|
//! | POST only; a body must be JSON                          | AM     | `attempt`   |
//! | requests without a version get the configured default   | AM     | `handle`    |
//! | run the authentication tree                             | AM     | [`journey`] |
//! | response with `authId` and `callbacks`                  | AM     | `step`      |
//! | response with `tokenId`, `successUrl`, `realm`, cookies | AM     | `success`   |
//! | failures, by version                                    | AM     | `failed`    |

use crate::routes::PlainCall;
use actix_web::{
    HttpRequest, HttpResponse, HttpResponseBuilder,
    cookie::{Cookie, SameSite, time::Duration},
    http::{Method, StatusCode, header::CONTENT_TYPE},
};
use metrics::counter;
use quorate_app::{app::settling, identity::sessions::cookies};
use quorate_authn::journey::{
    self, callback,
    failure::Failure,
    finish::Success,
    prompt::Prompt,
    reply::{Reply, UnchangedSession},
    state::CustomCookie,
};
use quorate_base::{
    boxed,
    telemetry::{self, label},
};
use quorate_crest::{
    Accepted, Error, Object, Params, RestSettings, Version, body,
    response::{self, ResponseFormat},
};
use quorate_raft::RealmPath;
use serde_json::{Map, Value, json};

const VERSIONS: [Version; 2] = [Version(1, 2), Version(2, 1)];

/// Version that most clients ask for. It answers like 2.1, under its own number.
const USUAL: Version = Version(2, 0);

/// Serves the endpoint.
#[boxed(?Send)]
pub async fn handle(call: PlainCall) -> HttpResponse {
    let header = call.request.headers().get("Accept-API-Version").and_then(|value| value.to_str().ok());
    let settings = RestSettings::of(&call.app);
    let select = |accepted: Accepted| match accepted.resource {
        Some(USUAL) => Ok((accepted, USUAL)),
        asked => settings.select(&VERSIONS, asked).map(|version| (accepted, version)),
    };
    let (accepted, version) = match settings.accepted(header).and_then(select) {
        Ok(selected) => selected,
        Err(error) => return response::fail(&error, ResponseFormat::default()),
    };
    settling::login::note_step();
    let reply = attempt(&call).await;
    count(&call.realm, &reply);
    let mut answered = respond(&call, version, reply);
    // As in AM, this version also repeats the protocol.
    let both = (version == USUAL && accepted.protocol_named)
        .then(|| format!("protocol={},resource={version}", accepted.protocol));
    if let Some(both) = both.and_then(|both| both.try_into().ok()) {
        answered.headers_mut().insert(response::CONTENT_API_VERSION.clone(), both);
    }
    answered
}

fn respond(call: &PlainCall, version: Version, reply: Result<Reply, Failure>) -> HttpResponse {
    match reply {
        Ok(Reply::Step { auth_id, prompt, chain }) => step(version, Some(auth_id), prompt, chain),
        Ok(Reply::Suspended(prompt)) => step(version, None, prompt, false),
        Ok(Reply::Success(success)) => succeeded(call, version, success),
        Ok(
            Reply::Kept(UnchangedSession { token, success_url })
            | Reply::Unconfirmed(UnchangedSession { token, success_url }),
        ) => {
            let body = json!({ "tokenId": token, "successUrl": success_url, "realm": call.realm.as_str() });
            answer(StatusCode::OK, version).json(body)
        }
        Err(failure) => failed(version, failure),
    }
}

/// Counts a journey that has ended.
pub fn count(realm: &RealmPath, reply: &Result<Reply, Failure>) {
    let outcome = match reply {
        Ok(Reply::Step { .. } | Reply::Suspended(_)) => return,
        Ok(Reply::Success(_) | Reply::Kept(_)) => "success",
        Ok(Reply::Unconfirmed(_)) | Err(_) => "failure",
    };
    counter!(telemetry::AUTHENTICATIONS, label::OUTCOME => outcome).increment(1);
    telemetry::realms::LOGINS.increment(realm.as_str(), outcome);
}

async fn attempt(call: &PlainCall) -> Result<Reply, Failure> {
    let PlainCall { app, realm, request, body, rest, .. } = call;
    if let Some(below) = rest.first() {
        return Err(Error::no_route(below).into());
    }
    if request.method() != Method::POST {
        return Err(Error::plain(405).into());
    }
    let body = content(request, body)?;
    let params = Params::parse(request.query_string())?;
    journey::authenticate(app, realm, request, params, &body).await
}

/// Reads the body. An empty one may have any media type; any other must be a JSON object.
fn content(request: &HttpRequest, content: &[u8]) -> Result<Object, Error> {
    if content.is_empty() {
        return Ok(Object::new());
    }
    let media_type = request.headers().get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let media_type = media_type.split(';').next().unwrap_or_default().trim();
    if !media_type.eq_ignore_ascii_case("application/json") {
        return Err(Error::plain(415));
    }
    body::optional_object(content)
}

fn answer(status: StatusCode, version: Version) -> HttpResponseBuilder {
    let mut response = HttpResponse::build(status);
    response::headers(&mut response, "private");
    response.insert_header(("Content-API-Version", format!("resource={version}")));
    response
}

/// Formats the next step. A tree omits unset members; a chain sends them as empty strings. A suspended journey has no
/// `authId`: only its link leads on.
fn step(version: Version, auth_id: Option<String>, prompt: Prompt, chain: bool) -> HttpResponse {
    let mut body = Map::new();
    body.extend(auth_id.map(|id| ("authId".to_owned(), id.into())));
    if chain {
        body.insert("template".into(), "".into());
    }
    body.extend(prompt.stage.map(|stage| ("stage".to_owned(), stage.into())));
    body.extend(prompt.header.map(|header| ("header".to_owned(), header.into())));
    if chain {
        body.insert("infoText".into(), "".into());
    }
    body.extend(prompt.description.map(|text| ("description".to_owned(), text.into())));
    body.insert("callbacks".into(), callback::render(&prompt.callbacks, prompt.from_page));
    answer(StatusCode::OK, version).json(body)
}

fn succeeded(call: &PlainCall, version: Version, success: Success) -> HttpResponse {
    let Success { session, success_url, details, cookies: customs, .. } = success;
    let mut response = answer(StatusCode::OK, version);
    let mut body = Map::new();
    match session {
        None => drop(body.insert("message".into(), "Authentication Successful".into())),
        Some(session) => {
            let token = session.reveal();
            for cookie in cookies::grant(&call.app, &call.request, &success.identity.key.realm, &token) {
                response.cookie(cookie);
            }
            body.insert("tokenId".into(), token.into());
        }
    }
    for cookie in customs {
        response.cookie(custom(cookie));
    }
    body.insert("successUrl".into(), success_url.into());
    body.insert("realm".into(), call.realm.as_str().into());
    for (name, value) in details {
        body.entry(name).or_insert(value);
    }
    response.json(body)
}

/// Builds a cookie that a node of a journey sets.
pub fn custom(cookie: CustomCookie) -> Cookie<'static> {
    let CustomCookie { name, value, max_age, domain, path, secure, http_only, same_site } = cookie;
    let same_site = match same_site.as_str() {
        "STRICT" => SameSite::Strict,
        "NONE" => SameSite::None,
        _ => SameSite::Lax,
    };
    // RFC 6265bis: a cookie with `SameSite=None` must be secure.
    let secure = secure || same_site == SameSite::None;
    let mut built = Cookie::build(name, value).http_only(http_only).secure(secure).same_site(same_site);
    if let Some(seconds) = max_age {
        built = built.max_age(Duration::seconds(seconds));
    }
    if let Some(domain) = domain {
        built = built.domain(domain);
    }
    built.path(path.unwrap_or_else(|| "/".to_owned())).finish()
}

/// Formats a failure. Version 1 has its own format.
fn failed(version: Version, failure: Failure) -> HttpResponse {
    if let Some(error) = failure.instead {
        return response::fail(&error, ResponseFormat { version: Some(version), ..ResponseFormat::default() });
    }
    let Failure { status, message, detail, .. } = failure;
    if version.0 == 1 {
        let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let mut body = json!({ "errorMessage": message });
        if let (Some(body), Some(url)) = (body.as_object_mut(), detail.get("failureUrl")) {
            body.insert("failureUrl".into(), url.clone());
        }
        return answer(status, version).json(body);
    }
    let error = Error::new(status, message);
    let error = if detail.is_empty() { error } else { error.with_detail(Value::Object(detail)) };
    response::fail(&error, ResponseFormat { version: Some(version), ..ResponseFormat::default() })
}
