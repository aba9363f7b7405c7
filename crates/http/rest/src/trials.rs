//! `/json/global-config/trials`: tries configuration changes on a copy of the state ([`quorate_app::app::staging_copy`]). AM has no
//! such API.
//!
//! | request                        | response                                                                  |
//! |--------------------------------|---------------------------------------------------------------------------|
//! | `POST …/trials?_action=create` | 201 and the `_id` of a new trial                                          |
//! | `… /trials/{id}/{path}`        | response of `/json/{path}` on the copy; `GET`, `PUT` and some `POST` only |
//! | `DELETE …/trials/{id}`         | 200; an unused trial expires                                              |
//!
//! A trial of files begins with `purpose=plan` or `purpose=apply`. It supports `DELETE` within realms, and three actions:
//!
//! | request                              | response                                                       |
//! |--------------------------------------|----------------------------------------------------------------|
//! | `POST …/trials/{id}?_action=changes` | the `documents` that the latest write in the trial has changed |
//! | `POST …/trials/{id}?_action=plan`    | the dependents and restrictions of some `objects` of a `realm` |
//! | `POST …/trials/{id}?_action=commit`  | 200 if the cluster has made all changes; 409 if it made none   |
//!
//! It shows whether a secret is the stored one. So only administrators of the top-level realm may use it for everything;
//! owners, and the administrators of other realms, are limited to what API files declare.
//!
//! A token that can only read may use `purpose=readOnlyPlan`, which has the same limit for everybody (ADR 71).
//!
//! Callers with any administrative privilege or team may start a dry run. Within a trial they have the same
//! privileges as outside. Only the session that started a trial can use it, through any node
//! ([`forwarding`]).

mod consequences;
pub mod forwarding;

use crate::routes::require_caller;
use actix_web::{HttpRequest, HttpResponse, http::Method, web::Payload};
use quorate_app::{
    app::{
        AppState, WriteError,
        settling::permit_reuse::{self, Realms},
        staged::MAX_STAGED_BYTES,
        staging_copy::{Authority, ENDED, NotBegun, PATH, Purpose, StagingState, queue::Party, writes::StagingWrites},
    },
    guards::Writer,
    identity::{
        access_token::TokenRights,
        caller::{Caller, SessionStorage},
    },
    request::answered_as,
    state::{
        applied,
        consensus::Unavailable,
        owners::Memberships,
        records::{Record, apis::HostClaims},
    },
};
use quorate_base::text::file::Size;
use quorate_crest::{Error, Params};
use quorate_files::SecretChange;
use quorate_raft::{DocumentKey, Kind, RealmPath, Rejection};
use serde_json::{Value, json};

/// First path elements of the resources that a trial supports. Logins and policy decisions are not supported.
const CONFIGURED: [&str; 13] = [
    "apis",
    "applications",
    "global-config",
    "groups",
    "node-designer",
    "policies",
    "realm-config",
    "resourcetypes",
    "restrictions",
    "scripts",
    "teams",
    "users",
    "workload-issuers",
];

/// Endpoints of the objects that API files declare, and of their record.
const DECLARED: [&str; 7] =
    ["apis", "groups", "realm-config/agents/OAuth2Client", applied::PATH, "restrictions", "teams", "workload-issuers"];

/// Supported actions: those that create or describe something.
const ACTIONS: [&str; 8] =
    ["create", "getAllTypes", "getCreatableTypes", "getType", "nextdescendents", "plan", "schema", "template"];

/// Request for trials.
#[derive(Debug, PartialEq, Eq)]
pub enum StagingRequest<'p> {
    /// Start a trial.
    Begin,
    /// End a trial, or act on it.
    One(&'p str),
    /// Request a resource in a trial: id and path.
    Within(&'p str, &'p str),
}

/// Parses a path below `/json`; `None` if it is not about trials.
pub fn asked(path: &str) -> Option<StagingRequest<'_>> {
    let rest = path.strip_prefix(PATH)?;
    let id = match rest.strip_prefix('/') {
        Some(id) => id,
        None => return rest.is_empty().then_some(StagingRequest::Begin),
    };
    Some(match id.find('/') {
        Some(end) => StagingRequest::Within(id.get(..end)?, id.get(end..)?),
        None if id.is_empty() => StagingRequest::Begin,
        None => StagingRequest::One(id),
    })
}

/// Returns the state of a trial that the caller's session started.
///
/// # Errors
/// 401 without a session, 404 for a trial that has ended or belongs to another session.
pub async fn find(app: &AppState, request: &HttpRequest, id: &str) -> Result<StagingState, Error> {
    let (_, owner) = require_caller(app, request).await?;
    app.staging_copies().find(id, &authority(app, &owner)).ok_or_else(|| Error::new(404, ENDED))
}

