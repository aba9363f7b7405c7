//! A user's links to identity providers.

use crate::users::json::{list, text};
use serde_json::Value;
use std::collections::BTreeMap;

/// Member of a user with its links.
pub(in crate::users) const LINKS: &str = "federatedIdentities";

/// Returns the ID of a user's account at each provider.
pub(super) fn of(user: &Value) -> BTreeMap<String, String> {
    let link = |link: &Value| (text(&link["identityProvider"]).to_owned(), text(&link["userId"]).to_owned());

    list(&user[LINKS]).iter().map(link).collect()
}
