//! Kinds of objects in the order of import: referenced kinds come first.

use super::Item;
use quorate_app::identity::agent_secret::SECOND_SECRET;
use quorate_app::state::policy_identities::AS_FILE;
use quorate_app::state::{
    groups::exported::MEMBER_SOURCES,
    managers::exported::{AS_EXPORT, SOURCES},
};
use quorate_base::text::percent;
use quorate_crest::reused_names;
use quorate_files::{ObjectKind, Section, clients::table::REMOVE_SECRET};

/// Location of the objects of a kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shape {
    /// Collection of objects with ids.
    Collection,
    /// Collection in which each id is a singleton of the realm: a service.
    Service,
    /// Single object at the path itself.
    Singleton,
    /// Realms: created by POST, with an id derived from their path.
    Realm,
}

/// Source of an object's type, for kinds with several types.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Subtype {
    /// The kind has no types.
    None,
    /// The kind always has this type.
    Fixed(&'static str),
    /// The type is in `_type._id`.
    OfBody,
}

/// Kind of object.
#[derive(Debug, PartialEq, Eq)]
pub struct Kind {
    /// Name in reports.
    pub name: &'static str,
    /// Member of frodo's exports that contains the objects.
    pub member: &'static str,
    /// What it is in API files, if they can declare it.
    pub declared_as: Option<ObjectKind>,
    /// Part of frodo's name for a file with a single object.
    pub file: &'static str,
    /// Entity types in Amster.
    pub entities: &'static [&'static str],
    /// Path below the realm; `{type}` stands for the type.
    pub path: &'static str,
    /// `Accept-API-Version`.
    pub version: &'static str,
    /// Location of the objects.
    pub shape: Shape,
    /// Source of the type.
    pub subtype: Subtype,
    /// Member that contains the id.
    pub id: &'static str,
    /// Whether the order of lists is significant.
    pub ordered: bool,
    /// Whether an update resets missing attributes to their defaults.
    pub resets: bool,
    /// Whether an update replaces the whole object, and the server rejects unknown members. Such objects are compared
    /// without the tolerance that AM's objects need.
    pub exact: bool,
    /// Whether the server supports `_action=schema` for this kind.
    pub described: bool,
    /// Whether ids are case-insensitive.
    pub ignores_case: bool,
    /// Members set by the server.
    pub ignored: &'static [&'static str],
    /// Members that cannot be changed after the creation.
    pub settled: &'static [&'static str],
    /// Members that an update removes if it leaves them out; with a final `/`, the same for each of their entries.
    pub replaced: &'static [&'static str],
}

const STAMPS: &[&str] =
    &["createdBy", "creationDate", "lastModifiedBy", "lastModifiedDate", "createdDate", "lastModified"];

const SMS: &str = "protocol=2.1,resource=1.0";

const BASE: Kind = Kind {
    name: "",
    member: "",
    declared_as: None,
    file: "",
    entities: &[],
    path: "",
    version: SMS,
    shape: Shape::Collection,
    subtype: Subtype::None,
    id: "_id",
    ordered: false,
    resets: false,
    exact: false,
    described: false,
    ignores_case: false,
    ignored: &[],
    settled: &[],
    replaced: &[],
};

