//! Results of `plan`, `apply` and `drift`, as text and as JSON.

use super::{
    Mode,
    diff::{Line, Sign},
    file_words,
};
use crate::import::confirmation::Change;
use crate::transfer::{
    Item, Kind, Realm,
    report::{Entry, Verdict, printable},
};
use jiff::Timestamp;
use quorate_app::identity::workloads::config::BEARER_TOKEN;
use quorate_app::state::{
    principal::{IdParts, original_name},
    records::changes::{Edit, EditedDocument, LastApply, Operation},
    restrictions::RestrictionSummary,
};
use quorate_files::SecretChange;
use quorate_policy::api::comparison::{Comparison, Dependent};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::{
    cell::OnceCell,
    collections::{BTreeMap, BTreeSet},
};

/// Maximum number of new objects that are shown with their values.
const MAX_DETAILED: usize = 100;

/// Number of objects that a summary names.
const MAX_NAMED: usize = 20;

/// Step that makes an object match the files.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Action {
    Create,
    Update,
    Delete,
    /// The object is no longer in the files, and stays.
    Keep,
    /// The object is no longer in the files, stays, and is not reported again.
    Forget,
    /// Somebody has changed the object, and the files ask for nothing else.
    Edited,
    Unsupported,
    Failed,
    Nothing,
}

impl Action {
    pub const fn word(self, mode: Mode) -> &'static str {
        match (self, mode) {
            (Self::Create, Mode::Drift) => "missing",
            (Self::Update, Mode::Drift) => "differs",
            (Self::Keep, Mode::Drift) => "left over",
            (Self::Create, _) => "create",
            (Self::Update, _) => "update",
            (Self::Delete, _) => "delete",
            (Self::Keep, _) => "keep",
            (Self::Forget, _) => "forget",
            (Self::Edited, _) => "edited",
            (Self::Unsupported, _) => "unsupported",
            (Self::Failed, _) => "failed",
            (Self::Nothing, _) => "unchanged",
        }
    }

    const fn advice(self) -> Option<&'static str> {
        match self {
            Self::Keep => Some("it is no longer in the files: --prune deletes it, --forget leaves it for good"),
            Self::Edited => Some("apply does not undo this"),
            _ => None,
        }
    }
}

/// Result for a realm.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum RealmResult {
    /// The realm matches the files.
    Matches,
    /// The realm differs from the files, and was not changed.
    Differs,
    /// The realm was made to match the files.
    Applied,
    /// The realm cannot be made to match the files, and was not changed.
    Failed,
    /// The commit got no answer.
    Unknown,
}

/// A reason for a failure that the caller can overrule.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum FailureCause {
    /// The change needs `--confirm`.
    Unconfirmed,
    /// The object needs `--take-over`.
    OtherSource,
}

/// An object as the server returns it before and after a change; null where it does not exist.
pub struct Versions {
    pub kind: &'static Kind,
    pub id: String,
    pub before: Value,
    pub after: Value,
    comparison: OnceCell<Comparison>,
}

impl Versions {
    pub fn of(item: &Item, before: Value, after: Value) -> Self {
        Self { kind: item.kind, id: item.id.clone(), before, after, comparison: OnceCell::new() }
    }
}

/// Result for an object.
pub struct ObjectReport {
    pub name: String,
    pub action: Action,
    /// Deviations from the files, or the reason for a failure.
    pub notes: Vec<String>,
    /// Number of `notes` that are only advice, and do not fail `--strict`.
    pub advisory_notes: usize,
    /// Entries and tests that are left out for lack of their callers. They become notes when the trial is complete.
    pub omissions: Vec<String>,
    pub lines: Vec<Line>,
    /// Names of the stored documents that change.
    pub documents: Vec<String>,
    /// Changes of those documents since the last apply.
    pub edits: Vec<Edit>,
    /// Set if the object changes. Unlike `lines`, it may have secrets.
    pub versions: Option<Versions>,
    /// The objects that remain, and lose something by this change.
    pub dependents: Vec<Dependent>,
    /// Whether it comes from an API file, and not from an export.
    pub is_declared: bool,
    /// Whether other sources may declare it too.
    pub can_be_shared: bool,
    /// What happens to the secrets of a client, as far as the server has said so.
    pub secret: Option<SecretChange>,
    /// The settings that a new realm has got.
    pub settings: Vec<String>,
    /// The field of the file at which it has failed, if that is known.
    pub field: Option<String>,
    pub cause: Option<FailureCause>,
    /// Whether the server has left out an entry, because it names something that does not exist.
    pub is_incomplete: bool,
}

