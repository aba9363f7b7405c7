//! Journeys: authentication in several steps, as trees or chains (ADR 14).
//!
//! | topic                                       | implemented in           |
//! |---------------------------------------------|--------------------------|
//! | handling of a request                       | [`authenticate`]         |
//! | its input and its result                    | [`context`], [`reply`]   |
//! | selection of the service                    | [`advice`]               |
//! | steps and callbacks                         | [`prompt`], [`callback`] |
//! | `authId`                                    | [`auth_id`]              |
//! | `goto`                                      | [`goto`]                 |
//! | responses for success and failure           | [`finish`], [`failure`]  |
//! | name and password in headers                | [`headers`]              |
//! | name and password alone, without a session  | [`direct`]               |
//! | existing sessions                           | [`authenticate`]         |
//! | confirmation of transactions                | [`confirm`]              |
//! | stored trees and chains                     | [`model`]                |
//! | interface of a node, its error              | [`node`], [`node_error`] |
//! | node types                                  | [`nodes`]                |
//! | stored nodes and trees that cannot run      | [`unsupported`]          |
//! | users as managed objects                    | [`objects`]              |
//! | persistent cookies                          | [`persistent`]           |
//! | the engine for trees, and a journey's state | [`engine`], [`state`]    |
//! | results that belong to one user             | [`attribution`]          |
//! | chains                                      | [`chain`]                |
//! | journeys that wait for a link in a mail     | [`suspended`]            |
//! | journeys that run without a browser         | [`unattended`]           |
//! | journeys whose browser is somewhere else    | [`parked`]               |

pub mod advice;
pub mod attribution;
pub mod auth_id;
pub mod callback;
pub mod chain;
pub mod confirm;
pub mod context;
pub mod direct;
pub mod engine;
pub mod failure;
pub mod finish;
pub mod goto;
pub mod headers;
pub mod model;
pub mod node;
pub mod node_error;
pub mod nodes;
pub mod objects;
pub mod parked;
pub mod persistent;
pub mod prompt;
pub mod reply;
pub mod state;
pub mod suspended;
pub mod unattended;
pub mod unsupported;

use self::{
    advice::{Index, RequestedService},
    attribution::state::Attribution,
    auth_id::NotSealed,
    callback::{Answer, Callback, answers},
    context::{Incoming, JourneyContext},
    engine::Halt,
    failure::{Code, Failure},
    node_error::Fault,
    prompt::Prompt,
    reply::{Reply, UnchangedSession},
    state::{Journey, Links, NodeState, Page, ProviderState, Service},
};
use crate::settings::AuthenticationSettings;
use actix_web::HttpRequest;
use quorate_app::{
    app::{AppState, consistent::Consistent},
    identity::{
        caller::{Accept, Caller},
        realms,
        request_filter::RequestFilter,
    },
};
use quorate_crest::{Object, Params};
use quorate_raft::RealmPath;
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};

/// Handles one request: starts a journey or continues one.
///
/// # Errors
/// Returns the [`Failure`] to send.
pub async fn authenticate(
    app: &AppState,
    realm: &RealmPath,
    request: &HttpRequest,
    params: Params,
    body: &Object,
) -> Result<Reply, Failure> {
    let state = app.read_barrier().await?;
    answer(state, realm, request, Incoming::of(state, realm, request, params), body).await
}

/// Starts or continues a journey.
async fn answer(
    state: Consistent<'_>,
    realm: &RealmPath,
    request: &HttpRequest,
    incoming: Incoming,
    body: &Object,
) -> Result<Reply, Failure> {
    let app = &state;
    if !realms::standing(app.views(), realm).active {
        return Err(Failure::plain(Code::OrgInactive));
    }
    let settings = AuthenticationSettings::of(app, realm);
    let now = app.views().now();
    let scene = JourneyContext { app, realm, request: &incoming, settings, now };
    match body.get("authId").filter(|id| !id.is_null()) {
        Some(Value::String(auth_id)) => resume(&scene, auth_id, body).await,
        Some(_) => Err(Failure::bad_request("Failed to parse JWT, it is no text")),
        None => match scene.request.params.get(suspended::SUSPENDED_ID) {
            Some(id) => follow_link(&scene, id).await,
            None => begin(&scene, request, body).await,
        },
    }
}

/// Continues a journey with the caller's answers.
async fn resume(scene: &JourneyContext<'_>, auth_id: &str, body: &Object) -> Result<Reply, Failure> {
    let opened = auth_id::open(scene.app, scene.realm, auth_id, scene.now)?;
    let asked = &opened.journey.asked;
    let given = match asked.as_slice() {
        [only] if only.is_redirect() => vec![Answer::to(only, Vec::new())],
        asked => answers(asked, body.get("callbacks"))?,
    };
    // From here on, the step is used up: its answers are processed once, on one node.
    let mut journey = opened.spend(scene.app).await?;
    if journey.offered.is_empty() {
        return run(scene, journey, given).await;
    }
    let chosen = given.first().map(Answer::choice).unwrap_or_default();
    let mut offered = std::mem::take(&mut journey.offered);
    if chosen >= offered.len() {
        return Err(Failure::plain(Code::NoConfiguration));
    }
    journey.asked.clear();
    journey.service = offered.swap_remove(chosen);
    enter(scene, journey, None).await
}

