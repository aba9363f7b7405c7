//! HTTP responses: status, headers, body.

use crate::{
    REVISION_HEADER,
    error::{CAUSE_HEADER, Error, FIELD_HEADER},
    item::{Fields, Item, MediaType, Shown},
    items::{self, Items},
    pretty,
    query::Listing,
    version::{Protocol, Version},
};
use actix_web::{
    HttpResponse, HttpResponseBuilder,
    body::MessageBody,
    http::{
        StatusCode,
        header::{self, HeaderName, HeaderValue},
    },
};
use quorate_raft::LogPosition;
use serde::Serialize;
use serde_json::Value;

/// Format of a response.
#[derive(Clone, Copy)]
pub struct ResponseFormat {
    /// Whether it has line breaks.
    pub pretty: bool,
    /// Protocol version.
    pub protocol: Protocol,
    /// Selected version of the resource; `None` if none was selected yet.
    pub version: Option<Version>,
    /// Header `Cache-Control`.
    pub cache_control: &'static str,
    /// Whether protocol 1.0 includes ids.
    pub id_in_v1: bool,
    /// Log position of the request's last write, if there was one.
    pub written: Option<LogPosition>,
}

impl Default for ResponseFormat {
    fn default() -> Self {
        Self {
            pretty: false,
            protocol: Protocol::V2_1,
            version: None,
            cache_control: "private",
            id_in_v1: true,
            written: None,
        }
    }
}

/// Result of a request.
pub enum ResourceResponse {
    /// A resource.
    Item(Item),
    /// A new resource, and its absolute URL.
    Created(Item, String),
    /// The caller already has this revision.
    NotModified(String),
    /// A single field in its raw form, and the revision of its resource.
    Field(Vec<u8>, MediaType, Option<String>),
    /// Several resources, the cookie for the next page, and the selected fields.
    Listing(Listing, Option<String>, Fields),
    /// Result of an action.
    Result(Returned),
}

/// Result of an action.
pub enum Returned {
    /// No content: 204.
    Nothing,
    /// JSON.
    Json(Value),
    /// Resources, in the member `result`.
    Items(Items),
    /// JSON that is already serialized in the requested format: see [`Call::text`](crate::Call::text).
    Text(Vec<u8>),
}

impl From<Value> for Returned {
    fn from(value: Value) -> Self {
        Self::Json(value)
    }
}

/// Response header with the version that has answered.
pub static CONTENT_API_VERSION: HeaderName = HeaderName::from_static("content-api-version");

