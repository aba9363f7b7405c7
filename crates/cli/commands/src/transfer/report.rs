//! Report of an import or a dry run, object by object.

use super::{Item, SkippedObject};
use serde_json::{Value, json};
use std::{collections::BTreeMap, fmt};

/// Begins a note on what an object needs in order to run. The import has lost nothing, so `--strict` accepts it.
pub const AT_RUN_TIME: &str = "at run time: ";

/// Result for an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verdict {
    /// The object was created.
    Created,
    /// The object was updated.
    Updated,
    /// The object existed with the same content.
    Unchanged,
    /// This server does not support the object.
    Unsupported,
    /// The object could not be imported.
    Failed,
}

impl Verdict {
    const fn name(self) -> &'static str {
        match self {
            Self::Created => "created",
            Self::Updated => "updated",
            Self::Unchanged => "unchanged",
            Self::Unsupported => "unsupported",
            Self::Failed => "failed",
        }
    }
}

/// Accuracy of an imported object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fidelity {
    /// Same as in the file.
    Exact,
    /// Changed, as described in the notes.
    Adapted,
}

/// Entry for one object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Realm of the object.
    pub realm: String,
    /// Kind and id of the object.
    pub object: String,
    /// Result.
    pub verdict: Verdict,
    /// Changes, or the reason for a failure.
    pub notes: Vec<String>,
}

impl Entry {
    /// Creates the entry for an object.
    pub fn new(item: &Item, verdict: Verdict, more: impl IntoIterator<Item = String>) -> Self {
        let notes = item.notes.iter().cloned().chain(more).collect();
        Self { realm: item.realm.clone(), object: item.to_string(), verdict, notes }
    }

    /// Returns the accuracy; `None` if the object was not imported.
    pub fn fidelity(&self) -> Option<Fidelity> {
        match self.verdict {
            Verdict::Unsupported | Verdict::Failed => None,
            _ if self.notes.is_empty() => Some(Fidelity::Exact),
            _ => Some(Fidelity::Adapted),
        }
    }

    /// Returns the number of notes that do not fail `--strict`.
    pub fn advisory_notes(&self) -> usize {
        self.notes.iter().filter(|note| note.starts_with(AT_RUN_TIME)).count()
    }

    /// Returns the entry as `--json` prints it.
    pub fn to_json(&self) -> Value {
        json!({
                    "realm": self.realm,
                    "object": self.object,
                    "verdict": self.verdict.name(),
                    "fidelity": self.fidelity().map(|_| self.fidelity_name()),
                    "notes": self.notes,
        })
    }

    fn fidelity_name(&self) -> &'static str {
        match self.fidelity() {
            None => "",
            Some(Fidelity::Exact) => "exact",
            Some(Fidelity::Adapted) => "adapted",
        }
    }
}

impl From<&SkippedObject> for Entry {
    fn from(left: &SkippedObject) -> Self {
        Self {
            realm: left.realm.clone(),
            object: format!("{} {}", left.what, left.id),
            verdict: if left.broken { Verdict::Failed } else { Verdict::Unsupported },
            notes: vec![left.why.clone()],
        }
    }
}

/// Data about an import that was aborted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unfinished {
    /// Reason.
    pub why: String,
    /// Objects that were not imported, in the order of import.
    pub remaining: Vec<String>,
}

/// Complete report.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// Whether this was a dry run, which writes nothing.
    pub dry_run: bool,
    /// Entries in the order of import.
    pub entries: Vec<Entry>,
    /// Numbers of further entries that are too many to keep.
    pub tally: BTreeMap<(Verdict, Option<Fidelity>), usize>,
    /// Set if the import was aborted.
    pub unfinished: Option<Unfinished>,
}

impl Report {
    fn count(&self, verdict: Verdict) -> usize {
        self.count_if(|own, _| own == verdict)
    }

    fn count_if(&self, test: impl Fn(Verdict, Option<Fidelity>) -> bool) -> usize {
        let kept = self.entries.iter().map(|entry| ((entry.verdict, entry.fidelity()), 1));
        kept.chain(self.tally.clone())
            .filter(|((verdict, fidelity), _)| test(*verdict, *fidelity))
            .map(|(_, count)| count)
            .sum()
    }

    /// Whether no import failed.
    pub fn is_ok(&self) -> bool {
        self.count(Verdict::Failed) == 0 && self.unfinished.is_none()
    }

