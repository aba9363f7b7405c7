//! `quorate plan`, `apply` and `drift`: keep a cluster as a directory of files describes it (ADR 36).
//!
//! All three run the [importer](crate::import) on a copy of the server's documents. `apply` then has the server commit
//! what was written there.
//!
//! | step                                                        | where       |
//! |-------------------------------------------------------------|-------------|
//! | the objects of a realm are tried, removed ones are found    | `realm`     |
//! | the `tests` of its APIs run on the result                   | `api_tests` |
//! | the server names dependents and restrictions                | `consequences` |
//! | the objects that a set of files has applied are remembered  | `record`    |
//! | the server runs the same steps for a caller of the REST API | [`document`], `partial` |
//! | `--prune` deletes nothing unless all files are understood   | `prune`     |
//! | two versions of an object become lines for a reviewer       | `diff`      |
//! | results are printed, with the authors of changes by hand    | `report`    |
//! | a plan becomes a comment that says who gains which access   | `markdown`  |

mod api_tests;
mod consequences;
mod diff;
pub mod document;
mod edits;
mod file_words;
mod groups;
mod markdown;
mod moved_addresses;
mod partial;
mod prune;
mod realm;
mod record;
mod report;
mod unconfirmed;

use crate::{
    admin::{Access, Admin, Session},
    import::{
        self, Stopped,
        sources::{self, FileOptions},
    },
    transfer::{
        Contents, Realm, Shape, declarations::Version, frodo::path_of_realm, input, realm_named,
        user_format::DetectUsers,
    },
};
use clap::{ArgAction, Args, builder::NonEmptyStringValueParser};
use quorate_app::app::staging_copy::Purpose;
use quorate_base::exit::Exit;
use realm::{RealmFiles, Removal};
use record::Scope;
use report::{RealmReport, RealmResult};
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    fs,
    io::{self, Write},
    path::{Path, PathBuf},
};

/// `quorate drift`, and what `plan` and `apply` have in common with it.
#[derive(Clone, Debug, Args)]
pub struct Directory {
    /// Directories or files: API files in YAML or JSON, or exports of Quorate, frodo or Amster; - for standard input
    #[arg(value_name = "DIR", required = true)]
    pub paths: Vec<PathBuf>,
    /// May precede each file, and has no effect
    #[arg(short = 'f', action = ArgAction::Count)]
    pub file_flags: u8,
    /// How to reach a node, and as whom.
    #[command(flatten)]
    pub admin: Admin,
    /// Values that the files leave open.
    #[command(flatten)]
    pub options: FileOptions,
    /// Name under which API files are tracked; other sources are never pruned [default: the absolute path]
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    pub source: Option<String>,
    /// Only this realm; may be repeated
    #[arg(long, value_name = "REALM")]
    pub only: Vec<String>,
    /// Print the report as JSON
    #[arg(long)]
    pub json: bool,
    /// Show the values of all new objects, also in a large plan
    #[arg(long)]
    pub verbose: bool,
}

/// `quorate plan` and `quorate apply`
#[derive(Clone, Debug, Args)]
pub struct Plan {
    /// The files.
    #[command(flatten)]
    pub directory: Directory,
    /// Delete objects that were applied from these files before and are no longer in them
    #[arg(long)]
    pub prune: bool,
    /// Keep such objects on the server and stop tracking them
    #[arg(long, conflicts_with = "prune")]
    pub forget: bool,
    /// Fail a realm unless everything in it can be exactly as in the files
    #[arg(long)]
    pub strict: bool,
    /// Change objects that another source has applied, and track them under this one
    #[arg(long)]
    pub take_over: bool,
    /// Change this object although that undoes a manual edit, weakens a restriction or breaks dependents; may be repeated
    #[arg(long, value_name = "NAME")]
    pub confirm: Vec<String>,
    /// Create the users and groups of an export again that were deleted here; --confirm does that for one
    #[arg(long)]
    pub restore_deleted: bool,
}

/// `quorate plan`
#[derive(Clone, Debug, Args)]
pub struct Preview {
    /// What `apply` would get.
    #[command(flatten)]
    pub plan: Plan,
    /// Also write a comment for a merge request, with who gains and loses access; - prints it instead of the report
    #[arg(long, value_name = "FILE")]
    pub markdown: Option<PathBuf>,
}

/// `quorate apply`
#[derive(Clone, Debug, Args)]
pub struct Apply {
    /// The files, and what to do with them.
    #[command(flatten)]
    pub plan: Plan,
    /// Change nothing, and print what `plan` does; the exit status is 0 also if there are changes
    #[arg(long)]
    pub dry_run: bool,
}

/// One of the three commands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mode {
    Plan,
    Apply,
    Drift,
}

