//! A plan as the comment of a merge request: first who gains and loses which access, then errors and all changes.

use super::{
    Mode, file_words,
    report::{Action, Context, ObjectReport, RealmReport, RealmResult},
};
use quorate_policy::api::comparison::{
    Effect, Finding, ObjectKind,
    text::{code, codes},
};
use std::collections::BTreeMap;

/// Maximum size of a report. GitHub accepts comments of 65 536 characters, and a pipeline may add some.
const MAX_BYTES: usize = 60_000;

/// Room that a section leaves for each later one.
const RESERVED_BYTES: usize = 6_000;

/// Room for the heading of a section, and for its remark about lines that are left out.
const FRAME_BYTES: usize = 200;

/// Maximum number of lines about one object.
const MAX_DETAILS: usize = 50;

/// The lines of the sections.
#[derive(Default)]
struct Comment {
    findings: Vec<Finding>,
    dependents: Vec<String>,
    restrictions: Vec<String>,
    unanalyzed: Vec<String>,
    errors: Vec<String>,
    changes: Vec<String>,
}

/// Returns the report. `error` has ended the command before all realms were planned.
pub(super) fn render(reports: &[RealmReport], error: Option<&str>) -> String {
    let mut comment = Comment::default();
    comment.errors.extend(error.into_iter().flat_map(str::lines).map(|line| format!("- {}", code(line.trim()))));

    for report in reports {
        let place = if reports.len() > 1 { format!(" in realm {}", code(&report.realm)) } else { String::new() };
        comment.add_realm(report, &place);
    }
    comment.findings.sort_by_key(|finding| finding.effect);

    let is_planned = |report: &RealmReport| matches!(report.result, RealmResult::Matches | RealmResult::Differs);
    let has_failed = error.is_some() || !reports.iter().all(is_planned);
    let mut text = format!("### Quorate plan\n\n{}\n{}", comment.verdict(has_failed), totals(reports));

    let line = |finding: &Finding| format!("- **{}:** {}", finding.effect.label(), finding.text);
    let mut sections: Vec<(&str, Vec<String>)> = vec![
        ("Access", comment.findings.iter().map(line).collect()),
        ("Dependents", comment.dependents),
        ("Restrictions", comment.restrictions),
        ("Not analyzed", comment.unanalyzed),
        ("Failed tests and errors", comment.errors),
        ("All changes", comment.changes),
    ];
    sections.retain(|(_, lines)| !lines.is_empty());

    for (index, (title, lines)) in sections.iter().enumerate() {
        let later = sections.len() - index - 1;
        let room = MAX_BYTES.saturating_sub(text.len() + later * RESERVED_BYTES + FRAME_BYTES);
        text += &section(title, lines, room);
    }
    text
}

impl Comment {
    /// Adds the results for a realm. `place` follows the name of each object.
    fn add_realm(&mut self, report: &RealmReport, place: &str) {
        let of_realm = |text: &String| format!("- Realm {}: {}", code(&report.realm), code(text));
        self.errors.extend(report.why.iter().map(of_realm));
        self.restrictions.extend(report.context.restrictions.iter().map(|it| format!("- {}{place}", it.text)));

        if !report.compares_secrets {
            self.unanalyzed.push(format!("- Secrets{place}: a read-only plan cannot tell whether they change"));
        }
        for object in report.objects.iter().filter(|object| object.is_told()) {
            self.add_object(object, place);
        }
        self.changes.extend(report.remark.iter().map(of_realm));
    }

    fn add_object(&mut self, object: &ObjectReport, place: &str) {
        let name = format!("{}{place}", code(&object.title()));
        let mut unanalyzed = not_analyzed(object);

        for finding in object.comparison().into_iter().flat_map(|comparison| &comparison.findings) {
            self.findings.push(Finding { text: format!("{}{place}", finding.text), ..*finding });
        }
        self.dependents.extend(object.dependents.iter().map(|dependent| format!("- {name}: {}", dependent.text)));

        if object.action == Action::Failed {
            self.errors.push(format!("- {name}"));
            self.errors.extend(nested(object.notes.iter().cloned()));
        } else if object.action == Action::Keep {
            unanalyzed.push("it is no longer in the files, but still in force".to_owned());
        } else if !object.notes.is_empty() {
            unanalyzed.push(codes(&object.notes));
        }
        if !unanalyzed.is_empty() {
            self.unanalyzed.push(format!("- {name}: {}", unanalyzed.join("; ")));
        }

        self.changes.push(format!("- {} {name}", object.action.word(Mode::Plan)));
        self.changes.extend(nested(object.details(Mode::Plan).filter(|detail| !object.notes.contains(detail))));
    }

