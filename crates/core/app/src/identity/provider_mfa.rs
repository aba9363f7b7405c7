//! The link to a provider whose MFA the realm trusts can be a second factor of its user.

use crate::state::{credentials::LinkMfa, providers::StoredProvider, user_profile::ALIASES, views::Views};
use quorate_raft::RealmPath;
use serde_json::Value;

/// Returns the names of the providers with trusted MFA at which a user has an account in one of these states. Disabled
/// providers are included: a factor that is unavailable still exists.
pub fn linked_providers(views: &Views, realm: &RealmPath, user: &Value, states: &[LinkMfa]) -> Vec<String> {
    let accounts = ALIASES.all(user).filter(|account| states.contains(&LinkMfa::of(user, account)));
    let providers = accounts.filter_map(|account| StoredProvider::of_account(views, realm, account));

    providers.filter(StoredProvider::has_trusted_mfa).map(|provider| provider.name).collect()
}
