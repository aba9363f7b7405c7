//! Runs a script of a realm, and answers what it asks.
//!
//! | question               | answer                                                         |
//! |------------------------|----------------------------------------------------------------|
//! | `http`                 | the response to an HTTP request                                |
//! | `property`, `secret`   | a value that administrators set for scripts                    |
//! | `user`                 | the user with a name or universal id                           |
//! | `attributes`, `groups` | about a user, group or client of the realm: see [`identities`] |
//! | `unknownGroups`        | the groups in which the membership of a user is unknown        |
//! | `evaluate`, `…Tree`    | decisions by the policies of the realm                         |
//! | `input`                | a member of the input that was not sent with the script        |
//! | `library`              | the source of a library, for `require`                         |
//! | `openidm`              | the response of the caller's [`ManagedObjects`]                |
//!
//! Running a script changes nothing by itself: the caller decides what its result may change.

use super::{
    Revisions,
    contexts::{self, Context},
    find,
    http::{self, Origin},
    identities,
    model::Script,
    variables::property::{DEFAULT_PREFIX, Property, answer, property_in},
};
use actix_web::HttpRequest;
use futures_util::future::LocalBoxFuture;
use quorate_app::{
    app::{AppState, consistent::Consistent},
    identity::origin::TransactionId,
    state::views::Views,
};
use quorate_base::{boxed, telemetry::trace};
use quorate_js::{Failure, Host, Job, Level, Limits};
use quorate_raft::RealmPath;
use serde_json::{Map, Value, json};
use std::{
    cell::RefCell,
    sync::Arc,
    time::{Duration, Instant},
};

/// Request for which scripts run.
#[derive(Clone, Copy)]
pub struct Runner<'r> {
    /// Shared application state.
    pub app: &'r AppState,
    /// Realm of the scripts.
    pub realm: &'r RealmPath,
    /// HTTP request whose answer waits for the scripts.
    pub http: &'r HttpRequest,
    /// Access to the realm's policies; `None` for scripts that are part of a policy.
    pub policies: Option<PolicyAccess<'r>>,
}

/// Access of scripts to policy evaluation.
#[derive(Clone, Copy)]
pub struct PolicyAccess<'r> {
    /// State in which the sessions that scripts name as subjects are looked up.
    pub state: Consistent<'r>,
    /// Evaluates policies.
    pub evaluate: PolicyEvaluator,
}

/// Function that answers the action `evaluate` or `evaluateTree` with this body for a script.
pub type PolicyEvaluator =
    for<'r> fn(Consistent<'r>, Runner<'r>, &'r str, Value) -> LocalBoxFuture<'r, Result<Value, String>>;

/// Serves the binding `openidm`.
pub trait ManagedObjects {
    /// Returns the response to a script's call.
    fn call(&self, request: Value) -> LocalBoxFuture<'_, Value>;
}

/// Member of the input with texts that must not appear in log lines.
pub const CONFIDENTIAL: &str = "confidential";

/// Function that makes a large member of the input, by its name.
pub type OnDemand<'d> = &'d dyn Fn(&str) -> Value;

/// Large members of the input, and the globals that show them. If such a member is `true`, it is only made for a script
/// whose text names the global, or that asks because it reads the global after all.
const ON_DEMAND: [(&str, &str); 2] = [("request", "requestProperties"), ("client", "clientProperties")];

/// Reason why a script has no result. It is in the log already: clients only learn that a script failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NoResult {
    /// The realm has no such script, or it is for another context.
    #[error("there is no such script for this purpose")]
    Unknown,
    /// The script failed.
    #[error(transparent)]
    Failed(#[from] Failure),
}