    fn verdict(&self, has_failed: bool) -> String {
        let mut counts: BTreeMap<Effect, usize> = BTreeMap::new();
        for finding in &self.findings {
            *counts.entry(finding.effect).or_default() += 1;
        }
        let counts: Vec<String> = counts.iter().map(|(effect, count)| format!("{} {count}", effect.label())).collect();

        if has_failed {
            "**The plan failed.** Its effect on access is not fully known. Correct the errors below.".to_owned()
        } else if !counts.is_empty() {
            format!("**Access changes:** {}.", counts.join(", ").to_lowercase())
        } else if !self.unanalyzed.is_empty() {
            "**Access may change.** Review what was not analyzed.".to_owned()
        } else {
            "**Access is unchanged.**".to_owned()
        }
    }
}

/// Returns what may change access besides the findings of an object.
fn not_analyzed(object: &ObjectReport) -> Vec<String> {
    let whole = || "the whole object".to_owned();
    let Some(comparison) = object.comparison() else {
        return Vec::from_iter(matches!(object.action, Action::Create | Action::Update | Action::Delete).then(whole));
    };

    let is_client = object.versions.as_ref().is_some_and(|versions| versions.kind.is(ObjectKind::Client));
    let places = object.lines.iter().filter_map(|line| line.place.split(['[', ':']).next());
    let mut found = comparison.not_analyzed(places.map(|it| if is_client { file_words::field(it) } else { it }));

    // Policies and conditions may already name a new object.
    let is_unexplained = object.lines.is_empty() || object.action == Action::Create;
    if is_unexplained && found.is_empty() && comparison.findings.is_empty() {
        found.push(whole());
    }
    found
}

/// Returns a paragraph with the numbers of objects and tests.
fn totals(reports: &[RealmReport]) -> String {
    let realms = match reports {
        [] => return String::new(),
        [only] => format!("Realm {}", code(&only.realm)),
        _ => format!("{} realms", reports.len()),
    };
    let Context { server, user, .. } = &reports[0].context;

    let mut counts: BTreeMap<Action, usize> = BTreeMap::new();
    for object in reports.iter().flat_map(|report| &report.objects) {
        *counts.entry(object.action).or_default() += 1;
    }

    let objects = counts.iter().map(|(action, count)| format!("{} {count}", action.word(Mode::Plan)));
    let tests: usize = reports.iter().map(|report| report.passed_tests).sum();
    let parts: Vec<String> = objects.chain([format!("tests passed {tests}")]).collect();
    format!("\n{realms} at {} as {}: {}.\n", code(server), code(user), parts.join(", "))
}

/// Returns the first details of an object as a list below it.
fn nested(mut details: impl Iterator<Item = String>) -> Vec<String> {
    let first = details.by_ref().take(MAX_DETAILS);
    let mut lines: Vec<String> = first.map(|detail| format!("  - {}", code(&detail))).collect();

    let more = details.count();
    lines.extend((more > 0).then(|| format!("  - Lines left out: {more}")));
    lines
}

/// Returns a section with the first lines that fit into `room` bytes.
fn section(title: &str, lines: &[String], room: usize) -> String {
    let mut list = String::new();

    for (index, line) in lines.iter().enumerate() {
        if list.len() + line.len() >= room {
            let more = lines.len() - index;
            list += &format!("\n**Lines left out: {more}.** `quorate plan --verbose` shows every change.\n");
            break;
        }
        list += line;
        list.push('\n');
    }
    format!("\n#### {title}\n\n{list}")
}
