//! The groups that a person has in a directory, and what they mean here.

pub mod bindings;
mod search;
pub mod ties;

pub(super) use search::{memberships, memberships_below};

use super::{LoginError, Source, account::Account};
use crate::upstream_groups::{self, GroupIds, Response};
use quorate_app::{
    app::{AppState, upstream_groups::present_ids},
    state::{consensus::Unavailable, dn::Dn},
};
use quorate_outbound::ldap::Person;
use quorate_raft::DocumentKey;
use std::collections::BTreeSet;

/// The groups of one person in a directory.
#[derive(Clone, Debug, Default)]
pub(super) struct Memberships {
    /// Distinguished names, as the directory spells them.
    pub(super) groups: BTreeSet<String>,
    /// Whether the person's own entry lists groups.
    are_listed: bool,
    /// Entries below which the person may have further groups, each with the reason why that is unknown.
    pub(super) gaps: Vec<(Dn, String)>,
}

/// The groups here that a directory gives to a user.
#[derive(Debug)]
pub(super) struct Decision {
    /// Its groups include those that the user has, and about which the directory says nothing.
    pub(super) response: Response,
    /// Reason why some of them are not confirmed.
    pub(super) doubt: Option<String>,
}

impl Memberships {
    /// Applies the source's mappings. `given` are the groups that the user has from it so far.
    pub(super) fn decide(&self, source: &Source, given: &GroupIds) -> Decision {
        let own: BTreeSet<Dn> = self.groups.iter().filter_map(|group| Dn::parse(group)).collect();
        let mut groups = source.local_groups(|group| own.contains(group));

        let mut missing = source.missing.clone();
        let mut unreadable = GroupIds::new();
        if !self.are_listed {
            missing.extend(&source.not_found | &source.hidden);
            // A group that the service account may no longer read looks like a deleted one.
            unreadable = &source.missing | &source.hidden;
        }

        let mut covered = &source.local_groups(|_| true) - &missing;
        let mut doubt = None;

        for (place, cause) in &self.gaps {
            for group in source.local_groups(|group| group.is_within(place)) {
                covered.remove(&group);
                unreadable.insert(group.clone());

                if given.contains(&group) && groups.insert(group) {
                    doubt = Some(cause.clone());
                }
            }
        }

        let unknown = source.mappings.apply(|spelling| source.vacated.get(spelling).is_some_and(|dn| own.contains(dn)));
        Decision { response: Response { groups, covered, missing, unknown, unreadable }, doubt }
    }
}

/// Gives a user who signs in the groups of the person.
///
/// # Errors
/// If the directory or the cluster does not respond, or if it is unknown whether the user has lost a group.
pub async fn synchronize(
    app: &AppState,
    source: &Source,
    person: &Person,
    user: &DocumentKey,
) -> Result<(), LoginError> {
    let account = Account::read(app.views(), user);
    let given = account.as_ref().and_then(|account| account.given_by(source));
    if source.check_interval.is_none() && source.mapped.is_empty() && given.is_none() {
        return Ok(());
    }

    let possible = match &account {
        Some(account) if given.is_some() => account.possible_groups(source),
        _ => present_ids(app.views(), &user.realm, &source.mappings.apply(|_| true)),
    };
    let (source, own) = &bindings::with_memberships(app, source, person, &possible).await?;

    let decision = own.decide(source, given.unwrap_or(&GroupIds::new()));
    if let Some((_, cause)) = own.gaps.first() {
        tracing::warn!(
            realm = %user.realm, source = source.name, user = &*user.id, cause,
            "the directory's response about a user's groups is incomplete: check groupMappings and the rights of the \
             service account"
        );
    }

    upstream_groups::synchronize(app, user, &source.name, decision.response).await.map_err(|_| Unavailable::Unknown)?;
    if decision.doubt.is_some() { Err(Unavailable::NoDirectory.into()) } else { Ok(()) }
}