impl ObjectReport {
    pub const fn new(name: String, action: Action) -> Self {
        Self {
            name,
            action,
            notes: Vec::new(),
            advisory_notes: 0,
            omissions: Vec::new(),
            lines: Vec::new(),
            documents: Vec::new(),
            edits: Vec::new(),
            versions: None,
            dependents: Vec::new(),
            is_declared: false,
            can_be_shared: false,
            secret: None,
            settings: Vec::new(),
            field: None,
            cause: None,
            is_incomplete: false,
        }
    }

    /// Creates the report for a declared object that is rejected before its trial.
    pub fn failed(item: &Item, note: String) -> Self {
        Self { notes: vec![note], is_declared: true, ..Self::new(item.to_string(), Action::Failed) }
    }

    /// Returns the name for people.
    pub fn title(&self) -> String {
        if self.is_declared { file_words::title(&self.name) } else { self.name.clone() }
    }

    /// Returns what the change means for access; `None` if the object stays as it is, or its versions are not known.
    pub fn comparison(&self) -> Option<&Comparison> {
        let is_written = matches!(self.action, Action::Create | Action::Update | Action::Delete | Action::Failed);
        let Versions { kind, id, before, after, comparison } = self.versions.as_ref().filter(|_| is_written)?;
        let change = Change { kind, id, before, after, sets_secret: false };

        Some(comparison.get_or_init(|| change.effects(self.secret_change())))
    }

    /// Returns what happens to its secret. Release 0.6 says only that it differs, as every server does of an issuer's.
    pub fn secret_change(&self) -> Option<SecretChange> {
        let is_secret =
            |line: &Line| line.sign == Sign::Differs && ["userpassword", BEARER_TOKEN].contains(&&*line.place);

        self.secret.or(self.lines.iter().any(is_secret).then_some(SecretChange::Replaced))
    }

    /// Returns the lines about access and dependents.
    fn consequences(&self) -> Vec<String> {
        let mut lines = Vec::new();

        if let Some(comparison) = self.comparison() {
            lines.extend(comparison.effects().into_iter().map(|effect| effect.text));
            lines.extend(comparison.remarks.iter().map(|remark| format!("Note: {remark}")));
        }
        lines.extend(self.dependents.iter().map(|dependent| format!("Dependent: {}", dependent.text)));
        lines
    }

    /// Turns the omissions into notes, which fail only `plan --strict`: a missing caller must not delay a withdrawal.
    pub fn note_omissions(&mut self, mode: Mode) {
        if mode == Mode::Apply {
            self.advisory_notes += self.omissions.len();
        }
        self.notes.extend(self.omissions.drain(..).map(|text| format!("warning: {text}")));
    }

    pub fn is_told(&self) -> bool {
        self.action != Action::Nothing || !self.notes.is_empty()
    }

    /// Returns the lines below the name. A drift is shown from the files to the server, a plan the other way round.
    pub fn details(&self, mode: Mode) -> impl Iterator<Item = String> {
        let is_shown = mode != Mode::Drift || self.action != Action::Create;
        let lines = self.lines.iter().filter(move |_| is_shown).map(move |line| {
            let (place, value) = if self.is_declared { file_words::line(line) } else { (&*line.place, &*line.value) };
            let sign = match (line.sign, mode) {
                (Sign::Differs, _) => "~",
                (Sign::Goes, Mode::Drift) => "server",
                (Sign::Comes, Mode::Drift) => "files ",
                (Sign::Goes, _) => "-",
                (Sign::Comes, _) => "+",
            };
            format!("{sign} {place}: {value}")
        });
        let is_unexplained =
            mode == Mode::Drift && self.edits.is_empty() && matches!(self.action, Action::Create | Action::Update);
        let unexplained = is_unexplained.then(|| "no administrator has changed it since the last apply".to_owned());
        let is_hidden = self.action == Action::Update && self.lines.is_empty();
        let hidden = is_hidden.then(|| "its values stay, and are stored in the form of the files".to_owned());
        let edits = hidden
            .into_iter()
            .chain(self.edits.iter().map(|edit| edit_text(edit, self.is_declared)))
            .chain(unexplained);
        let settings = self.settings.iter().map(|setting| format!("+ {setting}"));
        lines
            .chain(settings)
            .chain(edits)
            .chain(self.notes.iter().cloned())
            .chain(self.action.advice().map(str::to_owned))
    }

