//! The attributes of users and groups (RFC 7643 §4), and the paths that name them (RFC 7644 §3.10).

/// Type of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Type {
    String,
    Boolean,
    DateTime,
    Binary,
    /// A URI of one of these kinds of resources.
    Reference(&'static [&'static str]),
    Complex(&'static [Attribute]),
}

/// Who sets an attribute, and whether it is returned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mutability {
    ReadWrite,
    ReadOnly,
    /// Only together with its parent.
    Immutable,
    WriteOnly,
}

/// Definition of an attribute. An extension is a complex attribute whose name is its URN.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Attribute {
    pub name: &'static str,
    pub value: Type,
    pub is_list: bool,
    pub is_required: bool,
    pub is_case_exact: bool,
    pub mutability: Mutability,
    pub canonical_values: &'static [&'static str],
}

const fn of(name: &'static str, value: Type) -> Attribute {
    Attribute {
        name,
        value,
        is_list: false,
        is_required: false,
        is_case_exact: false,
        mutability: Mutability::ReadWrite,
        canonical_values: &[],
    }
}

const fn text(name: &'static str) -> Attribute {
    of(name, Type::String)
}

const fn list(name: &'static str, members: &'static [Attribute]) -> Attribute {
    Attribute { is_list: true, ..of(name, Type::Complex(members)) }
}

impl Attribute {
    const fn required(self) -> Self {
        Self { is_required: true, ..self }
    }

    const fn exact(self) -> Self {
        Self { is_case_exact: true, ..self }
    }

    const fn with(self, mutability: Mutability) -> Self {
        Self { mutability, ..self }
    }

    /// Returns its sub-attributes.
    pub const fn members(&self) -> &'static [Self] {
        if let Type::Complex(members) = self.value { members } else { &[] }
    }

    /// Returns the sub-attribute with this name, in any letter case.
    pub fn member(&self, name: &str) -> Option<&'static Self> {
        self.members().iter().find(|member| member.name.eq_ignore_ascii_case(name))
    }

    /// Like [`member`](Self::member), also for a name that starts with the URN of its schema.
    pub fn direct_member(&self, name: &str) -> Option<&'static Self> {
        self.member(name).or_else(|| self.resolve(name).filter(|path| path.len() == 1)?.pop())
    }

    /// Whether this is an extension of a resource.
    pub fn is_extension(&self) -> bool {
        self.name.starts_with("urn:")
    }

    /// Returns the attributes along a path such as `name.givenName`, which may start with the URN of a schema.
    pub fn resolve(&self, path: &str) -> Option<Vec<&'static Self>> {
        let below = |urn: &str| {
            let rest = path.get(urn.len()..).filter(|_| path[..urn.len()].eq_ignore_ascii_case(urn))?;
            if rest.is_empty() { Some(rest) } else { rest.strip_prefix(':') }
        };
        let along = |start: &Self, path: &str| {
            let mut chain: Vec<&'static Self> = Vec::new();
            for name in path.split('.') {
                chain.push(chain.last().map_or(start, |last| last).member(name)?);
            }
            Some(chain)
        };
        let in_extension = |extension: &'static Self| match below(extension.name) {
            Some("") => Some(vec![extension]),
            // Entra ID sends `manager` without its schema.
            rest => Some([vec![extension], along(extension, rest.unwrap_or(path))?].concat()),
        };
        let extensions = || self.members().iter().filter(|member| member.is_extension()).find_map(in_extension);
        along(self, below(self.name).filter(|_| self.is_extension()).unwrap_or(path)).or_else(extensions)
    }
}

use Mutability::{Immutable, ReadOnly, WriteOnly};

const PRIMARY: Attribute = of("primary", Type::Boolean);
const TYPED: &[Attribute] = &[text("value"), text("display"), text("type"), PRIMARY];
const EXTERNAL: Type = Type::Reference(&["external"]);
const MEMBER: Type = Type::Reference(&["User", "Group"]);

/// Attributes of all resources. Schemas do not list them.
pub const COMMON: [Attribute; 3] = [
    text("id").exact().with(ReadOnly),
    text("externalId").exact(),
    of(
        "meta",
        Type::Complex(&[
            text("resourceType"),
            of("created", Type::DateTime),
            of("lastModified", Type::DateTime),
            text("location"),
            text("version"),
        ]),
    )
    .with(ReadOnly),
];

/// The enterprise extension of users.
pub const ENTERPRISE: Attribute = of(
    quorate_app::state::provisioned::profile::ENTERPRISE,
    Type::Complex(&[
        text("employeeNumber"),
        text("costCenter"),
        text("organization"),
        text("division"),
        text("department"),
        of(
            "manager",
            Type::Complex(&[text("value"), of("$ref", Type::Reference(&["User"])), text("displayName").with(ReadOnly)]),
        ),
    ]),
);

/// A user. Its name is the URN of its schema.
pub static USER: Attribute = of(
    "urn:ietf:params:scim:schemas:core:2.0:User",
    Type::Complex(&[
        COMMON[0],
        COMMON[1],
        COMMON[2],
        text("userName").required(),
        of(
            "name",
            Type::Complex(&[
                text("formatted"),
                text("familyName"),
                text("givenName"),
                text("middleName"),
                text("honorificPrefix"),
                text("honorificSuffix"),
            ]),
        ),
        text("displayName"),
        text("nickName"),
        of("profileUrl", EXTERNAL),
        text("title"),
        text("userType"),
        text("preferredLanguage"),
        text("locale"),
        text("timezone"),
        of("active", Type::Boolean),
        text("password").exact().with(WriteOnly),
        list("emails", TYPED),
        list("phoneNumbers", TYPED),
        list("ims", TYPED),
        list("photos", &[of("value", EXTERNAL).exact(), text("display"), text("type"), PRIMARY]),
        list(
            "addresses",
            &[
                text("formatted"),
                text("streetAddress"),
                text("locality"),
                text("region"),
                text("postalCode"),
                text("country"),
                text("type"),
                PRIMARY,
            ],
        ),
        list(
            "groups",
            &[
                text("value").exact().with(ReadOnly),
                of("$ref", MEMBER).with(ReadOnly),
                text("display").with(ReadOnly),
                text("type").with(ReadOnly),
            ],
        )
        .with(ReadOnly),
        list("entitlements", TYPED),
        list("roles", TYPED),
        list("x509Certificates", &[of("value", Type::Binary).exact(), text("display"), text("type"), PRIMARY]),
        ENTERPRISE,
    ]),
);

/// A group. Its name is the URN of its schema.
pub static GROUP: Attribute = of(
    "urn:ietf:params:scim:schemas:core:2.0:Group",
    Type::Complex(&[
        COMMON[0],
        COMMON[1],
        COMMON[2],
        text("displayName").required(),
        list(
            "members",
            &[
                text("value").exact().with(Immutable),
                of("$ref", MEMBER).with(Immutable),
                Attribute { canonical_values: &["User", "Group"], ..text("type").with(Immutable) },
                text("display").with(ReadOnly),
            ],
        ),
    ]),
);
