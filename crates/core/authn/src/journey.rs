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
//! | messages of built-in nodes                  | [`node_message`]         |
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
//! | what was verified of the user               | [`proofs`]               |
//! | changes of the account during a journey     | [`account_binding`]      |
//! | steps that the realm adds to every journey  | [`required`]             |
//! | chains                                      | [`chain`]                |
//! | journeys that wait for a link in a mail     | [`suspended`]            |
//! | journeys that run without a browser         | [`unattended`]           |
//! | journeys whose browser is somewhere else    | [`parked`]               |

pub mod account_binding;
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
pub mod node_message;
pub mod nodes;
pub mod objects;
pub mod parked;
pub mod persistent;
pub mod prompt;
pub mod proofs;
pub mod reply;
pub mod required;
pub mod state;
pub mod suspended;
pub mod unattended;
pub mod unsupported;

use self::{
    advice::{Index, RequestedService},
    attribution::state::Attribution,
    auth_id::AuthIdError,
    callback::{Callback, CallbackResponse, parse_responses},
    context::{JourneyContext, JourneyRequest},
    engine::Halt,
    failure::{Code, Failure},
    node_error::NodeError,
    prompt::Prompt,
    reply::{Reply, UnchangedSession},
    state::{Journey, Links, NodeState, Page, ProviderState, Service},
};
use crate::settings::AuthenticationSettings;
use actix_web::HttpRequest;
use quorate_app::{
    app::{AppState, closed, consistent::Consistent, settling},
    identity::{
        caller::{Accept, Caller},
        mfa,
        proof::Factor,
        realms,
        request_filter::RequestFilter,
    },
};
use quorate_base::boxed;
use quorate_crest::{Object, Params};
use quorate_raft::RealmPath;
use required::{rules, step::Enrolment};
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};

/// Handles one request: starts a journey or continues one.
///
/// # Errors
/// Returns the [`Failure`] to send.
#[boxed(?Send)]
pub async fn authenticate(
    app: &AppState,
    realm: &RealmPath,
    request: &HttpRequest,
    params: Params,
    body: &Object,
) -> Result<Reply, Failure> {
    let state = app.read_barrier().await?.with_caller(request).await;
    let reply = handle(state, realm, request, JourneyRequest::of(state, realm, request, params), body).await;

    match &reply {
        Ok(Reply::Success(_) | Reply::Kept(_)) => settling::login::note_success(),
        Ok(Reply::Step { .. } | Reply::Suspended(_)) => {}
        Ok(Reply::Unconfirmed(_)) | Err(_) => settling::login::note_rejection(),
    }
    reply
}

/// Asks the current step of an enrolment again, with the same key. A browser that reloads a page needs that.
///
/// # Errors
/// As [`authenticate`]; the journey has expired if it is not enrolling an authenticator app.
#[boxed(?Send)]
pub async fn repeat_enrolment_step(
    app: &AppState,
    realm: &RealmPath,
    request: &HttpRequest,
    params: Params,
    auth_id: &str,
) -> Result<Reply, Failure> {
    let app = &app.read_barrier().await?;
    let request = &JourneyRequest::of(*app, realm, request, params);
    let (settings, now) = (AuthenticationSettings::of(app, realm), app.views().now());
    let opened = auth_id::open(app, realm, auth_id, now)?;
    if opened.journey.enrolment_uri.is_none() {
        return Err(Failure::timed_out(false));
    }
    run(&JourneyContext { app, realm, request, settings, now }, opened.spend(app, request.from).await?, Vec::new())
        .await
}

/// Starts or continues a journey.
async fn handle(
    state: Consistent<'_>,
    realm: &RealmPath,
    request: &HttpRequest,
    incoming: JourneyRequest,
    body: &Object,
) -> Result<Reply, Failure> {
    let app = &state;
    if !realms::state(app.views(), realm).active {
        return Err(Failure::plain(Code::OrgInactive));
    }
    let settings = AuthenticationSettings::of(app, realm);
    let now = app.views().now();
    let context = JourneyContext { app, realm, request: &incoming, settings, now };
    match body.get("authId").filter(|id| !id.is_null()) {
        Some(Value::String(auth_id)) => resume(&context, auth_id, body).await,
        Some(_) => Err(Failure::bad_request("Failed to parse JWT, it is no text")),
        None => match context.request.params.get(suspended::SUSPENDED_ID) {
            Some(id) => follow_link(&context, id).await,
            None => begin(&context, request, body).await,
        },
    }
}

