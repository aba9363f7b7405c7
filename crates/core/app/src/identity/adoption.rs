//! Which accounts a SCIM client may take over.
//!
//! A client finds an account by its name, and takes it for the employee with that name. If a user has chosen the name,
//! that user's password, factors and links would then open the employee's account.

use super::look_alikes;
use crate::state::{
    credentials, links,
    providers::StoredProvider,
    provisioned::{self, Identifier, Lookup, SELF_REGISTERED},
    user_profile::{SCIM_ADOPTION, USERNAME},
    views::{Object, Views},
};
use quorate_raft::{DocumentKey, RealmPath};
use serde_json::Value;

/// Records that a journey creates this user.
pub fn mark_self_registered(user: &mut Object) {
    user.insert(SELF_REGISTERED.to_owned(), true.into());
}

/// Whether an administrator lets the next SCIM client that writes this user take it over.
pub fn is_allowed(user: &Value) -> bool {
    SCIM_ADOPTION.first(user) == Some("allow")
}

/// Whether an account was created by its own user or is that of a thing, so that SCIM must not adopt it. Blocks on the
/// disk.
pub fn is_prepared(views: &Views, key: &DocumentKey, user: &Value) -> bool {
    if provisioned::is_provisioned(user) || is_allowed(user) {
        return false;
    }

    // Release 0.4 wrote no marker, but only its self-registration reserved the look of a name.
    let id = USERNAME.get(user).unwrap_or(&key.id);
    provisioned::is_self_registered(user) || look_alikes::is_reserved(views, &key.realm, id)
}

/// Whether a user is linked to the account that a SCIM client means by `value`, at a provider of that client. A link that
/// the user has added does not count, because the password may be another person's.
pub fn is_linked_to(views: &Views, realm: &RealmPath, user: &Value, client: &str, by: Identifier, value: &str) -> bool {
    let self_linked = credentials::self_linked(user);

    StoredProvider::all(views, realm).iter().any(|provider| {
        let Some(lookup) = Lookup::of(provider.settings()) else { return false };
        let is_account_id = lookup.claim.is_empty() || provider.settings()["authenticationIdKey"] == lookup.claim;
        let account = format!("{}-{value}", provider.name);

        lookup.client == client
            && lookup.by == by
            && is_account_id
            && !self_linked.contains_key(&account)
            && links::accounts_at(views, realm, user, &provider.name).contains(&account)
    })
}