/// Continues the suspended journey to which a link belongs.
async fn follow_link(scene: &JourneyContext<'_>, id: &str) -> Result<Reply, Failure> {
    let mut journey = suspended::resume(scene, id).await?;
    match engine::go_on(scene, &mut journey) {
        Ok(()) => run(scene, journey, Vec::new()).await,
        Err(fault) => conclude(scene, journey, Err(fault)).await,
    }
}

/// Returns the session that the request belongs to, and its token. With `arg=newsession`, it belongs to none.
fn existing(scene: &JourneyContext<'_>, request: &HttpRequest) -> Result<Option<(Caller, String)>, Failure> {
    if scene.request.params.get("arg") == Some("newsession") {
        return Ok(None);
    }
    let (caller, token) = match &scene.request.upgrade_token {
        Some(token) => {
            let caller = scene.app.lookup_session(token);
            (Some(caller.ok_or_else(|| Failure::bad_request("Invalid SSO token to upgrade"))?), token.to_owned())
        }
        None => {
            let token = scene.app.presented_token(request).unwrap_or_default();
            (scene.app.authenticate(request, Accept::Session), token)
        }
    };
    Ok(caller.filter(|caller| caller.realm() == scene.realm).map(|caller| (caller, token)))
}

/// Starts a journey, unless an existing session already satisfies the request.
async fn begin(scene: &JourneyContext<'_>, request: &HttpRequest, body: &Object) -> Result<Reply, Failure> {
    let params = &scene.request.params;
    let Index { wanted, told } = Index::of(scene, params)?;
    let existing = existing(scene, request)?;
    let forced = params.get("ForceAuth") == Some("true");
    // It becomes a session property, which scripts read.
    let in_body = || body.get("goto")?.as_str().filter(|url| RequestFilter::new(*scene.app, scene.realm).allows(url));
    let goto = scene.valid_goto(params.get("goto").or_else(in_body));
    let (wanted, transaction) = match wanted {
        RequestedService::Transaction(id) => (confirm::wanted(scene, &id, existing.as_ref())?, Some(id)),
        RequestedService::Resource(url) => {
            let caller = existing.as_ref().map(|(caller, _)| caller);
            (RequestedService::for_resource(scene, &url, caller).await?, None)
        }
        other => (other, None),
    };
    let services = wanted.services(scene, transaction.is_some()).await?;
    let mut services = services.into_iter();
    let Some(first) = services.next() else { return Err(Failure::plain(Code::NoConfiguration)) };
    let others: Vec<Service> = services.collect();

    let must_run = |service: &Service| match service {
        Service::Tree(name) => model::tree(scene.app, scene.realm, name).is_some_and(|tree| tree.must_run),
        Service::Chain(_) | Service::Module(_) => false,
    };
    let mut journey = Journey {
        service: first.clone(),
        offered: Vec::new(),
        suspended_by: None,
        index: told,
        at: Vec::new(),
        links: Links::default(),
        asked: Vec::new(),
        page: Page::default(),
        state: NodeState::default(),
        subject: None,
        identified: None,
        login_name: None,
        confirmed: None,
        attribution: Attribution::default(),
        elsewhere: ProviderState::default(),
        logins: 0,
        level: 0,
        properties: BTreeMap::new(),
        cookies: Vec::new(),
        persistent: Vec::new(),
        success_details: Map::new(),
        failure_details: Map::new(),
        counted: BTreeSet::new(),
        goto,
        goto_on_fail: scene.valid_goto(params.get("gotoOnFail")),
        no_session: params.get("noSession") == Some("true"),
        upgrades: None,
        transaction,
        max_session: None,
        max_idle: None,
        started: scene.now.secs(),
        expires: 0,
    };
    journey.set_expiry(deadline(scene, scene.settings.trees.authentication_sessions_max_duration));
    if let Some((caller, token)) = existing {
        if let Some(id) = &journey.transaction {
            confirm::begin(scene, id, &caller).await?;
        } else if !forced && wanted.is_satisfied(&caller) && !must_run(&first) {
            return Ok(Reply::Kept(UnchangedSession::of(scene, &journey, &caller, token)));
        }
        journey.upgrades = Some(token);
    }
    for (key, url) in [("userGotoParam", params.get("goto")), ("userGotoOnFailParam", params.get("gotoOnFail"))] {
        // A long one is kept once only, or it would fill the journey's state.
        if let Some(url) = scene.valid_goto(url).filter(|url| url.len() <= goto::MAX_BYTES) {
            journey.state.put_shared(key, url);
        }
    }
    journey.state.put_shared("realm", scene.realm.as_str());
    journey.state.put_shared("authLevel", 0);
    if let Some(unattended) = &scene.request.unattended {
        unattended.prepare(&mut journey);
    }
    if !others.is_empty() {
        return offer(scene, journey, others);
    }
    enter(scene, journey, body.get("callbacks")).await
}

