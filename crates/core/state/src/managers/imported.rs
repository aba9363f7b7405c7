//! The facts about a user for which only an import vouches. They stay until another system replaces them, or until an
//! administrator keeps or ends them. No login reads this.
//!
//! Whatever an imported user has counts as imported, unless its [`Decisions`] say otherwise.

use super::{
    logins,
    manager::{Manager, directories_with_record, managed_attributes},
};
pub use crate::import_decisions::Decisions;
use crate::{
    attributes::unverified,
    credentials, email,
    groups::protection::Protection,
    layers::{Layers, MANAGED_USERS},
    links,
    members::{DIRECTORY_PASSWORD_TIME, IMPORT_DECISIONS, IMPORTED, IMPORTED_ENTRY, MANAGED_ATTRIBUTES, SCIM},
    providers::StoredProvider,
    provisioned::EXTERNAL_ID,
    sources::{Source, blocks},
    user_profile::{ALIASES, MAIL, PASSWORD},
    views::{DeclaredApi, Object, Views},
};
use quorate_raft::{FormatLevel, RealmPath};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::{collections::BTreeSet, sync::Arc};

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
#[serde(rename_all = "camelCase")]
pub struct ImportedFacts {
    /// Whether the account is open, and no other system has confirmed it.
    pub account: bool,
    /// Whether it has a password. One that the user or the help desk has set still rests on the import.
    pub password: bool,
    /// Whether it has a factor that can sign in alone, and that may have been added by means of that password or those links.
    pub factors: bool,
    /// Why [`end`](Self::end) leaves those factors.
    pub factor_protection: Option<Protection>,
    /// The ids of such factors, even if they cannot sign in alone at present.
    #[serde(skip)]
    factor_ids: BTreeSet<String>,
    /// Its accounts at providers that do not speak for its manager.
    pub links: Vec<String>,
    /// Its accounts at providers that do so only because of `managesUsers`, which is a default. [`end`](Self::end) leaves them.
    pub upstream_links: Vec<String>,
    /// Its accounts at providers with a SCIM client, whose data does not confirm them. [`keep`](Self::keep) and
    /// [`end`](Self::end) leave them.
    pub unconfirmed_links: Vec<String>,
    /// The attributes that routes compare, and that no manager writes.
    pub attributes: Vec<String>,
}

