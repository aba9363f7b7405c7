//! Trial of one realm's files, and its commit.

use super::{
    Choices, Mode, api_tests, consequences,
    diff::{self, Line, Sign},
    edits::Reconciliation,
    groups, moved_addresses,
    partial::{self, Deletions},
    record::{self, Record, Removed, Scope},
    report::{Action, FailureCause, ObjectReport, RealmReport, RealmResult, Versions},
    unconfirmed,
};
use crate::{
    admin::{Reply, Unreachable},
    import::{
        edited_fields::{document, without_number},
        identities::{self, Identities},
        work::Work,
    },
    transfer::{
        Item, Kind, Realm, Shape, SkippedObject,
        declarations::{Version, clients},
        realm_path,
        report::{Entry, Verdict, printable},
    },
};
use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};
use quorate_app::{
    app::staging_copy::Purpose,
    state::{
        applied::{MAX_OBJECTS, PATH as APPLIED},
        principal::{original_name, user_id},
        records::changes::{EditedDocument, LastApply},
    },
};
use quorate_base::host;
use quorate_crest::Object;
use quorate_files::{ObjectKind, SecretChange};
use serde::Deserialize;
use serde_json::{Value, json};
use std::{
    collections::{HashMap, HashSet},
    thread,
    time::Duration,
};

/// Maximum number of trials of a realm in which others change the same objects at the same time.
const ATTEMPTS: u32 = 20;

const SECRETS_NOT_COMPARED: &str = "secrets were not compared, because this token can only read";

const RULES_STAY: &str =
    "the access rules that these files remove are still in force: `quorate api withdraw` removes rules at once";

const VERSION: &str = "protocol=2.1,resource=1.0";

/// Whether a file has an API or a client as it is on the server, apart from access rules that it lacks. Such a file is an
/// edited copy of the object's own file, and not that of another team.
fn only_withdraws(item: &Item, report: &ObjectReport) -> bool {
    match item.kind.declared_as {
        Some(ObjectKind::Api) => report.lines.iter().all(is_removed_rule),
        Some(ObjectKind::Client) => report.action == Action::Nothing,
        _ => false,
    }
}

fn is_removed_rule(line: &Line) -> bool {
    line.sign == Sign::Goes && line.place.starts_with("access[")
}

/// Objects of one realm in the files.
#[derive(Default)]
pub struct RealmFiles {
    pub realm: Realm,
    /// Objects in the order of import, beginning with the realm itself if the files have it.
    pub items: Vec<Item>,
    /// Objects that cannot be imported.
    pub left: Vec<SkippedObject>,
    /// Whether a declaration describes the realm, even without any object.
    pub is_declared: bool,
    /// The highest version of its files. It applies to deletions, whose objects are in no file.
    pub version: Version,
    /// The objects to delete, if the apply is [partial].
    pub deletions: Option<Vec<Item>>,
}

impl RealmFiles {
    /// Whether the files describe anything in the realm. Skipped global settings are reported in the top-level realm.
    pub fn is_described(&self) -> bool {
        self.is_declared || !self.items.is_empty()
    }

    /// Whether the files describe the whole realm, and not only their own objects.
    fn is_whole(&self) -> bool {
        self.items.iter().any(|item| item.origin.is_none())
    }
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
    #[serde(default, rename = "editedEarlier")]
    earlier: Vec<EditedDocument>,
}

