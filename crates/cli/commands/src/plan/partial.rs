//! A partial apply names the objects to delete, and leaves the other objects of its source alone.

use super::{
    record::{self, Record, Removed, Scope},
    report::{FailureCause, ObjectReport},
};
use crate::{
    admin::{Session, Unreachable},
    import::identities,
    transfer::{Item, Kind},
};
use quorate_crest::Object;

/// The deletions of a partial apply.
pub(super) struct Deletions {
    /// The objects that it may delete, as the record has them.
    accepted: Vec<Item>,
    /// The reports for the others.
    pub rejected: Vec<ObjectReport>,
}

impl Deletions {
    /// Checks that the `named` objects belong to the source, or moves them there.
    ///
    /// # Errors
    /// If the server does not respond.
    pub fn of(
        session: &mut Session,
        named: &[Item],
        record: &mut Record,
        scope: &Scope,
        take_over: bool,
    ) -> Result<Self, Unreachable> {
        let mut deletions = Self { accepted: Vec::new(), rejected: Vec::new() };

        for item in named {
            let reply = session.send("GET", &item.path(), item.kind.version, None)?;
            if !reply.is_ok() && reply.status != 404 {
                deletions.rejected.push(ObjectReport::failed(item, reply.message()));
                continue;
            }

            let entry = recorded(session, item.clone())?;
            if take_over {
                record.take_over(&entry, scope, false);
            }

            if reply.status == 404 || record.has_own(&entry, scope) {
                deletions.accepted.push(entry);
            } else {
                deletions.rejected.push(of_other_source(item, record.other_source(&entry, scope, false).as_ref()));
            }
        }
        Ok(deletions)
    }

    /// Returns those of the source's `other` objects that are to be deleted, and puts the rest back into the record.
    pub fn select(&self, other: Vec<Removed>, record: &mut Record) -> Vec<Removed> {
        let is_named = |removed: &Removed| self.accepted.iter().any(|item| record::is_same(item, &removed.item));
        let (named, remaining): (Vec<Removed>, Vec<Removed>) = other.into_iter().partition(is_named);

        remaining.iter().for_each(|removed| record.keep(removed));
        named
    }
}

fn of_other_source(item: &Item, other: Option<&record::Owner>) -> ObjectReport {
    let origin = other.map_or("no file has applied it".to_owned(), |other| {
        format!("it was applied from {}", record::describe(other))
    });
    let note = format!("{origin}: take it over to delete it");

    ObjectReport { cause: Some(FailureCause::OtherSource), ..ObjectReport::failed(item, note) }
}

/// Returns an object as the record has it: a group by its id.
fn recorded(session: &mut Session, item: Item) -> Result<Item, Unreachable> {
    if !identities::is_principal(&item) {
        return Ok(item);
    }

    let found = identities::at(session, &item, &item.id)?;
    Ok(Item { id: found.map_or_else(|| item.id.clone(), |found| found.id), ..item })
}

/// Removes the dependents that belong to the source, which updates or deletes them with its other requests.
///
/// # Errors
/// If the server does not respond.
pub(super) fn drop_own_dependents(
    session: &mut Session,
    realm: &str,
    record: &Record,
    scope: &Scope,
    reports: &mut [ObjectReport],
) -> Result<(), Unreachable> {
    for report in reports {
        for dependent in std::mem::take(&mut report.dependents) {
            let is_own = match Kind::declared(dependent.kind) {
                Some(kind) => record.has_own(&recorded(session, named(kind, realm, &dependent.name))?, scope),
                None => false,
            };

            if !is_own {
                report.dependents.push(dependent);
            }
        }
    }
    Ok(())
}

/// Returns an object without content.
pub(super) fn named(kind: &'static Kind, realm: &str, name: &str) -> Item {
    Item::new(kind, realm.to_owned(), kind.fixed_subtype().map(str::to_owned), name.to_owned(), Object::new())
}
