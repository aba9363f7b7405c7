//! Access rights for the REST API. Denied by default: what no row below grants is allowed only for `amAdmin`.
//!
//! | topic                                                | here                                 |
//! |------------------------------------------------------|--------------------------------------|
//! | `amAdmin` has all rights in all realms               | `quorate_app::identity::caller`      |
//! | privileges, held by groups of a realm                | [`Privilege`], [`Privileges`]        |
//! | privileges of all authenticated users                | [`held`]                             |
//! | effective in the realm of the login and below it     | `quorate_app::identity::caller`      |
//! | rights granted by each privilege                     | `GRANTS`                             |
//! | right that a request needs                           | `quorate_crest::permissions`        |
//! | an unknown action is rejected                        | `quorate_crest::permissions`        |
//! | agents may evaluate, in any realm                    | `quorate_app::identity::caller`      |
//! | every policy privilege allows reading the catalogues | `GRANTS`, [`Endpoint::is_catalogue`] |
//! | nobody can modify a user who has more privileges     | `quorate_app::identity::caller`      |
//!
//! A caller's privileges are looked up for every request, after the read barrier, from the user's groups. The
//! privileges of a group are compiled once per revision. Removing a privilege takes effect on every node with that
//! write; the session stays valid.

use crate::{groups::ids::EVERYBODY, principal::syntax, views::Views};
use quorate_raft::{DocumentKey, Kind, RealmPath, sessions::SessionData};
use std::sync::Arc;

macro_rules! privileges {
    ($($(#[$doc:meta])* $name:ident),+ $(,)?) => {
        /// Privilege that a group can have. The names are those used in REST.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Privilege {
            $($(#[$doc])* $name,)+
        }

        impl Privilege {
            /// All privileges: those of AM in its order, and then the extensions.
            pub const ALL: [Self; 24] = [$(Self::$name),+];

            /// Returns the name used in REST.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$name => stringify!($name),)+
                }
            }
        }
    };
}

privileges! {
    /// Everything in the realm.
    RealmAdmin,
    /// Managing APIs, policies, policy sets and resource types, but not evaluating policies.
    PolicyAdmin,
    /// Reading realms.
    RealmReadAccess,
    /// Managing agents and clients.
    AgentAdmin,
    /// SAML 2.0 and WS-Federation metadata. Not supported here, so it grants nothing.
    FederationAdmin,
    /// AM's logging service. Not supported here, so it grants nothing.
    LogAdmin,
    /// Like `LogAdmin`.
    LogRead,
    /// Like `LogAdmin`.
    LogWrite,
    /// Evaluating policies.
    EntitlementRestAccess,
    /// Reading policies.
    PrivilegeRestReadAccess,
    /// Reading and writing policies.
    PrivilegeRestAccess,
    /// Reading policy sets.
    ApplicationReadAccess,
    /// Reading and writing policy sets.
    ApplicationModifyAccess,
    /// Reading resource types.
    ResourceTypeReadAccess,
    /// Reading and writing resource types.
    ResourceTypeModifyAccess,
    /// Reading the catalogue of application types.
    ApplicationTypesReadAccess,
    /// Reading the catalogue of condition types.
    ConditionTypesReadAccess,
    /// Reading the catalogue of subject types.
    SubjectTypesReadAccess,
    /// Reading the catalogue of decision combiners.
    DecisionCombinersReadAccess,
    /// Reading the names of profile attributes.
    SubjectAttributesReadAccess,
    /// Reading and changing properties of other users' sessions.
    SessionPropertyModifyAccess,
    /// Managing caches. There are none here, so it grants nothing.
    CacheAdmin,
    /// Reading what `RealmAdmin` reads, and explaining decisions. An extension.
    ReadOnlyAdmin,
    /// Reading users, and helping those without privileges: locks, passwords, devices and sessions. An extension.
    HelpDesk,
}

impl Privilege {
    /// Whether AM lacks it. Such a privilege needs format level 5, and is shown only in groups that have it.
    pub const fn is_extension(self) -> bool {
        matches!(self, Self::ReadOnlyAdmin | Self::HelpDesk)
    }

    /// Parses the name of a privilege; case-sensitive.
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|privilege| privilege.name() == name)
    }
}

/// A set of privileges.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Privileges(u32);

impl Privileges {
    /// No privilege.
    pub const NONE: Self = Self(0);

    /// All privileges.
    pub const ALL: Self = Self((1 << Privilege::ALL.len()) - 1);

    /// Whether the set contains `privilege`.
    pub const fn has(self, privilege: Privilege) -> bool {
        self.0 & (1 << privilege as u32) != 0
    }

