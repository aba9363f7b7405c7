//! For how long gateways may reuse permits, and which changes of documents may have ended one (G18, ADR 76).

use crate::{
    layers::PROVIDER,
    records::{
        Record,
        cluster::{Closure, ClusterSettings},
        realms::{ProviderDeletion, RealmAlias, TopLevelRealm},
        restrictions::StoredRestriction,
    },
    settings::Attributes,
    views::{Entry, Views},
};
use quorate_raft::{DocumentKey, FormatLevel, Kind, LogPosition, RealmPath, documents::DocumentChange};
use std::{collections::BTreeSet, sync::Arc, time::Duration};
use tokio::sync::watch;

/// Name of the provider's attribute with the duration.
pub const SETTING: &str = "permitReuseMillis";

/// Longest duration that a realm can have.
pub const MAX_DURATION: Duration = Duration::from_millis(500);

/// Returns the duration that is set for a realm. It is zero if reuse is off.
pub fn duration(views: &Views, realm: &RealmPath) -> Duration {
    provider(views, realm).map_or(Duration::ZERO, |provider| duration_in(&provider))
}

/// Returns the longest duration of a realm and those below it.
pub fn longest_within(views: &Views, top: &RealmPath) -> Duration {
    let realms = views.realms().into_iter().filter(|realm| realm.is_within(top));

    realms.map(|realm| duration(views, &realm)).max().unwrap_or_default()
}

/// Returns the duration that a check may offer, if it began to read the views when they had reached `applied`.
///
/// A later setting does not count: the check may have missed a removal before it, whose response did not wait.
pub fn offered(views: &Views, realm: &RealmPath, applied: LogPosition) -> Option<Duration> {
    let provider = provider(views, realm).filter(|provider| provider.document.revision <= applied)?;
    let duration = duration_in(&provider);

    // Nodes of earlier releases do not delay their responses.
    (!duration.is_zero() && views.format_level() >= FormatLevel::L7).then_some(duration)
}

/// Returns the realm's provider, or else the global service with its defaults.
fn provider(views: &Views, realm: &RealmPath) -> Option<Arc<Entry>> {
    let global = || views.document(&RealmPath::root(), Kind::GlobalService, PROVIDER);

    views.document(realm, Kind::Service, PROVIDER).or_else(global)
}

fn duration_in(provider: &Entry) -> Duration {
    let settings = provider.json().get("defaults").unwrap_or_else(|| provider.json());
    let millis = Attributes::group(settings, "advancedOAuth2Config").number(SETTING);

    Duration::from_millis(millis.unwrap_or_default()).min(MAX_DURATION)
}

/// The realms whose reusable permits may depend on a document.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Dependents {
    OwnRealm,
    OwnRealmAndBelow,
}

fn dependents(key: &DocumentKey) -> Option<Dependents> {
    let records_of_issuers: [fn(&DocumentKey) -> bool; 5] =
        [ClusterSettings::is_at, Closure::is_at, TopLevelRealm::is_at, RealmAlias::is_at, ProviderDeletion::is_at];

    match key.kind {
        Kind::Api | Kind::PolicySet | Kind::Policy | Kind::ResourceType | Kind::OAuth2Client | Kind::AgentGroup => {
            Some(Dependents::OwnRealm)
        }
        Kind::Realm | Kind::Service | Kind::GlobalService | Kind::Keys | Kind::SecretStore | Kind::SecretMapping => {
            Some(Dependents::OwnRealmAndBelow)
        }
        Kind::Settings if StoredRestriction::is_at(key) => Some(Dependents::OwnRealm),
        Kind::Settings => records_of_issuers.iter().any(|is_at| is_at(key)).then_some(Dependents::OwnRealmAndBelow),
        Kind::User
        | Kind::Group
        | Kind::IdentityGateway
        | Kind::Agent
        | Kind::Script
        | Kind::Tree
        | Kind::Node
        | Kind::Chain
        | Kind::AuthenticationModule
        | Kind::WorkloadIssuer
        | Kind::ApiUsage
        | Kind::SecretDigest
        | Kind::Team
        | Kind::AccessRequest => None,
    }
}

/// Whether a write of this document may end a reusable permit.
pub fn may_end_permits(key: &DocumentKey) -> bool {
    dependents(key).is_some()
}

/// Returns the longest duration of the permits that some changes may end. The views must not show them yet.
pub(crate) fn ended_by(views: &Views, changes: &[DocumentChange]) -> Duration {
    let mut affected = BTreeSet::new();
    let mut longest = Duration::ZERO;

    for (key, document) in changes {
        affected.extend(dependents(key).map(|dependents| (&key.realm, dependents)));

        // Other nodes may have applied these changes one by one, and have given permits in between.
        let is_provider = matches!(key.kind, Kind::Service | Kind::GlobalService) && *key.id == *PROVIDER;
        if is_provider && let Some(document) = document {
            longest = longest.max(duration_in(&Entry::new(document.clone())));
        }
    }

    let durations = affected.into_iter().map(|(realm, dependents)| match dependents {
        Dependents::OwnRealm => duration(views, realm),
        Dependents::OwnRealmAndBelow => longest_within(views, realm),
    });
    durations.fold(longest, Duration::max)
}

/// The changes that this node has applied, and in spite of which gateways may still reuse permits.
#[derive(Default)]
pub struct PendingChanges(watch::Sender<Pending>);

/// The [`PendingChanges`] at one time.
#[derive(Clone, Copy, Default)]
pub struct Pending {
    /// Sequence number of the last change.
    last: u64,
    /// Longest duration of those permits. It is zero if no change is pending.
    pub duration: Duration,
}

impl PendingChanges {
    /// Adds a change that may end permits of this duration. Call it before the views show the change.
    pub(crate) fn add(&self, duration: Duration) {
        if !duration.is_zero() {
            self.0.send_modify(|it| *it = Pending { last: it.last + 1, duration: it.duration.max(duration) });
        }
    }

    /// Returns what is pending now.
    pub fn current(&self) -> Pending {
        *self.0.borrow()
    }

    /// Waits until a change is pending.
    pub async fn any(&self) {
        // `self` keeps the channel open.
        drop(self.0.subscribe().wait_for(|pending| !pending.duration.is_zero()).await);
    }

    /// Records that the permits from before `awaited` have expired. This has no effect if more has changed since.
    pub fn complete(&self, awaited: Pending) {
        self.0.send_modify(|pending| {
            if pending.last == awaited.last {
                pending.duration = Duration::ZERO;
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_during_a_wait_stays_pending() {
        let changes = PendingChanges::default();
        changes.add(MAX_DURATION);
        let awaited = changes.current();

        changes.add(MAX_DURATION);
        changes.complete(awaited);
        assert_eq!(changes.current().duration, MAX_DURATION);

        changes.complete(changes.current());
        assert_eq!(changes.current().duration, Duration::ZERO);
    }
}
