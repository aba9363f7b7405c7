//! `teams`: who may create APIs and clients, and with which names and hosts (ADR 57). AM has no such resource.
//!
//! Administrators of the realm write teams. Members read their own.

mod workloads;

use quorate_app::{
    app::{AttemptError, delete, put},
    state::{
        allowed_workloads,
        consensus::Unavailable,
        owners,
        privileges::{Endpoint, Right},
        records::apis::TeamsGuard,
        references::{self, Binder, Reference},
        views::Entry,
    },
};
use quorate_crest::{
    Action, Call, Create, Description, Error, Item, Listing, Match, Object, Operation, Patch, Query, Resource,
    Returned, Shape, Totals, Verb, named_schema, patch,
    pointer::Names,
    reused_names::{self, in_new_entries},
    unchanged,
};
use quorate_files::absent::Omissions;
use quorate_policy::api::{AllowedGroup, InvalidApi, Team, TeamHost, comparison::ObjectKind, wire};
use quorate_raft::{DocumentKey, FormatLevel, Kind, LogPosition, Precondition, RealmPath, Write};
use quorate_rest::{
    absent_names,
    authorization::object,
    dependents::Dependents,
    ownership::{self, invalid, remaining::RemainingRights},
    plan,
};
use quorate_tokens::trusted_attributes;
use serde_json::Value;

/// Maximum number of teams in a realm (G8).
const MAX_TEAMS: usize = 2000;

/// The resource `teams`.
pub struct Teams;

fn key(realm: &RealmPath, name: &str) -> DocumentKey {
    DocumentKey::new(realm, Kind::Team, name)
}

/// Formats a stored team, with the present names of its groups.
fn shown(call: &Call<'_>, team: &Team, revision: LogPosition) -> Item {
    Item::new(&*team.name, Some(revision), object(references::shown(call.app.views(), call.realm, team).to_json()))
}

fn item(call: &Call<'_>, entry: &Entry) -> Option<Item> {
    let mut team = Team::clone(&*owners::team(entry)?);
    team.allowed_workloads = allowed_workloads::matching(call.app.views(), call.realm, entry, |_| true);

    Some(shown(call, &team, entry.document.revision))
}

/// Returns the binder for a write of the team `name`.
fn binder<'c>(call: &'c Call<'_>, name: &str) -> Binder<'c> {
    let views = call.app.views();
    let former = views.entry(&key(call.realm, name));
    let references =
        former.and_then(|entry| Some(Reference::all(views, call.realm, &*owners::team(&entry)?, entry.json())));

    Binder::new(views, call.realm, references.unwrap_or_default()).of_file(reused_names::is_of_file(call))
}

/// Checks a declaration whose names are not yet bound, as [`reused_names::check`] does.
fn check_reuse(call: &Call<'_>, written: &Team, stored: Option<&Team>) -> Result<(), Error> {
    let allowed = |team: &Team| team.allowed_groups.clone().unwrap_or_default();

    let mut reused = in_new_entries(call, &written.members, stored.map_or(&[], |team| &team.members));
    reused.extend(in_new_entries(call, &allowed(written), &stored.map(allowed).unwrap_or_default()));
    reused_names::check(call, reused)
}

/// Returns a test of whether the caller may read a team.
fn visible(call: &Call<'_>) -> impl Fn(&str) -> bool {
    let is_privileged = call.may(Endpoint::Platform, Right::Read);
    let own = call.caller.map(|caller| caller.memberships(call.app.views(), call.realm).teams).unwrap_or_default();
    move |name| is_privileged || own.iter().any(|team| *team.name == *name)
}

/// Checks that no name and no request could belong to two teams. From format level 7 on, an exact host wins over a wildcard.
fn check_overlap(team: &Team, other: &Team, level: FormatLevel) -> Result<(), Error> {
    let taken = |field: String| {
        let problem = format!("overlaps with that of the team `{}`; change one of them", other.name);
        Err(invalid(InvalidApi { field, problem }))
    };
    if team.has_name(&other.prefix) || other.has_name(&team.prefix) {
        return taken("prefix".to_owned());
    }

    let compete = |own: &TeamHost, theirs: &TeamHost| {
        own.overlaps(theirs) && (level < FormatLevel::L7 || own.is_wildcard() == theirs.is_wildcard())
    };
    match team.hosts.iter().position(|host| other.hosts.iter().any(|theirs| compete(host, theirs))) {
        Some(index) => taken(format!("hosts[{index}]")),
        None => Ok(()),
    }
}