    fn to_json(&self) -> Value {
        let lines = self.lines.iter().map(|Line { sign, place, value }| match sign {
            Sign::Goes => json!({"place": place, "server": value}),
            Sign::Comes => json!({"place": place, "files": value}),
            Sign::Differs => json!({"place": place, "secret": true}),
        });
        let edits = self.edits.iter().map(|Edit { at, by, operation, members, .. }| {
            json!({"at": time(*at), "by": by, "operation": operation, "members": members})
        });
        let mut json = json!({
            "object": self.name, "action": self.action, "notes": self.notes,
            "differences": Value::from_iter(lines), "edits": Value::from_iter(edits),
        });

        if let Some(comparison) = self.comparison().filter(|comparison| !comparison.findings.is_empty()) {
            json["effects"] = json!(comparison.effects());
        }
        if !self.dependents.is_empty() {
            json["dependents"] = json!(self.dependents);
        }
        if let Some(field) = &self.field {
            json["field"] = json!(field);
        }
        if let Some(cause) = self.cause {
            json["cause"] = json!(cause);
        }
        if self.is_incomplete {
            json["incomplete"] = true.into();
        }
        json
    }
}

impl From<Entry> for ObjectReport {
    fn from(entry: Entry) -> Self {
        let action = match entry.verdict {
            Verdict::Created => Action::Create,
            Verdict::Updated => Action::Update,
            Verdict::Unchanged => Action::Nothing,
            Verdict::Unsupported => Action::Unsupported,
            Verdict::Failed => Action::Failed,
        };
        Self { advisory_notes: entry.advisory_notes(), notes: entry.notes, ..Self::new(entry.object, action) }
    }
}

/// Where a realm is planned, and what applies there besides the files.
#[derive(Default)]
pub struct Context {
    /// The URL of the server.
    pub server: String,
    /// The name of the user or client.
    pub user: String,
    /// The restrictions of the APIs and clients in the files.
    pub restrictions: BTreeSet<Restriction>,
}

/// A restriction as the server describes it.
#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Restriction {
    #[serde(flatten)]
    summary: RestrictionSummary,
    /// The same as a sentence, in Markdown.
    pub text: String,
}

/// Result for a realm and its objects.
pub struct RealmReport {
    pub realm: Realm,
    pub context: Context,
    last: Option<LastApply>,
    pub objects: Vec<ObjectReport>,
    pub result: RealmResult,
    /// Reason for a failure that is not that of an object.
    pub why: Option<String>,
    /// Advice that is printed after the result.
    pub remark: Option<String>,
    /// Number of tests of APIs that passed.
    pub passed_tests: usize,
    /// False in a read-only plan.
    pub compares_secrets: bool,
}

fn time(secs: u64) -> String {
    Timestamp::from_second(i64::try_from(secs).unwrap_or(i64::MAX)).unwrap_or_default().to_string()
}

/// Returns the name of the user or client with a universal id.
pub(super) fn author(universal_id: &str) -> String {
    IdParts::parse(universal_id).map_or_else(|| universal_id.to_owned(), |id| original_name(&id.name).to_owned())
}

fn edit_text(Edit { at, by, operation, members, .. }: &Edit, is_declared: bool) -> String {
    let done = match operation {
        Operation::Created => "created",
        Operation::Changed => "changed",
        Operation::Deleted => "deleted",
    };
    let members: Vec<&str> = members.iter().map(|it| if is_declared { file_words::field(it) } else { it }).collect();
    let members = if members.is_empty() { String::new() } else { format!(": {}", members.join(", ")) };
    format!("{done} at {} by {}{members}", time(*at), author(by))
}

impl RealmReport {
    /// Creates a report, with the `edited` documents beside the objects to which they belong.
    pub fn new(
        realm: Realm,
        last: Option<LastApply>,
        mut objects: Vec<ObjectReport>,
        edited: Vec<EditedDocument>,
    ) -> Self {
        let mut edited: BTreeMap<String, Vec<Edit>> = edited.into_iter().map(|it| (it.document, it.edits)).collect();
        for object in &mut objects {
            object.edits = object.documents.iter().filter_map(|name| edited.remove(name)).flatten().collect();
        }
        let others =
            edited.into_iter().map(|(name, edits)| ObjectReport { edits, ..ObjectReport::new(name, Action::Edited) });
        objects.extend(others);
        Self {
            realm,
            context: Context::default(),
            last,
            objects,
            result: RealmResult::Matches,
            why: None,
            remark: None,
            passed_tests: 0,
            compares_secrets: true,
        }
    }