    /// Returns the union with `other`.
    #[must_use]
    pub const fn and(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// Returns the set without `other`.
    #[must_use]
    pub const fn without(self, other: Self) -> Self {
        Self(self.0 & !other.0)
    }

    /// Whether the set is empty.
    pub const fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// Whether their holder counts as an administrator for the limits of memory and disk.
    pub const fn make_administrator(self) -> bool {
        self.has(Privilege::RealmAdmin) || self.has(Privilege::PolicyAdmin) || self.has(Privilege::AgentAdmin)
    }

    /// Returns the set with implied privileges: an administrator of the realm has all of them.
    #[must_use]
    pub const fn implied(self) -> Self {
        if self.has(Privilege::RealmAdmin) { Self::ALL } else { self }
    }
}

impl FromIterator<Privilege> for Privileges {
    fn from_iter<I: IntoIterator<Item = Privilege>>(privileges: I) -> Self {
        Self(privileges.into_iter().fold(0, |bits, privilege| bits | 1 << privilege as u32))
    }
}

/// Group of REST resources that share the same privileges. Each resource declares its endpoint once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Endpoint {
    /// Resources for administrators of the realm only: `realm-config`, `scripts` and, in the top-level realm,
    /// `global-config`. The default for resources that declare nothing else.
    Configuration,
    /// `teams`, `groups` and `workload-issuers`: for administrators of the realm, and for its platform clients.
    Platform,
    /// `users`
    Users,
    /// `realm-config/agents`
    Agents,
    /// `realms`, `global-config/realms`
    Realms,
    /// Properties of sessions.
    SessionProperties,
    /// `apis`
    Apis,
    /// `policies`
    Policies,
    /// `applications`
    Applications,
    /// `resourcetypes`
    ResourceTypes,
    /// `applicationtypes`
    ApplicationTypes,
    /// `conditiontypes`
    ConditionTypes,
    /// `subjecttypes`
    SubjectTypes,
    /// `decisioncombiners`
    DecisionCombiners,
    /// `subjectattributes`
    SubjectAttributes,
}

impl Endpoint {
    /// All endpoints.
    pub const ALL: [Self; 15] = [
        Self::Configuration,
        Self::Platform,
        Self::Users,
        Self::Agents,
        Self::Realms,
        Self::SessionProperties,
        Self::Apis,
        Self::Policies,
        Self::Applications,
        Self::ResourceTypes,
        Self::ApplicationTypes,
        Self::ConditionTypes,
        Self::SubjectTypes,
        Self::DecisionCombiners,
        Self::SubjectAttributes,
    ];

    /// Whether this is a catalogue of the policy engine. Catalogues contain no secrets and are needed to use the other
    /// endpoints.
    pub const fn is_catalogue(self) -> bool {
        matches!(
            self,
            Self::ApplicationTypes
                | Self::ConditionTypes
                | Self::SubjectTypes
                | Self::DecisionCombiners
                | Self::SubjectAttributes
        )
    }

    /// Whether the privilege layer knows all actions of the resource, so that it rejects unknown ones for every caller.
    pub const fn knows_every_action(self) -> bool {
        matches!(self, Self::Policies)
    }
}

/// Right that a request needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Right {
    /// Reading.
    Read,
    /// Writing.
    Modify,
    /// Evaluating policies.
    Evaluate,
    /// Explaining decisions, or evaluating for other subjects. An extension of this server. It reveals the content of
    /// policies, so the right to evaluate does not include it.
    Explain,
    /// Locking and unlocking users, and resetting their passwords, devices and sessions. An extension.
    Support,
}

const READ: &[Right] = &[Right::Read];
const WRITE: &[Right] = &[Right::Read, Right::Modify];

/// Rights granted by each privilege. `RealmAdmin` and `ReadOnlyAdmin` are missing, because they apply everywhere.
const GRANTS: &[(Privilege, Endpoint, &[Right])] = &[
    (Privilege::PolicyAdmin, Endpoint::Apis, &[Right::Read, Right::Modify, Right::Explain]),
    (Privilege::PolicyAdmin, Endpoint::Policies, &[Right::Read, Right::Modify, Right::Explain]),
    (Privilege::PolicyAdmin, Endpoint::Applications, WRITE),
    (Privilege::PolicyAdmin, Endpoint::ResourceTypes, WRITE),
    (Privilege::PolicyAdmin, Endpoint::SessionProperties, WRITE),
    (Privilege::PolicyAdmin, Endpoint::Realms, READ),
    (Privilege::RealmReadAccess, Endpoint::Realms, READ),
    (Privilege::AgentAdmin, Endpoint::Agents, WRITE),
    (Privilege::EntitlementRestAccess, Endpoint::Policies, &[Right::Evaluate]),
    (Privilege::PrivilegeRestReadAccess, Endpoint::Policies, READ),
    (Privilege::PrivilegeRestAccess, Endpoint::Policies, WRITE),
    (Privilege::ApplicationReadAccess, Endpoint::Applications, READ),
    (Privilege::ApplicationModifyAccess, Endpoint::Applications, WRITE),
    (Privilege::ResourceTypeReadAccess, Endpoint::ResourceTypes, READ),
    (Privilege::ResourceTypeModifyAccess, Endpoint::ResourceTypes, WRITE),
    (Privilege::SessionPropertyModifyAccess, Endpoint::SessionProperties, WRITE),
    (Privilege::HelpDesk, Endpoint::Users, &[Right::Read, Right::Support]),
];

