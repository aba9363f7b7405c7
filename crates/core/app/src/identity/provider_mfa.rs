//! The link to a provider whose MFA the realm trusts can be a second factor of its user.

use super::mfa;
use crate::state::{
    authentication::MfaPolicy,
    credentials::{self, LinkMfa},
    providers::StoredProvider,
    user_profile::ALIASES,
    views::Views,
};
use quorate_raft::RealmPath;
use serde_json::Value;

/// Returns the names of the providers with trusted MFA at which a user has an account in one of these states. Disabled
/// providers are included: a factor that is unavailable still exists.
pub fn linked_providers(views: &Views, realm: &RealmPath, user: &Value, states: &[LinkMfa]) -> Vec<String> {
    let accounts = ALIASES.all(user).filter(|account| states.contains(&LinkMfa::of(user, account)));
    let providers = accounts.filter_map(|account| StoredProvider::of_account(views, realm, account));

    providers.filter(StoredProvider::has_trusted_mfa).map(|provider| provider.name).collect()
}

/// Returns the providers of which one must respond before a password signs a user in.
pub fn needed_after_password(views: &Views, realm: &RealmPath, user: &Value) -> Vec<String> {
    let is_needed = !credentials::has_device(user)
        && mfa::is_enrolled(views, realm, user)
        && (mfa::policy(views, realm) != MfaPolicy::Off || user.get(credentials::ENROLLMENT_REQUIRED).is_some());

    if is_needed { linked_providers(views, realm, user, &[LinkMfa::Verified, LinkMfa::Unknown]) } else { Vec::new() }
}
