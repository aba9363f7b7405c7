//! Index of the values by which users sign in beside their names, such as mail addresses.
//!
//! The provider's `authenticationAttributes` names the attributes. A realm that names only `uid` has no index.

use super::{Entry, Members, Ordered, Scalar, Views};
use crate::state::{
    layers::{Layers, PROVIDER},
    principal::user_id,
    user_profile,
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::Value;
use std::{
    collections::{BTreeSet, HashMap},
    sync::{Arc, PoisonError, RwLock},
};

/// Section and name of the provider's attribute that lists the indexed user attributes.
pub const LOGIN_ATTRIBUTES: (&str, &str) = ("advancedOAuth2Config", "authenticationAttributes");

/// Login names of the realms that have any.
#[derive(Default)]
pub struct LoginNames(RwLock<HashMap<RealmPath, Index>>);

struct Index {
    attributes: Vec<String>,
    /// Pairs of a value, in the normal form of user names, and the id of a user who has it.
    pairs: BTreeSet<(String, Arc<str>)>,
}

/// Returns the attributes by which a realm's users sign in. `uid` stands for the user name, which always counts.
fn attributes(views: &Views, realm: &RealmPath) -> Vec<String> {
    let provider = Layers::of(views, realm, PROVIDER);
    let named = provider.value(LOGIN_ATTRIBUTES.0, LOGIN_ATTRIBUTES.1).and_then(Value::as_array);
    let known = named.into_iter().flatten().filter_map(Value::as_str).filter_map(crate::state::attributes::canonical);
    known.filter(|name| name != user_profile::UID.name).map(String::from).collect()
}

/// Returns the entries of one user for the index.
fn pairs(attributes: &[String], id: &Arc<str>, user: &Members) -> Vec<(String, Arc<str>)> {
    let values = |attribute: &str| -> Vec<String> {
        let text = |value| match value {
            Scalar::Ascii(text) | Scalar::Text { whole: text, .. } => Some(user_id(&String::from_utf8_lossy(text))),
            Scalar::Other | Scalar::Bool(_) | Scalar::Number(_) => None,
        };
        user.get(attribute).into_iter().flatten().filter_map(text).collect()
    };
    let unverified = values(user_profile::UNVERIFIED_MAIL.name);
    let mut pairs = Vec::new();
    for attribute in attributes {
        for value in values(attribute) {
            // An address must not pass for the name of a user whom only a directory knows.
            if attribute != user_profile::MAIL.name || (value.contains('@') && !unverified.contains(&value)) {
                pairs.push((value, id.clone()));
            }
        }
    }
    pairs
}

impl LoginNames {
    /// Whether users of a realm can sign in by other values than their names.
    pub fn are_used(&self, realm: &RealmPath) -> bool {
        self.0.read().unwrap_or_else(PoisonError::into_inner).contains_key(realm)
    }

    /// Returns the id of the only user who has this value; `None` if several have it.
    pub fn owner(&self, realm: &RealmPath, typed: &str) -> Option<Arc<str>> {
        let realms = self.0.read().unwrap_or_else(PoisonError::into_inner);
        let (index, wanted) = (realms.get(realm)?, user_id(typed));
        let mut owners = index.pairs.range((wanted.clone(), Arc::from(""))..).take_while(|(value, _)| *value == wanted);
        let (_, first) = owners.next()?;
        owners.next().is_none().then(|| first.clone())
    }

    /// Whether the document at `key` may name the attributes.
    pub(crate) fn is_configured_by(key: &DocumentKey) -> bool {
        matches!(key.kind, Kind::Service | Kind::GlobalService) && *key.id == *PROVIDER
    }

    /// Updates the index after a change of the user at `key`.
    pub(crate) fn follow(&self, key: &DocumentKey, former: Option<&Entry>, now: Option<&Entry>) {
        let mut realms = self.0.write().unwrap_or_else(PoisonError::into_inner);
        let Some(index) = realms.get_mut(&key.realm) else { return };
        let of = |user: &Entry| pairs(&index.attributes, &key.id, &user.glance(Members::of));
        for pair in former.into_iter().flat_map(of) {
            index.pairs.remove(&pair);
        }
        index.pairs.extend(now.into_iter().flat_map(of));
    }

    /// Builds a realm's index from all its users if its attributes have changed.
    pub(crate) fn configure(&self, views: &Views, realm: &RealmPath, users: &Ordered) {
        let attributes = attributes(views, realm);
        if attributes.is_empty() || users.is_empty() {
            self.0.write().unwrap_or_else(PoisonError::into_inner).remove(realm);
            return;
        }
        let is_current = |index: &Index| index.attributes == attributes;
        if self.0.read().unwrap_or_else(PoisonError::into_inner).get(realm).is_some_and(is_current) {
            return;
        }
        let pairs = users.iter().flat_map(|row| pairs(&attributes, &row.id, row.members())).collect();
        self.0.write().unwrap_or_else(PoisonError::into_inner).insert(realm.clone(), Index { attributes, pairs });
    }
}
