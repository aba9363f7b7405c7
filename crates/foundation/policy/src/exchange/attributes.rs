//! Policies of a policy set as rules for token exchange: the response attributes of a policy say what the new token has.
//!
//! Read them with [`decide_by_policy`](crate::decide::decide_by_policy): merged attributes no longer tell which
//! scope is meant for which audience.
//!
//! | requirement                                            | implemented in         |
//! |--------------------------------------------------------|------------------------|
//! | several policies match: each is a rule of its own      | [`Names::rules`]       |
//! | a policy cannot change whose token it is               | `Names::check_subject` |
//! | the list of actors is enforced under each of its names | `ACTORS`               |

use super::{Error, Rule};
use crate::condition::ValueSets;
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;

/// Names under which existing policies list the allowed actors, whatever the settings say.
const ACTORS: [&str; 3] = ["allowedActors", "may_act", "may_actors"];

/// Names of the response attributes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Names {
    /// Audiences; required.
    pub audience: String,
    /// Scopes.
    pub scope: String,
    /// Subject. It may only repeat the verified one.
    pub subject: String,
    /// Allowed actors.
    pub allowed_actors: String,
    /// Lifetime in seconds; `None` if policies do not set it.
    pub expires_in: Option<String>,
    /// Whether the remaining attributes become claims.
    pub copy_additional: bool,
}

impl Default for Names {
    fn default() -> Self {
        Self {
            audience: "aud".into(),
            scope: "scp".into(),
            subject: "uid".into(),
            allowed_actors: "allowedActors".into(),
            expires_in: None,
            copy_additional: true,
        }
    }
}

impl Names {
    /// Converts the response attributes of one policy to rules: one for each audience. `subject` is the verified subject.
    ///
    /// # Errors
    /// [`Error::Rejected`] if the policy names another subject, [`Error::Undecided`] for wrong or missing attributes.
    pub fn rules(&self, attributes: &ValueSets, subject: &str) -> Result<Vec<Rule>, Error> {
        self.check_subject(attributes, subject)?;
        let mut rule = Map::new();
        rule.insert("scopes".into(), json!(attributes.get(&self.scope).cloned().unwrap_or_default()));
        if let Some(seconds) = self.expires_in.as_ref().and_then(|name| attributes.get(name)) {
            let seconds: Result<Vec<u32>, _> = seconds.iter().map(|text| text.parse()).collect();
            let shortest = seconds.ok().and_then(|all| all.into_iter().min());
            rule.insert("expirationSeconds".into(), json!(shortest)); // `null` is refused below
        }
        let lists = attributes.iter().filter(|(name, _)| self.lists_actors(name)).map(|(_, actors)| actors.clone());
        if let Some(actors) = lists.reduce(|one, other| &one & &other) {
            rule.insert("allowedActors".into(), json!(actors));
        }
        if self.copy_additional {
            let additional = attributes.iter().filter(|(name, _)| !self.has_meaning(name));
            let claims: Map<String, Value> = additional.map(|(name, values)| (name.clone(), claim(values))).collect();
            rule.insert("additionalClaims".into(), claims.into());
        }
        let audiences = attributes.get(&self.audience).filter(|audiences| !audiences.is_empty());
        let audiences =
            audiences.ok_or_else(|| Error::Undecided(format!("a policy has no attribute '{}'", self.audience)))?;
        let for_each = audiences.iter().map(|audience| {
            rule.insert("audience".into(), json!(audience));
            Rule::parse(&Value::Object(rule.clone())).map_err(|error| Error::Undecided(error.to_string()))
        });
        for_each.collect()
    }

    fn check_subject(&self, attributes: &ValueSets, subject: &str) -> Result<(), Error> {
        match attributes.get(&self.subject) {
            Some(named) if named.iter().any(|name| name != subject) => {
                Err(Error::Rejected("a policy names another subject".into()))
            }
            _ => Ok(()),
        }
    }

    fn lists_actors(&self, name: &str) -> bool {
        name == self.allowed_actors || ACTORS.contains(&name)
    }

    fn has_meaning(&self, name: &str) -> bool {
        self.lists_actors(name)
            || [&self.audience, &self.scope, &self.subject].iter().any(|own| *own == name)
            || self.expires_in.as_deref() == Some(name)
    }
}

fn claim(values: &BTreeSet<String>) -> Value {
    match values.first() {
        Some(only) if values.len() == 1 => json!(only),
        _ => json!(values),
    }
}

#[cfg(test)]
mod tests;
