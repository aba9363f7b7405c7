//! `/json/global-config/trials`: tries configuration changes on a copy of the state ([`crate::app::trial`]). AM has no
//! such API.
//!
//! | request                        | response                                                                  |
//! |--------------------------------|---------------------------------------------------------------------------|
//! | `POST …/trials?_action=create` | 201 and the `_id` of a new trial                                          |
//! | `… /trials/{id}/{path}`        | response of `/json/{path}` on the copy; `GET`, `PUT` and some `POST` only |
//! | `DELETE …/trials/{id}`         | 200; an unused trial expires                                              |
//!
//! Callers with any administrative privilege in the top-level realm may start a trial. Within it they have the same
//! privileges as outside. Only the session that started a trial can use it.

use crate::{
    app::{AppState, trial::NotBegun},
    crest::{Error, Params},
    identity::caller::{self, SessionStorage},
};
use actix_web::{HttpRequest, HttpResponse, http::Method};
use serde_json::json;

/// Path of trials, below `/json`.
pub const PATH: &str = "/global-config/trials";

/// Error message for an unknown trial.
pub const ENDED: &str = "This node has no such trial.";

/// First path elements of the resources that a trial supports. Logins and policy decisions are not supported.
const CONFIGURED: [&str; 9] = [
    "applications",
    "global-config",
    "groups",
    "node-designer",
    "policies",
    "realm-config",
    "resourcetypes",
    "scripts",
    "users",
];

/// Supported actions: those that create or describe something.
const ACTIONS: [&str; 7] =
    ["create", "getAllTypes", "getCreatableTypes", "getType", "nextdescendents", "schema", "template"];

/// Request for trials.
#[derive(Debug, PartialEq, Eq)]
pub enum TrialRequest<'p> {
    /// Start a trial.
    Begin,
    /// End a trial.
    End(&'p str),
    /// Request a resource in a trial: id and path.
    Within(&'p str, &'p str),
}

/// Parses a path below `/json`; `None` if it is not about trials.
pub fn asked(path: &str) -> Option<TrialRequest<'_>> {
    let rest = path.strip_prefix(PATH)?;
    let id = match rest.strip_prefix('/') {
        Some(id) => id,
        None => return rest.is_empty().then_some(TrialRequest::Begin),
    };
    Some(match id.find('/') {
        Some(end) => TrialRequest::Within(id.get(..end)?, id.get(end..)?),
        None if id.is_empty() => TrialRequest::Begin,
        None => TrialRequest::End(id),
    })
}

async fn caller(app: &AppState, request: &HttpRequest) -> Result<caller::Caller, Error> {
    caller::authenticated(app, request).await?.ok_or_else(Error::unauthenticated)
}

/// Returns the state of a trial that the caller's session started.
///
/// # Errors
/// 401 without a session, 404 for a trial that has ended or belongs to another session.
pub async fn find(app: &AppState, request: &HttpRequest, id: &str) -> Result<AppState, Error> {
    let owner = caller(app, request).await?.hash;
    app.trials().find(id, &owner).ok_or_else(|| Error::new(404, ENDED))
}

/// Starts or ends a trial.
///
/// # Errors
/// 401, 403, 404; 503 if too many trials are running.
pub async fn manage(app: &AppState, request: &HttpRequest, asked: &TrialRequest<'_>) -> Result<HttpResponse, Error> {
    let caller = caller(app, request).await?;
    let action = Params::parse(request.query_string())?;
    match asked {
        TrialRequest::Begin if *request.method() == Method::POST && action.get("_action") == Some("create") => {
            if caller.privileges_in(caller.realm()).is_empty() {
                return Err(Error::insufficient_privileges());
            }
            let session = (caller.kept == SessionStorage::ByCluster).then(|| caller.session.data.clone());
            match app.trials().begin(app, caller.hash, session).await {
                Ok(id) => Ok(HttpResponse::Created().json(json!({"_id": id}))),
                Err(NotBegun::Unavailable(unavailable)) => Err(unavailable.into()),
                Err(error) => Err(Error::new(503, error.to_string())),
            }
        }
        TrialRequest::End(id) if *request.method() == Method::DELETE => match app.trials().end(id, &caller.hash) {
            true => Ok(HttpResponse::Ok().json(json!({"_id": id}))),
            false => Err(Error::new(404, ENDED)),
        },
        _ => Err(Error::unsupported()),
    }
}

