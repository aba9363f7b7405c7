//! Reads and writes the records of UMA. Resources are not cached: there are many, and each is rarely read.
//!
//! Records about a user reference the user, so the log refuses to delete
//! a user whom a resource still names, and a later user of that name inherits nothing.

use quorate_app::{
    app::{AppState, Payer, Purpose, WriteError},
    state::{
        consensus::Unavailable,
        records::uma::{IndexEntry, RegistrationsGuard, Relation, resource::ProtectedResource},
        writes::unchanged,
    },
};
use quorate_crypto::secrets::sha256;
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath, Rejection, Write};
use serde::Serialize;
use std::collections::BTreeSet;

/// Returns a number that changes with `content`: AM's revisions of UMA objects are integers.
pub fn fingerprint(content: &impl Serialize) -> i64 {
    sha256(&serde_json::to_vec(content).unwrap_or_default()).first_chunk().copied().map_or(0, i64::from_be_bytes)
}

/// Returns the size of `content` as JSON, in bytes.
pub fn size(content: &impl Serialize) -> usize {
    serde_json::to_vec(content).map_or(usize::MAX, |json| json.len())
}

fn relations(resource: Option<&ProtectedResource>) -> BTreeSet<(Relation, &String)> {
    let Some(resource) = resource else { return BTreeSet::new() };
    let mut all = BTreeSet::from([(Relation::Owner, &resource.owner), (Relation::Server, &resource.server)]);
    all.extend(resource.parties().filter(|user| **user != resource.owner).map(|user| (Relation::Party, user)));
    all.extend(resource.requests.iter().map(|request| (Relation::Requester, &request.party)));
    all
}

/// Resources of a realm.
#[derive(Clone, Copy)]
pub struct UmaStore<'s> {
    /// Shared application state.
    pub app: &'s AppState,
    /// The realm.
    pub realm: &'s RealmPath,
}

impl<'s> UmaStore<'s> {
    /// Returns the resources of `realm`.
    pub const fn of(app: &'s AppState, realm: &'s RealmPath) -> Self {
        Self { app, realm }
    }

    /// Returns the current time in epoch milliseconds.
    pub fn now(self) -> u64 {
        self.app.views().now().unix_millis()
    }

    /// Returns the references of a document about a user.
    pub fn about(self, user: &str) -> Vec<DocumentKey> {
        vec![DocumentKey::new(self.realm, Kind::User, user)]
    }

    /// Returns the user with this id, as the payer of a write.
    pub fn payer(self, user: &str) -> Payer {
        Payer::User(DocumentKey::new(self.realm, Kind::User, user))
    }

    /// Returns a resource. One that is unreadable grants nothing.
    pub fn find(self, id: &str) -> Option<ProtectedResource> {
        self.app.views().get(&ProtectedResource::key(self.realm, id)).ok()?
    }

    /// Returns the ids of the resources to which a user or client has this relation.
    pub fn ids(self, relation: Relation, name: &str) -> Vec<String> {
        let prefix = IndexEntry::key(self.realm, relation, name, "");
        let entries = self.app.views().list_below(&prefix);

        entries.iter().filter_map(|(key, _)| key.id.strip_prefix(&*prefix.id)).map(str::to_owned).collect()
    }

    /// Returns the resources to which a user or client has this relation.
    pub fn related(self, relation: Relation, name: &str) -> impl Iterator<Item = ProtectedResource> + use<'s> {
        self.ids(relation, name).into_iter().filter_map(move |id| self.find(&id))
    }

    /// Writes documents. Returns false if another write came first.
    ///
    /// # Errors
    /// Without a decision.
    pub async fn commit(self, writes: Vec<Write>, payer: &Payer, purpose: Purpose) -> Result<bool, Unavailable> {
        match self.app.write(writes, payer, purpose).await {
            Ok(_) => Ok(true),
            Err(WriteError::Rejected(Rejection::Stale { .. } | Rejection::Exists(_) | Rejection::Missing(_))) => {
                Ok(false)
            }
            // Among these is a user who was just deleted: the repeated request gets the right answer.
            Err(WriteError::Rejected(_) | WriteError::Denied(_)) => Err(Unavailable::Overloaded),
            Err(WriteError::Unavailable(unavailable)) => Err(unavailable),
        }
    }

    /// Changes a resource; `None` if it does not exist. `make` runs again if another write comes first.
    ///
    /// # Errors
    /// Those of `make`; without a decision.
    pub async fn change<T, E: From<Unavailable>>(
        self,
        id: &str,
        payer: &Payer,
        purpose: Purpose,
        mut make: impl FnMut(&mut ProtectedResource) -> Result<T, E>,
    ) -> Result<Option<T>, E> {
        self.write(id, None, payer, purpose, |resource| resource.as_mut().map(&mut make).transpose()).await
    }

    /// Creates, changes or deletes a resource. With an `owner`, no other such write for that owner comes between `make`
    /// and this one.
    ///
    /// # Errors
    /// Those of `make`; without a decision.
    pub async fn write<T, E: From<Unavailable>>(
        self,
        id: &str,
        owner: Option<&str>,
        payer: &Payer,
        purpose: Purpose,
        mut make: impl FnMut(&mut Option<ProtectedResource>) -> Result<T, E>,
    ) -> Result<T, E> {
        let mut retries = self.app.retries(&(self.realm, owner.unwrap_or(id)));
        loop {
            retries.next().await?;
            let turn = owner.map(|owner| self.turn(owner));
            let key = ProtectedResource::key(self.realm, id);
            let (former, when) = self.app.views().get_for_update(&key).map_err(Unavailable::Unreadable)?;
            let mut next = former.clone();
            let made = make(&mut next)?;
            if next == former {
                return Ok(made);
            }
            let mut writes = self.writes(id, when, former.as_ref(), next);
            writes.extend(turn);
            if self.commit(writes, payer, purpose).await? {
                return Ok(made);
            }
        }
    }

    /// Returns the write that orders an owner's registrations. Its revision is read from the rows, as the index is,
    /// because single documents are published sooner.
    fn turn(self, owner: &str) -> Write {
        let key = RegistrationsGuard::key(self.realm, owner);
        let listed = self.app.views().list_below(&key);
        let when = unchanged(listed.first().map(|(_, row)| &*row.entry.document));

        key.put_referencing(when, &RegistrationsGuard {}, self.about(owner))
    }

    /// Returns the writes of a resource and its index entries.
    fn writes(
        self,
        id: &str,
        when: Precondition,
        former: Option<&ProtectedResource>,
        next: Option<ProtectedResource>,
    ) -> Vec<Write> {
        let next = next.map(|next| ProtectedResource { serial: next.serial + 1, ..next });
        let mut writes = vec![match &next {
            Some(next) => ProtectedResource::key(self.realm, id).put(when, next),
            None => ProtectedResource::key(self.realm, id).delete(when),
        }];
        let (before, after) = (relations(former), relations(next.as_ref()));
        let key = |relation: Relation, name: &str| IndexEntry::key(self.realm, relation, name, id);
        writes.extend(before.difference(&after).map(|&(relation, name)| key(relation, name).delete(Precondition::Any)));
        writes.extend(after.difference(&before).map(|&(relation, name)| {
            let references = if relation == Relation::Server { Vec::new() } else { self.about(name) };
            key(relation, name).put_referencing(Precondition::Any, &IndexEntry {}, references)
        }));
        writes
    }
}
