//! The groups that a person has in a directory, and what they mean here.

use super::{LoginError, Source, people::levels, source::MEMBER_OF};
use crate::upstream_groups::{self, GroupIds};
use ldap3::Scope;
use quorate_app::{app::AppState, state::consensus::Unavailable};
use quorate_outbound::ldap::{Directory, Failure, Person};
use quorate_raft::DocumentKey;
use std::sync::Arc;

/// Returns the groups here that the directory gives to a person. If the person's entry lists no groups, as in OpenLDAP
/// without the overlay, the mapped groups are asked for their members.
pub(super) async fn of(app: &AppState, source: &Source, person: &Person) -> Result<GroupIds, Failure> {
    let mut own: Vec<String> = MEMBER_OF.iter().flat_map(|name| person.values(name)).cloned().collect();
    if own.is_empty() && source.mappings.upstream().next().is_some() {
        let groups = Directory {
            // The person exists, so the search does not fail if all mapped groups were deleted.
            bases: source.mappings.upstream().chain([person.dn.as_str()]).map(str::to_owned).collect(),
            scope: Scope::Base,
            names: vec!["member".to_owned(), "uniqueMember".to_owned()],
            filter: None,
            // No attributes (RFC 4511 §4.5.1.8).
            attributes: vec!["1.1".to_owned()],
            ..Directory::clone(&source.directory)
        };
        own = app.directories().find(&Arc::new(groups), &person.dn).await?.into_iter().map(|group| group.dn).collect();
    }
    let own: Vec<_> = own.iter().map(|dn| levels(dn)).collect();
    Ok(source.mappings.apply(|dn| own.contains(&levels(dn))))
}

/// Gives a user who signs in the groups of the person, and enters it for the [account check](super::account_check).
///
/// # Errors
/// If the directory or the cluster does not answer.
pub async fn synchronize(
    app: &AppState,
    source: &Source,
    person: &Person,
    user: &DocumentKey,
) -> Result<(), LoginError> {
    let has_record = || {
        let entry = app.views().entry(user);
        entry.is_some_and(|entry| entry.json()[quorate_app::state::groups::UPSTREAM].get(&source.name).is_some())
    };
    if source.check_interval.is_none() && source.mappings.upstream().next().is_none() && !has_record() {
        return Ok(());
    }
    let groups = of(app, source, person).await?;
    Ok(upstream_groups::synchronize(app, user, &source.name, &groups).await.map_err(|_| Unavailable::Unknown)?)
}
