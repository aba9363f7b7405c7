//! `quorate import`: writes the objects of the files with [`quorate_commands::import`], and then their [`users`].

use crate::{
    user_files,
    users::{self, Applications, Clients, ImportedClient, KeycloakOptions, Target, UserOptions},
};
use clap::Args;
use quorate_app::app::staging_copy::Purpose;
use quorate_base::exit::Exit;
use quorate_commands::{
    admin::{Access, Admin, Session},
    import::{
        Stopped,
        identities::Identities,
        import_all, prepare,
        sources::{self, FileOptions},
        work::Work,
    },
    transfer::{
        Item,
        report::{Entry, Report, Unfinished, printable},
        script_conversion::SHIPPED,
    },
};
use std::{
    io::{self, Write},
    path::PathBuf,
};

/// `quorate import`
#[derive(Clone, Debug, Args)]
pub struct Import {
    /// Files, or directories with files: API files; exports of Quorate, frodo, Amster, fr-config-manager, Keycloak or
    /// Auth0; AM's file-based configuration; LDIF or CSV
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
    /// Exit with status 1 unless every object is exact. Notes that begin with "at run time:" do not count
    #[arg(long)]
    pub strict: bool,
    /// Change this object although that undoes a manual edit, weakens a restriction or breaks dependents; may be repeated
    #[arg(long, value_name = "NAME")]
    pub confirm: Vec<String>,
    /// Print the report as JSON
    #[arg(long)]
    pub json: bool,
}

/// Runs the command and prints the report.
pub fn run(import: &Import) -> Exit {
    // The import continues even if standard output is closed.
    let say = |line: &dyn std::fmt::Display| drop(writeln!(io::stdout(), "{line}"));
    // Entries are printed as they come, also in JSON, because there may be millions.
    let mut start = Some(format!(r#"{{"dryRun":{},"objects":["#, import.dry_run));
    let mut shipped_scripts = 0;
    let mut tell = |entry: &Entry, is_listed: bool| {
        if import.json {
            drop(write!(io::stdout(), "{}{}", start.take().as_deref().unwrap_or(","), entry.to_json()));
        } else if entry.notes == [SHIPPED] {
            shipped_scripts += 1;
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
                if shipped_scripts > 0 {
                    say(&format!(
                        "unsupported {shipped_scripts} unchanged scripts that AM ships: this server keeps its own"
                    ));
                }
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
    let mut found =
        sources::collect(&import.files, &import.options, users::format_of_file).map_err(Stopped::Unreadable)?;
    let mut user_files = user_files::take(&mut found, &import.users).map_err(Stopped::Unreadable)?;
    let mut keycloak =
        users::take_keycloak_export(&mut user_files).map_err(|error| Stopped::Unreadable(vec![error]))?;
    let mut session = Session::start_for(&import.admin, Access::Write)?;
    let realm = import.options.realm.or_of_login(&session);
    import.keycloak.apply_to(keycloak.as_mut(), &realm).map_err(|error| Stopped::Unreadable(vec![error]))?;

    // The conversion of users and clients reads the realm's settings.
    if !user_files.is_empty() && found.take_realm_to_create(&realm) {
        target(&mut session, &realm, import).create_realm()?;
    }

    let mut clients = Clients::default();
    if let Some(export) = &mut keycloak {
        clients = export.clients_for(&mut target(&mut session, &realm, import))?;
        for ImportedClient { id, body, notes, expected, .. } in clients.to_write {
            found.add_client(&export.path, id, body, notes, expected);
        }
    }
    let mut applications = clients.applications;
    if import.dry_run && !found.is_empty() {
        session.try_out(Purpose::DryRun)?;
    }

    let (mut work, contents) = prepare(session, found, &realm)?;
    *work.identities() = Identities::of_import(import.users.restore_deleted);
    work.confirm(&import.confirm);

    // An import continues after a failure, and the other objects would give their grants to the wrong identity.
    let ambiguities = Identities::default().ambiguities(work.session(), &contents.items)?;
    if !ambiguities.is_empty() {
        return Err(Stopped::Unreadable(ambiguities));
    }

    // This comes first, because only the clients that are not yet written show what they lose.
    let changed_apis = clients.lost_scopes.withdraw(&mut target(work.session(), &realm, import))?;

    let mut step = |work: &mut Work, item: &Item| {
        let entry = work.persist(item)?;
        // As notes, they would fail `--strict`.
        work.details().omissions.iter().for_each(|text| eprintln!("quorate: warning: {}", printable(text)));
        Ok(Some(entry))
    };
    let mut report = import_all(&mut work, contents, import.dry_run, &mut step, &mut |entry| tell(entry, true));
    for entry in changed_apis.into_iter().chain(clients.deleted) {
        tell(&entry, true);
        report.entries.push(entry);
    }

    work.notices().print();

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
                applications.note_entry(entry);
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
