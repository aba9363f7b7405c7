//! `apis`: declared APIs (ADR 42). AM has no such resource.
//!
//! | topic                                                        | code                                |
//! |--------------------------------------------------------------|-------------------------------------|
//! | syntax and limits of a declaration                           | [`quorate_policy::api`]             |
//! | clients, users and groups exist; scopes are not reserved     | `validation`                        |
//! | which absent names a file of version 2 leaves out            | `quorate_files::absent`, `absent`   |
//! | each route can decide; the last one is not removed           | `validation`                        |
//! | conditions name what exists, and what users cannot choose    | `conditions`                        |
//! | which clients may implement it                               | `implementers`                      |
//! | a file grants nothing new under a reused name                | `names`                             |
//! | a removal grants nothing through a client's mappers          | `mappers`                           |
//! | a resource indicator belongs to one API of the realm         | `reservations`                      |
//! | the policy set is created or adopted, and removed            | `authorization::api_sets`           |
//! | which APIs may share a host                                  | `hosts`                             |
//! | owners, and what they may write                              | `quorate_rest::ownership`                  |
//! | what an administrator has removed stays so                   | `removals`                          |
//! | owners and files do not get around a restriction             | `restricted`                        |
//! | `_action=explain`                                            | `explain`                           |
//! | `_action=plan`                                               | `quorate_rest::plan`                |
//! | `_action=test`                                               | `test_run`                          |
//! | `_action=proposeRules`                                       | `proposal`                          |
//! | `_action=inspectToken`                                       | `inspection`                        |
//! | `_action=reachable`                                          | `reach`                             |
//! | OpenAPI                                                      | `schema`                            |
//!
//! Names are case-sensitive, as they are in tokens. Two APIs cannot differ only in case, because policy sets cannot.

mod absent;
mod conditions;
mod explain;
mod hosts;
mod implementers;
mod inspection;
mod mappers;
mod moves;
mod names;
mod proposal;
mod reach;
pub(crate) mod removals;
mod reservations;
mod restricted;
pub mod schema;
mod test_run;
mod validation;

use crate::holds::deleted;
use quorate_app::{
    app::{Purpose, WriteError, delete, put},
    state::{
        apis::{self, StoredApi, key},
        consensus::Unavailable,
        holds::{HELD, Holds, OF_APIS, adds_removal, new_removals},
        privileges::{Endpoint, Right},
        references::{self, Binder, Reference},
        views::{Entry, Views},
    },
};
use quorate_crest::{
    Action, Call, Create, Description, Error, Item, Listing, Match, Object, Operation, Patch, Query, Resource,
    Returned, Shape, Totals, Verb, named_schema, patch, pointer::Names, reused_names, scan::aside, unchanged,
};
use quorate_policy::{
    api::{AccessRule, Api, comparison::ObjectKind, wire},
    error::excerpt,
};
use quorate_raft::{DocumentKey, Kind, LogPosition, Precondition, RealmPath, Rejection, Write, documents::Change};
use quorate_rest::{
    absent_names,
    authorization::{api_sets, object, policy_sets},
    deletions::UnfinishedDeletions,
    dependents::Dependents,
    ownership::{Manager, Ownable, handover},
    plan,
};
use removals::{ApiChange, Cause};
use serde_json::Value;
use std::sync::Arc;
use validation::{invalid, too_large};

pub(crate) use validation::identity_of;

/// The resource `apis`.
pub struct Apis;

/// An API as it is in force, with the revision of its document.
pub(crate) struct Current {
    pub api: Arc<Api>,
    revision: LogPosition,
    pub entry: Arc<Entry>,
}

impl Current {
    fn of(entry: &Arc<Entry>, deletions: &UnfinishedDeletions) -> Option<Self> {
        let entry = deletions.apply(entry);
        Some(Self { api: StoredApi::read(&entry.document).ok()?.api, revision: entry.document.revision, entry })
    }

    /// Returns the API that has this name in any letter case.
    fn in_any_case(call: &Call<'_>, name: &str) -> Option<Self> {
        let deletions = UnfinishedDeletions::of(call.app.views());
        Self::of(&call.app.views().entry(&key(call.realm, name))?, &deletions)
    }

