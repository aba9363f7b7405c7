//! A verified email address belongs to one user of a realm (ADR 65).
//!
//! Every write of a user passes here. If it would verify an address that identifies another user, the address is stored
//! as unverified, and the rest of the write takes effect. So no deactivation fails because of an address. Users who
//! already share an address keep it.
//!
//! Where users sign in by `mail`, a user's name identifies that user like an address. A name cannot be stored as
//! unverified, so a write that names a user after another user's address is rejected. If it deactivates the user, it
//! takes effect without the new login name.
//!
//! A write that verifies an address also changes the address's reservation, on the condition that no other write has
//! done so since the search for its holders. So of two concurrent writers, the log lets one have the address.

mod names;

use super::{
    AppState, Payer, Purpose, WriteError, delete,
    denial::Denial,
    put,
    user_change::{UserChange, count_changes, edit_user},
    user_names,
};
use crate::state::{
    consensus::Unavailable,
    email, members,
    principal::user_id,
    records::identities::AddressReservation,
    user_profile::MAIL,
    views::{Object, Views, offload},
};
use names::NameChange;
use quorate_raft::{
    DocumentKey, Kind, LogPosition, Precondition, RealmPath, Rejection, Write, documents::StoredDocuments,
};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    sync::Arc,
};

/// Maximum number of attempts of a write whose reservations are changed by others.
const MAX_ATTEMPTS: usize = 16;

/// Returns the form in which addresses are compared.
fn normalized(address: &str) -> String {
    user_id(address.trim())
}

/// Returns a user's verified addresses, in the form in which they are compared.
pub(crate) fn verified(user: &Value) -> BTreeSet<String> {
    email::verified(user).map(normalized).filter(|address| !address.is_empty()).collect()
}

/// Returns a user's document; `null` if there is none. Blocks on the disk.
fn stored_user(documents: &StoredDocuments, realm: &RealmPath, id: &str) -> Value {
    let stored = documents.get(&DocumentKey::new(realm, Kind::User, id));
    stored.and_then(|stored| serde_json::from_slice(&stored.body).ok()).unwrap_or_default()
}

/// Returns the ids of the users who have verified a normalized address. Blocks on the disk.
pub(crate) fn holders<'d>(
    documents: &'d StoredDocuments,
    realm: &'d RealmPath,
    address: &'d str,
) -> impl Iterator<Item = Arc<str>> + 'd {
    let is_verified = move |id: &Arc<str>| verified(&stored_user(documents, realm, id)).contains(address);
    documents.users_with(realm, MAIL.name, address).filter(is_verified)
}

/// Returns the id of another user who has verified a normalized address, and is not among those who are `releasing` it.
/// Blocks on the disk.
fn other_holder(
    documents: &StoredDocuments,
    user: &DocumentKey,
    address: &str,
    releasing: &[&Arc<str>],
) -> Option<Arc<str>> {
    holders(documents, &user.realm, address).find(|id| *id != user.id && !releasing.contains(&id))
}

fn unchanged(documents: &StoredDocuments, key: &DocumentKey) -> Precondition {
    documents.get(key).map_or(Precondition::Absent, |stored| Precondition::Revision(stored.revision))
}

/// Returns the condition that no other user gets `address` first; `None` if another user has verified it or has it as the
/// name. It is for users who confirm an address themselves.
pub async fn require_free(views: &Views, user: &DocumentKey, address: &str) -> Option<Write> {
    let documents = views.stored.current();
    let address = normalized(address);
    let user = user.clone();

    offload(move || {
        let key = AddressReservation::key(&user.realm, &address);
        let is_free = other_holder(&documents, &user, &address, &[]).is_none()
            && names::namesake(&documents, &user, &address).is_none();
        is_free.then(|| key.require(unchanged(&documents, &key)))
    })
    .await
}

/// Whether a trusted writer could verify `address` for a user now.
pub async fn is_available(views: &Views, user: &DocumentKey, address: &str) -> bool {
    let change = AddressChange {
        position: 0,
        user: user.clone(),
        added: BTreeSet::from([normalized(address)]),
        removed: BTreeSet::new(),
        name: None,
        signs_in_by_mail: names::signs_in_by_mail(views, &user.realm),
    };
    Decision::of(views, vec![change]).await.conflicts.is_empty()
}

