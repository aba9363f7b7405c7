//! Trial of one realm's files, and its commit.

use super::{
    Choices, Mode,
    diff::{self, Line},
    report::{Action, ObjectReport, RealmReport, RealmResult},
};
use crate::{
    admin::{Reply, Unreachable},
    import::work::Work,
    transfer::{
        Item, Kind, Realm, Shape, SkippedObject, realm_path,
        report::{Entry, Verdict},
    },
};
use quorate_app::{
    app::trial::Purpose,
    state::{
        applied::{EditedDocument, LastApply, ObjectIds, PATH as APPLIED},
        principal::user_id,
    },
};
use quorate_crest::Object;
use serde::Deserialize;
use serde_json::{Value, json};
use std::cmp::Reverse;

/// Maximum number of trials of a realm that others change at the same time.
const ATTEMPTS: usize = 3;

const VERSION: &str = "protocol=2.1,resource=1.0";

/// Objects of one realm in the files.
#[derive(Default)]
pub struct RealmFiles {
    pub realm: Realm,
    /// Objects in the order of import, beginning with the realm itself if the files have it.
    pub items: Vec<Item>,
    /// Objects that cannot be imported.
    pub left: Vec<SkippedObject>,
}

/// Handling of objects that were applied before and are no longer in the files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Removal {
    /// They stay, and are reported each time.
    Keep,
    /// They are deleted.
    Prune,
    /// They stay, and are not reported again.
    Forget,
}

/// Server's answer about the last apply.
#[derive(Default, Deserialize)]
struct Applied {
    last: Option<LastApply>,
    edited: Vec<EditedDocument>,
}

/// Server's answer about the writes of a trial.
#[derive(Deserialize)]
struct Changes {
    documents: Vec<ChangedDocument>,
}

#[derive(Deserialize)]
struct ChangedDocument {
    name: String,
    secrets: Vec<String>,
}

/// State of a command.
pub struct Run {
    work: Work,
    choices: Choices,
}

/// Adds an object to those that the files describe, unless it is of a kind that is never deleted.
fn note(objects: &mut ObjectIds, item: &Item) {
    if matches!(item.kind.shape, Shape::Realm | Shape::Singleton) || item.kind.member == "secret" {
        return;
    }
    let kind = item.subtype.iter().fold(item.kind.member.to_owned(), |member, subtype| format!("{member}/{subtype}"));
    let id = if item.kind.ignores_case { user_id(&item.id) } else { item.id.clone() };
    objects.entry(kind).or_default().insert(id);
}

/// Returns the objects of `former` that are not in the files, in the order of deletion.
fn removed(files: &RealmFiles, former: &ObjectIds, current: &ObjectIds) -> Vec<Item> {
    let mut removed = Vec::new();
    for (place, ids) in former {
        let (member, subtype) = place.split_once('/').map_or((place.as_str(), None), |(one, other)| (one, Some(other)));
        let Some(kind) = Kind::of_member(member) else { continue };
        let is_gone = |id: &&String| !current.get(place).is_some_and(|ids| ids.contains(*id));
        removed.extend(ids.iter().filter(is_gone).map(|id| {
            let (realm, subtype) = (files.realm.clone(), subtype.map(str::to_owned));
            Item { kind, realm, subtype, id: id.clone(), body: Object::new(), notes: Vec::new() }
        }));
    }
    removed.sort_by_cached_key(|item| Reverse(item.kind.order()));
    removed
}

/// Returns the name of an object for people. `body` may have a name beside the id.
fn title(files: &RealmFiles, item: &Item, body: &Object) -> String {
    match body.get("name").and_then(Value::as_str) {
        _ if item.kind.shape == Shape::Realm => format!("realm {}", files.realm),
        _ if item.kind.member == "agentGroup" => format!("group of {item}"),
        Some(name) if !name.eq_ignore_ascii_case(&item.id) => format!("{item} ({name})"),
        _ => item.to_string().trim_end().to_owned(),
    }
}

