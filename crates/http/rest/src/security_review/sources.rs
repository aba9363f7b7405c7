//! Findings about the sources from which files were applied.

use super::naming;
use quorate_app::{
    app::{AppState, site::Finding},
    state::{
        applied::record,
        records::{Unreadable, changes::Sources},
    },
};
use quorate_raft::{DocumentKey, Kind, RealmPath};

/// Finds the clients that `--prune` would not delete, because their file was once applied from somebody's own machine,
/// or because an export has them too.
pub(super) fn of_shared_clients(app: &AppState, realm: &RealmPath) -> Result<Option<Finding>, Unreadable> {
    let clients = record::sources(app.views(), realm, |kind, _| kind == crate::applied::CLIENTS)?;
    let exists = |id: &str| app.views().entry(&DocumentKey::new(realm, Kind::OAuth2Client, id)).is_some();

    let shared = clients.iter().filter(|((_, id), sources)| sources.len() > 1 && exists(id));
    let names = shared.filter_map(|((_, id), sources)| Some(format!("{id} ({})", unnamed_among(sources)?)));
    let risk = naming("These clients keep working when a file drops them, because they have another source", names);

    Ok(risk.map(|risk| Finding {
        setting: "--source",
        realm: Some(realm.to_string()),
        risk,
        fix: "Apply the client's file once with `--source NAME --take-over`. If several files declare the client, give each a `--source`.",
    }))
}

/// Returns a source without a `--source`: an export, or a path.
fn unnamed_among(sources: &Sources) -> Option<&str> {
    sources.iter().find_map(|source| match source {
        None => Some("an export"),
        Some(name) => name.starts_with('/').then_some(name.as_str()),
    })
}
