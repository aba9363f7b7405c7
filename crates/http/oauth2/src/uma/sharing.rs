//! Changes that users make: share, restrict, withdraw, approve, deny. The REST API and the account page both use them.

use super::{
    notice::{self, Notification},
    policies::ShareRules,
    store::{UmaStore, size},
};
use quorate_app::{
    app::{AppState, Purpose},
    state::{
        principal::{addressed_user, name_of_user, resolve_user},
        records::uma::{
            Relation,
            resource::{ProtectedResource, Scopes, Share, SharingEventType},
        },
    },
};
use quorate_base::boxed;
use quorate_crest::Error;
use quorate_raft::RealmPath;
use quorate_tokens::settings::uma::{UNSUPPORTED, UmaSettings};
use serde_json::Value;
use std::sync::Arc;

/// Maximum number of the owner's shares of a resource. The same number can be passed on by others.
pub const MAX_SHARES: usize = 100;

/// Maximum size of either group of shares, in bytes.
const MAX_SHARES_BYTES: usize = 32 << 10;

/// Maximum number of other users' resources that a list looks at.
const MAX_LISTED: usize = 2000;

/// Time for which a denied party cannot ask again, milliseconds.
const DENIAL_MS: u64 = 86_400_000;

/// Maximum number of denials that a resource remembers.
const MAX_DENIALS: usize = 100;

/// Message for a share with somebody who does not exist. A later user of that name would inherit it.
pub const UNKNOWN_USER: &str = "The subject is no user of this realm: check the user name";

/// Returns the error for a resource that does not exist, or that the user may not see.
pub fn no_resource(id: &str) -> Error {
    Error::new(404, format!("No resource set with id, {id}, found."))
}

/// Returns the error for a request that is not open, or not for this owner.
pub fn no_request(id: &str) -> Error {
    Error::new(404, format!("Pending request, {id}, not found"))
}

fn listed<'s>(scopes: impl IntoIterator<Item = &'s String>) -> String {
    scopes.into_iter().map(String::as_str).collect::<Vec<_>>().join(", ")
}

/// A user who shares resources. The caller has checked that the request may act for this user.
pub struct Sharer<'s> {
    /// Resources of the realm.
    pub store: UmaStore<'s>,
    /// Id of the user's document.
    pub user: String,
    settings: Arc<UmaSettings>,
}

impl<'s> Sharer<'s> {
    /// Finds a user.
    ///
    /// # Errors
    /// 404 for an unknown user, and in a realm without UMA.
    pub fn of(app: &'s AppState, realm: &'s RealmPath, name: &str) -> Result<Self, Error> {
        let settings = UmaSettings::of(app, realm).ok_or_else(|| Error::new(404, UNSUPPORTED))?;
        let key = addressed_user(app.views(), realm, name);
        app.views().entry(&key).ok_or_else(Error::not_found)?;
        Ok(Self { store: UmaStore::of(app, realm), user: key.id.to_string(), settings })
    }