    pub fn named(call: &Call<'_>, name: &str) -> Result<Self, Error> {
        Self::in_any_case(call, name).filter(|current| *current.api.name == *name).ok_or_else(|| unknown(name))
    }

    /// Returns a write that changes nothing, and is rejected if the API has changed since it was read.
    pub fn unchanged(&self, call: &Call<'_>) -> Write {
        Write {
            key: key(call.realm, &self.api.name),
            when: Precondition::Revision(self.revision),
            change: Change::Keep,
        }
    }

    fn item(&self, views: &Views, realm: &RealmPath) -> Item {
        item(views, realm, &self.api, self.revision)
    }
}

/// Formats a stored API, with the present names of its users and groups.
fn item(views: &Views, realm: &RealmPath, api: &Api, revision: LogPosition) -> Item {
    Item::new(&*api.name, Some(revision), object(references::shown(views, realm, api).to_json()))
}

/// Returns the binder for a write that replaces `former`.
fn binder<'c>(call: &'c Call<'_>, former: Option<&Current>) -> Binder<'c> {
    let views = call.app.views();
    let references =
        former.map(|former| former.entry.glance(|stored| Reference::all(views, call.realm, &*former.api, stored)));

    Binder::new(views, call.realm, references.unwrap_or_default()).of_file(reused_names::is_of_file(call))
}

fn parse(name: &str, declaration: &Value) -> Result<Api, Error> {
    Api::parse(name, declaration).map_err(quorate_rest::ownership::invalid)
}

pub(crate) fn unknown(name: &str) -> Error {
    Error::new(404, format!("The realm has no API `{}`. Names of APIs are case-sensitive.", excerpt(name)))
}

/// Returns the name of a new API: that in the path of a PUT, or in the body of a POST.
fn new_name<'c>(create: &Create<'c>) -> Result<&'c str, Error> {
    let in_body = || ["name", "_id"].into_iter().find_map(|member| create.content.get(member)?.as_str());
    create.id.or_else(in_body).ok_or_else(|| invalid("name", "is required, as a string"))
}

/// Adds an access rule to an API unless it has that very rule, together with the write `beside`. All other rules stay.
/// The rule names its user or group by id.
///
/// # Errors
/// As an update; 412 if something has changed meanwhile.
pub(crate) async fn add_rule(
    call: &Call<'_>,
    former: &Current,
    rule: &AccessRule,
    cause: Cause,
    beside: Write,
) -> Result<LogPosition, Error> {
    if former.api.access.contains(rule) {
        return Ok(call.write_all(vec![beside, former.unchanged(call)]).await?);
    }

    let before = former.item(call.app.views(), call.realm);
    quorate_crest::keep_version(call, key(call.realm, &former.api.name), before.content).await;

    let prepared = prepare_with_rule(call, former, rule, cause)?;
    let stored = prepared.store(call, vec![beside]).await?;
    stored.and(call.written.get()).ok_or_else(|| Error::stale(&former.api.name))
}

/// Checks that the file of an API could add a rule. Writes nothing.
///
/// # Errors
/// As an update.
pub(crate) fn check_may_add(call: &Call<'_>, former: &Current, rule: &AccessRule) -> Result<(), Error> {
    if former.api.access.contains(rule) {
        return Ok(());
    }
    let prepared = prepare_with_rule(call, former, rule, Cause::Approval)?;

    // Owners apply the file, so the holds count even if an administrator approves.
    let mut holds = Holds::of(OF_APIS, &removals::without_obsolete(call, &former.entry), call.app.format_level());
    let change = ApiChange::between(call, &former.api, &prepared.api, Cause::Approval);
    holds.removals().check(&change).map_err(|restored| Error::new(403, restored.to_string()))
}

fn prepare_with_rule(call: &Call<'_>, former: &Current, rule: &AccessRule, cause: Cause) -> Result<Prepared, Error> {
    let mut api = Api::clone(&former.api);
    api.access.push(rule.clone());
    // The API may have too many rules now.
    let api = parse(&api.name, &api.to_json())?;

    let mut binder = binder(call, Some(former));
    binder.note(rule);

    prepare(call, api, binder, Some(former), cause)
}

