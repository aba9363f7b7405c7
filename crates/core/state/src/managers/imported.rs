//! The facts about a user for which only an import vouches. They stay until another system replaces them, or until an
//! administrator keeps or ends them. No login reads this.

use super::{
    logins,
    manager::{Manager, directories_with_record, managed_attributes},
};
pub use crate::import_decisions::Decisions;
use crate::{
    attributes::unverified,
    credentials, email, links,
    members::{DIRECTORY_PASSWORD_TIME, IMPORT_DECISIONS, IMPORTED, IMPORTED_ENTRY, MANAGED_ATTRIBUTES, SCIM},
    sources::{Source, blocks},
    user_profile::{ALIASES, MAIL},
    views::{DeclaredApi, Object, Views},
};
use quorate_base::text::hex;
use quorate_crypto::secrets::sha256;
use quorate_raft::RealmPath;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::{collections::BTreeSet, sync::Arc};

/// Returns the fingerprint by which a later import recognizes a value.
pub fn fingerprint(source: &Value) -> String {
    hex::encode(&sha256(source.to_string().as_bytes())[..6])
}

/// Returns the fingerprints of which the last import has left one, if it has written this value of an attribute.
pub fn fingerprints_of(name: &str, value: &Value) -> Vec<String> {
    // An address may have been verified here.
    match name == MAIL.name {
        true => vec![fingerprint(&json!([value, null])), fingerprint(&json!([value, value]))],
        false => vec![fingerprint(&json!([name, value]))],
    }
}

impl Decisions {
    /// Reads those of a user. In release 0.6, an administrator kept an account by storing its manager.
    pub fn of(user: &Object) -> Self {
        if user.contains_key(IMPORT_DECISIONS.name) {
            return IMPORT_DECISIONS.read_or_default(user);
        }

        let is_chosen = Manager::is_stored_in(user) && !user.contains_key(IMPORTED_ENTRY.name);
        Self { account: is_chosen && Manager::of(user) == Manager::Administrator, ..Self::default() }
    }

    /// Changes those of a user, if an import has created it.
    pub fn edit(user: &mut Object, change: impl FnOnce(&mut Self)) {
        if !user.contains_key(IMPORTED.name) {
            return;
        }

        let mut decisions = Self::of(user);
        change(&mut decisions);
        user.insert(IMPORT_DECISIONS.name.to_owned(), json!(decisions));
    }
}

/// The facts about one user for which only an import vouches.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedFacts {
    /// Whether the account is open, and no other system has confirmed it.
    pub account: bool,
    /// Whether it has a password. One that the user or the help desk has set still rests on the import.
    pub password: bool,
    /// Whether it has a factor that can sign in alone, and that may have been added by means of that password or those links.
    pub factors: bool,
    /// The ids of such factors, even if they cannot sign in alone at present.
    #[serde(skip)]
    factor_ids: BTreeSet<String>,
    /// Its accounts at providers that do not speak for its manager, wherever the link comes from.
    pub links: Vec<String>,
    /// The attributes that routes compare, and that no manager writes.
    pub attributes: Vec<String>,
}

/// Whether the manager of an account has spoken about it. An administrator's choice of that manager is not enough,
/// because it may never mention the user.
fn is_confirmed(user: &Object) -> bool {
    match Manager::of(user) {
        Manager::Administrator => false,
        Manager::Scim(_) => user.contains_key(SCIM.name),
        Manager::Directory => {
            user.contains_key(DIRECTORY_PASSWORD_TIME.name) || directories_with_record(user).next().is_some()
        }
        Manager::Provider(_) => user.contains_key(MANAGED_ATTRIBUTES.name),
        Manager::User => true,
    }
}

/// Whether the value of an attribute can meet a condition.
fn meets_conditions(user: &Object, name: &str) -> bool {
    match name == MAIL.name {
        true => email::verified(user).next().is_some(),
        false => unverified::is_assigned(name) && !unverified::is_listed(user, name),
    }
}

/// Whether the import has written this value of an attribute, or one of its entries as the only one.
fn is_imported_value(fingerprints: &str, name: &str, value: &Value) -> bool {
    let is_known = |value: &Value| fingerprints_of(name, value).iter().any(|own| fingerprints.contains(own));

    is_known(value) || value.as_array().into_iter().flatten().any(|entry| is_known(&json!([entry])))
}

