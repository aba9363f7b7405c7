//! The searches for the groups of people. Their round trips do not depend on the number of people and mappings.
//!
//! | directory        | groups                                                                                |
//! |------------------|---------------------------------------------------------------------------------------|
//! | all              | `memberOf` and `isMemberOf` of the person                                             |
//! | Active Directory | `tokenGroups` of the person, which has the primary group and nested security groups   |
//! | others           | those near the mapped ones with the person in `member`, `uniqueMember` or `memberUid` |

use super::Memberships;
use crate::directory::{
    Source,
    source::{MEMBER_OF, POSIX_NAME},
    tie::{OBJECT_GUID, binary_filter, text_filter},
};
use ldap3::Scope;
use quorate_app::{app::AppState, state::dn::Dn};
use quorate_outbound::ldap::{Failure, Gap, Person, Query};
use std::collections::{BTreeMap, BTreeSet};

/// Security identifiers of a person's groups. Active Directory computes it only in a search for one entry.
const TOKEN_GROUPS: &str = "tokenGroups";

const OBJECT_SID: &str = "objectSid";

/// Number of security identifiers in one search. Active Directory returns at most 1000 entries.
const SIDS_AT_ONCE: usize = 400;

/// Maximum number of parents of mapped groups that are searched separately.
const MAX_PARENTS: usize = 4;

/// Attribute list that asks for no attributes (RFC 4511 §4.5.1.8).
const NO_ATTRIBUTES: &str = "1.1";

/// Returns the groups of each person. A source without mappings is not searched.
pub(in crate::directory) async fn memberships(
    app: &AppState,
    source: &Source,
    people: &[&Person],
) -> Result<Vec<Memberships>, Failure> {
    if source.mapped.is_empty() && source.vacated.is_empty() {
        return Ok(people.iter().map(|person| listed(person)).collect());
    }

    memberships_below(app, source, people, &bases(source.mapped.values().chain(source.vacated.values()))).await
}

/// Returns the groups of each person. Groups that list their members are searched below `bases`.
pub(in crate::directory) async fn memberships_below(
    app: &AppState,
    source: &Source,
    people: &[&Person],
    bases: &[Dn],
) -> Result<Vec<Memberships>, Failure> {
    let mut all: Vec<Memberships> = people.iter().map(|person| listed(person)).collect();

    if people.iter().any(|person| !person.bytes(OBJECT_GUID).is_empty()) {
        add_token_groups(app, source, people, &mut all).await?;
    } else {
        add_groups_by_member(app, source, people, bases, &mut all).await?;
    }
    Ok(all)
}

/// Returns the groups that the person's own entry lists.
fn listed(person: &Person) -> Memberships {
    let truncated = MEMBER_OF.into_iter().filter(|attribute| person.is_truncated(attribute));
    let groups: BTreeSet<String> =
        MEMBER_OF.into_iter().flat_map(|attribute| person.values(attribute)).cloned().collect();

    Memberships {
        are_listed: !groups.is_empty(),
        groups,
        gaps: truncated.map(|attribute| (Dn::default(), format!("the directory truncates {attribute}"))).collect(),
    }
}

fn query(base: String, scope: Scope, filter: String, attribute: &str) -> Query {
    Query { base, scope, filter, attributes: vec![attribute.to_owned()] }
}

async fn add_token_groups(
    app: &AppState,
    source: &Source,
    people: &[&Person],
    all: &mut [Memberships],
) -> Result<(), Failure> {
    let of_person = |person: &&Person| query(person.dn.clone(), Scope::Base, "(objectClass=*)".into(), TOKEN_GROUPS);
    let results = app.directories().search(&source.directory, people.iter().map(of_person).collect()).await?;

    let mut tokens: Vec<Vec<&[u8]>> = Vec::new();
    let mut by_domain: BTreeMap<Dn, BTreeSet<&[u8]>> = BTreeMap::new();
    for ((person, results), own) in people.iter().zip(&results).zip(all.iter_mut()) {
        let entry = results.entries.first().filter(|entry| !entry.is_truncated(TOKEN_GROUPS));
        let sids = entry.map(|entry| entry.bytes(TOKEN_GROUPS)).unwrap_or_default();

        // Every account has a primary group.
        if sids.is_empty() || results.gap.is_some() {
            own.gaps.push((Dn::default(), format!("the service account cannot read {TOKEN_GROUPS}")));
        }

        let domain = Dn::parse(&person.dn).unwrap_or_default().domain();
        by_domain.entry(domain).or_default().extend(sids.iter().copied());
        tokens.push(sids);
    }

    let domains: Vec<Dn> = by_domain.keys().cloned().collect();
    let mut queries = Vec::new();
    for (domain, sids) in by_domain {
        let filters: Vec<String> = sids.into_iter().map(|sid| binary_filter(OBJECT_SID, sid)).collect();
        for some in filters.chunks(SIDS_AT_ONCE) {
            queries.push(query(domain.to_string(), Scope::Subtree, format!("(|{})", some.concat()), OBJECT_SID));
        }
    }
    let results = app.directories().search(&source.directory, queries).await?;

    let mut names: BTreeMap<&[u8], &String> = BTreeMap::new();
    for group in results.iter().flat_map(|results| &results.entries) {
        names.extend(group.bytes(OBJECT_SID).into_iter().map(|sid| (sid, &group.dn)));
    }

    let are_all_named = tokens.iter().flatten().all(|sid| names.contains_key(*sid));
    let hidden = if are_all_named { Vec::new() } else { groups_without_sid(app, source, &domains).await? };

    let gap = results.iter().find_map(|results| results.gap.as_ref());
    for (sids, own) in tokens.iter().zip(all) {
        own.groups.extend(sids.iter().filter_map(|sid| names.get(*sid)).map(|dn| (*dn).clone()));

        if sids.iter().any(|sid| !names.contains_key(*sid)) {
            own.gaps.extend(gap.map(|gap| (Dn::default(), gap.to_string())));
            own.gaps.extend(hidden.iter().cloned());
        }
    }
    Ok(())
}

