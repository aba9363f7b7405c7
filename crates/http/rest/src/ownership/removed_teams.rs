//! Holds the removal of a team from the owners of an object. A member of two teams could otherwise add it again.

use super::Manager;
use quorate_app::state::{
    holds::{ListChange, Removal},
    owners::OWNERS,
};
use quorate_policy::api::{Owner, Team};
use serde_json::Value;
use std::sync::Arc;

/// What a write does to the teams among the owners.
pub(super) struct TeamChange {
    former: Vec<Arc<Team>>,
    next: Vec<Arc<Team>>,
    /// Whether the team with the object's prefix is an owner afterwards. No other one can add a team.
    can_owners_add: bool,
}

impl Manager<'_> {
    /// Compares two stored versions of the object `name`.
    pub(super) fn team_change(&self, name: &str, former: &Value, next: &Value) -> TeamChange {
        let teams = |object: &Value| self.teams_among(&Owner::list_in(object).ok().flatten().unwrap_or_default());
        let next = teams(next);

        TeamChange { former: teams(former), can_owners_add: next.iter().any(|team| team.has_name(name)), next }
    }
}

/// Returns the names of the teams in `one` that `other` does not have.
fn difference<'t>(one: &'t [Arc<Team>], other: &'t [Arc<Team>]) -> impl Iterator<Item = &'t str> {
    let names = one.iter().map(|team| &*team.name);

    names.filter(|name| other.iter().all(|team| *team.name != **name))
}

impl ListChange for TeamChange {
    fn removed(&self) -> Vec<Removal> {
        if !self.can_owners_add {
            return Vec::new();
        }

        difference(&self.former, &self.next).map(|name| Removal::new(OWNERS, name)).collect()
    }

    fn undoes(&self, removal: &Removal) -> bool {
        removal.list == OWNERS && self.next.iter().any(|team| removal.entry == *team.name)
    }

    fn restoring_field(&self, removal: &Removal) -> Option<String> {
        let is_removed = |name: &str| removal.entry.is_null() || removal.entry == name;
        let restores = removal.list == OWNERS && difference(&self.next, &self.former).any(is_removed);

        restores.then(|| OWNERS.to_owned())
    }
}
