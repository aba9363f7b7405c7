//! Nothing leaves this node before the removals that it may report are settled (G16, ADR 62).
//!
//! A denial, a 404 and a repeated revocation report a removal as well as its acknowledgement does. So every response
//! waits, unless its handler marks it as [`exempt`] or as a step of a [`login`]. A wait in the read barrier would not be
//! enough, because the views keep changing while a handler runs. Outside of a request, each proposal waits instead.

pub mod login;
pub mod permit_reuse;

use super::AppState;
use crate::state::consensus::Unavailable;
use actix_web::HttpResponse;
use quorate_raft::{Command, removal::Removal};

struct Exempt;

/// Lets a response leave at once. Only for permits, new tokens, and responses that have waited or pass no read barrier.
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
        self.settled_from(Removal::OfTokens).await
    }

    /// Like [`settled`](Self::settled), for a response that can report no removal of a lesser kind.
    ///
    /// # Errors
    /// As [`settled`](Self::settled).
    pub async fn settled_from(&self, at_least: Removal) -> Result<(), Unavailable> {
        if self.is_settled() { Ok(()) } else { self.0.consensus.settled(at_least).await }
    }

    /// Records a command for the response to the current request. Call it before the command is proposed.
    pub(super) fn note_proposal(&self, command: &Command) {
        login::note_proposal(self.views(), command);
        permit_reuse::note_proposal(self.views(), command);
    }

    /// Ends a proposal. Its caller may report the outcome in any way, unless a response waits for it.
    pub(super) async fn settled_after_proposal(&self) -> Result<(), Unavailable> {
        if login::is_observed() { Ok(()) } else { self.settled().await }
    }
}