/// Checks that a trial supports a request. `endpoint` is its path without the realm.
///
/// # Errors
/// 501 if it does not.
pub fn check(endpoint: &str, request: &HttpRequest) -> Result<(), Error> {
    let params = Params::parse(request.query_string())?;
    let first = endpoint.split('/').next().unwrap_or_default();
    let may = match *request.method() {
        Method::GET | Method::PUT => true,
        Method::POST => params.get("_action").is_none_or(|action| ACTIONS.contains(&action)),
        _ => false,
    };
    let is_configured = CONFIGURED.iter().any(|known| known.eq_ignore_ascii_case(first));
    if may && is_configured { Ok(()) } else { Err(Error::unsupported()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::rest::testing::Rig;
    use serde_json::Value;

    #[test]
    fn paths_of_trials() {
        assert_eq!(asked("/global-config/trials"), Some(TrialRequest::Begin));
        assert_eq!(asked("/global-config/trials/a"), Some(TrialRequest::End("a")));
        assert_eq!(
            asked("/global-config/trials/a/realms/root/users/b"),
            Some(TrialRequest::Within("a", "/realms/root/users/b"))
        );
        assert_eq!(asked("/global-config/trialsome"), None);
        assert_eq!(asked("/global-config/realms"), None);
    }

    async fn begin(rig: &Rig) -> String {
        let begun = rig.send("POST", "/global-config/trials?_action=create", json!({})).await;
        assert_eq!(begun.status, 201, "{}", begun.text);
        format!("/global-config/trials/{}", begun.json["_id"].as_str().expect("an id"))
    }

    #[actix_web::test]
    async fn a_trial_decides_as_in_earnest_and_changes_nothing() {
        let rig = Rig::new().await;
        rig.realm("alpha").await;
        let trial = begin(&rig).await;
        let beta = json!({"name": "beta", "parentPath": "/alpha", "active": true, "aliases": []});
        let create = format!("{trial}/global-config/realms?_action=create");
        assert_eq!(rig.send("POST", &create, beta.clone()).await.status, 201);
        assert_eq!(rig.send("POST", &create, beta).await.status, 409, "it is there now");
        // The policy refers to an unknown policy set, so it is refused as usual.
        let policy = json!({"name": "p", "applicationName": "nowhere", "resources": ["*"], "actionValues": {}});
        let path = "/realms/root/realms/alpha/realms/beta/policies/p";
        let tried = rig.send("PUT", &format!("{trial}{path}"), policy.clone()).await;
        assert!(tried.status == 400 || tried.status == 404, "{}", tried.text);
        let user = json!({"username": "ann", "userpassword": "correct horse"});
        let ann = "/realms/root/realms/alpha/users/ann";
        assert_eq!(rig.send("PUT", &format!("{trial}{ann}"), user.clone()).await.status, 201);
        assert_eq!(rig.get(&format!("{trial}{ann}")).await.json["username"], "ann");
        assert_eq!(rig.get(ann).await.status, 404, "nobody else sees it");
        assert_eq!(rig.get("/global-config/realms?_queryFilter=true").await.json["resultCount"], 2);
        assert_eq!(rig.send("PUT", ann, user).await.status, 201);

        assert_eq!(rig.get(&format!("{trial}/node-designer/node-type?_queryFilter=true")).await.status, 200);

        // Logins, decisions and deletions are not supported.
        for (method, path) in [
            ("POST", "/realms/root/authenticate"),
            ("POST", "/realms/root/users?_action=idFromSession"),
            ("POST", "/realms/root/users/amAdmin?_action=changePassword"),
            ("POST", "/realms/root/policies?_action=evaluate"),
            ("DELETE", "/realms/root/realms/alpha/users/ann"),
            ("GET", "/serverinfo/*"),
        ] {
            let refused = rig.send(method, &format!("{trial}{path}"), json!({})).await;
            assert!([404, 501].contains(&refused.status), "{method} {path}: {}", refused.text);
        }
        assert_eq!(rig.admin("DELETE", &trial).go().await.status, 200);
        assert_eq!(rig.get(&format!("{trial}{ann}")).await.error(), (404, ENDED));
    }

    #[actix_web::test]
    async fn trials_are_few_and_their_owners_own() {
        let rig = Rig::new().await;
        rig.user("/realms/root", "ann").await;
        rig.user("/realms/root", "bob").await;
        rig.group("/realms/root", "helpers", &["ann"], &["PolicyAdmin"]).await;
        let root = quorate_raft::RealmPath::root();
        let [ann, bob] = ["ann", "bob"].map(|name| rig.session(&root, quorate_raft::Kind::User, name));
        let (ann, bob) = (ann.await, bob.await);
        let create = |session: String| {
            let request = rig.ask("POST", "/global-config/trials?_action=create").session(&session);
            request.json_owned(json!({}))
        };
        assert_eq!(create(bob.clone()).await.status, 403, "he administers nothing");
        rig.realm("alpha").await;
        rig.user("/realms/root/realms/alpha", "cleo").await;
        rig.group("/realms/root/realms/alpha", "helpers", &["cleo"], &["RealmAdmin"]).await;
        let cleo = rig.session(&"/alpha".into(), quorate_raft::Kind::User, "cleo").await;
        let hers = create(cleo.clone()).await;
        assert_eq!(hers.status, 201, "administrators of other realms have trials, too: {}", hers.text);
        let path = format!("/global-config/trials/{}", hers.json["_id"].as_str().expect("an id"));
        assert_eq!(rig.ask("DELETE", &path).session(&cleo).go().await.status, 200);
        let begun = create(ann.clone()).await;
        assert_eq!(begun.status, 201, "{}", begun.text);
        let trial = format!("/global-config/trials/{}", begun.json["_id"].as_str().expect("an id"));
        let users = format!("{trial}/realms/root/users?_queryFilter=true");
        assert_eq!(rig.ask("GET", &users).session(&ann).go().await.status, 403, "she may no more than outside");
        let sets = format!("{trial}/realms/root/applications?_queryFilter=true");
        assert_eq!(rig.ask("GET", &sets).session(&ann).go().await.status, 200);
        assert_eq!(rig.get(&sets).await.error(), (404, ENDED), "it is hers");
        assert_eq!(rig.ask("GET", &sets).go().await.status, 401);
        assert_eq!(rig.admin("DELETE", &trial).go().await.error(), (404, ENDED));
        begin(&rig).await;
        let full = rig.send("POST", "/global-config/trials?_action=create", json!({})).await;
        assert_eq!(full.error(), (503, "2 trials are running on this node: wait for one to end"));
        assert_eq!(full.json["result"], Value::Null);
    }
}
