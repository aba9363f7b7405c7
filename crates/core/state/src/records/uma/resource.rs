//! A protected resource with its shares, requests and history: one document, so that they change together.
//!
//! Each write of the document has a serial number, and each scope records since which write it is registered or shared
//! without interruption. An RPT counts only scopes that are not newer than itself, so sharing again does not revive
//! it (G3). Users are named by the ids of their documents.

use quorate_policy::condition::Condition;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Number of events that are kept.
const MAX_EVENTS: usize = 50;

/// Time within which the same answer to a party is recorded once, milliseconds.
const REPEAT_MS: u64 = 3_600_000;

/// Names of scopes.
pub type Scopes = BTreeSet<String>;

/// Scopes, each with the serial number of the write that added it.
pub type ScopesSince = BTreeMap<String, u64>;

/// Description by the resource server (FedAuthz §3.1).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResourceDescription {
    /// Scopes in the server's order.
    pub resource_scopes: Vec<String>,
    /// Name for people.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Type, often a URI.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub r#type: Option<String>,
    /// Text for people.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// Address of a picture. It is never fetched.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub icon_uri: Option<String>,
    /// System labels.
    #[serde(default)]
    pub labels: Vec<String>,
}

/// Scopes that one user shares with another.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Share {
    /// The owner, or a user who passes scopes on.
    pub by: String,
    /// User who gets access.
    pub with: String,
    /// Shared scopes; never empty.
    pub scopes: ScopesSince,
    /// Whether the share is in force.
    pub active: bool,
    /// Restriction, as [`Condition::of_share`] reads it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub condition: Option<Value>,
    /// Time of creation, epoch milliseconds.
    pub created: u64,
    /// Time of the last change, epoch milliseconds.
    pub modified: u64,
}

impl Share {
    /// Whether the share is in force at `now` (epoch milliseconds) for `client`, or for some client.
    pub fn applies(&self, now: u64, client: Option<&str>) -> bool {
        let admits =
            |json| Condition::of_share(json).is_ok_and(|condition| condition.admits(now.cast_signed(), client));
        self.active && self.condition.as_ref().is_none_or(admits)
    }
}

/// Request of a party for the owner's approval.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessRequest {
    /// Id; a request for more gets another one.
    pub id: String,
    /// User who asks.
    pub party: String,
    /// Client that has asked for the user, and whose quota the request uses. Earlier releases did not record it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client: Option<String>,
    /// Wanted scopes; never empty.
    pub scopes: Scopes,
    /// Time of the request, epoch milliseconds.
    pub at: u64,
}

/// Type of an event, under AM's name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SharingEventType {
    /// A party asked the owner.
    #[serde(rename = "Authorisation_Requested")]
    Requested,
    /// A party got an RPT.
    #[serde(rename = "Authorisation_Granted")]
    Granted,
    /// A party got no RPT, and the owner was not asked.
    #[serde(rename = "Authorisation_Denied")]
    Rejected,
    /// The owner approved a request.
    #[serde(rename = "Authorisation_Request_Approved")]
    Approved,
    /// The owner denied a request.
    #[serde(rename = "Authorisation_Request_Denied")]
    Denied,
    /// A user began to share.
    #[serde(rename = "Policy_Created")]
    Shared,
    /// A user changed or withdrew shares.
    #[serde(rename = "Policy_Updated")]
    Changed,
}

/// Entry in the history of a resource.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SharingEvent {
    /// Number among the events of the resource.
    pub number: u64,
    /// Type.
    pub r#type: SharingEventType,
    /// User who asked or shared; `None` once that user is deleted.
    pub party: Option<String>,
    /// Time, epoch milliseconds.
    pub at: u64,
}

/// Resource that a resource server has registered for a user.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProtectedResource {
    /// Id.
    pub id: String,
    /// Number of writes so far.
    pub serial: u64,
    /// The owner.
    pub owner: String,
    /// Client id of the resource server.
    pub server: String,
    /// Description.
    pub description: ResourceDescription,
    /// Registered scopes.
    pub scopes: ScopesSince,
    /// Shares; at most one from one user to another.
    pub shares: Vec<Share>,
    /// Whether the owner has written a UMA policy, which exists even while it has no share.
    pub keeps_policy: bool,
    /// Open requests; at most one of each party.
    pub requests: Vec<AccessRequest>,
    /// Parties whose request was denied, with the time from which they may ask again, epoch milliseconds.
    pub denials: BTreeMap<String, u64>,
    /// Latest events, the oldest first.
    pub history: Vec<SharingEvent>,
}

impl ProtectedResource {
    /// Returns the name, or else the id.
    pub fn name(&self) -> &str {
        self.description.name.as_deref().unwrap_or(&self.id)
    }

    /// Returns `scopes` for the next write. Those in `former` keep their serial numbers.
    pub fn dated<'s>(&self, scopes: impl IntoIterator<Item = &'s String>, former: Option<&ScopesSince>) -> ScopesSince {
        let since = |scope: &String| former.and_then(|former| former.get(scope).copied()).unwrap_or(self.serial + 1);
        scopes.into_iter().map(|scope| (scope.clone(), since(scope))).collect()
    }

    /// Replaces the description. Scopes that it lacks leave all shares and requests.
    pub fn describe(&mut self, description: ResourceDescription) {
        self.scopes = self.dated(&description.resource_scopes, Some(&self.scopes));
        self.description = description;
        self.shares.retain_mut(|share| {
            share.scopes.retain(|scope, _| self.scopes.contains_key(scope));
            !share.scopes.is_empty()
        });
        self.requests.retain_mut(|request| {
            request.scopes.retain(|scope| self.scopes.contains_key(scope));
            !request.scopes.is_empty()
        });
    }

    /// Returns the shares that `user` has made.
    pub fn shares_by<'r>(&'r self, user: &'r str) -> impl Iterator<Item = &'r Share> {
        self.shares.iter().filter(move |share| share.by == user)
    }

    /// Whether `user` has a UMA policy for the resource.
    pub fn has_policy_of(&self, user: &str) -> bool {
        (self.keeps_policy && self.owner == user) || self.shares_by(user).next().is_some()
    }

    /// Adds an event. Repeated answers of the token endpoint are left out, so that most tokens need no write here.
    pub fn record(&mut self, r#type: SharingEventType, party: &str, at: u64) {
        let last = self.history.iter().rfind(|event| event.party.as_deref() == Some(party));
        let repeats = last.is_some_and(|last| last.r#type == r#type && at < last.at + REPEAT_MS);
        if repeats && matches!(r#type, SharingEventType::Granted | SharingEventType::Rejected) {
            return;
        }
        let number = self.history.last().map_or(0, |last| last.number + 1);
        self.history.push(SharingEvent { number, r#type, party: Some(party.to_owned()), at });
        self.history.drain(..self.history.len().saturating_sub(MAX_EVENTS));
    }

    /// Returns the users whom shares, denials and events name; some of them repeatedly.
    pub fn parties(&self) -> impl Iterator<Item = &String> {
        let sharing = self.shares.iter().flat_map(|share| [&share.by, &share.with]);
        sharing.chain(self.denials.keys()).chain(self.history.iter().flat_map(|event| &event.party))
    }

    /// Removes every mention of a party.
    pub fn forget(&mut self, user: &str) {
        self.shares.retain(|share| share.by != user && share.with != user);
        self.requests.retain(|request| request.party != user);
        self.denials.remove(user);
        for event in &mut self.history {
            event.party.take_if(|party| party == user);
        }
    }
}
