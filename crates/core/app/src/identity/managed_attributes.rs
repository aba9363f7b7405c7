//! The one writer of the attributes that the manager of an account maps (ADR 84).
//!
//! Conditions compare attributes, so a value that the manager has replaced must not stay in force. A [`Statement`]
//! overwrites local edits. If it cannot be stored, the values that it would replace become unverified.

use crate::{
    app::addresses,
    state::{
        attributes::{self, MAX_PROFILE_BYTES, unverified},
        email::{self, Writer},
        managers,
        sources::Source,
        user_profile::{COMMON_NAME, MAIL, SURNAME, UNVERIFIED_MAIL},
        views::{Object, Views},
    },
};
use quorate_raft::{DocumentKey, FormatLevel};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Reason why a statement cannot be stored.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Rejected {
    /// An attribute cannot have its value.
    #[error("The attribute {0} has too many values, one that is too long, or one that is no text")]
    Invalid(String),
    /// The profile would exceed its limit.
    #[error("A profile cannot hold more than {MAX_PROFILE_BYTES} bytes")]
    TooLarge,
}

/// What a source says about the attributes of one user.
#[derive(Clone, Debug)]
pub struct Statement {
    source: Source,
    /// Values in their stored form; `None` for one that has none.
    values: BTreeMap<String, Option<Value>>,
    /// Attributes whose values it only repeats from an earlier statement.
    repeated: BTreeSet<String>,
    /// Attributes that the source maps, but about which it says nothing now.
    skipped: BTreeSet<String>,
    /// Addresses that it does not verify.
    unconfirmed: Vec<String>,
}

impl Statement {
    /// Creates a statement about no attribute.
    pub const fn new(source: Source) -> Self {
        Self {
            source,
            values: BTreeMap::new(),
            repeated: BTreeSet::new(),
            skipped: BTreeSet::new(),
            unconfirmed: Vec::new(),
        }
    }

    /// States the values of an attribute. `null` and an empty list remove it.
    pub fn set(&mut self, name: &str, value: &Value) {
        self.values.insert(name.to_owned(), attributes::stored(name, value));
    }

    /// Like [`set`](Self::set), but values that have become unverified stay so.
    pub fn repeat(&mut self, name: &str, value: &Value) {
        self.set(name, value);
        self.repeated.insert(name.to_owned());
    }

    /// Notes an attribute that the source maps, and that stays as it is.
    pub fn skip(&mut self, name: &str) {
        self.skipped.insert(name.to_owned());
    }

    /// Like [`set`](Self::set), for a name from an administrator's mapping. The settings of an account are left out, and
    /// so is the removal of a name that every user has.
    pub fn map(&mut self, name: &str, value: &Value) {
        let Some(name) = attributes::canonical(name) else { return };
        let is_empty = attributes::stored(&name, value) == Some(json!([]));
        let is_required = [COMMON_NAME.name, SURNAME.name].contains(&&*name);

        if (attributes::is_own(&name) || unverified::is_assigned(&name)) && !(is_empty && is_required) {
            self.set(&name, value);
        }
    }

    fn addresses(&self) -> Vec<&str> {
        let stated = self.values.get(MAIL.name).and_then(|value| value.as_ref()?.as_array());

        stated.into_iter().flatten().filter_map(Value::as_str).collect()
    }

    /// Decides which of its addresses it verifies: those for which the source `vouches`, unless they were withheld from
    /// `user`, and still belong to another one.
    pub async fn check_addresses(
        &mut self,
        views: &Views,
        key: &DocumentKey,
        user: &Object,
        vouches: impl Fn(&str) -> bool,
    ) {
        let mut unconfirmed = Vec::new();

        for address in self.addresses() {
            let is_confirmed = vouches(address)
                && (!email::is_withheld(user, address) || addresses::is_available(views, key, address).await);

            unconfirmed.extend((!is_confirmed).then(|| address.to_owned()));
        }
        self.unconfirmed = unconfirmed;
    }

    /// Returns the addresses that [`check_addresses`](Self::check_addresses) has not verified.
    pub fn unconfirmed_addresses(&self) -> &[String] {
        &self.unconfirmed
    }

    /// Writes the values, and none for an invalid one. Returns whether the profile is small enough.
    fn apply(&self, user: &mut Object) -> bool {
        let stored =
            |(name, value): (&String, &Option<Value>)| (name.clone(), value.clone().unwrap_or_else(|| json!([])));
        let mut written: Vec<(String, Value)> = self.values.iter().map(stored).collect();

        if self.values.contains_key(MAIL.name) {
            let is_verified = |address: &str| email::verified(&*user).any(|own| email::is_same(own, address));
            let unverified = self.unconfirmed.iter().filter(|address| !is_verified(address)).cloned();
            written.push((UNVERIFIED_MAIL.name.to_owned(), unverified.collect()));

            if matches!(self.source, Source::Directory(_)) {
                email::limit_directories_to(user, &self.addresses());
            }
        }

        attributes::apply(user, written, Writer::Trusted(&self.source))
    }

    /// Writes the attributes into a user's document.
    ///
    /// # Errors
    /// See [`Rejected`]. The document then stays as it is.
    pub fn write(&self, user: &mut Object, level: FormatLevel) -> Result<(), Rejected> {
        if let Some((name, _)) = self.values.iter().find(|(_, value)| value.is_none()) {
            return Err(Rejected::Invalid(name.clone()));
        }

        let mut next = user.clone();
        if !self.apply(&mut next) {
            return Err(Rejected::TooLarge);
        }
        for name in self.values.keys().filter(|name| !self.repeated.contains(*name)) {
            unverified::confirm(&mut next, name);
        }
        if level >= FormatLevel::L7 {
            managers::record_managed_attributes(
                &mut next,
                &self.source,
                self.values.keys().chain(&self.skipped).cloned(),
            );
        }

        *user = next;
        Ok(())
    }

    /// Marks the values of a user as unverified that this statement would replace. They then meet no condition.
    pub fn distrust_replaced(&self, user: &mut Object) {
        let mut next = user.clone();
        self.apply(&mut next);

        let is_replaced = |name: &&String| {
            unverified::values(user, name).any(|own| unverified::values(&next, name).all(|it| it != own))
        };
        let assigned = self.values.keys().filter(|name| unverified::is_assigned(name));
        let replaced: Vec<String> = assigned.filter(is_replaced).cloned().collect();
        unverified::list_those_with_values(user, &replaced);

        let is_removed = |address: &&str| !MAIL.all(&next).any(|own| email::is_same(own, address));
        let removed: Vec<String> = email::verified(&*user).filter(is_removed).map(str::to_owned).collect();
        email::withhold(user, |address| removed.iter().any(|other| other == address));
    }

    /// Like [`write`](Self::write), for a source that gets no response. If that fails, it
    /// [distrusts](Self::distrust_replaced) the present values.
    pub fn write_or_distrust(&self, key: &DocumentKey, user: &mut Object) {
        let Err(cause) = self.write(user, FormatLevel::L7) else { return };

        self.distrust_replaced(user);
        tracing::warn!(
            realm = %key.realm, user = &*key.id, source = %self.source, %cause,
            "a user's attributes were not updated, so the outdated ones meet no condition: correct them at the source"
        );
    }
}