    /// Whether all objects were imported exactly as in the files.
    pub fn is_exact(&self) -> bool {
        let is_lossless = |entry: &Entry| entry.fidelity().is_some() && entry.notes.len() == entry.advisory_notes();
        let is_rest_exact = self.tally.keys().all(|(_, fidelity)| *fidelity == Some(Fidelity::Exact));

        self.unfinished.is_none() && self.entries.iter().all(is_lossless) && is_rest_exact
    }

    /// Returns the report as JSON.
    pub fn to_json(&self) -> Value {
        let entries: Vec<Value> = self.entries.iter().map(Entry::to_json).collect();
        let mut json = json!({ "dryRun": self.dry_run, "objects": entries });
        if let Some(Unfinished { why, remaining }) = &self.unfinished {
            json["unfinished"] = json!({ "why": why, "remaining": remaining });
        }
        json
    }
}

/// Makes text from a file or server safe for a terminal: a single line without control characters.
pub fn printable(text: &str) -> String {
    text.chars().map(|c| if c.is_control() { ' ' } else { c }).collect()
}

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (realm, object) = (printable(&self.realm), printable(&self.object));
        write!(f, "{:<11} {:<7} {realm:<12} {object}", self.verdict.name(), self.fidelity_name())?;
        self.notes.iter().try_for_each(|note| write!(f, "\n{:>20} {}", "", printable(note)))
    }
}

impl Report {
    /// Returns the summary: the number of objects by result, and what is missing.
    pub fn summary(&self) -> String {
        let adapted = self.count_if(|_, fidelity| fidelity == Some(Fidelity::Adapted));
        let would = if self.dry_run { "nothing was written; would be: " } else { "" };
        let counted = format!(
            "{} objects: {would}{} created, {} updated, {} unchanged ({adapted} of them adapted), {} unsupported, {} failed",
            self.count_if(|_, _| true),
            self.count(Verdict::Created),
            self.count(Verdict::Updated),
            self.count(Verdict::Unchanged),
            self.count(Verdict::Unsupported),
            self.count(Verdict::Failed),
        );
        match &self.unfinished {
            None => counted,
            Some(Unfinished { why, remaining }) if remaining.is_empty() => {
                format!("{counted}\nstopped: {}\nrepeat the command to resume", printable(why))
            }
            Some(Unfinished { why, remaining }) => format!(
                "{counted}\nstopped before {}: {}\n{} objects are missing; repeat the command to resume",
                printable(remaining.first().map_or("the end", String::as_str)),
                printable(why),
                remaining.len(),
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_counts_and_hides_nothing() {
        let entry = |verdict, notes: &[&str]| Entry {
            realm: "/alpha".into(),
            object: "policy p\u{1b}[2J".into(),
            verdict,
            notes: notes.iter().map(|&note| note.to_owned()).collect(),
        };
        let mut report = Report {
            tally: BTreeMap::new(),
            dry_run: true,
            entries: vec![entry(Verdict::Created, &[]), entry(Verdict::Unchanged, &[])],
            unfinished: None,
        };
        assert!(report.is_ok() && report.is_exact());
        report.entries.push(entry(Verdict::Updated, &["x left\nout"]));
        assert!(report.is_ok() && !report.is_exact());
        report.entries.push(entry(Verdict::Unsupported, &["no such thing"]));
        assert!(report.is_ok());
        report.entries.push(entry(Verdict::Failed, &["400 no"]));
        assert!(!report.is_ok());
        let text = report.entries.iter().map(|entry| format!("{entry}\n")).collect::<String>() + &report.summary();
        for part in
            ["created     exact   /alpha       policy p [2J", "adapted", "x left out", "no such thing", "400 no"]
        {
            assert!(text.contains(part), "{part}: {text}");
        }
        let last = "5 objects: nothing was written; would be: 1 created, 1 updated, 1 unchanged (1 of them adapted), \
                    1 unsupported, 1 failed";
        assert!(text.ends_with(last), "{text}");
        assert_eq!(report.to_json()["objects"][2]["fidelity"], "adapted");
        let mut half = Report { entries: vec![entry(Verdict::Created, &[])], ..Report::default() };
        assert!(half.is_ok());
        half.unfinished =
            Some(Unfinished { why: "no answer".into(), remaining: vec!["user ann".into(), "user bob".into()] });
        assert!(!half.is_ok() && !half.is_exact());
        let last = "stopped before user ann: no answer\n2 objects are missing; repeat the command to resume";
        assert!(half.summary().ends_with(last), "{}", half.summary());
        assert_eq!(half.to_json()["unfinished"]["remaining"][1], "user bob");
    }
}
