//! Holds: what an administrator has tightened or removed in an API or a client, and its owners cannot undo (ADR 73).
//!
//! The record is a member of the object's document, so both change together. All documents here include inherited values,
//! and `null` stands for an object that does not exist yet.

mod removals;
mod settings;

pub use removals::{ListChange, RESTRICTED_REQUESTS, RESTRICTED_RULES, Removal, Removals, Restored};
pub use settings::{FORMER_SECRET_LIFETIME, OF_APIS, OF_CLIENTS, Setting};

use super::{inheritance, members::owned, owners::OWNERS};
use quorate_raft::FormatLevel;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use settings::{AUTH_METHOD, CLIENT_TYPE, STATUS};
use std::collections::{BTreeMap, BTreeSet};

/// Member of a stored API or client with the record of its holds. It needs format level 6.
pub const HELD: &str = owned::HELD.name;

/// Member of a stored client with the hashes of the secrets that administrators have replaced, oldest first.
pub const REPLACED_VERIFIERS: &str = owned::REPLACED_VERIFIERS.name;

/// Member of a stored client with the hashes of its other past secrets, oldest first.
pub const ENDED_VERIFIERS: &str = owned::ENDED_VERIFIERS.name;

/// Like [`REPLACED_VERIFIERS`], for keys and certificates.
pub const REPLACED_KEYS: &str = owned::REPLACED_KEYS.name;

/// Like [`ENDED_VERIFIERS`], for keys and certificates.
pub const ENDED_KEYS: &str = owned::ENDED_KEYS.name;

/// The name by which the replaced secrets and keys are listed among the holds.
pub const REPLACED_SECRETS: &str = "replacedSecrets";

#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Record {
    /// The loosest value that an owner may write, by setting.
    limits: BTreeMap<String, String>,
    /// Whether an owner may have raised `formerSecretLifetime`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_overlap_of_owner: bool,
    #[serde(default, skip_serializing_if = "Removals::is_empty")]
    removals: Removals,
    /// The hosts and resources that owners have added since an administrator's last write. No hold was meant for them.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    later_addresses: BTreeSet<String>,
    /// See [`disclosed_groups`].
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    disclosed_groups: BTreeSet<String>,
}

/// An owner's value that is looser than a hold allows.
#[derive(Debug, thiserror::Error)]
#[error("Not allowed {setting}: an administrator holds it at {limit}; send that value, or ask for its release.")]
pub struct Loosened {
    setting: &'static str,
    limit: String,
}

/// The holds of one object.
pub struct Holds {
    settings: &'static [Setting],
    record: Record,
}

/// Whether an object has or had owners. Others need no record, because only administrators have written them.
pub fn are_recorded(document: &Value) -> bool {
    document.get(HELD).is_some() || document.get(OWNERS).is_some()
}

/// Whether an object has owners, and was last written below format level 6.
pub fn predates_record(document: &Value) -> bool {
    document.get(HELD).is_none() && document.get(OWNERS).is_some()
}

/// Returns the groups that the rules of an API named when the cluster reached format level 6. Its owners could test
/// their members until then, and still can.
pub fn disclosed_groups(api: &Value) -> BTreeSet<String> {
    if !predates_record(api) {
        return owned::HELD.read_or_default(api).disclosed_groups;
    }

    let rules = api["access"].as_array().into_iter().flatten();

    rules.filter_map(|rule| rule["group"].as_str()).map(str::to_owned).collect()
}

/// Returns the names of the settings that are stricter than their defaults.
pub fn stricter_settings(settings: &[Setting], document: &Value) -> Vec<&'static str> {
    let stricter = settings.iter().filter(|setting| setting.is_stricter_than_default(&setting.value(document)));

    stricter.map(|setting| setting.name).collect()
}

/// Returns the hashes of the secrets that an owner cannot give a client again.
fn replaced_verifiers(client: &Value) -> impl Iterator<Item = &str> {
    client[REPLACED_VERIFIERS].as_array().into_iter().flatten().filter_map(Value::as_str)
}

/// Returns the removals that `next` holds and `former` does not.
pub fn new_removals(former: &Value, next: &Value) -> Vec<Removal> {
    let removals = |document: &Value| owned::HELD.read_or_default(document).removals.0;
    let known = removals(former);

    removals(next).into_iter().filter(|removal| !known.contains(removal)).collect()
}

/// Whether `next` holds the end of some access that `former` does not. The document may grow by such a write.
pub fn adds_removal(former: &Value, next: &Value) -> bool {
    new_removals(former, next).iter().any(|removal| removal.list != RESTRICTED_RULES)
}

fn is_public(client: &Value) -> bool {
    CLIENT_TYPE.is_loosest(&CLIENT_TYPE.value(client))
}

fn is_inherited(setting: &Setting, document: &Value) -> bool {
    inheritance::inherits(document, (setting.section, setting.name))
}

fn has_overlap(client: &Value) -> bool {
    FORMER_SECRET_LIFETIME.value(client) != "0"
}

