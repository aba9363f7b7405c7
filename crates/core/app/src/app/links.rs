//! What a provider or directory gave to a user ends with the link to it. Every write of a user or a provider passes here.
//!
//! Addresses become unverified in the write that removes the link. The memberships may not fit into that log entry. So
//! it only marks their source as ended, and they end in further entries, before the writer gets its result.

use super::{
    AppState, Payer, Purpose, WriteError,
    upstream_groups::{self, Goal, GroupIds, Revised},
    user_change::UserChange,
};
use crate::state::{
    attributes::unrecorded,
    consensus::Unavailable,
    credentials, email,
    groups::unknown::{Reported, UnknownGroups},
    links::{self, PROVIDER_LOGINS},
    managers::imported,
    providers::StoredProvider,
    records::authentication::NameHistory,
    sources::Source,
    user_profile::{ALIASES, Document, PASSWORD},
    views::{Object, Views},
};
use quorate_raft::{DocumentKey, FormatLevel, LogPosition, Precondition, RealmPath, Write, documents::Change};
use serde::Deserialize;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// Removes the user's own links whose password or address this write ends, unless they are second factors. The writer
/// has kept all that ever were, because it does not know which providers the realm trusts now.
fn unlink_former_factors(views: &Views, realm: &RealmPath, before: &Value, user: &mut Object, new_generation: bool) {
    // A rehash starts no generation.
    let has_new_password = new_generation && PASSWORD.hash(before) != PASSWORD.hash(&*user);

    for (account, address) in credentials::self_linked(before) {
        let is_verified = |address: &str| email::verified(&*user).any(|own| email::is_same(own, address));
        let ends_with_password = has_new_password && !imported::outlasts_password(user, &account);
        let has_ended = ends_with_password || address.as_str().is_some_and(|address| !is_verified(address));

        if has_ended && !StoredProvider::of_account(views, realm, &account).is_some_and(|it| it.has_trusted_mfa()) {
            credentials::unlink(user, &account);
        }
    }
}

/// Returns the aliases that `one` has and `other` lacks.
fn aliases_only_in(one: &impl Document, other: &impl Document) -> Vec<String> {
    let others: BTreeSet<&str> = ALIASES.all(other).collect();
    ALIASES.all(one).filter(|alias| !others.contains(alias)).map(str::to_owned).collect()
}

/// Returns the sources that end with an alias. A DN does not tell its directory, so all directories end with it.
fn sources_ending_with(views: &Views, realm: &RealmPath, user: &Object, alias: &str) -> Vec<Source> {
    let mut sources = links::sources_of(views, realm, alias);

    if links::is_directory_entry(alias) {
        let of_groups = upstream_groups::record(user).into_keys().filter_map(|source| Source::parse(&source));
        let known = of_groups.chain(email::verifiers(user));
        sources.extend(known.filter(|source| matches!(source, Source::Directory(_))));
    }
    sources
}

/// Removes the record of a user's logins at a provider. Users can unlink a provider themselves, which must not free them
/// from the restrictions of a group. So what it has reported, and the groups that it has `given`, become unknown.
fn end_logins(views: &Views, user: &mut Object, provider: &str, given: &GroupIds) {
    let logins = user.get_mut(PROVIDER_LOGINS).and_then(Value::as_object_mut);
    let last = logins.and_then(|logins| logins.remove(provider));
    if views.format_level() < FormatLevel::L7 || (last.is_none() && given.is_empty()) {
        return;
    }

    let reported = last.and_then(|last| Reported::deserialize(&last["received"]).ok());
    UnknownGroups::edit(user, |unknown| {
        let record = unknown.0.entry(Source::Provider(provider.into())).or_default();
        record.unconfirmed = Some(reported.unwrap_or_default());
        record.groups.extend(given.iter().cloned());
    });
}

fn end_source(views: &Views, user: &mut Object, source: Source) {
    email::end_source(user, &source);

    let given = upstream_groups::record(&*user).remove(&source.to_string()).unwrap_or_default();
    if let Source::Provider(name) = &source {
        end_logins(views, user, name, &given);
    }

    if !given.is_empty() {
        let mut ended = upstream_groups::ended_sources(&*user);
        ended.insert(source);
        upstream_groups::set_ended_sources(user, &ended);
    }
}

