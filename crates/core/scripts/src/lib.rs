//! Server-side scripts of a realm: where they are stored, what they may use, and how they are run.
//!
//! | topic                                      | file           |
//! |--------------------------------------------|----------------|
//! | members of a script, checks                | [`model`]      |
//! | shipped scripts                            | [`built_in`]   |
//! | contexts: the purposes of scripts          | [`contexts`]   |
//! | how they are run, and what they may ask    | [`run`]        |
//! | `httpClient`: requests to all servers      | [`http`]       |
//! | users, groups and clients as they see them | [`identities`] |
//! | sessions as they see them                  | [`sessions`]   |
//! | test runs, without effects                 | [`test_run`]   |
//! | variables and secrets for scripts          | [`variables`]  |
//!
//! The engine is [`javascript`](quorate_js). Each place that runs scripts makes their input and decides what their
//! result may change.

pub mod built_in;
pub mod contexts;
pub mod http;
pub mod identities;
pub mod model;
pub mod run;
pub mod sessions;
pub mod test_run;
pub mod variables;

pub use run::{NoResult, Runner};

use model::Script;
use quorate_app::{app::AppState, state::records::scripts::ScriptName};
use quorate_raft::{Kind, RealmPath};
use std::{collections::BTreeMap, sync::Arc};

/// Returns a script of a realm, its own or a shipped one.
pub fn find(app: &AppState, realm: &RealmPath, id: &str) -> Option<Arc<Script>> {
    match app.document(realm, Kind::Script, id) {
        Some(entry) => Option::clone(&entry.typed(|json| json.as_object().and_then(Script::of_stored).map(Arc::new))),
        None => built_in::find(id).map(|script| Arc::new(script.script())),
    }
}

/// Revisions of scripts, by id.
pub type Revisions = BTreeMap<String, u64>;

/// Returns the revision of a script. It is 0 for a shipped script that the realm has not changed, and for none.
pub fn revision(app: &AppState, realm: &RealmPath, id: &str) -> u64 {
    app.document(realm, Kind::Script, id).map_or(0, |script| script.document.revision.0)
}

/// Returns the library with this name, for scripts that require it.
pub fn library(app: &AppState, realm: &RealmPath, name: &str) -> Option<Arc<Script>> {
    let script = find(app, realm, &id_of(app, realm, name)?);
    script.filter(|script| script.context == contexts::LIBRARY && script.name == name)
}

/// Returns the id of the script that has reserved this name, or is shipped with it.
fn id_of(app: &AppState, realm: &RealmPath, name: &str) -> Option<String> {
    let own = app.views().cached(&ScriptName::key(realm, name)).ok()?;
    let id = own.map(|reserved| reserved.id.clone());
    let shipped = || built_in::SCRIPTS.iter().find(|script| script.name == name).map(|script| script.id.to_owned());
    id.or_else(shipped)
}