/// Starts or ends a trial, or acts on it.
///
/// # Errors
/// 401, 403, 404; 503 if too many trials are running.
pub async fn manage(
    app: &AppState,
    request: &HttpRequest,
    payload: Payload,
    asked: &StagingRequest<'_>,
) -> Result<HttpResponse, Error> {
    let (state, caller) = require_caller(app, request).await?;
    let action = Params::parse(request.query_string())?;
    match asked {
        StagingRequest::Begin if *request.method() == Method::POST && action.get("_action") == Some("create") => {
            let named = action.get("purpose").unwrap_or(Purpose::DryRun.name());
            let known = [Purpose::DryRun, Purpose::Plan, Purpose::ReadOnlyPlan, Purpose::Apply];
            let purpose = known.into_iter().find(|it| it.name() == named);
            let purpose =
                purpose.ok_or_else(|| Error::bad_request("The purpose is dryRun, plan, readOnlyPlan or apply"))?;
            permit(app, &caller, purpose)?;
            if purpose == Purpose::Apply {
                // A repeated apply finds no difference, and commits nothing.
                permit_reuse::note_change(app.views(), Realms::Within(caller.realm().clone()));
            }

            let session = (caller.kept == SessionStorage::ByCluster).then(|| caller.session.data.clone());
            match app.staging_copies().begin(state, authority(app, &caller), session, purpose).await {
                Ok(id) => Ok(HttpResponse::Created().json(json!({"_id": id}))),
                Err(error) => Err(not_begun(error)),
            }
        }
        StagingRequest::One(id) if *request.method() == Method::POST => {
            let trial = find(app, request, id).await?;
            permit(app, &caller, trial.purpose)?;
            match (action.get("_action"), &trial.writes) {
                (Some("changes"), Some(writes)) => {
                    let changed = writes.of_latest(&trial.app).into_iter();
                    let documents = changed.map(|(key, difference)| {
                        let before = writes.original(&key);
                        let after = trial.app.views().entry(&key);
                        let after = after.as_ref().map(|entry| &*entry.document);
                        let secret = SecretChange::between(key.kind, before.as_deref(), after, &difference);

                        json!({"name": applied::name(&key), "secrets": difference.secrets, "secretChange": secret})
                    });
                    Ok(HttpResponse::Ok().json(json!({"documents": Value::from_iter(documents)})))
                }
                (Some("plan"), Some(_)) => consequences::respond(app, &trial.app, &caller, request, payload).await,
                (Some("commit"), Some(writes)) if trial.purpose == Purpose::Apply => {
                    // Ended first, so that a repeated request cannot commit it again.
                    if !app.staging_copies().end(id, &caller.hash) {
                        return Err(Error::new(404, ENDED));
                    }
                    commit(app, &caller, &trial.app, writes).await.map_err(not_committed)?;
                    Ok(HttpResponse::Ok().json(json!({"_id": id})))
                }
                _ => Err(Error::unsupported()),
            }
        }
        StagingRequest::One(id) if *request.method() == Method::DELETE => {
            match app.staging_copies().end(id, &caller.hash) {
                true => Ok(HttpResponse::Ok().json(json!({"_id": id}))),
                false => Err(Error::new(404, ENDED)),
            }
        }
        _ => Err(Error::unsupported()),
    }
}

/// Makes the writes of a trial in the cluster. If only the document of a shared host has changed, it is merged again.
async fn commit(app: &AppState, caller: &Caller, copy: &AppState, writes: &StagingWrites) -> Result<(), WriteError> {
    let own = writes.for_cluster(copy);
    let purpose = writes.purpose(copy);
    let mut retries = app.retries(HostClaims::PREFIX);
    retries.next().await?;

    loop {
        // These come first, so that the log has nothing to undo if it rejects them.
        let mut all = writes.of_hosts(copy, app)?;
        all.extend_from_slice(&own);

        let result = app.commit_trial(Writer::Caller(caller), all, &caller.payer(), purpose).await;
        let is_host_changed = matches!(
            &result,
            Err(WriteError::Rejected(Rejection::Exists(key) | Rejection::Missing(key) | Rejection::Stale { key, .. }))
                if HostClaims::is_at(key)
        );
        if !is_host_changed || retries.next().await.is_err() {
            return result;
        }
    }
}