fn has_open_password(user: &Object, decided: &Decisions) -> bool {
    !decided.password && logins::has_password(user)
}

/// Returns the factors for which only an imported login vouches. `has_open_login` tells whether one still works.
fn open_factors(user: &Object, decided: &Decisions, has_open_login: bool) -> BTreeSet<String> {
    let mut factors = credentials::standalone_factors(user);

    factors.retain(|id| !decided.factors && (has_open_login || decided.open_factors.contains(id)));
    factors
}

fn remember_factors(user: &mut Object, factors: BTreeSet<String>) {
    if !factors.is_empty() {
        Decisions::edit(user, |decided| decided.open_factors = factors);
    }
}

/// Keeps a user's factors on the list when the imported password is replaced or removed.
pub(crate) fn remember_factors_of_password(user: &mut Object) {
    let decided = Decisions::of(user);

    remember_factors(user, open_factors(user, &decided, has_open_password(user, &decided)));
}

impl ImportedFacts {
    /// Returns those of a user. `apis` are the APIs of its realm.
    pub fn of(views: &Views, realm: &RealmPath, user: &Object, apis: &[Arc<DeclaredApi>]) -> Self {
        let Some(fingerprints) = user.get(IMPORTED.name).and_then(Value::as_str) else { return Self::default() };
        let decided = Decisions::of(user);
        let managed = managed_attributes(user);

        let is_managed =
            |name: &str| managed.iter().flat_map(|(_, names)| names).any(|it| it.eq_ignore_ascii_case(name));
        let is_open = |(name, value): &(&String, &Value)| {
            apis.iter().any(|api| api.compares(name))
                && meets_conditions(user, name)
                && !is_managed(name)
                && !decided.attributes.contains(*name)
                && is_imported_value(fingerprints, name, value)
        };

        let is_open_link = |account: &&str| {
            !decided.links.contains(*account)
                && !links::is_directory_entry(account)
                && logins::is_upstream_account(views, realm, user, account)
                && !logins::is_account_of_manager(views, realm, user, account)
        };

        // Any caller can cause a lockout, and it ends by itself.
        let is_blocked = blocks::of(user).iter().any(|source| *source != Source::Lockout);

        let password = has_open_password(user, &decided);
        let links: Vec<String> = ALIASES.all(user).filter(is_open_link).map(str::to_owned).collect();
        let factor_ids = open_factors(user, &decided, password || !links.is_empty());

        Self {
            account: !decided.account && !is_blocked && !is_confirmed(user),
            password,
            // Where the manager decides each login, they are only second factors.
            factors: !factor_ids.is_empty() && !logins::relies_on_upstream(views, realm, user),
            factor_ids,
            links,
            attributes: user.iter().filter(is_open).map(|(name, _)| name.clone()).collect(),
        }
    }

    /// Whether there are none.
    pub const fn is_empty(&self) -> bool {
        !self.affect_logins() && self.attributes.is_empty()
    }

    /// Whether a login depends on one of them.
    pub const fn affect_logins(&self) -> bool {
        self.account || self.password || self.factors || !self.links.is_empty()
    }

    /// Records that an administrator vouches for them.
    pub fn keep(&self, user: &mut Object) {
        Decisions::edit(user, |decided| {
            decided.account |= self.account;
            decided.password |= self.password;
            decided.factors |= self.factors;
            decided.links.extend(self.links.iter().cloned());
            decided.attributes.extend(self.attributes.iter().cloned());
        });
    }

    /// Blocks the account, removes the password, factors and links, and lets the attributes meet no condition. Returns whether
    /// the write must start a new generation.
    #[must_use]
    pub fn end(&self, user: &mut Object) -> bool {
        if self.account {
            blocks::add(user, &Source::Administrator);
        }

        if self.factors {
            credentials::remove_standalone_factors(user, &self.factor_ids);
        } else if !self.links.is_empty() {
            remember_factors(user, self.factor_ids.clone());
        }

        if self.password {
            credentials::remove_password(user);
        }
        for account in &self.links {
            credentials::unlink(user, account);
        }

        // The values stay, because a denial may depend on them.
        for name in &self.attributes {
            if name == MAIL.name {
                email::withhold(user, |_| true);
                Decisions::edit(user, |decided| decided.attributes.extend([name.clone()]));
            } else {
                unverified::list_those_with_values(user, std::slice::from_ref(name));
            }
        }
        self.affect_logins()
    }
}