/// All kinds, in the order of import.
pub const KINDS: &[Kind] = &[
    Kind {
        name: "realm",
        member: "realm",
        file: "realm",
        entities: &["Realms"],
        path: "/global-config/realms",
        version: "protocol=2.0,resource=1.0",
        shape: Shape::Realm,
        ..BASE
    },
    Kind {
        name: "variable",
        member: "variable",
        file: "variable",
        path: "realm-config/environment/variables",
        ignored: &["lastChangeDate", "lastChangedBy", "loaded"],
        ..BASE
    },
    // Exports do not contain the values. What is left tells which secrets there should be.
    Kind {
        name: "secret",
        member: "secret",
        file: "secret",
        path: "realm-config/environment/secrets",
        ignored: &[
            "activeValue",
            "activeVersion",
            "description",
            "encoding",
            "lastChangeDate",
            "lastChangedBy",
            "loaded",
            "loadedVersion",
            "useInPlaceholders",
        ],
        ..BASE
    },
    Kind {
        name: "script",
        member: "script",
        file: "script",
        entities: &["Scripts"],
        path: "scripts",
        version: "protocol=2.0,resource=1.0",
        ordered: true,
        ignored: &["createdBy", "creationDate", "lastModifiedBy", "lastModifiedDate", "default", "exports"],
        settled: &["evaluatorVersion"],
        ..BASE
    },
    Kind {
        name: "module",
        member: "authenticationModules",
        file: "authenticationModules",
        path: "realm-config/authentication/modules/{type}",
        subtype: Subtype::OfBody,
        ignores_case: true,
        described: true,
        ..BASE
    },
    Kind {
        name: "chain",
        member: "authenticationChains",
        file: "authenticationChains",
        entities: &["AuthenticationChains"],
        path: "realm-config/authentication/chains",
        ordered: true,
        ..BASE
    },
    Kind {
        name: "authentication",
        member: "authentication",
        file: "authentication.settings",
        entities: &["Authentication"],
        path: "realm-config/authentication",
        version: "protocol=1.0,resource=2.0",
        shape: Shape::Singleton,
        described: true,
        ..BASE
    },
    Kind {
        name: "service",
        member: "service",
        file: "service",
        entities: &[],
        path: "realm-config/services",
        shape: Shape::Service,
        described: true,
        ..BASE
    },
    Kind {
        name: "emailTemplate",
        member: "emailTemplate",
        file: "template.email",
        path: "realm-config/services/email/templates",
        ..BASE
    },
    Kind {
        name: "scriptedJwtIssuer",
        member: "scriptedJwtIssuers",
        file: "issuer.scripted",
        path: "realm-config/services/oauth-oidc/scriptedJwtIssuers",
        ..BASE
    },
    Kind {
        name: "idp",
        member: "idp",
        file: "idp",
        path: "realm-config/services/SocialIdentityProviders/{type}",
        subtype: Subtype::OfBody,
        ..BASE
    },
    Kind {
        name: "resourcetype",
        member: "resourcetype",
        file: "resourcetype",
        entities: &["ResourceTypes"],
        path: "resourcetypes",
        version: "protocol=1.0,resource=1.0",
        id: "uuid",
        replaced: &["actions/"],
        ignored: STAMPS,
        ..BASE
    },
    Kind {
        name: "policyset",
        member: "policyset",
        file: "policyset",
        entities: &["Applications", "PolicySets"],
        path: "applications",
        ignores_case: true,
        version: "protocol=1.0,resource=2.1",
        id: "name",
        ignored: STAMPS,
        ..BASE
    },
    Kind {
        name: "agentGroup",
        member: "agentGroup",
        file: "agentGroup",
        entities: &[
            "OAuth2ClientGroups",
            "IdentityGatewayAgentGroups",
            "TrustedJwtIssuerGroups",
            "SoftwarePublisherGroups",
        ],
        path: "realm-config/agents/groups/{type}",
        subtype: Subtype::OfBody,
        resets: true,
        ..BASE
    },
    Kind {
        name: "OAuth2Client",
        member: "application",
        declared_as: Some(ObjectKind::Client),
        file: "oauth2.app",
        entities: &["OAuth2Clients"],
        path: "realm-config/agents/{type}",
        subtype: Subtype::Fixed("OAuth2Client"),
        ignored: &[REMOVE_SECRET, SECOND_SECRET],
        resets: true,
        described: true,
        ..BASE
    },
    Kind {
        name: "TrustedJwtIssuer",
        member: "trustedJwtIssuer",
        file: "trustedJwtIssuer",
        entities: &["TrustedJwtIssuer", "TrustedJwtIssuers", "OAuth2TrustedJwtIssuers"],
        path: "realm-config/agents/{type}",
        subtype: Subtype::Fixed("TrustedJwtIssuer"),
        resets: true,
        described: true,
        ..BASE
    },
    Kind {
        name: "agent",
        member: "agent",
        file: "agent",
        entities: &[
            "IdentityGatewayAgents",
            "WebAgents",
            "J2eeAgents",
            "SoftwarePublisher",
            "SoftwarePublishers",
            "RemoteConsentAgent",
            "RemoteConsentAgents",
            "SoapStsAgents",
        ],
        path: "realm-config/agents/{type}",
        subtype: Subtype::OfBody,
        resets: true,
        described: true,
        ..BASE
    },
    Kind {
        name: "nodeType",
        member: "nodeTypes",
        file: "nodeTypes",
        path: "/node-designer/node-type",
        ordered: true,
        ..BASE
    },
    NODE,
    TREE,
    Kind {
        name: "user",
        member: "user",
        file: "user",
        entities: &["Users"],
        path: "users",
        ignores_case: true,
        version: "protocol=2.0,resource=4.0",
        ignored: &[
            "createTimestamp",
            "modifyTimestamp",
            "universalid",
            "dn",
            "realm",
            "objectClass",
            "uid",
            "isMemberOf",
            "blockedBy",
        ],
        ..BASE
    },
    Kind {
        name: "group",
        member: "userGroup",
        declared_as: Some(ObjectKind::Group),
        file: "userGroup",
        entities: &["Groups"],
        path: "groups",
        ignores_case: true,
        version: "protocol=2.0,resource=4.0",
        ignored: &[
            "createTimestamp",
            "modifyTimestamp",
            "universalid",
            "dn",
            "realm",
            "objectClass",
            "objectclass",
            "cn",
        ],
        ..BASE
    },
    // Clients with owners follow: see `import::order`.
    Kind {
        name: "team",
        member: "teams",
        declared_as: Some(ObjectKind::Team),
        file: "team",
        path: "teams",
        exact: true,
        ignored: &["name"],
        ..BASE
    },
    Kind {
        name: "workloadIssuer",
        member: "workloadIssuers",
        declared_as: Some(ObjectKind::WorkloadIssuer),
        file: "workloadIssuer",
        path: "workload-issuers",
        exact: true,
        ..BASE
    },
    Kind {
        name: "api",
        member: "apis",
        declared_as: Some(ObjectKind::Api),
        file: "api",
        path: "apis",
        exact: true,
        ignored: &["name"],
        ..BASE
    },
    // After APIs, because a file cannot create a restricted one in report mode.
    Kind {
        name: "restriction",
        member: "restrictions",
        declared_as: Some(ObjectKind::Restriction),
        file: "restriction",
        path: "restrictions",
        exact: true,
        ignored: &["name", "author", "created", "expired"],
        ..BASE
    },
    // After APIs, which create the policy sets that some policies are in.
    Kind {
        name: "policy",
        member: "policy",
        file: "policy",
        entities: &["Policies"],
        path: "policies",
        replaced: &["actionValues/", "condition", "resourceAttributes"],
        version: "protocol=1.0,resource=2.1",
        id: "name",
        ignored: STAMPS,
        ..BASE
    },
];