pub(crate) fn authority(app: &AppState, caller: &Caller) -> Authority {
    let realm = caller.realm();
    let is_delegate = !caller.administers(realm);
    let memberships = if is_delegate { caller.memberships(app.views(), realm) } else { Memberships::default() };

    let party = match memberships.teams.first() {
        Some(team) => Party::Delegate(DocumentKey::new(realm, Kind::Team, &team.name)),
        None if is_delegate => Party::Delegate(caller.session.data.subject.clone()),
        None if caller.administers(&RealmPath::root()) => Party::Operators,
        None => Party::Administrators(realm.clone()),
    };
    Authority { key: caller.hash, privileges: caller.privileges, memberships, party }
}

pub(crate) fn not_begun(error: NotBegun) -> Error {
    match error {
        NotBegun::Unavailable(unavailable) => unavailable.into(),
        other => Error::new(503, other.to_string()),
    }
}

/// Whether a caller may plan and apply files, as far as its token allows.
pub fn may_use_files(app: &AppState, caller: &Caller) -> bool {
    caller.administers(caller.realm()) || caller.memberships(app.views(), caller.realm()).manage_anything(app.views())
}

fn permit(app: &AppState, caller: &Caller, purpose: Purpose) -> Result<(), Error> {
    let has_scope = caller.token != Some(TokenRights::Read) || purpose == Purpose::ReadOnlyPlan;
    let has_right = match purpose {
        Purpose::DryRun => caller.has_duties(app.views()),
        Purpose::Plan | Purpose::ReadOnlyPlan | Purpose::Apply => may_use_files(app, caller),
    };

    if has_scope && has_right { Ok(()) } else { Err(Error::insufficient_privileges()) }
}

/// Returns the error for a commit. The copy has accepted each write, so a refusal means that the cluster has changed since.
fn not_committed(error: WriteError) -> Error {
    match error {
        WriteError::Rejected(
            Rejection::Exists(key)
            | Rejection::Missing(key)
            | Rejection::Dangling(key)
            | Rejection::Stale { key, .. }
            | Rejection::Referenced { by: key, .. },
        ) => Error::new(409, format!("{} was changed since the trial began: try again", applied::name(&key))),
        WriteError::Unavailable(Unavailable::TooLarge) => {
            let most = Size(MAX_STAGED_BYTES as u64);
            Error::new(
                413,
                format!("A realm changes by at most {most} at once, and by 2 MiB until `quorate cluster upgrade`"),
            )
        }
        other => other.into(),
    }
}

/// Lets a request into a trial, if the trial supports it. `endpoint` is its path without the realm.
///
/// # Errors
/// 501 if it does not; 403 if only other callers may use it there.
pub fn admit(trial: &StagingState, endpoint: &str, request: &HttpRequest) -> Result<(), Error> {
    let params = Params::parse(request.query_string())?;
    let first = endpoint.split('/').next().unwrap_or_default();
    let method = answered_as(request);
    let may = match *method {
        Method::GET | Method::PUT => true,
        Method::POST if first == "apis" && params.get("_action") == Some("test") => true,
        Method::POST => params.get("_action").is_none_or(|action| ACTIONS.contains(&action)),
        Method::DELETE => trial.purpose != Purpose::DryRun && !first.eq_ignore_ascii_case("global-config"),
        _ => false,
    };
    let is_configured = CONFIGURED.iter().any(|known| known.eq_ignore_ascii_case(first));
    if !may || !is_configured {
        return Err(Error::unsupported());
    }
    let is_below =
        |known: &&str| endpoint.strip_prefix(known).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
    if trial.purpose == Purpose::ReadOnlyPlan && !DECLARED.iter().any(is_below) {
        return Err(Error::new(
            403,
            "A read-only plan covers only what API files declare. Use the scope quorate:write.",
        ));
    }
    if trial.is_limited && !DECLARED.iter().any(is_below) {
        let message = "Only RealmAdmin of the top-level realm plans and applies other objects than APIs, clients, groups, \
                       teams, restrictions and workload issuers. Use `quorate import` for them.";
        return Err(Error::new(403, message));
    }
    let may_write = method != Method::GET && params.get("_action").is_none_or(|action| action == "create");
    if let Some(writes) = trial.writes.as_ref().filter(|_| may_write) {
        writes.begin_request();
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_of_trials() {
        assert_eq!(asked("/global-config/trials"), Some(StagingRequest::Begin));
        assert_eq!(asked("/global-config/trials/a"), Some(StagingRequest::One("a")));
        assert_eq!(
            asked("/global-config/trials/a/realms/root/users/b"),
            Some(StagingRequest::Within("a", "/realms/root/users/b"))
        );
        assert_eq!(asked("/global-config/trialsome"), None);
        assert_eq!(asked("/global-config/realms"), None);
    }
}
