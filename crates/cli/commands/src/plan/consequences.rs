//! Asks the server what the changes in a trial mean for other objects, and which restrictions apply.

use super::report::{Action, Context, ObjectReport, Restriction, author};
use crate::{
    admin::{Session, Unreachable},
    transfer::{Item, Kind},
};
use quorate_app::state::owners::OWNERS;
use quorate_policy::api::comparison::{Dependent, Loss, ObjectKind, ObjectName};
use serde::Deserialize;
use serde_json::json;
use std::collections::HashSet;

/// Number of objects in one request.
const BATCH: usize = 500;

#[derive(Deserialize)]
struct Response {
    /// The universal id of the user or client.
    caller: String,
    objects: Vec<Consequences>,
    restrictions: Vec<Restriction>,
}

#[derive(Deserialize)]
struct Consequences {
    dependents: Vec<Dependent>,
    #[serde(default)]
    notes: Vec<String>,
}

fn object_name(kind: &Kind, id: &str) -> Option<ObjectName> {
    let kind = kind.declared_as.filter(|kind| *kind != ObjectKind::Restriction)?;

    Some(ObjectName { kind, name: id.to_owned() })
}

/// Adds the dependents and notes to `reports`, which begins with those of `items`. Returns what concerns the whole realm.
///
/// # Errors
/// If the server does not respond, or rejects the request.
pub(super) fn add(
    session: &mut Session,
    realm: &str,
    items: &[Item],
    reports: &mut [ObjectReport],
) -> Result<Context, Unreachable> {
    let in_files: HashSet<ObjectName> = items.iter().filter_map(|item| object_name(item.kind, &item.id)).collect();
    let changed = reports.iter().filter_map(|report| report.versions.as_ref());
    let handed_over: HashSet<ObjectName> = changed
        .filter(|it| it.before[OWNERS] != it.after[OWNERS])
        .filter_map(|it| object_name(it.kind, &it.id))
        .collect();

    // The report shows these as changes of their own objects.
    let is_in_files = |it: &Dependent| {
        let object = ObjectName { kind: it.kind, name: it.name.clone() };
        (it.loses == Loss::Rules && in_files.contains(&object))
            || (it.loses == Loss::Owner && handed_over.contains(&object))
    };

    let name = |(index, report): (usize, &ObjectReport)| match (items.get(index), &report.versions) {
        // Only its deletion takes something from those who name a group.
        (Some(item), _) if item.kind.is(ObjectKind::Group) => None,
        (Some(item), _) => Some((index, object_name(item.kind, &item.id)?)),
        (None, Some(gone)) if report.action == Action::Delete => Some((index, object_name(gone.kind, &gone.id)?)),
        (None, _) => None,
    };
    let mut asked: Vec<(usize, ObjectName)> = reports.iter().enumerate().filter_map(name).collect();
    asked.sort_by_key(|(_, object)| object.kind == ObjectKind::Group);
    let (indexes, names): (Vec<usize>, Vec<ObjectName>) = asked.into_iter().unzip();

    let mut context = Context { server: session.url(), user: session.user().to_owned(), ..Context::default() };
    // The first request also tells who the caller is, so it is sent even without objects.
    for start in (0..names.len().max(1)).step_by(BATCH) {
        let batch = &names[start..names.len().min(start + BATCH)];
        let Some(response) = ask(session, realm, batch)? else { break };
        context.user = author(&response.caller);
        context.restrictions.extend(response.restrictions);

        for (index, mut found) in indexes[start..].iter().zip(response.objects) {
            found.dependents.retain(|dependent| !is_in_files(dependent));
            let report = &mut reports[*index];
            report.dependents = found.dependents;
            report.advisory_notes += found.notes.len();
            report.notes.extend(found.notes);
        }
    }
    Ok(context)
}

/// Returns `None` for a server of release 0.5 or earlier. Groups come last in `objects`: release 0.6 has no results for them.
fn ask(session: &mut Session, realm: &str, objects: &[ObjectName]) -> Result<Option<Response>, Unreachable> {
    let (objects, groups) = objects.split_at(objects.partition_point(|object| object.kind != ObjectKind::Group));
    let question = json!({"realm": realm, "objects": objects, "others": groups});
    let reply = session.send("POST", "?_action=plan", "protocol=2.1,resource=1.0", Some(&question))?;
    if reply.has_no_endpoint() {
        return Ok(None);
    }

    let rejected = |_| Unreachable::NoTrial { url: session.url(), message: reply.message() };
    Response::deserialize(&reply.json).map(Some).map_err(rejected)
}
