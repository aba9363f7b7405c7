//! The state of the model. It records what the driver did, and nothing that the server reported.

use super::ops::{Change, Entry, Extent, Group, Object, Owner, Party, Privilege, Restriction, Secret, Team, Write};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone)]
pub struct Company {
    pub users: BTreeSet<(Group, Party)>,
    pub members: BTreeSet<(Team, Owner)>,
    /// Pipelines that have a workload binding.
    pub bound: BTreeSet<Party>,
    /// Teams that may bind the workloads of their namespace.
    pub namespaces: BTreeSet<Team>,
    pub objects: BTreeMap<Object, Stored>,
    /// For each deleted object whose name is not free, the owners who may create it again.
    pub deleted: BTreeMap<Object, BTreeSet<Owner>>,
    /// The last state of each deleted object. The next client with its name inherits its past secrets.
    predecessors: BTreeMap<Object, Stored>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Stored {
    pub owners: BTreeSet<Owner>,
    has_had_owners: bool,
    /// The restrictions that are on.
    pub restrictions: BTreeSet<Restriction>,
    /// Those of them that an administrator has decided.
    pub held: BTreeSet<Restriction>,
    /// The namespace of the workload that an owner has bound.
    pub workload: Option<Team>,
    pub privileges: BTreeSet<Privilege>,
    pub secret: Secret,
    /// Secrets that an administrator has replaced.
    pub revoked_secrets: BTreeSet<Secret>,
    /// The replaced secret that still works.
    pub former_secret: Option<Secret>,
    /// Secrets that have ended since the last suspension, oldest first.
    ended_secrets: Vec<Secret>,
    pub keeps_former_secret: bool,
    entries: BTreeMap<Entry, Extent>,
    pub removed: BTreeSet<Removed>,
    pub has_host: bool,
    /// The addresses that an owner has added since the latest hold.
    pub later_addresses: BTreeSet<Address>,
}

/// A host or resource of an API.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Address {
    Host,
    ForeignHost,
    Resource(Extent),
}

/// Something that an administrator has taken from an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Removed {
    Entry(Entry, Extent),
    /// The exports of an API that it has created with a denial of them.
    DeniedExport,
    /// The end of a rule that it has added.
    EndlessRule,
    Host,
    Privilege(Privilege),
    Owner(Owner),
}

impl Stored {
    fn new(object: Object) -> Self {
        let owner = object.team_of_prefix();

        Self {
            owners: owner.map(Owner::Team).into_iter().collect(),
            restrictions: BTreeSet::new(),
            held: BTreeSet::new(),
            workload: None,
            has_had_owners: owner.is_some(),
            privileges: BTreeSet::new(),
            secret: Secret::First,
            revoked_secrets: BTreeSet::new(),
            former_secret: None,
            ended_secrets: Vec::new(),
            keeps_former_secret: false,
            entries: object.entries().iter().map(|entry| (*entry, Extent::Narrow)).collect(),
            removed: BTreeSet::new(),
            has_host: object == Object::HrApi,
            later_addresses: BTreeSet::new(),
        }
    }

    pub fn has(&self, restriction: Restriction) -> bool {
        self.restrictions.contains(&restriction)
    }

    pub fn extent(&self, entry: Entry) -> Extent {
        self.entries.get(&entry).copied().unwrap_or(Extent::Absent)
    }

    /// Revoked secrets do not count, because they outlast a deletion.
    pub fn has_holds(&self) -> bool {
        !self.held.is_empty() || !self.removed.is_empty()
    }

    /// Whether an administrator has taken requests from the routes.
    pub fn has_held_routes(&self) -> bool {
        let is_of_routes =
            |it: &Removed| matches!(it, Removed::DeniedExport | Removed::Entry(Entry::Export | Entry::PublicRoute, _));

        self.removed.iter().any(is_of_routes)
    }

    fn set_entry(&mut self, by: Party, entry: Entry, extent: Extent) {
        let former = self.extent(entry);
        self.entries.insert(entry, extent);
        if by != Party::Administrator {
            return;
        }

        // A restriction of routes ends only with exactly the former routes.
        if entry == Entry::Export {
            self.removed.remove(&Removed::Entry(entry, extent));
            self.removed.retain(|it| *it != Removed::DeniedExport || extent == Extent::Absent);
            self.removed.extend((extent < former).then_some(Removed::Entry(entry, former)));
            return;
        }

        if entry == Entry::Rule && extent > former {
            set_presence(&mut self.removed, Removed::EndlessRule, extent == Extent::Narrow);
        }
        for step in Extent::ALL.iter().filter(|step| **step <= former.max(extent)) {
            set_presence(&mut self.removed, Removed::Entry(entry, *step), *step > extent);
        }
    }

