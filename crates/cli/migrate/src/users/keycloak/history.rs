//! What earlier imports have decided for a client, and later ones keep.
//!
//! An import withdraws what the files no longer give, and never gives it back. A new interpretation of the same files must
//! not look like such a change, so each client keeps the [`Reading`] with which it was created.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{collections::BTreeSet, ops::Not};

/// The rules by which a client of an export is converted.
#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum Reading {
    /// Those of release 0.5.
    #[default]
    First,
    /// Closer to Keycloak in scopes, mappers, audiences and refresh tokens. It needs format level 7.
    Second,
}

impl Reading {
    pub fn is_first(self) -> bool {
        self == Self::First
    }
}

/// Part of a client's record. Below format level 7, it has only defaults, which are not stored.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct History {
    #[serde(skip_serializing_if = "is_default")]
    pub reading: Reading,
    /// Whether it has had prefixes of URIs. If it lacks one now, somebody may have removed it.
    #[serde(skip_serializing_if = "Not::not")]
    pub had_prefixes: bool,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// A setting that a client would have, if it were created with the latest reading.
pub(crate) struct NewerSetting {
    pub section: String,
    pub name: String,
    pub value: Value,
}

impl NewerSetting {
    /// Returns the settings in which the `latest` body of a client differs from its `own`.
    pub fn between(own: &Value, latest: &Value) -> Vec<Self> {
        let mut settings = Vec::new();

        for (section, values) in latest.as_object().into_iter().flatten() {
            let both = [values, &own[section]].into_iter().filter_map(Value::as_object);
            let names = BTreeSet::from_iter(both.flat_map(|members| members.keys()));

            for name in names.into_iter().filter(|name| values[*name] != own[section][*name]) {
                settings.push(Self { section: section.clone(), name: name.clone(), value: values[name].clone() });
            }
        }
        settings
    }
}
