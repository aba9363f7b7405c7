//! Origin of a request: client address, URL used by the client, and transaction id.

pub mod certificate;
pub mod client;
pub mod forwarded;
pub mod outside;
pub mod transaction;

pub use transaction::TransactionId;

use crate::{
    app::AppState,
    audit::{
        access,
        context::{Arrival, Client},
    },
};
use actix_web::{
    Error, HttpRequest,
    body::{EitherBody, MessageBody},
    dev::{ServiceRequest, ServiceResponse},
    middleware::Next,
    web,
};
use std::net::IpAddr;

/// Handles a request like [`access::observe`], with the origin that this node determined. The response contains the
/// transaction id.
///
/// # Errors
/// Same as the service.
pub async fn observe<B: MessageBody>(
    app: &AppState,
    context_path: &str,
    is_health_check: bool,
    request: ServiceRequest,
    next: Next<B>,
) -> Result<ServiceResponse<EitherBody<B>>, Error> {
    let visitor = client::arrived(app, &request);
    let arrival = Arrival {
        client: match &visitor {
            Some(visitor) => Some(visitor.client()),
            None => request.peer_addr().map(Client::from),
        },
        is_health_check,
        is_secure: arrived_secure,
        transaction: |request| TransactionId::of(request.request()).shared(),
    };
    let answer = access::observe(app.audit(), context_path, arrival, request, next);
    let mut answer = client::scope(visitor, answer).await?;
    TransactionId::tell(&mut answer);
    Ok(answer)
}

/// Returns the client address, see [`client`]. `None` for a request without a connection.
pub fn address(app: &AppState, request: &HttpRequest) -> Option<IpAddr> {
    client::client(app, request).map(|client| client.ip)
}

/// Whether a request that has just arrived came over https, see [`outside::is_secure`].
fn arrived_secure(request: &ServiceRequest) -> bool {
    match request.app_data::<web::Data<AppState>>() {
        Some(app) => outside::is_secure(app, request.request()),
        None => request.app_config().secure(),
    }
}
