//! `{realm}/realm-audit/provisioning`: the SCIM clients of a realm with their last requests, and the checks of its LDAP
//! directories. AM has no such API.

use quorate_app::{
    audit::topic::timestamp,
    identity::base_url::{BaseUrl, RealmForm},
    state::{
        provisioned, realm_creation,
        scim_requests::{ScimLog, ScimRequest},
        views::Views,
    },
};
use quorate_authn::directory::account_check::progress::Progress;
use quorate_crest::{Call, Description, Error, Item, Operation, Resource, Shape};
use quorate_raft::RealmPath;
use quorate_rest::authorization::object;
use serde_json::{Value, json};
use std::sync::Arc;

/// The resource.
pub struct Provisioning;

/// Name of the member that holds the realm in a message to other nodes.
pub const INQUIRY: &str = "scimRequests";

/// Returns this node's records of a realm, without those of a deleted realm with the same path.
pub fn log_of_node(views: &Views, realm: &RealmPath) -> ScimLog {
    let mut log = views.scim_requests.of_realm(realm);

    // If the time is unreadable, any request could be one of a deleted realm.
    let created = realm_creation::time(views, realm).map_or(u64::MAX, Option::unwrap_or_default);
    for list in [&mut log.requests, &mut log.failures, &mut log.of_clients] {
        list.retain(|request| request.at >= created);
    }
    log.last_unauthorized.take_if(|at| *at < created);

    for (client, problems) in views.scim_problems.of_realm(realm) {
        let recent = problems.ignored.into_iter().filter(|(_, at)| at.unix_millis() >= created);
        log.ignored.insert(client, recent.map(|(name, _)| name).collect());
    }
    log
}

/// Returns the records of all nodes, and the ids of the nodes that did not respond.
async fn log_of_cluster(call: &Call<'_>) -> (ScimLog, Vec<u64>) {
    let mut log = log_of_node(call.app.views(), call.realm);
    let mut unreachable_nodes = Vec::new();

    for (node, response) in call.app.ask_others(json!({INQUIRY: call.realm})).await {
        match serde_json::from_value(response) {
            Ok(theirs) => log.merge(theirs),
            Err(_) => unreachable_nodes.push(node),
        }
    }
    (log, unreachable_nodes)
}

fn time(millis: u64) -> String {
    timestamp(millis.cast_signed())
}

fn request(served: &ScimRequest) -> Value {
    let ScimRequest { at, client, request, status, problem, .. } = served;

    json!({"time": time(*at), "client": client, "request": request, "status": status, "problem": problem})
}

fn client(id: &Arc<str>, log: &ScimLog) -> Value {
    let last = log.of_clients.iter().find(|served| served.client == *id);
    let ignored: Vec<&String> = log.ignored.get(id).into_iter().flatten().collect();

    let token_expires = last.and_then(|served| served.token_expires).map(time);

    json!({"id": id, "lastRequest": last.map(request), "tokenExpires": token_expires, "ignoredAttributes": ignored})
}

fn directory(progress: &Progress) -> Value {
    let completed = Some(progress.completed()).filter(|seconds| *seconds > 0);

    json!({
        "id": progress.source().id,
        "intervalSeconds": progress.interval().as_secs(),
        "lastCompleted": completed.map(|seconds| time(seconds * 1000)),
        "problem": progress.problem(),
    })
}

impl Resource for Provisioning {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Singleton)
            .titled("Provisioning", "SCIM clients with their last requests and failures, and the checks of directories")
            .can([Operation::Read])
    }

    async fn read(&self, call: &Call<'_>, _: &str) -> Result<Item, Error> {
        let (log, unreachable_nodes) = log_of_cluster(call).await;
        let base = BaseUrl::in_realm(call.app, call.realm, call.request);

        let clients = provisioned::clients(call.app.views(), call.realm);
        let checks = Progress::all(call.app);
        let directories = checks.iter().filter(|progress| progress.source().realm == *call.realm);

        let content = json!({
            "scimUrl": base.of_realm(provisioned::SCIM_PATH, call.realm, RealmForm::Long),
            "clients": clients.iter().map(|id| client(id, &log)).collect::<Value>(),
            "requests": log.requests.iter().map(request).collect::<Value>(),
            "failures": log.failures.iter().map(request).collect::<Value>(),
            "lastUnauthorized": log.last_unauthorized.map(time),
            "unreachableNodes": unreachable_nodes,
            "directories": directories.map(directory).collect::<Value>(),
        });
        Ok(Item::new("provisioning", None, object(content)))
    }
}
