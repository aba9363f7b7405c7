//! The groups in `groupMappings`. Requests and responses have their present names, and documents have their ids. So a
//! mapping stays with its group after a rename, and gives no other group that gets the name.

use super::{Mappings, SETTING, split};
use quorate_app::state::{
    principal::{is_deleted, pinned, reference_to, renumbered, user_id},
    references::{nobody, to_store},
    reused_names::ReusedName,
    views::{Object, Views},
};
use quorate_raft::{DocumentKey, Kind, RealmPath};
use serde_json::Value;

/// A mapping names a group whose id has the character that separates the two sides.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("The group {0} was created with \"=\" in its name, so groupMappings cannot name it. Map another group.")]
pub struct UnmappableGroup(String);

/// Replaces the group of each mapping. A mapping keeps its spelling if only the letter case would change.
fn replace_groups(settings: &mut Object, mut replacement: impl FnMut(&str) -> String) {
    for mapping in settings.get_mut(SETTING).and_then(Value::as_array_mut).into_iter().flatten() {
        let Some((upstream, group)) = mapping.as_str().and_then(split) else { continue };

        let replaced = replacement(group);
        if user_id(&replaced) != user_id(group) {
            *mapping = format!("{upstream}={replaced}").into();
        }
    }
}

/// Replaces the names in the settings of a request by ids.
///
/// # Errors
/// See [`UnmappableGroup`].
pub fn to_stored(views: &Views, realm: &RealmPath, settings: &mut Object) -> Result<(), UnmappableGroup> {
    let mut result = Ok(());

    replace_groups(settings, |name| {
        let id = to_store(views, realm, Kind::Group, name).id;
        if id.contains('=') {
            result = Err(UnmappableGroup(name.to_owned()));
        }
        id.to_string()
    });
    result
}

/// Returns the reused names in those mappings of a request that the `former` settings lack.
pub fn reused(views: &Views, realm: &RealmPath, settings: &Object, former: Option<&Object>) -> Vec<ReusedName> {
    let stored = Mappings::read(former.and_then(|former| former.get(SETTING)));
    let texts = settings.get(SETTING).and_then(Value::as_array).into_iter().flatten().filter_map(Value::as_str);

    let in_mapping = |(upstream, name): (&str, &str)| {
        let reused = ReusedName::find(views, realm, Kind::Group, name)?;
        (!stored.apply(|value| value == upstream).contains(&*reused.holder.id)).then_some(reused)
    };
    texts.filter_map(split).filter_map(in_mapping).collect()
}

/// Replaces the ids in stored settings by names, which [`to_stored`] turns into the same ids.
pub fn to_shown(views: &Views, realm: &RealmPath, settings: &mut Object) {
    replace_groups(settings, |id| {
        let group = renumbered(views, DocumentKey::new(realm, Kind::Group, &user_id(id)));
        if is_deleted(views, &group) {
            return nobody(&group.id);
        }
        let name = reference_to(views, &group);

        if name.contains('=') { pinned(&group.id) } else { name }
    });
}