/// Privileges of the policy service. Each of them allows reading the catalogues.
const POLICY_PRIVILEGES: [Privilege; 13] = [
    Privilege::PolicyAdmin,
    Privilege::EntitlementRestAccess,
    Privilege::PrivilegeRestReadAccess,
    Privilege::PrivilegeRestAccess,
    Privilege::ApplicationReadAccess,
    Privilege::ApplicationModifyAccess,
    Privilege::ResourceTypeReadAccess,
    Privilege::ResourceTypeModifyAccess,
    Privilege::ApplicationTypesReadAccess,
    Privilege::ConditionTypesReadAccess,
    Privilege::SubjectTypesReadAccess,
    Privilege::DecisionCombinersReadAccess,
    Privilege::SubjectAttributesReadAccess,
];

impl Privileges {
    /// Whether the privileges grant `right` at `endpoint`.
    pub fn grant(self, endpoint: Endpoint, right: Right) -> bool {
        let is_reading = matches!(right, Right::Read | Right::Explain);
        if self.has(Privilege::RealmAdmin) || (is_reading && self.has(Privilege::ReadOnlyAdmin)) {
            return true;
        }
        if endpoint.is_catalogue() && right == Right::Read {
            return POLICY_PRIVILEGES.into_iter().any(|privilege| self.has(privilege));
        }
        GRANTS.iter().any(|&(privilege, at, rights)| at == endpoint && self.has(privilege) && rights.contains(&right))
    }
}

/// Returns the privileges of a session's subject in the realm of the login: those of its groups and those of all
/// authenticated users of the realm.
pub fn held(views: &Views, data: &SessionData) -> Privileges {
    let subject = &data.subject;
    if subject.kind != Kind::User || subject.realm != data.realm {
        return Privileges::NONE;
    }
    of_user(views, &subject.realm, &subject.id)
}

/// Returns the privileges of a user in its own realm.
pub fn of_user(views: &Views, realm: &RealmPath, id: &str) -> Privileges {
    of_groups(views, realm, &views.direct_groups_of(realm, id))
}

/// Returns the privileges that a user has, or may have again after the next login. They decide who can change the user.
pub fn possible(views: &Views, user: &DocumentKey) -> Privileges {
    of_groups(views, &user.realm, &views.possible_direct_groups_of(&user.realm, &user.id))
}

/// Returns the privileges of a user who is in these groups.
fn of_groups(views: &Views, realm: &RealmPath, groups: &[Arc<str>]) -> Privileges {
    let of = |group: &str| views.group(realm, group).map_or(Privileges::NONE, |group| group.privileges);
    groups.iter().map(|group| of(group)).fold(of(EVERYBODY), Privileges::and)
}

/// Whether a user has privileges beyond those of all users of its realm, or [may have](possible) them again.
pub fn has_own(views: &Views, user: &DocumentKey) -> bool {
    !possible(views, user).without(of_groups(views, &user.realm, &[])).is_empty()
}

/// Like [`has_own`], but without unknown memberships.
pub fn has_own_now(views: &Views, user: &DocumentKey) -> bool {
    !of_user(views, &user.realm, &user.id).without(of_groups(views, &user.realm, &[])).is_empty()
}

