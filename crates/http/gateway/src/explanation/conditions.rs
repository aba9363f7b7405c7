//! Says which alternative of each `when` holds, or why each fails. It names no value of the user.

use crate::{
    conditions::{Facts, Failure},
    holder::Holder,
    routes::Reached,
};
use quorate_app::{app::AppState, state::references};
use quorate_policy::api::{GroupName, Operand};
use quorate_raft::{Kind, RealmPath};
use std::fmt;

/// The result of one alternative of a route's `when`.
pub struct ConditionResult {
    /// Index of the route.
    pub route: usize,
    /// Index of the alternative.
    pub alternative: usize,
    /// Why it does not hold; `None` if it does.
    pub failure: Option<String>,
}

impl fmt::Display for ConditionResult {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { route, alternative, failure } = self;
        match failure {
            None => write!(formatter, "routes[{route}].when[{alternative}] holds."),
            Some(reason) => write!(formatter, "routes[{route}].when[{alternative}] fails: {reason}."),
        }
    }
}

/// Returns for each route with `when` the first alternative that holds, or else all of them.
pub(super) fn explain(
    app: &AppState,
    realm: &RealmPath,
    reached: &Reached<'_>,
    holder: Holder<'_>,
) -> Vec<ConditionResult> {
    let facts = Facts::new(app, realm, reached, holder);
    let mut results = Vec::new();

    for (index, route) in reached.routes() {
        if let Some(alternative) = facts.first_holding(route) {
            results.push(ConditionResult { route: index, alternative, failure: None });
            continue;
        }

        for (alternative, members) in route.alternatives().iter().enumerate() {
            let failure = facts.check(route, members).err().map(|failure| reason(app, realm, &failure));
            results.push(ConditionResult { route: index, alternative, failure });
        }
    }
    results
}

fn reason(app: &AppState, realm: &RealmPath, failure: &Failure<'_>) -> String {
    match failure {
        Failure::OtherClient(client) => format!("the token was not issued to the client {client}"),
        Failure::NoUser => "it needs a user, and the token has none".to_owned(),
        Failure::NoValue(parameter) => format!("the parameter {{{parameter}}} has no value on which all servers agree"),
        Failure::Differs(comparison) => {
            let parameter = &comparison.parameter.name;
            let operand = &comparison.operand;
            match operand {
                Operand::UserAttribute(_) => format!("the parameter {{{parameter}}} is no value of {operand}"),
                _ => format!("the parameter {{{parameter}}} differs from {operand}"),
            }
        }
        Failure::Untrusted(attribute, cause) => format!("the attribute {attribute} matches nothing; it {cause}"),
        Failure::NotInGroup(GroupName::Fixed(stored)) => {
            let name = references::shown_text(app.views(), realm, Kind::Group, stored);
            format!("the user is not in the group {name}")
        }
        Failure::NotInGroup(template) => {
            format!("the user is in no group whose name is {template} with exactly the values of this path")
        }
    }
}
