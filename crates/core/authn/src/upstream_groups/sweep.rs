//! Ends memberships that their source no longer gives, without waiting for a login (ADR 68). It never adds one.
//! Those that have only expired, or were never readable, become [unknown].
//!
//! The leader reads a realm's users when the realm's sources change, and when a membership is due to expire. It also
//! removes the links to former providers, ends what deleted providers have verified, and completes the end of links whose
//! writer was interrupted.

use super::{GroupIds, Mappings, SETTING, record};
use crate::{
    profile::{Amended, amend, amend_as},
    providers::{last_login::LastLogin, scim_client, settings::ProviderSettings},
};
use quorate_app::{
    app::{
        AppState, Purpose, WriteError, pace,
        upstream_groups::{Goal, ended_sources, present_ids},
    },
    guards::Writer,
    maintenance::users::Search,
    state::{
        authentication::Security,
        credentials, email,
        groups::{
            UPSTREAM,
            unknown::{self, Reported, UnknownGroups},
        },
        layers::{AUTHENTICATION, Layers},
        links,
        providers::StoredProvider,
        sources::Source,
        user_profile::ALIASES,
        views::{Object, Views},
    },
};
use quorate_base::boxed;
use quorate_raft::{Document, DocumentKey, DurationMs, FormatLevel, Kind, RealmPath, Timestamp};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};
use tokio::time::{Instant, sleep};

/// Interval at which the leader looks for realms that are due.
const TICK: Duration = Duration::from_secs(1);

/// Longest time between two passes over a realm that has mappings.
const LONGEST_INTERVAL: DurationMs = DurationMs::from_secs(3600);

/// Time after which a failed pass is repeated.
const RETRY_INTERVAL: DurationMs = DurationMs::from_secs(10);

/// Shortest pause before a pass for expired memberships, as a multiple of the time that the last pass took.
const PAUSE_FACTOR: u32 = 10;

/// Longest lifetime that has an effect, in seconds. It keeps sums of times in range.
const MAX_LIFETIME: u64 = 100 * 365 * 24 * 3600;

/// Number of users that are read at once.
const BATCH: usize = 100;

/// The settings of a provider that decide what its users keep.
#[derive(Debug, PartialEq, Eq)]
struct ProviderRule {
    claim: String,
    mappings: Mappings,
    epoch: u64,
}

/// The settings of a realm that decide what its users keep.
#[derive(Debug, PartialEq, Eq)]
struct Rules {
    providers: BTreeMap<String, ProviderRule>,
    /// The groups that each node or module can give.
    directories: BTreeMap<String, GroupIds>,
    /// Ids of the nodes whose settings a script computes. They can give any group.
    scripted: BTreeSet<String>,
    lifetime: Option<DurationMs>,
    /// The client of the users that release 0.4 has provisioned.
    scim_client: Option<Arc<str>>,
    level: FormatLevel,
}

impl Rules {
    fn of(views: &Views, realm: &RealmPath) -> Self {
        let rule = |provider: StoredProvider| {
            let settings = ProviderSettings::read(provider.settings());
            let epoch = links::epoch(views, realm, &provider.name);
            (provider.name, ProviderRule { claim: settings.groups_claim, mappings: settings.group_mappings, epoch })
        };

        let nodes = views.rows(realm, Kind::Node);
        let modules = views.rows(realm, Kind::AuthenticationModule);
        let mut directories = BTreeMap::new();
        for row in nodes.iter().chain(modules.iter()) {
            let groups = Mappings::read(row.entry.json().get(SETTING)).apply(|_| true);
            if !groups.is_empty() {
                directories.insert(row.id.to_string(), groups);
            }
        }
        let scripted = nodes.iter().filter_map(|row| row.id.strip_prefix("ConfigProviderNode/")).map(str::to_owned);

        let seconds = Layers::of(views, realm, AUTHENTICATION).get(&Security::provider_groups_lifetime());
        Self {
            providers: StoredProvider::all(views, realm).into_iter().map(rule).collect(),
            directories,
            scripted: scripted.collect(),
            lifetime: (seconds > 0).then(|| DurationMs::from_secs(seconds.min(MAX_LIFETIME))),
            scim_client: scim_client::only(views, realm),
            level: views.format_level(),
        }
    }

    fn has_provider_groups(&self) -> bool {
        self.providers.values().any(|provider| !provider.claim.is_empty())
    }

    /// Returns when a user's memberships from a source expire. Without a recorded login, they have expired.
    fn expiry(&self, user: &Value, source: &Source) -> Option<Timestamp> {
        let Source::Provider(name) = source else { return None };
        let lifetime = self.lifetime?;

        Some(LastLogin::of(user, name).time.map_or(Timestamp::default(), |time| time + lifetime))
    }

