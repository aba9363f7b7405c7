//! Rego, the language of Open Policy Agent. `regorus` limits its time, but neither its memory nor its stack: one long
//! range, or a function that calls itself, ends the process. So it runs where scripts run.

use crate::{Failure, Limit, Thrown};
use regorus::{Engine, LimitError, utils::limits::ExecutionTimerConfig};
use serde::{Deserialize, Serialize};
use std::{collections::HashMap, fmt::Display, num::NonZeroU32, sync::Arc, time::Duration};

/// Largest number of compiled programs in one process.
const MAX_KNOWN: usize = 16;

/// Longest message of an error, characters.
const MAX_MESSAGE: usize = 500;

/// Function that modules in the older syntax use, and that `regorus` does not have.
const RE_MATCH: &str = "re_match(pattern, value) = matches { matches := regex.match(pattern, value) }";

/// Module with its data.
#[derive(Debug, Serialize, Deserialize)]
pub struct RegoProgram {
    /// Source text, in the syntax of Rego 1 or in the older one.
    pub module: String,
    /// The document `data`: a JSON object as text.
    pub data: String,
    /// Rule of the module's package whose value is the result.
    pub rule: String,
}

impl RegoProgram {
    /// Returns the source of a job.
    pub fn source(&self) -> Arc<str> {
        serde_json::to_string(self).unwrap_or_default().into()
    }

    /// Returns the prepared engine, and the path of the rule.
    fn compile(&self) -> Result<(Engine, String), Failure> {
        let parse = |is_older: bool, module: String| {
            let mut engine = Engine::new();
            engine.set_rego_v0(is_older);
            engine.add_policy("module".into(), module).map(|package| (engine, package))
        };
        let parsed = parse(false, self.module.clone())
            .or_else(|error| parse(true, format!("{}\n{RE_MATCH}", self.module)).map_err(|_| error));
        let (mut engine, package) = parsed.map_err(threw)?;
        engine
            .add_data_json(&self.data)
            .map_err(|error| threw(format_args!("the data are no JSON object: {error}")))?;
        let path = format!("{package}.{}", self.rule);
        engine
            .compile_with_entrypoint(&path.as_str().into())
            .map_err(|error| threw(format_args!("{path}: {error}")))?;
        Ok((engine, path))
    }
}

fn threw(error: impl Display) -> Failure {
    let message = error.to_string().trim().chars().take(MAX_MESSAGE).collect();
    Failure::Threw { error: Thrown { class: "Rego".into(), message, ..Thrown::default() } }
}

/// Compiled programs, by source.
#[derive(Default)]
pub struct RegoPrograms(HashMap<String, (Engine, String)>);

impl RegoPrograms {
    /// Evaluates a program, and returns JSON as Open Policy Agent does: `{"result": …}`, or `{}` if the rule is
    /// undefined. With the input `null`, it is only compiled.
    ///
    /// # Errors
    /// If it does not compile, fails, or takes longer than `limit`.
    pub fn run(&mut self, source: &str, input: &str, limit: Duration) -> Result<String, Failure> {
        let (mut engine, path) = self.compiled(source)?;
        if input == "null" {
            return Ok("{}".into());
        }
        engine.set_execution_timer_config(ExecutionTimerConfig { limit, check_interval: NonZeroU32::MIN });
        engine.set_input_json(input).map_err(threw)?;
        match engine.eval_rule(path) {
            Ok(regorus::Value::Undefined) => Ok("{}".into()),
            Ok(result) => serde_json::to_string(&HashMap::from([("result", result)])).map_err(threw),
            Err(error) if error.is::<LimitError>() => Err(Failure::Stopped(Limit::Processor)),
            Err(error) => Err(threw(error)),
        }
    }

    fn compiled(&mut self, source: &str) -> Result<(Engine, String), Failure> {
        if let Some(known) = self.0.get(source) {
            return Ok(known.clone());
        }
        if self.0.len() >= MAX_KNOWN {
            self.0.clear();
        }
        let compiled = serde_json::from_str::<RegoProgram>(source).map_err(threw)?.compile()?;
        self.0.insert(source.to_owned(), compiled.clone());
        Ok(compiled)
    }
}