/// Continues a journey with the caller's answers.
async fn resume(context: &JourneyContext<'_>, auth_id: &str, body: &Object) -> Result<Reply, Failure> {
    let opened = auth_id::open(context.app, context.realm, auth_id, context.now)?;
    let asked = &opened.journey.asked;
    let given = match asked.as_slice() {
        [only] if only.is_redirect() => vec![CallbackResponse::to(only, Vec::new())],
        asked => parse_responses(asked, body.get("callbacks"))?,
    };
    // From here on, the step is consumed: its answers are processed once, on one node.
    let mut journey = opened.spend(context.app, context.request.from).await?;
    if journey.offered.is_empty() {
        return run(context, journey, given).await;
    }
    let chosen = given.first().map(CallbackResponse::choice).unwrap_or_default();
    let mut offered = std::mem::take(&mut journey.offered);
    if chosen >= offered.len() {
        return Err(Failure::plain(Code::NoConfiguration));
    }
    journey.asked.clear();
    journey.service = offered.swap_remove(chosen);
    enter(context, journey, None).await
}

/// Continues the suspended journey to which a link belongs.
async fn follow_link(context: &JourneyContext<'_>, id: &str) -> Result<Reply, Failure> {
    let mut journey = suspended::resume(context, id).await?;
    proofs::adopt_from_earlier_release(context, &mut journey);
    // A script can send its link to any address.
    if journey.suspended_by.is_none() {
        journey.load_identity(context.app.views(), context.realm).await;
        proofs::record_mailbox(context, &mut journey, Factor::MailedLink);
    }

    match engine::resume(context, &mut journey) {
        Ok(()) => run(context, journey, Vec::new()).await,
        Err(error) => conclude(context, journey, Err(error)).await,
    }
}

/// Returns the session that the request belongs to, and its token. With `arg=newsession`, it belongs to none.
fn existing(context: &JourneyContext<'_>, request: &HttpRequest) -> Result<Option<(Caller, String)>, Failure> {
    if context.request.params.get("arg") == Some("newsession") {
        return Ok(None);
    }
    let (caller, token) = match &context.request.upgrade_token {
        Some(token) => {
            let caller = context.app.lookup_incomplete_session(token);
            (Some(caller.ok_or_else(|| Failure::bad_request("Invalid SSO token to upgrade"))?), token.to_owned())
        }
        None => {
            let token = context.app.presented_token(request).unwrap_or_default();
            (context.app.authenticate(request, Accept::IncompleteSession), token)
        }
    };
    Ok(caller.filter(|caller| caller.realm() == context.realm).map(|caller| (caller, token)))
}