/// Stores the declaration in a request, as [`Prepared::store`] does.
async fn store_declaration(
    call: &Call<'_>,
    name: &str,
    content: &Object,
    former: Option<&Current>,
) -> Result<Option<Item>, Error> {
    let mut api = parse(name, &Value::Object(content.clone()))?;
    names::check_reuse(call, &api, former.map(|former| &*former.api))?;

    let mut binder = binder(call, former);
    binder.bind(&mut api);

    let mut declaration = api.to_json();
    let omissions = absent_names::omit(call, ObjectKind::Api, &mut declaration);
    if !omissions.is_empty() {
        api = parse(name, &declaration)?;
    }

    let prepared =
        prepare(call, api, binder, former, Cause::Declaration).map_err(|error| omissions.renumbered(error))?;
    if omissions.is_empty() {
        return prepared.store(call, Vec::new()).await;
    }

    // A document keeps the entries that a deletion has ended, so writing it without them would count as a change.
    let stored = match former.filter(|former| former.api.to_json() == prepared.api.to_json()) {
        Some(former) => Some(former.item(call.app.views(), call.realm)),
        None => prepared.store(call, Vec::new()).await?,
    };
    Ok(stored.map(|item| omissions.listed_in(item)))
}

/// A checked declaration, with the writes of its document, its policy set and its reservations.
struct Prepared {
    api: Api,
    writes: Vec<Write>,
    purpose: Purpose,
}

/// Makes all checks of a declaration that replaces `former`.
fn prepare(
    call: &Call<'_>,
    mut api: Api,
    binder: Binder<'_>,
    former: Option<&Current>,
    cause: Cause,
) -> Result<Prepared, Error> {
    let name = api.name.clone();
    let name = &*name;
    let (manager, former_api) = (Manager::of(call, Ownable::Api, Right::Modify), former.map(|former| &*former.api));
    let (owners, of_owners) = manager.next_owners(name, api.owners.take(), former.map(|former| &*former.entry))?;
    if let Some(limits) = manager.limits(name, &owners, former.map(|former| &*former.entry)) {
        limits.check_api(&api, former_api)?;
    }
    api.owners = Some(owners).filter(|owners| !owners.is_empty());
    let mut body = apis::body(call.app.views(), call.realm, &api);
    binder.record(&mut body);
    validation::check_storable(call, &api, &body)?;

    let stored = former.map(|former| removals::without_obsolete(call, &former.entry)).unwrap_or_default();
    let lists = |is_handover: bool| match former_api {
        Some(former) if !is_handover => ApiChange::between(call, former, &api, cause),
        _ => ApiChange::handover(call, &api),
    };
    if let Some(mut holds) = manager.next_holds(name, &stored, &body, lists)? {
        if let Some(former) = former_api {
            hosts::held::check_kept(&manager, &stored, former, &api, holds.later_addresses())?;
            removals::report_mode::check(&manager, &stored, former, &api)?;
        }
        body[HELD] = holds.to_json();
    }

    if former.is_some() {
        removals::ineffective::warn_of(call, &api, &new_removals(&stored, &body))?;
    }

    if let Some(former) = former_api {
        mappers::check_removal(call, former, Some(&api))?;
    }

    validation::check_scopes(call, &api, former_api)?;
    let mut references = validation::references(call, &api, of_owners)?;
    implementers::check(call, &api, former_api)?;
    validation::warn_of_expired(call, &api);
    validation::check_routes(call, &api, former_api)?;
    conditions::check_attributes(call, &api, former_api)?;
    conditions::warn_of_empty(call, &api);
    references.push(policy_sets::key_in(call.realm, name));

    let mut writes = Vec::new();
    if former.is_none() {
        writes.extend(deleted::on_api_creation(call, &manager, name)?);
        writes.push(api_sets::attach(call, name)?);
    }
    let when = former.map_or(Precondition::Absent, |former| Precondition::Revision(former.revision));
    writes.push(put(key(call.realm, name), when, &body, references, false));
    writes.extend(reservations::release(call.realm, former_api, Some(&api)));
    writes.extend(reservations::reserve(call, former_api, &api)?);
    writes.extend(restricted::check(call, name, former_api, Some(&api))?);
    writes.extend(hosts::claim(call, name, former_api, Some(&api))?);

    let ends_rule = former_api.is_some_and(|former| former.access.iter().any(|rule| !api.access.contains(rule)));
    let purpose = if ends_rule || adds_removal(&stored, &body) { Purpose::EndAccess } else { call.purpose.get() };
    Ok(Prepared { api, writes, purpose })
}

