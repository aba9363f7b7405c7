//! Which of a user's links count, and to which source they belong.
//!
//! An account is `{provider}-{subject}`, and a subject is unique only at its issuer. So the name of a provider starts a
//! new *epoch* when it passes to a provider with another issuer, and a link counts only in the epoch in which it was made.

use super::{
    credentials,
    dn::Dn,
    providers::{StoredProvider, issuer, provider_name},
    provisioned::Lookup,
    sources::Source,
    user_profile::{ALIASES, Document},
    views::{Object, Views},
};
use crate::records::{Unreadable, authentication::NameHistory};
use quorate_raft::{FormatLevel, Kind, Precondition, RealmPath, Write, documents::Change};
use serde_json::{Value, json};
use std::sync::Arc;

/// Member of a user with the epoch of each link that was not made in the first.
const EPOCHS: &str = crate::members::LINK_EPOCHS.name;

/// Epoch of a name whose history is unreadable. No link counts in it.
const UNKNOWN_EPOCH: u64 = u64::MAX;

/// Member of a user with what each provider has said about groups at the last login.
pub const PROVIDER_LOGINS: &str = crate::members::PROVIDER_LOGINS.name;

/// Member of a user with the last change of its password in a directory, in Unix seconds.
pub const DIRECTORY_PASSWORD_TIME: &str = crate::members::DIRECTORY_PASSWORD_TIME.name;

/// Member of an imported user with the DN of its entry, until a directory has found that.
pub const IMPORTED_ENTRY: &str = crate::members::IMPORTED_ENTRY.name;

/// Attributes with the identifier of a directory entry, in the order of preference. 389 Directory Server has `entryUUID`
/// only for newer entries, so its own attribute comes before that.
pub const ENTRY_IDENTIFIERS: [&str; 4] = ["objectGUID", "nsUniqueId", "entryUUID", "ipaUniqueID"];

/// Stands for any of the [`ENTRY_IDENTIFIERS`] in a tie. Keycloak's users do not say which one it is.
pub const ANY_IDENTIFIER: &str = "LDAP_ID";

/// Returns the `scimClient` of a provider, if its history can record that.
fn recorded_scim_client(views: &Views, settings: &Value) -> Option<String> {
    Lookup::of(settings).filter(|_| views.format_level() >= FormatLevel::L7).map(|lookup| lookup.client)
}

impl NameHistory {
    fn of(views: &Views, realm: &RealmPath, name: &str) -> Result<Option<Arc<Self>>, Unreadable> {
        views.cached(&Self::key(realm, name))
    }

    fn passed_to(self, issuer: String) -> Self {
        Self { epoch: self.epoch + u64::from(issuer != self.issuer), issuer, ..self }
    }

    /// Records the settings of a provider that are about to end.
    fn with_former(mut self, views: &Views, settings: &Value) -> Self {
        self.scim_clients.extend(recorded_scim_client(views, settings));

        Self { issuer: issuer(settings), ..self }
    }

    /// Returns the write that goes with the write of a provider. An update keeps the provider's links.
    pub fn after(views: &Views, write: &Write) -> Option<Write> {
        let realm = &write.key.realm;
        let name = provider_name(&write.key.id).filter(|_| write.key.kind == Kind::Service)?;
        // An unreadable history stays, and no link of this name counts.
        let history = views.get(&Self::key(realm, name)).ok()?;
        let stored = views.entry(&write.key).filter(|stored| !issuer(stored.json()).is_empty());

        let next = match (&write.change, stored) {
            (Change::Put { body, .. }, None) => {
                let new = issuer(&serde_json::from_slice::<Value>(body).unwrap_or_default());
                history.filter(|_| !new.is_empty())?.passed_to(new)
            }
            (Change::Put { body, .. }, Some(stored)) => {
                let former = recorded_scim_client(views, stored.json())?;
                let next = recorded_scim_client(views, &serde_json::from_slice::<Value>(body).unwrap_or_default());
                if next == Some(former) {
                    return None;
                }

                history.unwrap_or_default().with_former(views, stored.json())
            }
            (Change::Delete, Some(stored)) => {
                let deleted = history.unwrap_or_default().with_former(views, stored.json());

                // A provider of another type may have been created under the name before this deletion.
                let is_successor = |it: &StoredProvider| it.name == name && it.created() > stored.document.generation;
                match StoredProvider::all(views, realm).into_iter().find(is_successor) {
                    Some(successor) => deleted.passed_to(issuer(successor.settings())),
                    None => deleted,
                }
            }
            _ => return None,
        };
        Some(Self::key(realm, name).put(Precondition::Any, &next))
    }
}

/// Returns the epoch of a provider's name.
pub fn epoch(views: &Views, realm: &RealmPath, provider: &str) -> u64 {
    NameHistory::of(views, realm, provider).map_or(UNKNOWN_EPOCH, |history| history.map_or(0, |it| it.epoch))
}

/// Whether the realm had a provider with this name, and has none now.
pub fn is_deleted_provider(views: &Views, realm: &RealmPath, name: &str) -> bool {
    matches!(NameHistory::of(views, realm, name), Ok(Some(_)))
        && StoredProvider::all(views, realm).iter().all(|it| it.name != name)
}

