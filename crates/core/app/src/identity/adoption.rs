//! Which accounts another system may take over. Adoption goes one way (ADR 84):
//!
//! | manager            | is replaced by                                                     |
//! |--------------------|--------------------------------------------------------------------|
//! | administrator      | a SCIM client, a directory, or a provider that manages its users   |
//! | directory          | a SCIM client                                                      |
//! | user, or provider  | the SCIM client of the provider at which the same person signs in  |
//! | SCIM client        | another one, once it is deleted                                    |
//!
//! An administrator can set any manager. A name shows whose an account is only if no user has chosen it: otherwise that
//! user's password, factors and links would open the employee's account.
//!
//! The functions here block on the disk.

use super::look_alikes;
use crate::state::{
    email, links,
    managers::{Manager, logins},
    providers::StoredProvider,
    provisioned::{self, EXTERNAL_ID, Identifier, Lookup},
    records::identities::Deprovisioned,
    user_profile::{ALIASES, Document, SCIM_ADOPTION, USERNAME},
    views::{Object, Views},
};
use quorate_raft::{DocumentKey, FormatLevel, Kind, Precondition, RealmPath, Write};
use serde_json::Value;

/// Whether an administrator lets the next SCIM client that writes this user take it over.
pub fn is_allowed(user: &impl Document) -> bool {
    SCIM_ADOPTION.first(user) == Some("allow")
}

/// Like [`Manager::of`], but it also recognizes the self-registrations of release 0.4. That wrote no marker, but only they
/// reserved the look of a name.
fn manager_of(views: &Views, key: &DocumentKey, user: &impl Document) -> Manager {
    let manager = Manager::of(user);
    let may_be_unmarked =
        !Manager::is_stored_in(user) && matches!(manager, Manager::Administrator | Manager::Directory);
    let id = USERNAME.get(user).unwrap_or(&key.id);

    if may_be_unmarked && look_alikes::is_reserved(views, &key.realm, id) { Manager::User } else { manager }
}

/// Whether `heir` may adopt an account that it has found by its name or by a link, or manages it already.
pub fn may_adopt(views: &Views, key: &DocumentKey, user: &impl Document, heir: &Manager) -> bool {
    let exists = |client| provisioned::clients(views, &key.realm).contains(client);

    match (&manager_of(views, key, user), heir) {
        (manager, _) if manager == heir => true,
        (_, Manager::Scim(_)) if is_allowed(user) => true,
        (Manager::Administrator, _) | (Manager::Directory, Manager::Scim(_)) => true,
        (Manager::Scim(client), Manager::Scim(_)) => !exists(client),
        _ => false,
    }
}

/// Makes a provider or a directory the manager of a user, if it [may](may_adopt) be. Returns whether it is the manager
/// then. After [`load`], this does not block.
pub fn adopt(views: &Views, key: &DocumentKey, user: &mut Object, heir: &Manager) -> bool {
    if !may_adopt(views, key, &*user, heir) {
        return false;
    }

    if Manager::of(&*user) != *heir {
        email::forget_sources(user);
    }
    heir.store_in(user, views.format_level());
    true
}

/// Reads what [`adopt`] needs from the disk.
pub async fn load(views: &Views, key: &DocumentKey, user: &impl Document) {
    if !Manager::is_stored_in(user) {
        look_alikes::load(views, &key.realm, USERNAME.get(user).unwrap_or(&key.id)).await;
    }
}

/// Whether a user may have chosen the name of an account, so that SCIM must not find it by that name.
pub fn has_chosen_name(views: &Views, key: &DocumentKey, user: &Value) -> bool {
    !is_allowed(user) && manager_of(views, key, user).has_chosen_name()
}

/// Returns the providers whose accounts have the value of a SCIM client's attribute as their ID.
fn providers_identifying(views: &Views, realm: &RealmPath, client: &str, by: Identifier) -> Vec<StoredProvider> {
    let identifies = |provider: &StoredProvider| {
        Lookup::of(provider.settings()).is_some_and(|lookup| {
            let is_account_id = lookup.claim.is_empty() || provider.settings()["authenticationIdKey"] == lookup.claim;
            lookup.client == client && lookup.by == by && is_account_id
        })
    };

    StoredProvider::all(views, realm).into_iter().filter(identifies).collect()
}

/// Returns the accounts that a SCIM client means by `value`, at the providers of that client.
fn accounts_named_by(views: &Views, realm: &RealmPath, client: &str, by: Identifier, value: &str) -> Vec<String> {
    let account = |provider: &StoredProvider| {
        let account = format!("{}-{value}", provider.name);
        let is_there = StoredProvider::of_account(views, realm, &account).is_some_and(|it| it.name == provider.name);
        is_there.then_some(account)
    };

    providers_identifying(views, realm, client, by).iter().filter_map(account).collect()
}

