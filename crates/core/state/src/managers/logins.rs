//! Accounts whose manager decides at each login whether the person still works here. Any other login would let a leaver in.

use super::manager::{Manager, directories_with_record, managed_attributes};
use crate::{
    authentication::Security,
    credentials, directories,
    layers::{AUTHENTICATION, Layers},
    links,
    members::FORMER_SCIM_CLIENT,
    principal::user_name,
    providers::StoredProvider,
    provisioned::{self, EXTERNAL_ID, Identifier, Lookup},
    sources::{Source, blocks},
    user_profile::{ALIASES, Document, PASSWORD},
    views::{Object, Views},
};
use quorate_raft::{DocumentKey, FormatLevel, RealmPath};
use serde_json::Value;

/// Whether a user has a password here.
pub fn has_password(user: &impl Document) -> bool {
    PASSWORD.hash(user).is_some_and(|hash| !hash.is_empty())
}

fn is_lifted(views: &Views, realm: &RealmPath) -> bool {
    Layers::of(views, realm, AUTHENTICATION).get(&Security::federated_password_reset())
}

fn is_named_by_provider(views: &Views, realm: &RealmPath, client: &str) -> bool {
    let names_client =
        |provider: &StoredProvider| Lookup::of(provider.settings()).is_some_and(|it| it.client == client);

    StoredProvider::all(views, realm).iter().any(names_client)
}

/// Whether the SCIM client that manages a user can no longer get a token, or no provider names it any more.
pub fn has_lost_scim_client(views: &Views, realm: &RealmPath, user: &impl Document) -> bool {
    let client = match Manager::of(user) {
        Manager::Scim(client) if !client.is_empty() => client,
        _ => return false,
    };

    let was_named = || {
        links::is_former_scim_client(views, realm, &client)
            || user.field(FORMER_SCIM_CLIENT.name).is_some_and(|named| *named == *client)
    };
    let is_retired = !is_named_by_provider(views, realm, &client) && was_named();

    is_retired || !provisioned::is_active_client(views, realm, &client)
}

/// Returns the providers of a user's [upstream accounts](is_upstream_account).
fn linked_providers(views: &Views, realm: &RealmPath, user: &impl Document) -> Vec<StoredProvider> {
    let accounts = ALIASES.all(user).filter(|account| is_upstream_account(views, realm, user, account));

    accounts.filter_map(|account| StoredProvider::of_account(views, realm, account)).collect()
}

/// Whether a directory that has found the user's entry checks its accounts.
fn is_checked(views: &Views, realm: &RealmPath, user: &impl Document) -> bool {
    let record = managed_attributes(user);
    let mut sources = directories_with_record(user).chain(record.iter().map(|(source, _)| source.clone()));

    sources.any(|source| matches!(source, Source::Directory(_)) && !blocks::is_deleted(views, realm, &source))
}

/// Whether an import has named an entry for a user, and a directory of the realm reaches it.
fn is_imported_from_directory(views: &Views, realm: &RealmPath, user: &impl Document) -> bool {
    links::imported_entry(user)
        .is_some_and(|entry| directories::bases(views, realm).iter().any(|base| entry.is_within(base)))
}

/// Returns the manager of an account, or the system that would adopt it at its first login. A leaver never has that login.
pub fn manager_or_heir(views: &Views, realm: &RealmPath, user: &impl Document) -> Manager {
    let manager = Manager::of(user);
    if manager != Manager::Administrator {
        return manager;
    }

    match linked_providers(views, realm, user).into_iter().find(StoredProvider::manages_users) {
        Some(provider) => Manager::Provider(provider.name.into()),
        None if is_imported_from_directory(views, realm, user) => Manager::Directory,
        None => manager,
    }
}

/// Whether another system manages an account, and does not report when the person leaves. Only a login there shows that.
pub fn is_unmonitored(views: &Views, realm: &RealmPath, user: &impl Document) -> bool {
    match manager_or_heir(views, realm, user) {
        Manager::Provider(_) => true,
        Manager::Directory => !is_checked(views, realm, user),
        Manager::Scim(_) => has_lost_scim_client(views, realm, user),
        Manager::Administrator | Manager::User => false,
    }
}