impl Runner<'_> {
    /// Runs the script `id`, which must be for one of `contexts`. `input` is what this context has beside the globals
    /// of all scripts: see `javascript/library/contexts/`. Texts in its member [`CONFIDENTIAL`] do not appear in log
    /// lines.
    ///
    /// # Errors
    /// [`NoResult`]. The request must fail then: to go on without the script could allow more than it would have.
    pub async fn run(&self, contexts: &[&str], id: &str, input: Map<String, Value>) -> Result<Value, NoResult> {
        self.run_with(contexts, id, input, &|_| Value::Null).await
    }

    /// As [`run`](Self::run), with the members `request` and `client` made on demand if they are `true` in `input`.
    ///
    /// # Errors
    /// As [`run`](Self::run).
    pub async fn run_with(
        &self,
        contexts: &[&str],
        id: &str,
        input: Map<String, Value>,
        on_demand: OnDemand<'_>,
    ) -> Result<Value, NoResult> {
        let script = self.script(contexts, id)?;
        Ok(self.run_found(id, &script, input, on_demand, None).await?.0)
    }

    /// As [`run`](Self::run). Also returns the libraries that the script has loaded, directly or through others.
    ///
    /// # Errors
    /// As [`run`](Self::run).
    pub async fn run_listing_libraries(
        &self,
        contexts: &[&str],
        id: &str,
        input: Map<String, Value>,
    ) -> Result<(Value, Revisions), NoResult> {
        let script = self.script(contexts, id)?;
        self.run_found(id, &script, input, &|_| Value::Null, None).await
    }

    /// Returns the script `id`.
    ///
    /// # Errors
    /// If the realm has none for one of `contexts`.
    pub fn script(&self, contexts: &[&str], id: &str) -> Result<Arc<Script>, NoResult> {
        let script = find(self.app, self.realm, id).filter(|script| contexts.contains(&&*script.context));
        script.ok_or_else(|| {
            tracing::warn!(script = id, realm = %self.realm, ?contexts, "there is no such script for this purpose");
            NoResult::Unknown
        })
    }

    /// As [`run`](Self::run), for the script of a journey. `id` names it in the log.
    ///
    /// # Errors
    /// As [`run`](Self::run).
    pub async fn run_script(
        &self,
        id: &str,
        script: &Arc<Script>,
        input: Map<String, Value>,
        managed: &dyn ManagedObjects,
    ) -> Result<Value, NoResult> {
        Ok(self.run_found(id, script, input, &|_| Value::Null, Some(managed)).await?.0)
    }

    #[boxed(?Send)]
    async fn run_found<'a>(
        &'a self,
        id: &str,
        script: &Arc<Script>,
        mut input: Map<String, Value>,
        on_demand: OnDemand<'a>,
        managed: Option<&'a dyn ManagedObjects>,
    ) -> Result<(Value, Revisions), NoResult> {
        if let Some(isolation) = self.app.isolation() {
            isolation.skip_script();
            return Err(NoResult::Unknown);
        }

        let context = contexts::find(&script.context).ok_or(NoResult::Unknown)?;
        let limits = limits(self.app, context);
        let confidential = input.remove(CONFIDENTIAL).and_then(|texts| serde_json::from_value(texts).ok());
        let secrets = RefCell::new(confidential.unwrap_or_default());
        for (name, _) in ON_DEMAND.into_iter().filter(|(_, global)| script.source.contains(global)) {
            if let Some(member) = input.get_mut(name).filter(|member| **member == true) {
                *member = on_demand(name);
            }
        }
        let services =
            Services { runner: self, id, script, limits, secrets, on_demand, managed, libraries: RefCell::default() };
        let job = Job {
            context: contexts::bindings(context, &script.evaluator_version),
            source: script.source.as_str().into(),
            input: Value::Object(input),
            setting: services.setting(context),
            limits,
            depth: http::depth(self.http),
        };
        let span = trace::child_span!(
            "script",
            "internal",
            "quorate.script.name" = &*script.name,
            "quorate.script.context" = &*script.context
        );
        let result = trace::fail_unless_ok(&span, "script_failed", self.app.scripts().run(&job, &services)).await;
        let value = result.inspect_err(|failure| services.report(failure))?;
        Ok((value, services.libraries.take()))
    }
}

/// Returns the limits of a context: `serverTimeout` of its engine configuration replaces the usual time.
fn limits(app: &AppState, context: &Context) -> Limits {
    let usual = Limits::default();
    match contexts::engine_setting(app, context, "serverTimeout").and_then(|seconds| seconds.as_u64()) {
        None | Some(0) => usual,
        Some(seconds) => Limits { time: Duration::from_secs(seconds.min(60)), ..usual },
    }
}

/// Answers a script's questions.
struct Services<'s> {
    runner: &'s Runner<'s>,
    id: &'s str,
    script: &'s Arc<Script>,
    limits: Limits,
    /// Secrets that the script has read, which must not appear in its log lines.
    secrets: RefCell<Vec<String>>,
    on_demand: OnDemand<'s>,
    managed: Option<&'s dyn ManagedObjects>,
    /// Libraries that the script has loaded.
    libraries: RefCell<Revisions>,
}