/// Choices of a run.
#[derive(Clone, Debug)]
struct Choices {
    mode: Mode,
    removal: Removal,
    strict: bool,
    take_over: bool,
    restore_deleted: bool,
    confirmed: Vec<String>,
}

impl Plan {
    fn choices(&self, mode: Mode) -> Choices {
        let removal = match (self.prune, self.forget) {
            (true, _) => Removal::Prune,
            (_, true) => Removal::Forget,
            _ => Removal::Keep,
        };
        Choices {
            mode,
            removal,
            strict: self.strict,
            take_over: self.take_over,
            restore_deleted: self.restore_deleted,
            confirmed: self.confirm.clone(),
        }
    }
}

/// Runs `quorate plan`.
pub fn plan(Preview { plan, markdown }: &Preview, detect: DetectUsers) -> Exit {
    if let Some(problem) = markdown.as_deref().and_then(|file| misuse(file, plan.directory.json)) {
        eprintln!("quorate: {problem}");
        return Exit::Misused;
    }

    run(&plan.directory, plan.choices(Mode::Plan), markdown.as_deref(), detect)
}

/// Runs `quorate apply`.
pub fn apply(Apply { plan, dry_run }: &Apply, detect: DetectUsers) -> Exit {
    let mode = if *dry_run { Mode::Plan } else { Mode::Apply };

    match run(&plan.directory, plan.choices(mode), None, detect) {
        Exit::Differs if *dry_run => Exit::Done,
        exit => exit,
    }
}

/// Runs `quorate drift`.
pub fn drift(directory: &Directory, detect: DetectUsers) -> Exit {
    run(
        directory,
        Choices {
            mode: Mode::Drift,
            removal: Removal::Keep,
            strict: false,
            take_over: true,
            // Like every difference, a deletion is drift although an apply would need a confirmation.
            restore_deleted: true,
            confirmed: Vec::new(),
        },
        None,
        detect,
    )
}

fn is_standard_output(file: &Path) -> bool {
    file.as_os_str() == "-"
}

/// Returns why the Markdown cannot go to `file`.
fn misuse(file: &Path, is_json: bool) -> Option<&'static str> {
    // `--markdown *.yaml` would overwrite the first of those files.
    let extension = file.extension().unwrap_or_default();
    if ["yaml", "yml", "json"].iter().any(|own| extension.eq_ignore_ascii_case(own)) {
        return Some("--markdown takes the file to write: name one such as plan.md, or - for standard output");
    }

    (is_json && is_standard_output(file)).then_some("--json uses standard output: give --markdown a file")
}

/// Checks the use of standard input.
fn check_input(directory: &Directory, removal: Removal) -> Result<(), &'static str> {
    // It has no path to tell its objects from those that other commands have read there.
    let is_unnamed = directory.source.is_none() && directory.paths.iter().any(|path| input::is_standard(path));
    if is_unnamed && removal != Removal::Keep {
        return Err("with standard input, --prune and --forget need --source NAME");
    }

    input::check_single(directory.paths.iter().chain(&directory.admin.password_file))
}

fn write_markdown(file: &Path, reports: &[RealmReport], stopped: Option<&Stopped>) -> io::Result<()> {
    let text = markdown::render(reports, stopped.map(ToString::to_string).as_deref());

    if is_standard_output(file) { io::stdout().write_all(text.as_bytes()) } else { fs::write(file, text) }
}

fn run(directory: &Directory, choices: Choices, markdown: Option<&Path>, detect: DetectUsers) -> Exit {
    if let Err(problem) = check_input(directory, choices.removal) {
        eprintln!("quorate: {problem}");
        return Exit::Misused;
    }

    // An apply continues even if standard output is closed.
    let say = |text: String| drop(writeln!(io::stdout(), "{text}"));
    let mut reports: Vec<RealmReport> = Vec::new();
    let done = perform(directory, &choices, detect, &mut |report| {
        if !directory.json && !markdown.is_some_and(is_standard_output) {
            say(report.to_text(choices.mode, directory.verbose));
        }
        reports.push(report);
    });
    let has = |result| reports.iter().any(|report| report.result == result);
    if directory.json {
        let error = done.as_ref().err().map(ToString::to_string);
        say(json!({"realms": Value::from_iter(reports.iter().map(RealmReport::to_json)), "error": error}).to_string());
    }
    if let Some(file) = markdown
        && let Err(error) = write_markdown(file, &reports, done.as_ref().err())
    {
        eprintln!("quorate: cannot write {}: {error}", file.display());
        return Exit::Failed;
    }

    match done {
        Err(stopped) => {
            eprintln!("quorate: {stopped}");
            Exit::Failed
        }
        Ok(()) if has(RealmResult::Failed) || has(RealmResult::Unknown) => Exit::Failed,
        Ok(()) if has(RealmResult::Differs) => Exit::Differs,
        Ok(()) => Exit::Done,
    }
}

