//! Nothing leaves this node before the removals that it may report are settled (G16, ADR 62).
//!
//! A denial, a 404 and a repeated revocation report a removal as well as its acknowledgement does. So every response
//! waits, unless its handler marks it as [`exempt`]. A wait in the read barrier would not be enough, because the views
//! keep changing while a handler runs.

use super::AppState;
use crate::state::consensus::Unavailable;
use actix_web::HttpResponse;

struct Exempt;

/// Lets a response leave at once. Only for permits, new tokens, and responses that pass no read barrier.
/// `tests/api/routes/unsettled.txt` lists them, each with its reason.
pub fn exempt(response: &mut HttpResponse) {
    response.extensions_mut().insert(Exempt);
}

/// Returns the response, marked as [`exempt`].
pub fn exempted(mut response: HttpResponse) -> HttpResponse {
    exempt(&mut response);
    response
}

/// Whether a response was marked as [`exempt`].
pub fn is_exempt<B>(response: &HttpResponse<B>) -> bool {
    response.extensions().contains::<Exempt>()
}

impl AppState {
    /// Whether [`settled`](Self::settled) has nothing to wait for.
    pub fn is_settled(&self) -> bool {
        self.0.consensus.is_settled()
    }

    /// Waits until no node can permit against a removal that the views have shown before the call.
    ///
    /// # Errors
    /// If this node does not apply its log any more. Report nothing then.
    pub async fn settled(&self) -> Result<(), Unavailable> {
        if self.is_settled() { Ok(()) } else { self.0.consensus.settled().await }
    }
}
