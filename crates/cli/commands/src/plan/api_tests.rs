//! Runs the `tests` of the APIs in the files, in the trial that already has all their changes.

use super::report::{Action, ObjectReport};
use crate::{
    admin::{Session, Unreachable},
    transfer::Item,
};
use quorate_files::ObjectKind;
use serde::{Deserialize, de::IgnoredAny};
use serde_json::json;

/// Maximum number of failures, and of warnings, that are printed for an API.
const MAX_SHOWN: usize = 20;

#[derive(Deserialize)]
struct Results {
    tests: usize,
    failures: Vec<Finding>,
    /// Servers of release 0.4 send none.
    #[serde(default)]
    warnings: Vec<Finding>,
}

#[derive(Deserialize)]
struct Finding {
    index: usize,
    message: String,
    /// `None` if the test has not run.
    check: Option<IgnoredAny>,
    /// Whether it has not run because its caller is absent or suspended.
    #[serde(default)]
    omitted: bool,
}

/// Fails the report of each API with a failing test. `reports` begins with those of `items`. Returns the number of tests
/// that passed.
///
/// # Errors
/// If the server does not respond.
pub(super) fn run(session: &mut Session, items: &[Item], reports: &mut [ObjectReport]) -> Result<usize, Unreachable> {
    let mut passed = 0;
    // Tests would also fail for lack of an object that has its own error.
    if reports.iter().any(|report| report.action == Action::Failed) {
        return Ok(passed);
    }
    let has_tests = |item: &Item| item.kind.is(ObjectKind::Api) && item.body.contains_key("tests");
    for (item, report) in items.iter().zip(reports).filter(|(item, _)| has_tests(item)) {
        let path = item.version().added_to(format!("{}?_action=test", item.path()));
        let reply = session.send("POST", &path, item.kind.version, Some(&json!({})))?;
        let Some(Results { tests, failures, warnings }) =
            Results::deserialize(&reply.json).ok().filter(|_| reply.is_ok())
        else {
            report.action = Action::Failed;
            report.notes.push(format!("its tests cannot be run: {}", reply.message()));
            continue;
        };
        passed += tests.saturating_sub(failures.len());
        if !failures.is_empty() {
            report.action = Action::Failed;
            report.notes.push(format!("{} of {tests} tests failed", failures.len()));
        }
        report.notes.extend(failures.iter().take(MAX_SHOWN).map(|failure| failure.note(item)));

        let (omitted, warnings): (Vec<_>, Vec<_>) = warnings.into_iter().partition(|warning| warning.omitted);
        report.omissions.extend(omitted.iter().map(|test| test.note(item)));

        let other_notes = report.notes.len();
        report.notes.extend(warnings.iter().take(MAX_SHOWN).map(|warning| format!("warning: {}", warning.note(item))));
        if warnings.len() > MAX_SHOWN {
            report.notes.push(format!("warning: {} more tests may prove nothing", warnings.len() - MAX_SHOWN));
        }

        // A test that has passed fails no pipeline. One that was skipped fails `--strict`.
        if warnings.iter().all(|warning| warning.check.is_some()) {
            report.advisory_notes += report.notes.len() - other_notes;
        }
    }
    Ok(passed)
}

impl Finding {
    /// Returns its message with file, line and field.
    fn note(&self, item: &Item) -> String {
        let field = format!("tests[{}]", self.index);
        let place = item.origin.as_ref().map(|origin| format!("{}: ", origin.of(&field))).unwrap_or_default();
        format!("{place}{field}: {}", self.message)
    }
}
