//! The tests that a file of version 2 skips, because it [leaves out](quorate_files::absent) their callers.

use quorate_app::state::{
    references,
    user_profile::{STATUS, Status},
};
use quorate_crest::{Call, files};
use quorate_files::absent;
use quorate_policy::api::TestCase;
use quorate_raft::Kind;
use quorate_tokens::settings::client::Client;

/// Says why a test is skipped, if its caller is left out or suspended.
pub(super) fn reason_to_skip(call: &Call<'_>, test: &TestCase) -> Option<String> {
    let id = test.client.as_deref().filter(|_| files::is_complete(call))?;
    let views = call.app.views();
    let left_out = |kind, name| absent::described(views, call.realm, kind, name);

    if let Some(absent) = left_out(Kind::OAuth2Client, id).or_else(|| left_out(Kind::User, test.user.as_deref()?)) {
        return Some(format!("the realm has no {absent}"));
    }

    // A mistyped client still fails its test.
    views.document(call.realm, Kind::OAuth2Client, id)?;
    if Client::find(call.app, call.realm, id).is_none() {
        return Some("the client is suspended".to_owned());
    }

    let user = views.entry(&references::target(views, call.realm, Kind::User, test.user.as_deref()?))?;
    (STATUS.get(user.json()) == Status::Inactive).then(|| "the user is inactive".to_owned())
}
