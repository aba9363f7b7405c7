//! Writes objects from files to a running node, over REST, for `quorate import` and `quorate apply`.
//!
//! | step                                                          | where        |
//! |---------------------------------------------------------------|--------------|
//! | all files and directories are read before anything is written | [`sources`]  |
//! | referenced objects are imported first                         | [`order`]    |
//! | each object is compared with the server's version and written | [`work`]     |
//! | journeys that cannot run are reported                         | [`journeys`] |
//!
//! Nothing is deleted. If an object fails, the others are still imported, unless it restricts them ([`restrictions`]).
//! Each object has an entry in the report, printed as soon as its result is known. A second run finds nothing to do.
//!
//! `--dry-run` does the same on a temporary copy of the server's documents ([`quorate_app::app::staging_copy`]).

pub mod confirmation;
mod dependencies;
pub mod edited_fields;
mod exported;
pub mod identities;
mod java_classes;
pub mod journeys;
pub mod notices;
mod omitted_fields;
mod only_stored;
pub mod order;
mod policies;
pub mod rejection;
pub mod restrictions;
pub mod sources;
pub mod work;

use crate::{
    admin::{Session, Unreachable},
    transfer::{
        Contents, Item, Realm, Shape,
        frodo::path_of_realm,
        realm_named,
        report::{Entry, Report, Unfinished, printable},
    },
};
use identities::Identities;
use quorate_app::app::staging_copy::Purpose;
use quorate_files::clients::table::REMOVE_SECRET;
use quorate_raft::FormatLevel;
use restrictions::Restrictions;
use serde_json::Value;
use sources::Sources;
use std::collections::BTreeSet;
use work::Work;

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
    /// The files have something that older nodes would misread.
    #[error("nothing was changed: `{1}` needs format level {0}. Upgrade all nodes, and run `quorate cluster upgrade`")]
    FormatLevel(u64, &'static str),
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
    confirmed: &[String],
    step: &mut impl FnMut(&mut Work, &Item) -> Result<Option<Entry>, Unreachable>,
    tell: &mut dyn FnMut(&Entry),
) -> Result<Report, Stopped> {
    if dry_run {
        session.try_out(Purpose::DryRun)?;
    }
    let (mut work, contents) = prepare(session, found, realm)?;
    *work.identities() = Identities::of_import(false);
    work.confirm(confirmed);
    Ok(import_all(&mut work, contents, dry_run, step, tell))
}

/// Imports each object with `step`, and calls `tell` with its result.
pub fn import_all(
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

    begin(session, contents, known)
}

/// Like [`prepare`], for objects that are already read. `known` are the realms on the server.
pub(crate) fn begin(
    mut session: Session,
    mut contents: Contents,
    known: Vec<Realm>,
) -> Result<(Work, Contents), Stopped> {
    check_format_level(&mut session, &contents)?;

    let of_file = contents.items.iter().filter(|item| item.kind.shape == Shape::Realm);
    let realms: BTreeSet<Realm> =
        of_file.filter_map(|item| path_of_realm(&Value::Object(item.body.clone()))).chain(known).collect();
    let restrictions = Restrictions::of(&mut session, &realms, &mut contents)?;

    let mut work = Work::new(session, realms, restrictions);
    work.journeys().add_pending(&contents.items);
    contents.notices.drain(..).for_each(|text| work.notices().add(text));
    Ok((work, Contents { items: order::ordered(contents.items), ..contents }))
}

fn check_format_level(session: &mut Session, contents: &Contents) -> Result<(), Stopped> {
    let of_objects = contents.items.iter().filter_map(|item| item.origin.as_ref()?.needs);
    let has_removal = contents.items.iter().any(|item| item.body.contains_key(REMOVE_SECRET));
    let of_files = [(has_removal, "secret: null"), (!contents.realms_of_version_2.is_empty(), "version: 2")];
    let of_files = of_files.into_iter().filter(|(is_used, _)| *is_used).map(|(_, feature)| (FormatLevel::L7, feature));

    let Some((needed, feature)) = of_objects.chain(of_files).max_by_key(|(level, _)| *level) else { return Ok(()) };
    let is_supported = session.format_level()?.is_some_and(|level| level >= needed as u64);

    if is_supported { Ok(()) } else { Err(Stopped::FormatLevel(needed as u64, feature)) }
}

fn realms(session: &mut Session) -> Result<Vec<Realm>, Stopped> {
    let listed = session.list_realms()?;
    let realms: Vec<Realm> = listed.json["result"].as_array().into_iter().flatten().filter_map(path_of_realm).collect();
    // Owners may not list realms, and work only in their own.
    Ok(if realms.is_empty() { vec![session.realm().to_owned()] } else { realms })
}
