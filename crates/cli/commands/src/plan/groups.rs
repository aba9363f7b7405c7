//! Guard of `--prune` for groups. An API file may declare members of a group that belongs to somebody else.

use super::report::{Action, ObjectReport};
use crate::{
    admin::{Session, Unreachable},
    transfer::Item,
};
use quorate_app::state::{groups::declared::PRUNABLE, policy_identities::AS_FILE};
use quorate_files::ObjectKind;

const STAYS: &str = "it stays with its members, because no file has created it, or it has privileges or members from \
                     another system: delete it in the console if it is no longer needed";

/// Returns the report for an object that was removed from an API file, if it is a group that must not be deleted.
///
/// # Errors
/// If the server does not respond.
pub(super) fn spared(session: &mut Session, item: &Item, name: &Item) -> Result<Option<ObjectReport>, Unreachable> {
    if !item.kind.is(ObjectKind::Group) {
        return Ok(None);
    }

    let reply = session.send("GET", &format!("{}?{AS_FILE}=true", item.path()), item.kind.version, None)?;
    if reply.json[PRUNABLE] == true {
        return Ok(None);
    }

    let report = ObjectReport::new(name.to_string(), Action::Forget);
    Ok(Some(ObjectReport { notes: vec![STAYS.to_owned()], ..report }))
}
