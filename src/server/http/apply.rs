//! `{realm}/files`: `quorate plan` and `quorate apply` as actions, for programs such as Terraform. AM has no such API.

use super::caller_session;
use quorate_app::state::privileges::Right;
use quorate_commands::{
    admin::Unreachable,
    import::Stopped,
    plan::document::{DocumentRequest, Outcome},
};
use quorate_crest::{Action, Call, Cause, Description, Error, Object, Resource, Returned, Shape, Verb, named_schema};
use quorate_rest::trials;
use serde::Deserialize;
use serde_json::Value;
use std::thread;
use tokio::sync::{Semaphore, oneshot};

/// Maximum number of plans, and of applies, that run or wait in the queue of trials. Each one has a thread.
/// The queue gives a team only a few of these places.
const MAX_THREADS: usize = 128;

static PLANS: Semaphore = Semaphore::const_new(MAX_THREADS);
static APPLIES: Semaphore = Semaphore::const_new(MAX_THREADS);

const USAGE: &str = "Send source, with document, delete or both. The other members are confirm and takeOver.";

/// Plans and applies of documents.
pub struct Apply;

impl Resource for Apply {
    fn shape(&self) -> Shape {
        Shape::Singleton
    }

    fn actions(&self) -> &'static [Action] {
        const {
            &[
                Action::new("plan", Right::Read, "Reports what `apply` would change")
                    .takes(named_schema::of::<DocumentRequest>),
                Action::new("apply", Right::Modify, "Writes and deletes objects of a source, all or none")
                    .takes(named_schema::of::<DocumentRequest>),
            ]
        }
    }

    fn describe(&self) -> Description {
        Description::of(Shape::Singleton).titled("Apply", "Plans and applies the objects of an API file").can([])
    }

    /// The trial decides what a caller may change.
    fn permit(&self, call: &Call<'_>, _: Option<&str>, verb: &Verb) -> Result<(), Error> {
        if !call.is_declared_action(verb) {
            return call.permits(self.endpoint(), verb);
        }

        if trials::may_use_files(call.app, call.signed_in()?) { Ok(()) } else { Err(Error::insufficient_privileges()) }
    }

    async fn action(&self, call: &Call<'_>, _: Option<&str>, name: &str, content: &Object) -> Result<Returned, Error> {
        let is_apply = match name {
            "plan" => false,
            "apply" => true,
            _ => return Err(Error::no_action(name)),
        };
        // The parser's error could quote a secret.
        let request = DocumentRequest::deserialize(Value::Object(content.clone()));
        let request = request.map_err(|_| Error::bad_request(USAGE))?;

        let threads = if is_apply { &APPLIES } else { &PLANS };
        let permit = threads.try_acquire().map_err(|_| Error::too_many_requests(1))?;
        let session = caller_session::of(call).await.ok_or_else(Error::unsupported)?;
        let realm = call.realm.clone();

        // Not in the pool for blocking work, because waiting for a turn would delay its other jobs.
        let (sender, result) = oneshot::channel();
        let run = move || {
            let outcome = match is_apply {
                true => request.apply(session, realm.as_str()),
                false => request.plan(session, realm.as_str()),
            };

            drop(permit);
            drop(sender.send(outcome));
        };
        thread::Builder::new().name("files".to_owned()).spawn(run).map_err(|_| Error::plain(503))?;

        match result.await.map_err(|_| Error::plain(500))?.map_err(error_of)? {
            Outcome::Done(report) => Ok(report.into()),
            Outcome::Failed { message, report } => Err(Error::bad_request(message).with_detail(report)),
            Outcome::Unknown(why) => {
                Err(Error::new(503, format!("It was applied completely or not at all: repeat the request. {why}")))
            }
        }
    }
}

fn error_of(stopped: Stopped) -> Error {
    let message = stopped.to_string();

    match stopped {
        Stopped::Unreadable(_) | Stopped::Incomplete(_) => Error::bad_request(message),
        Stopped::FormatLevel(..) => Error::new(503, message).because(Cause::FormatLevel),
        Stopped::Unreachable(
            Unreachable::NotPermitted(_)
            | Unreachable::TokenNotPermitted(_)
            | Unreachable::ForeignRealm { .. }
            | Unreachable::Rejected { .. },
        ) => Error::new(403, message),
        Stopped::Unreachable(_) => Error::new(503, message),
    }
}
