//! Journeys that the server runs for a user without a browser, in backchannel authentication (ADR 32).
//!
//! | rule                                                              | implemented in         |
//! |-------------------------------------------------------------------|------------------------|
//! | the server answers the user's name, waits, and nothing else       | `Unattended::progress` |
//! | no session is started                                             | [`Unattended::step`]   |
//! | journeys that mail a code or a link need a browser from the start | [`UserChannel::of`]    |

use super::{
    auth_id, begin,
    callback::{Callback, CallbackResponse, Kind, Purpose, parse_responses},
    context::{JourneyContext, JourneyRequest, Unattended},
    failure::Failure,
    finish::Identified,
    nodes::{self, push},
    reply::Reply,
    run,
    state::Journey,
};
use crate::settings::AuthenticationSettings;
use actix_web::HttpRequest;
use quorate_app::app::{AppState, consistent::Consistent};
use quorate_base::boxed;
use quorate_crest::Params;
use quorate_raft::{DurationMs, RealmPath};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// Shortest time between two steps.
const MIN_WAIT: DurationMs = DurationMs::from_secs(1);

/// Way in which a journey reaches its user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum UserChannel {
    /// The user has to sign in with it in a browser.
    InBrowser,
    /// Its push nodes wait for an answer on the account page.
    OnAccountPage,
    /// By means of its own, such as a script. If it asks a question instead, the user signs in with it in a browser.
    ByItself,
}

impl UserChannel {
    /// Looks at the nodes of the journey `service`, and at those of its inner trees.
    pub fn of(app: &AppState, realm: &RealmPath, service: &str) -> Self {
        let types = nodes::types_in(app, realm, service);
        let has = |names: [&str; 2]| names.iter().any(|name| types.contains(*name));
        if has(push::TYPES) {
            Self::OnAccountPage
        } else if types.is_empty() || has(["EmailSuspendNode", "OneTimePasswordGeneratorNode"]) {
            Self::InBrowser
        } else {
            Self::ByItself
        }
    }
}

/// Result of a step.
pub enum Progress {
    /// The journey goes on with this state after this time.
    Waits(Box<Journey>, DurationMs),
    /// It asks something that only the user can answer.
    Asks,
    /// It has succeeded.
    Succeeded(Identified),
}

impl Unattended {
    /// Starts the journey, or continues the one that has `waited`.
    ///
    /// # Errors
    /// The [`Failure`] of the journey.
    #[boxed(?Send)]
    pub async fn step<'a>(
        &'a self,
        state: Consistent<'a>,
        realm: &RealmPath,
        request: &HttpRequest,
        waited: Option<Journey>,
    ) -> Result<Progress, Failure> {
        let pairs = [("noSession", "true"), ("authIndexType", "service"), ("authIndexValue", &self.service)];
        let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish();
        let mut incoming = JourneyRequest::of(state, realm, request, Params::parse(&query)?);
        incoming.unattended = Some(self.clone());
        let app = &state;
        let settings = AuthenticationSettings::of(app, realm);
        let context = JourneyContext { app, realm, request: &incoming, settings, now: app.views().now() };
        let reply = match waited {
            Some(journey) => {
                let untouched: Value = journey.asked.iter().map(|asked| json!({ "type": asked.kind() })).collect();
                let given = parse_responses(&journey.asked, Some(&untouched))?;
                Box::pin(run(&context, journey, given)).await?
            }
            None => {
                let first = Box::pin(begin(&context, request, &Default::default())).await?;
                self.give_name(&context, first).await?
            }
        };
        Self::progress(&context, reply)
    }

    /// Answers a step that asks only for the user's name.
    async fn give_name(&self, context: &JourneyContext<'_>, reply: Reply) -> Result<Reply, Failure> {
        let Reply::Step { auth_id, prompt, .. } = &reply else { return Ok(reply) };
        let [only] = &*prompt.callbacks else { return Ok(reply) };
        if !matches!(only.kind(), Kind::Name | Kind::ValidatedCreateUsername) || only.purpose() != Purpose::Plain {
            return Ok(reply);
        }
        let journey = auth_id::open(context.app, context.realm, auth_id, context.now)?.journey;
        Box::pin(run(context, journey, vec![CallbackResponse::to(&only.asked(), vec![self.username.clone().into()])]))
            .await
    }

    fn progress(context: &JourneyContext<'_>, reply: Reply) -> Result<Progress, Failure> {
        let (auth_id, callbacks) = match reply {
            Reply::Success(success) => return Ok(Progress::Succeeded(success.identity)),
            Reply::Step { auth_id, prompt, .. } => (auth_id, prompt.callbacks),
            Reply::Suspended(_) | Reply::Kept(_) | Reply::Unconfirmed(_) => return Ok(Progress::Asks),
        };
        // The default of a question is not the user's answer. Only the exit option of a wait can be left untouched.
        let exit_option = Callback::exit_option("");
        let only_waits = callbacks.iter().all(|it| it.initial().is_none() || it.initial() == exit_option.initial());
        let wait = callbacks.iter().find_map(|it| it.output("waitTime")?.as_str()?.parse().ok());
        let Some(wait) = wait.filter(|_| only_waits) else { return Ok(Progress::Asks) };
        let journey = auth_id::open(context.app, context.realm, &auth_id, context.now)?.journey;
        Ok(Progress::Waits(Box::new(journey), DurationMs(wait).max(MIN_WAIT)))
    }
}
