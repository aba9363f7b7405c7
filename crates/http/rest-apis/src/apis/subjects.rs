//! How the subjects of two access rules relate. The present members of groups do not count, because they change.

use quorate_app::state::principal::user_id;
use quorate_policy::api::RuleSubject::{self, AnyUser, Client, Group, User};

/// Whether one token can match both.
pub(crate) fn overlap(one: &RuleSubject, other: &RuleSubject) -> bool {
    match (one, other) {
        (Client, _) | (_, Client) => one == other,
        (User(one), User(other)) => user_id(one) == user_id(other),
        _ => true,
    }
}

/// Whether each token that matches `inner` also matches `outer`.
pub(super) fn includes(outer: &RuleSubject, inner: &RuleSubject) -> bool {
    match (outer, inner) {
        (Client, Client) | (AnyUser, AnyUser | User(_) | Group(_)) => true,
        (User(outer), User(inner)) | (Group(outer), Group(inner)) => user_id(outer) == user_id(inner),
        _ => false,
    }
}
