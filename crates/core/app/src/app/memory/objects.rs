//! Quotas of documents. A write costs what it adds, so one that adds nothing is never rejected. Its purpose decides only
//! whether it may use the [reserve](super::reserve).

use super::{
    GUARANTEED_BYTES,
    quota::{client_share, party_share},
    reserve::Draw,
};
use crate::{
    app::{AppState, Payer, Purpose},
    state::{
        consensus::MemoryLimit,
        holders::{self, Creator, Holder, Holdings},
        views::Views,
    },
};
use quorate_raft::{
    DocumentKey, Kind, Write,
    documents::{Change, STORED_BYTES},
};
use std::collections::BTreeMap;

/// Size of some documents, in bytes.
#[derive(Default)]
struct Size {
    /// Their memory.
    memory: u64,
    /// What they count for their holders. A profile is on disk, and counts for its user with its length.
    held: Holdings,
}

impl Size {
    fn add(&mut self, key: &DocumentKey, body: &[u8], references: &[DocumentKey]) {
        self.memory += if key.is_resident() { holders::memory_of(body) } else { STORED_BYTES };

        let profile = (key.kind == Kind::User).then(|| (Holder::subject(key), body.len() as u64));
        for (holder, bytes) in holders::of(key, body, references).into_iter().chain(profile) {
            *self.held.entry(holder).or_default() += bytes;
        }
    }

    /// Returns what writes add. Holders for whom they add nothing are left out.
    fn added_by(views: &Views, writes: &[Write]) -> Self {
        let changes = writes.iter().filter(|write| write.change != Change::Keep);
        let last_changes: BTreeMap<&DocumentKey, &Change> = changes.map(|write| (&write.key, &write.change)).collect();

        let mut before = Self::default();
        let mut after = Self::default();
        for (key, change) in last_changes {
            if let Some(former) = views.entry(key) {
                before.add(key, &former.document.body, &former.document.references);
            }
            if let Change::Put { body, references, .. } = change {
                after.add(key, body, references);
            }
        }

        after.memory = after.memory.saturating_sub(before.memory);
        after.held.retain(|holder, bytes| {
            *bytes = bytes.saturating_sub(before.held.get(holder).copied().unwrap_or(0));
            *bytes > 0
        });
        after
    }
}

/// A quota that writes use.
struct Use {
    holder: Holder,
    /// What they add to it.
    bytes: u64,
    /// The limit, if they exceed it.
    exceeded: Option<MemoryLimit>,
}

impl AppState {
    /// Checks that a payer may make these writes. Returns what they take from the reserve.
    pub(super) fn admit_writes(
        &self,
        writes: &[Write],
        payer: &Payer,
        purpose: Purpose,
    ) -> Result<Option<Draw>, MemoryLimit> {
        if matches!(payer, Payer::Server | Payer::Operator(_)) {
            return Ok(None);
        }

        // These enlarge only users and groups, which are on disk and have a maximum size.
        let added = Size::added_by(self.views(), writes);
        if added.memory == 0 && matches!(purpose, Purpose::SignIn | Purpose::EndAccess) {
            return Ok(None);
        }

        let mut uses = self.uses_of_payer(payer, &added);
        uses.extend(self.use_of_realm(writes, added.memory));
        self.release_reserve(&uses);
        self.draw_reserve(&uses, payer, purpose)
    }

    /// Frees what was drawn for holders that have room again. Nothing reports that objects were deleted or that tokens
    /// have expired, so a later write is the occasion to notice it.
    fn release_reserve(&self, uses: &[Use]) {
        for within in uses.iter().filter(|it| it.exceeded.is_none()) {
            self.0.memory.reserve.release(&within.holder);
        }
    }

    /// Takes from the reserve what writes add beyond their quotas. The quotas count the same bytes, so there is one draw,
    /// of the largest amount. It is for the narrowest quota, which the payer can get back into by deleting objects.
    fn draw_reserve(&self, uses: &[Use], payer: &Payer, purpose: Purpose) -> Result<Option<Draw>, MemoryLimit> {
        let mut exceeded = uses.iter().filter_map(|it| Some((it, it.exceeded?)));
        let Some((narrowest, limit)) = exceeded.next() else { return Ok(None) };
        let bytes = exceeded.clone().map(|(wider, _)| wider.bytes).fold(narrowest.bytes, u64::max);

        match self.0.memory.reserve.draw(&narrowest.holder, payer, purpose, bytes) {
            Some(draw) => Ok(Some(draw)),
            // All quotas shrink with the free memory, so a full realm or state is the real cause.
            None => Err(exceeded.map(|(_, wider)| wider).find(|it| !it.is_caused_by_caller()).unwrap_or(limit)),
        }
    }

