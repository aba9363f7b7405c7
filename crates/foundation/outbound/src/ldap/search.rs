//! Searches that say whether their results are complete. Only a complete result shows that an entry does not exist.

use super::{Directory, Job, Person, ServerFailure, describe};
use futures_util::future::try_join_all;
use ldap3::{Ldap, LdapResult, Scope, SearchEntry};

/// Attribute of the root DSE in which Active Directory names itself.
const CAPABILITIES: &str = "supportedCapabilities";

/// Capabilities of Active Directory, and of its Lightweight Directory Services.
const ACTIVE_DIRECTORY: [&str; 2] = ["1.2.840.113556.1.4.800", "1.2.840.113556.1.4.1851"];

/// A search request (RFC 4511 §4.5.1).
#[derive(Clone, Debug)]
pub struct Query {
    /// Distinguished name at which the search starts.
    pub base: String,
    /// Depth of the search.
    pub scope: Scope,
    /// Filter (RFC 4515), with its values escaped.
    pub filter: String,
    /// Attributes to fetch.
    pub attributes: Vec<String>,
}

/// Reason why a result may lack entries.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Gap {
    /// The base does not exist, or the service account cannot see it.
    #[error("the directory does not have the base DN {0:?}")]
    MissingBase(String),
    /// Some or all entries are on another server.
    #[error("the directory refers to another server for entries below {0:?}")]
    Referral(String),
    /// More entries match than the server returns.
    #[error("a search below {0:?} exceeds the directory's size limit")]
    SizeLimit(String),
    /// Another result code, with its description.
    #[error("{0}")]
    Rejected(String),
}

impl Gap {
    fn of(query: &Query, result: &LdapResult) -> Option<Self> {
        let base = query.base.clone();

        match result.rc {
            0 if result.refs.is_empty() => None,
            0 | 10 => Some(Self::Referral(base)),
            4 => Some(Self::SizeLimit(base)),
            32 => Some(Self::MissingBase(base)),
            _ => Some(Self::Rejected(describe("a search", result))),
        }
    }
}

/// Result of a [`Query`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Results {
    /// The entries that the server has returned.
    pub entries: Vec<Person>,
    /// `None` if these are all that match.
    pub gap: Option<Gap>,
}

/// Sends several queries without waiting for a response in between, so that they take one round trip.
pub(super) struct Search(pub(super) Vec<Query>);

async fn send(mut client: Ldap, query: &Query) -> Result<(Results, LdapResult), ServerFailure> {
    let searched = client.search(&query.base, query.scope, &query.filter, &query.attributes).await?;

    let mut entries = Vec::new();
    for entry in searched.0 {
        entries.push(Person::new(SearchEntry::construct(entry), &query.base));
    }

    let gap = Gap::of(query, &searched.1);
    Ok((Results { entries, gap }, searched.1))
}

/// Whether a search has succeeded, but has met references to other servers (RFC 4511 §4.5.3).
fn has_references(result: &LdapResult) -> bool {
    result.rc == 0 && !result.refs.is_empty()
}

async fn is_active_directory(client: Ldap) -> Result<bool, ServerFailure> {
    let root = Query {
        base: String::new(),
        scope: Scope::Base,
        filter: "(objectClass=*)".to_owned(),
        attributes: vec![CAPABILITIES.to_owned()],
    };
    let (results, _) = send(client, &root).await?;

    let mut capabilities = results.entries.iter().flat_map(|entry| entry.values(CAPABILITIES));
    Ok(capabilities.any(|capability| ACTIVE_DIRECTORY.contains(&capability.as_str())))
}

impl Job for Search {
    type Output = Vec<Results>;
    const SEARCHES: bool = true;

    async fn run(&self, _: &Directory, client: &mut Ldap) -> Result<Vec<Results>, ServerFailure> {
        let mut requests = Vec::new();
        for query in &self.0 {
            requests.push(send(client.clone(), query));
        }
        let mut responses = try_join_all(requests).await?;

        // From the top of a domain, Active Directory always refers to its other partitions, which lack this domain's
        // entries. The control that suppresses these references would hide those of OpenLDAP too.
        let is_referred = responses.iter().any(|(_, result)| has_references(result));
        if is_referred && is_active_directory(client.clone()).await? {
            for (results, result) in &mut responses {
                if has_references(result) {
                    results.gap = None;
                }
            }
        }

        // If only some queries are rejected, the cause is in them and not in the server.
        let are_all_rejected = responses.iter().all(|(results, _)| matches!(results.gap, Some(Gap::Rejected(_))));
        if are_all_rejected && let Some((_, result)) = responses.first() {
            return Err(ServerFailure::of_server("a search", result));
        }

        Ok(responses.into_iter().map(|(results, _)| results).collect())
    }
}
