//! `quorate validate`: checks API files, and runs their tests, without a cluster.
//!
//! The objects are written to an empty node in this process, by the code that `apply` uses. So no rule exists twice.

mod check;
mod report;
mod substitutes;

use crate::{
    admin::{Session, Unreachable},
    import::sources::{self, FileOptions},
    in_realm::RealmOption,
    output::{self, Output},
    transfer::{Contents, input, placeholders, realm_named},
};
use clap::{ArgAction, Args};
use quorate_base::exit::Exit;
pub use report::Report;
use std::{error::Error, path::PathBuf};

/// `quorate validate`
#[derive(Clone, Debug, Args)]
pub struct Validate {
    /// API files in YAML or JSON, directories with them, or - for standard input
    #[arg(value_name = "FILE", required = true)]
    paths: Vec<PathBuf>,
    /// May precede each file, and has no effect
    #[arg(short = 'f', action = ArgAction::Count)]
    pub file_flags: u8,
    /// Realm for files that do not specify one [default: /]
    #[arg(long, value_name = "REALM")]
    realm: Option<String>,
    /// Value for the placeholder &{NAME} in the files; may be repeated
    #[arg(long = "set", value_name = "NAME=VALUE", value_parser = placeholders::assignment)]
    values: Vec<(String, String)>,
    /// Print the report as JSON
    #[arg(long)]
    json: bool,
}

/// Files that were read, and the errors so far.
pub struct Files {
    contents: Contents,
    report: Report,
}

impl Files {
    /// Checks the objects on an empty node, which this changes.
    ///
    /// # Errors
    /// If the node does not respond.
    pub fn check(self, session: Session) -> Result<Report, Unreachable> {
        check::run(session, self.contents, self.report)
    }
}

/// Starts an empty node, and calls [`Files::check`] with it.
pub type OnEmptyNode = fn(Files) -> Result<Result<Report, Unreachable>, Box<dyn Error>>;

impl Validate {
    /// Runs the command.
    pub fn run(&self, on_empty_node: OnEmptyNode) -> Exit {
        output::finish(self.validate(on_empty_node), self.json)
    }

    fn validate(&self, on_empty_node: OnEmptyNode) -> Result<Output, Box<dyn Error>> {
        input::check_single(&self.paths)?;

        let files = self.read();
        let report = if files.contents.items.is_empty() { files.report } else { on_empty_node(files)?? };
        Ok(report.into_output())
    }

    fn read(&self) -> Files {
        let realm = RealmOption { realm: self.realm.clone() };
        let options = FileOptions { realm, values: self.values.clone(), ..FileOptions::default() };

        let (mut found, mut errors) = sources::collect_readable(&self.paths, &options, |_| None);
        found.skips_secrets = true;
        found.skips_checks = true;

        let mut contents = found.contents_with_errors(&realm_named(self.realm.as_deref().unwrap_or("/")), &[]);
        errors.append(&mut contents.errors);

        let mut report = Report { errors, ..Report::default() };
        for skipped in contents.left.drain(..) {
            let list = if skipped.broken { &mut report.errors } else { &mut report.warnings };
            list.push(match skipped.what.as_str() {
                "file" => format!("{}: {}", skipped.id, skipped.why),
                kind => format!("{} ({kind} {})", skipped.why, skipped.id),
            });
        }

        // Exports have scripts and the addresses of other systems, which a check must neither run nor contact.
        if contents.items.iter().any(|item| item.origin.is_none()) {
            report.errors.push("exports cannot be validated: name only API files, or use `quorate plan`".to_owned());
            contents.items.retain(|item| item.origin.is_some());
        }
        if contents.declared_realms.is_empty() && report.errors.is_empty() {
            report.errors.push("nothing is declared: name a file with a key such as `apis` or `clients`".to_owned());
        }

        Files { contents, report }
    }
}

/// Runs `quorate schema`.
pub fn print_schema() -> Exit {
    println!("{:#}", quorate_files::schema::document());
    Exit::Done
}
