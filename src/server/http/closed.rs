//! Limits a [closed](quorate_app::app::closed) cluster to the endpoints that administrators need.

use actix_web::{
    Error, HttpResponse,
    body::BoxBody,
    dev::{ServiceRequest, ServiceResponse},
    http::header,
    middleware::Next,
};
use quorate_app::{
    app::{AppState, closed::is_closed},
    state::consensus::Unavailable,
};
use quorate_oauth2::routes::keycloak_endpoint;
use serde_json::json;

/// The middleware.
pub(super) async fn restrict(
    app: &AppState,
    request: ServiceRequest,
    next: Next<BoxBody>,
) -> Result<ServiceResponse, Error> {
    let is_rejected = |path: &str| is_closed(app.views()) && !is_for_administrators(path, &app.site().context_path);

    // This node may not have applied the entry that opens the cluster yet.
    if is_rejected(request.path()) && (Box::pin(app.read_barrier()).await.is_err() || is_closed(app.views())) {
        return Ok(request.into_response(unavailable()));
    }

    let response = next.call(request).await?;

    // A new member may have received the state while the request waited for it.
    if is_rejected(response.request().path()) {
        return Ok(response.into_response(unavailable()));
    }
    Ok(response)
}

/// Whether a raw path is one of health and metrics, the REST API, the console, or the login of a browser or the CLI.
fn is_for_administrators(path: &str, context_path: &str) -> bool {
    if quorate_gateway::is_check(path, context_path) {
        return false;
    }

    if let Some(endpoint) = keycloak_endpoint(path) {
        let segments: Vec<&str> = endpoint.path().split('/').collect();
        return is_for_login(&segments);
    }

    if matches!(path, "/" | "/livez" | "/readyz" | "/metrics") || is_of_environment(path) {
        return true;
    }

    let Some(below_context) = path.strip_prefix(context_path) else { return false };
    let segments: Vec<&str> = below_context.split('/').collect();

    match segments.as_slice() {
        [""] | ["", "" | "account"] | ["", "UI", "Login" | "Logout" | "logo" | "passkey", ..] => true,
        ["", "json" | "console" | "assets" | "XUI" | "oauth2c", ..] => true,
        ["", "oauth2", endpoint @ ..] => is_for_login(endpoint),
        _ => false,
    }
}

fn is_of_environment(path: &str) -> bool {
    let resource = path.strip_prefix("/environment/").and_then(|rest| rest.split('/').next());

    matches!(resource, Some("variables" | "secrets" | "startup" | "count"))
}

fn is_for_login(mut endpoint: &[&str]) -> bool {
    while let ["realms", _, rest @ ..] = endpoint {
        endpoint = rest;
    }

    matches!(
        endpoint,
        ["authorize" | "access_token" | "par"]
            | ["device", "code" | "user"]
            | ["token", "revoke"]
            | [".well-known", "openid-configuration"]
            // APIs that verify tokens themselves learn here that the former keys have ended.
            | ["connect", "jwk_uri"]
            | ["client", "form_post", _]
    )
}

/// Returns a response that clients of both OAuth 2.0 and the REST API can read.
fn unavailable() -> HttpResponse {
    let message = Unavailable::Closed.to_string();
    let body = json!({
        "error": "temporarily_unavailable", "error_description": message,
        "code": 503, "reason": "Service Unavailable", "message": message,
    });

    HttpResponse::ServiceUnavailable()
        .insert_header((header::RETRY_AFTER, Unavailable::Closed.retry_after()))
        .insert_header((header::CACHE_CONTROL, "no-store"))
        .insert_header((header::X_CONTENT_TYPE_OPTIONS, "nosniff"))
        .json(body)
}
