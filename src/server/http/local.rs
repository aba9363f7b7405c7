//! Requests of commands that run in the process of their node.

use actix_http::{
    Payload, Request,
    header::{CONTENT_LENGTH, HeaderName, HeaderValue, WARNING},
};
use actix_service::Service;
use actix_web::body::to_bytes;
use quorate_commands::admin::{
    remote::{self, Response},
    transport::LocalRequest,
};
use quorate_scripts::http::home::Application;
use std::net::SocketAddr;

/// Returns a request as if it had arrived from `peer`; `None` if it is malformed.
pub fn message(request: &LocalRequest, peer: Option<SocketAddr>) -> Option<Request> {
    let body = if request.body.is_empty() { Payload::None } else { Payload::from(request.body.clone()) };
    let mut message: Request = Request::with_payload(body);

    let head = message.head_mut();
    head.method = request.method.parse().ok()?;
    head.uri = request.target.parse().ok()?;
    head.peer_addr = peer;

    head.headers.insert(CONTENT_LENGTH, request.body.len().into());
    for (name, value) in &request.headers {
        head.headers.insert(HeaderName::from_bytes(name.as_bytes()).ok()?, HeaderValue::from_str(value).ok()?);
    }
    Some(message)
}

/// Returns the response to a request, or 400 for a malformed one.
pub async fn respond(application: &Application, message: Option<Request>) -> Response {
    let rejected = Response { status: 400, body: Vec::new(), warnings: Vec::new(), fault: remote::Fault::default() };
    let Some(message) = message else { return rejected };

    let response = application.call(message).await.unwrap_or_else(|response| response);
    let status = response.status().as_u16();

    let warnings = response.headers().get_all(WARNING);
    let warnings = warnings.filter_map(|value| remote::warning(str::from_utf8(value.as_bytes()).ok()?));
    let warnings = warnings.map(str::to_owned).collect();
    let fault = remote::Fault::in_headers(|name| Some(response.headers().get(name)?.as_bytes()));

    to_bytes(response.into_body()).await.map_or(rejected, |body| Response {
        status,
        body: body.to_vec(),
        warnings,
        fault,
    })
}
