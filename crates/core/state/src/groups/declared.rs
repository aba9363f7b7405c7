//! The part of a group that an API file declares: the members and subgroups that administrators have given (ADR 68).

use super::{
    SCIM, body, set_subgroups_with_sources,
    sources::{self, MemberSources, Members},
    subgroups, subgroups_with_sources,
};
use crate::{sources::Source, views::Object};
use quorate_raft::{Document, DocumentKey, Kind, documents::StoredDocuments};

/// Member of a stored group that an API file has created.
pub const CREATED_BY_FILE: &str = "_createdByFile";

/// Member of a group in the form of files that says whether `--prune` may delete it.
pub const PRUNABLE: &str = "prunable";

/// Replaces the unknown source of a user's membership if another system may have given it. `body` is that of the group.
/// Blocks on the disk.
pub fn attributed(
    documents: &StoredDocuments,
    group: &DocumentKey,
    body: &Object,
    user: &str,
    sources: MemberSources,
) -> MemberSources {
    let user = DocumentKey::new(&group.realm, Kind::User, user);
    attributed_to_scim(body, sources.resolved(documents, &user, &group.id))
}

fn attributed_to_scim(body: &Object, sources: MemberSources) -> MemberSources {
    if sources == MemberSources::UNKNOWN && body.contains_key(SCIM) { MemberSources::SCIM } else { sources }
}

/// Returns the sources of a membership if files decide on it.
pub fn own(sources: MemberSources) -> Option<MemberSources> {
    (foreign(sources) != Some(sources)).then_some(sources)
}

/// Returns the sources of a membership that are other systems.
pub fn foreign(sources: MemberSources) -> Option<MemberSources> {
    sources.without(&Source::Import)
}

/// Returns the sources of an existing membership after a file has listed it or left it out; `None` if it ends.
pub fn after(sources: MemberSources, is_listed: bool) -> Option<MemberSources> {
    if is_listed { Some(sources.with(MemberSources::ADMINISTRATOR)) } else { foreign(sources) }
}

/// Returns the subgroups in a body for which `change` returns sources.
fn changed_subgroups(body: &Object, change: fn(MemberSources) -> Option<MemberSources>) -> Members {
    let all = subgroups_with_sources(body).into_iter();
    all.filter_map(|(id, sources)| Some((id, change(attributed_to_scim(body, sources))?))).collect()
}

/// Returns a body with only the subgroups on which files decide.
pub fn own_part(body: &Object) -> Object {
    let mut part = body.clone();
    set_subgroups_with_sources(&mut part, &changed_subgroups(body, own));
    part
}

/// Adds the subgroups that other systems have given in `former` to `next`, which has those of a file.
pub fn keep_foreign_subgroups(former: &Object, next: &mut Object) {
    let mut merged = changed_subgroups(former, foreign);

    for id in subgroups(next) {
        let sources = merged.entry(id).or_insert(MemberSources::ADMINISTRATOR);
        *sources = sources.with(MemberSources::ADMINISTRATOR);
    }
    set_subgroups_with_sources(next, &merged);
}

/// Whether a file has created the group with this body, and SCIM has not written it since.
pub fn is_of_files(body: &Object) -> bool {
    body.contains_key(CREATED_BY_FILE) && !body.contains_key(SCIM) && changed_subgroups(body, foreign).is_empty()
}

/// Whether two versions of a document are those of a group, and differ in who has given a membership.
pub fn sources_differ(key: &DocumentKey, before: Option<&Document>, after: Option<&Document>) -> bool {
    let recorded = |document: &Document| (sources::of_document(document), subgroups_with_sources(&body(document)));

    key.kind == Kind::Group && before.map(recorded) != after.map(recorded)
}