/// Security headers for browsers. Names and values are parsed once.
static SECURITY: [(HeaderName, HeaderValue); 6] = [
    (header::EXPIRES, HeaderValue::from_static("0")),
    (header::PRAGMA, HeaderValue::from_static("no-cache")),
    (header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff")),
    (header::X_FRAME_OPTIONS, HeaderValue::from_static("SAMEORIGIN")),
    (header::CROSS_ORIGIN_OPENER_POLICY, HeaderValue::from_static("same-origin")),
    (header::CROSS_ORIGIN_RESOURCE_POLICY, HeaderValue::from_static("same-origin")),
];

/// Adds the headers that every response below `/json` has.
pub fn headers(response: &mut HttpResponseBuilder, cache_control: &str) {
    response.insert_header((header::CACHE_CONTROL, cache_control));
    for (name, value) in &SECURITY {
        response.insert_header((name.clone(), value.clone()));
    }
}

/// Adds the same headers to a finished response, unless it has them.
pub fn secure(response: &mut HttpResponse) {
    let headers = response.headers_mut();
    let private = (header::CACHE_CONTROL, HeaderValue::from_static("private"));
    for (name, value) in SECURITY.iter().chain([&private]) {
        if !headers.contains_key(name) {
            headers.insert(name.clone(), value.clone());
        }
    }
}

/// Adds a warning for a caller that named no version. `agent` is `CREST`, or `chf` for endpoints that are not
/// resources.
pub fn warn(response: &mut HttpResponse, agent: &str) {
    let text = format!("100 {agent} \"Accept-API-Version should be included in the request.\"");
    if let Ok(value) = HeaderValue::from_str(&text) {
        response.headers_mut().append(header::WARNING, value);
    }
}

fn respond(status: StatusCode, manner: ResponseFormat) -> HttpResponseBuilder {
    let mut response = HttpResponse::build(status);
    headers(&mut response, manner.cache_control);
    if let Some(version) = manner.version {
        // Avoids `format!`, because nearly every response has this header.
        let said = ["resource=", &version.0.to_string(), ".", &version.1.to_string()].concat();
        response.insert_header((CONTENT_API_VERSION.clone(), said));
    }
    if let Some(LogPosition(revision)) = manner.written {
        response.insert_header((REVISION_HEADER, revision.to_string()));
    }
    response
}

fn json(response: HttpResponseBuilder, value: &impl Serialize, manner: ResponseFormat) -> HttpResponse {
    json_text(response, pretty::write(value, manner.pretty))
}

fn json_text(mut response: HttpResponseBuilder, text: impl MessageBody + 'static) -> HttpResponse {
    response
        .insert_header((header::CONTENT_TYPE, HeaderValue::from_static("application/json;charset=UTF-8")))
        .body(text)
}

/// Writes a response.
pub fn write(answer: ResourceResponse, manner: ResponseFormat) -> HttpResponse {
    let shown = |item| Shown { item, protocol: manner.protocol, id_in_v1: manner.id_in_v1 };
    let tagged = |mut response: HttpResponseBuilder, item: &Item| {
        if let Some(revision) = &item.revision {
            response.insert_header(("ETag", format!("\"{revision}\"")));
        }
        response
    };
    match answer {
        ResourceResponse::Item(item) => json(tagged(respond(StatusCode::OK, manner), &item), &shown(&item), manner),
        ResourceResponse::Created(item, location) => {
            let mut response = tagged(respond(StatusCode::CREATED, manner), &item);
            response.insert_header(("Location", location));
            json(response, &shown(&item), manner)
        }
        ResourceResponse::NotModified(revision) => {
            respond(StatusCode::NOT_MODIFIED, manner).insert_header(("ETag", format!("\"{revision}\""))).finish()
        }
        ResourceResponse::Field(bytes, media_type, revision) => {
            let mut response = respond(StatusCode::OK, manner);
            if let Some(revision) = revision {
                response.insert_header(("ETag", format!("\"{revision}\"")));
            }
            // Prevents stored cross-site scripting: a field must not run scripts in the server's origin.
            response
                .insert_header(("Content-Type", media_type.as_str()))
                .insert_header(("Content-Security-Policy", "sandbox; default-src 'none'"))
                .insert_header(("Content-Disposition", "attachment"))
                .body(bytes)
        }
        ResourceResponse::Listing(listing, cookie, fields) => {
            let mut response = respond(StatusCode::OK, manner);
            if let (false, Some(version)) = (listing.items.is_empty(), manner.version) {
                let versions = format!("protocol={},resource={version}", manner.protocol);
                response.insert_header((CONTENT_API_VERSION.clone(), versions));
            }
            json_text(response, items::listing(listing, cookie.as_deref(), fields, manner))
        }
        ResourceResponse::Result(Returned::Json(value)) => json(respond(StatusCode::OK, manner), &value, manner),
        ResourceResponse::Result(Returned::Items(items)) => {
            json_text(respond(StatusCode::OK, manner), items::result(items, manner))
        }
        ResourceResponse::Result(Returned::Text(text)) => json_text(respond(StatusCode::OK, manner), text),
        ResourceResponse::Result(Returned::Nothing) => respond(StatusCode::NO_CONTENT, manner).finish(),
    }
}

/// Maximum length of a field's path in a header. Callers choose the names of unknown fields, and proxies limit headers.
const MAX_FIELD_BYTES: usize = 256;

/// Writes an error response.
pub fn fail(error: &Error, manner: ResponseFormat) -> HttpResponse {
    let status = StatusCode::from_u16(error.code()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let mut response = respond(status, manner);
    if let Some(seconds) = error.retry_after() {
        response.insert_header(("Retry-After", seconds.to_string()));
    }
    if let Some(cause) = error.cause() {
        response.insert_header((CAUSE_HEADER, cause.name()));
    }
    if let Some(field) = error.field().filter(|field| field.len() <= MAX_FIELD_BYTES) {
        response.insert_header((FIELD_HEADER, quorate_base::text::percent::encode(field)));
    }
    json(response, error, manner)
}
