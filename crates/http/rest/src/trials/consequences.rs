//! `trials/{id}?_action=plan`: what the writes of a trial mean together, beyond the objects that they change.

use crate::{
    agents::numbered_subject,
    dependents::{self, Dependents},
    planned_restrictions::PlannedRestriction,
};
use actix_web::{HttpRequest, HttpResponse, web::Payload};
use quorate_app::{
    app::AppState,
    identity::{
        caller::Caller,
        realms::{self, InPath},
    },
    state::privileges::{Endpoint, Right},
};
use quorate_crest::{Error, body};
use quorate_policy::api::comparison::{Dependent, ObjectKind, ObjectName};
use quorate_raft::RealmPath;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Maximum number of objects in a request.
const MAX_OBJECTS: usize = 1000;

#[derive(Deserialize)]
struct Question {
    realm: String,
    objects: Vec<ObjectName>,
    /// Further objects, of kinds that release 0.6 would reject. Their results follow those of the others.
    #[serde(default)]
    others: Vec<ObjectName>,
}

/// The result for one object. It is empty if the caller may not read the object.
#[derive(Default, Serialize)]
struct Consequences {
    dependents: Vec<Dependent>,
    /// What its author would not expect.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    notes: Vec<String>,
}

/// Compares the `cluster` with the trial's `copy`.
pub(super) async fn respond(
    cluster: &AppState,
    copy: &AppState,
    caller: &Caller,
    request: &HttpRequest,
    payload: Payload,
) -> Result<HttpResponse, Error> {
    let content = body::object(&body::read(payload).await?)?;
    let question = Question::deserialize(Value::Object(content));
    let mut question = question.map_err(|_| Error::bad_request("Send a realm, and objects with kind and name."))?;
    question.objects.append(&mut question.others);
    Error::at_most("a request", question.objects.len(), MAX_OBJECTS, "objects")?;

    let (objects, restrictions) =
        match realms::resolve(copy, request, &InPath::Absolute(question.realm.as_str().into()), None).await {
            Ok(realm) => of_objects(cluster, copy, caller, &realm, &question.objects),
            // The trial has already rejected each write to this realm.
            Err(_) => Default::default(),
        };

    let caller = caller.session.data.universal_id.to_string();
    Ok(HttpResponse::Ok().json(json!({"caller": caller, "objects": objects, "restrictions": restrictions})))
}

fn of_objects(
    cluster: &AppState,
    copy: &AppState,
    caller: &Caller,
    realm: &RealmPath,
    objects: &[ObjectName],
) -> (Vec<Consequences>, BTreeSet<PlannedRestriction>) {
    let memberships = caller.memberships(cluster.views(), realm);
    let mut restrictions = BTreeSet::new();

    let consequences = |ObjectName { kind, name }: &ObjectName| {
        let key = dependents::key(cluster.views(), realm, *kind, name);
        let before = cluster.views().entry(&key);
        let after = copy.views().entry(&key);

        let may_read = |endpoint| caller.may(endpoint, Right::Read, realm);
        let is_privileged = match kind {
            ObjectKind::Api | ObjectKind::Restriction => may_read(Endpoint::Apis),
            // A platform client deletes the clients of pipelines.
            ObjectKind::Client => may_read(Endpoint::Agents) || (after.is_none() && may_read(Endpoint::Platform)),
            ObjectKind::Group | ObjectKind::Team | ObjectKind::WorkloadIssuer => may_read(Endpoint::Platform),
        };
        let is_owner = *kind != ObjectKind::Group && before.iter().chain(&after).any(|entry| memberships.own(entry));
        if !is_owner && !is_privileged {
            return Consequences::default();
        }

        restrictions.extend(PlannedRestriction::all_of(copy.views(), &key));

        let notes = before.is_none().then(|| numbered_subject::note(copy.views(), &key)).flatten();
        let dependents = match (before, after) {
            (Some(_), None) => Dependents::of_deletion(cluster.views(), &key),
            (before, Some(after)) if before.as_ref().is_none_or(|it| it.document.body != after.document.body) => {
                Dependents::of_update(cluster.views(), &key)
            }
            _ => Dependents::default(),
        };
        Consequences { dependents: dependents.affected_in(copy.views()), notes: Vec::from_iter(notes) }
    };

    let objects = objects.iter().map(consequences).collect();
    (objects, restrictions)
}
