//! The groups and attributes that an owner may name in an API. `explain` tells who has those that a team lists.
//!
//! Conditions of routes name only what a team allows. Access rules and `forwardGroups` name any group, unless the team
//! has `allowedGroups`.

use super::forbidden;
use quorate_app::{
    app::AppState,
    state::{
        principal::{name_of, user_id},
        references,
    },
};
use quorate_crest::Error;
use quorate_policy::{
    api::{AccessRule, AllowedGroup, Alternative, Api, ForwardedGroups, GroupName, Operand, RuleSubject, Team},
    error::excerpt,
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use std::{collections::HashSet, fmt, sync::Arc};

/// Something about users that an API names.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Named {
    /// One group.
    Group(DocumentKey),
    /// Groups with parameters.
    Template {
        /// The name as it is declared.
        text: String,
        /// Its fixed start.
        prefix: String,
    },
    /// An attribute, in lower case.
    Attribute(String),
}

/// What one caller may name in one API.
pub(super) struct AllowedNames {
    app: AppState,
    realm: RealmPath,
    /// The caller's teams that own the API.
    teams: Vec<Arc<Team>>,
    /// Whether access rules and `forwardGroups` may name any group.
    pub are_rules_open: bool,
}

/// A group or attribute that none of the teams allows. It is displayed with the remedy.
pub(super) struct NotAllowed {
    what: String,
    /// Field of a team that would allow it.
    setting: &'static str,
    teams: Vec<Arc<str>>,
}

impl AllowedNames {
    /// `own` are all teams of the caller, and `owning` those of the API.
    pub fn new(app: &AppState, realm: &RealmPath, own: &[Arc<Team>], owning: &[Arc<Team>]) -> Self {
        let teams: Vec<Arc<Team>> = own.iter().filter(|team| owning.contains(team)).cloned().collect();

        // A member does not escape the list of a team by owning an API directly.
        let has_no_list = |team: &Arc<Team>| team.allowed_groups.is_none();
        let are_rules_open = if teams.is_empty() { own.iter().all(has_no_list) } else { teams.iter().any(has_no_list) };

        Self { app: app.clone(), realm: realm.clone(), teams, are_rules_open }
    }

    /// Checks the groups and attributes of `api`, which replaces `former`. Those that it already names stay valid.
    ///
    /// # Errors
    /// 403 for the first new one that is not allowed.
    pub fn check_api(&self, api: &Api, former: Option<&Api>) -> Result<(), Error> {
        let former_rules = former.into_iter().flat_map(|former| &former.access);
        let kept: HashSet<Named> = former_rules.filter_map(|rule| self.in_rule(rule)).collect();

        for (index, rule) in api.access.iter().enumerate() {
            if let Some(named) = self.in_rule(rule).filter(|named| !self.are_rules_open && !kept.contains(named)) {
                self.check(&named).map_err(|cause| forbidden(format!("access[{index}].group"), cause.to_string()))?;
            }
        }

        self.check_forwarded(&api.gateway.groups, former.map(|former| &former.gateway.groups))?;

        // Not those of the rules, which may be open.
        let former_alternatives = former.into_iter().flat_map(Api::alternatives);
        let kept: HashSet<Named> =
            former_alternatives.flat_map(|it| self.in_alternative(it)).map(|(_, it)| it).collect();

        for (index, route) in api.routes.iter().enumerate() {
            for (position, alternative) in route.alternatives().iter().enumerate() {
                for (member, named) in self.in_alternative(alternative) {
                    if !kept.contains(&named) {
                        let field = format!("routes[{index}].when[{position}].{member}");
                        self.check(&named).map_err(|cause| forbidden(field, cause.to_string()))?;
                    }
                }
            }
        }
        Ok(())
    }