    /// Returns the quotas of the payer, and of the owners for whom it writes, that `added` uses. Objects get half as much
    /// as tokens do, apart from them: they do not expire, so they must not keep their holder from signing in.
    fn uses_of_payer(&self, payer: &Payer, added: &Size) -> Vec<Use> {
        let views = self.views();
        let limits = &self.0.memory;
        let held = |holder: &Holder| views.charges.objects_of(holder);

        let mut uses = Vec::new();
        let mut note = |holder: Holder, own: u64, allowance: u64, limit: MemoryLimit| {
            if let Some(&bytes) = added.held.get(&holder) {
                uses.push(Use { holder, bytes, exceeded: (own + bytes > allowance).then_some(limit) });
            }
        };

        if let Some(user) = payer.charged_user() {
            let profile = views.entry(user).map_or(0, |entry| entry.document.body.len() as u64);
            let of_user = held(&Holder::subject(user)) + profile;
            let allowance = self.allowance(limits.user, of_user) / 2;
            note(Holder::subject(user), of_user, allowance, MemoryLimit::UserObjects);

            if let Some(client) = payer.charged_client() {
                let holder = Holder::client_of_user(client, user);
                let own = held(&holder);
                note(holder, own, client_share(allowance, of_user, own), MemoryLimit::ClientShareOfObjects);
            }
        }

        let mut note_party = |holder: Holder, creator: Creator, limit: MemoryLimit| {
            if added.held.contains_key(&holder) {
                let own = held(&holder);
                let allowance = self.share_of_objects(&creator, own).min(self.allowance(limits.client, own) / 2);
                note(holder, own, allowance, limit);
            }
        };

        if let Some(client) = payer.charged_client() {
            note_party(Holder::subject(client), Creator::Registrar(client.clone()), MemoryLimit::ClientObjects);
        }

        let has_own_quota = !matches!(payer, Payer::Administrator(_));
        for holder in added.held.keys().filter(|_| has_own_quota) {
            if let Holder::Owner(owner) = holder {
                note_party(holder.clone(), Creator::Owner(owner.clone()), MemoryLimit::OwnerObjects);
            }
        }
        uses
    }

    /// Returns how much of its realm's quotas a party with `own` bytes of objects may fill with objects. The credentials
    /// of its clients use the same share of the realm.
    fn share_of_objects(&self, creator: &Creator, own: u64) -> u64 {
        let limits = &self.0.memory;
        let realm = creator.realm();
        let credentials = self.views().charges.credentials_of_creator(creator);
        let share = |quota, all: u64, own: u64| party_share(self.allowance(quota, all), all.saturating_sub(own));

        let of_documents = share(limits.documents, self.bytes_of_documents(realm), own);
        let of_realm = share(limits.realm, self.bytes_of_realm(realm), own + credentials).saturating_sub(credentials);
        of_documents.min(of_realm).max(2 * GUARANTEED_BYTES)
    }

    /// Returns how writes that add `bytes` of memory use the quota of their realm. They may also reserve a name in the
    /// top-level realm.
    fn use_of_realm(&self, writes: &[Write], bytes: u64) -> Option<Use> {
        let realms = writes.iter().filter(|write| write.change != Change::Keep).map(|write| &write.key.realm);
        let realm = realms.max().filter(|_| bytes > 0)?;

        let own = self.bytes_of_documents(realm);
        let is_full = own + bytes > self.allowance(self.0.memory.documents, own);
        let exceeded = self.check_state(bytes).and_then(|()| self.check_realm(realm, bytes)).err();
        let exceeded = exceeded.or(is_full.then_some(MemoryLimit::RealmBytes));
        Some(Use { holder: Holder::Realm(realm.clone()), bytes, exceeded })
    }
}
