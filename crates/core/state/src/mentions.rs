//! Universal ids and claims by which policies, and requests for decisions, name users, groups and clients (ADR 67).
//!
//! These values contain ids, but scripts and enforcement points also build them from names. So a value means the existing
//! identity with that id. If there is none, it means the identity that has that name, or else the user with that subject.

use super::{
    agent_identity::{self, Successor},
    principal::{
        NewName, PrincipalId, exists, holder, is_deleted, original_name, renumbered, unpinned, user_id, user_key,
        user_with_subject, was_agent,
    },
    references::nobody,
    user_profile::USERNAME,
    views::Views,
};
use quorate_policy::{
    circumstances::Environment,
    condition::identity::PRINCIPAL,
    subject::{Claims, SUCCESSORS, UniversalId},
    universal_id::{IdKind as Party, IdParts},
};
use quorate_raft::{DocumentKey, FormatLevel, Kind, RealmPath};
use serde_json::Value;

/// Level from which [foreign](UniversalId::is_foreign) universal ids grant access.
pub const FOREIGN_IDS: FormatLevel = FormatLevel::L8;

/// Claims that name an identity.
const CLAIMS: [(&str, &[Party]); 4] = [
    ("sub", &[Party::Agent, Party::User]),
    ("subject", &[Party::Agent, Party::User]),
    ("actor", &[Party::Agent, Party::User]),
    ("client", &[Party::Agent]),
];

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

    /// Returns the name or id in the value, and the form of the value; `None` if it cannot name an identity.
    fn split(self) -> Option<(String, Form)> {
        match self {
            Self::UniversalId(text) => {
                let id = IdParts::parse(UniversalId::new(text).normal())?;
                Some((id.name.clone(), Form::UniversalId(id)))
            }
            Self::Claim { name, value } => {
                let (_, parties) = CLAIMS.into_iter().find(|(claim, _)| *claim == name)?;
                Some((value.to_owned(), Form::Claim(parties)))
            }
        }
    }

    /// Returns the value that matches the later holders of the name in this one; `None` if it has no plain name.
    pub(super) fn of_successors(self) -> Option<String> {
        let (name, form) = self.split()?;
        (original_name(&name) == name).then(|| form.value_of(&format!("{name}{SUCCESSORS}")))
    }

    /// Returns the value that has `NAME~~0` for the name in this one.
    pub(super) fn of_nobody(self) -> Option<String> {
        self.split().map(|(name, form)| form.value_of(&nobody(&name)))
    }

    /// Returns the values that this one also matches where it restricts access: the later holders for a name, and all
    /// holders for `NAME~~0`.
    pub(super) fn also_restricted(self) -> Vec<String> {
        match self.split().filter(|(name, _)| *name == nobody(name)) {
            Some((name, form)) => {
                ["", SUCCESSORS].map(|end| form.value_of(&format!("{}{end}", original_name(&name)))).into()
            }
            None => self.of_successors().into_iter().collect(),
        }
    }

    /// Whether the value is a [foreign](UniversalId::is_foreign) universal id.
    pub(super) fn is_foreign(self) -> bool {
        matches!(self, Self::UniversalId(id) if UniversalId::new(id).is_foreign())
    }

    /// Whether the value is a foreign universal id, and the upgrade is not finalized.
    pub(super) fn is_dormant(self, views: &Views) -> bool {
        views.format_level() < FOREIGN_IDS && self.is_foreign()
    }

    /// Returns the existing user whose subject is in the value.
    pub fn user_by_subject(self, views: &Views, realm: &RealmPath) -> Option<DocumentKey> {
        let named = self.parse(views, realm).filter(|named| named.parties.contains(&Party::User))?;

        user_with_subject(views, &named.realm, &named.name).filter(|user| exists(views, user))
    }

    /// Whether the value has the id, the subject or the name of an existing identity.
    pub(super) fn is_known(self, views: &Views, realm: &RealmPath) -> bool {
        let has_id_or_name = |named: Named| named.is_existing_id(views) || named.holder(views).is_some();

        self.parse(views, realm).is_some_and(has_id_or_name) || self.user_by_subject(views, realm).is_some()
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

    /// Returns the groups that have the value as their id, or as their present name.
    pub(super) fn groups(self, views: &Views, realm: &RealmPath) -> Vec<DocumentKey> {
        let Some(named) = self.parse(views, realm).filter(Named::is_group) else { return Vec::new() };
        let with_id = DocumentKey::new(&named.realm, Kind::Group, &user_id(&named.name));

        [with_id].into_iter().chain(holder(views, &named.realm, Kind::Group, &named.name)).collect()
    }

    fn parse(self, views: &Views, realm: &RealmPath) -> Option<Named> {
        let (name, form) = self.split()?;

        let (realm, parties): (_, &[Party]) = match &form {
            Form::Claim(parties) => (realm.clone(), *parties),
            Form::UniversalId(id) => {
                let realm = views.realms.path(id.realm.as_ref()?)?;
                match id.kind? {
                    Party::User => (realm, &[Party::User]),
                    Party::Group => (realm, &[Party::Group]),
                    Party::Agent => (realm, &[Party::Agent]),
                }
            }
        };
        Some(Named { realm, parties, name, form })
    }
}

/// What a [`Mention`] has beside its name.
enum Form {
    /// A claim that can name these kinds.
    Claim(&'static [Party]),
    UniversalId(IdParts),
}

impl Form {
    /// Returns the value of this form for an id. A universal id keeps its suffix, so that it stays dormant on a node of
    /// release 0.6.
    fn value_of(&self, id: &str) -> String {
        match self {
            Self::Claim(_) => id.to_owned(),
            Self::UniversalId(written) => written.with_name(id),
        }
    }
}

/// The parts of a [`Mention`].
struct Named {
    realm: RealmPath,
    parties: &'static [Party],
    /// An id or a name.
    name: String,
    form: Form,
}

impl Named {
    fn is_group(&self) -> bool {
        self.parties.contains(&Party::Group)
    }

    /// Returns the value of the same form for an id.
    fn value_of(&self, id: &str) -> String {
        self.form.value_of(id)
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
        if Mention::UniversalId(value.as_str()).is_dormant(views) {
            continue;
        }

        let written = UniversalId::new(value.as_str());
        if let Some(canonical) = written.canonical().filter(|canonical| *canonical != written) {
            *value = canonical.to_string();
        }
        if let Meaning::Other(id) = Mention::UniversalId(value.as_str()).meaning(views, realm) {
            *value = id;
        }
    }
}