    /// Checks the groups that an API is told, and that it was not told before.
    fn check_forwarded(&self, groups: &ForwardedGroups, former: Option<&ForwardedGroups>) -> Result<(), Error> {
        if self.are_rules_open {
            return Ok(());
        }

        let kept: HashSet<DocumentKey> = match former {
            Some(ForwardedGroups::All) => return Ok(()),
            Some(ForwardedGroups::Listed(listed)) => listed.iter().map(|stored| self.group(stored)).collect(),
            Some(ForwardedGroups::None) | None => HashSet::new(),
        };
        let check =
            |field: String, named: Named| self.check(&named).map_err(|cause| forbidden(field, cause.to_string()));

        match groups {
            ForwardedGroups::None => {}
            ForwardedGroups::All => {
                check("forwardGroups".to_owned(), Named::Template { text: "*".to_owned(), prefix: String::new() })?;
            }
            ForwardedGroups::Listed(listed) => {
                for (index, group) in listed.iter().map(|stored| self.group(stored)).enumerate() {
                    if !kept.contains(&group) {
                        check(format!("forwardGroups[{index}]"), Named::Group(group))?;
                    }
                }
            }
        }
        Ok(())
    }

    /// Returns the group of a rule.
    pub fn in_rule(&self, rule: &AccessRule) -> Option<Named> {
        match &rule.subject {
            RuleSubject::Group(stored) => Some(Named::Group(self.group(stored))),
            _ => None,
        }
    }

    /// Returns what an alternative names, each with the path of its member.
    pub fn in_alternative(&self, alternative: &Alternative) -> Vec<(String, Named)> {
        let mut all = Vec::new();

        for comparison in &alternative.params {
            if let Operand::UserAttribute(name) = &comparison.operand {
                let member = format!("params.{}", excerpt(&comparison.parameter.name));
                all.push((member, Named::Attribute(name.to_ascii_lowercase())));
            }
        }

        if let Some(group) = &alternative.group {
            let named = match group {
                GroupName::Fixed(stored) => Named::Group(self.group(stored)),
                GroupName::Template(template) => {
                    Named::Template { text: group.to_string(), prefix: template.prefix().to_owned() }
                }
            };
            all.push(("group".to_owned(), named));
        }
        all
    }

    /// Checks that one of the teams allows a name.
    pub fn check(&self, named: &Named) -> Result<(), NotAllowed> {
        if self.teams.iter().any(|team| self.allows(team, named)) {
            return Ok(());
        }

        let (what, setting) = match named {
            Named::Group(key) => (format!("group `{}`", excerpt(&name_of(self.app.views(), key))), "allowedGroups"),
            Named::Template { prefix, .. } => (format!("groups `{}*`", excerpt(prefix)), "allowedGroups"),
            Named::Attribute(name) => (format!("attribute `{}`", excerpt(name)), "allowedAttributes"),
        };
        Err(NotAllowed { what, setting, teams: self.teams.iter().map(|team| team.name.clone()).collect() })
    }

    fn allows(&self, team: &Team, named: &Named) -> bool {
        let mut groups = team.allowed_groups.iter().flatten();
        let begins_with = |name: &str, prefix: &str| user_id(name).starts_with(&user_id(prefix));

        match named {
            Named::Group(key) => groups.any(|allowed| match allowed {
                AllowedGroup::One(stored) => self.group(stored) == *key,
                AllowedGroup::Prefix(prefix) => begins_with(&name_of(self.app.views(), key), prefix),
            }),
            Named::Template { prefix: fixed, .. } => {
                groups.any(|allowed| matches!(allowed, AllowedGroup::Prefix(prefix) if begins_with(fixed, prefix)))
            }
            Named::Attribute(name) => team.allowed_attributes.iter().any(|allowed| allowed.eq_ignore_ascii_case(name)),
        }
    }

    fn group(&self, stored: &str) -> DocumentKey {
        references::target(self.app.views(), &self.realm, Kind::Group, stored)
    }
}

impl fmt::Display for NotAllowed {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { what, setting, teams } = self;

        write!(formatter, "you may not name the {what}; ask an administrator to ")?;
        if teams.is_empty() {
            write!(formatter, "give the API to a team of yours that has it in `{setting}`")
        } else {
            write!(formatter, "add it to `{setting}` of the team `{}`", teams.join("` or `"))
        }
    }
}
