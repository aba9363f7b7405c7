//! Guards of `--prune`. An object counts as removed if the files no longer have it, so files that are read only in part
//! must not delete anything.
//!
//! | finding                                                               | stops the command             |
//! |-----------------------------------------------------------------------|-------------------------------|
//! | a JSON file, or a member of one, that is not understood               | always                        |
//! | an unsupported object, a realm that does not exist, a misplaced file  | if anything would be deleted  |

use super::report::{Action, RealmReport};
use crate::{
    import::{Stopped, sources::NOT_READ, work::Work},
    transfer::{Contents, report::printable, script_conversion::SHIPPED},
};
use std::collections::BTreeSet;

/// Descriptions of what a run skips. Each of them may hide an object that would be taken for removed.
pub struct Skipped(BTreeSet<String>);

impl Skipped {
    /// Collects what the files of all realms show. `misplaced` describes files with a doubtful path.
    ///
    /// # Errors
    /// If a part of the files is not understood.
    pub fn in_files(contents: &Contents, misplaced: Vec<String>, work: &Work) -> Result<Self, Stopped> {
        if !contents.unknown.is_empty() {
            return Err(stopped(&contents.unknown));
        }
        let left = contents.left.iter().filter(|left| !left.broken && left.why != SHIPPED && left.why != NOT_READ);
        let left = left.map(|left| format!("realm {}: {} {}: {}", left.realm, left.what, left.id, left.why));
        let without_realm = contents.items.iter().filter(|item| !work.knows_realm(&item.realm));
        let without_realm = without_realm.map(|item| format!("there is no realm {}", item.realm));
        Ok(Self(misplaced.into_iter().chain(left).chain(without_realm).collect()))
    }

    /// Checks the plans of all realms, before any of them is applied.
    ///
    /// # Errors
    /// If they delete an object although something was skipped.
    pub fn check(mut self, plans: &[RealmReport]) -> Result<(), Stopped> {
        let objects = || plans.iter().flat_map(|plan| plan.objects.iter().map(move |object| (&plan.realm, object)));
        for (realm, object) in objects().filter(|(_, object)| object.action == Action::Unsupported) {
            if object.notes != [SHIPPED] && object.notes != [NOT_READ] {
                self.0.insert(format!("realm {realm}: {}: {}", object.name, object.notes.join("; ")));
            }
        }
        let deletes = objects().any(|(_, object)| object.action == Action::Delete);
        if deletes && !self.0.is_empty() { Err(stopped(&self.0)) } else { Ok(()) }
    }
}

fn stopped<'a>(findings: impl IntoIterator<Item = &'a String>) -> Stopped {
    Stopped::Incomplete(findings.into_iter().map(|finding| format!("  {}", printable(finding))).collect())
}
