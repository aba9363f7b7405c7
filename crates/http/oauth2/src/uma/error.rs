//! Error responses with the codes that only UMA has.

use actix_web::{HttpResponse, http::StatusCode};
use quorate_base::telemetry::Cause;
use quorate_tokens::response;
use serde_json::Value;

/// Returns an error whose code only UMA has. `members` are its other members.
pub(crate) fn error_response(status: StatusCode, code: &'static str, mut members: Value) -> HttpResponse {
    members["error"] = code.into();
    let mut response = response::json(status, &members);
    response.extensions_mut().insert(Cause(code));
    response
}
