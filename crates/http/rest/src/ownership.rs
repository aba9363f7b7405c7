//! What owners and the members of teams may do with APIs and clients (ADR 57). Every path to those objects, including
//! imports and trials, ends in the resources that use these checks.
//!
//! | rule                                                          | code                         |
//! |---------------------------------------------------------------|------------------------------|
//! | an owner reads and changes only what it owns                  | `Manager::permit`, `manages` |
//! | it creates objects only with the prefix of one of its teams   | `Manager::check_new`         |
//! | it takes no name of a deleted client of other owners          | `Manager::check_new`         |
//! | it adds only its teams as owners; the prefix's team stays one | `owner_changes`              |
//! | what a former member still owns is reported                   | `remaining`                  |
//! | an object uses only the hosts of a team that stays its owner  | `limits`, `addresses`        |
//! | an API gets only hosts and resources of that team             | `api_limits`                 |
//! | an API names only the groups and attributes that a team may  | `allowed_names`              |
//! | `explain` and tests reveal no others                          | `disclosure`                 |
//! | a client keeps following its agent group                      | `inherited`                  |
//! | a client gets no setting that is a privilege                  | `client_limits`              |
//! | what an administrator has tightened or removed stays so       | `holds`, `client_lists`      |
//! | a team that an administrator has removed is not added again   | `removed_teams`              |
//! | a client gets only the workloads that its team may bind       | `workloads`                  |
//! | a platform client writes the clients of pipelines             | `pipelines`                  |
//! | a platform client changes the owners of a team's object       | `handover`                   |
//! | reverting removes the owners and workloads that came later    | `versions`                   |

pub mod addresses;
mod allowed_names;
mod api_limits;
mod client_attributes;
mod client_limits;
pub(crate) mod client_lists;
pub mod disclosure;
pub mod handover;
mod holds;
pub mod inherited;
pub mod limits;
mod owned;
mod owner_changes;
mod pipelines;
pub(crate) mod protected_fields;
pub mod remaining;
mod removed_teams;
mod versions;
mod workloads;

use quorate_app::{
    identity::names,
    state::{
        apis,
        consensus::Unavailable,
        groups::{EVERYBODY, group_id},
        owners::{self, Memberships},
        principal::original_name,
        privileges::{Endpoint, Right},
        views::Entry,
    },
};
use quorate_crest::{Call, Error, Verb};
use quorate_policy::{
    api::{InvalidApi, Owner, Team},
    error::excerpt,
};
use quorate_raft::{DocumentKey, FormatLevel, Kind, RealmPath};
use std::sync::Arc;

/// Maximum number of APIs, and of clients, that a team can create under its prefix.
const MAX_OBJECTS_OF_TEAM: usize = 500;

/// A kind of object that can have owners.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Ownable {
    Api,
    Client,
}

impl Ownable {
    pub fn key(self, realm: &RealmPath, name: &str) -> DocumentKey {
        match self {
            Self::Api => apis::key(realm, name),
            Self::Client => DocumentKey::new(realm, Kind::OAuth2Client, name),
        }
    }

    const fn document_kind(self) -> Kind {
        match self {
            Self::Api => Kind::Api,
            Self::Client => Kind::OAuth2Client,
        }
    }

    pub const fn endpoint(self) -> Endpoint {
        match self {
            Self::Api => Endpoint::Apis,
            Self::Client => Endpoint::Agents,
        }
    }

    const fn noun(self) -> &'static str {
        match self {
            Self::Api => "API",
            Self::Client => "client",
        }
    }
}

/// Returns the 403 for a field that only an administrator can set to this value.
fn forbidden(field: impl Into<String>, problem: impl Into<String>) -> Error {
    let field = field.into();

    Error::new(403, format!("Not allowed {field}: {}.", problem.into())).at(&field)
}

pub fn invalid(error: InvalidApi) -> Error {
    error.into()
}

/// The caller of a request, as one who manages objects of a kind.
pub struct Manager<'c> {
    call: &'c Call<'c>,
    kind: Ownable,
    /// `None` if a privilege gives the caller the right for all objects.
    memberships: Option<Memberships>,
}

impl<'c> Manager<'c> {
    pub fn of(call: &'c Call<'c>, kind: Ownable, right: Right) -> Self {
        let own = || match call.caller {
            _ if handover::is_underway(call) => Memberships::of_all_teams(call.app.views(), call.realm),
            Some(caller) => caller.memberships(call.app.views(), call.realm),
            None => Memberships::default(),
        };
        Self { call, kind, memberships: (!call.may(kind.endpoint(), right)).then(own) }
    }

    /// Returns the manager for a write that the server makes by its own rules.
    pub const fn unlimited(call: &'c Call<'c>, kind: Ownable) -> Self {
        Self { call, kind, memberships: None }
    }

    /// Returns what limits the caller to some objects.
    pub fn into_limit(self) -> Option<Memberships> {
        self.memberships
    }

    /// Checks a request by the caller's privileges, or else by its ownership of the object `id`. Without an id, the
    /// operation itself must consider only what the caller [manages](Self::manages).
    ///
    /// # Errors
    /// 401 or 403.
    pub fn permit(call: &Call<'_>, kind: Ownable, id: Option<&str>, verb: &Verb) -> Result<(), Error> {
        let Err(denied) = call.permits(kind.endpoint(), verb) else { return Ok(()) };
        let views = call.app.views();
        let memberships = call.signed_in()?.memberships(views, call.realm);
        if !memberships.manage_anything(views) {
            return Err(denied);
        }
        let (manager, Some(id)) = (Manager { call, kind, memberships: Some(memberships) }, id) else { return Ok(()) };
        match views.entry(&kind.key(call.realm, id)) {
            Some(_) if matches!(verb, Verb::Patch(Ok(patch), _) if handover::is_requested(call, kind, id, patch)) => {
                Ok(())
            }
            Some(entry) => manager.check_owner(id, &entry),
            None if manager.is_platform() => Ok(()),
            None => manager.team_for(id).map(drop),
        }
    }