/// Returns the time in `minutes` minutes, seconds.
fn deadline(scene: &JourneyContext<'_>, minutes: u64) -> u64 {
    scene.now.secs().saturating_add(minutes.saturating_mul(60))
}

/// Lets the caller choose between several suitable services.
fn offer(scene: &JourneyContext<'_>, mut journey: Journey, others: Vec<Service>) -> Result<Reply, Failure> {
    journey.offered = std::iter::once(journey.service.clone()).chain(others).collect();
    let names: Vec<String> = journey.offered.iter().map(|service| service.name().to_owned()).collect();
    let prompt = Prompt { callbacks: vec![Callback::choice("Choose how to sign in", &names, 0)], ..Prompt::default() };
    journey.asked = prompt.callbacks.iter().map(Callback::asked).collect();
    ask(scene, journey, prompt)
}

/// Starts the journey's service. `sent` contains callbacks that came without `authId`.
async fn enter(scene: &JourneyContext<'_>, mut journey: Journey, sent: Option<&Value>) -> Result<Reply, Failure> {
    let Service::Tree(name) = journey.service.clone() else {
        let Some(sent) = sent else { return run(scene, journey, Vec::new()).await };
        // The caller has answered the first step of a chain without requesting it first.
        return match chain::run(scene, &mut journey, Vec::new()).await {
            Ok(Halt::Asks(_)) => {
                let given = answers(&journey.asked, Some(sent))?;
                run(scene, journey, given).await
            }
            other => conclude(scene, journey, other).await,
        };
    };
    if let Err(fault) = engine::enter(scene, &mut journey, &name) {
        return conclude(scene, journey, Err(fault)).await;
    }
    if let Some(tree) = model::tree(scene.app, scene.realm, &name) {
        journey.no_session |= tree.no_session;
        journey.max_session = tree.maximum_session_time;
        journey.max_idle = tree.maximum_idle_time;
        if let Some(minutes) = tree.tree_timeout.filter(|minutes| *minutes > 0) {
            journey.set_expiry(deadline(scene, minutes));
        }
    }
    run(scene, journey, Vec::new()).await
}

async fn run(scene: &JourneyContext<'_>, mut journey: Journey, given: Vec<Answer>) -> Result<Reply, Failure> {
    let halt = match journey.service {
        Service::Tree(_) => engine::run(scene, &mut journey, given).await,
        Service::Chain(_) | Service::Module(_) => chain::run(scene, &mut journey, given).await,
    };
    conclude(scene, journey, halt).await
}

async fn conclude(scene: &JourneyContext<'_>, journey: Journey, halt: Result<Halt, Fault>) -> Result<Reply, Failure> {
    match halt {
        Ok(Halt::Asks(prompt)) => ask(scene, journey, prompt),
        Ok(Halt::Suspended(prompt)) => Ok(Reply::Suspended(prompt)),
        Ok(Halt::Ends(true)) if journey.transaction.is_some() => {
            confirm::succeed(scene, journey).await.map(Reply::Kept)
        }
        Ok(Halt::Ends(true)) => finish::succeed(scene, journey).await.map(Reply::Success),
        Ok(Halt::Ends(false)) => confirm::failed(scene, &journey, finish::fail(scene, &journey).await),
        Err(Fault::Stopped(stopped)) => Err(stopped.into()),
        Err(Fault::Node(cause)) => {
            tracing::warn!(realm = %scene.realm, service = journey.service.name(), %cause, "a journey failed");
            confirm::failed(scene, &journey, finish::faulted(scene, &journey))
        }
    }
}

fn ask(scene: &JourneyContext<'_>, journey: Journey, prompt: Prompt) -> Result<Reply, Failure> {
    match auth_id::seal(scene.app, scene.realm, &journey) {
        Ok(auth_id) => {
            Ok(Reply::Step { auth_id, prompt, chain: journey.service.is_chain() && journey.offered.is_empty() })
        }
        Err(error @ NotSealed::TooLarge) => {
            tracing::warn!(realm = %scene.realm, service = journey.service.name(), %error, "a journey failed");
            Err(finish::faulted(scene, &journey))
        }
        Err(NotSealed::Keys(error)) => {
            tracing::error!(%error, "journeys cannot be signed");
            Err(Failure::new(500, quorate_crest::error::reason(500)))
        }
    }
}
