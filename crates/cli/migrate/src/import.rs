//! `quorate import`: imports objects from files into a running node, over REST, as an administrator.
//!
//! | step                                                          | where        |
//! |---------------------------------------------------------------|--------------|
//! | all files and directories are read before anything is written | [`sources`]  |
//! | referenced objects are imported first                         | [`order`]    |
//! | each object is compared with the server's version and written | [`work`]     |
//! | journeys that cannot run are reported                         | [`journeys`] |
//!
//! Files with the users of other systems follow the other objects; see [`users`].
//!
//! Nothing is deleted. If an object fails, the others are still imported. Each object has an entry in the report,
//! printed as soon as its result is known. A second run finds nothing to do.
//!
//! `--dry-run` does the same on a temporary copy of the server's documents ([`quorate_app::app::staging_copy`]).

pub mod identities;
pub mod journeys;
pub mod order;
pub mod sources;
pub mod work;

use crate::{
    admin::{Access, Admin, Session, Unreachable},
    transfer::{
        Contents, Item, Realm, Shape,
        frodo::path_of_realm,
        realm_named,
        report::{Entry, Report, Unfinished, printable},
    },
    users::{self, Applications, Clients, KeycloakOptions, Target, UserOptions},
};
use clap::Args;
use identities::Identities;
use quorate_app::app::staging_copy::Purpose;
use quorate_base::exit::Exit;
use serde_json::Value;
use sources::{FileOptions, Sources};
use std::{
    io::{self, Write},
    path::PathBuf,
};
use work::Work;

/// `quorate import`
#[derive(Clone, Debug, Args)]
pub struct Import {
    /// Files, or directories with files: API files; exports of Quorate, frodo, Amster, Keycloak or Auth0; LDIF or CSV
    #[arg(value_name = "FILE", required = true)]
    pub files: Vec<PathBuf>,
    /// How to reach a node, and as whom.
    #[command(flatten)]
    pub admin: Admin,
    /// Values that the files leave open.
    #[command(flatten)]
    pub options: FileOptions,
    /// How to read files with users.
    #[command(flatten)]
    pub users: UserOptions,
    /// How to import a realm of Keycloak.
    #[command(flatten)]
    pub keycloak: KeycloakOptions,
    /// Report what would be done, and write nothing
    #[arg(long)]
    pub dry_run: bool,
    /// Exit with status 1 unless everything is exactly as in the files
    #[arg(long)]
    pub strict: bool,
    /// Print the report as JSON
    #[arg(long)]
    pub json: bool,
}

/// Reason why nothing was imported.
#[derive(Debug, thiserror::Error)]
pub enum Stopped {
    /// The server cannot be used.
    #[error(transparent)]
    Unreachable(#[from] Unreachable),
    /// Files have mistakes.
    #[error("{}", .0.iter().map(|mistake| printable(mistake)).collect::<Vec<_>>().join("\n"))]
    Unreadable(Vec<String>),
    /// `--prune` might delete objects that are still in the files.
    #[error(
        "nothing was changed or deleted: --prune cannot tell which objects were removed from the files.\n{}\n\
         Correct these files or move them out of the directory, or run the command without --prune.",
        .0.join("\n")
    )]
    Incomplete(Vec<String>),
}

