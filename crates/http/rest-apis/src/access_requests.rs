//! `access-requests`: the owner of a client asks for an access rule, and an owner of the API decides. AM has no such API.
//!
//! A request never changes before its decision, so an approval grants what its approver has read, or the same for a
//! shorter time. It references its API
//! and its client, and is void once either is deleted. Only the record of an approval outlasts the client.
//!
//! | topic                                      | code        |
//! |--------------------------------------------|-------------|
//! | approval and rejection                     | `decision`  |
//! | who has made a request                     | `author`    |
//! | the rule as a line for a file              | `line`      |
//! | existing rules that an approval weakens    | `weakening` |
//! | who may approve, and delete an approval    | `approver`  |
//! | requests and responses                     | [`schema`]  |
//! | mail and events                            | [`notices`] |

mod approver;
mod author;
mod decision;
mod line;
pub mod notices;
pub mod schema;
pub(crate) mod stored;
mod weakening;

use crate::apis;
use quorate_app::{
    app::{delete, put},
    audit::topic::timestamp,
    state::{
        consensus::Unavailable,
        owners,
        privileges::{Endpoint, Right},
        references::{self, Binder},
        views::{Entry, Views},
    },
};
use quorate_base::host;
use quorate_crest::{
    Action, Call, Create, Description, Error, Item, Listing, Match, Object, Operation, Query, Resource, Returned,
    Shape, Totals, Verb, describe::Ids, named_schema, pointer::Names, unchanged,
};
use quorate_policy::api::{AccessRule, InvalidApi, RuleClient, wire};
use quorate_raft::{DocumentKey, FormatLevel, Kind, LogPosition, Precondition, RealmPath, Write};
use quorate_rest::{
    authorization::object,
    ownership::{Manager, Ownable, invalid},
};
use schema::{Approval, Catalog, CatalogEntry, NewAccessRequest, Rejection, Shown};
use serde::Deserialize;
use serde_json::{Value, json};
use std::sync::Arc;
use stored::{AccessRequest, Basis, Status};

/// Maximum number of requests of one caller's clients, and of a realm (G8).
const MAX_OF_CALLER: usize = 200;
const MAX_OF_REALM: usize = 20_000;

/// Time after its last change at which a request is deleted, in milliseconds.
const RETENTION: i64 = 90 * 24 * 3600 * 1000;

/// The resource `access-requests`.
pub struct AccessRequests;

impl AccessRequest {
    /// Reads a request, unless it is void or has outlived its retention.
    fn read(views: &Views, realm: &RealmPath, entry: &Entry) -> Option<Self> {
        let mut request = entry.glance(|json| Self::deserialize(json).ok())?;

        let changed = request.decision.as_ref().map_or(&request.requested_at, |decision| &decision.at);
        let is_recent = *changed > timestamp(views.now().unix_millis().cast_signed() - RETENTION);

        let [has_client, has_api] = request.parties(realm).map(|key| entry.document.references.contains(&key));
        let has_parties = has_api && (has_client || request.status == Status::Approved);
        request.client_deleted = !has_client;

        (is_recent && has_parties).then_some(request)
    }

    /// Returns the keys of its client and its API.
    fn parties(&self, realm: &RealmPath) -> [DocumentKey; 2] {
        [Ownable::Client.key(realm, &self.client), Ownable::Api.key(realm, &self.api)]
    }

    /// Formats it for a response. `apis` is the caller as a reader of APIs: only they see the rules that it weakens.
    fn into_item(mut self, call: &Call<'_>, apis: &Manager<'_>, id: &str, revision: LogPosition) -> Item {
        let shows_rules = self.status != Status::Rejected && !self.client_deleted && apis.manages_named(&self.api);
        let declared = call.app.views().apis.named(call.realm, &self.api).filter(|_| shows_rules);
        let weakens = declared.as_ref().map(|declared| weakening::weakened(&declared.api, &self.rule, now(call)));
        let weakens: Vec<AccessRule> = weakens.into_iter().flatten().cloned().collect();

        let weakens = references::shown(call.app.views(), call.realm, &weakens);
        self.rule = references::shown(call.app.views(), call.realm, &self.rule);

        // The lines that release 0.4 has stored lack some fields. That of a deleted client would name its successor.
        if let Some(decision) = self.decision.as_mut().filter(|decision| decision.source.is_some()) {
            decision.line = line::of(&self.rule).filter(|_| !self.client_deleted);
        }

        let client = call.app.views().entry(&Ownable::Client.key(call.realm, &self.client));
        let owners = client.filter(|_| !self.client_deleted).map(|client| owners::of(&client)).unwrap_or_default();
        let client_teams = owners.iter().filter(|owner| owner.is_team()).map(|team| team.parts().1.to_owned());

        let shown = Shown {
            api: self.api,
            client: self.client,
            rule: self.rule,
            status: self.status,
            requested_by: self.requested_by,
            requested_at: self.requested_at,
            decision: self.decision,
            client_deleted: wire::flag(self.client_deleted),
            weakens: wire::non_empty(weakens),
            client_teams: wire::non_empty(client_teams),
        };
        Item::new(id, Some(revision), object(wire::to_json(&shown)))
    }

