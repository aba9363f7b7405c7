//! Universal ids and claims by which policies, and requests for decisions, name users, groups and clients (ADR 67).
//!
//! These values contain ids, but scripts and enforcement points also build them from names. So a value means the existing
//! identity with that id. If there is none, it means the identity that has that name.

use super::{
    agent_identity::{self, Successor},
    principal::{
        NewName, PrincipalId, escaped, exists, holder, is_deleted, original_name, renumbered, unescaped, unpinned,
        user_id, user_key, was_agent,
    },
    references::nobody,
    user_profile::USERNAME,
    views::Views,
};
use quorate_policy::{
    circumstances::Environment,
    condition::identity::PRINCIPAL,
    subject::{Claims, SUCCESSORS, UniversalId},
};
use quorate_raft::{DocumentKey, FormatLevel, Kind, RealmPath};
use serde_json::Value;

/// Kind of identity that a value can name.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Party {
    User,
    Group,
    Agent,
}

/// Claims that name an identity.
const CLAIMS: [(&str, &[Party]); 4] = [
    ("sub", &[Party::Agent, Party::User]),
    ("subject", &[Party::Agent, Party::User]),
    ("actor", &[Party::Agent, Party::User]),
    ("client", &[Party::Agent]),
];

/// Classes of universal ids.
const CLASSES: [(&str, &[Party]); 3] =
    [(",ou=user,", &[Party::User]), (",ou=group,", &[Party::Group]), (",ou=agent,", &[Party::Agent])];

/// A value that may name an identity.
#[derive(Clone, Copy)]
pub enum Mention<'m> {
    /// A universal id.
    UniversalId(&'m str),
    /// The value of a claim.
    Claim {
        /// Name of the claim.
        name: &'m str,
        /// Its value.
        value: &'m str,
    },
}

/// What a value means now.
pub enum Meaning {
    /// What it says.
    Literal,
    /// The identity that this other value names.
    Other(String),
    /// The first holder of a name in a restored cluster. This value will name it.
    FirstHolder(String),
    /// The next holder of a name whose former holders are deleted. This value will name it.
    NextHolder(String),
}

/// State of the identity whose id is in a value.
pub(super) enum Target {
    /// It exists. This value names it in a file.
    Existing(String),
    /// It was deleted.
    Deleted,
    /// No identity has had the id.
    Unknown,
}

impl<'m> Mention<'m> {
    /// Returns a mention of the same form with another value.
    pub(super) const fn with(self, value: &'m str) -> Self {
        match self {
            Self::UniversalId(_) => Self::UniversalId(value),
            Self::Claim { name, .. } => Self::Claim { name, value },
        }
    }

    /// Takes the value for an id, and looks that up.
    pub(super) fn target(self, views: &Views, realm: &RealmPath) -> Target {
        let Some(named) = self.parse(views, realm) else { return Target::Unknown };
        if named.is_existing_id(views) {
            return Target::Existing(self.text().to_owned());
        }

        // An export has no subjects of clients, so it names them by their client ids.
        let name = original_name(&named.name);
        let agent = agent_identity::named(views, &named.realm, name).and_then(|(_, agent)| Successor::of(&agent));
        if agent.is_some_and(|agent| user_id(&agent.subject) == user_id(&named.name)) && !named.is_group() {
            return Target::Existing(named.value_of(name));
        }

        let kind = if named.is_group() { Kind::Group } else { Kind::User };
        let key = DocumentKey::new(&named.realm, kind, &user_id(&named.name));
        match is_deleted(views, &key) || (!named.is_group() && was_agent(views, &key)) {
            true => Target::Deleted,
            false => Target::Unknown,
        }
    }

    /// Takes the value for an id. If a restore has [`renumbered`] that, returns the value with the new one.
    pub(super) fn renumbered(self, views: &Views, realm: &RealmPath) -> Option<String> {
        let named = self.parse(views, realm).filter(|named| !named.is_existing_id(views))?;
        let kind = if named.is_group() { Kind::Group } else { Kind::User };
        let former = DocumentKey::new(&named.realm, kind, &user_id(&named.name));
        let next = renumbered(views, former.clone());

        // Claims are compared in their letter case.
        let number = next.id.strip_prefix(original_name(&next.id))?;
        (next != former).then(|| named.value_of(&format!("{}{number}", original_name(&named.name))))
    }

