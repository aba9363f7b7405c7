//! Quotas of tokens, codes, requests of devices and sessions.

use super::{
    FEW_RECORDS_BYTES, GUARANTEED_BYTES,
    quota::{above_shares, client_share},
};
use crate::{
    app::{AppState, Payer},
    state::{
        administrative_clients::is_administrative, consensus::MemoryLimit, consents, holders::Creator, privileges,
    },
};
use quorate_raft::{ClientId, DocumentKey, Kind, RealmPath, grant_sets::NewToken};
use std::collections::BTreeMap;

/// A user's first sessions may exceed the realm's quota by one in so many bytes. Further ones get half of that room.
const HEADROOM: u64 = 16;

/// Size of some tokens and codes of a user.
#[derive(Clone, Copy, Default)]
struct Held {
    /// All that are stored.
    stored: u64,
    /// Those that can never be valid again, and only wait for their expiry.
    ended: u64,
}

impl Held {
    fn add(&mut self, other: Self) {
        self.stored += other.stored;
        self.ended += other.ended;
    }

    /// Returns what counts for a quota. Ended records are free only up to its size, or a loop of withdrawals would store
    /// them without limit.
    fn counted(self, quota: u64) -> u64 {
        self.stored - self.ended.min(quota)
    }
}

/// What counts for a user's quota, in bytes.
struct Counted {
    /// Its sessions, tokens and codes.
    all: u64,
    /// The tokens and codes among them of one client, and of the other clients of its parties.
    of_party: u64,
    /// The tokens and codes of each other party.
    of_others: Vec<u64>,
}

impl AppState {
    /// Checks that a payer may store further tokens or codes.
    pub(super) fn admit_tokens(&self, payer: &Payer) -> Result<(), MemoryLimit> {
        let checked = self.check_tokens(payer).and_then(|()| self.check_groups(payer));
        checked.or_else(|limit| self.admit_administrative_tokens(payer, limit))
    }

    /// Lets a few tokens for the REST API and SCIM exceed `limit`, because access is ended with them.
    fn admit_administrative_tokens(&self, payer: &Payer, limit: MemoryLimit) -> Result<(), MemoryLimit> {
        let views = self.views();
        let has_scope = |client: &&DocumentKey| views.client_at(client).is_some_and(|it| it.glance(is_administrative));
        let Some(client) = payer.charged_client().filter(has_scope) else { return Err(limit) };

        let held = match payer.charged_user() {
            Some(user) if privileges::may_use_reserve(views, user) => {
                let held = self.tokens_by_client(user, Some(client)).remove(&ClientId(client.id.clone()));
                held.unwrap_or_default().counted(self.0.memory.user.bytes)
            }
            Some(_) => return Err(limit),
            None => views.charges.tokens_of_client(&client.realm, &ClientId(client.id.clone())).bytes,
        };
        if held < GUARANTEED_BYTES { Ok(()) } else { Err(limit) }
    }

    /// Checks the quotas of the payer's client, user and realm.
    fn check_tokens(&self, payer: &Payer) -> Result<(), MemoryLimit> {
        let Some(client) = payer.charged_client().filter(|_| !self.is_ample()) else { return Ok(()) };
        let limits = &self.0.memory;
        self.check_state(0)?;

        let held = self.views().charges.tokens_of_client(&client.realm, &ClientId(client.id.clone()));
        if held.tokens >= limits.client_tokens {
            return Err(MemoryLimit::ClientTokens);
        }
        if held.bytes >= self.allowance(limits.client, held.bytes) {
            return Err(MemoryLimit::ClientBytes);
        }

        if let Some(user) = payer.charged_user() {
            self.check_tokens_of_user(user, client)?;
        }
        self.check_realm(&client.realm, 0)
    }

    /// Checks a user's quota, and the share of the party of `client` in it.
    fn check_tokens_of_user(&self, user: &DocumentKey, client: &DocumentKey) -> Result<(), MemoryLimit> {
        let quota = self.0.memory.user;
        let mut counted = self.counted_for(user, Some(client));

        // Several parties can use up the quota together, so the first tokens of a further one may exceed it.
        if counted.of_party < FEW_RECORDS_BYTES && counted.all / 2 < quota.bytes {
            return Ok(());
        }

        let allowance = self.allowance(quota, counted.all);
        let for_tokens = allowance.saturating_sub(self.views().charges.sessions_of(user));
        counted.all = counted.all.saturating_sub(above_shares(for_tokens, counted.of_others));

        if counted.all >= allowance {
            return Err(MemoryLimit::UserBytes);
        }
        if counted.of_party >= client_share(allowance, counted.all, counted.of_party) {
            return Err(MemoryLimit::ClientShare);
        }
        Ok(())
    }

    /// Checks that a payer may redeem a code or a refresh token. A JWT is not stored, so it costs its user nothing.
    pub(super) fn admit_redemption(&self, payer: &Payer, token: &NewToken) -> Result<(), MemoryLimit> {
        match (token, payer) {
            (NewToken::ClientBased { .. }, Payer::ClientOfUser { client, .. }) => {
                let checked = self.check_tokens(&Payer::Client(client.clone()));
                checked.or_else(|limit| self.admit_administrative_tokens(payer, limit))
            }
            _ => self.admit_tokens(payer),
        }
    }

