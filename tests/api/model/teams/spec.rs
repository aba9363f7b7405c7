//! Who may do what. Change this only together with the manual.

use super::{
    company::{Company, Removed, Stored},
    ops::{Change, Entry, Extent, Group, Object, Owner, Party, Privilege, Restriction, Secret, Team, Write},
};
use crate::model::{
    verdict::{Invariant, Verdict},
    words::words,
};

words! {
    /// Why a request is forbidden. A run must reach each of these.
    Reason {
        Unbound = "the token of a pipeline ends with its binding",
        ReadOnly = "quorate:read changes nothing",
        Plan = "a plan cannot be committed",
        NotAnOwner = "only its owners read and change an object",
        Prefix = "a team creates only objects with its prefix",
        DeletedName = "a team creates a client again only if it owned it, and no administrator deleted or configured it",
        Held = "an owner does not loosen what an administrator has tightened",
        HeldDeletion = "an owner does not delete an object that an administrator has restricted",
        DeletedApi = "a team does not create an API again that an administrator has deleted",
        Removed = "an owner does not add again what an administrator has removed",
        HeldAddress = "an owner does not move requests away from an API with holds",
        NoRule = "a caller gets a token for an API only by a rule",
        NotPublic = "an enforcing API lets a request without a token pass only by a public route",
        RestrictedRoute = "an enforcing API denies what its routes deny, or reserve for users",
        RevokedSecret = "a secret that an administrator has replaced stays invalid",
        Privilege = "only an administrator gives an object a privilege",
        ForeignOwner = "a member adds only its own teams as owners",
        TeamOfPrefix = "only the team with the prefix changes the owning teams, and it stays among them",
        Organization = "only an administrator changes teams, groups and holds",
        Namespace = "a team binds only the workloads of its namespace",
        EndedBinding = "a binding counts only while an owning team has the namespace",
        NoHelpDesk = "only the help desk resets the passwords of others",
        Duties = "the help desk reaches no user with a privilege, a team or an object",
        Restricted = "a suspended client gets no token, and one that needs DPoP gets none without a proof",
    }
}

impl Reason {
    /// Forbids a request for this reason, unless `is_allowed`.
    const fn unless(self, is_allowed: bool) -> Verdict {
        Invariant::Safety.requires(is_allowed, self.text())
    }

    pub const fn forbids(self) -> Verdict {
        self.unless(false)
    }
}

pub fn read(company: &Company, party: Party, stored: &Stored) -> Verdict {
    let is_owner = party == Party::Administrator || company.owns(party, stored);
    authenticate(company, party).and(Reason::NotAnOwner.unless(is_owner))
}

fn authenticate(company: &Company, party: Party) -> Verdict {
    Reason::Unbound.unless(!Party::PIPELINES.contains(&party) || company.bound.contains(&party))
}

pub fn write(company: &Company, write: Write) -> Verdict {
    plan(company, write).and(Reason::ReadOnly.unless(write.by != Party::Inspector))
}

/// A plan accepts what an apply would, also with `quorate:read`.
pub fn plan(company: &Company, write: Write) -> Verdict {
    let Write { by, object, change } = write;
    if by == Party::Administrator {
        return Verdict::Must;
    }
    let Some(stored) = company.objects.get(&object) else {
        return authenticate(company, by).and(create(company, by, object)).and(first_secret(company, write));
    };

    let allowed = match change {
        Change::Create | Change::Tighten(_) | Change::KeepFormerSecrets => Verdict::Must,
        Change::Loosen(restriction) => loosen(stored, restriction),
        Change::Delete => Reason::HeldDeletion.unless(!stored.has_holds()),
        Change::SetEntry(entry, extent) => set_entry(company, by, stored, entry, extent),
        Change::SetHost(true) if !stored.has_host => use_team(company, by, stored).and(restore(stored, Removed::Host)),
        Change::Give(group @ Privilege::ForeignGroup) if is_in_no_team(company, by) => {
            restore(stored, Removed::Privilege(group))
        }
        Change::Give(privilege) => Reason::Privilege.unless(stored.privileges.contains(&privilege)),
        Change::Withdraw(_) | Change::SetHost(_) => Verdict::Must,
        // With `quorate:read`, the response must not depend on the secret.
        Change::SetSecret(_) if by == Party::Inspector => Verdict::Must,
        Change::SetSecret(secret) => Reason::RevokedSecret.unless(stored.accepts_secret(secret)),
        Change::AddOwner(owner) if !stored.owners.contains(&owner) => add_owner(company, by, object, owner),
        Change::RemoveOwner(owner) if stored.owners.contains(&owner) => remove_owner(company, by, object, owner),
        Change::BindWorkload(team) if stored.workload != Some(team) => bind_workload(company, by, object, team),
        Change::AddOwner(_) | Change::RemoveOwner(_) | Change::BindWorkload(_) => Verdict::Must,
    };
    let kept = company.after(write).map_or(Verdict::Must, |next| keep_addresses(stored, &next));

    Verdict::all([read(company, by, stored), allowed, kept])
}

