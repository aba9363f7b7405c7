//! The result of one request to a journey.

use super::{
    context::JourneyContext,
    finish::{self, Success},
    prompt::Prompt,
    state::Journey,
};
use quorate_app::identity::caller::Caller;

/// Result of a request.
pub enum Reply {
    /// The caller must answer callbacks.
    Step {
        /// State of the journey, for the next request.
        auth_id: String,
        /// The callbacks.
        prompt: Prompt,
        /// Whether they come from a chain.
        chain: bool,
    },
    /// The journey waits until its user follows a link. There is nothing to answer.
    Suspended(Prompt),
    /// Authentication succeeded.
    Success(Success),
    /// The caller was already authenticated, or has confirmed a transaction. The session is unchanged.
    Kept(UnchangedSession),
    /// The confirmation of a transaction failed. The session is unchanged.
    Unconfirmed(UnchangedSession),
}

/// Unchanged session.
pub struct UnchangedSession {
    /// Token of the session; empty if the realm hides it from scripts.
    pub token: String,
    /// URL to which the caller is redirected.
    pub success_url: String,
}

impl UnchangedSession {
    pub(super) fn of(context: &JourneyContext<'_>, journey: &Journey, caller: &Caller, token: String) -> Self {
        let entry = context.app.views().entry(&caller.session.data.subject);
        let success_url = finish::success_url(context, journey, entry.as_deref());
        let hidden = context.settings.trees.authentication_tree_cookie_http_only;
        Self { token: if hidden { String::new() } else { token }, success_url }
    }
}
