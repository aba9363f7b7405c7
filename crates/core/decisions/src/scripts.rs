//! Scripts of policy conditions.
//!
//! The policy engine is synchronous, and scripts are not. A script that has no result yet is noted, and its policy
//! grants nothing in this round. Then all noted scripts run, and the decision is made again, until none is missing.
//!
//! | rule                                                        | here                       |
//! |-------------------------------------------------------------|----------------------------|
//! | equal calls in one HTTP request run once                    | `Results`                  |
//! | a script that fails is a fault of its policy                | `outcome`                  |
//! | too many scripts, or too slow ones: no decision, status 400 | [`MAX_RUNS`], [`MAX_TIME`] |
//! | no engine is free: no decision, status 503                  | `Question::run_scripts`    |

use super::{NoDecision, Question, repeat::ScriptCode, services::RequestServices};
use actix_web::HttpMessage;
use futures_util::{StreamExt, stream};
use quorate_app::state::{consensus::Unavailable, principal::realm_dn};
use quorate_base::boxed;
use quorate_js::Failure;
use quorate_policy::{
    self as policy,
    circumstances::ScriptCall,
    condition::{Outcome, TTL_MAX, ValueSets},
    fault::Fault,
};
use quorate_raft::Timestamp;
use quorate_scripts::{NoResult, Runner, identities, sessions::session};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
    sync::Arc,
    time::Duration,
};
use tokio::time::{Instant, timeout_at};

/// Contexts of scripts that policies can use.
const CONTEXTS: &[&str] = &["POLICY_CONDITION", "POLICY_CONDITION_NEXT_GEN"];

/// Largest number of scripts that run for one HTTP request.
const MAX_RUNS: usize = 1000;

/// Scripts that run at the same time for one HTTP request, so that it leaves processes to others.
const AT_ONCE: usize = 8;

/// Time that all scripts of one HTTP request have together.
const MAX_TIME: Duration = Duration::from_secs(30);

/// Script and its input.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Run {
    id: String,
    resource: String,
    /// The rest of the input, as JSON. All runs of a question share it: it may be as large as the request.
    common: Arc<str>,
}

/// Outcome of a script, with the code that has computed it.
pub(super) type RunResult = Result<(Outcome, ScriptCode), Fault>;

/// Scripts that have run for an HTTP request, which may ask several questions.
struct Results {
    known: BTreeMap<Run, RunResult>,
    inputs: BTreeSet<Arc<str>>,
    deadline: Instant,
    /// Time of the first call. All scripts see it, so that their input stays the same when a decision is made again.
    now: Timestamp,
}

/// Result of a script, as the library for scripts returns it.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ScriptOutput {
    authorized: bool,
    /// Epoch milliseconds; `None` means no limit.
    ttl: Option<f64>,
    advice: ValueSets,
    response_attributes: ValueSets,
}

fn outcome(result: Result<(Value, ScriptCode), NoResult>, id: &str) -> RunResult {
    let failed = |error: String| Fault::ScriptFailed(error);
    let (value, code) = result.map_err(|error| match error {
        NoResult::Unknown => Fault::ScriptNotLoaded(policy::error::excerpt(id)),
        NoResult::Failed(failure) => failed(failure.to_string()),
    })?;
    let answer: ScriptOutput = serde_json::from_value(value).map_err(|error| failed(error.to_string()))?;
    let outcome = Outcome {
        advices: answer.advice,
        attributes: answer.response_attributes,
        ttl: answer.ttl.map_or(TTL_MAX, |ttl| ttl as i64),
        ..Outcome::plain(answer.authorized)
    };
    Ok((outcome, code))
}

impl Question<'_> {
    fn results(&self) -> Rc<RefCell<Results>> {
        let mut extensions = self.http.extensions_mut();
        if let Some(known) = extensions.get::<Rc<RefCell<Results>>>() {
            return known.clone();
        }
        let (deadline, now) = (Instant::now() + MAX_TIME, self.app.views().now());
        let results = Rc::new(RefCell::new(Results { known: BTreeMap::new(), inputs: BTreeSet::new(), deadline, now }));
        extensions.insert(results.clone());
        results
    }

    /// Returns the result of a script, or the run that is missing.
    pub(super) fn script(&self, call: &ScriptCall<'_>, common: Arc<str>) -> Result<RunResult, Run> {
        let run = Run { id: call.script_id.to_owned(), resource: call.resource.to_owned(), common };
        self.results().borrow().known.get(&run).cloned().ok_or(run)
    }

    /// Returns what all scripts of this question get besides the resource, as JSON: see
    /// `crates/foundation/js/src/library/contexts/policy.js`.
    pub(super) fn common_input(&self, username: Option<&str>) -> Arc<str> {
        let username = self.who.script_name.as_deref().or(username);
        let mut environment = json!(self.environment);
        environment["realmDn"] = json!([realm_dn(self.realm)]);
        let mut input =
            Map::from_iter([("username".to_owned(), json!(username)), ("environment".to_owned(), environment)]);
        if let Some(owner) = &self.who.owner {
            let user = &owner.session.data.subject;
            input.insert("identity".into(), identities::identity(self.app.views(), &user.realm, user));
            input.insert("session".into(), session(self.app.views(), owner, self.results().borrow().now));
        } else if let Some(user) = &self.who.user {
            input.insert("identity".into(), identities::identity(self.app.views(), &user.realm, user));
        }
        let input: Arc<str> = Value::Object(input).to_string().into();
        let results = self.results();
        let known = results.borrow().inputs.get(&input).cloned();
        known.unwrap_or_else(|| {
            results.borrow_mut().inputs.insert(input.clone());
            input
        })
    }

    /// Decides, runs the scripts that were missing, and decides again, until none is missing.
    pub(super) async fn with_scripts<T>(
        &self,
        asked: &mut RequestServices<'_>,
        decide: impl Fn(&RequestServices<'_>) -> Result<T, policy::Error>,
    ) -> Result<T, NoDecision> {
        loop {
            let decided = decide(asked)?;
            let missing = asked.missing_scripts();
            if missing.is_empty() {
                return Ok(decided);
            }
            self.run_scripts(missing).await?;
            asked.again();
        }
    }

    #[boxed(?Send)]
    async fn run_scripts(&self, missing: BTreeSet<Run>) -> Result<(), NoDecision> {
        let results = self.results();
        let (count, deadline) = (results.borrow().known.len(), results.borrow().deadline);
        if count + missing.len() > MAX_RUNS {
            return Err(policy::Error::TooMuchWork.into());
        }
        let runner = Runner { app: self.app, realm: self.realm, http: self.http, policies: None };
        let run = |run: Run| async move {
            let mut input: Map<String, Value> = serde_json::from_str(&run.common).unwrap_or_default();
            input.insert("resourceURI".into(), run.resource.as_str().into());
            // The revision comes first, so that it is never later than the code that runs.
            let revision = quorate_scripts::revision(runner.app, runner.realm, &run.id);
            let result = runner.run_listing_libraries(CONTEXTS, &run.id, input).await;
            (run, result.map(|(value, libraries)| (value, ScriptCode { revision, libraries })))
        };
        let mut running = stream::iter(missing).map(run).buffer_unordered(AT_ONCE);
        while let Some((run, result)) =
            timeout_at(deadline, running.next()).await.map_err(|_| policy::Error::TooMuchWork)?
        {
            if let Err(NoResult::Failed(Failure::Busy | Failure::Unavailable(_))) = result {
                return Err(Unavailable::Overloaded.into());
            }
            let outcome = outcome(result, &run.id);
            results.borrow_mut().known.insert(run, outcome);
        }
        Ok(())
    }
}