/// Returns the accounts at providers that show who a user is, until SCIM adopts it. The providers need not exist yet.
pub fn links_before_scim<'u>(views: &Views, realm: &RealmPath, user: &'u Value) -> Vec<&'u str> {
    if provisioned::is_provisioned(user) || views.format_level() < FormatLevel::L7 {
        return Vec::new();
    }

    let accounts = ALIASES.all(user).filter(|alias| !links::is_directory_entry(alias));
    accounts.filter(|account| logins::is_upstream_account(views, realm, user, account)).collect()
}

/// Whether a link shows which `externalId` a SCIM client must send when it adopts a user.
pub fn is_identified_by_link(views: &Views, realm: &RealmPath, user: &Value, client: &str) -> bool {
    let identifies = |linked: StoredProvider| {
        providers_identifying(views, realm, client, Identifier::ExternalId).iter().any(|it| it.name == linked.name)
    };

    let accounts = links_before_scim(views, realm, user).into_iter();
    accounts.filter_map(|account| StoredProvider::of_account(views, realm, account)).any(identifies)
}

/// Whether a user is linked to the account that a SCIM client means by `value`, at a provider of that client. A link that
/// the user has added does not count, because the password may be another person's.
pub fn is_linked_to(views: &Views, realm: &RealmPath, user: &Value, client: &str, by: Identifier, value: &str) -> bool {
    let accounts = accounts_named_by(views, realm, client, by, value);

    accounts.iter().any(|account| logins::is_upstream_account(views, realm, user, account))
}

/// Returns the user whom a provider of a SCIM client manages or would adopt, and who signs in there by this `externalId`.
pub fn user_of_provider(views: &Views, realm: &RealmPath, client: &str, external_id: &str) -> Option<DocumentKey> {
    let users = views.stored_rows(realm, Kind::User);

    accounts_named_by(views, realm, client, Identifier::ExternalId, external_id).iter().find_map(|account| {
        let manager = Manager::Provider(StoredProvider::of_account(views, realm, account)?.name.into());
        let is_holder = |user: &Value| {
            logins::manager_or_heir(views, realm, user) == manager
                && logins::is_upstream_account(views, realm, user, account)
        };

        let mut linked = users.ids_with(ALIASES.name, account).filter_map(|id| users.get(&id));
        linked.find(|row| is_holder(row.entry.json())).map(|row| DocumentKey::new(realm, Kind::User, &row.id))
    })
}

/// Returns the writes that accompany SCIM's deletion of a user with this name.
pub fn deprovisioning(views: &Views, realm: &RealmPath, name: &str, user: &impl Document) -> Vec<Write> {
    if views.format_level() < FormatLevel::L7 {
        return Vec::new();
    }

    let ties = ALIASES.all(user).filter(|alias| links::is_tie(alias));
    let identifiers = ties.chain(user.field(EXTERNAL_ID).and_then(Value::as_str));
    let mut keys: Vec<_> = identifiers.map(|identifier| Deprovisioned::of_identifier(realm, identifier)).collect();
    keys.push(Deprovisioned::of_name(realm, name));

    keys.sort_by(|one, other| one.id.cmp(&other.id));
    keys.dedup();
    keys.iter().map(|key| key.put(Precondition::Any, &Deprovisioned {})).collect()
}

/// Whether SCIM has deleted the user with this name, or with one of these ties to a directory entry.
pub fn is_deprovisioned(views: &Views, realm: &RealmPath, name: &str, ties: &[String]) -> bool {
    let of_ties = ties.iter().map(|tie| Deprovisioned::of_identifier(realm, tie));

    of_ties.chain([Deprovisioned::of_name(realm, name)]).any(|key| views.entry(&key).is_some())
}

/// Whether SCIM has a user whose `externalId` is the ID of this account at a provider, or has deleted one.
pub fn is_account_of_scim(views: &Views, realm: &RealmPath, account: &str) -> bool {
    let provider =
        StoredProvider::of_account(views, realm, account).filter(|_| views.format_level() >= FormatLevel::L7);
    let Some(id) = provider.and_then(|provider| account.get(provider.name.len() + 1..)) else { return false };

    let is_provisioned = views.stored_rows(realm, Kind::User).ids_with(EXTERNAL_ID, id).next().is_some();
    is_provisioned || views.entry(&Deprovisioned::of_identifier(realm, id)).is_some()
}