    fn allowed_by_provider(&self, user: &Value, name: &str) -> GroupIds {
        let Some(rule) = self.providers.get(name).filter(|rule| !rule.claim.is_empty()) else {
            return GroupIds::new();
        };

        match LastLogin::of(user, name).received {
            Some(last) if last.claim == rule.claim => rule.mappings.apply(|value| last.values.contains(value)),
            Some(_) => GroupIds::new(),
            None => rule.mappings.apply(|_| true),
        }
    }

    /// Whether a user loses any of the groups that a source has `given`.
    fn ends_membership(
        &self,
        views: &Views,
        realm: &RealmPath,
        user: &Value,
        source: &Source,
        given: &GroupIds,
    ) -> bool {
        let has_ended = match source {
            _ if ended_sources(user).contains(source) => true,
            Source::Provider(name) => links::accounts_at(views, realm, user, name).is_empty(),
            _ => false,
        };

        let allowed = present_ids(views, realm, &self.allowed(user, source, views.now()));
        has_ended || !given.is_subset(&allowed)
    }

    /// Returns what a provider has last reported about a user, if that has expired or was not the present `claim`.
    fn unconfirmed(&self, user: &Value, name: &str, claim: &str, now: Timestamp) -> Option<Reported> {
        let source = Source::Provider(name.into());
        let has_expired = self.expiry(user, &source).is_some_and(|expiry| expiry <= now);
        let has_given = || given_to(user).iter().any(|(giver, _)| *giver == source);
        let LastLogin { received, incomplete, .. } = LastLogin::of(user, name);

        match received {
            Some(last) if last.claim == claim && !has_expired => None,
            Some(last) => Some(Reported { claim: last.claim, values: last.values }),
            None => (incomplete.is_some() || (has_expired && has_given())).then(Reported::default),
        }
    }

    /// Returns the record of unknown memberships that a user should have with the present providers and mappings.
    fn unknown(&self, views: &Views, realm: &RealmPath, user: &Value, now: Timestamp) -> UnknownGroups {
        let mut stored = UnknownGroups::of(user);
        let mut next = UnknownGroups::default();

        for (name, rule) in &self.providers {
            let is_linked = || !links::accounts_at(views, realm, user, name).is_empty();
            let source = Source::Provider(name.as_str().into());
            let former = stored.0.remove(&source);

            let mut record = former.clone().unwrap_or_default();
            let latest = self.unconfirmed(user, name, &rule.claim, now).filter(|_| is_linked());
            record.unconfirmed = latest.or(record.unconfirmed);

            let mapped = match &record.unconfirmed {
                Some(last) if !rule.claim.is_empty() => {
                    rule.mappings.apply(|value| last.claim != rule.claim || last.values.contains(value))
                }
                _ => GroupIds::new(),
            };
            record.groups = &present_ids(views, realm, &mapped) - &record.ended;

            // Until it has a group, the record of the last login is enough.
            if former.is_some() || !record.groups.is_empty() {
                next.0.insert(source, record);
            }
        }

        // A directory's unknown memberships end with their mappings.
        for (source, mut record) in stored.0 {
            let Source::Directory(id) = &source else { continue };

            if let Some(mapped) = self.mapped_by_directory(id) {
                record.groups = &record.groups & &present_ids(views, realm, &mapped);
            }
            next.0.extend((!record.groups.is_empty()).then_some((source, record)));
        }
        next
    }

    /// Returns the groups that a node or module can give; `None` if a script computes its settings.
    fn mapped_by_directory(&self, id: &str) -> Option<GroupIds> {
        let is_scripted = id.split_once('/').is_some_and(|(_, node)| self.scripted.contains(node));

        (!is_scripted).then(|| self.directories.get(id).cloned().unwrap_or_default())
    }

    /// Returns the groups that a user may keep from a source.
    fn allowed(&self, user: &Value, source: &Source, now: Timestamp) -> GroupIds {
        let given = || record(user).remove(&source.to_string()).unwrap_or_default();

        match source {
            _ if self.expiry(user, source).is_some_and(|expiry| expiry <= now) => GroupIds::new(),
            Source::Provider(name) => self.allowed_by_provider(user, name),
            Source::Directory(id) => self.mapped_by_directory(id).unwrap_or_else(given),
            _ => given(),
        }
    }
}

/// Returns the sources that have given groups to a user, with these groups.
fn given_to(user: &Value) -> Vec<(Source, GroupIds)> {
    let given = record(user).into_iter().filter(|(_, groups)| !groups.is_empty());
    given.filter_map(|(source, groups)| Some((Source::parse(&source)?, groups))).collect()
}