/// Works through the realms, parents first, and calls `tell` with the result of each.
fn perform(
    directory: &Directory,
    choices: &Choices,
    detect: DetectUsers,
    tell: &mut dyn FnMut(RealmReport),
) -> Result<(), Stopped> {
    let found = sources::collect(&directory.paths, &directory.options, detect);
    let mut found = found.map_err(Stopped::Unreadable)?;
    let misplaced = (choices.removal == Removal::Prune).then(|| found.misplaced(&directory.paths));

    let is_apply = choices.mode == Mode::Apply;
    let mut session = Session::start_for(&directory.admin, if is_apply { Access::Write } else { Access::Plan })?;
    if !is_apply {
        session.try_out(Purpose::Plan)?;
    }
    found.skips_secrets = session.is_read_only_plan();

    let realm = directory.options.realm.or_of_login(&session);
    let (mut work, contents) = import::prepare(session, found, &realm)?;
    work.confirm(&choices.confirmed);
    let skipped = misplaced.map(|misplaced| prune::Skipped::in_files(&contents, misplaced, &work)).transpose()?;
    let realms = by_realm(directory, contents).map_err(Stopped::Unreadable)?;
    if is_apply && skipped.is_some() {
        // It is not committed. As a plan, it would let plans delay a withdrawal.
        work.session().try_out(Purpose::Apply)?;
    }
    let mut run = realm::Run::new(work, choices.clone(), Scope::new(&directory.paths, directory.source.as_deref()));
    if let Some(skipped) = skipped {
        let plans = realms.iter().map(|files| run.planned(files)).collect::<Result<Vec<_>, _>>()?;
        skipped.check(&plans)?;
        if choices.mode == Mode::Plan {
            plans.into_iter().for_each(tell);
            run.print_notices();
            return Ok(());
        }
    }
    for files in realms {
        tell(run.realm(&files)?);
    }
    run.print_notices();
    Ok(())
}

/// Divides the objects among their realms.
///
/// # Errors
/// Files that cannot be read: nobody knows which realm would be incomplete without them.
fn by_realm(directory: &Directory, contents: Contents) -> Result<Vec<RealmFiles>, Vec<String>> {
    let Contents { items, left, declared_realms, realms_of_version_2, .. } = contents;
    if directory.source.is_some() && items.iter().any(|item| item.origin.is_none()) {
        return Err(vec!["--source is only for API files: exports describe their whole realm".to_owned()]);
    }
    let unreadable = left.iter().filter(|left| left.broken && left.what == "file");
    let unreadable: Vec<String> = unreadable.map(|file| format!("{}: {}", file.id, file.why)).collect();
    if !unreadable.is_empty() {
        return Err(unreadable);
    }
    let mut realms: BTreeMap<Realm, RealmFiles> = BTreeMap::new();
    for item in items {
        let own = (item.kind.shape == Shape::Realm).then(|| path_of_realm(&Value::Object(item.body.clone())));
        let realm = own.flatten().unwrap_or_else(|| item.realm.clone());
        realms.entry(realm).or_default().items.push(item);
    }
    // They would be recorded as part of the exports, whose groups are pruned whoever has created them.
    let exported = realms.values().filter(|files| files.items.iter().any(|item| item.origin.is_none()));
    if let Some(group) = exported.flat_map(|files| &files.items).find(|item| item.is_short_group()) {
        return Err(vec![format!("{group} is in an API file: apply that file without the exports of its realm")]);
    }

    for realm in declared_realms {
        realms.entry(realm).or_default().is_declared = true;
    }
    for realm in realms_of_version_2 {
        realms.entry(realm).or_default().version = Version::Two;
    }
    for left in left {
        realms.entry(left.realm.clone()).or_default().left.push(left);
    }
    let only: Vec<Realm> = directory.only.iter().map(|realm| realm_named(realm)).collect();
    let path = directory.paths.iter().map(|path| path.display().to_string()).collect::<Vec<_>>().join(", ");
    if let Some(absent) = only.iter().find(|realm| !realms.contains_key(*realm)) {
        return Err(vec![format!("{path} has no objects of realm {absent}")]);
    }
    if realms.values().all(|files| !files.is_described() && files.left.iter().all(|left| !left.broken)) {
        return Err(vec![format!("{path} has no objects: `quorate export --out DIR` writes a first set of files")]);
    }
    let chosen = realms.into_iter().filter(|(realm, _)| only.is_empty() || only.contains(realm));
    Ok(chosen.map(|(realm, files)| RealmFiles { realm, ..files }).collect())
}