/// Server's answer about the writes of a trial.
#[derive(Deserialize)]
struct Changes {
    documents: Vec<ChangedDocument>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ChangedDocument {
    name: String,
    secrets: Vec<String>,
    secret_change: Option<SecretChange>,
}

/// State of a command.
pub struct Run {
    work: Work,
    choices: Choices,
    scope: Scope,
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

/// Returns the report for files that the server would reject at the end of a long trial.
fn too_many_objects(files: &RealmFiles, last: Option<LastApply>) -> RealmReport {
    let remedy = if files.is_whole() { "use `quorate import`" } else { "apply them in several steps" };
    let why = format!(
        "Files describe at most {MAX_OBJECTS} objects of a realm, and these have {}: {remedy}",
        files.items.len()
    );

    let mut report = RealmReport::new(files.realm.clone(), last, Vec::new(), Vec::new());
    report.result = RealmResult::Failed;
    report.why = Some(why);
    report
}

/// Returns a progress bar, which is shown only if standard error is a terminal, and disappears when it is dropped.
fn progress(realm: &str, objects: usize) -> ProgressBar {
    let style = ProgressStyle::with_template("{msg} {wide_bar} {pos}/{len} objects")
        .unwrap_or_else(|_| ProgressStyle::default_bar());
    let bar = ProgressBar::new(objects as u64).with_style(style).with_finish(ProgressFinish::AndClear);
    bar.with_message(format!("realm {}", printable(realm)))
}

impl Run {
    /// Creates the state. Unless the mode is [`Mode::Apply`], the session of `work` is in a trial.
    pub const fn new(work: Work, choices: Choices, scope: Scope) -> Self {
        Self { work, choices, scope }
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
                Ok(reply) if reply.status == 409 && attempts < ATTEMPTS => {
                    // A random pause keeps the same applies from meeting again.
                    let [millis] = host::random::<1>();
                    thread::sleep(Duration::from_millis(millis.into()) * attempts);
                    continue;
                }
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

    /// Prints the notices about files without a version.
    pub fn print_notices(&mut self) {
        self.work.notices().print();
    }

    /// Returns the server's warnings that were not printed.
    pub fn take_warnings(&mut self) -> Vec<String> {
        self.work.session().take_warnings()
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
        let (is_described, is_whole) = (files.is_described(), files.is_whole());
        if is_described && reply.status == 403 {
            return Err(Unreachable::ForeignRealm { realm: files.realm.clone(), message: reply.message() });
        }

        let Applied { last, mut edited, earlier } =
            if is_described && reply.status != 404 { self.parsed(&reply)? } else { Applied::default() };
        let mut record = Record::of(last.as_ref());
        if mode != Mode::Drift && record.least_counted(&files.items, &self.scope, is_whole) > MAX_OBJECTS {
            return Ok((too_many_objects(files, last), false));
        }

        *self.work.identities() = last.as_ref().map(Identities::after).unwrap_or_default();
        if self.choices.restore_deleted {
            self.work.identities().restore_deleted();
        }

        let mut objects = Vec::new();
        let progress = progress(&files.realm, files.items.len());
        for item in progress.wrap_iter(files.items.iter()) {
            objects.push(self.object(files, item, !edited.is_empty())?);
        }

        let other_source = |item| record.other_source(self.recorded(item).first()?, &self.scope, is_whole);
        let others: Vec<_> = files.items.iter().map(other_source).collect();
        let recorded: Vec<Item> = files.items.iter().flat_map(|item| self.recorded(item)).collect();
        let gone = self.replace_recorded(files, &recorded, &mut record, &mut objects)?;
        let absent: HashSet<String> = gone.iter().filter_map(|removed| document(&removed.item)).collect();
        let own = recorded.iter().filter_map(document).chain(absent.iter().cloned());
        let own: HashSet<String> = own.map(|name| without_number(&name)).collect();
        edited.extend(earlier);
        objects.extend(self.remove(files, gone, &mut record)?);
        self.revisit(files, &mut objects)?;
        for ((item, report), other) in files.items.iter().zip(&mut objects).zip(others) {
            // An export may repeat anything, and leaves it with its source.
            let is_repeated = is_whole && matches!(report.action, Action::Nothing | Action::Create);
            let Some(other) = other.filter(|_| !is_repeated && report.action != Action::Failed) else { continue };

            // A new object replaces nothing, and sources share a client on which they agree.
            let is_shared = report.can_be_shared && report.action == Action::Nothing;
            if self.choices.take_over {
                self.recorded(item).iter().for_each(|entry| record.take_over(entry, &self.scope, is_whole));
                if mode != Mode::Drift {
                    report.notes.push(format!("it is taken over from {}", record::describe(&other)));
                    report.advisory_notes += 1;
                }
            } else if is_shared || (report.can_be_shared && report.action == Action::Create) {
                continue;
            } else if report.action == Action::Create {
                self.recorded(item).iter().for_each(|entry| record.take_over(entry, &self.scope, is_whole));
            } else if !is_whole && self.scope.is_unnamed_like(&other) && only_withdraws(item, report) {
                record.assign(item, other);
            } else {
                let other = record::describe(&other);
                report.action = Action::Failed;
                report.cause = Some(FailureCause::OtherSource);
                report.notes.push(format!(
                    "it was applied from {other}: rename it, name that with --source, or add --take-over"
                ));
            }
        }
        let context = consequences::add(self.work.session(), &files.realm, &files.items, &mut objects)?;
        if files.deletions.is_some() {
            partial::drop_own_dependents(self.work.session(), &files.realm, &record, &self.scope, &mut objects)?;
        }
        let tested = if mode == Mode::Drift { &[][..] } else { &files.items };
        let passed_tests = api_tests::run(self.work.session(), tested, &mut objects)?;
        let is_unconfirmed =
            unconfirmed::note(&mut self.work, mode, &files.items, files.version, &edited, &mut objects);
        objects.iter_mut().for_each(|object| object.note_omissions(mode));

        // An object with a missing secret comes first, because those that name it fail only for lack of it.
        let left = |is_broken| files.left.iter().filter(move |left| left.broken == is_broken).map(Entry::from);
        objects.splice(0..0, left(true).map(ObjectReport::from));
        objects.extend(left(false).map(ObjectReport::from));

        let mut tracked = if self.choices.removal == Removal::Keep { absent } else { HashSet::new() };
        tracked.extend(record.items(&files.realm).iter().filter_map(document));
        let reconciliation = Reconciliation::new(&files.items, tracked);
        let remaining: HashMap<_, _> =
            edited.iter().map(|edits| (edits.document.clone(), reconciliation.remaining(edits))).collect();

        edited.retain(|edits| is_whole || own.contains(&without_number(&edits.document)));
        let clears_edits =
            edited.iter().any(|edits| reconciliation.is_drift(edits) || reconciliation.sets_earlier_field(edits));
        let is_new = last.is_none() || Record::of(last.as_ref()) != record || clears_edits;

        let mut content = record.to_json();
        content["unreconciled"] = json!(remaining);
        if !is_whole {
            // The edits of other documents stay for the files that describe them.
            let written = objects.iter().flat_map(|object| &object.documents);
            content["forget"] = written.chain(edited.iter().map(|edits| &edits.document)).cloned().collect();
        }

        edited.retain(|edits| reconciliation.is_drift(edits));
        let mut report = RealmReport::new(files.realm.clone(), last, objects, edited);
        report.objects.iter_mut().for_each(|object| object.is_declared |= !is_whole);
        report.context = context;
        report.passed_tests = passed_tests;
        report.remark = record.remark(&self.scope, is_whole).filter(|_| self.choices.removal == Removal::Prune);
        if self.work.session().is_read_only_plan() {
            let other = report.remark.take().map(|remark| format!("; {remark}")).unwrap_or_default();
            report.remark = Some(format!("{SECRETS_NOT_COMPARED}{other}"));
            report.compares_secrets = false;
        }
        let has = |actions: &[Action]| report.objects.iter().any(|object| actions.contains(&object.action));
        let differs = has(&[Action::Create, Action::Update, Action::Delete]);
        let (has_failed, has_drifted) = (has(&[Action::Failed]), has(&[Action::Keep, Action::Edited]));
        let is_inexact = report.objects.iter().any(|object| object.notes.len() > object.advisory_notes);
        if has_failed || is_unconfirmed || (strict && is_inexact) {
            report.result = RealmResult::Failed;
            let why = if is_unconfirmed {
                "a change needs --confirm"
            } else {
                "not everything can be exactly as in the files"
            };
            report.why = (!has_failed).then(|| why.to_owned());
            if mode == Mode::Apply && report.objects.iter().flat_map(|object| &object.lines).any(is_removed_rule) {
                report.remark = Some(RULES_STAY.to_owned());
            }
            return Ok((report, false));
        }
        if differs || (mode == Mode::Drift && has_drifted) {
            report.result = RealmResult::Differs;
        }
        if mode == Mode::Drift || !is_described || !(differs || is_new) {
            return Ok((report, false));
        }
        let recorded = self.work.session().send("PUT", &path, VERSION, Some(&content))?;
        if !recorded.is_ok() {
            (report.result, report.why) = (RealmResult::Failed, Some(recorded.message()));
        }
        Ok((report, recorded.is_ok()))
    }

    /// Puts the objects of the files into the record. Returns those that it had, and that are now to be removed.
    fn replace_recorded(
        &mut self,
        files: &RealmFiles,
        recorded: &[Item],
        record: &mut Record,
        objects: &mut Vec<ObjectReport>,
    ) -> Result<Vec<Removed>, Unreachable> {
        let resolve = |named| Deletions::of(self.work.session(), named, record, &self.scope, self.choices.take_over);
        let deletions = files.deletions.as_deref().map(resolve).transpose()?;

        let absent = record.replace(&files.realm, recorded, &self.scope, files.is_whole());
        self.reject_reassigned_names(files, &absent, objects)?;

        let Some(deletions) = deletions else { return Ok(absent) };
        let removed = deletions.select(absent, record);
        objects.extend(deletions.rejected);
        Ok(removed)
    }

    /// Returns an imported object as the record has it: without content, and a user or group by its id and its link.
    fn recorded(&mut self, item: &Item) -> Vec<Item> {
        let identities = self.work.identities();
        let id = identities.of(item).map_or(&item.id, |found| &found.id).clone();
        let entry = |id: String| Item {
            origin: item.origin.clone(),
            ..Item::new(item.kind, item.realm.clone(), item.subtype.clone(), id, Object::new())
        };

        std::iter::once(id).chain(identities.link(item)).map(entry).collect()
    }

    /// Fails each user or group without an id in its file, if its name has passed from the applied identity to another.
    fn reject_reassigned_names(
        &mut self,
        files: &RealmFiles,
        gone: &[Removed],
        objects: &mut [ObjectReport],
    ) -> Result<(), Unreachable> {
        let mut former_holders = HashMap::new();
        for former in gone.iter().map(|removed| &removed.item).filter(|item| identities::is_principal(item)) {
            former_holders.insert((former.kind.member, original_name(&former.id).to_owned()), former);
        }

        for (item, report) in files.items.iter().zip(objects).filter(|(item, _)| item.identity.is_none()) {
            let Some(former) = former_holders.get(&(item.kind.member, user_id(&item.id))) else { continue };
            let Some(renamed) = identities::with_id(self.work.session(), former, &former.id)? else { continue };

            report.action = Action::Failed;
            report.notes.push(format!(
                "it was renamed to {}, and another one has its name: write the new name, or add the universalid that you mean",
                renamed.name
            ));
        }
        Ok(())
    }

    /// Returns a recorded object as a path addresses it, and as a report names it. `None` for a deleted user or group.
    fn addressed(&mut self, recorded: &Item) -> Result<Option<(Item, Item)>, Unreachable> {
        if !identities::is_principal(recorded) {
            return Ok(Some((recorded.clone(), recorded.clone())));
        }

        let found = identities::with_id(self.work.session(), recorded, &recorded.id)?;
        let with = |id: String| Item { id, ..recorded.clone() };
        Ok(found.map(|found| (with(found.address), with(found.name))))
    }

    /// Imports an object into the trial, and finds out what that changes. `has_edits` tells whether anybody has
    /// changed the realm since the last apply.
    fn object(&mut self, files: &RealmFiles, item: &Item, has_edits: bool) -> Result<ObjectReport, Unreachable> {
        let (entry, released) = self.persist(files, item)?;
        let verdict = entry.verdict;
        let mut report = ObjectReport { name: title(files, item, &item.body), ..entry.into() };
        report.is_declared = item.origin.is_some();
        report.omissions.clone_from(&self.work.details().omissions);
        report.is_incomplete = !report.omissions.is_empty();
        report.field.clone_from(&self.work.details().failed_field);
        report.can_be_shared = self.work.details().can_be_shared;
        report.settings.clone_from(&self.work.details().realm_settings);
        if verdict == Verdict::Failed && item.kind.is(ObjectKind::Api) && !self.work.former().is_empty() {
            // A rejection must not hide who has access that the file does not give.
            report.lines = diff::between(item.kind, self.work.former(), &item.body);
            report.lines.retain(|line| line.place.starts_with("access["));
        }
        if !matches!(verdict, Verdict::Created | Verdict::Updated) {
            return Ok(report);
        }
        let is_new = verdict == Verdict::Created;
        // Of a new object, the server can only add its secrets and who has deleted it.
        let is_plain =
            is_new && !has_edits && item.origin.is_none() && !item.kind.exact && !diff::has_secrets(&item.body);
        let documents = if is_plain { Vec::new() } else { self.changed()? };
        if is_new {
            // A declaration leaves out values that the new object gets.
            let stored = if item.origin.is_some() { self.work.stored(item)? } else { Value::Null };
            let body = stored.as_object().unwrap_or(&item.body);
            report.lines = diff::of_new(item.kind, self.work.described(item)?.template.as_ref(), body);
            report.versions = Some(Versions::of(item, Value::Null, body.clone().into()));
        } else if documents.is_empty() {
            report.action = Action::Nothing;
        } else {
            let id = self.work.identities().of(item).map_or(&item.id, |found| &found.name).clone();
            let after = self.work.stored(&Item { id, ..item.clone() })?;
            let before = released.as_ref().unwrap_or(self.work.former());
            report.lines = diff::between(item.kind, before, after.as_object().unwrap_or(&item.body));
            report.versions = after.is_object().then(|| Versions::of(item, before.clone().into(), after));
        }
        for ChangedDocument { name, secrets, secret_change } in documents {
            report.secret = report.secret.or(secret_change);
            report.lines.extend(secrets.into_iter().map(Line::secret));
            report.documents.push(name);
        }
        Ok(report)
    }

    /// Writes an object into the trial. If it is an API that had to release addresses first, also returns it as it was.
    fn persist(&mut self, files: &RealmFiles, item: &Item) -> Result<(Entry, Option<Object>), Unreachable> {
        let entry = self.work.persist(item)?;
        if entry.verdict != Verdict::Failed {
            return Ok((entry, None));
        }

        let stored = self.work.former().clone();
        match moved_addresses::release(self.work.session(), &files.items, item, &stored, item.version())? {
            true => Ok((self.work.persist(item)?, Some(stored))),
            false => Ok((entry, None)),
        }
    }

    /// Tries objects again whose result depends on later steps. `objects` begins with the results for `files`.
    fn revisit(&mut self, files: &RealmFiles, objects: &mut [ObjectReport]) -> Result<(), Unreachable> {
        let has_deleted = objects.iter().any(|object| object.action == Action::Delete);
        for (item, report) in files.items.iter().zip(objects) {
            if report.action == Action::Failed {
                // A client may pass to a renamed team, which exists only now. A new one would come too late for its rules.
                let may_change_team = has_deleted
                    && clients::is_short(item)
                    && item.version() == Version::Two
                    && !self.work.stored(item)?.is_null();

                // Another object may have released its resource indicator or issuer meanwhile.
                if item.kind.exact || item.kind.member == "policy" || may_change_team {
                    *report = self.object(files, item, true)?;
                }
            } else if has_deleted && (item.kind.exact || item.kind.member == "policyset" || item.is_short_group()) {
                // A deletion also removes the rules that name a client, and the policy set of an API.
                let entry = self.work.persist(item)?;
                report.omissions.clone_from(&self.work.details().omissions);
                if entry.verdict == Verdict::Failed {
                    (report.action, report.notes) = (Action::Failed, entry.notes);
                    report
                        .notes
                        .push("--prune would delete what it names: remove that here too, or use --forget".into());
                }
            }
        }
        Ok(())
    }

    /// Whether an object, which the server has as `stored`, is the policy set of an API that stays.
    fn is_set_of_api(&mut self, item: &Item, stored: &Object, gone: &[Removed]) -> Result<bool, Unreachable> {
        let name = stored.get("name").and_then(Value::as_str).filter(|_| item.kind.member == "policyset");
        let Some((kind, name)) = Kind::declared(ObjectKind::Api).zip(name) else { return Ok(false) };
        let is_gone = gone.iter().any(|removed| removed.item.kind == kind && removed.item.id == name);
        Ok(!is_gone && !self.work.stored(&Item { kind, id: name.to_owned(), ..item.clone() })?.is_null())
    }

    /// Handles objects that are no longer in the files. Those that are still tracked go back into `record`.
    fn remove(
        &mut self,
        files: &RealmFiles,
        gone: Vec<Removed>,
        record: &mut Record,
    ) -> Result<Vec<ObjectReport>, Unreachable> {
        let (mut reports, mut waiting) = (Vec::new(), Vec::new());
        for removed in &gone {
            let item = &removed.item;
            // An object that cannot be imported is still in the files.
            if files.left.iter().any(|left| left.id.eq_ignore_ascii_case(&item.id)) {
                record.keep(removed);
                continue;
            }
            let Some((addressed, named)) = self.addressed(item)? else { continue };
            let Value::Object(stored) = self.work.stored(&addressed)? else { continue };
            let report = |action| ObjectReport {
                is_declared: removed.was_declared(),
                ..ObjectReport::new(title(files, &named, &stored), action)
            };
            let is_needed = !removed.shared_with.is_empty() || self.is_set_of_api(item, &stored, &gone)?;
            match if is_needed { Removal::Forget } else { self.choices.removal } {
                Removal::Keep => {
                    reports.push(report(Action::Keep));
                    record.keep(removed);
                }
                Removal::Forget => {
                    let notes = Vec::from_iter(removed.sharing_note());
                    reports.push(ObjectReport { advisory_notes: notes.len(), notes, ..report(Action::Forget) });
                }
                Removal::Prune => {
                    if removed.was_declared()
                        && let Some(spared) = groups::spared(self.work.session(), &addressed, &named)?
                    {
                        reports.push(spared);
                        continue;
                    }
                    moved_addresses::release(self.work.session(), &files.items, &addressed, &stored, files.version)?;
                    let versions = Some(Versions::of(&named, stored.clone().into(), Value::Null));
                    waiting.push((ObjectReport { versions, ..report(Action::Failed) }, addressed));
                }
            }
        }
        // Objects of one kind may need each other, so those that are refused get another turn while any is deleted.
        loop {
            let count = waiting.len();
            for (mut report, item) in std::mem::take(&mut waiting) {
                let path = files.version.added_to(item.path());
                let reply = self.work.session().send("DELETE", &path, item.kind.version, None)?;
                if reply.is_ok() || reply.status == 404 {
                    let documents = self.changed()?.into_iter().map(|document| document.name).collect();
                    reports.push(ObjectReport { documents, action: Action::Delete, notes: Vec::new(), ..report });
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