    /// Returns the report for people. Unless it `is_verbose`, it names only the first of many new objects. Changes and
    /// deletions are always shown.
    pub fn to_text(&self, mode: Mode, is_verbose: bool) -> String {
        let target = format!("realm {} at {} as {}", self.realm, self.context.server, self.context.user);
        let mut lines = vec![match &self.last {
            Some(last) => format!("{target}, last applied at {} by {}", time(last.at), author(&last.by)),
            None => format!("{target}, never applied"),
        }];
        lines.extend(self.changes(mode, is_verbose));

        let result = match (self.result, mode) {
            (RealmResult::Matches, Mode::Drift) => "has not drifted",
            (RealmResult::Matches, _) => "needs no change",
            (RealmResult::Differs, Mode::Drift) => "has drifted",
            (RealmResult::Differs, _) => "would change",
            (RealmResult::Applied, _) => "was applied",
            (RealmResult::Failed, Mode::Apply) => "was not applied, and nothing in it has changed",
            (RealmResult::Failed, _) => "cannot be applied",
            (RealmResult::Unknown, _) => "was applied completely or not at all (run `quorate plan` to check)",
        };

        let mut counts: BTreeMap<Action, usize> = BTreeMap::new();
        self.objects.iter().for_each(|object| *counts.entry(object.action).or_default() += 1);

        let counts: Vec<String> =
            counts.iter().map(|(action, count)| format!("{} {count}", action.word(mode))).collect();
        let counts = if counts.is_empty() { "no objects".to_owned() } else { counts.join(", ") };
        lines.push(format!("realm {} {result}: {counts}", self.realm));
        lines.extend(self.left_in_force().filter(|_| mode != Mode::Drift));
        lines.extend((self.passed_tests > 0).then(|| format!("  tests passed: {}", self.passed_tests)));
        lines.extend(self.why.iter().chain(&self.remark).map(|why| format!("  {why}")));
        lines.iter().map(|line| printable(line) + "\n").collect()
    }

    /// Returns the lines of [`to_text`](Self::to_text) about objects and restrictions.
    pub fn changes(&self, mode: Mode, is_verbose: bool) -> Vec<String> {
        let new = self.objects.iter().filter(|object| object.action == Action::Create).count();
        let is_summary = !is_verbose && new > MAX_DETAILED;

        let mut lines = Vec::new();
        let mut created = 0;
        for object in self.objects.iter().filter(|object| object.is_told()) {
            let heading = format!("  {:<11} {}", object.action.word(mode), object.title());
            created += usize::from(object.action == Action::Create);

            if is_summary && object.action == Action::Create && object.notes.is_empty() {
                lines.extend((created <= MAX_NAMED).then_some(heading));
            } else {
                let consequences = if mode == Mode::Drift { Vec::new() } else { object.consequences() };
                lines.push(heading);
                lines.extend(object.details(mode).chain(consequences).map(|detail| format!("{:14}{detail}", "")));
            }
        }

        if is_summary {
            lines.push(format!("  {new} objects are new; --verbose shows all of them with their values"));
        }
        lines.extend(self.context.restrictions.iter().map(|it| format!("  {:<11} {}", "in force", it.text)));
        lines
    }

    /// Returns the reason why the realm has failed, or the first of several.
    pub fn first_failure(&self) -> String {
        let failed = self.objects.iter().find(|object| object.action == Action::Failed || object.cause.is_some());
        let of_object = failed.map(|object| format!("{}: {}", object.title(), object.notes.join("; ")));

        of_object.or_else(|| self.why.clone()).unwrap_or_default()
    }

    /// Names the objects that have left the files, and that the command does not delete.
    fn left_in_force(&self) -> Option<String> {
        let mut names: Vec<String> =
            self.objects.iter().filter(|it| it.action == Action::Keep).map(ObjectReport::title).collect();

        if names.len() > MAX_NAMED {
            let others = names.split_off(MAX_NAMED);
            names.push(format!("and {} more", others.len()));
        }
        (!names.is_empty()).then(|| {
            format!("  no longer in the files, but still in force: {}; add --prune to delete", names.join(", "))
        })
    }

    /// Returns the report for programs. Objects that match the files exactly are only counted.
    pub fn to_json(&self) -> Value {
        let told = self.objects.iter().filter(|object| object.is_told()).map(ObjectReport::to_json);
        let mut json = json!({
            "realm": self.realm, "result": self.result, "why": self.why,
            "lastApply": self.last.as_ref().map(|last| json!({"at": time(last.at), "by": last.by})),
            "unchanged": self.objects.iter().filter(|object| object.action == Action::Nothing).count(),
            "objects": Value::from_iter(told),
        });
        if self.passed_tests > 0 {
            json["passedTests"] = self.passed_tests.into();
        }
        if !self.context.restrictions.is_empty() {
            json["restrictions"] = json!(self.context.restrictions);
        }
        if !self.compares_secrets {
            json["secretsCompared"] = false.into();
        }
        json
    }
}
