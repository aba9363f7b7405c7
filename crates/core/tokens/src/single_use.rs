//! Consumes single-use credentials in the whole cluster: assertions, proofs, pushed requests.

use actix_web::{HttpMessage, HttpRequest};
use quorate_app::{
    app::{AppState, Payer},
    state::consensus::Unavailable,
};
use quorate_raft::{Timestamp, TokenHash};

/// Hashes that this HTTP request has consumed. It may be handled twice: a failure on data that may be stale is repeated
/// on confirmed data.
#[derive(Default)]
struct ConsumedHashes(Vec<TokenHash>);

/// Consumes the credential with this hash. Returns false if another request has done that before, on whatever node
/// (G4).
///
/// # Errors
/// Without a decision.
pub async fn consume(
    app: &AppState,
    http: &HttpRequest,
    hash: TokenHash,
    until: Timestamp,
    payer: &Payer,
) -> Result<bool, Unavailable> {
    if http.extensions().get::<ConsumedHashes>().is_some_and(|used| used.0.contains(&hash)) {
        return Ok(true);
    }
    let is_first = app.consume(hash, until, payer).await?;
    if is_first {
        note(http, hash);
    }
    Ok(is_first)
}

/// Notes that the log has let this request consume the credential with this hash.
pub fn note(http: &HttpRequest, hash: TokenHash) {
    http.extensions_mut().get_or_insert_with(ConsumedHashes::default).0.push(hash);
}