    fn write(&self, call: &Call<'_>, id: &str, when: Precondition) -> Write {
        let mut references = self.parties(call.realm).to_vec();
        references.extend(self.basis.as_ref().and_then(|basis| basis.identity.clone()));
        put(key(call, id), when, &json!(self), references, false)
    }

    /// Whether both are for the same API, client and subject.
    fn has_caller_of(&self, other: &Self) -> bool {
        self.api == other.api && self.client == other.client && self.rule.subject == other.rule.subject
    }
}

/// Returns the caller as a reader of APIs.
fn api_reader<'c>(call: &'c Call<'c>) -> Manager<'c> {
    Manager::of(call, Ownable::Api, Right::Read)
}

fn now(call: &Call<'_>) -> i64 {
    call.app.views().now().unix_millis().cast_signed()
}

fn key(call: &Call<'_>, id: &str) -> DocumentKey {
    DocumentKey::new(call.realm, Kind::AccessRequest, id)
}

/// Returns a test of whether the caller has `right` for the API or the client of a request.
fn party<'c>(call: &'c Call<'c>, right: Right) -> impl Fn(&AccessRequest) -> bool + 'c {
    let (apis, clients) = (Manager::of(call, Ownable::Api, right), Manager::of(call, Ownable::Client, right));
    move |request| {
        apis.manages_named(&request.api) || (!request.client_deleted && clients.manages_named(&request.client))
    }
}

/// Returns a request that the caller may read, with its document.
fn find(call: &Call<'_>, id: &str) -> Result<(AccessRequest, Arc<Entry>), Error> {
    let entry = call.app.views().entry(&key(call, id)).ok_or_else(Error::not_found)?;
    let request = AccessRequest::read(call.app.views(), call.realm, &entry);
    let request = request.filter(party(call, Right::Read)).ok_or_else(Error::not_found)?;
    Ok((request, entry))
}

/// Validates the content of a new request.
fn parse(call: &Call<'_>, content: &Object) -> Result<AccessRequest, Error> {
    let required = |field: &str, problem: &str| invalid(InvalidApi { field: field.into(), problem: problem.into() });
    let mut fields = content.clone();
    let name = fields.remove("api");
    let name = name.as_ref().and_then(Value::as_str).ok_or_else(|| required("api", "is required"))?;
    let declared = call.app.views().apis.named(call.realm, name).ok_or_else(|| apis::unknown(name))?;

    // Changed here, so that the approver reads the same reason that a file can have.
    if let Some(Value::String(reason)) = fields.get_mut("reason") {
        *reason = line::without_placeholders(reason);
    }
    let mut rule = declared.api.parse_rule(&Value::Object(fields)).map_err(invalid)?;
    Binder::new(call.app.views(), call.realm, Vec::new()).bind(&mut rule);

    let RuleClient::Named(client) = &rule.client else { return Err(required("client", "is required")) };
    let clients = Manager::of(call, Ownable::Client, Right::Modify);
    if !clients.manages_named(client) {
        return Err(Error::new(403, "Access can be requested only for a client that exists, and that you own."));
    }
    if rule.reason.as_deref().is_none_or(|reason| reason.trim().is_empty()) {
        return Err(required("reason", "is required, so that the owners of the API can decide"));
    }
    if rule.has_expired(now(call)) {
        return Err(required("expires", "is in the past"));
    }
    let identity = apis::identity_of(call, &rule, "")?;

    let author = &call.signed_in()?.session.data;
    approver::check_author(&declared.api, &author.subject)?;

    let basis = Basis {
        identity: identity.filter(|_| call.app.format_level() >= FormatLevel::L6),
        weakened: weakening::digest(&weakening::weakened(&declared.api, &rule, now(call))),
    };
    Ok(AccessRequest {
        api: name.to_owned(),
        client: client.to_string(),
        rule,
        status: Status::Pending,
        requested_by: author.universal_id.to_string(),
        requested_at: timestamp(now(call)),
        decision: None,
        basis: Some(basis),
        client_deleted: false,
    })
}

/// Checks the limits for a new request, and returns the writes that delete some void ones.
fn make_room(call: &Call<'_>, new: &AccessRequest) -> Result<Vec<Write>, Error> {
    let (rows, mut void, mut own) = (call.app.rows(call.realm, Kind::AccessRequest), Vec::new(), 0);
    let clients = Manager::of(call, Ownable::Client, Right::Modify);
    let apis = Manager::of(call, Ownable::Api, Right::Modify);
    for row in rows.iter() {
        match AccessRequest::read(call.app.views(), call.realm, &row.entry) {
            None => void.push(delete(key(call, &row.id), Precondition::Any)),
            Some(other) if other.status == Status::Pending && other.has_caller_of(new) => {
                return Err(Error::new(
                    409,
                    format!("The request {} for this caller is pending. Delete it first.", row.id),
                ));
            }
            // The caller's team cannot delete what another team has approved.
            Some(other) if other.status == Status::Approved && !apis.manages_named(&other.api) => {}
            Some(other) => own += usize::from(other.client_deleted || clients.manages_named(&other.client)),
        }
    }
    let is_owner = clients.into_limit().is_some();
    if (is_owner && own >= MAX_OF_CALLER) || rows.len() - void.len() >= MAX_OF_REALM {
        return Err(Error::new(409, "There are too many access requests. Delete some that have been decided."));
    }
    void.truncate(100);
    Ok(void)
}