    /// Checks that a payer may store a session, or enlarge one.
    pub(super) fn admit_session(&self, payer: &Payer) -> Result<(), MemoryLimit> {
        let Some(subject) = payer.party().filter(|_| !self.is_ample()) else { return Ok(()) };
        let sessions = self.views().charges.sessions_of(subject);
        match payer {
            Payer::Operator(_) => return Ok(()),
            Payer::Administrator(_) if sessions < GUARANTEED_BYTES => return Ok(()),
            _ => self.check_state(0)?,
        }

        // A user whose tokens fill the quota must be able to sign in, and to withdraw their clients.
        let counted = self.counted_for(subject, None).all;
        let allowance = self.allowance(self.0.memory.user, counted);
        if counted >= allowance && sessions >= allowance / 4 {
            return Err(MemoryLimit::UserBytes);
        }

        // Only sessions may exceed the realm's quota, so no other record can take their room.
        let realm = self.0.memory.realm;
        let quota = match sessions {
            0..FEW_RECORDS_BYTES => realm.with_headroom(HEADROOM),
            FEW_RECORDS_BYTES..GUARANTEED_BYTES => realm.with_headroom(2 * HEADROOM),
            _ => realm,
        };
        self.check_realm_within(quota, &subject.realm, 0)
    }

    /// Checks that a payer may store the request of a device, or a backchannel request. Any caller can cause those of a
    /// public client, so they have a quota apart from the client's tokens.
    pub(super) fn admit_device_request(&self, payer: &Payer, realm: &RealmPath) -> Result<(), MemoryLimit> {
        if self.is_ample() {
            return Ok(());
        }
        self.check_state(0)?;

        if let Some(client) = payer.charged_client() {
            let own = self.views().charges.device_requests_of(realm, &ClientId(client.id.clone()));
            if own >= self.allowance(self.0.memory.client, own) / 4 {
                return Err(MemoryLimit::ClientRequests);
            }
        }
        self.check_realm(realm, 0)?;
        self.check_groups(payer)
    }

    /// Returns what counts for the quota of a user or an agent, and the part of the parties of `client` in that.
    fn counted_for(&self, subject: &DocumentKey, client: Option<&DocumentKey>) -> Counted {
        let asking = client.map(|client| self.parties_of(client)).unwrap_or_default();

        let mut tokens = Held::default();
        let mut of_party = Held::default();
        let mut of_others: BTreeMap<DocumentKey, Held> = BTreeMap::new();
        for (id, held) in self.tokens_by_client(subject, client) {
            tokens.add(held);

            let parties = self.parties_of(&DocumentKey::new(&subject.realm, Kind::OAuth2Client, id.as_str()));
            if parties.iter().any(|party| asking.contains(party)) {
                of_party.add(held);
            } else if let Some(party) = parties.into_iter().next() {
                of_others.entry(party).or_default().add(held);
            }
        }

        let quota = self.0.memory.user.bytes;
        Counted {
            all: self.views().charges.sessions_of(subject) + tokens.counted(quota),
            of_party: of_party.counted(quota),
            of_others: of_others.values().map(|held| held.counted(quota)).collect(),
        }
    }

    /// Returns the owners and registrars of a client, and then the client. Clients of unknown creators are separate
    /// parties, or any one of them could keep a user from all others.
    fn parties_of(&self, client: &DocumentKey) -> Vec<DocumentKey> {
        let creators = self.views().charges.creators_of(client);
        let known = creators.into_iter().filter_map(|creator| match creator {
            Creator::Owner(key) | Creator::Registrar(key) => Some(key),
            Creator::Unknown(_) => None,
        });
        known.chain([client.clone()]).collect()
    }

    /// Returns the tokens and codes of a user. `asking` is a client that is known to exist.
    fn tokens_by_client(&self, user: &DocumentKey, asking: Option<&DocumentKey>) -> BTreeMap<ClientId, Held> {
        let views = self.views();
        let mut by_client: BTreeMap<ClientId, Held> = BTreeMap::new();
        let issued = if user.kind == Kind::User { views.charges.tokens_of_user(user) } else { Vec::new() };
        if issued.is_empty() {
            return by_client;
        }

        let profile = views.entry(user);
        for (origin, bytes) in issued {
            let client = DocumentKey::new(&user.realm, Kind::OAuth2Client, origin.client.as_str());
            let has_client_ended = match views.client_at(&client) {
                Some(entry) => entry.document.generation > origin.client_generation,
                None => asking != Some(&client),
            };
            let has_user_ended = profile.as_ref().is_some_and(|it| it.document.generation > origin.user_generation);

            let held = by_client.entry(origin.client).or_default();
            held.stored += bytes;
            held.ended += if has_client_ended || has_user_ended { bytes } else { 0 };
        }

        if let Some(profile) = profile.filter(|profile| consents::has_withdrawn_any(&profile.document)) {
            for (client, held) in &mut by_client {
                let released = consents::released_bytes(&profile, client.as_str(), views.now());
                held.ended = held.ended.max(released).min(held.stored);
            }
        }
        by_client
    }
}
