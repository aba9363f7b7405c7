//! Policy objects that every realm starts with. They are created in the log entry that creates the realm, so no realm
//! ever exists without them.

use super::resource_types;
use quorate_app::{app::put, state::views::set_id};
use quorate_policy::model::{Audit, built_in};
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath, Write};

/// Author of the objects.
const AUTHOR: &str = "id=dsameuser,ou=user,ou=am-config";

/// Returns the writes that create resource types and policy sets of a new realm.
pub fn writes(realm: &RealmPath) -> Vec<Write> {
    let (types, sets) = built_in::objects(Audit::created(AUTHOR, super::now()));
    let key = |kind, id: &str| DocumentKey::new(realm, kind, id);
    let types = types.into_iter().flat_map(|of_type| resource_types::creating(realm, &of_type));
    let sets = sets.into_iter().map(|set| {
        let references = set.resource_type_uuids.iter().map(|uuid| key(Kind::ResourceType, uuid)).collect();
        put(key(Kind::PolicySet, &set_id(&set.name)), Precondition::Absent, &set.to_json(), references, false)
    });
    types.chain(sets).collect()
}
