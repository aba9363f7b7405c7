//! The entries of a client's `allowedGroups`, `roleGroups` and `claimGroups`, and the groups that they refer to.

use super::{claim_mappings::Place, config::client::OidcClientConfig};
use quorate_app::state::{
    references::{Referrer, Replace},
    settings::SettingsGroup,
};
use quorate_raft::Kind;
use serde_json::{Value, json};

/// What an entry of `roleGroups` or `claimGroups` selects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Selection<'e> {
    /// `PREFIX*`: each group whose name starts with it gives the rest of its name.
    Prefix(&'e str),
    /// `GROUP=VALUE`, or `GROUP` for its name.
    Group { group: &'e str, value: Option<&'e str> },
}

impl<'e> Selection<'e> {
    /// Parses an entry. Also returns the places that it names, if any.
    pub fn parse(entry: &'e str) -> (Self, Option<Vec<Place>>) {
        let with_places =
            entry.rsplit_once('|').and_then(|(rule, places)| Some((rule, Place::parse_list(places.trim_end())?)));
        let (rule, places) = with_places.map_or((entry, None), |(rule, places)| (rule, Some(places)));
        let rule = rule.trim();

        let selection = match (rule.rsplit_once('='), rule.strip_suffix('*')) {
            (Some((group, value)), _) => Self::Group { group: group.trim(), value: Some(value.trim()) },
            (None, Some(prefix)) => Self::Prefix(prefix),
            (None, None) => Self::Group { group: rule, value: None },
        };
        (selection, places)
    }
}

/// The three settings of a client or an agent group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct GroupReferences {
    allowed: Vec<String>,
    roles: Vec<String>,
    claims: Vec<String>,
}

impl GroupReferences {
    const NAMES: [&str; 3] = ["allowedGroups", "roleGroups", "claimGroups"];

    /// Reads the settings of a document.
    pub fn of(document: &Value) -> Self {
        let [allowed, roles, claims] = Self::NAMES.map(|name| {
            let entries = document[OidcClientConfig::SECTION.name][name].as_array().into_iter().flatten();
            entries.filter_map(Value::as_str).map(str::to_owned).collect::<Vec<_>>()
        });
        Self { allowed, roles, claims }
    }

    /// Returns each entry as if it were the only one.
    pub fn entries(self) -> Vec<Self> {
        let allowed = self.allowed.into_iter().map(|entry| Self { allowed: vec![entry], ..Self::default() });
        let roles = self.roles.into_iter().map(|entry| Self { roles: vec![entry], ..Self::default() });
        let claims = self.claims.into_iter().map(|entry| Self { claims: vec![entry], ..Self::default() });

        allowed.chain(roles).chain(claims).collect()
    }

    /// Replaces the settings in the document from which they were read.
    pub fn write_to(&self, document: &mut Value) {
        for (name, entries) in Self::NAMES.into_iter().zip([&self.allowed, &self.roles, &self.claims]) {
            if !entries.is_empty() {
                document[OidcClientConfig::SECTION.name][name] = json!(entries);
            }
        }
    }
}

impl Referrer for GroupReferences {
    fn replace_references(&mut self, replace: &mut Replace<'_>) {
        for entry in self.allowed.iter_mut().filter(|entry| !entry.trim().is_empty()) {
            let group = entry.trim();
            *entry = entry.replacen(group, &replace(Kind::Group, group), 1);
        }
        for entry in self.roles.iter_mut().chain(&mut self.claims) {
            *entry = with_replaced_group(entry, replace);
        }
    }
}

/// Replaces the group of an entry of `roleGroups` or `claimGroups`, and keeps the rest as it is written.
fn with_replaced_group(entry: &str, replace: &mut Replace<'_>) -> String {
    let (Selection::Group { group, value }, _) = Selection::parse(entry) else { return entry.to_owned() };
    if group.is_empty() {
        return entry.to_owned();
    }

    let new_group = replace(Kind::Group, group);
    let replaced = entry.replacen(group, &new_group, 1);
    if Selection::parse(&replaced).0 == (Selection::Group { group: &new_group, value }) {
        return replaced;
    }

    // The id has a character of this syntax, so only the form with a value can name it.
    entry.replacen(group, &format!("{new_group}={group}"), 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_group_of_an_entry_is_replaced() {
        for (entry, id, expected) in [
            ("ops", "ops~~2", "ops~~2"),
            (" ops = ops |id_token", "ops~~2", " ops~~2 = ops |id_token"),
            ("ops/*", "other", "ops/*"),
            ("ops|id_token", "a=b", "a=b=ops|id_token"),
            ("ops", "a*", "a*=ops"),
        ] {
            assert_eq!(with_replaced_group(entry, &mut |_, _| id.to_owned()), expected);
        }
    }
}