/// Removes a user's links to former providers.
async fn unlink_outdated(app: &AppState, key: &DocumentKey) -> Result<(), WriteError> {
    let unlinked = amend_as(app, Writer::ProviderLink, key, Purpose::EndAccess, |body| {
        let outdated = links::outdated(app.views(), &key.realm, &*body);
        for account in &outdated {
            credentials::unlink(body, account);
        }

        if outdated.is_empty() { Amended::Kept(()) } else { Amended::Changed { value: (), ends: false } }
    });
    unlinked.await.map(drop)
}

/// Returns the deleted providers that have verified an address of the user.
fn deleted_verifiers(views: &Views, realm: &RealmPath, user: &Object) -> Vec<Source> {
    let mut sources = email::verifiers(user);
    sources.retain(|source| matches!(source, Source::Provider(name) if links::is_deleted_provider(views, realm, name)));
    sources
}

/// Marks the addresses as unverified that only deleted providers have verified.
async fn end_verifications(app: &AppState, key: &DocumentKey) -> Result<(), WriteError> {
    let ended = amend(app, key, Purpose::EndAccess, |body| {
        let deleted = deleted_verifiers(app.views(), &key.realm, body);
        for source in &deleted {
            email::end_source(body, source);
        }

        if deleted.is_empty() { Amended::Kept(()) } else { Amended::Changed { value: (), ends: false } }
    });
    ended.await.map(drop)
}

/// Updates a user's unknown memberships, and returns whether they have changed. This comes before the end of expired
/// memberships, so that these restrict without interruption.
async fn update_unknown(
    app: &AppState,
    rules: &Rules,
    key: &DocumentKey,
    user: &Value,
    now: Timestamp,
) -> Result<bool, WriteError> {
    let views = app.views();
    if rules.level < FormatLevel::L7 || rules.unknown(views, &key.realm, user, now) == UnknownGroups::of(user) {
        return Ok(false);
    }

    let updated = amend(app, key, Purpose::EndAccess, |body| {
        let next = Rules::of(views, &key.realm).unknown(views, &key.realm, &body.clone().into(), now);
        let has_changed = UnknownGroups::edit(body, |unknown| *unknown = next);

        if has_changed { Amended::Changed { value: true, ends: false } } else { Amended::Kept(false) }
    });
    Ok(updated.await? == Some(true))
}

/// Ends what a user may not keep. Returns when the first of the other memberships expires.
async fn check_user(
    app: &AppState,
    rules: &Rules,
    key: &DocumentKey,
    user: &Value,
) -> Result<Option<Timestamp>, WriteError> {
    let views = app.views();
    let started = Instant::now();
    let now = views.now();
    let mut expiries = Vec::new();
    let mut has_written = update_unknown(app, rules, key, user, now).await?;

    for (source, given) in given_to(user) {
        expiries.extend(rules.expiry(user, &source).filter(|expiry| *expiry > now));

        if rules.ends_membership(views, &key.realm, user, &source, &given) {
            app.change_upstream_groups(key, &source, &present_goal(views, &key.realm, &source, now)).await?;
            has_written = true;
        }
    }

    if !links::outdated(views, &key.realm, user).is_empty() {
        unlink_outdated(app, key).await?;
        has_written = true;
    }
    if user.as_object().is_some_and(|user| !deleted_verifiers(views, &key.realm, user).is_empty()) {
        end_verifications(app, key).await?;
        has_written = true;
    }
    if has_written {
        pace::after_step(started).await;
    }
    Ok(expiries.into_iter().min())
}

/// Returns a goal that reads the settings again for each write: they, and the user, can change during a pass.
fn present_goal(views: &Arc<Views>, realm: &RealmPath, source: &Source, now: Timestamp) -> Goal {
    let views = views.clone();
    let realm = realm.clone();
    let source = source.clone();

    Goal::AtMost(Arc::new(move |user: &Value| Rules::of(&views, &realm).allowed(user, &source, now)))
}

/// Ends the memberships that a provider no longer gives to one user, or makes them unknown.
///
/// # Errors
/// Without a decision.
pub async fn provider_of_user(app: &AppState, user: &DocumentKey, provider: &str) -> Result<(), WriteError> {
    let source = Source::Provider(provider.into());
    let views = app.views();
    let now = views.now();
    let Some(entry) = views.entry(user) else { return Ok(()) };

    update_unknown(app, &Rules::of(views, &user.realm), user, entry.json(), now).await?;

    let has_groups = given_to(entry.json()).iter().any(|(giver, _)| *giver == source);
    if has_groups && app.format_level() >= FormatLevel::L6 {
        app.change_upstream_groups(user, &source, &present_goal(views, &user.realm, &source, now)).await?;
    }
    Ok(())
}

