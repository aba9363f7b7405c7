//! What `explain` and the tests of an API may tell an owner about a user. An administrator may have named groups and
//! attributes in the API that the owner may not, and a simulated decision would reveal who has them.

use super::{
    Manager, Ownable,
    allowed_names::{AllowedNames, Named, NotAllowed},
};
use quorate_app::state::{holds, privileges::Right, references};
use quorate_crest::{Call, Error};
use quorate_policy::api::{AccessRule, Api, Route, RuleClient};
use quorate_raft::{FormatLevel, Kind};
use serde_json::Value;
use std::{collections::HashSet, sync::Arc};

/// The limits of one caller for one API.
pub struct Disclosure {
    api: Arc<Api>,
    /// `None` if the caller has a privilege, and below format level 6, where teams cannot have `allowedGroups`.
    allowed: Option<AllowedNames>,
    /// Groups of access rules that need no entry in `allowedGroups`.
    disclosed: HashSet<Named>,
}

impl Disclosure {
    /// Returns the limits of the caller of a request.
    pub fn of(call: &Call<'_>, api: &Arc<Api>) -> Self {
        let manager = Manager::of(call, Ownable::Api, Right::Read);
        let allowed = manager.allowed_names(api.owners.as_deref().unwrap_or_default());
        let allowed = allowed.filter(|_| call.app.format_level() >= FormatLevel::L6);

        // Once the team has a list, only that counts.
        let disclosed = match &allowed {
            Some(allowed) if allowed.are_rules_open => disclosed_groups(call, &api.name),
            _ => HashSet::new(),
        };

        Self { api: api.clone(), allowed, disclosed }
    }

    /// Whether the caller may write access rules for groups whose members it may not learn.
    pub fn has_open_rules(&self) -> bool {
        self.allowed.as_ref().is_some_and(|allowed| allowed.are_rules_open)
    }

    /// Checks that the caller may learn which scopes `client` gets for a user.
    ///
    /// # Errors
    /// 403 if a rule that can apply to the client has a group that the caller's team does not list.
    pub fn check_rules(&self, client: &str) -> Result<(), Error> {
        let Some(allowed) = &self.allowed else { return Ok(()) };
        let can_apply = |rule: &&AccessRule| match &rule.client {
            RuleClient::Named(id) => **id == *client,
            RuleClient::SelfRegistered => true,
        };

        let groups = self.api.access.iter().filter(can_apply).filter_map(|rule| allowed.in_rule(rule));

        for named in groups.filter(|group| !self.disclosed.contains(group)) {
            allowed.check(&named).map_err(|cause| withheld("an access rule", &cause))?;
        }
        Ok(())
    }

    /// Checks that the caller may learn whether a user meets the conditions of these routes.
    ///
    /// # Errors
    /// 403 if one has a group or attribute that the caller may not name.
    pub fn check_routes<'r>(&self, routes: impl IntoIterator<Item = &'r Route>) -> Result<(), Error> {
        let Some(allowed) = &self.allowed else { return Ok(()) };

        for route in routes {
            for (_, named) in route.alternatives().iter().flat_map(|alternative| allowed.in_alternative(alternative)) {
                allowed.check(&named).map_err(|cause| withheld(&format!("the route {}", route.name), &cause))?;
            }
        }
        Ok(())
    }
}

fn disclosed_groups(call: &Call<'_>, api: &str) -> HashSet<Named> {
    let views = call.app.views();
    let Some(stored) = views.entry(&Ownable::Api.key(call.realm, api)) else { return HashSet::new() };
    let groups = stored.glance(holds::disclosed_groups);

    groups.iter().map(|group| Named::Group(references::target(views, call.realm, Kind::Group, group))).collect()
}

fn withheld(source: &str, cause: &NotAllowed) -> Error {
    Error::new(403, format!("The result for a user depends on {source}, and {cause}."))
}

/// Removes from an explanation for an owner those groups of the user that the respective policy does not name. The trace
/// of a rule for one user or group lists all of them.
pub fn hide_other_groups(call: &Call<'_>, explanation: &mut Value) {
    if !call.may(Ownable::Api.endpoint(), Right::Read) {
        keep_wanted_identities(explanation);
    }
}

fn keep_wanted_identities(part: &mut Value) {
    if part["of"].as_str().is_some_and(|source| source.ends_with("its groups")) {
        let wanted = part["wanted"].as_array().cloned().unwrap_or_default();
        let is_wanted = |id: &str| wanted.iter().filter_map(Value::as_str).any(|named| named.eq_ignore_ascii_case(id));

        if let Some(found) = part["found"].as_array_mut() {
            found.retain(|id| id.as_str().is_some_and(is_wanted));
        }
    }

    match part {
        Value::Object(members) => members.values_mut().for_each(keep_wanted_identities),
        Value::Array(items) => items.iter_mut().for_each(keep_wanted_identities),
        _ => {}
    }
}
