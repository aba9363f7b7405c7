//! Syntax errors of scripts, and exports of libraries, as the engine that runs them sees them.
//!
//! | behaviour                                                       | code        |
//! |-----------------------------------------------------------------|-------------|
//! | the source is compiled and not run                              | [`check`]   |
//! | syntax that only Rhino has gets a message that says so          | `of_rhino`  |
//! | a library runs without effects, so that its exports can be read | [`exports`] |

use quorate_app::state::consensus::Unavailable;
use quorate_crest::{Call, Error};
use quorate_js::{Engine, Failure, Job, Limits, Thrown};
use quorate_scripts::{
    contexts::{self, LIBRARY},
    http, library,
    model::Script,
    test_run::{TestInput, TestRun},
};
use serde_json::{Value, json};
use std::time::Duration;

/// Syntax error.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistake {
    /// Line, from 1.
    pub line: u32,
    /// Column, from 1, in characters.
    pub column: usize,
    /// Error message.
    pub message: String,
}

impl Mistake {
    fn of(source: &str, error: Thrown) -> Self {
        let (line, column) = (error.line.max(1), usize::try_from(error.column).unwrap_or_default().max(1));
        let text = source.lines().nth(usize::try_from(line).unwrap_or_default().saturating_sub(1)).unwrap_or_default();
        // The engine counts bytes.
        let (before, after) = text.split_at_checked(column - 1).unwrap_or((text, ""));
        let message = of_rhino(before, after).map_or(error.message, str::to_owned);
        Self { line, column: before.chars().count() + 1, message }
    }

    /// Returns the JSON form of the API.
    pub fn to_json(&self) -> Value {
        json!({"line": self.line, "column": self.column, "message": self.message})
    }
}

/// Returns the message for syntax that Rhino has and this engine has not. `before` and `after` are the parts of the
/// line around the error.
fn of_rhino(before: &str, after: &str) -> Option<&'static str> {
    let before = before.trim_end();
    if before.ends_with("for") && after.starts_with("each") {
        return Some("`for each` is an extension of Rhino that does not run here: use `for (var x of list)`");
    }
    if after.starts_with("if") && before.rsplit_once("catch").is_some_and(|(_, name)| name.trim().starts_with('(')) {
        return Some("`catch (e if …)` is an extension of Rhino that does not run here: use `if` in the block");
    }
    let is_xml = after.strip_prefix('<').is_some_and(|name| name.starts_with(|c: char| c.is_alphabetic() || c == '>'));
    is_xml.then_some("XML literals (E4X) are an extension of Rhino that does not run here: use a string")
}

/// Compiles a script, and returns its first syntax error. `depth` is the number of scripts that wait for this.
///
/// # Errors
/// 503 if no engine is free.
pub async fn check(engine: &Engine, depth: usize, source: &str) -> Result<Option<Mistake>, Error> {
    let limits = Limits { time: Duration::from_secs(5), ..Limits::default() };
    let job = Job { context: "", source: source.into(), input: Value::Null, setting: Value::Null, limits, depth };
    match engine.compile(&job).await {
        Ok(()) => Ok(None),
        Err(Failure::Threw { error }) => Ok(Some(Mistake::of(source, error))),
        Err(Failure::Busy | Failure::Unavailable(_) | Failure::TooDeep) => Err(Unavailable::Overloaded.into()),
        Err(failure @ (Failure::Stopped(_) | Failure::Crashed)) => {
            Ok(Some(Mistake { line: 1, column: 1, message: failure.to_string() }))
        }
    }
}

/// Returns the exports of a library: id, type and number of parameters. Empty if it does not run.
pub async fn exports(call: &Call<'_>, script: &Script) -> Value {
    let Some(context) = contexts::find(LIBRARY) else { return json!([]) };
    let run = TestRun {
        engine: call.app.scripts(),
        context,
        realm: call.realm,
        name: &script.name,
        source: &script.source,
        classes: contexts::classes(call.app, context, &script.evaluator_version),
        given: &TestInput::default(),
        managed: None,
        depth: http::depth(call.request),
        library: &|name| library(call.app, call.realm, name).map(|library| library.source.clone()),
    };
    run.run().await.ended.unwrap_or_else(|_| json!([]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_js::Launch;

    #[tokio::test]
    async fn syntax_errors_have_a_place_and_an_explanation() {
        let engine = Engine::new(Launch::Thread);
        for (source, expected) in [
            ("var a = 1;\r\nvar b = [1, 2", (2, 14, "Unexpected end of input")),
            ("var é = ;", (1, 9, "unexpected token in expression: ';'")),
            ("return 1", (1, 1, "return not in a function")),
            ("for each (var x in y) {}", (1, 5, "`for each` is an extension")),
            ("var x = <a/>", (1, 9, "XML literals")),
            ("try {} catch (e if e instanceof X) {}", (1, 17, "`catch (e if …)` is an extension")),
        ] {
            let mistake = check(&engine, 0, source).await.expect("an answer").expect(source);
            let (line, column, message) = expected;
            assert_eq!((mistake.line, mistake.column), (line, column), "{source}");
            assert!(mistake.message.starts_with(message), "{source}: {}", mistake.message);
        }
        for source in
            ["", "with (new JavaImporter(java.util)) { var set = new HashSet(); }", "while (true) {}", "a <b> c"]
        {
            assert_eq!(check(&engine, 0, source).await, Ok(None), "{source}");
        }
    }
}