/// Nodes of journeys. In frodo's exports they are inside their journey.
const NODE: Kind = Kind {
    name: "node",
    member: "nodes",
    file: "node",
    entities: &[],
    path: "realm-config/authentication/authenticationtrees/nodes/{type}",
    subtype: Subtype::OfBody,
    ordered: true,
    ..BASE
};

/// Journeys.
const TREE: Kind = Kind {
    name: "journey",
    member: "trees",
    file: "journey",
    entities: &["AuthTree"],
    path: "realm-config/authentication/authenticationtrees/trees",
    replaced: &["nodes/"],
    ordered: true,
    ..BASE
};

impl Kind {
    /// Returns the kind for a member of frodo's exports.
    pub fn of_member(member: &str) -> Option<&'static Self> {
        KINDS.iter().find(|kind| kind.member == member)
    }

    /// Returns the kind for an entity type of Amster.
    pub fn of_entity(entity: &str) -> Option<&'static Self> {
        KINDS.iter().find(|kind| kind.entities.contains(&entity))
    }

    /// Returns the kind of the objects in a section of API files.
    pub fn declared(kind: ObjectKind) -> Option<&'static Self> {
        KINDS.iter().find(|own| own.is(kind))
    }

    /// Whether API files declare its objects as `kind`.
    pub fn is(&self, kind: ObjectKind) -> bool {
        self.declared_as == Some(kind)
    }

    /// Returns the rules for its objects, if API files can declare them.
    pub fn section(&self) -> Option<&'static dyn Section> {
        self.declared_as.map(quorate_files::section)
    }

    /// Whether the objects of the top-level realm are those of the cluster. frodo has them beside the realms.
    pub fn is_of_cluster(&self) -> bool {
        matches!(self.member, "variable" | "secret" | "emailTemplate" | "nodeTypes")
    }

    /// Returns the type of the objects, if all have the same.
    pub const fn fixed_subtype(&self) -> Option<&'static str> {
        match self.subtype {
            Subtype::Fixed(subtype) => Some(subtype),
            Subtype::None | Subtype::OfBody => None,
        }
    }

    /// Returns the position in the order of import.
    pub fn order(&self) -> usize {
        KINDS.iter().position(|kind| kind == self).unwrap_or(KINDS.len())
    }

    /// Returns the path below `/json` at which objects are created and listed.
    pub fn collection(&self, realm: &str, subtype: Option<&str>) -> String {
        match self.path.starts_with('/') {
            true => self.path.to_owned(),
            false => {
                let path = self.path.replace("{type}", &percent::encode(subtype.unwrap_or_default()));
                format!("{}/{path}", super::realm_path(realm))
            }
        }
    }
}