/// Whether the manager of an account has spoken about it. An administrator's choice of that manager is not enough,
/// because it may never mention the user.
fn is_confirmed(views: &Views, realm: &RealmPath, user: &Object) -> bool {
    match Manager::of(user) {
        Manager::Administrator => false,
        Manager::Scim(_) => user.contains_key(SCIM.name),
        Manager::Directory => {
            user.contains_key(DIRECTORY_PASSWORD_TIME.name) || directories_with_record(user).next().is_some()
        }
        Manager::Provider(name) => {
            user.contains_key(MANAGED_ATTRIBUTES.name) && !links::accounts_at(views, realm, user, &name).is_empty()
        }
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

/// Records which attributes and links rest on an import once `source` has stored the `written` values.
pub(crate) fn note_attributes(user: &mut Object, written: &[(String, Value)], source: &Source) {
    for (name, next) in written {
        let is_stored = |value: &&str| unverified::values(user, name).any(|own| email::is_same(own, value));
        let (staying, added): (Vec<&str>, Vec<&str>) = unverified::texts(Some(next)).partition(is_stored);

        if name == ALIASES.name && *source == Source::Administrator && !added.is_empty() {
            Decisions::edit(user, |decided| decided.links.extend(added.iter().copied().map(str::to_owned)));
        }
        if name != MAIL.name && !unverified::is_assigned(name) {
            continue;
        }

        let name = name.to_ascii_lowercase();
        if *source == Source::Import {
            Decisions::edit(user, |decided| decided.attributes.retain(|known| *known != name));
        } else if staying.is_empty() && !added.is_empty() {
            Decisions::edit(user, |decided| decided.attributes.extend([name]));
        }
    }
}

/// Records that a login has made or confirmed a link by the data of SCIM.
pub fn note_provisioned_link(views: &Views, user: &mut Object, account: &str) {
    if views.format_level() >= FormatLevel::L8 {
        Decisions::edit(user, |decided| decided.links.extend([account.to_owned()]));
    }
}

/// Whether a login that matches the data of SCIM would confirm a link for the first time. One that the user has added needs
/// an administrator's decision, which also makes it an upstream login.
pub fn awaits_confirmation(views: &Views, user: &Value, account: &str) -> bool {
    let is_open = |user: &Object| user.contains_key(IMPORTED.name) && !Decisions::of(user).links.contains(account);

    views.format_level() >= FormatLevel::L8
        && user.as_object().is_some_and(is_open)
        && !credentials::self_linked(user).contains_key(account)
}

/// Whether a link that the user has added outlasts the [end](ImportedFacts::end) of the password, because it was kept.
pub fn outlasts_password(user: &Object, account: &str) -> bool {
    let decided = Decisions::of(user);

    !logins::has_password(user) && decided.password_ended && decided.factors.contains(account)
}

/// Whether the passwords that are stored here sign users in.
fn accepts_stored_passwords(views: &Views, realm: &RealmPath) -> bool {
    let settings = Layers::of(views, realm, MANAGED_USERS);

    settings.value("", "passwordDirectory").and_then(Value::as_str).is_none_or(str::is_empty)
}

/// Whether the SCIM client that manages a user has sent the ID of this account as the `externalId`.
fn is_named_by_scim(views: &Views, realm: &RealmPath, user: &Object, account: &str) -> bool {
    let Some(id) = user.get(EXTERNAL_ID).and_then(Value::as_str) else { return false };
    let has_id = |provider: StoredProvider| account == format!("{}-{id}", provider.name);

    matches!(Manager::of(user), Manager::Scim(_))
        && StoredProvider::of_account(views, realm, account).is_some_and(has_id)
        && logins::is_account_of_manager(views, realm, user, account)
}

fn has_scim_client(views: &Views, realm: &RealmPath, account: &str) -> bool {
    StoredProvider::of_account(views, realm, account).is_some_and(|provider| provider.has_scim_client())
}

fn has_open_password(user: &Object, decided: &Decisions) -> bool {
    !decided.password && logins::has_password(user)
}

/// Returns the links for which only the import vouches, even if their provider does not exist at present.
fn open_links(views: &Views, realm: &RealmPath, user: &Object, decided: &Decisions) -> Vec<String> {
    let own = credentials::self_linked(user);

    // A user's own link is a factor, unless it takes the place of the one that SCIM's data would give.
    let is_provisioned = matches!(Manager::of(user), Manager::Scim(_));
    let is_factor =
        |account: &str| own.contains_key(account) && !(is_provisioned && has_scim_client(views, realm, account));

    // The ID of an account at a provider can be a DN, too.
    let is_in_directory = |account: &str| {
        links::is_directory_entry(account) && StoredProvider::of_account(views, realm, account).is_none()
    };

    let is_open = |account: &&str| {
        !decided.links.contains(*account)
            && !is_factor(account)
            && !is_in_directory(account)
            && !is_named_by_scim(views, realm, user, account)
    };

    ALIASES.all(user).filter(is_open).map(str::to_owned).collect()
}

/// Returns the factors for which only an imported login vouches.
fn open_factors(user: &Object, decided: &Decisions) -> BTreeSet<String> {
    &credentials::standalone_factors(user) - &decided.factors
}

/// A way to sign in.
enum Login {
    Password,
    Link(String),
    Factor(String),
}

impl Login {
    fn is_of(&self, user: &Object) -> bool {
        match self {
            Self::Password => logins::has_password(user),
            Self::Link(account) => has_alias(user, account),
            Self::Factor(id) => has_alias(user, id) || credentials::standalone_factors(user).contains(id),
        }
    }
}

fn has_alias(user: &Object, account: &str) -> bool {
    ALIASES.all(user).any(|alias| alias == account)
}

/// Returns the ways to sign in for which only the import vouches.
fn open_logins(views: &Views, realm: &RealmPath, user: &Object, decided: &Decisions) -> Vec<Login> {
    let has_password = has_open_password(user, decided) && accepts_stored_passwords(views, realm);
    let links = open_links(views, realm, user, decided).into_iter().map(Login::Link);
    let factors = open_factors(user, decided).into_iter().map(Login::Factor);

    links.chain(factors).chain(has_password.then_some(Login::Password)).collect()
}

/// Records whether the factors and the password that a write adds rest on the import. They do if an import has set them, or
/// if their writer may have signed in by something that rests on it.
pub fn note_credentials(views: &Views, realm: &RealmPath, before: &Value, user: &mut Object, new_generation: bool) {
    let Some(before) = before.as_object().filter(|before| before.contains_key(IMPORTED.name)) else { return };
    if views.format_level() < FormatLevel::L8 {
        return;
    }

    let mut decided = Decisions::of(user);
    let earlier_logins = open_logins(views, realm, before, &decided);
    let is_writer_known = earlier_logins.is_empty() && !decided.open_sessions;

    // An own link stays without being a factor only if an administrator or SCIM has confirmed it.
    let factors = credentials::standalone_factors(&*user);
    let confirmed = credentials::self_linked(before).into_iter().map(|(account, _)| account);
    decided.links.extend(confirmed.filter(|account| !factors.contains(account) && has_alias(user, account)));

    decided.factors.retain(|id| factors.contains(id));
    if is_writer_known {
        decided.factors.extend(factors);
    }

    if !logins::has_password(before) && logins::has_password(&*user) {
        decided.password |= is_writer_known && decided.account && !credentials::has_imported_password(&*user);
        decided.password_ended = false;
    }

    let has_new_password = new_generation && PASSWORD.hash(before) != PASSWORD.hash(&*user);
    decided.password &= !(has_new_password && credentials::has_imported_password(&*user));

    let removes_login = earlier_logins.iter().any(|login| !login.is_of(user));
    decided.open_sessions = !new_generation && (decided.open_sessions || removes_login);

    if decided != Decisions::of(user) {
        Decisions::edit(user, |stored| *stored = decided);
    }
}

impl ImportedFacts {
    /// Returns those of a user. `apis` are the APIs of its realm.
    pub fn of(views: &Views, realm: &RealmPath, user: &Object, apis: &[Arc<DeclaredApi>]) -> Self {
        if !user.contains_key(IMPORTED.name) {
            return Self::default();
        }

        let decided = Decisions::of(user);
        let managed = managed_attributes(user);

        let is_managed =
            |name: &str| managed.iter().flat_map(|(_, names)| names).any(|it| it.eq_ignore_ascii_case(name));
        let is_open = |name: &&String| {
            apis.iter().any(|api| api.compares(name))
                && meets_conditions(user, name)
                && !is_managed(name)
                && !decided.attributes.contains(&name.to_ascii_lowercase())
        };

        // Any caller can cause a lockout, and it ends by itself.
        let is_blocked = blocks::of(user).iter().any(|source| *source != Source::Lockout);

        let password = has_open_password(user, &decided);
        let links = open_links(views, realm, user, &decided);
        let factor_ids = open_factors(user, &decided);

        let (unconfirmed_links, links): (Vec<_>, Vec<_>) =
            links.into_iter().partition(|account| has_scim_client(views, realm, account));

        let is_upstream = |account: &String| logins::is_account_of_manager(views, realm, user, account);
        let (upstream_links, links) = links.into_iter().partition(is_upstream);

        // Without a password, the manager decides each login, and they are only second factors.
        let keeps_password = logins::has_password(user) && !password;
        let factors = !factor_ids.is_empty() && (keeps_password || !logins::relies_on_upstream(views, realm, user));

        Self {
            account: !decided.account && !is_blocked && !is_confirmed(views, realm, user),
            password,
            factors,
            factor_protection: factors.then_some(Protection::Factor),
            factor_ids,
            links,
            upstream_links,
            unconfirmed_links,
            attributes: user.keys().filter(is_open).cloned().collect(),
        }
    }

    /// Whether there are none.
    pub const fn is_empty(&self) -> bool {
        !self.can_end() && !self.factors && self.upstream_links.is_empty() && self.unconfirmed_links.is_empty()
    }

    const fn ends_factors(&self) -> bool {
        self.factors && self.factor_protection.is_none()
    }

    /// Whether [`end`](Self::end) changes anything.
    pub const fn can_end(&self) -> bool {
        self.affect_logins() || !self.attributes.is_empty()
    }

    /// Whether their end takes a login away.
    pub const fn affect_logins(&self) -> bool {
        self.account || self.password || self.ends_factors() || !self.links.is_empty()
    }

    /// Records that an administrator vouches for them.
    pub fn keep(&self, user: &mut Object) {
        Decisions::edit(user, |decided| {
            decided.account |= self.account;
            decided.password |= self.password;
            decided.factors.extend(self.factor_ids.iter().filter(|_| self.factors).cloned());
            decided.open_sessions &= !self.factors;
            decided.links.extend(self.links.iter().chain(&self.upstream_links).cloned());
            decided.attributes.extend(self.attributes.iter().map(|name| name.to_ascii_lowercase()));
        });

        for account in &self.links {
            credentials::confirm_link(user, account);
        }
    }

    /// Blocks the account, removes the password, factors and links, and lets the attributes meet no condition. Returns whether
    /// the write must start a new generation.
    #[must_use]
    pub fn end(&self, user: &mut Object) -> bool {
        if self.account {
            blocks::add(user, &Source::Administrator);
        }

        if self.ends_factors() {
            credentials::remove_standalone_factors(user, &self.factor_ids);
        }

        if self.password {
            credentials::remove_password_keeping(user, &Decisions::of(user).factors);
            Decisions::edit(user, |decided| decided.password_ended = true);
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
