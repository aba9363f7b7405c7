//! Which groups are large. Work on all members of such a group needs a [`Turn`] (G8).

use quorate_app::state::{
    groups::{documents, group_id},
    views::{StoredRows, Views, offload_administrative},
};
use quorate_crest::{
    Error,
    turns::{Place, Turn},
};
use quorate_raft::{DocumentKey, Kind};

/// Number of documents up to which a group is small. Each has about a thousand members.
pub(super) const SMALL_DOCUMENTS: usize = 2;

/// Whether a group is large. `rows` are the realm's groups. Blocks on the disk.
pub fn is_large(rows: &StoredRows, group: &str) -> bool {
    documents(rows, group).nth(SMALL_DOCUMENTS).is_some()
}

/// Returns the ids of the large groups among `rows`. Blocks on the disk.
pub fn large_groups(rows: &StoredRows) -> Vec<String> {
    let segments = rows.ids().filter(|id| group_id(id) != &**id);
    let mut groups: Vec<String> = segments.map(|id| group_id(&id).to_owned()).collect();
    groups.dedup();

    groups.retain(|group| is_large(rows, group));
    groups
}

async fn needs_turn(views: &Views, group: &DocumentKey) -> bool {
    let rows = views.stored_rows(&group.realm, Kind::Group);
    let id = group.id.clone();

    offload_administrative(move || is_large(&rows, &id)).await
}

/// Waits for a turn to load all members of a group for a read. Keep it until the result is complete.
///
/// # Errors
/// 429 if the group is large, and too many requests of its realm are waiting.
pub async fn turn_to_read(views: &Views, group: &DocumentKey) -> Result<Turn, Error> {
    Ok(if needs_turn(views, group).await { Place::of_reader(&group.realm)?.turn().await } else { Turn::for_small() })
}

/// Waits for a turn to load all members of a group before or after a write. Drop it before the write.
pub async fn turn_to_write(views: &Views, group: &DocumentKey) -> Turn {
    if needs_turn(views, group).await { Place::of_writer(&group.realm).turn().await } else { Turn::for_small() }
}