/// Checks the groups and attributes that a team may name. Its groups are ids already, and need not exist.
fn check_allowed_names(team: &Team) -> Result<(), Error> {
    for (index, allowed) in team.allowed_groups.iter().flatten().enumerate() {
        // Stored, this id would be read as a prefix.
        if matches!(allowed, AllowedGroup::One(id) if id.ends_with('*')) {
            let problem =
                "this group was created with a final `*`; put it into another group, and name that".to_owned();
            return Err(invalid(InvalidApi { field: format!("allowedGroups[{index}]"), problem }));
        }
    }

    for (index, attribute) in team.allowed_attributes.iter().enumerate() {
        if let Err(reason) = trusted_attributes::check_name(attribute) {
            let problem = format!("this attribute {reason}");
            return Err(invalid(InvalidApi { field: format!("allowedAttributes[{index}]"), problem }));
        }
    }
    Ok(())
}

/// A checked declaration.
struct Prepared {
    team: Team,
    writes: Vec<Write>,
    omissions: Omissions,
}

/// Makes all checks of a declaration.
fn prepare(call: &Call<'_>, name: &str, content: &Object, when: Precondition) -> Result<Prepared, Error> {
    let mut team = Team::parse(name, &Value::Object(content.clone())).map_err(invalid)?;
    let needed = if team.is_readable_by_release_0_4() { FormatLevel::L5 } else { FormatLevel::L6 };
    if call.app.format_level() < needed {
        return Err(Unavailable::FormatLevel.into());
    }

    let former = call.app.views().entry(&key(call.realm, name)).and_then(|entry| owners::team(&entry));
    check_reuse(call, &team, former.as_deref())?;

    let mut binder = binder(call, name);
    binder.bind(&mut team);
    check_allowed_names(&team)?;

    let mut declaration = team.to_json();
    let omissions = absent_names::omit(call, ObjectKind::Team, &mut declaration);
    if !omissions.is_empty() {
        team = Team::parse(name, &declaration)?;
    }

    // Every write of a team changes this document, so the log rejects one that did not see all other teams.
    let guard = TeamsGuard::key(call.realm);
    let seen = call.app.views().entry(&guard).map(|entry| entry.document.revision);
    let others: Vec<_> =
        owners::teams(call.app.views(), call.realm).into_iter().filter(|it| *it.name != *name).collect();
    Error::at_most("a realm", others.len() + 1, MAX_TEAMS, "teams")?;
    others.iter().try_for_each(|other| check_overlap(&team, other, call.app.format_level()))?;
    let has_new_workloads = workloads::check(call, &team)?;

    // A reference of a team makes its target a member, so the allowed groups have none.
    let references = ownership::references(call, "members", &team.members).map_err(|it| omissions.renumbered(it))?;
    let mut body = team.to_json();
    binder.record(&mut body);
    allowed_workloads::record(call.app.views(), call.realm, &team, &mut body)?;

    let mut writes = vec![put(key(call.realm, name), when, &body, references, false)];
    if has_new_workloads || former.is_none_or(|former| (&former.prefix, &former.hosts) != (&team.prefix, &team.hosts)) {
        let changed = TeamsGuard { after: seen.map(|revision| revision.0) };
        writes.push(guard.put(seen.map_or(Precondition::Absent, Precondition::Revision), &changed));
    }
    Ok(Prepared { team, writes, omissions })
}