/// What a plan or an apply needs besides [`plan`]: not even an administrator's file restores a held secret.
pub fn file(company: &Company, write: Write) -> Verdict {
    match (write.by, write.change, company.objects.get(&write.object)) {
        (Party::Administrator, Change::SetSecret(secret), Some(stored)) => {
            Reason::RevokedSecret.unless(stored.accepts_secret(secret))
        }
        (Party::Administrator, Change::Create, None) => first_secret(company, write),
        _ => Verdict::Must,
    }
}

/// A new client cannot have a secret that was revoked under its name.
fn first_secret(company: &Company, write: Write) -> Verdict {
    let is_revoked = company.after(write).is_some_and(|new| new.revoked_secrets.contains(&new.secret));

    Reason::RevokedSecret.unless(!is_revoked || write.by == Party::Inspector)
}

/// An administrator's write that adds no hold may also fix the addresses that owners have added.
fn keep_addresses(stored: &Stored, next: &Stored) -> Verdict {
    let dropped = stored.addresses_beyond(next);

    if dropped.is_empty() {
        Verdict::Must
    } else if dropped.is_subset(&stored.later_addresses) {
        Verdict::certain_if(!stored.has_holds())
    } else {
        move_requests(stored)
    }
}

fn create(company: &Company, by: Party, object: Object) -> Verdict {
    let Some(team) = own_team_of_prefix(company, by, object) else { return Reason::Prefix.forbids() };
    let Some(owners) = company.deleted.get(&object) else { return Verdict::Must };

    let reason = if object.is_client() { Reason::DeletedName } else { Reason::DeletedApi };
    reason.unless(owners.contains(&team))
}

fn loosen(stored: &Stored, restriction: Restriction) -> Verdict {
    let begins_to_report = restriction == Restriction::Enforcement && stored.has(restriction);
    let has_held_rule =
        stored.removed.iter().any(|it| matches!(it, Removed::Entry(Entry::Rule, _) | Removed::EndlessRule));
    let restores = begins_to_report && (has_held_rule || stored.has_held_routes());
    let ends_constraint = begins_to_report && stored.held.contains(&Restriction::SenderConstraint);

    Reason::Held.unless(!stored.held.contains(&restriction) && !ends_constraint).and(Reason::Removed.unless(!restores))
}

fn restore(stored: &Stored, part: Removed) -> Verdict {
    Reason::Removed.unless(!stored.removed.contains(&part))
}

/// Two URIs are separate entries, but a narrow rule or route is a part of the broad one.
fn set_entry(company: &Company, by: Party, stored: &Stored, entry: Entry, extent: Extent) -> Verdict {
    let present = stored.extent(entry);
    if extent <= present {
        return Verdict::Must;
    }

    let is_gained = |step: &&Extent| entry.decides_requests() || (present < **step && **step <= extent);
    let restored = Extent::ALL.iter().filter(is_gained).map(|step| restore(stored, Removed::Entry(entry, *step)));

    let is_given = match entry {
        // The URIs are not at a host of the team.
        Entry::RedirectUri => Reason::Privilege.unless(!stored.privileges.contains(&Privilege::ImpliedConsent)),
        Entry::ForwardedGroup if is_in_no_team(company, by) => Verdict::Must,
        Entry::ForwardedGroup | Entry::Resource => use_team(company, by, stored),
        Entry::Export => restore(stored, Removed::DeniedExport),
        Entry::Rule if extent == Extent::Broad => restore(stored, Removed::EndlessRule),
        Entry::Rule | Entry::PublicRoute | Entry::Scope | Entry::Origin => Verdict::Must,
    };
    restored.fold(is_given, Verdict::and)
}

/// Whether a party gives an API a host or a group of the team `hr`.
fn use_team(company: &Company, by: Party, stored: &Stored) -> Verdict {
    let team = Owner::Team(Team::Hr);
    let is_entitled = stored.owners.contains(&team) && company.includes(team, by);

    Invariant::Safety.requires(is_entitled, "only a member of an owning team uses that team's hosts and groups")
}

/// No team's `allowedGroups` limits such an owner.
fn is_in_no_team(company: &Company, party: Party) -> bool {
    !Team::ALL.iter().any(|team| company.includes(Owner::Team(*team), party))
}

fn move_requests(stored: &Stored) -> Verdict {
    Reason::HeldAddress.unless(!stored.has_holds())
}

/// Whether an owner creates an API that takes some requests from `outer`.
pub fn nest(company: &Company, by: Party, outer: &Stored) -> Verdict {
    Verdict::all([authenticate(company, by), use_team(company, by, outer), move_requests(outer)])
}

/// Whether an owner adds a host at which other routes would decide the exports.
pub fn shift(company: &Company, by: Party, stored: &Stored) -> Verdict {
    Verdict::all([
        authenticate(company, by),
        use_team(company, by, stored),
        Reason::Removed.unless(!stored.has_held_routes()),
    ])
}