    pub fn manages(&self, entry: &Entry) -> bool {
        self.memberships.as_ref().is_none_or(|memberships| memberships.own(entry))
    }

    /// Whether an object exists, and the caller manages it.
    pub fn manages_named(&self, name: &str) -> bool {
        self.call.app.views().entry(&self.kind.key(self.call.realm, name)).is_some_and(|entry| self.manages(&entry))
    }

    /// Whether the caller manages an object, or could create it if it does not exist.
    pub fn manages_or_may_create(&self, name: &str) -> bool {
        match self.call.app.views().entry(&self.kind.key(self.call.realm, name)) {
            Some(entry) => self.manages(&entry),
            None => self.memberships.is_none() || self.team_for(name).is_ok() || self.has_deleted_pipeline(name),
        }
    }

    /// Checks that the caller manages this revision of an object. A write must require that revision.
    ///
    /// # Errors
    /// 403.
    pub fn check_owner(&self, name: &str, entry: &Entry) -> Result<(), Error> {
        if self.manages(entry) {
            return Ok(());
        }

        let teams = owners::of(entry).into_iter().filter(|owner| self.kind == Ownable::Api && owner.is_team());
        let teams: Vec<String> = teams.map(|team| format!("the team `{}`", team.parts().1)).collect();
        let contact = if teams.is_empty() { "one of its owners".to_owned() } else { teams.join(", ") };

        let noun = self.kind.noun();
        let name = excerpt(name);
        Err(Error::new(403, format!("You do not own the {noun} `{name}`. Ask {contact}, or an administrator.")))
    }

    fn teams(&self) -> &[Arc<Team>] {
        self.memberships.as_ref().map_or(&[], |memberships| &memberships.teams)
    }

    /// Returns the caller's team that may create an object with this name.
    fn team_for(&self, name: &str) -> Result<&Team, Error> {
        self.teams().iter().map(|team| &**team).find(|team| team.has_name(name)).ok_or_else(|| {
            let prefixes: Vec<String> = self.teams().iter().map(|team| format!("`{}`", team.prefix)).collect();
            match prefixes.is_empty() {
                true => forbidden("name", "only the members of a team create objects; ask an administrator"),
                false => forbidden("name", format!("the names of your objects begin with {}", prefixes.join(" or "))),
            }
        })
    }

    /// Checks that the caller may create an object, and returns the team for which it does so.
    fn check_new(&self, name: &str) -> Result<&Team, Error> {
        let (views, realm, team) = (self.call.app.views(), self.call.realm, self.team_for(name)?);
        // The client with an API's name introspects and exchanges that API's tokens.
        let namesake = if self.kind == Ownable::Api { Ownable::Client } else { Ownable::Api };
        let is_of_team = |entry: &Entry| self.contains(&owners::of(entry), &Owner::Team(team.name.clone()));
        if views.entry(&namesake.key(realm, name)).is_some_and(|entry| !is_of_team(&entry)) {
            let problem = format!("you do not own the {} with this name as the team `{}`", namesake.noun(), team.name);
            return Err(forbidden("name", problem));
        }
        // Services may still know the deleted client by its id.
        if self.kind == Ownable::Client
            && let Some(former_owners) = names::owners_of_deleted_agent(views, realm, name)
            && !self.contains(&former_owners, &Owner::Team(team.name.clone()))
        {
            let problem = "a client that your team did not own, or that an administrator deleted or configured, has had \
                           this name; choose another one, or ask an administrator to release the hold `deleted`";
            return Err(forbidden("name", problem));
        }
        if self.kind == Ownable::Api && views.policy_set(realm, name).is_some() {
            return Err(forbidden("name", "a policy set has this name, and only an administrator can adopt it"));
        }
        let existing = views.rows(realm, self.kind.document_kind());
        match existing.iter().filter(|row| team.has_name(&row.id)).count() < MAX_OBJECTS_OF_TEAM {
            true => Ok(team),
            false => {
                let problem = format!("a team has at most {MAX_OBJECTS_OF_TEAM} {}s; delete one", self.kind.noun());
                Err(forbidden("name", problem))
            }
        }
    }
}

/// Returns the documents of owners, or of the members of a team. `field` names the list.
///
/// # Errors
/// 400 for the first one that cannot own anything; 503 below format level 5.
pub fn references(call: &Call<'_>, field: &str, listed: &[Owner]) -> Result<Vec<DocumentKey>, Error> {
    if !listed.is_empty() && call.app.format_level() < FormatLevel::L5 {
        return Err(Unavailable::FormatLevel.into());
    }
    let reference = |(index, owner): (usize, &Owner)| {
        let (key, (member, name)) = (owners::key(call.realm, owner), owner.parts());
        let is_group = key.kind != Kind::Group || (*key.id != *EVERYBODY && group_id(&key.id) == &*key.id);
        let problem = match call.app.views().entry(&key).filter(|_| is_group) {
            None => format!("the realm has no {member} `{}`", excerpt(original_name(name))),
            // Otherwise its owners would inherit what it owns.
            Some(entry) if key.kind == Kind::OAuth2Client && !owners::of(&entry).is_empty() => {
                "has owners itself; use a client that only administrators manage".to_owned()
            }
            Some(_) => return Ok(key),
        };
        Err(invalid(InvalidApi { field: format!("{field}[{index}].{member}"), problem }))
    };
    let mut keys = listed.iter().enumerate().map(reference).collect::<Result<Vec<_>, _>>()?;
    keys.sort();
    keys.dedup();
    Ok(keys)
}