    /// Returns the rules for which shares count now.
    pub fn rules(&self) -> ShareRules<'static> {
        ShareRules::current(self.store, &self.settings, None)
    }

    /// Whether the user owns the resource, holds one of its scopes, or has passed one on.
    pub fn sees(&self, resource: &ProtectedResource) -> bool {
        let user = &self.user;
        resource.owner == *user || resource.has_policy_of(user) || !self.rules().held(resource, user).is_empty()
    }

    /// Returns a resource that the user sees.
    pub fn find(&self, id: &str) -> Option<ProtectedResource> {
        self.store.find(id).filter(|resource| self.sees(resource))
    }

    /// Returns the user's own resources.
    pub fn owned(&self) -> impl Iterator<Item = ProtectedResource> {
        self.store.related(Relation::Owner, &self.user)
    }

    /// Returns the resources that the user sees.
    pub fn visible(&self) -> impl Iterator<Item = ProtectedResource> {
        let of_others = self.store.related(Relation::Party, &self.user).take(MAX_LISTED);
        self.owned().chain(of_others.filter(|resource| self.sees(resource)))
    }

    /// Returns the id of the user whom a name or universal id means.
    ///
    /// # Errors
    /// 400 if there is none.
    pub fn subject(&self, name: &str) -> Result<String, Error> {
        let (views, realm) = (self.store.app.views(), self.store.realm);
        let key = resolve_user(views, realm, name.trim());
        let key = key.filter(|key| views.entry(key).is_some()).ok_or_else(|| Error::bad_request(UNKNOWN_USER))?;
        Ok(key.id.to_string())
    }

    /// Returns the present name of the user `id` in lower case, as resources show it.
    pub fn name_of(&self, id: &str) -> String {
        name_of_user(self.store.app.views(), self.store.realm, id).to_lowercase()
    }

    /// Changes a resource that the user sees, within the limits, and records a change of shares in its history.
    ///
    /// # Errors
    /// Those of `make`; 404; 400 beyond the limits; 503.
    pub async fn change<T>(
        &self,
        id: &str,
        purpose: Purpose,
        mut make: impl FnMut(&mut ProtectedResource) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let payer = self.store.payer(&self.user);
        let changed = self.store.change(id, &payer, purpose, |resource| {
            if !self.sees(resource) {
                return Err(no_resource(id));
            }
            let former = resource.clone();
            let made = make(resource)?;
            self.conclude(&former, resource).map(|()| made)
        });
        changed.await?.ok_or_else(|| no_resource(id))
    }

    fn conclude(&self, former: &ProtectedResource, next: &mut ProtectedResource) -> Result<(), Error> {
        if next.shares == former.shares {
            return Ok(());
        }
        let in_group = |share: &&Share| (share.by == next.owner) == (self.user == next.owner);
        let group: Vec<&Share> = next.shares.iter().filter(in_group).collect();
        if group.len() > MAX_SHARES || size(&group) > MAX_SHARES_BYTES {
            return Err(Error::bad_request("The resource has too many shares, or too large ones: withdraw one first"));
        }
        let event = if former.has_policy_of(&self.user) { SharingEventType::Changed } else { SharingEventType::Shared };
        next.record(event, &self.user, self.store.now());
        Ok(())
    }

    /// Sets the scopes that the user shares with another; none withdraws the share. Its restrictions stay.
    ///
    /// # Errors
    /// 400 for a scope that the resource lacks, 403 for a new one that the user may not share.
    pub fn set(&self, resource: &mut ProtectedResource, with: &str, scopes: &Scopes) -> Result<(), Error> {
        if !scopes.iter().all(|scope| resource.scopes.contains_key(scope)) {
            let (defined, wanted) = (listed(&resource.description.resource_scopes), listed(scopes));
            let description =
                format!("Defined Resource Set scopes, [{defined}], do not contain requested scopes, [{wanted}]");
            return Err(Error::bad_request(description));
        }
        let is_it = |share: &Share| share.by == self.user && share.with == with;
        let dated =
            resource.dated(scopes, resource.shares.iter().find(|share| is_it(share)).map(|share| &share.scopes));
        let added: Scopes =
            dated.iter().filter(|(_, since)| **since > resource.serial).map(|(it, _)| it.clone()).collect();
        if self.user != resource.owner && !added.is_subset(&self.rules().shareable(resource, &self.user)) {
            return Err(Error::new(
                403,
                "You cannot pass these scopes on: ask the owner of the resource to share them",
            ));
        }
        let now = self.store.now();
        match resource.shares.iter_mut().find(|share| is_it(share)) {
            _ if dated.is_empty() => resource.shares.retain(|share| !is_it(share)),
            Some(share) if share.scopes == dated => return Ok(()),
            Some(share) => (share.scopes, share.modified) = (dated, now),
            None => {
                let (by, with) = (self.user.clone(), with.to_owned());
                resource.shares.push(Share {
                    by,
                    with,
                    scopes: dated,
                    active: true,
                    condition: None,
                    created: now,
                    modified: now,
                });
            }
        }
        if self.user == resource.owner {
            resource.requests.retain(|request| request.party != with || !request.scopes.is_subset(scopes));
            resource.denials.retain(|party, _| party != with || added.is_empty());
        }
        Ok(())
    }

    /// Adds scopes to a share. One that has expired or is inactive is replaced.
    ///
    /// # Errors
    /// As [`set`](Self::set).
    pub fn extend(&self, resource: &mut ProtectedResource, with: &str, scopes: &Scopes) -> Result<(), Error> {
        let is_it = |share: &Share| share.by == self.user && share.with == with;
        resource.shares.retain(|share| !is_it(share) || share.applies(self.store.now(), None));
        let former = resource.shares.iter().filter(|share| is_it(share)).flat_map(|share| share.scopes.keys());
        let all = former.chain(scopes).cloned().collect();
        self.set(resource, with, &all)
    }

    /// Sets the restrictions of a share. A change makes it a new share, so that lifting one revives no RPT (G3).
    pub fn restrict(&self, resource: &mut ProtectedResource, with: &str, active: bool, condition: Option<Value>) {
        let share = resource.shares.iter_mut().find(|share| share.by == self.user && share.with == with);
        if let Some(share) = share.filter(|share| share.active != active || share.condition != condition) {
            share.scopes.values_mut().for_each(|since| *since = resource.serial + 1);
            (share.active, share.condition, share.modified) = (active, condition, self.store.now());
        }
    }

    /// Whether the user may withdraw a share: its author and the owner may.
    pub fn controls(&self, owner: &str, share: &Share) -> bool {
        self.user == owner || self.user == share.by
    }

    /// Withdraws all shares that the user has made.
    pub fn withdraw_all(&self, resource: &mut ProtectedResource) {
        resource.shares.retain(|share| share.by != self.user);
        resource.keeps_policy &= self.user != resource.owner;
    }

    /// Approves a request for `scopes`, or for those that it names. With no scopes at all, this denies it. Of two answers
    /// to one request, one counts.
    ///
    /// # Errors
    /// 404 unless it is an open request for a resource of the user; see also [`set`](Self::set).
    #[boxed(?Send)]
    pub async fn answer(&self, resource: &str, request: &str, scopes: Option<&Scopes>) -> Result<(), Error> {
        let purpose = if scopes.is_some_and(Scopes::is_empty) { Purpose::EndAccess } else { Purpose::Add };
        let approved = self.change(resource, purpose, |resource| {
            let at = resource.requests.iter().position(|open| open.id == request && resource.owner == self.user);
            let asked = resource.requests.remove(at.ok_or_else(|| no_request(request))?);
            let (scopes, now) = (scopes.unwrap_or(&asked.scopes), self.store.now());
            if scopes.is_empty() {
                resource.record(SharingEventType::Denied, &asked.party, now);
                resource.denials.retain(|_, until| *until > now);
                if resource.denials.len() < MAX_DENIALS {
                    resource.denials.insert(asked.party, now + DENIAL_MS);
                }
                return Ok(None);
            }
            self.extend(resource, &asked.party, scopes)?;
            resource.record(SharingEventType::Approved, &asked.party, now);
            Ok(Some((asked.party, resource.clone())))
        });
        if let Some((party, resource)) = approved.await? {
            notice::send(self.store, &self.settings, Notification::Approved, &resource, &party).await;
        }
        Ok(())
    }
}