impl Resource for AccessRequests {
    fn shape(&self) -> Shape {
        Shape::Collection
    }

    fn endpoint(&self) -> Endpoint {
        Endpoint::Apis
    }

    fn actions(&self) -> &'static [Action] {
        const {
            &[
                Action::new("approve", Right::Modify, "Adds the rule, or returns its line if a file manages the API")
                    .on_instance()
                    .takes(named_schema::of::<Approval>)
                    .answers(named_schema::of::<Shown>),
                Action::new("reject", Right::Modify, "Rejects the request")
                    .on_instance()
                    .takes(named_schema::of::<Rejection>)
                    .answers(named_schema::of::<Shown>),
                Action::new("listApis", Right::Read, "Names, descriptions, scopes and teams of all APIs of the realm")
                    .answers(named_schema::of::<Catalog>),
            ]
        }
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Collection)
            .titled("Access requests", "Access rules that the owner of a client has requested")
            .can([Operation::Create, Operation::Read, Operation::Delete, Operation::Query])
            .ids(Ids::Server)
            .written(named_schema::of::<NewAccessRequest>())
            .shown(named_schema::of::<Shown>())
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, verb: &Verb) -> Result<(), Error> {
        // The actions concern APIs, so a privilege for clients does not cover them.
        if call.is_declared_action(verb) {
            return Manager::permit(call, Ownable::Api, None, verb);
        }

        Manager::permit(call, Ownable::Client, None, verb).or_else(|_| Manager::permit(call, Ownable::Api, None, verb))
    }

    async fn create(&self, call: &Call<'_>, create: Create<'_>) -> Result<Item, Error> {
        if create.id.is_some() {
            return Err(Error::unsupported());
        }
        if call.app.format_level() < FormatLevel::L5 {
            return Err(Unavailable::FormatLevel.into());
        }
        let (request, id) = (parse(call, create.content)?, format!("{:032x}", host::random_id()));
        let writes = [vec![request.write(call, &id, Precondition::Absent)], make_room(call, &request)?].concat();
        let revision = call.write_all(writes).await?;
        Ok(request.into_item(call, &api_reader(call), &id, revision))
    }

    async fn read(&self, call: &Call<'_>, id: &str) -> Result<Item, Error> {
        let (request, entry) = find(call, id)?;
        Ok(request.into_item(call, &api_reader(call), id, entry.document.revision))
    }

    async fn delete(&self, call: &Call<'_>, id: &str, when: &Match) -> Result<Item, Error> {
        let (request, entry) = find(call, id)?;
        if !party(call, Right::Modify)(&request) {
            return Err(Error::insufficient_privileges());
        }
        if request.status == Status::Approved {
            approver::check_deletion(call, &request)?;
        }

        // It may be approved meanwhile.
        call.write(delete(key(call, id), unchanged(when, id, entry.document.revision)?)).await?;
        Ok(request.into_item(call, &api_reader(call), id, entry.document.revision))
    }

    async fn query(&self, call: &Call<'_>, query: &Query) -> Result<Listing, Error> {
        let (rows, is_party) = (call.app.rows(call.realm, Kind::AccessRequest), party(call, Right::Read));
        let apis = api_reader(call);
        let items = rows.iter().filter_map(|row| {
            let request = AccessRequest::read(call.app.views(), call.realm, &row.entry).filter(&is_party)?;
            Some(request.into_item(call, &apis, &row.id, row.entry.document.revision))
        });
        let only_owned = !call.may(Endpoint::Apis, Right::Read) && !call.may(Endpoint::Agents, Right::Read);

        Ok(Listing { only_owned, ..query.answer(items, Names::Exact, Totals::Exact)? })
    }

    async fn action(&self, call: &Call<'_>, id: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        match (id, name) {
            (Some(id), "approve") => decision::decide(call, id, Status::Approved, content).await.map(Into::into),
            (Some(id), "reject") => decision::decide(call, id, Status::Rejected, content).await.map(Into::into),
            (None, "listApis") => {
                let mut apis = call.app.views().apis.in_realm(call.realm);
                apis.sort_by(|one, other| one.api.name.cmp(&other.api.name));

                let result = apis.iter().map(|declared| CatalogEntry::of(&declared.api)).collect();
                Ok(json!(Catalog { result }).into())
            }
            _ => Err(Error::no_action(name)),
        }
    }
}