impl Holds {
    /// Reads the holds of an object. A value that is stricter than its default is held if there is no record of its
    /// author, or if it comes from an agent group.
    ///
    /// An API that [`predates_record`] has holds only at format level 6, at which release 0.5 infers them too.
    pub fn of(settings: &'static [Setting], document: &Value, level: FormatLevel) -> Self {
        let stored = Record::deserialize(&document[HELD]).ok();
        let has_record = stored.is_some();
        let mut record = stored.unwrap_or_default();

        let is_api = settings.iter().map(|it| it.name).eq(OF_APIS.iter().map(|it| it.name));
        if is_api && predates_record(document) {
            record.disclosed_groups = disclosed_groups(document);

            if level != FormatLevel::L6 {
                return Self { settings, record };
            }
        }

        record.is_overlap_of_owner |= !has_record && are_recorded(document) && has_overlap(document);

        for setting in settings {
            let value = setting.value(document);
            let has_effect = setting.name != AUTH_METHOD.name || !is_public(document);

            if (is_inherited(setting, document) || !has_record)
                && has_effect
                && setting.is_stricter_than_default(&value)
            {
                record.limits.insert(setting.name.to_owned(), value);
            } else if record.limits.get(setting.name).is_some_and(|limit| !setting.meets(&value, limit)) {
                // An administrator has loosened it in the agent group.
                record.limits.remove(setting.name);
            }
        }
        Self { settings, record }
    }

    /// Notes that an administrator replaces `former` by `next`.
    pub fn note_administrator(&mut self, former: &Value, next: &Value) {
        for setting in self.settings {
            let value = setting.value(next);
            let is_tightened = setting.is_tightened(former, next);
            let exceeds_limit = self.check(setting, &value).is_err();

            if is_tightened || (exceeds_limit && setting.is_stricter_than_default(&value)) {
                self.record.limits.insert(setting.name.to_owned(), value);
            } else if exceeds_limit {
                self.release(setting);
            }
        }

        // In an incident, the team may have suspended the client first.
        self.hold(&STATUS, next);
        self.record.later_addresses.clear();

        self.record.is_overlap_of_owner &= FORMER_SECRET_LIFETIME.value(former) == FORMER_SECRET_LIFETIME.value(next);
    }

    /// Notes that an owner replaces `former` by `next`.
    ///
    /// # Errors
    /// The first setting that is looser than its hold.
    pub fn note_owner(&mut self, former: &Value, next: &Value) -> Result<(), Loosened> {
        for setting in self.settings {
            self.check(setting, &setting.value(next))?;

            // The agent group no longer reaches this setting, so the owner must not loosen it again.
            if is_inherited(setting, former) && !is_inherited(setting, next) {
                self.hold(setting, next);
            }
        }

        // An owner can always suspend a client as it is.
        let is_suspension = is_public(former) && STATUS.is_tightened(former, next);
        if self.is_key_method_unused(next) && !is_suspension {
            let limit = format!("Confidential through {}", AUTH_METHOD.name);
            return Err(Loosened { setting: CLIENT_TYPE.name, limit });
        }

        let overlap = FORMER_SECRET_LIFETIME;
        let is_raised = !overlap.meets(&overlap.value(next), &overlap.value(former));
        self.record.is_overlap_of_owner = (self.record.is_overlap_of_owner || is_raised) && has_overlap(next);
        Ok(())
    }

    /// Whether a client is held to authenticate with a key, but is public, and so does not authenticate at all.
    pub fn is_key_method_unused(&self, client: &Value) -> bool {
        is_public(client) && self.record.limits.contains_key(AUTH_METHOD.name)
    }

    /// Returns what administrators have removed.
    pub const fn removals(&mut self) -> &mut Removals {
        &mut self.record.removals
    }

    /// Returns the hosts and resources that owners may remove in spite of the holds.
    pub const fn later_addresses(&mut self) -> &mut BTreeSet<String> {
        &mut self.record.later_addresses
    }

    /// Checks a value that an owner has chosen.
    ///
    /// # Errors
    /// If it is looser than the setting's hold.
    pub fn check(&self, setting: &Setting, value: &str) -> Result<(), Loosened> {
        match self.record.limits.get(setting.name) {
            Some(limit) if !setting.meets(value, limit) => {
                Err(Loosened { setting: setting.name, limit: limit.clone() })
            }
            _ => Ok(()),
        }
    }

    /// Holds a setting at its value in `document`. Returns false, and holds nothing, if no value is looser.
    pub fn hold(&mut self, setting: &Setting, document: &Value) -> bool {
        let value = setting.value(document);
        if setting.is_loosest(&value) {
            return false;
        }

        self.record.limits.insert(setting.name.to_owned(), value);
        true
    }

    /// Leaves a setting to the owners.
    pub fn release(&mut self, setting: &Setting) {
        self.record.limits.remove(setting.name);
    }

    /// Whether the client's `formerSecretLifetime` may be an owner's choice.
    pub const fn is_overlap_of_owner(&self) -> bool {
        self.record.is_overlap_of_owner
    }

    /// Returns the value of [`HELD`].
    pub fn to_json(&self) -> Value {
        json!(self.record)
    }
}

/// Returns all that is held in an object: the limit of each setting, each removal, and the number of [`REPLACED_SECRETS`].
pub fn listed(settings: &'static [Setting], document: &Value, level: FormatLevel) -> BTreeMap<String, Value> {
    let record = Holds::of(settings, document, level).record;
    let mut listed: BTreeMap<_, _> = record.removals.0.iter().map(|it| (it.name(), it.shown())).collect();

    for (name, limit) in record.limits {
        let typed = serde_json::from_str::<Value>(&limit).ok();
        listed.insert(name, typed.unwrap_or(Value::String(limit)));
    }

    let secrets = replaced_verifiers(document).count() + owned::REPLACED_KEYS.read_or_default(document).len();
    if secrets > 0 {
        listed.insert(REPLACED_SECRETS.to_owned(), secrets.into());
    }
    listed
}
