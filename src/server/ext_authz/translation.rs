//! Translates between the messages of Envoy's `Check`, and requests and responses of the HTTP endpoint `ext-authz`.

use super::messages::{
    self, CheckRequest, CheckResponse, DeniedHttpResponse, HeaderValueOption, HttpRequest, OkHttpResponse,
};
use actix_http::{
    Method, Request, Response,
    header::{self, HeaderName, HeaderValue},
};
use actix_web::HttpMessage;
use bytes::Bytes;
use quorate_app::identity::origin::certificate::Reported;
use quorate_base::text::percent;
use quorate_gateway::{
    IDENTITY_HEADERS, METADATA_PATH, REQUEST_HEADERS, TIMEOUT_HEADER, ext_authz_path, is_at_deadline,
};
use tonic::{Code, Status};

/// What a check means that does not say it.
pub struct Defaults {
    /// Context path of this server.
    pub context_path: String,
    /// Realm of the APIs.
    pub realm: String,
}

fn original(check: &CheckRequest) -> Option<&HttpRequest> {
    check.attributes.as_ref()?.request.as_ref()?.http.as_ref()
}

/// Whether the original request is for resource metadata. Envoy can respond to it with the body of a denial.
fn is_for_metadata(original: &HttpRequest) -> bool {
    original.path.strip_prefix(METADATA_PATH).is_some_and(|rest| rest.is_empty() || rest.starts_with(['/', '?']))
}

/// Returns the HTTP request for a check; `None` if the original request is missing or is not valid HTTP.
pub(super) fn request(check: &tonic::Request<CheckRequest>, defaults: &Defaults) -> Option<Request> {
    let (attributes, original) = (check.get_ref().attributes.as_ref()?, original(check.get_ref())?);
    // Settings come from Envoy's configuration. The caller's headers are inside the message.
    let setting =
        |name: &str, header: &str| match (attributes.context_extensions.get(name), check.metadata().get(header)) {
            (Some(value), _) => Some(value.as_str()),
            (None, value) => value.map(|value| value.to_str().unwrap_or("?")),
        };
    let realm = setting("realm", "x-quorate-realm").unwrap_or(&defaults.realm);
    let endpoint = ext_authz_path(realm, setting("api", "x-quorate-api"));
    let endpoint = if is_for_metadata(original) { endpoint.strip_suffix("/ext-authz")? } else { &endpoint };
    let path = original.path.split('?').next().filter(|path| path.starts_with('/') && !path.contains('#'))?;

    let mut request = Request::new();
    let head = request.head_mut();
    head.method = Method::from_bytes(original.method.as_bytes()).ok()?;
    head.uri = format!("{}{endpoint}{}", defaults.context_path, percent::encode_non_ascii(path)).parse().ok()?;
    for (name, value) in original.all_headers() {
        if let Some(name) = REQUEST_HEADERS.into_iter().find(|known| name.eq_ignore_ascii_case(known.as_bytes())) {
            head.headers.append(HeaderName::from_static(name), HeaderValue::from_maybe_shared(value.clone()).ok()?);
        }
    }
    let source = attributes.source.as_ref();
    let socket = source.and_then(|source| source.address.as_ref()?.socket_address.as_ref());
    let address = socket.map_or("", |socket| &socket.address);
    let described = [
        (header::HOST, &*original.host),
        (header::X_FORWARDED_PROTO, &original.scheme),
        (header::X_FORWARDED_FOR, address),
        (HeaderName::from_static(TIMEOUT_HEADER), setting("timeout_ms", TIMEOUT_HEADER).unwrap_or_default()),
    ];
    for (name, value) in described.into_iter().filter(|(_, value)| !value.is_empty()) {
        head.headers.insert(name, HeaderValue::from_str(value).ok()?);
    }
    let reported = source.map(|source| &source.certificate).filter(|certificate| !certificate.is_empty());
    if let Some(certificate) = reported.and_then(|certificate| Reported::parse(certificate)) {
        request.extensions_mut().insert(certificate);
    }
    Some(request)
}

/// Returns the result of a check from the response to its HTTP request.
///
/// # Errors
/// If this node cannot decide, so that Envoy tries another one.
pub(super) fn response(check: &CheckRequest, head: &Response<()>, body: &[u8]) -> Result<CheckResponse, Status> {
    let status = head.status().as_u16();
    if status >= 500 || is_at_deadline(&head.extensions()) {
        return Err(Status::unavailable("this node cannot decide now"));
    }
    if status != 200 || original(check).is_none_or(is_for_metadata) {
        let headers = head.headers().iter().map(|(name, value)| overwriting(name.to_string().into(), value));
        return Ok(denied(status, headers.collect(), String::from_utf8_lossy(body).into_owned()));
    }
    let mut allowed = OkHttpResponse::default();
    for name in &IDENTITY_HEADERS {
        let key = Bytes::from_static(name.as_str().as_bytes());

        match head.headers().get(name).filter(|value| !value.is_empty()) {
            Some(value) => allowed.headers.push(overwriting(key, value)),
            None => allowed.headers_to_remove.push(key),
        }
    }
    Ok(CheckResponse { ok_response: Some(allowed), ..checked(Code::Ok) })
}

/// Returns the denial of a check that does not describe an HTTP request.
pub(super) fn unreadable() -> CheckResponse {
    denied(403, Vec::new(), "The request has an invalid method, path or header.".to_owned())
}

fn denied(status: u16, headers: Vec<HeaderValueOption>, body: String) -> CheckResponse {
    let code = if status == 401 { Code::Unauthenticated } else { Code::PermissionDenied };
    let response = DeniedHttpResponse { status: Some(messages::Status { code: status.into() }), headers, body };

    CheckResponse { denied_response: Some(response), ..checked(code) }
}

fn checked(code: Code) -> CheckResponse {
    CheckResponse { status: Some(messages::Status { code: code.into() }), ..CheckResponse::default() }
}

fn overwriting(name: Bytes, value: &HeaderValue) -> HeaderValueOption {
    HeaderValueOption::overwriting(name, String::from_utf8_lossy(value.as_bytes()).into_owned().into())
}
