//! Lets its section decide the fields that a declaration omits, from the server's version of its object.

use super::notices::Notices;
use crate::{
    admin::{Session, Unreachable},
    transfer::Item,
};
use quorate_app::state::policy_identities::AS_FILE;
use quorate_files::{Declared, InvalidField};
use serde_json::Value;

/// The reasons why an object cannot be written.
pub(super) struct Incomplete {
    /// The field of the first one, if it has one.
    pub field: Option<String>,
    pub notes: Vec<String>,
}

/// Turns the body of a declared object into that of its write. Returns whether other sources may declare it too, or the
/// reasons why it cannot be written.
///
/// # Errors
/// If the server does not respond.
pub(super) fn complete(
    session: &mut Session,
    item: &mut Item,
    notices: &mut Notices,
) -> Result<Result<bool, Incomplete>, Unreachable> {
    let Some(section) = item.kind.section() else { return Ok(Ok(false)) };
    let outline = section.outline();
    let is_needed = outline.completed_since.is_some_and(|since| since <= item.version());
    let Some(origin) = item.origin.as_ref().filter(|_| is_needed) else { return Ok(Ok(outline.can_be_shared)) };

    let path = if outline.has_file_form { format!("{}?{AS_FILE}=true", item.path()) } else { item.path() };
    let reply = session.send("GET", &path, item.kind.version, None)?;
    if !reply.is_ok() && reply.status != 404 {
        let notes = vec![format!("{}: {}", origin.of(""), reply.message())];
        return Ok(Err(Incomplete { field: None, notes }));
    }
    let stored = if reply.is_ok() { reply.json } else { Value::Null };

    let declared = Declared {
        body: item.body.clone(),
        omitted: origin.omitted.clone(),
        kept: origin.kept.clone(),
        needs: origin.needs,
    };
    let completion = section.complete(&declared, origin.version, &stored);

    for field in completion.still_in_force {
        notices.add(format!("{}: {item}: {field}: is not in the file, but stays in force", origin.of("")));
    }
    if let Some(first) = completion.errors.first() {
        let field = Some(first.field.clone());
        let located = |InvalidField { field, problem }| format!("{}: {field}: {problem}", origin.of(""));
        return Ok(Err(Incomplete { field, notes: completion.errors.into_iter().map(located).collect() }));
    }

    item.body = completion.body;
    Ok(Ok(completion.can_be_shared))
}
