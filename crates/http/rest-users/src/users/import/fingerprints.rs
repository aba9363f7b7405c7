//! What the last import said about a user. It tells a change at the source from a change that was made here.

use super::inactive_reasons::{self, InactiveReasons};
use quorate_app::state::{
    attributes,
    credentials::IMPORTED,
    principal::user_name,
    user_profile::{COMMON_NAME, MAIL, PASSWORD_RESET, STATUS, SURNAME, Status, UID, UNVERIFIED_MAIL},
};
use quorate_base::text::hex;
use quorate_crest::Object;
use quorate_crypto::secrets::sha256;
use serde_json::{Value, json};

/// Fingerprints of a user's attributes, and of the reasons for which the user is inactive.
pub(super) struct Fingerprints(Vec<String>);

/// Returns the fingerprint by which a later import recognizes a value.
fn fingerprint(source: &Value) -> String {
    hex::encode(&sha256(source.to_string().as_bytes())[..6])
}

/// Returns the fingerprints of which the last import has left one, if it has written this value of an attribute.
fn fingerprints_of(name: &str, value: &Value) -> Vec<String> {
    // An address may have been verified here.
    match name == MAIL.name {
        true => vec![fingerprint(&json!([value, null])), fingerprint(&json!([value, value]))],
        false => vec![fingerprint(&json!([name, value]))],
    }
}

/// Returns the attributes of an item with their fingerprints.
fn of_attributes(item: &Object) -> impl Iterator<Item = (&String, &Value, String)> {
    let attributes = item.iter().filter(|(name, _)| attributes::canonical(name).is_some());
    attributes.map(|(name, value)| {
        // An address and its verification change together.
        let source = match [MAIL.name, UNVERIFIED_MAIL.name].contains(&name.as_str()) {
            true => json!([MAIL.stored(item), UNVERIFIED_MAIL.stored(item)]),
            false => json!([name, value]),
        };
        (name, value, fingerprint(&source))
    })
}

impl Fingerprints {
    pub fn of(item: &Object, reasons: &InactiveReasons) -> Self {
        let attributes = of_attributes(item).map(|(.., fingerprint)| fingerprint);
        Self(attributes.chain(reasons.fingerprints().cloned()).collect())
    }

    /// Returns those in a user's document; `None` if no import has created the user.
    pub fn stored_in(user: &Object) -> Option<Self> {
        Some(Self(user.get(IMPORTED)?.as_str()?.split_whitespace().map(str::to_owned).collect()))
    }

    pub fn store_in(&self, user: &mut Object) {
        user.insert(IMPORTED.into(), self.0.join(" ").into());
    }

    /// Returns the attributes that are new in an item, or have another value.
    pub fn changed_in(&self, item: &Object) -> Object {
        let changed = of_attributes(item).filter(|(.., fingerprint)| !self.0.contains(fingerprint));
        changed.map(|(name, value, _)| (name.clone(), value.clone())).collect()
    }

    /// Returns the attributes that an item lacks, and whose values in `user` come from an import.
    fn left_out<'u>(&self, item: &Object, user: &'u Object) -> Vec<(&'u String, &'u Value)> {
        let is_left_out = |(name, value): &(&String, &Value)| {
            // Removing one of these would lift a restriction.
            let restricts = [STATUS.name, PASSWORD_RESET.name, UNVERIFIED_MAIL.name].contains(&name.as_str());
            let is_in_item = item.keys().any(|other| other.eq_ignore_ascii_case(name));

            !restricts && !is_in_item && attributes::canonical(name).is_some() && self.has_value(name, value)
        };
        user.iter().filter(is_left_out).collect()
    }

    /// Returns them after the import of an item. A value that stays in `user` still comes from an import.
    pub fn after(&self, item: &Object, reasons: &InactiveReasons, user: &Object) -> Self {
        let staying = self.left_out(item, user).into_iter().flat_map(|(name, value)| fingerprints_of(name, value));

        let mut next = Self::of(item, reasons);
        next.0.extend(staying.filter(|own| self.0.contains(own)));
        next
    }

    /// Returns the attributes that are [left out](Self::left_out), each with the value that a new user would get.
    pub fn removed_in(&self, item: &Object, user: &Object) -> Object {
        let mut removed = Object::new();
        for (name, _) in self.left_out(item, user) {
            let has_default = [UID.name, COMMON_NAME.name, SURNAME.name].contains(&name.as_str());
            removed.insert(name.clone(), Some(user_name(user)).filter(|_| has_default).into_iter().collect());
        }
        removed
    }

    fn has_value(&self, name: &str, value: &Value) -> bool {
        fingerprints_of(name, value).iter().any(|own| self.0.contains(own))
    }

    /// Whether one of these reasons is new.
    pub fn lacks_any(&self, reasons: &InactiveReasons) -> bool {
        reasons.fingerprints().any(|fingerprint| !self.0.contains(fingerprint))
    }

    /// Whether the last import had the same reasons.
    pub fn has_exactly(&self, reasons: &InactiveReasons) -> bool {
        let count = self.0.iter().filter(|fingerprint| inactive_reasons::is_reason(fingerprint)).count();
        !self.lacks_any(reasons) && count == reasons.fingerprints().count()
    }

    /// Returns them for a user who is closed for these reasons, so that an active user in a later import is a change.
    pub fn closed_for(mut self, reasons: &InactiveReasons) -> Self {
        let active = fingerprint(&json!([STATUS.name, Status::Active.to_json()]));
        self.0.retain(|known| *known != active && !inactive_reasons::is_reason(known));
        self.0.extend(reasons.fingerprints().cloned());
        self
    }
}