/// Returns the only user from whom an address is withheld; `None` if there are none or several.
async fn successor(views: &Views, realm: &RealmPath, address: &str) -> Option<DocumentKey> {
    let documents = views.stored.current();
    let realm = realm.clone();
    let address = normalized(address);

    offload(move || {
        let is_waiting = |id: &Arc<str>| email::is_withheld(&stored_user(&documents, &realm, id), &address);
        let mut waiting = documents.users_with(&realm, MAIL.name, &address).filter(is_waiting);

        let only = waiting.next().filter(|_| waiting.next().is_none())?;
        Some(DocumentKey::new(&realm, Kind::User, &only))
    })
    .await
}

/// Verifies the addresses of a deleted user for the users from whom they were withheld. After a failure, the next write of
/// such an address does that.
pub async fn pass_on(app: &AppState, realm: &RealmPath, deleted: &Object) {
    for address in email::verified(deleted) {
        let Some(key) = successor(app.views(), realm, address).await else { continue };
        app.views().stored.load(&key).await;
        let Some(entry) = app.views().entry(&key) else { continue };

        let mut user = entry.json().as_object().cloned().unwrap_or_default();
        email::confirm(&mut user, address);

        let when = Precondition::Revision(entry.document.revision);
        let write = put(key.clone(), when, &user.into(), entry.document.references.clone(), false);
        if let Err(error) = app.write(vec![write], &Payer::subject(&key), Purpose::Change).await {
            tracing::warn!(%realm, user = &*key.id, %error, "failed to mark an email address as verified");
        }
    }
}

/// Checks the names in `writes` early, for a writer that reports each item of a batch.
///
/// # Errors
/// [`Denial::NameIsAddress`].
pub async fn check_names(views: &Views, writes: &[Write]) -> Result<(), Denial> {
    let mut changes = AddressChange::all(views, writes);
    changes.retain(|change| change.name.is_some());
    if changes.is_empty() {
        return Ok(());
    }
    Decision::of(views, changes).await.check_names()
}

/// An address that stays unverified although a write would verify it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Conflict {
    /// The user who is written.
    pub user: DocumentKey,
    /// Index of that write.
    position: usize,
    address: String,
    /// Id of the user whom the address identifies.
    holder: Arc<str>,
}

impl fmt::Display for Conflict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { address, holder, .. } = self;
        write!(
            f,
            "{address} stays unverified, because it is an address or the name of the user {holder}: change that user, \
             and write the address again"
        )
    }
}

/// Returns the conflicts that `writes` have in the current state, for a report to their writer.
pub async fn conflicts(views: &Views, writes: &[Write]) -> Vec<Conflict> {
    let changes = AddressChange::all(views, writes);
    if changes.is_empty() {
        return Vec::new();
    }
    Decision::of(views, changes).await.conflicts
}

/// The verified addresses that one write adds and removes.
#[derive(Clone)]
struct AddressChange {
    position: usize,
    user: DocumentKey,
    added: BTreeSet<String>,
    removed: BTreeSet<String>,
    /// Always `None` unless the realm signs in by `mail`.
    name: Option<NameChange>,
    signs_in_by_mail: bool,
}

impl AddressChange {
    fn all(views: &Views, writes: &[Write]) -> Vec<Self> {
        UserChange::all(views, writes).into_iter().filter_map(|change| Self::of(views, change)).collect()
    }

    fn of(views: &Views, change: UserChange) -> Option<Self> {
        let before = verified(change.before());
        let after = verified(&change.after);

        let signs_in_by_mail = names::signs_in_by_mail(views, &change.user.realm);
        let name = NameChange::of(&change).filter(|_| signs_in_by_mail);

        (before != after || name.is_some()).then(|| Self {
            position: change.position,
            user: change.user,
            added: &after - &before,
            removed: &before - &after,
            name,
            signs_in_by_mail,
        })
    }
}

/// A new name that is the verified address of another user.
struct TakenName {
    position: usize,
    user: DocumentKey,
    change: NameChange,
}

