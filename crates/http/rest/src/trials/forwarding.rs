//! A trial exists only on the node that started it, but a load balancer sends each request to any node. The id of a trial
//! names its node, and the others forward requests there over the peer port (ADR 36).

use super::{StagingRequest, asked};
use crate::{below_json, check_origin, routes::require_caller};
use actix_web::{
    HttpRequest, HttpResponse,
    http::{
        StatusCode,
        header::{self, HeaderMap, HeaderName, HeaderValue},
    },
    web::{Bytes, Payload},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use quorate_app::{
    app::{AppState, staging_copy},
    identity::origin::transaction::TransactionId,
};
use quorate_crest::{Error, body};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::{net::SocketAddr, time::Duration};

/// Name of the member that holds a [`ForwardedRequest`] in a message to another node.
pub const INQUIRY: &str = "trial";

/// Maximum size of a forwarded body, in bytes. Encoded, it fits into one message between nodes.
pub const MAX_BODY_BYTES: usize = 5 << 20;

/// Time to wait for the other node. A commit can take many log entries.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Headers and body of a request or response. Values are in Base64, because they need not be text.
#[derive(Serialize, Deserialize)]
pub struct Message {
    headers: Vec<(String, String)>,
    body: String,
}

impl Message {
    /// Encodes a message, without the headers that describe its transfer on one connection.
    pub fn new(headers: &HeaderMap, body: &[u8]) -> Self {
        let of_connection = [header::CONNECTION, header::CONTENT_LENGTH, header::EXPECT, header::TRANSFER_ENCODING];
        let headers = headers.iter().filter(|(name, _)| !of_connection.contains(name));
        let headers = headers.map(|(name, value)| (name.to_string(), STANDARD.encode(value))).collect();
        Self { headers, body: STANDARD.encode(body) }
    }

    /// Returns headers and body; `None` if the message is malformed.
    pub fn decode(&self) -> Option<(HeaderMap, Bytes)> {
        let mut headers = HeaderMap::new();
        for (name, value) in &self.headers {
            let value = HeaderValue::from_bytes(&STANDARD.decode(value).ok()?).ok()?;
            headers.append(HeaderName::try_from(name.as_str()).ok()?, value);
        }
        Some((headers, STANDARD.decode(&self.body).ok()?.into()))
    }
}

/// A request as the forwarding node has received it.
#[derive(Serialize, Deserialize)]
pub struct ForwardedRequest {
    /// HTTP method.
    pub method: String,
    /// Request target.
    pub uri: String,
    /// Address of the caller, or of its reverse proxy.
    pub peer: Option<SocketAddr>,
    /// Whether it arrived over TLS.
    pub is_secure: bool,
    /// Transaction id, which the audit events of both nodes share.
    pub transaction: String,
    /// Headers and body.
    pub message: Message,
}

/// The response of the node that has the trial.
#[derive(Serialize, Deserialize)]
pub struct ForwardedResponse {
    /// HTTP status.
    pub status: u16,
    /// Headers and body.
    pub message: Message,
}

impl ForwardedResponse {
    fn decode(&self) -> Option<HttpResponse> {
        let (headers, body) = self.message.decode()?;
        let mut response = HttpResponse::build(StatusCode::from_u16(self.status).ok()?);
        // This node adds the headers of CORS itself.
        for header in headers.into_iter().filter(|(name, _)| !name.as_str().starts_with("access-control-")) {
            response.append_header(header);
        }
        Some(response.body(body))
    }
}

/// Returns the other node that has the trial to which a request belongs.
pub(crate) fn destination(app: &AppState, request: &HttpRequest) -> Option<u64> {
    let (StagingRequest::One(id) | StagingRequest::Within(id, _)) = asked(below_json(app, request))? else {
        return None;
    };
    staging_copy::node_of(id).filter(|node| app.node_id().is_some_and(|own| own != *node))
}

/// Returns the error for a body that is too large to be forwarded.
pub fn too_large() -> Error {
    let mebibytes = MAX_BODY_BYTES >> 20;
    Error::new(413, format!("Nodes forward at most {mebibytes} MiB for a trial: send the command to a single node"))
}

/// Sends a request to `node`, once, and returns its response. That node checks it like any other. The checks here keep
/// callers without privileges from causing traffic between nodes.
pub(crate) async fn forward(
    app: &AppState,
    node: u64,
    request: &HttpRequest,
    payload: Payload,
) -> Result<HttpResponse, Error> {
    check_origin(app, request).await?;
    let (_, caller) = require_caller(app, request).await?;
    if !caller.has_duties(app.views()) {
        return Err(Error::insufficient_privileges());
    }

    let body = body::read(payload).await?;
    if body.len() > MAX_BODY_BYTES {
        return Err(too_large());
    }
    let forwarded = ForwardedRequest {
        method: request.method().to_string(),
        uri: request.uri().to_string(),
        peer: request.peer_addr(),
        is_secure: request.app_config().secure(),
        transaction: TransactionId::of(request).shared().to_string(),
        message: Message::new(request.headers(), &body),
    };
    let response = app.ask(node, json!({INQUIRY: forwarded}), TIMEOUT).await;
    let response = response.and_then(|response| ForwardedResponse::deserialize(response).ok()?.decode());
    response.ok_or_else(|| Error::new(503, format!("Node {node} has this trial and does not respond: start a new one")))
}
