//! What a user's groups mean for one client: whether the user may sign in to it, and the claims `roles` and `groups`.

use super::{claim_mappings::Place, config::client::OidcClientConfig, group_references::Selection};
use quorate_app::state::{
    principal::{user_id, user_key},
    references,
    views::Views,
};
use quorate_raft::{Kind, RealmPath};
use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
};

/// An entry that selects one group.
#[derive(Clone, Debug)]
struct GroupRule {
    /// Stored reference to the group.
    group: String,
    /// `None` for the group's present name.
    value: Option<String>,
}

/// Rules by which groups give the values of a claim in one place.
#[derive(Clone, Debug, Default)]
struct Rules {
    groups: Vec<GroupRule>,
    /// Each group whose present name starts with one of these gives the rest of its name.
    prefixes: Vec<String>,
}

impl Rules {
    fn add(&mut self, selection: Selection<'_>) {
        match selection {
            Selection::Prefix(prefix) => self.prefixes.push(prefix.to_owned()),
            Selection::Group { group, value } => {
                self.groups.push(GroupRule { group: group.to_owned(), value: value.map(str::to_owned) });
            }
        }
    }

    /// Returns the values for a member of the groups with these ids.
    fn values(&self, views: &Views, realm: &RealmPath, ids: &[Arc<str>]) -> BTreeSet<String> {
        let mut values = BTreeSet::new();

        for GroupRule { group, value } in &self.groups {
            let target = references::target(views, realm, Kind::Group, group);
            if ids.contains(&target.id) {
                values.insert(value.clone().unwrap_or_else(|| references::present_name(views, &target, group)));
            }
        }

        for group in ids.iter().filter_map(|id| views.group(realm, id)) {
            values.extend(self.prefixes.iter().filter_map(|prefix| {
                let (start, rest) = group.name.split_at_checked(prefix.len())?;
                (user_id(start) == user_id(prefix)).then(|| rest.to_owned())
            }));
        }

        values.remove("");
        values
    }
}

/// Returns the rules for each place that some entry applies to.
fn rules_by_place(entries: &[Box<str>]) -> HashMap<Place, Rules> {
    let mut by_place = HashMap::<Place, Rules>::new();
    for (selection, places) in entries.iter().map(|entry| Selection::parse(entry)) {
        for place in places.unwrap_or_else(|| Place::ALL.to_vec()) {
            by_place.entry(place).or_default().add(selection);
        }
    }
    by_place
}

/// Whether a client has settings about groups that release 0.4 would ignore or misread.
pub(super) fn needs_format_level_6(config: &OidcClientConfig) -> bool {
    !config.claim_groups.is_empty() || config.role_groups.iter().any(|entry| Selection::parse(entry).1.is_some())
}

/// A client's settings about groups.
#[derive(Clone, Debug, Default)]
pub struct ClientGroups {
    /// Stored references to the groups whose members may sign in; empty for all users.
    allowed: Vec<String>,
    roles: HashMap<Place, Rules>,
    /// Empty if the claim `groups` has all groups.
    groups: HashMap<Place, Rules>,
}

impl ClientGroups {
    /// Reads `allowedGroups`, `roleGroups` and `claimGroups`. An entry that names no group matches nobody.
    pub(super) fn compile(config: &OidcClientConfig) -> Self {
        Self {
            allowed: config.allowed_groups.iter().map(|group| group.trim().to_owned()).collect(),
            roles: rules_by_place(&config.role_groups),
            groups: rules_by_place(&config.claim_groups),
        }
    }

    /// Whether only the members of some groups may sign in.
    pub const fn is_restricted(&self) -> bool {
        !self.allowed.is_empty()
    }

    /// Whether the user with this id may sign in.
    pub fn admits(&self, views: &Views, realm: &RealmPath, user: &str) -> bool {
        self.allowed.is_empty() || {
            let own = views.groups_of(realm, &user_key(views, realm, user).id);
            self.allowed.iter().any(|group| own.contains(&references::target(views, realm, Kind::Group, group).id))
        }
    }

    /// Returns the claim `roles` of the user with this id; `None` if this place has none.
    pub fn roles(&self, views: &Views, realm: &RealmPath, user: &str, place: Place) -> Option<BTreeSet<String>> {
        let rules = self.roles.get(&place)?;
        let ids = views.groups_of(realm, &user_key(views, realm, user).id);
        Some(rules.values(views, realm, &ids))
    }

    /// Whether `claimGroups` selects the values of the claim `groups`.
    pub fn selects_groups(&self) -> bool {
        !self.groups.is_empty()
    }

    /// Returns the claim `groups` that `claimGroups` selects; `None` if this place has none.
    pub fn selected_groups(
        &self,
        views: &Views,
        realm: &RealmPath,
        user: &str,
        place: Place,
    ) -> Option<BTreeSet<String>> {
        let rules = self.groups.get(&place)?;
        let ids = views.direct_groups_of(realm, &user_key(views, realm, user).id);
        Some(rules.values(views, realm, &ids))
    }
}