/// What becomes of the addresses of one proposal.
#[derive(Default)]
struct Decision {
    conflicts: Vec<Conflict>,
    taken_names: Vec<TakenName>,
    /// Ids of the users who get an address or a name, by the keys of the reservations.
    granted: BTreeMap<DocumentKey, Arc<str>>,
    /// Writes of reservations, by their keys.
    reservations: BTreeMap<DocumentKey, Write>,
}

impl Decision {
    async fn of(views: &Views, changes: Vec<AddressChange>) -> Self {
        // Holders and reservations must come from the same state.
        let documents = views.stored.current();
        offload(move || Self::in_state(&documents, &changes)).await
    }

    fn in_state(documents: &StoredDocuments, changes: &[AddressChange]) -> Self {
        let mut decision = Self::default();

        // Names first: an address can stay unverified, but a name cannot.
        for change in changes {
            decision.decide_name(documents, change, changes);
        }
        for change in changes {
            for address in &change.added {
                decision.decide_address(documents, change, address, changes);
            }
        }
        for change in changes {
            decision.release(documents, change);
        }
        decision
    }

    fn decide_name(&mut self, documents: &StoredDocuments, change: &AddressChange, all: &[AddressChange]) {
        let AddressChange { position, user, name: Some(name), .. } = change else { return };
        let Some(address) = &name.new else { return };

        match self.rival(documents, user, address, all) {
            Some(_) => {
                self.taken_names.push(TakenName { position: *position, user: user.clone(), change: name.clone() })
            }
            None => self.grant(documents, user, address),
        }
    }

    fn decide_address(
        &mut self,
        documents: &StoredDocuments,
        change: &AddressChange,
        address: &str,
        all: &[AddressChange],
    ) {
        let AddressChange { position, user, signs_in_by_mail, .. } = change;

        let mut rival = self.rival(documents, user, address, all);
        if rival.is_none() && *signs_in_by_mail {
            rival = names::namesake(documents, user, address);
        }

        match rival {
            Some(holder) => {
                let conflict = Conflict { user: user.clone(), position: *position, address: address.into(), holder };
                self.conflicts.push(conflict);
            }
            None => self.grant(documents, user, address),
        }
    }

    /// Returns the id of another user who gets `address` in this proposal, or has verified it and keeps it.
    fn rival(
        &self,
        documents: &StoredDocuments,
        user: &DocumentKey,
        address: &str,
        all: &[AddressChange],
    ) -> Option<Arc<str>> {
        if let Some(winner) = self.granted.get(&AddressReservation::key(&user.realm, address).untyped()) {
            return (*winner != user.id).then(|| winner.clone());
        }

        let releases = |other: &&AddressChange| other.user.realm == user.realm && other.removed.contains(address);
        let releasing: Vec<_> = all.iter().filter(releases).map(|other| &other.user.id).collect();
        other_holder(documents, user, address, &releasing)
    }

    fn grant(&mut self, documents: &StoredDocuments, user: &DocumentKey, address: &str) {
        let key = AddressReservation::key(&user.realm, address);
        let write = key.put(unchanged(documents, &key), &AddressReservation { user: user.id.clone() });

        let key = key.untyped();
        self.reservations.insert(key.clone(), write);
        self.granted.insert(key, user.id.clone());
    }

    /// Deletes the reservations of what a user loses, unless the proposal grants it again.
    fn release(&mut self, documents: &StoredDocuments, change: &AddressChange) {
        let former_name = change.name.as_ref().and_then(|name| name.former.as_ref());
        let keys = change
            .removed
            .iter()
            .chain(former_name)
            .map(|address| AddressReservation::key(&change.user.realm, address).untyped());

        // Releases before 0.5 reserved only the addresses that users confirmed.
        for key in keys.filter(|key| documents.get(key).is_some()) {
            self.reservations.entry(key.clone()).or_insert_with(|| delete(key, Precondition::Present));
        }
    }

    fn check_names(&self) -> Result<(), Denial> {
        if self.taken_names.iter().any(|taken| !taken.change.is_deactivation) {
            return Err(Denial::NameIsAddress);
        }
        Ok(())
    }

