//! Finds the changes of a finished trial that need [confirmation].

use super::{
    Mode,
    report::{FailureCause, ObjectReport, Versions},
};
use crate::{
    import::{
        confirmation::{self, Change},
        edited_fields::EditedFields,
        work::{self, Work},
    },
    transfer::{Item, declarations::Version},
};
use quorate_app::state::records::changes::EditedDocument;
use quorate_files::{ObjectKind, SecretChange};

/// Adds a note to the report of each such change, and returns whether there is one. `reports` begins with those of `items`,
/// and `of_deletions` is the version for the others.
pub(super) fn note(
    work: &mut Work,
    mode: Mode,
    items: &[Item],
    of_deletions: Version,
    edited: &[EditedDocument],
    reports: &mut [ObjectReport],
) -> bool {
    let mut is_any_unconfirmed = false;

    for (index, report) in reports.iter_mut().enumerate() {
        let Some(Versions { kind, id, before, after, .. }) = &report.versions else { continue };
        if !report.is_declared && !kind.is(ObjectKind::Restriction) {
            continue;
        }
        let item = items.get(index);

        let is_replaced = matches!(
            report.secret_change(),
            Some(SecretChange::Replaced | SecretChange::Overlapping | SecretChange::Rotated)
        );
        let sets_secret = is_replaced && item.is_some_and(work::has_secret);
        let change = Change { kind, id, before, after, sets_secret };

        let mut reasons = Vec::new();
        if let Some(edited) = item.and_then(|item| EditedFields::of(item, edited)) {
            reasons.extend(confirmation::for_edits(&change, &edited, change.undone_fields(&edited)));
        }
        if !report.dependents.is_empty() {
            reasons.extend(confirmation::for_dependents(change.confirmed_dependents(), &report.dependents));
        }

        let errors = work.unconfirmed(&change, item.map_or(of_deletions, Item::version), reasons);
        if mode != Mode::Drift && !errors.is_empty() {
            report.notes.extend(errors);
            report.cause.get_or_insert(FailureCause::Unconfirmed);
            is_any_unconfirmed = true;
        }
    }
    is_any_unconfirmed
}
