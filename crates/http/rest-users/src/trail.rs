//! `realm-audit/trail?_action=search`: audit events of a realm from the files of all nodes, for its administrators. AM
//! has no such API.

pub mod failed_logins;

use futures_util::future::join;
use jiff::Timestamp;
use quorate_app::state::privileges::{Endpoint, Right};
use quorate_app::{
    audit::{
        Topic,
        topic::timestamp,
        trail::{Holders, TrailPage, TrailSearch, is_cursor},
    },
    state::{consensus::Unavailable, realm_creation},
};
use quorate_crest::{Action, Call, Description, Error, Object, Resource, Returned, Shape, Verb, named_schema};
use quorate_raft::RealmPath;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};
use tokio::sync::Semaphore;

/// Maximum size of the conditions, in bytes.
const MAX_BYTES: usize = 4096;

/// Limit of concurrent searches: each keeps a thread busy on every node.
static SEARCHES: Semaphore = Semaphore::const_new(4);

/// Audit trail of a realm.
pub struct AuditTrail;

/// One page of audit events.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
struct AuditEvents {
    /// The events, newest first.
    #[schemars(with = "Vec<Object>")]
    result: Vec<Value>,
    /// The `cursor` for the next page; `null` on the last one.
    #[schemars(extend("nullable" = true))]
    cursor: Option<String>,
    /// Whether every node has searched all of its files.
    complete: bool,
    /// Time before which events may have been removed; `null` if none was.
    #[schemars(extend("nullable" = true))]
    since: Option<String>,
    /// Ids of the nodes that did not respond.
    silent_nodes: Vec<u64>,
}

fn conditions(call: &Call<'_>, content: &Object) -> Result<TrailSearch, Error> {
    let content = Value::Object(content.clone());
    if content.to_string().len() > MAX_BYTES {
        return Err(Error::plain(413));
    }
    let mut search: TrailSearch =
        serde_json::from_value(content).map_err(|error| Error::bad_request(error.to_string()))?;
    search.realm = call.realm.as_str().to_owned();
    for name in &search.topics {
        name.parse::<Topic>().map_err(|error| Error::bad_request(format!("A topic {error}")))?;
    }
    for time in [&mut search.from, &mut search.to].into_iter().flatten() {
        let parsed =
            time.parse::<Timestamp>().map_err(|_| Error::bad_request("Write times as 2030-01-31T12:00:00Z"))?;
        *time = timestamp(parsed.as_millisecond());
    }
    if search.cursor.as_deref().is_some_and(|cursor| !is_cursor(cursor)) {
        return Err(Error::bad_request("The cursor is invalid. Send that of the previous page unchanged."));
    }

    let holders = |name: &str| Holders::of(call.app.views(), call.realm, name, search.to.as_deref());
    let object_holders = search.object.as_deref().and_then(holders);
    let person_holders = search.person.as_deref().and_then(holders);
    let from = search.from.clone().max(earliest(call, &search)?);

    Ok(TrailSearch { from, object_holders, person_holders, ..search })
}

/// Returns the time before which events belong to a deleted realm with the same path, if the search must leave them out.
fn earliest(call: &Call<'_>, search: &TrailSearch) -> Result<Option<String>, Error> {
    let created = |realm: &RealmPath| {
        realm_creation::time(call.app.views(), realm).map(|time| time.map(|at| timestamp(at.cast_signed())))
    };

    // A caller reads only what has happened since its own realm exists.
    let of_caller = created(call.signed_in()?.realm())?;

    // The events of a name are those of this realm's objects, unless the search ends before it was created.
    let has_name = search.object.is_some() || search.person.is_some();
    let of_name = created(call.realm)?.filter(|since| has_name && search.to.as_ref().is_none_or(|end| since <= end));

    Ok(of_caller.max(of_name))
}

/// The events of all nodes, in no order.
struct Found {
    page: TrailPage,
    silent_nodes: Vec<u64>,
}

impl Found {
    const fn is_complete(&self) -> bool {
        !self.page.is_partial && self.silent_nodes.is_empty()
    }
}

/// Searches the files of all nodes.
async fn run(call: &Call<'_>, search: TrailSearch) -> Result<Found, Error> {
    let _permit = SEARCHES.try_acquire().map_err(|_| Error::too_many_requests(1))?;
    let audit = call.app.audit().clone();
    let others = call.app.ask_others(json!({"trail": search}));
    let (own, others) = join(actix_web::web::block(move || audit.search(&search)), others).await;

    let mut page = own.map_err(|_| Error::from(Unavailable::Overloaded))?;
    let mut silent_nodes = Vec::new();
    for (id, answer) in others {
        match serde_json::from_value::<TrailPage>(answer) {
            Ok(theirs) => {
                page.is_partial |= theirs.is_partial;
                page.since = page.since.max(theirs.since);
                page.events.extend(theirs.events);
            }
            Err(_) => silent_nodes.push(id),
        }
    }
    Ok(Found { page, silent_nodes })
}

impl Resource for AuditTrail {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn actions(&self) -> &'static [Action] {
        const TEXT: &str = "Events by topics, object, person, transactionId, result, from, to and cursor; newest first";

        const {
            &[Action::new("search", Right::Read, TEXT)
                .takes(named_schema::of::<TrailSearch>)
                .answers(named_schema::of::<AuditEvents>)]
        }
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Singleton).titled("Audit trail", "Audit events of the realm, from all nodes").can([])
    }

    fn permit(&self, call: &Call<'_>, _: Option<&str>, _: &Verb) -> Result<(), Error> {
        call.permits(Endpoint::Configuration, &Verb::Read(None))
    }

    async fn action(&self, call: &Call<'_>, _: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        if name != "search" {
            return Err(Error::no_action(name));
        }

        let mut found = run(call, conditions(call, content)?).await?;
        let cursor = found.page.cut();

        let events = AuditEvents {
            complete: found.is_complete(),
            result: found.page.events,
            cursor,
            since: found.page.since,
            silent_nodes: found.silent_nodes,
        };
        Ok(json!(events).into())
    }
}
