//! A module in Rego, evaluated by this node. Input and answer are those of Open Policy Agent.

use super::{Backend, Exchange};
use actix_web::HttpRequest;
use quorate_app::app::AppState;
use quorate_js::{Failure, Job, Limits, worker::rego::RegoProgram};
use quorate_policy::exchange::{Error, Rule, Terms, opa::Input};
use quorate_scripts::http::depth;
use serde_json::Value;
use std::{sync::Arc, time::Duration};

/// Memory of the process that evaluates a module, bytes.
const MEMORY: usize = 256 << 20;

/// Module whose rule `match` is the set of the rules that match an exchange.
#[derive(Debug)]
pub struct RegoModule {
    source: Arc<str>,
    patience: Duration,
}

impl RegoModule {
    /// Takes the texts of the module and of its `data`, and the time for one evaluation.
    pub fn new(module: &str, data: &str, patience: Duration) -> Self {
        let program = RegoProgram { module: module.into(), data: data.into(), rule: "match".into() };
        Self { source: program.source(), patience }
    }

    /// Compiles the module without evaluating it.
    ///
    /// # Errors
    /// The first mistake, or the reason why it is not known whether there is one.
    pub async fn compile(&self, app: &AppState, http: &HttpRequest) -> Result<(), Failure> {
        self.run(app, http, Value::Null).await.map(drop)
    }

    async fn run(&self, app: &AppState, http: &HttpRequest, input: Value) -> Result<Value, Failure> {
        let limits = Limits { processor: self.patience, memory: MEMORY, ..Limits::default() };
        app.scripts()
            .rego(&Job {
                context: "",
                source: self.source.clone(),
                input,
                setting: Value::Null,
                limits,
                depth: depth(http),
            })
            .await
    }
}

impl Backend for RegoModule {
    const NAME: &'static str = "rego";

    async fn terms(&self, exchange: &Exchange<'_>) -> Result<Terms, Error> {
        let answer = self.run(exchange.app, exchange.http, Input::Full.document(exchange.wanted)).await;
        let answer = answer.map_err(|failure| match failure {
            Failure::Crashed => Error::Undecided(
                "the module in Rego ended its process: look for recursion and very large values".into(),
            ),
            failure => Error::Undecided(failure.to_string()),
        })?;
        Terms::merge(&Rule::parse_all(answer.get("result"))?)
    }
}