/// Starts a journey, unless an existing session already satisfies the request.
async fn begin(context: &JourneyContext<'_>, request: &HttpRequest, body: &Object) -> Result<Reply, Failure> {
    let params = &context.request.params;
    let Index { wanted, told } = Index::of(context, params)?;
    let existing = existing(context, request)?;
    let enrolment = params.get(Enrolment::PARAMETER).and_then(Enrolment::parse);
    let is_too_weak =
        existing.as_ref().is_some_and(|(caller, _)| !mfa::is_satisfied(context.app.views(), &caller.session.data));
    let max_age = max_age(params);
    let is_too_old = existing.as_ref().zip(max_age).is_some_and(|((caller, _), max_age)| {
        context.now.secs().saturating_sub(mfa::auth_time(&caller.session).secs()) >= max_age
    });
    let is_forced = is_too_old || params.get("ForceAuth") == Some("true");
    let wants_second_factor = params.get(mfa::PARAMETER) == Some("true");
    let lacks_wanted_factor =
        wants_second_factor && existing.as_ref().is_some_and(|(caller, _)| !mfa::is_multi_factor(&caller.session.data));
    let forced = is_forced || enrolment.is_some() || is_too_weak || lacks_wanted_factor;
    // It becomes a session property, which scripts read.
    let in_body =
        || body.get("goto")?.as_str().filter(|url| RequestFilter::new(*context.app, context.realm).allows(url));
    let goto = context.valid_goto(params.get("goto").or_else(in_body));
    let (wanted, transaction) = match wanted {
        RequestedService::Transaction(id) => {
            (confirm::required_service(context, &id, existing.as_ref().filter(|_| !is_too_weak))?, Some(id))
        }
        RequestedService::Resource(url) => {
            let caller = existing.as_ref().filter(|_| !is_too_weak).map(|(caller, _)| caller);
            (RequestedService::for_resource(context, &url, caller).await?, None)
        }
        other => (other, None),
    };
    let services = wanted.services(context, transaction.is_some()).await?;
    let mut services = services.into_iter();
    let Some(first) = services.next() else { return Err(Failure::plain(Code::NoConfiguration)) };
    let others: Vec<Service> = services.collect();

    let must_run = |service: &Service| match service {
        Service::Tree(name) => model::tree(context.app, context.realm, name).is_some_and(|tree| tree.must_run),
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
        account: None,
        required_step: None,
        enrolment,
        enrolment_uri: None,
        wants_second_factor,
        is_forced,
        max_age,
        proofs: Vec::new(),
        records_proofs: true,
        failed_factor: None,
        counted_failure: None,
        confirmed_addresses: Vec::new(),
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
        goto_on_fail: context.valid_goto(params.get("gotoOnFail")),
        no_session: params.get("noSession") == Some("true"),
        upgrades: None,
        transaction,
        max_session: None,
        max_idle: None,
        started: context.now.secs(),
        expires: 0,
    };
    journey.set_expiry(deadline(context, context.settings.trees.authentication_sessions_max_duration));
    if let Some((caller, token)) = existing {
        if let Some(id) = &journey.transaction {
            confirm::begin(context, id, &caller).await?;
        } else if !forced && wanted.is_satisfied(&caller) && !must_run(&first) {
            return Ok(Reply::Kept(UnchangedSession::of(context, &journey, &caller, token)));
        }
        journey.upgrades = Some(token);
    }
    for (key, url) in [("userGotoParam", params.get("goto")), ("userGotoOnFailParam", params.get("gotoOnFail"))] {
        // A long one is kept once only, or it would fill the journey's state.
        if let Some(url) = context.valid_goto(url).filter(|url| url.len() <= goto::MAX_BYTES) {
            journey.state.put_shared(key, url);
        }
    }
    journey.state.put_shared("realm", context.realm.as_str());
    journey.state.put_shared("authLevel", 0);
    if let Some(unattended) = &context.request.unattended {
        unattended.prepare(&mut journey);
    }
    if !others.is_empty() {
        return offer(context, journey, others);
    }
    enter(context, journey, body.get("callbacks")).await
}

/// Returns the maximum age of the login that a request asks for, seconds. A value that is no number allows no earlier login.
fn max_age(params: &Params) -> Option<u64> {
    if params.get("ForceAuth") == Some("true") {
        return Some(0);
    }
    params.get(mfa::MAX_AGE_PARAMETER).map(|seconds| seconds.parse().unwrap_or(0))
}

/// Returns the time in `minutes` minutes, seconds.
fn deadline(context: &JourneyContext<'_>, minutes: u64) -> u64 {
    context.now.secs().saturating_add(minutes.saturating_mul(60))
}

/// Lets the caller choose between several suitable services.
fn offer(context: &JourneyContext<'_>, mut journey: Journey, others: Vec<Service>) -> Result<Reply, Failure> {
    journey.offered = std::iter::once(journey.service.clone()).chain(others).collect();
    let names: Vec<String> = journey.offered.iter().map(|service| service.name().to_owned()).collect();
    let prompt = Prompt { callbacks: vec![Callback::choice("Choose how to sign in", &names, 0)], ..Prompt::default() };
    journey.asked = prompt.callbacks.iter().map(Callback::asked).collect();
    ask(context, journey, prompt)
}

/// Starts the journey's service. `sent` contains callbacks that came without `authId`.
async fn enter(context: &JourneyContext<'_>, mut journey: Journey, sent: Option<&Value>) -> Result<Reply, Failure> {
    let Service::Tree(name) = journey.service.clone() else {
        let Some(sent) = sent else { return run(context, journey, Vec::new()).await };
        // The caller has answered the first step of a chain without requesting it first.
        return match chain::run(context, &mut journey, Vec::new()).await {
            Ok(Halt::Asks(_)) => {
                let given = parse_responses(&journey.asked, Some(sent))?;
                run(context, journey, given).await
            }
            other => conclude(context, journey, other).await,
        };
    };
    if let Err(error) = engine::enter(context, &mut journey, &name) {
        return conclude(context, journey, Err(error)).await;
    }
    if let Some(tree) = model::tree(context.app, context.realm, &name) {
        journey.no_session |= tree.no_session;
        journey.max_session = tree.maximum_session_time;
        journey.max_idle = tree.maximum_idle_time;
        if let Some(minutes) = tree.tree_timeout.filter(|minutes| *minutes > 0) {
            journey.set_expiry(deadline(context, minutes));
        }
    }
    run(context, journey, Vec::new()).await
}