impl Prepared {
    /// Stores it together with `writes`, in one log entry. Returns `None` if one of the documents that were read for it has
    /// changed meanwhile.
    async fn store(self, call: &Call<'_>, mut writes: Vec<Write>) -> Result<Option<Item>, Error> {
        writes.extend(self.writes);

        match call.write_for(self.purpose, writes).await {
            Ok(revision) => Ok(Some(item(call.app.views(), call.realm, &self.api, revision))),
            Err(WriteError::Rejected(Rejection::Dangling(realm))) if realm.kind == Kind::Realm => {
                Err(Error::no_realm(&realm.id))
            }
            // The checks of the next attempt see the change, and name the field that it concerns.
            Err(WriteError::Rejected(
                Rejection::Exists(_) | Rejection::Missing(_) | Rejection::Stale { .. } | Rejection::Dangling(_),
            )) => Ok(None),
            Err(WriteError::Unavailable(Unavailable::TooLarge)) => Err(too_large()),
            Err(error) => Err(error.into()),
        }
    }
}

impl Resource for Apis {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Apis
    }

    fn permit(&self, call: &Call<'_>, id: Option<&str>, verb: &Verb) -> Result<(), Error> {
        let permitted = Manager::permit(call, Ownable::Api, id, verb);

        permitted.or_else(|denied| match verb {
            Verb::Action(name, content) if name == "explain" && explain::names_own_client(call, content) => Ok(()),
            _ => Err(denied),
        })
    }

    fn versioned(&self, realm: &RealmPath, id: &str) -> Option<DocumentKey> {
        Some(key(realm, id))
    }

    fn complete_version(&self, call: &Call<'_>, version: &mut Object, current: &Object) {
        Manager::of(call, Ownable::Api, Right::Modify).complete_version(version, current);
    }

    fn actions(&self) -> &'static [Action] {
        const {
            &[
                Action::new(
                    "explain",
                    Right::Explain,
                    "Says which scopes a client gets, or whether a request passes, and why",
                )
                .on_instance()
                .takes(named_schema::of::<schema::ApiQuestion>)
                .answers(named_schema::of::<schema::ApiExplanation>),
                plan::ACTION,
                Action::new("test", Right::Explain, "Runs the tests of the API")
                    .on_instance()
                    .answers(named_schema::of::<schema::ApiTestResults>),
                Action::new("proposeRules", Right::Explain, "Proposes access rules for the callers that were denied")
                    .on_instance()
                    .answers(named_schema::of::<schema::RuleProposal>),
                Action::new("inspectToken", Right::Explain, "Returns the type, owner and state of a token")
                    .takes(named_schema::of::<schema::TokenQuestion>)
                    .answers(named_schema::of::<schema::InspectedToken>),
                Action::new("reachable", Right::Explain, "The access rules of all APIs that apply to a `user`")
                    .takes(named_schema::of::<schema::UserQuestion>)
                    .answers(named_schema::of::<reach::ReachableApis<'static>>),
            ]
        }
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Collection)
            .titled("APIs", "APIs with their scopes, access rules and gateway routes")
            .written_and_shown(named_schema::of::<wire::Api>())
            .and(Operation::Patch)
            .error(429)
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        let name = new_name(&create)?;
        let mut retries = call.app.retries(&key(call.realm, name));
        loop {
            retries.next().await?;
            if let Some(Current { api, .. }) = Current::in_any_case(call, name) {
                return Err(match *api.name == *name {
                    true => create.taken(call, format!("The API `{name}` already exists.")),
                    false => {
                        invalid("name", format!("differs from that of the API `{}` only in letter case", api.name))
                    }
                });
            }
            if let Some(item) = store_declaration(call, name, create.content, None).await? {
                return Ok(item);
            }
        }
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        Ok(Current::named(call, id)?.item(call.app.views(), call.realm))
    }

    async fn update(&self, call: &Call<'_>, id: &str, content: &Object, when: &Match) -> Result<Item, Error> {
        let former = Current::named(call, id)?;
        unchanged(when, id, former.revision)?;
        // After a 412, the framework repeats the update if the caller named no revision.
        store_declaration(call, id, content, Some(&former)).await?.ok_or_else(|| Error::stale(id))
    }

    async fn patch(&self, call: &Call<'_>, id: &str, patch: &Patch, when: &Match) -> Result<Item, Error> {
        let normalize = |content: &Object| {
            let api = parse(id, &Value::Object(content.clone())).ok()?;
            let former = Current::named(call, id).ok()?;
            Some(object(binder(call, Some(&former)).normalized(api).to_json()))
        };
        handover::during(call, Ownable::Api, id, patch, patch::by_update(self, call, id, patch, when, normalize)).await
    }

    async fn delete(&self, call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
        let mut retries = call.app.retries(&key(call.realm, id));
        let mut is_set_in_use = false;
        loop {
            retries.next().await?;
            let former = Current::named(call, id)?;
            let manager = Manager::of(call, Ownable::Api, Right::Modify);
            manager.check_owner(id, &former.entry)?;
            let stored = removals::without_obsolete(call, &former.entry);
            manager.check_deletion(&stored)?;
            mappers::check_removal(call, &former.api, None)?;

            let mut writes = vec![delete(key(call.realm, id), unchanged(when, id, former.revision)?)];
            writes.extend(reservations::release(call.realm, Some(&former.api), None));
            writes.extend(restricted::check(call, id, Some(&former.api), None)?);
            writes.extend(hosts::claim(call, id, Some(&former.api), None)?);
            writes.extend(deleted::on_api_deletion(call, &manager, id, &stored));
            writes.extend(api_sets::detach(call, id).filter(|_| !is_set_in_use));

            let dependents = Dependents::of_deletion(call.app.views(), &key(call.realm, id));
            match call.write_all(writes).await {
                Ok(_) => {
                    dependents.warn(call);
                    return Ok(former.item(call.app.views(), call.realm));
                }
                Err(WriteError::Rejected(Rejection::Referenced { .. })) if !is_set_in_use => is_set_in_use = true,
                Err(WriteError::Rejected(Rejection::Exists(_) | Rejection::Missing(_) | Rejection::Stale { .. })) => {}
                Err(error) => return Err(error.into()),
            }
        }
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let deletions = UnfinishedDeletions::of(call.app.views());
        let (rows, query) = (call.app.rows(call.realm, Kind::Api), query.clone());
        let limit = Manager::of(call, Ownable::Api, Right::Read).into_limit();
        let views = call.app.views().clone();
        let realm = call.realm.clone();
        aside(move || {
            let visible = rows.iter().filter(|row| limit.as_ref().is_none_or(|limit| limit.own(&row.entry)));
            let items = visible.filter_map(|row| Some(Current::of(&row.entry, &deletions)?.item(&views, &realm)));
            let listing = query.answer(items, Names::Exact, Totals::Exact);
            listing.map(|listing| Listing { only_owned: limit.is_some(), ..listing })
        })
        .await?
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        let api = |id: &str| call.app.views().apis.named(call.realm, id).ok_or_else(|| unknown(id));
        let result = match (id, name) {
            (Some(id), "explain") => explain::explain(call, &*api(id)?, content).await,
            (Some(id), "plan") => {
                return Box::pin(plan::run(self, ObjectKind::Api, call, id, content)).await.map(Into::into);
            }
            (Some(id), "test") => test_run::run(call, &*api(id)?).await,
            (Some(id), "proposeRules") => proposal::propose(call, &api(id)?.without_restrictions()).await,
            (None, "inspectToken") => inspection::inspect(call, content).await,
            (None, "reachable") => Box::pin(reach::of_user(call, content)).await,
            _ => Err(Error::no_action(name)),
        };
        result.map(Into::into)
    }
}