    /// Returns the parts of it, other than entries, whose removal is held.
    fn holdable(&self) -> BTreeSet<Removed> {
        let is_list_entry = |it: &&Privilege| matches!(it, Privilege::ForeignHost | Privilege::ForeignGroup);
        let privileges = self.privileges.iter().filter(is_list_entry).map(|it| Removed::Privilege(*it));
        let teams = self.owners.iter().filter(|it| matches!(it, Owner::Team(_))).map(|it| Removed::Owner(*it));

        privileges.chain(teams).chain(self.has_host.then_some(Removed::Host)).collect()
    }

    /// Notes what an administrator has taken from `former`, or given back.
    fn note_removals(&mut self, object: Object, former: &Self) {
        let present = self.holdable();
        let can_add_teams = object.team_of_prefix().is_some_and(|team| self.owners.contains(&Owner::Team(team)));
        let is_held = |it: &Removed| former.has_had_owners && (can_add_teams || !matches!(it, Removed::Owner(_)));

        self.removed.extend(former.holdable().into_iter().filter(is_held));
        self.removed.retain(|removed| !present.contains(removed));
    }

    /// Returns the addresses that it has and `other` does not.
    pub fn addresses_beyond(&self, other: &Self) -> BTreeSet<Address> {
        &self.addresses() - &other.addresses()
    }

    fn addresses(&self) -> BTreeSet<Address> {
        let resources = Extent::ALL.iter().filter(|it| (Extent::Narrow..=self.extent(Entry::Resource)).contains(it));
        let host = self.has_host.then_some(Address::Host);
        let foreign_host = self.privileges.contains(&Privilege::ForeignHost).then_some(Address::ForeignHost);

        resources.map(|it| Address::Resource(*it)).chain(host).chain(foreign_host).collect()
    }

    /// A new hold also covers the addresses that owners have added.
    fn note_addresses(&mut self, by: Party, former: &Self) {
        if by != Party::Administrator && former.has_holds() {
            self.later_addresses.extend(self.addresses_beyond(former));
        }
        if !self.held.is_subset(&former.held) || !self.removed.is_subset(&former.removed) {
            self.later_addresses.clear();
        }

        self.later_addresses = &self.later_addresses & &self.addresses();
    }

    fn tighten(&mut self, by: Party, restriction: Restriction) {
        let is_change = self.restrictions.insert(restriction);
        if is_change && by == Party::Administrator {
            self.held.insert(restriction);
        }
    }

    fn loosen(&mut self, restriction: Restriction) {
        self.restrictions.remove(&restriction);
        self.held.remove(&restriction);
    }

    /// An administrator hands an object over with its restrictions, except for those that are defaults.
    fn add_owner(&mut self, owner: Owner) {
        if !self.has_had_owners {
            self.held.extend(self.restrictions.iter().filter(|it| **it != Restriction::Enforcement));
        }
        self.owners.insert(owner);
        self.has_had_owners = true;
    }

    fn set_secret(&mut self, by: Party, secret: Secret) {
        if secret == self.secret {
            return;
        }

        self.end_former_secret(by);
        self.former_secret = Some(self.secret);
        self.secret = secret;

        if by == Party::Administrator || !self.keeps_former_secret {
            self.end_former_secret(by);
        }
    }

    fn end_former_secret(&mut self, by: Party) {
        let Some(ended) = self.former_secret.take() else { return };

        self.ended_secrets.push(ended);
        if by == Party::Administrator {
            self.revoked_secrets.insert(ended);
        }
    }

    /// Records that an administrator has written a suspended client without a file.
    pub fn revoke_ended_secrets(&mut self) {
        self.revoked_secrets.extend(self.ended_secrets.drain(..).rev().take(5));
    }

    /// Whether an owner or a file may send this secret.
    pub fn accepts_secret(&self, secret: Secret) -> bool {
        secret == self.secret || !self.revoked_secrets.contains(&secret)
    }
}

impl Company {
    /// Returns the teams and groups with which each case starts.
    pub fn new() -> Self {
        Self {
            users: BTreeSet::from([
                (Group::HrDevelopers, Party::Hana),
                (Group::ShopDevelopers, Party::Sam),
                (Group::Contractors, Party::Kim),
                (Group::Support, Party::Desk),
            ]),
            members: BTreeSet::from([
                (Team::Hr, Owner::Group(Group::HrDevelopers)),
                (Team::Hr, Owner::Pipeline(Party::Deployer)),
                (Team::Hr, Owner::Pipeline(Party::Inspector)),
                (Team::Shop, Owner::Group(Group::ShopDevelopers)),
            ]),
            bound: Party::PIPELINES.iter().copied().collect(),
            namespaces: Team::ALL.iter().copied().collect(),
            objects: BTreeMap::new(),
            deleted: BTreeMap::new(),
            predecessors: BTreeMap::new(),
        }
    }

