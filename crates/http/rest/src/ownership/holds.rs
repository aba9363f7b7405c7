//! Applies the [`holds`] of administrators to the writes of APIs and clients. There are none below format level 6,
//! because release 0.4 neither keeps nor respects their record.

use super::{Manager, Ownable, client_limits, forbidden};
use quorate_app::{
    identity::names,
    state::{
        holds::{self, Holds, ListChange, Restored, Setting},
        owners::OWNERS,
        records::identities::AgentTombstone,
    },
};
use quorate_crest::{Error, files, warnings};
use quorate_raft::FormatLevel;
use serde_json::Value;

impl Ownable {
    /// Returns the settings that can be held.
    pub const fn holdable(self) -> &'static [Setting] {
        match self {
            Self::Api => holds::OF_APIS,
            Self::Client => holds::OF_CLIENTS,
        }
    }
}

impl Manager<'_> {
    /// Returns the holds after `next` has replaced `former`, if the object `name` can have any. Both are stored
    /// objects with their inherited values.
    ///
    /// `lists` compares their lists other than the owners. Its argument says whether the object gets its first owners: what it
    /// had before was not taken from them.
    ///
    /// # Errors
    /// 403 if an owner loosens a held setting, or restores a removed entry.
    pub fn next_holds<C: ListChange>(
        &self,
        name: &str,
        former: &Value,
        next: &Value,
        lists: impl FnOnce(bool) -> C,
    ) -> Result<Option<Holds>, Error> {
        let is_owned = holds::are_recorded(former) || next.get(OWNERS).is_some();
        if !is_owned || self.call.app.format_level() < FormatLevel::L6 {
            return Ok(None);
        }

        // A file of version 2 states all settings of an API, so its handover has no earlier choice to preserve.
        let is_restated = self.kind == Ownable::Api && !holds::are_recorded(former) && files::is_complete(self.call);
        let inferred_from = if is_restated { &Value::Null } else { former };

        let mut holds = Holds::of(self.kind.holdable(), inferred_from, self.call.app.format_level());
        let lists = lists(!holds::are_recorded(former));
        let teams = self.team_change(name, former, next);

        if !self.overrules_holds() {
            let forbidden = |restored: Restored| Error::new(403, restored.to_string()).at(&restored.field);

            holds.note_owner(former, next).map_err(|loosened| Error::new(403, loosened.to_string()))?;
            holds.removals().check(&lists).map_err(forbidden)?;
            holds.removals().check(&teams).map_err(forbidden)?;
            return Ok(Some(holds));
        }

        holds.note_administrator(former, next);
        holds.removals().note(&lists);
        holds.removals().note(&teams);

        self.warn_of_unused_key_method(&holds, next);
        Ok(Some(holds))
    }

    /// Tells an administrator that a hold does not protect a client yet.
    pub fn warn_of_unused_key_method(&self, holds: &Holds, client: &Value) {
        if holds.is_key_method_unused(client) {
            let text = "a public client does not use its tokenEndpointAuthMethod: set clientType to Confidential";
            warnings::warn(self.call.request, text.to_owned());
        }
    }

    /// Returns the names of the holds that bind the caller in a stored object.
    pub fn held_names(&self, stored: &Value) -> Vec<String> {
        let level = self.call.app.format_level();
        if self.overrules_holds() || !holds::are_recorded(stored) || level < FormatLevel::L6 {
            return Vec::new();
        }

        holds::listed(self.kind.holdable(), stored, level).into_keys().collect()
    }

    /// Returns [`held_names`](Self::held_names) as a text; `None` if there are none.
    pub fn binding_holds(&self, stored: &Value) -> Option<String> {
        let held = self.held_names(stored);
        (!held.is_empty()).then(|| held.join(", "))
    }

    /// Checks that the deletion of an object ends no hold: an owner could create it again without them.
    ///
    /// # Errors
    /// 403.
    pub fn check_deletion(&self, stored: &Value) -> Result<(), Error> {
        let mut held = self.held_names(stored);

        // The next client with this name inherits them.
        if self.call.app.format_level() >= FormatLevel::L8 {
            held.retain(|name| name != holds::REPLACED_SECRETS);
        }
        if held.is_empty() {
            return Ok(());
        }

        let held = held.join(", ");
        let noun = self.kind.noun();
        Err(Error::new(403, format!("An administrator holds {held} of this {noun}. Ask one to delete it.")))
    }

    /// Whether the owners of a client that the caller deletes may create it again. That must undo neither an
    /// administrator's deletion, nor a setting such as `allowedGroups`.
    pub(crate) fn leaves_name_to_owners(&self, client: &Value) -> bool {
        !self.overrules_holds() && !client_limits::has_setting_of_administrator(client)
    }

    /// Checks that a file of version 2 does not end the hold on the name of a deleted client.
    pub(super) fn check_deleted_name(&self, name: &str) -> Result<(), Error> {
        if self.kind != Ownable::Client || !files::is_complete(self.call) {
            return Ok(());
        }

        let views = self.call.app.views();
        let tombstone = views.get(&AgentTombstone::key(self.call.realm, name))?;
        if tombstone.is_none_or(|it| it.is_pruned) || names::team_denied_name(views, self.call.realm, name).is_none() {
            return Ok(());
        }

        let problem = "an administrator has deleted or configured a client with this name; remove it from the file, or \
                       ask an administrator to release the hold `deleted`";
        Err(forbidden("name", problem))
    }

    /// Whether the write begins and ends holds, instead of respecting them.
    pub fn overrules_holds(&self) -> bool {
        self.is_administrator() && !files::is_complete(self.call)
    }

    /// A client that manages its own registration has no caller, and is no administrator.
    pub fn is_administrator(&self) -> bool {
        self.call.caller.is_some() && self.memberships.is_none()
    }
}