    /// Splits the value after its name or id; `None` if it cannot name an identity.
    fn split(self) -> Option<(String, String)> {
        let id = UniversalId::new(self.text());
        let (name, rest) = match self {
            Self::UniversalId(_) => id.normal().split_at(id.normal().find(",ou=")?),
            Self::Claim { name, value } => CLAIMS.iter().any(|(claim, _)| *claim == name).then_some((value, ""))?,
        };
        Some((name.to_owned(), rest.to_owned()))
    }

    /// Returns the value that matches the later holders of the name in this one; `None` if it has no plain name.
    pub(super) fn of_successors(self) -> Option<String> {
        let (name, rest) = self.split()?;
        (original_name(&name) == name).then(|| format!("{name}{SUCCESSORS}{rest}"))
    }

    /// Returns the value that has `NAME~~0` for the name in this one.
    pub(super) fn of_nobody(self) -> Option<String> {
        self.split().map(|(name, rest)| format!("{}{rest}", nobody(&name)))
    }

    /// Returns the values that this one also matches where it restricts access: the later holders for a name, and all
    /// holders for `NAME~~0`.
    pub(super) fn also_restricted(self) -> Vec<String> {
        match self.split().filter(|(name, _)| *name == nobody(name)) {
            Some((name, rest)) => ["", SUCCESSORS].map(|end| format!("{}{end}{rest}", original_name(&name))).into(),
            None => self.of_successors().into_iter().collect(),
        }
    }

    /// Returns the value as it was written.
    pub const fn text(self) -> &'m str {
        match self {
            Self::UniversalId(text) | Self::Claim { value: text, .. } => text,
        }
    }

    /// Returns what the value means in a policy or request of `realm`.
    pub fn meaning(self, views: &Views, realm: &RealmPath) -> Meaning {
        // Below this level, every id is a name.
        if views.format_level() < FormatLevel::L6 {
            return Meaning::Literal;
        }
        self.parse(views, realm).map_or(Meaning::Literal, |named| named.meaning(views))
    }

    /// Returns the value that names the present holder of the name in this one.
    pub fn of_holder(self, views: &Views, realm: &RealmPath) -> Option<String> {
        let named = self.parse(views, realm)?;
        named.holder(views).map(|id| named.value_of(&id))
    }

    /// Returns the user or group that the value means by its present name.
    pub(super) fn named_principal(self, views: &Views, realm: &RealmPath) -> Option<DocumentKey> {
        let named = self.parse(views, realm).filter(|named| named.parties != [Party::Agent])?;
        let kind = if named.is_group() { Kind::Group } else { Kind::User };
        let holder = holder(views, &named.realm, kind, &named.name)?;

        (*holder.id == user_id(&named.name) || !named.is_existing_id(views)).then_some(holder)
    }

    fn parse(self, views: &Views, realm: &RealmPath) -> Option<Named> {
        match self {
            Self::UniversalId(text) => Named::by_universal_id(views, text),
            Self::Claim { name, value } => {
                let (_, parties) = CLAIMS.into_iter().find(|(claim, _)| *claim == name)?;
                Some(Named { realm: realm.clone(), parties, name: value.to_owned(), dn_suffix: None })
            }
        }
    }
}

/// The parts of a [`Mention`].
struct Named {
    realm: RealmPath,
    parties: &'static [Party],
    /// An id or a name.
    name: String,
    /// What follows the name in a universal id.
    dn_suffix: Option<String>,
}

impl Named {
    fn by_universal_id(views: &Views, text: &str) -> Option<Self> {
        let id = UniversalId::new(text);
        let rest = id.normal().strip_prefix("id=")?;

        CLASSES.into_iter().find_map(|(class, parties)| {
            let (name, realm_dn) = rest.split_once(class)?;
            let dn_suffix = Some(format!("{class}{realm_dn}"));
            Some(Self { realm: realm_with_dn(views, realm_dn)?, parties, name: unescaped(name)?, dn_suffix })
        })
    }