    /// Whether a party is this owner, or in it.
    pub fn includes(&self, owner: Owner, party: Party) -> bool {
        match owner {
            Owner::Team(team) => self.members_of(team).any(|member| self.includes(member, party)),
            Owner::Group(group) => self.users.contains(&(group, party)),
            Owner::Pipeline(pipeline) => pipeline == party,
        }
    }

    pub fn members_of(&self, team: Team) -> impl Iterator<Item = Owner> {
        self.members.iter().filter(move |(of, _)| *of == team).map(|(_, member)| *member)
    }

    pub fn owns(&self, party: Party, stored: &Stored) -> bool {
        stored.owners.iter().any(|owner| self.includes(*owner, party))
    }

    /// Returns the object as a write would leave it, or `None` if it would not exist.
    pub fn after(&self, Write { by, object, change }: Write) -> Option<Stored> {
        if change == Change::Create {
            let mut new = Stored::new(object);
            if by == Party::Administrator && object == Object::HrApi {
                new.entries.insert(Entry::Export, Extent::Absent);
                new.removed.extend([Removed::DeniedExport, Removed::EndlessRule]);
            }
            if let Some(last) = self.predecessors.get(&object).filter(|_| object.is_client()) {
                new.revoked_secrets.clone_from(&last.revoked_secrets);
                new.ended_secrets.clone_from(&last.ended_secrets);
                new.ended_secrets.extend(last.former_secret.into_iter().chain([last.secret]));
            }
            return Some(new);
        }

        let former = self.objects.get(&object)?;
        let mut next = former.clone();
        match change {
            Change::Delete => return None,
            Change::Create => {}
            Change::Give(privilege) => _ = next.privileges.insert(privilege),
            Change::Withdraw(privilege) => _ = next.privileges.remove(&privilege),
            Change::Tighten(restriction) => next.tighten(by, restriction),
            Change::Loosen(restriction) => next.loosen(restriction),
            Change::AddOwner(owner) => next.add_owner(owner),
            Change::BindWorkload(team) => next.workload = Some(team),
            Change::RemoveOwner(owner) => _ = next.owners.remove(&owner),
            Change::SetSecret(secret) => next.set_secret(by, secret),
            Change::SetEntry(entry, extent) => next.set_entry(by, entry, extent),
            Change::SetHost(has_host) => next.has_host = has_host,
            Change::KeepFormerSecrets => next.keeps_former_secret = true,
        }

        if next.has(Restriction::Suspension) {
            next.end_former_secret(by);
        }
        if by == Party::Administrator {
            next.note_removals(object, former);
        }
        if by == Party::Administrator && next.has(Restriction::Suspension) {
            next.held.insert(Restriction::Suspension);
        }
        next.note_addresses(by, former);
        Some(next)
    }

    /// Whether all that a write does is to hold a suspension. An apply then writes nothing.
    pub fn only_holds(&self, write: Write) -> bool {
        let versions = self.objects.get(&write.object).zip(self.after(write));

        versions
            .is_some_and(|(former, next)| *former != next && *former == Stored { held: former.held.clone(), ..next })
    }

    pub fn record(&mut self, write: Write) {
        if let Some(next) = self.after(write) {
            self.objects.insert(write.object, next);
            self.deleted.remove(&write.object);
        } else if let Some(last) = self.objects.remove(&write.object)
            && (write.object.is_client() || write.by == Party::Administrator)
        {
            self.predecessors.insert(write.object, last.clone());

            let is_configured = last.privileges.contains(&Privilege::ImpliedConsent);
            let owners = if write.by == Party::Administrator || is_configured { BTreeSet::new() } else { last.owners };
            self.deleted.insert(write.object, owners);
        }
    }

    /// Records that a team or group was deleted. A successor with its name inherits nothing.
    pub fn forget(&mut self, owner: Owner) {
        self.members.retain(|(_, member)| *member != owner);
        for owners in self.objects.values_mut().map(|stored| &mut stored.owners).chain(self.deleted.values_mut()) {
            owners.remove(&owner);
        }
    }
}

/// Adds an element to a set, or removes it.
pub fn set_presence<T: Ord>(set: &mut BTreeSet<T>, element: T, is_present: bool) {
    if is_present {
        set.insert(element);
    } else {
        set.remove(&element);
    }
}