/// Whether the provider with this name had this `scimClient` earlier.
pub fn had_scim_client(views: &Views, realm: &RealmPath, provider: &str, client: &str) -> bool {
    matches!(NameHistory::of(views, realm, provider), Ok(Some(history)) if history.scim_clients.contains(client))
}

/// Whether any provider had this `scimClient` earlier.
pub fn is_former_scim_client(views: &Views, realm: &RealmPath, client: &str) -> bool {
    views
        .list::<NameHistory>(realm)
        .iter()
        .any(|(key, row)| row.entry.record(key).map_or(true, |history| history.scim_clients.contains(client)))
}

/// Returns the names that the provider of an account can have, the longest first.
fn provider_names(account: &str) -> impl Iterator<Item = &str> {
    account.rmatch_indices('-').filter_map(move |(end, _)| account.get(..end))
}

/// Returns the epoch in which a new link to `account` is made.
fn epoch_of_account(views: &Views, realm: &RealmPath, account: &str) -> u64 {
    let latest =
        provider_names(account).find_map(|name| Some((name, NameHistory::of(views, realm, name).transpose()?)));
    let Some((name, history)) = latest else { return 0 };

    let is_of_other = StoredProvider::of_account(views, realm, account).is_some_and(|it| it.name.len() > name.len());
    if is_of_other { 0 } else { history.map_or(UNKNOWN_EPOCH, |history| history.epoch) }
}

/// Whether a user is linked to `account`, and that link counts.
pub fn is_linked(views: &Views, realm: &RealmPath, user: &impl Document, account: &str) -> bool {
    let recorded = user.field(EPOCHS).and_then(|epochs| epochs.get(account)).and_then(Value::as_u64);

    ALIASES.all(user).any(|own| own == account)
        && recorded != Some(UNKNOWN_EPOCH)
        && recorded.unwrap_or(0) == epoch_of_account(views, realm, account)
}

/// Returns the user's links that were made for a former provider.
pub fn outdated(views: &Views, realm: &RealmPath, user: &impl Document) -> Vec<String> {
    let unlinked = ALIASES.all(user).filter(|account| !is_linked(views, realm, user, account));

    unlinked.filter(|account| epoch_of_account(views, realm, account) != UNKNOWN_EPOCH).map(str::to_owned).collect()
}

/// Returns the user's accounts at a provider of the realm.
pub fn accounts_at(views: &Views, realm: &RealmPath, user: &impl Document, provider: &str) -> Vec<String> {
    let is_there =
        |account: &&str| StoredProvider::of_account(views, realm, account).is_some_and(|it| it.name == provider);

    let accounts = ALIASES.all(user).filter(is_there);
    accounts.filter(|account| is_linked(views, realm, user, account)).map(str::to_owned).collect()
}

/// Links an account on behalf of the realm, so that a new password does not end the link.
pub fn link(views: &Views, realm: &RealmPath, user: &mut Object, account: &str) {
    credentials::unlink(user, account);

    let accounts: Vec<String> = ALIASES.all(&*user).chain([account]).map(str::to_owned).collect();
    ALIASES.set(user, accounts);
    record_epochs(views, realm, user, &[account.to_owned()]);
}

/// Records the epoch of the `new` links, and forgets those of removed ones.
pub fn record_epochs(views: &Views, realm: &RealmPath, user: &mut Object, new: &[String]) {
    let mut epochs = user.get(EPOCHS).and_then(Value::as_object).cloned().unwrap_or_default();
    epochs.extend(new.iter().map(|account| (account.clone(), json!(epoch_of_account(views, realm, account)))));
    epochs.retain(|account, epoch| epoch.as_u64() != Some(0) && ALIASES.all(&*user).any(|own| own == account));

    if epochs.is_empty() {
        user.remove(EPOCHS);
    } else {
        user.insert(EPOCHS.to_owned(), epochs.into());
    }
}

/// Returns the entry that an import has named for a user, until a directory has found it.
pub fn imported_entry(user: &impl Document) -> Option<Dn> {
    Dn::parse(user.field(IMPORTED_ENTRY)?.as_str()?)
}

/// Whether an alias is the DN of an entry in a directory. The id of an account can end with the padding of Base64.
pub fn is_directory_entry(alias: &str) -> bool {
    alias.trim_end_matches('=').contains('=')
}

/// Whether an alias is the identifier of an entry in a directory.
pub fn is_tie(alias: &str) -> bool {
    let attribute = alias.split_once('=').map_or("", |(attribute, _)| attribute.trim());

    ENTRY_IDENTIFIERS.into_iter().chain([ANY_IDENTIFIER]).any(|known| known.eq_ignore_ascii_case(attribute))
}

/// Returns the source that an account belongs to. If the realm has no such provider, as for the nodes that contain their
/// provider's settings, returns all that the account's name allows.
pub fn sources_of(views: &Views, realm: &RealmPath, account: &str) -> Vec<Source> {
    match StoredProvider::of_account(views, realm, account) {
        Some(provider) => vec![Source::Provider(provider.name.into())],
        None => provider_names(account).map(|name| Source::Provider(name.into())).collect(),
    }
}
