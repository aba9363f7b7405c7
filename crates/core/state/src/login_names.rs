//! The values by which users sign in beside their names, such as email addresses.
//!
//! The provider's `authenticationAttributes` names the attributes. The actor of the documents indexes them.

use crate::{
    attributes::canonical,
    layers::{Layers, PROVIDER},
    principal::{PRESENT_NAME, user_id},
    user_profile::{MAIL, UID, UNVERIFIED_MAIL},
    views::{Views, offload},
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::Value;
use std::sync::Arc;

/// Section and name of the provider's attribute that lists the user attributes.
pub const LOGIN_ATTRIBUTES: (&str, &str) = ("advancedOAuth2Config", "authenticationAttributes");

/// Returns the attributes by which a realm's users sign in. `uid` stands for the user name, which always counts.
pub fn attributes(views: &Views, realm: &RealmPath) -> Vec<String> {
    let provider = Layers::of(views, realm, PROVIDER);
    let named = provider.value(LOGIN_ATTRIBUTES.0, LOGIN_ATTRIBUTES.1).and_then(Value::as_array);
    let known = named.into_iter().flatten().filter_map(Value::as_str).filter_map(canonical);
    known.filter(|name| name != UID.name).map(String::from).collect()
}

/// Whether the document at `key` may name the attributes.
pub(super) fn is_configured_by(key: &DocumentKey) -> bool {
    matches!(key.kind, Kind::Service | Kind::GlobalService) && *key.id == *PROVIDER
}

/// Returns the id of the only user who has this value; `None` if several have it.
pub async fn owner(views: &Views, realm: &RealmPath, typed: &str) -> Option<Arc<str>> {
    let (mut attributes, wanted) = (attributes(views, realm), user_id(typed));
    // An address must not pass for the name of a user whom only a directory knows.
    attributes.retain(|attribute| attribute != MAIL.name || wanted.contains('@'));
    let (users, stored, realm) = (views.stored_rows(realm, Kind::User), views.stored.clone(), realm.clone());
    // A new attribute takes effect when its index is complete.
    attributes.retain(|attribute| users.is_indexed(attribute));
    attributes.push(PRESENT_NAME.to_owned());
    offload(move || {
        let is_verified = |id: &str| {
            users
                .get(id)
                .is_some_and(|user| UNVERIFIED_MAIL.all(user.entry.json()).all(|address| user_id(address) != wanted))
        };
        let mut owners = attributes.iter().flat_map(|attribute| {
            users.ids_with(attribute, &wanted).filter(move |id| attribute != MAIL.name || is_verified(id))
        });
        let first = owners.next()?;
        // The login reads this user next.
        stored.load_blocking(&DocumentKey::new(&realm, Kind::User, &first));
        owners.all(|other| other == first).then_some(first)
    })
    .await
}
