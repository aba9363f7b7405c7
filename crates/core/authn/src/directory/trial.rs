//! Shows an administrator what the group mappings of a directory give to one person.

use super::{
    Source,
    groups::{bindings, memberships, memberships_below},
    source::{self, MEMBER_OF, POSIX_NAME},
    standing::Standing,
    tie::{Tie, text_filter},
};
use crate::upstream_groups::report::{MappingReport, ReportError};
use quorate_app::{app::AppState, state::dn::Dn};
use quorate_base::boxed;
use quorate_raft::RealmPath;
use std::fmt::Display;

fn failed(error: impl Display) -> ReportError {
    ReportError::Failed(error.to_string())
}

/// Returns the groups that the entry with the login name `user` has in a directory, and the groups here that result.
/// `source` is `TYPE/ID` of a node or module. Writes nothing.
///
/// # Errors
/// If the realm has no such source, the directory has no such entry, or the search fails.
#[boxed(?Send)]
pub async fn try_mapping(
    app: &AppState,
    realm: &RealmPath,
    source: &str,
    user: &str,
) -> Result<MappingReport, ReportError> {
    let key = source::keys(app, realm).into_iter().find(|key| *key.id == *source).ok_or(ReportError::NoSource)?;
    let configured = Source::stored(app, &key).map_err(failed)?;
    let source = bindings::tried(app, &configured).await.map_err(failed)?;

    let mut attributes = source.status_attributes.clone();
    attributes.extend(MEMBER_OF.into_iter().chain([POSIX_NAME]).map(str::to_owned));

    let names = source.directory.names.iter().chain([&source.profile]);
    let by_name: String = names.map(|attribute| text_filter(attribute, user)).collect();
    let queries = source.directory.queries(&by_name, &attributes).map_err(failed)?;
    let results = app.directories().search(&source.directory, queries).await.map_err(failed)?;

    let mut people = results.iter().flat_map(|results| &results.entries);
    let Some(person) = people.next() else {
        let gap = results.iter().find_map(|results| results.gap.as_ref());
        return Err(gap.map_or(ReportError::NoUser, failed));
    };
    if people.any(|other| other.dn != person.dn) {
        return Err(failed("several entries have this name"));
    }

    let found = if source.mapped.is_empty() {
        let domain = Dn::parse(&person.dn).unwrap_or_default().domain();
        memberships_below(app, &source, &[person], &[domain]).await
    } else {
        memberships(app, &source, &[person]).await
    };
    let own = found.map_err(failed)?.pop().unwrap_or_default();
    let values: Vec<String> = own.groups.into_iter().collect();

    let parsed: Vec<Option<Dn>> = values.iter().map(|value| Dn::parse(value)).collect();
    let is_same = |mapped: &str, value: &str| {
        let value = values.binary_search_by(|known| known.as_str().cmp(value)).ok().and_then(|at| parsed[at].as_ref());
        value.is_some() && source.mapped.get(mapped) == value
    };

    let mut problems: Vec<String> = own.gaps.into_iter().take(1).map(|(_, cause)| cause).collect();
    match Standing::of(person) {
        Standing::Active => {}
        Standing::Ended => problems.push("the account is disabled or has expired, so it cannot sign in".to_owned()),
        Standing::Unknown(attribute) => problems.push(format!("the entry's {attribute} cannot be read")),
    }

    for group in source.mappings.upstream().filter(|group| !source.mapped.contains_key(*group)) {
        let cause = if configured.mapped.contains_key(group) { "no longer exists" } else { "is not a DN" };
        problems.push(format!("{group:?} in groupMappings {cause}, so it gives nothing"));
    }

    let mut report = MappingReport::new(app.views(), realm, &source.mappings, &values, is_same);
    report.incomplete = (!problems.is_empty()).then(|| problems.join("; "));
    report.tie = Tie::alias_for(person);
    Ok(report)
}
