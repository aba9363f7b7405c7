//! Holds each response back until the removals that it may report are settled (G16), and the response to a write until
//! gateways no longer reuse the permits that it may have ended (G18).

use actix_web::{
    Error, HttpResponse,
    body::{BodySize, BodyStream, BoxBody, EitherBody, MessageBody},
    dev::ServiceResponse,
    http::{StatusCode, header},
    web::{self, Bytes},
};
use futures_util::stream;
use quorate_app::app::{
    AppState,
    settling::{self, permit_reuse},
};
use serde_json::json;
use std::{future::poll_fn, pin::Pin};

/// The middleware. It must be outside of all others that read the views.
pub(super) async fn hold_back<B: MessageBody + 'static>(
    app: web::Data<AppState>,
    next: impl AsyncFnOnce(&AppState) -> Result<ServiceResponse<B>, Error>,
) -> Result<ServiceResponse<EitherBody<B>>, Error> {
    let handler = async || permit_reuse::observe(async || next(&app).await).await;
    let ((response, delay), is_login) = settling::login::observe(handler).await;
    let response = response?;

    let status = response.status();
    let is_exempt = || {
        (is_login && status < StatusCode::BAD_REQUEST)
            || status == StatusCode::SERVICE_UNAVAILABLE
            || settling::is_exempt(response.response())
    };
    if !app.is_settled() && !is_exempt() && Box::pin(app.settled()).await.is_err() {
        return Ok(response.into_response(unavailable()).map_into_right_body());
    }

    if let Some(delay) = delay.filter(|_| status != StatusCode::SERVICE_UNAVAILABLE)
        && Box::pin(permit_reuse::wait(&app, delay)).await.is_err()
    {
        return Ok(response.into_response(unavailable()).map_into_right_body());
    }

    Ok(match response.response().body().size() {
        BodySize::Stream => response.map_body(|_, body| EitherBody::right(held_back(app, body.boxed()))),
        BodySize::None | BodySize::Sized(_) => response.map_into_left_body(),
    })
}

/// A long list reads the views while it is sent, so each of its pieces waits too.
fn held_back(app: web::Data<AppState>, body: BoxBody) -> BoxBody {
    let pieces = stream::try_unfold((app, body), async |(app, mut body)| {
        let piece: Option<Bytes> = poll_fn(|context| Pin::new(&mut body).poll_next(context)).await.transpose()?;
        app.settled().await?;
        Ok::<_, Box<dyn std::error::Error>>(piece.map(|piece| (piece, (app, body))))
    });
    BodyStream::new(pieces).boxed()
}

/// Returns a response that clients of both OAuth 2.0 and the REST API can read.
fn unavailable() -> HttpResponse {
    const MESSAGE: &str = "This node cannot confirm the result. The request may have had an effect. Try again.";
    let body = json!({
        "error": "server_error", "error_description": MESSAGE,
        "code": 503, "reason": "Service Unavailable", "message": MESSAGE,
    });
    let mut response = HttpResponse::ServiceUnavailable();
    response.insert_header((header::X_CONTENT_TYPE_OPTIONS, "nosniff"));
    response.insert_header((header::X_FRAME_OPTIONS, "SAMEORIGIN"));
    response.insert_header((header::RETRY_AFTER, 1)).insert_header((header::CACHE_CONTROL, "no-store")).json(body)
}