async fn run(
    context: &JourneyContext<'_>,
    mut journey: Journey,
    given: Vec<CallbackResponse>,
) -> Result<Reply, Failure> {
    journey.load_identity(context.app.views(), context.realm).await;
    if journey.is_outdated(context.app.views(), context.realm) {
        return Err(finish::outdated(context, &journey));
    }
    proofs::adopt_from_earlier_release(context, &mut journey);
    let halt = proceed(context, &mut journey, given).await;
    conclude(context, journey, halt).await
}

/// Passes the answers to the required step or to the service, whichever has asked.
async fn proceed(
    context: &JourneyContext<'_>,
    journey: &mut Journey,
    mut given: Vec<CallbackResponse>,
) -> Result<Halt, NodeError> {
    if journey.required_step.is_some() {
        match closed::in_journey(Box::pin(required::run(context, journey, std::mem::take(&mut given)))).await? {
            Some(prompt) => return Ok(Halt::Asks(prompt)),
            None if journey.at.is_empty() => return Ok(Halt::Ends(true)),
            None => {}
        }
    }
    match journey.service {
        Service::Tree(_) => closed::in_journey(engine::run(context, journey, given)).await,
        Service::Chain(_) | Service::Module(_) => closed::in_journey(chain::run(context, journey, given)).await,
    }
}

/// Turns the result of a request into its reply. Every journey succeeds here, and only once nothing more is required.
async fn conclude(
    context: &JourneyContext<'_>,
    mut journey: Journey,
    mut halt: Result<Halt, NodeError>,
) -> Result<Reply, Failure> {
    journey.bind(context.app.views(), context.realm);
    while matches!(halt, Ok(Halt::Ends(true)))
        && let Some(step) = rules::after_success(context, &journey)
    {
        finish::identified(context, &journey)?;
        journey.required_step = Some(step);
        let prompt = Box::pin(required::run(context, &mut journey, Vec::new())).await;
        halt = prompt.map(|prompt| prompt.map_or(Halt::Ends(true), Halt::Asks));
    }

    // A step can tell the user so, without a failure of the journey.
    if finish::names_blocked_account(context, &journey) {
        settling::login::note_rejection();
    }

    match halt {
        Ok(Halt::Asks(prompt)) => ask(context, journey, prompt),
        Ok(Halt::Suspended(prompt)) => Ok(Reply::Suspended(prompt)),
        Ok(Halt::Ends(true)) if journey.transaction.is_some() => {
            confirm::succeed(context, journey).await.map(Reply::Kept)
        }
        Ok(Halt::Ends(true)) => finish::succeed(context, journey).await.map(Reply::Success),
        Ok(Halt::Ends(false)) => confirm::failed(context, &journey, finish::fail(context, &journey).await),
        Err(NodeError::Stopped(stopped)) => Err(stopped.into()),
        Err(NodeError::Node(cause)) => {
            tracing::warn!(realm = %context.realm, service = journey.service.name(), %cause, "a journey failed");
            confirm::failed(context, &journey, finish::node_failure(context, &journey))
        }
    }
}

fn ask(context: &JourneyContext<'_>, journey: Journey, prompt: Prompt) -> Result<Reply, Failure> {
    match auth_id::seal(context.app, context.realm, &journey) {
        Ok(auth_id) => Ok(Reply::Step {
            auth_id,
            prompt,
            chain: journey.service.is_chain() && journey.offered.is_empty() && journey.required_step.is_none(),
        }),
        Err(error @ AuthIdError::TooLarge) => {
            tracing::warn!(realm = %context.realm, service = journey.service.name(), %error, "a journey failed");
            Err(finish::node_failure(context, &journey))
        }
        Err(AuthIdError::Keys(error)) => {
            tracing::error!(%error, "journeys cannot be signed");
            Err(Failure::new(500, quorate_crest::error::reason(500)))
        }
    }
}