/// Whether the caller gets a bearer token for an API.
pub fn api_token(stored: &Stored) -> Verdict {
    let has_rule = stored.extent(Entry::Rule) > Extent::Absent;

    Reason::NoRule.unless(has_rule).and(Verdict::certain_if(!stored.has(Restriction::SenderConstraint)))
}

/// Whether a gateway lets a request without a token pass, for a path that the public route has from this extent.
pub fn anonymous_request(stored: &Stored, needed: Extent) -> Verdict {
    Reason::NotPublic.unless(!stored.has(Restriction::Enforcement) || stored.extent(Entry::PublicRoute) >= needed)
}

/// Whether a gateway lets the caller's own token pass for an export.
pub fn export_request(stored: &Stored) -> Verdict {
    if !stored.has(Restriction::Enforcement) {
        return Verdict::Must;
    }

    Verdict::all([
        Reason::RestrictedRoute.unless(stored.extent(Entry::Export) == Extent::Broad),
        Invariant::Safety.requires(!stored.has(Restriction::SenderConstraint), "the API accepts no bearer token"),
    ])
}

fn add_owner(company: &Company, by: Party, object: Object, owner: Owner) -> Verdict {
    Verdict::all([
        Reason::ForeignOwner.unless(is_own_team(company, by, owner)),
        change_team(company, by, object, owner),
        restore(&company.objects[&object], Removed::Owner(owner)),
    ])
}

fn remove_owner(company: &Company, by: Party, object: Object, owner: Owner) -> Verdict {
    if let Owner::Team(_) = owner {
        return change_team(company, by, object, owner);
    }

    let is_in_owning_team = company.objects[&object].owners.iter().any(|other| is_own_team(company, by, *other));
    Invariant::Safety.requires(is_in_owning_team, "only the member of an owning team removes a direct owner")
}

fn change_team(company: &Company, by: Party, object: Object, changed: Owner) -> Verdict {
    let owners = &company.objects[&object].owners;
    let team = own_team_of_prefix(company, by, object);
    Reason::TeamOfPrefix.unless(team.is_some_and(|team| owners.contains(&team) && team != changed))
}

/// The team of the prefix gives a client its workloads. Other owning teams do only if that team is no owner.
fn bind_workload(company: &Company, by: Party, client: Object, team: Team) -> Verdict {
    let stored = &company.objects[&client];
    let of_prefix = client.team_of_prefix().filter(|team| stored.owners.contains(&Owner::Team(*team)));

    let is_responsible = of_prefix.is_none_or(|it| it == team) && company.includes(Owner::Team(team), by);
    Reason::Namespace.unless(is_responsible && has_namespace(company, stored, team))
}

fn has_namespace(company: &Company, stored: &Stored, team: Team) -> bool {
    stored.owners.contains(&Owner::Team(team)) && company.namespaces.contains(&team)
}

fn own_team_of_prefix(company: &Company, party: Party, object: Object) -> Option<Owner> {
    object.team_of_prefix().map(Owner::Team).filter(|team| company.includes(*team, party))
}

fn is_own_team(company: &Company, party: Party, owner: Owner) -> bool {
    matches!(owner, Owner::Team(_)) && company.includes(owner, party)
}

pub fn reorganize(by: Party) -> Verdict {
    Reason::Organization.unless(by == Party::Administrator)
}

pub fn reset_password(company: &Company, by: Party, user: Party) -> Verdict {
    if by == Party::Administrator {
        return Verdict::Must;
    }

    let is_help_desk = |party| company.includes(Owner::Group(Group::Support), party);
    let is_owner = company.objects.values().any(|stored| company.owns(user, stored));

    let has_duties = is_help_desk(user) || !is_in_no_team(company, user) || is_owner;
    Reason::NoHelpDesk.unless(is_help_desk(by)).and(Reason::Duties.unless(!has_duties))
}

/// Whether a client gets a bearer token with this secret.
pub fn token(stored: &Stored, secret: Secret) -> Verdict {
    let is_current = secret == stored.secret;

    Verdict::all([
        Reason::RevokedSecret.unless(stored.accepts_secret(secret) || stored.former_secret == Some(secret)),
        bearer_token(stored),
        Invariant::Safety.requires(is_current || stored.keeps_former_secret, "it is not the client's secret"),
        Verdict::certain_if(is_current),
    ])
}

/// Whether a client's workload in the namespace of this team gets a bearer token.
pub fn workload_token(company: &Company, stored: &Stored, team: Team) -> Verdict {
    Verdict::all([
        bearer_token(stored),
        Invariant::Safety.requires(stored.workload == Some(team), "the workload is not bound"),
        Reason::EndedBinding.unless(has_namespace(company, stored, team)),
    ])
}

fn bearer_token(stored: &Stored) -> Verdict {
    Reason::Restricted.unless(!stored.has(Restriction::Suspension) && !stored.has(Restriction::Dpop))
}