/// Returns a gap for each mapped group whose security identifier the service account cannot read.
async fn groups_without_sid(app: &AppState, source: &Source, domains: &[Dn]) -> Result<Vec<(Dn, String)>, Failure> {
    let filters: Vec<String> =
        source.mapped.values().map(|group| text_filter("distinguishedName", &group.to_string())).collect();

    let mut queries = Vec::new();
    for domain in domains {
        for some in filters.chunks(SIDS_AT_ONCE) {
            queries.push(query(domain.to_string(), Scope::Subtree, format!("(|{})", some.concat()), OBJECT_SID));
        }
    }

    let mut gaps = Vec::new();
    for results in app.directories().search(&source.directory, queries).await? {
        gaps.extend(results.gap.map(|gap| (Dn::default(), gap.to_string())));

        for group in results.entries.iter().filter(|group| group.bytes(OBJECT_SID).is_empty()) {
            let cause = format!("the service account cannot read the {OBJECT_SID} of {:?}", group.dn);
            gaps.push((Dn::parse(&group.dn).unwrap_or_default(), cause));
        }
    }
    Ok(gaps)
}

async fn add_groups_by_member(
    app: &AppState,
    source: &Source,
    people: &[&Person],
    bases: &[Dn],
    all: &mut [Memberships],
) -> Result<(), Failure> {
    let mut queries = Vec::new();
    for person in people {
        let by_dn = ["member", "uniqueMember"].map(|attribute| text_filter(attribute, &person.dn));
        let by_name: String = person.values(POSIX_NAME).iter().map(|name| text_filter("memberUid", name)).collect();
        let filter = format!("(|{}{by_name})", by_dn.concat());

        queries.extend(bases.iter().map(|base| query(base.to_string(), Scope::Subtree, filter.clone(), NO_ATTRIBUTES)));
    }
    let mut results = app.directories().search(&source.directory, queries).await?.into_iter();

    for own in all {
        for (base, results) in bases.iter().zip(results.by_ref()) {
            own.groups.extend(results.entries.into_iter().map(|group| group.dn));

            // Where entries list their groups, the service account needs no access to the groups themselves.
            let gap = results.gap.filter(|gap| !(own.are_listed && matches!(gap, Gap::MissingBase(_))));
            own.gaps.extend(gap.map(|gap| (base.clone(), gap.to_string())));
        }
    }
    Ok(())
}

/// Returns the entries below which the mapped groups are: their parents, or, if those are many, one for each domain.
fn bases<'d>(groups: impl Iterator<Item = &'d Dn>) -> Vec<Dn> {
    let parent = |group: &Dn| Some(group.parent()).filter(|parent| !parent.is_root()).unwrap_or_else(|| group.clone());
    let parents: BTreeSet<Dn> = groups.map(parent).collect();
    if parents.len() <= MAX_PARENTS {
        return parents.into_iter().collect();
    }

    let mut by_domain: BTreeMap<Dn, Dn> = BTreeMap::new();
    for parent in parents {
        let common = by_domain.entry(parent.domain()).or_insert_with(|| parent.clone());
        *common = common.common_ancestor(&parent);
    }
    by_domain.into_values().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_number_of_bases_does_not_grow_with_the_mappings() {
        let bases_for = |units: usize| -> Vec<String> {
            let dn = |unit: usize| Dn::parse(&format!("cn=a,ou=u{unit},ou=groups,dc=x"));
            let groups: Vec<Dn> = (0..units).filter_map(dn).collect();

            bases(groups.iter()).iter().map(Dn::to_string).collect()
        };

        assert_eq!(bases_for(2), ["ou=u0,ou=groups,dc=x", "ou=u1,ou=groups,dc=x"]);
        assert_eq!(bases_for(500), ["ou=groups,dc=x"]);
    }
}
