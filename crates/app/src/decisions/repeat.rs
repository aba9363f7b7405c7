//! Repeats the decision behind a token with the current policies (G11).
//!
//! This happens at each use of a token, so it runs no script, has no side effects and is not recorded. A script has the
//! result that it had when the token was issued. If it did not run then, or was changed since, its policy grants nothing
//! and its denials apply.

use super::{DecisionSubject, groups_by_id, now};
use crate::app::AppState;
use quorate_base::text::hex;
use quorate_crypto::secrets::sha256;
use quorate_policy::{
    Error, PolicySetIndex,
    circumstances::{Circumstances, Environment, ScriptCall, Services},
    condition::Outcome,
    decide::{self, Decided, Request},
    fault::Fault,
    subject::UniversalId,
};
use quorate_raft::{Kind, RealmPath};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Results of the condition scripts of one decision, by a digest of script, revision and resource.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScriptResults(BTreeMap<String, bool>);

impl ScriptResults {
    /// Whether no script ran.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn record(&mut self, app: &AppState, realm: &RealmPath, call: &ScriptCall<'_>, satisfied: bool) {
        self.0.insert(digest(app, realm, call), satisfied);
    }
}

fn digest(app: &AppState, realm: &RealmPath, call: &ScriptCall<'_>) -> String {
    let revision = app.document(realm, Kind::Script, call.script_id).map_or(0, |script| script.document.revision.0);
    let digest = sha256(format!("{revision} {} {}", call.resource, call.script_id).as_bytes());
    hex::encode(digest.split_at(12).0)
}

/// Input of a repeated decision.
#[derive(Clone, Copy)]
pub struct Repetition<'r> {
    /// Application state.
    pub app: &'r AppState,
    /// Realm of the policies.
    pub realm: &'r RealmPath,
    /// Subject, with its current groups and profile.
    pub who: &'r DecisionSubject,
    /// Environment of the original request.
    pub environment: &'r Environment,
    /// Results of the scripts that ran for the original request.
    pub scripts: &'r ScriptResults,
}

impl Repetition<'_> {
    /// Decides each distinct resource at the current time.
    ///
    /// # Errors
    /// As [`decide::decide`].
    pub fn decide<'s>(&self, set: &'s PolicySetIndex, resources: &[String]) -> Result<Vec<Decided<'s>>, Error> {
        let circumstances = Circumstances::new(self.realm.as_str(), self.environment, now(self.app));
        let circumstances = Circumstances { services: self, ..circumstances };
        decide::decide_and_tell(set, &Request { resources, subject: &self.who.subject, circumstances })
    }
}

impl Services for Repetition<'_> {
    fn groups(&self, of: &UniversalId) -> Result<Vec<UniversalId>, Fault> {
        groups_by_id(self.app, self.realm, of)
    }

    fn script(&self, call: &ScriptCall<'_>) -> Result<Outcome, Fault> {
        let result = self.scripts.0.get(&digest(self.app, self.realm, call));
        let unknown = || Fault::Unavailable("the script did not run when the token was issued".to_owned());
        result.map(|satisfied| Outcome::plain(*satisfied)).ok_or_else(unknown)
    }
}