    /// Returns the writes without the names and verifications that conflict, followed by the reservations.
    fn applied_to(&self, writes: &[Write]) -> Vec<Write> {
        let mut writes = writes.to_vec();
        for Conflict { position, address, .. } in &self.conflicts {
            edit_user(&mut writes, *position, |user| email::withhold(user, |own| normalized(own) == *address));
        }
        for TakenName { position, change, .. } in &self.taken_names {
            edit_user(&mut writes, *position, |user| change.undo(user));
        }

        writes.extend(self.reservations.values().cloned());
        writes
    }

    fn is_outdated(&self, rejection: &Rejection, writes: &[Write]) -> bool {
        is_outdated(rejection, |key| self.reservations.contains_key(key), writes)
    }

    fn log_conflicts(&self) {
        for Conflict { user, holder, .. } in &self.conflicts {
            tracing::warn!(
                realm = %user.realm, user = &*user.id, holder = &**holder,
                "an email address was stored as unverified, because it belongs to another user"
            );
        }
        for TakenName { user, .. } in &self.taken_names {
            tracing::warn!(
                realm = %user.realm, user = &*user.id,
                "an inactive user keeps its former login name, because the new one is another user's email address"
            );
        }
    }
}

/// Whether the log has rejected a proposal because of a reservation that is no condition of the writer itself.
fn is_outdated(rejection: &Rejection, is_reservation: impl Fn(&DocumentKey) -> bool, writes: &[Write]) -> bool {
    let (Rejection::Exists(key) | Rejection::Missing(key) | Rejection::Stale { key, .. }) = rejection else {
        return false;
    };
    is_reservation(key) && writes.iter().all(|write| write.key != *key)
}

impl AppState {
    /// Writes all documents or none, together with the reservations of the users' new names and verified addresses, and with the users'
    /// counts of changes.
    pub(crate) async fn write_with_reservations(
        &self,
        mut writes: Vec<Write>,
        payer: &Payer,
        purpose: Purpose,
    ) -> Result<Vec<LogPosition>, WriteError> {
        writes.iter().try_for_each(|write| members::writes::check_kept(self.views(), write))?;
        count_changes(self.views(), &mut writes);

        if !user_names::have_changed(self.views(), &writes) {
            return self.write_with_addresses(writes, payer, purpose).await;
        }

        Box::pin(async {
            for _ in 0..MAX_ATTEMPTS {
                let mut all = writes.clone();
                let reservations = user_names::reserve(self.views(), &mut all).await?;
                let keys: Vec<DocumentKey> = reservations.iter().map(|write| write.key.clone()).collect();
                all.extend(reservations);

                match self.write_with_addresses(all, payer, purpose).await {
                    Err(WriteError::Rejected(rejection))
                        if is_outdated(&rejection, |key| keys.contains(key), &writes) => {}
                    written => return written.map(|revisions| revisions.into_iter().take(writes.len()).collect()),
                }
            }
            Err(Unavailable::Overloaded.into())
        })
        .await
    }

    async fn write_with_addresses(
        &self,
        writes: Vec<Write>,
        payer: &Payer,
        purpose: Purpose,
    ) -> Result<Vec<LogPosition>, WriteError> {
        let changes = AddressChange::all(self.views(), &writes);
        if changes.is_empty() {
            return self.write_unguarded(writes, payer, purpose).await;
        }

        // Boxed, because a future is as large as its largest branch, and few writes take this one.
        Box::pin(async {
            for _ in 0..MAX_ATTEMPTS {
                let decision = Decision::of(self.views(), changes.clone()).await;
                decision.check_names()?;

                match self.write_unguarded(decision.applied_to(&writes), payer, purpose).await {
                    // This node has applied the rejection, so the next attempt sees the other write.
                    Err(WriteError::Rejected(rejection)) if decision.is_outdated(&rejection, &writes) => {}
                    Err(error) => return Err(error),
                    Ok(mut revisions) => {
                        decision.log_conflicts();
                        revisions.truncate(writes.len());
                        return Ok(revisions);
                    }
                }
            }
            Err(Unavailable::Overloaded.into())
        })
        .await
    }
}