impl Run {
    /// Creates the state. Unless the mode is [`Mode::Apply`], the session of `work` is in a trial.
    pub const fn new(work: Work, choices: Choices) -> Self {
        Self { work, choices }
    }

    /// Plans or applies a realm.
    ///
    /// # Errors
    /// If the server does not respond. Then the realm was not changed.
    pub fn realm(&mut self, files: &RealmFiles) -> Result<RealmReport, Unreachable> {
        if self.choices.mode != Mode::Apply {
            return self.planned(files);
        }
        let mut attempts = 0;
        loop {
            self.work.session().try_out(Purpose::Apply)?;
            let (mut report, is_recorded) = self.tried(files)?;
            if !is_recorded {
                return Ok(report);
            }
            attempts += 1;
            (report.result, report.why) = match self.action("commit") {
                Ok(reply) if reply.is_ok() => (RealmResult::Applied, None),
                Ok(reply) if reply.status == 409 && attempts < ATTEMPTS => continue,
                Ok(reply) => (RealmResult::Failed, Some(reply.message())),
                Err(error) => (RealmResult::Unknown, Some(error.to_string())),
            };
            return Ok(report);
        }
    }

    /// Plans a realm in the current trial, and commits nothing.
    ///
    /// # Errors
    /// If the server does not respond.
    pub fn planned(&mut self, files: &RealmFiles) -> Result<RealmReport, Unreachable> {
        self.tried(files).map(|(report, _)| report)
    }

    /// Sends an action to the trial itself.
    fn action(&mut self, action: &str) -> Result<Reply, Unreachable> {
        self.work.session().send("POST", &format!("?_action={action}"), VERSION, Some(&json!({})))
    }

    /// Parses an answer that a server with these commands gives.
    fn parsed<T: for<'de> Deserialize<'de>>(&mut self, reply: &Reply) -> Result<T, Unreachable> {
        let url = self.work.session().url();
        T::deserialize(&reply.json).map_err(|_| Unreachable::NoTrial { url, message: reply.message() })
    }

    /// Returns the documents that the latest write has changed.
    fn changed(&mut self) -> Result<Vec<ChangedDocument>, Unreachable> {
        let reply = self.action("changes")?;
        self.parsed(&reply).map(|changes: Changes| changes.documents)
    }

    /// Makes the trial's realm match the files. Also returns whether an apply was recorded there, and so has to be
    /// committed.
    fn tried(&mut self, files: &RealmFiles) -> Result<(RealmReport, bool), Unreachable> {
        let Choices { mode, strict, .. } = self.choices;
        let path = format!("{}/{APPLIED}", realm_path(&files.realm));
        let reply = self.work.session().send("GET", &path, VERSION, None)?;
        // Without objects, the files do not describe the realm. Global settings are reported in the top-level one.
        let is_described = !files.items.is_empty();
        let Applied { last, edited } =
            if is_described && reply.status != 404 { self.parsed(&reply)? } else { Applied::default() };
        let (mut objects, mut described) = (Vec::new(), ObjectIds::new());
        for item in &files.items {
            objects.push(self.object(files, item, !edited.is_empty())?);
            note(&mut described, item);
        }
        let gone = last.as_ref().map_or_else(Vec::new, |last| removed(files, &last.objects, &described));
        objects.extend(self.remove(files, gone, &mut described)?);
        objects.extend(files.left.iter().map(Entry::from).map(ObjectReport::from));

        let is_new = last.as_ref().is_none_or(|last| last.objects != described) || !edited.is_empty();
        let mut report = RealmReport::new(files.realm.clone(), last, objects, edited);
        let has = |actions: &[Action]| report.objects.iter().any(|object| actions.contains(&object.action));
        let differs = has(&[Action::Create, Action::Update, Action::Delete]);
        let (has_failed, has_drifted) = (has(&[Action::Failed]), has(&[Action::Keep, Action::Edited]));
        let is_inexact = report.objects.iter().any(|object| !object.notes.is_empty());
        if has_failed || (strict && is_inexact) {
            report.result = RealmResult::Failed;
            report.why = (!has_failed).then(|| "not everything can be exactly as in the files".to_owned());
            return Ok((report, false));
        }
        if differs || (mode == Mode::Drift && has_drifted) {
            report.result = RealmResult::Differs;
        }
        if mode == Mode::Drift || !is_described || !(differs || is_new) {
            return Ok((report, false));
        }
        let recorded = self.work.session().send("PUT", &path, VERSION, Some(&json!({"objects": described})))?;
        if !recorded.is_ok() {
            (report.result, report.why) = (RealmResult::Failed, Some(recorded.message()));
        }
        Ok((report, recorded.is_ok()))
    }

