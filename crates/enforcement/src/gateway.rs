//! Endpoints at which gateways check each request to a declared API: `forward-auth`, `auth-url` and `ext-authz`.
//!
//! | step                                                      | implemented in                  |
//! |-----------------------------------------------------------|---------------------------------|
//! | find realm and API in the raw path                        | `address`                       |
//! | pass the read barrier (G2), or respond with 503 (G7)      | `check`                         |
//! | find the token, with the scopes that are still granted    | [`active::find`]                |
//! | check the DPoP proof or the certificate of a bound token  | [`proof_of_possession::is_held`] |
//! | read the request that the gateway received                | `original`, `path`              |
//! | require the scopes of its route                           | `routes`                        |
//!
//! The gateway's caller controls the query, `Host`, the body and the end of the path. None of them selects the realm or
//! the API. Failures are not counted per address, because all checks come from the gateway's address.

mod address;
mod denial;
mod original;
mod path;
mod routes;

use actix_web::{
    HttpRequest, HttpResponse,
    dev::HttpServiceFactory,
    guard,
    http::header::{self, HeaderName, HeaderValue},
    web,
};
use address::Address;
use denial::Denial;
use metrics::{Counter, counter};
use original::OriginalRequest;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use quorate_app::{app::AppState, audit::context, request::single_header};
use quorate_base::telemetry::{GATEWAY_CHECKS, label};
use quorate_oauth2::{
    bearer, scope,
    settings::provider,
    tokens::{active, active_token::ActiveToken, confirmation::Confirmation, proof_of_possession},
};
use std::borrow::Cow;

static SUBJECT: HeaderName = HeaderName::from_static("x-auth-subject");
static CLIENT: HeaderName = HeaderName::from_static("x-auth-client");
static SCOPE: HeaderName = HeaderName::from_static("x-auth-scope");

/// Returns the service of all endpoints. Mount it before all others and outside the CORS middleware: the end of an
/// `ext-authz` path can look like any other route.
pub fn service(context_path: &str) -> impl HttpServiceFactory + use<> {
    let context = context_path.to_owned();
    web::scope(&format!("{context_path}/oauth2"))
        .guard(guard::fn_guard(move |request| is_check(request.head().uri.path(), &context)))
        .default_service(web::to(serve))
}

/// Whether the raw path of a request belongs to one of the endpoints.
pub fn is_check(path: &str, context_path: &str) -> bool {
    Address::parse(path, context_path).is_some()
}

async fn serve(app: web::Data<AppState>, http: HttpRequest) -> HttpResponse {
    thread_local! {
        static ALLOWED: Counter = counter!(GATEWAY_CHECKS, label::OUTCOME => "allowed");
    }
    let Some(address) = Address::parse(http.path(), &app.site().context_path) else {
        return HttpResponse::NotFound().finish();
    };
    match check(&app, &http, &address).await {
        Ok(token) => {
            ALLOWED.with(|allowed| allowed.increment(1));
            allow(&token)
        }
        Err(denial) => {
            counter!(GATEWAY_CHECKS, label::OUTCOME => denial.outcome()).increment(1);
            denial.response(&http, address.api)
        }
    }
}

/// Returns the token of a request that may pass.
async fn check(app: &AppState, http: &HttpRequest, address: &Address<'_>) -> Result<ActiveToken, Denial> {
    let state = app.read_barrier().await.map_err(|unavailable| Denial::Undecided(unavailable.into()))?;
    let presented = bearer::from_header(http).ok_or(Denial::NoToken)?;
    // The API might read another one of several headers.
    single_header(http.headers(), &header::AUTHORIZATION).ok_or(Denial::InvalidToken)?;
    let token = active::find(state, http, presented).await.map_err(Denial::Undecided)?.ok_or(Denial::InvalidToken)?;

    // An unknown realm or API is treated like any other for which the token was not issued.
    let metadata = token.metadata();
    let realm = address.realm(app).filter(|realm| realm.as_str() == metadata.realm).ok_or(Denial::OtherAudience)?;
    context::in_realm(&realm);
    context::client(&realm, metadata.client);
    provider::check(app.views(), &realm).map_err(|_| Denial::InvalidToken)?;
    let is_for_api = token.api_record().is_some_and(|record| *record.claim.name == *address.api);
    let declared = app.views().apis.named(&realm, address.api).filter(|_| is_for_api).ok_or(Denial::OtherAudience)?;

    let original = OriginalRequest::of(http, address.endpoint)?;
    if !proof_of_possession::is_held(app, http, &original, presented, &token).await.map_err(Denial::of_proof)? {
        let needs_dpop = matches!(token.confirmation(), Some(Confirmation::KeyThumbprint(_)));
        return Err(Denial::NotHeld { needs_dpop });
    }
    routes::check(&declared.api.routes, &original, metadata.scope)?;
    Ok(token)
}

/// Returns the response that lets a request pass. It always has all three headers, so that a gateway that copies them
/// replaces any that the caller sent.
fn allow(token: &ActiveToken) -> HttpResponse {
    let metadata = token.metadata();
    let scope = scope::joined(metadata.scope).unwrap_or_default();
    HttpResponse::Ok()
        .insert_header((header::CACHE_CONTROL, HeaderValue::from_static("no-store")))
        .insert_header((SUBJECT.clone(), &*encoded(metadata.owner)))
        .insert_header((CLIENT.clone(), &*encoded(metadata.client)))
        .insert_header((SCOPE.clone(), &*encoded(&scope)))
        .finish()
}

/// Percent-encodes `%` and everything but printable ASCII, so that different texts have different header values. HTTP
/// removes spaces at the ends of a value, so a text that has them gets its spaces encoded too.
fn encoded(text: &str) -> Cow<'_, str> {
    const USUAL: &AsciiSet = &CONTROLS.add(b'%');
    const WITH_SPACE: &AsciiSet = &USUAL.add(b' ');
    let escaped = if text.starts_with(' ') || text.ends_with(' ') { WITH_SPACE } else { USUAL };
    utf8_percent_encode(text, escaped).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn header_values_are_unambiguous() {
        for (text, value) in [
            ("ada@example.com", "ada@example.com"),
            ("read write", "read write"),
            ("zoë", "zo%C3%AB"),
            ("zo%C3%AB", "zo%25C3%25AB"),
            ("ada ", "ada%20"),
            ("a\r\nb\u{7f}", "a%0D%0Ab%7F"),
        ] {
            assert_eq!(encoded(text), value);
        }
    }
}
