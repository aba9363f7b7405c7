//! Asks the server's script engine which bindings and Java classes it has, by a test run without effects.

use crate::{
    admin::{Session, Unreachable},
    transfer::{realm_path, scripts},
};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// Generation of a script's bindings.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Generation {
    Legacy,
    Next,
}

/// Whether each name that was checked exists.
#[derive(Default)]
pub(super) struct Engine(BTreeMap<(Generation, String), bool>);

impl Engine {
    /// Whether scripts have a binding or class; `None` if the server does not run the test.
    fn has(&mut self, session: &mut Session, generation: Generation, name: &str) -> Result<Option<bool>, Unreachable> {
        let key = (generation, name.to_owned());
        if let Some(&known) = self.0.get(&key) {
            return Ok(Some(known));
        }

        // As in Rhino, the name of a missing class is a package.
        let source = format!("outcome = String(typeof {name} != 'undefined' && !/^.JavaPackage/.test({name}));");
        let context = match generation {
            Generation::Legacy => "AUTHENTICATION_TREE_DECISION_NODE",
            Generation::Next => "SCRIPTED_DECISION_NODE",
        };

        let path = format!("{}/scripts?_action=test", realm_path(session.realm()));
        let body = json!({"script": scripts::encoded(&source), "context": context});
        let reply = session.send_outside_trial("POST", &path, Some(&body))?;

        let exists = reply.json["result"]["outcome"].as_str().map(|outcome| outcome == "true");
        self.0.extend(exists.map(|exists| (key, exists)));
        Ok(exists)
    }

    /// Returns those of `names` that scripts lack.
    pub fn missing(
        &mut self,
        session: &mut Session,
        generation: Generation,
        names: &BTreeSet<String>,
    ) -> Result<Vec<String>, Unreachable> {
        let mut missing = Vec::new();
        for name in names {
            match self.has(session, generation, name)? {
                Some(true) => {}
                Some(false) => missing.push(name.clone()),
                None => missing.push(format!("perhaps {name} (the server did not run the check)")),
            }
        }
        Ok(missing)
    }
}
