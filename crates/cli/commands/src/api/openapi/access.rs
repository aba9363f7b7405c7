//! Who may call an operation. This can say more than a route: users and clients may need different scopes.

use super::shape::Shape;
use quorate_policy::api::{Alternative, Conditions, GroupName, MAX_ALTERNATIVES, Requirement, Route, SubjectType};
use std::{collections::BTreeSet, sync::Arc};

pub(super) type Scopes = BTreeSet<Arc<str>>;

/// Sets of scopes of which a token needs one. If there is none, no token passes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Choices(BTreeSet<Scopes>);

impl Choices {
    /// Leaves out the sets that include another.
    fn new(sets: impl Iterator<Item = Scopes>) -> Self {
        let sets: BTreeSet<Scopes> = sets.collect();
        let is_smallest = |set: &&Scopes| !sets.iter().any(|other| other.len() < set.len() && other.is_subset(set));
        Self(sets.iter().filter(is_smallest).cloned().collect())
    }

    /// Returns as many sets as a route can have. Leaving out the others only denies more.
    fn limited(&self) -> impl Iterator<Item = &Scopes> {
        self.0.iter().take(MAX_ALTERNATIVES)
    }

    fn and(&self, other: &Self) -> Self {
        if self == other {
            return self.clone();
        }
        Self::new(self.limited().flat_map(|own| other.limited().map(move |scopes| own | scopes)))
    }

    fn is_weaker_than(&self, other: &Self) -> bool {
        self.0.iter().any(|granted| !other.0.iter().any(|needed| needed.is_subset(granted)))
    }

    fn requirement(&self) -> Requirement {
        let mut sets: Vec<Vec<Arc<str>>> = self.limited().map(|set| set.iter().cloned().collect()).collect();
        match sets.len() {
            0 => Requirement::Deny,
            1 => Requirement::AllOf(sets.remove(0)),
            _ => Requirement::AnyOf(sets),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct When {
    conditions: Conditions,
    /// The path whose parameters they refer to, if they do, without a final slash.
    path: Option<String>,
}

impl When {
    fn of(route: &Route) -> Option<Self> {
        let has_parameters = |alternative: &Alternative| {
            !alternative.params.is_empty() || matches!(alternative.group, Some(GroupName::Template(_)))
        };
        let path = route.alternatives().iter().any(has_parameters).then(|| route.path.trim_end_matches('/').to_owned());
        Some(Self { conditions: route.when.clone()?, path })
    }
}

/// What a request needs. The default denies all.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Access {
    is_public: bool,
    /// What the token of a user needs.
    users: Choices,
    /// What a client's own token needs.
    clients: Choices,
    when: Option<When>,
}

impl Access {
    pub fn public() -> Self {
        Self { is_public: true, ..Self::any_token() }
    }

    pub fn any_token() -> Self {
        Self::one_of(&[(None, Scopes::new())])
    }

    /// Requires a token that has one of these sets of scopes, and the subject type beside it.
    pub fn one_of(alternatives: &[(Option<SubjectType>, Scopes)]) -> Self {
        let of_type = |kind: SubjectType| {
            let open = alternatives.iter().filter(|(only, _)| only.is_none_or(|only| only == kind));
            Choices::new(open.map(|(_, scopes)| scopes.clone()))
        };
        Self { is_public: false, users: of_type(SubjectType::User), clients: of_type(SubjectType::Client), when: None }
    }

    /// Returns what a route requires, apart from what no document says, such as a second factor.
    pub fn of_route(route: &Route) -> Self {
        if route.requirement == Requirement::Public {
            return Self::public();
        }

        let sets = route.requirement.alternatives().iter();
        let alternatives: Vec<_> =
            sets.map(|set| (route.subject_type, set.iter().cloned().collect::<Scopes>())).collect();
        Self::one_of(&alternatives).with_conditions_of(route)
    }

    pub fn with_conditions_of(self, route: &Route) -> Self {
        Self { when: When::of(route), ..self }
    }

    pub fn is_denied(&self) -> bool {
        self.users.0.is_empty() && self.clients.0.is_empty()
    }

    /// Whether both users and clients pass, but not with the same scopes.
    pub fn depends_on_subject_type(&self) -> bool {
        !self.users.0.is_empty() && !self.clients.0.is_empty() && self.users != self.clients
    }

    /// Whether it has conditions that refer to the parameters of a path.
    pub fn refers_to_parameters(&self) -> bool {
        self.when.as_ref().is_some_and(|when| when.path.is_some())
    }

    /// Returns what satisfies both. Different conditions cannot be combined, so they deny.
    pub fn and(&self, other: &Self) -> Self {
        if self.when.is_some() && other.when.is_some() && self.when != other.when {
            return Self::default();
        }

        Self {
            is_public: self.is_public && other.is_public,
            users: self.users.and(&other.users),
            clients: self.clients.and(&other.clients),
            when: self.when.clone().or_else(|| other.when.clone()),
        }
    }

    /// Whether some request may have this, but not `other`.
    pub fn is_weaker_than(&self, other: &Self) -> bool {
        !self.is_denied()
            && ((self.is_public && !other.is_public)
                || self.users.is_weaker_than(&other.users)
                || self.clients.is_weaker_than(&other.clients)
                || (other.when.is_some() && other.when != self.when))
    }

    /// Returns a route that requires at least this. It denies if the conditions do not fit its path or subject type.
    ///
    /// # Errors
    /// What is wrong with the path.
    pub fn route(&self, method: &str, shape: &Shape) -> Result<Route, &'static str> {
        let Some(when) = &self.when else { return self.route_without_conditions(method, &shape.path()) };

        let path = if when.path.is_some() { shape.named_path() } else { shape.path() };
        match self.route_without_conditions(method, &path)?.with_when(&when.conditions.to_json()) {
            Ok(route) if When::of(&route) == self.when => Ok(route),
            _ => Self::default().route(method, shape),
        }
    }

    /// Returns a route with the scopes and the subject type.
    ///
    /// # Errors
    /// What is wrong with the path.
    pub fn route_without_conditions(&self, method: &str, path: &str) -> Result<Route, &'static str> {
        let (requirement, subject_type) = match (self.users.0.is_empty(), self.clients.0.is_empty()) {
            _ if self.is_public => (Requirement::Public, None),
            (false, true) => (self.users.requirement(), Some(SubjectType::User)),
            (true, false) => (self.clients.requirement(), Some(SubjectType::Client)),
            _ => (self.users.and(&self.clients).requirement(), None),
        };
        Ok(Route { subject_type, ..Route::new(vec![method.into()], path, requirement)? })
    }
}