/// Whether an account must sign in upstream unless it has a password, at format level 7.
pub fn relies_on_upstream(views: &Views, realm: &RealmPath, user: &impl Document) -> bool {
    let has_provider =
        matches!(Manager::of(user), Manager::Scim(client) if is_named_by_provider(views, realm, &client));

    (has_provider || is_unmonitored(views, realm, user)) && !is_lifted(views, realm)
}

/// Whether a login needs a directory's password, or an [account](is_account_of_manager) at a provider.
pub fn signs_in_upstream(views: &Views, realm: &RealmPath, user: &impl Document) -> bool {
    !has_password(user) && views.format_level() >= FormatLevel::L7 && relies_on_upstream(views, realm, user)
}

/// Whether a SCIM client manages a user who signs in upstream, and has a link there. Without one, the first login decides
/// whose account it is.
pub fn signs_in_through(views: &Views, realm: &RealmPath, user: &impl Document, client: &str) -> bool {
    views.format_level() >= FormatLevel::L8
        && Manager::of(user) == Manager::Scim(client.into())
        && signs_in_upstream(views, realm, user)
        && ALIASES.all(user).any(|account| is_account_of_manager(views, realm, user, account))
}

/// Whether a SCIM client's write leaves an account to the same person: it [signs in through](signs_in_through) that
/// client's provider before and after, and keeps each value by which a login finds it.
pub fn keeps_login(views: &Views, realm: &RealmPath, before: &Value, after: &Object, client: &str) -> bool {
    let finds_by_name =
        |provider: &StoredProvider| Lookup::of(provider.settings()).is_some_and(|it| it.by == Identifier::UserName);
    let is_found_by_name =
        || StoredProvider::all(views, realm).iter().any(finds_by_name) || !directories::bases(views, realm).is_empty();

    signs_in_through(views, realm, before, client)
        && signs_in_through(views, realm, after, client)
        && before[EXTERNAL_ID].as_str() == after.get(EXTERNAL_ID).and_then(Value::as_str)
        && ALIASES.all(before).eq(ALIASES.all(after))
        && (user_name(before) == user_name(after) || !is_found_by_name())
}

/// Returns for how many seconds after a login a user's grants can be refreshed; `None` if the manager sets no limit.
pub fn grant_lifetime(views: &Views, user: &DocumentKey) -> Option<u64> {
    let seconds = Layers::of(views, &user.realm, AUTHENTICATION).get(&Security::upstream_grant_lifetime());
    if seconds == 0 || views.format_level() < FormatLevel::L7 {
        return None;
    }

    is_unmonitored(views, &user.realm, views.entry(user)?.json()).then_some(seconds)
}

/// Whether a user is linked to an account at a provider, and has not added that link.
pub fn is_upstream_account(views: &Views, realm: &RealmPath, user: &impl Document, account: &str) -> bool {
    links::is_linked(views, realm, user, account) && !credentials::self_linked(user).contains_key(account)
}

/// Like [`is_upstream_account`], but the provider must also speak for the user's manager. Any other would not know of a leaver.
pub fn is_account_of_manager(views: &Views, realm: &RealmPath, user: &impl Document, account: &str) -> bool {
    let speaks_for_manager = |provider: StoredProvider| match manager_or_heir(views, realm, user) {
        Manager::Provider(name) => provider.name == *name,
        Manager::Scim(client) => match Lookup::of(provider.settings()) {
            Some(lookup) => lookup.client == *client,
            None => {
                let is_employer =
                    provider.manages_users() || links::had_scim_client(views, realm, &provider.name, &client);
                is_employer && has_lost_scim_client(views, realm, user)
            }
        },
        Manager::Directory => provider.manages_users(),
        Manager::Administrator | Manager::User => false,
    };

    StoredProvider::of_account(views, realm, account).is_some_and(speaks_for_manager)
        && is_upstream_account(views, realm, user, account)
}

/// Whether a journey may set the password of a user. A first one would avoid the checks of another system.
pub fn may_journey_set_password(views: &Views, realm: &RealmPath, user: &impl Document) -> bool {
    // A tie from an import means nothing unless a directory reaches its entry.
    let has_link = ALIASES.all(user).any(|alias| !links::is_tie(alias));

    has_password(user) || !(has_link || manager_or_heir(views, realm, user).is_upstream()) || is_lifted(views, realm)
}