impl Item {
    /// Whether it is a group in the short form of API files.
    pub fn is_short_group(&self) -> bool {
        self.origin.is_some() && self.kind.is(ObjectKind::Group)
    }

    /// Whether it is a user or a group from an export. One that somebody has written states an administrator's decisions.
    pub fn is_exported(&self) -> bool {
        let has_sources = [SOURCES, MEMBER_SOURCES].iter().any(|member| self.body.contains_key(*member));

        matches!(self.kind.member, "user" | "userGroup")
            && !self.is_short_group()
            && (self.identity.is_some() || has_sources)
    }

    /// Returns the path of the object below `/json`.
    pub fn path(&self) -> String {
        let collection = self.kind.collection(&self.realm, self.subtype.as_deref());
        match self.kind.shape {
            Shape::Singleton => collection,
            Shape::Realm | Shape::Collection | Shape::Service => format!("{collection}/{}", percent::encode(&self.id)),
        }
    }

    /// Returns the path at which the object is read and written in the form that files have.
    pub fn file_path(&self) -> String {
        match self.kind.member {
            "policy" => format!("{}?{AS_FILE}=true", self.path()),
            _ if self.is_short_group() => format!("{}?{AS_FILE}=true", self.path()),
            _ if self.is_exported() => format!("{}?{AS_EXPORT}=true", self.path()),
            _ => self.path(),
        }
    }

    /// Returns the path at which the object is written, with this value of the parameter about reused names.
    pub fn write_path(&self, reused: &str) -> String {
        let path = self.file_path();
        let separator = if path.contains('?') { '&' } else { '?' };
        if self.body.get("groupMappings").is_some_and(|mappings| mappings[0].is_string()) {
            return format!("{path}{separator}{}={reused}", reused_names::PARAMETER);
        }
        if self.kind.declared_as.is_none() && !matches!(self.kind.member, "agentGroup" | "policy") {
            return path;
        }

        self.version().added_to(format!("{path}{separator}{}={reused}", reused_names::PARAMETER))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn names_are_unique_and_references_come_first() {
        let mut members = BTreeSet::new();
        for kind in KINDS {
            assert!(members.insert(kind.member), "{} twice", kind.member);
        }
        let order = |member: &str| Kind::of_member(member).map(Kind::order);
        for (first, then) in [
            ("realm", "script"),
            ("script", "service"),
            ("resourcetype", "policyset"),
            ("policyset", "policy"),
            ("script", "policy"),
            ("agentGroup", "application"),
            ("agentGroup", "agent"),
            ("script", "application"),
            ("nodes", "trees"),
            ("nodeTypes", "nodes"),
            ("script", "nodes"),
            ("user", "userGroup"),
            ("application", "workloadIssuers"),
            ("application", "apis"),
            ("userGroup", "apis"),
            ("policyset", "apis"),
            ("apis", "policy"),
        ] {
            assert!(order(first).is_some() && order(first) < order(then), "{first} before {then}");
        }
    }

    #[test]
    fn places_in_the_api() {
        let item = |member: &str, subtype: Option<&str>, id: &str| {
            let kind = Kind::of_member(member).expect("a kind");
            let (subtype, id) = (subtype.map(str::to_owned), id.to_owned());
            Item::new(kind, "/alpha".into(), subtype, id, Default::default()).path()
        };
        let alpha = "/realms/root/realms/alpha";
        assert_eq!(item("realm", None, "L2FscGhh"), "/global-config/realms/L2FscGhh");
        assert_eq!(item("service", None, "oauth-oidc"), format!("{alpha}/realm-config/services/oauth-oidc"));
        assert_eq!(item("authentication", None, ""), format!("{alpha}/realm-config/authentication"));
        assert_eq!(
            item("agent", Some("IdentityGatewayAgent"), "a b"),
            format!("{alpha}/realm-config/agents/IdentityGatewayAgent/a%20b")
        );
        assert_eq!(item("policy", None, "a/b"), format!("{alpha}/policies/a%2Fb"));
    }
}