    /// Imports an object into the trial, and finds out what that changes. `has_edits` tells whether anybody has
    /// changed the realm since the last apply.
    fn object(&mut self, files: &RealmFiles, item: &Item, has_edits: bool) -> Result<ObjectReport, Unreachable> {
        let entry = self.work.persist(item)?;
        let verdict = entry.verdict;
        let mut report = ObjectReport { name: title(files, item, &item.body), ..entry.into() };
        if !matches!(verdict, Verdict::Created | Verdict::Updated) {
            return Ok(report);
        }
        let is_new = verdict == Verdict::Created;
        // Of a new object, the server can only add its secrets and who has deleted it.
        let is_plain = is_new && !has_edits && !diff::has_secrets(&item.body);
        let documents = if is_plain { Vec::new() } else { self.changed()? };
        if is_new {
            report.lines = diff::of_new(item.kind, self.work.described(item)?.template.as_ref(), &item.body);
        } else if documents.is_empty() {
            report.action = Action::Nothing;
        } else {
            let after = self.work.stored(item)?;
            report.lines = diff::between(item.kind, self.work.former(), after.as_object().unwrap_or(&item.body));
        }
        for ChangedDocument { name, secrets } in documents {
            report.lines.extend(secrets.into_iter().map(Line::secret));
            report.documents.push(name);
        }
        Ok(report)
    }

    /// Handles objects that are no longer in the files. Those that stay in the record are added to `described`.
    fn remove(
        &mut self,
        files: &RealmFiles,
        removed: Vec<Item>,
        described: &mut ObjectIds,
    ) -> Result<Vec<ObjectReport>, Unreachable> {
        let (mut reports, mut waiting) = (Vec::new(), Vec::new());
        for item in removed {
            // An object that cannot be imported is still in the files.
            if files.left.iter().any(|left| left.id.eq_ignore_ascii_case(&item.id)) {
                note(described, &item);
                continue;
            }
            let Value::Object(stored) = self.work.stored(&item)? else { continue };
            let report = |action| ObjectReport::new(title(files, &item, &stored), action);
            match self.choices.removal {
                Removal::Keep => {
                    reports.push(report(Action::Keep));
                    note(described, &item);
                }
                Removal::Forget => reports.push(report(Action::Forget)),
                Removal::Prune => waiting.push((report(Action::Failed), item)),
            }
        }
        // Objects of one kind may need each other, so those that are refused get another turn while any is deleted.
        loop {
            let count = waiting.len();
            for (mut report, item) in std::mem::take(&mut waiting) {
                let reply = self.work.session().send("DELETE", &item.path(), item.kind.version, None)?;
                if reply.is_ok() || reply.status == 404 {
                    let documents = self.changed()?.into_iter().map(|document| document.name).collect();
                    reports.push(ObjectReport { documents, ..ObjectReport::new(report.name, Action::Delete) });
                } else {
                    report.notes =
                        vec![format!("it cannot be deleted, so put it back or use --forget: {}", reply.message())];
                    waiting.push((report, item));
                }
            }
            if waiting.len() == count {
                reports.extend(waiting.into_iter().map(|(report, _)| report));
                return Ok(reports);
            }
        }
    }
}
