//! A platform client hands the API or client of one team to another, by a PATCH of its `owners` alone.
//!
//! It decides who is in each team, so it is trusted like all teams together. For that one write it has their memberships,
//! and their limits.

use super::{Ownable, forbidden};
use actix_web::HttpMessage;
use quorate_app::state::owners::{self, OWNERS};
use quorate_crest::{Call, Error, Patch, patch::Operation};
use quorate_policy::api::Owner;

/// Marks a request while it makes the write.
struct Underway;

/// Whether a platform client patches only the owners of an object that a team owns.
pub(super) fn is_requested(call: &Call<'_>, kind: Ownable, name: &str, patch: &Patch) -> bool {
    let views = call.app.views();
    let is_on_owners = |operation: &Operation| {
        matches!(operation, Operation::Add { .. } | Operation::Remove { .. } | Operation::Replace { .. })
            && operation.field().elements().first().is_some_and(|field| field == OWNERS)
    };

    !patch.operations().is_empty()
        && patch.operations().iter().all(is_on_owners)
        && call.caller.is_some_and(|caller| caller.memberships(views, call.realm).is_platform)
        && views.entry(&kind.key(call.realm, name)).is_some_and(|entry| owners::of(&entry).iter().any(Owner::is_team))
}

/// Runs the `write` of a patch, as a handover if it is one.
pub async fn during<T>(call: &Call<'_>, kind: Ownable, name: &str, patch: &Patch, write: impl Future<Output = T>) -> T {
    if is_requested(call, kind, name, patch) {
        call.request.extensions_mut().insert(Underway);
    }

    let result = write.await;
    call.request.extensions_mut().remove::<Underway>();
    result
}

pub(super) fn is_underway(call: &Call<'_>) -> bool {
    call.request.extensions().contains::<Underway>()
}

/// Checks the owners that a handover adds, and those that the object has afterwards.
pub(super) fn check(added: &[&Owner], next: &[Owner]) -> Result<(), Error> {
    if added.iter().all(|owner| owner.is_team()) && next.iter().any(Owner::is_team) {
        return Ok(());
    }

    Err(forbidden(
        OWNERS,
        "a platform client adds only teams, and leaves at least one; ask an administrator for other changes",
    ))
}