impl Services<'_> {
    fn setting(&self, context: &Context) -> Value {
        let Runner { app, realm, .. } = self.runner;
        let (allowed, forbidden) = contexts::classes(app, context, &self.script.evaluator_version);
        json!({
            "script": {"id": self.id, "name": self.script.name, "levels": levels()},
            "realm": realm.as_str(),
            "cookieName": app.site().cookie_name.as_str(),
            "classes": {"allowed": allowed, "forbidden": forbidden},
        })
    }

    /// Returns a value that administrators set for scripts.
    fn property(&self, name: &str) -> Result<Option<Property>, String> {
        let Runner { app, realm, .. } = self.runner;
        let context = contexts::find(&self.script.context);
        let prefix = context.and_then(|context| contexts::engine_setting(app, context, "propertyNamePrefix"));
        property_in(app, realm, prefix.as_ref().and_then(Value::as_str).unwrap_or(DEFAULT_PREFIX), name)
            .map_err(|error| format!("{name}: {error}"))
    }

    /// Returns the source of a library, and notes its revision.
    fn library(&self, name: &str) -> Option<Value> {
        let Runner { app, realm, .. } = self.runner;
        let id = super::id_of(app, realm, name)?;

        // The revision comes first, so that it is never later than the source.
        let revision = super::revision(app, realm, &id);
        let library = super::library(app, realm, name)?;

        self.libraries.borrow_mut().entry(id).or_insert(revision);
        Some(library.source.as_str().into())
    }

    fn without_secrets(&self, text: &str) -> String {
        let secrets = self.secrets.borrow();
        secrets.iter().fold(text.to_owned(), |text, secret| text.replace(secret.as_str(), "***"))
    }

    fn report(&self, failure: &Failure) {
        let (script, name, context) = (self.id, &self.script.name, &self.script.context);
        let (realm, transaction) = (self.runner.realm, TransactionId::of(self.runner.http));
        let failure = self.without_secrets(&failure.to_string());
        tracing::warn!(target: "scripts", script, name, context, %realm, %transaction, failure, "a script failed");
    }
}

/// Returns the names of the levels that the log has now. Scripts need not format other lines.
fn levels() -> Vec<&'static str> {
    let mut levels = vec!["error"];
    for (name, is_on) in [
        ("warn", tracing::enabled!(target: "scripts", tracing::Level::WARN)),
        ("info", tracing::enabled!(target: "scripts", tracing::Level::INFO)),
        ("debug", tracing::enabled!(target: "scripts", tracing::Level::DEBUG)),
        ("trace", tracing::enabled!(target: "scripts", tracing::Level::TRACE)),
    ] {
        if is_on {
            levels.push(name);
        }
    }
    levels
}

impl Host for Services<'_> {
    async fn ask(&self, name: &str, input: Value) -> Result<Value, String> {
        let Runner { app, realm, .. } = self.runner;
        let text = |name: &str| input.get(name).and_then(Value::as_str).unwrap_or_default();
        match name {
            "http" => {
                let request = serde_json::from_value(input).map_err(|error| error.to_string())?;
                let origin = Origin::of(self.runner.http, app, realm, self.id, &self.script.name);
                let response = http::send(&origin, request, Instant::now() + self.limits.time).await;
                serde_json::to_value(response).map_err(|error| error.to_string())
            }
            "evaluate" | "evaluateTree" => {
                let PolicyAccess { state, evaluate } =
                    self.runner.policies.ok_or("Conditions of policies cannot evaluate policies")?;
                let _waiting = http::WaitingScript::of(self.runner.http);
                evaluate(state, *self.runner, name, input).await
            }
            "user" => Ok(identities::user(app, realm, text("name"))?.into()),
            "attributes" => Ok(identities::attributes(app, realm, text("universalId")).into()),
            "groups" => Ok(identities::groups(app, realm, text("universalId"), Views::groups_of).into()),
            "unknownGroups" => Ok(identities::groups(app, realm, text("universalId"), Views::unknown_groups_of).into()),
            "property" => Ok(answer(self.property(text("name"))?, text("type"), &mut self.secrets.borrow_mut())),
            "secret" => {
                let secret = self.property(text("id"))?.filter(Property::is_secret);
                Ok(answer(secret, "string", &mut self.secrets.borrow_mut()))
            }
            "openidm" => Ok(self.managed.ok_or("Only scripts of journeys can use openidm")?.call(input).await),
            "input" => Ok((self.on_demand)(text("name"))),
            "library" => self.library(text("name")).ok_or_else(|| "There is no such library".into()),
            _ => Err(format!("Scripts cannot use {name} here")),
        }
    }

    fn log(&self, level: Level, text: &str) {
        let text = self.without_secrets(text);
        let (script, name, context) = (self.id, &self.script.name, &self.script.context);
        let (realm, transaction) = (self.runner.realm, TransactionId::of(self.runner.http));
        macro_rules! line {
            ($level:expr) => {
                tracing::event!(target: "scripts", $level, script, name, context, %realm, %transaction, "{text}")
            };
        }
        match level {
            Level::Error => line!(tracing::Level::ERROR),
            Level::Warning => line!(tracing::Level::WARN),
            Level::Info => line!(tracing::Level::INFO),
            Level::Debug => line!(tracing::Level::DEBUG),
        }
    }
}
