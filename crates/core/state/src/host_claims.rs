//! The document of a host, which lists the base path of each API there. Teams share a host, so a commit merges its
//! changes with those of others (ADR 71).

use crate::records::{
    Key, Unreadable,
    apis::{BasePaths, HostClaims},
};
use quorate_policy::api::base_paths_overlap;
use quorate_raft::{Document, Precondition, Write};

/// Returns the claims in a document. A host without a document has none.
pub fn read(key: &Key<HostClaims>, document: Option<&Document>) -> Result<BasePaths, Unreadable> {
    document.map_or(Ok(BasePaths::new()), |document| key.parse(document).map(|claims| claims.0))
}

/// Returns the write that stores the claims of a host.
pub fn write(key: &Key<HostClaims>, when: Precondition, claims: BasePaths) -> Write {
    if claims.is_empty() { key.delete(when) } else { key.put(when, &HostClaims(claims)) }
}

/// Returns the claims that only one of two versions has.
fn differing<'c>(one: &'c BasePaths, other: &'c BasePaths) -> Vec<(&'c String, &'c String)> {
    let ended = one.iter().filter(|(api, path)| other.get(*api) != Some(*path));
    let begun = other.iter().filter(|(api, path)| one.get(*api) != Some(*path));

    ended.chain(begun).collect()
}

/// Makes the changes from `base` to `own` in `current`. `None` if others have changed a claim of the same API or to some
/// of the same requests: the checks of a write consider exactly those.
pub fn merge(base: &BasePaths, own: &BasePaths, current: &BasePaths) -> Option<BasePaths> {
    let of_others = differing(base, current);
    let mut merged = current.clone();

    for (api, path) in differing(base, own) {
        if of_others.iter().any(|(other, other_path)| *other == api || base_paths_overlap(path, other_path)) {
            return None;
        }
        match own.get(api) {
            Some(path) => merged.insert(api.clone(), path.clone()),
            None => merged.remove(api),
        };
    }
    Some(merged)
}
