//! Evaluates the `when` of a route against the current state of the caller.
//!
//! It reads only views that a lease covers (G16). Finding the token has already loaded its user with the groups.

use crate::{holder::Holder, routes::Reached};
use quorate_app::{
    app::AppState,
    state::{
        principal::{user_id, user_key},
        views::Entry,
    },
};
use quorate_policy::api::{Alternative, GroupName, Operand, Route, condition::Comparison};
use quorate_raft::{DocumentKey, RealmPath};
use quorate_tokens::trusted_attributes::{self, Untrusted};
use std::{cell::OnceCell, sync::Arc};

/// Reason why an alternative does not hold. It has no value of the caller.
pub(crate) enum Failure<'a> {
    /// The token was not issued to this client.
    OtherClient(&'a str),
    /// It is about a user, and the token has none.
    NoUser,
    /// This parameter is empty, or has different values in different readings of the path.
    NoValue(&'a str),
    Differs(&'a Comparison),
    /// Users could choose the values of the attribute.
    Untrusted(&'a str, Untrusted),
    NotInGroup(&'a GroupName),
}

/// What conditions can ask about a request and its caller. Each fact is looked up once, and only if a condition needs it.
pub(crate) struct Facts<'f> {
    app: &'f AppState,
    realm: &'f RealmPath,
    reached: &'f Reached<'f>,
    holder: Holder<'f>,
    user_key: OnceCell<DocumentKey>,
    user: OnceCell<Option<Arc<Entry>>>,
    groups: OnceCell<Arc<[Arc<str>]>>,
}

impl<'f> Facts<'f> {
    pub const fn new(app: &'f AppState, realm: &'f RealmPath, reached: &'f Reached<'f>, holder: Holder<'f>) -> Self {
        Self { app, realm, reached, holder, user_key: OnceCell::new(), user: OnceCell::new(), groups: OnceCell::new() }
    }

    /// Returns the index of the first alternative of a route's `when` that holds.
    pub fn first_holding(&self, route: &Route) -> Option<usize> {
        route.alternatives().iter().position(|alternative| self.check(route, alternative).is_ok())
    }

    /// Checks the members of one of a route's alternatives, the cheapest first.
    pub fn check<'a>(&self, route: &Route, alternative: &'a Alternative) -> Result<(), Failure<'a>> {
        // Without `..`, so that a new member does not compile until it is checked here.
        let Alternative { params, group, client } = alternative;

        if let Some(client) = client.as_deref().filter(|client| *client != self.holder.client()) {
            return Err(Failure::OtherClient(client));
        }

        for comparison in params {
            let name = &*comparison.parameter.name;
            let value = self.reached.parameter(route, name).ok_or(Failure::NoValue(name))?;
            if !self.has_value(&comparison.operand, &value)? {
                return Err(Failure::Differs(comparison));
            }
        }

        match group {
            Some(group) if !self.is_member(route, group)? => Err(Failure::NotInGroup(group)),
            _ => Ok(()),
        }
    }

    fn has_value<'a>(&self, operand: &'a Operand, value: &str) -> Result<bool, Failure<'a>> {
        match operand {
            Operand::ClientId => Ok(self.holder.client() == value),
            Operand::UserSubject => Ok(self.holder.user_subject(self.app, self.realm).ok_or(Failure::NoUser)? == value),
            Operand::UserName => Ok(self.user()?.user_name(&self.user_key()?.id) == value),
            Operand::UserAttribute(name) => {
                let values = trusted_attributes::values(self.app.views(), self.realm, self.user()?.json(), name);
                let mut values = values.map_err(|cause| Failure::Untrusted(name.as_ref(), cause))?;
                Ok(values.any(|own| own == value))
            }
        }
    }

    fn is_member(&self, route: &Route, group: &GroupName) -> Result<bool, Failure<'static>> {
        let views = self.app.views();
        let user = self.user_key()?;
        let groups = self.groups.get_or_init(|| views.groups_of(self.realm, &user.id));

        Ok(match group {
            // A stored id keeps the letter case in which it was written.
            GroupName::Fixed(id) if id.is_ascii() => groups.iter().any(|own| own.eq_ignore_ascii_case(id)),
            GroupName::Fixed(id) => groups.contains(&Arc::from(user_id(id))),
            GroupName::Template(template) => {
                let value = |name: &str| self.reached.parameter(route, name);
                let Some(name) = template.expand(value) else { return Ok(false) };

                let id = views.group_with_name(self.realm, &name).filter(|id| groups.contains(id));
                let group = id.and_then(|id| views.group(self.realm, &id));
                group.is_some_and(|group| *group.name == *name || template.matches(&group.name, value))
            }
        })
    }

    fn user_key(&self) -> Result<&DocumentKey, Failure<'static>> {
        let id = self.holder.user().ok_or(Failure::NoUser)?;
        Ok(self.user_key.get_or_init(|| user_key(self.app.views(), self.realm, id)))
    }

    fn user(&self) -> Result<&Entry, Failure<'static>> {
        let key = self.user_key()?;
        self.user.get_or_init(|| self.app.views().entry(key)).as_deref().ok_or(Failure::NoUser)
    }
}
