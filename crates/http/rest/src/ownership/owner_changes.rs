//! The owners that an object has after a write.
//!
//! Nothing that a member writes here may outlast its membership against the will of its team. So members name only teams,
//! and the team with the object's prefix stays an owner and can remove every other one.

use super::{Manager, Ownable, forbidden, handover, invalid, references};
use quorate_app::state::{
    owners::{self, Memberships, OWNERS},
    references::shown,
    views::Entry,
};
use quorate_crest::Error;
use quorate_policy::{
    api::{InvalidApi, Owner},
    error::excerpt,
};
use quorate_raft::DocumentKey;

impl Manager<'_> {
    /// Checks that the caller may write the object `name`, and returns its next owners with their documents. `given` are
    /// those in the request, with the ids of groups: without them, the former ones stay, and a team owns what
    /// its member creates.
    ///
    /// # Errors
    /// 400 for an owner that does not exist, 403 beyond the caller's rights, 503 below format level 5.
    pub fn next_owners(
        &self,
        name: &str,
        given: Option<Vec<Owner>>,
        former: Option<&Entry>,
    ) -> Result<(Vec<Owner>, Vec<DocumentKey>), Error> {
        let default = self.default_owners(name, former)?;
        let next = given.unwrap_or_else(|| default.clone());

        if let Some(memberships) = &self.memberships {
            self.check_change(memberships, name, &default, &next)?;
        }

        let had_owners = former.is_some_and(|former| !owners::of(former).is_empty());
        if self.kind == Ownable::Client && !had_owners && !next.is_empty() {
            self.check_ownable_client(name, &next)?;
        }

        let documents = references(self.call, OWNERS, &next)?;
        Ok((next, documents))
    }

    /// Checks that the caller may write an object, and returns the owners that it has if the request names none.
    fn default_owners(&self, name: &str, former: Option<&Entry>) -> Result<Vec<Owner>, Error> {
        if let Some(former) = former {
            self.check_owner(name, former)?;
            return Ok(owners::of(former));
        }
        if self.memberships.is_none() {
            self.check_deleted_name(name)?;
            return Ok(Vec::new());
        }

        let team = self.check_new(name)?;
        Ok(vec![Owner::Team(team.name.clone())])
    }

    /// Checks a change of owners by a caller without a privilege. Each accepted change leaves the caller an owner.
    fn check_change(
        &self,
        memberships: &Memberships,
        name: &str,
        before: &[Owner],
        next: &[Owner],
    ) -> Result<(), Error> {
        let is_own_team = |owner: &Owner| owner.is_team() && memberships.include(self.call.realm, owner);
        let added = self.difference(next, before);
        let removed = self.difference(before, next);

        if handover::is_underway(self.call) {
            return handover::check(&added, next);
        }
        if let Some(owner) = added.iter().find(|owner| !is_own_team(owner)) {
            return Err(self.needs_administrator("adds", owner, "name only teams that you are in"));
        }

        if let Some(team) = added.iter().find(|owner| owner.is_team()) {
            self.check_team_of_prefix(name, before, next, "adds", team)?;
        }
        if let Some(team) = removed.iter().find(|owner| owner.is_team()) {
            self.check_team_of_prefix(name, before, next, "removes", team)?;
        }

        if let Some(owner) = removed.first()
            && !next.iter().any(is_own_team)
        {
            return Err(self.needs_administrator("removes", owner, "or else a member of a team that stays an owner"));
        }
        Ok(())
    }

    /// Checks that the caller is in the team with the prefix of `name`, and that this team is an owner before and after
    /// the change.
    fn check_team_of_prefix(
        &self,
        name: &str,
        before: &[Owner],
        next: &[Owner],
        change: &str,
        changed: &Owner,
    ) -> Result<(), Error> {
        let Ok(team) = self.team_for(name) else {
            return Err(self.needs_administrator(
                change,
                changed,
                "the name does not have the prefix of one of your teams",
            ));
        };

        let owner = Owner::Team(team.name.clone());
        // An administrator may have given the object to others, whatever its name is.
        if !self.contains(before, &owner) {
            return Err(self.needs_administrator(change, changed, "the team with the name's prefix is not an owner"));
        }
        if !self.contains(next, &owner) {
            let problem = format!("keep the team `{}` among them, because the name has its prefix", team.name);
            return Err(forbidden(OWNERS, problem));
        }
        Ok(())
    }

    /// Checks that a client can get its first owners. They would inherit what the client itself manages.
    fn check_ownable_client(&self, id: &str, next: &[Owner]) -> Result<(), Error> {
        let views = self.call.app.views();
        let memberships = Memberships::of(views, &self.kind.key(self.call.realm, id));
        let owns_itself = next.contains(&Owner::Client(id.into()));

        if owns_itself || memberships.manage_anything(views) {
            let problem = "this client is itself an owner or the member of a team, so it cannot have owners".into();
            return Err(invalid(InvalidApi { field: OWNERS.into(), problem }));
        }
        Ok(())
    }

    /// Returns the owners of `list` that `other` does not have.
    fn difference<'o>(&self, list: &'o [Owner], other: &[Owner]) -> Vec<&'o Owner> {
        list.iter().filter(|owner| !self.contains(other, owner)).collect()
    }

    /// Whether a list has an owner, in any spelling of its name.
    pub(super) fn contains(&self, list: &[Owner], owner: &Owner) -> bool {
        let wanted = owners::key(self.call.realm, owner);
        list.iter().any(|listed| owners::key(self.call.realm, listed) == wanted)
    }

    /// Returns the 403 for adding or removing an owner.
    fn needs_administrator(&self, change: &str, owner: &Owner, advice: &str) -> Error {
        let owner = shown(self.call.app.views(), self.call.realm, owner);
        let (kind, name) = owner.parts();
        forbidden(OWNERS, format!("only an administrator {change} the {kind} `{}`; {advice}", excerpt(name)))
    }
}
