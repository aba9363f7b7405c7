//! Runs the journey of a backchannel request. Its success is authentication and consent at once, as in AM.
//!
//! The state is stored whenever the journey first waits at a node. A new leader goes on from there, so the nodes before
//! it do not notify the user again.

use super::{
    approval::Approver,
    sealed::{self, Slot},
    stored::{BackchannelRequest, Milestone},
    worker::Job,
};
use quorate_app::{
    app::{AppState, consistent::Consistent},
    identity::{earlier_release, login::Login, proof::Proofs},
    state::principal::{name_of_user, user_id},
};
use quorate_authn::journey::{
    context::Unattended,
    finish::Identified,
    state::Journey,
    unattended::{Progress, UserChannel},
};
use quorate_raft::{DocumentKey, Kind};
use quorate_tokens::error::{Error, Result};
use serde_json::json;

/// Most checkpoints of one journey.
const MAX_CHECKPOINTS: usize = 8;

/// Runs the journey, if there is one, until the request is decided, has expired, or is left to the user.
///
/// # Errors
/// Without a decision, or if this node no longer leads.
pub async fn run<'j>(job: &'j Job, mut state: Consistent<'j>, request: &BackchannelRequest) -> Result<()> {
    let (app, contents) = (&job.app, &request.contents);
    let Some((reaches, service)) = contents.unattended() else { return Ok(()) };
    let about = json!({ "id": request.name(), "client_id": request.client_id(), "scope": contents.scope,
        "authorization_details": contents.details });
    let mut unattended = Unattended {
        service: service.clone(),
        username: user_id(&name_of_user(app.views(), request.realm(), &contents.user)),
        shared: vec![("binding_message", json!(contents.message)), ("backchannel_request", about)],
        approval: None,
        expires: request.record.expires,
    };
    let mut checkpoints: Vec<Journey> =
        (0..MAX_CHECKPOINTS).map_while(|n| sealed::load(app, request, Slot::Checkpoint(n))).collect();
    let mut waited = checkpoints.last().cloned();
    while request.is_pending(app) && request.client(app).is_some() && !request.has_reached(app, Milestone::LeftToUser) {
        unattended.approval = approval(app, request);
        let (journey, wait) = match unattended.step(state, request.realm(), &job.http, waited.take()).await {
            Ok(Progress::Waits(journey, wait)) => (*journey, wait),
            Ok(Progress::Succeeded(identity)) => return conclude(job, request, &identity).await,
            Ok(Progress::Asks) if *reaches == UserChannel::ByItself => {
                return request.reach(app, Milestone::LeftToUser).await;
            }
            Ok(Progress::Asks) => return fail(app, request, "a journey with push nodes must ask no questions").await,
            Err(failure) if failure.instead.as_ref().is_some_and(|error| error.code() == 503) => {
                return Err(Error::undecided(503, None));
            }
            Err(_) => return request.decide(app, None).await.map(drop),
        };
        if checkpoints.len() < MAX_CHECKPOINTS && checkpoints.iter().all(|known| known.at != journey.at) {
            store(app, request, checkpoints.len(), &journey).await?;
            checkpoints.push(journey.clone());
        }
        waited = Some(journey);
        let due = app.views().now() + wait.min(request.record.request.ttl);
        state = job.wait_while(|| app.views().now() < due && request.is_pending(app)).await?;
    }
    Ok(())
}

/// Returns the proofs of the session in which the user has answered the push nodes with yes; `None` until then.
fn approval(app: &AppState, request: &BackchannelRequest) -> Option<Proofs> {
    // A node of release 0.4 stores only the milestone.
    let unknown = || {
        let user = DocumentKey::new(request.realm(), Kind::User, &request.contents.user);
        Proofs::of(&user, [&earlier_release::proof(user.clone(), "", None)])
    };

    request
        .has_reached(app, Milestone::Approved)
        .then(|| sealed::load(app, request, Slot::Approval).unwrap_or_else(unknown))
}

/// Allows the request, if the journey has authenticated its user.
async fn conclude(job: &Job, request: &BackchannelRequest, identity: &Identified) -> Result<()> {
    let (app, Identified { key, entry, level, proofs }) = (&job.app, identity);
    if key.kind != Kind::User || key.realm != *request.realm() || *key.id != *request.contents.user {
        return fail(app, request, "the journey must authenticate the user whom the client has named").await;
    }
    let name = entry.spelled_id(&key.id);
    let journey = request.contents.journey.as_ref().map(|(_, name)| name.as_str());
    let login = Login::proved(proofs, *level, app.views().now()).with_journey(journey);
    let approver = Approver { name, login, session: None };
    match approver.allow(app, &job.http, request).await {
        Err(error) if !error.is_unavailable() => fail(app, request, error.description()).await,
        decided => decided.map(drop),
    }
}

/// Denies the request for an error in the realm's configuration.
async fn fail(app: &AppState, request: &BackchannelRequest, cause: &str) -> Result<()> {
    tracing::warn!(realm = %request.realm(), client = request.client_id(), cause, "a backchannel request has failed");
    request.decide(app, None).await.map(drop)
}

async fn store(app: &AppState, request: &BackchannelRequest, n: usize, journey: &Journey) -> Result<()> {
    if let Some(rejection) = sealed::store(app, request, Slot::Checkpoint(n), journey).await? {
        tracing::warn!(
            rejection = rejection.label(),
            "a backchannel journey is not stored: a new leader would repeat it"
        );
    }
    Ok(())
}
