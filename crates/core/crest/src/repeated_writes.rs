//! Recognizes the requests that may repeat a write which has ended reusable permits (G18).
//!
//! Such a request proposes nothing: it finds no difference, or gets 404, 409 or 412. Its caller still concludes that the write
//! has taken effect, so the response waits like the first one.

use crate::{Call, request::Verb};
use quorate_app::{
    app::settling::permit_reuse::{self, INTENT_HEADER, INTENT_TO_WRITE},
    state::privileges::Right,
};

/// First path elements of the resources that write what such permits depend on.
const ENDPOINTS: [&str; 10] = [
    "access-requests",
    "apis",
    "applications",
    "clients",
    "global-config",
    "policies",
    "realm-config",
    "realms",
    "resourcetypes",
    "restrictions",
];

/// Records a request to the endpoint at `path`.
pub(crate) fn note(call: &Call<'_>, path: &str, verb: &Verb) {
    let is_write = matches!(call.required_right(verb), Some(Right::Modify) | None)
        || call.request.headers().get(INTENT_HEADER).is_some_and(|intent| intent == INTENT_TO_WRITE);

    let first = path.split('/').next().unwrap_or_default();
    if is_write && call.caller.is_some() && ENDPOINTS.iter().any(|endpoint| endpoint.eq_ignore_ascii_case(first)) {
        permit_reuse::note_change(call.app.views());
    }
}