/// Runs the command and prints the report.
pub fn run(import: &Import) -> Exit {
    // The import continues even if standard output is closed.
    let say = |line: &dyn std::fmt::Display| drop(writeln!(io::stdout(), "{line}"));
    // Entries are printed as they come, also in JSON, because there may be millions.
    let mut start = Some(format!(r#"{{"dryRun":{},"objects":["#, import.dry_run));
    let mut tell = |entry: &Entry, is_listed: bool| {
        if import.json {
            drop(write!(io::stdout(), "{}{}", start.take().as_deref().unwrap_or(","), entry.to_json()));
        } else if is_listed {
            say(entry);
        }
    };
    match perform(import, &mut tell) {
        Ok((report, applications)) => {
            if import.json {
                let mut members = applications.to_json();
                members.extend(report.to_json().get("unfinished").map(|value| ("unfinished", value.clone())));

                let rest = String::from_iter(members.iter().map(|(name, value)| format!(r#","{name}":{value}"#)));
                say(&format!("{}]{rest}}}", start.unwrap_or_default()));
            } else {
                say(&format!("{applications}{}", report.summary()));
            }

            let fine = report.is_ok() && (!import.strict || (report.is_exact() && applications.can_work()));
            if fine { Exit::Done } else { Exit::Failed }
        }
        Err(stopped) => {
            eprintln!("quorate: {stopped}");
            Exit::Failed
        }
    }
}

/// Runs the import; calls `tell` with the result of each object.
fn perform(import: &Import, tell: &mut dyn FnMut(&Entry, bool)) -> Result<(Report, Applications), Stopped> {
    let mut found = sources::collect(&import.files, &import.options).map_err(Stopped::Unreadable)?;
    let mut user_files = found.take_user_files(&import.users).map_err(Stopped::Unreadable)?;
    let mut keycloak =
        users::take_keycloak_export(&mut user_files).map_err(|error| Stopped::Unreadable(vec![error]))?;
    let realm = realm_named(&import.options.realm);
    import.keycloak.apply_to(keycloak.as_mut(), &realm).map_err(|error| Stopped::Unreadable(vec![error]))?;
    let mut session = Session::start_for(&import.admin, Access::Write)?;

    let mut clients = Clients::default();
    if let Some(export) = &mut keycloak {
        clients = export.clients_for(&mut target(&mut session, &realm, import))?;
        found.add_clients(&export.path, clients.to_write);
    }
    let mut applications = clients.applications;
    if import.dry_run && !found.is_empty() {
        session.try_out(Purpose::DryRun)?;
    }

    let (mut work, contents) = prepare(session, found, &realm)?;
    *work.identities() = Identities::of_import(import.users.restore_deleted);

    // An import continues after a failure, and the other objects would give their grants to the wrong identity.
    let ambiguities = Identities::default().ambiguities(work.session(), &contents.items)?;
    if !ambiguities.is_empty() {
        return Err(Stopped::Unreadable(ambiguities));
    }

    // This comes first, because only the clients that are not yet written show what they lose.
    let changed_apis = clients.lost_scopes.withdraw(&mut target(work.session(), &realm, import))?;

    let mut step = |work: &mut Work, item: &Item| work.persist(item).map(Some);
    let mut report = import_all(&mut work, contents, import.dry_run, &mut step, &mut |entry| tell(entry, true));
    for entry in changed_apis.into_iter().chain(clients.deleted) {
        tell(&entry, true);
        report.entries.push(entry);
    }

    // Batches have their own dry run.
    work.session().end_trial();
    if let Some(export) = keycloak.as_ref().filter(|_| report.unfinished.is_none() && !import.dry_run) {
        let recorded = export.record_clients(&mut target(work.session(), &realm, import), &report.entries);
        report.unfinished = recorded.err().map(|error| Unfinished { why: error.to_string(), remaining: Vec::new() });
    }
    if report.unfinished.is_none() && !user_files.is_empty() {
        let uploaded = users::upload(
            work.session(),
            (&realm, import.dry_run),
            &user_files,
            keycloak.as_ref(),
            &import.users,
            &mut |entry, is_listed| {
                *report.tally.entry((entry.verdict, entry.fidelity())).or_default() += 1;
                tell(entry, is_listed);
            },
        );
        report.unfinished = uploaded.err().map(|error| Unfinished { why: error.to_string(), remaining: Vec::new() });
    }

    applications.note_results(&report);
    Ok((report, applications))
}

const fn target<'t>(session: &'t mut Session, realm: &'t str, import: &Import) -> Target<'t> {
    Target { session, realm, dry_run: import.dry_run, restore_deleted: import.users.restore_deleted }
}

/// Imports files that were read. `step` imports one object, or leaves it out.
///
/// # Errors
/// If the import cannot begin.
pub fn apply(
    mut session: Session,
    found: Sources,
    realm: &str,
    dry_run: bool,
    step: &mut impl FnMut(&mut Work, &Item) -> Result<Option<Entry>, Unreachable>,
    tell: &mut dyn FnMut(&Entry),
) -> Result<Report, Stopped> {
    if dry_run {
        session.try_out(Purpose::DryRun)?;
    }
    let (mut work, contents) = prepare(session, found, realm)?;
    *work.identities() = Identities::of_import(false);
    Ok(import_all(&mut work, contents, dry_run, step, tell))
}

fn import_all(
    work: &mut Work,
    Contents { items, left, .. }: Contents,
    dry_run: bool,
    step: &mut impl FnMut(&mut Work, &Item) -> Result<Option<Entry>, Unreachable>,
    tell: &mut dyn FnMut(&Entry),
) -> Report {
    let mut report = Report { dry_run, ..Report::default() };
    let mut items = items.into_iter();
    while let Some(item) = items.next() {
        match step(work, &item) {
            Ok(None) => {}
            Ok(Some(entry)) => {
                tell(&entry);
                report.entries.push(entry);
            }
            Err(error) => {
                let remaining = std::iter::once(item).chain(items.by_ref()).map(|item| item.to_string()).collect();
                report.unfinished = Some(Unfinished { why: error.to_string(), remaining });
            }
        }
    }
    for entry in left.iter().map(Entry::from) {
        tell(&entry);
        report.entries.push(entry);
    }
    report
}

/// Returns the state of an import, and the contents of the files with their objects in the order of import.
///
/// # Errors
/// If the import cannot begin.
pub fn prepare(mut session: Session, found: Sources, realm: &str) -> Result<(Work, Contents), Stopped> {
    let known = realms(&mut session)?;
    let contents = found.contents(&realm_named(realm), &known).map_err(Stopped::Unreadable)?;
    let of_file = contents.items.iter().filter(|item| item.kind.shape == Shape::Realm);
    let realms = of_file.filter_map(|item| path_of_realm(&Value::Object(item.body.clone()))).chain(known).collect();
    let work = Work::new(session, realms, &contents.left);
    Ok((work, Contents { items: order::ordered(contents.items), ..contents }))
}

fn realms(session: &mut Session) -> Result<Vec<Realm>, Stopped> {
    let listed = session.list_realms()?;
    let realms: Vec<Realm> = listed.json["result"].as_array().into_iter().flatten().filter_map(path_of_realm).collect();
    // Owners may not list realms, and work only in their own.
    Ok(if realms.is_empty() { vec![session.realm().to_owned()] } else { realms })
}
