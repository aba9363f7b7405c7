//! Names that a reader takes for that of another identity (UTS 39 §4). Strangers cannot register them.
//!
//! Names from self-registration reserve their skeleton in the log. Other names have no such record, so the likely
//! originals of a new name are looked up: its form in Latin letters, and the variants of that.

use super::names::{self, Named};
use crate::state::{
    principal::{ADMINISTRATOR_ID, holder, renumbered, user_id},
    records::{Key, identities::LookReservation},
    views::{Views, offload},
};
use quorate_base::text::spelling;
use quorate_raft::{DocumentKey, Kind, Precondition, RealmPath, Write};
use std::sync::Arc;
use unicode_security::skeleton;

/// ASCII sequences that look alike, each with its replacement.
const CONFUSABLE: [(&str, &str); 6] = [("rn", "m"), ("m", "rn"), ("1", "l"), ("l", "1"), ("0", "o"), ("o", "0")];

/// Maximum number of variants of a name that are looked up. Those with the fewest replacements come first.
const MAX_VARIANTS: usize = 128;

/// Replaces the characters that look like ASCII by those.
fn latinized(name: &str) -> String {
    let latin = |c: char| {
        let own = c.to_string();
        Some(skeleton(&own).collect::<String>()).filter(|like| !c.is_ascii() && like.is_ascii()).unwrap_or(own)
    };
    spelling::compatible(name).chars().map(latin).collect()
}

/// Returns the user ids that `name` may be taken for.
fn variants(name: &str) -> Vec<String> {
    let latin = latinized(name);
    let mut all = vec![user_id(&latin), latinized(&user_id(name)).to_lowercase(), user_id(&latin.replace('I', "l"))];
    all.sort();
    all.dedup();
    let mut next = 0;
    while let Some(known) = all.get(next).filter(|_| all.len() < MAX_VARIANTS).cloned() {
        for (from, to) in CONFUSABLE {
            for (at, _) in known.match_indices(from) {
                let variant = [&known[..at], to, &known[at + from.len()..]].concat();
                if all.len() < MAX_VARIANTS && !all.contains(&variant) {
                    all.push(variant);
                }
            }
        }
        next += 1;
    }
    all
}

fn reservation(realm: &RealmPath, name: &str) -> Key<LookReservation> {
    let look: String = skeleton(&user_id(&spelling::compatible(name))).collect();
    LookReservation::key(realm, &look)
}

/// Whether a self-registration has reserved the look of `name`. Blocks on the disk.
pub(super) fn is_reserved(views: &Views, realm: &RealmPath, name: &str) -> bool {
    views.entry(&reservation(realm, name)).is_some()
}

/// Reads what [`is_reserved`] needs from the disk.
pub(super) async fn load(views: &Views, realm: &RealmPath, name: &str) {
    views.stored.load(&reservation(realm, name)).await;
}

/// Returns the write that reserves the look of a new user's `name`; `None` if it looks like that of `amAdmin`, or of a
/// user, client or agent that the realm has or had.
pub async fn reserve(views: &Arc<Views>, user: &DocumentKey, name: &str) -> Option<Write> {
    let key = reservation(&user.realm, name);
    let (views, realm, variants) = (views.clone(), user.realm.clone(), variants(name));
    offload(move || {
        let is_known = |id: &String| {
            let other = DocumentKey::new(&realm, Kind::User, id);
            id == ADMINISTRATOR_ID
                || views.entry(&renumbered(&views, other.clone())).is_some()
                || holder(&views, &realm, Kind::User, id).is_some()
                || names::is_taken(&views, &realm, id, Named::User)
                || names::is_reserved(&views, &other, false)
        };
        let is_free = views.entry(&key).is_none() && !variants.iter().any(is_known);
        is_free.then(|| key.put(Precondition::Absent, &LookReservation {}))
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_leads_to_the_one_that_it_imitates() {
        let imitations = [("аda", "ada"), ("Аda", "ada"), ("ａda", "ada"), ("adrnin", "admin"), ("paypaI", "paypal")];
        for (name, original) in imitations.into_iter().chain([("r00t", "root"), ("bеrnd.mueller1", "bernd.mueller1")])
        {
            assert!(variants(name).contains(&original.to_owned()), "{name}");
        }
        for (name, other) in [("ali", "all"), ("rené", "rene"), ("user1", "user2")] {
            assert!(!variants(name).contains(&other.to_owned()), "{name}");
        }
        assert_eq!(variants(&"lo".repeat(127)).len(), MAX_VARIANTS);
    }
}