/// Whether `subject` may use the capacity that a full or overloaded node reserves. This is for those who can change users,
/// clients or policies: they must be able to log in to end the overload.
pub fn may_use_reserve(views: &Views, subject: &DocumentKey) -> bool {
    let is_delegate = of_user(views, &subject.realm, &subject.id).make_administrator();
    syntax::is_administrator(subject) || (subject.kind == Kind::User && is_delegate)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn there_are_the_22_of_am_and_two_extensions() {
        let names: Vec<&str> = Privilege::ALL.into_iter().map(Privilege::name).collect();
        assert_eq!(
            names.join(" "),
            "RealmAdmin PolicyAdmin RealmReadAccess AgentAdmin FederationAdmin LogAdmin LogRead LogWrite \
             EntitlementRestAccess PrivilegeRestReadAccess PrivilegeRestAccess ApplicationReadAccess \
             ApplicationModifyAccess ResourceTypeReadAccess ResourceTypeModifyAccess ApplicationTypesReadAccess \
             ConditionTypesReadAccess SubjectTypesReadAccess DecisionCombinersReadAccess SubjectAttributesReadAccess \
             SessionPropertyModifyAccess CacheAdmin ReadOnlyAdmin HelpDesk"
        );
        for privilege in Privilege::ALL {
            assert_eq!(Privilege::parse(privilege.name()), Some(privilege));
            assert!(Privileges::ALL.has(privilege));
            let one = Privileges::from_iter([privilege]);
            assert!(one.has(privilege) && !Privileges::NONE.has(privilege) && one.without(one).is_empty());
            assert_eq!(one.implied() == Privileges::ALL, privilege == Privilege::RealmAdmin);
        }
        assert_eq!(Privilege::parse("realmadmin"), None);
    }

    /// All rights that each privilege grants. Everything else is denied, for every endpoint and right.
    #[test]
    fn each_privilege_grants_its_row_and_nothing_else() {
        use Endpoint::*;
        let catalogues = "ApplicationTypes:r ConditionTypes:r SubjectTypes:r DecisionCombiners:r SubjectAttributes:r";
        let rows = [
            (Privilege::RealmAdmin, "*"),
            (
                Privilege::PolicyAdmin,
                "Apis:rmx Policies:rmx Applications:rm ResourceTypes:rm SessionProperties:rm Realms:r +",
            ),
            (Privilege::RealmReadAccess, "Realms:r"),
            (Privilege::AgentAdmin, "Agents:rm"),
            (Privilege::FederationAdmin, ""),
            (Privilege::LogAdmin, ""),
            (Privilege::LogRead, ""),
            (Privilege::LogWrite, ""),
            (Privilege::EntitlementRestAccess, "Policies:e +"),
            (Privilege::PrivilegeRestReadAccess, "Policies:r +"),
            (Privilege::PrivilegeRestAccess, "Policies:rm +"),
            (Privilege::ApplicationReadAccess, "Applications:r +"),
            (Privilege::ApplicationModifyAccess, "Applications:rm +"),
            (Privilege::ResourceTypeReadAccess, "ResourceTypes:r +"),
            (Privilege::ResourceTypeModifyAccess, "ResourceTypes:rm +"),
            (Privilege::ApplicationTypesReadAccess, "+"),
            (Privilege::ConditionTypesReadAccess, "+"),
            (Privilege::SubjectTypesReadAccess, "+"),
            (Privilege::DecisionCombinersReadAccess, "+"),
            (Privilege::SubjectAttributesReadAccess, "+"),
            (Privilege::SessionPropertyModifyAccess, "SessionProperties:rm"),
            (Privilege::CacheAdmin, ""),
            (Privilege::ReadOnlyAdmin, "*:rx"),
            (Privilege::HelpDesk, "Users:rs"),
        ];
        assert_eq!(rows.map(|(privilege, _)| privilege), Privilege::ALL);
        for (privilege, row) in rows {
            let row = row.replace('+', catalogues);
            let held = Privileges::from_iter([privilege]);
            for endpoint in Endpoint::ALL {
                let of_row = row.split(' ').find_map(|cell| cell.strip_prefix(&format!("{endpoint:?}:")));
                let of_row = of_row.or(row.strip_prefix("*:"));
                for (right, letter) in [
                    (Right::Read, 'r'),
                    (Right::Modify, 'm'),
                    (Right::Evaluate, 'e'),
                    (Right::Explain, 'x'),
                    (Right::Support, 's'),
                ] {
                    let expected = row == "*" || of_row.is_some_and(|rights| rights.contains(letter));
                    assert_eq!(held.grant(endpoint, right), expected, "{privilege:?} {endpoint:?} {right:?}");
                    assert!(!Privileges::NONE.grant(endpoint, right));
                }
            }
        }
        // Endpoints that AM's privileges cannot delegate, and that no other privilege can modify.
        for endpoint in [Configuration, Platform, Users] {
            let all_others = Privileges::ALL.without(Privileges::from_iter([Privilege::RealmAdmin]));
            let of_am = all_others.without(Privilege::ALL.into_iter().filter(|it| it.is_extension()).collect());
            assert!(!of_am.grant(endpoint, Right::Read) && !all_others.grant(endpoint, Right::Modify));
        }
    }
}
