//! What an access token takes from the authorization for which it is issued.

use crate::authorization::authorization_details;
use quorate_raft::{Timestamp, grant_sets::Authorization};
use quorate_tokens::{
    details::Details,
    modification::{Content, Modification},
};
use std::sync::Arc;

/// Adds what access tokens need of an authorization to their content. `audience` replaces the audiences that were
/// authorized beside the client.
pub fn add(
    authorization: &Authorization,
    details: Details,
    audience: Option<Vec<Arc<str>>>,
    mut content: Content,
    now: Timestamp,
) -> Content {
    let Details { userinfo, ends_with, mut exchanged, authorized, .. } = details;
    authorization_details::add(&mut content, authorized);
    if let Some(audience) = audience {
        exchanged.get_or_insert_default().audience = audience;
    }
    let modification = Modification { userinfo, session: ends_with, ..content.modification };
    let content = Content { modification, ..content };
    match exchanged {
        Some(exchanged) => exchanged.apply_to(content, authorization.client.as_str(), now),
        None => content,
    }
}