    fn is_group(&self) -> bool {
        self.parties.contains(&Party::Group)
    }

    /// Returns the value of the same form for an id.
    fn value_of(&self, id: &str) -> String {
        match &self.dn_suffix {
            Some(suffix) => format!("id={}{suffix}", escaped(id)),
            None => id.to_owned(),
        }
    }

    fn meaning(&self, views: &Views) -> Meaning {
        if self.is_existing_id(views) {
            return Meaning::Literal;
        }
        if let Some(id) = self.holder(views) {
            return Meaning::Other(self.value_of(&id));
        }
        if let Some(id) = unpinned(&self.name) {
            let is_first_holder = id != user_id(&self.name);
            let first_holder = || Meaning::Other(self.value_of(original_name(&self.name)));
            return if is_first_holder { first_holder() } else { Meaning::Literal };
        }

        let Ok(name) = NewName::parse(&self.name) else { return Meaning::Literal };
        let kind = if self.is_group() { Kind::Group } else { Kind::User };
        let next = PrincipalId::next(views, &self.realm, kind, name);

        if next.is_name() {
            return Meaning::Literal;
        }

        let value = self.value_of(&next.spelled());
        if next.is_first() { Meaning::FirstHolder(value) } else { Meaning::NextHolder(value) }
    }

    fn is_existing_id(&self, views: &Views) -> bool {
        let Self { realm, name, .. } = self;

        self.parties.iter().any(|party| match party {
            Party::User => exists(views, &user_key(views, realm, name)),
            Party::Group => exists(views, &DocumentKey::new(realm, Kind::Group, &user_id(name))),
            Party::Agent => {
                agent_identity::named(views, realm, name).is_some_and(|(_, agent)| Successor::of(&agent).is_none())
            }
        })
    }

    /// Returns the id of the identity that has the name, spelled as in tokens.
    fn holder(&self, views: &Views) -> Option<String> {
        let Self { realm, name, .. } = self;

        self.parties.iter().find_map(|party| match party {
            Party::User => {
                let user = views.entry(&holder(views, realm, Kind::User, name)?)?;
                USERNAME.get(user.json()).map(str::to_owned)
            }
            Party::Group => holder(views, realm, Kind::Group, name).map(|group| group.id.to_string()),
            Party::Agent => {
                let (id, agent) = agent_identity::named(views, realm, name)?;
                Some(Successor::of(&agent).map_or_else(|| id.to_string(), |successor| successor.subject))
            }
        })
    }
}

/// Returns the realm with this directory name, which is in normal form.
fn realm_with_dn(views: &Views, dn: &str) -> Option<RealmPath> {
    let levels = dn.strip_suffix("ou=am-config")?;
    if levels.is_empty() {
        return Some(RealmPath::root());
    }

    let mut path = String::new();
    for level in levels.strip_suffix("ou=services,")?.split_terminator(',').rev() {
        path.push('/');
        path.push_str(level.strip_prefix("o=")?);
    }
    views.realms.path(&path)
}

/// Replaces the names in the claims of a request for a decision by ids.
pub fn resolve_claims(views: &Views, realm: &RealmPath, claims: &mut Claims) {
    for (name, _) in CLAIMS {
        let Some(Value::String(value)) = claims.get_mut(name) else { continue };

        if let Meaning::Other(id) = (Mention::Claim { name, value: value.as_str() }).meaning(views, realm) {
            *value = id;
        }
    }
}

/// Like [`resolve_claims`], for the principal in the environment of such a request.
pub fn resolve_environment(views: &Views, realm: &RealmPath, environment: &mut Environment) {
    for value in environment.get_mut(PRINCIPAL).into_iter().flatten() {
        if let Meaning::Other(id) = Mention::UniversalId(value.as_str()).meaning(views, realm) {
            *value = id;
        }
    }
}
