//! Users who sign in through another system. A password here would let them sign in without its checks.

use crate::{journey::context::JourneyContext, upstream_groups};
use quorate_app::state::{
    provisioned,
    sources::Source,
    user_profile::{ALIASES, PASSWORD},
};
use serde_json::Value;

/// Reason for not giving a password to such a user.
pub(super) const NO_PASSWORD: &str = "This account has no password here. Sign in through your identity provider.";

fn is_federated(user: &Value) -> bool {
    let sources = upstream_groups::record(user);
    let has_directory = sources.keys().any(|source| matches!(Source::parse(source), Some(Source::Directory(_))));

    ALIASES.first(user).is_some() || has_directory || provisioned::is_provisioned(user)
}

/// Whether a journey may set the password of a user.
pub(super) fn may_set_password(context: &JourneyContext<'_>, user: &Value) -> bool {
    let has_password = PASSWORD.hash(user).is_some_and(|hash| !hash.is_empty());

    has_password || !is_federated(user) || context.settings.security.federated_password_reset
}
