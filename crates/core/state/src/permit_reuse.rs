//! For how long gateways may reuse permits, and which changes of documents may have ended one (G18, ADR 76).

pub mod pending;

pub use pending::Realms;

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

/// Name of the provider's attribute with the duration.
pub const SETTING: &str = "permitReuseMillis";

/// Longest duration that a realm can have.
pub const MAX_DURATION: Duration = Duration::from_millis(500);

/// Returns the duration that is set for a realm. It is zero if reuse is off.
fn duration(views: &Views, realm: &RealmPath) -> Duration {
    provider(views, realm).map_or(Duration::ZERO, |provider| duration_in(&provider))
}

/// Returns the longest duration that is set for any of these realms.
pub fn longest(views: &Views, realms: &Realms) -> Duration {
    each_realm(views, realms).iter().map(|realm| duration(views, realm)).max().unwrap_or_default()
}

fn each_realm(views: &Views, realms: &Realms) -> Vec<RealmPath> {
    match realms {
        Realms::Only(realm) => vec![realm.clone()],
        Realms::Within(top) => views.realms().into_iter().filter(|realm| realm.is_within(top)).collect(),
    }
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

/// Returns the realms whose reusable permits may depend on a document.
pub fn dependents(key: &DocumentKey) -> Option<Realms> {
    let own_realm = || Realms::Only(key.realm.clone());
    let own_realm_and_below = || Realms::Within(key.realm.clone());
    let records_of_issuers: [fn(&DocumentKey) -> bool; 5] =
        [ClusterSettings::is_at, Closure::is_at, TopLevelRealm::is_at, RealmAlias::is_at, ProviderDeletion::is_at];

    match key.kind {
        Kind::Api | Kind::PolicySet | Kind::Policy | Kind::ResourceType | Kind::OAuth2Client | Kind::AgentGroup => {
            Some(own_realm())
        }
        Kind::Realm | Kind::Service | Kind::GlobalService | Kind::Keys | Kind::SecretStore | Kind::SecretMapping => {
            Some(own_realm_and_below())
        }
        Kind::Settings if StoredRestriction::is_at(key) => Some(own_realm()),
        Kind::Settings => records_of_issuers.iter().any(|is_at| is_at(key)).then(own_realm_and_below),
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

/// Adds changes to the [`pending`] ones, as far as they may end reusable permits. The views must not show them yet.
///
/// Other nodes may have applied these changes one by one, and have given permits in between.
pub(crate) fn note_changes(views: &Views, changes: &[DocumentChange]) {
    let mut affected = BTreeSet::new();
    let mut new_clients = BTreeSet::new();

    for (key, document) in changes {
        let creates_client = key.kind == Kind::OAuth2Client && views.entry(key).is_none() && new_clients.insert(key);
        let Some(realms) = dependents(key).filter(|_| !creates_client) else { continue };

        let is_provider = matches!(key.kind, Kind::Service | Kind::GlobalService) && *key.id == *PROVIDER;
        if is_provider && let Some(document) = document {
            views.pending_changes.add(realms.clone(), duration_in(&Entry::new(document.clone())));
        }
        affected.insert(realms);
    }

    for realm in affected.iter().flat_map(|realms| each_realm(views, realms)) {
        views.pending_changes.add(Realms::Only(realm.clone()), duration(views, &realm));
    }
}