fn mentions(user: &Document, member: &str) -> bool {
    str::from_utf8(&user.body).is_ok_and(|body| body.contains(member))
}

/// Whether a user may have memberships or addresses from an upstream source.
fn has_received(user: &Document) -> bool {
    [UPSTREAM, links::PROVIDER_LOGINS, unknown::MEMBER, "\"provider:"].into_iter().any(|member| mentions(user, member))
}

/// Returns the ids of at most `most` users who would lose a membership in a pass.
pub async fn affected_users(app: &AppState, realm: &RealmPath, most: usize) -> Vec<String> {
    let views = app.views();
    let rules = Rules::of(views, realm);
    let is_affected = |_: &DocumentKey, user: &Value| {
        given_to(user).iter().any(|(source, given)| rules.ends_membership(views, realm, user, source, given))
    };

    Search::in_realm(realm, has_received).first(app, most, is_affected).await
}

/// Returns the ids of at most `most` users who would get unknown memberships in a pass at format level 7.
pub async fn unconfirmed_users(app: &AppState, realm: &RealmPath, most: usize) -> Vec<String> {
    let views = app.views();
    let rules = Rules::of(views, realm);
    if !rules.has_provider_groups() {
        return Vec::new();
    }

    let is_affected = |_: &DocumentKey, user: &Value| !rules.unknown(views, realm, user, views.now()).0.is_empty();
    Search::in_realm(realm, has_received).first(app, most, is_affected).await
}

/// Makes one pass over the users of a realm. Returns when the next pass is due, unless the settings change before.
///
/// # Errors
/// Without a decision. The pass must then be repeated.
pub async fn realm(app: &AppState, realm: &RealmPath) -> Result<Option<Timestamp>, WriteError> {
    app.read_barrier().await?;
    let rules = Rules::of(app.views(), realm);
    let started = app.views().now();

    let mut due = (rules.has_provider_groups() || !rules.directories.is_empty()).then(|| started + LONGEST_INTERVAL);
    if let Some(lifetime) = rules.lifetime.filter(|_| rules.has_provider_groups()) {
        // No membership from a later login expires earlier.
        due = due.min(Some(started + lifetime));
    }

    let mut search = if rules.providers.values().any(|provider| provider.epoch > 0) {
        Search::in_realm(realm, |user| has_received(user) || mentions(user, ALIASES.name))
    } else {
        Search::in_realm(realm, has_received)
    };
    while let Some(users) = search.next(app, BATCH).await {
        for (key, document) in users {
            let user: Value = serde_json::from_slice(&document.body).unwrap_or_default();
            let expiry = check_user(app, &rules, &key, &user).await?;
            due = due.into_iter().chain(expiry).min();
        }
    }

    if let Some(client) = &rules.scim_client {
        scim_client::record(app, realm, client).await?;
    }
    Ok(due)
}

/// The leader's last pass over a realm.
struct Pass {
    rules: Rules,
    next: Option<Timestamp>,
}

impl Pass {
    #[boxed(?Send)]
    async fn make(app: &AppState, path: &RealmPath) -> Self {
        let rules = Rules::of(app.views(), path);
        let started = Instant::now();
        let result = realm(app, path).await;

        let now = app.views().now();
        let pause = DurationMs::from_secs((started.elapsed() * PAUSE_FACTOR).as_secs());
        let next = match result {
            Ok(due) => due.map(|due| due.max(now + pause)),
            Err(error) => {
                tracing::warn!(realm = %path, %error, "failed to end outdated upstream memberships; will try again");
                Some(now + RETRY_INTERVAL)
            }
        };
        Self { rules, next }
    }
}

/// Runs on every node, and acts on the leader.
pub async fn run(app: AppState, leads: impl Fn() -> bool) {
    let mut passes: BTreeMap<RealmPath, Pass> = BTreeMap::new();
    let mut epoch = None;

    loop {
        sleep(TICK).await;
        if !leads() || app.format_level() < FormatLevel::L6 {
            passes.clear();
            continue;
        }

        let views = app.views();
        let realms = views.realms();
        let present = views.documents_epoch();
        if epoch.replace(present) != Some(present) {
            passes.retain(|path, pass| realms.contains(path) && pass.rules == Rules::of(views, path));
        }

        for path in realms {
            if passes.get(&path).is_none_or(|pass| pass.next.is_some_and(|next| next <= views.now())) {
                let pass = Pass::make(&app, &path).await;
                passes.insert(path, pass);
            }
        }
    }
}