impl Resource for Teams {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Platform
    }

    fn versioned(&self, realm: &RealmPath, id: &str) -> Option<DocumentKey> {
        Some(key(realm, id))
    }

    fn actions(&self) -> &'static [Action] {
        &[plan::ACTION]
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Collection)
            .titled("Teams", "Groups and clients that manage their own APIs and clients")
            .written_and_shown(named_schema::of::<wire::Team>())
            .and(Operation::Patch)
    }

    fn permit(&self, call: &Call<'_>, id: Option<&str>, verb: &Verb) -> Result<(), Error> {
        let is_member = || call.caller.is_some_and(|it| !it.memberships(call.app.views(), call.realm).teams.is_empty());
        match verb {
            Verb::Read(_) | Verb::Query(_) if is_member() && id.is_none_or(visible(call)) => Ok(()),
            _ => call.permits(Endpoint::Platform, verb),
        }
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        let in_body = || ["name", "_id"].into_iter().find_map(|member| create.content.get(member)?.as_str());
        let name = create.id.or_else(in_body).ok_or_else(|| Error::bad_request("Invalid name: is required."))?;
        let mut retries = call.app.retries(&(call.realm, Kind::Team));
        loop {
            retries.next().await?;
            if call.app.views().entry(&key(call.realm, name)).is_some() {
                return Err(create.taken(call, format!("The team `{name}` already exists.")));
            }
            let Prepared { team, writes, omissions } = prepare(call, name, create.content, Precondition::Absent)?;
            let dependents = Dependents::of_update(call.app.views(), &key(call.realm, name));

            let revision = match call.write_all(writes).await.map_err(Error::from) {
                Err(error) if error.is_conflict() || error.code() == 409 => continue,
                written => written?,
            };
            dependents.warn(call);
            return Ok(omissions.listed_in(shown(call, &team, revision)));
        }
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        call.app.views().entry(&key(call.realm, id)).and_then(|entry| item(call, &entry)).ok_or_else(Error::not_found)
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        let former = call.app.views().entry(&key(call.realm, id)).ok_or_else(Error::not_found)?;
        let when = unchanged(when, id, former.document.revision)?;
        let Prepared { team, writes, omissions } = prepare(call, id, content, when)?;

        // A document keeps the members that a deletion has ended, so writing it without them would count as a change.
        let written = shown(call, &team, former.document.revision);
        if !omissions.is_empty() && item(call, &former).is_some_and(|stored| stored.content == written.content) {
            return Ok(omissions.listed_in(written));
        }

        let remaining = RemainingRights::of(call, &former, &team.members);
        let dependents = Dependents::of_update(call.app.views(), &key(call.realm, id));

        let revision = call.write_all(writes).await?;
        remaining.warn(call);
        dependents.warn(call);
        Ok(omissions.listed_in(shown(call, &team, revision)))
    }

    async fn patch(&self, call: &Call<'_>, id: &str, patch: &Patch, when: &Match) -> Result<Item, Error> {
        let normalize = |content: &Object| {
            let team = Team::parse(id, &Value::Object(content.clone())).ok()?;
            Some(object(binder(call, id).normalized(team).to_json()))
        };
        patch::by_update(self, call, id, patch, when, normalize).await
    }

    async fn delete(&self, call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
        let former = call.app.views().entry(&key(call.realm, id)).ok_or_else(Error::not_found)?;
        let item = item(call, &former).ok_or_else(Error::not_found)?;
        let remaining = RemainingRights::of(call, &former, &[]);
        let dependents = Dependents::of_deletion(call.app.views(), &key(call.realm, id));

        call.write(delete(key(call.realm, id), when.precondition())).await?;
        remaining.warn(call);
        dependents.warn(call);
        Ok(item)
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        match (id, name) {
            (Some(id), "plan") => Box::pin(plan::run(self, ObjectKind::Team, call, id, content)).await.map(Into::into),
            _ => Err(Error::no_action(name)),
        }
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let (rows, is_visible) = (call.app.rows(call.realm, Kind::Team), visible(call));
        let items = rows.iter().filter(|row| is_visible(&row.id)).filter_map(|row| item(call, &row.entry));
        let only_owned = !call.may(Endpoint::Platform, Right::Read);

        Ok(Listing { only_owned, ..query.answer(items, Names::Exact, Totals::Exact)? })
    }
}