/// Applies the rules for links to the document that is to replace `before`.
fn amend_user(views: &Views, realm: &RealmPath, before: &Value, user: &mut Object, new_generation: bool) {
    let new = aliases_only_in(&*user, before);
    links::record_epochs(views, realm, user, &new);

    for account in links::outdated(views, realm, &*user) {
        credentials::unlink(user, &account);
    }
    unlink_former_factors(views, realm, before, user, new_generation);

    for alias in aliases_only_in(before, &*user) {
        // An administrator's edit of the aliases leaves the records of the link.
        credentials::unlink(user, &alias);

        for source in sources_ending_with(views, realm, user, &alias) {
            end_source(views, user, source);
        }
    }
}

/// A source whose memberships must end after a write.
struct Ended {
    /// Index of the user's write in its proposal.
    position: usize,
    user: DocumentKey,
    source: Source,
}

/// Applies the rules for links to the users whom `writes` store.
fn amend_users(views: &Views, writes: &mut [Write]) -> Vec<Ended> {
    let mut ended = Vec::new();

    for change in UserChange::all(views, writes) {
        let position = change.position;
        let Some(Write { change: Change::Put { body, new_generation, .. }, .. }) = writes.get_mut(position) else {
            continue;
        };
        let Some(proposed) = change.after.as_object() else { continue };

        let mut user = proposed.clone();
        amend_user(views, &change.user.realm, change.before(), &mut user, *new_generation);
        imported::note_credentials(views, &change.user.realm, change.before(), &mut user, *new_generation);

        let sources = upstream_groups::ended_sources(&user).into_iter();
        ended.extend(sources.map(|source| Ended { position, user: change.user.clone(), source }));
        if user != *proposed {
            *body = Value::Object(user).to_string().into_bytes().into();
        }
    }
    ended
}

/// Returns the writes that record the issuers of the providers that `writes` create or delete.
fn histories(views: &Views, writes: &[Write]) -> Vec<Write> {
    // Nodes of release 0.4 would accept the links of a former provider.
    if views.format_level() < FormatLevel::L6 {
        return Vec::new();
    }

    let all = writes.iter().filter_map(|write| NameHistory::after(views, write));
    let last_by_key: BTreeMap<_, _> = all.map(|write| (write.key.clone(), write)).collect();
    last_by_key.into_values().collect()
}

impl AppState {
    /// Writes all documents or none, with the consequences for links.
    pub(crate) async fn write_with_links(
        &self,
        mut writes: Vec<Write>,
        payer: &Payer,
        purpose: Purpose,
    ) -> Result<Vec<LogPosition>, WriteError> {
        let count = writes.len();
        let ended = amend_users(self.views(), &mut writes);
        let histories = histories(self.views(), &writes);
        writes.extend(histories);
        let additions = unrecorded::additions_for(self.views(), &writes)?;
        writes.extend(additions);

        let mut revisions = self.write_with_reservations(writes, payer, purpose).await?;
        revisions.truncate(count);

        if !ended.is_empty() {
            Box::pin(self.end_memberships(ended, &mut revisions)).await?;
        }
        Ok(revisions)
    }

    /// Ends the memberships of these sources. Advances the users' `revisions`, unless another writer has come between.
    async fn end_memberships(&self, ended: Vec<Ended>, revisions: &mut [LogPosition]) -> Result<(), Unavailable> {
        for Ended { position, user, source } in ended {
            let steps = self.change_upstream_groups(&user, &source, &Goal::none()).await.map_err(|error| {
                tracing::warn!(
                    realm = %user.realm, user = &*user.id, %source, %error,
                    "the memberships of a removed link have not ended yet; the leader will end them"
                );
                Unavailable::Unknown
            })?;

            for Revised { when, revision } in steps {
                if let Some(own) = revisions.get_mut(position).filter(|own| when == Precondition::Revision(**own)) {
                    *own = revision;
                }
            }
        }
        Ok(())
    }
}
